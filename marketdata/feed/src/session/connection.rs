//! The connection state of a session: keep-alives, timeouts, renewal and snapshot requests.

use super::options::SessionOptions;
use super::status::set_state;
use crate::adapter::{Action, Note, Sink};
use crate::budget::Budget;
use crate::freshness::LowestLag;
use crate::source::Source;
use crate::venue::{KeepAlive, SnapshotMethod, Venue};
use protocol::SECOND_NS;
use protocol::feed::{FeedEvent, FeedMarket, FeedSourceDefined, FeedState, FeedVenue};
use std::sync::Arc;

/// The interval between optional renewals, those of a connection that is not about to close, doubles from the first
/// of these to the second. It starts over after a connection that has lasted twice as long.
const RENEWAL_INTERVALS_NS: (u64, u64) = (10 * SECOND_NS, 300 * SECOND_NS);

/// The state that all sources of a connection share.
#[derive(Debug)]
pub(super) struct Connection {
    pub(super) venue: Arc<dyn Venue>,
    pub(super) options: SessionOptions,
    pub(super) is_open: bool,
    opened_ns: u64,
    pub(super) received_ns: u64,
    probed_ns: u64,
    pub(super) closing: bool,
    pub(super) is_stale: bool,
    pub(super) next_request: u64,
    /// The venue accepts no request before this time.
    pub(super) blocked_until: u64,
    pub(super) rejected: u64,
    /// Snapshots come in the stream.
    pub(super) streams_snapshots: bool,
    /// The subscription budget of this connection.
    pub(super) subscriptions: Budget,
    /// The reason why a new connection is wanted, and whether it is being opened.
    pub(super) renewal_reason: Option<&'static str>,
    pub(super) is_renewing: bool,
    /// No optional renewal starts before this time.
    next_renewal_ns: u64,
    renewal_interval_ns: u64,
    /// Trades and mark prices come on a connection of their own.
    pub(super) has_secondary: bool,
    pub(super) lowest_lag: LowestLag,
    /// When an update last came on time.
    pub(super) on_time_ns: u64,
    /// While a book is late: the last sign of that, and the first late update on this connection.
    pub(super) late_ns: Option<u64>,
    pub(super) late_since: Option<u64>,
    pub(super) trades_late_since: Option<u64>,
    /// The levels per side at which the venue truncates a snapshot.
    pub(super) snapshot_levels: usize,
}

impl Connection {
    pub(super) fn new(venue: Arc<dyn Venue>, options: SessionOptions) -> Connection {
        let (SnapshotMethod::Url { levels_max, .. } | SnapshotMethod::Stream { levels_max, .. }) =
            venue.snapshot("");
        Connection {
            streams_snapshots: matches!(venue.snapshot(""), SnapshotMethod::Stream { .. }),
            subscriptions: subscriptions(&*venue),
            renewal_reason: None,
            is_renewing: false,
            next_renewal_ns: 0,
            renewal_interval_ns: 0,
            has_secondary: venue.secondary_url(&[]).is_some(),
            lowest_lag: LowestLag::default(),
            on_time_ns: 0,
            late_ns: None,
            late_since: None,
            trades_late_since: None,
            snapshot_levels: levels_max,
            venue,
            options,
            is_open: false,
            opened_ns: 0,
            received_ns: 0,
            probed_ns: 0,
            closing: false,
            is_stale: false,
            next_request: 1,
            blocked_until: 0,
            rejected: 0,
        }
    }

    pub(super) fn connect(&self, sources: &[Source]) -> Action {
        Action::Connect { url: self.venue.connect_url(&names(sources)) }
    }

    /// Resets the state for a new connection with this many sources.
    pub(super) fn begin(&mut self, now: u64, sources: usize) {
        (self.opened_ns, self.received_ns, self.probed_ns) = (now, now, now);
        (self.renewal_reason, self.is_renewing, self.closing) = (None, false, false);
        (self.late_since, self.trades_late_since) = (None, None);
        self.lowest_lag.begin_connection();
        let each = self.venue.limits().subscriptions_per_symbol;
        self.subscriptions = subscriptions(&*self.venue);
        let spent = each.saturating_mul(u32::try_from(sources).unwrap_or(u32::MAX));
        // If this exceeds the limit, it is up to the venue to reject the subscriptions.
        let _ = self.subscriptions.spend(now, spent);
    }

