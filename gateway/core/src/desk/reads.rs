//! What accounts ask about themselves while other nodes serve them, too: it is answered when this node
//! has everything that any of them had answered before the question. An answer that lacked an order
//! would say that there is none.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::host::Cluster;
use super::pending::Failure;

/// Answers from the state `S` as it then is, or says why not.
pub(super) type Reader<S> = Box<dyn FnOnce(Result<&S, Failure>) + Send>;

/// A question that waits.
pub(super) struct Read<S> {
    /// Its number at the host.
    question: u64,
    since: Instant,
    pub(super) reader: Reader<S>,
}

/// Questions that wait, in the order of their numbers.
pub(super) struct Reads<S> {
    waiting: VecDeque<Read<S>>,
}

impl<S> Default for Reads<S> {
    fn default() -> Reads<S> {
        Reads { waiting: VecDeque::new() }
    }
}

impl<S> Reads<S> {
    pub(super) fn push(&mut self, question: u64, reader: Reader<S>) {
        let since = Instant::now();
        self.waiting.push_back(Read { question, since, reader });
    }

    /// How many may be answered once everything is folded that is published now.
    pub(super) fn count_ready(&self, cluster: Option<&dyn Cluster>) -> usize {
        self.waiting
            .iter()
            .take_while(|read| cluster.is_none_or(|it| it.has_all(read.question)))
            .count()
    }

    pub(super) fn take(&mut self, count: usize) -> Vec<Read<S>> {
        self.waiting.drain(..count.min(self.waiting.len())).collect()
    }

    /// Refuses those that have waited for so long: nobody knows what other nodes have answered.
    pub(super) fn give_up(&mut self, after: Duration) {
        while let Some(read) = self.waiting.pop_front_if(|read| read.since.elapsed() >= after) {
            (read.reader)(Err(Failure::Busy));
        }
    }
}
