//! Paged queries of an account's history: orders, order lists and trades.

use std::borrow::Cow;
use std::collections::BTreeSet;

use accounts::{Absence, Fill, Order, OrderList};
use accounts::{Owner, Page};
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use protocol::command::AccountName;
use protocol::instrument::{AssetName, Symbol};
use protocol::rules::DISCOUNT_ASSET;
use protocol::{AssetId, MILLISECOND_NS, OrderId, OrderListId, SECOND_NS, Stamp, TradeId};

use super::identifiers::{client_order_id, instrument, order_id, order_list_id};
use super::queries::{LIMIT_DEFAULT, LIMIT_MAX};
use crate::executions;
use binance_api::endpoint::Call;
use binance_api::history_query::{HistoryResponse, merge, point_after, range_too_old};
use binance_api::market_data;
use binance_api::not_found::{id_not_found, not_found};
use binance_api::params::Params;

type HistoryResult = Result<HistoryResponse, ApiError>;

/// The longest time between `startTime` and `endTime`.
const SPAN_MAX_NS: u64 = 24 * 3_600 * SECOND_NS;

/// Returns the page that starts at an id or covers a time span, both ends included. With an id or a start
/// time it has the oldest items, otherwise the newest.
fn page(params: &Params<'_>, limit: usize, from: Option<u64>) -> Result<Page, ApiError> {
    let start = market_data::from(params, "startTime")?;
    let end = market_data::from(params, "endTime")?;
    if let (Some(start), Some(end)) = (start, end) {
        if start > end {
            let text = "Start time is greater than end time.";
            return Err(ApiError::new(-1127, text));
        }
        if end.0 - start.0 > SPAN_MAX_NS {
            let text = "More than 24 hours between startTime and endTime.";
            return Err(ApiError::new(-1127, text));
        }
    }
    Ok(Page {
        from: from.unwrap_or(0),
        start: start.unwrap_or(Stamp(0)),
        // The end includes its entire millisecond.
        end: end.map_or(Stamp::NEVER, |end| Stamp(end.0.saturating_add(MILLISECOND_NS - 1))),
        is_from_start: from.is_some() || start.is_some(),
        limit,
    })
}

fn has_span(params: &Params<'_>) -> bool {
    params.has("startTime") || params.has("endTime")
}

fn owner(views: &Views, call: &Call<'_>) -> Result<Owner, ApiError> {
    let account = call.account()?;
    let instrument = instrument(&views.market, call.params)?;
    let name = views.accounts.account(account).ok_or_else(ApiError::key)?.name;
    Ok(Owner { account, name, instrument: instrument.id, symbol: instrument.definition.symbol })
}

/// `GET /api/v3/order`. A lookup by client order id works only while the order is in the views.
pub(super) fn order(views: &Views, call: &Call<'_>) -> HistoryResult {
    let owner = owner(views, call)?;
    let id = order_id(call.params, "orderId")?;
    let name = client_order_id(call.params, "origClientOrderId")?;
    let accounts = &views.accounts;
    let found = match (id, &name) {
        (Some(id), _) => accounts.find(owner.account, owner.instrument, id),
        (None, Some(name)) => accounts.find_named(owner.account, owner.instrument, name),
        (None, None) => return Err(ApiError::either("orderId", "origClientOrderId")),
    };
    let unit = call.unit;
    let respond = move |found: &Order| {
        if name.is_some_and(|name| name != found.client_order_id) {
            let text = "Client order ID is not correct for this order ID.";
            return Err(ApiError::new(-2039, text));
        }
        Ok(Json::of(unit, |json| executions::order(json, owner.symbol.as_str(), found)))
    };
    if let Some(found) = found {
        return Ok(HistoryResponse::Complete(respond(&found)?));
    }
    let id = id.ok_or_else(|| not_found(views, call))?;
    let absence = accounts.absence(owner.account, owner.instrument, id);
    let missing = id_not_found(views, call, absence, true);
    if absence == Absence::NeverPlaced || !call.shared.has_history() {
        return Err(missing);
    }
    let account = accounts.account(owner.account).ok_or_else(ApiError::key)?;
    let evicted = account.gone(owner.instrument).closed;
    let page = Page { from: id.0, is_from_start: true, ..Page::newest(1) };
    let moment = point_after(views, evicted);
    Ok(HistoryResponse::Older(Box::new(move |store| {
        store.wait_for(moment)?;
        let found = store.orders(&owner, &page)?;
        respond(
            found
                .first()
                .filter(|order| order.id == id && order.created <= evicted)
                .ok_or(missing)?,
        )
    })))
}

