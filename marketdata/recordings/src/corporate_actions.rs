//! Finds the dividends and splits that a stock's prices do not include yet, and adjusts the prices for them.
//!
//! A column of dividends or splits does not mean that the prices are raw, so the prices must confirm it.

use feed::update::{Change, MarketUpdate, VOLUME_MAX};
use protocol::{Amount, DAY_NS, Price, Quantity, SCALE, Stamp};

use crate::formats::number::{ONE, divisor};

/// The tick of adjusted prices. With a cent, the early prices of a stock that has split often would lose their moves.
pub(crate) const ADJUSTED_TICK: Price = Price(SCALE / 1_000_000);
/// Raw prices are multiples of this, and computed ones rarely are.
const RAW_TICK: u64 = SCALE / 1_000;
/// Besides its rounding, an adjusted close has errors of up to this part of it, in units of 10^-12.
const NOISE: u128 = ONE / 50_000;
/// A split that changes the price by less than this percentage may hide in the move of a night.
const CLEAR_SPLIT_PERCENT_MIN: u64 = 20;

/// The candles of one symbol and one day in UTC, or one longer candle. Numbers are in units of 10^-8, and 0 if the file
/// has none.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Day {
    /// When its first and its last candle open.
    pub(crate) first: u64,
    pub(crate) last: u64,
    pub(crate) open: u64,
    pub(crate) close: u64,
    pub(crate) adjusted_close: u64,
    pub(crate) dividend: u64,
    pub(crate) split: u64,
    /// By default yfinance adjusts the prices, leaves `Adj Close` out, and keeps `Dividends`.
    pub(crate) is_from_yfinance: bool,
}

/// A dividend, a split or both, which the prices from `time` on lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CorporateAction {
    pub time: Stamp,
    /// For each share.
    pub dividend: Amount,
    /// The number of shares that one share becomes.
    pub split: Option<Quantity>,
    /// Only the adjusted close shows it, so what counts as a dividend may be a split.
    pub is_inferred: bool,
    /// What the holder of one share loses if it is ignored. It is negative for a reverse split.
    pub missing: Amount,
    /// What this action and all later ones multiply the earlier prices and volumes by, in units of 10^-12.
    price_factor: u128,
    volume_factor: u128,
}

impl Day {
    /// Adds candles of the same day. Returns false if they are of another.
    pub(crate) fn absorb(&mut self, other: &Day) -> bool {
        if self.first / DAY_NS != other.first / DAY_NS {
            return false;
        }
        if other.first < self.first {
            self.first = other.first;
            self.open = other.open;
        }
        if other.last > self.last {
            self.last = other.last;
            self.close = other.close;
            self.adjusted_close = other.adjusted_close;
        }
        self.dividend = self.dividend.max(other.dividend);
        self.split = self.split.max(other.split);
        true
    }

    /// The adjusted close over the close.
    fn adjustment(&self) -> Option<u128> {
        Some(ratio(self.adjusted_close, self.close)).filter(|ratio| *ratio > 0)
    }
}

/// Returns the actions in the order of their times.
pub(crate) fn find(mut days: Vec<Day>) -> Vec<CorporateAction> {
    days.retain(|day| day.open > 0 && day.close > 0);
    days.sort_by_key(|day| day.first);
    days.dedup_by(|later, earlier| earlier.absorb(later));
    // A copy of the close says only that the prices do not show a small split.
    let is_copy = days.iter().all(|day| day.adjusted_close == day.close);
    if is_copy {
        days.iter_mut().for_each(|day| day.adjusted_close = 0);
    }
    let has_raw_dividends = has_raw_dividends(&days);
    let rounding = days.iter().fold(0, |all, day| divisor(all, day.adjusted_close.into())) as u64;
    let last_adjustment = days.iter().rev().find_map(Day::adjustment);
    let mut price_factor = ONE;
    let mut volume_factor = ONE;
    let mut actions = Vec::new();
    for (index, [before, day]) in days.array_windows().enumerate().rev() {
        let step = before
            .adjustment()
            .zip(day.adjustment())
            .map(|(before, after)| quotient(before, after));
        let split = raw_split(before, day, if is_copy { Some(ONE) } else { step });
        let shares = split.map_or(ONE, |split| ratio(split, SCALE));
        // What remains of the last close after the dividend.
        let remaining = step.map(|step| times(step, shares));
        let noise = NOISE + 2 * ratio(rounding.min(SCALE / 100), before.adjusted_close);
        let inferred = remaining.filter(|remaining| {
            day.dividend == 0 && split.is_none() && remaining.abs_diff(ONE) > noise
        });
        let dividend = match inferred {
            Some(remaining) => {
                i128::from(before.close) - times(before.close.into(), remaining).cast_signed()
            }
            None if (step.is_some() || has_raw_dividends) && day.dividend < before.close => {
                day.dividend.into()
            }
            None => 0,
        };
        if dividend == 0 && split.is_none() {
            continue;
        }
        price_factor = match before.adjustment().zip(last_adjustment) {
            Some((own, last)) => quotient(own, last),
            None => {
                quotient(times(price_factor, ONE - ratio(dividend as u64, before.close)), shares)
            }
        };
        volume_factor = times(volume_factor, shares);
        let of_split = times(day.open.into(), shares).cast_signed() - i128::from(day.open);
        // It stays in the list with its factors, so that the adjusted prices follow the adjusted close.
        let is_counted = inferred.is_some() && is_late_step(&days[..=index], dividend, noise);
        let dividend = if is_counted { 0 } else { dividend };
        actions.push(CorporateAction {
            time: Stamp(day.first),
            dividend: Amount(dividend),
            split: split.map(Quantity),
            is_inferred: inferred.is_some(),
            missing: Amount(dividend + of_split),
            price_factor,
            volume_factor,
        });
    }
    actions.reverse();
    actions
}

