//! The position of a message in the order of all messages. It is also the message's id, so the publisher can
//! read its progress from JetStream.

use std::fmt;
use std::num::ParseIntError;
use std::str::FromStr;

/// A position after `count` messages of one kind from this command, and after all messages of earlier
/// commands.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MessagePosition {
    pub(crate) sequence: u64,
    pub(crate) count: u32,
}

impl MessagePosition {
    /// Returns the position after all messages of this command.
    pub(crate) const fn after(sequence: u64) -> MessagePosition {
        MessagePosition { sequence, count: u32::MAX }
    }
}

/// A message's id.
///
/// ```text
/// 4711     events, up to the last one of command 4711
/// 4711-2   events, up to the end of the second part of command 4711, which is too long for one message
/// 4711.3   the third message that command 4711 caused in the streams
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Id {
    Events(MessagePosition),
    Stream(MessagePosition),
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Id::Events(position) if *position == MessagePosition::after(position.sequence) => {
                write!(f, "{}", position.sequence)
            }
            Id::Events(MessagePosition { sequence, count }) => write!(f, "{sequence}-{count}"),
            Id::Stream(MessagePosition { sequence, count }) => write!(f, "{sequence}.{count}"),
        }
    }
}

impl FromStr for Id {
    type Err = ParseIntError;

    fn from_str(text: &str) -> Result<Id, ParseIntError> {
        let position = |sequence: &str, count: &str| {
            Ok(MessagePosition { sequence: sequence.parse()?, count: count.parse()? })
        };
        if let Some((sequence, count)) = text.split_once('.') {
            return position(sequence, count).map(Id::Stream);
        }
        match text.split_once('-') {
            Some((sequence, count)) => position(sequence, count).map(Id::Events),
            None => Ok(Id::Events(MessagePosition::after(text.parse()?))),
        }
    }
}

/// The position up to which JetStream has stored messages.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct StoredPosition {
    pub(crate) events: MessagePosition,
    /// The hash of all events up to there.
    pub(crate) hash: u64,
    pub(crate) streams: MessagePosition,
}

impl StoredPosition {
    /// Advances by one message. A command's stream messages come before its events.
    pub(crate) fn add(&mut self, id: Id, hash: u64) {
        match id {
            Id::Events(position) => {
                (self.events, self.hash) = (position, hash);
                self.streams = self.streams.max(MessagePosition::after(position.sequence));
            }
            Id::Stream(position) => self.streams = position,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_printed_and_read_back() {
        let position = MessagePosition { sequence: 4711, count: 2 };
        for (id, text) in [
            (Id::Events(MessagePosition::after(4711)), "4711"),
            (Id::Events(position), "4711-2"),
            (Id::Stream(position), "4711.2"),
        ] {
            assert_eq!((id.to_string().as_str(), text.parse()), (text, Ok(id)));
        }
        for wrong in ["", "a", "1.", ".1", "1-", "-1", "1.2.3", "1-2-3", "1 "] {
            assert!(wrong.parse::<Id>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn events_come_after_what_they_caused_in_the_streams() {
        let mut stored = StoredPosition::default();
        stored.add(Id::Stream(MessagePosition { sequence: 5, count: 1 }), 0);
        assert_eq!((stored.events, stored.streams.count), (MessagePosition::default(), 1));
        stored.add(Id::Events(MessagePosition::after(5)), 9);
        assert_eq!(
            (stored.events, stored.streams),
            (MessagePosition::after(5), MessagePosition::after(5))
        );
        stored.add(Id::Stream(MessagePosition { sequence: 7, count: 1 }), 0);
        // The result is the same in either order.
        stored.add(Id::Events(MessagePosition::after(6)), 10);
        assert_eq!((stored.streams, stored.hash), (MessagePosition { sequence: 7, count: 1 }, 10));
    }
}