    /// Moves a source to the new connection.
    pub(super) fn switch_connection<S: Sink>(
        &mut self,
        source: &mut Source,
        now: u64,
        sink: &mut S,
    ) {
        source.overlaps = true;
        let reason = if source.is_late { "the stream was late" } else { "the stream was silent" };
        let was_dead = source.idle.is_dead || source.is_late;
        source.idle.switch_connection(now, self.options.idle_times());
        if was_dead {
            // The gap is already known, so do not report it again.
            source.seen = None;
        }
        match self.streams_snapshots {
            // The subscription delivers a snapshot. If it does not, one is requested.
            true if was_dead || !source.is_synced() => {
                source.last = None;
                source.retry_at = Some(now.saturating_add(self.options.retry_max_ns));
                self.expect_snapshot(source, now);
                set_state(source, FeedState::Buffering, "", sink);
            }
            false if was_dead => self.resync(source, now, reason, sink),
            _ => {}
        }
    }

    /// Requests an optional renewal. Those are rate-limited.
    pub(super) fn request_renewal(&mut self, reason: &'static str) {
        self.renewal_reason.get_or_insert(reason);
    }

    /// Requests an immediate renewal, because this connection is about to close.
    pub(super) fn force_renewal(&mut self, reason: &'static str) {
        self.renewal_reason = Some(reason);
        self.next_renewal_ns = 0;
    }

    /// Returns the time at which to open a new connection, if one is wanted.
    pub(super) fn renews_at(&self) -> Option<u64> {
        let is_free = self.is_open && !self.closing && !self.is_renewing;
        (is_free && self.renewal_reason.is_some()).then_some(self.next_renewal_ns)
    }

    pub(super) fn renew<S: Sink>(&mut self, sources: &[Source], now: u64, sink: &mut S) {
        let Some(reason) = self.renewal_reason.take() else { return };
        self.is_renewing = true;
        let (shortest, longest) = RENEWAL_INTERVALS_NS;
        let was_steady = now.saturating_sub(self.opened_ns) > 2 * longest;
        let doubled = if was_steady { 0 } else { 2 * self.renewal_interval_ns };
        self.renewal_interval_ns = doubled.clamp(shortest, longest);
        self.next_renewal_ns = now.saturating_add(self.renewal_interval_ns);
        sink.note(None, Note::Renewing { reason });
        let symbols = names(sources);
        let (url, texts) = (self.venue.connect_url(&symbols), self.venue.subscribe(&symbols));
        sink.action(Action::Renew { url, texts });
    }

    pub(super) fn define<S: Sink>(&self, source: &Source, sink: &mut S) {
        let scales = source.book.scales();
        sink.change(FeedEvent::FeedSourceDefined(FeedSourceDefined {
            source: source.id,
            venue: FeedVenue::new(self.venue.name()).unwrap_or_default(),
            market: FeedMarket::new(self.venue.market()).unwrap_or_default(),
            symbol: source.symbol,
            price_scale: scales.price,
            quantity_scale: scales.quantity,
            depth_max: u32::try_from(self.options.depth_max).unwrap_or(u32::MAX),
        }));
    }

    /// Starts a source on an open connection: buffers its updates and requests a snapshot.
    pub(super) fn begin_source<S: Sink>(&mut self, source: &mut Source, now: u64, sink: &mut S) {
        source.last = None;
        source.seen = None;
        source.trade = None;
        source.trades_rejection = None;
        source.attempts = 0;
        source.overlaps = false;
        source.clear_buffer();
        set_state(source, FeedState::Buffering, "", sink);
        match self.streams_snapshots {
            // The subscription delivers the first snapshot. If it does not, one is requested.
            true => {
                source.retry_at = Some(now.saturating_add(self.options.retry_max_ns));
                self.expect_snapshot(source, now);
            }
            false => self.request_snapshot(source, now, sink),
        }
    }

    /// Requests a snapshot, immediately or as soon as the rate limit allows.
    pub(super) fn request_snapshot<S: Sink>(
        &mut self,
        source: &mut Source,
        now: u64,
        sink: &mut S,
    ) {
        source.retry_at = None;
        if !self.is_open || source.request.is_some() {
            return;
        }
        match self.venue.snapshot(source.symbol()) {
            SnapshotMethod::Url { .. } if now < self.blocked_until => {
                source.retry_at = Some(self.blocked_until);
            }
            SnapshotMethod::Url { url, weight, .. } => {
                let id = self.next_request;
                self.next_request += 1;
                source.request = Some(id);
                sink.action(Action::Request { id, url, weight });
            }
            SnapshotMethod::Stream { texts, .. } => {
                if let Err(again) = self.subscriptions.spend(now, 1) {
                    source.retry_at = Some(again);
                    let reason = "waits: all subscriptions of an hour are used up";
                    set_state(source, source.state, reason, sink);
                    return self.request_renewal("all subscriptions of an hour are used up");
                }
                texts.into_iter().for_each(|text| sink.action(Action::Send { text }));
                self.expect_snapshot(source, now);
                // If it does not arrive, it is requested again with exponential backoff.
                let doubled = source.attempts.saturating_sub(1).min(4);
                source.attempts = source.attempts.saturating_add(1);
                source.retry_at = Some(now.saturating_add(self.options.retry_max_ns << doubled));
            }
        }
    }

