//! `outcry feed …`: books of other venues, live and from recordings.

pub(crate) mod history;
pub(crate) mod mirroring;
mod record;
pub(crate) mod serving;
mod table;
mod venues;
mod watch;

use clap::Subcommand;

pub use record::{Record, record};
pub use recordings::captures::feeds::{Replay, replay};
pub use venues::Venues;
pub use watch::{Watch, watch};

#[derive(Debug, Subcommand)]
pub enum Feed {
    /// Connect to live venues and show their order books
    Watch(Watch),
    /// Record the raw messages of live venues, with their receive times
    Record(Record),
    /// Replay recordings, and optionally compare the books with expected results
    Replay(Replay),
}
