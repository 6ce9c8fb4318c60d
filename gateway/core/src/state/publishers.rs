//! Traits for APIs that publish market data, feeds or latency. Such an API implements the trait, and registers with
//! the core of its thread.

use std::sync::Arc;

use marketdata::{FeedSource, Market};
use parking_lot::{Mutex, MutexGuard};
use protocol::{InstrumentId, Stamp};

use super::views::Views;
use crate::latency::{LatencyReport, LatencySelection};

/// Sends market data from the view thread.
pub trait MarketDataPublisher: Send {
    /// Called before the views are unlocked. It wakes the connections to which it has published.
    fn wake_subscribers(&mut self);

    /// Returns the earliest time at which it may have a message, if the market does not change before
    /// `next_update`.
    fn next_message(&self, next_update: Stamp) -> Stamp;

    /// Whether a client subscribes to an order-by-order book.
    fn uses_order_books(&mut self) -> bool;

    /// Whether a client subscribes to this instrument's market data.
    fn has_subscribers_of(&self, instrument: InstrumentId, market: &Market) -> bool;

    /// The number of connections that only receive market data.
    fn subscriber_count(&self) -> usize {
        0
    }
}

/// Sends the books of other venues from the view thread.
pub trait FeedPublisher: Send {
    /// Whether a client wants each update of a feed as soon as possible.
    fn wants_each_update(&self) -> bool;

    /// Called before the new records of a feed are applied.
    fn feeds_began(&mut self, views: &Views);

    /// Called when a source of a feed has changed or is removed. `is_live`: a process writes the feed.
    fn source_changed(&mut self, source: &FeedSource, is_live: bool);

    /// Called when everything that a feed has published up to `now` is in the views.
    fn feeds_settled(&mut self, now: Stamp, views: &Views);
}

/// Sends latency statistics, once a second.
pub trait LatencyPublisher: Send {
    /// Returns the statistics that its clients subscribe to.
    fn wants_latency(&self) -> LatencySelection;

    /// Delivers those statistics. `now` is the current time, as a stamp and as nanoseconds since the start.
    fn publish_latency(&mut self, latencies: &LatencyReport, now: (Stamp, u64));
}

/// The APIs of one thread that have the duty `P`, in the order in which they were added.
pub struct Publishers<P: ?Sized>(Vec<Arc<Mutex<P>>>);

impl<P: ?Sized> Default for Publishers<P> {
    fn default() -> Publishers<P> {
        Publishers(Vec::new())
    }
}

impl<P: ?Sized> Publishers<P> {
    pub fn add(&mut self, publisher: Arc<Mutex<P>>) {
        self.0.push(publisher);
    }

    /// Locks one after the other.
    pub fn each(&self) -> impl Iterator<Item = MutexGuard<'_, P>> {
        self.0.iter().map(|publisher| publisher.lock())
    }
}

impl Publishers<dyn LatencyPublisher> {
    /// Returns the statistics that any of them wants, with each account once.
    pub fn wants_latency(&self) -> LatencySelection {
        let selections = self.each().map(|publisher| publisher.wants_latency());
        selections.fold(LatencySelection::default(), LatencySelection::merge)
    }

    pub fn publish_latency(&self, latencies: &LatencyReport, now: (Stamp, u64)) {
        for mut publisher in self.each() {
            publisher.publish_latency(latencies, now);
        }
    }
}
