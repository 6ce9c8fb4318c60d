//! Detects pauses of the whole machine, such as those that the host of a virtual machine causes, and measures the
//! latency of the orders that no pause has touched.
//!
//! Each core has a watcher thread with real-time priority. No program on this machine can delay such a thread, so if it
//! wakes late, the core was paused. Without that priority nothing is reported: a busy server would look like a pause,
//! and its slowest orders would be left out.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};
use std::{fmt, thread};

use crate::latency::{Latencies, Percentiles};

const WATCH_INTERVAL: Duration = Duration::from_millis(2);
/// A longer time between two wake-ups of a watcher is a pause.
const PAUSE_NS_MIN: u64 = 5_000_000;
/// The backlog of a pause is assumed to last this many times as long as the pause.
const BACKLOG_FACTOR: u64 = 2;

/// The pauses in some part of a run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Pauses {
    /// The time in which at least one core was paused.
    pub time: Duration,
    /// Of the orders that met neither a pause nor its backlog.
    pub latency_outside: Percentiles,
}

/// Shows the paused time, or why it is unknown.
pub struct PausedTime(pub Option<Pauses>);

impl fmt::Display for PausedTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(pauses) => write!(f, "the machine stood still for {} ms", pauses.time.as_millis()),
            None => f.write_str("unknown: detecting them needs real-time priority on Linux"),
        }
    }
}

/// The watcher threads. They end when this is dropped.
pub(super) struct PauseWatch {
    /// The time up to which each watcher has reported its pauses.
    watched_until: Vec<Arc<AtomicU64>>,
    reported: mpsc::Receiver<Range<u64>>,
    filter: PauseFilter,
}

impl PauseWatch {
    /// Times are nanoseconds since `start`. Pauses before `measured_from` are not added to the paused time. Returns
    /// `None` unless every core gets its watcher.
    pub(super) fn start(start: Instant, measured_from: u64) -> Option<PauseWatch> {
        let (pauses, reported) = mpsc::channel();
        let mut watched_until = Vec::new();
        for core in platform::cores::allowed() {
            let until = Arc::new(AtomicU64::new(0));
            watched_until.push(Arc::clone(&until));
            let pauses = pauses.clone();
            let (ready, is_ready) = mpsc::channel();
            let watcher = move || {
                let prepared = platform::cores::pin_thread(core)
                    .and_then(|()| platform::linux::use_real_time_priority());
                if ready.send(prepared.is_ok()).is_ok() && prepared.is_ok() {
                    watch(start, &until, &pauses);
                }
            };
            thread::Builder::new().name("pause watch".to_owned()).spawn(watcher).ok()?;
            if is_ready.recv() != Ok(true) {
                return None;
            }
        }
        let filter = PauseFilter { measured_from, ..PauseFilter::default() };
        (!watched_until.is_empty()).then_some(PauseWatch { watched_until, reported, filter })
    }

    /// Adds an order, from the time at which it was due to its response.
    #[inline]
    pub(super) fn record(&mut self, order: Range<u64>) {
        self.filter.undecided.push_back(order);
    }

    /// Counts the orders whose time all watchers have reported on.
    pub(super) fn update(&mut self) {
        let watched = self.watched_until.iter().map(|until| until.load(Ordering::Acquire)).min();
        self.reported.try_iter().for_each(|pause| self.filter.add_pause(pause));
        self.filter.decide_until(watched.unwrap_or(0));
    }

    /// Returns the figures since the last call.
    pub(super) fn take_interval(&mut self) -> Pauses {
        let filter = &mut self.filter;
        let paused_ns = filter.paused_ns();
        let before = std::mem::replace(&mut filter.paused_before_interval_ns, paused_ns);
        let latency_outside = std::mem::take(&mut filter.interval).percentiles();
        Pauses { time: Duration::from_nanos(paused_ns - before), latency_outside }
    }

