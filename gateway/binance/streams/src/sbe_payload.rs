//! The messages of Binance's SBE stream schema 1:0, written directly. Times are in microseconds.
//!
//! ```text
//! header   block length u16 | template u16 | schema u16 | version u16
//! block    event time i64 | update ids or transaction time i64 … | price exponent i8 | quantity exponent i8 | …
//! groups   entry length u16 | count (u32 for trades, u16 for levels) | entries
//! symbol   length u8 | UTF-8
//! ```

use marketdata::{Depth, DepthDiff};
use protocol::event::Trade;
use protocol::{Amount, Price, Side, Stamp, UpdateId};
use sbe::template::streams::{BEST_BID_ASK, DEPTH_DIFF, DEPTH_SNAPSHOT, TRADES};
use sbe::{EXPONENT, Scale, SchemaId, Writer};

use super::payload::Top;

const TRADE_BYTES: u16 = 25;
const LEVEL_BYTES: u16 = 16;
const SNAPSHOT_LEVELS: usize = 20;

/// Writes the trades that happened at one time.
pub(super) fn trades(out: &mut Vec<u8>, symbol: &str, trades: &[Trade], time: Stamp) {
    let mut out = Writer(out);
    out.header(SchemaId::STREAMS, TRADES, 18).u64(microseconds(time)).u64(microseconds(time));
    out.i8(EXPONENT).i8(EXPONENT).group32(TRADE_BYTES, trades.len());
    for trade in trades {
        out.u64(trade.trade.0).u64(trade.price.0).u64(trade.quantity.0);
        out.flag(trade.taker_side == Side::Sell);
    }
    out.text8(symbol);
}

pub(super) fn best_bid_ask(
    out: &mut Vec<u8>,
    symbol: &str,
    update: UpdateId,
    top: &Top,
    time: Stamp,
) {
    let (mut out, scale) = (Writer(out), Scale::fitting(top.bid.1.max(top.ask.1).0));
    out.header(SchemaId::STREAMS, BEST_BID_ASK, 50).u64(microseconds(time)).u64(update.0);
    out.i8(EXPONENT).i8(scale.exponent);
    level(&mut out, top.bid, scale);
    level(&mut out, top.ask, scale);
    out.text8(symbol);
}

pub(super) fn depth_snapshot(out: &mut Vec<u8>, symbol: &str, depth: &Depth, time: Stamp) {
    let sides = [Side::Buy, Side::Sell].map(|side| {
        depth.levels(side).take(SNAPSHOT_LEVELS).map(|it| (it.price, it.quantity)).collect()
    });
    let mut out = Writer(out);
    out.header(SchemaId::STREAMS, DEPTH_SNAPSHOT, 18).u64(microseconds(time));
    book(out.u64(depth.last_update().0), &sides, symbol);
}

/// The difference must have at most 65,535 levels on each side.
pub(super) fn depth_diff(
    out: &mut Vec<u8>,
    symbol: &str,
    first: UpdateId,
    diff: &DepthDiff,
    time: Stamp,
) {
    let mut out = Writer(out);
    out.header(SchemaId::STREAMS, DEPTH_DIFF, 26).u64(microseconds(time));
    out.u64(first.0).u64(diff.last_update().0);
    book(&mut out, &[diff.bids(), diff.asks()], symbol);
}

/// Writes a depth message from its exponents on.
fn book(out: &mut Writer<'_>, sides: &[Vec<(Price, Amount)>; 2], symbol: &str) {
    let scale = Scale::fitting(sides.iter().flatten().map(|it| it.1.0).max().unwrap_or(0));
    out.i8(EXPONENT).i8(scale.exponent);
    for levels in sides {
        out.group16(LEVEL_BYTES, levels.len() as u16);
        levels.iter().for_each(|it| level(out, *it, scale));
    }
    out.text8(symbol);
}

/// A raised exponent must not cut a quantity to 0, which would remove the level.
#[inline]
fn level(out: &mut Writer<'_>, (price, quantity): (Price, Amount), scale: Scale) {
    out.u64(price.0).i64(scale.mantissa(quantity.0).max((quantity.0 > 0).into()));
}

const fn microseconds(time: Stamp) -> u64 {
    time.0 / 1_000
}
