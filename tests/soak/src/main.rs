//! Whole-system fault tests: `cargo xtask soak cluster` and `cargo xtask soak upgrade`.
//!
//! ```text
//! workload ──HTTP, WebSocket──▶ three nodes ◀── faults, probes
//!    │                              │
//!    ▼                              ▼
//! history ───────▶ checks ◀─────── log (`outcry replay`)
//! ```
//!
//! The exchange is a black box, known by its APIs and its command line, so any build can be tested.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "a tool talks to its terminal")]

mod audit;
mod branch;
mod branch_actions;
mod checks;
mod client;
mod cluster;
mod configuration;
mod event_source;
mod fix_trader;
mod hanging_node;
mod history;
mod log;
mod memory;
mod nats;
mod neighbours;
mod node;
mod node_actions;
mod probes;
mod record;
mod scenarios;
mod sites;
mod standby;
mod upgrade;
mod verdicts;
mod workload;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Parser;
use signal_hook::consts::{SIGINT, SIGTERM};

use cluster::{Cluster, Setup};
use record::unix_ms;
use standby::Standby;
use verdicts::Check;
use workload::{Load, Workload};

#[derive(Parser)]
#[command(
    about = "Whole-system fault tests. Exit 1: a check failed; exit 2: the test could not run"
)]
enum Test {
    /// Break three nodes in many ways, and check every response against the logs
    Cluster {
        /// Chooses the faults; by default a fresh one
        #[arg(long)]
        seed: Option<u64>,
        /// Run for so long, and at least until each scenario has run once
        #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1440))]
        minutes: u32,
        /// Run only the second part, in which two sites take over from each other
        #[arg(long)]
        only_sites: bool,
        /// Repeat one scenario of the first part, such as "hanging node"
        #[arg(long, value_name = "SCENARIO", conflicts_with = "only_sites")]
        only: Option<String>,
        /// The binary of `outcry` to test
        #[arg(long, value_name = "BINARY")]
        program: PathBuf,
    },
    /// Upgrade three nodes one at a time under load
    Upgrade {
        /// Chooses the order of the nodes; by default a fresh one
        #[arg(long)]
        seed: Option<u64>,
        /// The released binary of `outcry`
        #[arg(long, value_name = "BINARY")]
        from: PathBuf,
        /// The new binary of `outcry`
        #[arg(long, value_name = "BINARY")]
        program: PathBuf,
    },
    /// Check that the memory of a demo levels off
    Memory {
        /// Run for so long, and at least until the histories are full
        #[arg(long, default_value_t = 15)]
        minutes: u32,
        /// The binary of `outcry` to test
        #[arg(long, value_name = "BINARY")]
        program: PathBuf,
    },
    /// Measure a good client beside each kind of bad one
    Neighbours {
        /// The binary of `outcry` to test
        #[arg(long, value_name = "BINARY")]
        program: PathBuf,
    },
}

fn main() -> ExitCode {
    match run(Test::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("soak: {error:#}");
            ExitCode::from(2)
        }
    }
}

fn run(test: Test) -> Result<bool> {
    let interrupted = Arc::new(AtomicBool::new(false));
    for signal in [SIGINT, SIGTERM] {
        signal_hook::flag::register(signal, Arc::clone(&interrupted))?;
    }
    let seed_or_fresh = |seed: Option<u64>| seed.unwrap_or(unix_ms().unsigned_abs());
    match test {
        Test::Cluster { seed, minutes, only_sites, only, program } => {
            let (seed, program) = (seed_or_fresh(seed), binary(&program, "--program")?);
            let setup = Setup { seed, program, has_faults: true, interrupted };
            let length = Duration::from_secs(u64::from(minutes) * 60);
            if only_sites {
                return sites::run(&setup, length);
            }
            if let Some(name) = only {
                return run_test(&setup, Load::FAULTS, &[Check::Durable], |cluster, _| {
                    scenarios::repeat(cluster, &name, length)
                });
            }
            let is_passed =
                run_test(&setup, Load::FAULTS, &Check::of_faults(), |cluster, standby| {
                    let started = Standby::start(cluster)?;
                    scenarios::run(cluster, standby.insert(started), length / 2)
                })?;
            Ok(sites::run(&setup, length / 2)? && is_passed)
        }
        Test::Upgrade { seed, from, program } => {
            let (from, program) = (binary(&from, "--from")?, binary(&program, "--program")?);
            ensure!(
                from != program,
                "--from and --program are the same file: name a newer one with --program"
            );
            let seed = seed_or_fresh(seed);
            let setup = Setup { seed, program: from, has_faults: false, interrupted };
            run_test(&setup, Load::UPGRADE, &Check::of_upgrade(), |cluster, _| {
                upgrade::run(cluster, &program)
            })
        }
        Test::Memory { minutes, program } => memory::run(
            &binary(&program, "--program")?,
            Duration::from_secs(u64::from(minutes) * 60),
            &interrupted,
        ),
        Test::Neighbours { program } => {
            neighbours::run(&binary(&program, "--program")?, &interrupted)
        }
    }
}

fn binary(path: &Path, flag: &str) -> Result<PathBuf> {
    let advice = || format!("cannot open {}: name a binary of outcry with {flag}", path.display());
    path.canonicalize().with_context(advice)
}

/// Runs `script` under load, then audits the cluster, and the standby if the script has started one.
/// True if all `required` checks ran and none failed.
fn run_test(
    setup: &Setup,
    load: Load,
    required: &[Check],
    script: impl FnOnce(&mut Cluster, &mut Option<Standby>) -> Result<()>,
) -> Result<bool> {
    println!("soak: seed {}, {}", setup.seed, setup.program.display());
    let mut cluster = Cluster::start(setup)?;
    let client = cluster.client.clone();
    let mut workload = Workload::start(&client, load, setup.seed);
    let mut standby = None;
    let outcome =
        probes::make_decisions(&mut cluster).and_then(|()| script(&mut cluster, &mut standby));
    workload.stop_requests()?;
    // Also after a failure, so that the logs can be compared.
    let outcome = outcome.and(audit::running_nodes(&mut cluster));
    workload.stop_streams()?;
    ensure!(!setup.interrupted.load(Ordering::Acquire), "interrupted");
    client.require(Check::Recovers, outcome);

    if let Some(standby) = &mut standby {
        client.require(Check::Switchover, standby.take_over(&mut cluster));
    }
    let outcome = audit::folders(&mut cluster);
    client.require(Check::FoldersIntact, outcome);
    if let Some(standby) = &standby {
        client.require(Check::Switchover, standby.compare(&cluster));
    }
    let required: Vec<Check> =
        required.iter().copied().filter(|it| cluster.can_check(*it)).collect();
    let (table, is_passed) = client.verdicts().summary(&required);
    println!("\n{}\n{table}", cluster.summary());
    client.record.flush()?;
    match is_passed {
        true => println!("passed: seed {}", setup.seed),
        false => {
            standby.iter_mut().for_each(Standby::keep_folder);
            let folder = cluster.keep_folder();
            println!("FAILED: seed {}; record and logs: {}", setup.seed, folder.display());
        }
    }
    Ok(is_passed)
}
