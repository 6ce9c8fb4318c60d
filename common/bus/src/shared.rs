//! Access from another process to a node's shared memory.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use store::runtime::{ControlBlock, StatusWord, Watch, remove_unless_read};
use store::{Disk, Lock, ReaderSlot};

use crate::{NodeFile, Readers, runtime_folder};

/// A connection to the node of a data folder. It survives restarts of the node.
pub struct Bus {
    pub data: PathBuf,
    pub runtime: PathBuf,
    pub readers: Readers,
    pub control: ControlBlock,
    /// Must be checked periodically: without the watched files the node is unreachable.
    pub watch: Watch,
    /// A reader slot that holds back no part of the log. It keeps a stopping node from removing the runtime
    /// folder.
    keep_alive: Option<ReaderSlot>,
}

impl Bus {
    /// `None` if no node currently accepts external producers. `name` identifies this process in messages.
    pub fn find(data: &Path, name: &str) -> Result<Option<Bus>> {
        let file = NodeFile::read(&Disk, data)?;
        ensure!(
            !file.in_cluster,
            "{} is a node of a cluster, which has its gateway inside: connect to its `outcry serve`",
            data.display()
        );
        let Some(runtime) = runtime_folder(data, &file).filter(|_| Lock::is_held(data)) else {
            return Ok(None);
        };
        let watch = Watch::of(&runtime)?;
        let control = ControlBlock::open(&runtime)?;
        if control.read(StatusWord::IsOpen) == 0 {
            return Ok(None);
        }
        let readers = Readers::open(data, &runtime, name)?;
        let keep_alive = Some(readers.claim(u64::MAX).ok_or(store::Error::NoReaderSlot)?);
        Ok(Some(Bus { data: data.to_owned(), runtime, readers, control, watch, keep_alive }))
    }

    /// Whether the disk is full and the remaining space is reserved for cancels.
    pub fn is_low_on_space(&self) -> bool {
        matches!(self.control.read(StatusWord::Disk), 1 | 2)
    }

    pub fn is_disk_hung(&self) -> bool {
        self.control.read(StatusWord::Disk) == 3
    }

    pub fn is_data_missing(&self) -> bool {
        self.control.read(StatusWord::Disk) == 4
    }

    /// Does the node wait for its disk, which is full or hangs?
    pub fn is_stalled(&self) -> bool {
        self.control.read(StatusWord::Disk) >= 2
    }

    pub fn request_snapshot(&self) {
        self.control.put(StatusWord::Snapshot, 1);
    }

    /// Whether a node is running and accepts commands. Makes a system call.
    pub fn is_open(&self) -> bool {
        self.control.read(StatusWord::IsOpen) != 0 && Lock::is_held(&self.data)
    }
}

/// The last process to leave removes the runtime folder. Readers must be dropped first.
impl Drop for Bus {
    fn drop(&mut self) {
        self.keep_alive = None;
        if NodeFile::exists(&self.data)
            && let Ok(_lock) = Lock::acquire(&self.data)
        {
            // If this fails, the next start finds the folder.
            let _ = remove_unless_read(&self.runtime);
        }
    }
}

/// Whether the error is about a damaged or missing file that processes share. A restart repairs that.
pub fn is_of_shared_file(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(store::Error::SharedFile { .. }))
}
