//! The port of a gateway, from before it serves.

use std::thread::JoinHandle;

use anyhow::{Context, Result, bail};
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::start::Start;
use super::threads::{joined, runtime, spawn};

/// Answers that the exchange is starting, as long as it is. Dropped, it answers no more.
pub(super) struct Port {
    listener: std::net::TcpListener,
    door: JoinHandle<Result<()>>,
    opens: watch::Sender<bool>,
}

impl Port {
    /// Before anything else: a port that is taken must not cost a recovery.
    pub(super) fn take(start: &Start<'_>) -> Result<Port> {
        let (listener, options) = (bind(start)?, start.config.local.gateway.clone());
        let shared = listener.try_clone().context("cannot share the port")?;
        let (opens, until) = watch::channel(false);
        let door = spawn("door", move || {
            runtime()?.block_on(async {
                gateway::server::starting(TcpListener::from_std(shared)?, &options, until).await;
                Ok(())
            })
        })?;
        Ok(Port { listener, door, opens })
    }

    /// Steps aside for the gateway.
    pub(super) fn open(self) -> Result<std::net::TcpListener> {
        self.opens.send_replace(true);
        joined(self.door).map(|()| self.listener)
    }
}

fn bind(start: &Start<'_>) -> Result<std::net::TcpListener> {
    let address = start.config.local.listen;
    let may_be_remote = start.demo.is_none() || start.config.local.demo_may_be_remote;
    if !may_be_remote && !address.ip().is_loopback() {
        bail!(
            "--demo listens on loopback only, not on {address}: its keys lie open in demo.env; \
                 use --config with accounts of your own to serve others, or server.demo_remote in a \
                 container"
        );
    }
    let listener = std::net::TcpListener::bind(address).with_context(|| {
        format!("cannot listen on {address}; choose another with --listen, or port 0")
    })?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}
