//! Fidelity metrics of a mirror: compares the local book, rebuilt from events, with the source's.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::Result;
use feed::update::{Detail, Listing};
use hdrhistogram::Histogram;
use marketdata::mirror::Fidelity;
use marketdata::rank;
use protocol::event::BookChanged;
use protocol::instrument::Symbol;
use protocol::mirror::WithdrawalReason;
use protocol::{Amount, MINUTE_NS, Side, Stamp, UpdateId};

use crate::source::SourceBook;

/// The number of levels per side that are compared.
const COMPARED_LEVELS: usize = 20;
/// The interval of the fastest depth stream. A shorter delay does not count as lag.
const DELAY_ALLOWED: Duration = Duration::from_millis(100);
/// The withdrawal reason after which there is no source left to compare with.
pub const ENDED: &str = "the recording has ended";

/// The best levels of a source after one of its updates.
#[derive(Debug, Default)]
pub(crate) struct TopLevels {
    update: u64,
    count: usize,
    /// By rank.
    sides: [Vec<(u64, Amount)>; 2],
}

impl TopLevels {
    pub(crate) fn of(book: &SourceBook, depth: u32, update: u64) -> TopLevels {
        let count = if depth == 0 { COMPARED_LEVELS } else { COMPARED_LEVELS.min(depth as usize) };
        let sides = [Side::Buy, Side::Sell].map(|side| book.levels(side).take(count).collect());
        TopLevels { update, count, sides }
    }
}

#[derive(Debug)]
pub(crate) struct Gauge {
    metrics: Fidelity,
    delays: Histogram<u64>,
    /// By rank.
    local: [BTreeMap<u64, Amount>; 2],
    local_update: UpdateId,
    source: TopLevels,
    /// The time up to which durations are counted. `None` before the first book and after the end.
    counted: Option<Stamp>,
    /// The time up to which lag is counted. `None` in a replay, where the clock waits for the mirror.
    lag_counted: Option<Instant>,
}

impl Gauge {
    pub(crate) fn new(symbol: Symbol, listing: &Listing, is_live: bool) -> Result<Gauge> {
        let metrics = Fidelity {
            symbol,
            source: format!("{}/{} {}", listing.venue, listing.market, listing.symbol),
            name: listing.name(),
            book: match listing.detail {
                Detail::Levels => "levels",
                Detail::Orders => "orders",
                Detail::Synthetic | Detail::Trades => "synthetic",
            },
            withdrawn: Some(WithdrawalReason::new("no book yet")?),
            ..Fidelity::default()
        };
        Ok(Gauge {
            metrics,
            delays: Histogram::new_with_max(60 * MINUTE_NS, 2)?,
            local: Default::default(),
            local_update: UpdateId::NONE,
            source: TopLevels::default(),
            counted: None,
            lag_counted: is_live.then(Instant::now),
        })
    }

    pub(crate) fn symbol(&self) -> Symbol {
        self.metrics.symbol
    }

    pub(crate) fn mark_as_sample(&mut self) {
        self.metrics.is_sample = true;
    }

    pub(crate) fn is_following(&self) -> bool {
        self.metrics.withdrawn.is_none()
    }

    pub(crate) fn metrics(&mut self, now: Stamp) -> Fidelity {
        self.pass_time(now);
        let delay_ns = [50u8, 90, 99, 100].map(|it| self.delays.value_at_percentile(it.into()));
        Fidelity { delay_ns, ..self.metrics.clone() }
    }

    pub(crate) fn book_changed(&mut self, change: &BookChanged) {
        let (levels, at) =
            (&mut self.local[change.side as usize], rank(change.side, change.price.0));
        match change.quantity.is_zero() {
            true => levels.remove(&at),
            false => levels.insert(at, change.quantity.into()),
        };
        self.local_update = change.update;
    }

    pub(crate) fn forget_local_book(&mut self) {
        self.local = Default::default();
    }

