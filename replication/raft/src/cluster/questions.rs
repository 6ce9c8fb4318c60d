//! Questions about the log's end: whoever has executed up to the answer has seen everything that was
//! answered anywhere before the question.

use raft::Ready;

use super::Cluster;
use crate::Read;
use crate::planted::Fault;

/// A question that got no answer is asked again: a leader that is new says nothing.
const ASK_AGAIN_NS: u64 = 50_000_000;

#[derive(Debug, Default)]
pub(super) struct Questions {
    pub(super) newest: u64,
    asked_at: u64,
    /// Answered, but not committed so far here: question and index.
    waiting: Option<(u64, u64)>,
    pub(super) answered: Read,
}

impl Cluster {
    pub(super) fn ask_again(&mut self) {
        let Questions { newest, asked_at, answered, waiting } = &self.questions;
        let is_open =
            answered.question < *newest && waiting.is_none_or(|(asked, _)| asked < *newest);
        if is_open && self.now.monotonic.saturating_sub(*asked_at) >= ASK_AGAIN_NS {
            self.ask();
        }
    }

    pub(super) fn ask(&mut self) {
        self.questions.asked_at = self.now.monotonic;
        if self.planted.has(Fault::ReadsAlone) && self.leads() {
            let index = self.raw.raft.raft_log.committed;
            self.questions.waiting = Some((self.questions.newest, index));
            return;
        }
        // The leader tells questions apart by their bytes alone: those of an earlier start, too.
        let (start, question) = (self.promises.facts().own.draw, self.questions.newest);
        self.raw.read_index([start.to_le_bytes(), question.to_le_bytes()].concat());
    }

    pub(super) fn take_answers(&mut self, ready: &mut Ready) {
        let start = self.promises.facts().own.draw.to_le_bytes();
        for state in ready.take_read_states() {
            // The leader may still answer what this node has asked before its last start.
            let Some(question) = state.request_ctx.strip_prefix(&start) else { continue };
            let question = question.first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes));
            if self.questions.waiting.is_none_or(|(waiting, _)| waiting <= question) {
                self.questions.waiting = Some((question, state.index));
            }
        }
    }

    pub(super) fn answer_questions(&mut self) {
        if let Some((question, index)) = self.questions.waiting
            && index <= self.committed.index
        {
            assert!(question <= self.questions.newest, "an answer to what nobody has asked");
            self.questions.waiting = None;
            self.questions.answered = Read { question, sequence: self.committed.sequence };
        }
    }
}
