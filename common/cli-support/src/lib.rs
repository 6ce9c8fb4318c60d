//! Helpers for command-line tools: opening input files, replacing files, escaping for terminals, progress output and signals.

pub mod atomic_file;
pub mod escape;
pub mod open;
pub mod progress;
pub mod progress_line;
pub mod rate;
mod signals;

pub use signals::Signals;
