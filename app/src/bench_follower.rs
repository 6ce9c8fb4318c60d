//! `outcry bench follower`: how late a process reads the events of a private stock exchange under load.

use std::io::Write;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, anyhow, ensure};
use cli_support::Signals;
use colo::{EventFollower, Followed};
use drill::Venue;
use load::{Latencies, LoadOptions, Percentiles, PercentilesHeading};
use protocol::Record;
use protocol::event::CommandAnswered;
use sdk::{Process, this_program};

use crate::arguments::BenchFollower;
use crate::discovery::EXCHANGE_ENV;
use crate::load::RACE;

const CONNECTIONS: usize = 8;

pub fn run(args: &BenchFollower, signals: &Signals, out: &mut dyn Write) -> Result<()> {
    let folder = platform::temporary::folder("outcry-bench-")
        .context("cannot make a folder for the exchange")?;
    let memory = platform::memory_folder("outcry-bench-")?;
    let _exchange = start_exchange(folder.path(), memory.path(), &args.set)?;
    let data = folder.path().join("data");
    let opened =
        Command::new(this_program()).args(["phase", "trading", "--data"]).arg(&data).output()?;
    ensure!(opened.status.success(), "{}", String::from_utf8_lossy(&opened.stderr));
    let venue = Venue::of(&data.join(EXCHANGE_ENV))?;
    let (symbols, assets) = venue.all_symbols()?;
    let accounts =
        (1..=CONNECTIONS).map(|number| venue.account(&format!("load-{number}"), &assets));
    let options = LoadOptions {
        rate: args.rate,
        connections: CONNECTIONS,
        duration: Duration::from_secs(args.seconds),
        ..LoadOptions::new(venue.ws.clone(), accounts.collect::<Result<_>>()?, symbols)
    };

    let follower = EventFollower::open(&data, None)?;
    let is_over = AtomicBool::new(false);
    let (report, delays) = thread::scope(|scope| {
        let delays = scope.spawn(|| measure_delays(follower, &is_over));
        let report = load::run(options, |_| {}, &signals.stop);
        is_over.store(true, Ordering::Release);
        (report, delays.join())
    });
    let report = report?;
    let delays = delays.map_err(|_| anyhow!("the follower has panicked"))??;

    let races = report.rejected.get(&RACE).copied().unwrap_or(0);
    let has_run_load = report.rejected_total() == races
        && report.throughput >= args.rate * 99 / 100
        && report.by_symbol.iter().all(|symbol| symbol.filled > 0);
    ensure!(has_run_load, "the exchange has not executed that load on every symbol:\n{report}");
    ensure!(
        delays.count >= report.responses,
        "the follower has read {} of {} commands",
        delays.count,
        report.responses
    );
    writeln!(out, "{} orders/s on {} symbols", report.throughput, report.by_symbol.len())?;
    writeln!(out, "{:<24}{PercentilesHeading}", "")?;
    writeln!(out, "{:<24}{}", "order to response", report.latency)?;
    Ok(writeln!(out, "{:<24}{delays}", "sequencer to follower")?)
}

fn start_exchange(folder: &Path, memory: &Path, settings: &[String]) -> Result<Process> {
    let runtime = format!("data.runtime_directory={}", memory.display());
    let own = [runtime.as_str(), "fix.order_entry=", "report.enabled=false"];
    let mut command = Command::new(this_program());
    command.current_dir(folder).args([
        "serve",
        "--stocks",
        "--listen",
        "127.0.0.1:0",
        "--data",
        "data",
    ]);
    for setting in own.into_iter().chain(settings.iter().map(String::as_str)) {
        command.args(["--set", setting]);
    }
    let mut process = Process::serve(&mut command, &folder.join("exchange.log"))?;
    let is_ready = process.wait_until_ready(Duration::MAX).is_ok();
    ensure!(is_ready, "the exchange does not start: {}", process.output().trim_end());
    Ok(process)
}

/// The times from the stamp of each command until the follower has the end of its response.
fn measure_delays(mut follower: EventFollower, is_over: &AtomicBool) -> Result<Percentiles> {
    let mut delays = Latencies::new();
    loop {
        let is_last_poll = is_over.load(Ordering::Acquire);
        let has_more = follower.poll(|followed| {
            if let Followed::Event(event) = followed
                && event.record.kind == CommandAnswered::KIND
            {
                let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
                delays.record((now.as_nanos() as u64).saturating_sub(event.stamp.0));
            }
        })?;
        if has_more {
            continue;
        }
        if is_last_poll {
            return Ok(delays.percentiles());
        }
        follower.wait();
    }
}
