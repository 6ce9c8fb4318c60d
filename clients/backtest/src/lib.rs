//! The parts of `outcry backtest` that need no exchange: the bot's clock, the watch on its requests, the
//! progress bar, and the result as text, JSON and HTML (docs/reference/backtest.md).

pub mod faketime;
mod html;
mod json;
mod outcome;
pub mod progress;
pub mod requests;
mod revaluation;
#[cfg(test)]
mod tests;

pub use html::html;
pub use json::write_json;
pub use outcome::{DataKind, Mode, Outcome, Problem, span_text};
pub use revaluation::Revaluation;
