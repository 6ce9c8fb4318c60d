//! Processes of `outcry` in temporary folders, for black-box benchmarks.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use sdk::this_program;

use crate::Result;
use crate::pipeline::Folders;

const TIMEOUT: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(2);

/// A command that runs `program`, or else the `outcry` beside this executable.
pub(crate) fn outcry(program: Option<&Path>) -> Result<Command> {
    let beside = this_program().with_file_name("outcry");
    if program.is_none() && !beside.exists() {
        return Err(
            format!("{} is missing: `cargo xtask bench` builds it", beside.display()).into()
        );
    }
    Ok(Command::new(program.unwrap_or(&beside)))
}

pub(crate) fn wait_for(what: &str, mut is_done: impl FnMut() -> Result<bool>) -> Result<()> {
    let began = Instant::now();
    while !is_done()? {
        if began.elapsed() > TIMEOUT {
            return Err(format!("waited {TIMEOUT:?} in vain for {what}").into());
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// A server that is ready. It is killed on drop.
pub(crate) struct Process {
    pub(crate) child: sdk::Process,
    /// `run node` has no address.
    http: Option<String>,
}

impl Process {
    pub(crate) fn start(command: &mut Command, log: &Path) -> Result<Process> {
        let mut child = sdk::Process::serve(command, log)
            .map_err(|it| format!("cannot start {:?}: {it}", command.get_program()))?;
        let ready = child.wait_until_ready(TIMEOUT).map_err(|it| format!("the server {it}"))?;
        Ok(Process { child, http: ready["http"].as_str().map(str::to_owned) })
    }

    pub(crate) fn id(&self) -> u32 {
        self.child.id()
    }

    pub(crate) fn http(&self) -> Result<&str> {
        Ok(self.http.as_deref().ok_or("no address")?)
    }
}

/// The folders of the exchange, and the program that runs there.
pub(crate) struct Sandbox {
    folders: Folders,
    program: Option<PathBuf>,
}

impl Sandbox {
    pub(crate) fn new(program: Option<PathBuf>, configuration: &str) -> Result<Sandbox> {
        let sandbox = Sandbox { folders: Folders::new(None)?, program };
        let runtime = sandbox.folders.shared_memory.path();
        let data_section = format!(
            "[data]\nruntime_directory = {runtime:?}\n[server]\nlisten = \"127.0.0.1:0\"\n"
        );
        fs::write(sandbox.path("bench.toml"), data_section + configuration)?;
        Ok(sandbox)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folders.data.path().join(name)
    }

    /// Starts a process and waits until it is ready.
    pub(crate) fn start(&self, words: &[&str]) -> Result<Process> {
        let mut command = outcry(self.program.as_deref())?;
        command.args(words);
        command.arg("--config").arg(self.path("bench.toml")).arg("--data").arg(self.path("data"));
        Process::start(&mut command, &self.path(&words[..words.len().min(2)].join("-")))
    }
}
