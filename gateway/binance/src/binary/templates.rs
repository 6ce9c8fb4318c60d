//! The template for the result of each method.

use sbe::template::spot;

use crate::params::Params;

/// If a method has several templates, this is the lowest id. Our own methods have none.
pub(super) fn of_method(method: &str, params: &Params<'_>) -> u16 {
    let is_mini = || params.get("type") == Some("MINI");
    match method {
        "order.place" => spot::NEW_ORDER_ACK,
        "order.cancel" => spot::CANCEL_ORDER,
        "order.cancelReplace" => spot::CANCEL_REPLACE,
        "order.amend.keepPriority" => spot::AMEND_KEEP_PRIORITY,
        "order.test" => spot::ORDER_TEST,
        "order.status" => spot::ORDER,
        "order.amendments" => spot::ORDER_AMENDMENTS,
        "openOrders.cancelAll" => spot::CANCEL_OPEN_ORDERS,
        "openOrders.status" | "allOrders" => spot::ORDERS,
        "orderList.cancel" => spot::CANCEL_ORDER_LIST,
        "orderList.status" => spot::ORDER_LIST,
        "allOrderLists" | "openOrderLists.status" => spot::ORDER_LISTS,
        "myTrades" => spot::ACCOUNT_TRADES,
        "myPreventedMatches" => spot::PREVENTED_MATCHES,
        "myAllocations" => spot::ALLOCATIONS,
        "myFilters" => spot::MY_FILTERS,
        "account.status" => spot::ACCOUNT,
        "account.commission" => spot::COMMISSION,
        "account.rateLimits.orders" => spot::ORDER_RATE_LIMITS,
        "ping" => spot::PING,
        "time" => spot::SERVER_TIME,
        "exchangeInfo" => spot::EXCHANGE_INFO,
        "executionRules" => spot::EXECUTION_RULES,
        "depth" => spot::DEPTH,
        "trades.recent" | "trades.historical" => spot::TRADES,
        "blockTrades.historical" => spot::BLOCK_TRADES,
        "trades.aggregate" => spot::AGG_TRADES,
        "klines" | "uiKlines" => spot::KLINES,
        "avgPrice" => spot::AVERAGE_PRICE,
        "ticker.24hr" if is_mini() => spot::TICKER_24H_MINI,
        "ticker.24hr" => spot::TICKER_24H,
        "ticker" | "ticker.tradingDay" if is_mini() => spot::TICKER_MINI,
        "ticker" | "ticker.tradingDay" => spot::TICKER,
        "ticker.price" => spot::PRICE_TICKER,
        "ticker.book" => spot::BOOK_TICKER,
        "referencePrice" => spot::REFERENCE_PRICE,
        "referencePrice.calculation" => spot::REFERENCE_PRICE_CALCULATION,
        "session.logon" => spot::SESSION_LOGON,
        "session.status" => spot::SESSION_STATUS,
        "session.logout" => spot::SESSION_LOGOUT,
        "session.subscriptions" => spot::SESSION_SUBSCRIPTIONS,
        "userDataStream.start" => spot::USER_DATA_START,
        "userDataStream.ping" => spot::USER_DATA_PING,
        "userDataStream.stop" => spot::USER_DATA_STOP,
        "userDataStream.subscribe" | "userDataStream.subscribe.signature" => {
            spot::USER_DATA_SUBSCRIBE
        }
        "userDataStream.unsubscribe" => spot::USER_DATA_UNSUBSCRIBE,
        _ if method.starts_with("orderList.place") => spot::NEW_ORDER_LIST_ACK,
        _ => spot::NON_REPRESENTABLE,
    }
}
