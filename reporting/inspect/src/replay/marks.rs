//! Comparison of a replay with the event log. At each mark of the log both hashes must be equal.

use std::sync::mpsc::SyncSender;

use anyhow::{Result, ensure};
use node::EventsHash;
use node::offline::Folder;
use store::segment::LogKind;

/// A frame of the event log that ends with a complete command: the command's sequence and the hash there.
pub(super) type Mark = (u64, u64);

/// Marks are sent in groups of `MARKS`, and at most `MARKS_AHEAD_MAX` groups ahead of the replay.
const MARKS: usize = 1024;
pub(super) const MARKS_AHEAD_MAX: usize = 16;

/// Verifies the event log and sends its marks, starting at position `from`.
pub(super) fn read(folder: &Folder, from: u64, marks: SyncSender<Vec<Mark>>) -> Result<()> {
    let mut some = Vec::with_capacity(MARKS);
    // A replay that has ended receives no more marks. The rest of the log is still verified.
    let hand_over = |some: &mut Vec<Mark>| drop(marks.send(some.split_off(0)));
    folder.scan(LogKind::Events, &mut |frame| {
        if frame.position >= from && frame.header.flags.ends_command() {
            some.push((frame.header.last_sequence, frame.header.hash));
            if some.len() == MARKS {
                hand_over(&mut some);
            }
        }
    })?;
    hand_over(&mut some);
    Ok(())
}

/// The marks that a replay has not reached.
pub(super) struct Marks<M> {
    later: M,
    next: Option<Mark>,
    pub(super) compared: u64,
}

impl<M: Iterator<Item = Mark>> Marks<M> {
    pub(super) fn new(mut later: M) -> Marks<M> {
        let next = later.next();
        Marks { later, next, compared: 0 }
    }

    /// Must be called after each command.
    #[inline(always)]
    pub(super) fn pass(&mut self, sequence: u64, replayed: &mut EventsHash) -> Result<()> {
        while let Some(mark) = self.next.filter(|(last, _)| *last <= sequence) {
            self.compare(mark, (sequence, replayed.hash()))?;
        }
        Ok(())
    }

    #[inline(never)]
    fn compare(&mut self, (last, expected): Mark, (sequence, hash): Mark) -> Result<()> {
        ensure!(
            last == sequence && expected == hash,
            "replay differs from the event log at sequence {sequence}: events hash {hash:016x}, \
             the log has {expected:016x} at sequence {last}"
        );
        self.compared += 1;
        self.next = self.later.next();
        Ok(())
    }
}
