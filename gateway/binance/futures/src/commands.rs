//! Requests that become commands: orders, algo orders, settings and transfers.

use binance_api::endpoint::Call;
use binance_api::params::Params;
use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use gateway_core::wire::QUOTE_SUBSTITUTE;
use protocol::command::{CancelAllOrders, CancelNamedOrder, ClientOrderId};
use protocol::futures::*;
use protocol::{AlgoId, Amount, CancelRestrictions, Command, OrderId};
use serde_json::value::RawValue;

use crate::actions::{Action, Actions};
use crate::order_params::OrderParams;
use crate::{read, results};

type ActionsResult = Result<Actions, ApiError>;
/// Builds the command of one order from that order's parameters.
type OrderAction = fn(&OrderState, &Call<'_>, &Params<'_>) -> Result<Action, ApiError>;

/// The most orders that a batch may place or modify, and the most that it may cancel.
const BATCH_ORDERS_MAX: usize = 5;
const BATCH_CANCELS_MAX: usize = 10;

/// `is_ack`: the response shows a new order as it was accepted.
fn action(command: Command, is_ack: bool) -> Action {
    let counts_as_order = match command.plain().as_ref().unwrap_or(&command) {
        Command::NewContractOrder(it) => !it.dry_run,
        Command::ModifyContractOrder(_) | Command::NewAlgoOrder(_) => true,
        _ => false,
    };
    let sent = command.clone();
    Action {
        command,
        counts_as_order,
        build_result: Box::new(move |executed, state, unit| {
            results::build(&sent, is_ack, executed, state, unit)
        }),
    }
}

/// Returns the plain command if the extended one adds nothing to it.
fn shortest<P, E>(plain: P, extended: E) -> Command
where
    P: Copy + Into<Command>,
    E: From<P> + PartialEq + Into<Command>,
{
    if extended == E::from(plain) { plain.into() } else { extended.into() }
}

fn one(command: impl Into<Command>) -> ActionsResult {
    Ok(Actions::One(Box::new(action(command.into(), false))))
}

fn single(state: &OrderState, call: &Call<'_>, build: OrderAction) -> ActionsResult {
    Ok(Actions::One(Box::new(build(state, call, call.params)?)))
}

fn new_order(
    state: &OrderState,
    call: &Call<'_>,
    params: &Params<'_>,
    dry_run: bool,
) -> Result<Action, ApiError> {
    let order = OrderParams::new(state, params, call.account()?)?;
    let (request, (position_side, is_reduce_only)) = (order.order()?, order.position()?);
    let envelope = call.envelope();
    let plain = NewContractOrder { envelope, request, position_side, is_reduce_only, dry_run };
    let extended = ContractOrderWithOptions { options: order.options(call.now)?, ..plain.into() };
    Ok(action(shortest(plain, extended), order.wants_ack()?))
}

fn modification(
    state: &OrderState,
    call: &Call<'_>,
    params: &Params<'_>,
) -> Result<Action, ApiError> {
    let account = call.account()?;
    let changes = OrderParams::new(state, params, account)?;
    let (order, client_order_id) = read::identifiers(params, "orderId", "origClientOrderId")?;
    let plain = ModifyContractOrder {
        envelope: call.envelope(),
        account,
        instrument: changes.instrument.id,
        order: OrderId(order),
        client_order_id: if order == 0 { client_order_id } else { ClientOrderId::EMPTY },
        side: changes.side()?,
        price: changes.limit_price()?,
        quantity: changes.quantity()?,
    };
    let modify_id = params.integer("modifyId")?;
    let extended = ModificationWithOptions {
        plain,
        price_match: changes.price_match()?,
        is_reduce_only: changes.flag("reduceOnly")?,
        has_modify_id: modify_id.is_some(),
        modify_id: modify_id.unwrap_or(0),
    };
    Ok(action(shortest(plain, extended), false))
}

