//! The command-line client of Docker or Podman.

use std::ffi::OsString;
use std::io::{self, IsTerminal};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use cli_support::text::shell_word;
use platform::process::find_program;
use serde_json::Value;

const ENGINES: [&str; 2] = ["docker", "podman"];
const POLL_INTERVAL: Duration = Duration::from_millis(50);

pub(super) struct Engine(PathBuf);

pub(super) struct Image {
    /// As Docker names it: `amd64`, `arm64`.
    pub(super) architecture: String,
    /// Empty for root.
    pub(super) user: String,
    pub(super) entry_point: Vec<OsString>,
    pub(super) default_arguments: Vec<OsString>,
    /// The working folder of the entry point.
    pub(super) folder: String,
}

impl Engine {
    pub(super) fn find(given: Option<&Path>) -> Result<Engine> {
        let installed = ENGINES.into_iter().find(|name| find_program(name.into()).is_some());
        let program = given.or(installed.map(Path::new));
        let advice =
            "--image needs Docker or Podman: install one, or name its program with --engine";
        Ok(Engine(program.context(advice)?.to_owned()))
    }

    pub(super) fn name(&self) -> String {
        shell_word(&self.0.to_string_lossy())
    }

    /// Pulls the image if the engine lacks it.
    pub(super) fn inspect(&self, image: &str) -> Result<Image> {
        let not_started = || format!("cannot start {}: check --engine", self.name());
        let inspect = || Command::new(&self.0).args(["image", "inspect", image]).output();
        let mut output = inspect().with_context(not_started)?;
        if !output.status.success() {
            let pulled =
                Command::new(&self.0).args(["pull", image]).stdout(io::stderr()).status()?;
            ensure!(
                pulled.success(),
                "{} cannot get the image {image}: check its name, and that the engine runs",
                self.name()
            );
            output = inspect()?;
        }
        let described: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let described = &described[0];
        let config = &described["Config"];
        ensure!(
            described["Os"] == "linux",
            "{} does not describe {image} as an image for Linux: choose one that is",
            self.name()
        );
        let words = |field: &str| {
            let words = config[field].as_array().into_iter().flatten();
            words.filter_map(Value::as_str).map(OsString::from).collect()
        };
        let folder = config["WorkingDir"].as_str().filter(|folder| !folder.is_empty());
        Ok(Image {
            architecture: described["Architecture"].as_str().unwrap_or_default().to_owned(),
            user: config["User"].as_str().unwrap_or_default().to_owned(),
            entry_point: words("Entrypoint"),
            default_arguments: words("Cmd"),
            folder: folder.unwrap_or("/").to_owned(),
        })
    }

    /// A command that gets neither the input nor Ctrl-C.
    pub(super) fn in_background(&self) -> Command {
        let mut command = Command::new(&self.0);
        command.stdin(Stdio::null()).process_group(0);
        command
    }

    /// Runs the container to its end, and returns its exit code. With a terminal, Ctrl-C goes into the container.
    pub(super) fn run(
        &self,
        words: &[OsString],
        container: &str,
        has_terminal: bool,
        stop: &AtomicBool,
        mut meanwhile: impl FnMut() -> Result<()>,
    ) -> Result<u8> {
        let mut command = Command::new(&self.0);
        if !has_terminal {
            // Ctrl-C would reach the bot twice: through the client, and as the stop below.
            command.process_group(0);
            if io::stdin().is_terminal() {
                command.stdin(Stdio::null());
            }
        }
        let mut client = command.args(words).spawn()?;
        let mut result = Ok(());
        loop {
            if let Some(status) = client.try_wait()? {
                return result.map(|()| status.code().unwrap_or(1) as u8);
            }
            result = result.and_then(|()| meanwhile());
            if stop.load(Ordering::Acquire) || result.is_err() {
                // It fails until the container exists, so it is repeated.
                self.in_background().args(["stop", container]).output()?;
            }
            thread::sleep(POLL_INTERVAL);
        }
    }
}
