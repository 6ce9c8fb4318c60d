//! Tests of the engine's rules: the engine against a naive model, and the golden stories. They need no disk,
//! thread or socket. The system tests use the model and the story runner too.
#![allow(clippy::unwrap_used, reason = "everything here is test code")]

#[cfg(test)]
mod document;
#[cfg(test)]
mod epochs;
#[cfg(test)]
mod fix;
#[cfg(test)]
mod futures;
pub mod golden;
mod model;
#[cfg(test)]
mod model_equals_engine;
mod pair;
#[cfg(test)]
mod simulated_market;

pub use model::Model;
