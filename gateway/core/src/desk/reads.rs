//! What accounts ask about themselves while other nodes serve them, too: it is answered when this node
//! has everything that any of them had answered before the question. An answer that lacked an order
//! would say that there is none.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::pending::Failure;
use super::{Desk, Host};

/// Answers from the desk as it then is, or says why not.
pub type Reader<D> = Box<dyn FnOnce(Result<&Desk<D>, Failure>) + Send>;

/// A question that waits.
pub(super) struct Read<D> {
    /// Its number at the host.
    question: u64,
    since: Instant,
    pub(super) reader: Reader<D>,
}

/// Questions that wait, in the order of their numbers.
pub(super) struct Reads<D> {
    waiting: VecDeque<Read<D>>,
}

impl<D> Default for Reads<D> {
    fn default() -> Reads<D> {
        Reads { waiting: VecDeque::new() }
    }
}

impl<D> Reads<D> {
    pub(super) fn push(&mut self, question: u64, reader: Reader<D>) {
        let since = Instant::now();
        self.waiting.push_back(Read { question, since, reader });
    }

    /// How many may be answered once everything is folded that is published now.
    pub(super) fn count_ready(&self, host: &dyn Host) -> usize {
        self.waiting.iter().take_while(|read| host.has_all(read.question)).count()
    }

    pub(super) fn take(&mut self, count: usize) -> Vec<Read<D>> {
        self.waiting.drain(..count.min(self.waiting.len())).collect()
    }

    /// Refuses those that have waited for so long: nobody knows what other nodes have answered.
    pub(super) fn give_up(&mut self, after: Duration) {
        while let Some(read) = self.waiting.pop_front_if(|read| read.since.elapsed() >= after) {
            (read.reader)(Err(Failure::Busy));
        }
    }
}
