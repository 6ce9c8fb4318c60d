//! The long random runs: `cargo xtask soak`, and its parts `crash`, `depth` and `feed`. They are the tests of
//! the suite with larger counts and a fresh seed.

use crate::cargo::{call, cargo, output, target_folder};
use crate::crates::CORE_TESTS;
use crate::soak_cluster;
use crate::testing::{SELECTIONS, Selection, cargo_test};
use anyhow::{Context, Result, ensure};
use std::env;
use std::path::Path;
use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

/// A random test, and the variable that sets its length.
#[derive(Clone, Copy)]
pub(crate) struct LongRun {
    tests: Selection,
    variable: &'static str,
    default_count: u64,
}

const fn system(filter: &'static str, variable: &'static str, default_count: u64) -> LongRun {
    LongRun { tests: Selection { package: "outcry", filter }, variable, default_count }
}

const MODEL: LongRun = LongRun {
    tests: Selection { package: "rule-tests", filter: "soak" },
    variable: "OUTCRY_SOAK_COMMANDS",
    default_count: 100_000_000,
};
pub(crate) const SIMULATOR_KILLS: LongRun = LongRun {
    tests: Selection { package: CORE_TESTS, filter: "crash" },
    variable: "OUTCRY_CRASH_RUNS",
    default_count: 1_000,
};
pub(crate) const SERVER_KILLS: LongRun = system("serve::killed", "OUTCRY_SERVE_CRASH_RUNS", 500);
pub(crate) const PROCESS_KILLS: LongRun =
    system("serve::processes::killed", "OUTCRY_PROCESSES_CRASH_RUNS", 500);
pub(crate) const DEPTH: LongRun = system("serve::depth", "OUTCRY_DEPTH_SECONDS", 60);
pub(crate) const FEED: LongRun = system("serve::feed_live", "OUTCRY_FEED_SECONDS", 60);
const MIRROR: LongRun =
    system("serve::markets::live::an_exchange_mirrors", "OUTCRY_MIRROR_SECONDS", 60);
const REPORT_KILLS: LongRun = system("serve::report::killed", "OUTCRY_CRASH_REPORT_RUNS", 200);
const FANOUT_KILLS: LongRun = system("serve::fanout", "OUTCRY_SOAK_FANOUT", 100);
const SUITES_WITH_MORE_CASES: [&str; 9] = [
    "api_descriptions",
    "backtest_comparison",
    "drills",
    "feed",
    "generated_prices",
    "portable",
    "spot",
    "unmodified_bots",
    "web_ui",
];
const RAFT: Selection = Selection { package: "replication", filter: "no_response_is_lost" };
const RAFT_SEEDS: u64 = 5_000;
/// A shorter run of the book tests compares too little, and would fail.
const SECONDS_MIN: u64 = 12;
const CERTIFY_RUNS: u64 = 3;
const FUZZ_SECONDS: u64 = 60;

/// Runs every long run in turn, each for `percent` of its usual length. `commands` sets the length of the
/// model's run.
pub(crate) fn run(root: &Path, percent: u64, commands: Option<u64>) -> Result<()> {
    let seed = seed()?;
    let scaled = |count: u64| (count.saturating_mul(percent) / 100).max(1);
    MODEL.run_with(root, commands.unwrap_or(scaled(MODEL.default_count)), seed)?;
    let seeds = format!("{seed}..{}", seed.saturating_add(scaled(RAFT_SEEDS)));
    println!("── the Raft simulation: OUTCRY_SOAK_SEEDS={seeds}");
    RAFT.run(root, "release", &[("OUTCRY_SOAK_SEEDS", &seeds)])?;
    for run in [SIMULATOR_KILLS, SERVER_KILLS, PROCESS_KILLS, REPORT_KILLS, FANOUT_KILLS] {
        run.run_with(root, scaled(run.default_count), seed)?;
    }
    for run in [DEPTH, FEED, MIRROR] {
        run.run_with(root, scaled(run.default_count).max(SECONDS_MIN), seed)?;
    }
    all_cases(root, seed)?;
    tiny_sizes(root, seed)?;
    suites(root)?;
    let program = target_folder(root).join("release/outcry");
    soak_cluster::run(root, "neighbours", &["--program", &program.to_string_lossy()])?;
    certify(root, Some(scaled(CERTIFY_RUNS)))?;
    fuzz(root, scaled(FUZZ_SECONDS), seed)
}

