//! Maps the engine's reject reasons to Binance's error codes and messages.

use gateway_core::error::ApiError;
use gateway_core::request_log::NOTIONAL_ADVICE;
use protocol::{OrderKind, RejectReason};

/// The kind of request that was rejected. The same reason has different codes for a cancel and a new order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestKind {
    Place(OrderKind),
    Cancel,
    Amend,
}

/// Maps the engine's reason to Binance's error.
pub fn rejection(reason: RejectReason, request_kind: RequestKind) -> ApiError {
    ApiError { reason: Some(reason), ..binance_error(reason, request_kind) }
}

fn binance_error(reason: RejectReason, request_kind: RequestKind) -> ApiError {
    use RejectReason as R;
    let rejected = match request_kind {
        RequestKind::Cancel => -2011,
        RequestKind::Amend => -2038,
        RequestKind::Place(_) => -2010,
    };
    let kind = match request_kind {
        RequestKind::Place(kind) => kind,
        _ => OrderKind::Limit,
    };
    match reason {
        R::DeadlinePassed => ApiError::outside_window(),
        // Not executed: another gateway took over the slot while the request was in flight.
        R::NumberGap | R::StaleIncarnation | R::NoGenesis | R::NotLoggedOn => ApiError::busy(),
        R::QuantityNotAboveExecuted => {
            ApiError::new(-2038, "The new quantity must be above the executed quantity.")
        }
        // If it was this request's key that changed, the retry reports that.
        R::KeysChanged => ApiError::new(
            -1008,
            "An API key of this account has just changed. The request was not executed: send it again.",
        ),
        R::Fenced => ApiError::fenced(),
        R::Skipped => ApiError::new(-1000, "An operator has skipped this request."),
        R::UnknownInstrument => ApiError::symbol(),
        R::UnknownAccount => ApiError::key(),
        R::AccountMayNotTrade => {
            ApiError::new(rejected, "This account may not place or cancel orders.")
        }
        R::InvalidPrice => ApiError::by_rules("Invalid price."),
        R::InvalidStopPrice => ApiError::by_rules("Invalid stop price."),
        R::InvalidQuantity => ApiError::by_rules("Invalid quantity."),
        R::InvalidClientOrderId => ApiError::new(-1118, "New client order ID was empty."),
        R::UnsupportedCombination => ApiError::new(-1014, "Unsupported order combination."),
        R::OrderKindNotAllowed => ApiError::not_allowed(kind_not_allowed(kind)),
        R::QuoteQuantityNotAllowed => {
            ApiError::not_allowed("Quote order qty market orders are not support for this symbol.")
        }
        R::StpModeNotAllowed => ApiError::not_allowed(
            "This symbol does not allow the specified self-trade prevention mode.",
        ),
        R::MarketClosed => ApiError::by_rules("Market is closed.").with_advice(
            "check its status in exchangeInfo. A recording does not trade in its gaps, or after its end",
        ),
        R::NoValue => ApiError::by_rules("Price * QTY is zero or less."),
        R::EmptyBook => {
            ApiError::new(rejected, "Order book liquidity is less than symbol minimum quantity.")
        }
        R::LiquidityBelowLotSize => ApiError::new(
            rejected,
            "Order book liquidity is less than `LOT_SIZE` filter minimum quantity.",
        ),
        R::LiquidityBelowMarketLotSize => ApiError::new(
            rejected,
            "Order book liquidity is less than `MARKET_LOT_SIZE` filter minimum quantity.",
        ),
        R::MinNotional | R::Notional => {
            ApiError::filter(reason.as_str()).with_advice(NOTIONAL_ADVICE)
        }
        R::PercentPrice | R::PercentPriceBySide => ApiError::filter(reason.as_str()).with_advice(
            "take one near that of GET /api/v3/avgPrice",
        ),
        R::PriceFilter | R::LotSize | R::MarketLotSize => ApiError::filter(reason.as_str()),
        R::IcebergParts => ApiError::filter(reason.as_str()).with_advice("raise icebergQty"),
        R::TrailingDelta => ApiError::filter(reason.as_str())
            .with_advice("keep trailingDelta within the symbol's filter in exchangeInfo"),
        // These depend on the account's state, which only Binance's matching engine knows.
        R::MaxPosition
        | R::MaxNumOrders
        | R::MaxNumAlgoOrders
        | R::MaxNumIcebergOrders
        | R::MaxNumOrderLists
        | R::ExchangeMaxNumOrders
        | R::ExchangeMaxNumAlgoOrders
        | R::ExchangeMaxNumIcebergOrders
        | R::ExchangeMaxNumOrderLists => {
            ApiError::new(rejected, format!("Filter failure: {}", reason.as_str()))
        }
        R::IcebergNotAllowed => {
            ApiError::not_allowed("Iceberg orders are not supported for this symbol.")
        }
        R::IcebergExceedsQuantity => {
            ApiError::by_rules("IcebergQty exceeds QTY.").with_advice("lower icebergQty")
        }
        R::TrailingStopNotAllowed => {
            ApiError::not_allowed("Trailing stop orders are not supported for this symbol.")
        }
        R::PeggedNotAllowed => {
            ApiError::not_allowed("Pegged orders are not supported for this symbol.")
        }
        R::PegNotForKind => ApiError::by_rules("This order type may not use pegged price.")
            .with_advice("leave out pegPriceType, or choose another order type"),
        R::PegNotForCombination => {
            ApiError::by_rules("This price peg cannot be used with this order type.")
                .with_advice("leave out pegPriceType, or choose another order type")
        }
        R::NoPegPrice => {
            ApiError::new(rejected, "Order book liquidity is too low for this pegged order.")
        }
        R::OcoNotAllowed => ApiError::not_allowed("OCO orders are not supported for this symbol"),
        R::OtoNotAllowed => ApiError::not_allowed("OTO orders are not supported for this symbol"),
        R::OpoNotAllowed => ApiError::not_allowed("OPO orders are not supported for this symbol."),
        R::InvalidOrderList => ApiError::new(-1014, "Unsupported order combination."),
        R::ListPrices => {
            ApiError::new(rejected, "The relationship of the prices for the orders is not correct.")
        }
        R::DuplicateListClientOrderId => ApiError::new(rejected, "Duplicate order sent."),
        R::UnknownOrderList => ApiError::unknown_order(),
        R::PendingAmend => {
            ApiError::new(rejected, "Order amend (pending OPO order) is not supported.")
        }
        // Ours: Binance has no such rejections, so these imitate its wording.
        R::NoUpperPrice => ApiError::new(
            rejected,
            "A market order to buy needs an upper price limit during an auction.",
        ),
        R::NoTradingDays => no_trading_days(),
        R::InvalidExpireDate => {
            ApiError::new(rejected, "The expire date is before the trading date.")
        }
        R::NoOpeningAuction => ApiError::new(
            rejected,
            "An order for the opening is accepted only during the opening auction.",
        ),
        R::NoClosingAuction => {
            ApiError::new(rejected, "No closing auction is left in this trading day.")
        }
        R::NotInAuction => ApiError::new(
            rejected,
            "An auction is running, and does not accept this order type or time in force.",
        ),
        R::DailyPriceLimit => {
            ApiError::new(rejected, "The price is outside of the daily price limit.")
        }
        R::NotBorrowable => {
            ApiError::new(rejected, "The shares for this short sale cannot be borrowed.")
        }
        R::KillSwitch => ApiError::new(rejected, "This action is disabled on this account."),
        R::OrderNotionalLimit => {
            ApiError::new(rejected, "Risk limit: the order's notional is above the maximum.")
        }
        R::OpenOrdersLimit => ApiError::new(rejected, "Risk limit: too many open orders."),
        R::DayQuantityLimit => {
            ApiError::new(rejected, "Risk limit: the day's quantity would be passed.")
        }
        R::PriceCollar => ApiError::new(
            rejected,
            "Risk limit: the price is outside of the collar around the last price.",
        ),
        R::DuplicateClientOrderId => ApiError::new(rejected, "Duplicate order sent."),
        R::WouldTriggerImmediately => {
            ApiError::new(rejected, "Stop price would trigger immediately.")
        }
        R::WouldMatchImmediately => {
            ApiError::new(rejected, "Order would immediately match and take.")
        }
        // Clients such as ccxt know a lack of funds only by this text.
        R::InsufficientBalance | R::InitialMargin => {
            ApiError::new(rejected, "Account has insufficient balance for requested action.")
        }
        // An amend of an unknown order is reported as a rejected amend. Ids that belong to two different
        // orders have their own code only in queries (changelog 2025-04-08).
        R::UnknownOrder | R::ClientOrderIdMismatch if request_kind == RequestKind::Amend => {
            ApiError::new(-2038, "Unknown order sent.")
        }
        R::UnknownOrder | R::ClientOrderIdMismatch => ApiError::unknown_order(),
        R::CancelRestricted => {
            ApiError::new(-2011, "Order was not canceled due to cancel restrictions.")
        }
        R::CancelReplaceNotSupported => {
            ApiError::not_allowed("Order cancel-replace is not supported for this symbol.")
        }
        R::AmendNotSupported => {
            ApiError::new(rejected, "Order amend is not supported for this symbol.")
        }
        R::QuantityIncrease => {
            ApiError::new(rejected, "Order amend (quantity increase) is not supported.")
        }
        R::NoChange => {
            ApiError::new(rejected, "The requested action would change no state; rejecting.")
        }
        // filters.md: "you will receive the -2038 error code".
        R::TooManyAmends => ApiError::new(rejected, "Filter failure: MAX_NUM_ORDER_AMENDS"),
        R::AlreadyDefined
        | R::UnknownRules
        | R::InvalidDefinition
        | R::TooManyDefinitions
        | R::AssetMismatch
        | R::UnknownAsset
        | R::UnknownKey
        | R::DuplicateTransfer
        | R::InvalidAmount
        | R::TransferNotPermitted
        | R::NotAStock
        | R::HasLoan
        | R::NoLoan
        | R::NoShortSales
        | R::NotInBook => ApiError::plain(reason),
        // Futures have their own codes for these.
        R::PositionSideMismatch
        | R::PriceAboveMarkLimit
        | R::PriceBelowMarkLimit
        | R::NothingToReduce
        | R::PositionCovered
        | R::PositionTooLarge
        | R::InsufficientMargin
        | R::WouldNotFill
        | R::InvalidLeverage
        | R::LeverageNotCovered
        | R::IsolatedLeverageReduction
        | R::HasOpenOrders
        | R::HasPosition
        | R::NoPosition
        | R::NotIsolated
        | R::HouseAccount
        | R::InvalidCallbackRate
        | R::DuplicateClosingOrder
        | R::BestPriceBeyondMarkLimit
        | R::NoMatchingLevel
        | R::NotReduceOnly => ApiError::plain(reason),
    }
}

