//! What a command and people say to each other: the files that they name, and how far long work is.

pub mod open;
pub mod progress;
mod signals;

pub use signals::Signals;
