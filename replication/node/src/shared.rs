//! The open data folder and its cursors, shared by the stages, recovery and snapshots.

use std::path::Path;
use std::sync::Arc;

use bus::{DataDir, Readers};
use store::segment::Identity;
use store::{
    Cursors, Error, FrameCache, Lock, LogKind, ReadFrom, Reader, Runtime, Snapshots, Storage,
};

use crate::flags::Flags;
use crate::pipeline::executed::ExecutedSlots;

/// The state that both stages and all readers share.
#[derive(Clone)]
pub(crate) struct Shared {
    pub(crate) storage: Arc<dyn Storage>,
    /// The data folder. `None` on a simulated disk.
    pub(crate) data: Option<Arc<Path>>,
    pub(crate) flags: Arc<Flags>,
    pub(crate) data_dir: DataDir,
    pub(crate) identity: Identity,
    pub(crate) cursors: Cursors,
    pub(crate) command_cache: FrameCache,
    pub(crate) event_cache: FrameCache,
    pub(crate) executed: ExecutedSlots,
    /// Held until the last clone is dropped.
    pub(crate) _locks: Arc<[Option<Lock>; 2]>,
    pub(crate) runtime: Option<Arc<Runtime>>,
}

impl Shared {
    pub(crate) fn readers(&self) -> Readers {
        Readers {
            name: "node".to_owned(),
            storage: Arc::clone(&self.storage),
            log: self.data_dir.log.clone(),
            cursors: self.cursors.reader(),
            event_cache: Some(self.event_cache.reader()),
            node: self.executed.node(),
            slots: self.runtime.as_ref().and_then(|it| it.readers().ok()).map(Arc::new),
        }
    }

    /// The snapshots in a folder, which is created if it is missing.
    pub(crate) fn snapshots_in(&self, folder: &Path) -> Result<Snapshots, Error> {
        Snapshots::open(Arc::clone(&self.storage), folder, self.identity)
    }

    /// Reads the command log, whose newest frames come from its cache.
    pub(crate) fn read_commands(
        &self,
        from: ReadFrom,
        limit: u64,
        verify: bool,
    ) -> Result<Reader, Error> {
        let cache = Some(self.command_cache.reader());
        let storage = Arc::clone(&self.storage);
        let log = &self.data_dir.log;
        Reader::open_cached(cache, storage, log, LogKind::Commands, from, limit, verify)
    }

    pub(crate) fn runtime_warning(&self) -> Option<String> {
        self.runtime.as_ref()?.warning().map(ToString::to_string)
    }
}
