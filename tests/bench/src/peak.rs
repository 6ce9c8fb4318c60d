//! `bench peak`: the specified peak of 215,000 orders a second on 100 symbols, against a server with its default
//! settings. If that rate does not hold, lower ones are tried until one does.

use std::cmp::Reverse;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use clap::Args;
use clients::load::{LoadOptions, LoadReport, run as run_load};
use protocol::text::grouped;

use crate::comparison::check_all_accepted;
use crate::gateway_bench::Server;
use crate::{Result, machine};

/// A rate holds if every order is sent and gets a response, and p99 stays below this.
const P99_MAX: Duration = Duration::from_millis(50);
/// The next rate is this percentage of the responses per second that the last one reached.
const NEXT_RATE_PERCENT: u64 = 85;
const RATE_STEP: u64 = 1_000;

#[derive(Debug, Args)]
pub struct Arguments {
    /// Orders per second to offer first; cancels count too
    #[arg(long, default_value_t = 215_000, value_parser = clap::value_parser!(u64).range(RATE_STEP..))]
    rate: u64,
    /// How long each rate is offered
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..))]
    seconds: u64,
    #[arg(long, default_value_t = 100)]
    symbols: usize,
    /// One order per write on 64 connections, instead of all that are due in one write on 8
    #[arg(long)]
    spread: bool,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long, value_name = "BINARY")]
    program: Option<PathBuf>,
    /// A setting of the server
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let Arguments { seconds, symbols, .. } = arguments;
    print(&machine::describe());
    print(&format!(
        "{symbols} symbols for {seconds} s; 50 % resting orders, 30 % cancels, 20 % orders that trade; \
         a rate holds with p99 below {P99_MAX:?}"
    ));
    let mut rate = arguments.rate;
    while rate > 0 {
        let report = offer(arguments, rate, print)?;
        if holds(&report, rate) {
            print(&format!("holds: {} orders/s", grouped(rate)));
            return Ok(());
        }
        rate = report.throughput.min(rate) * NEXT_RATE_PERCENT / 100 / RATE_STEP * RATE_STEP;
    }
    Err("no rate holds: is the machine busy with other work?".into())
}

fn holds(report: &LoadReport, rate: u64) -> bool {
    // Orders that became due in the last millisecond may be unsent.
    report.never_sent <= rate / 1_000 && Duration::from_nanos(report.latency.p99_ns) < P99_MAX
}

/// One run against a new server.
fn offer(arguments: &Arguments, rate: u64, print: &mut dyn FnMut(&str)) -> Result<LoadReport> {
    let Arguments { symbols, spread, program, .. } = arguments;
    let settings = Vec::from_iter(arguments.set.iter().map(String::as_str));
    let server = Server::with_symbols(*symbols, program.as_deref(), "async", &settings)?;
    let connections = if *spread { 64 } else { 8 };
    let (credentials, symbols) = server.accounts(connections)?;
    let load = LoadOptions {
        rate,
        connections,
        spread: *spread,
        duration: Duration::from_secs(arguments.seconds),
        cancel_at_end: false,
        ..LoadOptions::new(server.ws(), credentials, symbols)
    };
    let (began, before) = (Instant::now(), server.cpu_by_thread()?);
    let report = run_load(load, |_| {}, &AtomicBool::new(false))?;
    let (took, after) = (began.elapsed(), server.cpu_by_thread()?);
    check_all_accepted(&report)?;
    let millis = |ns: u64| ns as f64 / 1e6;
    print("");
    print(&format!(
        "offered {}/s, answered {}/s; p50 {:.2} ms, p99 {:.2} ms, p99.9 {:.2} ms",
        grouped(rate),
        grouped(report.throughput),
        millis(report.latency.p50_ns),
        millis(report.latency.p99_ns),
        millis(report.latency.p999_ns),
    ));
    let mut threads = Vec::from_iter(after.iter().map(|(name, time)| {
        (name.as_str(), time.saturating_sub(before.get(name).copied().unwrap_or_default()))
    }));
    threads.sort_by_key(|it| Reverse(it.1));
    let total = threads.iter().map(|it| it.1).sum();
    threads.retain(|it| it.1 > took / 1_000);
    let client = Duration::from_nanos(report.cpu_per_order_ns() * report.responses);
    print(&format!("  {:<18}{:>14}{:>14}", "thread", "% of a core", "us per order"));
    for (name, time) in threads.into_iter().chain([("whole server", total), ("client", client)]) {
        let (share, each) =
            (time.div_duration_f64(took), time.as_secs_f64() / report.responses as f64);
        print(&format!("  {name:<18}{:>14.1}{:>14.2}", 100.0 * share, 1e6 * each));
    }
    Ok(report)
}
