//! The template for the result of each method.

use methods::{Kind, Method};
use sbe::template::spot;

use crate::params::Params;

/// If a method has several templates, this is the lowest id. Our own methods have none.
pub(super) fn of_method(method: Method, params: &Params<'_>) -> u16 {
    let is_mini = || params.get("type") == Some("MINI");
    match method {
        Method::PlaceOrder => spot::NEW_ORDER_ACK,
        Method::CancelOrder => spot::CANCEL_ORDER,
        Method::CancelReplace => spot::CANCEL_REPLACE,
        Method::AmendOrder => spot::AMEND_KEEP_PRIORITY,
        Method::TestOrder => spot::ORDER_TEST,
        Method::OrderStatus => spot::ORDER,
        Method::OrderAmendments => spot::ORDER_AMENDMENTS,
        Method::CancelAllOrders => spot::CANCEL_OPEN_ORDERS,
        Method::OpenOrders | Method::AllOrders => spot::ORDERS,
        Method::CancelOrderList => spot::CANCEL_ORDER_LIST,
        Method::OrderListStatus => spot::ORDER_LIST,
        Method::AllOrderLists | Method::OpenOrderLists => spot::ORDER_LISTS,
        Method::MyTrades => spot::ACCOUNT_TRADES,
        Method::MyPreventedMatches => spot::PREVENTED_MATCHES,
        Method::MyAllocations => spot::ALLOCATIONS,
        Method::MyFilters => spot::MY_FILTERS,
        Method::AccountStatus => spot::ACCOUNT,
        Method::Commission => spot::COMMISSION,
        Method::OrderRateLimits => spot::ORDER_RATE_LIMITS,
        Method::Ping => spot::PING,
        Method::Time => spot::SERVER_TIME,
        Method::ExchangeInfo => spot::EXCHANGE_INFO,
        Method::ExecutionRules => spot::EXECUTION_RULES,
        Method::Depth => spot::DEPTH,
        Method::RecentTrades | Method::HistoricalTrades => spot::TRADES,
        Method::BlockTrades => spot::BLOCK_TRADES,
        Method::AggregateTrades => spot::AGG_TRADES,
        Method::Klines | Method::UiKlines => spot::KLINES,
        Method::AveragePrice => spot::AVERAGE_PRICE,
        Method::DayTicker if is_mini() => spot::TICKER_24H_MINI,
        Method::DayTicker => spot::TICKER_24H,
        Method::WindowTicker | Method::TradingDayTicker if is_mini() => spot::TICKER_MINI,
        Method::WindowTicker | Method::TradingDayTicker => spot::TICKER,
        Method::PriceTicker => spot::PRICE_TICKER,
        Method::BookTicker => spot::BOOK_TICKER,
        Method::ReferencePrice => spot::REFERENCE_PRICE,
        Method::ReferencePriceCalculation => spot::REFERENCE_PRICE_CALCULATION,
        Method::Logon => spot::SESSION_LOGON,
        Method::SessionStatus => spot::SESSION_STATUS,
        Method::Logout => spot::SESSION_LOGOUT,
        Method::SessionSubscriptions => spot::SESSION_SUBSCRIPTIONS,
        Method::StartListenKey => spot::USER_DATA_START,
        Method::KeepListenKey => spot::USER_DATA_PING,
        Method::CloseListenKey => spot::USER_DATA_STOP,
        Method::Subscribe | Method::SubscribeWithSignature => spot::USER_DATA_SUBSCRIBE,
        Method::Unsubscribe => spot::USER_DATA_UNSUBSCRIBE,
        _ if method.kind() == Kind::PlaceList => spot::NEW_ORDER_LIST_ACK,
        _ => spot::NON_REPRESENTABLE,
    }
}
