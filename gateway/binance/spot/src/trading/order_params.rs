//! The validation of a new order's fields: which ones each order type takes, and the order of the checks
//! (rest-api.md, "Additional mandatory parameters" and "Pegged Orders"). Checks that depend on the state of
//! the market, or on what a symbol allows, are left to the engine.

use accounts::ids::STRATEGY_TYPE_MIN;
use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use marketdata::Instrument;
use protocol::command::{ListedOrder, OrderRequest, OrderTerms, PEG_LEVEL_MAX};
use protocol::{AccountId, OrderKind, PegPrice, Price, Quantity, QuantityUnit, Side, TimeInForce};

use super::identifiers::instrument;
use super::precision::check_precision;
use crate::executions::ResponseKind;
use crate::order_fields::{self, Field, NewOrderFields, ParamNames, quote_limit_rejection, value};
use binance_api::endpoint::Call;
use binance_api::params::Params;
use binance_api::rejection::no_trading_days;

/// The order fields that the orders of a list share, or that have other parameter names in a list.
#[derive(Debug, Clone, Copy)]
pub(super) struct OrderBasics {
    pub(super) side: Side,
    pub(super) kind: OrderKind,
    pub(super) quantity: Quantity,
    pub(super) quantity_unit: QuantityUnit,
}

/// The parameters that an order type takes.
struct Shape {
    time_in_force: bool,
    price: bool,
    stop_price: bool,
}

const fn shape(kind: OrderKind) -> Shape {
    let (time_in_force, price, stop_price) = match kind {
        OrderKind::Limit => (true, true, false),
        OrderKind::LimitMaker => (false, true, false),
        OrderKind::Market => (false, false, false),
        OrderKind::StopLoss | OrderKind::TakeProfit => (false, false, true),
        OrderKind::StopLossLimit | OrderKind::TakeProfitLimit => (true, true, true),
    };
    Shape { time_in_force, price, stop_price }
}

/// Reads new orders from the parameters of a request.
pub(super) struct Reader<'a> {
    pub(super) state: &'a OrderState,
    pub(super) params: &'a Params<'a>,
    pub(super) account: AccountId,
    pub(super) instrument: &'a Instrument,
}

impl<'a> Reader<'a> {
    pub(super) fn new(state: &'a OrderState, call: &'a Call<'_>) -> Result<Reader<'a>, ApiError> {
        let (account, params) = (call.account()?, call.params);
        let instrument = instrument(&state.market, params)?;
        check_precision(params, &instrument.definition)?;
        Ok(Reader { state, params, account, instrument })
    }

    /// Reads the order of a single-order request.
    pub(super) fn order(&self) -> Result<ListedOrder, ApiError> {
        validate(NewOrderFields::of_params(self.params), self.owner())
    }

    /// Reads one order with the given parameter names.
    pub(super) fn listed(
        &self,
        names: &ParamNames,
        basics: OrderBasics,
    ) -> Result<ListedOrder, ApiError> {
        validate_terms(NewOrderFields::with_names(self.params, names), names, basics, self.owner())
    }

    pub(super) fn side(&self, name: &str) -> Result<Side, ApiError> {
        order_fields::side(self.params.required(name)?)
    }

    pub(super) fn kind(&self, name: &str) -> Result<OrderKind, ApiError> {
        order_fields::order_kind(self.params.required(name)?)
    }

    const fn owner(&self) -> OrderOwner<'a> {
        OrderOwner { state: self.state, account: self.account, instrument: self.instrument }
    }
}

/// The account and the instrument of a new order.
#[derive(Clone, Copy)]
pub(crate) struct OrderOwner<'a> {
    pub(crate) state: &'a OrderState,
    pub(crate) account: AccountId,
    pub(crate) instrument: &'a Instrument,
}

/// Validates a single order, from whichever protocol.
#[inline(always)]
pub(crate) fn validate(
    mut fields: NewOrderFields,
    owner: OrderOwner<'_>,
) -> Result<ListedOrder, ApiError> {
    let names = &ParamNames::PLAIN;
    let side = value(fields.side.take())?.ok_or_else(|| ApiError::mandatory("side"))?;
    let kind =
        value(fields.kind.take()).map_err(|error| with_stock_terms(error, owner.instrument))?;
    let kind = kind.ok_or_else(|| ApiError::mandatory("type"))?;
    // Checked before the quantity, which all order types have.
    time_in_force(fields.time_in_force.clone(), names, kind, owner.instrument)?;
    let base = value(fields.quantity.take())?;
    let quote = value(fields.quote_quantity.take())?;
    let (quantity, quantity_unit) = match (kind, base, quote) {
        (OrderKind::Market, None, None) => {
            return Err(ApiError::either("quantity", "quoteOrderQty"));
        }
        (OrderKind::Market, None, Some(quote)) => (quote, QuantityUnit::Quote),
        (_, _, Some(_)) => return Err(ApiError::not_required("quoteOrderQty")),
        (_, Some(base), None) => (base, QuantityUnit::Base),
        (_, None, None) => return Err(ApiError::mandatory("quantity")),
    };
    validate_terms(fields, names, OrderBasics { side, kind, quantity, quantity_unit }, owner)
}

