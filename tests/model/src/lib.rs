//! A naive model of the engine's rules, and the means to compare the engine with it. The tests are in
//! `tests/rules`, so that this code is compiled only once.
#![allow(clippy::unwrap_used, reason = "everything here is test code")]

pub mod golden;
mod model;
mod pair;

pub use model::{Model, limits};
pub use pair::{Difference, Pair};
