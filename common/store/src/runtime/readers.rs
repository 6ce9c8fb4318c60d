//! The reader slots, and the processes that hold them.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use super::layout::{LINE, READER_SLOTS, READERS_FILE};
use crate::error::Error;
use crate::map::MapMut;

/// A process that cannot be confused with a later one of the same pid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process {
    pub pid: u32,
    /// Clock ticks since boot. It is 0 if the system does not tell it, and the reader holds a lock instead.
    pub start: u64,
}

impl Process {
    pub fn current() -> Process {
        let pid = std::process::id();
        Process { pid, start: start_time(pid).filter(|_| !platform::is_portable()).unwrap_or(0) }
    }
}

/// `None` if the pid does not exist or is a zombie.
fn start_time(pid: u32) -> Option<u64> {
    platform::process::start_time(pid).map(|it| it & START_MASK)
}

/// The offset and the maximum length of the name in a slot. Longer names are truncated.
const NAME: usize = 32;
const NAME_BYTES: usize = LINE - NAME;

const FREE: u64 = 0;
const STATE_MASK: u64 = 3;
const CLAIMING: u64 = 1;
const LIVE: u64 = 2;
const PID_SHIFT: u32 = 2;
const PID_BITS: u32 = 22;
const START_SHIFT: u32 = PID_SHIFT + PID_BITS;
const START_MASK: u64 = (1 << (64 - START_SHIFT)) - 1;

/// The reader slots, which keep retention from removing segments that a running reader needs.
///
/// ```text
///   0        128                                                              256
///   | header | owner u64 | position u64 | sequence u64 | hash u64 | name …    | the next slot …
///
///   owner:  63                          24                2       0
///           | start time of the process | pid             | state |    0 free, 1 claimed, 2 live
/// ```
///
/// State and owner share one word, so they change atomically. Processes that share the folder must see each
/// other's pids (one pid namespace).
#[derive(Clone, Debug)]
pub struct ReaderSlots {
    map: MapMut,
    directory: PathBuf,
}

/// The contents of a reader slot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReaderFacts {
    /// The reader's display name.
    pub name: String,
    pub slot: usize,
    pub process: Process,
    pub position: u64,
    pub sequence: u64,
    pub hash: u64,
}

impl ReaderSlots {
    /// Maps the slots in a runtime folder.
    pub fn open(directory: &Path) -> Result<ReaderSlots, Error> {
        Ok(ReaderSlots { map: READERS_FILE.map_mut(directory)?, directory: directory.to_owned() })
    }

    /// Claims a slot for this process, starting at `position`.
    pub fn claim(&self, position: u64) -> Result<ReaderSlot, Error> {
        self.claim_for(Process::current(), position)
    }

    pub(super) fn claim_for(&self, process: Process, position: u64) -> Result<ReaderSlot, Error> {
        match self.claim_free(process, position) {
            None => {
                self.reap();
                self.claim_free(process, position).ok_or(Error::NoReaderSlot)
            }
            Some(slot) => Ok(slot),
        }
    }

    fn claim_free(&self, process: Process, position: u64) -> Option<ReaderSlot> {
        let claiming = owner_word(process, CLAIMING);
        let live = owner_word(process, LIVE);
        let (success, failure) = (Ordering::AcqRel, Ordering::Relaxed);
        let claim = |slot: usize| {
            let lock = if process.start == 0 { Some(self.lock(slot)?) } else { None };
            self.map
                .word(slot_offset(slot))
                .compare_exchange(FREE, claiming, success, failure)
                .ok()?;
            Some(ReaderSlot { map: self.map.clone(), slot, owner: live, lock })
        };
        let slot = (0..READER_SLOTS).find_map(claim)?;
        slot.set_position(position, 0, 0);
        self.map.word(slot_offset(slot.slot)).store(live, Ordering::Release);
        Some(slot)
    }

    /// `None` if a living reader holds the slot's lock.
    fn lock(&self, slot: usize) -> Option<File> {
        let file = File::create(self.directory.join(format!("reader-{slot}")));
        file.ok().filter(|it| it.try_lock().is_ok())
    }

