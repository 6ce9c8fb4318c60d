//! The bodies of snapshots and updates in Binance's FIX SBE schema, written directly.
//!
//! ```text
//! block    update ids or transaction time i64 … | price exponent i8 | quantity exponent i8
//! levels   twice, for bids and asks: entry length u8 | count (u8 in a ticker, else u16) | price i64, size i64 …
//! trades   entry length u16 | count u32 | id i64, price i64, size i64, aggressor side u8 …
//! symbol   length u8 | UTF-8
//! ```

use protocol::{Amount, Side};
use sbe::template::fix::{
    INCREMENTAL_BOOK_TICKER, INCREMENTAL_DEPTH, INCREMENTAL_TRADE, MARKET_DATA_SNAPSHOT,
};
use sbe::{EXPONENT, Scale, Writer};

use super::entries::{BookUpdate, Levels, SIDES, Snapshot, TradeEntry};

const LEVEL_BYTES: u8 = 16;
const TRADE_BYTES: u16 = 25;

/// A message without its header.
pub(super) struct Body {
    pub(super) template: u16,
    pub(super) block_length: u16,
    pub(super) bytes: Vec<u8>,
}

impl Body {
    /// Writes the block.
    fn new(template: u16, fields: &[u64], scale: Scale) -> Body {
        let mut bytes = Vec::with_capacity(128);
        let mut out = Writer(&mut bytes);
        fields.iter().for_each(|field| _ = out.u64(*field));
        out.i8(EXPONENT).i8(scale.exponent);
        Body { template, block_length: bytes.len() as u16, bytes }
    }
}

pub(super) fn snapshot(symbol: &str, snapshot: &Snapshot<'_>) -> Body {
    book(MARKET_DATA_SNAPSHOT, &[snapshot.last_update.0], snapshot.levels, symbol)
}

/// The trades must have the same time.
pub(super) fn trades(symbol: &str, trades: &[TradeEntry]) -> Body {
    let time_us = trades.first().map_or(0, |trade| trade.time.0 / 1_000);
    let mut body = Body::new(INCREMENTAL_TRADE, &[time_us], Scale::EXACT);
    let mut out = Writer(&mut body.bytes);
    out.group32(TRADE_BYTES, trades.len());
    for trade in trades {
        out.u64(trade.id.0).u64(trade.price.0).u64(trade.quantity.0);
        out.u8(if trade.taker_side == Side::Buy { b'1' } else { b'2' });
    }
    out.text8(symbol);
    body
}

pub(super) fn book_update(symbol: &str, update: &BookUpdate) -> Body {
    let levels = SIDES.map(|side| {
        let changes = update.changes.iter().filter(|change| change.side == side);
        changes.map(|change| (change.price, change.quantity)).collect()
    });
    match update.first_update {
        Some(first) => book(INCREMENTAL_DEPTH, &[first.0, update.last_update.0], &levels, symbol),
        None => book(INCREMENTAL_BOOK_TICKER, &[update.last_update.0], &levels, symbol),
    }
}

/// A side must have at most 65,535 levels, and in a ticker at most 255. A deleted level has no size.
fn book(template: u16, updates: &[u64], sides: &Levels, symbol: &str) -> Body {
    let scale = Scale::fitting(sides.iter().flatten().map(|it| it.1.0).max().unwrap_or(0));
    let mut body = Body::new(template, updates, scale);
    let mut out = Writer(&mut body.bytes);
    for levels in sides {
        match template {
            INCREMENTAL_BOOK_TICKER => out.u8(LEVEL_BYTES).u8(levels.len() as u8),
            _ => out.u8(LEVEL_BYTES).u16(levels.len() as u16),
        };
        for &(price, quantity) in levels {
            let size = (quantity != Amount::ZERO).then(|| scale.mantissa(quantity.0).max(1));
            out.u64(price.0).optional_i64(size);
        }
    }
    out.text8(symbol);
    body
}