const fn kind_not_allowed(kind: OrderKind) -> &'static str {
    match kind {
        OrderKind::Market => "Market orders are not supported for this symbol.",
        OrderKind::StopLoss => "Stop loss orders are not supported for this symbol.",
        OrderKind::StopLossLimit => "Stop loss limit orders are not supported for this symbol.",
        OrderKind::TakeProfit => "Take profit orders are not supported for this symbol.",
        OrderKind::TakeProfitLimit => "Take profit limit orders are not supported for this symbol.",
        OrderKind::Limit | OrderKind::LimitMaker => "Unsupported order combination",
    }
}

/// Binance's error for a time in force that it does not have.
#[cold]
pub fn no_trading_days() -> ApiError {
    ApiError::new(-1115, "Invalid timeInForce.")
        .with_advice("use one of GTC, IOC, FOK. DAY, GTD, OPG and CLS need a symbol whose calendar has trading_days = true")
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn ids_of_two_orders_are_an_unknown_order_to_whoever_changes_one() {
        for reason in [RejectReason::UnknownOrder, RejectReason::ClientOrderIdMismatch] {
            for (what, code) in [(RequestKind::Cancel, -2011), (RequestKind::Amend, -2038)] {
                let error = rejection(reason, what);
                assert_eq!((error.code, &*error.message), (code, "Unknown order sent."));
            }
        }
    }
}
