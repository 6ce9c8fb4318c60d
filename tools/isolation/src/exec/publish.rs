//! Carries connections from ports of the machine's loopback address to the bot. A process in the namespaces does that,
//! with listeners that were opened outside.

use std::ffi::CStr;
use std::fs::File;
use std::io::{self, PipeReader};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::OwnedFd;

use anyhow::{Context, Result};
use bot_runner::isolation::PublishedPort;
use platform::{detach, linux};
use tokio::net::TcpListener;
use tokio::net::unix::pipe;

use super::relay;

/// The relay does not wait for the process with this name, which waits for the relay.
pub(super) const PROCESS_NAME: &CStr = c"outcry publish";

/// Each listener with the bot's port.
pub(super) struct Listeners(Vec<(OwnedFd, u16)>);

impl Listeners {
    pub(super) fn open(ports: impl Iterator<Item = PublishedPort>) -> Result<Listeners> {
        let open = |PublishedPort { outer, inner }| {
            let listener = relay::listen((Ipv4Addr::LOCALHOST, outer).into());
            let advice = || {
                format!(
                    "cannot publish port {outer}: name a free one, as in --publish 18080:{inner}"
                )
            };
            Ok((listener.with_context(advice)?, inner))
        };
        ports.map(open).collect::<Result<_>>().map(Listeners)
    }

    /// Serves them in a detached process, until the other end of `relay_exit` is closed.
    pub(super) fn serve(self, relay_exit: PipeReader) -> Result<()> {
        if !self.0.is_empty() {
            // The copy inherits the name. This process loses it when it becomes the bot.
            linux::set_thread_name(PROCESS_NAME)?;
            detach::run_detached(|_| drop(self.run(relay_exit)))?;
        }
        Ok(())
    }

    fn run(self, relay_exit: PipeReader) -> io::Result<()> {
        // Whoever reads the command's output waits until every copy of it is closed.
        rustix::stdio::dup2_stderr(File::options().write(true).open("/dev/null")?)?;
        relay::runtime()?.block_on(async {
            for (listener, port) in self.0 {
                let bot: [SocketAddr; 2] =
                    [(Ipv4Addr::LOCALHOST, port).into(), (Ipv6Addr::LOCALHOST, port).into()];
                let listener = TcpListener::from_std(listener.into())?;
                tokio::spawn(relay::accept(listener, move |client| async move {
                    relay::carry_unchanged(client, &bot).await
                }));
            }
            pipe::Receiver::from_owned_fd_unchecked(relay_exit.into())?.readable().await
        })
    }
}
