//! Tracks the known price range of a book whose venue sends only a window of the best levels, as Bitget does.
//!
//! A level that leaves the window is sent as removed, although its orders stay. So nothing is known beyond the deepest
//! level. Levels that enter the window are sent too, but Bitget does not promise that. So they extend what is known
//! only while the side keeps the length of a window, and never after an update that no window would send.

use marketdata::rank;
use protocol::Side;

use crate::book::{Book, LevelChange};

/// A full window may lack this many levels, and one more for each [`LEVELS_PER_SLACK`].
const SLACK_MIN: usize = 2;
const LEVELS_PER_SLACK: usize = 50;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Window {
    /// The length from which a side counts as cut.
    cut_length: usize,
    /// Of the bids and the asks in the snapshot.
    lengths: [usize; 2],
    /// The venue has sent a change from outside the window, so a deep level does not show that none is missing.
    sends_deep_changes: bool,
}

impl Window {
    pub(crate) fn of_snapshot(book: &Book, cut_length: usize) -> Window {
        let lengths = [Side::Buy, Side::Sell].map(|side| book.len(side));
        Window { cut_length, lengths, sends_deep_changes: false }
    }

    /// Call it after each update. `absent` is the number of its removals of levels that the book did not have.
    pub(crate) fn follow(&mut self, book: &mut Book, changes: &[LevelChange], absent: u64) {
        self.sends_deep_changes |= absent > 0;
        let longest = self.lengths[0].max(self.lengths[1]);
        for (side, first_length) in [Side::Buy, Side::Sell].into_iter().zip(self.lengths) {
            let length = book.len(side);
            let Some(end) = book.known_to(side) else {
                book.ends_at_snapshot(side, self.cut_length);
                continue;
            };
            let is_beyond_end = |change: &LevelChange| {
                change.side == side && rank(side, change.price) > rank(side, end)
            };
            self.sends_deep_changes |= length > longest && changes.iter().any(is_beyond_end);
            let full_length = first_length.max(self.cut_length);
            let slack = (SLACK_MIN + full_length / LEVELS_PER_SLACK).min(full_length / 2);
            let is_full = length + slack >= full_length;
            book.end_at_last_level(side, is_full && !self.sends_deep_changes);
        }
    }
}
