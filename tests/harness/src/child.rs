//! The `outcry` processes of the tests, started by the launcher of the `sdk` crate.
//!
//! A process is killed when it is dropped, and a server also stops when this process dies. Everything that it
//! writes is in the test's folder, including shared memory.

use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::sync::LazyLock;
use std::thread;

use clap::Parser;
use exchange::arguments::Settings;
use outcry::cli::Cli;
use sdk::{ReservedPort, Signal};
use serde_json::Value;
use test_support::{TIMEOUT, until};

/// `KEY=VALUE`, separated by spaces: settings for every server that the tests start.
const SETTINGS: &str = "TESTED_SETTINGS";
/// The client order id at which the engine of a debug build panics.
pub const POISON: &str = "makes-the-engine-panic";

/// The path of `outcry`. Cargo gives it to the test targets of that package.
pub fn program() -> &'static str {
    static PATH: LazyLock<String> = LazyLock::new(|| {
        std::env::var("CARGO_BIN_EXE_outcry").expect("run the tests with `cargo test`")
    });
    &PATH
}

/// A command line of `outcry` that takes no settings from the environment of the tests.
pub fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(program());
    command.args(arguments).env_remove("RUST_LOG").env("TEST_PANIC_AT_ORDER", POISON);
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("OUTCRY_") {
            command.env_remove(name);
        }
    }
    command
}

/// A loopback address that rejects connections. No other test can get its port.
pub fn closed_address() -> SocketAddr {
    static PORT: LazyLock<ReservedPort> = LazyLock::new(|| ReservedPort::take().unwrap());
    PORT.address
}

/// What a command prints, or its error.
pub fn output<E: std::fmt::Display>(
    command: impl FnOnce(&mut Vec<u8>) -> Result<(), E>,
) -> Result<String, String> {
    let mut out = Vec::new();
    command(&mut out).map_err(|error| format!("{error:#}"))?;
    Ok(String::from_utf8(out).unwrap())
}

/// A child process whose output is shown if the test fails.
pub struct Process {
    inner: sdk::Process,
    log: PathBuf,
}

impl Process {
    /// Pauses it, and waits for all its threads. On a busy machine they keep running for a while after the signal.
    pub fn pause(&mut self) {
        self.signal(Signal::STOP);
        let is_paused = |thread: fs::DirEntry| {
            // A thread may end at any moment.
            let status = fs::read_to_string(thread.path().join("status")).ok();
            status.is_none_or(|status| status.contains("T (stopped)"))
        };
        // Only Linux lists them.
        let threads = || fs::read_dir(format!("/proc/{}/task", self.id())).into_iter().flatten();
        until("all threads are paused", || threads().flatten().all(is_paused));
    }

    /// Starts `outcry`. Its output is appended to `log`.
    pub fn start(arguments: &[&str], log: &Path) -> Process {
        Process::spawn(&mut command(arguments), log)
    }

    pub fn spawn(command: &mut Command, log: &Path) -> Process {
        Process { inner: sdk::Process::spawn(command, log).unwrap(), log: log.to_owned() }
    }

    /// Starts `serve`, `run node` or `run gateway`, and does not wait.
    pub fn serve(arguments: &[&str], log: &Path) -> Process {
        let inner = sdk::Process::serve(&mut command(arguments), log).unwrap();
        Process { inner, log: log.to_owned() }
    }

    /// Its output so far, after that of earlier processes with the same log.
    pub fn output(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }

    /// Waits for it to exit.
    #[track_caller]
    pub fn wait(&mut self) -> ExitStatus {
        self.inner.wait(TIMEOUT).expect("the process still runs")
    }

    pub fn terminate(&mut self) {
        self.inner.signal(Signal::TERM);
    }
}

impl Deref for Process {
    type Target = sdk::Process;

    fn deref(&self) -> &sdk::Process {
        &self.inner
    }
}

impl DerefMut for Process {
    fn deref_mut(&mut self) -> &mut sdk::Process {
        &mut self.inner
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("--- {}\n{}", self.log.display(), self.output());
        }
    }
}

/// The folder, command and arguments with which a server is started.
#[derive(Clone)]
pub struct Setting {
    /// Holds the server's data, its output and its shared memory.
    folder: PathBuf,
    /// The command to run, and the name that distinguishes it from other processes in the folder.
    command: &'static [&'static str],
    name: &'static str,
    arguments: Vec<String>,
}

/// The demo's venue as a configuration file. Its accounts have no keys, and no bots trade.
const VENUE: &str = include_str!("../../../app/markets/src/demo.toml");
/// The admin token of servers other than the demo.
pub const TOKEN: &str = "token-of-the-tests";

impl Setting {
    fn new(folder: &Path) -> Setting {
        let (data, shared) = (folder.join("data"), folder.join("shm"));
        fs::create_dir_all(&shared).unwrap();
        let command = &["serve", "--listen", "127.0.0.1:0"];
        let setting =
            Setting { folder: folder.to_owned(), command, name: "", arguments: Vec::new() };
        let setting = setting.with(&["--data", data.to_str().unwrap()]);
        let everywhere = std::env::var(SETTINGS).unwrap_or_default();
        let setting =
            everywhere.split_whitespace().fold(setting, |it, each| it.with(&["--set", each]));
        setting
            .set("data.runtime_directory", shared.to_str().unwrap())
            .set("log.segment_bytes", "4194304")
    }

    /// Without a configuration file. The venue is the one in the data folder.
    pub fn bare(folder: &Path) -> Setting {
        Setting::new(folder).set("admin.token", TOKEN)
    }

