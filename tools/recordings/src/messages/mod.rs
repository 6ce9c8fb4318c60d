//! A reader of feed recordings: our own format and the raw formats of two other recorders.
//!
//! The start of a line determines its type:
//!
//! | line | meaning |
//! |---|---|
//! | `<time> <JSON>` | a message, or a snapshot that names no symbol |
//! | `<time> @<connection> …`, `<time> #<word> …` | ours: see [`feed::shell::record`] |
//! | `<time>: <JSON>` | a message |
//! | `<url> -> <time>: <JSON>` | the response to a GET |
//! | `<url> <- …`, `<url> <-> …`, `configuration: …` | sent, opened, settings: skipped |
//!
//! A time counts from 1970 in seconds, milliseconds, microseconds or nanoseconds, with or without a
//! fraction. The number of digits determines the unit.
//!
//! Several files are merged by receive time; the lines of one file keep their order. A file's market is
//! detected from its URLs and messages. A file with no line that a venue could have sent is rejected.

mod line;
mod player;
mod reader;
#[cfg(test)]
mod tests;

pub use player::Player;
pub use reader::{MarketOption, RecordedConnection, RecordedEvent, RecordedKind, Recordings};
