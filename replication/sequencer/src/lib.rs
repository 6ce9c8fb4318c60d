//! The sequencer: polls the rings of all producers and merges their commands into ordered batches.
//!
//! A record's position in the batch is its position in the log, and the order within a ring is preserved. A
//! command stays in its ring until it is permanently in the log or executed, so a command that is lost on
//! the way is collected again; the engine drops duplicates. Unnumbered commands (a gateway's join, the start
//! of a log) leave the ring as soon as they are proposed, and their sender retries. The sequencer does not
//! interpret commands: it only checks that each record that gets a sequence number can be decoded.

use std::collections::VecDeque;

use protocol::plain::Plain;
use protocol::record::{RECORD_HEADER_LENGTH, RECORD_LENGTH_MAX};
use protocol::{Command, Origin, RecordView};
use store::ring::Consumer;

/// Commands that are ready to be proposed together.
#[derive(Debug, Clone, Copy)]
pub struct Batch<'a> {
    /// Records, one after the other.
    pub records: &'a [u8],
    pub count: u32,
}

/// How far the commands of a slot were executed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SlotProgress {
    /// The incarnation of the slot's current holder.
    pub incarnation: u32,
    /// The number of its last executed command.
    pub number: u64,
}

impl SlotProgress {
    /// Whether this command is done with. All commands of the slot's earlier holders are.
    fn covers(&self, origin: &Origin) -> bool {
        match self.incarnation.wrapping_sub(origin.incarnation) {
            0 => origin.number <= self.number,
            later => later <= u32::MAX / 2,
        }
    }
}

/// One producer's ring.
struct InputRing {
    consumer: Consumer,
    /// The last numbered command collected since the last proposal.
    last: Option<Origin>,
    /// Batches that are proposed but not released: the last numbered command of each, and the ring position
    /// after it.
    proposed: VecDeque<(Option<Origin>, u64)>,
    /// The count of records that were dropped because they were not commands. This is a producer's bug.
    unreadable: u64,
}

/// **Invariants:** the records in `batch` were taken from the rings and are not proposed yet.
pub struct Sequencer {
    inputs: Vec<InputRing>,
    batch: Vec<u8>,
    count: u32,
    count_max: usize,
    /// The ring that is polled first next time, so that none starves the others.
    first: usize,
    /// Only the ring that was attached first is polled.
    is_exclusive: bool,
}

impl Sequencer {
    /// `payload_length_max`: the longest batch that the log takes.
    pub fn new(payload_length_max: usize) -> Sequencer {
        let count_max = (payload_length_max / RECORD_LENGTH_MAX).max(1);
        let batch = Vec::with_capacity(count_max * RECORD_LENGTH_MAX);
        Sequencer { inputs: Vec::new(), batch, count: 0, count_max, first: 0, is_exclusive: false }
    }

    /// Adds a producer's ring.
    pub fn attach(&mut self, consumer: Consumer) {
        let proposed = VecDeque::new();
        self.inputs.push(InputRing { consumer, last: None, proposed, unreadable: 0 });
    }

    /// Detaches the most recently attached rings. Unreleased commands stay in them.
    pub fn detach(&mut self, rings: usize) {
        self.inputs.truncate(self.inputs.len().saturating_sub(rings));
    }

    /// While this is on, the commands of all rings but the first one wait there.
    pub fn set_exclusive(&mut self, is_exclusive: bool) {
        self.is_exclusive = is_exclusive;
    }

    /// The number of rings that are polled.
    fn polled_rings(&self) -> usize {
        if self.is_exclusive { self.inputs.len().min(1) } else { self.inputs.len() }
    }

