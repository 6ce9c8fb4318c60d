//! Orders, fills and balances in Binance's JSON, for responses and user data events (rest-api.md "Conditional
//! fields in Order Responses", user-data-stream.md).

mod lists;

pub use binance_api::usual_order::ResponseKind;
pub use lists::ListStatus;
pub(crate) use lists::{amended_list, list_status, order_list};

use gateway_core::facts::{BalanceFacts, FillFacts};
use gateway_core::json::Json;
use protocol::command::ClientOrderId;
use protocol::command::OrderDetails;
use protocol::date::day_text;
use protocol::event::MatchPrevented;
use protocol::instrument::Symbol;
use protocol::short_sales::MarginCalled;
use protocol::{
    Amount, CloseReason, ExecutionId, OrderId, Quantity, RejectReason, ShortSale, Stamp, StpMode,
    notional,
};

use accounts::{Fill, Order};

/// The only `pegOffsetType`.
pub(crate) const PRICE_LEVEL: &str = "PRICE_LEVEL";

/// Why an order expired (user-data-stream.md, "Order Expiry Reason").
pub(crate) const fn expiry_reason(order: &Order) -> Option<&'static str> {
    let Some(reason) = order.close_reason else { return None };
    match reason {
        CloseReason::ImmediateOrCancel => Some("UNFILLED_IOC_QUANTITY_EXPIRED"),
        CloseReason::FillOrKill => Some("UNFILLED_FOK_ORDER_EXPIRED"),
        CloseReason::NoLiquidity => Some("INSUFFICIENT_LIQUIDITY"),
        CloseReason::InsufficientBalance | CloseReason::Refused => Some("REJECTED"),
        CloseReason::ListTriggered => Some("OCO_TRIGGER"),
        CloseReason::ListExpired => Some("OTO_PHASE_ONE_EXPIRED"),
        CloseReason::PriceRange => Some("EXECUTION_RULE_PRICE_RANGE_EXCEEDED"),
        CloseReason::Interrupted
        | CloseReason::Exchange
        | CloseReason::MarginCall
        | CloseReason::ReduceOnly
        | CloseReason::Recall => Some("EXCHANGE_CANCELED"),
        CloseReason::Amended => Some("EXHAUSTED"),
        CloseReason::Requested | CloseReason::SelfTrade | CloseReason::Disconnected => None,
        // Binance has no value for these, and its clients reject an unknown one.
        CloseReason::EndOfDay | CloseReason::EndOfAuction | CloseReason::GoodTillDate => None,
        // Only orders on contracts close for these reasons.
        CloseReason::Liquidation | CloseReason::Countdown | CloseReason::Deleveraging => None,
    }
}

/// Why an order was rejected (user-data-stream.md, "Order Reject Reason"). The document has no value for the
/// other reasons.
const fn reject_reason(order: &Order) -> &'static str {
    match (order.close_reason, order.refusal) {
        (Some(CloseReason::InsufficientBalance), _)
        | (
            _,
            Some(
                RejectReason::InsufficientBalance
                | RejectReason::InitialMargin
                | RejectReason::NotBorrowable,
            ),
        ) => "INSUFFICIENT_BALANCES",
        (_, Some(RejectReason::WouldTriggerImmediately)) => "STOP_PRICE_WOULD_TRIGGER_IMMEDIATELY",
        (_, Some(RejectReason::WouldMatchImmediately)) => "WOULD_MATCH_IMMEDIATELY",
        (_, Some(RejectReason::ListPrices)) => "OCO_BAD_PRICES",
        _ => "NONE",
    }
}

