//! Event ids with which a subscriber over HTTP can resume on another node.
//!
//! An [`EventId`] counts messages. That is enough for one stream that follows the log. But nodes differ in the
//! messages that a new subscriber causes, and each has its own feed. So the id of any other subscription in a cluster
//! also says which messages it has had: `4712.1~NODE~SEQUENCE.HASH~BOOK.UPDATE~…`.
//!
//! After a promotion, ids end with `@EPOCH`, because the old primary has used the same sequences for other commands.

use std::collections::BTreeMap;
use std::fmt::{self, Write};

use protocol::Sequence;
use protocol::epoch::Epochs;

use super::history::{EventId, MessageKind, short_hash};

/// The most books of other venues with which a subscriber can resume on another node.
pub(super) const BOOKS_MAX: usize = 16;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct ClusterPosition {
    pub(super) node: u32,
    /// The sequence and the hash of the last message from the log. The hash 0 means all messages of the sequence.
    pub(super) sequence: Sequence,
    pub(super) hash: u32,
    /// The last update of each book, for one book more than [`BOOKS_MAX`].
    pub(super) books: BTreeMap<u32, u64>,
}

impl ClusterPosition {
    /// Parses an event id, with or without a position.
    pub(super) fn parse(text: &str) -> Option<(EventId, Option<ClusterPosition>)> {
        let mut parts = text.trim().split('~');
        let id = parts.next()?.parse().ok()?;
        let Some(node) = parts.next() else { return Some((id, None)) };
        let EventId { sequence, count: hash } = parts.next()?.parse().ok()?;
        let book = |part: &str| {
            part.split_once('.').and_then(|it| it.0.parse().ok().zip(it.1.parse().ok()))
        };
        let books = parts.take(BOOKS_MAX + 1).map(book).collect::<Option<_>>()?;
        Some((id, Some(ClusterPosition { node: node.parse().ok()?, sequence, hash, books })))
    }

    fn advance(&mut self, sequence: Sequence, kind: MessageKind, message: &str) {
        match kind {
            MessageKind::Log => (self.sequence, self.hash) = (sequence, short_hash(message)),
            _ if sequence > self.sequence => {
                (self.sequence, self.hash) = (Sequence(sequence.0 - 1), 0)
            }
            _ => {}
        }
        if let MessageKind::Venue { book, update: update @ 1.. } = kind
            && (self.books.len() <= BOOKS_MAX || self.books.contains_key(&book))
        {
            self.books.insert(book, update);
        }
    }
}

impl fmt::Display for ClusterPosition {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "~{}~{}.{}", self.node, self.sequence, self.hash)?;
        self.books.iter().try_for_each(|(book, update)| write!(out, "~{book}.{update}"))
    }
}

/// Writes the events of one subscriber.
#[derive(Debug, Default)]
pub(super) struct EventWriter {
    pub(super) position: Option<ClusterPosition>,
    /// The updates that the subscriber got from another node, and that this node's feed may not have reached yet.
    pub(super) ahead: BTreeMap<u32, u64>,
    /// The epoch at the start of the subscription.
    pub(super) epoch: u64,
}

impl EventWriter {
    pub(super) fn write(
        &mut self,
        out: &mut String,
        id: EventId,
        kind: MessageKind,
        message: &str,
    ) {
        if let MessageKind::Venue { book, update } = kind {
            if self.ahead.get(&book).is_some_and(|last| (1..=*last).contains(&update)) {
                return;
            }
            self.ahead.remove(&book);
        }
        self.position.iter_mut().for_each(|it| it.advance(id.sequence, kind, message));
        self.write_id(out, id);
        out.extend(["data: ", message, "\n\n"]);
    }

    pub(super) fn write_progress(&mut self, out: &mut String, id: EventId) {
        if let Some(position) = &mut self.position {
            position.advance(id.sequence, MessageKind::Local, "");
        }
        self.write_id(out, id);
    }

    pub(super) fn write_id(&self, out: &mut String, id: EventId) {
        // Writing into a string does not fail.
        let _ = match &self.position {
            Some(position) => write!(out, "id: {id}{position}"),
            None => write!(out, "id: {id}"),
        };
        if self.epoch != 0 {
            let _ = write!(out, "@{}", self.epoch);
        }
        out.push('\n');
    }
}

/// Parses an event id. Returns `None` if it is invalid, or if this log has other commands up to there.
pub(super) fn parse_id(text: &str, epochs: &Epochs) -> Option<(EventId, Option<ClusterPosition>)> {
    let (text, epoch) = text.trim().split_once('@').unwrap_or((text, "0"));
    let epoch: u64 = epoch.parse().ok()?;
    let (id, position) = ClusterPosition::parse(text)?;
    let later = epochs.promotions.iter().rev().take_while(|promoted| promoted.epoch != epoch);
    let is_before_its_end = later.last().is_none_or(|next| id.sequence < next.sequence);
    let is_known = epoch == 0 || epochs.contains(epoch);
    (is_known && is_before_its_end).then_some((id, position))
}

#[cfg(test)]
mod tests {
    use protocol::Stamp;
    use protocol::epoch::Promoted;

    use super::*;

    #[test]
    fn an_id_is_valid_only_until_the_end_of_its_epoch() {
        let promoted = |sequence, epoch| Promoted {
            sequence: Sequence(sequence),
            epoch,
            complete_until: Stamp(0),
            id_gap: 0,
        };
        let epochs = Epochs { promotions: vec![promoted(100, 7), promoted(200, 3)], fence: None };
        for id in ["99.1", "199.1@7", "900.1@3", "150.1~2~150.9@7"] {
            assert!(parse_id(id, &epochs).is_some(), "{id}");
        }
        for id in ["100.1", "200.1@7", "50.1@8", "50.1@"] {
            assert!(parse_id(id, &epochs).is_none(), "{id}");
        }
    }
}