/// Whether a step of the adjusted close after these days, which is worth `inferred`, is the dividend of the last of
/// them. In weekly files of yfinance, it comes one row late.
fn is_late_step(days: &[Day], inferred: i128, noise: u128) -> bool {
    let [.., before, paying] = days else { return false };
    let Some((earlier, own)) = before.adjustment().zip(paying.adjustment()) else { return false };
    // After another dividend, a step in the paying row may be the late one of that.
    let has_own_step = quotient(earlier, own).abs_diff(ONE) > noise && before.dividend == 0;
    let dividend = i128::from(paying.dividend);
    !has_own_step && dividend < 2 * inferred && inferred < 2 * dividend
}

/// The day's split, if the price has changed by about its ratio. `step` is that change by the adjusted close.
fn raw_split(before: &Day, day: &Day, step: Option<u128>) -> Option<u64> {
    if day.split == 0 {
        return None;
    }
    let is_clear = day.split.abs_diff(SCALE) >= SCALE / 100 * CLEAR_SPLIT_PERCENT_MIN;
    let change = step.filter(|_| !is_clear).unwrap_or(ratio(day.open, before.close));
    // Halfway between no change and the split's, this product is 1.
    let product = times(times(change, change), ratio(day.split, SCALE));
    ((product < ONE) == (day.split > SCALE)).then_some(day.split)
}

/// Whether the prices lack the dividends of a column, for days without an adjusted close.
fn has_raw_dividends(days: &[Day]) -> bool {
    let paying = Vec::from_iter(days.array_windows().filter(|[_, day]| day.dividend > 0));
    let on_tick = paying.iter().filter(|[before, _]| before.close.is_multiple_of(RAW_TICK)).count();
    if 2 * on_tick <= paying.len() {
        return false;
    }
    // Adjusted prices may have been rounded. Raw ones fall by about the dividends.
    let beyond_half = paying.iter().map(|[before, day]| {
        2 * (i128::from(before.close) - i128::from(day.open)) - i128::from(day.dividend)
    });
    !paying.iter().any(|[_, day]| day.is_from_yfinance) || beyond_half.sum::<i128>() > 0
}

/// Adjusts the prices and quantities of an update for the actions after it.
pub(crate) fn adjust(update: &mut MarketUpdate, actions: &[CorporateAction], lot: Quantity) {
    let Some(next) = actions.get(actions.partition_point(|action| action.time <= update.time))
    else {
        return;
    };
    let volume = |volume: u128, largest: u128| {
        let lot = u128::from(lot.0.max(1));
        times(volume, next.volume_factor).min(largest) / lot * lot
    };
    for change in &mut update.changes {
        match change {
            Change::Candle(candle) => {
                candle.prices = candle.prices.map(|price| next.adjusted(price));
                for amount in [&mut candle.volume, &mut candle.bought] {
                    amount.0 =
                        volume(amount.0.unsigned_abs(), VOLUME_MAX.0.unsigned_abs()).cast_signed();
                }
            }
            Change::Trade { price, quantity, .. } => {
                *price = next.adjusted(*price);
                quantity.0 = volume(quantity.0.into(), Quantity::MAX.0.into()) as u64;
            }
            _ => {}
        }
    }
}

impl CorporateAction {
    /// A price from just before this action.
    pub(crate) fn adjusted(&self, price: Price) -> Price {
        let tick = u128::from(ADJUSTED_TICK.0);
        let ticks = (times(price.0.into(), self.price_factor) + tick / 2) / tick;
        Price((ticks.clamp(1, u128::from(Price::MAX.0) / tick) * tick) as u64)
    }
}

/// In units of 10^-12, like the results of the next two. It is 0 if `whole` is.
fn ratio(part: u64, whole: u64) -> u128 {
    quotient(part.into(), whole.into())
}

fn quotient(part: u128, whole: u128) -> u128 {
    part.saturating_mul(ONE).checked_div(whole).unwrap_or(0)
}

fn times(number: u128, factor: u128) -> u128 {
    number.saturating_mul(factor).saturating_add(ONE / 2) / ONE
}
