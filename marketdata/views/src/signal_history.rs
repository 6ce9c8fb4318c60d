//! The recent past of each source of a feed, and of each own book: its mid price and imbalances, once a second.

use std::collections::{BTreeMap, VecDeque};

use protocol::feed::FEED_SCALE_MAX;
use protocol::{InstrumentId, SECOND_NS, Stamp};

use crate::feed::{FeedSource, Feeds};
use crate::feed_updates::FeedUpdate;
use crate::market::{Instrument, Market};
use crate::obi::{OBI_LEVELS, Ratio};
use crate::signals::{LevelBook, ObiDepths, Signals};
use crate::trades::push_bounded;

/// Five minutes.
const SAMPLES_MAX: usize = 300;
/// Only this many first symbols have samples, which take time in each second.
const OWN_BOOKS_MAX: usize = 500;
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
    of_own_books: BTreeMap<InstrumentId, Samples>,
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

    /// Adds a sample for each own book, unless this second has them.
    pub fn sample_own(&mut self, market: &Market, now: Stamp) {
        for own in market.all_instruments().take(OWN_BOOKS_MAX) {
            let samples = self.of_own_books.entry(own.id).or_default();
            if samples.back().is_some_and(|last| last.time.0 / SECOND_NS == now.0 / SECOND_NS) {
                return;
            }
            push_bounded(samples, own_sample(&own.depth, now), SAMPLES_MAX);
        }
    }

    /// The oldest first.
    pub fn of(&self, source: &FeedSource) -> &VecDeque<SignalSample> {
        self.samples.get(&source.name()).unwrap_or(&NO_SAMPLES)
    }

    /// The oldest first. Errors: the message for a symbol that is not sampled.
    pub fn of_own(&self, own: &Instrument) -> Result<VecDeque<SignalSample>, String> {
        if own.id.0 as usize > OWN_BOOKS_MAX {
            return Err(format!(
                "Only the first {OWN_BOOKS_MAX} symbols have a history; subscribe to the stream @obi."
            ));
        }
        let mut samples = self.of_own_books.get(&own.id).cloned().unwrap_or_default();
        let oldest = samples.front().map_or(Stamp::NEVER, |sample| sample.time);
        let summarized = own.summarized_seconds(oldest..Stamp::NEVER);
        for sample in &mut samples {
            if let Some(second) = summarized.get(&(sample.time.0 / SECOND_NS)) {
                *sample = own_sample(&second.book, sample.time);
            }
        }
        Ok(samples)
    }
}

fn own_sample(book: &impl LevelBook, time: Stamp) -> SignalSample {
    let signals = Signals::of(book, (OWN_SCALE, OWN_SCALE), &ObiDepths::default());
    SignalSample { time, ..sample_of(signals) }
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
