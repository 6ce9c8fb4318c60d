//! What happens in another market, in the exchange's own numbers. Live feeds and recordings of every kind
//! become steps, and a mirror follows them.

use protocol::{Amount, Price, Quantity, Side, Stamp};

/// How much a source tells of its book.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// The quantity at each price.
    Levels,
    /// Each order.
    Orders,
    /// Too little: its levels are made up around what it does tell.
    Synthetic,
}

/// One symbol of one venue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing {
    /// `binance`, `bitget`, `nasdaq`.
    pub venue: String,
    /// `spot`, `usdm`, `mix`.
    pub market: String,
    /// As the venue writes it.
    pub symbol: String,
    /// Capital letters and digits.
    pub base: String,
    pub quote: String,
    /// So many of the venue's units are one of ours: a power of ten, and 1 unless its prices have more
    /// than 8 places or its quantities are too large. Steps and the fields below count in ours.
    pub bundle: u64,
    pub tick: Price,
    pub lot: Quantity,
    /// 0: not known.
    pub notional_min: Amount,
    /// Where it stands at the beginning; 0: not known.
    pub price: Price,
    pub detail: Detail,
    /// An answer of Binance's exchangeInfo with this symbol alone, if there is one and `bundle` is 1.
    pub exchange_info: Option<String>,
}

/// What one message of a source changed. Its book is whole and not crossed after each step.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Step {
    /// Which of the source's listings.
    pub listing: usize,
    /// When it was received.
    pub time: Stamp,
    /// The venue's id of the book's update; 0: it has none, or the book is as before.
    pub update: u64,
    pub changes: Vec<Change>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// The first change of its step, whose others are the whole book. It can be trusted from here on.
    Whole,
    /// The only change of its step: the book cannot be trusted until the next [`Change::Whole`].
    Lost { reason: String },
    /// So much is at this price now; 0 removes the level. Not of [`Detail::Orders`].
    Level { side: Side, price: Price, quantity: Quantity },
    /// A trade that names no order. It leaves the levels to the changes that follow.
    Trade { taker: Side, price: Price, quantity: Quantity },
    /// An order rests behind all others of its price. No other open order has its id, which is not 0.
    Add { order: u64, side: Side, price: Price, quantity: Quantity },
    /// Only so much is left of an order, which keeps its place; 0 removes it.
    Reduce { order: u64, left: Quantity },
    /// So much of an order is traded at its price, and taken off it.
    Fill { order: u64, quantity: Quantity },
}
