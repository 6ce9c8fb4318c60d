//! Helpers for command-line tools: opening input files, writing reports, formatting and escaping for terminals,
//! progress output and signals.

pub mod atomic_file;
pub mod build_profile;
pub mod escaped;
pub mod log_queue;
pub mod open;
pub mod progress;
pub mod progress_line;
pub mod rate;
pub mod report_file;
mod signals;
pub mod text;

pub use signals::Signals;
