//! The profit with every fill that depended on the path inside a candle valued at that candle's close.

use std::ops::RangeInclusive;

use feed::update::Candle;
use pnl::text::signed;
use pnl::{FillRow, Summary, mul_div};
use protocol::{Amount, Price, Side, Stamp};

/// A change is large if it is above one part in this many of the profit from trading, and of the turnover.
const PROFIT_PARTS: i128 = 5;
const TURNOVER_PARTS: i128 = 10_000;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Revaluation {
    /// The number of fills that depended on generated prices.
    pub(crate) fills: u64,
    change: Amount,
}

impl Revaluation {
    /// Adds a fill up to the end of a candle, which has generated prices during these times.
    pub fn add(&mut self, fill: &FillRow, generated: &RangeInclusive<Stamp>, candle: &Candle) {
        let [_, high, low, close] = candle.prices;
        // The recorded high and low decide about an order from before, unless the candle has reached another one too.
        let is_reached = |(price, open_until): (Price, Stamp)| {
            open_until >= *generated.start() && (low..=high).contains(&price)
        };
        let is_decided = fill.wait.is_some_and(|wait| {
            wait.since < *generated.start() && !wait.others.into_iter().flatten().any(is_reached)
        });
        if is_decided || !generated.contains(&fill.time) {
            return;
        }
        let (price, close) = (i128::from(fill.price.0), i128::from(close.0));
        let better = if fill.side == Side::Buy { price - close } else { close - price };
        // The spread and the slippage would have been paid at the close too.
        let change = Amount(mul_div(fill.value.0, better, price)) - fill.slippage;
        self.fills += u64::from(!change.is_zero());
        self.change += change;
    }

    pub(crate) fn plus(self, other: Revaluation) -> Revaluation {
        Revaluation { fills: self.fills + other.fills, change: self.change + other.change }
    }

    pub(crate) fn profit(&self, summary: &Summary) -> Amount {
        summary.profit + self.change
    }

    /// A warning, if the two profits differ much.
    pub(crate) fn warning(&self, summary: &Summary) -> Option<String> {
        let limit = (summary.trading_profit().0.abs() / PROFIT_PARTS)
            .max(summary.turnover.0 / TURNOVER_PARTS);
        let [profit, revalued] =
            [summary.profit, self.profit(summary)].map(|it| signed(summary.money(it)));
        (self.change.0.abs() > limit).then(|| {
            format!(
                "This result depends on prices that were generated inside candles. The profit is {profit} {}, \
                 but {revalued} at the next recorded prices. Use finer data: shorter candles, or trades.",
                summary.quote
            )
        })
    }
}
