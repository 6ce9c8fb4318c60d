//! Normalized market data of another venue, in this exchange's units. Live feeds and all kinds of recordings
//! are converted to [`MarketUpdate`]s, which a mirror applies.

use protocol::{Amount, Price, Quantity, SECOND_NS, Side, Stamp};

/// The level of detail of a source's book.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    /// The quantity at each price.
    Levels,
    /// Each order.
    Orders,
    /// The source has no usable depth, so levels are generated around the data that it does have.
    Synthetic,
    /// The source has only trades or candles. The engine computes a book around their prices.
    Trades,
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
    /// The number of the venue's units in one of ours. It is a power of ten, and 1 unless prices have more
    /// than 8 decimal places or the quantities of a book are too large. Updates and the fields below use our units.
    pub multiplier: u64,
    /// It divides all prices, except those of orders from before the venue's filters.
    pub tick: Price,
    /// The venue's tick from each time on, the first from time 0. Empty unless it was inferred from trades or candles.
    pub ticks: Vec<(Stamp, Price)>,
    pub lot: Quantity,
    /// 0 if unknown.
    pub notional_min: Amount,
    /// The initial price; 0 if unknown.
    pub price: Price,
    pub detail: Detail,
    /// The length of its longest candle; 0 if it has none.
    pub candle_ns: u64,
    /// Binance's exchangeInfo response reduced to this symbol, if there is one and `multiplier` is 1.
    pub exchange_info: Option<String>,
    /// Empty for a live source.
    pub contract: ContractCoverage,
}

impl Listing {
    /// As in `--mirror`, such as `binance-usdm:BTCUSDT`.
    pub fn name(&self) -> String {
        format!(
            "{}:{}",
            marketdata::venue_name(&self.venue, &self.market, &self.symbol),
            self.symbol
        )
    }

    /// The venue's tick at a recorded time. Orders from before its last change may still trade between the ticks.
    pub fn tick_at(&self, time: Stamp) -> Price {
        let begun = &self.ticks[..self.ticks.partition_point(|(from, _)| *from <= time)];
        begun.last().map_or(self.tick, |(_, tick)| *tick)
    }
}

/// The times for which a recording has the data of a futures contract. Each list is sorted, and its ranges
/// include both ends and do not overlap.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ContractCoverage {
    pub marks: Vec<(Stamp, Stamp)>,
    /// The length of the shortest candle of mark prices; 0 for single prices.
    pub mark_candle_ns: u64,
    /// No funding payment is missing in these ranges.
    pub funding: Vec<(Stamp, Stamp)>,
}

/// The changes from one message of a source. After each update the book is complete and not crossed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MarketUpdate {
    /// The index of the listing among those of the source.
    pub listing: usize,
    /// When it was received.
    pub time: Stamp,
    /// The venue's id of the book update; 0 if it has none, or if the book is unchanged. A recorded quote without an id
    /// has its time in microseconds.
    pub update_id: u64,
    pub changes: Vec<Change>,
}

impl MarketUpdate {
    pub fn gap(listing: usize, time: Stamp) -> MarketUpdate {
        MarketUpdate { listing, time, update_id: 0, changes: vec![Change::Gap] }
    }

    /// With [`Detail::Synthetic`]: whether the best bid and ask after it were recorded.
    pub fn is_quote(&self) -> bool {
        self.update_id != 0
    }

    pub fn is_gap(&self) -> bool {
        matches!(self.changes.first(), Some(Change::Gap))
    }

    /// Whether it has only mark prices and funding rates. Such an update does not depend on the book.
    pub fn is_of_contract(&self) -> bool {
        matches!(
            self.changes.first(),
            Some(Change::Mark { .. } | Change::MarkCandle(_) | Change::FundingRate { .. })
        )
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// Always the first change of its update; the others are the full book, which is valid from here on.
    Snapshot,
    /// Always the only change of its update. The book is invalid until the next [`Change::Snapshot`].
    Lost { reason: String },
    /// Always the only change of its update. A recording has no data from here to the next update of the book or
    /// the next trade, which continues from the book as it is now.
    Gap,
    /// The new total quantity at this price; 0 removes the level. Not used with [`Detail::Orders`].
    Level { side: Side, price: Price, quantity: Quantity },
    /// A trade without an order id. It does not change any level; later changes do.
    Trade { taker: Side, price: Price, quantity: Quantity },
    /// A new order at the back of the queue at its price. Its id is not 0 and is unique among open orders.
    Add { order: u64, side: Side, price: Price, quantity: Quantity },
    /// An order is reduced to `left` and keeps its queue position; 0 removes it.
    Reduce { order: u64, left: Quantity },
    /// An order trades `quantity` at its price, and is reduced by that much.
    Fill { order: u64, quantity: Quantity },
    /// A candle that begins now. It is converted to trades and waypoints before it is played.
    Candle(Box<Candle>),
    /// The price passes here without a trade. Within its update, the price then moves without jumps.
    Waypoint { price: Price },
    /// The quantity of the best level of a book that the engine computes. After a [`Change::Snapshot`], it
    /// marks the book as being of that kind.
    Depth { quantity: Quantity },
    /// The venue's tick from here on. It is the last change of its update.
    Tick { tick: Price },
    /// The volume of the rest of the open candle, which limits the fills of resting orders.
    Volume { quantity: Quantity },
    /// A contract's mark price, which is valid until the next one, but at most until `until`. After a trade or a
    /// waypoint of the same update, it is the mark at that price. An index of 0 is unknown.
    Mark { mark: Price, index: Price, until: Stamp },
    /// A candle of mark prices that begins now. It is converted to marks before it is played.
    MarkCandle(Box<Candle>),
    /// The rate, in units of 10^-8, that is to be paid at `time`. No rate and a time of 0 change nothing.
    FundingRate { rate: Option<i64>, time: Stamp },
}

impl Change {
    /// The price of a trade or of a waypoint.
    pub fn price(&self) -> Option<Price> {
        match *self {
            Change::Trade { price, .. } | Change::Waypoint { price } => Some(price),
            _ => None,
        }
    }
}

/// A single mark price of a venue is valid for this long.
pub const MARK_VALID_NS: u64 = 60 * SECOND_NS;

/// The largest volume of a recorded candle or trade. It is played as several trades if it exceeds a quantity.
pub const VOLUME_MAX: Amount = Amount(10_000 * Quantity::MAX.0 as i128);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candle {
    /// Open, high, low and close.
    pub prices: [Price; 4],
    /// At most [`VOLUME_MAX`].
    pub volume: Amount,
    /// The part of the volume that takers bought.
    pub bought: Amount,
    /// The close time.
    pub until: Stamp,
}
