//! System tests: read models, mirrors, commands and the server as a process, in one binary.
#![cfg(test)]
// Clippy exempts only functions that are marked as tests, but this entire crate is test code.
#![allow(clippy::unwrap_used, clippy::print_stdout, clippy::print_stderr)]

mod capture;
mod copies;
mod deploy;
mod description;
mod explain;
mod feed_captures;
mod futures_views;
mod history;
mod itch_feed;
mod manual;
mod mirror;
mod nats;
mod ops;
mod order_stream;
mod profit;
mod records_page;
mod report_page;
mod serve;
mod view_thread;
mod views;
