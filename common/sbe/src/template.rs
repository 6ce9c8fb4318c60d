//! Template ids.

/// Templates of [`SPOT`](crate::SPOT). A ticker's template is that for one symbol; the next id is for several.
pub mod spot {
    pub const WEBSOCKET_RESPONSE: u16 = 50;
    pub const SESSION_LOGON: u16 = 51;
    pub const SESSION_STATUS: u16 = 52;
    pub const SESSION_LOGOUT: u16 = 53;
    pub const SESSION_SUBSCRIPTIONS: u16 = 54;
    pub const ERROR: u16 = 100;
    pub const PING: u16 = 101;
    pub const SERVER_TIME: u16 = 102;
    pub const EXCHANGE_INFO: u16 = 103;
    pub const EXECUTION_RULES: u16 = 104;
    pub const MY_FILTERS: u16 = 105;
    pub const DEPTH: u16 = 200;
    pub const TRADES: u16 = 201;
    pub const AGG_TRADES: u16 = 202;
    pub const KLINES: u16 = 203;
    pub const AVERAGE_PRICE: u16 = 204;
    pub const TICKER_24H: u16 = 205;
    pub const TICKER_24H_MINI: u16 = 207;
    pub const PRICE_TICKER: u16 = 209;
    pub const BOOK_TICKER: u16 = 211;
    pub const TICKER: u16 = 213;
    pub const TICKER_MINI: u16 = 215;
    pub const REFERENCE_PRICE: u16 = 217;
    pub const REFERENCE_PRICE_CALCULATION: u16 = 218;
    pub const BLOCK_TRADES: u16 = 219;
    pub const NEW_ORDER_ACK: u16 = 300;
    pub const NEW_ORDER_RESULT: u16 = 301;
    pub const NEW_ORDER_FULL: u16 = 302;
    pub const ORDER_TEST: u16 = 303;
    pub const ORDER: u16 = 304;
    pub const CANCEL_ORDER: u16 = 305;
    pub const CANCEL_OPEN_ORDERS: u16 = 306;
    pub const CANCEL_REPLACE: u16 = 307;
    pub const ORDERS: u16 = 308;
    pub const NEW_ORDER_LIST_ACK: u16 = 309;
    pub const NEW_ORDER_LIST_RESULT: u16 = 310;
    pub const NEW_ORDER_LIST_FULL: u16 = 311;
    pub const CANCEL_ORDER_LIST: u16 = 312;
    pub const ORDER_LIST: u16 = 313;
    pub const ORDER_LISTS: u16 = 314;
    pub const ORDER_TEST_WITH_COMMISSIONS: u16 = 315;
    pub const ORDER_AMENDMENTS: u16 = 316;
    pub const AMEND_KEEP_PRIORITY: u16 = 317;
    pub const ACCOUNT: u16 = 400;
    pub const ACCOUNT_TRADES: u16 = 401;
    pub const ORDER_RATE_LIMITS: u16 = 402;
    pub const PREVENTED_MATCHES: u16 = 403;
    pub const ALLOCATIONS: u16 = 404;
    pub const COMMISSION: u16 = 405;
    pub const USER_DATA_START: u16 = 500;
    pub const USER_DATA_PING: u16 = 501;
    pub const USER_DATA_STOP: u16 = 502;
    pub const USER_DATA_SUBSCRIBE: u16 = 503;
    pub const USER_DATA_UNSUBSCRIBE: u16 = 504;
    pub const BALANCE_UPDATE: u16 = 601;
    pub const EVENT_STREAM_TERMINATED: u16 = 602;
    pub const EXECUTION_REPORT: u16 = 603;
    pub const EXTERNAL_LOCK_UPDATE: u16 = 604;
    pub const LIST_STATUS: u16 = 606;
    pub const ACCOUNT_POSITION: u16 = 607;
    pub const SERVER_SHUTDOWN: u16 = 610;
    pub const NON_REPRESENTABLE: u16 = 999;
}

/// Templates of [`STREAMS`](crate::STREAMS).
pub mod streams {
    pub const TRADES: u16 = 10000;
    pub const BEST_BID_ASK: u16 = 10001;
    pub const DEPTH_SNAPSHOT: u16 = 10002;
    pub const DEPTH_DIFF: u16 = 10003;
}

/// Templates of [`FIX`](crate::FIX).
pub mod fix {
    pub const EXECUTION_REPORT: u16 = 98;
    pub const NEW_ORDER_SINGLE: u16 = 99;
    pub const ORDER_CANCEL_REQUEST: u16 = 101;
    pub const EXECUTION_REPORT_ACK: u16 = 198;
    pub const MARKET_DATA_SNAPSHOT: u16 = 204;
    pub const INCREMENTAL_TRADE: u16 = 205;
    pub const INCREMENTAL_BOOK_TICKER: u16 = 206;
    pub const INCREMENTAL_DEPTH: u16 = 207;
    pub const HEARTBEAT: u16 = 20001;
    pub const REJECT: u16 = 20003;
    pub const LOGOUT: u16 = 20004;
    pub const LOGON: u16 = 20008;
    pub const LOGON_ACK: u16 = 20009;
}
