//! Maps the engine's reject reasons to Binance's codes and messages for futures.

use binance_api::rejection::{RequestKind, rejection as spot_rejection};
use gateway_core::error::ApiError;
use marketdata::Market;
use protocol::futures::ModifyContractOrder;
use protocol::instrument::{Filters, LotSize};
use protocol::{Amount, Command, InstrumentId, OrderKind, Price, Quantity, RejectReason};

use crate::fields::trimmed;

/// Returns the error for a rejected command. Reasons that futures share with spot have spot's error.
pub(crate) fn rejection(reason: RejectReason, command: &Command, market: &Market) -> ApiError {
    let instrument = order_values(command).and_then(|(id, ..)| market.any_instrument(id));
    let instrument_status = instrument.map(|instrument| instrument.definition.status);
    ApiError { reason: Some(reason), instrument_status, ..binance_error(reason, command, market) }
}

fn binance_error(reason: RejectReason, command: &Command, market: &Market) -> ApiError {
    let error = of_command(reason, command).or_else(|| of_any_command(reason));
    match (error, reason, command) {
        (_, RejectReason::InvalidLeverage, Command::SetLeverage(it)) => {
            ApiError::new(-4028, format!("Leverage {} is not valid", it.leverage))
        }
        (Some((code, text)), ..) => ApiError::new(code, text),
        (None, ..) => of_filter(reason, command, market).unwrap_or_else(|| {
            let is_cancel = matches!(
                command,
                Command::CancelNamedOrder(_)
                    | Command::CancelAllOrders(_)
                    | Command::CancelAlgoOrder(_)
                    | Command::CancelAllAlgoOrders(_)
            );
            let place = RequestKind::Place(OrderKind::Limit);
            spot_rejection(reason, if is_cancel { RequestKind::Cancel } else { place })
        }),
    }
}

/// The errors whose code depends on the command.
fn of_command(reason: RejectReason, command: &Command) -> Option<(i32, &'static str)> {
    use {Command as C, RejectReason as R};
    let is_short_of_funds = matches!(reason, R::InsufficientBalance | R::InsufficientMargin);
    Some(match (command, reason) {
        (C::SetMarginType(_), R::NoChange) => (-4046, "No need to change margin type."),
        (C::SetMarginType(_), R::HasOpenOrders) => {
            (-4047, "Margin type cannot be changed if there exists open orders.")
        }
        (C::SetMarginType(_), R::HasPosition) => {
            (-4048, "Margin type cannot be changed if there exists position.")
        }
        (C::SetPositionMode(_), R::NoChange) => (-4059, "No need to change position side."),
        (C::SetPositionMode(_), R::HasOpenOrders) => {
            (-4067, "Position side cannot be changed if there exists open orders.")
        }
        (C::SetPositionMode(_), R::HasPosition) => {
            (-4068, "Position side cannot be changed if there exists position.")
        }
        (C::MoveMargin(it), _) if is_short_of_funds => match it.amount > Amount::ZERO {
            true => (-4050, "Cross balance insufficient."),
            false => (-4051, "Isolated balance insufficient."),
        },
        (C::MoveMargin(_), R::NoPosition) => (-4054, "Cannot add position margin: position is 0."),
        (C::MoveFunds(_), _) if is_short_of_funds => {
            (-5013, "Asset transfer failed: insufficient balance")
        }
        (C::ModifyContractOrder(_), R::NoChange) => (-5027, "No need to modify the order."),
        (C::ModifyContractOrder(_), R::UnknownOrder | R::ClientOrderIdMismatch) => {
            (-2013, "Order does not exist.")
        }
        (C::ModifyContractOrder(_), R::UnsupportedCombination) => (-1117, "Invalid side."),
        (C::ModifyContractOrder(_), R::MarketClosed) => {
            (-5024, "Symbol is not in trading status. Order amendment is not permitted.")
        }
        (C::NewAlgoOrder(_), R::NoPosition) => (
            -4509,
            "Time in Force (TIF) GTE can only be used with open positions. \
             Please ensure that positions are available.",
        ),
        _ => return None,
    })
}

