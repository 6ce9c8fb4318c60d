//! The numbers of a session's messages, as its order thread counts them. It reads the events before the store does.

use protocol::Sequence;

#[derive(Debug, Default)]
pub(super) struct Numbering {
    /// The last command whose messages only the store can count.
    uncounted: Sequence,
    /// The number of the first message after those; `None` until the store has got there.
    first: Option<u32>,
    /// The messages since then.
    count: u32,
}

impl Numbering {
    /// The number of the next message, if it is known.
    #[inline]
    pub(super) fn next(&self) -> Option<u32> {
        self.first?.checked_add(self.count)
    }

    /// Counts a message, and returns its number if that is known.
    #[inline]
    pub(super) fn take(&mut self) -> Option<u32> {
        let number = self.next();
        self.count = self.count.saturating_add(1);
        number
    }

    /// Records a command that adds an unknown number of messages, or that may end or reset the session.
    pub(super) fn lose_count(&mut self, command: Sequence) {
        *self = Numbering { uncounted: command, first: None, count: 0 };
    }

    /// Takes the store's next number after this command. It is of no use if a later command has made it unknown again.
    pub(super) fn resume(&mut self, command: Sequence, next: u32) {
        if command == self.uncounted {
            self.first = Some(next);
        }
    }
}
