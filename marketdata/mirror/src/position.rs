//! The read position of a live source. Each node of a cluster has its own connection to the venue, with its own delay.
//! So a new leader may yet receive trades that the log has, and may have an older book than the log.

use feed::update::{Change, MarketUpdate};
use protocol::mirror::{SourceMessage, SourcePosition};
use protocol::{SECOND_NS, Stamp};

/// Two servers of a venue may give one message times that differ by up to this.
const TIME_MARGIN_NS: u64 = SECOND_NS;
/// A feed that is this late is not synced. So a position that stays ahead for longer is wrong, and is given up.
const BEHIND_MAX_NS: u64 = 60 * SECOND_NS;

/// Decides which updates of a source may go to the engine.
#[derive(Debug, Default)]
pub struct PositionTracker {
    /// What the log has, or is about to get.
    logged: SourcePosition,
    /// The last trade that another node has sent. Own trades have no duplicates, but may be out of order.
    others_trade: SourceMessage,
    /// What this node has read.
    read: SourcePosition,
    /// The receive times since which the book and the trades have been behind the log.
    book_behind_since: Option<Stamp>,
    trades_behind_since: Option<Stamp>,
}

/// Times decide where they clearly differ, because a venue may restart its ids.
fn is_before(message: SourceMessage, other: SourceMessage) -> bool {
    let has_times = message.time.0 > 0 && other.time.0 > 0;
    let has_ids = message.id > 0 && other.id > 0;
    if has_times && (!has_ids || message.time.0.abs_diff(other.time.0) > TIME_MARGIN_NS) {
        message.time < other.time
    } else {
        message.id < other.id
    }
}

/// Returns whether a feed that is behind now has been so for too long.
fn is_overdue(since: &mut Option<Stamp>, now: Stamp) -> bool {
    now.0.saturating_sub(since.get_or_insert(now).0) > BEHIND_MAX_NS
}

impl PositionTracker {
    /// Takes a position that the log has from another node.
    pub fn set_logged(&mut self, position: SourcePosition) {
        self.logged = position;
        self.others_trade = position.trade;
        self.book_behind_since = None;
        self.trades_behind_since = None;
    }

    /// Records an update that this node has read. Returns `false` for a trade that the log may have already.
    pub fn read(&mut self, update: &MarketUpdate, message: SourceMessage) -> bool {
        match update.changes.first() {
            Some(Change::Trade { .. }) => return self.read_trade(message, update.time),
            Some(Change::Lost { .. }) => {}
            _ if update.is_of_contract() => {}
            _ => self.read_book(message, update.time),
        }
        true
    }

    fn read_trade(&mut self, trade: SourceMessage, received: Stamp) -> bool {
        let may_be_logged =
            self.others_trade != SourceMessage::default() && !is_before(self.others_trade, trade);
        if may_be_logged && !is_overdue(&mut self.trades_behind_since, received) {
            return false;
        }
        if may_be_logged {
            self.others_trade = SourceMessage::default();
        }
        if may_be_logged || !is_before(trade, self.read.trade) {
            self.read.trade = trade;
        }
        true
    }

    fn read_book(&mut self, book: SourceMessage, received: Stamp) {
        self.read.book = book;
        if !self.is_book_behind() {
            self.book_behind_since = None;
        } else if is_overdue(&mut self.book_behind_since, received) {
            self.give_up_logged_book();
        }
    }

    /// Forgets the log's position in the book, so that this node's book is no longer behind it.
    fn give_up_logged_book(&mut self) {
        self.logged.book = SourceMessage::default();
        self.book_behind_since = None;
    }

    /// Whether the engine has had a newer book than this node's. Nothing may be sent then.
    pub fn is_book_behind(&self) -> bool {
        is_before(self.read.book, self.logged.book)
    }

    /// Returns the position that must precede the next update, unless the log has it.
    pub fn take_position(&mut self) -> Option<SourcePosition> {
        let has_no_newer_trade = is_before(self.read.trade, self.others_trade);
        let trade = if has_no_newer_trade { self.others_trade } else { self.read.trade };
        let position = SourcePosition { book: self.read.book, trade };
        (std::mem::replace(&mut self.logged, position) != position).then_some(position)
    }
}

#[cfg(test)]
mod tests {
    use protocol::{Price, Quantity, Side};

    use super::*;

    fn message(id: u64, second: u64) -> SourceMessage {
        SourceMessage { id, time: Stamp(second * SECOND_NS) }
    }

    fn update(second: u64, changes: Vec<Change>) -> MarketUpdate {
        MarketUpdate { time: Stamp(second * SECOND_NS), changes, ..MarketUpdate::default() }
    }

    fn trade(second: u64) -> MarketUpdate {
        update(
            second,
            vec![Change::Trade { taker: Side::Buy, price: Price(1), quantity: Quantity(1) }],
        )
    }

    #[test]
    fn a_venue_that_restarts_its_ids_is_followed_by_its_times() {
        let mut tracker = PositionTracker::default();
        tracker.set_logged(SourcePosition { book: message(500, 100), trade: message(70, 100) });
        assert!(!tracker.read(&trade(101), message(70, 101)));
        assert!(tracker.read(&trade(103), message(1, 103)));
        tracker.read(&update(101, vec![Change::Snapshot]), message(499, 0));
        assert!(tracker.is_book_behind());
        tracker.read(&update(103, Vec::new()), message(2, 103));
        assert!(!tracker.is_book_behind());
    }

    #[test]
    fn a_position_in_the_future_is_given_up_after_a_minute() {
        let mut tracker = PositionTracker::default();
        tracker.set_logged(SourcePosition { book: message(1, 9_000), trade: message(1, 9_000) });
        for (second, is_given_up) in [(100, false), (160, false), (161, true), (162, true)] {
            tracker.read(&update(second, Vec::new()), message(second, second));
            assert_eq!(tracker.is_book_behind(), !is_given_up);
            assert_eq!(tracker.read(&trade(second), message(second, second)), is_given_up);
        }
        assert_eq!(tracker.take_position().unwrap().trade, message(162, 162));
    }
}