pub fn of_any_command(reason: RejectReason) -> Option<(i32, &'static str)> {
    use RejectReason as R;
    Some(match reason {
        R::DeadlinePassed => (-5028, "Timestamp for this request is outside of the ME recvWindow."),
        R::MarketClosed => (-1122, "Invalid symbol status."),
        R::EmptyBook => (-1112, "No orders on book for symbol."),
        R::InvalidCallbackRate => (-2007, "Invalid callBack rate."),
        R::InsufficientBalance => (-2018, "Balance is insufficient."),
        R::InsufficientMargin => (-2019, "Margin is insufficient."),
        R::WouldTriggerImmediately => (-2021, "Order would immediately trigger."),
        R::NothingToReduce => (-2022, "ReduceOnly Order is rejected."),
        R::MaxNumOrders | R::ExchangeMaxNumOrders => (-2025, "Reach max open order limit."),
        R::PositionTooLarge => {
            (-2027, "Exceeded the maximum allowable position at current leverage.")
        }
        R::LeverageNotCovered => {
            (-2028, "Leverage is smaller than permitted: insufficient margin balance.")
        }
        R::InvalidPrice => (-4002, "Price greater than max price."),
        R::InvalidQuantity => (-4005, "Quantity greater than max quantity."),
        R::InvalidStopPrice => (-4007, "Stop price greater than max price."),
        R::PriceAboveMarkLimit => (-4016, "Price is higher than mark price multiplier cap."),
        R::PriceBelowMarkLimit => (-4024, "Price is lower than mark price multiplier floor."),
        R::MaxNumAlgoOrders | R::ExchangeMaxNumAlgoOrders => (-4045, "Reach max stop order limit."),
        R::NotIsolated => (-4049, "Add margin only support for isolated position."),
        R::PositionSideMismatch => (-4061, "Order's position side does not match user's setting."),
        R::DuplicateClientOrderId => (-4116, "ClientOrderId is duplicated."),
        R::PositionCovered => {
            (-4118, "ReduceOnly Order Failed. Please check your existing position and open orders.")
        }
        R::IsolatedLeverageReduction => (
            -4161,
            "Leverage reduction is not supported in Isolated Margin Mode with open positions.",
        ),
        R::WouldNotFill => (
            -5021,
            "Due to the order could not be filled immediately, the FOK order has been rejected. \
             The order will not be recorded in the order history",
        ),
        R::WouldMatchImmediately => (
            -5022,
            "Due to the order could not be executed as maker, the Post Only order will be \
             rejected. The order will not be recorded in the order history",
        ),
        R::DuplicateClosingOrder => (
            -4130,
            "An open stop or take profit order with GTE and closePosition in the direction is existing.",
        ),
        R::BestPriceBeyondMarkLimit => {
            (-4131, "The counterparty's best price does not meet the PERCENT_PRICE filter limit.")
        }
        R::NoMatchingLevel => (-5041, "No depth matches this BBO order"),
        R::NotReduceOnly => (-5047, "The original order is not a reduce-only order"),
        R::StpModeNotAllowed => (-5039, "Invalid self trade prevention mode"),
        _ => return None,
    })
}

/// The errors of a contract's filters. The engine names the filter, and the code also names the bound.
fn of_filter(reason: RejectReason, command: &Command, market: &Market) -> Option<ApiError> {
    let (instrument, prices, quantity) = order_values(command)?;
    let filters = &market.any_instrument(instrument)?.definition.filters;
    let (code, text) = match reason {
        RejectReason::PriceFilter => price_error(filters, prices),
        RejectReason::LotSize => quantity_error(&filters.lot_size, quantity),
        RejectReason::MarketLotSize => quantity_error(&filters.market_lot_size, quantity),
        RejectReason::MinNotional | RejectReason::Notional | RejectReason::NoValue => {
            let min = trimmed(filters.min_notional.min.0);
            let text = format!("Order's notional must be no smaller than {min}");
            return Some(match command {
                Command::ModifyContractOrder(_) => ApiError::new(-5029, text),
                _ => ApiError::new(-4164, text + " (unless you choose reduce only)."),
            });
        }
        _ => return None,
    };
    Some(ApiError::new(code, text))
}

/// Returns an order's instrument, its price and trigger price, and its quantity.
fn order_values(command: &Command) -> Option<(InstrumentId, [Price; 2], Quantity)> {
    Some(match command {
        Command::NewContractOrder(it) => {
            (it.request.instrument, [it.request.price, Price::ZERO], it.request.quantity)
        }
        Command::NewAlgoOrder(it) => {
            let request = &it.request;
            (request.instrument, [request.price, request.trigger_price], request.quantity)
        }
        Command::ModifyContractOrder(ModifyContractOrder {
            instrument, price, quantity, ..
        }) => (*instrument, [*price, Price::ZERO], *quantity),
        _ => return None,
    })
}

fn price_error(filters: &Filters, [price, trigger]: [Price; 2]) -> (i32, &'static str) {
    let is_low = |it: Price| !it.is_zero() && it < filters.price.min;
    let is_high = |it: Price| !filters.price.max.is_zero() && it > filters.price.max;
    if is_low(price) || is_low(trigger) {
        (-4013, "Price less than min price.")
    } else if is_high(price) {
        (-4002, "Price greater than max price.")
    } else if is_high(trigger) {
        (-4007, "Stop price greater than max price.")
    } else {
        (-4014, "Price not increased by tick size.")
    }
}

fn quantity_error(filter: &LotSize, quantity: Quantity) -> (i32, &'static str) {
    if quantity < filter.min {
        (-4004, "Quantity less than min quantity.")
    } else if !filter.max.is_zero() && quantity > filter.max {
        (-4005, "Quantity greater than max quantity.")
    } else {
        (-4023, "Qty not increased by step size.")
    }
}
