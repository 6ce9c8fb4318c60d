//! The commands of futures. Orders on contracts are canceled with the same commands as spot orders.

use super::enums::PriceMatch;
use super::orders::ContractOptions;
use super::position::Position;
use crate::envelope::Envelope;
use crate::futures::contract::ContractDefinition;
use crate::futures::enums::{MarginType, PositionSide, PriceMode};
use crate::futures::orders::AlgoRequest;
use crate::ids::*;
use crate::instrument::InstrumentDefinition;
use crate::number::{Amount, Price, Quantity};
use crate::request::{AccountName, ClientOrderId, OrderRequest};
use crate::words::Side;

record! { 0x0160, length 1884,
    /// Defines a contract, or replaces its definition.
    pub struct DefineContract {
        pub envelope: Envelope,
        /// Begin with `InstrumentDefinition::of_contract`. The reference price is the first mark.
        pub definition: InstrumentDefinition,
        pub contract: ContractDefinition,
        /// An existing account, which becomes a house account.
        pub insurance: AccountName,
    }
}

record! { 0x0161, length 68,
    /// Sets a contract's prices. An index, a mark or a time of 0 leaves that value as it is.
    pub struct SetContractPrices {
        pub envelope: Envelope,
        pub instrument: InstrumentId,
        pub mode: PriceMode,
        pub index: Price,
        pub mark: Price,
        pub has_funding_rate: bool,
        /// In units of 10^-8.
        pub funding_rate: i64,
        pub next_funding: Stamp,
    }
}

record! { 0x0162, length 58,
    /// Pays funding on all positions of a contract.
    pub struct SettleFunding {
        pub envelope: Envelope,
        pub instrument: InstrumentId,
        /// The source's funding time, which is paid at most once. 0 is an operator's extra payment, now.
        pub time: Stamp,
        /// In units of 10^-8.
        pub rate: i64,
        /// 0: the current mark.
        pub mark: Price,
    }
}

record! { 0x0163, length 40,
    pub struct SetLeverage {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub leverage: u16,
    }
}

record! { 0x0164, length 39,
    pub struct SetMarginType {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub margin_type: MarginType,
    }
}

record! { 0x0165, length 35,
    /// Chooses hedge mode or one-way mode, for all contracts.
    pub struct SetPositionMode {
        pub envelope: Envelope,
        pub account: AccountId,
        pub is_hedged: bool,
    }
}

record! { 0x0166, length 55,
    /// Moves margin from the cross wallet to an isolated position, or back if the amount is negative.
    pub struct MoveMargin {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        pub amount: Amount,
    }
}

record! { 0x0167, length 58,
    /// Moves funds between a wallet and its spot asset, in either direction.
    pub struct MoveFunds {
        pub envelope: Envelope,
        pub account: AccountId,
        pub from: AssetId,
        pub to: AssetId,
        pub amount: Amount,
    }
}

record! { 0x0168, length 119,
    pub struct NewContractOrder {
        pub envelope: Envelope,
        /// A LIMIT, MARKET or, for GTX, LIMIT_MAKER order by base quantity.
        pub request: OrderRequest,
        pub position_side: PositionSide,
        pub is_reduce_only: bool,
        /// Only validates the order and responds; has no other effect (`order/test`).
        pub dry_run: bool,
    }
}

record! { 0x0169, length 100,
    /// Gives a resting order a new price and total quantity. It keeps its ids and loses its priority.
    pub struct ModifyContractOrder {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// `NONE`: found by `client_order_id` alone.
        pub order: OrderId,
        /// Empty: not checked.
        pub client_order_id: ClientOrderId,
        /// Must be the order's side.
        pub side: Side,
        pub price: Price,
        pub quantity: Quantity,
    }
}

record! { 0x016a, length 113,
    pub struct NewAlgoOrder {
        pub envelope: Envelope,
        pub request: AlgoRequest,
    }
}

record! { 0x016b, length 79,
    pub struct CancelAlgoOrder {
        pub envelope: Envelope,
        pub account: AccountId,
        /// `NONE`: found by `client_algo_id` alone.
        pub algo: AlgoId,
        /// Empty: not checked.
        pub client_algo_id: ClientOrderId,
    }
}

record! { 0x016c, length 38,
    /// Cancels an account's algo orders on a contract. It is no error if there are none.
    pub struct CancelAllAlgoOrders {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
    }
}

record! { 0x016d, length 46,
    /// Cancels an account's orders on a contract after this time, unless it is set again before.
    pub struct SetCountdown {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// 0 stops the countdown.
        pub duration_ms: u64,
    }
}

record! { 0x016e, length 92,
    /// An operator replaces a position, without a trade. The insurance account takes the opposite change.
    pub struct SetPosition {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        /// Both are negative for a short position, and 0 remove it.
        pub quantity: Amount,
        pub cost: Amount,
        /// 0 keeps the leverage.
        pub leverage: u16,
        pub has_margin_type: bool,
        pub margin_type: MarginType,
        /// Without it, an isolated position gets the initial margin of its cost.
        pub has_wallet: bool,
        pub wallet: Amount,
    }
}

record! { 0x016f, length 130,
    pub struct ContractOrderWithOptions {
        pub plain: NewContractOrder,
        pub options: ContractOptions,
        /// A revert places it again, so filters, limits and margin are not checked.
        pub is_restored: bool,
    }
}

record! { 0x0170, length 132,
    pub struct AlgoOrderWithOptions {
        pub plain: NewAlgoOrder,
        pub options: ContractOptions,
        /// A revert places it again, so filters and the current price are not checked.
        pub is_restored: bool,
        /// The price from which a restored trailing stop trails; 0 if it was not activated.
        pub extreme: Price,
    }
}

record! { 0x0171, length 111,
    pub struct ModificationWithOptions {
        pub plain: ModifyContractOrder,
        pub price_match: PriceMatch,
        /// The order must be reduce-only, and may then be below the minimum notional.
        pub is_reduce_only: bool,
        pub has_modify_id: bool,
        pub modify_id: u64,
    }
}

record! { 0x0172, length 55,
    /// An operator auto-deleverages a position: the insurance account takes it, without the book.
    pub struct DeleveragePosition {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        /// 0: all of it.
        pub quantity: Quantity,
        /// 0: the mark.
        pub price: Price,
    }
}

record! { 0x0173, length 135,
    /// A revert gives a position all its earlier values. The insurance account takes the opposite change.
    pub struct RestorePosition {
        pub envelope: Envelope,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub position_side: PositionSide,
        pub position: Position,
        /// Taken from the cross wallet, to restore a balance below 0.
        pub debt: Amount,
    }
}

impl From<NewContractOrder> for ContractOrderWithOptions {
    fn from(plain: NewContractOrder) -> Self {
        Self { plain, options: ContractOptions::NONE, is_restored: false }
    }
}

impl From<NewAlgoOrder> for AlgoOrderWithOptions {
    fn from(plain: NewAlgoOrder) -> Self {
        Self { plain, options: ContractOptions::NONE, is_restored: false, extreme: Price::ZERO }
    }
}

impl From<ModifyContractOrder> for ModificationWithOptions {
    fn from(plain: ModifyContractOrder) -> Self {
        Self {
            plain,
            price_match: PriceMatch::None,
            is_reduce_only: false,
            has_modify_id: false,
            modify_id: 0,
        }
    }
}
