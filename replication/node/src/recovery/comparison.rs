//! Comparison of replayed events with the event log, during recovery.

use protocol::{RecordView, Records, RollingHash};
use store::Reader;
use store::segment::Tail;

/// Replay and the event log differ: the log is damaged, or this build's engine behaves differently.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "replay of command {sequence} differs from the event log at position {position}: {what}; run \
     the build that wrote the log, or restore the folder from a backup"
)]
pub struct Divergence {
    pub sequence: u64,
    /// The position of the frame in the event log.
    pub position: u64,
    pub what: &'static str,
}

/// Compares the logged events with the replayed ones.
pub(crate) struct Comparison {
    reader: Reader,
    limit: u64,
    /// The last command that has events in the log.
    last_sequence: u64,
    /// The payload of the frame being compared, and the offset reached in it.
    frame: Vec<u8>,
    at: usize,
    /// The hash in the frame's header. `None` before the first frame.
    frame_hash: Option<u64>,
}

impl Comparison {
    /// Compares from the position of `reader` up to the log's tail.
    pub(crate) fn new(reader: Reader, tail: &Tail) -> Comparison {
        Comparison {
            reader,
            limit: tail.position,
            last_sequence: tail.sequence,
            frame: Vec::new(),
            at: 0,
            frame_hash: None,
        }
    }

    /// Compares the command's events. Returns true once the entire log has been compared.
    pub(crate) fn end_command(
        &mut self,
        sequence: u64,
        replayed: &[u8],
        hash: &mut RollingHash,
    ) -> Result<bool, Divergence> {
        let is_over = sequence >= self.last_sequence;
        match self.compare(replayed, hash).and_then(|()| self.check_end(is_over, hash.0)) {
            Ok(()) => Ok(is_over),
            Err(what) => Err(Divergence { sequence, position: self.reader.position(), what }),
        }
    }

    /// A command's events may go on in further frames.
    fn compare(&mut self, mut replayed: &[u8], hash: &mut RollingHash) -> Result<(), &'static str> {
        while !replayed.is_empty() {
            if self.at == self.frame.len() {
                self.next_frame(hash)?;
            }
            let logged = &self.frame[self.at..];
            let length = replayed.len().min(logged.len());
            if replayed[..length] != logged[..length] {
                return Err(difference(replayed, logged));
            }
            replayed = &replayed[length..];
            self.at += length;
        }
        Ok(())
    }

    /// Loads the next frame and hashes all of it at once: either replay gives the same bytes, or the start fails.
    fn next_frame(&mut self, hash: &mut RollingHash) -> Result<(), &'static str> {
        let frame = self.reader.next(self.limit).map_err(|_| "the event log cannot be read")?;
        let frame = frame.ok_or("the log has fewer events")?;
        self.frame.clear();
        self.frame.extend_from_slice(frame.payload);
        hash.add(&self.frame);
        (self.frame_hash, self.at) = (Some(frame.header.hash), 0);
        Ok(())
    }

    fn check_end(&self, is_over: bool, hash: u64) -> Result<(), &'static str> {
        let at_frame_end = self.at == self.frame.len();
        if is_over && !(at_frame_end && self.reader.position() == self.limit) {
            return Err("the log has more events");
        }
        match at_frame_end && self.frame_hash.is_some_and(|logged| logged != hash) {
            true => Err("the events hash of the frame is another"),
            false => Ok(()),
        }
    }
}

/// Describes the first pair of records that differ.
#[cold]
fn difference(replayed: &[u8], logged: &[u8]) -> &'static str {
    let mut pairs = Records::new(replayed).flatten().zip(Records::new(logged).flatten());
    let differs = |(one, other): &(RecordView<'_>, RecordView<'_>)| one.bytes != other.bytes;
    match pairs.find(differs) {
        Some((one, other)) if one.kind != other.kind => "another kind of event",
        _ => "other values",
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use protocol::event::{CommandAnswered, StateHashed};
    use protocol::{EVENT_SCHEMA, Event, Sequence};
    use store::{FrameFlags, FrameKind, FrameMeta, Identity, LogKind, LogOptions, ReadFrom};
    use store::{SimDisk, Spares, Writer};

    use super::*;

    /// A digit is a response with that number, and `h` is an event of another kind.
    fn records(events: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        for letter in events.chars() {
            let event: Event = match letter.to_digit(10) {
                Some(digit) => CommandAnswered { sequence: Sequence(digit.into()) }.into(),
                None => StateHashed { sequence: Sequence(0), state_hash: 0 }.into(),
            };
            event.encode(&mut bytes);
        }
        bytes
    }

    /// A log of three commands. The second one begins in the first frame, and ends in the third.
    fn log(disk: &SimDisk) -> Comparison {
        let (folder, identity) = (Path::new("/log"), Identity { cluster: 1, node: 1 });
        let mut options = LogOptions::new(LogKind::Events, identity, EVENT_SCHEMA);
        (options.spares, options.segment_bytes) = (Spares::Inline, 1 << 20);
        let (mut writer, _) = Writer::open(disk.shared(), folder, options).unwrap();
        let mut hash = RollingHash::default();
        let goes_on = FrameFlags::default();
        for (events, first_sequence, last_sequence, flags) in
            [("12", 1, 1, goes_on), ("3", 2, 1, goes_on), ("456", 2, 3, FrameFlags::ENDS_COMMAND)]
        {
            hash.add(&records(events));
            let (kind, count, hash) = (FrameKind::Events, events.len() as u32, hash.0);
            let (term, stamp) = (0, 1);
            let meta =
                FrameMeta { kind, flags, count, term, first_sequence, last_sequence, stamp, hash };
            writer.append(&meta, &records(events));
        }
        let end = writer.write().unwrap();
        let reader =
            Reader::open(disk.shared(), folder, LogKind::Events, ReadFrom::Start, end, false);
        Comparison::new(reader.unwrap(), writer.tail())
    }

    #[test]
    fn a_replay_is_held_against_the_log_wherever_frames_end() {
        for (commands, hash_before, expected) in [
            ("1 234 56", 0, Ok(3)),
            ("9 234 56", 0, Err((1, "other values"))),
            ("1 239 56", 0, Err((2, "other values"))),
            ("1 23h 56", 0, Err((2, "another kind of event"))),
            ("1 234 5", 0, Err((3, "the log has more events"))),
            ("1 234 567", 0, Err((3, "the log has fewer events"))),
            ("1 234 56", 1, Err((3, "the events hash of the frame is another"))),
        ] {
            let (mut comparison, mut hash) = (log(&SimDisk::new()), RollingHash(hash_before));
            let outcome = commands.split(' ').zip(1..).find_map(|(events, sequence)| {
                let is_over = comparison.end_command(sequence, &records(events), &mut hash);
                is_over.map(|is_over| is_over.then_some(sequence)).transpose()
            });
            let outcome = outcome.unwrap().map_err(|it| (it.sequence, it.what));
            assert_eq!(outcome, expected, "{commands}");
        }
    }
}
