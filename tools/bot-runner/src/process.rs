//! A user's bot as a group of processes that never outlives this program.

use std::ffi::OsString;
use std::fs::File;
use std::io::PipeReader;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rustix::process::{Pid, Signal, kill_process_group};

const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Kills its process group when its input closes, which happens even if this program is killed.
const GUARD_SCRIPT: &str = "trap '' TERM; read line; kill -s KILL 0";

/// The environment variables through which a bot finds the exchange.
#[derive(Debug, Clone, Default)]
pub struct Environment(Vec<(String, String)>);

impl Environment {
    pub fn new(http: &str, symbol: &str) -> Environment {
        let mut environment = Environment::default();
        environment.address("", http);
        environment.set("BASE_WS_SBE", &format!("{}/sbe", http.replacen("http", "ws", 1)));
        environment.set("SYMBOL", symbol);
        environment.set("BUSY_SYMBOL", symbol);
        // A proxy cannot reach this machine's loopback address.
        let exempt = std::env::var("no_proxy").or_else(|_| std::env::var("NO_PROXY"));
        let exempt = exempt
            .map_or("127.0.0.1".to_owned(), |it| if it == "*" { it } else { it + ",127.0.0.1" });
        environment.set("NO_PROXY", &exempt);
        environment.set("no_proxy", &exempt);
        environment
    }

    /// Sets `BASE_HTTP` and `BASE_WS`, with a suffix.
    pub fn address(&mut self, suffix: &str, http: &str) {
        self.set(&format!("BASE_HTTP{suffix}"), http);
        self.set(&format!("BASE_WS{suffix}"), &http.replacen("http", "ws", 1));
    }

    pub fn key(&mut self, letter: &str, key: &str, secret: &str) {
        self.set(&format!("KEY_{letter}"), key);
        self.set(&format!("SECRET_{letter}"), secret);
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().rfind(|it| it.0 == name).map(|it| it.1.as_str())
    }

    pub fn bot_folder(&self) -> Option<&Path> {
        self.get("BOT_DIR").map(Path::new)
    }

    pub(crate) fn variables(&self) -> impl Iterator<Item = (String, String)> {
        self.0.iter().cloned()
    }

    pub fn set(&mut self, name: &str, value: &str) {
        self.0.push((name.to_owned(), value.to_owned()));
    }
}

/// Where a bot's standard output and standard error go.
pub enum Destination {
    Files {
        output: File,
        errors: File,
    },
    /// Into a pipe, which the function reads on a thread of its own.
    Pipe(Box<dyn FnOnce(PipeReader) + Send>),
}

/// A process group, which is killed on drop.
pub struct BotProcess {
    leader: Child,
    guard: Option<Child>,
    reader: Option<thread::JoinHandle<()>>,
}

impl BotProcess {
    pub fn start(
        words: &[OsString],
        environment: &Environment,
        destination: Destination,
    ) -> Result<BotProcess> {
        let (program, arguments) = words.split_first().context("no command")?;
        let mut command = Command::new(program);
        command.args(arguments).envs(environment.variables());
        // The input stays open and empty, as in a terminal. At its end, a bot that reads commands would exit or spin.
        command.stdin(Stdio::piped());
        // Python would otherwise hold back its output, and lose it when it is stopped.
        command.env("PYTHONUNBUFFERED", "1");
        let mut reader = None;
        match destination {
            Destination::Files { output, errors } => _ = command.stdout(output).stderr(errors),
            Destination::Pipe(read) => {
                let (pipe, writer) = std::io::pipe()?;
                command.stdout(writer.try_clone()?).stderr(writer);
                let thread = thread::Builder::new().name("bot output".to_owned());
                reader = Some(thread.spawn(move || read(pipe))?);
            }
        }
        let leader = command.process_group(0).spawn().map_err(|error| {
            anyhow::anyhow!(
                "cannot start {}: {error}; {}",
                program.display(),
                crate::start_advice::of(words)
            )
        })?;
        let mut guard = Command::new("sh");
        guard
            .args(["-c", GUARD_SCRIPT])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        // Without a shell only the protection against a kill of this program is missing.
        let guard = guard.process_group(leader.id().cast_signed()).spawn().ok();
        Ok(BotProcess { leader, guard, reader })
    }

    pub fn input(&self) -> Option<&ChildStdin> {
        self.leader.stdin.as_ref()
    }

    /// Ends the input, for a command that must not wait for it.
    pub fn close_input(&mut self) {
        self.leader.stdin = None;
    }

    /// The process id of the command.
    pub fn id(&self) -> u32 {
        self.leader.id()
    }

    /// The process id of the shell that kills the group.
    pub fn guard_id(&self) -> Option<u32> {
        self.guard.as_ref().map(Child::id)
    }

    pub fn exit_status(&mut self) -> Result<Option<ExitStatus>> {
        Ok(self.leader.try_wait()?)
    }

    /// Waits until the bot exits, for at most `time` and not after `stop` is set.
    pub fn wait(&mut self, time: Duration, stop: &AtomicBool) -> Result<Option<ExitStatus>> {
        let end = Instant::now() + time;
        while self.exit_status()?.is_none() && Instant::now() < end && !stop.load(Ordering::Acquire)
        {
            thread::sleep(POLL_INTERVAL);
        }
        self.exit_status()
    }

    /// Sends SIGTERM, and SIGKILL after `grace` or as soon as `stop` is set.
    pub fn end(mut self, grace: Duration, stop: &AtomicBool) {
        self.terminate();
        let _ = self.wait(grace, stop);
    }

    /// Sends SIGTERM.
    pub fn terminate(&self) {
        self.signal(Signal::TERM);
    }

    fn signal(&self, signal: Signal) {
        // The group may be empty already.
        let _ = kill_process_group(Pid::from_child(&self.leader), signal);
    }
}

impl Drop for BotProcess {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
        let _ = self.leader.kill();
        let _ = self.leader.wait();
        let _ = self.guard.as_mut().map(Child::wait);
        // The last lines are still in the pipe. A process that has left the group may keep it open forever.
        let end = Instant::now() + 50 * POLL_INTERVAL;
        while self.reader.as_ref().is_some_and(|it| !it.is_finished()) && Instant::now() < end {
            thread::sleep(POLL_INTERVAL);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Write, read_to_string};
    use std::sync::mpsc::{Receiver, channel};

    use super::*;

    /// The receiver gets the whole output once its pipe has closed.
    fn shell(script: &str) -> (BotProcess, Receiver<String>) {
        let words = ["sh", "-c", script].map(OsString::from);
        let (sender, output) = channel();
        let read = move |pipe| drop(sender.send(read_to_string(pipe).unwrap()));
        let environment = Environment::new("http://127.0.0.1:1", "X");
        (
            BotProcess::start(&words, &environment, Destination::Pipe(Box::new(read))).unwrap(),
            output,
        )
    }

    #[test]
    fn the_input_is_open_and_empty() {
        let (bot, output) = shell("read line; echo $line $BASE_WS");
        bot.input().unwrap().write_all(b"first\n").unwrap();
        assert_eq!(output.recv().unwrap(), "first ws://127.0.0.1:1\n");
    }

    #[test]
    fn the_bot_and_its_children_are_killed_when_this_program_disappears() {
        let (mut bot, output) = shell("tail -f /dev/null & wait");
        drop(bot.guard.as_mut().unwrap().stdin.take());
        assert_eq!(bot.leader.wait().unwrap().code(), None);
        // The pipe closes only when the child has ended, too.
        output.recv().unwrap();
    }
}
