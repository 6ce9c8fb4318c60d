//! Linearizable reads of account data in a cluster. A read waits until this node has applied everything that
//! any node had responded to before the read began. Otherwise it could report that an existing order does not
//! exist.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use super::failure::Failure;
use super::host::Cluster;

/// The callback of a read. It gets the state `S` once that has caught up, or an error.
pub(super) type Reader<S> = Box<dyn FnOnce(Result<&mut S, Failure>) + Send>;

/// A pending read.
pub(super) struct Read<S> {
    /// The id of its read index request.
    read_id: u64,
    since: Instant,
    pub(super) reader: Reader<S>,
}

/// Pending reads, in the order of their ids.
pub(super) struct Reads<S> {
    waiting: VecDeque<Read<S>>,
}

impl<S> Default for Reads<S> {
    fn default() -> Reads<S> {
        Reads { waiting: VecDeque::new() }
    }
}

impl<S> Reads<S> {
    pub(super) fn push(&mut self, read_id: u64, reader: Reader<S>) {
        let since = Instant::now();
        self.waiting.push_back(Read { read_id, since, reader });
    }

    /// Returns how many reads can be served once all events published so far are applied.
    pub(super) fn count_ready(&self, cluster: Option<&dyn Cluster>) -> usize {
        self.waiting
            .iter()
            .take_while(|read| cluster.is_none_or(|it| it.is_caught_up(read.read_id)))
            .count()
    }

    pub(super) fn take(&mut self, count: usize) -> Vec<Read<S>> {
        self.waiting.drain(..count.min(self.waiting.len())).collect()
    }

    /// Fails the reads that have waited for this long, because the other nodes' progress is unknown.
    pub(super) fn time_out(&mut self, after: Duration) {
        while let Some(read) = self.waiting.pop_front_if(|read| read.since.elapsed() >= after) {
            (read.reader)(Err(Failure::Busy));
        }
    }
}
