//! Order responses, execution reports and account positions, written directly in the layout of the schema.

#[cfg(test)]
mod tests;

use accounts::{Order, OrderList};
use gateway_core::facts::{BalanceFacts, FillFacts};
use protocol::command::ClientOrderId;
use protocol::event::{MatchPrevented, OrderAmended};
use protocol::instrument::AssetName;
use protocol::instrument::Symbol;
use protocol::{
    Amount, OrderKind, OrderListId, OrderStatus, PegPrice, Side, Stamp, StpMode, TimeInForce,
    notional,
};
use sbe::template::spot;
use sbe::{BlockWriter, EXPONENT, Scale, SchemaId, Writer};

use crate::executions::{self, Execution, ResponseKind};
use binance_api::binary::NON_REPRESENTABLE;

/// The only values of `orderCapacity`, `workingFloor`, `matchType` and `pegOffsetType`.
const PRINCIPAL: u8 = 1;
const EXCHANGE: u8 = 1;
const AUTO_MATCH: u8 = 1;
const PRICE_LEVEL: u8 = 1;

/// No symbol allows `quoteNotionalLimit`.
const NO_QUOTE_LIMIT: Option<i64> = None;

/// A new order, with the fills and prevented matches that its response lists.
pub(crate) struct Placed<'a> {
    pub order: &'a Order,
    pub fills: Vec<FillFacts>,
    pub prevented: Vec<&'a MatchPrevented>,
}

/// A canceled order, and the client order id of the cancel.
pub(crate) type Canceled<'a> = (&'a Order, ClientOrderId);

/// Writes the response to a new order.
pub(crate) fn placed(
    writer: &mut Writer<'_>,
    symbol: &Symbol,
    it: &Placed<'_>,
    kind: ResponseKind,
) {
    let prices = Scale::fitting(it.order.executed_quote.0);
    match kind {
        ResponseKind::Ack => writer.header(SchemaId::SPOT, spot::NEW_ORDER_ACK, 24),
        ResponseKind::Result => {
            exponents(writer.header(SchemaId::SPOT, spot::NEW_ORDER_RESULT, 162), prices)
        }
        ResponseKind::Full => {
            exponents(writer.header(SchemaId::SPOT, spot::NEW_ORDER_FULL, 162), prices)
        }
    };
    placed_order(writer, symbol, it, kind, prices);
}

