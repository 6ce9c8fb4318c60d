//! One stream over all venues that have a symbol: its imbalances, its consolidated book, or its mirror.
//!
//! Our own book changes in log time, and other venues' books in the feed's time. A message about one venue
//! follows that venue's time; the consolidated book follows both.

use std::collections::BTreeSet;

use gateway_core::mirror::write_fidelity;
use gateway_core::state::venues::Venues;
use marketdata::mirror::Fidelity;
use marketdata::{
    BestLevels, FeedCursor, FeedSource, FeedUpdate, Instrument, LevelBook, ObiDepths, UpdateDetails,
};
use protocol::{MILLISECOND_NS, Stamp};

use super::elapsed::Elapsed;
use super::history::{MessageKind, short_hash};
use super::name::{Speed, VenueTopic};
use super::subscribers::{ConnectionId, Publisher, Subscribers};
use crate::venues;
use crate::venues::{BookRow, VenueBooks};

/// The minimum interval between messages.
pub(super) const INTERVAL_NS: u64 = 100 * MILLISECOND_NS;

/// One stream that has subscribers.
#[derive(Debug)]
pub(super) struct VenueStream {
    pub(super) topic: VenueTopic,
    details: UpdateDetails,
    /// In lower case.
    pub(super) symbol: Box<str>,
    pub(super) subscribers: Subscribers,
    /// Our own book changed since it was last sent.
    is_own_due: bool,
    /// As [`Venues::hides`] last said.
    hides_own: bool,
    /// Subscribers have got our own imbalance, and must be told if it is left out later.
    has_sent_own: bool,
    /// Sources that changed since they were last sent.
    due: BTreeSet<u32>,
    /// There is a new subscriber, so every source is due.
    are_all_due: bool,
    /// The newest boundary at which something was sent.
    sent: Stamp,
    cursor: FeedCursor,
    /// Our own best levels after the last command, and the order flow imbalance since the last message.
    own_best: Option<BestLevels>,
    own_flow: Option<i128>,
    /// The subscribers of each update that have yet to get the current state. The others must not get it twice.
    pub(super) new_subscribers: Vec<ConnectionId>,
}

impl VenueStream {
    pub(super) fn new(symbol: &str, topic: VenueTopic) -> VenueStream {
        VenueStream {
            topic,
            details: if let VenueTopic::Imbalance(.., details) = topic {
                details
            } else {
                UpdateDetails::default()
            },
            symbol: symbol.into(),
            subscribers: Subscribers::default(),
            is_own_due: true,
            hides_own: false,
            has_sent_own: false,
            due: BTreeSet::new(),
            are_all_due: true,
            sent: Stamp(0),
            cursor: FeedCursor::default(),
            own_best: None,
            own_flow: None,
            new_subscribers: Vec::new(),
        }
    }

    /// Returns its depths if it sends each update.
    pub(super) fn each_update(&self) -> Option<ObiDepths> {
        if let VenueTopic::Imbalance(depths, Speed::AtOnce, _) = self.topic {
            Some(depths)
        } else {
            None
        }
    }

    /// Called for a new subscriber, which gets every book even if it is unchanged.
    pub(super) fn on_subscribe(&mut self, id: ConnectionId) {
        match self.each_update() {
            Some(_) => self.new_subscribers.push(id),
            None => (self.is_own_due, self.are_all_due) = (true, true),
        }
    }

    pub(super) fn has_new_subscribers(&self) -> bool {
        self.are_all_due || !self.new_subscribers.is_empty()
    }

    /// Sends the current state to the new subscribers of each update.
    pub(super) fn send_current(
        &mut self,
        own: Option<&Instrument>,
        venues: &Venues,
        now: Stamp,
        publisher: &mut Publisher,
    ) {
        let Some(depths) = self.each_update() else { return };
        let new = std::mem::take(&mut self.new_subscribers);
        self.are_all_due = false;
        self.hides_own = own.is_some_and(|own| venues.hides(own, &self.symbol));
        // A book that awaits its prices is sent when those change it.
        if let Some(own) = own.filter(|own| !self.hides_own && !publisher.awaits_prices(own, now)) {
            let row = BookRow::own(own, &depths, None, now).with_own_levels(own, self.details);
            publisher.send_to(&self.subscribers, &new, MessageKind::Local, |json| {
                row.write_message(json, now)
            });
            self.own_best.get_or_insert(own.depth.best_levels());
            self.own_flow.get_or_insert(0);
            self.has_sent_own = true;
        }
        for source in venues.sources_of(&self.symbol.clone()) {
            if !self.send_update(source, venues.is_live(), now, publisher) {
                let update = venues.current(source);
                publisher.send_to(&self.subscribers, &new, self.kind_of(&update), |json| {
                    venues::write_update(json, &update, &depths, self.details, now);
                });
            }
        }
    }

    pub(super) fn source_changed(
        &mut self,
        source: &FeedSource,
        is_live: bool,
        now: Stamp,
        publisher: &mut Publisher,
    ) {
        self.due.insert(source.definition().source);
        self.send_update(source, is_live, now, publisher);
    }

