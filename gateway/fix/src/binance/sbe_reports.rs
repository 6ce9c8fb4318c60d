//! ExecutionReport and ExecutionReportAck in FIX SBE, written directly. They have the values of the tag-value report.

use accounts::Order;
use binance_spot::reports::{Execution, effective_mode, expiry_code, prevented_part};
use fix_sessions::ord_status;
use gateway_core::facts::FillFacts;
use protocol::instrument::Symbol;
use protocol::{OrderKind, Stamp};
use sbe::template::fix as template;
use sbe::{BlockWriter, EXPONENT, Scale, Writer, frame};

use super::new_order::{peg_price, stp_mode};
use super::reports::{
    exec_type, leaves_quantity, ord_type, shown_time_in_force, side, trigger_direction,
};

/// The null of an enum of characters.
const NO_CHAR: u8 = 0;
/// The length of an empty text.
const NO_TEXT: u8 = 0;
/// The fixed-size fields of an ExecutionReport.
const REPORT_BLOCK_BYTES: usize = 290;
/// MiscFeeType.
const EXCHANGE_FEES: u8 = 4;

/// Appends a frame for [`frame::finish`] to complete.
pub(super) fn acknowledgment(out: &mut Vec<u8>, report: &Execution<'_>, symbol: &Symbol) {
    let order = report.order;
    frame::begin(out, template::EXECUTION_REPORT_ACK, 31);
    let writer = &mut Writer(out);
    writer.i64(order.id.0 as i64).optional_i64(list(order)).i64(time(report.stamp));
    writer.u8(exec_type(report.kind)).u8(ord_status(order.status));
    writer.optional_u8(None).optional_i32(None);
    writer.inline_text8(report.client_order_id).inline_text8(symbol).text16("");
}

/// Appends a frame for [`frame::finish`] to complete.
pub(super) fn execution_report(out: &mut Vec<u8>, report: &Execution<'_>, symbol: &Symbol) {
    let prices = Scale::fitting(report.order.executed_quote.0);
    frame::begin(out, template::EXECUTION_REPORT, REPORT_BLOCK_BYTES as u16);
    let writer = &mut Writer(out);
    writer.block::<REPORT_BLOCK_BYTES>(|block| fixed_fields(block, report, prices));
    fee(writer, report.fill);
    writer.inline_text8(report.client_order_id).inline_text8(report.original_client_order_id);
    writer
        .inline_text8(symbol)
        .u8(NO_TEXT)
        .text8(report.prevention.map_or("", |_| symbol.as_str()));
    writer.u16(NO_TEXT.into());
}

// This and its parts are inlined, so that each field has a constant offset.
#[inline(always)]
fn fixed_fields(writer: &mut BlockWriter<'_>, report: &Execution<'_>, prices: Scale) {
    let order = report.order;
    writer.i8(prices.exponent).i8(EXPONENT).i64(report.execution.0 as i64).i64(order.id.0 as i64);
    writer.optional_i64(nonzero(order.shown_quantity().0)).u8(ord_type(order)).u8(side(order));
    writer.u8(if order.kind == OrderKind::LimitMaker { b'6' } else { NO_CHAR });
    writer.optional_i64(price(order.price.0, prices));
    trigger(writer, order, prices);
    peg(writer, order, prices);
    writer.u8(shown_time_in_force(order).unwrap_or(NO_CHAR));
    writer.i64(time(report.stamp)).i64(time(order.created));
    writer.optional_i64(nonzero(order.terms.iceberg.0)).optional_i64(list(order));
    writer.optional_i64(price(order.quote_quantity.0, prices));
    writer.optional_i32(i32::try_from(order.strategy_type).ok().filter(|it| *it != 0));
    writer.optional_i64(Some(order.strategy_id).filter(|it| *it != 0));
    writer.u8(NO_CHAR).u8(stp_mode(order.stp_mode));
    execution(writer, report, prices);
    prevented_match(writer, report, prices);
    // SOR, OrdRejReason and ErrorCode.
    writer.optional_u8(None).optional_u8(None).optional_i32(None).optional_u8(expiry_code(order));
    // No symbol allows a QuoteNotionalLimit.
    writer.optional_i64(None);
    writer.u8(report.prevention.and_then(|it| effective_mode(it, order)).map_or(NO_CHAR, stp_mode));
}

#[inline(always)]
fn trigger(writer: &mut BlockWriter<'_>, order: &Order, prices: Scale) {
    if !order.kind.is_contingent() {
        writer
            .u8(NO_CHAR)
            .u8(NO_CHAR)
            .optional_i64(None)
            .u8(NO_CHAR)
            .u8(NO_CHAR)
            .optional_u64(None);
        return;
    }
    writer.u8(b'4').u8(b'1').optional_i64(price(order.stop_price.0, prices)).u8(b'2');
    writer.u8(trigger_direction(order).unwrap_or(NO_CHAR));
    writer.optional_u64(order.is_trailing().then_some(order.terms.trailing_delta.into()));
}

