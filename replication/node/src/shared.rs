//! The open data folder and its cursors, shared by the stages, recovery and snapshots.

use std::path::Path;
use std::sync::Arc;

use bus::{DataDir, Readers};
use replication::Durability;
use store::segment::Identity;
use store::{Cursors, FrameCache, Lock, Runtime, Storage};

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
    pub(crate) durability: Durability,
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

    pub(crate) fn runtime_warning(&self) -> Option<String> {
        self.runtime.as_ref()?.warning().map(ToString::to_string)
    }
}
