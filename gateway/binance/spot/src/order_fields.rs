//! The typed fields of a new order and of a cancel. Every protocol's request becomes these, and one function validates
//! each of the two.

use binance_api::params::{Params, parse_units};
use gateway_core::error::ApiError;
use protocol::command::{ClientOrderId, ModifyOrder, OrderDetails};
use protocol::number::parse_decimal;
use protocol::{
    CancelRestrictions, OrderKind, PegPrice, Price, Quantity, Side, StpMode, TimeInForce,
};

use crate::executions::PRICE_LEVEL;
use crate::trading::identifiers::{client_order_id, new_client_order_id};

/// A field is absent, valid or malformed. The validation reports a malformed one when it gets there, so that the
/// errors come in Binance's order.
pub type Field<T> = Option<Result<T, Box<ApiError>>>;

/// The fields of one new order. They are not yet checked against each other.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NewOrderFields {
    pub side: Field<Side>,
    pub kind: Field<OrderKind>,
    pub time_in_force: Field<TimeInForce>,
    pub quantity: Field<Quantity>,
    pub quote_quantity: Field<Quantity>,
    pub price: Field<Price>,
    pub stop_price: Field<Price>,
    pub trailing_delta: Field<u64>,
    pub iceberg: Field<Quantity>,
    pub peg: Field<PegPrice>,
    /// Price levels are the only type of offset.
    pub peg_offset: Field<()>,
    pub peg_level: Field<u64>,
    pub quote_limit: Field<()>,
    pub stp_mode: Field<StpMode>,
    pub strategy_id: Field<i64>,
    pub strategy_type: Field<u64>,
    pub client_order_id: Field<ClientOrderId>,
}

/// The fields of a cancel of one order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CancelFields {
    pub order: Field<u64>,
    pub original_client_order_id: Field<ClientOrderId>,
    pub restrictions: Field<CancelRestrictions>,
    pub client_order_id: Field<ClientOrderId>,
}

/// The fields of a request that needs no text parameters.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "a box would cost each order an allocation")]
pub enum TypedFields {
    NewOrder(NewOrderFields, Option<OrderDetails>),
    Cancel(CancelFields),
    /// A change that was compared with its order. A reduction keeps the order's price, and does not raise its quantity.
    Modify {
        command: ModifyOrder,
        is_reduction: bool,
    },
}

/// Returns a field that was sent, and is valid.
pub const fn valid<T>(value: T) -> Field<T> {
    Some(Ok(value))
}

/// Reads a price or a quantity in units of 10^-8. Returns `None` if its parameter would be rejected.
#[inline]
pub fn parse_amount(text: &str) -> Option<u64> {
    parse_units("", text).ok()
}

/// Reads a client order id of standard FIX. Returns `None` if its parameter would be rejected.
#[inline]
pub fn parse_client_order_id(text: &str) -> Option<ClientOrderId> {
    ClientOrderId::new(text).ok().filter(accounts::ids::may_exist)
}

/// The parameter names of one order. A name is empty if the request has no such parameter.
pub(crate) struct ParamNames {
    pub(crate) time_in_force: &'static str,
    pub(crate) price: &'static str,
    pub(crate) stop_price: &'static str,
    pub(crate) trailing_delta: &'static str,
    pub(crate) iceberg: &'static str,
    pub(crate) client_order_id: &'static str,
    pub(crate) strategy_id: &'static str,
    pub(crate) strategy_type: &'static str,
    pub(crate) peg: &'static str,
    pub(crate) peg_offset: &'static str,
    pub(crate) peg_level: &'static str,
    pub(crate) quote_limit: &'static str,
}

impl ParamNames {
    pub(crate) const NONE: ParamNames = ParamNames {
        time_in_force: "",
        price: "",
        stop_price: "",
        trailing_delta: "",
        iceberg: "",
        client_order_id: "",
        strategy_id: "",
        strategy_type: "",
        peg: "",
        peg_offset: "",
        peg_level: "",
        quote_limit: "",
    };

    /// The parameter names of a single order.
    pub(crate) const PLAIN: ParamNames = ParamNames {
        time_in_force: "timeInForce",
        price: "price",
        stop_price: "stopPrice",
        trailing_delta: "trailingDelta",
        iceberg: "icebergQty",
        client_order_id: "newClientOrderId",
        strategy_id: "strategyId",
        strategy_type: "strategyType",
        peg: "pegPriceType",
        peg_offset: "pegOffsetType",
        peg_level: "pegOffsetValue",
        quote_limit: "quoteNotionalLimit",
    };
}

