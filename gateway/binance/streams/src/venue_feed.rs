//! Passes the changes of a feed and of our own books to the streams over all venues.

use gateway_core::state::venues::Venues;
use marketdata::{FeedSource, Market};
use protocol::Stamp;

use super::elapsed::Elapsed;
use super::registry::Streams;
use super::venue_stream::INTERVAL_NS;
use crate::venues::VenueBooks;

impl Streams {
    pub fn wants_each_update(&self) -> bool {
        self.venue_streams.iter().any(|it| it.each_update().is_some())
    }

    /// Called before the new records of a feed are applied.
    pub fn feeds_began(&mut self, market: &Market, venues: &Venues) {
        for stream in self.venue_streams.iter_mut().filter(|it| it.has_new_subscribers()) {
            let own = self.publisher.dialect.find(&stream.symbol, market);
            stream.send_current(own, venues, self.now, &mut self.publisher);
        }
    }

    /// Called when a source of a feed has changed or is removed.
    pub fn source_changed(&mut self, source: &FeedSource, is_live: bool) {
        if self.venue_streams.is_empty() {
            return;
        }
        let symbol = source.symbol().to_lowercase();
        for stream in self.venue_streams.iter_mut().filter(|stream| *stream.symbol == *symbol) {
            stream.source_changed(source, is_live, self.feed_now, &mut self.publisher);
        }
    }

    /// Sends what is due. Called when everything that a feed has published up to `now` is in the view.
    pub fn advance_feeds<'a>(
        &mut self,
        now: Stamp,
        market: &Market,
        view: impl Into<VenueBooks<'a>> + Copy,
    ) {
        // The first call passes no boundary.
        let before = if self.feed_now == Stamp(0) { now } else { self.feed_now };
        let elapsed = Elapsed { before, now: now.max(before) };
        self.feed_now = elapsed.now;
        for stream in self.venue_streams.iter_mut().filter(|_| elapsed.first(INTERVAL_NS).is_some())
        {
            let own = self.publisher.dialect.find(&stream.symbol, market);
            stream.send_due_sources(elapsed, own, view.into(), &mut self.publisher);
        }
    }
}
