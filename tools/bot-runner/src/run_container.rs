//! The container of one run under `--image`. The program's command `run-container` does the work.

use std::ffi::OsString;
use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::{Context, Result};
use sdk::this_program;

use crate::process::Environment;

/// It is removed on drop.
pub struct RunContainer {
    number: String,
    relay: Child,
    server: u32,
}

impl RunContainer {
    /// Returns when it has started. The exchange of this environment is reachable in it.
    pub(crate) fn open(environment: &Environment) -> Result<RunContainer> {
        static NEXT_NUMBER: AtomicU32 = AtomicU32::new(1);
        let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed).to_string();
        let mut command = Command::new(this_program());
        command.args(["run-container", "open", &number]).envs(environment.variables());
        // It waits for the engine in real time.
        command.env_remove(platform::virtual_clock::PRELOAD_VARIABLE);
        let relay =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).process_group(0).spawn()?;
        let mut container = RunContainer { number, relay, server: 0 };
        let output = container.relay.stdout.take().context("no output")?;
        let server = BufReader::new(output).lines().next().and_then(|line| line.ok()?.parse().ok());
        container.server =
            server.context("the run has no container: see the engine's message above")?;
        Ok(container)
    }

    /// The processes that pass on its commands and connections. A simulated clock must wait for them too.
    pub fn processes(&self) -> [u32; 2] {
        [self.relay.id(), self.server]
    }

    /// Returns the command that runs these words in the container, if there is one.
    pub fn command(container: Option<&RunContainer>, words: Vec<OsString>) -> Vec<OsString> {
        let Some(container) = container else { return words };
        let own = ["run-container", "exec", &container.number, "--"].map(OsString::from);
        [this_program().into()].into_iter().chain(own).chain(words).collect()
    }
}

impl Drop for RunContainer {
    fn drop(&mut self) {
        // This closes its input first, at which it ends.
        let _ = self.relay.wait();
    }
}
