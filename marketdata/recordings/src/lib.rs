//! Recorded markets: files of many kinds as one row of [steps](feed::step::Step) in the order of time.
//!
//! `files` says what each file is. `formats` reads the rows of public archives and `archives` makes
//! steps of them; `captured` and `compact` give those of captures and of our own format. `steps` merges
//! all three. No file is ever held in memory.
#![deny(clippy::float_arithmetic)]

mod archives;
mod book;
mod captured;
mod compact;
mod convert;
mod files;
mod formats;
mod info;
mod input;
mod part;
mod recording;
mod steps;
mod symbol;
mod time;

pub use convert::convert;
pub use info::info;
pub use recording::Recording;
pub use steps::Steps;
pub use symbol::Options;

#[cfg(test)]
mod tests;
