//! A node and its guests as processes of their own.

mod co_located;
mod gateways;
mod killed;
mod shared_files;

/// The symbol that no bot trades.
const SYMBOL: &str = "LTCUSDT";