/// `GET /api/v3/allOrders`
pub(super) fn all_orders(views: &Views, call: &Call<'_>) -> HistoryResult {
    let owner = owner(views, call)?;
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let from = order_id(call.params, "orderId")?;
    let page = page(call.params, limit, from.map(|it| it.0))?;
    let accounts = &views.accounts;
    let account = accounts.account(owner.account).ok_or_else(ApiError::key)?;
    let kept = accounts.orders_in(owner.account, owner.instrument, &page);

    let evicted = account.gone(owner.instrument);
    let is_younger = |order: &Order| order.created > evicted.placed;
    let is_after_evicted = |from: OrderId| {
        account.on(owner.instrument).is_some_and(|activity| activity.has_orders_from(from))
    };
    let is_complete = evicted.placed == Stamp(0)
        || page.start > evicted.placed
        || from.is_some_and(is_after_evicted)
        || !page.is_from_start
            && kept.len() == page.limit
            && kept.first().is_some_and(|order| is_younger(order));
    let (unit, symbol) = (call.unit, owner.symbol);
    let write = move |json: &mut Json, order: &Order| {
        executions::order(json, symbol.as_str(), order);
    };
    if is_complete || !call.shared.has_history() {
        let orders = kept.iter().map(Cow::as_ref);
        return Ok(HistoryResponse::Complete(Json::objects(unit, orders, write)));
    }
    let kept: Vec<Order> = kept.into_iter().map(Cow::into_owned).collect();
    let moment = point_after(views, evicted.closed);
    Ok(HistoryResponse::Older(Box::new(move |store| {
        store.wait_for(moment)?;
        let older = store.orders(&owner, &page.up_to(evicted.placed))?;
        Ok(Json::objects(unit, &merge(&page, older, kept, |order| order.id), write))
    })))
}

/// `GET /api/v3/allOrderList`: by the time of a list's latest change.
pub(super) fn all_order_lists(views: &Views, call: &Call<'_>) -> HistoryResult {
    let account = views.accounts.account(call.account()?).ok_or_else(ApiError::key)?;
    let limit = call.params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let (sent, has_span) = (order_list_id(call.params, "fromId")?, has_span(call.params));
    // REST rejects an id together with a time span; the WebSocket API ignores the id.
    let from = sent.filter(|_| !has_span);
    let page = page(call.params, limit, from.map(|it| it.0))?;
    if sent.is_some() && has_span && !call.is_socket {
        return Err(ApiError::bad_combination());
    }
    let lists = account.lists.iter_from(OrderListId(page.from));
    let kept = page.cut(lists.filter(|list| page.holds(list.id.0, list.updated)));
    let symbol = |it: &OrderList| {
        let instrument = views.market.instrument(it.instrument);
        instrument.map_or(Symbol::EMPTY, |it| it.definition.symbol)
    };
    let kept: Vec<(OrderList, Symbol)> =
        kept.into_iter().map(|it| (it.clone(), symbol(it))).collect();

    let (last_evicted, evicted) = account.lists.gone();
    let is_complete = last_evicted == OrderListId(0)
        || page.start > evicted
        || from.is_some_and(|from| from > last_evicted)
        || !page.is_from_start
            && kept.len() == page.limit
            && kept.first().is_some_and(|(list, _)| list.id > last_evicted);
    let unit = call.unit;
    let write = |json: &mut Json, (list, symbol): &(OrderList, Symbol)| {
        executions::order_list(json, symbol.as_str(), list);
    };
    if is_complete || !call.shared.has_history() {
        return Ok(HistoryResponse::Complete(Json::objects(unit, &kept, write)));
    }
    // A list that has changed since it was stored may no longer be in the time span.
    let known: BTreeSet<OrderListId> = account.lists.iter().map(|it| it.id).collect();
    let of: (_, AccountName) = (account.id, account.name);
    let moment = point_after(views, evicted);
    Ok(HistoryResponse::Older(Box::new(move |store| {
        store.wait_for(moment)?;
        let mut older = store.order_lists(of, &page.up_to(evicted))?;
        older.retain(|(list, _)| !known.contains(&list.id));
        Ok(Json::objects(unit, &merge(&page, older, kept, |(list, _)| list.id), write))
    })))
}