    /// `serve --demo`, without its extras unless `demo.extras` is set again.
    pub fn demo(folder: &Path) -> Setting {
        Setting::new(folder).with(&["--demo"]).set("demo.extras", "none")
    }

    /// The demo's symbols and accounts without keys and bots; `more` is added to the file.
    pub fn quiet(folder: &Path, more: &str) -> Setting {
        let file = folder.join("venue.toml");
        fs::write(&file, format!("{VENUE}\n{more}")).unwrap();
        let setting = Setting::new(folder).with(&["--config", file.to_str().unwrap()]);
        setting.set("admin.token", TOKEN)
    }

    /// `run node` with the same settings.
    pub fn node(&self) -> Setting {
        Setting { command: &["run", "node"], name: "node", ..self.clone() }
    }

    /// `run gateway` with the same settings.
    pub fn gateway(&self, name: &'static str) -> Setting {
        Setting { command: &["run", "gateway", "--listen", "127.0.0.1:0"], name, ..self.clone() }
    }

    /// `serve` at an address that is known before it is ready.
    pub fn listening_at(self, port: &ReservedPort) -> Setting {
        Setting { command: &["serve"], ..self }.with(&["--listen", &port.address.to_string()])
    }

    pub fn with(mut self, arguments: &[&str]) -> Setting {
        self.arguments.extend(arguments.iter().map(|it| (*it).to_owned()));
        self
    }

    pub fn set(self, key: &str, value: &str) -> Setting {
        self.with(&["--set", &format!("{key}={value}")])
    }

    /// With batched orders, held events, three order threads and two writers, however light the load is.
    pub fn assuming_load(self) -> Setting {
        self.set("server.assume_load", "true")
            .set("threads.orders", "3")
            .set("threads.writers", "2")
    }

    pub fn shared_memory(&self) -> PathBuf {
        self.folder.join("shm")
    }

    pub fn data(&self) -> PathBuf {
        self.folder.join("data")
    }

    /// The settings with which other commands work on the same folder and configuration.
    pub fn settings(&self) -> Settings {
        let arguments =
            ["outcry", "serve"].into_iter().chain(self.arguments.iter().map(String::as_str));
        let outcry::cli::Command::Serve { serve: args, .. } = Cli::parse_from(arguments).command
        else {
            panic!("not the settings of a server")
        };
        args.settings
    }

    /// Like `settings`, for commands that connect to the node at this `HOST:PORT`.
    pub fn settings_at(&self, address: &str) -> Settings {
        self.clone().set("server.listen", address.trim_start_matches("http://")).settings()
    }

    /// Waits until the report of a running server has its tables and first rows. The server itself waits only a
    /// few seconds for that, in a query of the history or when it stops.
    #[track_caller]
    pub fn wait_for_report(&self) {
        let report = history::Target::parse("", &self.data(), None).unwrap();
        until("the report has begun", || {
            let mut has_rows = false;
            self.data().join("report.db").exists()
                && report.read(&history::tables::ACCOUNTS, &mut |_| has_rows = true).is_ok()
                && has_rows
        });
    }

    /// `cluster begin` with the same settings.
    pub fn begin_cluster(&self) {
        outcry::commands::begin_cluster(&self.settings()).unwrap();
    }

    /// Starts it and does not wait.
    pub fn spawn(&self) -> Process {
        let mut arguments = self.command.to_vec();
        arguments.extend(self.arguments.iter().map(String::as_str));
        Process::serve(&arguments, &self.folder.join("log").with_added_extension(self.name))
    }

    /// Starts it through a launcher that executes the rest of its arguments, and waits until it serves.
    pub fn start_with(&self, launcher: &mut Command) -> Server {
        self.started(self.spawn_with(launcher))
    }

    /// Like [`Setting::start_with`], but it does not wait.
    pub fn spawn_with(&self, launcher: &mut Command) -> Process {
        launcher.arg(program()).args(self.command).args(&self.arguments);
        for (name, _) in command(&[]).get_envs() {
            launcher.env_remove(name);
        }
        let log = self.folder.join("log").with_added_extension(self.name);
        Process { inner: sdk::Process::serve(launcher, &log).unwrap(), log }
    }

    /// Starts it and waits until it serves.
    pub fn start(&self) -> Server {
        self.started(self.spawn())
    }

    /// Waits until a spawned process is ready. A node has no addresses.
    pub fn started(&self, mut process: Process) -> Server {
        let ready = process.wait_until_ready(TIMEOUT).unwrap_or_else(|error| panic!("{error}"));
        let text = |name: &str| ready[name].as_str().unwrap_or_default().to_owned();
        let (http, ws) = (text("http"), text("ws"));
        let env = read_env(&self.data().join("demo.env"));
        let token = env.get("ADMIN_TOKEN").map_or(TOKEN, String::as_str).to_owned();
        Server { process, ready, http, ws, token, env }
    }
}

/// `NAME=value` lines; empty when there is no such file.
pub fn read_env(path: &Path) -> BTreeMap<String, String> {
    let text = fs::read_to_string(path).unwrap_or_default();
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// A running server.
pub struct Server {
    pub process: Process,
    /// The content of the ready file.
    pub ready: Value,
    /// `http://host:port`.
    pub http: String,
    /// `ws://host:port`.
    pub ws: String,
    /// The token of the admin API.
    pub token: String,
    /// `demo.env`, when it is a demo.
    pub env: BTreeMap<String, String>,
}

impl Server {
    /// Sends SIGTERM, and asserts that the server exits successfully.
    pub fn stop(mut self) {
        self.process.terminate();
        let status = self.process.wait();
        assert!(status.success(), "{status}: {}", self.process.output());
    }
}