/// Validates the fields other than the basics. `names` are for the errors.
#[inline(always)]
fn validate_terms(
    fields: NewOrderFields,
    names: &ParamNames,
    basics: OrderBasics,
    OrderOwner { state, account, instrument }: OrderOwner<'_>,
) -> Result<ListedOrder, ApiError> {
    let OrderBasics { side, kind, quantity, quantity_unit } = basics;
    let shape = shape(kind);
    let time_in_force = time_in_force(fields.time_in_force, names, kind, instrument)?;
    let price = price(fields.price, fields.peg.is_some(), names, &shape)?;
    let (stop_price, trailing_delta) =
        trigger(fields.stop_price, fields.trailing_delta, names, &shape)?;
    let iceberg = iceberg(fields.iceberg, names, &shape)?;
    let peg = value(fields.peg)?.unwrap_or(PegPrice::None);
    let peg_level = peg_level(peg, fields.peg_offset, fields.peg_level, names)?;
    if value(fields.quote_limit)?.is_some() {
        return Err(quote_limit_error(names, basics));
    }
    let stp_mode = value(fields.stp_mode)?.unwrap_or(instrument.definition.default_stp_mode);
    let strategy_id = value(fields.strategy_id)?.unwrap_or(0);
    let strategy_type = strategy_type(fields.strategy_type, names)?;
    let named = value(fields.client_order_id)?;
    let request = OrderRequest {
        account,
        instrument: instrument.id,
        side,
        kind,
        time_in_force,
        stp_mode,
        quantity_unit,
        price,
        quantity,
        stop_price,
        client_order_id: named.unwrap_or_else(|| state.shared.generate_client_order_id()),
        strategy_id,
        strategy_type,
    };
    let terms = OrderTerms { iceberg, trailing_delta, peg, peg_level };
    Ok(ListedOrder { request, terms })
}

#[inline(always)]
fn time_in_force(
    field: Field<TimeInForce>,
    names: &ParamNames,
    kind: OrderKind,
    instrument: &Instrument,
) -> Result<TimeInForce, ApiError> {
    match (field, shape(kind).time_in_force) {
        (Some(Ok(stated)), _) if stated.needs_trading_days() && instrument.day.is_some() => {
            Ok(stated)
        }
        (Some(Ok(TimeInForce::Ioc)), false)
            if kind == OrderKind::Market && instrument.day.is_some() =>
        {
            Ok(TimeInForce::Ioc)
        }
        (Some(Err(error)), _) if instrument.day.is_some() => {
            Err(with_stock_terms(*error, instrument))
        }
        (Some(Ok(stated)), true) if stated.needs_trading_days() => Err(no_trading_days()),
        (Some(_), false) => Err(ApiError::not_required(names.time_in_force)),
        (None, false) => Ok(TimeInForce::Gtc),
        (field, true) => value(field)?.ok_or_else(|| ApiError::mandatory(names.time_in_force)),
    }
}

/// Adds the times in force of a symbol with trading days. Binance has no such symbols, so the message may differ.
#[cold]
fn with_stock_terms(error: ApiError, instrument: &Instrument) -> ApiError {
    const TERMS: &str = "timeInForce is one of CLS, OPG, DAY, GTD, GTC, IOC, FOK. An order for the close (MOC, LOC) has \
                         type MARKET or LIMIT with CLS, and one for the open (MOO, LOO) has OPG";
    if instrument.day.is_none() {
        return error;
    }
    ApiError::new(error.code, format!("{} {TERMS}.", error.message)).with_advice(TERMS)
}

/// Returns the limit price. A peg replaces it.
#[inline(always)]
fn price(
    field: Field<Price>,
    has_peg: bool,
    names: &ParamNames,
    shape: &Shape,
) -> Result<Price, ApiError> {
    match (value(field)?, shape.price) {
        (Some(price), true) => Ok(price),
        (None, true) if has_peg => Ok(Price::ZERO),
        (None, true) => Err(ApiError::mandatory(names.price)),
        (Some(_), false) => Err(ApiError::not_required(names.price)),
        (None, false) => Ok(Price::ZERO),
    }
}

