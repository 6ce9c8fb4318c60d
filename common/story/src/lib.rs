//! The language of stories: commands and events as lines that people read, and the reader of the
//! commands among them. Writer and reader are two sides of one grammar, which [`read`] lists.
//!
//! `outcry replay` and `explain` print it, and the golden stories of the tests are written in it.
//! A [`Scribe`] writes a log so that it can be run again, command by command.

mod outcome;
pub mod plain;
mod read;
mod slots;
mod step;
mod words;
mod write;

pub use outcome::Outcome;
pub use read::Language;
pub use slots::Slots;
pub use step::{Numbering, Step};
pub use write::{Scribe, Story};
