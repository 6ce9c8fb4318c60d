//! The commands `open` and `exec`, which run in the first container.

use std::ffi::OsString;
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use anyhow::{Context, Result, ensure};
use platform::detach::{receive_descriptor, send_descriptor};
use signal_hook::consts::SIGTERM;
use tokio::net::TcpListener;
use tokio::net::unix::pipe;

use super::messages::{Addresses, Invocation, REQUEST_PREFIX, receive, send, socket_path};
use crate::exec::{self, relay};
use crate::image::results::{SHARED_FOLDER, TEMPORARY_FOLDER};

const START_TIMEOUT: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The engine sets these for each container and its user.
const OWN_VARIABLES: [&str; 2] = ["HOME", "HOSTNAME"];

pub fn open(number: u32) -> Result<()> {
    exec::share_files_of_run()?;
    let channel = request_container(number)?;
    let addresses = Addresses::from_iter(exec::exported_addresses());
    send(&channel, &addresses)?;
    let server: u32 = receive(&channel)?;
    relay::runtime()?.block_on(async {
        for address in addresses {
            let listener = receive_descriptor(&channel).context("the container has ended")?;
            let carry =
                move |client| async move { relay::carry_unchanged(client, &[address]).await };
            tokio::spawn(relay::accept(TcpListener::from_std(listener.into())?, carry));
        }
        writeln!(io::stdout(), "{server}")?;
        let input = pipe::Receiver::from_owned_fd(io::stdin().as_fd().try_clone_to_owned()?)?;
        Ok(input.readable().await?)
    })
}

fn request_container(number: u32) -> Result<UnixStream> {
    let request = Path::new(SHARED_FOLDER).join(format!("{REQUEST_PREFIX}{number}"));
    fs::write(&request, "").context("cannot ask the host for a container")?;
    let began = Instant::now();
    loop {
        if let Ok(channel) = UnixStream::connect(socket_path(TEMPORARY_FOLDER, number)) {
            return Ok(channel);
        }
        ensure!(request.exists(), "the engine has not started the container of a run");
        ensure!(
            began.elapsed() < START_TIMEOUT,
            "a container has not started in {START_TIMEOUT:?}: use fewer --jobs"
        );
        thread::sleep(POLL_INTERVAL);
    }
}

pub fn exec(number: u32, command: Vec<OsString>) -> Result<u8> {
    let channel = UnixStream::connect(socket_path(TEMPORARY_FOLDER, number));
    // The simulated clock stands while a process waits on a descriptor that it has connected, but not on a copy.
    let channel = channel.context("the container of this run has ended")?.try_clone()?;
    send_descriptor(&channel, io::stdin())?;
    send_descriptor(&channel, io::stdout())?;
    send_descriptor(&channel, io::stderr())?;
    let variables = env::vars_os().filter(|(name, _)| OWN_VARIABLES.iter().all(|own| name != own));
    send(&channel, &Invocation { command, variables: variables.collect() })?;
    signal_hook::low_level::pipe::register(SIGTERM, channel.try_clone()?)?;
    receive(&channel)
}
