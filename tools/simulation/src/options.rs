//! The parameters of a simulation.

use anyhow::Result;
use node::venue::VenueState;
use protocol::Command;
use random_market::Shape;

/// What to simulate.
pub struct Simulation {
    pub seed: u64,
    /// The log's sequence at which it ends.
    pub commands: u64,
    pub producers: u8,
    pub shape: Shape,
    /// Commands a second over all producers; 0 is no bound.
    pub rate: u64,
    pub ring_bytes: usize,
    /// What a configuration adds to the venue.
    pub plan: Option<Planner>,
}

/// The commands that bring a state to a configuration.
pub type Planner = Box<dyn Fn(&VenueState) -> Result<Vec<Command>> + Send + Sync>;
