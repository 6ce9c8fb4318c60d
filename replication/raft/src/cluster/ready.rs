//! Processing of raft's `Ready`, in the order that Raft's safety requires.
//!
//! 1. A leader's messages are sent at once, so that followers write while it writes.
//! 2. Committed membership changes are stored, together with the commit index.
//! 3. Frames that another leader has replaced are truncated.
//! 4. Term and vote are stored, as durably as the log.
//! 5. Entries are written as frames. On a full disk they stay buffered, and the following steps wait.
//! 6. Messages that depend on persisted state (acknowledgements, votes) are sent.
//! 7. raft is notified that the `Ready` is done.
//! 8. `committed` advances.
//!
//! Between 1 and 7 nothing is stepped, ticked or proposed. The process may crash between any two steps.

use raft::Ready;
use raft::eraftpb::Entry;
use store::Error;

use super::{Cluster, PendingReady};
use crate::NodeId;
use crate::fault_injection::Fault;

impl Cluster {
    /// Processes every `Ready` that raft has, in the order above.
    pub(super) fn process_ready(
        &mut self,
        send: &mut dyn FnMut(NodeId, &[u8]),
    ) -> Result<(), Error> {
        loop {
            let mut pending = match self.pending_ready.take() {
                Some(pending) => pending,
                None if self.raw.has_ready() => {
                    PendingReady { ready: self.raw.ready(), is_begun: false }
                }
                None => return Ok(()),
            };
            if !pending.is_begun {
                self.begin_ready(&mut pending.ready, send)?;
                pending.is_begun = true;
            }
            if let Err(error) = self.entries_mut()?.log.persist() {
                // On a full disk the remaining steps wait. Nothing has been acknowledged.
                self.pending_ready = error.is_retryable().then_some(pending);
                return Err(error);
            }
            self.finish_ready(pending.ready, send)?;
        }
    }

    /// Steps 1 to 5, except for the write itself.
    pub(super) fn begin_ready(
        &mut self,
        ready: &mut Ready,
        send: &mut dyn FnMut(NodeId, &[u8]),
    ) -> Result<(), Error> {
        // A leader's messages are sent at once, so that followers write while it writes.
        let messages = ready.take_messages();
        self.send(messages, send);
        self.read_requests.take_read_states(self.hard_state.facts().own.nonce, ready);
        self.faults.crash_point()?;
        let committed = ready.take_committed_entries();
        self.commit(&committed)?;
        self.faults.crash_point()?;
        if self.faults.has(Fault::RespondsBeforeWriting) {
            let messages = ready.take_persisted_messages();
            self.send(messages, send);
            self.faults.crash_point()?;
        }
        if let Some(first) = ready.entries().first() {
            self.truncate_after(first.index - 1)?;
            self.faults.crash_point()?;
        }
        // Before the entries, so that none of them has a term that the node does not know.
        if let Some(hard_state) = ready.hs() {
            self.store_term_and_vote(hard_state.term, hard_state.vote)?;
            self.faults.crash_point()?;
        }
        let (leads, keeps_tail) = (self.is_leader(), self.faults.has(Fault::KeepsTail));
        let entries = self.entries_mut()?;
        for entry in ready.entries() {
            if !keeps_tail || entry.index > entries.last_index() {
                entries.append(entry)?;
            }
        }
        if !ready.entries().is_empty() {
            if !leads {
                entries.log.follow();
            }
            self.election.timeout.record_write(self.now.monotonic);
        }
        Ok(())
    }

    /// Steps 6 to 8, after the entries are written.
    pub(super) fn finish_ready(
        &mut self,
        mut ready: Ready,
        send: &mut dyn FnMut(NodeId, &[u8]),
    ) -> Result<(), Error> {
        self.faults.crash_point()?;
        let log = &self.entries()?.log;
        assert_eq!(
            log.written_position(),
            log.tail().position,
            "unwritten frames are acknowledged"
        );
        let messages = ready.take_persisted_messages();
        self.send(messages, send);
        self.faults.crash_point()?;
        let mut light = self.raw.advance_append(ready);
        self.send(light.take_messages(), send);
        self.commit(light.committed_entries())?;
        // raft's `applied` is not the engine's. It must keep up: a campaign reads all later entries into memory.
        self.raw.advance_apply();
        self.track_leader();
        Ok(())
    }

    /// Truncates the frames after `index`, which another leader has replaced.
    pub(super) fn truncate_after(&mut self, index: u64) -> Result<(), Error> {
        let committed = self.committed.index;
        let keeps_tail = self.faults.has(Fault::KeepsTail);
        let entries = self.entries_mut()?;
        if index >= entries.last_index() || keeps_tail {
            return Ok(());
        }
        assert!(index >= committed, "committed frames are never cut");
        entries.truncate(index)
    }

    /// Stores term and vote as durably as the log.
    pub(super) fn store_term_and_vote(&mut self, term: u64, vote: u64) -> Result<(), Error> {
        let mut facts = *self.hard_state.facts();
        if (facts.term, facts.vote) == (term, vote) || self.faults.has(Fault::ForgetsVotes) {
            return Ok(());
        }
        assert!(term >= facts.term, "a term never goes back");
        let is_free = term > facts.term || facts.vote == 0 || facts.vote == vote;
        assert!(is_free, "a second vote in the same term");
        (facts.term, facts.vote) = (term, vote);
        self.election.timeout.record_write(self.now.monotonic);
        self.store_hard_state(&facts)
    }

    /// Applies the membership changes among newly committed entries, and advances `committed` for the engine.
    pub(super) fn commit(&mut self, committed: &[Entry]) -> Result<(), Error> {
        for entry in committed {
            self.change_members(entry)?;
        }
        if let Some(last) = committed.last() {
            let entries = self.entries_mut()?;
            let end = entries.end_of(last.index)?;
            entries.trim(last.index);
            entries.log.note_committed(end);
            assert!(end.index >= self.committed.index, "what is committed stays committed");
            self.committed = end;
        }
        self.read_requests.complete(&self.committed);
        Ok(())
    }
}