/// Runs all Rust tests. Those that CI shortens then take all of their cases.
fn all_cases(root: &Path, seed: u64) -> Result<()> {
    println!("── all tests: OUTCRY_SOAK=1 OUTCRY_SEED={seed}");
    SELECTIONS.into_iter().try_for_each(|selection| {
        let mut tests = cargo_test(root)?;
        tests.args(selection).arg("--no-fail-fast");
        call(tests.env("OUTCRY_SOAK", "1").env("OUTCRY_SEED", seed.to_string()))
    })
}

/// Runs the system tests with servers that treat a few orders as they treat thousands.
fn tiny_sizes(root: &Path, seed: u64) -> Result<()> {
    const SETTINGS: &str = "server.tiny_sizes=true";
    println!("── system tests: TESTED_SETTINGS={SETTINGS} OUTCRY_SEED={seed}");
    let mut tests = cargo_test(root)?;
    tests.args(["--workspace", "--test", "system", "--test", "extended"]);
    call(tests.env("TESTED_SETTINGS", SETTINGS).env("OUTCRY_SEED", seed.to_string()))
}

/// Runs all scenarios and all bots with a defect, on a release build.
pub(crate) fn certify(root: &Path, runs: Option<u64>) -> Result<()> {
    let runs = runs.unwrap_or(CERTIFY_RUNS);
    println!("── certify: OUTCRY_CERTIFY_RUNS={runs}");
    call(acceptance(root)?.arg("certify").env("OUTCRY_CERTIFY_RUNS", runs.to_string()))
}

/// Runs the acceptance tests that are too long for CI, except those of `certify`.
pub(crate) fn suites(root: &Path) -> Result<()> {
    println!("── {}: OUTCRY_SOAK=1", SUITES_WITH_MORE_CASES.join(", "));
    call(acceptance(root)?.args(SUITES_WITH_MORE_CASES).env("OUTCRY_SOAK", "1"))
}

/// Builds a release, and returns the command that runs acceptance suites on it.
fn acceptance(root: &Path) -> Result<Command> {
    call(cargo(root).args(["build", "--quiet", "--release", "--package", "outcry"]))?;
    let mut script = Command::new(root.join("tests/acceptance/run"));
    script.arg(target_folder(root).join("release/outcry"));
    Ok(script)
}

impl LongRun {
    pub(crate) fn run(self, root: &Path, count: Option<u64>) -> Result<()> {
        self.run_with(root, count.unwrap_or(self.default_count), seed()?)
    }

    fn run_with(self, root: &Path, count: u64, seed: u64) -> Result<()> {
        let LongRun { tests, variable, .. } = self;
        println!("── {}: {variable}={count} OUTCRY_SEED={seed}", tests.filter);
        let (count, seed) = (count.to_string(), seed.to_string());
        tests.run(root, "release", &[(variable, &count), ("OUTCRY_SEED", &seed)])
    }
}

/// In the development build, whose arithmetic is checked.
fn fuzz(root: &Path, seconds: u64, seed: u64) -> Result<()> {
    let fuzzer = ["run", "--quiet", "-p", "fuzz", "--"];
    let targets = output(cargo(root).args(fuzzer).arg("--list"))?;
    ensure!(!targets.is_empty(), "the fuzzer lists no target");
    let limits = ["--seconds", &seconds.to_string(), "--seed", &seed.to_string()];
    targets.lines().try_for_each(|target| call(cargo(root).args(fuzzer).arg(target).args(limits)))
}

/// `OUTCRY_SEED`, to repeat a run, or else a fresh one.
fn seed() -> Result<u64> {
    match env::var("OUTCRY_SEED") {
        Ok(seed) => seed.parse().context("OUTCRY_SEED must be a whole number"),
        Err(_) => Ok(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis().try_into()?),
    }
}