fn cancellation(
    state: &OrderState,
    call: &Call<'_>,
    params: &Params<'_>,
) -> Result<Action, ApiError> {
    let instrument = read::contract(&state.market, call.params)?.0.id;
    let (order, client_order_id) = read::identifiers(params, "orderId", "origClientOrderId")?;
    let command = CancelNamedOrder {
        envelope: call.envelope(),
        account: call.account()?,
        instrument,
        order: OrderId(order),
        client_order_id,
        cancel_client_order_id: ClientOrderId::EMPTY,
        restrictions: CancelRestrictions::None,
    };
    Ok(action(command.into(), false))
}

pub(crate) fn place(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    single(state, call, |state, call, params| new_order(state, call, params, false))
}

pub(crate) fn test(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    single(state, call, |state, call, params| new_order(state, call, params, true))
}

pub(crate) fn modify(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    single(state, call, modification)
}

pub(crate) fn cancel(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    single(state, call, cancellation)
}

pub(crate) fn cancel_all(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (account, instrument) = (call.account()?, read::contract(&state.market, call.params)?.0.id);
    one(CancelAllOrders { envelope: call.envelope(), account, instrument })
}

/// Parses a parameter that is a JSON list, and passes each item to `build`.
fn batch(
    params: &Params<'_>,
    name: &str,
    (max, too_many): (usize, ApiError),
    build: &dyn Fn(&RawValue) -> Result<Action, ApiError>,
) -> ActionsResult {
    let text = params.required(name)?.replace(QUOTE_SUBSTITUTE, "\"");
    let items: Vec<&RawValue> = serde_json::from_str(&text).map_err(|_| ApiError::invalid(name))?;
    match items.len() {
        0 => Err(ApiError::invalid(name)),
        count if count > max => Err(too_many),
        _ => Ok(Actions::Batch(items.into_iter().map(build).collect())),
    }
}

fn batch_of_orders(state: &OrderState, call: &Call<'_>, build: OrderAction) -> ActionsResult {
    let too_many = ApiError::new(-4082, "Invalid number of batch place orders.");
    batch(call.params, "batchOrders", (BATCH_ORDERS_MAX, too_many), &|item| {
        let params = Params::of_batch_item(item).map_err(|_| ApiError::invalid("batchOrders"))?;
        let is_json_false = || {
            let order = serde_json::from_str::<serde_json::Value>(item.get());
            order.is_ok_and(|order| order["reduceOnly"] == false)
        };
        if params.get("reduceOnly") == Some("false") && is_json_false() {
            return Err(ApiError::new(
                400,
                "In a batch, 'reduceOnly' must be the string \"false\".",
            ));
        }
        build(state, call, &params)
    })
}

pub(crate) fn place_batch(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    batch_of_orders(state, call, |state, call, params| new_order(state, call, params, false))
}

pub(crate) fn modify_batch(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    batch_of_orders(state, call, modification)
}

pub(crate) fn cancel_batch(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    read::contract(&state.market, call.params)?;
    let (list, id_name) =
        match ["orderIdList", "origClientOrderIdList"].map(|name| call.params.has(name)) {
            [true, false] => ("orderIdList", "orderId"),
            [false, true] => ("origClientOrderIdList", "origClientOrderId"),
            [false, false] => return Err(ApiError::either("orderIdList", "origClientOrderIdList")),
            [true, true] => return Err(ApiError::bad_combination()),
        };
    let too_many = ApiError::new(-4032, "Exceed maximum cancel order size.");
    batch(call.params, list, (BATCH_CANCELS_MAX, too_many), &|item| {
        let mut params = Params::default();
        let text = serde_json::from_str(item.get()).unwrap_or_else(|_| item.get().to_owned());
        params.add(id_name, text);
        cancellation(state, call, &params)
    })
}

pub(crate) fn set_countdown(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (account, instrument) = (call.account()?, read::contract(&state.market, call.params)?.0.id);
    let duration_ms = call.params.integer("countdownTime")?.unwrap_or(0);
    one(SetCountdown { envelope: call.envelope(), account, instrument, duration_ms })
}

pub(crate) fn place_algo(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let order = OrderParams::new(state, call.params, call.account()?)?;
    let plain = NewAlgoOrder { envelope: call.envelope(), request: order.algo_order()? };
    let extended = AlgoOrderWithOptions { options: order.options(call.now)?, ..plain.into() };
    one(shortest(plain, extended))
}

