//! The reason why a request is not executed, and its codes in FIX.

use accounts::Order;
use protocol::RejectReason;

/// Binance's error codes that decide the reason in FIX.
pub(crate) const UNSUPPORTED: i32 = -1020;
const TOO_OLD: i32 = -1021;
pub(crate) const UNKNOWN_SYMBOL: i32 = -1121;
const TOO_MANY_ORDERS: i32 = -1015;

/// The reason why a request is not executed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rejection {
    /// Binance's error code and message.
    pub code: i32,
    pub text: String,
    /// Set if the engine rejected the command.
    pub reason: Option<RejectReason>,
}

impl Rejection {
    pub fn unsupported(text: impl Into<String>) -> Rejection {
        Rejection { code: UNSUPPORTED, text: text.into(), reason: None }
    }

    pub(crate) fn unknown_order() -> Rejection {
        let reason = Some(RejectReason::UnknownOrder);
        Rejection { code: -2011, text: "Unknown order sent.".into(), reason }
    }

    pub(crate) fn stale(seconds: u64) -> Rejection {
        let text = format!("The request was first sent more than {seconds} s ago.");
        Rejection { code: TOO_OLD, text, reason: None }
    }

    /// OrdRejReason (103).
    pub(crate) fn order_reason(&self) -> u8 {
        use RejectReason as R;
        match (self.code, self.reason) {
            (UNKNOWN_SYMBOL, _) => 1,
            (_, Some(R::MarketClosed | R::KillSwitch)) => 2,
            (TOO_MANY_ORDERS, _) => 3,
            (_, Some(R::InsufficientBalance | R::MaxPosition | R::MaxNumOrders)) => 3,
            (_, Some(R::InitialMargin | R::NotBorrowable)) => 3,
            (_, Some(R::OrderNotionalLimit | R::OpenOrdersLimit | R::DayQuantityLimit)) => 3,
            (_, Some(R::NoOpeningAuction | R::NoClosingAuction | R::InvalidExpireDate)) => 4,
            (_, Some(R::NotInAuction | R::NoTradingDays)) => 11,
            (_, Some(R::DuplicateClientOrderId)) => 6,
            (TOO_OLD, _) => 8,
            (UNSUPPORTED, _) | (_, Some(R::OrderKindNotAllowed | R::IcebergNotAllowed)) => 11,
            (_, Some(R::InvalidQuantity | R::LotSize | R::MarketLotSize)) => 13,
            _ => 99,
        }
    }

    /// CxlRejReason (102). `order` is the order that the request names, if it is known.
    pub(crate) fn cancel_reason(&self, order: Option<&Order>) -> u8 {
        match (self.reason, order) {
            (Some(RejectReason::UnknownOrder), Some(order)) if !order.is_open() => 0,
            (Some(RejectReason::UnknownOrder), _) => 1,
            (Some(RejectReason::DuplicateClientOrderId), _) => 6,
            _ if self.code == UNKNOWN_SYMBOL => 1,
            _ => 99,
        }
    }
}
