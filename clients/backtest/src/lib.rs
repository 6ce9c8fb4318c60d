//! The parts of `outcry backtest` that do not start an exchange: the pace of a run, the clocks of the bot and of the
//! market, the watch on both, and the result as text, JSON and HTML (docs/reference/backtest.md).

pub mod clock;
pub mod comparison;
mod connection_ages;
pub mod faketime;
mod html;
mod json;
mod outcome;
pub mod plan;
pub mod progress;
pub mod requests;
mod revaluation;
pub mod review;
pub mod sample;
pub mod skip_idle;
#[cfg(test)]
mod tests;
pub mod watch;

pub use html::html;
pub use json::write_json;
pub use outcome::{DataKind, Mode, Outcome, Problem, span_text};
pub use revaluation::Revaluation;
