//! The generator of all prices that come from no other market (docs/concepts/generated-market.md).
//!
//! A [`PricePath`] is a pure function of a [`PriceModel`](protocol::price_model::PriceModel) and a time, and any
//! part of it is computed without the rest. It uses only arithmetic that gives the same bits on every machine.
//!
//! The log stores only the models. A change to `assets`, `session` or `walk` changes the past candles of existing data folders.

mod assets;
mod listing;
mod path;
mod playing;
mod session;
mod walk;

#[cfg(test)]
mod strategy_tests;
#[cfg(test)]
mod tests;

pub use assets::is_dollar;
pub use listing::{Listing, amounts_worth, volume_per_second};
pub use path::{GeneratedCandle, PricePath, RECORDED_ORIGIN, RECORDED_SERIES, scaled};
pub use session::Session;
