//! The lists of recent trades in both venues' REST APIs. A row has the fields of the stream's message.

use serde_json::Value;

use crate::market::Market;
use crate::{binance, bitget};

/// A list has the trades of this many steps.
const STEPS_MAX: u64 = 200;

/// The oldest comes first.
pub(crate) fn of_binance(market: &Market, last_step: u64, limit: usize) -> Value {
    let row = |step| Some(binance::trade(market, step, market.trade(step)?)["data"].take());
    let mut rows = Vec::from_iter(steps(last_step).filter_map(row).take(limit));
    rows.reverse();
    rows.into()
}

/// The newest comes first.
pub(crate) fn of_bitget(market: &Market, last_step: u64, limit: usize) -> Value {
    let row = |step| Some(bitget::trade(market, step, market.trade(step)?)["data"][0].take());
    bitget::response(&steps(last_step).filter_map(row).take(limit).collect())
}

fn steps(last_step: u64) -> impl Iterator<Item = u64> {
    (last_step.saturating_sub(STEPS_MAX) + 1..=last_step).rev()
}
