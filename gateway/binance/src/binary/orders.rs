//! Order responses, execution reports and account positions, written directly in the layout of the schema.
//!
//! This costs about as much as a copy of the order, so it is never left to a writer thread.

use accounts::Order;
use gateway_core::facts::{BalanceFacts, FillFacts, OrderFacts};
use protocol::instrument::Symbol;
use protocol::{
    Amount, OrderKind, OrderListId, OrderStatus, PegPrice, Side, Stamp, StpMode, TimeInForce,
    notional,
};
use sbe::template::spot;
use sbe::{EXPONENT, Scale, SchemaId, Writer};

use super::NON_REPRESENTABLE;
use crate::executions::{self, Execution, OrderResult, ResponseKind};

/// The only values of `orderCapacity`, `workingFloor`, `matchType` and `pegOffsetType`.
const PRINCIPAL: u8 = 1;
const EXCHANGE: u8 = 1;
const AUTO_MATCH: u8 = 1;
const PRICE_LEVEL: u8 = 1;

/// Writes the result of a request that placed or canceled one order.
pub(crate) fn result(writer: &mut Writer<'_>, result: &OrderResult) {
    match result {
        OrderResult::Placed(OrderFacts { symbol, order }, kind, fills) => {
            placed(writer, order, *kind, fills);
            writer.text8(symbol.as_str()).text8(order.client_order_id.as_str());
        }
        OrderResult::Canceled(OrderFacts { symbol, order }, id) => {
            canceled(writer, order);
            writer.text8(symbol.as_str()).text8(order.client_order_id.as_str()).text8(id.as_str());
        }
    }
}

fn placed(writer: &mut Writer<'_>, order: &Order, kind: ResponseKind, fills: &[FillFacts]) {
    let template = match kind {
        ResponseKind::Ack => {
            return identity(writer.header(SchemaId::SPOT, spot::NEW_ORDER_ACK, 24), order);
        }
        ResponseKind::Result => spot::NEW_ORDER_RESULT,
        ResponseKind::Full => spot::NEW_ORDER_FULL,
    };
    let prices = Scale::fitting(order.executed_quote.0);
    order_state(writer.header(SchemaId::SPOT, template, 154), order, prices);
    writer.optional_i64(order.working.map(time));
    iceberg_and_labels(writer, order);
    // Only a response with prevented matches has a trade group, and that is translated from JSON.
    writer.optional_i64(None);
    prevented_and_peg(writer, order, prices);
    writer.optional_u8(expiry_reason(order));
    if kind == ResponseKind::Full {
        writer.group32(42, fills.len());
        for FillFacts { fill, commission_asset } in fills {
            let commission = Scale::fitting(fill.commission.0);
            writer.i8(commission.exponent).u8(AUTO_MATCH).i64(prices.mantissa(fill.price.0));
            writer.i64(fill.quantity.0 as i64).i64(commission.mantissa(fill.commission.0));
            writer.i64(fill.trade.0 as i64).optional_i64(None).text8(commission_asset.as_str());
        }
        writer.group32(40, 0);
    }
}

fn canceled(writer: &mut Writer<'_>, order: &Order) {
    let prices = Scale::fitting(order.executed_quote.0);
    order_state(writer.header(SchemaId::SPOT, spot::CANCEL_ORDER, 137), order, prices);
    iceberg_and_labels(writer, order);
    prevented_and_peg(writer, order, prices);
}

/// `orderId`, `orderListId` and `transactTime`.
fn identity(writer: &mut Writer<'_>, order: &Order) {
    writer.i64(order.id.0 as i64).optional_i64(list(order)).i64(time(order.updated));
}

/// The fields from `priceExponent` to `trailingTime`.
fn order_state(writer: &mut Writer<'_>, order: &Order, prices: Scale) {
    identity(writer.i8(prices.exponent).i8(EXPONENT), order);
    writer.i64(prices.mantissa(order.price.0)).i64(order.shown_quantity().0 as i64);
    writer.i64(order.executed.0 as i64).i64(prices.mantissa(order.executed_quote.0));
    writer.u8(status(order)).u8(time_in_force(order)).u8(kind(order)).u8(side(order));
    writer.optional_i64(order.kind.is_contingent().then(|| prices.mantissa(order.stop_price.0)));
    writer.optional_i64(order.is_trailing().then_some(order.terms.trailing_delta.into()));
    writer.optional_i64(trailing_time(order));
}

/// The fields from `icebergQty` to `selfTradePreventionMode`.
fn iceberg_and_labels(writer: &mut Writer<'_>, order: &Order) {
    writer.optional_i64(nonzero(order.terms.iceberg.0 as i64));
    writer.optional_i64(nonzero(order.strategy_id)).optional_i32(strategy_type(order));
    writer.u8(PRINCIPAL).u8(EXCHANGE).u8(stp_mode(order));
}

