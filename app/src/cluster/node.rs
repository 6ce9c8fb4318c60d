//! One node of this machine: its folder, its ports, and the process that serves it.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use drill::FakeClock;
use replication::Encryption;
use sdk::{Process, ReservedPort, Signal, StartError, this_program};

use super::settings::NodeSettings;
use super::venue::Venue;

/// How long a node may take until it serves. With an empty disk it must execute the whole log first.
const START_TIMEOUT: Duration = Duration::from_secs(600);
/// How long a clean shutdown may take before the process is killed.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);
/// The number of lines of the process's output that an error shows.
const OUTPUT_LINES_MAX: usize = 12;

/// A node and, while it runs, its process.
#[derive(Debug)]
pub(crate) struct Node {
    /// From 1.
    pub(crate) number: usize,
    pub(crate) data: PathBuf,
    pub(crate) config: PathBuf,
    /// The file that receives the process's output.
    pub(crate) log: PathBuf,
    /// For clients.
    pub(crate) port: ReservedPort,
    /// Its own wall clock, from the next start on.
    pub(crate) clock: Option<FakeClock>,
    /// Overrides `cluster.encryption` of its file, from the next start on.
    pub(crate) encryption: Option<Encryption>,
    /// The user's settings as `KEY=VALUE`. The other fields override them.
    pub(crate) settings: Vec<String>,
    /// The reboots that a drill has simulated.
    pub(crate) reboots: u32,
    /// Further arguments of `serve`.
    pub(crate) arguments: Vec<String>,
    process: Option<Process>,
}

impl Node {
    /// A node in `folder` that does not run.
    pub(crate) fn new(
        folder: &Path,
        number: usize,
        port: ReservedPort,
        venue: &Venue,
        mut settings: NodeSettings,
    ) -> Result<Node> {
        let path = |suffix: &str| folder.join(format!("node-{number}{suffix}"));
        let (data, config) = (path(""), path(".toml"));
        settings.set("server", "listen", port.address.to_string());
        settings.set("server", "connects_per_five_minutes", 0);
        settings.set("data", "directory", data.display().to_string());
        venue.write(&config, settings.into_sections())?;
        let log = path(".log");
        Ok(Node {
            number,
            data,
            config,
            log,
            port,
            clock: None,
            encryption: None,
            settings: Vec::new(),
            reboots: 0,
            arguments: Vec::new(),
            process: None,
        })
    }

    pub(crate) fn http(&self) -> String {
        format!("http://{}", self.port.address)
    }

    pub(crate) fn id(&self) -> Option<u32> {
        self.process.as_ref().map(Process::id)
    }

    /// Starts the process and does not wait until it serves.
    pub(crate) fn start(&mut self) -> Result<()> {
        let mut command = self.command(&["serve"]);
        command.args(&self.arguments);
        if let Some(encryption) = self.encryption {
            command.args(["--set", &format!("cluster.encryption={}", encryption.as_str())]);
        }
        command.envs(self.clock.iter().flat_map(FakeClock::environment));
        self.process =
            Some(Process::serve(&mut command, &self.log).context("cannot start a node")?);
        Ok(())
    }

    /// Makes its folder the first one of a cluster.
    pub(crate) fn begin(&self) -> Result<()> {
        let mut command = self.command(&["cluster", "begin"]);
        let mut process = Process::spawn(&mut command, &self.log)
            .context("cannot start `outcry cluster begin`")?;
        let status = process.wait(Duration::MAX).context("`outcry cluster begin` does not end")?;
        let output = last_lines(&process.output());
        ensure!(status.success(), "`outcry cluster begin` ended with {status}: {output}");
        Ok(())
    }

    fn command(&self, subcommand: &[&str]) -> Command {
        let mut command = Command::new(this_program());
        command.args(subcommand).arg("--config").arg(&self.config);
        command.args(self.settings.iter().map(|setting| format!("--set={setting}")));
        command.env(platform::REBOOTS_VARIABLE, self.reboots.to_string());
        command
    }

    /// Waits until the node serves. An error of `may_wait` ends the wait.
    pub(crate) fn wait_until_ready(
        &mut self,
        mut may_wait: impl FnMut() -> Result<()>,
    ) -> Result<()> {
        let mut waited = Ok(());
        let ready = self.process()?.wait_until_ready_or(START_TIMEOUT, || {
            waited = may_wait();
            waited.is_err()
        });
        waited?;
        let Err(mut error) = ready else { return Ok(()) };
        let (StartError::Ended(_, output) | StartError::NotReady(output)) = &mut error;
        *output = last_lines(output);
        bail!("node {} {error}", self.number)
    }

    /// Fails with its last output if its process has ended.
    pub(crate) fn check_running(&mut self) -> Result<()> {
        let number = self.number;
        let process = self.process()?;
        match process.ended() {
            Some(status) => {
                bail!("node {number} ended with {status}: {}", last_lines(&process.output()))
            }
            None => Ok(()),
        }
    }

    /// Its status, once, when the process has ended by itself or was killed.
    pub(crate) fn ended(&mut self) -> Option<ExitStatus> {
        self.process.as_mut()?.ended().inspect(|_| self.process = None)
    }

    fn process(&mut self) -> Result<&mut Process> {
        self.process.as_mut().with_context(|| format!("node {} does not run", self.number))
    }

    pub(crate) fn signal(&mut self, signal: Signal) -> Result<()> {
        self.process().map(|process| process.signal(signal))
    }

    /// Waits for a process that was signaled to exit, and kills it if it takes too long.
    pub(crate) fn reap(&mut self) {
        if let Some(mut process) = self.process.take() {
            process.wait(SHUTDOWN_TIMEOUT);
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            process.stop(SHUTDOWN_TIMEOUT);
        }
    }
}

fn last_lines(output: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    lines[lines.len().saturating_sub(OUTPUT_LINES_MAX)..].join("\n")
}
