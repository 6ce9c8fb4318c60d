//! The leader's proposal queues: one for each slot of each node, including the leader's own.
//!
//! A node resends every command that it does not know to be executed. A resent command replaces the queued
//! ones from its number on, and a join replaces the entire queue.

use std::collections::{BTreeMap, VecDeque};

use protocol::plain::Plain;
use protocol::record::RECORD_HEADER_LENGTH;
use protocol::{Origin, RecordView, Records};

use crate::NodeId;

#[derive(Default)]
struct ProposalQueue {
    /// The queued records, back to back, from `start` on.
    bytes: Vec<u8>,
    start: usize,
    waiting: VecDeque<QueuedRecord>,
}

#[derive(Clone, Copy)]
struct QueuedRecord {
    incarnation: u32,
    /// 0 for a join or another unnumbered command.
    number: u64,
    length: usize,
}

impl ProposalQueue {
    fn clear(&mut self) {
        self.bytes.clear();
        self.waiting.clear();
        self.start = 0;
    }

    fn make_room_for(&mut self, origin: &Origin) {
        let is_replaced = |waiting: &QueuedRecord| {
            origin.number == 0
                || waiting.incarnation != origin.incarnation
                || waiting.number >= origin.number
        };
        while let Some(last) = self.waiting.pop_back_if(|waiting| is_replaced(waiting)) {
            self.bytes.truncate(self.bytes.len() - last.length);
            assert!(self.start <= self.bytes.len(), "what was taken is gone already");
        }
    }

    fn push(&mut self, origin: &Origin, record: &[u8]) {
        let (incarnation, number, length) = (origin.incarnation, origin.number, record.len());
        self.waiting.push_back(QueuedRecord { incarnation, number, length });
        self.bytes.extend_from_slice(record);
    }

    fn length(&self) -> usize {
        self.bytes.len() - self.start
    }
}

pub(crate) struct ProposalQueues {
    slots: BTreeMap<(u8, u8), ProposalQueue>,
    /// The most bytes queued for one slot. Commands that do not fit are dropped, and will be resent.
    bytes_max: usize,
    /// The slot that is taken from first next time, so that none starves the others.
    first: usize,
    /// The only node and slot that is taken from.
    pub(crate) exclusive: Option<(NodeId, u8)>,
}

impl ProposalQueues {
    pub(crate) fn new(bytes_max: usize) -> ProposalQueues {
        ProposalQueues { slots: BTreeMap::new(), bytes_max, first: 0, exclusive: None }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.slots.values().all(|queue| queue.waiting.is_empty())
    }

    pub(crate) fn clear(&mut self) {
        self.slots.values_mut().for_each(ProposalQueue::clear);
    }

    /// Queues a node's records. Malformed records, and those with another node's origin, are dropped.
    pub(crate) fn offer(&mut self, from: NodeId, records: &[u8]) {
        let mut full = None;
        for view in Records::new(records) {
            let Some((view, origin)) = view.ok().and_then(|view| Some((view, origin_of(&view)?)))
            else {
                return;
            };
            // The log's own commands have no origin.
            if u32::from(origin.node) != from.0 && origin.node != 0 {
                return;
            }
            let key = (origin.node, origin.slot);
            let queue = self.slots.entry(key).or_default();
            queue.make_room_for(&origin);
            if full == Some(key) || queue.length() + view.bytes.len() > self.bytes_max {
                // Nothing may overtake what was dropped.
                full = Some(key);
                continue;
            }
            queue.push(&origin, view.bytes);
        }
    }

    /// Moves up to `bytes_max` of queued records into a batch. Returns the number of commands moved.
    pub(crate) fn take(&mut self, bytes_max: usize, batch: &mut Vec<u8>) -> u32 {
        let (slots, mut count) = (self.slots.len().max(1), 0);
        let first = self.first % slots;
        self.first = first + 1;
        let order = (first..slots).chain(0..first);
        for at in order {
            let Some((&(node, slot), queue)) = self.slots.iter_mut().nth(at) else { continue };
            if self.exclusive.is_some_and(|exclusive| exclusive != (NodeId(node.into()), slot)) {
                continue;
            }
            while let Some(next) = queue.waiting.front().copied() {
                if batch.len() + next.length > bytes_max {
                    return count;
                }
                let end = queue.start + next.length;
                assert!(end <= queue.bytes.len(), "a record that waits has its bytes");
                batch.extend_from_slice(queue.bytes.get(queue.start..end).unwrap_or_default());
                queue.start = end;
                queue.waiting.pop_front();
                count += 1;
            }
            queue.clear();
        }
        count
    }
}

