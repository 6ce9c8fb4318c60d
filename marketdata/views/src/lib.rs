//! The read models of the market-data publisher: depth, trades, candles and tickers; the books of other
//! venues ([`Feeds`]); and the imbalance and the consolidated book, which are derived from books.
//!
//! [`Market`] follows the event log: [`Market::apply`] takes one event with the stamp of its command. Views
//! copy ids and quantities from events instead of computing them. There is no I/O, clock or formatting here;
//! the caller supplies the time and formats the output. Prices and amounts are in units of 10^-8, and stamps
//! in nanoseconds. [`History`] limits the size of every ring.
#![deny(clippy::float_arithmetic)]

#[macro_use]
extern crate protocol;

mod auction;
mod bar;
mod candles;
mod consolidated;
mod contract;
mod depth;
mod earlier;
mod feed;
mod feed_updates;
mod generated_bars;
mod history;
mod hours;
mod interval;
mod market;
pub mod mirror;
mod missing_candles;
pub mod names;
mod obi;
mod older;
pub mod orders;
mod past;
mod pauses;
mod periods;
mod price_levels;
mod recent;
mod reference;
mod signal_history;
mod signals;
mod snapshot;
pub mod steering;
mod stops;
mod summaries;
mod synthetic;
mod ticker;
mod trades;

#[cfg(test)]
mod tests;

pub use auction::Auction;
pub use bar::{Bar, Candle};
pub use candles::Candles;
pub use consolidated::{
    CONSOLIDATED_SCALE, Consolidated, ConsolidatedLevel, LADDERS_MAX, Ladder, Levels,
};
pub use contract::{
    Contract, ContractPast, FUNDINGS_MAX, Funding, PositionsSample, PriceCandles, PriceSeries,
};
pub use depth::{Depth, DepthDiff, Level};
pub use feed::{
    FEED_LEVELS_MAX, FEED_SOURCES_MAX, FeedBook, FeedSource, FeedTotals, Feeds, venue_name,
};
pub use feed_updates::{FeedCursor, FeedUpdate, NO_FEED_WRITER, UpdateDetails};
pub use interval::Interval;
pub use market::{Instrument, Market};
pub use missing_candles::{CandleState, MissingCandles, WantedCandles};
pub use obi::{Imbalance, OBI_LEVELS, RATIO_DECIMALS, Ratio};
pub use older::CandlePage;
pub use past::{Past, PastBuilder, PastLimits};
pub use price_levels::{PriceLevels, crosses, rank};
pub use protocol::saved::LoadError;
pub use reference::{Bucket, Reference};
pub use signal_history::{SignalHistory, SignalSample};
pub use signals::{BestLevels, LevelBook, ObiDepth, ObiDepths, Signals};
pub use snapshot::FrozenMarket;
pub use ticker::{AveragePrice, DetachedTicker, Ticker, WINDOW_MAX_NS};
pub use trades::{AggregateTrade, TradeRow, Trades};

/// The amount of history that is kept per instrument. 0 counts as 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct History {
    pub trades: usize,
    pub aggregate_trades: usize,
    /// Per interval, counting only periods with trades. At least as many minutes and hours are kept as a
    /// seven-day ticker needs.
    pub candles: usize,
}

impl History {
    /// For a reader that never lists trades. It still keeps those of one summary, which its candles are completed from.
    pub fn without_trade_lists(self) -> History {
        History { trades: trades::SUMMARY_TRADES_MAX, aggregate_trades: 1, ..self }
    }
}

impl Default for History {
    fn default() -> History {
        History { trades: 10_000, aggregate_trades: 10_000, candles: 1_500 }
    }
}
