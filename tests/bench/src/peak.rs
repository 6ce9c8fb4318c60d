//! `bench peak`: the specified peak of 215,000 orders a second on 100 symbols, against a server with its default
//! settings. If that rate does not hold, lower ones are tried until one does. The benchmark fails unless the
//! server executed the stated mix on every symbol at that rate.

use std::cmp::Reverse;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use load::fix_client::{FixAddress, FixKey};
use load::{
    Executed, FixOptions, LoadOptions, LoadReport, PausedTime, Percentiles, run as run_load,
};
use protocol::text::grouped;
use sdk::{Credentials, Rest};

use crate::server::Server;
use crate::{Result, machine};

/// A rate holds if every order is sent and gets a response, and p99 stays below this.
const P99_MAX: Duration = Duration::from_millis(10);
/// The next rate is this percentage of the responses per second that the last one reached.
const NEXT_RATE_PERCENT: u64 = 85;
const RATE_STEP: u64 = 1_000;
/// Resting orders, cancels and orders that trade, in percent of a symbol's requests.
pub(crate) const MIX_PERCENT: [f64; 3] = [50.0, 30.0, 20.0];
/// How many percentage points each share of each symbol may differ. The generator places an order when an
/// account has none to cancel. That moves about 2 points on 8 connections, and up to 5 on 64.
pub(crate) const TOLERANCE_POINTS: f64 = 7.0;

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
    #[arg(long, value_enum, default_value_t = Via::Json)]
    via: Via,
    /// Offer only the first rate, whether or not it holds
    #[arg(long)]
    once: bool,
    /// Measure this build of `outcry` instead of the bench's own
    #[arg(long, value_name = "BINARY")]
    pub program: Option<PathBuf>,
    /// A setting of the server
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
}

/// The protocol of the orders.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Via {
    /// The WebSocket API
    Json,
    /// The WebSocket API with responses in SBE
    Sbe,
    /// Binance FIX
    Fix,
    /// Binance FIX in SBE
    FixSbe,
    /// Standard FIX 4.4
    StandardFix,
}

pub fn run(arguments: &Arguments, print: &mut dyn FnMut(&str)) -> Result<()> {
    let Arguments { seconds, symbols, via, .. } = arguments;
    print(&machine::describe());
    let [resting, cancels, trading] = MIX_PERCENT;
    let writes = if arguments.spread { "one order per write" } else { "batched writes" };
    print(&format!(
        "{symbols} symbols for {seconds} s, {via:?}, {writes}; {resting} % resting orders, {cancels} % cancels, \
         {trading} % orders that trade, within {TOLERANCE_POINTS} points on every symbol; \
         a rate holds with p99 below {P99_MAX:?}"
    ));
    let mut rate = arguments.rate;
    while rate > 0 {
        let report = offer(arguments, rate, print)?;
        let mix = check_mix(&report.by_symbol, *symbols);
        match &mix {
            Ok(shares) => print(&format!("  executed on every symbol: {shares}")),
            Err(problem) => print(&format!("  these figures are not valid: {problem}")),
        }
        if holds(&report, rate) {
            mix?;
            print(&format!("holds: {} orders/s with {writes}", grouped(rate)));
            return Ok(());
        }
        if arguments.once {
            return Ok(mix.map(drop)?);
        }
        rate = report.throughput.min(rate) * NEXT_RATE_PERCENT / 100 / RATE_STEP * RATE_STEP;
    }
    Err("no rate holds: is the machine busy with other work?".into())
}

fn holds(report: &LoadReport, rate: u64) -> bool {
    // Orders that became due in the last millisecond may be unsent.
    report.never_sent <= rate / 1_000 && Duration::from_nanos(report.latency.p99_ns) < P99_MAX
}

/// A server that rejects or drops orders would look fast, so that is an error.
pub(crate) fn check_all_accepted(report: &LoadReport) -> Result<()> {
    /// The error code of a cancel whose order was filled meanwhile.
    const CANCEL_RACE: i64 = -2011;
    let races = report.rejected.get(&CANCEL_RACE).copied().unwrap_or(0);
    if report.responses == 0 || report.missing_responses > 0 || report.rejected_total() > races {
        return Err(format!("orders were rejected or not answered:\n{report}").into());
    }
    Ok(())
}

/// Checks that each symbol had at least half of an even share of the requests, in the stated mix. Returns
/// the range of each share as text.
pub(crate) fn check_mix(by_symbol: &[Executed], symbols: usize) -> Result<String, String> {
    let total: u64 = by_symbol.iter().map(|it| it.responses).sum();
    let responses_min = (total / (2 * symbols.max(1) as u64)).max(1);
    let traded = by_symbol.iter().filter(|it| it.responses >= responses_min).count();
    if traded != symbols {
        return Err(format!("only {traded} of {symbols} symbols had their share of the requests"));
    }
    let range = |count: fn(&Executed) -> u64| {
        let shares = by_symbol.iter().map(|it| 100.0 * count(it) as f64 / it.responses as f64);
        (shares.clone().fold(100.0, f64::min), shares.fold(0.0, f64::max))
    };
    let ranges = [range(|it| it.rested), range(|it| it.canceled), range(|it| it.filled)];
    let [rested, canceled, filled] = ranges.map(|(low, high)| format!("{low:.1} to {high:.1} %"));
    let shares = format!("{rested} rested, {canceled} canceled, {filled} traded");
    let is_near = |((low, high), stated): ((f64, f64), f64)| {
        (stated - low).max(high - stated) <= TOLERANCE_POINTS
    };
    match ranges.into_iter().zip(MIX_PERCENT).all(is_near) {
        true => Ok(shares),
        false => Err(format!("not every symbol had the stated mix: {shares}")),
    }
}

