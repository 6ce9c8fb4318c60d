//! System tests: read models, mirrors, commands and the server as a process, in one binary.
//!
//! They pass in a plain container, and skip nothing. A test that needs more belongs in `tests/extended`.
#![cfg(test)]
// Clippy exempts only functions that are marked as tests, but this entire crate is test code.
#![allow(clippy::unwrap_used, clippy::print_stdout, clippy::print_stderr)]

mod capture_updates;
mod copies;
mod deploy;
mod description;
mod explain;
mod futures_views;
mod history;
mod itch_feed;
mod manual;
mod mirror;
mod ops;
mod order_stream;
mod profit;
mod records_page;
mod report_page;
mod serve;
mod view_thread;
mod views;
