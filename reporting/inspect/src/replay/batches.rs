//! The command reader of a replay. It verifies and decodes the log in one pass, in parallel with the engine.

use std::sync::mpsc::{Receiver, SyncSender, sync_channel};

use anyhow::Result;
use node::each_command;
use node::offline::Folder;
use protocol::{Command, Sequence, Stamp};
use store::ReadFrom;
use store::segment::LogKind;

/// A batch is handed over once it has this many commands. Waking the other thread costs as much as a hundred.
const BATCH_COMMANDS: usize = 16_384;
/// The total number of batches. They are recycled, so the engine's thread frees nothing.
const BATCHES: usize = 3;

/// The commands of complete frames.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) commands: Vec<(Sequence, Stamp, Command)>,
    /// The log position at which the last frame ends.
    pub(super) end: u64,
    /// The error if the data after these commands cannot be decoded.
    pub(super) problem: Option<anyhow::Error>,
}

/// One thread's end of the loop that the batches travel. Once either end is dropped, the other gets no more.
pub(super) struct Batches {
    incoming: Receiver<Batch>,
    outgoing: SyncSender<Batch>,
}

impl Batches {
    /// Returns the reader's end and the engine's end.
    pub(super) fn pair() -> (Batches, Batches) {
        let ((to_reader, empty), (to_engine, full)) =
            (sync_channel(BATCHES), sync_channel(BATCHES));
        let engine = Batches { incoming: full, outgoing: to_reader };
        (0..BATCHES).for_each(|_| engine.pass_on(Batch::default()));
        (Batches { incoming: empty, outgoing: to_engine }, engine)
    }

    pub(super) fn take(&self) -> Option<Batch> {
        self.incoming.recv().ok()
    }

    pub(super) fn pass_on(&self, batch: Batch) {
        drop(self.outgoing.send(batch));
    }

    fn take_empty(&self) -> Option<Batch> {
        let mut batch = self.take()?;
        batch.commands.clear();
        Some(batch)
    }
}

/// Verifies the command log and hands over its valid commands, starting with the frame at `from`.
pub(super) fn read(folder: &Folder, from: u64, batches: Batches) -> Result<()> {
    // `None` means that the replay has ended. The rest of the log is still verified.
    let (mut open, mut next) = (batches.take_empty(), from);
    let skips = folder.skips(from);
    let end = folder.scan_commands(&mut |frame| {
        let Some(mut batch) = open.take_if(|_| frame.position == next) else { return };
        (batch.end, next) = (frame.end(), frame.end());
        let decoded = each_command(frame, &skips, |input| {
            batch.commands.push((input.sequence, input.stamp, input.command.clone()));
            Ok(())
        });
        batch.problem = decoded.err();
        open = if batch.commands.len() >= BATCH_COMMANDS || batch.problem.is_some() {
            batches.pass_on(batch);
            batches.take_empty()
        } else {
            Some(batch)
        };
    })?;
    if next == from {
        // Returns the cause as an error, unless the log simply ends there.
        folder.reader(LogKind::Commands, ReadFrom::Position(from), end)?;
    }
    open.into_iter().for_each(|batch| batches.pass_on(batch));
    Ok(())
}
