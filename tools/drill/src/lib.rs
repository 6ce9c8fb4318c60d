//! `outcry drill`: injects faults into a venue and proves that nothing was lost.
//!
//! ```text
//! traders ──orders──▶ its own nodes ◀──▶ links that can be cut
//!    │ each order                             │ kill -9, SIGSTOP, leadership transfer
//!    ▼ and each response                      ▼
//!  requests ───────────▶ check ◀──────── the logs of all nodes
//! ```
//!
//! The check trusts only the traders' responses and the nodes' logs. An ITCH receiver checks the feed meanwhile,
//! a FIX trader its session, a futures trader its positions, and a mock venue its mirror.

mod audit;
mod bot;
mod bot_outages;
mod bot_site;
mod bot_verdict;
mod check;
mod clock;
mod cluster;
mod cluster_client;
mod conditions;
mod encryption;
mod external;
mod failover;
mod fault;
mod feed;
mod fix_check;
mod futures_check;
mod injector;
mod ledger;
mod links;
mod listing;
mod load_balancer;
mod measurement;
mod mirror_check;
mod node_relay;
mod options;
mod outages;
mod overload;
mod power;
mod recovery;
mod report;
mod requests;
mod roles;
mod scratch;
mod setup;
mod standby;
mod tap;
pub mod testing;
mod traders;
mod unknown_orders;
mod verdict;
mod worker;

use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Result;
use cli_support::Signals;
use cli_support::report_file::ReportFile;
use cli_support::text::count;

pub use bot::bot;
pub use clock::FakeClock;
pub use cluster::{
    DrillCluster, Feed, FixPorts, InterruptCheck, Layout, ManagedCluster, NodeAction, StartNodes,
};
pub use cluster_client::{ClusterClient, NodeStatus};
pub use fault::{Fault, Faults};
pub use links::{Links, Rule};
pub use load_balancer::{LoadBalancer, NodeChoice};
pub use options::{Connect, DrillBot, DrillStandby, Failover, MirrorFlags, RtoFlag, target_time};
pub use recovery::RecoveryTargets;
pub use setup::Venue;
pub use standby::standby;
pub use traders::count as traders_on;

use external::ExternalCluster;
use failover::FailoverDrill;
use fault::choose;
use report::{Report, milliseconds};
use worker::Worker;

/// `drill failover`; `start` makes nodes of its own. Returns false if it was interrupted, a guarantee
/// was violated, or a target that counts was missed.
#[allow(clippy::print_stderr, reason = "progress, not a log line")]
pub fn failover(
    args: &Failover,
    targets: RecoveryTargets,
    start: StartNodes<'_>,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    args.report.iter().try_for_each(ReportFile::check)?;
    let chosen = match &args.cluster {
        Some(file) => ExternalCluster::choose_faults(file, &args.fault)?,
        None => {
            choose(&args.fault, args.nodes.into(), FakeClock::library(), power::check_possible)?
        }
    };
    chosen.left_out.iter().for_each(|line| eprintln!("drill: {line}"));
    match &args.cluster {
        Some(file) => eprintln!("drill: on the nodes of {}", file.display()),
        None => eprintln!("drill: starting {}", count(args.nodes.into(), "node")),
    }
    let mut drill = FailoverDrill::start(args, targets, &chosen, start, signals)?;
    let burning = (0..args.busy).map(|_| Worker::spawn("busy", |stop| busy_loop(&stop)));
    let burning: Vec<_> = burning.collect::<Result<_, _>>()?;
    drill.check_load()?;
    let mut is_interrupted = false;
    'runs: for &fault in &chosen.faults {
        for number in 1..=args.runs {
            let run = match drill.run(fault) {
                Ok(run) => run,
                // The runs up to the interruption are still reported.
                Err(_) if signals.stop.load(Ordering::Acquire) => {
                    is_interrupted = true;
                    break 'runs;
                }
                Err(error) => return Err(drill.keep(error)),
            };
            let (title, first) = (fault.title(), milliseconds(run.first_us));
            eprintln!("drill: {title}, {number} of {}: first response after {first} ms", args.runs);
        }
    }
    drop(burning);
    eprintln!("drill: comparing the logs with the traders' responses");
    let (outcome, mut scratch) = drill.end()?;
    let mut report = Report {
        is_interrupted,
        lacks_named_fault: chosen.lacks_named_fault,
        ..Report::of(&outcome, args.busy > 0)
    };
    report.left_out.extend(chosen.left_out);
    scratch.is_kept =
        !report.has_kept_guarantees() || !report.rows.iter().all(|row| row.recovery.meets_rpo());
    if scratch.is_kept {
        outcome.requests.write_to(&scratch.path)?;
        writeln!(out, "logs and orders.csv: {}", scratch.path.display())?;
    }
    report::publish(&report, &args.report, args.aims, out)
}

/// Competes with the nodes for the CPU.
fn busy_loop(stop: &AtomicBool) {
    while !stop.load(Ordering::Relaxed) {
        std::hint::spin_loop();
    }
}
