//! Latency statistics over the last seconds and since the start. There are histograms for each second, which
//! are merged on request. The current second is not included.

use std::collections::VecDeque;

use hdrhistogram::{Counter, Histogram};
use protocol::SECOND_NS;

use super::bursts::{BurstCounter, Bursts, greatest};
use super::trace::{LatencyTrace, STAGES};

/// The windows and their lengths in seconds. One more window covers everything since the start.
const WINDOWS: [(&str, u64); 3] = [("1s", 1), ("10s", 10), ("1m", 60)];
const SINCE_START: &str = "start";
/// The number of seconds that are kept individually.
const SECONDS_MAX: u64 = 60;
/// One series per stage, and one for the end-to-end latency.
const SERIES: usize = STAGES.len() + 1;
/// The initial range of a histogram. It grows automatically.
const EXPECTED_NS: u64 = 1 << 20;

/// A histogram of nanoseconds for each stage, and one for the end-to-end latency.
struct Spans<C: Counter>([Histogram<C>; SERIES]);

impl<C: Counter> Spans<C> {
    fn new(digits: u8) -> Spans<C> {
        Spans(std::array::from_fn(|_| {
            let mut histogram = Histogram::new_with_bounds(1, EXPECTED_NS, digits)
                .expect("constant bounds are legal");
            histogram.auto(true);
            histogram
        }))
    }

    fn quantiles(&self) -> [Quantiles; SERIES] {
        std::array::from_fn(|at| Quantiles::of(&self.0[at]))
    }
}

impl Spans<u32> {
    fn add(&mut self, other: &Spans<u32>) {
        for (sum, part) in self.0.iter_mut().zip(&other.0).filter(|(_, part)| !part.is_empty()) {
            // The histogram grows as needed.
            let _ = sum.add(part);
        }
    }
}

impl Spans<u64> {
    /// The same for the 64-bit counts since the start.
    fn add(&mut self, other: &Spans<u32>) {
        for (sum, part) in self.0.iter_mut().zip(&other.0) {
            for it in part.iter_recorded() {
                let _ = sum.record_n(it.value_iterated_to(), u64::from(it.count_at_value()));
            }
        }
    }
}

/// Records a value `times` times, which may be 0.
fn record(histogram: &mut Histogram<u32>, ns: u64, times: u32) {
    if times > 0 {
        // The histogram grows as needed.
        let _ = histogram.record_n(ns.max(1), times);
    }
}

/// Nanoseconds of one stage within one window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Quantiles {
    pub count: u64,
    pub p50: u64,
    pub p99: u64,
    pub p999: u64,
    pub max: u64,
}

impl Quantiles {
    fn of<C: Counter>(histogram: &Histogram<C>) -> Quantiles {
        let [p50, p99, p999] = [0.5, 0.99, 0.999].map(|it| histogram.value_at_quantile(it));
        Quantiles { count: histogram.len(), p50, p99, p999, max: histogram.max() }
    }
}

/// The statistics of one window.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Window {
    pub name: &'static str,
    /// In the order of [`STAGES`], then the end-to-end latency.
    pub stages: [Quantiles; SERIES],
    pub bursts: Bursts,
}

impl Window {
    #[cfg(test)]
    pub(crate) fn total(&self) -> &Quantiles {
        &self.stages[SERIES - 1]
    }
}

/// All windows, from the shortest to the longest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LatencyStats {
    pub windows: Vec<Window>,
    /// The number of samples that were dropped.
    pub left_out: u64,
}

/// Totals since the start, for each stage and then end to end: the sum of nanoseconds, and the counts by
/// ascending nanoseconds.
pub type Totals = Vec<(u64, Vec<(u64, u64)>)>;

struct Second {
    number: u64,
    spans: Spans<u32>,
    /// The last value of each series, and how often it repeated. Commands that pass the node together take
    /// equally long there. The value is added to `spans` when a different one arrives or the second ends.
    latest: [(u64, u32); SERIES],
    /// The sum of all values of each series.
    sums_ns: [u64; SERIES],
    bursts: Bursts,
}

