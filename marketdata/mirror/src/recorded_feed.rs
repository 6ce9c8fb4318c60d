//! Writes the order books of a recording to the feed log, so that a strategy reads them as it reads a live venue.

use anyhow::Result;
use feed::log::FeedLog;
use feed::shell::clock::now_ns;
use feed::update::{Listing, MarketUpdate};
use protocol::{FeedEvent, FeedState, Stamp};

use crate::recorded_source::{RecordedSource, has_recorded_book};

pub struct RecordedFeed {
    log: FeedLog,
    /// By listing; `None` for one without a recorded book.
    sources: Vec<Option<RecordedSource>>,
    /// The records that the log does not have yet.
    events: Vec<FeedEvent>,
}

impl RecordedFeed {
    pub fn new(log: FeedLog, listings: &[Listing], start: Stamp) -> RecordedFeed {
        let mut events = Vec::new();
        let define = |(id, listing)| {
            has_recorded_book(listing).then(|| RecordedSource::define(id, listing, &mut events))
        };
        let mut feed =
            RecordedFeed { sources: (0..).zip(listings).map(define).collect(), log, events };
        feed.append(start);
        feed
    }

    fn append(&mut self, time: Stamp) {
        self.log.set_recorded_time(time);
        self.events.drain(..).for_each(|event| self.log.append(&event));
    }

    /// Returns whether a book or its state has changed.
    pub(crate) fn follow(&mut self, update: &MarketUpdate) -> bool {
        let Some(Some(source)) = self.sources.get_mut(update.listing) else { return false };
        let sequence = |log: &FeedLog| {
            log.feeds().source(update.listing as u32).map(|source| source.totals().sequence)
        };
        let before = sequence(&self.log);
        source.follow(update, &mut self.events);
        self.append(update.time);
        sequence(&self.log) != before
    }

    pub(crate) fn end(&mut self, reason: &str, now: Stamp) {
        for source in self.sources.iter_mut().flatten() {
            source.set_state(FeedState::Down, reason, &mut self.events);
        }
        self.append(now);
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
