//! The responses to commands, built from their events and from the views.

use accounts::Order;
use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::{ExecutedCommand, OrderState};
use protocol::futures::ContractTerms;
use protocol::{AccountId, Amount, Command, Event, OrderId, OrderStatus, Quantity, RejectReason};

use crate::fields::Fields;
use crate::order_json::{self, symbol};
use crate::rejection::rejection;

const ALL_CANCELED: &str = "The operation of cancel all open order is done.";

/// Returns the result of an executed command. `is_ack`: a new order is shown as it was accepted.
pub(crate) fn build(
    command: &Command,
    is_ack: bool,
    executed: &ExecutedCommand<'_>,
    state: &OrderState,
    unit: TimeUnit,
) -> Result<String, ApiError> {
    let refused = executed.events.iter().find_map(|event| match event {
        Event::CommandRefused(it) => Some(it.reason),
        _ => None,
    });
    if let Some(reason) = refused.filter(|reason| !is_success(*reason, command)) {
        return Err(rejection(reason, command.plain().as_ref().unwrap_or(command), &state.market));
    }
    let mut found = None;
    let text = Json::of(unit, |json| found = fields(json, command, is_ack, executed, state));
    // The command was executed, so the client must not take this for a rejection.
    found.map(|()| text).ok_or_else(ApiError::timeout)
}

/// Whether the engine rejects a command only because it has nothing to do, which is no error on Binance.
fn is_success(reason: RejectReason, command: &Command) -> bool {
    matches!(
        (command, reason),
        (Command::CancelAllOrders(_), RejectReason::UnknownOrder)
            | (Command::SetLeverage(_) | Command::SetCountdown(_), RejectReason::NoChange)
    )
}

/// Writes the fields of a success. Returns `None` if the events or the views lack what the command changed.
fn fields(
    json: &mut Json,
    command: &Command,
    is_ack: bool,
    executed: &ExecutedCommand<'_>,
    state: &OrderState,
) -> Option<()> {
    let (events, accounts) = (executed.events, &state.accounts);
    let write = |json: &mut Json, order: &Order| {
        order_json::order(json, &state.market, accounts, order);
        if state.shared.options.removed_fields || order.id == OrderId::NONE {
            order_json::fill_totals(json, order);
        }
    };
    match command.plain().as_ref().unwrap_or(command) {
        Command::NewContractOrder(it) if it.dry_run => {
            let mut order = Order::of(OrderId::NONE, &it.request, executed.command.stamp);
            let (position_side, is_reduce_only) = (it.position_side, it.is_reduce_only);
            order.contract =
                Some(ContractTerms { position_side, is_reduce_only, ..ContractTerms::PLAIN });
            if let Command::ContractOrderWithOptions(it) = command {
                order.options = Some(Box::new(it.options));
            }
            write(json, &order);
        }
        Command::NewContractOrder(it) => {
            let id = events.iter().find_map(|event| accepted_order(event, it.request.account))?;
            let order = accounts.any_order(id)?;
            match is_ack {
                true => write(json, &as_accepted(order)),
                false => write(json, order),
            }
        }
        Command::CancelNamedOrder(_) => {
            write(json, accounts.any_order(events.iter().find_map(changed_order)?)?)
        }
        Command::ModifyContractOrder(it) => {
            write(json, accounts.any_order(events.iter().find_map(changed_order)?)?);
            json.text_field("pair", symbol(&state.market, it.instrument));
            if let Command::ModificationWithOptions(it) = command
                && it.has_modify_id
            {
                json.number_field("modifyId", it.modify_id);
            }
        }
        Command::CancelAllOrders(_) | Command::CancelAllAlgoOrders(_) => status(json, ALL_CANCELED),
        Command::NewAlgoOrder(it) => {
            let id = events.iter().find_map(|event| match event {
                Event::AlgoAccepted(it) => Some(it.algo),
                _ => None,
            })?;
            let algo = accounts.account(it.request.account)?.futures.algo(id)?;
            order_json::algo_order(json, &state.market, accounts, algo);
        }
        Command::CancelAlgoOrder(it) => {
            let id = events.iter().find_map(|event| match event {
                Event::AlgoChanged(it) => Some(it.algo),
                _ => None,
            })?;
            let algo = accounts.account(it.account)?.futures.algo(id)?;
            json.number_field("algoId", id.0);
            json.text_field("clientAlgoId", algo.request.client_algo_id.as_str());
            json.text_field("code", "200");
            json.text_field("msg", "success");
        }
        Command::SetCountdown(it) => {
            json.text_field("symbol", symbol(&state.market, it.instrument));
            json.text_field("countdownTime", &it.duration_ms.to_string());
        }
        Command::SetLeverage(it) => {
            let (_, contract) = state.market.contract(it.instrument)?;
            json.text_field("symbol", contract.symbol());
            json.number_field("leverage", it.leverage);
            json.trimmed_field("maxNotionalValue", contract.definition.notional_max(it.leverage).0);
        }
        Command::MoveMargin(it) => {
            json.trimmed_number_field("amount", it.amount.abs().0);
            status(json, "Successfully modify position margin.");
            json.number_field("type", if it.amount > Amount::ZERO { 1 } else { 2 });
        }
        Command::MoveFunds(it) => {
            json.number_field("tranId", accounts.account(it.account)?.futures.income.back()?.id);
        }
        _ => status(json, "success"),
    }
    Some(())
}

fn status(json: &mut Json, message: &str) {
    json.number_field("code", 200);
    json.text_field("msg", message);
}

fn accepted_order(event: &Event, account: AccountId) -> Option<OrderId> {
    let opened = event.opened_order()?;
    (opened.request.account == account).then_some(opened.order)
}

/// The first such event of a cancel or a modification is about the order that the request names.
fn changed_order(event: &Event) -> Option<OrderId> {
    match event {
        Event::OrderReplaced(it) => Some(it.order),
        Event::OrderClosed(it) => Some(it.order),
        _ => None,
    }
}

fn as_accepted(order: &Order) -> Order {
    Order {
        status: OrderStatus::New,
        executed: Quantity::ZERO,
        executed_quote: Amount::ZERO,
        ..order.clone()
    }
}
