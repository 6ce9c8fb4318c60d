//! Black-box tests of `outcry serve`, which runs in its own process and is reached only over sockets.
//!
//! Each test starts its server on a free port in its own folder, so tests and entire suites can run in
//! parallel. However a test ends, its processes end with it ([`child`]).

mod admin;
mod api;
mod backtest;
mod behind;
mod bnb;
mod bot_quirks;
mod checkpoints;
mod child;
mod cluster;
mod cluster_faults;
mod controls;
mod decisions;
mod demo;
mod demo_history;
mod depth;
mod events;
mod fanout;
mod feed_live;
mod feeds;
mod fix_binance;
mod futures_admin;
mod futures_api;
#[cfg(debug_assertions)]
mod futures_streams;
mod halted;
mod history;
mod http;
mod idempotency;
mod injected;
mod itch_feed;
mod killed;
mod latency;
mod limits;
mod liquidations;
mod listen_keys;
mod listings;
mod lists;
mod log_time;
mod manual;
mod markets;
mod metrics;
mod neighbours;
mod order_stream;
mod orders;
mod performance;
mod processes;
mod readiness;
mod released;
mod report;
mod requests;
mod responses;
mod sbe_responses;
mod sessions;
mod shutdown;
mod socket;
mod sockets;
mod tls;
mod top;
mod under_load;
mod users;
mod web_ui;
