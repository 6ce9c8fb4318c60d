//! Finds what no real market of one asset has, or what nobody could have traded in.

use std::ops::RangeInclusive;

use feed::update::{Change, MarketUpdate};
use protocol::{MILLISECOND_NS, MINUTE_NS, Price, Stamp};

use crate::sessions::Sessions;

/// A jump is suspect from this ratio of the higher price to the lower, in tenths. A split of 3 for 2 has 15.
const JUMP_TENTHS_MIN: u128 = 14;
/// A coin whose price is a few ticks makes such jumps all the time.
const JUMP_TICKS_MIN: u64 = 5;
const JUMPS_MAX: usize = 100;
const IDLE_NS_MIN: u64 = 60 * MINUTE_NS - MILLISECOND_NS;
const IDLE_TIMES_MAX: usize = 100_000;

/// An open far from the close before it, or a trade far from that before a gap.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Jump {
    pub time: Stamp,
    pub from: Price,
    pub to: Price,
}

/// Follows the recorded updates of one listing.
#[derive(Debug, Clone, Default)]
pub struct Anomalies {
    pub jumps: Vec<Jump>,
    /// The time since which it has had no data, if it is in a gap.
    pub ended: Option<Stamp>,
    /// The runs of candles without volume. The last one may still grow.
    idle: Vec<RangeInclusive<Stamp>>,
    is_idle: bool,
    has_volume: bool,
    last_price: Option<Price>,
}

impl Anomalies {
    pub fn follow(&mut self, update: &MarketUpdate, tick: Price) {
        if update.is_of_contract() {
            return;
        }
        let follows_gap = self.ended.is_some();
        self.ended = update.is_gap().then_some(update.time);
        let mut may_jump = follows_gap;
        for change in &update.changes {
            match change {
                Change::Candle(candle) => {
                    self.check_jump(update.time, candle.prices[0], tick);
                    self.last_price = Some(candle.prices[3]);
                    self.add_candle(update.time..=candle.until, candle.volume.is_zero());
                }
                Change::Trade { price, .. } => {
                    if std::mem::take(&mut may_jump) {
                        self.check_jump(update.time, *price, tick);
                    }
                    self.last_price = Some(*price);
                }
                _ => {}
            }
        }
    }

    /// The times of an hour or more without volume, unless no candle has any. Of a stock, only the sessions count.
    pub fn without_volume(
        &self,
        sessions: Option<&Sessions>,
    ) -> impl Iterator<Item = &RangeInclusive<Stamp>> {
        let trades_long = move |span: &RangeInclusive<Stamp>| {
            sessions.is_none_or(|sessions| {
                sessions.trading_ns(*span.start(), *span.end()) >= IDLE_NS_MIN
            })
        };
        self.idle.iter().filter(move |span| self.has_volume && is_long(span) && trades_long(span))
    }

    fn check_jump(&mut self, time: Stamp, to: Price, tick: Price) {
        let Some(from) = self.last_price else { return };
        let low = from.min(to).0;
        let high = from.max(to).0;
        let is_far = 10 * u128::from(high) >= JUMP_TENTHS_MIN * u128::from(low)
            && (high - low) / tick.0.max(1) >= JUMP_TICKS_MIN;
        if is_far && self.jumps.len() < JUMPS_MAX {
            self.jumps.push(Jump { time, from, to });
        }
    }

    fn add_candle(&mut self, span: RangeInclusive<Stamp>, is_idle: bool) {
        self.has_volume |= !is_idle;
        let was_idle = std::mem::replace(&mut self.is_idle, is_idle);
        if !is_idle {
            self.idle.pop_if(|last| !is_long(last));
        } else if let Some(last) = self.idle.last_mut().filter(|_| was_idle) {
            *last = *last.start()..=*span.end();
        } else if self.idle.len() < IDLE_TIMES_MAX {
            self.idle.push(span);
        } else {
            self.is_idle = false;
        }
    }
}

fn is_long(span: &RangeInclusive<Stamp>) -> bool {
    span.end().0.saturating_sub(span.start().0) >= IDLE_NS_MIN
}
