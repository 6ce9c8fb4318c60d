//! The parts of orders and algo orders on contracts.

use super::enums::PriceMatch;
use crate::futures::enums::{AlgoKind, OrderSource, PositionSide, WorkingType};
use crate::ids::{AccountId, AlgoId, InstrumentId};
use crate::number::{Price, Quantity};
use crate::request::{ClientOrderId, OrderRequest};
use crate::words::{OrderKind, Side, StpMode, TimeInForce};
use core::ops::RangeInclusive;

/// The most open algo orders of an account, on all contracts.
pub const ALGO_ORDERS_MAX: u32 = 200;
/// Algo ids begin after this one, far from order ids, so that a client that confuses the two gets an error.
pub const ALGO_ID_BASE: AlgoId = AlgoId(1_000_000_000_000);
/// The callback rates of a trailing stop, in basis points.
pub const CALLBACK_RATES: RangeInclusive<u32> = 10..=2_000;
/// With price protection, an algo order waits while the last price is further from the mark than this fraction of it.
pub const TRIGGER_PROTECT: u64 = crate::SCALE / 20;

part! {
    /// What an order on a contract has in addition to its `OrderRequest`.
    pub struct ContractTerms {
        pub position_side: PositionSide,
        /// It can only reduce the position: by request, as SELL LONG or BUY SHORT, or in a liquidation.
        pub is_reduce_only: bool,
        pub source: OrderSource,
        /// The algo order that placed it; otherwise `NONE`.
        pub algo: AlgoId,
    }
}

impl ContractTerms {
    /// The terms of an order that has no `ContractTermsSet`.
    pub const PLAIN: ContractTerms = ContractTerms {
        position_side: PositionSide::Both,
        is_reduce_only: false,
        source: OrderSource::Client,
        algo: AlgoId::NONE,
    };
}

part! {
    /// The rarely used parameters of an order or an algo order.
    pub struct ContractOptions {
        /// Binance's GTD, in seconds since 1970; otherwise 0.
        pub good_till_s: u64,
        /// It applies to a limit order whose price is 0.
        pub price_match: PriceMatch,
        /// Binance's GTE_GTC: an algo order needs a position, and expires with it.
        pub ends_with_position: bool,
    }
}

impl ContractOptions {
    pub const NONE: ContractOptions = ContractOptions {
        good_till_s: 0,
        price_match: PriceMatch::None,
        ends_with_position: false,
    };
}

part! {
    /// A conditional order on a contract. When it is triggered, it places an ordinary order.
    pub struct AlgoRequest {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub side: Side,
        pub position_side: PositionSide,
        pub kind: AlgoKind,
        pub working_type: WorkingType,
        /// GTC for market kinds, and with `is_post_only`.
        pub time_in_force: TimeInForce,
        /// Binance's GTX.
        pub is_post_only: bool,
        pub stp_mode: StpMode,
        /// 0 with `closes_position`.
        pub quantity: Quantity,
        /// 0 for market kinds.
        pub price: Price,
        /// For a trailing stop the activation price, where 0 activates it at once.
        pub trigger_price: Price,
        /// In basis points; 0 unless it is a trailing stop.
        pub callback_rate: u32,
        pub is_reduce_only: bool,
        /// It closes the whole position, and expires with it.
        pub closes_position: bool,
        /// See [`TRIGGER_PROTECT`].
        pub protects_price: bool,
        pub client_algo_id: ClientOrderId,
    }
}

impl AlgoRequest {
    /// The order that it places, with this quantity.
    pub fn order(&self, quantity: Quantity) -> OrderRequest {
        OrderRequest {
            account: self.account,
            instrument: self.instrument,
            side: self.side,
            kind: self.order_kind(),
            time_in_force: self.time_in_force,
            stp_mode: self.stp_mode,
            price: self.price,
            quantity,
            client_order_id: self.client_algo_id,
            ..OrderRequest::EMPTY
        }
    }

    /// The kind of the order that it places.
    pub const fn order_kind(&self) -> OrderKind {
        match (self.kind.is_limit(), self.is_post_only) {
            (false, _) => OrderKind::Market,
            (true, false) => OrderKind::Limit,
            (true, true) => OrderKind::LimitMaker,
        }
    }

    /// Whether its order can only reduce the position.
    pub const fn only_reduces(&self) -> bool {
        self.is_reduce_only || self.closes_position || self.position_side.is_closed_by(self.side)
    }
}