/// Writes the response to a new order. `fills` are the order's fills in this command.
pub(crate) fn new_order(
    json: &mut Json,
    symbol: &Symbol,
    order: &Order,
    kind: ResponseKind,
    fills: &[FillFacts],
) {
    json.inline_field("symbol", symbol);
    json.number_field("orderId", order.id.0);
    id_or_none(json, "orderListId", order.list.0);
    json.inline_field("clientOrderId", &order.client_order_id);
    json.time_field("transactTime", order.updated);
    if kind == ResponseKind::Ack {
        return;
    }
    common_fields(json, order);
    working_time(json, order);
    json.enum_field("selfTradePreventionMode", order.stp_mode);
    conditional(json, order);
    if kind == ResponseKind::Full {
        json.array_field("fills", |json| {
            for FillFacts { fill, commission_asset } in fills {
                json.object(|json| {
                    json.decimal_field("price", fill.price);
                    json.decimal_field("qty", fill.quantity);
                    json.decimal_field("commission", fill.commission);
                    json.inline_field("commissionAsset", commission_asset);
                    json.number_field("tradeId", fill.trade.0);
                });
            }
        });
    }
}

/// Writes the fields that every order response has: price, quantities, status, type and side.
fn common_fields(json: &mut Json, order: &Order) {
    json.decimal_field("price", order.price);
    if !order.has_no_quantity() {
        json.decimal_field("origQty", order.shown_quantity());
    }
    json.decimal_field("executedQty", order.executed);
    json.decimal_field("origQuoteOrderQty", order.quote_quantity);
    json.decimal_field("cummulativeQuoteQty", order.executed_quote);
    json.enum_field("status", order.status);
    json.enum_field("timeInForce", order.time_in_force.for_binance());
    json.enum_field("type", order.kind);
    json.enum_field("side", order.side);
}

fn working_time(json: &mut Json, order: &Order) {
    since(json, "workingTime", order.working);
}

/// Writes a time, or -1 if it has not happened yet.
#[inline(always)]
fn since(json: &mut Json, name: &str, stamp: Option<Stamp>) {
    match stamp {
        Some(stamp) => json.time_field(name, stamp),
        None => json.number_field(name, -1i64),
    }
}

/// Writes the fields that are present only when they apply.
fn conditional(json: &mut Json, order: &Order) {
    if order.kind.is_contingent() {
        json.decimal_field("stopPrice", order.stop_price);
    }
    if !order.terms.iceberg.is_zero() {
        json.decimal_field("icebergQty", order.terms.iceberg);
    }
    labels_and_ends(json, order);
}

fn labels_and_ends(json: &mut Json, order: &Order) {
    if order.is_trailing() {
        json.number_field("trailingDelta", order.terms.trailing_delta);
        since(json, "trailingTime", order.trailing);
    }
    if order.is_pegged() {
        peg(json, order, ["pegPriceType", "pegOffsetType", "pegOffsetValue", "peggedPrice"]);
    }
    if order.strategy_id != 0 {
        json.number_field("strategyId", order.strategy_id);
    }
    if order.strategy_type != 0 {
        json.number_field("strategyType", order.strategy_type);
    }
    // Also for open orders: the remaining quantity is what was neither executed nor prevented (stp_faq.md).
    if !order.prevented.is_zero() {
        if let Some(prevention) = &order.prevention {
            json.number_field("preventedMatchId", prevention.prevented_match.0);
        }
        json.decimal_field("preventedQuantity", order.prevented);
    }
    if let Some(reason) = expiry_reason(order) {
        json.text_field("expiryReason", reason);
    }
    stock_fields(json, order);
}

/// Writes the fields that Binance does not have. Its clients ignore an unknown field, but reject an unknown value of
/// `timeInForce`.
#[inline(always)]
fn stock_fields(json: &mut Json, order: &Order) {
    if order.time_in_force.needs_trading_days() {
        json.enum_field("validity", order.time_in_force);
    }
    if let Some(details) = &order.details {
        detail_fields(json, details);
    }
}

fn detail_fields(json: &mut Json, details: &OrderDetails) {
    if details.expire_date != 0 {
        json.text_field("expireDate", &day_text(details.expire_date.into()));
    }
    if details.short_sale != ShortSale::None {
        json.text_field("shortSale", details.short_sale.as_str());
    }
    if !details.customer_account.is_empty() {
        json.text_field("customerAccount", details.customer_account.as_str());
    }
}

