//! `outcry feed …`: books of other venues, live and from recordings.

pub(crate) mod mirroring;
mod record;
pub(crate) mod serving;
mod table;
mod venues;
mod watch;

use clap::Subcommand;

pub use captures::feeds::{Replay, replay};
pub use record::{Record, record};
pub use venues::Venues;
pub use watch::{Watch, watch};

#[derive(Debug, Subcommand)]
pub enum Feed {
    /// Keep exact books of live venues, and show them
    Watch(Watch),
    /// Store raw messages of live venues with their receive times
    Record(Record),
    /// Play recordings back, and compare with what is known of them
    Replay(Replay),
}
