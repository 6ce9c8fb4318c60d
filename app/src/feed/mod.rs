//! `outcry feed …`: books of other venues, live and from recordings.

mod export;
pub(crate) mod generated;
pub(crate) mod history;
pub(crate) mod known_sources;
pub(crate) mod mirroring;
mod read;
mod record;
mod replay;
pub(crate) mod rules;
pub(crate) mod serving;
mod table;
mod venues;
mod watch;

use clap::Subcommand;

pub use read::{Read, read};
pub use record::{Record, record};
pub use replay::{Replay, replay};
pub use venues::Venues;
pub use watch::{Watch, watch};

#[derive(Debug, Subcommand)]
pub enum Feed {
    /// Connect to live venues and show their order books
    Watch(Watch),
    /// Record the raw messages of live venues, with their receive times
    Record(Record),
    /// Print each update of a running feed with its signals, from shared memory
    Read(Read),
    /// Replay recordings; write the signals of each update, or compare the books with expected results
    Replay(Replay),
}
