//! Writes the order books of a recording to the feed log, so that a strategy reads them as it reads a live venue.
//! Generated books are left out: their imbalance would mean nothing.

use anyhow::Result;
use feed::log::FeedLog;
use feed::shell::clock::now_ns;
use feed::update::{Change, Detail, Listing, MarketUpdate};
use protocol::feed::{
    FEED_SCALE_MAX, FeedBookCommitted, FeedBookReset, FeedChannel, FeedChannelChanged,
    FeedLevelChanged, FeedSourceDefined, FeedStatusChanged,
};
use protocol::number::DECIMALS;
use protocol::{FeedState, Price, SECOND_NS, Side, Stamp, Text};

use crate::mirrors::NO_DATA;
use crate::source::SourceBook;

pub struct RecordedFeed {
    log: FeedLog,
    /// By listing; `None` for one without a recorded book.
    sources: Vec<Option<RecordedSource>>,
}

struct RecordedSource {
    id: u32,
    /// These convert our units to the venue's.
    multiplier: u64,
    price_divisor: u64,
    /// The orders of a book by order, whose levels are their sums.
    orders: Option<SourceBook>,
    status: FeedStatusChanged,
    /// When each channel was last published.
    published: [Option<Stamp>; FeedChannel::ALL.len()],
}

/// Whether a listing has a book for the feed.
pub fn has_recorded_book(listing: &Listing) -> bool {
    matches!(listing.detail, Detail::Levels | Detail::Orders)
}

fn truncated<const N: usize>(text: &str) -> Text<N> {
    Text::new(&text[..text.floor_char_boundary(N)]).unwrap_or_default()
}

impl RecordedFeed {
    pub fn new(mut log: FeedLog, listings: &[Listing], start: Stamp) -> RecordedFeed {
        log.set_recorded_time(start);
        let define =
            |(id, it)| has_recorded_book(it).then(|| RecordedSource::define(id, it, &mut log));
        RecordedFeed { sources: (0..).zip(listings).map(define).collect(), log }
    }

    /// Returns whether a book or its state has changed.
    pub(crate) fn follow(&mut self, update: &MarketUpdate) -> bool {
        let Some(Some(source)) = self.sources.get_mut(update.listing) else { return false };
        let sequence = |log: &FeedLog, id| log.feeds().source(id).map(|it| it.totals().sequence);
        let before = sequence(&self.log, source.id);
        self.log.set_recorded_time(update.time);
        match update.changes.first() {
            Some(Change::Lost { reason }) => {
                source.set_state(FeedState::Resyncing, reason, &mut self.log)
            }
            Some(Change::Gap) => source.set_state(FeedState::Stale, NO_DATA, &mut self.log),
            _ if update.is_of_contract() => {
                source.received(FeedChannel::Mark, update.time, &mut self.log)
            }
            _ => source.follow(update, &mut self.log),
        }
        sequence(&self.log, source.id) != before
    }

    pub(crate) fn end(&mut self, reason: &str, now: Stamp) {
        self.log.set_recorded_time(now);
        for source in self.sources.iter_mut().flatten() {
            source.set_state(FeedState::Down, reason, &mut self.log);
        }
    }

    /// Makes everything up to `now` visible. On a full disk, that happens later.
    pub(crate) fn publish(&mut self, now: Stamp) -> Result<()> {
        self.log.set_recorded_time(now);
        Ok(self
            .log
            .publish(now_ns())
            .or_else(|it| if it.is_retryable() { Ok(()) } else { Err(it) })?)
    }

    /// The name of each book, and the sequence of its last update.
    pub(crate) fn sequences(&self) -> Vec<(String, u64)> {
        self.log.feeds().sources().map(|it| (it.name(), it.totals().sequence)).collect()
    }
}

