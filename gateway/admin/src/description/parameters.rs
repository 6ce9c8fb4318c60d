//! The schema of each parameter of spot and futures requests.

use std::fmt;

use methods::Method;

use self::Schema::{Inline, Named};

pub(super) enum Schema {
    /// The name of a schema in `components`.
    Named(&'static str),
    /// A YAML flow mapping.
    Inline(&'static str),
}

impl fmt::Display for Schema {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Named(name) => write!(out, r##"{{ $ref: "#/components/schemas/{name}" }}"##),
            Inline(mapping) => out.write_str(mapping),
        }
    }
}

/// The schemas of the parameters that also exist with prefixes, such as `price`, `abovePrice` and `pendingStopPrice`.
const ENDINGS: [(&str, &str); 12] = [
    ("ClientOrderId", "ClientOrderId"),
    ("StrategyId", "Id"),
    ("StrategyType", "StrategyType"),
    ("PegOffsetValue", "PegLevel"),
    ("PegOffsetType", "PegOffsetType"),
    ("PegPriceType", "PegPriceType"),
    ("Price", "Price"),
    ("Quantity", "Quantity"),
    ("IcebergQty", "Quantity"),
    ("QuoteNotionalLimit", "Quantity"),
    ("TimeInForce", "TimeInForce"),
    ("TrailingDelta", "TrailingDelta"),
];

/// Returns the schema of a parameter of spot.
pub(super) fn spot(method: Method, name: &str) -> Option<Schema> {
    let schema = match name {
        "symbol"
            if matches!(
                method,
                Method::FeedStatus | Method::FeedImbalance | Method::FeedHistory | Method::FeedBook
            ) =>
        {
            Named("FeedSymbol")
        }
        "type"
            if matches!(method, Method::PlaceOrder | Method::TestOrder | Method::CancelReplace) =>
        {
            Named("OrderType")
        }
        "listClientOrderId" if method == Method::CancelOrderList => Named("ExistingClientOrderId"),
        "timeInForce" => Inline("{ enum: [GTC, IOC, FOK, DAY, GTD, OPG, CLS] }"),
        "expireDate" => Named("Date"),
        "shortSale" => Named("ShortSale"),
        "customerAccount" => Inline("{ type: string, maxLength: 48 }"),
        "cancelReplaceMode" => Named("CancelReplaceMode"),
        "cancelRestrictions" => Named("CancelRestrictions"),
        "origClientOrderId" | "cancelOrigClientOrderId" => Named("ExistingClientOrderId"),
        "showPermissionSets" | "computeCommissionRates" | "omitZeroBalances" => Named("Flag"),
        "fromId"
        | "orderId"
        | "cancelOrderId"
        | "fromExecutionId"
        | "orderListId"
        | "preventedMatchId"
        | "fromPreventedMatchId"
        | "fromAllocationId" => Named("Id"),
        "interval" => Named("Interval"),
        "limit" => Named("Limit"),
        "orderRateLimitExceededMode" => Named("OrderLimitMode"),
        "aboveType" | "belowType" | "workingType" | "pendingType" | "pendingAboveType"
        | "pendingBelowType" => Named("OrderType"),
        "permissions" => Named("Permissions"),
        "quoteOrderQty" | "newQty" => Named("Quantity"),
        "newOrderRespType" => Named("ResponseType"),
        "side" | "workingSide" | "pendingSide" => Named("Side"),
        "selfTradePreventionMode" => Named("StpMode"),
        "symbol" => Named("Symbol"),
        "symbolStatus" => Named("SymbolStatus"),
        "symbols" => Named("Symbols"),
        "apiKey" | "venue" | "market" | "depth" => Named("Text"),
        "type" => Named("TickerType"),
        "startTime" | "endTime" => Named("Time"),
        "timeZone" => Named("TimeZone"),
        "windowSize" => Named("WindowSize"),
        _ => {
            let fits = |ending: &str| name.ends_with(ending) || name.eq_ignore_ascii_case(ending);
            let (_, schema) = ENDINGS.iter().find(|(ending, _)| fits(ending))?;
            Named(schema)
        }
    };
    Some(schema)
}

/// Returns the schema of a parameter of futures.
pub(super) fn futures(method: Method, name: &str) -> Option<Schema> {
    let schema = match name {
        "type" if matches!(method, Method::MoveMargin | Method::MarginChanges) => {
            Inline("{ enum: [1, 2] }")
        }
        "type" if method == Method::PlaceAlgoOrder => Inline(
            "{ enum: [STOP, STOP_MARKET, TAKE_PROFIT, TAKE_PROFIT_MARKET, TRAILING_STOP_MARKET] }",
        ),
        "type" if method == Method::Transfer => Inline("{ enum: [MAIN_UMFUTURE, UMFUTURE_MAIN] }"),
        "timeInForce" if method == Method::PlaceAlgoOrder => {
            Inline("{ enum: [GTC, IOC, FOK, GTX, GTD, GTE_GTC] }")
        }
        "interval" => Named("Interval"),
        "price" | "triggerPrice" | "activatePrice" | "callbackRate" => Named("Price"),
        "quantity" | "amount" => Named("Quantity"),
        "side" => Named("Side"),
        "symbol" | "pair" => Named("Symbol"),
        "period" => Inline("{ enum: [5m, 15m, 30m, 1h, 2h, 4h, 6h, 12h, 1d] }"),
        "newOrderRespType" => Inline("{ enum: [ACK, RESULT] }"),
        "positionSide" => Inline("{ enum: [BOTH, LONG, SHORT] }"),
        "algoType" => Inline("{ enum: [CONDITIONAL] }"),
        "workingType" => Inline("{ enum: [CONTRACT_PRICE, MARK_PRICE] }"),
        "marginType" => Inline("{ enum: [CROSSED, ISOLATED] }"),
        "timeInForce" => Inline("{ enum: [GTC, IOC, FOK, GTX, GTD] }"),
        "type" => Inline("{ enum: [LIMIT, MARKET] }"),
        "autoCloseType" => Inline("{ enum: [LIQUIDATION, ADL] }"),
        "selfTradePreventionMode" => {
            Inline("{ enum: [NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH] }")
        }
        "priceMatch" => Inline(
            "{ enum: [NONE, OPPONENT, OPPONENT_5, OPPONENT_10, OPPONENT_20, QUEUE, QUEUE_5, QUEUE_10, QUEUE_20] }",
        ),
        "contractType" => Inline("{ enum: [PERPETUAL] }"),
        "incomeType" => {
            Inline("{ enum: [TRANSFER, REALIZED_PNL, COMMISSION, FUNDING_FEE, INSURANCE_CLEAR] }")
        }
        "reduceOnly" | "closePosition" | "priceProtect" | "dualSidePosition"
        | "multiAssetsMargin" => Inline("{ type: boolean }"),
        "limit" | "fromId" | "startTime" | "endTime" | "goodTillDate" | "orderId" | "modifyId"
        | "countdownTime" | "algoId" | "leverage" | "page" => {
            Inline("{ type: integer, minimum: 0 }")
        }
        "newClientOrderId" | "origClientOrderId" | "clientAlgoId" | "asset" => {
            Inline("{ type: string }")
        }
        "batchOrders" | "orderIdList" | "origClientOrderIdList" => {
            Inline("{ type: string, description: A JSON list }")
        }
        _ => return None,
    };
    Some(schema)
}

/// Returns a description of a parameter that its name and schema do not explain.
pub(super) fn description(name: &str) -> Option<&'static str> {
    match name {
        "depth" => Some("Up to 8 numbers of levels or bands, as in `1,50,2.5bps`"),
        _ => None,
    }
}
