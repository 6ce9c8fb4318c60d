//! The messages and responses of the venue with Binance's API.

use generator::GeneratedCandle;
use marketdata::Interval;
use marketdata::steering::Book;
use protocol::{Amount, MILLISECOND_NS, SCALE, Side, Stamp};
use serde_json::{Value, json};

use crate::market::{Market, Trade, level_texts, milliseconds};

pub(crate) const DESCRIPTION_PATH: &str = "/api/v3/exchangeInfo";
pub(crate) const SNAPSHOT_PATH: &str = "/api/v3/depth";

pub(crate) fn description(market: &Market) -> Value {
    let listing = &market.listing;
    let tick = listing.tick.to_string();
    let lot = listing.step.to_string();
    let filters = json!([
        { "filterType": "PRICE_FILTER", "minPrice": tick, "maxPrice": listing.price_max.to_string(), "tickSize": tick },
        { "filterType": "LOT_SIZE", "minQty": lot, "maxQty": listing.quantity_max.to_string(), "stepSize": lot },
    ]);
    let symbol = json!({
        "symbol": market.symbol(),
        "status": "TRADING",
        "baseAsset": market.definition.base.as_str(),
        "quoteAsset": market.definition.quote.as_str(),
        "baseAssetPrecision": 8,
        "quotePrecision": 8,
        "quoteAssetPrecision": 8,
        "orderTypes": ["LIMIT", "LIMIT_MAKER", "MARKET", "STOP_LOSS", "STOP_LOSS_LIMIT", "TAKE_PROFIT", "TAKE_PROFIT_LIMIT"],
        "icebergAllowed": true,
        "ocoAllowed": true,
        "otoAllowed": true,
        "quoteOrderQtyMarketAllowed": true,
        "allowTrailingStop": true,
        "cancelReplaceAllowed": true,
        "isSpotTradingAllowed": true,
        "filters": filters,
    });
    json!({ "timezone": "UTC", "rateLimits": [], "exchangeFilters": [], "symbols": [symbol] })
}

pub(crate) fn snapshot(market: &Market, step: u64, levels: usize) -> Value {
    let mut book = market.book(step);
    book.bids.truncate(levels);
    book.asks.truncate(levels);
    json!({ "lastUpdateId": step, "bids": level_texts(&book.bids), "asks": level_texts(&book.asks) })
}

fn message(market: &Market, stream: &str, data: &Value) -> Value {
    json!({ "stream": format!("{}@{stream}", market.symbol().to_lowercase()), "data": data })
}

pub(crate) fn update(market: &Market, previous: u64, step: u64, changes: &Book) -> Value {
    let data = json!({
        "e": "depthUpdate",
        "E": milliseconds(step),
        "s": market.symbol(),
        "U": previous + 1,
        "u": step,
        "b": level_texts(&changes.bids),
        "a": level_texts(&changes.asks),
    });
    message(market, "depth@100ms", &data)
}

pub(crate) fn trade(market: &Market, step: u64, trade: Trade) -> Value {
    let data = json!({
        "e": "aggTrade",
        "E": milliseconds(step),
        "s": market.symbol(),
        "a": trade.id,
        "p": trade.price.to_string(),
        "q": trade.quantity.to_string(),
        "f": trade.id,
        "l": trade.id,
        "T": milliseconds(step),
        "m": trade.taker == Side::Sell,
    });
    message(market, "aggTrade", &data)
}

/// The value of a volume at the candle's close.
pub(crate) fn quote_volume(volume: Amount, candle: &GeneratedCandle) -> String {
    Amount(volume.0 * i128::from(candle.close.0) / i128::from(SCALE)).to_string()
}

pub(crate) fn candle(interval: Interval, open: Stamp, candle: &GeneratedCandle) -> Value {
    let volume = candle.bought + candle.sold;
    json!([
        open.0 / MILLISECOND_NS,
        candle.open.to_string(),
        candle.high.to_string(),
        candle.low.to_string(),
        candle.close.to_string(),
        volume.to_string(),
        interval.close_time(open, 0).0 / MILLISECOND_NS,
        quote_volume(volume, candle),
        candle.trades,
        candle.bought.to_string(),
        quote_volume(candle.bought, candle),
        "0",
    ])
}
