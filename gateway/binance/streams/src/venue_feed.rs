//! Passes the changes of a feed and of our own books to the streams over all venues.

use gateway_core::state::Views;
use gateway_core::state::publishers::FeedPublisher;
use marketdata::{FeedSource, Market};
use protocol::Stamp;

use super::elapsed::Elapsed;
use super::registry::Streams;
use super::venue_stream::INTERVAL_NS;
use crate::venues::VenueBooks;

impl FeedPublisher for Streams {
    fn wants_each_update(&self) -> bool {
        self.venue_streams.iter().any(|it| it.each_update().is_some())
    }

    fn feeds_began(&mut self, views: &Views) {
        for stream in self.venue_streams.iter_mut().filter(|it| it.has_new_subscribers()) {
            let own = self.publisher.dialect.find(&stream.symbol, &views.market);
            stream.send_current(own, &views.venues, self.now, &mut self.publisher);
        }
    }

    fn source_changed(&mut self, source: &FeedSource, is_live: bool) {
        if self.venue_streams.is_empty() {
            return;
        }
        let symbol = source.symbol().to_lowercase();
        for stream in self.venue_streams.iter_mut().filter(|stream| *stream.symbol == *symbol) {
            stream.source_changed(source, is_live, self.feed_now, &mut self.publisher);
        }
    }

    fn feeds_settled(&mut self, now: Stamp, views: &Views) {
        if !self.is_unused() {
            self.advance_feeds(now, &views.market, views);
        }
    }
}

impl Streams {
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