/// Writes a peg under the given field names: the offset if there is one, and the price once it is known.
fn peg(json: &mut Json, order: &Order, [kind, offset, level, price]: [&str; 4]) {
    json.text_field(kind, order.terms.peg.as_str());
    if order.terms.peg_level > 0 {
        json.text_field(offset, PRICE_LEVEL);
        json.number_field(level, order.terms.peg_level);
    }
    if !order.pegged_price.is_zero() {
        json.decimal_field(price, order.pegged_price);
    }
}

/// Writes the response to a cancel. `client_order_id` is that of the cancel.
pub(crate) fn canceled(
    json: &mut Json,
    symbol: &Symbol,
    order: &Order,
    client_order_id: &ClientOrderId,
) {
    json.inline_field("symbol", symbol);
    json.inline_field("origClientOrderId", &order.client_order_id);
    json.number_field("orderId", order.id.0);
    id_or_none(json, "orderListId", order.list.0);
    json.inline_field("clientOrderId", client_order_id);
    json.time_field("transactTime", order.updated);
    common_fields(json, order);
    json.enum_field("selfTradePreventionMode", order.stp_mode);
    conditional(json, order);
}

/// An order as queries show it.
pub(crate) fn order(json: &mut Json, symbol: &str, order: &Order) {
    json.text_field("symbol", symbol);
    json.number_field("orderId", order.id.0);
    id_or_none(json, "orderListId", order.list.0);
    json.inline_field("clientOrderId", &order.client_order_id);
    common_fields(json, order);
    json.decimal_field("stopPrice", order.stop_price);
    json.decimal_field("icebergQty", order.terms.iceberg);
    json.time_field("time", order.created);
    json.time_field("updateTime", order.updated);
    // It means "has been on the book", so it stays true after the order is filled or canceled.
    json.flag_field("isWorking", order.working.is_some());
    working_time(json, order);
    json.enum_field("selfTradePreventionMode", order.stp_mode);
    labels_and_ends(json, order);
}

/// Writes the response to an amend.
pub(crate) fn amended(
    json: &mut Json,
    symbol: &str,
    order: &Order,
    execution: ExecutionId,
    original_client_order_id: &ClientOrderId,
) {
    json.time_field("transactTime", order.updated);
    json.number_field("executionId", execution.0);
    json.object_field("amendedOrder", |json| {
        json.text_field("symbol", symbol);
        json.number_field("orderId", order.id.0);
        id_or_none(json, "orderListId", order.list.0);
        json.inline_field("origClientOrderId", original_client_order_id);
        json.inline_field("clientOrderId", &order.client_order_id);
        json.decimal_field("price", order.price);
        json.decimal_field("qty", order.quantity);
        json.decimal_field("executedQty", order.executed);
        json.decimal_field("preventedQty", order.prevented);
        json.decimal_field("quoteOrderQty", order.quote_quantity);
        json.decimal_field("cumulativeQuoteQty", order.executed_quote);
        json.enum_field("status", order.status);
        json.enum_field("timeInForce", order.time_in_force.for_binance());
        json.enum_field("type", order.kind);
        json.enum_field("side", order.side);
        if let Some(stamp) = order.working {
            json.time_field("workingTime", stamp);
        }
        json.enum_field("selfTradePreventionMode", order.stp_mode);
        conditional(json, order);
    });
}

/// Writes one item of `myTrades`. `asset` is the commission asset.
pub(crate) fn fill(json: &mut Json, symbol: &str, fill: &Fill, asset: &str) {
    json.text_field("symbol", symbol);
    json.number_field("id", fill.trade.0);
    json.number_field("orderId", fill.order.0);
    id_or_none(json, "orderListId", fill.list.0);
    json.decimal_field("price", fill.price);
    json.decimal_field("qty", fill.quantity);
    json.decimal_field("quoteQty", fill.quote);
    json.decimal_field("commission", fill.commission);
    json.text_field("commissionAsset", asset);
    json.time_field("time", fill.stamp);
    json.flag_field("isBuyer", fill.side == protocol::Side::Buy);
    json.flag_field("isMaker", fill.is_maker);
    json.flag_field("isBestMatch", true);
}

