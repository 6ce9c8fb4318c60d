//! Replays the recorded order flow of real exchanges through the real engine, and recorded [`feeds`] through
//! the code that maintains live books, and checks the results.
//!
//! Orders are submitted as commands, and only the engine's events are compared with the recording.
//! docs/internals/captures.md lists the checks and the known exceptions. This module knows no rule of the engine, and
//! writes nothing but the report. [`updates`] converts the same recordings to market updates.

mod bitstamp;
mod cme;
pub mod feeds;
mod flow;
pub(crate) mod listing;
mod lobster;
mod report;
mod tap;
pub mod updates;
mod venue;

pub use bitstamp::bitstamp;
pub use cme::cme_mbo;
pub use lobster::lobster;
