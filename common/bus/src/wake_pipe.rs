//! Wake-up pipes. The node wakes an external producer by writing a byte to a named pipe, which the producer
//! can poll together with its sockets. The pipe outlives both processes.

use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context, Result};
use platform::wake::{make_pipe, open_pipe, wait_on_pipe, wake_pipe};
use store::runtime::{ControlBlock, SLOTS, Watch, slots_in};

fn file(runtime: &Path, slot: u8) -> PathBuf {
    runtime.join(format!("bell-{slot}"))
}

fn open(file: &Path, watch: &Watch) -> Result<OwnedFd> {
    watch.add(file)?;
    open_pipe(file).with_context(|| format!("cannot open {}", file.display()))
}

/// An external producer's end of its wake-up pipe.
pub struct WakePipe {
    pipe: OwnedFd,
    control: ControlBlock,
    slot: u8,
}

impl WakePipe {
    pub(crate) fn create(
        runtime: &Path,
        slot: u8,
        control: ControlBlock,
        watch: &Watch,
    ) -> Result<WakePipe> {
        let file = file(runtime, slot);
        make_pipe(&file).with_context(|| format!("cannot make {}", file.display()))?;
        Ok(WakePipe { pipe: open(&file, watch)?, control, slot })
    }

    /// Requests one wake-up at the next publication of events. The caller must check for new events after this.
    #[inline]
    pub fn arm(&self) {
        self.control.add_sleeper(self.slot);
    }

    /// Sleeps until events are published or `longest` has passed. Returns at once if `has_new_events` is true.
    pub fn wait(&self, has_new_events: impl FnOnce() -> bool, longest: Duration) {
        self.arm();
        if !has_new_events() {
            wait_on_pipe(&self.pipe, longest);
        }
    }
}

/// The descriptor becomes readable when the node has sent a wake-up.
impl AsFd for WakePipe {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.pipe.as_fd()
    }
}

/// The node's end of all wake-up pipes.
pub struct WakePipes {
    runtime: PathBuf,
    control: ControlBlock,
    watch: Watch,
    pipes: [OnceLock<OwnedFd>; SLOTS as usize],
}

impl WakePipes {
    pub fn of(runtime: &Path, watch: Watch) -> Result<WakePipes> {
        let (control, pipes) =
            (ControlBlock::open(runtime)?, [const { OnceLock::new() }; SLOTS as usize]);
        Ok(WakePipes { runtime: runtime.to_owned(), control, watch, pipes })
    }

    /// Wakes all sleeping producers after events were published. Never blocks; costs a fence and a load if
    /// no producer sleeps.
    #[inline]
    pub fn wake_all(&self) {
        for pipe in slots_in(self.control.take_sleepers()).filter_map(|slot| self.pipe(slot)) {
            wake_pipe(pipe);
        }
    }

    fn pipe(&self, slot: u8) -> Option<&OwnedFd> {
        let known = &self.pipes[usize::from(slot)];
        known.get().or_else(|| {
            let pipe = open(&file(&self.runtime, slot), &self.watch).ok()?;
            Some(known.get_or_init(|| pipe))
        })
    }
}
