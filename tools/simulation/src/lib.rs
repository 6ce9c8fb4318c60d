//! Random markets: commands from a seed, as many gateways would send them, for the simulator and for
//! the tests that hold the engine against its model.

mod log;
mod market;
mod random;
mod simulate;
mod venue;

pub use log::{RandomLog, slots};
pub use market::Market;
pub use simulate::{Answer, Answers, Lockstep, Planner, Simulation, Summary, run};
pub use venue::{Shape, venue_commands};
