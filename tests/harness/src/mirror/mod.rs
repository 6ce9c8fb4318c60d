//! An engine with a mirror, and its comparison with a naive model.

pub mod comparison;
pub mod exchange;
mod model;
