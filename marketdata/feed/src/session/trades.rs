//! Trades and quotes of a venue, converted to fixed point and passed to the sink.

use super::sync::needed;
use crate::adapter::{Quote, Sink, Trade, Venue};
use crate::book::Scales;
use crate::decimal::{Decimal, ScaleError};
use crate::message::{ParsedQuote, ParsedTrade};
use crate::source::Source;

pub(super) fn emit_trade<S: Sink>(
    venue: &dyn Venue,
    source: &mut Source,
    now: u64,
    trade: &ParsedTrade,
    sink: &mut S,
) {
    source.counts.trades += 1;
    count_missed(venue, source, trade.id);
    let Ok((scales, [(price, quantity)])) =
        to_fixed_point(source.book.scales(), [(trade.price, trade.quantity)])
    else {
        source.counts.rejected += 1;
        return;
    };
    let ParsedTrade { id, is_aggregate, taker, event_ns, .. } = *trade;
    sink.trade(&Trade {
        source: source.id,
        scales,
        id,
        is_aggregate,
        price,
        quantity,
        taker,
        event_ns,
        receive_ns: now,
    });
}

/// Counts the ids that were skipped before the trade with this one.
pub(super) fn count_missed(venue: &dyn Venue, source: &mut Source, id: u64) {
    if id == 0 || !venue.has_consecutive_trade_ids() {
        return;
    }
    if let Some(last) = source.trade.filter(|&last| id > last) {
        source.counts.trades_missed += id - last - 1;
    }
    source.trade = source.trade.max(Some(id));
}

pub(super) fn emit_quote<S: Sink>(
    source: &mut Source,
    now: u64,
    quote: &ParsedQuote,
    sink: &mut S,
) {
    source.counts.quotes += 1;
    let Ok((scales, [bid, ask])) = to_fixed_point(source.book.scales(), [quote.bid, quote.ask])
    else {
        source.counts.rejected += 1;
        return;
    };
    sink.quote(&Quote {
        source: source.id,
        scales,
        update: quote.update,
        bid,
        ask,
        receive_ns: now,
    });
}

/// Converts prices and quantities to fixed point, at the smallest scales that fit all of them.
fn to_fixed_point<const N: usize>(
    mut scales: Scales,
    pairs: [(Decimal, Decimal); N],
) -> Result<(Scales, [(u64, u128); N]), ScaleError> {
    for (price, quantity) in pairs {
        scales.price = scales.price.max(needed(price.at_scale(scales.price))?);
        scales.quantity = scales.quantity.max(needed(quantity.at_scale(scales.quantity))?);
    }
    let mut counts = [(0, 0); N];
    for (count, (price, quantity)) in counts.iter_mut().zip(pairs) {
        *count = (price.price_at_scale(scales.price)?, quantity.at_scale(scales.quantity)?);
    }
    Ok((scales, counts))
}