impl NewOrderFields {
    /// Reads the parameters of a single order.
    // Inlined, so that each name is a literal and the fields are never stored.
    #[inline(always)]
    pub fn of_params(params: &Params<'_>) -> NewOrderFields {
        NewOrderFields {
            side: word(params, "side", side),
            kind: word(params, "type", order_kind),
            quantity: field(params.quantity("quantity")),
            quote_quantity: field(params.quantity("quoteOrderQty")),
            ..NewOrderFields::with_names(params, &ParamNames::PLAIN)
        }
    }

    /// Reads the parameters that each order of a list has under a name of its own, and the self-trade prevention.
    #[inline(always)]
    pub(crate) fn with_names(params: &Params<'_>, names: &ParamNames) -> NewOrderFields {
        NewOrderFields {
            side: None,
            kind: None,
            quantity: None,
            quote_quantity: None,
            time_in_force: word(params, names.time_in_force, |text| {
                TimeInForce::parse(text).ok_or_else(|| ApiError::new(-1115, "Invalid timeInForce."))
            }),
            price: field(params.price(names.price)),
            stop_price: field(params.price(names.stop_price)),
            trailing_delta: field(params.integer(names.trailing_delta)),
            iceberg: field(params.quantity(names.iceberg)),
            peg: word(params, names.peg, |text| {
                let peg = PegPrice::parse(text).filter(|peg| *peg != PegPrice::None);
                peg.ok_or_else(|| ApiError::new(-1210, "Invalid pegPriceType."))
            }),
            peg_offset: word(params, names.peg_offset, |text| match text {
                PRICE_LEVEL => Ok(()),
                _ => Err(ApiError::new(-1211, "Invalid pegOffsetType.")),
            }),
            peg_level: field(params.integer(names.peg_level)),
            quote_limit: word(params, names.quote_limit, |text| {
                quote_limit(text, names.quote_limit)
            }),
            stp_mode: word(params, "selfTradePreventionMode", |text| {
                StpMode::parse(text).ok_or_else(|| ApiError::invalid("selfTradePreventionMode"))
            }),
            strategy_id: field(params.signed(names.strategy_id)),
            strategy_type: field(params.integer(names.strategy_type)),
            client_order_id: field(new_client_order_id(params, names.client_order_id)),
        }
    }
}

impl CancelFields {
    #[inline]
    pub fn of_params(params: &Params<'_>) -> CancelFields {
        CancelFields {
            order: field(params.integer("orderId")),
            original_client_order_id: field(client_order_id(params, "origClientOrderId")),
            restrictions: restrictions(params),
            client_order_id: field(new_client_order_id(params, "newClientOrderId")),
        }
    }
}

/// Returns a field's value if it was sent, or its error.
#[inline(always)]
pub(crate) fn value<T>(field: Field<T>) -> Result<Option<T>, ApiError> {
    field.transpose().map_err(|error| *error)
}

#[inline(always)]
fn field<T>(parsed: Result<Option<T>, ApiError>) -> Field<T> {
    parsed.map_err(Box::new).transpose()
}

#[inline(always)]
fn word<T>(
    params: &Params<'_>,
    name: &str,
    parse: impl Fn(&str) -> Result<T, ApiError>,
) -> Field<T> {
    Some(parse(params.get(name)?).map_err(Box::new))
}

pub(crate) fn side(text: &str) -> Result<Side, ApiError> {
    let side = Side::ALL.iter().copied().find(|side| side.as_str().eq_ignore_ascii_case(text));
    side.ok_or_else(|| ApiError::new(-1117, "Invalid side."))
}

pub(crate) fn order_kind(text: &str) -> Result<OrderKind, ApiError> {
    OrderKind::parse(text).ok_or_else(|| ApiError::new(-1116, "Invalid orderType."))
}

pub(crate) fn restrictions(params: &Params<'_>) -> Field<CancelRestrictions> {
    word(params, "cancelRestrictions", |text| match text {
        "ONLY_NEW" => Ok(CancelRestrictions::OnlyNew),
        "ONLY_PARTIALLY_FILLED" => Ok(CancelRestrictions::OnlyPartiallyFilled),
        _ => Err(ApiError::new(-1145, "Invalid cancelRestrictions")),
    })
}

/// No symbol allows a quote notional limit, so no other value of the parameter helps.
pub(crate) fn quote_limit_rejection(name: &str, message: &'static str) -> ApiError {
    ApiError::by_rules(message).with_advice(&format!("leave out the parameter {name}"))
}

/// Checks the form of a quote notional limit, with the errors of quoteNotionalLimit.md.
fn quote_limit(text: &str, name: &str) -> Result<(), ApiError> {
    match parse_decimal(text) {
        Ok(units) if units > i64::MAX as u128 => Err(quote_limit_rejection(
            name,
            "Quote notional limit is over the symbol's maximum notional.",
        )),
        Ok(1..) => Ok(()),
        _ => Err(ApiError::mandatory(name)),
    }
}
