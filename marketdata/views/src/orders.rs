//! The order-by-order books (level 3), from which the ITCH feed and the stream `<symbol>@orders` are made.
//!
//! They are derived from events alone (docs/internals/order-feed.md), and compared with every `BookChanged`.
//! Their changes name no account, and contain only displayed quantity.

mod book;
mod change;
mod saved;

use protocol::{Event, InstrumentId, Sequence};

use crate::market::index_of;

pub use book::{Book, BookCopy, RestoredOrder};
use change::{ChangeList, IdSource};
pub use change::{DisplayedOrder, FIRST_NEW_ID, OrderChange, PublicTrade};

/// The books of all instruments.
#[derive(Debug, Clone, Default)]
pub struct OrderBooks {
    /// By instrument id, from 1.
    books: Vec<Book>,
    sequence: Sequence,
    ids: IdSource,
    changes: ChangeList,
    changed: Option<InstrumentId>,
}

impl OrderBooks {
    /// Restores the books as of the command `sequence`, from a snapshot of the engine. `venue` are the events
    /// that define the instruments and their synthetic books, and `collecting` the instruments in an auction.
    /// The orders of one price level must come in priority order.
    pub fn restore(
        sequence: Sequence,
        venue: &[Event],
        collecting: &[InstrumentId],
        orders: impl IntoIterator<Item = RestoredOrder>,
    ) -> OrderBooks {
        let mut books = OrderBooks { sequence, ..OrderBooks::default() };
        books.ids.begin_command(sequence);
        venue.iter().for_each(|event| books.apply(event));
        for (book, instrument) in books.books.iter_mut().zip((1..).map(InstrumentId)) {
            book.last_change = sequence;
            book.is_collecting = collecting.contains(&instrument);
        }
        for order in orders {
            if let Some(book) = index_of(order.instrument.0).and_then(|at| books.books.get_mut(at))
            {
                book.restore(&order);
            }
        }
        books.changes.clear();
        books.changed = None;
        books
    }

    /// Applies one event. Afterwards [`OrderBooks::changes`] has what it changed.
    #[inline]
    pub fn apply(&mut self, event: &Event) {
        self.changes.clear();
        self.changed = None;
        if let Event::CommandBegan(began) = event {
            self.sequence = began.sequence;
            return self.ids.begin_command(began.sequence);
        }
        let Some(instrument) = book::instrument_of(event) else { return };
        let Some(at) = index_of(instrument.0) else { return };
        if at == self.books.len() && matches!(event, Event::InstrumentDefined(_)) {
            self.books.push(Book::default());
        }
        let Some(book) = self.books.get_mut(at) else { return };
        let was_collecting = book.is_collecting();
        book.apply(event, &mut self.ids, &mut self.changes);
        if !self.changes.is_empty() || book.is_collecting() != was_collecting {
            self.changed = Some(instrument);
            book.last_change = self.sequence;
        }
    }

    /// Returns the instrument whose book the last event changed, if it did. The beginning and the end of an
    /// auction count, even if the book is empty.
    #[inline]
    pub fn changed(&self) -> Option<InstrumentId> {
        self.changed
    }

    /// Returns the changes that the last event made to the book of [`OrderBooks::changed`], in order.
    pub fn changes(&self) -> impl Iterator<Item = OrderChange> + '_ {
        self.changes.iter()
    }

    pub fn book(&self, instrument: InstrumentId) -> Option<&Book> {
        self.books.get(index_of(instrument.0)?)
    }

    /// Gives every resting order its order id again. Call it between two commands. Afterwards the ids depend
    /// only on the engine's state, and no longer on the event at which the books began.
    pub fn reset_ids(&mut self, next_command: Sequence) {
        self.ids = IdSource::default();
        self.ids.begin_command(next_command);
        self.books.iter_mut().for_each(|book| book.reset_ids(&mut self.ids));
    }
}
