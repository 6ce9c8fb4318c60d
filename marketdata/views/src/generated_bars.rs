//! Bars that are computed from a price path, and their cache (docs/internals/decisions/generated-market.md).

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};

use generator::{GeneratedCandle, PricePath};
use protocol::calendar::TradingCalendar;
use protocol::{Amount, Price, SCALE, Stamp, TradeId};
use rustc_hash::FxHashMap;

use crate::bar::Bar;
use crate::hours::Hours;

/// The bars in each of the cache's two generations. Both together take up to 88 MB.
const GENERATION_BARS_MAX: usize = if cfg!(test) { 16 } else { 200_000 };

/// All instruments share it, so that it has one limit.
static CACHE: LazyLock<Mutex<Cache>> = LazyLock::new(Mutex::default);
static NEXT_ID: AtomicU64 = AtomicU64::new(0);

/// A price path within trading hours. **Invariants:** those with the same id are equal, so no cached bar is outdated.
#[derive(Debug, Clone, Eq)]
pub(crate) struct GeneratedBars {
    id: u64,
    path: PricePath,
    hours: Hours,
}

impl PartialEq for GeneratedBars {
    fn eq(&self, other: &Self) -> bool {
        self.path == other.path && self.hours == other.hours
    }
}

impl GeneratedBars {
    pub(crate) fn new(path: PricePath, calendar: Option<&Arc<TradingCalendar>>) -> GeneratedBars {
        let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
        GeneratedBars { id, path, hours: Hours::of(path.model(), calendar) }
    }

    pub(crate) fn path(&self) -> &PricePath {
        &self.path
    }

    pub(crate) fn hours(&self) -> &Hours {
        &self.hours
    }

    /// `None` if the market was closed all that time.
    pub(crate) fn bar(&self, from: Stamp, until: Stamp) -> Option<Bar> {
        if from >= until {
            return None;
        }
        self.cached(from..until, || {
            let sessions = self.hours.sessions(from, until);
            Bar::merged(sessions.map(|session| session_bar(&self.path, session)))
        })
    }

    /// While the market is closed, it is the price of the close.
    pub(crate) fn price(&self, time: Stamp) -> Price {
        let generate = || Bar::without_trades(time, self.path.price(self.hours.last_open(time)));
        // No other bar has an empty span.
        self.cached(time..time, || Some(generate())).map_or(Price::ZERO, |bar| bar.close)
    }

    fn cached(&self, span: Range<Stamp>, generate: impl FnOnce() -> Option<Bar>) -> Option<Bar> {
        let key = (self.id, span);
        if let Some(bar) = cache().get(&key) {
            return bar;
        }
        let bar = generate();
        cache().insert(key, bar);
        bar
    }
}

type Key = (u64, Range<Stamp>);

/// When `recent` is full it replaces `older`, so the bars that were not read in that time are dropped.
#[derive(Default)]
struct Cache {
    recent: Generation,
    older: Generation,
}

/// Bars in the order in which they were added. Clients poll the same candles again and again, so the bar that they
/// need next usually follows the last one. Finding it there saves a cache miss in the map and another in the list.
#[derive(Default)]
struct Generation {
    bars: Vec<(Key, Option<Bar>)>,
    indexes: FxHashMap<Key, usize>,
    after_last_read: usize,
}

impl Generation {
    fn get(&mut self, key: &Key) -> Option<Option<Bar>> {
        let index = match self.bars.get(self.after_last_read) {
            Some((next, _)) if next == key => self.after_last_read,
            _ => *self.indexes.get(key)?,
        };
        self.after_last_read = index + 1;
        Some(self.bars[index].1)
    }

    fn push(&mut self, key: Key, bar: Option<Bar>) {
        self.indexes.insert(key.clone(), self.bars.len());
        self.bars.push((key, bar));
    }

    fn clear(&mut self) {
        self.bars.clear();
        self.indexes.clear();
    }
}

fn cache() -> MutexGuard<'static, Cache> {
    CACHE.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Cache {
    fn get(&mut self, key: &Key) -> Option<Option<Bar>> {
        if let Some(bar) = self.recent.get(key) {
            return Some(bar);
        }
        let bar = self.older.get(key)?;
        self.insert(key.clone(), bar);
        Some(bar)
    }

    fn insert(&mut self, key: Key, bar: Option<Bar>) {
        if self.recent.bars.len() >= GENERATION_BARS_MAX {
            std::mem::swap(&mut self.recent, &mut self.older);
            self.recent.clear();
        }
        self.recent.push(key, bar);
    }
}

fn session_bar(path: &PricePath, session: Range<Stamp>) -> Bar {
    let candle = path.candle(session.start, session.end);
    let volume = candle.bought + candle.sold;
    Bar {
        open_stamp: session.start,
        open: candle.open,
        high: candle.high,
        low: candle.low,
        close: candle.close,
        volume,
        quote: value(&candle, volume),
        taker_buy_volume: candle.bought,
        taker_buy_quote: value(&candle, candle.bought),
        trades: candle.trades,
        first_trade: TradeId::NONE,
        last_trade: TradeId::NONE,
    }
}

/// The value of a volume at the mean of the candle's four prices. The exact one would take every second of it.
fn value(candle: &GeneratedCandle, volume: Amount) -> Amount {
    let prices = [candle.open, candle.high, candle.low, candle.close];
    let sum: i128 = prices.iter().map(|price| i128::from(price.0)).sum();
    Amount(volume.0.saturating_mul(sum) / (4 * i128::from(SCALE)))
}
