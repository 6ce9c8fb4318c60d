//! Halts the live engine before a command that has made it panic, until the log has a decision to skip that
//! command.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use store::{ReadFrom, Reader, SnapshotFacts, Tail};
use tracing::warn;

use super::panics;
use super::skips::Skips;
use crate::flags::Flags;
use crate::shared::Shared;

pub(crate) struct Halt {
    pub(super) skips: Skips,
    /// Reads ahead of the engine for skip decisions. `None` if no new one can come.
    scanner: Option<Reader>,
    /// The command, and where its frame begins.
    at: Option<(u64, u64)>,
    /// The snapshot that the engine has started from.
    start: u64,
    /// The folder in which a panic is recorded. `None` on a simulated disk.
    pub(super) data: Option<Arc<Path>>,
    flags: Arc<Flags>,
}

impl Halt {
    /// For an engine that starts from this snapshot. The command log is committed up to `committed` and ends at
    /// `tail`; there are events up to the command `executed`.
    pub(crate) fn open(
        shared: &Shared,
        start: &SnapshotFacts,
        (committed, tail): (u64, &Tail),
        executed: u64,
    ) -> Result<Halt> {
        let open = |from| shared.read_commands(from, tail.position, false);
        let mut scanner = open(ReadFrom::Position(start.commands_position))?;
        let mut skips = Skips::default();
        skips.scan(&mut scanner, committed)?;
        let data = shared.data.clone();
        let panicked = data.as_deref().and_then(panics::recorded).filter(|sequence| {
            (start.sequence + 1..=tail.sequence).contains(sequence) && !skips.contains(*sequence)
        });
        let mut at = None;
        if let Some(sequence) = panicked {
            ensure!(
                sequence > executed,
                "this build panics at command {sequence}, which another build has executed: start \
                 that build again, and report the panic in the file `halted` of the data folder"
            );
            at = Some((sequence, open(ReadFrom::Sequence(sequence))?.position()));
        } else if let Some(data) = &data {
            panics::clear(data);
        }
        let flags = Arc::clone(&shared.flags);
        flags.halted_at.store(panicked.unwrap_or(0), Ordering::Release);
        Ok(Halt { skips, scanner: Some(scanner), at, start: start.sequence, data, flags })
    }

    /// On a single node, only a halted engine can get a new skip decision.
    pub(crate) fn stop_scanning_unless_halted(&mut self) {
        self.scanner.take_if(|_| self.at.is_none());
    }

    pub(super) fn command(&self) -> Option<u64> {
        self.at.map(|(sequence, _)| sequence)
    }

    /// How far an engine that has executed up to the command `executed` may read a log that is committed up to
    /// this position.
    #[inline]
    pub(super) fn limit(&mut self, committed: u64, executed: u64) -> Result<u64> {
        if let Some(scanner) = self.scanner.as_mut().filter(|it| it.position() < committed) {
            for sequence in self.skips.scan(scanner, committed).context("command log")? {
                ensure!(
                    sequence > executed || sequence <= self.start,
                    "the cluster skips command {sequence}, which this node has executed: keep a copy \
                     of its folder, empty it except for secret.key, and start again"
                );
                if self.at.take_if(|(halted, _)| *halted == sequence).is_some() {
                    warn!("command {sequence} is skipped, and the engine goes on");
                    self.data.iter().for_each(|data| panics::clear(data));
                    self.flags.halted_at.store(0, Ordering::Release);
                }
            }
        }
        Ok(self.at.map_or(committed, |(_, position)| committed.min(position)))
    }
}