/// **Invariants:** `seconds` ascend. All but the last are in `total`; the last is too if `is_summed`.
pub(super) struct Windows {
    digits: u8,
    seconds: VecDeque<Second>,
    is_summed: bool,
    /// Times before this one belong to the last second, unless that is summed already.
    last_ends: u64,
    burst_counter: BurstCounter,
    total: Spans<u64>,
    total_sums_ns: [u64; SERIES],
    total_bursts: Bursts,
}

impl Windows {
    pub(super) fn new(digits: u8) -> Windows {
        Windows {
            digits,
            seconds: VecDeque::new(),
            is_summed: true,
            last_ends: 0,
            burst_counter: BurstCounter::default(),
            total: Spans::new(digits),
            total_sums_ns: [0; SERIES],
            total_bursts: Bursts::default(),
        }
    }

    /// Records the newest commands that were sent.
    pub(super) fn sent(&mut self, at: u64, commands: u32) {
        let bursts = self.burst_counter.add(at, commands);
        if let Some(second) = self.second(at) {
            greatest(&mut second.bursts, &bursts);
        }
    }

    /// Records a request whose response was written.
    pub(super) fn add(&mut self, sample: &LatencyTrace) {
        let Some(second) = self.second(sample.ended()) else { return };
        let end_to_end = (SERIES - 1, sample.total());
        for (stage, span) in sample.spans().chain([end_to_end]) {
            second.sums_ns[stage] += span;
            let (latest, times) = &mut second.latest[stage];
            if *latest != span {
                record(&mut second.spans.0[stage], *latest, *times);
                (*latest, *times) = (span, 0);
            }
            *times += 1;
        }
    }

    /// Returns the second that contains `at`, or a later one that has already begun.
    #[inline]
    fn second(&mut self, at: u64) -> Option<&mut Second> {
        if at >= self.last_ends || self.is_summed {
            self.begin_second(at);
        }
        self.seconds.back_mut()
    }

    fn begin_second(&mut self, at: u64) {
        let open = self.seconds.back().map_or(0, |it| it.number + u64::from(self.is_summed));
        let number = open.max(at / SECOND_NS);
        if self.seconds.back().is_none_or(|last| last.number < number) {
            self.settle(number);
            let (spans, bursts) = (Spans::new(self.digits), Bursts::default());
            let sums_ns = [0; SERIES];
            let latest = [(0, 0); SERIES];
            self.seconds.push_back(Second { number, spans, latest, sums_ns, bursts });
            self.is_summed = false;
            self.last_ends = (number + 1) * SECOND_NS;
        }
    }

    /// Completes the seconds before this one.
    pub(super) fn settle(&mut self, second: u64) {
        if let Some(last) = self.seconds.back_mut().filter(|last| last.number < second)
            && !self.is_summed
        {
            for (histogram, (latest, times)) in last.spans.0.iter_mut().zip(&mut last.latest) {
                record(histogram, *latest, std::mem::take(times));
            }
            self.total.add(&last.spans);
            for (total, sum) in self.total_sums_ns.iter_mut().zip(last.sums_ns) {
                *total += sum;
            }
            greatest(&mut self.total_bursts, &last.bursts);
            self.is_summed = true;
        }
        let is_old = |it: &mut Second| it.number + SECONDS_MAX < second;
        while self.seconds.pop_front_if(is_old).is_some() {}
    }

    /// Whether there was no sample in all the seconds that are kept.
    pub(super) fn is_quiet(&self, second: u64) -> bool {
        self.seconds.back().is_none_or(|last| last.number + SECONDS_MAX < second)
    }

