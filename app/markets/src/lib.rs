//! Sets up the markets of an exchange: the demo's symbols, generated prices (docs/concepts/generated-market.md), the
//! instruments of mirrors, and the download and replay of recordings.

pub mod contracts;
pub mod demo;
pub mod demo_account;
pub mod demo_stocks;
pub mod fetch;
pub mod generated_recording;
pub mod instruments;
pub mod price_models;
mod progress_bar;
pub mod recorded_stocks;
pub mod replay;
pub mod schedule;
pub mod time;
pub mod trading_hours;