    /// Returns the next batch to propose: the previous one if it was not proposed, or else what the rings hold.
    pub fn collect(&mut self) -> Result<Option<Batch<'_>>, store::Error> {
        if self.count == 0 {
            self.poll_rings()?;
        }
        let Sequencer { batch, count, .. } = self;
        Ok((*count > 0).then_some(Batch { records: batch, count: *count }))
    }

    fn poll_rings(&mut self) -> Result<(), store::Error> {
        let rings = self.polled_rings();
        for at in 0..rings {
            let room = self.count_max - self.count as usize;
            let input = &mut self.inputs[(self.first + at) % rings];
            let (batch, count) = (&mut self.batch, &mut self.count);
            let (unreadable, last) = (&mut input.unreadable, &mut input.last);
            input.consumer.poll(room, |bytes| match is_command(bytes) {
                true => {
                    batch.extend_from_slice(bytes);
                    *count += 1;
                    *last = numbered(bytes).or(*last);
                }
                false => *unreadable += 1,
            })?;
        }
        self.first = (self.first + 1) % rings.max(1);
        Ok(())
    }

    /// Is there anything to collect?
    pub fn has_work(&self) -> bool {
        let polled = &self.inputs[..self.polled_rings()];
        self.count > 0 || polled.iter().any(|input| input.consumer.has_work())
    }

    /// Whether any proposed command is not released yet.
    pub fn has_unreleased(&self) -> bool {
        self.inputs.iter().any(|input| !input.proposed.is_empty())
    }

    /// Marks the current batch as proposed.
    pub fn mark_proposed(&mut self) {
        for input in &mut self.inputs {
            let taken = input.consumer.taken();
            if input.proposed.back().map_or(input.consumer.released(), |(_, at)| *at) < taken {
                input.proposed.push_back((input.last.take(), taken));
            }
        }
        self.batch.clear();
        self.count = 0;
    }

    /// Releases executed commands from the rings, so that producers can reuse the space. Returns true if any
    /// were released.
    pub fn release(&mut self, executed: impl Fn(u8) -> SlotProgress) -> bool {
        let mut has_released = false;
        for input in &mut self.inputs {
            while let Some((last, taken)) = input.proposed.front() {
                if last.is_some_and(|last| !executed(last.slot).covers(&last)) {
                    break;
                }
                input.consumer.release(*taken);
                input.proposed.pop_front();
                has_released = true;
            }
        }
        has_released
    }

    /// Releases everything that was proposed, once it is permanently in the log.
    pub fn release_all(&mut self) {
        for input in &mut self.inputs {
            if let Some((_, taken)) = input.proposed.pop_back() {
                input.consumer.release(taken);
                input.proposed.clear();
            }
        }
    }

    /// Rewinds the rings after a loss, so that all unreleased commands are collected again.
    pub fn rewind(&mut self) {
        self.batch.clear();
        self.count = 0;
        for input in &mut self.inputs {
            input.last = None;
            input.proposed.clear();
            input.consumer.rewind_to_released();
        }
    }

    /// The count of records that were dropped because they were not commands.
    pub fn unreadable(&self) -> u64 {
        self.inputs.iter().map(|input| input.unreadable).sum()
    }
}

/// Whether the bytes are exactly one command. The log must hold nothing that cannot be applied.
fn is_command(bytes: &[u8]) -> bool {
    RecordView::read(bytes, 0)
        .is_ok_and(|view| view.bytes.len() == bytes.len() && Command::check(&view))
}

/// The origin of a numbered command. Each command begins with its envelope, which begins with the origin.
fn numbered(command: &[u8]) -> Option<Origin> {
    let origin = Origin::get(command.get(RECORD_HEADER_LENGTH..)?)?;
    (origin.number > 0).then_some(origin)
}

#[cfg(test)]
mod tests {
    use super::*;
    use protocol::command::{Envelope, GatewayJoined, SetRules};
    use store::ring::{Class, Producer, anonymous};

    const PAYLOAD_MAX: usize = 4 * RECORD_LENGTH_MAX;

    /// A command of slot 1 in its third incarnation.
    fn command(number: u64) -> Vec<u8> {
        let origin = Origin { node: 1, slot: 1, incarnation: 3, number };
        let envelope = Envelope { origin, ..Envelope::INTERNAL };
        let mut bytes = Vec::new();
        match number {
            0 => Command::from(GatewayJoined { envelope, nonce: 1 }).encode(&mut bytes),
            _ => Command::from(SetRules { envelope, rules: 1 }).encode(&mut bytes),
        }
        bytes
    }

    fn executed(incarnation: u32, number: u64) -> impl Fn(u8) -> SlotProgress {
        move |slot| {
            assert_eq!(slot, 1);
            SlotProgress { incarnation, number }
        }
    }

