//! `outcry serve` under callgrind, on a clock that moves only when it is told to.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use platform::process_tree::ProcessTree;
use platform::virtual_clock::VirtualClock;
use protocol::{MILLISECOND_NS, SECOND_NS};
use tempfile::TempDir;

use crate::Result;
use crate::sandbox::outcry;
use crate::server::Server;

const TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_micros(50);
const SET_UP_POLL_INTERVAL: Duration = Duration::from_millis(1);
const CALLGRIND: [&str; 8] = [
    "valgrind",
    "--quiet",
    "--tool=callgrind",
    "--instr-atstart=no",
    "--separate-threads=yes",
    "--separate-recs=1",
    "--compress-strings=no",
    "--fair-sched=yes",
];
/// The prefix of callgrind's files.
const COUNTS: &str = "counts";
/// Held events are released by a timer of the kernel, which ignores the virtual clock.
const NO_HOLD: &str = "server.event_hold_us=0";
const NO_SNAPSHOTS: &str = "log.snapshot_interval_s=0";
/// Their defaults depend on the number of cores, and the counts must not.
const THREADS: [&str; 3] = ["threads.orders=1", "threads.writers=1", "threads.fused=true"];

pub(super) struct SteppedServer {
    pub(super) server: Server,
    clock: VirtualClock,
    threads: ProcessTree,
    folder: TempDir,
}

impl SteppedServer {
    /// Starts the server and runs `set_up`. Until that returns, the virtual clock follows the real one, because clients
    /// sign their logons with the real time.
    pub(super) fn start<T: Send>(
        program: Option<&Path>,
        instruments: &str,
        settings: &[&str],
        set_up: impl FnOnce(&Server) -> Result<T> + Send,
    ) -> Result<(SteppedServer, T)> {
        let folder = tempfile::tempdir()?;
        let clock = VirtualClock::create(folder.path(), real_time_ns())?;
        let mut threads = ProcessTree::new(&[])?;
        let (variable, clock_file) = clock.own_variable();
        let mut command = Command::new("env");
        command.arg(format!("{variable}={}", clock_file.display())).args(CALLGRIND);
        command.arg(format!("--callgrind-out-file={}", folder.path().join(COUNTS).display()));
        command.arg(vgdb_prefix(folder.path())).arg(outcry(program)?.get_program());
        let settings = [&[NO_HOLD, NO_SNAPSHOTS][..], &THREADS, settings].concat();
        let (server, result) = thread::scope(|scope| {
            let starting = scope.spawn(|| -> Result<_> {
                let server = Server::with_instruments(command, instruments, "async", &settings)?;
                let result = set_up(&server)?;
                Ok((server, result))
            });
            while !starting.is_finished() {
                clock.advance_to(real_time_ns());
                if threads.is_asleep() {
                    let due = clock.timers(&threads).filter(|timer| timer.deadline <= clock.now());
                    due.for_each(|timer| clock.expire(timer));
                }
                thread::sleep(SET_UP_POLL_INTERVAL);
            }
            starting.join().map_err(|_| "the set-up panicked")?
        })?;
        let mut server = SteppedServer { server, clock, threads, folder };
        // Candles, rate limits and latency statistics change at full seconds, so every run begins at one.
        server.advance(Duration::from_nanos(SECOND_NS - server.clock.now() % SECOND_NS))?;
        Ok((server, result))
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.clock.now() / MILLISECOND_NS
    }

    /// Waits until `is_done` is true while all threads sleep.
    pub(super) fn wait_until(&mut self, mut is_done: impl FnMut() -> Result<bool>) -> Result<()> {
        let began = Instant::now();
        while !(self.threads.is_asleep() && is_done()?) {
            if began.elapsed() > TIMEOUT {
                let output = fs::read_to_string(self.server.path("output"))?;
                return Err(
                    format!("the server has not finished a step; its output:\n{output}").into()
                );
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Moves the clock, and lets the threads whose timers are due run one after the other.
    pub(super) fn advance(&mut self, time: Duration) -> Result<()> {
        self.wait_until(|| Ok(true))?;
        self.clock.advance_to(self.clock.now() + time.as_nanos() as u64);
        while let Some(timer) = self
            .clock
            .timers(&self.threads)
            .min()
            .filter(|timer| timer.deadline <= self.clock.now())
        {
            self.clock.expire(timer);
            self.wait_until(|| Ok(true))?;
        }
        Ok(())
    }

    /// Before this call the server runs several times faster.
    pub(super) fn start_counting(&mut self) -> Result<()> {
        self.command(&["instrumentation", "on"])
    }

    pub(super) fn reset_counts(&mut self) -> Result<()> {
        self.command(&["zero"])
    }

    /// Returns callgrind's file for each thread.
    pub(super) fn take_counts(&mut self) -> Result<Vec<String>> {
        self.command(&["dump"])?;
        let mut paths = Vec::new();
        for entry in fs::read_dir(self.folder.path())? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with(&format!("{COUNTS}.")) {
                paths.push(entry.path());
            }
        }
        paths.sort();
        let mut texts = Vec::new();
        for path in paths {
            texts.push(fs::read_to_string(&path)?);
            fs::remove_file(path)?;
        }
        Ok(texts)
    }

    fn command(&mut self, words: &[&str]) -> Result<()> {
        let mut vgdb = Command::new("vgdb");
        vgdb.arg(vgdb_prefix(self.folder.path())).arg(format!("--pid={}", self.server.id()));
        let output = vgdb.arg("--cmd-time-out=60").args(words).output()?;
        if !output.status.success() {
            return Err(
                format!("vgdb {words:?}: {}", String::from_utf8_lossy(&output.stderr)).into()
            );
        }
        self.wait_until(|| Ok(true))
    }
}

/// A killed valgrind leaves its pipes behind, so they go into the folder that is removed.
fn vgdb_prefix(folder: &Path) -> String {
    format!("--vgdb-prefix={}", folder.join("vgdb").display())
}

fn real_time_ns() -> u64 {
    sdk::unix_us() * 1_000
}
