//! The time for which the book, the trades and the mark price of a followed feed were all `synced`.

use std::time::Duration;

use marketdata::FeedSource;
use protocol::feed::{FeedChannel, FeedState};
use protocol::{MILLISECOND_NS, SECOND_NS, Side};

use super::finding::{decimal, is_too_many};

/// The time that a feed has to become usable for the first time.
pub(super) const START_TIMEOUT: Duration = Duration::from_secs(5);
/// This much more of an outage is tolerated, so that one reconnect does not make a short check fail.
const RECONNECT_NS: u64 = SECOND_NS;

#[derive(Default)]
pub(super) struct Usability {
    /// `None` while it is not usable.
    pub(super) since_ns: Option<u64>,
    /// The same for its trades alone, which go on while the book is repaired.
    pub(super) trades_since_ns: Option<u64>,
    /// `None` until the start is over.
    pub(super) observed_ns: Option<u64>,
    /// The venue has accepted a subscription to its book, and has sent nothing.
    pub(super) was_silent: bool,
    /// It was silent, or its stream has opened and no request of its book has failed or been rejected since.
    pub(super) is_subscribed: bool,
    usable_ns: u64,
    total_ns: u64,
    last_problem: String,
}

impl Usability {
    /// Call it after each change of the source, and from time to time.
    pub(super) fn observe(&mut self, now: u64, source: &FeedSource) {
        if let Some(observed_ns) = &mut self.observed_ns {
            let elapsed_ns = now.saturating_sub(std::mem::replace(observed_ns, now));
            self.total_ns += elapsed_ns;
            self.usable_ns += if self.since_ns.is_some() { elapsed_ns } else { 0 };
        }
        if let Some(problem) = problem_of(source) {
            self.since_ns = None;
            self.last_problem = problem;
        } else {
            self.since_ns.get_or_insert(now);
        }
        if let Some(status) = source.status().filter(|status| status.state != FeedState::Connecting)
        {
            self.is_subscribed = self.was_silent || status.reason.is_empty();
        }
        if streams_trades(source) {
            self.trades_since_ns.get_or_insert(now);
        } else {
            self.trades_since_ns = None;
        }
    }

    /// The evidence, if it was unusable for too long.
    pub(super) fn fault(&self) -> Option<String> {
        let lost_ns = (self.total_ns - self.usable_ns).saturating_sub(RECONNECT_NS);
        let seconds = |time_ns: u64| decimal((time_ns / (100 * MILLISECOND_NS)).into(), 1);
        let [usable, total] = [self.usable_ns, self.total_ns].map(seconds);
        is_too_many(lost_ns, self.total_ns)
            .then(|| format!("usable for {usable} of {total} s ({})", self.last_problem))
    }
}

fn streams_trades(source: &FeedSource) -> bool {
    let mut trades = source.channels().filter(|channel| channel.channel == FeedChannel::Trades);
    matches!(source.state(), FeedState::Synced | FeedState::Resyncing)
        && trades.all(|channel| channel.state == FeedState::Synced)
}

fn problem_of(source: &FeedSource) -> Option<String> {
    if let Some(channel) = source.channels().find(|channel| channel.state != FeedState::Synced) {
        let problem = format!("{} {}: {}", channel.channel, channel.state, channel.reason);
        return Some(problem.trim_end_matches(": ").to_owned());
    }
    let Some(book) = source.synced_book() else { return Some(format!("book {}", source.state())) };
    // The feed keeps a snapshot that is crossed, but no order can trade against it.
    let [(bid, _), (ask, _)] = [book.best(Side::Buy)?, book.best(Side::Sell)?];
    (bid >= ask).then(|| "book crossed".to_owned())
}