impl RecordedSource {
    fn define(id: u32, listing: &Listing, log: &mut FeedLog) -> RecordedSource {
        let places = DECIMALS as u8 + listing.multiplier.ilog10() as u8;
        let price_scale = places.min(FEED_SCALE_MAX);
        let definition = FeedSourceDefined {
            source: id,
            venue: truncated(&listing.venue),
            market: truncated(&listing.market),
            symbol: truncated(&listing.symbol),
            price_scale,
            quantity_scale: DECIMALS as u8,
            depth_max: 0,
        };
        let status = FeedStatusChanged {
            source: id,
            state: FeedState::Buffering,
            reason: Text::EMPTY,
            messages: 0,
            gaps: 0,
            resyncs: 0,
            dropped: 0,
            lag_ns: 0,
        };
        log.append(&definition.into());
        log.append(&status.into());
        RecordedSource {
            id,
            multiplier: listing.multiplier,
            price_divisor: 10_u64.pow((places - price_scale).into()),
            orders: (listing.detail == Detail::Orders).then(SourceBook::default),
            status,
            published: Default::default(),
        }
    }

    fn follow(&mut self, update: &MarketUpdate, log: &mut FeedLog) {
        let is_snapshot = update.changes.first() == Some(&Change::Snapshot);
        if !is_snapshot && !matches!(self.status.state, FeedState::Synced | FeedState::Stale) {
            return;
        }
        let mut changes_book = is_snapshot || update.update_id != 0;
        if is_snapshot {
            log.append(&FeedBookReset { source: self.id }.into());
        }
        for change in &update.changes {
            if let Some((side, price, quantity)) = self.changed_level(change) {
                let (price, quantity) =
                    (price.0 / self.price_divisor, quantity * u128::from(self.multiplier));
                log.append(&FeedLevelChanged { source: self.id, side, price, quantity }.into());
                changes_book = true;
            }
        }
        if changes_book {
            let (event_ns, receive_ns) = (update.time.0, update.time.0);
            log.append(
                &FeedBookCommitted {
                    source: self.id,
                    update: update.update_id,
                    event_ns,
                    receive_ns,
                }
                .into(),
            );
            self.set_state(FeedState::Synced, "", log);
            self.received(FeedChannel::Book, update.time, log);
        }
        if update.changes.iter().any(|it| matches!(it, Change::Trade { .. } | Change::Fill { .. }))
        {
            self.received(FeedChannel::Trades, update.time, log);
        }
    }

    /// Returns the new quantity of the level that a change concerns.
    fn changed_level(&mut self, change: &Change) -> Option<(Side, Price, u128)> {
        match (&mut self.orders, change) {
            (None, &Change::Level { side, price, quantity }) => {
                Some((side, price, quantity.0.into()))
            }
            (None, _) => None,
            (Some(book), _) => book.apply_to_level(change),
        }
    }

    fn set_state(&mut self, state: FeedState, reason: &str, log: &mut FeedLog) {
        if self.status.state == state {
            return;
        }
        (self.status.state, self.status.reason) = (state, truncated(reason));
        self.status.gaps += u64::from(state == FeedState::Resyncing);
        log.append(&self.status.into());
        FeedChannel::ALL.iter().for_each(|it| self.publish_channel(*it, log));
    }

    /// Counts a message, and publishes the counters once a second.
    fn received(&mut self, channel: FeedChannel, now: Stamp, log: &mut FeedLog) {
        self.status.messages += 1;
        if self.published[channel as usize].is_none_or(|it| now.0 >= it.0 + SECOND_NS) {
            self.published[channel as usize] = Some(now);
            log.append(&self.status.into());
            self.publish_channel(channel, log);
        }
    }

    fn publish_channel(&self, channel: FeedChannel, log: &mut FeedLog) {
        let FeedStatusChanged { source, state, reason, .. } = self.status;
        if let Some(Stamp(receive_ns)) = self.published[channel as usize] {
            log.append(
                &FeedChannelChanged {
                    source,
                    channel,
                    state,
                    reason,
                    lag_ns: 0,
                    delay_ns: 0,
                    receive_ns,
                }
                .into(),
            );
        }
    }
}
