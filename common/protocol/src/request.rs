//! The request for a new order, and the names that commands of spot and of futures share.

use crate::ids::{AccountId, InstrumentId};
use crate::number::{Price, Quantity};
use crate::text::Text;
use crate::words::{OrderKind, QuantityUnit, ShortSale, Side, StpMode, TimeInForce};

pub type ClientOrderId = Text<36>;
pub type AccountName = Text<32>;
pub type TransferId = Text<64>;

part! {
    /// A new order as the client submitted it.
    pub struct OrderRequest {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub side: Side,
        pub kind: OrderKind,
        /// GTC for order kinds that have no time in force.
        pub time_in_force: TimeInForce,
        pub stp_mode: StpMode,
        pub quantity_unit: QuantityUnit,
        /// Limit price; 0 for market kinds.
        pub price: Price,
        /// In the base or the quote asset, depending on `quantity_unit`.
        pub quantity: Quantity,
        /// 0 for kinds that are not contingent.
        pub stop_price: Price,
        pub client_order_id: ClientOrderId,
        /// Client-defined tags, returned unchanged; 0 if not set.
        pub strategy_id: i64,
        pub strategy_type: u32,
    }
}

impl OrderRequest {
    /// Placeholder for the unused entries of an order list.
    pub const EMPTY: OrderRequest = OrderRequest {
        account: AccountId::NONE,
        instrument: InstrumentId::NONE,
        side: Side::Buy,
        kind: OrderKind::Limit,
        time_in_force: TimeInForce::Gtc,
        stp_mode: StpMode::None,
        quantity_unit: QuantityUnit::Base,
        price: Price::ZERO,
        quantity: Quantity::ZERO,
        stop_price: Price::ZERO,
        client_order_id: ClientOrderId::EMPTY,
        strategy_id: 0,
        strategy_type: 0,
    };
}

/// A broker's own name for its customer's account: Account (1) in FIX.
pub type CustomerAccount = Text<48>;

part! {
    /// The fields of a spot order that Binance's API does not have (docs/internals/rules-trading-days.md §42).
    pub struct OrderDetails {
        /// The last trading date of a good-till-date order, in days since 1970; otherwise 0.
        pub expire_date: u32,
        pub short_sale: ShortSale,
        pub customer_account: CustomerAccount,
    }
}

impl OrderDetails {
    pub const NONE: OrderDetails = OrderDetails {
        expire_date: 0,
        short_sale: ShortSale::None,
        customer_account: CustomerAccount::EMPTY,
    };
}
