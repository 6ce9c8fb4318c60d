//! Seeded random logs with every kind of command, interleaved as if several gateways had sent them. They drive
//! the fuzzers, and the tests that compare the engine and the read models with their references.

mod futures;
mod log;
mod market;
mod spoil_futures;
mod venue;

pub use log::{RandomLog, slots};
pub use random_market::Shape;
