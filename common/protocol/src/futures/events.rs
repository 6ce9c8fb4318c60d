//! The events of futures. Orders on contracts also have the order events of spot.

use super::orders::ContractOptions;
use crate::futures::contract::ContractDefinition;
use crate::futures::enums::{AlgoStatus, MarginType, PositionCause, PositionSide};
use crate::futures::orders::{AlgoRequest, ContractTerms};
use crate::futures::position::Position;
use crate::ids::*;
use crate::number::{Amount, Price, Quantity};
use crate::reject::RejectReason;
use crate::words::Side;

record! { 0x0280, length 467,
    /// The instrument is a contract. For a new one this precedes its `InstrumentDefined`.
    pub struct ContractDefined {
        pub instrument: InstrumentId,
        /// The instrument's quote asset.
        pub wallet: AssetId,
        pub insurance: AccountId,
        pub contract: ContractDefinition,
    }
}

record! { 0x0281, length 45,
    /// All prices of a contract, after a change of any of them.
    pub struct ContractPricesSet {
        pub instrument: InstrumentId,
        /// The command's time, or the later time of a point of `PlayTrades`.
        pub time: Stamp,
        /// Both are 0 until the contract has a price.
        pub index: Price,
        pub mark: Price,
        /// In units of 10^-8.
        pub funding_rate: i64,
        pub next_funding: Stamp,
        pub is_pinned: bool,
    }
}

record! { 0x0282, length 28,
    /// Funding is paid. The changes of the positions follow.
    pub struct FundingSettled {
        pub instrument: InstrumentId,
        pub time: Stamp,
        /// In units of 10^-8.
        pub rate: i64,
        pub mark: Price,
    }
}

record! { 0x0283, length 122,
    /// A position after a change. It follows the `BalanceChanged` events of that change, if there are any. The
    /// account's free plus locked balance has changed by `realised + payment`.
    pub struct PositionChanged {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        pub cause: PositionCause,
        pub position: Position,
        /// The profit that this change has realised. The venue pays it.
        pub realised: Amount,
        /// What else the account has received; see [`PositionCause`].
        pub payment: Amount,
    }
}

record! { 0x0284, length 11,
    pub struct PositionSettingsSet {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub leverage: u16,
        pub margin_type: MarginType,
    }
}

record! { 0x0285, length 5,
    pub struct PositionModeSet {
        pub account: AccountId,
        pub is_hedged: bool,
    }
}

record! { 0x0286, length 28,
    /// The balances of `from` and `to` follow. The venue's own account is the other side in both assets.
    pub struct FundsMoved {
        pub account: AccountId,
        pub from: AssetId,
        pub to: AssetId,
        pub amount: Amount,
    }
}

record! { 0x0287, length 27,
    /// Directly precedes the `OrderAccepted` of an order whose terms are not [`ContractTerms::PLAIN`].
    pub struct ContractTermsSet {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub terms: ContractTerms,
    }
}

record! { 0x0288, length 64,
    /// Says why a reduce-only order gets a smaller quantity. It precedes the order's acceptance, `OrderReplaced`,
    /// `OrderAmended` or `OrderClosed`.
    pub struct ReduceOnlyCut {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// The open quantity before and after.
        pub quantity_before: Quantity,
        pub quantity: Quantity,
        /// The size of the position that it can reduce; 0 if there is none.
        pub position: Amount,
        /// The quantity of the account's orders that would fill before it.
        pub ahead: Amount,
    }
}

record! { 0x0289, length 56,
    /// The figures of a rejection for `InsufficientMargin`, which follows: `available < margin + open_loss`.
    pub struct MarginLacked {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub available: Amount,
        /// The margin that the order would add.
        pub margin: Amount,
        pub open_loss: Amount,
    }
}

record! { 0x028a, length 91,
    pub struct AlgoAccepted {
        pub algo: AlgoId,
        pub request: AlgoRequest,
    }
}

record! { 0x028b, length 26,
    pub struct AlgoChanged {
        pub algo: AlgoId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub status: AlgoStatus,
        /// The order that it has placed, for `Triggered` and `Finished`; otherwise `NONE`.
        pub order: OrderId,
        /// Why it is `Rejected`; otherwise `NoChange`.
        pub reason: RejectReason,
    }
}

record! { 0x028c, length 16,
    pub struct CountdownSet {
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// `NEVER`: it was stopped, or has ended.
        pub until: Stamp,
    }
}

record! { 0x028d, length 74,
    /// A position is liquidated. A cross liquidation begins with one of these for each of its positions.
    pub struct LiquidationBegan {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        pub margin_type: MarginType,
        /// Negative for a short position.
        pub quantity: Amount,
        pub mark: Price,
        /// The bankruptcy price, which is the limit of the liquidation order.
        pub price: Price,
        /// Of the isolated position, or of all cross positions together.
        pub equity: Amount,
        pub maintenance_margin: Amount,
    }
}

record! { 0x028e, length 45,
    /// The insurance account takes what a forced order has not filled. The order's fill follows. It has no
    /// `Trade`, so a `TradeIdsSkipped` precedes this.
    pub struct PositionTakenOver {
        pub order: OrderId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub insurance: AccountId,
        pub trade: TradeId,
        /// The side of the liquidation order.
        pub side: Side,
        pub price: Price,
        pub quantity: Quantity,
    }
}

record! { 0x028f, length 30,
    /// The options of an order or of an algo order; the other id is `NONE`. It precedes the events of its acceptance or
    /// its modification.
    pub struct ContractOptionsSet {
        pub account: AccountId,
        pub order: OrderId,
        pub algo: AlgoId,
        pub options: ContractOptions,
    }
}

record! { 0x0290, length 12,
    /// A trailing stop has begun to trail.
    pub struct AlgoActivated {
        pub account: AccountId,
        pub algo: AlgoId,
    }
}

record! { 0x0291, length 16,
    /// The client's id for the `OrderReplaced` that follows.
    pub struct ModifyIdSet {
        pub order: OrderId,
        pub modify_id: u64,
    }
}
