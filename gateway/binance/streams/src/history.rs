//! Replay buffers of recent messages, for subscribers over HTTP that resume.

use std::collections::VecDeque;
use std::collections::vec_deque::Iter;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::str::FromStr;
use std::sync::Arc;
use std::{fmt, mem};

use protocol::{Sequence, Stamp};

/// The size limit of all replay buffers together. At the limit a buffer drops its own oldest messages.
pub const REPLAY_BYTES_MAX: usize = 256 * 1024 * 1024;

/// The position of a subscriber over HTTP: after the `count`-th of its messages at this sequence of the event
/// log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct EventId {
    pub sequence: Sequence,
    pub count: u32,
}

impl EventId {
    /// The id of the next message.
    pub(super) fn next(self, sequence: Sequence) -> EventId {
        let before = if self.sequence == sequence { self.count } else { 0 };
        EventId { sequence, count: before.saturating_add(1) }
    }
}

impl fmt::Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.sequence, self.count)
    }
}

/// The text is not an [`EventId`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InvalidEventId;

impl FromStr for EventId {
    type Err = InvalidEventId;

    fn from_str(text: &str) -> Result<EventId, InvalidEventId> {
        let (sequence, count) = text.trim().split_once('.').ok_or(InvalidEventId)?;
        let sequence = Sequence(sequence.parse().map_err(|_| InvalidEventId)?);
        Ok(EventId { sequence, count: count.parse().map_err(|_| InvalidEventId)? })
    }
}

/// How a message is found among those of another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum MessageKind {
    /// Every node sends the same bytes at the same sequence.
    Log,
    /// It shows a state at the time of this node's clock.
    Local,
    /// It shows a book of another venue after this update of the venue; 0 if the book is not synced.
    Venue { book: u32, update: u64 },
}

/// A hash that all nodes agree on. It is never 0.
pub(super) fn short_hash(value: impl Hash) -> u32 {
    (BuildHasherDefault::<DefaultHasher>::default().hash_one(value) as u32).max(1)
}

/// One message that was sent.
#[derive(Debug, Clone)]
pub(super) struct SentMessage {
    pub(super) sequence: Sequence,
    /// An ordinal that increases over all messages of all streams.
    pub(super) ordinal: u64,
    pub(super) kind: MessageKind,
    pub(super) payload: Arc<str>,
}

impl SentMessage {
    fn bytes(&self) -> usize {
        self.payload.len() + mem::size_of::<SentMessage>()
    }
}

/// The newest messages of one stream in one time unit.
///
/// **Invariants:** it has every message sent after both `created` and `evicted`; ordinals ascend.
#[derive(Debug, Default)]
pub(super) struct ReplayBuffer {
    messages: VecDeque<SentMessage>,
    /// The sequence at which it was begun.
    created: Sequence,
    /// The sequence of the newest message that was dropped.
    evicted: Option<Sequence>,
    listeners: usize,
    /// When the last listener left.
    left: Stamp,
}

impl ReplayBuffer {
    pub(super) fn new(created: Sequence) -> ReplayBuffer {
        ReplayBuffer { created, ..ReplayBuffer::default() }
    }

    /// Sets the earliest sequence that it covers.
    pub(super) fn begin(&mut self, created: Sequence) {
        self.created = created;
    }

    pub(super) fn join(&mut self) {
        self.listeners += 1;
    }

    pub(super) fn leave(&mut self, now: Stamp) {
        self.listeners = self.listeners.saturating_sub(1);
        self.left = now;
    }

    /// Whether its last subscriber left more than `kept_ns` ago.
    pub(super) fn is_expired(&self, now: Stamp, kept_ns: u64) -> bool {
        self.listeners == 0 && now.0.saturating_sub(self.left.0) > kept_ns
    }

    /// Whether it still has every message of this sequence and of all later ones.
    pub(super) fn covers(&self, sequence: Sequence) -> bool {
        self.created <= sequence && self.evicted.is_none_or(|evicted| evicted < sequence)
    }

    /// Messages of this sequence and later ones.
    pub(super) fn from(&self, sequence: Sequence) -> Iter<'_, SentMessage> {
        self.after(sequence, 0)
    }

    /// Returns the messages after the one with this sequence and ordinal. Ordinals count from 1.
    pub(super) fn after(&self, sequence: Sequence, ordinal: u64) -> Iter<'_, SentMessage> {
        let is_before = |it: &SentMessage| (it.sequence, it.ordinal) <= (sequence, ordinal);
        self.messages.range(self.messages.partition_point(is_before)..)
    }

    /// How many messages a sequence has.
    pub(super) fn at(&self, sequence: Sequence) -> usize {
        self.from(sequence).take_while(|it| it.sequence == sequence).count()
    }
}

/// The limits and the total size of all replay buffers.
#[derive(Debug)]
pub(super) struct ReplayBudget {
    messages_max: usize,
    bytes_max: usize,
    bytes: usize,
}

impl ReplayBudget {
    pub(super) fn new(messages_max: usize, bytes_max: usize) -> ReplayBudget {
        ReplayBudget { messages_max, bytes_max, bytes: 0 }
    }

    pub(super) fn keep(&mut self, buffer: &mut ReplayBuffer, message: SentMessage) {
        let is_newest = buffer.messages.back().is_none_or(|last| last.ordinal < message.ordinal);
        assert!(is_newest, "the ordinals of a replay buffer must ascend");
        self.bytes += message.bytes();
        buffer.messages.push_back(message);
        while self.bytes > self.bytes_max || buffer.messages.len() > self.messages_max {
            let Some(oldest) = buffer.messages.pop_front() else { break };
            self.bytes -= oldest.bytes();
            buffer.evicted = Some(oldest.sequence);
        }
    }

    pub(super) fn forget(&mut self, buffer: ReplayBuffer) {
        self.bytes -= buffer.messages.iter().map(SentMessage::bytes).sum::<usize>();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_recordings_together_are_bounded() {
        let message = |sequence, length| SentMessage {
            kind: MessageKind::Log,
            sequence: Sequence(sequence),
            ordinal: sequence,
            payload: "x".repeat(length).into(),
        };
        let each = message(1, 100).bytes();
        let mut records = ReplayBudget::new(1_000, 10 * each);
        let mut buffers = [(); 2].map(|()| ReplayBuffer::new(Sequence(0)));
        for sequence in 1..=20 {
            records.keep(&mut buffers[0], message(sequence, 100));
        }
        assert_eq!(buffers[0].from(Sequence(0)).count(), 10);
        assert!(buffers[0].covers(Sequence(11)) && !buffers[0].covers(Sequence(10)));
        // No room is left for a second buffer, so it must not claim to cover the message that it dropped.
        records.keep(&mut buffers[1], message(21, 100));
        assert!(!buffers[1].covers(Sequence(21)) && buffers[1].covers(Sequence(22)));
        for buffer in buffers {
            records.forget(buffer);
        }
        assert_eq!(records.bytes, 0);
    }

    #[test]
    fn ids_are_printed_and_read_back() {
        let id = EventId { sequence: Sequence(12), count: 3 };
        assert_eq!(id.to_string().parse(), Ok(id));
        assert_eq!(id.next(Sequence(12)).to_string(), "12.4");
        assert_eq!(id.next(Sequence(13)).to_string(), "13.1");
        for text in ["", ".", "1", "1.", ".1", "1.2.3", "1.-2", "a.b"] {
            assert_eq!(text.parse::<EventId>(), Err(InvalidEventId), "{text}");
        }
    }
}