    fn numbers(batch: Option<Batch<'_>>) -> Vec<u64> {
        let records = batch.map_or(&[][..], |batch| batch.records);
        let views = protocol::Records::new(records).map(|view| Command::decode(&view.unwrap()));
        views.map(|command| command.unwrap().envelope().origin.number).collect()
    }

    fn with_rings(count: usize) -> (Sequencer, Vec<Producer>) {
        let mut sequencer = Sequencer::new(PAYLOAD_MAX);
        let producers = (0..count)
            .map(|_| {
                let (producer, consumer) = anonymous(4096).unwrap();
                sequencer.attach(consumer);
                producer
            })
            .collect();
        (sequencer, producers)
    }

    #[test]
    fn rings_are_taken_in_turn_and_each_in_its_own_order() {
        let (mut sequencer, mut producers) = with_rings(2);
        for number in [1, 2, 3] {
            producers[0].push(&command(number), Class::Order).unwrap();
        }
        producers[1].push(&command(11), Class::Order).unwrap();
        assert_eq!(numbers(sequencer.collect().unwrap()), [1, 2, 3, 11]);
        sequencer.mark_proposed();
        producers[0].push(&command(4), Class::Order).unwrap();
        producers[1].push(&command(12), Class::Order).unwrap();
        assert_eq!(numbers(sequencer.collect().unwrap()), [12, 4]);
    }

    #[test]
    fn a_batch_that_was_not_proposed_is_collected_again() {
        let (mut sequencer, mut producers) = with_rings(1);
        producers[0].push(&command(1), Class::Order).unwrap();
        assert_eq!(numbers(sequencer.collect().unwrap()), [1]);
        producers[0].push(&command(2), Class::Order).unwrap();
        assert_eq!(numbers(sequencer.collect().unwrap()), [1]);
        sequencer.mark_proposed();
        assert_eq!(numbers(sequencer.collect().unwrap()), [2]);
    }

    #[test]
    fn space_is_given_back_when_executed_and_not_before() {
        let (mut sequencer, mut producers) = with_rings(1);
        for number in [6, 7] {
            producers[0].push(&command(number), Class::Order).unwrap();
        }
        let used = producers[0].used();
        assert!(sequencer.collect().unwrap().is_some());
        sequencer.release(executed(3, 7));
        assert_eq!(producers[0].used(), used, "it was not proposed yet");
        sequencer.mark_proposed();
        for before in [executed(3, 6), executed(2, 9)] {
            sequencer.release(before);
            assert_eq!(producers[0].used(), used);
        }
        sequencer.release(executed(3, 7));
        assert_eq!(producers[0].used(), 0);
    }

    #[test]
    fn what_was_lost_is_taken_again_and_a_join_is_not() {
        let (mut sequencer, mut producers) = with_rings(1);
        for number in [0, 1, 2, 3] {
            producers[0].push(&command(number), Class::Order).unwrap();
            assert!(sequencer.collect().unwrap().is_some());
            sequencer.mark_proposed();
            sequencer.release(executed(3, 0));
        }
        sequencer.release(executed(3, 1));
        sequencer.rewind();
        assert_eq!(numbers(sequencer.collect().unwrap()), [2, 3]);
    }

    #[test]
    fn commands_of_a_holder_that_was_replaced_hold_nothing_up() {
        let (mut sequencer, mut producers) = with_rings(1);
        producers[0].push(&command(5), Class::Order).unwrap();
        assert!(sequencer.collect().unwrap().is_some());
        sequencer.mark_proposed();
        sequencer.release(executed(4, 0));
        assert!(!sequencer.has_unreleased());
        assert_eq!(producers[0].used(), 0);
    }

    #[test]
    fn what_is_no_command_never_gets_a_sequence() {
        let (mut sequencer, mut producers) = with_rings(1);
        let mut two = command(1);
        two.extend(command(2));
        for bytes in [&[0; 16][..], &[], &command(3)[..8], &two] {
            producers[0].push(bytes, Class::Order).unwrap();
        }
        assert!(sequencer.collect().unwrap().is_none());
        assert_eq!(sequencer.unreadable(), 4);
        producers[0].push(&command(4), Class::Order).unwrap();
        assert_eq!(numbers(sequencer.collect().unwrap()), [4]);
    }
}
