//! The parts of market data responses that spot and futures have in common.

mod candles;
mod fields;
mod time_range;
mod trades;

pub use binance_streams::payload::levels;
pub use candles::{candles_in_slices, candles_of, interval};
pub use fields::{PriceClock, best, change, price_time, prices, rate_limit, volumes};
pub use time_range::{from, until};
pub use trades::{aggregates_of, trades_of};
