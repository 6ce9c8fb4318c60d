//! System tests: nodes, data folders and the server as a process, in one binary.
#![cfg(test)]
// Clippy exempts only functions that are marked as tests, but this entire crate is test code.
#![allow(clippy::unwrap_used, clippy::print_stdout, clippy::print_stderr)]

mod background_snapshots;
mod capture;
mod cascade;
mod copies;
mod crash;
mod deploy;
mod description;
mod determinism;
mod explain;
mod faults;
mod feed_captures;
mod format;
mod futures_views;
mod history;
mod hung_disk;
mod inline_execution;
mod itch_feed;
mod manual;
mod mirror;
mod nats;
mod ops;
mod order_stream;
mod power;
mod profit;
mod records_page;
mod report_page;
mod retention;
mod serve;
mod story;
mod support;
mod view_thread;
mod views;
