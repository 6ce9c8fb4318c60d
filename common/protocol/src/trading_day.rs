//! Trading days: an instrument's trading date, its halt, and its official prices
//! (docs/internals/rules-trading-days.md). Dates are local, and count the days since 1970.

use crate::calendar::SetTradingCalendar;
use crate::envelope::Envelope;
use crate::ids::{InstrumentId, Stamp};
use crate::instrument::Symbol;
use crate::number::Price;
use crate::words::InstrumentStatus;

/// A daily price limit of 100 percent.
pub const PRICE_LIMIT_MAX: u32 = crate::number::SCALE as u32;

part! {
    /// The official prices of one trading date. A price is 0 if there is none.
    #[derive(Default)]
    pub struct DayPrices {
        pub date: u32,
        pub open: Price,
        pub close: Price,
    }
}

part! {
    /// The day that runs now, or that opens next.
    pub struct TradingDay {
        pub date: u32,
        /// The calendar's end of the previous day. It is in the future if an operator has ended that day early.
        pub begins: Stamp,
        /// When the day's last closing auction begins; 0 if it has none.
        pub final_auction: Stamp,
        pub ends: Stamp,
        /// The status that the instrument has unless it is halted.
        pub phase: InstrumentStatus,
        pub is_halted: bool,
        /// Nothing trades until the next auction.
        pub needs_auction: bool,
        /// The day has had an auction or continuous trading.
        pub has_opened: bool,
        pub is_in_final_auction: bool,
        /// The price of the first trade, and that of the final auction; 0 until then.
        pub open: Price,
        pub close: Price,
        /// The last day that has ended. Before the first, only its close is set.
        pub previous: DayPrices,
        /// The daily price limit, as a fraction of the previous close in units of 10^-8; 0 for none.
        pub price_limit: u32,
        /// The prices that this limit allows; both 0 without one.
        pub lowest_price: Price,
        pub highest_price: Price,
    }
}

impl TradingDay {
    /// The day of an instrument that has no trading days.
    pub const NONE: TradingDay = TradingDay {
        date: 0,
        begins: Stamp(0),
        final_auction: Stamp(0),
        ends: Stamp(0),
        phase: InstrumentStatus::Closed,
        is_halted: false,
        needs_auction: false,
        has_opened: false,
        is_in_final_auction: false,
        open: Price::ZERO,
        close: Price::ZERO,
        previous: DayPrices { date: 0, open: Price::ZERO, close: Price::ZERO },
        price_limit: 0,
        lowest_price: Price::ZERO,
        highest_price: Price::ZERO,
    };

    pub const fn status(&self) -> InstrumentStatus {
        if self.is_halted { InstrumentStatus::Halt } else { self.phase }
    }
}

record! { 0x0148, length 2029,
    /// Replaces an instrument's calendar with one that has trading days.
    pub struct SetTradingDays {
        pub plain: SetTradingCalendar,
        /// As in [`TradingDay`].
        pub price_limit: u32,
    }
}

record! { 0x0149, length 67,
    /// Ends a trading day now. It names the date, so a repeated command cannot end a second day.
    pub struct EndTradingDay {
        pub envelope: Envelope,
        /// Empty: every instrument that has this trading date.
        pub symbol: Symbol,
        pub date: u32,
    }
}

record! { 0x014a, length 64,
    /// Changes the phase, and leaves a halt as it is.
    pub struct SetPhase {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub phase: InstrumentStatus,
    }
}

record! { 0x014b, length 63,
    /// Lifts a halt, and leaves the phase as it is.
    pub struct LiftHalt {
        pub envelope: Envelope,
        pub symbol: Symbol,
    }
}

record! { 0x014f, length 71,
    /// Replaces the previous day's close, as after a split. The daily price limit follows.
    pub struct SetLastClose {
        pub envelope: Envelope,
        pub symbol: Symbol,
        pub price: Price,
    }
}

record! { 0x026a, length 93,
    pub struct TradingDaySet {
        pub instrument: InstrumentId,
        /// [`TradingDay::NONE`] if the instrument no longer has trading days.
        pub day: TradingDay,
    }
}

impl TradingDaySet {
    /// `None` if the instrument no longer has trading days.
    pub fn current(&self) -> Option<TradingDay> {
        Some(self.day).filter(|day| *day != TradingDay::NONE)
    }
}

record! { 0x026b, length 24,
    /// The last event of an instrument's day. The trades of its closing auction and its expired orders precede it.
    pub struct TradingDayEnded {
        pub instrument: InstrumentId,
        pub prices: DayPrices,
    }
}
