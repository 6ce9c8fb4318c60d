//! Black-box tests of `outcry serve`, which runs in its own process and is reached only over sockets.
//!
//! Each test starts its server on a free port in its own folder, so tests and entire suites can run in
//! parallel. The processes of a test end with it ([`harness::child`]).

mod admin;
mod advice;
mod backtest;
mod behind;
mod bnb;
mod bot_quirks;
mod checkpoints;
mod cluster;
mod cluster_faults;
mod consistent_queries;
mod controls;
mod decisions;
mod demo;
mod demo_account;
mod demo_history;
mod depth;
mod durability;
mod events;
mod feed_live;
mod feeds;
mod fix_binance;
mod fix_client;
mod fix_clients;
mod fix_order_fields;
mod fix_standard;
mod follow;
mod futures_admin;
mod futures_api;
#[cfg(debug_assertions)]
mod futures_streams;
mod generated_market;
mod generated_reads;
mod halted;
mod history;
mod history_files;
mod idempotency;
mod injected;
mod killed;
mod latency;
mod limits;
mod liquidations;
mod listen_keys;
mod listings;
mod lists;
mod load;
mod log_time;
mod logging;
mod low_latency;
mod markets;
mod metrics;
mod modes;
mod moving_clients;
mod neighbours;
mod nodes;
mod operations;
mod order_stream;
mod ordering;
mod orders;
mod own_cluster;
mod performance;
mod pinning;
mod price_moves;
mod processes;
mod raw;
mod readiness;
mod released;
mod report;
mod request_log;
mod requests;
mod responses;
mod sbe_responses;
mod sessions;
mod short_sale_apis;
mod short_sale_settings;
mod shutdown;
mod sockets;
mod staleness;
mod standby;
mod stock_edits;
mod tls;
mod top;
mod trading_hours;
mod under_load;
mod users;
mod web_ui;
mod websocket_bot;

use harness::{api, http, socket};

mod child {
    pub(super) use harness::child::*;
    pub(super) const PROGRAM: &str = env!("CARGO_BIN_EXE_outcry");
}
