//! The story format: commands and events as human-readable lines, and a parser for the commands. Writer and
//! parser share one grammar, which [`read`] documents.
//!
//! `outcry replay` and `explain` print it, and the golden stories of the tests are written in it.
//! A [`StoryRecorder`] writes a log as a story that can be replayed command by command.

mod outcome;
mod read;
mod slots;
mod step;
mod words;
mod write;

pub use outcome::Outcome;
pub use read::StoryParser;
pub use slots::SlotTracker;
pub use step::{Numbering, Step};
pub use write::{Story, StoryRecorder};
