//! The messages of the WebSocket API that the bots read and write.

use std::fmt::Write;

use protocol::{Amount, OrderKind, OrderStatus, Price, Quantity, TimeInForce};
use serde::Deserialize;
use serde_json::value::RawValue;

use super::state::{Balance, BotState, Intent, NewOrder};
use sdk::symbol_json;

/// Any message from the server. A response has an id and a status, and an event has `event`.
#[derive(Deserialize)]
pub(super) struct Incoming<'a> {
    pub(super) id: Option<u64>,
    pub(super) status: Option<u16>,
    #[serde(borrow)]
    pub(super) result: Option<&'a RawValue>,
    pub(super) error: Option<ErrorBody>,
    #[serde(borrow)]
    pub(super) event: Option<&'a RawValue>,
}

#[derive(Deserialize)]
pub(super) struct ErrorBody {
    pub(super) code: i64,
    pub(super) data: Option<ErrorData>,
}

/// The details of a rejected cancel-replace, or of a rate limit.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ErrorData {
    pub(super) cancel_result: Option<String>,
    pub(super) cancel_response: Option<CancelResponse>,
    /// Both in milliseconds since 1970, by the server's clock.
    pub(super) server_time: Option<u64>,
    pub(super) retry_after: Option<u64>,
}

#[derive(Deserialize)]
pub(super) struct CancelResponse {
    pub(super) code: Option<i64>,
}

/// An order in a response.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct OrderResult {
    status: String,
    executed_qty: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ReplaceResult {
    new_order_response: OrderResult,
}

/// Status and filled quantity of an order.
pub(super) type OrderUpdate = (OrderStatus, Quantity);

/// Parses the order's state from the response to a new order. `None` if it is not recognized.
pub(super) fn placed(result: &RawValue) -> Option<OrderUpdate> {
    order_update(serde_json::from_str(result.get()).ok()?)
}

/// Parses the new order's state from the response to a cancel-replace.
pub(super) fn replaced(result: &RawValue) -> Option<OrderUpdate> {
    let result: ReplaceResult = serde_json::from_str(result.get()).ok()?;
    order_update(result.new_order_response)
}

fn order_update(order: OrderResult) -> Option<OrderUpdate> {
    Some((OrderStatus::parse(&order.status)?, Quantity::parse(&order.executed_qty).ok()?))
}

#[derive(Deserialize)]
struct EventKind<'a> {
    #[serde(rename = "e")]
    kind: &'a str,
}

#[derive(Deserialize)]
struct ExecutionReport {
    #[serde(rename = "c")]
    client_order_id: String,
    /// The order's own id, in events where `c` is the id of a cancel.
    #[serde(rename = "C")]
    original_client_order_id: String,
    #[serde(rename = "X")]
    status: String,
    #[serde(rename = "z")]
    filled: String,
}

#[derive(Deserialize)]
struct AccountBalances {
    #[serde(rename = "B", alias = "balances")]
    balances: Vec<AssetBalance>,
}