/// `GET /api/v3/myTrades`
pub(super) fn my_trades(views: &Views, call: &Call<'_>) -> HistoryResult {
    let (params, owner) = (call.params, owner(views, call)?);
    let limit = params.limit(LIMIT_DEFAULT, LIMIT_MAX)?;
    let (order, from) = (order_id(params, "orderId")?, params.integer("fromId")?.map(TradeId));
    let page = page(params, limit, from.map(|it| it.0))?;
    if has_span(params) && (order.is_some() || from.is_some()) {
        return Err(ApiError::bad_combination());
    }
    let account = views.accounts.account(owner.account).ok_or_else(ApiError::key)?;
    let found = views.accounts.fills_in(owner.account, owner.instrument, order, &page);
    let kept = Vec::from_iter(found.fills.into_iter().map(|(fill, _)| fill));
    let unit = call.unit;
    let write = fill_writer(views, &owner);
    if found.is_complete || !call.shared.has_history() {
        // Without a range, a client asks only for the newest fills.
        let has_range = has_span(params) || order.is_some() || from.is_some();
        if has_range && !found.is_complete {
            return Err(range_too_old("fills"));
        }
        return Ok(HistoryResponse::Complete(Json::objects(unit, &kept, write)));
    }
    let evicted = account.gone(owner.instrument).filled;
    let order = order.map_or(0, |order| order.0);
    let moment = point_after(views, evicted);
    Ok(HistoryResponse::Older(Box::new(move |store| {
        store.wait_for(moment)?;
        let older = store.fills(&owner, order, &page.up_to(evicted))?;
        // Both sides of a trade may be the account's own: they stay in the order of their events.
        let mut fills = older;
        let known = fills.iter().map(|it| (it.trade, it.order)).collect::<BTreeSet<_>>();
        fills.extend(kept.into_iter().filter(|it| !known.contains(&(it.trade, it.order))));
        fills.sort_by_key(|fill| fill.trade);
        let fills = page.cut(fills.into_iter());
        Ok(Json::objects(unit, &fills, write))
    })))
}

/// Commissions are paid in the base asset, the quote asset or BNB.
fn fill_writer(views: &Views, owner: &Owner) -> impl Fn(&mut Json, &Fill) + Send + 'static {
    let market = &views.market;
    let bnb = market.assets().find(|(_, name)| name.as_str() == DISCOUNT_ASSET).map(|(id, _)| id);
    let pair = market.instrument(owner.instrument).map(|it| [it.base, it.quote]);
    let name = |id: AssetId| (id, market.asset(id).copied().unwrap_or(AssetName::EMPTY));
    let assets: Vec<(AssetId, AssetName)> =
        pair.into_iter().flatten().chain(bnb).map(name).collect();
    let symbol = owner.symbol;
    move |json, fill| {
        let asset = assets.iter().find(|(id, _)| *id == fill.commission_asset);
        let asset = asset.map_or("", |(_, name)| name.as_str());
        executions::fill(json, symbol.as_str(), fill, asset);
    }
}
