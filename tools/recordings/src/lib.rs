//! Recorded markets: reads many file formats as one time-ordered sequence of
//! [market updates](feed::update::MarketUpdate).
//!
//! `files` detects the format of each file. `formats` reads the rows of public archives, and `archives`
//! converts them to updates. `captured` and `compact` read captures and our own format. `merge` merges all
//! three, after `path` has converted candles to trades. `contracts` adds the mark prices and funding rates of
//! futures. No file of prices is ever loaded into memory as a whole.
//!
//! `messages` reads recorded feeds, and `captures` replays those and recorded orders. Both use `lines`.
#![deny(clippy::float_arithmetic)]

mod adjustment;
mod anomalies;
mod archives;
mod book;
mod candle_dates;
mod captured;
pub mod captures;
mod caveats;
mod cells;
mod compact;
mod contracts;
mod convert;
mod corporate_actions;
mod databento;
mod date;
mod end_dated;
mod files;
mod filters;
mod formats;
mod gaps;
mod generated;
mod guard;
mod in_sessions;
mod info;
mod input;
mod interval;
mod known_depth;
mod lines;
mod merge;
pub mod messages;
mod old_conversions;
mod part;
mod path;
mod recording;
pub mod sample;
mod session_fit;
mod sessions;
mod symbol;
mod ticks;
mod time;
mod trading_days;

pub use adjustment::Adjust;
pub use anomalies::{Anomalies, Jump};
pub use candle_dates::DatedBy;
pub use captures::listing::split_symbol;
pub use contracts::uncovered;
pub use convert::{convert, write_compact};
pub use date::{DateOrder, Zone};
pub use formats::statement::TableStatement;
pub use generated::GeneratedPrices;
pub use info::{Reopen, info};
pub use interval::Interval;
pub use known_depth::known_prices;
pub use merge::MergedUpdates;
pub use old_conversions::check_dividends;
pub use path::STEPS;
pub use recording::Recording;
pub use session_fit::SessionFit;
pub use sessions::Sessions;
pub use symbol::Options;
pub use ticks::tick_warnings;
pub use trading_days::{TradingDays, local_time};