    /// Frees the slots of dead processes and returns their number.
    pub fn reap(&self) -> u64 {
        let is_freed = |slot: &usize| {
            let word = self.map.word(slot_offset(*slot));
            let owner = word.load(Ordering::Acquire);
            let free =
                || word.compare_exchange(owner, FREE, Ordering::AcqRel, Ordering::Relaxed).is_ok();
            owner & STATE_MASK != FREE && self.if_dead(*slot, process_of(owner), free) == Some(true)
        };
        (0..READER_SLOTS).filter(is_freed).count() as u64
    }

    /// Runs `action` if the slot's process has ended. No heartbeat is involved.
    fn if_dead<T>(&self, slot: usize, process: Process, action: impl FnOnce() -> T) -> Option<T> {
        match process.start {
            0 => self.lock(slot).map(|_lock| action()),
            start => (start_time(process.pid) != Some(start)).then(action),
        }
    }

    /// The slots that are taken.
    pub fn list(&self) -> Vec<ReaderFacts> {
        (0..READER_SLOTS).filter_map(|slot| self.facts(slot)).collect()
    }

    pub fn has_living(&self, name: &str) -> bool {
        self.list()
            .iter()
            .any(|it| it.name == name && self.if_dead(it.slot, it.process, || ()).is_none())
    }

    /// The lowest position that a reader still needs; `None` without readers. Call `reap` first.
    #[cfg(test)]
    pub(crate) fn lowest_position(&self) -> Option<u64> {
        self.list().iter().map(|facts| facts.position).min()
    }

    fn facts(&self, slot: usize) -> Option<ReaderFacts> {
        let offset = slot_offset(slot);
        let owner = self.map.word(offset).load(Ordering::Acquire);
        let field = |at: usize| self.map.word(offset + at).load(Ordering::Acquire);
        let process = process_of(owner);
        let (sequence, hash) = (field(16), field(24));
        let name = (NAME..LINE).step_by(8).flat_map(|at| field(at).to_le_bytes());
        let name = name.filter(|byte| (b' '..=b'~').contains(byte)).map(char::from).collect();
        match owner & STATE_MASK {
            FREE => None,
            // The position is still the previous owner's, so assume that the new reader needs everything.
            CLAIMING => {
                Some(ReaderFacts { name, slot, process, position: 0, sequence: 0, hash: 0 })
            }
            _ => Some(ReaderFacts { name, slot, process, position: field(8), sequence, hash }),
        }
    }
}

fn slot_offset(slot: usize) -> usize {
    LINE * (slot + 1)
}

fn owner_word(process: Process, state: u64) -> u64 {
    let pid = u64::from(process.pid) & ((1 << PID_BITS) - 1);
    ((process.start & START_MASK) << START_SHIFT) | (pid << PID_SHIFT) | state
}

fn process_of(owner: u64) -> Process {
    let pid = (owner >> PID_SHIFT) & ((1 << PID_BITS) - 1);
    Process { pid: pid as u32, start: owner >> START_SHIFT }
}

/// A slot that this process holds; freed when dropped.
#[derive(Debug)]
pub struct ReaderSlot {
    map: MapMut,
    slot: usize,
    owner: u64,
    lock: Option<File>,
}

impl ReaderSlot {
    #[cfg(test)]
    pub(crate) fn number(&self) -> usize {
        self.slot
    }

    /// Sets the reader's display name, in ASCII.
    pub fn set_name(&self, name: &str) {
        let mut bytes = [0; NAME_BYTES];
        bytes.iter_mut().zip(name.bytes()).for_each(|(to, byte)| *to = byte);
        for (word, at) in bytes.as_chunks().0.iter().zip((NAME..).step_by(8)) {
            self.map
                .word(slot_offset(self.slot) + at)
                .store(u64::from_le_bytes(*word), Ordering::Release);
        }
    }

    /// Records that the reader no longer needs anything below `position`.
    #[inline]
    pub fn set_position(&self, position: u64, sequence: u64, hash: u64) {
        let offset = slot_offset(self.slot);
        self.map.word(offset + 16).store(sequence, Ordering::Release);
        self.map.word(offset + 24).store(hash, Ordering::Release);
        self.map.word(offset + 8).store(position, Ordering::Release);
    }
}