/// The fields from `preventedQuantity` to `peggedPrice`.
fn prevented_and_peg(writer: &mut Writer<'_>, order: &Order, prices: Scale) {
    writer.i64(order.prevented.0 as i64).flag(false).i64(prices.mantissa(order.quote_quantity.0));
    peg(writer, order, prices);
}

fn peg(writer: &mut Writer<'_>, order: &Order, prices: Scale) {
    let kind = match order.terms.peg {
        PegPrice::None => None,
        PegPrice::Primary => Some(1),
        PegPrice::Market => Some(2),
    };
    let level = Some(order.terms.peg_level).filter(|level| kind.is_some() && *level > 0);
    let is_resolved = kind.is_some() && !order.pegged_price.is_zero();
    writer.optional_u8(kind).optional_u8(level.map(|_| PRICE_LEVEL)).optional_u8(level);
    writer.optional_i64(is_resolved.then(|| prices.mantissa(order.pegged_price.0)));
}

/// Writes an `ExecutionReportEvent`.
pub(crate) fn execution(
    writer: &mut Writer<'_>,
    report: &Execution<'_>,
    symbol: &Symbol,
    subscription: u32,
) {
    let (order, fill) = (report.order, report.fill.map(|it| &it.fill));
    let prevented = report.prevention.map(|it| (it, executions::prevented_part(it, order)));
    let prevented_quote = prevented.map(|(it, (quantity, _))| notional(it.price, quantity).0);
    let last_quote = fill.map_or(Amount::ZERO, |it| notional(it.price, it.quantity)).0;
    let prices =
        Scale::fitting(order.executed_quote.0.max(last_quote).max(prevented_quote.unwrap_or(0)));
    let commission = fill.map_or(0, |it| it.commission.0);
    let commissions = Scale::fitting(commission);

    writer.header(SchemaId::SPOT, spot::EXECUTION_REPORT, 282);
    writer.i64(time(report.stamp)).i64(time(report.stamp));
    writer.i8(prices.exponent).i8(EXPONENT).i8(commissions.exponent);
    writer.i64(time(order.created)).optional_i64(order.working.map(time));
    writer.i64(id_or_none(order.id.0)).optional_i64(list(order));
    writer.i64(order.shown_quantity().0 as i64).i64(prices.mantissa(order.price.0));
    writer.i64(prices.mantissa(order.quote_quantity.0)).i64(order.terms.iceberg.0 as i64);
    writer.i64(prices.mantissa(order.stop_price.0));
    writer.u8(kind(order)).u8(side(order)).u8(time_in_force(order));
    writer.u8(execution_type(report.kind)).u8(status(order));
    writer.optional_i64(fill.map(|it| it.trade.0 as i64)).i64(id_or_none(report.execution.0));
    writer.i64(order.executed.0 as i64).i64(prices.mantissa(order.executed_quote.0));
    writer.i64(fill.map_or(0, |it| it.quantity.0 as i64));
    writer.i64(fill.map_or(0, |it| prices.mantissa(it.price.0)));
    writer.i64(prices.mantissa(last_quote)).i64(commissions.mantissa(commission));
    writer.flag(report.is_on_book()).flag(fill.is_some_and(|it| it.is_maker)).flag(fill.is_some());
    writer.u8(AUTO_MATCH).u8(stp_mode(order)).u8(PRINCIPAL).u8(EXCHANGE).flag(false);
    writer.optional_i64(None);
    writer.optional_u64(order.is_trailing().then_some(order.terms.trailing_delta.into()));
    writer.optional_i64(trailing_time(order));

    let last_prevented = prevented.map(|(_, (quantity, _))| quantity.0 as i64);
    writer.optional_i64(report.prevention.map(executions::group_of));
    writer.i64(order.prevented.0 as i64).optional_i64(last_prevented);
    writer.optional_i64(report.prevention.map(|it| it.prevented_match.0 as i64));
    writer.optional_i64(last_prevented);
    writer.optional_i64(report.prevention.map(|it| prices.mantissa(it.price.0)));
    writer.optional_i64(prevented_quote.map(|it| prices.mantissa(it)));
    writer.optional_i32(strategy_type(order)).optional_i64(nonzero(order.strategy_id));
    writer.optional_i64(prevented.map(|(_, (_, counter))| counter.0 as i64));
    peg(writer.u16(subscription as u16), order, prices);
    writer.optional_u8(expiry_reason(order));

    writer.text8(symbol.as_str()).text8(report.client_order_id.as_str());
    writer.text8(report.original_client_order_id.as_str());
    writer.text8(report.fill.map_or("", |it| it.commission_asset.as_str()));
    writer.text8(Some(report.reject_reason()).filter(|it| *it != "NONE").unwrap_or(""));
    writer.text8(report.prevention.map_or("", |_| symbol.as_str()));
}

