//! Runs `outcry` as a child process. The child is this test binary, restarted on one test that does what
//! `outcry` does with the same arguments.
//!
//! A child is killed when its guard is dropped. It also exits when this process dies, because its standard
//! input is a pipe that then closes. Everything that it writes is in the test's folder, including shared
//! memory.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::LazyLock;
use std::thread;

use clap::Parser;
use cli_support::Signals;
use outcry::cli::{self, Cli};
use outcry::cluster::ReservedPort;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use signal_hook::consts::SIGTERM;
use test_support::until;

/// The name avoids the prefix `OUTCRY_`, which is for the program's settings.
const ARGUMENTS: &str = "TESTED_ARGUMENTS";
/// `KEY=VALUE`, separated by spaces: settings for every server that the tests start.
const SETTINGS: &str = "TESTED_SETTINGS";
const SEPARATOR: char = '\n';

/// The client order id at which the engine of a debug build panics.
pub(super) const POISON: &str = "makes-the-engine-panic";
/// The exit status of a child whose parent has died.
const ORPHANED: i32 = 86;

/// In a child, returns its arguments and makes it exit with its parent. Returns `None` in any other process.
pub(super) fn arguments() -> Option<Vec<String>> {
    let arguments = std::env::var(ARGUMENTS).ok()?;
    outcry::logging::init();
    thread::spawn(|| {
        let _ = std::io::stdin().read(&mut [0]);
        std::process::exit(ORPHANED);
    });
    Some(arguments.split(SEPARATOR).map(str::to_owned).collect())
}

/// A loopback address that rejects connections. No other test can get its port.
pub(super) fn closed_address() -> SocketAddr {
    static PORT: LazyLock<ReservedPort> = LazyLock::new(|| ReservedPort::take().unwrap());
    PORT.address
}

/// What a command prints, or its error.
pub(super) fn output<E: std::fmt::Display>(
    command: impl FnOnce(&mut Vec<u8>) -> Result<(), E>,
) -> Result<String, String> {
    let mut out = Vec::new();
    command(&mut out).map_err(|error| format!("{error:#}"))?;
    Ok(String::from_utf8(out).unwrap())
}

/// Does nothing except in the child process, where it runs the program.
#[test]
fn be_outcry() {
    let Some(arguments) = arguments() else { return };
    let signals = Signals::default();
    signal_hook::flag::register(SIGTERM, signals.stop.clone()).unwrap();
    let arguments = ["outcry"].into_iter().chain(arguments.iter().map(String::as_str));
    let done = match Cli::parse_from(arguments).command {
        cli::Command::Serve { serve, markets } => outcry::serve::serve(&serve, &markets, &signals),
        cli::Command::Run(cli::Run::Node(args)) => outcry::serve::run_node(&args, &signals),
        cli::Command::Run(cli::Run::Gateway(args)) => outcry::serve::run_gateway(&args, &signals),
        cli::Command::Backtest(args) => {
            let code = outcry::backtest::backtest(&args, &signals, &mut std::io::stdout());
            std::process::exit(
                code.inspect_err(|error| eprintln!("outcry: {error:#}")).unwrap_or(2).into(),
            )
        }
        cli::Command::Load(args) => {
            outcry::load::load(&args, &signals, &mut std::io::stderr()).map(drop)
        }
        cli::Command::Run(cli::Run::Report(args)) => outcry::report::run(&args, &signals).map(drop),
        cli::Command::Feed(outcry::feed::Feed::Watch(args)) => outcry::feed::watch(&args, &signals),
        other => panic!("not run by any test: {other:?}"),
    };
    if let Some(error) = done.as_ref().err().filter(|error| bus::is_of_shared_file(error)) {
        eprintln!("outcry: {error:#}");
        std::process::exit(bus::EXIT_MEMORY_LOST);
    }
    done.unwrap_or_else(|error| panic!("outcry: {error:#}"));
}

/// A running child.
pub(super) struct Process {
    child: Child,
    log: PathBuf,
}

