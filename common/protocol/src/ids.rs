//! Ids. All of them are engine state: equal on every node and after every restart.

use core::fmt;

macro_rules! id {
    ($(#[$meta:meta])* $name:ident($inner:ty)) => {
        newtype! { $(#[$meta])* $name($inner) }

        impl $name {
            /// The null id. Real ids start at 1.
            pub const NONE: $name = $name(0);

            /// The id after this one.
            #[must_use]
            pub const fn next(self) -> $name {
                $name(self.0 + 1)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}", self.0)
            }
        }
    };
}

id! {
    /// Sequence number of a command in the log, from 1, without gaps.
    Sequence(u64)
}
id! {
    /// Log time: nanoseconds since 1970, UTC.
    Stamp(u64)
}
id! {
    /// An account. 0 is the venue's own, which receives fees and funds deposits.
    AccountId(u32)
}
id! {
    /// An asset, in the order in which instruments first named it.
    AssetId(u32)
}
id! {
    /// An instrument, in the order of definition.
    InstrumentId(u32)
}
id! {
    /// An order; venue-wide.
    OrderId(u64)
}
id! {
    /// An algo order on a contract; venue-wide.
    AlgoId(u64)
}
id! {
    /// An order list; venue-wide.
    OrderListId(u64)
}
id! {
    /// A trade; counts per instrument. A command can skip ids.
    TradeId(u64)
}
id! {
    /// Consecutive trades of one taker at one price; counts per instrument.
    AggregateTradeId(u64)
}
id! {
    /// One change of one order; counts per instrument.
    ExecutionId(u64)
}
id! {
    /// One change of one book level; counts per instrument.
    UpdateId(u64)
}

newtype! {
    /// A prevented self-trade; counts per instrument **from 0**, as in Binance's examples.
    PreventedMatchId(u64)
}

impl AccountId {
    /// The venue's own account: collects fees, is the other side of deposits and withdrawals.
    pub const VENUE: AccountId = AccountId(0);
}

/// Nanoseconds in one millisecond, second, minute, hour and day.
pub const MILLISECOND_NS: u64 = 1_000_000;
pub const SECOND_NS: u64 = 1_000 * MILLISECOND_NS;
pub const MINUTE_NS: u64 = 60 * SECOND_NS;
pub const HOUR_NS: u64 = 60 * MINUTE_NS;
pub const DAY_NS: u64 = 24 * HOUR_NS;

impl Stamp {
    /// No deadline.
    pub const NEVER: Stamp = Stamp(u64::MAX);

    /// The minute since 1970 that this stamp lies in.
    pub const fn minute(self) -> u64 {
        self.0 / MINUTE_NS
    }
}
