//! The payloads of user data, field by field. Each function writes the object inside its event.

use accounts::{Accounts, AlgoOrder, FuturesAccount, Order};
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::Contract;
use protocol::event::OrderFilled;
use protocol::futures::{AlgoStatus, ContractTerms, MarginType, PositionChanged, WorkingType};
use protocol::{AccountId, Amount, AssetId, CloseReason, OrderId, OrderStatus, Stamp};

use crate::order_json::symbol;
use crate::{names, rejection};

/// A change of an order.
pub(super) struct OrderUpdate<'a> {
    pub(super) order: &'a Order,
    pub(super) contract: &'a Contract,
    pub(super) execution: &'a str,
    /// With the profit that it has realised.
    pub(super) fill: Option<(&'a OrderFilled, Amount)>,
    pub(super) modify_id: Option<u64>,
    pub(super) is_delisted: bool,
    pub(super) time: Stamp,
}

/// A change of a wallet, and of the position that caused it.
pub(super) struct AccountUpdate<'a> {
    pub(super) account: AccountId,
    pub(super) wallet: AssetId,
    pub(super) reason: &'static str,
    /// The change of the wallet other than by profit and commission.
    pub(super) change: Amount,
    pub(super) position: Option<&'a PositionChanged>,
}

pub(super) fn order(json: &mut Json, update: &OrderUpdate<'_>, accounts: &Accounts) {
    let &OrderUpdate { order, contract, execution, fill, modify_id, is_delisted, time } = update;
    let options = order.contract_options();
    let terms = order.contract.unwrap_or(ContractTerms::PLAIN);
    let algo = accounts.algo_of(order).map(|it| &it.request);
    let kind = if order.is_liquidation() { "LIQUIDATION" } else { names::order_type(order.kind) };
    let open = accounts.open_notionals(order.account, order.instrument, terms.position_side);
    let (fill, realised) = fill.unzip();
    json.text_field("s", contract.symbol());
    json.text_field("c", order.client_order_id.as_str());
    json.text_field("S", order.side.as_str());
    json.text_field("o", kind);
    json.text_field("f", names::time_in_force(order.kind, order.time_in_force, options));
    json.decimal_field("q", order.quantity);
    json.decimal_field("p", order.price);
    json.decimal_field("ap", names::average_price(order));
    json.decimal_field("sp", Amount::ZERO);
    json.text_field("x", execution);
    json.text_field("X", order.status.as_str());
    json.number_field("i", order.id.0);
    json.decimal_field("l", fill.map(|it| it.quantity).unwrap_or_default());
    json.decimal_field("z", order.executed);
    json.decimal_field("L", fill.map(|it| it.price).unwrap_or_default());
    json.decimal_field("n", fill.map_or(Amount::ZERO, |it| it.commission));
    json.text_field("N", contract.margin_asset());
    json.time_field("T", time);
    json.number_field("t", fill.map_or(0, |it| it.trade.0));
    json.decimal_field("b", open.bids);
    json.decimal_field("a", open.asks);
    json.flag_field("m", fill.is_some_and(|it| it.is_maker));
    json.flag_field("R", terms.is_reduce_only);
    json.text_field("wt", algo.map_or(WorkingType::LastPrice, |it| it.working_type).as_str());
    json.text_field("ot", kind);
    json.text_field("ps", terms.position_side.as_str());
    json.flag_field("cp", algo.is_some_and(|it| it.closes_position));
    json.decimal_field("rp", realised.unwrap_or(Amount::ZERO));
    json.flag_field("pP", algo.is_some_and(|it| it.protects_price));
    json.number_field("si", 0);
    json.number_field("ss", 0);
    json.text_field("V", if order.is_liquidation() { "NONE" } else { order.stp_mode.as_str() });
    json.text_field("pm", options.price_match.as_str());
    json.number_field("gtd", names::good_till_date(options));
    json.text_field(
        "er",
        if is_delisted && order.close_reason.is_some() { "7" } else { expiry_reason(order) },
    );
    modify_id.into_iter().for_each(|id| json.text_field("M", &id.to_string()));
}

pub(super) fn trade_lite(json: &mut Json, contract: &Contract, order: &Order, fill: &OrderFilled) {
    json.text_field("s", contract.symbol());
    json.decimal_field("q", order.quantity);
    json.decimal_field("p", order.price);
    json.flag_field("m", fill.is_maker);
    json.text_field("c", order.client_order_id.as_str());
    json.text_field("S", order.side.as_str());
    json.decimal_field("L", fill.price);
    json.decimal_field("l", fill.quantity);
    json.number_field("t", fill.trade.0);
    json.number_field("i", order.id.0);
}

