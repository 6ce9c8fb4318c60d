//! Finds the end of the command log, for every reader of a data folder.
//!
//! A cluster acknowledges a command when a majority has written it, and stores the commit position later. After a
//! crash, the commands beyond that position are *unconfirmed*: they may have been acknowledged, or a later leader may
//! replace them. The event log and the history database are written later too, also on a single node.

use anyhow::Result;
use protocol::Records;
use protocol::command::Tick;
use store::reader::ReadFrom;
use store::segment::LogKind;
use store::{Durable, Frame};
use tracing::warn;

use super::Folder;
use super::unconfirmed::{Unconfirmed, UnconfirmedPolicy};
use crate::pipeline::frames::commands_in;

fn has_more_than_ticks(frame: &Frame<'_>) -> bool {
    !Records::new(commands_in(frame)).all(|record| record.is_ok_and(|record| record.is::<Tick>()))
}

impl Folder {
    /// The position up to which the command log is read.
    pub fn commands_end(&self) -> Result<u64> {
        self.scan_commands(&mut |_| {})
    }

    /// Finds [`Folder::commands_end`], and calls `visit` for every frame up to there.
    pub fn scan_commands(&self, visit: &mut dyn FnMut(&Frame<'_>)) -> Result<u64> {
        if !self.node.in_cluster {
            return self.scan(LogKind::Commands, visit);
        }
        let facts = Durable::peek(self.storage.as_ref(), &self.data_dir.durable)?;
        let commit_position = facts.cluster.unwrap_or_default().committed_position;
        // Only committed commands have events.
        let mut executed = 0;
        let events = self.scan(LogKind::Events, &mut |frame| executed = frame.header.last_sequence);
        let excludes = self.policy == UnconfirmedPolicy::Exclude;
        if excludes {
            // Otherwise damaged events only leave more commands unconfirmed.
            events?;
        }
        let mut end = 0;
        let mut first_unconfirmed = None;
        let mut last = 0;
        self.scan(LogKind::Commands, &mut |frame| {
            last = frame.header.last_sequence;
            let is_committed = frame.end() <= commit_position || last <= executed;
            if !is_committed && excludes {
                return;
            }
            if !is_committed && has_more_than_ticks(frame) {
                first_unconfirmed.get_or_insert(frame.header.first_sequence);
            }
            end = frame.end();
            visit(frame);
        })?;
        if let Some(first) = first_unconfirmed {
            self.record(Unconfirmed { first, last });
        }
        Ok(end)
    }

    fn record(&self, unconfirmed: Unconfirmed) {
        let is_new = self.unconfirmed.set(unconfirmed).is_ok();
        if is_new && self.policy == UnconfirmedPolicy::IncludeAndWarn {
            warn!("{}: {unconfirmed}. A start of the cluster decides that", self.data.display());
        }
    }

    /// The unconfirmed commands that the scans so far have included.
    pub fn unconfirmed(&self) -> Option<Unconfirmed> {
        self.unconfirmed.get().copied()
    }

    /// For a caller that scans no commands otherwise. Damage is left to its own checks.
    pub fn warn_of_unconfirmed(&self) {
        if self.node.in_cluster && self.policy == UnconfirmedPolicy::IncludeAndWarn {
            let _ = self.commands_end();
        }
    }

    /// For a reader of events, or of data that is derived from them. `source` has the commands up to `sequence`.
    pub fn warn_of_later_commands(&self, source: &str, sequence: u64) {
        if self.policy == UnconfirmedPolicy::IncludeAndWarn
            && self.has_commands_after(sequence).unwrap_or(false)
        {
            warn!(
                "{source} ends with command {sequence}. The later commands of {} are left out, and may have been \
                 acknowledged: start the exchange once, or read them with `outcry replay`",
                self.data.display()
            );
        }
    }

    /// Whether the log has more than ticks after this command, committed or not.
    pub fn has_commands_after(&self, sequence: u64) -> Result<bool> {
        let end = self.last_tail(LogKind::Commands)?;
        if end.sequence <= sequence {
            return Ok(false);
        }
        let from = ReadFrom::Sequence(sequence + 1);
        let mut reader = self.reader(LogKind::Commands, from, end.position)?;
        while let Some(frame) = reader.next(end.position)? {
            if has_more_than_ticks(&frame) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