pub(crate) fn cancel_algo(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (algo, client_algo_id) = read::identifiers(call.params, "algoId", "clientAlgoId")?;
    // The engine's rejection would be listed as one of spot, without the request's id.
    if state.market.contracts().next().is_none() {
        return Err(ApiError::new(-2011, "Unknown order sent."));
    }
    let (envelope, account) = (call.envelope(), call.account()?);
    one(CancelAlgoOrder { envelope, account, algo: AlgoId(algo), client_algo_id })
}

pub(crate) fn cancel_all_algos(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (account, instrument) = (call.account()?, read::contract(&state.market, call.params)?.0.id);
    one(CancelAllAlgoOrders { envelope: call.envelope(), account, instrument })
}

pub(crate) fn set_leverage(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (account, instrument) = (call.account()?, read::contract(&state.market, call.params)?.0.id);
    // Some clients send a whole number with decimals, such as 5.0.
    let units = read::decimal(call.params, "leverage", protocol::SCALE);
    let whole = units.map_err(|_| ApiError::mandatory("leverage"))?.unwrap_or(0) / protocol::SCALE;
    let leverage = u16::try_from(whole)
        .map_err(|_| ApiError::new(-4028, format!("Leverage {whole} is not valid")))?;
    one(SetLeverage { envelope: call.envelope(), account, instrument, leverage })
}

pub(crate) fn set_margin_type(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (account, instrument) = (call.account()?, read::contract(&state.market, call.params)?.0.id);
    let error = (-4044, "The margin type must be ISOLATED or CROSSED.");
    let sent = read::word(call.params, "marginType", (MarginType::ALL, MarginType::as_str), error)?;
    let margin_type = sent.ok_or_else(|| ApiError::mandatory("marginType"))?;
    one(SetMarginType { envelope: call.envelope(), account, instrument, margin_type })
}

pub(crate) fn set_position_mode(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    if state.market.contracts().next().is_none() {
        return Err(ApiError::new(-1020, "This exchange has no futures contract."));
    }
    let is_hedged = call.params.boolean("dualSidePosition")?.unwrap_or(false);
    one(SetPositionMode { envelope: call.envelope(), account: call.account()?, is_hedged })
}

/// Multi-assets mode is always off.
pub(crate) fn set_multi_assets_mode(_: &OrderState, call: &Call<'_>) -> ActionsResult {
    Err(match call.params.boolean("multiAssetsMargin")? {
        Some(true) => ApiError::new(-1020, "This exchange has no Multi-Assets mode."),
        _ => ApiError::new(
            -4171,
            "Adjusted asset mode is currently set and does not need to be adjusted repeatedly.",
        ),
    })
}

pub(crate) fn move_margin(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (account, instrument) = (call.account()?, read::contract(&state.market, call.params)?.0.id);
    let (position_side, amount) = (read::position_side(call.params)?, read::amount(call.params)?);
    let amount = match call.params.required("type")? {
        "1" => amount,
        "2" => Amount(-amount.0),
        _ => return Err(ApiError::invalid("type")),
    };
    one(MoveMargin { envelope: call.envelope(), account, instrument, position_side, amount })
}

pub(crate) fn transfer(state: &OrderState, call: &Call<'_>) -> ActionsResult {
    let (market, name) = (&state.market, call.params.required("asset")?);
    let is_to_futures = match call.params.required("type")? {
        "MAIN_UMFUTURE" => true,
        "UMFUTURE_MAIN" => false,
        _ => {
            let text = "This exchange has only the types MAIN_UMFUTURE and UMFUTURE_MAIN.";
            return Err(ApiError::new(-1130, text));
        }
    };
    let spot = market.assets().find(|(_, it)| it.as_str() == name).map(|(id, _)| id);
    let (spot, wallet) = spot.zip(market.wallet_by_name(name)).ok_or_else(ApiError::asset)?;
    let (from, to) = if is_to_futures { (spot, wallet) } else { (wallet, spot) };
    let (account, amount) = (call.account()?, read::amount(call.params)?);
    one(MoveFunds { envelope: call.envelope(), account, from, to, amount })
}