/// Writes the response to a new order list.
pub(crate) fn placed_list(
    writer: &mut Writer<'_>,
    (symbol, list): (&Symbol, &OrderList),
    orders: &[Placed<'_>],
    kind: ResponseKind,
) {
    let prices =
        Scale::fitting(orders.iter().map(|it| it.order.executed_quote.0).max().unwrap_or(0));
    let (template, length, entry_length) = match kind {
        ResponseKind::Ack => (spot::NEW_ORDER_LIST_ACK, 19, 24),
        ResponseKind::Result => (spot::NEW_ORDER_LIST_RESULT, 21, 160),
        ResponseKind::Full => (spot::NEW_ORDER_LIST_FULL, 21, 160),
    };
    list_state(writer.header(SchemaId::SPOT, template, length), list);
    if kind != ResponseKind::Ack {
        exponents(writer, prices);
    }
    legs(writer, symbol, list).group16(entry_length, orders.len() as u16);
    orders.iter().for_each(|it| placed_order(writer, symbol, it, kind, prices));
    writer.text8(list.client_order_id.as_str()).inline_text8(symbol);
}

/// Writes the response to the cancel of an order.
pub(crate) fn canceled(writer: &mut Writer<'_>, symbol: &Symbol, it: &Canceled<'_>) {
    let prices = Scale::fitting(it.0.executed_quote.0);
    exponents(writer.header(SchemaId::SPOT, spot::CANCEL_ORDER, 145), prices);
    canceled_order(writer, symbol, it, prices);
}

/// Writes the response to the cancel of an order list.
pub(crate) fn canceled_list(
    writer: &mut Writer<'_>,
    (symbol, list): (&Symbol, &OrderList),
    orders: &[Canceled<'_>],
) {
    let prices = Scale::fitting(orders.iter().map(|it| it.0.executed_quote.0).max().unwrap_or(0));
    list_state(writer.header(SchemaId::SPOT, spot::CANCEL_ORDER_LIST, 21), list);
    legs(exponents(writer, prices), symbol, list).group16(143, orders.len() as u16);
    orders.iter().for_each(|it| canceled_order(writer, symbol, it, prices));
    writer.text8(list.client_order_id.as_str()).inline_text8(symbol);
}

/// Writes the response to an amend.
pub(crate) fn amended(
    writer: &mut Writer<'_>,
    (symbol, list): (&Symbol, Option<&OrderList>),
    order: &Order,
    event: &OrderAmended,
) {
    let prices = Scale::fitting(order.executed_quote.0);
    writer.header(SchemaId::SPOT, spot::AMEND_KEEP_PRIORITY, 153);
    writer.block::<153>(|block| {
        block
            .i64(time(order.updated))
            .i64(event.execution.0 as i64)
            .i8(prices.exponent)
            .i8(EXPONENT);
        block.i64(order.id.0 as i64).optional_i64(self::list(order));
        block.i64(prices.mantissa(order.price.0)).i64(order.quantity.0 as i64);
        block.i64(order.executed.0 as i64).i64(order.prevented.0 as i64);
        status_and_trigger(block.i64(prices.mantissa(order.executed_quote.0)), order, prices);
        block
            .optional_i64(nonzero(order.terms.iceberg.0 as i64))
            .optional_i64(order.working.map(time));
        labels(block, order);
        peg(block.flag(false), order, prices);
        block.optional_i64(NO_QUOTE_LIMIT);
    });
    writer.group16(10, list.is_some().into());
    if let Some(list) = list {
        writer.i64(list.id.0 as i64).u8(contingency(list)).u8(list_status(list));
        legs(writer, symbol, list).text8(list.client_order_id.as_str()).inline_text8(symbol);
    }
    // As in JSON, there are no related orders.
    writer.group16(135, 0).inline_text8(symbol);
    writer.text8(event.client_order_id_before.as_str()).inline_text8(&order.client_order_id);
}

/// The fields of a new order, from `orderId` on.
fn placed_order(
    writer: &mut Writer<'_>,
    symbol: &Symbol,
    it: &Placed<'_>,
    kind: ResponseKind,
    prices: Scale,
) {
    let order = it.order;
    writer.block::<24>(|block| identity(block, order));
    if kind != ResponseKind::Ack {
        writer.block::<136>(|block| {
            order_state(block, order, prices);
            block.optional_i64(order.working.map(time));
            labels(block.optional_i64(nonzero(order.terms.iceberg.0 as i64)), order);
            block.optional_i64(it.prevented.iter().find_map(|it| nonzero(it.trade_group.into())));
            prevented_and_peg(block, order, prices);
            block.optional_u8(expiry_code(order)).optional_i64(NO_QUOTE_LIMIT);
        });
    }
    if kind == ResponseKind::Full {
        fills_and_prevented_matches(writer, symbol, it, prices);
    }
    writer.inline_text8(symbol).inline_text8(&order.client_order_id);
}

fn fills_and_prevented_matches(
    writer: &mut Writer<'_>,
    symbol: &Symbol,
    placed: &Placed<'_>,
    prices: Scale,
) {
    writer.group32(42, placed.fills.len());
    for FillFacts { fill, commission_asset } in &placed.fills {
        let commission = Scale::fitting(fill.commission.0);
        writer.i8(commission.exponent).u8(AUTO_MATCH).i64(prices.mantissa(fill.price.0));
        writer.i64(fill.quantity.0 as i64).i64(commission.mantissa(fill.commission.0));
        writer.i64(fill.trade.0 as i64).optional_i64(None).inline_text8(commission_asset);
    }
    writer.group32(41, placed.prevented.len());
    for it in &placed.prevented {
        writer.i64(it.prevented_match.0 as i64).i64(it.maker_order.0 as i64);
        writer.i64(prices.mantissa(it.price.0)).optional_i64(nonzero(it.taker_prevented.0 as i64));
        writer.optional_i64(nonzero(it.maker_prevented.0 as i64));
        writer.optional_u8(effective_mode(it, placed.order)).inline_text8(symbol);
    }
}

/// The fields of a canceled order, from `orderId` on.
fn canceled_order(
    writer: &mut Writer<'_>,
    symbol: &Symbol,
    (order, id): &Canceled<'_>,
    prices: Scale,
) {
    writer.block::<143>(|block| {
        identity(block, order);
        order_state(block, order, prices);
        labels(block.optional_i64(nonzero(order.terms.iceberg.0 as i64)), order);
        prevented_and_peg(block, order, prices);
        block.optional_i64(NO_QUOTE_LIMIT);
    });
    writer.inline_text8(symbol).inline_text8(&order.client_order_id).inline_text8(id);
}

fn exponents<'a, 'b>(writer: &'a mut Writer<'b>, prices: Scale) -> &'a mut Writer<'b> {
    writer.i8(prices.exponent).i8(EXPONENT)
}

/// The fields from `orderListId` to `transactionTime`.
fn list_state(writer: &mut Writer<'_>, list: &OrderList) {
    writer.i64(list.id.0 as i64).u8(contingency(list));
    writer.u8(list_status(list)).u8(list_status(list)).i64(time(list.updated));
}

/// The group `orders` of a list.
fn legs<'a, 'b>(
    writer: &'a mut Writer<'b>,
    symbol: &Symbol,
    list: &OrderList,
) -> &'a mut Writer<'b> {
    writer.group16(8, list.legs().count() as u16);
    for leg in list.legs() {
        writer.i64(leg.order.0 as i64).inline_text8(symbol).text8(leg.client_order_id.as_str());
    }
    writer
}

const fn contingency(list: &OrderList) -> u8 {
    if list.kind.has_working_order() { 2 } else { 1 }
}

/// `listStatusType` and `listOrderStatus` have the same codes for a list that is executing and one that is done.
const fn list_status(list: &OrderList) -> u8 {
    if list.is_done { 2 } else { 1 }
}

/// `orderId`, `orderListId` and `transactTime`.
#[inline(always)]
fn identity(block: &mut BlockWriter<'_>, order: &Order) {
    block.i64(order.id.0 as i64).optional_i64(list(order)).i64(time(order.updated));
}

/// The fields from `price` to `trailingTime`.
#[inline(always)]
fn order_state(block: &mut BlockWriter<'_>, order: &Order, prices: Scale) {
    block.i64(prices.mantissa(order.price.0)).i64(order.shown_quantity().0 as i64);
    block.i64(order.executed.0 as i64).i64(prices.mantissa(order.executed_quote.0));
    status_and_trigger(block, order, prices);
}

/// The fields from `status` to `trailingTime`.
#[inline(always)]
fn status_and_trigger(block: &mut BlockWriter<'_>, order: &Order, prices: Scale) {
    block.u8(status(order)).u8(time_in_force(order)).u8(kind(order)).u8(side(order));
    block.optional_i64(order.kind.is_contingent().then(|| prices.mantissa(order.stop_price.0)));
    block.optional_i64(order.is_trailing().then_some(order.terms.trailing_delta.into()));
    block.optional_i64(trailing_time(order));
}

/// The fields from `strategyId` to `selfTradePreventionMode`.
#[inline(always)]
fn labels(block: &mut BlockWriter<'_>, order: &Order) {
    block.optional_i64(nonzero(order.strategy_id)).optional_i32(strategy_type(order));
    block.u8(PRINCIPAL).u8(EXCHANGE).u8(stp_mode(order.stp_mode));
}

/// The fields from `preventedQuantity` to `peggedPrice`.
#[inline(always)]
fn prevented_and_peg(block: &mut BlockWriter<'_>, order: &Order, prices: Scale) {
    block.i64(order.prevented.0 as i64).flag(false).i64(prices.mantissa(order.quote_quantity.0));
    peg(block, order, prices);
}

#[inline(always)]
fn peg(block: &mut BlockWriter<'_>, order: &Order, prices: Scale) {
    let kind = match order.terms.peg {
        PegPrice::None => None,
        PegPrice::Primary => Some(1),
        PegPrice::Market => Some(2),
    };
    let level = Some(order.terms.peg_level).filter(|level| kind.is_some() && *level > 0);
    let is_resolved = kind.is_some() && !order.pegged_price.is_zero();
    block.optional_u8(kind).optional_u8(level.map(|_| PRICE_LEVEL)).optional_u8(level);
    block.optional_i64(is_resolved.then(|| prices.mantissa(order.pegged_price.0)));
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

    writer.header(SchemaId::SPOT, spot::EXECUTION_REPORT, 291);
    writer.block::<291>(|block| {
        block.i64(time(report.stamp)).i64(time(report.stamp));
        block.i8(prices.exponent).i8(EXPONENT).i8(commissions.exponent);
        block.i64(time(order.created)).optional_i64(order.working.map(time));
        block.i64(id_or_none(order.id.0)).optional_i64(list(order));
        block.i64(order.shown_quantity().0 as i64).i64(prices.mantissa(order.price.0));
        block.i64(prices.mantissa(order.quote_quantity.0)).i64(order.terms.iceberg.0 as i64);
        block.i64(prices.mantissa(order.stop_price.0));
        block.u8(kind(order)).u8(side(order)).u8(time_in_force(order));
        block.u8(execution_type(report.kind)).u8(status(order));
        block.optional_i64(fill.map(|it| it.trade.0 as i64)).i64(id_or_none(report.execution.0));
        block.i64(order.executed.0 as i64).i64(prices.mantissa(order.executed_quote.0));
        block.i64(fill.map_or(0, |it| it.quantity.0 as i64));
        block.i64(fill.map_or(0, |it| prices.mantissa(it.price.0)));
        block.i64(prices.mantissa(last_quote)).i64(commissions.mantissa(commission));
        block
            .flag(report.is_on_book())
            .flag(fill.is_some_and(|it| it.is_maker))
            .flag(fill.is_some());
        block.u8(AUTO_MATCH).u8(stp_mode(order.stp_mode)).u8(PRINCIPAL).u8(EXCHANGE).flag(false);
        block.optional_i64(None);
        block.optional_u64(order.is_trailing().then_some(order.terms.trailing_delta.into()));
        block.optional_i64(trailing_time(order));

        let last_prevented = prevented.map(|(_, (quantity, _))| quantity.0 as i64);
        block.optional_i64(report.prevention.map(executions::group_of));
        block.i64(order.prevented.0 as i64).optional_i64(last_prevented);
        block.optional_i64(report.prevention.map(|it| it.prevented_match.0 as i64));
        block.optional_i64(last_prevented);
        block.optional_i64(report.prevention.map(|it| prices.mantissa(it.price.0)));
        block.optional_i64(prevented_quote.map(|it| prices.mantissa(it)));
        block.optional_i32(strategy_type(order)).optional_i64(nonzero(order.strategy_id));
        block.optional_i64(prevented.map(|(_, (_, counter))| counter.0 as i64));
        peg(block.u16(subscription as u16), order, prices);
        block.optional_u8(expiry_code(order)).optional_i64(NO_QUOTE_LIMIT);

        block.optional_u8(report.prevention.and_then(|it| effective_mode(it, order)));
    });
    writer.inline_text8(symbol).inline_text8(report.client_order_id);
    writer.inline_text8(report.original_client_order_id);
    writer.inline_text8(report.fill.map_or(&AssetName::EMPTY, |fill| &fill.commission_asset));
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
    for BalanceFacts { asset, balance, .. } in balances {
        let free = balance.free.0;
        let locked = balance.locked.0;
        let scale = Scale::fitting(free.abs().max(locked.abs()));
        writer.block::<17>(|block| {
            block.i8(scale.exponent).i64(scale.mantissa(free)).i64(scale.mantissa(locked));
        });
        writer.inline_text8(&asset);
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
        TimeInForce::Ioc => 1,
        TimeInForce::Fok => 2,
        // Binance's schema has only GTC for an order that rests.
        _ => 0,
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

fn effective_mode(prevention: &MatchPrevented, order: &Order) -> Option<u8> {
    executions::effective_mode(prevention, order).map(stp_mode)
}

const fn stp_mode(mode: StpMode) -> u8 {
    match mode {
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

/// Returns the number of the reason why an order expired. SBE and FIX use the same.
#[inline]
pub fn expiry_code(order: &Order) -> Option<u8> {
    executions::expiry_reason(order).map(|reason| match reason {
        "REJECTED" => 1,
        "EXCHANGE_CANCELED" => 2,
        "OCO_TRIGGER" => 3,
        "OTO_PHASE_ONE_EXPIRED" => 4,
        "UNFILLED_IOC_QUANTITY_EXPIRED" => 5,
        "UNFILLED_FOK_ORDER_EXPIRED" => 6,
        "INSUFFICIENT_LIQUIDITY" => 7,
        "EXECUTION_RULE_PRICE_RANGE_EXCEEDED" => 8,
        "EXHAUSTED" => 9,
        _ => NON_REPRESENTABLE,
    })
}
