//! `outcry simulate`: runs a random market through a real node.

mod simulate;

pub use simulate::{Answer, Answers, Lockstep, Planner, Simulation, Summary, run};