    /// Returns the statistics of the seconds before `now`.
    pub(super) fn stats(&self, now: u64) -> LatencyStats {
        let mut windows = Vec::with_capacity(WINDOWS.len() + 1);
        for (name, length) in WINDOWS {
            let (mut spans, mut bursts) = (Spans::<u32>::new(self.digits), Bursts::default());
            let within = |it: &&Second| (now.saturating_sub(length)..now).contains(&it.number);
            for second in self.seconds.iter().filter(within) {
                spans.add(&second.spans);
                greatest(&mut bursts, &second.bursts);
            }
            windows.push(Window { name, stages: spans.quantiles(), bursts });
        }
        let (stages, bursts) = (self.total.quantiles(), self.total_bursts);
        windows.push(Window { name: SINCE_START, stages, bursts });
        LatencyStats { windows, left_out: 0 }
    }

    pub(super) fn totals(&self) -> Totals {
        let counts = |histogram: &Histogram<u64>| {
            let recorded = histogram.iter_recorded();
            recorded.map(|it| (it.value_iterated_to(), it.count_at_value())).collect()
        };
        self.total_sums_ns.iter().zip(&self.total.0).map(|(sum, it)| (*sum, counts(it))).collect()
    }
}

#[cfg(test)]
mod tests {
    use protocol::AccountId;

    use super::*;
    use crate::latency::{RequestTiming, Span, TraceStart};
    use status::CommandTimes;

    const SECOND_NS: u64 = protocol::SECOND_NS;

    /// A request that arrived at `at` and took `took` nanoseconds.
    fn trace(at: u64, took: u64) -> LatencyTrace {
        let (parsed, queued) = (Span::default(), Span::default());
        let trace_start = TraceStart { received: at, parsed, queued };
        let measured = RequestTiming::new(trace_start, AccountId(1), (0, 0), 1).written(at + took);
        LatencyTrace::new(&measured, CommandTimes::default())
    }

    #[test]
    fn each_window_shows_complete_seconds_up_to_now() {
        let mut windows = Windows::new(2);
        for second in 0..100 {
            windows.sent(second * SECOND_NS, 1);
            windows.add(&trace(second * SECOND_NS, (second + 1) * 16_000));
        }
        let counts = |windows: &Windows, now: u64| -> Vec<u64> {
            windows.stats(now).windows.iter().map(|it| it.total().count).collect()
        };
        // The last second is not complete yet.
        assert_eq!(counts(&windows, 99), [1, 10, 60, 99]);
        windows.settle(100);
        windows.settle(100);
        assert_eq!(counts(&windows, 100), [1, 10, 60, 100]);
        let stats = windows.stats(100);
        let (second, start) = (stats.windows[0].total(), stats.windows[3].total());
        assert_eq!((second.p50, second.max), (second.max, second.p50));
        assert!(start.p50.abs_diff(800_000) < 16_000 && start.max.abs_diff(1_600_000) < 16_000);
        assert_eq!(stats.windows[3].bursts[0].commands, 1);
        assert!(windows.is_quiet(500) && !windows.is_quiet(150));
        windows.settle(500);
        assert_eq!(counts(&windows, 500), [0, 0, 0, 100]);
    }

    #[test]
    fn what_comes_after_its_second_was_summed_is_counted_in_the_next() {
        let mut windows = Windows::new(2);
        windows.add(&trace(0, 1_600));
        windows.settle(1);
        windows.add(&trace(0, 1_600));
        windows.add(&trace(0, 1_600));
        windows.settle(2);
        let counts: Vec<_> = windows.stats(2).windows.iter().map(|it| it.total().count).collect();
        assert_eq!(counts, [2, 3, 3, 3]);
    }

    #[test]
    fn totals_only_rise_and_have_the_sum() {
        let mut windows = Windows::new(2);
        windows.add(&trace(0, 1_600));
        windows.add(&trace(SECOND_NS, 3_200));
        windows.settle(9);
        let (sum, counts) = windows.totals().pop().unwrap();
        assert_eq!(sum, 4_800);
        assert_eq!(counts.iter().map(|(_, count)| count).sum::<u64>(), 2);
    }
}
