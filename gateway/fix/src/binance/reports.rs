//! The bodies of ExecutionReport (8) and ListStatus (N).

use accounts::{Accounts, Leg, Order, OrderList};
use binance_spot::reports::{Execution, ListStatus, effective_mode, expiry_code, prevented_part};
use fix::time::Precision::Microseconds;
use fix::{Fields, tag};
use fix_sessions::{ord_status, time_in_force};
use gateway_core::facts::FillFacts;
use protocol::event::MatchPrevented;
use protocol::instrument::Symbol;
use protocol::{OrderKind, Quantity, Side, Stamp};

use super::new_order::{peg_price, stp_mode};
use super::order_list::{instructions, other_of_pair};

// It takes the buffer itself, and its parts are inlined, so that the buffer's length stays in a register.
#[inline(never)]
pub(super) fn execution_report(out: &mut Vec<u8>, report: &Execution<'_>, symbol: &Symbol) {
    let fields = &mut Fields(out);
    let order = report.order;
    fields
        .number(tag::EXEC_ID, report.execution.0)
        .inline_text(tag::CL_ORD_ID, report.client_order_id)
        .inline_text(tag::ORIG_CL_ORD_ID, report.original_client_order_id)
        .number(tag::ORDER_ID, order.id.0)
        .inline_text(tag::SYMBOL, symbol);
    terms(fields, order);
    options(fields, order);
    fields
        .time(tag::TRANSACT_TIME, report.stamp, Microseconds)
        .time(tag::ORDER_CREATION_TIME, order.created, Microseconds)
        .char(tag::EXEC_TYPE, exec_type(report.kind))
        .flag(tag::WORKING_INDICATOR, report.is_on_book());
    state(fields, order);
    match report.fill {
        Some(fill) => trade(fields, fill),
        None => _ = fields.decimal(tag::LAST_QTY, Quantity::ZERO),
    }
    if let Some(prevention) = report.prevention {
        prevented_match(fields, order, prevention, symbol.as_str());
    }
}

/// Writes the fields that every order has.
fn terms(fields: &mut Fields<'_>, order: &Order) {
    fields.char(tag::ORD_TYPE, ord_type(order)).char(tag::SIDE, side(order));
    if !order.shown_quantity().is_zero() {
        fields.decimal(tag::ORDER_QTY, order.shown_quantity());
    }
    if !order.quote_quantity.is_zero() {
        fields.decimal(tag::CASH_ORDER_QTY, order.quote_quantity);
    }
    if !order.price.is_zero() {
        fields.decimal(tag::PRICE, order.price);
    }
    if order.kind == OrderKind::LimitMaker {
        fields.char(tag::EXEC_INST, b'6');
    }
    if let Some(code) = shown_time_in_force(order) {
        fields.char(tag::TIME_IN_FORCE, code);
    }
    fields.char(tag::SELF_TRADE_PREVENTION_MODE, stp_mode(order.stp_mode));
}

/// Writes the fields that only some orders have.
fn options(fields: &mut Fields<'_>, order: &Order) {
    if order.kind.is_contingent() {
        trigger(fields, order);
    }
    if let Some(price_type) = peg_price(order.terms.peg) {
        fields.char(tag::PEG_PRICE_TYPE, price_type).char(tag::PEG_MOVE_TYPE, b'1');
        if order.terms.peg_level > 0 {
            fields
                .char(tag::PEG_OFFSET_TYPE, b'3')
                .number(tag::PEG_OFFSET_VALUE, order.terms.peg_level);
        }
        if !order.pegged_price.is_zero() {
            fields.decimal(tag::PEGGED_PRICE, order.pegged_price);
        }
    }
    if !order.terms.iceberg.is_zero() {
        fields.decimal(tag::MAX_FLOOR, order.terms.iceberg);
    }
    if order.is_of_list() {
        fields.number(tag::LIST_ID, order.list.0);
    }
    if order.strategy_type != 0 {
        fields.number(tag::TARGET_STRATEGY, order.strategy_type);
    }
    if order.strategy_id != 0 {
        fields.number(tag::STRATEGY_ID, order.strategy_id);
    }
}