#[derive(Deserialize)]
struct AssetBalance {
    #[serde(rename = "a", alias = "asset")]
    asset: String,
    #[serde(rename = "f", alias = "free")]
    free: String,
    #[serde(rename = "l", alias = "locked")]
    locked: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct BookTicker {
    symbol: String,
    bid_price: String,
    ask_price: String,
}

#[derive(Deserialize)]
struct Response<T> {
    result: T,
}

/// Applies an event of the user data stream to the state. `prefix` is that of the bot's own client order ids.
pub(super) fn apply_event(state: &mut BotState, prefix: &str, event: &RawValue) {
    let kind = serde_json::from_str::<EventKind<'_>>(event.get()).map(|event| event.kind);
    match kind {
        Ok("executionReport") => {
            if let Ok(report) = serde_json::from_str(event.get()) {
                apply_report(state, prefix, &report);
            }
        }
        Ok("outboundAccountPosition") => {
            if let Ok(position) = serde_json::from_str::<AccountBalances>(event.get()) {
                set_balances(state, &position.balances);
            }
        }
        _ => {}
    }
}

fn apply_report(state: &mut BotState, prefix: &str, report: &ExecutionReport) {
    let number = order_number(prefix, &report.original_client_order_id)
        .or_else(|| order_number(prefix, &report.client_order_id));
    let status = OrderStatus::parse(&report.status);
    let filled = Quantity::parse(&report.filled);
    if let (Some(number), Some(status), Ok(filled)) = (number, status, filled) {
        state.update_order(number, status, filled);
    }
}

pub(super) fn order_number(prefix: &str, client_order_id: &str) -> Option<u64> {
    client_order_id.strip_prefix(prefix)?.parse().ok()
}

/// Applies the response to `account.status` to the state.
pub(super) fn apply_account(state: &mut BotState, response: &str) {
    if let Ok(response) = serde_json::from_str::<Response<AccountBalances>>(response) {
        set_balances(state, &response.result.balances);
    }
}

fn set_balances(state: &mut BotState, balances: &[AssetBalance]) {
    for AssetBalance { asset, free, locked } in balances {
        if let (Ok(free), Ok(locked)) = (Amount::parse(free), Amount::parse(locked)) {
            state.set_balance(asset, Balance { free, locked });
        }
    }
}

/// Applies the response to `ticker.book` to the state. A request with `symbols` always gets a list.
pub(super) fn apply_touches(state: &mut BotState, result: &RawValue) {
    let Ok(tickers) = serde_json::from_str::<Vec<BookTicker>>(result.get()) else { return };
    for BookTicker { symbol, bid_price, ask_price } in &tickers {
        if let (Ok(bid), Ok(ask)) = (Price::parse(bid_price), Price::parse(ask_price)) {
            state.set_touch(symbol, bid, ask);
        }
    }
}

#[derive(Deserialize)]
struct ExchangeInfo {
    symbols: Vec<SymbolFilters>,
}

#[derive(Deserialize)]
struct SymbolFilters {
    symbol: String,
    filters: Vec<FilterValues>,
}

#[derive(Deserialize)]
#[serde(tag = "filterType", rename_all = "SCREAMING_SNAKE_CASE", rename_all_fields = "camelCase")]
enum FilterValues {
    PriceFilter {
        tick_size: String,
    },
    LotSize {
        step_size: String,
        min_qty: String,
        max_qty: String,
    },
    #[serde(alias = "MIN_NOTIONAL")]
    Notional {
        min_notional: String,
        max_notional: Option<String>,
    },
    #[serde(other)]
    Other,
}

/// Takes the current filters from the response to `exchangeInfo`, unless they leave no valid order.
pub(super) fn apply_filters(state: &mut BotState, result: &RawValue) {
    let Ok(ExchangeInfo { symbols }) = serde_json::from_str(result.get()) else { return };
    for SymbolFilters { symbol, filters } in symbols {
        let Some(known) = state.symbols.iter_mut().find(|it| it.symbol == symbol) else { continue };
        let (mut new, mut min_quantity) = (known.clone(), Quantity::ZERO);
        let mut max_notional = None;
        for filter in filters {
            match filter {
                FilterValues::PriceFilter { tick_size } => {
                    new.tick = Price::parse(&tick_size).unwrap_or(new.tick);
                }
                FilterValues::LotSize { step_size, min_qty, max_qty } => {
                    let max = Quantity::parse(&max_qty).ok().filter(|it| !it.is_zero());
                    new.max_quantity = max.unwrap_or(Quantity::MAX);
                    new.step = Quantity::parse(&step_size).unwrap_or(new.step);
                    min_quantity = Quantity::parse(&min_qty).unwrap_or(min_quantity);
                }
                FilterValues::Notional { min_notional, max_notional: max } => {
                    max_notional =
                        max.and_then(|it| Amount::parse(&it).ok()).filter(|it| !it.is_zero());
                    new.min_notional = Amount::parse(&min_notional).unwrap_or(new.min_notional);
                }
                FilterValues::Other => {}
            }
        }
        // A minimum quantity is met through the notional that it has.
        new.min_notional =
            new.min_notional.max(protocol::notional(new.reference_price, min_quantity));
        if let Some(max) = max_notional {
            // Half of what the reference price allows, because the price can rise.
            let units = max.0.saturating_mul(protocol::SCALE.into())
                / i128::from(new.reference_price.0)
                / 2;
            new.max_quantity =
                new.max_quantity.min(Quantity(u64::try_from(units).unwrap_or(u64::MAX)));
        }
        if new.is_usable() {
            *known = new;
        }
    }
}

/// Method and parameters of an intent; `new_number` is that of its new order.
pub(super) fn request(
    state: &BotState,
    prefix: &str,
    intent: &Intent,
    new_number: Option<u64>,
    now_ms: u64,
) -> Option<(&'static str, String)> {
    let new_id = format!("{prefix}{}", new_number.unwrap_or_default());
    let symbol = |number: &u64| {
        let instrument = state.orders.get(number)?.order.instrument;
        symbol_parameter(state, instrument)
    };
    let (method, mut parameters) = match intent {
        Intent::Place(new) => {
            ("order.place", symbol_parameter(state, new.instrument)? + &order(new, &new_id))
        }
        Intent::Cancel { number } => {
            let id = format!(",\"origClientOrderId\":\"{prefix}{number}\"");
            ("order.cancel", symbol(number)? + &id)
        }
        Intent::Replace { number, new } => {
            let cancel = format!(
                ",\"cancelReplaceMode\":\"STOP_ON_FAILURE\",\
                 \"cancelOrigClientOrderId\":\"{prefix}{number}\""
            );
            ("order.cancelReplace", symbol(number)? + &cancel + &order(new, &new_id))
        }
        Intent::Amend { number, quantity } => {
            let amend = format!(
                ",\"origClientOrderId\":\"{prefix}{number}\",\
                 \"newClientOrderId\":\"{prefix}{number}\",\"newQty\":\"{quantity}\""
            );
            ("order.amend.keepPriority", symbol(number)? + &amend)
        }
    };
    // Writing to a String does not fail.
    let _ = write!(parameters, ",\"timestamp\":{now_ms}}}");
    Some((method, parameters))
}

fn symbol_parameter(state: &BotState, instrument: usize) -> Option<String> {
    let symbol = state.symbols.get(instrument)?;
    Some(format!("{{\"symbol\":{}", symbol_json(&symbol.symbol)))
}

fn order(new: &NewOrder, client_order_id: &str) -> String {
    let NewOrder { side, kind, time_in_force, price, quantity, .. } = new;
    let price = match kind {
        OrderKind::Market => String::new(),
        _ => format!(",\"price\":\"{price}\""),
    };
    let time_in_force = match (kind, time_in_force) {
        (
            OrderKind::Limit,
            time_in_force @ (TimeInForce::Gtc | TimeInForce::Ioc | TimeInForce::Fok),
        ) => {
            format!(",\"timeInForce\":\"{time_in_force}\"")
        }
        _ => String::new(),
    };
    format!(
        ",\"side\":\"{side}\",\"type\":\"{kind}\"{time_in_force}{price},\"quantity\":\"{quantity}\",\
         \"newClientOrderId\":\"{client_order_id}\",\"newOrderRespType\":\"RESULT\""
    )
}
