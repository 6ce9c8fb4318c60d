//! One node under test: its process, its files, and the command line on its data folder.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};

use anyhow::{Context, Result, ensure};
use drill::FakeClock;
use sdk::{Process, Signal, cluster};
use serde_json::{Value, json};

use crate::configuration::{configuration, merge};
use crate::log::number_after;

pub(crate) struct Node {
    pub(crate) number: usize,
    /// Takes effect at the next start.
    pub(crate) program: PathBuf,
    pub(crate) data: PathBuf,
    pub(crate) config: PathBuf,
    /// Its own settings. They and its paths take effect at the next start.
    pub(crate) settings: Value,
    /// Its history database, which is outside of its data folder and so outlives it.
    pub(crate) database: PathBuf,
    /// The words before the program on its command line.
    pub(crate) wrapper: Vec<String>,
    /// Further flags of `serve`, and further lines of its configuration file.
    pub(crate) flags: Vec<String>,
    pub(crate) venue: String,
    /// Its folder in shared memory.
    pub(crate) runtime: PathBuf,
    pub(crate) clock: Option<FakeClock>,
    output: PathBuf,
    /// The newest process, which may have ended.
    process: Option<Process>,
    /// False once the end of that process has been noticed.
    is_running: bool,
}

impl Node {
    pub(crate) fn new(number: usize, program: &Path, folder: &Path, memory: &Path) -> Node {
        let path = |suffix: &str| folder.join(format!("node-{number}{suffix}"));
        Node {
            number,
            program: program.to_owned(),
            data: path(""),
            config: path(".toml"),
            runtime: memory.join(number.to_string()),
            settings: json!({}),
            database: path(".db"),
            wrapper: Vec::new(),
            flags: Vec::new(),
            venue: String::new(),
            clock: None,
            output: path(".log"),
            process: None,
            is_running: false,
        }
    }

    pub(crate) fn id(&self) -> Option<u32> {
        self.process.as_ref().filter(|_| self.is_running).map(Process::id)
    }

    pub(crate) fn database_url(&self) -> String {
        format!("sqlite:{}", self.database.display())
    }

    fn write_config(&self) -> Result<()> {
        let mut settings = json!({
            "data.directory": self.data,
            "data.runtime_directory": self.runtime,
            "report.url": self.database_url(),
        });
        merge(&mut settings, &self.settings);
        Ok(fs::write(&self.config, configuration(&settings) + &self.venue)?)
    }

    /// Runs `outcry WORDS… --config FILE`.
    pub(crate) fn configured(&self, words: &[&str]) -> Result<String> {
        self.write_config()?;
        self.run(&[words, &["--config"]].concat(), &self.config)
    }

    pub(crate) fn start(&mut self) -> Result<()> {
        self.write_config()?;
        let mut command = Command::new("env");
        command.args(&self.wrapper).arg(&self.program);
        command.args(["serve", "--config"]).arg(&self.config).args(&self.flags);
        command.envs(self.clock.iter().flat_map(FakeClock::environment));
        self.process =
            Some(Process::serve(&mut command, &self.output).context("cannot start a node")?);
        self.is_running = true;
        Ok(())
    }

    pub(crate) fn signal(&mut self, signal: Signal) {
        self.process.iter_mut().for_each(|it| it.signal(signal));
    }

    pub(crate) fn kill(&mut self) {
        self.process.iter_mut().for_each(Process::kill);
        self.is_running = false;
    }

    /// The exit status, once, if the process has ended.
    pub(crate) fn exit_status(&mut self) -> Option<ExitStatus> {
        let status = self.process.as_mut()?.ended()?;
        std::mem::take(&mut self.is_running).then_some(status)
    }

    /// The output of all its starts.
    pub(crate) fn output(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.output).unwrap_or_default()).into_owned()
    }

    /// The message of a panic since the newest start.
    pub(crate) fn panic(&self) -> Option<String> {
        let output = self.process.as_ref()?.output();
        let lines = output.lines();
        let lines: Vec<&str> = lines.skip_while(|it| !it.contains("panicked")).take(2).collect();
        (!lines.is_empty()).then(|| lines.join(" "))
    }

    /// The reason why it has ended: its panic message, or else the last line of its output.
    pub(crate) fn exit_message(&self) -> String {
        self.panic().unwrap_or_else(|| self.output().lines().last().unwrap_or("").to_owned())
    }

    /// Gives it a new disk that holds only a copy of the secret in `backup`.
    pub(crate) fn wipe(&self, backup: &Path) -> Result<()> {
        for folder in [&self.data, &self.runtime] {
            if folder.exists() {
                fs::remove_dir_all(folder)?;
            }
            DirBuilder::new().mode(0o700).create(folder)?;
        }
        Ok(cluster::copy_secret(backup, &self.data)?)
    }

    /// Runs `outcry WORDS… PATH` and returns its standard output.
    pub(crate) fn run(&self, words: &[&str], path: &Path) -> Result<String> {
        let typed = format!("`outcry {} {}`", words.join(" "), path.display());
        let mut command = Command::new(&self.program);
        let ended = command.args(words).arg(path).stdin(Stdio::null()).output();
        let ended = ended.with_context(|| format!("cannot start {typed}"))?;
        let output = String::from_utf8_lossy(&ended.stdout).into_owned();
        let (status, error) = (ended.status, String::from_utf8_lossy(&ended.stderr));
        let shown = || output.lines().rev().take(4).collect::<Vec<_>>().join("; ");
        ensure!(status.success(), "{typed} ended with {status}: {} {}", error.trim(), shown());
        Ok(output)
    }

    /// Runs `outcry WORDS… DATA`.
    pub(crate) fn tool(&self, words: &[&str]) -> Result<String> {
        self.run(words, &self.data)
    }

    /// The hashes of its state and of all events after this command.
    pub(crate) fn hashes_at(&self, sequence: u64) -> Result<String> {
        let replay = self.tool(&["replay", "--quiet", "--to", &sequence.to_string()])?;
        let line = replay.lines().find(|line| line.starts_with("sequence"));
        Ok(line.context("`outcry replay` printed no hashes")?.to_owned())
    }

    /// The sequence of the oldest command in its log.
    pub(crate) fn first_sequence(&self) -> Option<u64> {
        let listing = self.tool(&["inspect"]).ok()?;
        let segments = listing.lines().filter(|it| it.starts_with("commands-"));
        segments.filter_map(|line| number_after("sequence", line)).min()
    }

    /// The segments of its log of `commands` or `events`, the oldest first.
    pub(crate) fn segments(&self, log: &str) -> Result<Vec<PathBuf>> {
        let mut segments = Vec::new();
        for entry in fs::read_dir(self.data.join("log"))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with(log) && name.ends_with(".seg") {
                segments.push(entry.path());
            }
        }
        segments.sort();
        Ok(segments)
    }
}
