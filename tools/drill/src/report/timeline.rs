//! The orders, latencies and roles around one fault, in bars of equal time.

use std::ops::Range;

use crate::outages::Outages;
use crate::requests::Requests;
use crate::roles::{Changes, Role};

/// The time that is shown before the fault.
const BEFORE_US: u64 = 200_000;
/// One bar covers this time, or a multiple for a long fault.
const BAR_US: u64 = 10_000;
const BARS_MAX: u64 = 200;

#[derive(Debug, Clone, Default)]
pub(crate) struct Timeline {
    /// 0 if the fault is on all nodes.
    pub(crate) victim: usize,
    pub(crate) bar_us: u64,
    /// By node: orders accepted in each bar.
    pub(crate) responses: Vec<Vec<u64>>,
    /// The longest latency of the responses in each bar.
    pub(crate) latencies_us: Vec<u64>,
    /// The orders that were rejected in each bar, or ended without a response.
    pub(crate) failures: Vec<u64>,
    /// By node: the bar in which each role begins.
    pub(crate) roles: Vec<Vec<(usize, Role)>>,
    pub(crate) signal_bar: usize,
    pub(crate) healed_bar: usize,
    pub(crate) outages: Outages,
    /// The part of each bar that is within an outage.
    pub(crate) outages_by_bar_us: Vec<u64>,
}

impl Timeline {
    /// From shortly before a fault up to `end`, which is after its outages. All times are in microseconds.
    pub(crate) fn around(
        fault: Range<u64>,
        end: u64,
        outages: Outages,
        requests: &Requests,
        roles: &[Changes],
    ) -> Timeline {
        let scale = (end - fault.start + BEFORE_US).div_ceil(BARS_MAX * BAR_US);
        let bar_us = scale * BAR_US;
        let begin = fault.start.saturating_sub(BEFORE_US.next_multiple_of(bar_us));
        let bar = |at_us: u64| ((at_us.clamp(begin, end - 1) - begin) / bar_us) as usize;
        let shown = |changes: &Changes| {
            let before = changes.iter().rfind(|(at, _)| *at <= begin);
            let during = changes.iter().filter(|(at, _)| (begin + 1..end).contains(at));
            before.into_iter().chain(during).map(|(at, role)| (bar(*at), *role)).collect()
        };
        let empty = vec![0; bar(end) + 1];
        let mut outages_by_bar_us = empty.clone();
        for outage in &outages.times_us {
            for (length_us, start_us) in
                outages_by_bar_us.iter_mut().zip((begin..).step_by(bar_us as usize))
            {
                *length_us +=
                    outage.end.min(start_us + bar_us).saturating_sub(outage.start.max(start_us));
            }
        }
        let mut timeline = Timeline {
            victim: 0,
            bar_us,
            responses: vec![empty.clone(); roles.len()],
            latencies_us: empty.clone(),
            failures: empty,
            roles: roles.iter().map(shown).collect(),
            signal_bar: bar(fault.start),
            healed_bar: bar(fault.end),
            outages,
            outages_by_bar_us,
        };
        for request in requests.iter().filter(|request| (begin..end).contains(&request.ended_us)) {
            let bar = bar(request.ended_us);
            if request.has_response() {
                timeline.latencies_us[bar] = timeline.latencies_us[bar].max(request.latency_us());
            }
            if request.is_accepted() {
                timeline.responses[usize::from(request.node) - 1][bar] += 1;
            } else if !request.has_response() || request.rejection().is_some() {
                timeline.failures[bar] += 1;
            }
        }
        timeline
    }
}
