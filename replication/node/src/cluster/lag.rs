//! Measures how far this node is behind its cluster.
//!
//! It sends a read index request several times a second. Once it has executed up to the result, it has everything that
//! any node had acknowledged when the request was sent. This needs no other node's clock, and covers every cause: a
//! lost or narrow link, a slow disk, and a slow engine.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use replication::ReadIndex;

const PROBE_INTERVAL: Duration = Duration::from_millis(200);
/// Above this, a new probe replaces the one before it.
const PROBES_MAX: usize = 64;

struct Probe {
    request_id: u64,
    sent_at: Instant,
    /// The command that this node must reach; `None` until the leader has confirmed it.
    sequence: Option<u64>,
}

#[derive(Default)]
pub(super) struct LagProbes {
    open: VecDeque<Probe>,
    due: Option<Instant>,
}

impl LagProbes {
    /// Begins a probe if one is due. `request` starts a read index request, and returns its id.
    pub(super) fn send(&mut self, now: Instant, request: impl FnOnce() -> u64) {
        if self.due.is_some_and(|due| now < due) {
            return;
        }
        self.due = Some(now + PROBE_INTERVAL);
        self.open.truncate(PROBES_MAX - 1);
        self.open.push_back(Probe { request_id: request(), sent_at: now, sequence: None });
    }

    /// Ends the probes that this node has reached. Returns when the newest of them was sent.
    pub(super) fn complete(&mut self, read: ReadIndex, executed: u64) -> Option<Instant> {
        for probe in self.open.iter_mut().take_while(|probe| probe.request_id <= read.request_id) {
            probe.sequence.get_or_insert(read.sequence);
        }
        let is_reached = |probe: &mut Probe| probe.sequence.is_some_and(|end| end <= executed);
        std::iter::from_fn(|| self.open.pop_front_if(is_reached)).last().map(|probe| probe.sent_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_current_as_of_the_newest_probe_whose_result_it_has_executed() {
        let start = Instant::now();
        let time_of = |id: u64| start + PROBE_INTERVAL * id as u32;
        let read = |request_id, sequence| ReadIndex { request_id, sequence };
        let mut probes = LagProbes::default();
        for id in 1..=1_000 {
            probes.send(time_of(id), || id);
            probes.send(time_of(id), || unreachable!("none is due"));
        }
        assert_eq!(probes.complete(read(0, 0), 99), None);
        assert_eq!(probes.complete(read(2, 10), 9), None);
        assert_eq!(probes.complete(read(3, 20), 10), Some(time_of(2)));
        assert_eq!(probes.complete(read(1_000, 30), 29), Some(time_of(3)));
        assert_eq!(probes.complete(read(1_000, 30), 30), Some(time_of(1_000)));
    }
}