/// A change of an order, as reported to its owner.
#[derive(Debug, Clone, Copy)]
pub struct Execution<'a> {
    pub order: &'a Order,
    pub execution: ExecutionId,
    /// `x`: NEW, CANCELED, REPLACED, REJECTED, TRADE, EXPIRED, TRADE_PREVENTION.
    pub kind: &'static str,
    /// `c`: the client order id of the request that caused the change.
    pub client_order_id: &'a ClientOrderId,
    /// `C`: the order's own client order id, if `c` is a different one.
    pub original_client_order_id: &'a ClientOrderId,
    pub fill: Option<&'a FillFacts>,
    pub prevention: Option<&'a MatchPrevented>,
    pub stamp: Stamp,
}

impl Execution<'_> {
    /// Whether this reports a match as the taker, which is not on the book yet (market_orders_faq.md).
    fn is_taker(&self) -> bool {
        let id = self.order.id;
        self.fill.is_some_and(|it| !it.fill.is_maker)
            || self.prevention.is_some_and(|prevention| prevention.taker_order == id)
    }

    /// Whether the order is on the book after this change.
    pub fn is_on_book(&self) -> bool {
        self.order.is_working() && !self.is_taker()
    }

    /// `r`.
    #[inline(always)]
    pub(crate) fn reject_reason(&self) -> &'static str {
        if self.kind == "REJECTED" { reject_reason(self.order) } else { "NONE" }
    }
}

/// `executionReport`.
#[inline(never)]
pub(crate) fn execution(json: &mut Json, report: &Execution<'_>, symbol: &Symbol) {
    let Execution { order, stamp, .. } = *report;
    let fill = report.fill.map(|it| &it.fill);
    json.word_field("e", "executionReport");
    json.time_field("E", stamp);
    json.inline_field("s", symbol);
    json.inline_field("c", report.client_order_id);
    json.enum_field("S", order.side);
    json.enum_field("o", order.kind);
    json.enum_field("f", order.time_in_force.for_binance());
    json.decimal_field("q", order.shown_quantity());
    json.decimal_field("p", order.price);
    json.decimal_field("P", order.stop_price);
    json.decimal_field("F", order.terms.iceberg);
    id_or_none(json, "g", order.list.0);
    json.inline_field("C", report.original_client_order_id);
    json.word_field("x", report.kind);
    json.enum_field("X", order.status);
    match report.reject_reason() {
        // A constant is copied without a call.
        "NONE" => json.word_field("r", "NONE"),
        reason => json.word_field("r", reason),
    }
    id_or_none(json, "i", order.id.0);
    json.decimal_field("l", fill.map_or(Quantity::ZERO, |fill| fill.quantity));
    json.decimal_field("z", order.executed);
    json.decimal_field("L", fill.map_or(protocol::Price::ZERO, |fill| fill.price));
    match report.fill {
        Some(FillFacts { fill, commission_asset }) => {
            json.decimal_field("n", fill.commission);
            json.inline_field("N", commission_asset);
        }
        None => {
            json.word_field("n", "0");
            json.null_field("N");
        }
    }
    json.time_field("T", stamp);
    match fill {
        Some(fill) => json.number_field("t", fill.trade.0),
        None => json.number_field("t", -1i64),
    }
    if let Some(prevention) = report.prevention {
        json.number_field("v", prevention.prevented_match.0);
    }
    id_or_none(json, "I", report.execution.0);
    json.flag_field("w", report.is_on_book());
    json.flag_field("m", fill.is_some_and(|fill| fill.is_maker));
    json.flag_field("M", fill.is_some());
    json.time_field("O", order.created);
    json.decimal_field("Z", order.executed_quote);
    let last_quote = fill.map_or(Amount::ZERO, |fill| notional(fill.price, fill.quantity));
    json.decimal_field("Y", last_quote);
    json.decimal_field("Q", order.quote_quantity);
    if let Some(working) = order.working {
        json.time_field("W", working);
    }
    json.enum_field("V", order.stp_mode);
    if order.is_trailing() {
        json.number_field("d", order.terms.trailing_delta);
        since(json, "D", order.trailing);
    }
    if order.is_pegged() {
        peg(json, order, ["gP", "gOT", "gOV", "gp"]);
    }
    if order.strategy_id != 0 {
        json.number_field("j", order.strategy_id);
    }
    if order.strategy_type != 0 {
        json.number_field("J", order.strategy_type);
    }
    if let Some(prevention) = report.prevention {
        prevented_fields(json, order, prevention, symbol);
    }
    if let Some(reason) = expiry_reason(order) {
        json.text_field("eR", reason);
    }
    stock_fields(json, order);
}

