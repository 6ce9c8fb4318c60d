//! Scales a stock's earlier prices and volumes, so that its dividends and splits change nobody's wealth.

use feed::update::{Candle, Change, MarketUpdate, VOLUME_MAX};
use protocol::{DAY_NS, Price, Quantity, SCALE, Stamp};

use crate::formats::number::ONE;

/// The tick of adjusted prices. With a cent, the early prices of a stock that has split often would lose their moves.
pub(crate) const ADJUSTED_TICK: Price = Price(SCALE / 1_000_000);

/// What the user has said about dividends and splits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Adjust {
    /// The header of each file says whether it lacks them.
    #[default]
    ByHeader,
    /// Likewise, but a file whose prices jump by a split that it names is raw.
    AlsoByJumps,
    Never,
}

/// What the prices and the volumes before a time are multiplied by, in units of 10^-12.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Step {
    pub(crate) time: u64,
    pub(crate) price: u128,
    pub(crate) shares: u128,
}

impl Step {
    const NONE: Step = Step { time: u64::MAX, price: ONE, shares: ONE };

    pub(crate) fn of_split(time: u64, shares: u128) -> Step {
        Step { time, price: quotient(ONE, shares), shares }
    }

    fn adjusted(&self, price: Price) -> Price {
        let tick = u128::from(ADJUSTED_TICK.0);
        let ticks = (times(price.0.into(), self.price) + tick / 2) / tick;
        Price((ticks.clamp(1, u128::from(Price::MAX.0) / tick) * tick) as u64)
    }
}

/// The steps of one listing in the order of their times. Each includes the later ones.
#[derive(Debug, Default)]
pub(crate) struct Adjustment(Vec<Step>);

impl Adjustment {
    pub(crate) fn new(mut steps: Vec<Step>) -> Adjustment {
        steps.sort_by_key(|step| step.time);
        let mut later = Step::NONE;
        for step in steps.iter_mut().rev() {
            step.price = times(step.price, later.price);
            step.shares = times(step.shares, later.shares);
            later = *step;
        }
        Adjustment(steps)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// A price from before all steps.
    pub(crate) fn first_price(&self, price: Price) -> Price {
        self.after(0).adjusted(price)
    }

    pub(crate) fn apply(&self, update: &mut MarketUpdate, lot: Quantity) {
        if self.is_empty() {
            return;
        }
        let step = self.after(update.time.0);
        let volume = |volume: u128, largest: u128| {
            let lot = u128::from(lot.0.max(1));
            times(volume, step.shares).min(largest) / lot * lot
        };
        for change in &mut update.changes {
            match change {
                Change::Candle(candle) => {
                    candle.prices = self.prices(update.time, candle);
                    for amount in [&mut candle.volume, &mut candle.bought] {
                        amount.0 = volume(amount.0.unsigned_abs(), VOLUME_MAX.0.unsigned_abs())
                            .cast_signed();
                    }
                }
                Change::Trade { price, quantity, .. } => {
                    *price = step.adjusted(*price);
                    quantity.0 = volume(quantity.0.into(), Quantity::MAX.0.into()) as u64;
                }
                _ => {}
            }
        }
    }

    /// A week or a month with a split has prices from before and after it. Each is of the kind that brings it nearer
    /// to the close.
    fn prices(&self, time: Stamp, candle: &Candle) -> [Price; 4] {
        let after = self.after(time.0);
        let before = self.after(time.0.saturating_sub(1));
        let is_long = candle.until.0.saturating_sub(time.0) > 2 * DAY_NS;
        if !is_long || !is_large(quotient(before.price, after.price)) {
            return candle.prices.map(|price| after.adjusted(price));
        }
        let close = after.adjusted(candle.prices[3]);
        let distance = |price: &Price| ratio(price.0.max(close.0), price.0.min(close.0));
        let [open, high, low, _] = candle.prices.map(|price| {
            std::cmp::min_by_key(after.adjusted(price), before.adjusted(price), distance)
        });
        [open, open.max(high).max(low).max(close), open.min(high).min(low).min(close), close]
    }

    fn after(&self, time: u64) -> &Step {
        self.0.get(self.0.partition_point(|step| step.time <= time)).unwrap_or(&Step::NONE)
    }
}

/// Whether a factor is at least that of a split of 6 for 5, or of 5 for 6. A smaller one may be the move of a day.
pub(crate) fn is_large(factor: u128) -> bool {
    factor.max(ONE) / 6 >= factor.min(ONE) / 5
}

/// In units of 10^-12, like the results of the next two. It is 0 if `whole` is.
pub(crate) fn ratio(part: u64, whole: u64) -> u128 {
    quotient(part.into(), whole.into())
}

pub(crate) fn quotient(part: u128, whole: u128) -> u128 {
    part.saturating_mul(ONE).checked_div(whole).unwrap_or(0)
}

pub(crate) fn times(number: u128, factor: u128) -> u128 {
    number.saturating_mul(factor).saturating_add(ONE / 2) / ONE
}
