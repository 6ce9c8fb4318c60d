//! The definition of an outage, which all figures, charts and verdicts of a fault share.
//!
//! A *wait* is a time in which an order was due and no node served one. Every cluster has waits, and they are longer
//! on a slow machine. An *outage* is a wait that is clearly longer than those before the fault, or in which a response
//! was lost. It counts with its whole length.
//!
//! The distance of the traders does not matter. They send without waiting for responses, so distance delays all
//! responses alike, and a pause of the cluster still leaves a gap of its own length between them.

#[cfg(test)]
mod tests;

use std::ops::Range;

use crate::requests::{Completion, Requests};

/// A wait of up to this share of the usual one is no outage, because the time before a fault is only a short sample.
const USUAL_PERCENT_MAX: u64 = 150;
/// A shorter wait is an outage only if it is the longest of its run. Otherwise jitter would add up to downtime.
const COUNTED_MIN_US: u64 = 50_000;
/// A shorter one is not kept at all.
const KEPT_MIN_US: u64 = 500;

/// All waits of some orders, sorted by time.
#[derive(Debug, Default)]
pub(crate) struct Waits(Vec<Wait>);

#[derive(Debug)]
struct Wait {
    /// Since the start of the drill.
    time_us: Range<u64>,
    /// An order ended without a response in this time.
    has_lost_response: bool,
}

/// The outages of one run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Outages {
    /// The longest wait that occurred twice before the fault.
    pub(crate) usual_wait_us: u64,
    /// Since the start of the drill, in their order.
    pub(crate) times_us: Vec<Range<u64>>,
}

impl Waits {
    /// A wait ends with the next order or cancel that any node has served. It begins with the one before that, or
    /// later if no order was due until then.
    pub(crate) fn of(numbers: Range<usize>, requests: &Requests) -> Waits {
        let all = numbers.map(|number| requests.get(number));
        let mut ended =
            Vec::from_iter(all.filter(|order| order.completion != Completion::InFlight));
        ended.sort_by_key(|order| order.ended_us);
        let Some(mut end_us) = ended.last().map(|order| order.ended_us) else {
            return Waits::default();
        };
        let mut waits = Vec::new();
        // Backwards, so that this is the first time at which any of the later orders was due.
        let mut waiting_since_us = u64::MAX;
        let mut has_lost_response = false;
        for order in ended.into_iter().rev() {
            if order.has_response() && order.rejection().is_none() {
                let start_us = waiting_since_us.max(order.ended_us);
                if end_us.saturating_sub(start_us) >= KEPT_MIN_US {
                    waits.push(Wait { time_us: start_us..end_us, has_lost_response });
                }
                end_us = order.ended_us;
                has_lost_response = false;
            }
            has_lost_response |= !order.has_response();
            waiting_since_us = waiting_since_us.min(order.due_us);
        }
        waits.push(Wait { time_us: waiting_since_us.min(end_us)..end_us, has_lost_response });
        waits.reverse();
        Waits(waits)
    }

    /// The outages that end in `run_us`, which begins with a fault. `calm_us` is undisturbed trading before it.
    pub(crate) fn outages(&self, calm_us: &Range<u64>, run_us: &Range<u64>) -> Outages {
        let usual_wait_us = self.usual_wait_us(calm_us);
        let is_unusual = |wait: &&Wait| {
            wait.has_lost_response
                || length_us(&wait.time_us) * 100 > usual_wait_us * USUAL_PERCENT_MAX
        };
        let since_fault = |wait: &Wait| wait.time_us.start.max(run_us.start)..wait.time_us.end;
        let unusual = self.ending_in(run_us).iter().filter(is_unusual);
        let mut outages = Outages { usual_wait_us, times_us: unusual.map(since_fault).collect() };
        let longest = outages.longest();
        outages.times_us.retain(|time_us| {
            length_us(time_us) >= COUNTED_MIN_US || Some(time_us) == longest.as_ref()
        });
        outages
    }

    /// The second longest wait, so that one pause before a fault cannot hide the outage of that fault.
    fn usual_wait_us(&self, calm_us: &Range<u64>) -> u64 {
        let waits = self.ending_in(calm_us).iter();
        let mut lengths_us = Vec::from_iter(waits.map(|wait| length_us(&wait.time_us)));
        lengths_us.sort_unstable();
        lengths_us.into_iter().nth_back(1).unwrap_or(0)
    }

    fn ending_in(&self, time_us: &Range<u64>) -> &[Wait] {
        let ended_before = |us: u64| self.0.partition_point(|wait| wait.time_us.end < us);
        &self.0[ended_before(time_us.start)..ended_before(time_us.end)]
    }
}

impl Outages {
    pub(crate) fn longest(&self) -> Option<Range<u64>> {
        self.times_us.iter().max_by_key(|time_us| length_us(time_us)).cloned()
    }

    pub(crate) fn longest_us(&self) -> u64 {
        self.longest().as_ref().map_or(0, length_us)
    }

    /// The downtime.
    pub(crate) fn total_us(&self) -> u64 {
        self.times_us.iter().map(length_us).sum()
    }
}

const fn length_us(time_us: &Range<u64>) -> u64 {
    time_us.end - time_us.start
}
