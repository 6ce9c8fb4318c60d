//! The latency trace of one request: when it passed each stage, in 64 bytes.

use protocol::AccountId;
use status::CommandTimes;

/// The names of the stages, each for the point at which it ends.
pub const STAGES: [&str; 7] =
    ["parsed", "queued", "sequenced", "committed", "applied", "published", "written"];
const WRITTEN: usize = STAGES.len() - 1;

/// A duration in steps of 16 ns, up to 68 s. That is about a clock's resolution, and longer than any timeout.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Span(u32);

impl Span {
    const STEP_NS: u64 = 16;
    const UNKNOWN: Span = Span(u32::MAX);
    const MAX: Span = Span(u32::MAX - 1);

    #[inline]
    pub(super) fn of(nanoseconds: u64) -> Span {
        u32::try_from(nanoseconds / Span::STEP_NS).map_or(Span::MAX, |it| Span(it).min(Span::MAX))
    }

    /// Returns nanoseconds; `None` if unknown.
    pub fn ns(self) -> Option<u64> {
        (self != Span::UNKNOWN).then_some(u64::from(self.0) * Span::STEP_NS)
    }
}

/// The gateway's times when a command is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TraceStart {
    /// When the request was completely received, in nanoseconds since the start.
    pub(super) received: u64,
    /// When it was parsed and checked, and when its command was in the ring, both since `received`.
    pub(super) parsed: Span,
    pub(super) queued: Span,
}

/// The gateway's times for a request. The node's times are looked up when it is aggregated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestTiming {
    pub trace_start: TraceStart,
    /// The sequence of its command.
    pub sequence: u64,
    pub account: AccountId,
    /// The first order that the command has placed (0 for none), and the number of orders.
    pub order: u64,
    pub orders: u32,
    /// When its response was written, since it was received.
    written: Span,
}

impl RequestTiming {
    /// Called when the response is built but not yet written. `orders` is the first order and the number of
    /// orders.
    #[inline]
    pub fn new(
        trace_start: TraceStart,
        account: AccountId,
        (order, orders): (u64, u32),
        sequence: u64,
    ) -> RequestTiming {
        RequestTiming { trace_start, sequence, account, order, orders, written: Span::UNKNOWN }
    }

    /// Records when its response was written.
    #[inline]
    pub(super) fn written(self, now: u64) -> RequestTiming {
        let written = Span::of(now.saturating_sub(self.trace_start.received));
        RequestTiming { written, ..self }
    }
}

/// **Invariants:** the known values of `at` never decrease from stage to stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LatencyTrace {
    /// Nanoseconds since the start.
    pub received: u64,
    /// The first order that the command has placed; 0 for none.
    pub order: u64,
    /// The sequence of the command.
    pub sequence: u64,
    pub account: AccountId,
    /// The number of orders that it has placed.
    pub orders: u32,
    pub ahead: u32,
    /// When each stage was passed, since `received`.
    pub(super) at: [Span; STAGES.len()],
}

const _: () = assert!(size_of::<LatencyTrace>() == 64);

impl LatencyTrace {
    pub const NONE: LatencyTrace = LatencyTrace {
        received: 0,
        order: 0,
        sequence: 0,
        account: AccountId::NONE,
        orders: 0,
        ahead: 0,
        at: [Span::UNKNOWN; STAGES.len()],
    };

    pub(super) fn new(measured: &RequestTiming, passed: CommandTimes) -> LatencyTrace {
        let RequestTiming { trace_start, sequence, account, order, orders, written } = *measured;
        let TraceStart { received, parsed, queued } = trace_start;
        let CommandTimes { sequenced, committed, applied, published, ahead } = passed;
        let ahead = u32::try_from(ahead).unwrap_or(u32::MAX);
        let [sequenced, committed, applied, published] = [sequenced, committed, applied, published]
            .map(|it| it.map_or(Span::UNKNOWN, |at| Span::of(at.saturating_sub(received))));
        let mut at = [parsed, queued, sequenced, committed, applied, published, written];
        // A thread may pass a command on before it reads the clock, so the times can be out of order.
        let mut latest = Span::default();
        for at in at.iter_mut().filter(|at| **at != Span::UNKNOWN) {
            latest = latest.max(*at);
            *at = latest;
        }
        LatencyTrace { received, order, sequence, account, orders, ahead, at }
    }

    /// Returns the time from the request to the response, in nanoseconds.
    pub fn total(&self) -> u64 {
        self.at[WRITTEN].ns().unwrap_or(0)
    }

    /// When it ended, since the start.
    pub(super) fn ended(&self) -> u64 {
        self.received + self.total()
    }

    /// When the request had passed each stage, since it was received.
    pub fn ends(&self) -> impl Iterator<Item = Option<u64>> {
        self.at.into_iter().map(Span::ns)
    }

    /// Returns the duration of each known stage since the previous known one, as its index in [`STAGES`] and
    /// nanoseconds.
    pub fn spans(&self) -> impl Iterator<Item = (usize, u64)> {
        let mut before = 0;
        self.ends().enumerate().filter_map(move |(stage, at)| {
            let span = at?.saturating_sub(before);
            before += span;
            Some((stage, span))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_unknown_is_left_out_and_counts_to_the_next_stage() {
        let (parsed, queued) = (Span::of(1_600), Span::of(3_200));
        let trace_start = TraceStart { received: 1_000, parsed, queued };
        // The node was quicker than our clock, and the order came through a follower.
        let passed = CommandTimes {
            committed: Some(4_000),
            published: Some(20_200),
            ..CommandTimes::default()
        };
        let measured = RequestTiming::new(trace_start, AccountId(3), (9, 1), 5).written(21_800);
        let trace = LatencyTrace::new(&measured, passed);
        let spans: Vec<_> = trace.spans().collect();
        assert_eq!(spans, [(0, 1_600), (1, 1_600), (3, 0), (5, 16_000), (6, 1_600)]);
        assert_eq!(spans.iter().map(|it| it.1).sum::<u64>(), trace.total());
    }

    #[test]
    fn a_very_long_time_is_no_unknown_one() {
        assert_eq!(Span::of(u64::MAX), Span::MAX);
        assert!(Span::MAX.ns().is_some_and(|ns| ns > 60 * 1_000_000_000));
        assert_eq!(Span::UNKNOWN.ns(), None);
    }
}
