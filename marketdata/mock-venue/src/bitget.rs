//! The messages and responses of the venue with Bitget's API, version 2.

use generator::GeneratedCandle;
use marketdata::Interval;
use marketdata::steering::Book;
use protocol::number::DECIMALS;
use protocol::{MILLISECOND_NS, Side, Stamp};
use serde_json::{Value, json};

use crate::binance::quote_volume;
use crate::market::{Market, Trade, level_texts, milliseconds};

pub(crate) const DESCRIPTION_PATH: &str = "/api/v2/spot/public/symbols";
/// More than a book has, which tells a reader that the snapshot is complete.
const SNAPSHOT_LEVELS_MAX: usize = 400;

pub(crate) fn response(data: &Value) -> Value {
    json!({ "code": "00000", "msg": "success", "data": data })
}

pub(crate) fn description(market: &Market) -> Value {
    let places = |unit: u64| (DECIMALS as u32 - unit.ilog10()).to_string();
    response(&json!([{
        "symbol": market.symbol(),
        "baseCoin": market.definition.base.as_str(),
        "quoteCoin": market.definition.quote.as_str(),
        "pricePrecision": places(market.listing.tick.0),
        "quantityPrecision": places(market.listing.step.0),
        "status": "online",
    }]))
}

fn message(market: &Market, action: &str, channel: &str, step: u64, data: &Value) -> Value {
    let argument = json!({ "instType": "SPOT", "channel": channel, "instId": market.symbol() });
    json!({ "action": action, "arg": argument, "data": [data], "ts": milliseconds(step) })
}

fn book_data(step: u64, previous: u64, book: &Book) -> Value {
    json!({
        "bids": level_texts(&book.bids),
        "asks": level_texts(&book.asks),
        "seq": step,
        "pseq": previous,
        "ts": milliseconds(step).to_string(),
    })
}

pub(crate) fn snapshot(market: &Market, step: u64) -> Value {
    let mut data = book_data(step, 0, &market.book(step));
    data["maxDepth"] = SNAPSHOT_LEVELS_MAX.into();
    message(market, "snapshot", "books", step, &data)
}

pub(crate) fn update(market: &Market, previous: u64, step: u64, changes: &Book) -> Value {
    message(market, "update", "books", step, &book_data(step, previous, changes))
}

pub(crate) fn trade(market: &Market, step: u64, trade: Trade) -> Value {
    let data = json!({
        "ts": milliseconds(step).to_string(),
        "price": trade.price.to_string(),
        "size": trade.quantity.to_string(),
        "side": if trade.taker == Side::Buy { "buy" } else { "sell" },
        "tradeId": trade.id.to_string(),
    });
    message(market, "update", "trade", step, &data)
}

/// Parses a granularity such as `5min`, `4h` or `1Dutc`.
pub(crate) fn interval(granularity: &str) -> Option<Interval> {
    Interval::parse(&granularity.to_lowercase().replace("min", "m").replace("utc", ""))
}

pub(crate) fn candle(open: Stamp, candle: &GeneratedCandle) -> Value {
    let volume = candle.bought + candle.sold;
    json!([
        (open.0 / MILLISECOND_NS).to_string(),
        candle.open.to_string(),
        candle.high.to_string(),
        candle.low.to_string(),
        candle.close.to_string(),
        volume.to_string(),
        quote_volume(volume, candle),
        quote_volume(volume, candle),
    ])
}
