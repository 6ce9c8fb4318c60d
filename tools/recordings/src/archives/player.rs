//! The player of archives, which merges their files by time. All rows of one listing with the same time form
//! one message.

use std::cmp::{Ordering, Reverse};
use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use cli_support::escaped::Escaped;
use feed::update::{Change, Detail, MarketUpdate};
use protocol::{Price, Quantity, Side, Stamp};

use super::cursor::{Cursor, TimedEvent, candle};
use super::levels::ByLevelBook;
use super::orders::ByOrderBook;
use super::plan::Archives;
use super::synthetic::SyntheticBook;
use crate::book::ENTRIES_MAX;
use crate::formats::row::{Event, Origin, Topic};
use crate::time::shown;

pub(super) struct Player {
    archives: Arc<Archives>,
    /// For each track; a file is open only while it is played.
    cursors: Vec<Option<Cursor>>,
    due: BinaryHeap<Reverse<(u64, Due)>>,
    builders: Vec<UpdateBuilder>,
    now: Vec<TimedEvent>,
    ready: VecDeque<Result<MarketUpdate>>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    Gap { listing: usize },
    Track(usize),
}

/// Builds the market updates of one listing.
struct UpdateBuilder {
    book: BookKind,
    is_valid: bool,
    /// Price and taker of the last trade.
    last: (u64, Side),
    events: Vec<Event<u64>>,
}

enum BookKind {
    Levels(ByLevelBook),
    Orders(ByOrderBook),
    Synthetic(SyntheticBook),
    /// The engine computes the book.
    None,
}

impl Player {
    pub(super) fn new(archives: Arc<Archives>) -> Player {
        let tracks = archives.tracks.iter().enumerate().map(|(at, it)| (it.begin, Due::Track(at)));
        let gaps = archives.markets.iter().enumerate().flat_map(|(listing, market)| {
            market.gaps().into_iter().map(move |time| (time, Due::Gap { listing }))
        });
        Player {
            cursors: archives.tracks.iter().map(|_| None).collect(),
            due: tracks.chain(gaps).map(Reverse).collect(),
            builders: (0..archives.listings.len())
                .map(|at| UpdateBuilder::new(&archives, at))
                .collect(),
            now: Vec::new(),
            ready: VecDeque::new(),
            archives,
        }
    }

    fn play(&mut self, time: u64) -> Result<()> {
        self.now.clear();
        let mut read = Ok(());
        while let Some(&Reverse((_, due))) = self.due.peek().filter(|it| it.0.0 == time) {
            self.due.pop();
            match due {
                Due::Gap { listing } => {
                    self.now.push(TimedEvent { time, listing, update_id: 0, event: Event::Gap })
                }
                Due::Track(at) => read = read.and(self.gather_complete(at, time)),
            }
        }
        self.now.sort_by_key(|it| it.listing);
        for message in self.now.chunk_by(|one, other| one.listing == other.listing) {
            let listing = message[0].listing;
            let symbol = Escaped(&self.archives.listings[listing].symbol);
            let built = self.builders[listing]
                .build(message, time)
                .with_context(|| format!("{symbol} at {}", shown(time)))?;
            let built = built.into_iter().filter(|(_, changes)| !changes.is_empty());
            self.ready.extend(built.map(|(update_id, changes)| {
                Ok(MarketUpdate { listing, time: Stamp(time), update_id, changes })
            }));
        }
        read
    }

    /// Like `gather`, but after an error it drops a partial message, which would corrupt the book.
    fn gather_complete(&mut self, track: usize, time: u64) -> Result<()> {
        let before = self.now.len();
        let gathered = self.gather(track, time);
        if gathered.is_err() && self.cursors[track].as_ref().is_some_and(|it| it.is_within(time)) {
            let is_partial =
                |it: &mut TimedEvent| matches!(it.event.topic(), Topic::Book | Topic::Bands);
            self.now.extract_if(before.., is_partial).for_each(drop);
        }
        gathered
    }

    fn gather(&mut self, at: usize, time: u64) -> Result<()> {
        let track = &self.archives.tracks[at];
        let cursor = match &mut self.cursors[at] {
            Some(cursor) => cursor,
            closed => closed.insert(Cursor::open(track, &self.archives)?),
        };
        while let Some(next) = cursor.peek(track, &self.archives)? {
            if next > time {
                self.due.push(Reverse((next, Due::Track(at))));
                return Ok(());
            }
            ensure!(
                self.now.len() < ENTRIES_MAX,
                "{}: more than {ENTRIES_MAX} rows have the time {}: download the file again",
                track.source.input,
                shown(time)
            );
            self.now.extend(cursor.pop());
        }
        self.cursors[at] = None;
        Ok(())
    }
}

impl Iterator for Player {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        while self.ready.is_empty() {
            let Reverse((time, _)) = *self.due.peek()?;
            if let Err(error) = self.play(time) {
                self.ready.push_back(Err(error));
            }
        }
        self.ready.pop_front()
    }
}

impl UpdateBuilder {
    fn new(archives: &Archives, listing: usize) -> UpdateBuilder {
        let has_snapshots = archives.markets[listing].survey.origin == Origin::Snapshot;
        let book = match archives.listings[listing].detail {
            Detail::Levels => BookKind::Levels(ByLevelBook::new(has_snapshots)),
            Detail::Orders => BookKind::Orders(ByOrderBook::default()),
            Detail::Synthetic => BookKind::Synthetic(SyntheticBook::new(
                archives.scales[listing],
                archives.options.shape,
            )),
            Detail::Trades => BookKind::None,
        };
        UpdateBuilder { book, is_valid: false, last: (0, Side::Buy), events: Vec::new() }
    }

    /// Returns the update id and changes of two updates: the trades, then the book. A new book comes first.
    fn build(&mut self, message: &[TimedEvent], time: u64) -> Result<[(u64, Vec<Change>); 2]> {
        let mut trades: Vec<Change> =
            message.iter().filter_map(|it| self.trade(it.event)).collect();
        self.events.clear();
        self.events.extend(message.iter().map(|it| it.event));
        let (update_id, changes) = match &mut self.book {
            BookKind::None => {
                trades.extend(
                    self.events
                        .iter()
                        .filter_map(|it| candle(*it))
                        .map(|it| Change::Candle(Box::new(it))),
                );
                (0, Vec::new())
            }
            BookKind::Levels(levels) => (0, levels.follow(&self.events)?),
            BookKind::Orders(orders) => (0, orders.follow(&self.events, &mut trades)?),
            BookKind::Synthetic(synthetic) => {
                let update_id = message.iter().map(|it| it.update_id).max().unwrap_or(0);
                (update_id, synthetic.follow(&self.events, &trades, time))
            }
        };
        let was_valid = self.is_valid;
        self.is_valid = changes.first().map_or(was_valid, |it| !matches!(it, Change::Lost { .. }));
        Ok(if was_valid {
            [(0, trades), (update_id, changes)]
        } else {
            [(update_id, changes), (0, trades)]
        })
    }

    /// Converts a trade. An unknown taker is inferred by the tick rule: an uptick is a buy, a downtick a sell.
    fn trade(&mut self, event: Event<u64>) -> Option<Change> {
        let Event::Trade { taker, price: price @ 1.., quantity: quantity @ 1.. } = event else {
            return None;
        };
        let taker = taker.unwrap_or(match price.cmp(&self.last.0) {
            Ordering::Greater => Side::Buy,
            Ordering::Less => Side::Sell,
            Ordering::Equal => self.last.1,
        });
        self.last = (price, taker);
        Some(Change::Trade { taker, price: Price(price), quantity: Quantity(quantity) })
    }
}
