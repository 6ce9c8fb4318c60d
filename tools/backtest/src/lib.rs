//! The parts of `outcry backtest` that do not start an exchange: the pace of a run, the clocks of the bot and of the
//! market, the watch on both, and the result as text, JSON, HTML and JUnit (docs/reference/backtest.md).

pub mod clock;
pub mod comparison;
mod connection_ages;
mod expiries;
pub mod faketime;
mod html;
mod json;
mod outcome;
pub mod plan;
pub mod progress;
mod report;
pub mod requests;
mod revaluation;
pub mod review;
pub mod skip_idle;
#[cfg(test)]
mod tests;
pub mod watch;

pub use expiries::Expiries;
pub use outcome::{DataKind, Mode, Outcome, Problem, problem_warning, span_text};
pub use report::Report;
pub use revaluation::Revaluation;