/// The id 0 is shown as -1. An order outside a list has no list id, and one that was never accepted has no ids.
#[inline(always)]
fn id_or_none(json: &mut Json, name: &'static str, id: u64) {
    match id {
        0 => json.number_field(name, -1i64),
        id => json.number_field(name, id),
    }
}

/// Returns the quantity that the order lost in a prevented match, and the other order.
pub fn prevented_part(prevention: &MatchPrevented, order: &Order) -> (Quantity, OrderId) {
    match prevention.maker_order == order.id {
        true => (prevention.maker_prevented, prevention.taker_order),
        false => (prevention.taker_prevented, prevention.maker_order),
    }
}

fn prevented_fields(json: &mut Json, order: &Order, prevention: &MatchPrevented, symbol: &Symbol) {
    let (last, counter) = prevented_part(prevention, order);
    json.decimal_field("A", order.prevented);
    json.decimal_field("B", last);
    json.number_field("u", group_of(prevention));
    json.number_field("U", counter.0);
    json.inline_field("Cs", symbol);
    json.decimal_field("pl", last);
    json.decimal_field("pL", prevention.price);
    json.decimal_field("pY", notional(prevention.price, last));
    if let Some(mode) = effective_mode(prevention, order) {
        json.text_field("eV", mode.as_str());
    }
}

/// Returns the mode of a prevented match, if it differs from the order's own mode.
pub fn effective_mode(prevention: &MatchPrevented, order: &Order) -> Option<StpMode> {
    (prevention.mode != order.stp_mode).then_some(prevention.mode)
}

/// Returns the trade group of a prevented match; -1 if the account is in none (stp_faq.md).
pub(crate) const fn group_of(prevention: &MatchPrevented) -> i64 {
    match prevention.trade_group {
        0 => -1,
        group => group as i64,
    }
}

/// `outboundAccountPosition` over some of an account's assets.
#[inline(never)]
pub(crate) fn account_position(
    json: &mut Json,
    stamp: Stamp,
    updated: Stamp,
    balances: impl Iterator<Item = BalanceFacts>,
) {
    json.word_field("e", "outboundAccountPosition");
    json.time_field("E", stamp);
    json.time_field("u", updated);
    json.array_field("B", |json| {
        balances.for_each(|BalanceFacts { asset, balance, borrowed }| {
            json.object(|json| {
                json.inline_field("a", &asset);
                json.decimal_field("f", balance.free);
                json.decimal_field("l", balance.locked);
                if let Some(borrowed) = borrowed {
                    json.decimal_field("borrowed", borrowed);
                }
            });
        });
    });
}

/// `balanceUpdate` of a deposit, a withdrawal or a fee; `delta` is signed.
pub(crate) fn balance_update(json: &mut Json, asset: &str, delta: Amount, stamp: Stamp) {
    json.text_field("e", "balanceUpdate");
    json.time_field("E", stamp);
    json.text_field("a", asset);
    json.decimal_field("d", delta);
    json.time_field("T", stamp);
}

/// `marginCall`, which is ours. `asset` is the name of the call's currency.
pub(crate) fn margin_call(json: &mut Json, asset: &str, call: &MarginCalled, stamp: Stamp) {
    json.text_field("e", "marginCall");
    json.time_field("E", stamp);
    json.text_field("a", asset);
    json.flag_field("isMet", call.equity >= call.required);
    json.decimal_field("equity", call.equity);
    json.decimal_field("maintenanceMargin", call.required);
}

/// `eventStreamTerminated`.
pub(crate) fn stream_terminated(json: &mut Json, stamp: Stamp) {
    json.text_field("e", "eventStreamTerminated");
    json.time_field("E", stamp);
}