/// Writes an `OutboundAccountPositionEvent`.
pub(crate) fn account_position(
    writer: &mut Writer<'_>,
    (stamp, updated): (Stamp, Stamp),
    balances: impl ExactSizeIterator<Item = BalanceFacts>,
    subscription: u32,
) {
    writer.header(SchemaId::SPOT, spot::ACCOUNT_POSITION, 18).i64(time(stamp)).i64(time(updated));
    writer.u16(subscription as u16).group32(17, balances.len());
    for BalanceFacts { asset, balance } in balances {
        let (free, locked) = (balance.free.0, balance.locked.0);
        let scale = Scale::fitting(free.abs().max(locked.abs()));
        writer.i8(scale.exponent).i64(scale.mantissa(free)).i64(scale.mantissa(locked));
        writer.text8(asset.as_str());
    }
}

const fn time(stamp: Stamp) -> i64 {
    (stamp.0 / 1_000) as i64
}

fn nonzero(number: i64) -> Option<i64> {
    (number != 0).then_some(number)
}

/// An order that was never accepted has no ids, which is shown as -1.
fn id_or_none(id: u64) -> i64 {
    nonzero(id as i64).unwrap_or(-1)
}

fn list(order: &Order) -> Option<i64> {
    (order.list != OrderListId::NONE).then_some(order.list.0 as i64)
}

/// As in JSON, it is -1 until the order begins to track the price.
fn trailing_time(order: &Order) -> Option<i64> {
    order.is_trailing().then(|| order.trailing.map_or(-1, time))
}

fn strategy_type(order: &Order) -> Option<i32> {
    i32::try_from(order.strategy_type).ok().filter(|it| *it != 0)
}

const fn side(order: &Order) -> u8 {
    match order.side {
        Side::Buy => 0,
        Side::Sell => 1,
    }
}

const fn kind(order: &Order) -> u8 {
    match order.kind {
        OrderKind::Market => 0,
        OrderKind::Limit => 1,
        OrderKind::StopLoss => 2,
        OrderKind::StopLossLimit => 3,
        OrderKind::TakeProfit => 4,
        OrderKind::TakeProfitLimit => 5,
        OrderKind::LimitMaker => 6,
    }
}

const fn time_in_force(order: &Order) -> u8 {
    match order.time_in_force {
        TimeInForce::Gtc => 0,
        TimeInForce::Ioc => 1,
        TimeInForce::Fok => 2,
    }
}

const fn status(order: &Order) -> u8 {
    match order.status {
        OrderStatus::New => 0,
        OrderStatus::PartiallyFilled => 1,
        OrderStatus::Filled => 2,
        OrderStatus::Canceled => 3,
        OrderStatus::Rejected => 5,
        OrderStatus::Expired => 6,
        OrderStatus::ExpiredInMatch => 9,
        OrderStatus::PendingNew => 11,
    }
}

const fn stp_mode(order: &Order) -> u8 {
    match order.stp_mode {
        StpMode::None => 1,
        StpMode::ExpireTaker => 2,
        StpMode::ExpireMaker => 3,
        StpMode::ExpireBoth => 4,
        StpMode::Decrement => 5,
        StpMode::Transfer => 6,
    }
}

fn execution_type(kind: &str) -> u8 {
    match kind {
        "NEW" => 0,
        "CANCELED" => 1,
        "REPLACED" => 2,
        "REJECTED" => 3,
        "TRADE" => 4,
        "EXPIRED" => 5,
        "TRADE_PREVENTION" => 8,
        _ => NON_REPRESENTABLE,
    }
}

fn expiry_reason(order: &Order) -> Option<u8> {
    executions::expiry_reason(order).map(|reason| match reason {
        "REJECTED" => 1,
        "EXCHANGE_CANCELED" => 2,
        "OCO_TRIGGER" => 3,
        "OTO_PHASE_ONE_EXPIRED" => 4,
        "UNFILLED_IOC_QUANTITY_EXPIRED" => 5,
        "UNFILLED_FOK_ORDER_EXPIRED" => 6,
        "INSUFFICIENT_LIQUIDITY" => 7,
        "EXECUTION_RULE_PRICE_RANGE_EXCEEDED" => 8,
        _ => NON_REPRESENTABLE,
    })
}
