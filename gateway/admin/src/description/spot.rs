//! The summary and response schema of each spot endpoint.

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
    Operation::named(Method::Ping, "Tests connectivity", One("Empty")),
    Operation::named(Method::Time, "Server time", One("ServerTime")),
    Operation::named(
        Method::ExchangeInfo,
        "Rate limits and the trading rules of each symbol",
        One("ExchangeInfo"),
    ),
    Operation::named(
        Method::ExecutionRules,
        "Price ranges of the symbols that have one",
        One("ExecutionRules"),
    ),
    Operation::named(Method::Depth, "The order book", One("Book")),
    Operation::named(Method::RecentTrades, "Recent trades", List("Trade")),
    Operation::named(Method::HistoricalTrades, "Trades starting at an id", List("Trade")),
    Operation::named(Method::BlockTrades, "Block trades: always empty", EmptyList),
    Operation::named(
        Method::AggregateTrades,
        "Trades aggregated by taker order and price",
        List("AggregateTrade"),
    ),
    Operation::named(Method::Klines, "Candles", List("Candle")),
    Operation::named(Method::UiKlines, "The same as `klines`", List("Candle")),
    Operation::named(
        Method::AveragePrice,
        "The average price of the last minutes",
        One("AveragePrice"),
    ),
    Operation::named(Method::DayTicker, "Statistics of the last 24 hours", OneOrList("Ticker")),
    Operation::named(Method::TradingDayTicker, "Statistics of the day", OneOrList("Ticker")),
    Operation::named(Method::WindowTicker, "Statistics of a rolling window", OneOrList("Ticker")),
    Operation::named(Method::PriceTicker, "The last price", OneOrList("LastPrice")),
    Operation::named(Method::BookTicker, "Best bid and best ask", OneOrList("BestPrices")),
    Operation::named(Method::ReferencePrice, "The reference price", One("ReferencePrice")),
    Operation::named(
        Method::ReferencePriceCalculation,
        "How the reference price is calculated",
        One("ReferenceCalculation"),
    ),
    Operation::named(Method::Auction, "The running auction, or the last one", One("AuctionState")),
    Operation::named(
        Method::DepthOrders,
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
    Operation::named(Method::PlaceOrder, "Places an order", One("PlacedOrder")),
    Operation::named(
        Method::CancelOrder,
        "Cancels an order, or the list that it belongs to",
        One("Canceled"),
    ),
    Operation::named(Method::OrderStatus, "An order", One("Order")),
    Operation::named(Method::TestOrder, "Checks an order without placing it", One("TestedOrder")),
    Operation::named(
        Method::CancelReplace,
        "Cancels an order and places another one",
        One("Replacement"),
    )
    .with_error(
        409,
        "HalfDone",
        "If one half fails, `data` of the error has both responses: -2021 for one, -2022 for both.",
    ),
    Operation::named(
        Method::AmendOrder,
        "Reduces the quantity of an order, which keeps its place in the queue",
        One("Amendment"),
    ),
    Operation::named(
        Method::CancelAllOrders,
        "Cancels all open orders on a symbol",
        List("Canceled"),
    ),
    Operation::named(Method::OpenOrders, "Open orders", List("Order")),
    Operation::named(Method::AllOrders, "Orders of a symbol, open and closed", List("Order")),
    Operation::named(Method::OrderAmendments, "Amendments of an order", List("OrderAmendment")),
];

const ORDER_LISTS: &[Operation] = &[
    Operation::named(
        Method::PlaceLegacyOco,
        "Places an OCO with the deprecated parameters",
        One("PlacedList"),
    )
    .deprecated(),
    Operation::named(
        Method::PlaceOco,
        "Places a one-cancels-the-other (OCO) pair",
        One("PlacedList"),
    ),
    Operation::named(
        Method::PlaceOto,
        "Places an order that places another one when it is filled",
        One("PlacedList"),
    ),
    Operation::named(
        Method::PlaceOtoco,
        "Places an order that places an OCO when it is filled",
        One("PlacedList"),
    ),
    Operation::named(
        Method::PlaceOpo,
        "Places an order, and a second one that trades its proceeds",
        One("PlacedList"),
    ),
    Operation::named(
        Method::PlaceOpoco,
        "Places an order, and an OCO that trades its proceeds",
        One("PlacedList"),
    ),
    Operation::named(Method::CancelOrderList, "Cancels an order list", One("CanceledList")),
    Operation::named(Method::OrderListStatus, "An order list", One("OrderList")),
    Operation::named(Method::AllOrderLists, "Order lists, open and closed", List("OrderList")),
    Operation::named(Method::OpenOrderLists, "Open order lists", List("OrderList")),
];

const ACCOUNT: &[Operation] = &[
    Operation::named(Method::MyTrades, "The account's trades on a symbol", List("OwnTrade")),
    Operation::named(
        Method::MyPreventedMatches,
        "Matches blocked by self-trade prevention",
        List("PreventedMatch"),
    ),
    Operation::named(Method::AccountStatus, "The account and its balances", One("Account")),
    Operation::named(Method::Commission, "Commission rates on a symbol", One("Commission")),
    Operation::named(
        Method::OrderRateLimits,
        "The account's order counts for the rate limits",
        List("RateLimit"),
    ),
    Operation::named(Method::MyFilters, "Filters that apply to the account", One("OwnFilters")),
    Operation::named(Method::MyAllocations, "Allocations: always empty", EmptyList),
    Operation::named(Method::MyLatency, "Latency of the account's orders", One("Latency"))
        .with_error(404, "NotFound", "Rejected with 404 unless `latency.measure` is on."),
];
