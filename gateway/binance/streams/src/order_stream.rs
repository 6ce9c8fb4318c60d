//! The state and the messages of one stream `<symbol>@orders` (docs/reference/orders-stream.md).

use gateway_core::json::Json;
use marketdata::orders::{Book, DisplayedOrder, OrderChange, PublicTrade};
use protocol::{Sequence, Stamp};

use super::payload::head;
use super::subscribers::{Publisher, Subscribers};

/// The most changes in one message. That keeps it below 64 KiB.
pub(super) const MESSAGE_CHANGES_MAX: usize = 400;
/// The most changes that are sent for one command, which fill less than half of a send queue of the default
/// size. For a larger command, subscribers get a gap in the numbers and so request a snapshot.
pub(super) const COMMAND_CHANGES_MAX: usize = 100_000;

/// Collects the changes of the current command, and sends them when it has ended.
#[derive(Debug, Default)]
pub(super) struct OrderStream {
    /// The last command that changed the book before the current one. `None` until the first command begins,
    /// because a client may subscribe in the middle of a command and must not get a part of it.
    previous: Option<Sequence>,
    /// The time of the current command's newest change. `None` if it has changed nothing.
    changed_at: Option<Stamp>,
    /// Holds one more than [`COMMAND_CHANGES_MAX`] at most.
    changes: Vec<OrderChange>,
}

impl OrderStream {
    /// Starts a new stream between two commands. It does nothing if the stream has started already.
    pub(super) fn start(&mut self, book: &Book) {
        self.previous.get_or_insert(book.last_change());
    }

    pub(super) fn collect(&mut self, changes: impl Iterator<Item = OrderChange>, stamp: Stamp) {
        if self.previous.is_some() {
            self.changed_at = self.changed_at.max(Some(stamp));
            self.changes.extend(changes.take(COMMAND_CHANGES_MAX + 1 - self.changes.len()));
        }
    }

    /// Sends the changes of the command that has ended, unless the book is wrong.
    pub(super) fn send(
        &mut self,
        (symbol, book): (&str, &Book),
        subscribers: &mut Subscribers,
        publisher: &mut Publisher,
    ) {
        let (Some(time), Some(mut previous)) = (self.changed_at.take(), self.previous) else {
            return;
        };
        let sequence = book.last_change();
        if self.changes.len() > COMMAND_CHANGES_MAX {
            self.changes.clear();
            previous = sequence;
        }
        let count = if book.is_wrong() {
            0
        } else {
            self.changes.len().div_ceil(MESSAGE_CHANGES_MAX).max(1)
        };
        let mut parts = self.changes.chunks(MESSAGE_CHANGES_MAX);
        for remaining in (0..count).rev() {
            let changes = parts.next().unwrap_or_default();
            publisher.publish(subscribers, |json| {
                head(json, "orders", time, symbol);
                json.number_field("u", sequence.0);
                json.number_field("pu", previous.0);
                json.number_field("r", remaining as u64);
                json.flag_field("a", book.is_collecting());
                json.array_field("c", |json| {
                    changes.iter().for_each(|it| json.object(|json| change(json, it)));
                });
            });
            previous = sequence;
        }
        self.previous = Some(sequence);
        self.changes.clear();
        self.changes.shrink_to(MESSAGE_CHANGES_MAX);
    }
}

fn change(json: &mut Json, change: &OrderChange) {
    match change {
        OrderChange::Added(it) => order(json, "ADDED", it),
        OrderChange::Reduced(it) => order(json, "REDUCED", it),
        OrderChange::Deleted(it) => order(json, "DELETED", it),
        OrderChange::Executed { id, trade: it } => {
            json.word_field("x", "EXECUTED");
            id_field(json, *id);
            trade(json, it);
        }
        OrderChange::Traded { trade: it, is_auction } => {
            json.word_field("x", if *is_auction { "AUCTION_TRADE" } else { "TRADE" });
            trade(json, it);
        }
    }
}

fn order(json: &mut Json, kind: &'static str, order: &DisplayedOrder) {
    json.word_field("x", kind);
    id_field(json, order.id);
    json.enum_field("S", order.side);
    json.decimal_field("p", order.price);
    json.decimal_field("q", order.quantity);
}

fn trade(json: &mut Json, trade: &PublicTrade) {
    json.enum_field("S", trade.maker_side);
    json.decimal_field("p", trade.price);
    json.decimal_field("q", trade.quantity);
    json.number_field("t", trade.trade.0);
}

/// An id is a string, because it can exceed 2^53.
fn id_field(json: &mut Json, id: u64) {
    json.text_field("i", &id.to_string());
}
