//! The enums of futures.

use crate::words::{Side, words};

words! {
    /// An account has one position per contract in one-way mode, and a long and a short one in hedge mode.
    pub enum PositionSide { Both = "BOTH", Long = "LONG", Short = "SHORT", }
}

impl PositionSide {
    /// The positions of an account in hedge mode, or in one-way mode.
    #[inline]
    pub const fn of_mode(is_hedged: bool) -> &'static [PositionSide] {
        if is_hedged { &[PositionSide::Long, PositionSide::Short] } else { &[PositionSide::Both] }
    }

    /// Whether an order of this side can only reduce the position: SELL LONG and BUY SHORT.
    #[inline]
    pub const fn is_closed_by(self, side: Side) -> bool {
        matches!((self, side), (PositionSide::Long, Side::Sell) | (PositionSide::Short, Side::Buy))
    }
}

words! {
    pub enum MarginType { Cross = "CROSSED", Isolated = "ISOLATED", }
}

words! {
    /// The price that an algo order watches.
    pub enum WorkingType { LastPrice = "CONTRACT_PRICE", MarkPrice = "MARK_PRICE", }
}

words! {
    pub enum AlgoKind {
        Stop = "STOP",
        StopMarket = "STOP_MARKET",
        TakeProfit = "TAKE_PROFIT",
        TakeProfitMarket = "TAKE_PROFIT_MARKET",
        TrailingStopMarket = "TRAILING_STOP_MARKET",
    }
}

impl AlgoKind {
    /// Whether the order that it places has a limit price.
    pub const fn is_limit(self) -> bool {
        matches!(self, AlgoKind::Stop | AlgoKind::TakeProfit)
    }

    /// Whether the price has to rise to the trigger price. A trailing stop then starts to trail.
    pub const fn waits_for_rise(self, side: Side) -> bool {
        matches!(self, AlgoKind::Stop | AlgoKind::StopMarket) == matches!(side, Side::Buy)
    }
}

words! {
    pub enum AlgoStatus {
        New = "NEW",
        Canceled = "CANCELED",
        Expired = "EXPIRED",
        /// Its order failed a check when it was triggered.
        Rejected = "REJECTED",
        /// It has placed its order, which is still open.
        Triggered = "TRIGGERED",
        /// Its order is filled or closed.
        Finished = "FINISHED",
    }
}

words! {
    /// What placed an order on a contract.
    pub enum OrderSource {
        Client = "client",
        Algo = "algo",
        Liquidation = "liquidation",
        /// Occurs only in snapshots, because mirrored orders have no `ContractTermsSet`.
        Mirror = "mirror",
        + Delisting = "delisting",
        + Deleveraging = "deleveraging",
    }
}

impl OrderSource {
    /// Whether the exchange has placed the order to close a position.
    pub const fn is_forced(self) -> bool {
        matches!(
            self,
            OrderSource::Liquidation | OrderSource::Delisting | OrderSource::Deleveraging
        )
    }
}

words! {
    /// The level of the book that gives an order its price: of the opposite side, or of its own.
    pub enum PriceMatch {
        None = "NONE",
        Opponent = "OPPONENT",
        Opponent5 = "OPPONENT_5",
        Opponent10 = "OPPONENT_10",
        Opponent20 = "OPPONENT_20",
        Queue = "QUEUE",
        Queue5 = "QUEUE_5",
        Queue10 = "QUEUE_10",
        Queue20 = "QUEUE_20",
    }
}

impl PriceMatch {
    /// The side of the book and the number of better levels, for an order of this side.
    pub const fn level(self, side: Side) -> Option<(Side, usize)> {
        Some(match self {
            PriceMatch::None => return None,
            PriceMatch::Opponent => (side.opposite(), 0),
            PriceMatch::Opponent5 => (side.opposite(), 4),
            PriceMatch::Opponent10 => (side.opposite(), 9),
            PriceMatch::Opponent20 => (side.opposite(), 19),
            PriceMatch::Queue => (side, 0),
            PriceMatch::Queue5 => (side, 4),
            PriceMatch::Queue10 => (side, 9),
            PriceMatch::Queue20 => (side, 19),
        })
    }
}

words! {
    /// The cause of a `PositionChanged`.
    pub enum PositionCause {
        /// An `OrderFilled` of the same account follows. The payment is the commission, as a negative amount.
        Fill = "fill",
        /// The payment is the funding received.
        Funding = "funding",
        /// Margin moved between the cross wallet and the isolated wallet.
        Margin = "margin",
        /// The payment comes from the insurance account: a negative one is the liquidation fee, and a positive
        /// one covers a wallet below 0.
        Insurance = "insurance",
        /// The insurance account has taken over the rest of a liquidated position.
        Takeover = "takeover",
        /// `SetPosition` has changed the position, or that of the insurance account.
        Operator = "operator",
        /// The contract was delisted, and the position was closed at the mark price.
        Delisting = "delisting",
    }
}

words! {
    /// How `SetContractPrices` applies its prices. Pinned prices ignore the first three.
    pub enum PriceMode {
        /// The prices of the mirrored market apply now.
        Source = "source",
        /// Like `Source`, but the mark moves to its new value along with the next point of `PlayTrades`.
        Path = "path",
        /// Like `Source`, and from now on mark and index are the price of each point of `PlayTrades`.
        Trades = "trades",
        /// An operator's prices, which stay until `Release`.
        Pin = "pin",
        /// The prices follow their source again. The command's values are ignored.
        Release = "release",
    }
}
