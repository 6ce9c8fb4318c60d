//! The operation id, summary and response schema of each spot endpoint.

use methods::Method;

use super::operation::Body::{Either, EmptyList, List, One, OneOrList};
use super::operation::{Group, Operation};

pub(super) const GROUPS: &[Group] = &[
    Group { tag: "Market data", operations: MARKET_DATA },
    Group { tag: "Other venues", operations: OTHER_VENUES },
    Group { tag: "Orders", operations: ORDERS },
    Group { tag: "Order lists", operations: ORDER_LISTS },
    Group { tag: "Account", operations: ACCOUNT },
];

const MARKET_DATA: &[Operation] = &[
    Operation::new(Method::Ping, "ping", "Tests connectivity", One("Empty")),
    Operation::new(Method::Time, "time", "Server time", One("ServerTime")),
    Operation::new(
        Method::ExchangeInfo,
        "exchangeInfo",
        "Rate limits and the trading rules of each symbol",
        One("ExchangeInfo"),
    ),
    Operation::new(
        Method::ExecutionRules,
        "executionRules",
        "Price ranges of the symbols that have one",
        One("ExecutionRules"),
    ),
    Operation::new(Method::Depth, "depth", "The order book", One("Book")),
    Operation::new(Method::RecentTrades, "tradesRecent", "Recent trades", List("Trade")),
    Operation::new(
        Method::HistoricalTrades,
        "tradesHistorical",
        "Trades starting at an id",
        List("Trade"),
    ),
    Operation::new(
        Method::BlockTrades,
        "blockTradesHistorical",
        "Block trades: always empty",
        EmptyList,
    ),
    Operation::new(
        Method::AggregateTrades,
        "tradesAggregate",
        "Trades aggregated by taker order and price",
        List("AggregateTrade"),
    ),
    Operation::new(Method::Klines, "klines", "Candles", List("Candle")),
    Operation::new(Method::UiKlines, "uiKlines", "The same as `klines`", List("Candle")),
    Operation::new(
        Method::AveragePrice,
        "avgPrice",
        "The average price of the last minutes",
        One("AveragePrice"),
    ),
    Operation::new(
        Method::DayTicker,
        "ticker24hr",
        "Statistics of the last 24 hours",
        OneOrList("Ticker"),
    ),
    Operation::new(
        Method::TradingDayTicker,
        "tickerTradingDay",
        "Statistics of the day",
        OneOrList("Ticker"),
    ),
    Operation::new(
        Method::WindowTicker,
        "ticker",
        "Statistics of a rolling window",
        OneOrList("Ticker"),
    ),
    Operation::new(Method::PriceTicker, "tickerPrice", "The last price", OneOrList("LastPrice")),
    Operation::new(
        Method::BookTicker,
        "tickerBook",
        "Best bid and best ask",
        OneOrList("BestPrices"),
    ),
    Operation::new(
        Method::ReferencePrice,
        "referencePrice",
        "The reference price",
        One("ReferencePrice"),
    ),
    Operation::new(
        Method::ReferencePriceCalculation,
        "referencePriceCalculation",
        "How the reference price is calculated",
        One("ReferenceCalculation"),
    ),
    Operation::new(
        Method::Auction,
        "auction",
        "The running auction, or the last one",
        One("AuctionState"),
    ),
    Operation::new(
        Method::DepthOrders,
        "depthOrders",
        "Every displayed order of a symbol; the stream `<symbol>@orders` continues from it",
        One("OrderBookSnapshot"),
    ),
];

const OTHER_VENUES: &[Operation] = &[
    Operation::new(
        Method::FeedStatus,
        "feedStatus",
        "The status of the feeds from other venues",
        One("FeedStatus"),
    ),
    Operation::new(
        Method::FeedImbalance,
        "feedObi",
        "Order book imbalance of each venue",
        List("VenueImbalance"),
    ),
    Operation::new(
        Method::FeedHistory,
        "feedHistory",
        "Mid price and imbalance of each venue in the last five minutes",
        List("VenueHistory"),
    ),
    Operation::new(
        Method::FeedBook,
        "feedBook",
        "The book of one venue, or of all venues together",
        Either("ConsolidatedBook", "VenueBook"),
    ),
];

