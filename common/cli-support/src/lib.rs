//! Helpers for command-line tools: opening input files, replacing files, progress output and signals.

pub mod atomic_file;
pub mod open;
pub mod progress;
mod signals;

pub use signals::Signals;
