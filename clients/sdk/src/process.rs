//! The launcher of `outcry` processes.

use std::fs::{self, File};
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use std::{io, thread};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

const POLL_INTERVAL: Duration = Duration::from_millis(3);

/// The reason why a server did not become ready, with its output.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("ended with {0}: {1}")]
    Ended(ExitStatus, String),
    #[error("does not serve: {0}")]
    NotReady(String),
}

/// A child process whose output goes to a file. It is killed when this is dropped.
#[derive(Debug)]
pub struct Process {
    child: Child,
    log: PathBuf,
    /// The offset in `log` at which the output of this process begins.
    log_start: usize,
}

impl Process {
    /// Starts a command `serve`, `run node` or `run gateway`, and does not wait until it is ready. The server
    /// stops when this process dies. Its ready file is `log` with `.ready` in place of a final `.log`, or else
    /// with `.ready` added.
    pub fn serve(command: &mut Command, log: &Path) -> io::Result<Process> {
        let _ = fs::remove_file(ready_file(log));
        command.arg("--with-parent").arg("--ready-file").arg(ready_file(log));
        // In a process group of its own it does not get the terminal's Ctrl-C, so its parent can stop it in order.
        Process::spawn(command.process_group(0), log)
    }

    /// Starts any command. Its output is appended to `log`, and its input is a pipe that stays open.
    pub fn spawn(command: &mut Command, log: &Path) -> io::Result<Process> {
        // The banner of a demo has secrets.
        let output = File::options().create(true).append(true).mode(0o600).open(log);
        let output = output
            .map_err(|it| io::Error::other(format!("cannot write {}: {it}", log.display())))?;
        let log_start = output.metadata()?.len() as usize;
        command.stdin(Stdio::piped()).stdout(output.try_clone()?).stderr(output);
        Ok(Process { child: command.spawn()?, log: log.to_owned(), log_start })
    }

    /// Waits until a server serves, and returns the content of its ready file.
    pub fn wait_until_ready(&mut self, timeout: Duration) -> Result<Value, StartError> {
        self.wait_until_ready_or(timeout, || false)
    }

    /// Like [`Process::wait_until_ready`], but gives up as soon as `is_interrupted` returns true.
    pub fn wait_until_ready_or(
        &mut self,
        timeout: Duration,
        mut is_interrupted: impl FnMut() -> bool,
    ) -> Result<Value, StartError> {
        let began = Instant::now();
        loop {
            if let Some(ready) = self.ready() {
                return Ok(ready);
            } else if let Some(status) = self.wait(POLL_INTERVAL) {
                return Err(StartError::Ended(status, self.output()));
            } else if is_interrupted() || began.elapsed() > timeout {
                return Err(StartError::NotReady(self.output()));
            }
        }
    }

    /// The content of a server's ready file, once it is written.
    pub fn ready(&self) -> Option<Value> {
        serde_json::from_slice(&fs::read(ready_file(&self.log)).ok()?).ok()
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Its output so far, without what earlier processes wrote to the same file.
    pub fn output(&self) -> String {
        let log = fs::read(&self.log).unwrap_or_default();
        String::from_utf8_lossy(log.get(self.log_start..).unwrap_or_default()).into_owned()
    }

    /// Its exit status, if it has ended.
    pub fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok()?
    }

    /// Waits for it to end. `None` if it still runs after `timeout`.
    pub fn wait(&mut self, timeout: Duration) -> Option<ExitStatus> {
        let began = Instant::now();
        while self.ended().is_none() && began.elapsed() < timeout {
            thread::sleep(POLL_INTERVAL);
        }
        self.ended()
    }

    /// Does nothing if it has ended, because another process may have its id by now.
    pub fn signal(&mut self, signal: Signal) {
        if self.ended().is_none() {
            let _ = kill_process(Pid::from_child(&self.child), signal);
        }
    }

    /// Closes its input, which shuts a server down cleanly, and waits for it to end. `None` if it had to be
    /// killed after `timeout`.
    pub fn stop(&mut self, timeout: Duration) -> Option<ExitStatus> {
        drop(self.child.stdin.take());
        // It may be paused.
        self.signal(Signal::CONT);
        let status = self.wait(timeout);
        self.kill();
        status
    }

    /// Sends SIGKILL and waits until it has ended.
    pub fn kill(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

fn ready_file(log: &Path) -> PathBuf {
    match log.extension().is_some_and(|it| it == "log") {
        true => log.with_extension("ready"),
        false => log.with_added_extension("ready"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(180);

    /// In the script, `$3` is the ready file.
    fn serve(script: &str, folder: &Path) -> Process {
        Process::serve(Command::new("sh").args(["-c", script, "sh"]), &folder.join("a.log"))
            .unwrap()
    }

    #[test]
    fn a_second_start_sees_neither_the_ready_file_nor_the_output_of_the_first() {
        let folder = tempfile::tempdir().unwrap();
        let mut first = serve(r#"echo first; echo '{"pid":1}' > "$3"; cat"#, folder.path());
        assert_eq!(first.wait_until_ready(TIMEOUT).unwrap()["pid"], 1);
        first.signal(Signal::STOP);
        assert!(first.stop(TIMEOUT).unwrap().success());
        let failed = serve("echo second >&2; exit 3", folder.path()).wait_until_ready(TIMEOUT);
        assert_eq!(failed.unwrap_err().to_string(), "ended with exit status: 3: second\n");
    }

    #[test]
    fn a_wait_can_be_interrupted_and_a_dropped_process_is_gone() {
        let folder = tempfile::tempdir().unwrap();
        let mut process = serve("exec cat", folder.path());
        let interrupted = process.wait_until_ready_or(Duration::MAX, || true);
        assert!(matches!(interrupted, Err(StartError::NotReady(_))));
        let id = Pid::from_child(&process.child);
        drop(process);
        assert!(rustix::process::test_kill_process(id).is_err());
    }
}