fn trigger(fields: &mut Fields<'_>, order: &Order) {
    fields
        .char(tag::TRIGGER_TYPE, b'4')
        .char(tag::TRIGGER_ACTION, b'1')
        .char(tag::TRIGGER_PRICE_TYPE, b'2');
    if !order.stop_price.is_zero() {
        fields.decimal(tag::TRIGGER_PRICE, order.stop_price);
    }
    if let Some(direction) = trigger_direction(order) {
        fields.char(tag::TRIGGER_PRICE_DIRECTION, direction);
    }
    if order.is_trailing() {
        fields.number(tag::TRIGGER_TRAILING_DELTA_BIPS, order.terms.trailing_delta);
    }
    if let Some(since) = order.trailing {
        fields.time(tag::TRAILING_TIME, since, Microseconds);
    }
}

fn state(fields: &mut Fields<'_>, order: &Order) {
    fields
        .char(tag::ORD_STATUS, ord_status(order.status))
        .decimal(tag::CUM_QTY, order.executed)
        .decimal(tag::CUM_QUOTE_QTY, order.executed_quote);
    if let Some(quantity) = leaves_quantity(order) {
        fields.decimal(tag::LEAVES_QTY, quantity);
    }
    if let Some(since) = order.working {
        fields.time(tag::WORKING_TIME, since, Microseconds);
    }
    if let Some(code) = expiry_code(order) {
        fields.number(tag::EXPIRY_REASON, code);
    }
}

fn trade(fields: &mut Fields<'_>, FillFacts { fill, commission_asset }: &FillFacts) {
    fields
        .decimal(tag::LAST_QTY, fill.quantity)
        .decimal(tag::LAST_PX, fill.price)
        .number(tag::TRADE_ID, fill.trade.0)
        .flag(tag::AGGRESSOR_INDICATOR, !fill.is_maker);
    if !commission_asset.is_empty() {
        fields
            .char(tag::NO_MISC_FEES, b'1')
            .decimal(tag::MISC_FEE_AMT, fill.commission)
            .inline_text(tag::MISC_FEE_CURR, commission_asset)
            .char(tag::MISC_FEE_TYPE, b'4');
    }
}

fn prevented_match(
    fields: &mut Fields<'_>,
    order: &Order,
    prevention: &MatchPrevented,
    symbol: &str,
) {
    let (last, counter) = prevented_part(prevention, order);
    fields
        .number(tag::PREVENTED_MATCH_ID, prevention.prevented_match.0)
        .decimal(tag::PREVENTED_EXECUTION_PRICE, prevention.price)
        .decimal(tag::PREVENTED_EXECUTION_QTY, last)
        .text(tag::COUNTER_SYMBOL, symbol)
        .number(tag::COUNTER_ORDER_ID, counter.0)
        .decimal(tag::PREVENTED_QTY, order.prevented)
        .decimal(tag::LAST_PREVENTED_QTY, last);
    if let Some(mode) = effective_mode(prevention, order) {
        fields.char(tag::EFFECTIVE_SELF_TRADE_PREVENTION_MODE, stp_mode(mode));
    }
    if prevention.trade_group != 0 {
        fields.number(tag::TRADE_GROUP_ID, prevention.trade_group);
    }
}

pub(super) fn side(order: &Order) -> u8 {
    if order.side == Side::Buy { b'1' } else { b'2' }
}

pub(super) fn shown_time_in_force(order: &Order) -> Option<u8> {
    let has_it = order.kind.is_limit() && order.kind != OrderKind::LimitMaker;
    has_it.then(|| time_in_force(order.time_in_force.for_binance()))
}

pub(super) fn trigger_direction(order: &Order) -> Option<u8> {
    let is_stop_loss = matches!(order.kind, OrderKind::StopLoss | OrderKind::StopLossLimit);
    let is_up = is_stop_loss == (order.side == Side::Buy);
    (is_stop_loss || !order.stop_price.is_zero()).then_some(if is_up { b'U' } else { b'D' })
}

