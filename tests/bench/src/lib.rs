//! Benchmarks of the engine alone and of the full pipeline: workloads, throughput and percentiles.  They
//! assert that the work was done correctly: trades, volumes and hashes. They assert no speed, because it
//! depends on the machine and on its other load. The one exception is the downtime budget of a failover.

pub mod backtest_bench;
pub mod book;
pub mod builds;
pub mod cluster_bench;
pub mod contest;
pub mod day;
pub mod engine_bench;
mod failover;
pub mod futures_bench;
pub mod instructions;
pub mod latency;
pub mod machine;
pub mod measurements;
pub mod order;
mod path;
pub mod peak;
mod pipeline;
pub mod reads;
pub mod restart_bench;
mod sandbox;
mod server;
pub mod tape;
pub mod wires;
pub mod workload;

/// A result whose error is a message for the user.
pub type Result<T, E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;
