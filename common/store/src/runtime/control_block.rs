//! The control block: flags shared between a node and its external producers, the processes attached to it.
//!
//! ```text
//!   0        128           256        384     512      520       528    536        544          552      560       568
//!   | header | node sleeps | sleepers | rings | starts | is open | disk | snapshot | durability | market | history | fenced |
//! ```
//! `sleepers` and `rings` have a bit for each slot.
#![allow(unsafe_code)]

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering, fence};
use std::time::Duration;

use platform::wake::Parker;

use super::layout::{CONTROL_BLOCK_FILE, LINE};
use crate::error::Error;
use crate::map::MapMut;

/// The number of producer slots in each bit set.
pub const SLOTS: u8 = 64;

const NODE_SLEEPS: usize = LINE;
const SLEEPERS: usize = 2 * LINE;
const RINGS: usize = 3 * LINE;
const STATUS_WORDS: usize = 4 * LINE;

/// Status words that rarely change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusWord {
    /// The number of times that the node has started recovery.
    Starts,
    /// 1 once the node has recovered and set up its venue. A killed node leaves it set.
    IsOpen,
    /// 1: the disk has room only for cancels; 2: it is full; 3: it hangs; 4: the data is missing.
    Disk,
    /// 1: an external producer requests a snapshot.
    Snapshot,
    /// 0: memory, 1: async, 2: sync.
    Durability,
    /// 1: the node mirrors live markets; 2: it plays a recording.
    Market,
    /// 1: the node writes a history database.
    History,
    /// 1: another site has taken over.
    Fenced,
}

/// The control block of a runtime folder. Clones share the same memory.
#[derive(Clone, Debug)]
pub struct ControlBlock {
    map: MapMut,
    parker: Arc<Parker>,
}

impl ControlBlock {
    pub fn open(directory: &Path) -> Result<ControlBlock, Error> {
        Ok(ControlBlock {
            map: CONTROL_BLOCK_FILE.map_mut(directory)?,
            parker: Arc::new(Parker::new(directory.join("wake-node"))),
        })
    }

    #[inline]
    pub fn read(&self, status: StatusWord) -> u64 {
        self.map.word(STATUS_WORDS + 8 * status as usize).load(Ordering::Acquire)
    }

    /// Sets a status word and returns its previous value.
    pub fn put(&self, status: StatusWord, value: u64) -> u64 {
        self.map.word(STATUS_WORDS + 8 * status as usize).swap(value, Ordering::AcqRel)
    }

    /// The slots that have a ring file.
    #[inline]
    pub fn rings(&self) -> u64 {
        self.map.word(RINGS).load(Ordering::Acquire)
    }

    pub fn add_ring(&self, slot: u8) {
        self.map.word(RINGS).fetch_or(1 << slot, Ordering::AcqRel);
    }

    pub fn remove_ring(&self, slot: u8) {
        self.map.word(RINGS).fetch_and(!(1 << slot), Ordering::AcqRel);
    }

    #[inline]
    fn node_sleeps(&self) -> &AtomicU32 {
        // SAFETY: this is the only use of that word.
        unsafe { self.map.half_word(NODE_SLEEPS) }
    }

    /// Parks the node for at most `longest`, unless `has_work` reports that work has arrived in the meantime.
    pub fn park_node(&self, has_work: impl FnOnce() -> bool, longest: Duration) {
        self.parker.park(self.node_sleeps(), has_work, longest);
    }

    /// Wakes the node after a push. Costs only a fence and a load unless the node is asleep.
    #[inline]
    pub fn wake_node(&self) {
        self.parker.unpark(self.node_sleeps());
    }

    /// Marks the producer in this slot as about to sleep. It must check for new events once more afterwards.
    #[inline]
    pub fn add_sleeper(&self, slot: u8) {
        self.map.word(SLEEPERS).fetch_or(1 << slot, Ordering::Relaxed);
        // Pairs with the fence in `take_sleepers`.
        fence(Ordering::SeqCst);
    }

    /// Returns and clears the slots whose producers must be woken. Called after events were published.
    #[inline]
    pub fn take_sleepers(&self) -> u64 {
        fence(Ordering::SeqCst);
        let sleepers = self.map.word(SLEEPERS);
        if sleepers.load(Ordering::Relaxed) == 0 { 0 } else { sleepers.swap(0, Ordering::Relaxed) }
    }
}

/// The slots whose bits are set.
pub fn slots_in(mut bits: u64) -> impl Iterator<Item = u8> {
    std::iter::from_fn(move || {
        let slot = bits.trailing_zeros() as u8;
        bits &= bits.checked_sub(1)?;
        Some(slot)
    })
}