impl Process {
    /// Starts a child whose output goes to `log`.
    pub(super) fn start(arguments: &[&str], log: &Path) -> Process {
        Process::of_test("serve::child::be_outcry", arguments, log)
    }

    /// Starts a child that runs another test, which must call [`arguments`].
    pub(super) fn of_test(test: &str, arguments: &[&str], log: &Path) -> Process {
        let output = File::options().create(true).append(true).open(log).unwrap();
        let mut command = Command::new(std::env::current_exe().unwrap());
        command
            .args(["--exact", test, "--nocapture", "--test-threads=1"])
            .env(ARGUMENTS, arguments.join(&SEPARATOR.to_string()))
            .env_remove("RUST_LOG")
            .env("TEST_PANIC_AT_ORDER", POISON)
            .stdin(Stdio::piped())
            .stdout(output.try_clone().unwrap())
            .stderr(output);
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().starts_with("OUTCRY_") {
                command.env_remove(name);
            }
        }
        Process { child: command.spawn().unwrap(), log: log.to_owned() }
    }

    pub(super) fn id(&self) -> u32 {
        self.child.id()
    }

    /// Its output so far.
    pub(super) fn output(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }

    pub(super) fn ended(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().unwrap()
    }

    /// Waits for it to exit.
    #[track_caller]
    pub(super) fn wait(&mut self) -> ExitStatus {
        until("the process has exited", || self.ended())
    }

    /// `kill -9`.
    pub(super) fn kill(&mut self) {
        let _ = self.child.kill();
        self.child.wait().unwrap();
    }

    /// `kill -TERM`.
    pub(super) fn terminate(&self) {
        kill_process(Pid::from_child(&self.child), Signal::TERM).unwrap();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if thread::panicking() {
            println!("--- {}\n{}", self.log.display(), self.output());
        }
    }
}

/// The folder, command and arguments with which a server is started.
#[derive(Clone)]
pub(super) struct Setting {
    /// Holds the server's data, its output and its shared memory.
    folder: PathBuf,
    /// The command to run, and the name that distinguishes it from other processes in the folder.
    command: &'static [&'static str],
    name: &'static str,
    arguments: Vec<String>,
}

