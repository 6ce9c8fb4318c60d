//! Two generated venues, one with Binance's market data API and one with Bitget's (docs/reference/feed.md).
//!
//! Their books are a pure function of the symbol and the time. So every process serves the same ones, and a check can
//! compute what a mirror should have had. Only beside the demo do they follow its prices, and a
//! test can steer them (`marketdata::steering`).

mod binance;
mod bitget;
mod followed;
mod market;
mod recent_trades;
mod recording;
mod server;

#[cfg(test)]
mod tests;

pub use followed::FollowedPrices;
pub use market::{Api, Market, ORIGIN, STEP_NS, Trade};
pub use marketdata::steering::Book;
pub use recording::{Recorded, recorded};
pub use server::{MockVenue, ServerOptions};
