//! Builds the messages from the event log. Their content and order are the same on every node and after every
//! start.
//!
//! A command's stream messages come first, then its events. While other messages are in flight, the events of
//! several commands are batched into one message, as long as they fit.

use std::mem;

use async_nats::Subject;
use binance_streams::Relay;
use bus::{EventReader, LoggedEvent};
use protocol::{Event, Records, RollingHash, Sequence};

use crate::StartPoint;
use crate::error::FanoutError;
use crate::position::{Id, MessagePosition, StoredPosition};
use crate::window::{Message, Window};

/// The maximum size of the events in one message. It decides how long commands are split, so it must be the
/// same in all builds.
pub(crate) const EVENTS_BYTES_MAX: usize = 128 << 10;
/// The approximate number of events that one poll reads.
const EVENTS_PER_POLL: usize = 4_096;

/// Reads the event log and writes messages.
pub(crate) struct MessageBuilder {
    reader: EventReader,
    writer: Writer,
}

struct Writer {
    /// The first part of every subject.
    subject: String,
    relay: Relay,
    /// The command that is being read; 0 before the first.
    sequence: u64,
    /// Its events so far.
    records: Vec<u8>,
    /// The events of complete commands that are not in a message yet, and the last of those commands.
    batch: (Vec<u8>, u64),
    /// The hash of all events before `records`.
    hash: RollingHash,
    /// JetStream's position at the start.
    stored: StoredPosition,
    /// Whether the log was checked to pass through that position with the same hash.
    is_checked: bool,
}

impl MessageBuilder {
    /// Resumes after the messages that JetStream has.
    pub(crate) fn new(
        start: StartPoint,
        stored: &StoredPosition,
        subject: &str,
        topics: &[String],
    ) -> Result<MessageBuilder, FanoutError> {
        let StartPoint { market, sequence, stamp, mut reader } = start;
        reader.stop_at_fence();
        let begins = MessagePosition::after(sequence.0);
        let mut writer = Writer {
            subject: subject.to_owned(),
            relay: Relay::new(topics.to_vec(), market, stamp, sequence),
            sequence: Sequence::NONE.0,
            records: Vec::new(),
            batch: (Vec::new(), 0),
            hash: RollingHash(reader.hash()),
            stored: *stored,
            is_checked: begins > stored.events,
        };
        writer.is_stored(begins)?;
        Ok(MessageBuilder { reader, writer })
    }

    /// Builds some messages. While others are in flight (`is_busy`), a command's events may wait to be
    /// batched with the next one's. Returns `true` if there is more to read.
    pub(crate) fn poll(&mut self, window: &mut Window, is_busy: bool) -> Result<bool, FanoutError> {
        let MessageBuilder { reader, writer } = self;
        if reader.has_new_events() {
            let read = reader.poll_some(EVENTS_PER_POLL, |seen| Ok(writer.apply(&seen, window)?));
            read.map_err(|error| match error.downcast::<FanoutError>() {
                Ok(fanout_error) => fanout_error,
                Err(error) => FanoutError::Log(format!("{error:#}")),
            })?;
            if !reader.is_drained() {
                return Ok(true);
            }
            writer.end_command(window)?;
        }
        if !is_busy {
            writer.end_batch(window);
        }
        Ok(false)
    }

    /// Whether the log ends before JetStream's last event.
    pub(crate) fn is_behind_stream(&self) -> bool {
        !self.writer.is_checked && self.reader.is_drained()
    }

    /// Whether every event of the log is in a message.
    pub(crate) fn is_done(&self) -> bool {
        !self.reader.has_new_events() && self.writer.batch.0.is_empty()
    }
}

impl Writer {
    fn apply(&mut self, seen: &LoggedEvent<'_>, window: &mut Window) -> Result<(), FanoutError> {
        if let Event::CommandBegan(began) = seen.event {
            self.end_command(window)?;
            self.sequence = began.sequence.0;
        }
        self.relay.apply(seen.event, seen.command);
        self.records.extend_from_slice(seen.record);
        Ok(())
    }

