//! Values of MsgType (35). Those that begin with `X` and have three letters are Binance's own.

pub const HEARTBEAT: &str = "0";
pub const TEST_REQUEST: &str = "1";
pub const RESEND_REQUEST: &str = "2";
pub const REJECT: &str = "3";
pub const SEQUENCE_RESET: &str = "4";
pub const LOGOUT: &str = "5";
pub const EXECUTION_REPORT: &str = "8";
pub const ORDER_CANCEL_REJECT: &str = "9";
pub const LOGON: &str = "A";
pub const NEWS: &str = "B";
pub const NEW_ORDER_SINGLE: &str = "D";
pub const NEW_ORDER_LIST: &str = "E";
pub const ORDER_CANCEL_REQUEST: &str = "F";
pub const ORDER_CANCEL_REPLACE_REQUEST: &str = "G";
pub const ORDER_STATUS_REQUEST: &str = "H";
pub const LIST_STATUS: &str = "N";
pub const MARKET_DATA_REQUEST: &str = "V";
pub const MARKET_DATA_SNAPSHOT: &str = "W";
pub const MARKET_DATA_INCREMENTAL_REFRESH: &str = "X";
pub const MARKET_DATA_REQUEST_REJECT: &str = "Y";
pub const BUSINESS_MESSAGE_REJECT: &str = "j";
pub const ORDER_MASS_CANCEL_REQUEST: &str = "q";
pub const ORDER_MASS_CANCEL_REPORT: &str = "r";
/// Binance calls it InstrumentListRequest.
pub const SECURITY_LIST_REQUEST: &str = "x";
/// Binance calls it InstrumentList.
pub const SECURITY_LIST: &str = "y";
pub const SECURITY_STATUS_REQUEST: &str = "e";
pub const SECURITY_STATUS: &str = "f";
pub const TRADING_SESSION_STATUS_REQUEST: &str = "g";
pub const TRADING_SESSION_STATUS: &str = "h";
pub const ORDER_MASS_STATUS_REQUEST: &str = "AF";
pub const ORDER_AMEND_KEEP_PRIORITY_REQUEST: &str = "XAK";
pub const ORDER_AMEND_REJECT: &str = "XAR";
pub const ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE: &str = "XCN";
pub const LIMIT_QUERY: &str = "XLQ";
pub const LIMIT_RESPONSE: &str = "XLR";

/// The name of a type that is a request, a response or a rejection.
pub fn name(msg_type: &str) -> Option<&'static str> {
    Some(match msg_type {
        RESEND_REQUEST => "ResendRequest",
        REJECT => "Reject",
        LOGOUT => "Logout",
        EXECUTION_REPORT => "ExecutionReport",
        ORDER_CANCEL_REJECT => "OrderCancelReject",
        LOGON => "Logon",
        NEW_ORDER_SINGLE => "NewOrderSingle",
        NEW_ORDER_LIST => "NewOrderList",
        ORDER_CANCEL_REQUEST => "OrderCancelRequest",
        ORDER_CANCEL_REPLACE_REQUEST => "OrderCancelReplaceRequest",
        ORDER_STATUS_REQUEST => "OrderStatusRequest",
        LIST_STATUS => "ListStatus",
        MARKET_DATA_REQUEST => "MarketDataRequest",
        MARKET_DATA_SNAPSHOT => "MarketDataSnapshot",
        MARKET_DATA_REQUEST_REJECT => "MarketDataRequestReject",
        BUSINESS_MESSAGE_REJECT => "BusinessMessageReject",
        ORDER_MASS_CANCEL_REQUEST => "OrderMassCancelRequest",
        ORDER_MASS_CANCEL_REPORT => "OrderMassCancelReport",
        SECURITY_LIST_REQUEST => "SecurityListRequest",
        SECURITY_LIST => "SecurityList",
        SECURITY_STATUS_REQUEST => "SecurityStatusRequest",
        SECURITY_STATUS => "SecurityStatus",
        TRADING_SESSION_STATUS_REQUEST => "TradingSessionStatusRequest",
        TRADING_SESSION_STATUS => "TradingSessionStatus",
        ORDER_MASS_STATUS_REQUEST => "OrderMassStatusRequest",
        ORDER_AMEND_KEEP_PRIORITY_REQUEST => "OrderAmendKeepPriorityRequest",
        ORDER_AMEND_REJECT => "OrderAmendReject",
        ORDER_CANCEL_REQUEST_AND_NEW_ORDER_SINGLE => "OrderCancelRequestAndNewOrderSingle",
        LIMIT_QUERY => "LimitQuery",
        LIMIT_RESPONSE => "LimitResponse",
        _ => return None,
    })
}

/// Whether messages of this type only keep the session going. They are never resent.
pub fn is_gap_filled(msg_type: &str) -> bool {
    matches!(msg_type, HEARTBEAT | TEST_REQUEST | RESEND_REQUEST | SEQUENCE_RESET | LOGOUT | LOGON)
}
