//! Seeded generators of random commands, interleaved as if several gateways had sent them. They drive the
//! simulator, the benchmarks, and the tests that compare the engine with its reference model.

mod futures;
mod log;
mod market;
mod random;
mod spoil_futures;
mod venue;

pub use log::{RandomLog, slots};
pub use market::Market;
pub use venue::{Shape, venue_commands};
