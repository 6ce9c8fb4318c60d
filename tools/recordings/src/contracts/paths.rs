//! Replaces the candles of mark prices in a recording by marks.

use std::collections::VecDeque;

use anyhow::{Error, Result, anyhow};
use cli_support::escaped::Escaped;
use feed::update::{Candle, Change, Detail, Listing, MarketUpdate};
use protocol::{MILLISECOND_NS, Price, SECOND_NS, Side, Stamp};

use super::extremes::RecentLags;
use super::marks::{add_marks, follow_prices};
use crate::book::{Book, ENTRIES_MAX};
use crate::part::UpdateIterator;
use crate::path::{STEPS, random_for, reaches};
use crate::time::shown;

pub(crate) struct MarkPaths {
    recorded: std::iter::Fuse<UpdateIterator>,
    listings: Vec<Listing>,
    /// Updates that are read but not returned, in time order.
    ahead: VecDeque<MarketUpdate>,
    /// The error that follows them.
    damage: Option<Error>,
    /// The mark candles that begin up to this time are converted.
    searched: Stamp,
    /// For each listing, the close time of the last mark candle.
    marked_until: Vec<Stamp>,
    /// For each listing, those of the high and of the low.
    lags: Vec<[RecentLags; 2]>,
    /// The book of each listing that has mark candles, until its first trade.
    untraded: Vec<Option<Book>>,
    seed: u64,
    /// The marks from this time on do not depend on the candles before it.
    played_from: Stamp,
}

impl MarkPaths {
    pub(crate) fn new(
        recorded: UpdateIterator,
        listings: &[Listing],
        seed: u64,
        played_from: Stamp,
    ) -> MarkPaths {
        let book = |it: &Listing| (it.contract.mark_candle_ns > 0).then(Book::default);
        MarkPaths {
            recorded: recorded.fuse(),
            listings: listings.to_vec(),
            ahead: VecDeque::new(),
            damage: None,
            searched: Stamp(0),
            marked_until: vec![Stamp(0); listings.len()],
            lags: vec![Default::default(); listings.len()],
            untraded: listings.iter().map(book).collect(),
            seed,
            played_from,
        }
    }

    /// Reads until `ahead` has all updates up to `until`.
    fn read_through(&mut self, until: Stamp) {
        let mut changes = 0;
        while self.damage.is_none() && self.ahead.back().is_none_or(|it| it.time <= until) {
            match self.recorded.next() {
                Some(Ok(update)) if changes > ENTRIES_MAX => {
                    self.damage = Some(anyhow!(
                        "{} at {}: one candle of mark prices covers more than {ENTRIES_MAX} trades and book \
                         changes: take shorter candles",
                        Escaped(&self.listings[update.listing].symbol),
                        shown(update.time.0)
                    ));
                }
                Some(Ok(mut update)) => {
                    self.add_middle(&mut update);
                    changes += update.changes.len();
                    self.ahead.push_back(update);
                }
                Some(Err(error)) => self.damage = Some(error),
                None => return,
            }
        }
    }

    /// Without trades, the marks follow the middle of the book.
    fn add_middle(&mut self, update: &mut MarketUpdate) {
        let untraded = &mut self.untraded[update.listing];
        untraded.take_if(|_| update.changes.iter().any(|change| change.price().is_some()));
        if let Some(book) =
            untraded.as_mut().filter(|_| !update.is_of_contract() && !update.is_gap())
        {
            update.changes.iter().for_each(|change| book.apply(change));
            if let Some((bid, ask)) = book.best(Side::Buy).zip(book.best(Side::Sell)) {
                update.changes.push(Change::Waypoint { price: Price(bid.0.midpoint(ask.0)) });
            }
        }
    }

    /// Adds the marks of a candle to the updates in `ahead`.
    fn expand(&mut self, listing: usize, time: Stamp, candle: &Candle) {
        self.read_through(candle.until);
        let until = Stamp(candle.until.0.saturating_add(SECOND_NS));
        let mark = |mark| Change::Mark { mark, index: Price::ZERO, until };
        let is_inside = |it: &&mut MarketUpdate| {
            it.listing == listing
                && it.time <= candle.until
                && it.changes.iter().any(|change| change.price().is_some())
        };
        let mut inside = Vec::from_iter(self.ahead.iter_mut().filter(is_inside));
        // Real marks do not fit the generated path inside a longer traded candle.
        let length = candle.until.0.saturating_sub(time.0);
        if self.listings[listing].candle_ns > length + SECOND_NS && inside.len() <= STEPS {
            return;
        }
        let was_played =
            std::mem::replace(&mut self.marked_until[listing], candle.until) > self.played_from;
        if !was_played && reaches(candle, time, self.played_from) {
            self.lags[listing] = Default::default();
        }
        let mut random = random_for(self.seed, 3, &self.listings[listing], time);
        let [open, high, low, close] = candle.prices;
        let mut single = vec![(time, open)];
        follow_prices(&mut inside, (candle, until), &mut self.lags[listing], &mut random);
        // With hardly any trades, the mark has to reach its extremes by itself.
        let mut missed = if random.chance(1, 2) { vec![low, high] } else { vec![high, low] };
        let is_reached = |price| inside.iter().any(|it| it.changes.contains(&mark(price)));
        missed.retain(|it| ![open, close].contains(it) && !is_reached(*it));
        let third = length / 3 / MILLISECOND_NS * MILLISECOND_NS;
        single.extend([1, 2].map(|count| Stamp(time.0 + count * third)).into_iter().zip(missed));
        single.push((candle.until.max(time), close));
        for (time, price) in single {
            // A mark follows the trades of its time, and precedes the funding that is paid at it.
            let is_later = |it: &MarketUpdate| {
                let is_funding = matches!(it.changes.first(), Some(Change::FundingRate { .. }));
                it.time > time || it.time == time && it.listing == listing && is_funding
            };
            let at = self.ahead.iter().position(is_later).unwrap_or(self.ahead.len());
            let changes = vec![mark(price)];
            self.ahead.insert(at, MarketUpdate { listing, time, update_id: 0, changes });
        }
    }

    /// Removes a mark candle that begins at the time of the first update. It may follow the trades of that time,
    /// which need their marks too.
    fn take_candle(&mut self) -> Option<(usize, Stamp, Box<Candle>)> {
        let time = self.ahead.front()?.time;
        self.read_through(time);
        let is_candle =
            |it: &MarketUpdate| matches!(it.changes.as_slice(), [Change::MarkCandle(_)]);
        let at = self.ahead.iter().take_while(|it| it.time == time).position(is_candle)?;
        let mut update = self.ahead.remove(at)?;
        let Change::MarkCandle(candle) = update.changes.pop()? else { return None };
        Some((update.listing, time, candle))
    }
}

impl Iterator for MarkPaths {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        if self.ahead.is_empty() {
            self.read_through(Stamp(0));
        }
        if self.ahead.front().is_some_and(|it| it.time > self.searched) {
            self.searched = self.ahead[0].time;
            while let Some((listing, time, candle)) = self.take_candle() {
                self.expand(listing, time, &candle);
            }
        }
        let Some(mut update) = self.ahead.pop_front() else { return self.damage.take().map(Err) };
        // The middle of a book around quotes would miss the highs and lows of the candles that move it.
        let Listing { candle_ns, detail, .. } = self.listings[update.listing];
        let until = update.time;
        if candle_ns > 0 && detail != Detail::Trades && until > self.marked_until[update.listing] {
            add_marks(&mut update, until, |price| price);
        }
        Some(Ok(update))
    }
}