/// Returns Binance's number for the reason why an order has expired; 0 if it has not.
fn expiry_reason(order: &Order) -> &'static str {
    match order.close_reason.filter(|_| order.status != OrderStatus::Canceled) {
        Some(CloseReason::SelfTrade) => "1",
        Some(CloseReason::ImmediateOrCancel) => "2",
        Some(CloseReason::ReduceOnly) => "4",
        Some(CloseReason::Liquidation) => "5",
        Some(CloseReason::NoLiquidity | CloseReason::PriceRange) => "9",
        _ => "0",
    }
}

pub(super) fn account(json: &mut Json, update: &AccountUpdate<'_>, views: &Views) {
    let Views { accounts, market, .. } = views;
    let wallets = accounts.account(update.account).map(|it| &it.futures.wallets);
    let wallet = wallets.and_then(|it| it.get(&update.wallet)).copied().unwrap_or_default();
    let contract = market.contracts().find(|it| it.1.wallet == update.wallet);
    json.text_field("m", update.reason);
    if let Some(changed) = update.position.filter(|_| update.reason == FUNDING_FEE) {
        json.text_field("S", symbol(market, changed.instrument));
    }
    json.array_field("B", |json| {
        json.object(|json| {
            json.text_field("a", contract.map_or("", |it| it.1.margin_asset()));
            json.decimal_field("wb", wallet.cross + wallet.isolated);
            json.decimal_field("cw", wallet.cross);
            json.decimal_field("bc", update.change);
        });
    });
    json.array_field("P", |json| {
        let Some(changed) = update.position else { return };
        let Some((_, contract)) = market.contract(changed.instrument) else { return };
        let settings = accounts.settings(changed.account, changed.instrument);
        let margin_type = settings.map_or(MarginType::Cross, |it| it.margin_type);
        // Funding does not change a cross position.
        if margin_type == MarginType::Isolated || update.reason != FUNDING_FEE {
            json.object(|json| position(json, changed, contract, margin_type));
        }
    });
}

pub(super) const FUNDING_FEE: &str = "FUNDING_FEE";

fn position(
    json: &mut Json,
    changed: &PositionChanged,
    contract: &Contract,
    margin_type: MarginType,
) {
    let position = &changed.position;
    json.text_field("s", contract.symbol());
    json.decimal_field("pa", position.quantity);
    json.decimal_field("ep", position.entry_price());
    json.decimal_field("bep", position.break_even_price());
    json.decimal_field("cr", position.realised_total);
    json.decimal_field("up", position.unrealised(contract.mark));
    json.text_field("mt", names::margin_type(margin_type));
    json.decimal_field("iw", position.wallet);
    json.text_field("ps", changed.position_side.as_str());
}

/// `order` is the order that it has placed.
pub(super) fn algo(
    json: &mut Json,
    contract: &Contract,
    futures: &FuturesAccount,
    (algo, is_triggering): (&AlgoOrder, bool),
    order: Option<&Order>,
) {
    let (request, options) = (&algo.request, futures.algo_options(algo.id));
    json.text_field("caid", request.client_algo_id.as_str());
    json.number_field("aid", algo.id.0);
    json.text_field("at", "CONDITIONAL");
    json.text_field("o", request.kind.as_str());
    json.text_field("s", contract.symbol());
    json.text_field("S", request.side.as_str());
    json.text_field("ps", request.position_side.as_str());
    json.text_field(
        "f",
        names::time_in_force(request.order_kind(), request.time_in_force, options),
    );
    json.decimal_field("q", request.quantity);
    json.text_field("X", if is_triggering { "TRIGGERING" } else { algo.status.as_str() });
    match algo.order == OrderId::NONE || is_triggering {
        true => json.text_field("ai", ""),
        false => json.text_field("ai", &algo.order.0.to_string()),
    }
    json.flag_field("ia", futures.is_activated(algo.id));
    if let Some(order) = order {
        json.decimal_field("ap", names::average_price(order));
        json.decimal_field("aq", order.executed);
        json.text_field("act", names::order_type(order.kind));
    }
    json.decimal_field("tp", request.trigger_price);
    json.decimal_field("p", request.price);
    json.text_field("V", request.stp_mode.as_str());
    json.text_field("wt", request.working_type.as_str());
    json.text_field("pm", options.price_match.as_str());
    json.flag_field("cp", request.closes_position);
    json.flag_field("pP", request.protects_price);
    json.flag_field("R", request.only_reduces());
    json.time_field("tt", algo.triggered);
    json.number_field("gtd", names::good_till_date(options));
    if algo.status == AlgoStatus::Rejected {
        let text = rejection::of_any_command(algo.reason).map(|it| it.1);
        json.text_field("rm", text.unwrap_or(algo.reason.as_str()));
    }
}
