//! The results of a load run, as values and as a table.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use crate::latency::{Latencies, Percentiles, PercentilesHeading};
use crate::pauses::{PauseWatch, PausedTime, Pauses};
use crate::usage::CpuTime;

/// The maximum number of rejection texts that are kept.
const TEXTS_MAX: usize = 5;

/// The maximum number of distinct error codes that are counted; further ones count as [`OTHER_CODE`].
const CODES_MAX: usize = 64;
const OTHER_CODE: i64 = 0;

/// The progress of a running load test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// Since the first order was due.
    pub elapsed: Duration,
    pub responses: u64,
    pub in_flight: u64,
    /// The latency of the responses in the interval that has just ended, if one has.
    pub interval_latency: Option<Percentiles>,
    /// The pauses in that interval, if they are known.
    pub interval_pauses: Option<Pauses>,
}

/// What the server did with the requests for one symbol, according to its responses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Executed {
    /// All responses, including rejections and orders that found nothing to trade with.
    pub responses: u64,
    pub rested: u64,
    pub canceled: u64,
    pub filled: u64,
}

/// **Invariants:** `sent = responses + missing_responses`; latencies are those of orders sent after the
/// warm-up.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LoadReport {
    /// Orders and cancels sent, warm-up included.
    pub sent: u64,
    pub responses: u64,
    /// Requests that never got a response.
    pub missing_responses: u64,
    /// Due before the end of the run and never sent, because too much was in flight.
    pub never_sent: u64,
    /// Sent more than 1 ms after they were due.
    pub late: u64,
    /// Responses with status 200, by kind of request.
    pub rested: u64,
    pub canceled: u64,
    pub traded: u64,
    /// Of `traded`: those that were filled at all.
    pub filled: u64,
    /// In the order of the options' symbols, without the warm-up.
    pub by_symbol: Vec<Executed>,
    /// Other responses by error code. Code 0 represents all codes after the first 64.
    pub rejected: BTreeMap<i64, u64>,
    /// The first few rejections, verbatim.
    pub rejection_texts: Vec<String>,
    /// Messages of user data streams.
    pub user_events: u64,
    /// A connection was lost (and that was tolerated).
    pub disconnected: bool,
    /// Time from the end of the warm-up to the end of the schedule, or to a stop.
    pub measured: Duration,
    /// Responses per second within `measured`.
    pub throughput: u64,
    /// From the time an order was due to its response.
    pub latency: Percentiles,
    /// `None` if pauses were not watched for, or could not be.
    pub pauses: Option<Pauses>,
    /// From the time an order was written to its response.
    pub service: Percentiles,
    /// Within `measured`.
    pub cpu: CpuTime,
    /// Orders sent within `measured`.
    pub measured_sent: u64,
}

impl LoadReport {
    pub fn rejected_total(&self) -> u64 {
        self.rejected.values().sum()
    }

    /// CPU time of the generator's thread per order sent, in nanoseconds.
    pub fn cpu_per_order_ns(&self) -> u64 {
        self.cpu.thread_ns.checked_div(self.measured_sent).unwrap_or(0)
    }
}

impl fmt::Display for LoadReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:<12}{}", "", PercentilesHeading)?;
        writeln!(f, "{:<12}{}", "latency", self.latency)?;
        if let Some(pauses) = self.pauses {
            writeln!(f, "{:<12}{}", "unpaused", pauses.latency_outside)?;
        }
        writeln!(f, "{:<12}{}", "service", self.service)?;
        writeln!(f, "pauses      {}", PausedTime(self.pauses))?;
        writeln!(f, "throughput  {}/s over {} ms", self.throughput, self.measured.as_millis())?;
        writeln!(
            f,
            "orders      sent {}, answered {}, unanswered {}, late {}, never sent {}",
            self.sent, self.responses, self.missing_responses, self.late, self.never_sent
        )?;
        writeln!(
            f,
            "accepted    rested {}, canceled {}, traded {} (filled {}), user events {}",
            self.rested, self.canceled, self.traded, self.filled, self.user_events
        )?;
        writeln!(
            f,
            "cpu         user {} ms, system {} ms, {} ns per order",
            self.cpu.user_us / 1_000,
            self.cpu.system_us / 1_000,
            self.cpu_per_order_ns()
        )?;
        write!(f, "refused     {}", self.rejected_total())?;
        for (code, count) in &self.rejected {
            write!(f, "\n  {code:>8}  {count}")?;
        }
        for text in &self.rejection_texts {
            write!(f, "\n  {text}")?;
        }
        if self.disconnected { write!(f, "\nconnection lost") } else { Ok(()) }
    }
}

/// The counters of a running load test.
#[derive(Default)]
pub(super) struct Counts {
    pub(super) report: LoadReport,
    pub(super) latency: Latencies,
    pub(super) service: Latencies,
    /// Like `latency`, for the current interval. `None` without intervals.
    pub(super) interval: Option<Latencies>,
    pub(super) pause_watch: Option<PauseWatch>,
    /// Responses within the measured time.
    pub(super) measured_responses: u64,
}

impl Counts {
    pub(super) fn new(symbols: usize) -> Counts {
        let by_symbol = vec![Executed::default(); symbols];
        let report = LoadReport { by_symbol, ..LoadReport::default() };
        Counts { report, ..Counts::default() }
    }

    pub(super) fn rejected(&mut self, code: i64, text: impl FnOnce() -> String) {
        let rejected = &mut self.report.rejected;
        let is_new = !rejected.contains_key(&code);
        let code = if is_new && rejected.len() >= CODES_MAX { OTHER_CODE } else { code };
        *rejected.entry(code).or_default() += 1;
        if self.report.rejection_texts.len() < TEXTS_MAX && is_new {
            self.report.rejection_texts.push(text());
        }
    }

    pub(super) fn finish(mut self) -> LoadReport {
        self.report.latency = self.latency.percentiles();
        self.report.pauses = self.pause_watch.map(PauseWatch::finish);
        self.report.service = self.service.percentiles();
        let measured_ns = self.report.measured.as_nanos().max(1);
        self.report.throughput =
            (u128::from(self.measured_responses) * 1_000_000_000 / measured_ns) as u64;
        self.report
    }
}
