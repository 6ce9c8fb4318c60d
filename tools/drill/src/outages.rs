//! The times in which clients wanted to trade, and no node let them.

use std::ops::Range;

use crate::requests::{Completion, Request, Requests};

/// A shorter wait counts only if it is the longest of its run. Otherwise the usual latency would add up to downtime.
const COUNTED_MIN_US: u64 = 50_000;
/// A shorter one is not kept at all.
const KEPT_MIN_US: u64 = 500;

/// In microseconds since the start of the drill, by their ends.
#[derive(Debug, Default)]
pub(crate) struct Outages(Vec<Range<u64>>);

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Downtime {
    pub(crate) longest_us: u64,
    pub(crate) total_us: u64,
}

impl Outages {
    /// An outage ends with the next order or cancel that any node has served. It begins with the one before that, or
    /// later if no order was due until then.
    pub(crate) fn of(numbers: Range<usize>, requests: &Requests) -> Outages {
        let all = numbers.map(|number| requests.get(number));
        let mut ended =
            Vec::from_iter(all.filter(|order| order.completion != Completion::InFlight));
        ended.sort_by_key(|order| order.ended_us);
        let is_served = |order: &Request| order.has_response() && order.rejection().is_none();
        let mut outages = Vec::new();
        let Some(mut end_us) = ended.last().map(|order| order.ended_us) else {
            return Outages(outages);
        };
        // Backwards, so that this is the first time at which any of the later orders was due.
        let mut waiting_since_us = u64::MAX;
        for order in ended.into_iter().rev() {
            if is_served(order) {
                let start_us = waiting_since_us.max(order.ended_us);
                if end_us.saturating_sub(start_us) >= KEPT_MIN_US {
                    outages.push(start_us..end_us);
                }
                end_us = order.ended_us;
            }
            waiting_since_us = waiting_since_us.min(order.due_us);
        }
        outages.push(waiting_since_us.min(end_us)..end_us);
        outages.reverse();
        Outages(outages)
    }

    /// The outages that end in this time.
    pub(crate) fn downtime(&self, time_us: Range<u64>) -> Downtime {
        let ended = self.0.iter().filter(|outage| time_us.contains(&outage.end));
        let lengths = ended.map(|outage| outage.end - outage.start);
        let longest_us = lengths.clone().max().unwrap_or(0);
        let counted_us: u64 = lengths.filter(|length| *length >= COUNTED_MIN_US).sum();
        Downtime { longest_us, total_us: counted_us.max(longest_us) }
    }
}