    fn expect_snapshot(&self, source: &mut Source, now: u64) {
        let timeout_ns = self.options.snapshot_timeout_ns;
        source.snapshot_due = (timeout_ns > 0).then(|| now.saturating_add(timeout_ns));
    }

    /// Returns the time of the next periodic snapshot request for a synced book.
    pub(super) fn refresh_at(&self, now: u64) -> Option<u64> {
        let refresh_ns = self.options.refresh_ns;
        (refresh_ns > 0 && !self.streams_snapshots).then(|| now.saturating_add(refresh_ns))
    }

    pub(super) fn retry_later(&self, source: &mut Source, now: u64) {
        let SessionOptions { retry_first_ns, retry_max_ns, .. } = self.options;
        let wait = retry_first_ns.saturating_mul(1 << source.attempts.min(20)).min(retry_max_ns);
        source.attempts = source.attempts.saturating_add(1);
        source.retry_at = Some(now.saturating_add(wait).max(self.blocked_until));
    }

    /// Starts a resync. The book stays unchanged until a new snapshot arrives.
    pub(super) fn resync<S: Sink>(
        &mut self,
        source: &mut Source,
        now: u64,
        reason: &str,
        sink: &mut S,
    ) {
        source.last = None;
        source.counts.resyncs += 1;
        source.clear_buffer();
        set_state(source, FeedState::Resyncing, reason, sink);
        // If the last snapshot did not last long, back off instead of requesting the next one immediately.
        let soon = source.attempts == 0;
        self.retry_later(source, now);
        if soon {
            self.request_snapshot(source, now, sink);
        }
    }

    pub(super) fn wake_ns(&self) -> Option<u64> {
        if !self.is_open || self.closing {
            return None;
        }
        let SessionOptions { stale_ns, dead_ns, .. } = self.options;
        let age = self.opened_ns.saturating_add(self.venue.limits().connection_age_ns);
        let silent =
            self.received_ns.saturating_add(if self.is_stale { dead_ns } else { stale_ns });
        let age = if self.renewal_reason.is_some() || self.is_renewing { u64::MAX } else { age };
        let renews_at = self.renews_at().unwrap_or(u64::MAX);
        Some(age.min(silent).min(self.probes_at()).min(renews_at))
    }

    fn probes_at(&self) -> u64 {
        let when_idle = self.received_ns.max(self.probed_ns).saturating_add(self.options.probe_ns);
        match self.venue.keep_alive() {
            KeepAlive::Frame => when_idle,
            KeepAlive::Text { every_ns, .. } => {
                when_idle.min(self.probed_ns.saturating_add(every_ns))
            }
        }
    }

    /// Sends a keep-alive if one is due.
    pub(super) fn probe<S: Sink>(&mut self, now: u64, sink: &mut S) {
        if now >= self.probes_at() {
            self.probed_ns = now;
            sink.action(match self.venue.keep_alive() {
                KeepAlive::Frame => Action::Ping,
                KeepAlive::Text { text, .. } => Action::Send { text: text.into() },
            });
        }
    }

    /// The most levels per side that a book can have complete.
    pub(super) fn levels_kept(&self, source: &Source) -> usize {
        let sent = source.snapshot_levels.unwrap_or(self.snapshot_levels);
        let depth_max = source.book.depth_max();
        if depth_max == 0 { sent } else { sent.min(depth_max) }
    }

    pub(super) fn end_when_due<S: Sink>(&mut self, now: u64, sink: &mut S) {
        let silence = now.saturating_sub(self.received_ns);
        let age = now.saturating_sub(self.opened_ns);
        if silence >= self.options.dead_ns {
            self.closing = true;
            let reason = format!("silent for {} s", silence / SECOND_NS);
            sink.action(Action::Disconnect { reason });
        } else if age >= self.venue.limits().connection_age_ns && !self.is_renewing {
            self.force_renewal("the old one has reached its maximum age");
        }
    }
}

fn subscriptions(venue: &dyn Venue) -> Budget {
    let limits = venue.limits();
    Budget::new(limits.subscriptions, limits.subscriptions_window_ns)
}

pub(super) fn names(sources: &[Source]) -> Vec<String> {
    sources.iter().map(|source| source.symbol().to_owned()).collect()
}