    /// Called after the last event of a command.
    fn end_command(&mut self, window: &mut Window) -> Result<(), FanoutError> {
        if self.records.is_empty() {
            return Ok(());
        }
        self.relay.settle();
        if self.batch.0.len() + self.records.len() > EVENTS_BYTES_MAX {
            self.end_batch(window);
        }
        for (count, message) in (1..).zip(self.relay.take()) {
            let position = MessagePosition { sequence: self.sequence, count };
            if position > self.stored.streams {
                let subject = subject_of(&self.subject, &message.stream);
                push(window, Id::Stream(position), subject, message.payload.as_bytes().to_vec(), 0);
            }
        }
        let records = mem::take(&mut self.records);
        let parts = parts(&records);
        for (count, part) in (1..).zip(&parts) {
            let is_last = count as usize == parts.len();
            let sequence = self.sequence;
            let position = if is_last {
                MessagePosition::after(sequence)
            } else {
                MessagePosition { sequence, count }
            };
            self.hash.add(part);
            if self.is_stored(position)? {
                continue;
            }
            self.batch.0.extend_from_slice(part);
            self.batch.1 = sequence;
            if !is_last {
                self.push_batch(Id::Events(position), window);
            }
        }
        // Reuse the buffer for the next command.
        self.records = records;
        self.records.clear();
        Ok(())
    }

    /// Returns whether JetStream has the events up to this position. Fails if its events differ from ours.
    fn is_stored(&mut self, position: MessagePosition) -> Result<bool, FanoutError> {
        let StoredPosition { events, hash, .. } = self.stored;
        if !self.is_checked && position >= events {
            if position > events || self.hash.0 != hash {
                return Err(FanoutError::Forked { sequence: events.sequence });
            }
            self.is_checked = true;
        }
        Ok(position <= events)
    }

    fn end_batch(&mut self, window: &mut Window) {
        if !self.batch.0.is_empty() {
            self.push_batch(Id::Events(MessagePosition::after(self.batch.1)), window);
        }
    }

    fn push_batch(&mut self, id: Id, window: &mut Window) {
        let subject = Subject::from(format!("{}.events", self.subject));
        push(window, id, subject, mem::take(&mut self.batch.0), self.hash.0);
    }
}

fn push(window: &mut Window, id: Id, subject: Subject, payload: Vec<u8>, hash: u64) {
    window.push(Message { id, subject, payload: payload.into(), hash, mark: 0 });
}

/// Splits records into parts that fit a message. A command is always split in the same way.
fn parts(records: &[u8]) -> Vec<&[u8]> {
    let (mut parts, mut begin, mut end) = (Vec::with_capacity(1), 0, 0);
    if records.len() > EVENTS_BYTES_MAX {
        for view in Records::new(records).map_while(Result::ok) {
            let next = view.offset + view.bytes.len();
            if next - begin > EVENTS_BYTES_MAX && end > begin {
                parts.push(&records[begin..end]);
                begin = end;
            }
            end = next;
        }
    }
    parts.push(&records[begin..]);
    parts
}

/// `btcusdt@depth@100ms` → `outcry.btcusdt.depth@100ms`. Characters with a meaning in a subject are
/// percent-encoded; no stream name contains a percent sign.
fn subject_of(first: &str, stream: &str) -> Subject {
    let (symbol, topic) = stream.split_once('@').unwrap_or((stream, ""));
    let symbol = symbol.replace('.', "%2E");
    Subject::from(format!("{first}.streams.{symbol}.{topic}"))
}

#[cfg(test)]
mod tests {
    use protocol::event::{CommandAnswered, StateHashed};

    use super::*;

    #[test]
    fn a_subject_has_one_part_for_each_part_of_a_name() {
        let subject = |stream| subject_of("a.b", stream).to_string();
        assert_eq!(subject("btcusdt@depth@100ms"), "a.b.streams.btcusdt.depth@100ms");
        assert_eq!(subject("brk.busdt@trade"), "a.b.streams.brk%2Ebusdt.trade");
    }

    #[test]
    fn a_long_command_is_divided_between_records() {
        let mut records = Vec::new();
        Event::from(CommandAnswered { sequence: Sequence(1) }).encode(&mut records);
        assert_eq!(parts(&records), [&*records]);
        let hashed = Event::from(StateHashed { sequence: Sequence(1), state_hash: 2 });
        while records.len() <= 2 * EVENTS_BYTES_MAX {
            hashed.encode(&mut records);
        }
        let parts = parts(&records);
        assert_eq!(parts.len(), 3);
        assert_eq!(parts.concat(), records);
        for part in parts {
            assert!(part.len() <= EVENTS_BYTES_MAX && Records::new(part).all(|it| it.is_ok()));
        }
    }
}