/// The rest of an open order by quote quantity is not known in the base asset.
pub(super) fn leaves_quantity(order: &Order) -> Option<Quantity> {
    if !order.is_open() {
        return Some(Quantity::ZERO);
    }
    let used = order.executed.0.saturating_add(order.prevented.0);
    let is_known = !order.quantity.is_zero() && order.quote_quantity.is_zero();
    is_known.then(|| Quantity(order.quantity.0.saturating_sub(used)))
}

pub(super) const fn ord_type(order: &Order) -> u8 {
    match order.kind {
        _ if order.is_pegged() => b'P',
        OrderKind::Market => b'1',
        OrderKind::Limit | OrderKind::LimitMaker => b'2',
        OrderKind::StopLoss | OrderKind::TakeProfit => b'3',
        OrderKind::StopLossLimit | OrderKind::TakeProfitLimit => b'4',
    }
}

/// FIX reports a prevented match as an expiry.
pub(super) fn exec_type(kind: &str) -> u8 {
    match kind {
        "NEW" => b'0',
        "CANCELED" => b'4',
        "REPLACED" => b'5',
        "REJECTED" => b'8',
        "TRADE" => b'F',
        _ => b'C',
    }
}

/// A change of an order list.
pub(super) struct ListReport<'a> {
    pub(super) list: &'a OrderList,
    pub(super) status: ListStatus,
    pub(super) stamp: Stamp,
    pub(super) symbol: &'a str,
    pub(super) accounts: &'a Accounts,
}

impl ListReport<'_> {
    pub(super) fn write(&self, fields: &mut Fields<'_>) {
        let (list, legs) = (self.list, self.legs());
        let (status_type, order_status) = match self.status {
            ListStatus::Started => (4, 3),
            ListStatus::Updated => (100, 3),
            ListStatus::Done => (5, 6),
        };
        fields
            .text(tag::SYMBOL, self.symbol)
            .number(tag::LIST_ID, list.id.0)
            .text(tag::CL_LIST_ID, list.client_order_id.as_bytes())
            .text(tag::ORIG_CL_LIST_ID, list.client_order_id.as_bytes())
            .char(tag::CONTINGENCY_TYPE, if list.kind.has_working_order() { b'2' } else { b'1' })
            .number(tag::LIST_STATUS_TYPE, status_type)
            .number(tag::LIST_ORDER_STATUS, order_status)
            .time(tag::TRANSACT_TIME, self.stamp, Microseconds)
            .number(tag::NO_ORDERS, legs.len());
        for (position, leg) in legs.iter().enumerate() {
            fields
                .text(tag::CL_ORD_ID, leg.client_order_id.as_bytes())
                .text(tag::SYMBOL, self.symbol)
                .number(tag::ORDER_ID, leg.order.0);
            let other = other_of_pair(list.kind, position)
                .and_then(|it| self.accounts.order(legs.get(it)?.order));
            let all = instructions(list.kind, position, other.map(|it| it.kind));
            if !all.is_empty() {
                fields.number(tag::NO_LIST_TRIGGERING_INSTRUCTIONS, all.len());
            }
            for it in all {
                fields
                    .char(tag::LIST_TRIGGER_TYPE, it.trigger)
                    .number(tag::LIST_TRIGGER_TRIGGER_INDEX, it.index)
                    .char(tag::LIST_TRIGGER_ACTION, it.action);
            }
        }
    }

    /// Returns the legs in the order of a NewOrderList. A pair is stored with its stop loss first, which is the
    /// order above if it buys.
    fn legs(&self) -> Vec<&Leg> {
        let mut legs: Vec<&Leg> = self.list.legs().collect();
        let is_buy =
            |leg: &Leg| self.accounts.order(leg.order).is_some_and(|it| it.side == Side::Buy);
        if let [.., stop, other] = legs.as_mut_slice()
            && self.list.kind.has_pair()
            && (is_buy(stop) || is_buy(other))
        {
            std::mem::swap(stop, other);
        }
        legs
    }
}