#[inline(always)]
fn peg(writer: &mut BlockWriter<'_>, order: &Order, prices: Scale) {
    let price_type = peg_price(order.terms.peg);
    let level = price_type.and(Some(order.terms.peg_level)).filter(|it| *it > 0);
    writer
        .optional_u8(level)
        .u8(price_type.unwrap_or(NO_CHAR))
        .optional_u8(price_type.and(Some(1)));
    writer.u8(level.map_or(NO_CHAR, |_| b'3'));
    writer.optional_i64(price_type.and(price(order.pegged_price.0, prices)));
}

/// The fields from ExecType to TrailingTime.
#[inline(always)]
fn execution(writer: &mut BlockWriter<'_>, report: &Execution<'_>, prices: Scale) {
    let (order, fill) = (report.order, report.fill.map(|it| &it.fill));
    writer.u8(exec_type(report.kind)).i64(order.executed.0 as i64);
    writer.optional_i64(leaves_quantity(order).map(|it| it.0 as i64));
    writer.i64(prices.mantissa(order.executed_quote.0));
    writer.optional_u8(fill.map(|it| u8::from(!it.is_maker)));
    writer.optional_i64(fill.map(|it| it.trade.0 as i64));
    writer.optional_i64(fill.map(|it| prices.mantissa(it.price.0)));
    writer.i64(fill.map_or(0, |it| it.quantity.0 as i64)).u8(ord_status(order.status));
    // The five fields of allocations and smart order routing.
    writer.optional_i64(None).optional_i64(None).optional_i64(None).u8(NO_CHAR).optional_u8(None);
    writer.flag(report.is_on_book()).optional_i64(order.working.map(time));
    writer.optional_i64(order.trailing.filter(|_| order.kind.is_contingent()).map(time));
}

#[inline(always)]
fn prevented_match(writer: &mut BlockWriter<'_>, report: &Execution<'_>, prices: Scale) {
    let Some(prevention) = report.prevention else {
        return (0..7).for_each(|_| _ = writer.optional_i64(None));
    };
    let (last, counter) = prevented_part(prevention, report.order);
    writer.i64(prevention.prevented_match.0 as i64).i64(prices.mantissa(prevention.price.0));
    writer.i64(last.0 as i64).optional_i64(nonzero(prevention.trade_group.into()));
    writer.i64(counter.0 as i64).i64(report.order.prevented.0 as i64).i64(last.0 as i64);
}

fn fee(writer: &mut Writer<'_>, fill: Option<&FillFacts>) {
    let fill = fill.filter(|it| !it.commission_asset.is_empty());
    writer.u8(10).u16(fill.is_some().into());
    if let Some(FillFacts { fill, commission_asset }) = fill {
        let scale = Scale::fitting(fill.commission.0);
        writer.i8(scale.exponent).i64(scale.mantissa(fill.commission.0)).u8(EXCHANGE_FEES);
        writer.inline_text8(commission_asset);
    }
}

const fn time(stamp: Stamp) -> i64 {
    (stamp.0 / 1_000) as i64
}

fn nonzero(number: u64) -> Option<i64> {
    (number != 0).then_some(number as i64)
}

fn price(units: u64, prices: Scale) -> Option<i64> {
    (units != 0).then(|| prices.mantissa(units))
}

fn list(order: &Order) -> Option<i64> {
    order.is_of_list().then_some(order.list.0 as i64)
}

#[cfg(test)]
mod tests {
    use fix::Message;
    use gateway_fixtures::random_orders::*;
    use protocol::random::Random;
    use protocol::{ExecutionId, Text};
    use sbe::{FIX, tag_value};

    use super::*;
    use crate::binance::reports;

    #[test]
    fn a_direct_report_equals_the_translated_tag_value_report() {
        let random = &mut Random::new(test_support::seed());
        for _ in 0..500 {
            let (order, fill, prevention) = (order(random), fill(random), prevention(random));
            let report = Execution {
                order: &order,
                execution: ExecutionId(units(random)),
                kind: random.pick(&EXECUTION_TYPES),
                client_order_id: &order.client_order_id,
                original_client_order_id: &Text::new(random.pick(&["", "old"])).unwrap(),
                fill: random.chance(1, 2).then_some(&fill),
                prevention: random.chance(1, 2).then_some(&prevention),
                stamp: stamp(random),
            };
            let (mut text, mut full, mut mini) = (Vec::new(), Vec::new(), Vec::new());
            let symbol = &Symbol::new("LTCBTC").unwrap();
            reports::execution_report(&mut text, &report, symbol);
            execution_report(&mut full, &report, symbol);
            acknowledgment(&mut mini, &report, symbol);
            for (id, direct) in
                [(template::EXECUTION_REPORT, full), (template::EXECUTION_REPORT_ACK, mini)]
            {
                let mut translated = Vec::new();
                tag_value::append_frame(id, &Message::parse(&text), &mut translated).unwrap();
                let values =
                    |frame: &[u8]| FIX.decode(&frame[frame::SOFH_BYTES..]).unwrap().to_json();
                assert_eq!(values(&direct), values(&translated));
                assert_eq!(direct, translated);
            }
        }
    }
}
