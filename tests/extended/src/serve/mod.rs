//! Black-box tests of `outcry serve`, in modules that are named like those of the target `system`.

mod backtest;
mod behind;
mod fanout;
mod history_files;
mod itch_feed;
mod low_latency;
mod manual;
mod metrics;
mod modes;
mod nodes;
mod report;
mod standby;
mod stock_candles;
mod stock_edits;
mod transfer_memory;