impl Drop for ReaderSlot {
    fn drop(&mut self) {
        let word = self.map.word(slot_offset(self.slot));
        // Fails only if the slot was reaped, and then it is no longer ours to free.
        let _ = word.compare_exchange(self.owner, FREE, Ordering::AcqRel, Ordering::Relaxed);
        // A child process that another thread is starting would keep the lock until its exec.
        let _ = self.lock.as_ref().map(File::unlock);
    }
}

#[cfg(test)]
#[cfg(not(loom))]
mod tests {
    use super::*;
    use std::process::{Command, Stdio};

    /// Returns a process that has exited and been reaped.
    fn dead() -> Process {
        let mut child = Command::new("true").stdin(Stdio::null()).spawn().unwrap();
        let pid = child.id();
        child.wait().unwrap();
        Process { pid, start: 1 }
    }

    fn slots() -> (ReaderSlots, tempfile::TempDir) {
        let (map, folder) =
            (MapMut::anonymous(READERS_FILE.bytes).unwrap(), tempfile::tempdir().unwrap());
        (ReaderSlots { map, directory: folder.path().to_owned() }, folder)
    }

    #[test]
    fn a_slot_records_what_its_reader_needs_until_dropped() {
        let (slots, _folder) = slots();
        assert_eq!(slots.lowest_position(), None);
        let one = slots.claim(500).unwrap();
        let two = slots.claim(300).unwrap();
        assert_eq!((one.number(), two.number(), slots.lowest_position()), (0, 1, Some(300)));
        two.set_position(900, 9, 0xAA);
        assert_eq!(slots.lowest_position(), Some(500));
        two.set_name("gateway \x1b2");
        let facts = &slots.list()[1];
        assert_eq!(facts.name, "gateway 2");
        assert_eq!((facts.position, facts.sequence, facts.hash), (900, 9, 0xAA));
        assert_eq!(facts.process, Process::current());
        drop(one);
        assert_eq!(slots.lowest_position(), Some(900));
        assert_eq!(slots.claim(0).unwrap().number(), 0);
    }

    #[test]
    fn sixty_four_readers_fit_and_the_dead_make_room() {
        let (slots, _folder) = slots();
        let dead = dead();
        let mut held: Vec<ReaderSlot> = (0..60).map(|n| slots.claim(n).unwrap()).collect();
        for _ in 0..4 {
            std::mem::forget(slots.claim_for(dead, 1).unwrap());
        }
        held.extend((0..4).map(|n| slots.claim(n).unwrap()));
        assert!(matches!(slots.claim(0), Err(Error::NoReaderSlot)));
        assert_eq!(slots.list().len(), READER_SLOTS);
    }

    #[test]
    fn a_process_of_the_same_pid_that_started_later_is_another_one() {
        let (slots, _folder) = slots();
        let ours = Process::current();
        let older = Process { start: ours.start.wrapping_sub(1), ..ours };
        std::mem::forget(slots.claim_for(older, 1).unwrap());
        let _alive = slots.claim(2).unwrap();
        assert_eq!(slots.reap(), 1);
        assert_eq!(slots.lowest_position(), Some(2));
    }

    #[test]
    fn a_reader_without_a_start_time_lives_until_its_process_is_killed() {
        let (slots, _folder) = slots();
        let mut slot = slots.claim_for(Process { pid: 1, start: 0 }, 7).unwrap();
        let mut child = Command::new("cat")
            .stdin(Stdio::piped())
            .stdout(slot.lock.take().unwrap())
            .spawn()
            .unwrap();
        assert_eq!((slots.reap(), slots.lowest_position()), (0, Some(7)));
        child.kill().unwrap();
        while slots.reap() == 0 {
            std::thread::yield_now();
        }
        assert_eq!(slots.lowest_position(), None);
        child.wait().unwrap();
    }

    #[test]
    fn threads_never_share_a_slot() {
        let (slots, _folder) = slots();
        let taken = std::sync::Mutex::new(std::collections::BTreeSet::new());
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    for _ in 0..2000 {
                        let held = [slots.claim(1).unwrap(), slots.claim(2).unwrap()];
                        for slot in &held {
                            assert!(taken.lock().unwrap().insert(slot.number()), "claimed twice");
                        }
                        held[0].set_position(7, 7, 7);
                        for slot in &held {
                            taken.lock().unwrap().remove(&slot.number());
                        }
                    }
                });
            }
        });
        assert!(slots.list().is_empty());
    }
}
