//! The recent past of each source of a feed, and of each own book: its mid price and imbalances, once a second.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use protocol::feed::FEED_SCALE_MAX;
use protocol::synthetic::SyntheticBook;
use protocol::{InstrumentId, SECOND_NS, Side, Stamp};

use crate::depth::{Depth, Level};
use crate::feed::{FeedSource, Feeds};
use crate::feed_updates::FeedUpdate;
use crate::interval::{Calendar, Interval};
use crate::market::{Instrument, Market, index_of};
use crate::obi::{OBI_LEVELS, Ratio};
use crate::signals::{LevelBook, ObiDepths, Signals};
use crate::summaries::Summary;
use crate::trades::push_bounded;

/// Five minutes.
const SAMPLES_MAX: usize = 300;
/// Only this many first symbols have samples, which limits their memory.
const OWN_BOOKS_MAX: usize = 500;
const SAMPLED_LEVELS: usize = OBI_LEVELS[OBI_LEVELS.len() - 1];
/// The decimal places of our own prices and quantities.
const OWN_SCALE: u8 = 8;

type Samples = VecDeque<SignalSample>;

static NO_SAMPLES: Samples = Samples::new();

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SignalSample {
    pub time: Stamp,
    /// In units of 10^-12. `None` while the book is not synced, like the imbalances.
    pub middle: Option<u128>,
    pub imbalances: [Option<Ratio>; OBI_LEVELS.len()],
}

#[derive(Debug, Default)]
pub struct SignalHistory {
    /// By the name of the source.
    samples: BTreeMap<String, Samples>,
    sampled_second: u64,
    /// The log time from which the own books are known.
    own_since: Option<Stamp>,
    /// By the index of the instrument.
    own_books: Vec<PastBooks>,
}

/// The states that an own book had at the ends of seconds.
#[derive(Debug, Default)]
struct PastBooks {
    /// The second of the newest change.
    changed: u64,
    /// Each with the second in which it was replaced, ascending.
    replaced: VecDeque<(u64, PastBook)>,
}

#[derive(Debug)]
enum PastBook {
    Sampled(SignalSample),
    /// Its levels are computed only when it is read, because that would slow down a backtest.
    Synthetic(SyntheticDepth),
}

/// A synthetic book, and the best levels of real orders on each side.
#[derive(Debug)]
struct SyntheticDepth {
    synthetic: SyntheticBook,
    real: [Vec<Level>; 2],
}

impl SignalHistory {
    /// Adds a sample for each source, unless this second has them.
    pub fn sample(&mut self, feeds: &Feeds, is_live: bool, now: Stamp) {
        let second = now.0 / SECOND_NS;
        if std::mem::replace(&mut self.sampled_second, second) == second {
            return;
        }
        let mut earlier = std::mem::take(&mut self.samples);
        for source in feeds.sources() {
            let name = source.name();
            let mut samples = earlier.remove(&name).unwrap_or_default();
            let signals = FeedUpdate::current(source, is_live).signals(&ObiDepths::default());
            let sample = SignalSample { time: now, ..signals.map(sample_of).unwrap_or_default() };
            push_bounded(&mut samples, sample, SAMPLES_MAX);
            self.samples.insert(name, samples);
        }
    }

    /// Call it for each command whose events the market applies.
    #[inline]
    pub fn command_began(&mut self, stamp: Stamp) {
        self.own_since.get_or_insert(stamp);
    }

    /// Call it before an own book changes. `now` is log time, so each node and each run has the same samples.
    #[inline]
    pub fn before_change(&mut self, market: &Market, id: InstrumentId, now: Stamp) {
        let second = now.0 / SECOND_NS;
        let Some(index) = index_of(id.0).filter(|index| *index < OWN_BOOKS_MAX) else { return };
        if self.own_books.get(index).is_none_or(|books| books.changed < second)
            && let Some(own) = market.any_instrument(id)
        {
            self.keep(index, &own.depth, second);
        }
    }

    #[cold]
    fn keep(&mut self, index: usize, depth: &Depth, second: u64) {
        if self.own_books.len() <= index {
            self.own_books.resize_with(index + 1, PastBooks::default);
        }
        let books = &mut self.own_books[index];
        books.changed = second;
        push_bounded(&mut books.replaced, (second, PastBook::of(depth)), SAMPLES_MAX);
    }

    /// The oldest first.
    pub fn of(&self, source: &FeedSource) -> &VecDeque<SignalSample> {
        self.samples.get(&source.name()).unwrap_or(&NO_SAMPLES)
    }