/// Each command begins with its envelope, which begins with the origin.
fn origin_of(view: &RecordView<'_>) -> Option<Origin> {
    Origin::get(view.bytes.get(RECORD_HEADER_LENGTH..)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::command::{Envelope, GatewayJoined, SetRules};
    use protocol::record::encode;

    const ROOM: usize = 10 * 48;

    /// Numbered commands, or a join for 0.
    fn records(node: u8, incarnation: u32, numbers: &[u64]) -> Vec<u8> {
        let mut bytes = Vec::new();
        for &number in numbers {
            let origin = Origin { node, slot: 1, incarnation, number };
            let envelope = Envelope { origin, ..Envelope::INTERNAL };
            match number {
                0 => encode(&GatewayJoined { envelope, nonce: 1 }, &mut bytes),
                _ => encode(&SetRules { envelope, rules: 1 }, &mut bytes),
            }
        }
        bytes
    }

    fn numbers(queues: &mut ProposalQueues) -> Vec<(u8, u64)> {
        let mut batch = Vec::new();
        let count = queues.take(usize::MAX, &mut batch);
        let found: Vec<_> = Records::new(&batch)
            .map(|view| origin_of(&view.unwrap()).unwrap())
            .map(|origin| (origin.node, origin.number))
            .collect();
        assert_eq!(found.len(), count as usize);
        found
    }

    #[test]
    fn what_is_sent_again_takes_the_place_of_what_waits() {
        let mut queues = ProposalQueues::new(ROOM);
        queues.offer(NodeId(2), &records(2, 1, &[5, 6, 7]));
        queues.offer(NodeId(2), &records(2, 1, &[6, 7, 8]));
        assert_eq!(numbers(&mut queues), [(2, 5), (2, 6), (2, 7), (2, 8)]);
        assert!(queues.is_empty());
        queues.offer(NodeId(2), &records(2, 1, &[5, 6]));
        queues.offer(NodeId(2), &records(2, 0, &[0]));
        assert_eq!(numbers(&mut queues), [(2, 0)]);
    }

    #[test]
    fn the_other_slots_wait_while_one_is_exclusive() {
        let mut queues = ProposalQueues::new(ROOM);
        queues.exclusive = Some((NodeId(1), 1));
        queues.offer(NodeId(2), &records(2, 1, &[5]));
        queues.offer(NodeId(1), &records(1, 1, &[8]));
        assert_eq!(numbers(&mut queues), [(1, 8)]);
        queues.exclusive = None;
        assert_eq!(numbers(&mut queues), [(2, 5)]);
    }

    #[test]
    fn nothing_overtakes_what_did_not_fit() {
        let mut queues = ProposalQueues::new(ROOM);
        let all: Vec<u64> = (1..=20).collect();
        queues.offer(NodeId(2), &records(2, 1, &all));
        let taken = numbers(&mut queues);
        assert_eq!(taken.len(), 10);
        assert!(taken.iter().zip(1..).all(|(taken, number)| *taken == (2, number)));
    }

    #[test]
    fn a_node_speaks_for_itself_only() {
        let mut queues = ProposalQueues::new(ROOM);
        queues.offer(NodeId(2), &records(3, 1, &[1]));
        queues.offer(NodeId(2), &records(2, 1, &[1])[..40]);
        assert!(queues.is_empty());
    }

    #[test]
    fn no_slot_starves_the_others() {
        let mut queues = ProposalQueues::new(ROOM);
        queues.offer(NodeId(1), &records(1, 1, &[1, 2]));
        queues.offer(NodeId(2), &records(2, 1, &[1, 2]));
        let mut batch = Vec::new();
        assert_eq!(queues.take(2 * 48, &mut batch), 2);
        queues.offer(NodeId(1), &records(1, 1, &[3, 4]));
        assert_eq!(numbers(&mut queues), [(2, 1), (2, 2), (1, 3), (1, 4)]);
    }
}