/// Returns the stop price and the trailing delta. A contingent order has at least one of them.
#[inline(always)]
fn trigger(
    stop_price: Field<Price>,
    delta: Field<u64>,
    names: &ParamNames,
    shape: &Shape,
) -> Result<(Price, u32), ApiError> {
    if !shape.stop_price {
        return match (delta, stop_price) {
            (Some(_), _) => Err(ApiError::not_required(names.trailing_delta)),
            (None, Some(_)) => Err(ApiError::not_required(names.stop_price)),
            (None, None) => Ok((Price::ZERO, 0)),
        };
    }
    let stop_price = value(stop_price)?;
    // A delta of 0 means none.
    let delta = value(delta)?.unwrap_or(0);
    let delta = u32::try_from(delta).map_err(|_| ApiError::overflow(names.trailing_delta))?;
    if stop_price.is_none() && delta == 0 {
        return Err(ApiError::either(names.stop_price, names.trailing_delta));
    }
    Ok((stop_price.unwrap_or(Price::ZERO), delta))
}

/// Returns the visible quantity of an iceberg order; 0 means that it is not an iceberg.
#[inline(always)]
fn iceberg(
    field: Field<Quantity>,
    names: &ParamNames,
    shape: &Shape,
) -> Result<Quantity, ApiError> {
    let shown = value(field)?.unwrap_or(Quantity::ZERO);
    if shown.is_zero() || shape.price {
        Ok(shown)
    } else {
        Err(ApiError::not_required(names.iceberg))
    }
}

/// Returns the peg's offset in price levels.
#[inline(always)]
fn peg_level(
    peg: PegPrice,
    offset: Field<()>,
    level: Field<u64>,
    names: &ParamNames,
) -> Result<u8, ApiError> {
    let level = match (offset, value(level)?) {
        (None, None) => return Ok(0),
        (offset @ Some(_), Some(level)) => value(offset).map(|_| level)?,
        _ => return Err(ApiError::only_together(names.peg_offset, names.peg_level)),
    };
    if peg == PegPrice::None {
        return Err(ApiError::not_required(names.peg_offset));
    }
    let level = u8::try_from(level).ok().filter(|level| *level <= PEG_LEVEL_MAX);
    level.ok_or_else(|| ApiError::invalid(names.peg_level))
}

/// The error of quoteNotionalLimit.md for a valid quote notional limit. No symbol allows one, as exchangeInfo shows.
fn quote_limit_error(names: &ParamNames, basics: OrderBasics) -> ApiError {
    if basics.quantity_unit == QuantityUnit::Quote {
        ApiError::not_required(names.quote_limit)
    } else if basics.side == Side::Sell || basics.kind == OrderKind::LimitMaker {
        quote_limit_rejection(
            names.quote_limit,
            "Quote notional limit is not allowed for this order.",
        )
    } else {
        quote_limit_rejection(
            names.quote_limit,
            "Quote notional limit is not supported for this order type on this symbol.",
        )
    }
}

#[inline(always)]
fn strategy_type(field: Field<u64>, names: &ParamNames) -> Result<u32, ApiError> {
    let Some(kind) = value(field)? else { return Ok(0) };
    if kind < STRATEGY_TYPE_MIN {
        return Err(ApiError::new(-1134, "`strategyType` was less than 1000000.")
            .with_parameter("strategyType"));
    }
    u32::try_from(kind).map_err(|_| ApiError::overflow(names.strategy_type))
}

/// Reads `newOrderRespType` of a single order.
pub(super) fn response_kind(
    params: &Params<'_>,
    kind: OrderKind,
) -> Result<ResponseKind, ApiError> {
    response_kind_or(params, default_response_kind(kind))
}

pub(crate) const fn default_response_kind(kind: OrderKind) -> ResponseKind {
    match kind {
        OrderKind::Limit | OrderKind::Market => ResponseKind::Full,
        _ => ResponseKind::Ack,
    }
}

pub(super) fn response_kind_or(
    params: &Params<'_>,
    default: ResponseKind,
) -> Result<ResponseKind, ApiError> {
    match params.get("newOrderRespType") {
        None => Ok(default),
        Some("ACK") => Ok(ResponseKind::Ack),
        Some("RESULT") => Ok(ResponseKind::Result),
        Some("FULL") => Ok(ResponseKind::Full),
        Some(_) => Err(ApiError::invalid("newOrderRespType")),
    }
}
