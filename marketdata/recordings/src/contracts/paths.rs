//! Converts candles of mark prices to marks. Inside a candle the mark follows the traded price, stretched so that
//! it has the candle's high where the traded price is highest, and its low where that is lowest. A liquidation
//! then meets the book of that moment.

use std::collections::VecDeque;

use anyhow::{Error, Result, anyhow};
use feed::escaped::Escaped;
use feed::update::{Candle, Change, Detail, Listing, MarketUpdate};
use protocol::{MILLISECOND_NS, Price, SECOND_NS, Stamp};

use crate::book::ENTRIES_MAX;
use crate::part::UpdateIterator;
use crate::path::STEPS;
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
}

impl MarkPaths {
    pub(crate) fn new(recorded: UpdateIterator, listings: &[Listing]) -> MarkPaths {
        MarkPaths {
            recorded: recorded.fuse(),
            listings: listings.to_vec(),
            ahead: VecDeque::new(),
            damage: None,
            searched: Stamp(0),
            marked_until: vec![Stamp(0); listings.len()],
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
                Some(Ok(update)) => {
                    changes += update.changes.len();
                    self.ahead.push_back(update);
                }
                Some(Err(error)) => self.damage = Some(error),
                None => return,
            }
        }
    }

    /// Adds the marks of a candle to the updates in `ahead`.
    fn expand(&mut self, listing: usize, time: Stamp, candle: &Candle) {
        self.read_through(candle.until);
        let until = Stamp(candle.until.0.saturating_add(SECOND_NS));
        let mark = |mark| Change::Mark { mark, index: Price::ZERO, until };
        let is_inside = |it: &MarketUpdate| it.listing == listing && it.time <= candle.until;
        let inside = self.ahead.iter().filter(|it| is_inside(it));
        // Real marks do not fit the generated path inside a longer traded candle.
        let moves = inside.clone().filter(|it| it.changes.iter().any(|it| price(it).is_some()));
        let length = candle.until.0.saturating_sub(time.0);
        if self.listings[listing].candle_ns > length + SECOND_NS && moves.count() <= STEPS {
            return;
        }
        self.marked_until[listing] = candle.until;
        let changes = inside.flat_map(|it| &it.changes);
        let traded = changes.filter_map(price).fold(None, |all: Option<[Price; 4]>, it| {
            let [open, high, low, _] = all.unwrap_or([it; 4]);
            Some([open, high.max(it), low.min(it), it])
        });
        let [open, high, low, close] = candle.prices;
        let mut single = vec![(time, open)];
        match traded.filter(|[_, high, low, _]| low < high) {
            Some(traded) => {
                let (stretch, mut second) = (Stretch::new(traded, candle.prices), 0);
                for update in self.ahead.iter_mut().filter(|it| is_inside(it)) {
                    // Real trades move the mark once a second, and at the extremes.
                    let now = update.time.0 / SECOND_NS;
                    let is_extreme = |it: Price| it == traded[1] || it == traded[2];
                    let is_due = self.listings[listing].candle_ns > 0
                        || now > second
                        || update.changes.iter().filter_map(price).any(is_extreme);
                    if is_due && add_marks(update, |it| mark(stretch.at(it))) {
                        second = now;
                    }
                }
            }
            None => {
                let third =
                    candle.until.0.saturating_sub(time.0) / 3 / MILLISECOND_NS * MILLISECOND_NS;
                let [first, second] = if close >= open { [low, high] } else { [high, low] };
                single
                    .extend([(Stamp(time.0 + third), first), (Stamp(time.0 + 2 * third), second)]);
            }
        }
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
            add_marks(&mut update, |mark| Change::Mark { mark, index: Price::ZERO, until });
        }
        Some(Ok(update))
    }
}

fn price(change: &Change) -> Option<Price> {
    match *change {
        Change::Trade { price, .. } | Change::Waypoint { price } => Some(price),
        _ => None,
    }
}

/// Adds a mark after each trade and waypoint. Returns whether there is any.
fn add_marks(update: &mut MarketUpdate, mark_at: impl Fn(Price) -> Change) -> bool {
    let count = update.changes.len();
    let with_mark = |change: Change| {
        let mark = price(&change).map(&mark_at);
        [change].into_iter().chain(mark)
    };
    update.changes = std::mem::take(&mut update.changes).into_iter().flat_map(with_mark).collect();
    update.changes.len() > count
}

/// Maps traded prices to marks, linearly between the four prices of both candles in ascending order.
struct Stretch {
    traded: [u64; 4],
    marks: [u64; 4],
}

impl Stretch {
    fn new(traded: [Price; 4], marks: [Price; 4]) -> Stretch {
        let [traded, marks] = [traded, marks].map(|prices| {
            let mut sorted = prices.map(|it| it.0);
            sorted.sort_unstable();
            sorted
        });
        Stretch { traded, marks }
    }

    fn at(&self, Price(price): Price) -> Price {
        let Stretch { traded, marks } = self;
        Price(match traded.partition_point(|it| *it < price) {
            0 => marks[0],
            _ if price >= traded[3] => marks[3],
            above => {
                let rise = u128::from(marks[above] - marks[above - 1]);
                let part = u128::from(price - traded[above - 1]);
                marks[above - 1]
                    + (rise * part / u128::from(traded[above] - traded[above - 1])) as u64
            }
        })
    }
}
