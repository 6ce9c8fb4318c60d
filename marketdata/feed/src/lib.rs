//! The feed adapter: keeps exact copies of the order books of other venues, Binance and Bitget.
//!
//! The core does no I/O: it takes bytes and time, and emits book changes and requests ([`adapter`]). Prices
//! and quantities never use floating point.
#![deny(clippy::float_arithmetic)]

pub mod adapter;
pub mod binance;
pub mod bitget;
pub mod book;
pub mod budget;
mod candle_download;
pub mod candles;
pub mod decimal;
pub mod description;
mod freshness;
mod idle;
mod ladder;
pub mod log;
mod message;
pub mod multiplier;
pub mod normalizer;
mod reserve;
mod scan;
pub mod session;
pub mod shell;
mod source;
pub mod time;
pub mod update;
pub mod url;
mod venue;
mod window;
