//! Order list endpoints: their parameters, the valid combinations of orders, and the resulting commands
//! (rest-api.md, "Order lists"; the codes are from errors.md).

use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use protocol::command::*;
use protocol::{OrderKind, OrderListId, OrderListKind, Quantity, QuantityUnit, Side};

use super::identifiers::{client_order_id, instrument, new_client_order_id, order_list_id};
use super::order_params::{OrderBasics, Reader, response_kind_or};
use crate::executions::ResponseKind;
use crate::expect::CommandResult;
use crate::expect::Expect;
use crate::order_fields::ParamNames;
use binance_api::endpoint::Call;

/// Builds the optional parameters of a list request from the name prefixes of working orders, the name
/// prefixes of orders that may be contingent, and further names.
macro_rules! list_parameters {
    ([$($working:literal),*], [$($prefix:literal),*], [$($more:literal),*]) => {
        &[
            "listClientOrderId",
            "newOrderRespType",
            "selfTradePreventionMode",
            $($more,)*
            $(
                concat!($working, "ClientOrderId"),
                concat!($working, "Price"),
                concat!($working, "TimeInForce"),
                concat!($working, "IcebergQty"),
                concat!($working, "StrategyId"),
                concat!($working, "StrategyType"),
                concat!($working, "PegPriceType"),
                concat!($working, "PegOffsetType"),
                concat!($working, "PegOffsetValue"),
                concat!($working, "QuoteNotionalLimit"),
            )*
            $(
                concat!($prefix, "ClientOrderId"),
                concat!($prefix, "Price"),
                concat!($prefix, "StopPrice"),
                concat!($prefix, "TrailingDelta"),
                concat!($prefix, "TimeInForce"),
                concat!($prefix, "IcebergQty"),
                concat!($prefix, "StrategyId"),
                concat!($prefix, "StrategyType"),
                concat!($prefix, "PegPriceType"),
                concat!($prefix, "PegOffsetType"),
                concat!($prefix, "PegOffsetValue"),
            )*
        ]
    };
}

pub(super) const OCO: &[&str] = list_parameters!(
    [],
    ["above", "below"],
    ["aboveQuoteNotionalLimit", "belowQuoteNotionalLimit"]
);
pub(super) const OTO: &[&str] =
    list_parameters!(["working"], ["pending"], ["pendingQuoteNotionalLimit"]);
pub(super) const OTOCO: &[&str] = list_parameters!(
    ["working"],
    ["pendingAbove", "pendingBelow"],
    ["pendingBelowType", "pendingAboveQuoteNotionalLimit", "pendingBelowQuoteNotionalLimit"]
);
// `pendingQuantity` is accepted here so that it can be rejected with its own code.
pub(super) const OPO: &[&str] = list_parameters!(["working"], ["pending"], ["pendingQuantity"]);
pub(super) const OPOCO: &[&str] = list_parameters!(
    ["working"],
    ["pendingAbove", "pendingBelow"],
    ["pendingBelowType", "pendingQuantity"]
);
/// The parameters of the deprecated OCO request.
pub(super) const PLAIN_OCO: &[&str] = &[
    "listClientOrderId",
    "newOrderRespType",
    "selfTradePreventionMode",
    "limitClientOrderId",
    "limitStrategyId",
    "limitStrategyType",
    "limitIcebergQty",
    "stopPrice",
    "trailingDelta",
    "stopClientOrderId",
    "stopStrategyId",
    "stopStrategyType",
    "stopLimitPrice",
    "stopLimitTimeInForce",
    "stopIcebergQty",
];

