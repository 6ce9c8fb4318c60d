//! A node's configuration.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use replication::Durability;
use store::Storage;

use crate::cluster::seat::Seat;
use crate::snapshot::archive::Archive;

/// Where a node lives and how it writes. Nothing here influences an event.
#[derive(Clone)]
pub struct NodeOptions {
    pub data: PathBuf,
    pub durability: Durability,
    pub async_interval: Duration,
    pub segment_bytes: u64,
    pub frame_bytes_max: usize,
    pub uncommitted_bytes_max: u64,
    pub snapshots_kept: usize,
    /// Segments below the oldest kept snapshot go when the logs take more than this; 0 keeps all.
    pub retention_bytes_max: u64,
    /// Retention does not wait for a reader that is further behind than this.
    pub reader_behind_bytes_max: u64,
    pub archive: Archive,
    /// Given to a log that does not exist yet.
    pub cluster: u128,
    /// Among other nodes with the same log; none: the node is alone.
    pub seat: Option<Seat>,
    pub storage: Arc<dyn Storage>,
    /// A tmpfs for the runtime folder and for logs in memory.
    pub shared_memory: PathBuf,
    /// The event log is damaged: it is made anew.
    pub makes_events: bool,
    /// On a disk of a test: no lock, no runtime folder, no threads.
    pub is_simulated: bool,
}

impl NodeOptions {
    /// What is to be done with a folder that is not whole.
    pub(crate) fn way_out(&self) -> &'static str {
        match self.seat {
            None => "copy the whole folder again or restore it from a backup",
            // A backup would come back without what it has promised since.
            Some(_) => {
                "empty the folder, but for secret.key, and start again: the others have it all"
            }
        }
    }

    pub(crate) fn payload_length_max(&self) -> usize {
        self.frame_bytes_max.saturating_sub(store::frame::FRAME_HEADER_LENGTH)
    }
}
