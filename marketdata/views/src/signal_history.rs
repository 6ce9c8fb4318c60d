//! The recent past of each source of a feed: its mid price and imbalances, once a second.

use std::collections::{BTreeMap, VecDeque};

use protocol::feed::FEED_SCALE_MAX;
use protocol::{SECOND_NS, Stamp};

use crate::feed::{FeedSource, Feeds};
use crate::feed_updates::FeedUpdate;
use crate::obi::{OBI_LEVELS, Ratio};
use crate::signals::{ObiDepths, Signals};

/// Five minutes.
const SAMPLES_MAX: usize = 300;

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
    samples: BTreeMap<String, VecDeque<SignalSample>>,
    sampled_second: u64,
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
            if samples.len() == SAMPLES_MAX {
                samples.pop_front();
            }
            let signals = FeedUpdate::current(source, is_live).signals(&ObiDepths::default());
            samples.push_back(SignalSample {
                time: now,
                ..signals.map(sample_of).unwrap_or_default()
            });
            self.samples.insert(name, samples);
        }
    }

    /// The oldest first.
    pub fn of(&self, source: &FeedSource) -> impl Iterator<Item = &SignalSample> {
        self.samples.get(&source.name()).into_iter().flatten()
    }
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
