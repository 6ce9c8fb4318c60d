//! The updates of a recording, with each candle replaced by its trades.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::iter::{Fuse, Peekable};

use anyhow::Result;
use feed::update::{Candle, Change, Listing, MarketUpdate};
use protocol::{Price, SECOND_NS, Stamp};

use super::CandlePaths;
use crate::part::UpdateIterator;
use crate::sessions::{Sessions, with_openings};

pub(crate) struct Expanded {
    recorded: Peekable<Fuse<UpdateIterator>>,
    listings: Vec<Listing>,
    /// Empty unless a listing is a stock.
    sessions: Vec<Option<Sessions>>,
    states: Vec<ListingState>,
    paths: CandlePaths,
    /// The paths from this time on do not depend on the candles before it.
    played_from: Stamp,
    /// The time of the last recorded update, and the candles that open then, with their listings.
    time: Stamp,
    opening: Vec<(usize, Candle)>,
    /// The time of the first queued update of each listing that has one.
    due: BinaryHeap<Reverse<(Stamp, usize)>>,
}

#[derive(Default)]
struct ListingState {
    /// The other changes of the update that has the opening candle.
    leading: Vec<Change>,
    /// The updates that are not due yet.
    queued: VecDeque<MarketUpdate>,
    /// The last close, if nothing has followed that candle.
    close: Option<Price>,
    is_played: bool,
}

impl Expanded {
    pub(crate) fn new(
        recorded: UpdateIterator,
        listings: &[Listing],
        sessions: Vec<Option<Sessions>>,
        seed: u64,
        played_from: Stamp,
    ) -> Expanded {
        Expanded {
            recorded: recorded.fuse().peekable(),
            listings: listings.to_vec(),
            sessions,
            states: listings.iter().map(|_| ListingState::default()).collect(),
            paths: CandlePaths::new(seed),
            played_from,
            time: Stamp(0),
            opening: Vec::new(),
            due: BinaryHeap::new(),
        }
    }

    /// Keeps an update that has a candle, and returns any other.
    fn take_candles(&mut self, mut update: MarketUpdate) -> Option<MarketUpdate> {
        let (state, count) = (&mut self.states[update.listing], self.opening.len());
        while let Some(Change::Candle(candle)) = update.changes.last() {
            self.opening.push((update.listing, **candle));
            update.changes.pop();
        }
        if self.opening.len() == count {
            state.close.take_if(|_| !update.is_of_contract());
            return Some(update);
        }
        state.leading.append(&mut update.changes);
        self.time = update.time;
        None
    }

    fn expand_opening(&mut self) {
        let mut opening = std::mem::take(&mut self.opening);
        for (listing, candle) in &opening {
            let state = &mut self.states[*listing];
            let is_played = super::reaches(candle, self.time, self.played_from);
            if is_played && !std::mem::replace(&mut state.is_played, true) {
                state.close = None;
                self.paths.restart(*listing);
            }
        }
        // Files write the close time of the same period in different ways.
        opening.sort_by_key(|it| it.1.until);
        for period in opening.chunk_by(|one, next| next.1.until.0 - one.1.until.0 <= SECOND_NS) {
            let expanded = self.paths.expand(&self.listings, self.time, period);
            period.iter().zip(expanded).for_each(|(it, updates)| self.queue(it.0, &it.1, updates));
        }
    }

    fn queue(&mut self, listing: usize, candle: &Candle, mut updates: Vec<MarketUpdate>) {
        let stock = self.sessions.get(listing).and_then(Option::as_ref);
        let sessions = stock.map_or(Vec::new(), |stock| stock.of_candle(self.time, candle.until));
        if sessions.len() > 1 {
            for (update, step) in updates.iter_mut().zip(0..) {
                update.time = super::step_time_in(&sessions, step);
            }
            updates = with_openings(&sessions, updates);
        }
        let (state, close) = (&mut self.states[listing], candle.prices[3]);
        // A candle without trades needs no updates but the last, which keeps the market open until it closes.
        let is_flat = state.close.replace(close).is_some_and(|it| candle.prices == [it; 4]);
        if is_flat && candle.volume.is_zero() {
            updates.drain(..updates.len() - 1);
            updates[0].changes = vec![Change::Waypoint { price: close }];
        }
        updates[0].changes.splice(..0, state.leading.drain(..));
        if state.queued.is_empty() {
            self.due.push(Reverse((updates[0].time, listing)));
        }
        state.queued.extend(updates);
    }

    fn pop_queued(&mut self) -> Option<MarketUpdate> {
        let Reverse((_, index)) = self.due.pop()?;
        let queued = &mut self.states[index].queued;
        let update = queued.pop_front();
        self.due.extend(queued.front().map(|it| Reverse((it.time, index))));
        update
    }
}

impl Iterator for Expanded {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        loop {
            // The rest of a valid candle is played before an error.
            let recorded = self.recorded.peek().and_then(|it| it.as_ref().ok());
            let next = recorded.map_or(Stamp::NEVER, |update| update.time);
            // The marks of a time follow its trades.
            if !self.opening.is_empty()
                && (next > self.time || recorded.is_some_and(MarketUpdate::is_of_contract))
            {
                self.expand_opening();
            }
            if self.due.peek().is_some_and(|Reverse((time, _))| *time <= next) {
                return self.pop_queued().map(Ok);
            }
            if let Some(other) = self.recorded.next()?.map(|it| self.take_candles(it)).transpose() {
                return Some(other);
            }
        }
    }
}