/// The demo's venue as a configuration file. Its accounts have no keys, and no bots trade.
const VENUE: &str = include_str!("../../../../app/src/serve/demo.toml");
/// The admin token of servers other than the demo.
const TOKEN: &str = "token-of-the-tests";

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
    pub(super) fn bare(folder: &Path) -> Setting {
        Setting::new(folder).set("admin.token", TOKEN)
    }

    /// `serve --demo`, without its extras unless `demo.extras` is set again.
    pub(super) fn demo(folder: &Path) -> Setting {
        Setting::new(folder).with(&["--demo"]).set("demo.extras", "none")
    }

    /// The demo's symbols and accounts without keys and bots; `more` is added to the file.
    pub(super) fn quiet(folder: &Path, more: &str) -> Setting {
        let file = folder.join("venue.toml");
        fs::write(&file, format!("{VENUE}\n{more}")).unwrap();
        let setting = Setting::new(folder).with(&["--config", file.to_str().unwrap()]);
        setting.set("admin.token", TOKEN)
    }

    /// `run node` with the same settings.
    pub(super) fn node(&self) -> Setting {
        Setting { command: &["run", "node"], name: "node", ..self.clone() }
    }

    /// `run gateway` with the same settings.
    pub(super) fn gateway(&self, name: &'static str) -> Setting {
        Setting { command: &["run", "gateway", "--listen", "127.0.0.1:0"], name, ..self.clone() }
    }

    pub(super) fn with(mut self, arguments: &[&str]) -> Setting {
        self.arguments.extend(arguments.iter().map(|it| (*it).to_owned()));
        self
    }

    pub(super) fn set(self, key: &str, value: &str) -> Setting {
        self.with(&["--set", &format!("{key}={value}")])
    }

    /// With batched orders, held events and two writer threads, however light the load is.
    pub(super) fn assuming_load(self) -> Setting {
        self.set("server.assume_load", "true").set("threads.writers", "2")
    }

    fn ready_file(&self) -> PathBuf {
        self.folder.join("ready").with_added_extension(self.name)
    }

    pub(super) fn shared_memory(&self) -> PathBuf {
        self.folder.join("shm")
    }

    pub(super) fn data(&self) -> PathBuf {
        self.folder.join("data")
    }

    /// The settings with which other commands work on the same folder and configuration.
    pub(super) fn settings(&self) -> cli::Settings {
        let arguments =
            ["outcry", "serve"].into_iter().chain(self.arguments.iter().map(String::as_str));
        let cli::Command::Serve { serve: args, .. } = Cli::parse_from(arguments).command else {
            panic!("not the settings of a server")
        };
        args.settings
    }

    /// Like `settings`, for commands that connect to the node at this `HOST:PORT`.
    pub(super) fn settings_at(&self, address: &str) -> cli::Settings {
        self.clone().set("server.listen", address.trim_start_matches("http://")).settings()
    }

    /// Waits until the report of a running server has its tables and first rows. The server itself waits only a
    /// few seconds for that, in a query of the history or when it stops.
    #[track_caller]
    pub(super) fn wait_for_report(&self) {
        let report = report::Target::parse("", &self.data(), None).unwrap();
        until("the report has begun", || {
            let mut has_rows = false;
            self.data().join("report.db").exists()
                && report.read(&report::tables::ACCOUNTS, &mut |_| has_rows = true).is_ok()
                && has_rows
        });
    }

    /// `cluster begin` with the same settings.
    pub(super) fn begin_cluster(&self) {
        outcry::commands::begin_cluster(&self.settings()).unwrap();
    }

    /// Starts it and does not wait.
    pub(super) fn spawn(&self) -> Process {
        let ready = self.ready_file();
        let _ = fs::remove_file(&ready);
        let mut arguments = [self.command, &["--ready-file", ready.to_str().unwrap()]].concat();
        arguments.extend(self.arguments.iter().map(String::as_str));
        Process::start(&arguments, &self.folder.join("log").with_added_extension(self.name))
    }

    /// Starts it and waits until it serves.
    pub(super) fn start(&self) -> Server {
        self.started(self.spawn())
    }

    /// Waits until a spawned process is ready. A node has no addresses.
    pub(super) fn started(&self, mut process: Process) -> Server {
        let ready = until("the server is ready", || {
            let text = fs::read_to_string(self.ready_file());
            assert!(text.is_ok() || process.ended().is_none(), "{}", process.output());
            text
        });
        let ready: Value = serde_json::from_str(&ready).unwrap();
        let text = |name: &str| ready[name].as_str().unwrap_or_default().to_owned();
        let (http, ws) = (text("http"), text("ws"));
        let env = read_env(&self.data().join("demo.env"));
        let token = env.get("ADMIN_TOKEN").map_or(TOKEN, String::as_str).to_owned();
        Server { process, ready, http, ws, token, env }
    }
}

/// `NAME=value` lines; empty when there is no such file.
fn read_env(path: &Path) -> BTreeMap<String, String> {
    let text = fs::read_to_string(path).unwrap_or_default();
    let pairs = text.lines().filter_map(|line| line.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

/// A running server.
pub(super) struct Server {
    pub(super) process: Process,
    /// The content of the ready file.
    pub(super) ready: Value,
    /// `http://host:port`.
    pub(super) http: String,
    /// `ws://host:port`.
    pub(super) ws: String,
    /// The token of the admin API.
    pub(super) token: String,
    /// `demo.env`, when it is a demo.
    pub(super) env: BTreeMap<String, String>,
}

impl Server {
    /// Sends SIGTERM, and asserts that the server exits successfully.
    pub(super) fn stop(mut self) {
        self.process.terminate();
        let status = self.process.wait();
        assert!(status.success(), "{status}: {}", self.process.output());
    }
}