    /// Records an update by another node, which is the one that measures.
    pub(crate) fn updated_elsewhere(&mut self) {
        (self.counted, self.metrics.withdrawn, self.metrics.local_update) =
            (None, None, self.local_update);
    }

    pub(crate) fn set_local_update(&mut self, update: UpdateId) {
        self.local_update = update;
    }

    pub(crate) fn withdrawn(&mut self, reason: WithdrawalReason, now: Stamp) {
        self.pass_time(now);
        self.counted.take_if(|_| reason.as_str() == ENDED);
        self.metrics.withdrawals += u64::from(self.metrics.withdrawn.replace(reason).is_none());
    }

    /// Records the delay of a source message that has reached the local book.
    pub(crate) fn arrived(&mut self, received: Instant, now: Instant) {
        self.delays.saturating_record((now - received).as_nanos() as u64);
        if let Some(counted) = &mut self.lag_counted {
            let from = std::mem::replace(counted, now).max(received + DELAY_ALLOWED);
            if self.metrics.withdrawn.is_none() && self.metrics.depth.now.is_zero() {
                self.metrics.lag_ns += now.saturating_duration_since(from).as_nanos() as u64;
            }
        }
    }

    /// Records that the message was a book update, and compares the books.
    pub(crate) fn updated(&mut self, source: TopLevels, now: Stamp) {
        self.pass_time(now);
        (self.source, self.counted, self.metrics.withdrawn) = (source, Some(now), None);
        self.compare(now);
        let metrics = &mut self.metrics;
        (metrics.source_update, metrics.local_update) = (self.source.update, self.local_update);
        metrics.updates += 1;
        metrics.equal_updates += u64::from(metrics.depth.now.is_zero());
    }

    pub(crate) fn compare(&mut self, now: Stamp) {
        self.pass_time(now);
        if self.metrics.withdrawn.is_some() || self.counted.is_none() {
            return;
        }
        let [bid, ask] = [0, 1].map(|side| {
            let best = self.local[side].keys().next().zip(self.source.sides[side].first());
            // The amount by which the local best price is worse.
            best.map_or(0, |(local, source)| i128::from(*local) - i128::from(source.0))
        });
        let distance = [
            bid.abs().max(ask.abs()),
            (bid + ask).abs(),
            self.depth_difference(0) + self.depth_difference(1),
        ];
        let Fidelity { best_price, spread, depth, .. } = &mut self.metrics;
        for (difference, distance) in
            [best_price, spread, depth].into_iter().zip(distance.map(Amount))
        {
            (difference.now, difference.max) = (distance, difference.max.max(distance));
        }
    }

    /// Returns the quantity by which one side differs, down to the source's last compared level.
    fn depth_difference(&self, side: usize) -> i128 {
        let source = &self.source.sides[side];
        let last = source.last().filter(|_| source.len() == self.source.count);
        let mut distance: i128 = source.iter().map(|level| level.1.0).sum();
        for (at, local) in self.local[side].range(..=last.map_or(u64::MAX, |level| level.0)) {
            let found = source.binary_search_by_key(at, |level| level.0);
            let there = found.map_or(0, |found| source[found].1.0);
            distance += (local.0 - there).abs() - there;
        }
        distance
    }

    fn pass_time(&mut self, now: Stamp) {
        let Some(counted) = self.counted.as_mut().filter(|counted| **counted < now) else { return };
        let passed = now.0 - std::mem::replace(counted, now).0;
        let metrics = &mut self.metrics;
        metrics.watched_ns += passed;
        if metrics.withdrawn.is_some() {
            metrics.withdrawn_ns += passed;
            return;
        }
        for difference in [&mut metrics.best_price, &mut metrics.spread, &mut metrics.depth] {
            difference.lasted_ns += if difference.now.is_zero() { 0 } else { passed };
        }
        metrics.own_ns = metrics.depth.lasted_ns;
    }
}
