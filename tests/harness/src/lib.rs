//! The helpers that the test targets `system` and `extended` of the package `outcry` share. It has no tests.
#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "everything here is test code")]
#![allow(
    clippy::new_without_default,
    clippy::should_implement_trait,
    reason = "items are public only because two test targets use them"
)]

pub mod api;
pub mod backtest;
pub mod checked_book;
pub mod child;
pub mod cluster;
pub mod drills;
pub mod history_model;
pub mod http;
pub mod itch_audit;
pub mod long_history;
pub mod metrics;
pub mod mirror;
pub mod modes;
pub mod order_stream;
pub mod pages;
pub mod recorded_market;
pub mod report;
pub mod retention;
pub mod sites;
pub mod socket;
pub mod stocks;
pub mod tables;
pub mod threads;
pub mod written_log;