const ORDERS: &[Operation] = &[
    Operation::new(Method::PlaceOrder, "orderPlace", "Places an order", One("PlacedOrder")),
    Operation::new(
        Method::CancelOrder,
        "orderCancel",
        "Cancels an order, or the list that it belongs to",
        One("Canceled"),
    ),
    Operation::new(Method::OrderStatus, "orderStatus", "An order", One("Order")),
    Operation::new(
        Method::TestOrder,
        "orderTest",
        "Checks an order without placing it",
        One("TestedOrder"),
    ),
    Operation::new(
        Method::CancelReplace,
        "orderCancelReplace",
        "Cancels an order and places another one",
        One("Replacement"),
    )
    .with_error(
        409,
        "HalfDone",
        "If one half fails, `data` of the error has both responses: -2021 for one, -2022 for both.",
    ),
    Operation::new(
        Method::AmendOrder,
        "orderAmendKeepPriority",
        "Reduces the quantity of an order, which keeps its place in the queue",
        One("Amendment"),
    ),
    Operation::new(
        Method::CancelAllOrders,
        "openOrdersCancelAll",
        "Cancels all open orders on a symbol",
        List("Canceled"),
    ),
    Operation::new(Method::OpenOrders, "openOrdersStatus", "Open orders", List("Order")),
    Operation::new(
        Method::AllOrders,
        "allOrders",
        "Orders of a symbol, open and closed",
        List("Order"),
    ),
    Operation::new(
        Method::OrderAmendments,
        "orderAmendments",
        "Amendments of an order",
        List("OrderAmendment"),
    ),
];

const ORDER_LISTS: &[Operation] = &[
    Operation::new(
        Method::PlaceLegacyOco,
        "orderListPlace",
        "Places an OCO with the deprecated parameters",
        One("PlacedList"),
    )
    .deprecated(),
    Operation::new(
        Method::PlaceOco,
        "orderListPlaceOco",
        "Places a one-cancels-the-other (OCO) pair",
        One("PlacedList"),
    ),
    Operation::new(
        Method::PlaceOto,
        "orderListPlaceOto",
        "Places an order that places another one when it is filled",
        One("PlacedList"),
    ),
    Operation::new(
        Method::PlaceOtoco,
        "orderListPlaceOtoco",
        "Places an order that places an OCO when it is filled",
        One("PlacedList"),
    ),
    Operation::new(
        Method::PlaceOpo,
        "orderListPlaceOpo",
        "Places an order, and a second one that trades its proceeds",
        One("PlacedList"),
    ),
    Operation::new(
        Method::PlaceOpoco,
        "orderListPlaceOpoco",
        "Places an order, and an OCO that trades its proceeds",
        One("PlacedList"),
    ),
    Operation::new(
        Method::CancelOrderList,
        "orderListCancel",
        "Cancels an order list",
        One("CanceledList"),
    ),
    Operation::new(Method::OrderListStatus, "orderListStatus", "An order list", One("OrderList")),
    Operation::new(
        Method::AllOrderLists,
        "allOrderLists",
        "Order lists, open and closed",
        List("OrderList"),
    ),
    Operation::new(
        Method::OpenOrderLists,
        "openOrderListsStatus",
        "Open order lists",
        List("OrderList"),
    ),
];

const ACCOUNT: &[Operation] = &[
    Operation::new(
        Method::MyTrades,
        "myTrades",
        "The account's trades on a symbol",
        List("OwnTrade"),
    ),
    Operation::new(
        Method::MyPreventedMatches,
        "myPreventedMatches",
        "Matches blocked by self-trade prevention",
        List("PreventedMatch"),
    ),
    Operation::new(
        Method::AccountStatus,
        "accountStatus",
        "The account and its balances",
        One("Account"),
    ),
    Operation::new(
        Method::Commission,
        "accountCommission",
        "Commission rates on a symbol",
        One("Commission"),
    ),
    Operation::new(
        Method::OrderRateLimits,
        "accountRateLimitsOrders",
        "The account's order counts for the rate limits",
        List("RateLimit"),
    ),
    Operation::new(
        Method::MyFilters,
        "myFilters",
        "Filters that apply to the account",
        One("OwnFilters"),
    ),
    Operation::new(Method::MyAllocations, "myAllocations", "Allocations: always empty", EmptyList),
    Operation::new(
        Method::MyLatency,
        "myLatency",
        "Latency of the account's orders",
        One("Latency"),
    )
    .with_error(404, "NotFound", "Rejected with 404 unless `latency.measure` is on."),
];