    /// Returns whether the stream sends each update, and the source had a new one.
    fn send_update(
        &mut self,
        source: &FeedSource,
        is_live: bool,
        now: Stamp,
        publisher: &mut Publisher,
    ) -> bool {
        let Some(depths) = self.each_update() else { return false };
        let Some(update) = self.cursor.next(source, is_live) else { return false };
        publisher.publish_as(self.kind_of(&update), &mut self.subscribers, |json| {
            venues::write_update(json, &update, &depths, self.details, now);
        });
        true
    }

    fn kind_of(&self, update: &FeedUpdate<'_>) -> MessageKind {
        let book = short_hash((self.topic, update.source.name()));
        MessageKind::Venue { book, update: update.book.map_or(0, |it| it.update) }
    }

    /// Called after a command that has changed our own book.
    pub(super) fn own_changed(&mut self, own: &Instrument, now: Stamp, publisher: &mut Publisher) {
        let best = own.depth.best_levels();
        let flow = self.own_best.replace(best).map(|before| best.order_flow_since(&before));
        self.own_flow = self.own_flow.zip(flow).map(|(sum, flow)| sum.wrapping_add(flow));
        self.is_own_due = true;
        if let Some(depths) = self.each_update() {
            self.send_own(own, &depths, now, publisher);
        }
    }

    fn send_own(
        &mut self,
        own: &Instrument,
        depths: &ObiDepths,
        time: Stamp,
        publisher: &mut Publisher,
    ) {
        let row = BookRow::own(own, depths, self.own_flow.replace(0), time)
            .with_own_levels(own, self.details);
        (self.is_own_due, self.own_best) = (false, Some(own.depth.best_levels()));
        if self.hides_own {
            return;
        }
        self.has_sent_own = true;
        publisher.publish(&mut self.subscribers, |json| row.write_message(json, time));
    }

    /// Sends the due messages for our own book, if a boundary was passed.
    pub(super) fn send_due_own(
        &mut self,
        elapsed: Elapsed,
        own: Option<&Instrument>,
        view: VenueBooks<'_>,
        publisher: &mut Publisher,
    ) {
        let (Some(boundary), Some(own)) = (elapsed.first(INTERVAL_NS), own) else { return };
        self.hides_own = view.venues.hides(own, &self.symbol);
        if self.hides_own && std::mem::take(&mut self.has_sent_own) {
            publisher.publish_as(MessageKind::Local, &mut self.subscribers, |json| {
                BookRow::hidden_own(own).write_message(json, boundary);
            });
        }
        match self.topic {
            _ if !self.is_own_due || publisher.awaits_prices(own, elapsed.before) => {}
            VenueTopic::Mirror | VenueTopic::Imbalance(_, Speed::AtOnce, _) => {}
            VenueTopic::Consolidated => self.consolidate(elapsed, Some(own), view, publisher),
            VenueTopic::Imbalance(depths, ..) => self.send_own(own, &depths, boundary, publisher),
        }
    }

    /// Sends the due messages for other venues, if a boundary was passed.
    pub(super) fn send_due_sources(
        &mut self,
        elapsed: Elapsed,
        own: Option<&Instrument>,
        view: VenueBooks<'_>,
        publisher: &mut Publisher,
    ) {
        let Some(boundary) = elapsed.ends(INTERVAL_NS).last() else { return };
        let depths = match self.topic {
            _ if self.due.is_empty() && !self.are_all_due => return,
            VenueTopic::Mirror | VenueTopic::Imbalance(_, Speed::AtOnce, _) => return,
            VenueTopic::Consolidated => return self.consolidate(elapsed, own, view, publisher),
            VenueTopic::Imbalance(depths, ..) => depths,
        };
        let due = std::mem::take(&mut self.due);
        let are_all_due = std::mem::take(&mut self.are_all_due);
        let is_due =
            |source: &&FeedSource| are_all_due || due.contains(&source.definition().source);
        for source in view.venues.sources_of(&self.symbol).filter(is_due) {
            let unchanged = || FeedUpdate { order_flow: Some(0), ..view.venues.current(source) };
            let update = self.cursor.next(source, view.venues.is_live()).unwrap_or_else(unchanged);
            let row = BookRow::of_update(&update, &depths).with_details(&update, self.details);
            publisher.publish_as(self.kind_of(&update), &mut self.subscribers, |json| {
                row.write_message(json, boundary);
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
            publisher.publish_as(MessageKind::Local, &mut self.subscribers, |json| {
                json.word_field("e", "mirror");
                json.time_field("E", now);
                write_fidelity(json, mirror);
            });
        }
    }

    /// Sends one consolidated book per boundary, when the first of the two clocks passes it.
    fn consolidate(
        &mut self,
        elapsed: Elapsed,
        own: Option<&Instrument>,
        view: VenueBooks<'_>,
        publisher: &mut Publisher,
    ) {
        let boundary = elapsed.ends(INTERVAL_NS).last().filter(|it| *it > self.sent);
        let Some(boundary) = boundary else { return };
        let shown = own.filter(|own| !view.venues.hides(own, &self.symbol));
        if shown.is_some_and(|own| publisher.awaits_prices(own, elapsed.before)) {
            return;
        }
        self.sent = boundary;
        self.due.clear();
        (self.is_own_due, self.are_all_due) = (false, false);
        if own.is_none() && view.venues.sources_of(&self.symbol).next().is_none() {
            return;
        }
        publisher.publish_as(MessageKind::Local, &mut self.subscribers, |json| {
            venues::consolidated(json, view, own, &self.symbol, boundary);
        });
    }
}
