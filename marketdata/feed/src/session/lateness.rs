//! Late data: it makes books stale, and a connection that stays late is replaced.
//!
//! A connection delivers its messages in order. So one late update also makes the books stale that have had no
//! recent update on time.

use protocol::FeedState;
use protocol::feed::{FeedChannel, FeedChannelChanged};

use super::connection::Connection;
use super::status::{LATE, set_state, truncated};
use crate::adapter::Sink;
use crate::freshness::Arrival;
use crate::message::{Depth, Item};
use crate::source::Source;

const RENEWAL_REASON: &str = "the old one is late";

impl Connection {
    fn is_late(&self, arrival: Arrival) -> bool {
        (1..arrival.delay_ns).contains(&self.options.delay_max_ns)
    }

    /// Records the timing of an item of one source, before it is applied. Returns whether it is late.
    pub(super) fn measure<S: Sink>(
        &mut self,
        (sources, index): (&mut [Source], usize),
        item: &Item,
        now: u64,
        sink: &mut S,
    ) -> bool {
        let (channel, event_ns) = match item {
            Item::Depth(depth) => (FeedChannel::Book, depth.event_ns),
            Item::Trade(trade) => (FeedChannel::Trades, trade.event_ns),
            Item::Mark(mark) => (FeedChannel::Mark, mark.event_ns),
            _ => return false,
        };
        let (Some(arrival), Some(source)) =
            (self.lowest_lag.measure(channel, now, event_ns), sources.get_mut(index))
        else {
            return false;
        };
        let previous = source.arrival(channel);
        source.set_arrival(channel, arrival);
        let is_late = self.is_late(arrival);
        // The snapshot that follows a subscription may have the time of a quiet book's last change.
        let is_requested = !source.is_synced() || source.idle.is_suspected || source.overlaps;
        match item {
            // A timestamp that may be wrong does not show that a late book has caught up.
            Item::Depth(_) if arrival.is_ahead && source.is_late => {}
            Item::Depth(_) if !is_late => (source.on_time_ns, self.on_time_ns) = (now, now),
            Item::Depth(Depth { is_snapshot: true, .. }) if is_requested => {
                if !source.is_synced() {
                    (source.is_late, self.late_ns) = (true, Some(now));
                }
            }
            // An update was not sent before its predecessor, so its timestamp is wrong. The next one decides.
            Item::Depth(_) if event_ns < previous.event_ns => {}
            Item::Depth(_) => {
                source.on_time_ns = 0;
                self.late_since.get_or_insert(now);
                self.mark_late(sources, now, sink);
            }
            Item::Trade(_) if is_late && !self.has_secondary && self.late_ns.is_none() => {
                if now.saturating_sub(*self.trades_late_since.get_or_insert(now))
                    > self.options.stale_ns
                {
                    self.request_renewal("trades are late");
                }
            }
            _ => self.trades_late_since = None,
        }
        is_late
    }

    /// Makes the books stale that have had no recent update on time.
    pub(super) fn mark_late<S: Sink>(&mut self, sources: &mut [Source], now: u64, sink: &mut S) {
        self.late_ns = Some(now);
        let recent = now.saturating_sub(self.options.delay_max_ns);
        for source in sources.iter_mut().filter(|it| it.on_time_ns < recent) {
            source.is_late = true;
            if source.state == FeedState::Synced {
                set_state(source, FeedState::Stale, LATE, sink);
            }
        }
    }

    /// Ends the lateness of the books that are on time again. Call it after each message or pong.
    pub(super) fn review_lateness<S: Sink>(
        &mut self,
        sources: &mut [Source],
        now: u64,
        sink: &mut S,
    ) {
        let Some(late_ns) = self.late_ns else { return };
        // A pong has no time, so it proves nothing on a connection that had late updates.
        let on_time_ns = if self.late_since.is_some() { self.on_time_ns } else { now };
        let has_recovered = on_time_ns.saturating_sub(late_ns) >= self.options.delay_max_ns;
        for source in sources.iter_mut().filter(|it| it.is_late) {
            // The margin keeps a delay near the limit from changing the state with each update.
            let has_margin =
                source.arrival(FeedChannel::Book).delay_ns <= self.options.delay_max_ns / 2;
            source.is_late = !(has_recovered || source.on_time_ns == now && has_margin);
            if !source.is_late && source.reason() == LATE {
                set_state(source, FeedState::Synced, "", sink);
            }
        }
        if !sources.iter().any(|it| it.is_late) {
            (self.late_ns, self.late_since) = (None, None);
            self.renewal_reason.take_if(|it| *it == RENEWAL_REASON);
        } else if self.late_since.is_some_and(|it| now.saturating_sub(it) > self.options.stale_ns) {
            self.request_renewal(RENEWAL_REASON);
        }
    }

    /// The freshness of one channel of a source, or `None` if the market lacks that channel.
    pub(super) fn channel(
        &self,
        source: &Source,
        channel: FeedChannel,
        now: u64,
    ) -> Option<FeedChannelChanged> {
        let arrival @ Arrival { receive_ns, lag_ns, delay_ns, .. } = source.arrival(channel);
        // Trades may be rare, so they are judged by the data that shares their connection.
        let mark = source.arrival(FeedChannel::Mark);
        let is_recent =
            |it: Arrival| now.saturating_sub(it.receive_ns) <= self.options.mark_timeout_ns();
        let (state, reason) = match channel {
            FeedChannel::Book => (source.state, source.reason()),
            FeedChannel::Mark if !self.has_secondary => return None,
            _ if !self.is_open => (FeedState::Connecting, ""),
            FeedChannel::Trades if let Some(reason) = &source.trades_rejection => {
                (FeedState::Down, reason.as_str())
            }
            _ if is_recent(arrival) && self.is_late(arrival) => (FeedState::Stale, LATE),
            _ if is_recent(arrival) && !source.is_late => (FeedState::Synced, ""),
            _ if !self.has_secondary => match source.state {
                FeedState::Stale | FeedState::Down => (source.state, source.reason()),
                _ => (FeedState::Synced, ""),
            },
            _ if mark.receive_ns == 0 => (FeedState::Connecting, ""),
            _ if !is_recent(mark) => (FeedState::Stale, "no mark prices arrive on its connection"),
            _ if self.is_late(mark) => (FeedState::Stale, LATE),
            _ => (FeedState::Synced, ""),
        };
        let (source, reason) = (source.id, truncated(reason));
        Some(FeedChannelChanged { source, channel, state, reason, lag_ns, delay_ns, receive_ns })
    }
}