/// The parameter names of one order, with a prefix.
macro_rules! names {
    ($prefix:literal) => {
        ParamNames {
            time_in_force: concat!($prefix, "TimeInForce"),
            price: concat!($prefix, "Price"),
            stop_price: concat!($prefix, "StopPrice"),
            trailing_delta: concat!($prefix, "TrailingDelta"),
            iceberg: concat!($prefix, "IcebergQty"),
            client_order_id: concat!($prefix, "ClientOrderId"),
            strategy_id: concat!($prefix, "StrategyId"),
            strategy_type: concat!($prefix, "StrategyType"),
            peg: concat!($prefix, "PegPriceType"),
            peg_offset: concat!($prefix, "PegOffsetType"),
            peg_level: concat!($prefix, "PegOffsetValue"),
            quote_limit: concat!($prefix, "QuoteNotionalLimit"),
        }
    };
}

static WORKING: ParamNames = names!("working");
static PENDING: ParamNames = names!("pending");

/// For each order of a pair: the name of its type parameter, and its other parameter names.
type PairNames = [(&'static str, ParamNames); 2];

static PAIR: PairNames = [("aboveType", names!("above")), ("belowType", names!("below"))];
static PENDING_PAIR: PairNames =
    [("pendingAboveType", names!("pendingAbove")), ("pendingBelowType", names!("pendingBelow"))];

/// The two orders of the deprecated OCO.
static LIMIT: ParamNames = ParamNames {
    price: "price",
    iceberg: "limitIcebergQty",
    client_order_id: "limitClientOrderId",
    strategy_id: "limitStrategyId",
    strategy_type: "limitStrategyType",
    ..ParamNames::NONE
};
static STOP: ParamNames = ParamNames {
    time_in_force: "stopLimitTimeInForce",
    price: "stopLimitPrice",
    stop_price: "stopPrice",
    trailing_delta: "trailingDelta",
    iceberg: "stopIcebergQty",
    client_order_id: "stopClientOrderId",
    strategy_id: "stopStrategyId",
    strategy_type: "stopStrategyType",
    ..ParamNames::NONE
};

/// `POST /api/v3/orderList/oco`
pub(super) fn oco(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let reader = Reader::new(state, call)?;
    let quantity = required_quantity(&reader, "quantity")?;
    let pair = pair(&reader, reader.side("side")?, quantity, &PAIR)?;
    place(call, &reader, OrderListKind::Oco, &pair)
}

/// `POST /api/v3/order/oco`, deprecated. The order types follow from the prices.
pub(super) fn plain_oco(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let reader = Reader::new(state, call)?;
    let side = reader.side("side")?;
    let quantity = required_quantity(&reader, "quantity")?;
    let kind = match reader.params.has("stopLimitPrice") {
        true => OrderKind::StopLossLimit,
        false => OrderKind::StopLoss,
    };
    let limit = reader.listed(&LIMIT, base(side, OrderKind::LimitMaker, quantity))?;
    let stop = reader.listed(&STOP, base(side, kind, quantity))?;
    check_iceberg_is_gtc(&stop, &STOP)?;
    place(call, &reader, OrderListKind::Oco, &[stop, limit])
}

/// `POST /api/v3/orderList/oto`
pub(super) fn oto(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let reader = Reader::new(state, call)?;
    let working = working(&reader)?;
    let quantity = required_quantity(&reader, "pendingQuantity")?;
    let pending = pending(&reader, reader.side("pendingSide")?, quantity)?;
    place(call, &reader, OrderListKind::Oto, &[working, pending])
}

/// `POST /api/v3/orderList/otoco`
pub(super) fn otoco(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let reader = Reader::new(state, call)?;
    let working = working(&reader)?;
    let quantity = required_quantity(&reader, "pendingQuantity")?;
    let [first, second] = pair(&reader, reader.side("pendingSide")?, quantity, &PENDING_PAIR)?;
    place(call, &reader, OrderListKind::Otoco, &[working, first, second])
}

/// `POST /api/v3/orderList/opo`
pub(super) fn opo(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let reader = Reader::new(state, call)?;
    let working = working(&reader)?;
    let pending = pending(&reader, paid_side(&reader)?, Quantity::ZERO)?;
    place(call, &reader, OrderListKind::Opo, &[working, pending])
}

/// `POST /api/v3/orderList/opoco`
pub(super) fn opoco(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let reader = Reader::new(state, call)?;
    let working = working(&reader)?;
    let side = paid_side(&reader)?;
    let [first, second] = pair(&reader, side, Quantity::ZERO, &PENDING_PAIR)?;
    place(call, &reader, OrderListKind::Opoco, &[working, first, second])
}

fn place(
    call: &Call<'_>,
    reader: &Reader<'_>,
    kind: OrderListKind,
    listed: &[ListedOrder],
) -> CommandResult {
    let response = response_kind_or(reader.params, ResponseKind::Full)?;
    let named = new_client_order_id(reader.params, "listClientOrderId")?;
    let mut orders = [ListedOrder::EMPTY; LISTED_ORDERS_MAX];
    for (entry, order) in orders.iter_mut().zip(listed) {
        *entry = *order;
    }
    let command = NewOrderList {
        envelope: call.envelope(),
        account: reader.account,
        instrument: reader.instrument.id,
        kind,
        list_client_order_id: named
            .unwrap_or_else(|| reader.state.shared.generate_client_order_id()),
        orders,
    };
    let allowed = reader.instrument.definition.order_kinds;
    let mut kinds = listed.iter().map(|it| it.request.kind);
    let rejected = kinds.find(|kind| allowed & kind.bit() == 0).unwrap_or(OrderKind::Limit);
    let orders = listed.len() as u32;
    Ok((command.into(), Expect::PlaceList { kind: rejected, response, orders }))
}

fn required_quantity(reader: &Reader<'_>, name: &str) -> Result<Quantity, ApiError> {
    reader.params.quantity(name)?.ok_or_else(|| ApiError::mandatory(name))
}

const fn base(side: Side, kind: OrderKind, quantity: Quantity) -> OrderBasics {
    OrderBasics { side, kind, quantity, quantity_unit: QuantityUnit::Base }
}

fn working(reader: &Reader<'_>) -> Result<ListedOrder, ApiError> {
    let kind = reader.kind("workingType")?;
    if !matches!(kind, OrderKind::Limit | OrderKind::LimitMaker) {
        return Err(ApiError::invalid("workingType"));
    }
    let quantity = required_quantity(reader, "workingQuantity")?;
    reader.listed(&WORKING, base(reader.side("workingSide")?, kind, quantity))
}

fn pending(reader: &Reader<'_>, side: Side, quantity: Quantity) -> Result<ListedOrder, ApiError> {
    reader.listed(&PENDING, base(side, reader.kind("pendingType")?, quantity))
}

/// Returns the side of the pending orders of an OPO. They sell whatever quantity the working order buys
/// (opo.md).
fn paid_side(reader: &Reader<'_>) -> Result<Side, ApiError> {
    if reader.side("workingSide")? != Side::Buy {
        return Err(ApiError::new(-1222, "Working order in an OPO list must be a bid."));
    }
    let side = reader.side("pendingSide")?;
    if side != Side::Sell {
        return Err(ApiError::new(-1223, "Pending orders in an OPO list must be asks."));
    }
    match reader.params.has("pendingQuantity") {
        true => {
            let text = "Pending orders should not include the 'pendingQuantity' tag.";
            Err(ApiError::new(-1225, text).with_parameter("pendingQuantity"))
        }
        false => Ok(side),
    }
}

/// Returns the two orders of an OCO pair, the stop-loss first.
fn pair(
    reader: &Reader<'_>,
    side: Side,
    quantity: Quantity,
    [above, below]: &PairNames,
) -> Result<[ListedOrder; 2], ApiError> {
    let kinds = [paired_kind(reader, above.0)?, paired_kind(reader, below.0)?];
    if kinds == [OrderKind::LimitMaker; 2] {
        return Err(ApiError::new(-1168, "At least one OCO order must be contingent."));
    }
    check_above_or_below(side, kinds[0], true)?;
    check_above_or_below(side, kinds[1], false)?;
    let above_order = reader.listed(&above.1, base(side, kinds[0], quantity))?;
    let below_order = reader.listed(&below.1, base(side, kinds[1], quantity))?;
    check_iceberg_is_gtc(&above_order, &above.1)?;
    check_iceberg_is_gtc(&below_order, &below.1)?;
    Ok(match is_stop_loss(kinds[0]) {
        true => [above_order, below_order],
        false => [below_order, above_order],
    })
}

fn paired_kind(reader: &Reader<'_>, name: &str) -> Result<OrderKind, ApiError> {
    match reader.kind(name)? {
        OrderKind::Limit | OrderKind::Market => {
            Err(ApiError::new(-1158, "Order type not supported in OCO."))
        }
        kind => Ok(kind),
    }
}

const fn is_stop_loss(kind: OrderKind) -> bool {
    matches!(kind, OrderKind::StopLoss | OrderKind::StopLossLimit)
}

/// Checks that a pair's stop-loss is on the side where the price moves against the owner, and the other order
/// on the opposite side.
fn check_above_or_below(side: Side, kind: OrderKind, is_above: bool) -> Result<(), ApiError> {
    if (side == Side::Buy) == (is_stop_loss(kind) == is_above) {
        return Ok(());
    }
    let (code, text) = match (kind, side) {
        (OrderKind::StopLoss | OrderKind::StopLossLimit, Side::Buy) => {
            (-1196, "A stop loss order in a buy OCO must be above.")
        }
        (OrderKind::StopLoss | OrderKind::StopLossLimit, Side::Sell) => {
            (-1197, "A stop loss order in a sell OCO must be below.")
        }
        (OrderKind::TakeProfit | OrderKind::TakeProfitLimit, Side::Buy) => {
            (-1198, "A take profit order in a buy OCO must be below.")
        }
        (OrderKind::TakeProfit | OrderKind::TakeProfitLimit, Side::Sell) => {
            (-1199, "A take profit order in a sell OCO must be above.")
        }
        (_, Side::Buy) => (-1165, "A limit order in a buy OCO must be below."),
        (_, Side::Sell) => (-1166, "A limit order in a sell OCO must be above."),
    };
    Err(ApiError::new(code, text))
}

/// Checks that an iceberg order of a pair is GTC.
fn check_iceberg_is_gtc(order: &ListedOrder, names: &ParamNames) -> Result<(), ApiError> {
    if order.terms.iceberg.is_zero() || order.request.time_in_force.may_rest() {
        return Ok(());
    }
    let ParamNames { iceberg, time_in_force, .. } = names;
    let text = format!("Parameter '{iceberg}' is not supported if `{time_in_force}` is not GTC.");
    Err(ApiError::new(-1160, text).with_parameter(iceberg))
}

/// `DELETE /api/v3/orderList`
pub(super) fn cancel(state: &OrderState, call: &Call<'_>) -> CommandResult {
    let (account, instrument) = (call.account()?, instrument(&state.market, call.params)?.id);
    let list = order_list_id(call.params, "orderListId")?;
    let named = client_order_id(call.params, "listClientOrderId")?;
    // A list id of 0 would mean "by client order id" in the command.
    let list = match (list, named) {
        (None, None) => return Err(ApiError::either("orderListId", "listClientOrderId")),
        (Some(OrderListId::NONE), _) => OrderListId(u64::MAX),
        (list, _) => list.unwrap_or(OrderListId::NONE),
    };
    let cancel = new_client_order_id(call.params, "newClientOrderId")?;
    let command = CancelOrderList {
        envelope: call.envelope(),
        account,
        instrument,
        list,
        list_client_order_id: named.unwrap_or(ClientOrderId::EMPTY),
        cancel_client_order_id: cancel.unwrap_or(ClientOrderId::EMPTY),
    };
    Ok((command.into(), Expect::Cancel))
}
