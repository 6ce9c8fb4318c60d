//! A venue and a seeded generator of random order commands for it. They drive the simulator and the benchmarks.

mod market;
mod random;
pub mod venue;

pub use market::{Market, OPEN_MAX, TrackedOrder, Variant};
pub use random::RandomExt;
pub use venue::{Shape, venue_commands};
