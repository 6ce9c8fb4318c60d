//! `/page/market`: what the table of all symbols needs beside their tickers. Through the API, that would take two
//! requests for each symbol, from the rate limit of the bots on the same address.

use std::collections::BTreeMap;

use gateway_core::calendar::write_trading_day;
use gateway_core::json::{Json, TimeUnit};
use marketdata::{Instrument, Market};
use protocol::{Amount, Side};

/// The levels of each side that count for the imbalance.
const LEVELS: usize = 5;

pub(super) fn rows(market: &Market, names: &BTreeMap<String, String>) -> String {
    Json::objects(TimeUnit::Millisecond, market.all_instruments(), |json, instrument| {
        write_row(instrument, json);
        if let Some(name) = names.get(instrument.symbol()) {
            json.text_field("name", name);
        }
    })
}

fn write_row(instrument: &Instrument, json: &mut Json) {
    json.text_field("symbol", instrument.symbol());
    json.text_field("status", instrument.definition.status.as_str());
    json.flag_field("isDelisted", instrument.is_delisted);
    json.decimal_field("last", instrument.last_price().unwrap_or_default());
    for (name, side) in [("bids", Side::Buy), ("asks", Side::Sell)] {
        let best = instrument.depth.levels(side).take(LEVELS);
        json.decimal_field(name, best.map(|level| level.quantity).sum::<Amount>());
    }
    if let Some(auction) = instrument.auction.filter(|auction| auction.is_collecting) {
        json.object_field("auction", |json| {
            json.decimal_field("price", auction.price);
            json.decimal_field("quantity", auction.quantity);
            json.text_field("surplusSide", auction.surplus_side.as_str());
            json.decimal_field("surplus", auction.surplus);
        });
    }
    if let Some(day) = &instrument.day {
        write_trading_day(json, day);
        json.flag_field("hasClosingAuction", day.is_in_final_auction || day.final_auction.0 > 0);
    }
}