/// One run against a new server.
fn offer(arguments: &Arguments, rate: u64, print: &mut dyn FnMut(&str)) -> Result<LoadReport> {
    let Arguments { symbols, spread, program, .. } = arguments;
    let mut settings = Vec::from_iter(arguments.set.iter().map(String::as_str));
    if !matches!(arguments.via, Via::Json | Via::Sbe) {
        settings.push("fix.order_entry=127.0.0.1:0");
    }
    let server = Server::with_symbols(*symbols, program.as_deref(), "sync", &settings)?;
    let connections = if *spread { 64 } else { 8 };
    let (credentials, symbols) = server.accounts(connections)?;
    let fix = match arguments.via {
        Via::Json | Via::Sbe => None,
        Via::Fix | Via::FixSbe => Some(fix_options(&server, connections)?),
        Via::StandardFix => Some(standard_fix_options(&server, fix::Version::Fix44, &credentials)?),
    };
    let load = LoadOptions {
        fix,
        uses_sbe: matches!(arguments.via, Via::Sbe | Via::FixSbe),
        rate,
        connections,
        spread: *spread,
        duration: Duration::from_secs(arguments.seconds),
        cancel_at_end: false,
        watches_pauses: true,
        ..LoadOptions::new(server.ws(), credentials, symbols)
    };
    let (began, before) = (Instant::now(), server.cpu_by_thread()?);
    let (http, (ticks, seconds)) = (server.http(), mpsc::channel());
    let lags =
        thread::spawn(move || Vec::from_iter(seconds.iter().filter_map(|()| view_lag(&http))));
    let mut heap_mib = 0;
    let on_progress = |_: &_| {
        heap_mib = heap_mib.max(server.heap_bytes() >> 20);
        let _ = ticks.send(());
    };
    let report = run_load(load, on_progress, &AtomicBool::new(false))?;
    drop(ticks);
    let (took, after) = (began.elapsed(), server.cpu_by_thread()?);
    check_all_accepted(&report)?;
    print("");
    print(&format!("offered {}/s, answered {}/s", grouped(rate), grouped(report.throughput)));
    print(&format!("  all orders: {}", latency_text(&report.latency)));
    print(&format!("  pauses: {}", PausedTime(report.pauses)));
    if let Some(pauses) = report.pauses {
        print(&format!("  outside them: {}", latency_text(&pauses.latency_outside)));
    }
    print(&format!("  heap: at most {heap_mib} MiB"));
    if let Some(lag) = lags.join().ok().and_then(|it| it.into_iter().max()) {
        print(&format!("  view lag, sampled each second: at most {} commands", grouped(lag)));
    }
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

fn latency_text(latency: &Percentiles) -> String {
    if latency.count == 0 {
        return "no orders".to_owned();
    }
    let [p50, p99, p999] =
        [latency.p50_ns, latency.p99_ns, latency.p999_ns].map(|ns| ns as f64 / 1e6);
    let count = grouped(latency.count);
    format!("{count} orders; p50 {p50:.2} ms, p99 {p99:.2} ms, p99.9 {p999:.2} ms")
}

pub(crate) fn fix_address(server: &Server) -> Result<FixAddress> {
    Ok(FixAddress::parse(&server.fix_address()?, false).ok_or("the FIX port has no address")?)
}

pub(crate) fn fix_options(server: &Server, accounts: usize) -> Result<FixOptions> {
    let address = fix_address(server)?;
    let keys = (1..=accounts).map(|account| server.ed25519_key(account)).collect::<Result<_>>()?;
    Ok(FixOptions { address, version: fix::Version::Fix44, keys })
}

pub(crate) fn standard_fix_options(
    server: &Server,
    version: fix::Version,
    credentials: &[Credentials],
) -> Result<FixOptions> {
    let keys = credentials.iter().cloned().map(FixKey::Hmac).collect();
    Ok(FixOptions { address: fix_address(server)?, version, keys })
}

/// Returns `None` for a release without a view thread.
fn view_lag(http: &str) -> Option<u64> {
    let metrics = Rest::new(http).get("/metrics").ok()?.text();
    let lag = metrics.lines().find_map(|line| line.strip_prefix("outcry_view_lag_commands "))?;
    lag.split('.').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const STATED: Executed = Executed { responses: 1_000, rested: 500, canceled: 300, filled: 200 };

    #[test]
    fn one_symbol_outside_the_stated_mix_fails_the_run() {
        for ([responses, rested, canceled, filled], passes) in [
            ([1_000, 500, 300, 200], true),
            ([1_000, 570, 230, 200], true),
            ([1_000, 571, 250, 179], false),
            ([1_000, 540, 229, 231], false),
            // The orders that should trade found nothing.
            ([1_000, 500, 300, 0], false),
            // The right proportions, but half of the requests did nothing.
            ([1_000, 250, 150, 100], false),
            // The right mix, but hardly any requests.
            ([10, 5, 3, 2], false),
            ([0, 0, 0, 0], false),
        ] {
            let mut by_symbol = [STATED; 100];
            by_symbol[63] = Executed { responses, rested, canceled, filled };
            assert_eq!(check_mix(&by_symbol, 100).is_ok(), passes, "{:?}", by_symbol[63]);
        }
    }

    #[test]
    fn a_load_on_fewer_symbols_than_stated_fails_the_run() {
        assert!(check_mix(&[STATED; 4], 100).unwrap_err().starts_with("only 4 of 100 symbols"));
        assert!(check_mix(&[Executed::default(); 100], 100).is_err());
    }
}
