//! A random market without a server, and its reports.

use std::fs;

use clap::Parser;
use cli_support::Signals;
use history::{ReportStats, Target};
use outcry::arguments::Run;
use outcry::cli::{Cli, Command};

use crate::tables::target;

/// The data folder of an exchange that has no server running.
pub struct Folder(pub tempfile::TempDir);

impl Folder {
    pub fn new() -> Folder {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("shm")).unwrap();
        Folder(folder)
    }

    pub fn path(&self, name: &str) -> String {
        self.0.path().join(name).to_str().unwrap().to_owned()
    }

    /// Continues a random market until the log has `commands` commands.
    pub fn trade(&self, commands: u64) {
        self.trade_with(commands, &[]);
    }

    /// Like `trade`, but the final snapshot lets retention remove everything older.
    pub fn trade_and_retire(&self, commands: u64) {
        let settings =
            ["--set", "limits.snapshots_kept=1", "--set", "limits.retention_bytes_max=1"];
        self.trade_with(commands, &settings);
    }

    fn trade_with(&self, commands: u64, settings: &[&str]) {
        let (data, commands) = (self.path("data"), commands.to_string());
        let shared = format!("data.runtime_directory={}", self.path("shm"));
        let mut line = vec!["outcry", "simulate", "--data", &data, "--commands", &commands];
        line.extend(["--instruments", "3", "--accounts", "12", "--set", &shared]);
        line.extend(["--set", "log.segment_bytes=65536"]);
        line.extend(settings);
        let Command::Simulate(args) = Cli::parse_from(line).command else { panic!() };
        outcry::commands::simulate(&args, &Signals::default()).unwrap();
    }

    pub fn report(&self, more: &[&str]) -> Result<Option<ReportStats>, String> {
        let data = self.path("data");
        let line = ["outcry", "run", "report", "--data", &data];
        let line = line.into_iter().chain(more.iter().copied());
        let Command::Run(Run::Report(args)) = Cli::parse_from(line).command else { panic!() };
        exchange::report::run(&args, &Signals::default()).map_err(|error| format!("{error:#}"))
    }

    pub fn file(&self) -> Target {
        target(&format!("sqlite:{}", self.path("data/report.db")))
    }
}