    /// The book at the end of each second, and at `now`, the oldest first. `is_played` says that generated prices
    /// follow the real clock. A second whose prices are missing then has no sample.
    ///
    /// Errors: the message for a symbol that is not sampled.
    pub fn of_own(&self, own: &Instrument, now: Stamp, is_played: bool) -> Result<Samples, String> {
        let Some(index) = index_of(own.id.0).filter(|index| *index < OWN_BOOKS_MAX) else {
            return Err(format!(
                "Only the first {OWN_BOOKS_MAX} symbols have a history; subscribe to the stream @obi."
            ));
        };
        let last = now.0 / SECOND_NS;
        let known_since = self.own_since.unwrap_or(now).0 / SECOND_NS;
        let first = known_since.max(last.saturating_sub(SAMPLES_MAX as u64 - 1));
        let since = Stamp(first * SECOND_NS);
        let summaries = own.summaries(since..now);
        let restored = BTreeMap::from_iter(summaries.iter().flat_map(Summary::books));
        let is_known = known_seconds(own, since, is_played);
        let unchanged = PastBooks::default();
        let past = self.own_books.get(index).unwrap_or(&unchanged);
        let current = own_sample(&own.depth);
        let sample = |second: u64| {
            let has_changed = past.has_changed_in(second);
            let sample = match restored.get(&second) {
                Some(&synthetic) if !has_changed => {
                    own_sample(&SyntheticDepth { synthetic, real: Default::default() })
                }
                _ if has_changed || is_known(second) => past.at_end_of(second).unwrap_or(current),
                _ => return None,
            };
            Some(SignalSample { time: now.min(Stamp((second + 1) * SECOND_NS - 1)), ..sample })
        };
        Ok((first..=last).filter_map(sample).collect())
    }
}

/// Returns the test for whether a book that did not change in a second was current in it. A generated one was if it
/// traded or was stopped.
fn known_seconds(own: &Instrument, since: Stamp, is_played: bool) -> impl Fn(u64) -> bool {
    let is_generated = is_played && own.has_generated_prices() && own.depth.has_synthetic_book();
    let bars = own.candles.bars_from(Interval::Seconds1, since);
    let traded = BTreeSet::from_iter(bars.map(|bar| bar.open_stamp.0 / SECOND_NS));
    let seconds = Calendar::new(Interval::Seconds1, 0);
    let stops = own.candles.stops.periods(&seconds);
    move |second| {
        let period = seconds.index(Stamp(second * SECOND_NS));
        !is_generated || traded.contains(&second) || stops.iter().any(|stop| stop.contains(&period))
    }
}

impl PastBooks {
    fn has_changed_in(&self, second: u64) -> bool {
        self.replaced.binary_search_by_key(&second, |(replaced, _)| *replaced).is_ok()
    }

    /// `None` if the book has not changed since.
    fn at_end_of(&self, second: u64) -> Option<SignalSample> {
        let index = self.replaced.partition_point(|(replaced, _)| *replaced <= second);
        Some(match self.replaced.get(index)? {
            (_, PastBook::Sampled(sample)) => *sample,
            (_, PastBook::Synthetic(depth)) => own_sample(depth),
        })
    }
}

impl PastBook {
    fn of(depth: &Depth) -> PastBook {
        if !depth.has_synthetic_book() {
            return PastBook::Sampled(own_sample(depth));
        }
        let [_, synthetic] = depth.synthetic_books();
        let best = |side| depth.real_levels(side).take(SAMPLED_LEVELS).collect();
        PastBook::Synthetic(SyntheticDepth { synthetic, real: [Side::Buy, Side::Sell].map(best) })
    }
}

impl LevelBook for SyntheticDepth {
    fn price_levels(&self, side: Side) -> impl Iterator<Item = (u64, u128)> {
        let real = self.real[side as usize].iter();
        let real = real.map(|level| (level.price, level.quantity, level.orders));
        let all = self.synthetic.merged(side, real);
        all.map(|(price, quantity, _)| (price.0, quantity.0.unsigned_abs()))
    }
}

fn own_sample(book: &impl LevelBook) -> SignalSample {
    sample_of(Signals::of(book, (OWN_SCALE, OWN_SCALE), &ObiDepths::default()))
}

fn sample_of(signals: Signals) -> SignalSample {
    let factor = 10_u128.pow((FEED_SCALE_MAX - signals.price_scale).into());
    let best = signals.best.bid.zip(signals.best.ask);
    SignalSample {
        middle: best.map(|(bid, ask)| (u128::from(bid.price) + u128::from(ask.price)) * factor / 2),
        imbalances: std::array::from_fn(|index| signals.imbalances.get(index)?.1?.ratio()),
        ..SignalSample::default()
    }
}
