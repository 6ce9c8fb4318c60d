//! The counts and latencies of the orders in one row of a report.

use std::collections::BTreeMap;
use std::ops::Range;

use load::Latencies;

use crate::check::{Difference, Finding};
use crate::requests::Requests;

#[derive(Debug, Clone, Default)]
pub(crate) struct OrderCounts {
    pub(crate) orders: u64,
    pub(crate) lost: u64,
    pub(crate) twice: u64,
    pub(crate) denied: u64,
    /// The orders that are older than every log.
    pub(crate) unchecked: u64,
    /// The orders without a response, and how many of them the logs have and lack. The rest is unchecked.
    pub(crate) unknown: u64,
    pub(crate) executed: u64,
    pub(crate) not_executed: u64,
    /// By error code.
    pub(crate) rejections: BTreeMap<i32, u64>,
    /// The p50, the p99 and the maximum, from an order's time in the schedule to its response.
    pub(crate) latency_us: [u64; 3],
}

impl OrderCounts {
    /// Counts the orders with these numbers.
    pub(crate) fn of(
        numbers: Range<usize>,
        requests: &Requests,
        findings: &[Finding],
    ) -> OrderCounts {
        let own = || findings.iter().filter(|finding| numbers.contains(&finding.number));
        let found = |what: Difference| own().filter(|finding| finding.what == what).count() as u64;
        let has_no_result = |finding: &&Finding| {
            finding.what == Difference::Unchecked && !requests.get(finding.number).has_response()
        };
        let unchecked_unknown = own().filter(has_no_result).count() as u64;
        let mut counts = OrderCounts {
            orders: numbers.len() as u64,
            lost: found(Difference::Lost),
            twice: found(Difference::Twice),
            denied: found(Difference::Denied),
            unchecked: found(Difference::Unchecked),
            executed: found(Difference::Unanswered),
            ..OrderCounts::default()
        };
        let mut latencies = Latencies::new();
        for request in numbers.map(|number| requests.get(number)) {
            if request.has_response() {
                latencies.record(request.latency_us() * 1_000);
            } else {
                counts.unknown += 1;
            }
            if let Some(code) = request.rejection() {
                *counts.rejections.entry(code).or_default() += 1;
            }
        }
        counts.not_executed = counts.unknown - counts.executed - unchecked_unknown;
        let latency = latencies.percentiles();
        counts.latency_us = [latency.p50_ns, latency.p99_ns, latency.max_ns].map(|ns| ns / 1_000);
        counts
    }

    pub(crate) fn rejected(&self) -> u64 {
        self.rejections.values().sum()
    }

    /// As in "12 with -1008, 3 with -1021".
    pub(crate) fn rejections_text(&self) -> String {
        let parts =
            self.rejections.iter().rev().map(|(code, count)| format!("{count} with {code}"));
        Vec::from_iter(parts).join(", ")
    }
}

/// The time from the start of an outage to the last response that was late, or whose order was due in the outage.
pub(crate) fn backlog_us(outage_us: Range<u64>, numbers: Range<usize>, requests: &Requests) -> u64 {
    let orders = numbers.map(|number| requests.get(number));
    let delayed = orders.filter(|order| order.due_us < outage_us.end || requests.is_late(order));
    delayed.map(|order| order.ended_us).fold(outage_us.end, u64::max) - outage_us.start
}
