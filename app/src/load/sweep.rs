//! `outcry load` with several rates: one run at each, and a table of their latencies.

use std::io::Write;
use std::sync::atomic::Ordering;

use anyhow::Result;
use cli_support::{Signals, progress};
use load::{LoadOptions, LoadReport, Percentiles, Progress};

use super::problems::problem_of;

/// The columns of a latency, in the table and in the chart.
pub(super) const PERCENTILES: [&str; 4] = ["p50", "p99", "p99.9", "max"];

pub(super) const RESPONSES: &str = "from the time at which an order was due to its response";
pub(super) const TRADES: &str = "from a trade's timestamp to its arrival at a subscriber";

/// The result of one rate.
pub(super) struct Run {
    pub(super) rate: u64,
    pub(super) report: LoadReport,
    /// Its count is 0 if trades were not timed.
    pub(super) trades: Percentiles,
}

/// The values of [`PERCENTILES`] in microseconds, rounded up. `None` if nothing was measured.
pub(super) fn microseconds(times: &Percentiles) -> Option<[u64; 4]> {
    let values_ns = [times.p50_ns, times.p99_ns, times.p999_ns, times.max_ns];
    (times.count > 0).then(|| values_ns.map(|ns| ns.div_ceil(1_000)))
}

/// The texts of [`PERCENTILES`].
pub(super) fn latency_cells(times: &Percentiles) -> [String; 4] {
    match microseconds(times) {
        Some(values) => values.map(|value| value.to_string()),
        None => PERCENTILES.map(|_| "-".to_owned()),
    }
}

impl Run {
    /// The rate, the responses per second, and the latencies of responses and of trades.
    fn cells(&self) -> Vec<String> {
        let mut cells = vec![self.rate.to_string(), self.report.throughput.to_string()];
        cells.extend([&self.report.latency, &self.trades].into_iter().flat_map(latency_cells));
        cells
    }
}

/// Prints each rate's row when its run ends. After a stop signal it returns the complete runs so far.
pub(super) fn run_each(
    options: &LoadOptions,
    rates: &[u64],
    times_trades: bool,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<Vec<Run>> {
    writeln!(out, "responses: {RESPONSES}")?;
    if times_trades {
        writeln!(out, "trades:    {TRADES}")?;
    } else {
        writeln!(
            out,
            "trades:    not timed, because the exchange does not run on this machine's clock"
        )?;
    }
    writeln!(out, "{:<18}{:>36}{:>36}", "", "responses, microseconds", "trades, microseconds")?;
    writeln!(out, "{}", row(["rate", "answered"].iter().chain(&PERCENTILES).chain(&PERCENTILES)))?;
    out.flush()?;
    let length_ms = (options.warm_up + options.duration).as_millis() as u64;
    let mut runs = Vec::new();
    let mut shown = progress::Progress::always("load");
    let mut responses_before = 0;
    for (&rate, index) in rates.iter().zip(0..) {
        let show = |now: &Progress| {
            let done = index * length_ms + now.elapsed.as_millis() as u64;
            shown.show(done, rates.len() as u64 * length_ms, responses_before + now.responses);
        };
        // Each run names its orders differently.
        let run = options.run.wrapping_add(index << 32);
        let options = LoadOptions { rate, run, wakes_for_responses: true, ..options.clone() };
        let (report, trades) = if times_trades {
            load::run_with_subscriber(options, show, &signals.stop)?
        } else {
            (load::run(options, show, &signals.stop)?, Percentiles::default())
        };
        shown.end();
        if signals.stop.load(Ordering::Relaxed) {
            break;
        }
        responses_before += report.responses;
        let problem = problem_of(&report).map(|text| format!("  {text}")).unwrap_or_default();
        let run = Run { rate, report, trades };
        writeln!(out, "{}{problem}", row(run.cells()))?;
        out.flush()?;
        runs.push(run);
    }
    Ok(runs)
}

fn row(cells: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    cells.into_iter().map(|cell| format!(" {:>8}", cell.as_ref())).collect()
}
