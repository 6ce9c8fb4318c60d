//! The table of all requests.

use crate::kind::Kind;
use crate::route::Route;

/// What the table says of one request.
pub(crate) struct Row {
    pub(crate) kind: Kind,
    pub(crate) name: Option<&'static str>,
    pub(crate) spot: Option<Route>,
    pub(crate) futures: Option<Route>,
}

macro_rules! optional {
    () => {
        None
    };
    ($value:expr) => {
        Some($value)
    };
}

macro_rules! methods {
    ($(
        $method:ident: $kind:ident $(, name $name:literal)?
            $(, spot $spot_verb:ident $spot_path:literal)?
            $(, futures $futures_verb:ident $futures_path:literal)?;
    )*) => {
        /// A request of the spot API, of the futures API, or of both.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum Method {
            $($method,)*
        }

        impl Method {
            pub const ALL: &[Method] = &[$(Method::$method,)*];
        }

        /// In the order of [`Method`].
        pub(crate) const ROWS: &[Row] = &[$(Row {
            kind: Kind::$kind,
            name: optional!($($name)?),
            spot: optional!($(Route { verb: stringify!($spot_verb), path: $spot_path })?),
            futures: optional!($(Route { verb: stringify!($futures_verb), path: $futures_path })?),
        },)*];
    };
}

