//! One stream over all venues that have a symbol: its imbalances, its consolidated book, or its mirror.
//!
//! Our own book changes in stored time, and other venues' books in the feed's time. A message about one venue
//! follows that venue's time; the consolidated book follows both.

use std::collections::BTreeSet;

use gateway_core::mirror::write_fidelity;
use gateway_core::state::venues::Venues;
use marketdata::mirror::Fidelity;
use marketdata::{FeedSource, Instrument};
use protocol::{MILLISECOND_NS, Stamp};

use super::elapsed::Elapsed;
use super::name::VenueTopic;
use super::subscribers::{Publisher, Subscribers};
use crate::feeds;

/// The minimum interval between messages.
pub(super) const INTERVAL_NS: u64 = 100 * MILLISECOND_NS;

/// One stream that has subscribers.
#[derive(Debug)]
pub(super) struct VenueStream {
    pub(super) topic: VenueTopic,
    /// In lower case.
    pub(super) symbol: Box<str>,
    pub(super) subscribers: Subscribers,
    /// Our own book changed since it was last sent.
    is_own_due: bool,
    /// Sources that changed since they were last sent.
    due: BTreeSet<u32>,
    /// There is a new subscriber, so every source is due.
    are_all_due: bool,
    /// The newest boundary at which something was sent.
    sent: Stamp,
}

impl VenueStream {
    pub(super) fn new(symbol: &str, topic: VenueTopic) -> VenueStream {
        VenueStream {
            topic,
            symbol: symbol.into(),
            subscribers: Subscribers::default(),
            is_own_due: true,
            due: BTreeSet::new(),
            are_all_due: true,
            sent: Stamp(0),
        }
    }

    /// Called for a new subscriber. Everything is sent at the next boundary, even if unchanged.
    pub(super) fn on_subscribe(&mut self) {
        (self.is_own_due, self.are_all_due) = (true, true);
    }

    pub(super) fn source_changed(&mut self, source: u32) {
        self.due.insert(source);
    }

    pub(super) fn own_changed(&mut self) {
        self.is_own_due = true;
    }

    /// Sends the due messages for our own book, if a boundary was passed.
    pub(super) fn send_due_own(
        &mut self,
        elapsed: Elapsed,
        own: Option<&Instrument>,
        view: &Venues,
        publisher: &mut Publisher,
    ) {
        let (Some(boundary), Some(own)) = (elapsed.first(INTERVAL_NS), own) else { return };
        if !self.is_own_due {
            return;
        }
        match self.topic {
            VenueTopic::Mirror => {}
            VenueTopic::Consolidated => self.consolidate(elapsed, Some(own), view, publisher),
            VenueTopic::Imbalance => {
                self.is_own_due = false;
                publisher.publish(&mut self.subscribers, |json| {
                    json.object(|json| feeds::own_obi(json, own, boundary));
                });
            }
        }
    }

    /// Sends the due messages for other venues, if a boundary was passed.
    pub(super) fn send_due_sources(
        &mut self,
        elapsed: Elapsed,
        own: Option<&Instrument>,
        view: &Venues,
        publisher: &mut Publisher,
    ) {
        let Some(boundary) = elapsed.ends(INTERVAL_NS).last() else { return };
        if self.topic == VenueTopic::Mirror || self.due.is_empty() && !self.are_all_due {
            return;
        }
        if self.topic == VenueTopic::Consolidated {
            return self.consolidate(elapsed, own, view, publisher);
        }
        let due = std::mem::take(&mut self.due);
        let are_all_due = std::mem::take(&mut self.are_all_due);
        let is_due =
            |source: &&FeedSource| are_all_due || due.contains(&source.definition().source);
        for source in view.sources_of(&self.symbol).filter(is_due) {
            publisher.publish(&mut self.subscribers, |json| {
                json.object(|json| feeds::source_obi(json, view, source, boundary));
            });
        }
    }

    pub(super) fn publish_mirror(
        &mut self,
        all: &[Fidelity],
        now: Stamp,
        publisher: &mut Publisher,
    ) {
        for mirror in all.iter().filter(|it| *it.symbol.as_str().to_lowercase() == *self.symbol) {
            publisher.publish(&mut self.subscribers, |json| {
                json.object(|json| {
                    json.word_field("e", "mirror");
                    json.time_field("E", now);
                    write_fidelity(json, mirror);
                });
            });
        }
    }

    /// Sends one consolidated book per boundary, when the first of the two clocks passes it.
    fn consolidate(
        &mut self,
        elapsed: Elapsed,
        own: Option<&Instrument>,
        view: &Venues,
        publisher: &mut Publisher,
    ) {
        let boundary = elapsed.ends(INTERVAL_NS).last().filter(|it| *it > self.sent);
        let Some(boundary) = boundary else { return };
        self.sent = boundary;
        self.due.clear();
        (self.is_own_due, self.are_all_due) = (false, false);
        if own.is_none() && view.sources_of(&self.symbol).next().is_none() {
            return;
        }
        publisher.publish(&mut self.subscribers, |json| {
            json.object(|json| feeds::consolidated(json, view, own, &self.symbol, boundary));
        });
    }
}