    pub(super) fn finish(mut self) -> Pauses {
        while !self.filter.undecided.is_empty() {
            thread::sleep(WATCH_INTERVAL);
            self.update();
        }
        let time = Duration::from_nanos(self.filter.paused_ns());
        Pauses { time, latency_outside: self.filter.outside.percentiles() }
    }
}

fn watch(start: Instant, until: &Arc<AtomicU64>, pauses: &mpsc::Sender<Range<u64>>) {
    let mut before = start.elapsed().as_nanos() as u64;
    while Arc::strong_count(until) > 1 {
        thread::sleep(WATCH_INTERVAL);
        let now = start.elapsed().as_nanos() as u64;
        if now - before > PAUSE_NS_MIN {
            // If nobody receives it, the loop ends.
            let _ = pauses.send(before..now);
        }
        until.store(now, Ordering::Release);
        before = now;
    }
}

/// Separates the orders that met a pause from the others.
#[derive(Default)]
struct PauseFilter {
    measured_from: u64,
    /// The pauses, and the pauses with their backlogs. Both are sorted and without overlaps.
    paused: Vec<Range<u64>>,
    affected: Vec<Range<u64>>,
    /// The orders for which a pause may still be reported, by the time of their response.
    undecided: VecDeque<Range<u64>>,
    outside: Latencies,
    interval: Latencies,
    paused_before_interval_ns: u64,
}

impl PauseFilter {
    fn add_pause(&mut self, pause: Range<u64>) {
        let backlog_end = pause.end + BACKLOG_FACTOR * (pause.end - pause.start);
        merge(&mut self.affected, pause.start..backlog_end);
        merge(&mut self.paused, pause);
    }

    fn decide_until(&mut self, watched: u64) {
        while let Some(order) = self.undecided.pop_front_if(|order| order.end <= watched) {
            let next = self.affected.partition_point(|span| span.end < order.start);
            if self.affected.get(next).is_none_or(|span| order.end < span.start) {
                let latency = order.end.saturating_sub(order.start);
                self.outside.record(latency);
                self.interval.record(latency);
            }
        }
    }

    fn paused_ns(&self) -> u64 {
        let measured =
            |pause: &Range<u64>| pause.end.saturating_sub(pause.start.max(self.measured_from));
        self.paused.iter().map(measured).sum()
    }
}

/// Adds a span to a sorted list, in place of those that it overlaps.
fn merge(spans: &mut Vec<Range<u64>>, new: Range<u64>) {
    let first = spans.partition_point(|span| span.end < new.start);
    let end = spans.partition_point(|span| span.start <= new.end);
    let join =
        |all: Range<u64>, span: &Range<u64>| all.start.min(span.start)..all.end.max(span.end);
    let merged = spans[first..end].iter().fold(new, join);
    spans.splice(first..end, [merged]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_counts_unless_it_meets_a_pause_or_its_backlog() {
        let mut filter = PauseFilter::default();
        // Two cores report the same pause, the later one first.
        filter.add_pause(105..120);
        filter.add_pause(100..110);
        assert_eq!(filter.paused_ns(), 20);
        for (order, counts) in [
            (10..99, true),
            (90..101, false),
            (50..400, false),
            (149..160, false),
            (151..900, true),
        ] {
            let before = filter.outside.percentiles().count;
            filter.undecided.push_back(order.clone());
            filter.decide_until(1_000);
            assert_eq!(filter.outside.percentiles().count - before, u64::from(counts), "{order:?}");
        }
        assert_eq!(filter.outside.percentiles().max_ns, 749);
    }

    #[test]
    fn an_order_waits_for_a_core_that_is_still_paused() {
        let mut filter = PauseFilter { measured_from: 110, ..PauseFilter::default() };
        filter.undecided.push_back(105..130);
        filter.decide_until(100);
        filter.add_pause(100..150);
        filter.decide_until(150);
        assert_eq!((filter.undecided.len(), filter.outside.percentiles().count), (0, 0));
        assert_eq!(filter.paused_ns(), 40);
    }
}