// Each row has the kind, the name in the WebSocket API, and the REST routes. If rows share a name, the WebSocket
// API runs the first.
methods! {
    // Orders.
    PlaceOrder: Place, name "order.place", spot POST "/api/v3/order", futures POST "/fapi/v1/order";
    TestOrder: Test, name "order.test", spot POST "/api/v3/order/test", futures POST "/fapi/v1/order/test";
    CancelOrder: Cancel, name "order.cancel", spot DELETE "/api/v3/order", futures DELETE "/fapi/v1/order";
    CancelReplace: Replace, name "order.cancelReplace", spot POST "/api/v3/order/cancelReplace";
    AmendOrder: Amend, name "order.amend.keepPriority", spot PUT "/api/v3/order/amend/keepPriority";
    ModifyOrder: Amend, name "order.modify", futures PUT "/fapi/v1/order";
    CancelAllOrders: Cancel, name "openOrders.cancelAll",
        spot DELETE "/api/v3/openOrders", futures DELETE "/fapi/v1/allOpenOrders";
    PlaceLegacyOco: PlaceList, name "orderList.place", spot POST "/api/v3/order/oco";
    PlaceOco: PlaceList, name "orderList.place.oco", spot POST "/api/v3/orderList/oco";
    PlaceOto: PlaceList, name "orderList.place.oto", spot POST "/api/v3/orderList/oto";
    PlaceOtoco: PlaceList, name "orderList.place.otoco", spot POST "/api/v3/orderList/otoco";
    PlaceOpo: PlaceList, name "orderList.place.opo", spot POST "/api/v3/orderList/opo";
    PlaceOpoco: PlaceList, name "orderList.place.opoco", spot POST "/api/v3/orderList/opoco";
    CancelOrderList: Cancel, name "orderList.cancel", spot DELETE "/api/v3/orderList";
    PlaceBatch: Place, name "batchOrders.place", futures POST "/fapi/v1/batchOrders";
    ModifyBatch: Amend, name "batchOrders.modify", futures PUT "/fapi/v1/batchOrders";
    CancelBatch: Cancel, name "batchOrders.cancel", futures DELETE "/fapi/v1/batchOrders";
    PlaceAlgoOrder: PlaceConditional, name "algoOrder.place", futures POST "/fapi/v1/algoOrder";
    CancelAlgoOrder: CancelConditional, name "algoOrder.cancel", futures DELETE "/fapi/v1/algoOrder";
    CancelAllAlgoOrders: CancelConditional, name "openAlgoOrders.cancelAll",
        futures DELETE "/fapi/v1/algoOpenOrders";

    // Queries for orders and fills.
    OrderStatus: OrderQuery, name "order.status", spot GET "/api/v3/order", futures GET "/fapi/v1/order";
    OpenOrderStatus: OrderQuery, name "order.status", futures GET "/fapi/v1/openOrder";
    OpenOrders: OrderQuery, name "openOrders.status",
        spot GET "/api/v3/openOrders", futures GET "/fapi/v1/openOrders";
    AllOrders: OrderQuery, name "allOrders", spot GET "/api/v3/allOrders", futures GET "/fapi/v1/allOrders";
    MyTrades: OrderQuery, name "myTrades", spot GET "/api/v3/myTrades", futures GET "/fapi/v1/userTrades";
    OrderListStatus: OrderQuery, name "orderList.status", spot GET "/api/v3/orderList";
    OpenOrderLists: OrderQuery, name "openOrderLists.status", spot GET "/api/v3/openOrderList";
    AllOrderLists: OrderQuery, name "allOrderLists", spot GET "/api/v3/allOrderList";
    AlgoOrderStatus: OrderQuery, name "algoOrder.status", futures GET "/fapi/v1/algoOrder";
    OpenAlgoOrders: OrderQuery, name "openAlgoOrders.status", futures GET "/fapi/v1/openAlgoOrders";
    AllAlgoOrders: OrderQuery, name "allAlgoOrders", futures GET "/fapi/v1/allAlgoOrders";

    // Other queries of an account. Version 2 of a method of futures responds like version 3 of REST.
    AccountStatus: AccountQuery, name "account.status", spot GET "/api/v3/account", futures GET "/fapi/v2/account";
    AccountStatusV2: AccountQuery, name "v2/account.status", futures GET "/fapi/v3/account";
    Balances: AccountQuery, name "account.balance", futures GET "/fapi/v2/balance";
    BalancesV2: AccountQuery, name "v2/account.balance", futures GET "/fapi/v3/balance";
    Positions: AccountQuery, name "account.position", futures GET "/fapi/v2/positionRisk";
    PositionsV2: AccountQuery, name "v2/account.position", futures GET "/fapi/v3/positionRisk";
    Commission: AccountQuery, name "account.commission", spot GET "/api/v3/account/commission";
    OrderRateLimits: AccountQuery, name "account.rateLimits.orders", spot GET "/api/v3/rateLimit/order";
    OrderAmendments: AccountQuery, name "order.amendments", spot GET "/api/v3/order/amendments";
    OrderLife: AccountQuery, name "order.life";
    MyPreventedMatches: AccountQuery, name "myPreventedMatches", spot GET "/api/v3/myPreventedMatches";
    MyFilters: AccountQuery, name "myFilters", spot GET "/api/v3/myFilters";
    MyAllocations: AccountQuery, name "myAllocations", spot GET "/api/v3/myAllocations";
    MyLatency: AccountQuery, name "myLatency", spot GET "/api/v3/myLatency";
    TradeFees: AccountQuery, spot GET "/sapi/v1/asset/tradeFee";
    ApiRestrictions: AccountQuery, spot GET "/sapi/v1/account/apiRestrictions";
    BnbBurn: AccountQuery, spot GET "/sapi/v1/bnbBurn";
    FundingAssets: AccountQuery, spot POST "/sapi/v1/asset/get-funding-asset";
    UserAssets: AccountQuery, spot POST "/sapi/v3/asset/getUserAsset";
    WalletBalances: AccountQuery, spot GET "/sapi/v1/asset/wallet/balance";
    MarginAccount: AccountQuery, spot GET "/sapi/v1/margin/account";
    AccountStanding: AccountQuery, spot GET "/sapi/v1/account/status";
    EarnProducts: AccountQuery, spot GET "/sapi/v1/simple-earn/flexible/list";
    EarnPositions: AccountQuery, spot GET "/sapi/v1/simple-earn/flexible/position";
    FuturesTradingStatus: AccountQuery, futures GET "/fapi/v1/apiTradingStatus";
    LiquidationOrders: AccountQuery, futures GET "/fapi/v1/forceOrders";
    SymbolConfig: AccountQuery, futures GET "/fapi/v1/symbolConfig";
    AccountConfig: AccountQuery, futures GET "/fapi/v1/accountConfig";
    PositionMode: AccountQuery, futures GET "/fapi/v1/positionSide/dual";
    MultiAssetsMode: AccountQuery, futures GET "/fapi/v1/multiAssetsMargin";
    FeeBurn: AccountQuery, futures GET "/fapi/v1/feeBurn";
    MarginChanges: AccountQuery, futures GET "/fapi/v1/positionMargin/history";
    AdlQuantiles: AccountQuery, futures GET "/fapi/v1/adlQuantile";
    LeverageBrackets: AccountQuery, futures GET "/fapi/v1/leverageBracket";
    CommissionRates: AccountQuery, futures GET "/fapi/v1/commissionRate";
    Income: AccountQuery, futures GET "/fapi/v1/income";
    FuturesOrderLimits: AccountQuery, futures GET "/fapi/v1/rateLimit/order";

    // Settings and transfers.
    SetBnbBurn: Setting, spot POST "/sapi/v1/bnbBurn";
    SetLeverage: Setting, name "leverage", futures POST "/fapi/v1/leverage";
    SetMarginType: Setting, futures POST "/fapi/v1/marginType";
    SetPositionMode: Setting, futures POST "/fapi/v1/positionSide/dual";
    SetMultiAssetsMode: Setting, futures POST "/fapi/v1/multiAssetsMargin";
    SetCountdown: Setting, futures POST "/fapi/v1/countdownCancelAll";
    MoveMargin: Setting, futures POST "/fapi/v1/positionMargin";
    Transfer: Setting, futures POST "/sapi/v1/asset/transfer";

    // Prices.
    Depth: PriceQuery, name "depth", spot GET "/api/v3/depth", futures GET "/fapi/v1/depth";
    DepthOrders: PriceQuery, name "depth.orders", spot GET "/api/v3/depth/orders";
    RecentTrades: PriceQuery, name "trades.recent", spot GET "/api/v3/trades", futures GET "/fapi/v1/trades";
    HistoricalTrades: PriceQuery, name "trades.historical", spot GET "/api/v3/historicalTrades";
    AggregateTrades: PriceQuery, name "trades.aggregate",
        spot GET "/api/v3/aggTrades", futures GET "/fapi/v1/aggTrades";
    Klines: PriceQuery, name "klines", spot GET "/api/v3/klines", futures GET "/fapi/v1/klines";
    UiKlines: PriceQuery, name "uiKlines", spot GET "/api/v3/uiKlines";
    MarkPriceKlines: PriceQuery, futures GET "/fapi/v1/markPriceKlines";
    AveragePrice: PriceQuery, name "avgPrice", spot GET "/api/v3/avgPrice";
    DayTicker: PriceQuery, name "ticker.24hr", spot GET "/api/v3/ticker/24hr", futures GET "/fapi/v1/ticker/24hr";
    TradingDayTicker: PriceQuery, name "ticker.tradingDay", spot GET "/api/v3/ticker/tradingDay";
    WindowTicker: PriceQuery, name "ticker", spot GET "/api/v3/ticker";
    PriceTicker: PriceQuery, name "ticker.price",
        spot GET "/api/v3/ticker/price", futures GET "/fapi/v1/ticker/price";
    PriceTickerV2: PriceQuery, name "ticker.price", futures GET "/fapi/v2/ticker/price";
    BookTicker: PriceQuery, name "ticker.book",
        spot GET "/api/v3/ticker/bookTicker", futures GET "/fapi/v1/ticker/bookTicker";
    PremiumIndex: PriceQuery, futures GET "/fapi/v1/premiumIndex";

    // Other public queries.
    Ping: PublicQuery, name "ping", spot GET "/api/v3/ping", futures GET "/fapi/v1/ping";
    Time: PublicQuery, name "time", spot GET "/api/v3/time", futures GET "/fapi/v1/time";
    ExchangeInfo: PublicQuery, name "exchangeInfo",
        spot GET "/api/v3/exchangeInfo", futures GET "/fapi/v1/exchangeInfo";
    ExecutionRules: PublicQuery, name "executionRules", spot GET "/api/v3/executionRules";
    BlockTrades: PublicQuery, name "blockTrades.historical", spot GET "/api/v3/historicalBlockTrades";
    ReferencePrice: PublicQuery, name "referencePrice", spot GET "/api/v3/referencePrice";
    ReferencePriceCalculation: PublicQuery, name "referencePrice.calculation",
        spot GET "/api/v3/referencePrice/calculation";
    Auction: PublicQuery, name "auction", spot GET "/api/v3/auction";
    DelistSchedule: PublicQuery, spot GET "/sapi/v1/spot/delist-schedule";
    FeedStatus: PublicQuery, spot GET "/feed/v1/status";
    FeedImbalance: PublicQuery, spot GET "/feed/v1/obi";
    FeedBook: PublicQuery, spot GET "/feed/v1/book";
    FeedHistory: PublicQuery, spot GET "/feed/v1/history";
    FeedMirror: PublicQuery, spot GET "/feed/v1/mirror";
    FuturesHistoricalTrades: PublicQuery, futures GET "/fapi/v1/historicalTrades";
    ContinuousKlines: PublicQuery, futures GET "/fapi/v1/continuousKlines";
    IndexPriceKlines: PublicQuery, futures GET "/fapi/v1/indexPriceKlines";
    PremiumIndexKlines: PublicQuery, futures GET "/fapi/v1/premiumIndexKlines";
    FundingRates: PublicQuery, futures GET "/fapi/v1/fundingRate";
    FundingInfo: PublicQuery, futures GET "/fapi/v1/fundingInfo";
    OpenInterest: PublicQuery, futures GET "/fapi/v1/openInterest";
    OpenInterestHistory: PublicQuery, futures GET "/futures/data/openInterestHist";
    LongShortRatio: PublicQuery, futures GET "/futures/data/globalLongShortAccountRatio";
    RpiDepth: PublicQuery, futures GET "/fapi/v1/rpiDepth";
    AdlRisk: PublicQuery, futures GET "/fapi/v1/symbolAdlRisk";

    // Listen keys. Binance retired those of spot, and a setting enables them.
    StartListenKey: ListenKey, name "userDataStream.start",
        spot POST "/api/v3/userDataStream", futures POST "/fapi/v1/listenKey";
    KeepListenKey: ListenKey, name "userDataStream.ping",
        spot PUT "/api/v3/userDataStream", futures PUT "/fapi/v1/listenKey";
    CloseListenKey: ListenKey, name "userDataStream.stop",
        spot DELETE "/api/v3/userDataStream", futures DELETE "/fapi/v1/listenKey";

    // Sessions of the WebSocket API.
    Logon: Session, name "session.logon";
    Logout: Session, name "session.logout";
    SessionStatus: Session, name "session.status";
    SessionSubscriptions: Session, name "session.subscriptions";
    Subscribe: Session, name "userDataStream.subscribe";
    SubscribeWithSignature: Session, name "userDataStream.subscribe.signature";
    Unsubscribe: Session, name "userDataStream.unsubscribe";
    ConsoleLogon: Session, name "console.logon";
    ClockStatus: Session, name "clock.status";
    MoveClock: Session, name "clock.move";
}
