//! The payloads of market streams that differ from spot's.

use accounts::Order;
use binance_streams::BookHistory;
use binance_streams::payload::{self, Top, head, level, top_fields};
use gateway_core::json::Json;
use marketdata::{AggregateTrade, Contract, Depth, DepthDiff};
use protocol::event::{OrderFilled, Trade};
use protocol::{Side, Stamp, UpdateId};

use crate::fields::Fields;
use crate::read::Listed;
use crate::{exchange_info, names};

/// The value of `st` for USD-M contracts.
const SYMBOL_TYPE: u8 = 1;

pub(super) fn pair_fields(json: &mut Json, symbol: &str) {
    json.text_field("ps", symbol);
    json.number_field("st", SYMBOL_TYPE);
}

pub(super) fn trade(json: &mut Json, symbol: &str, trade: &Trade, stamp: Stamp) {
    head(json, "trade", stamp, symbol);
    json.time_field("T", stamp);
    json.number_field("t", trade.trade.0);
    json.decimal_field("p", trade.price);
    json.decimal_field("q", trade.quantity);
    json.text_field("X", "MARKET");
    json.flag_field("m", trade.taker_side == Side::Sell);
}

pub(super) fn aggregate_trade(json: &mut Json, symbol: &str, run: &AggregateTrade) {
    head(json, "aggTrade", run.stamp, symbol);
    json.number_field("a", run.id.0);
    json.decimal_field("p", run.price);
    json.decimal_field("q", run.quantity);
    json.decimal_field("nq", run.quantity);
    json.number_field("f", run.first_trade.0);
    json.number_field("l", run.last_trade.0);
    json.time_field("T", run.stamp);
    json.flag_field("m", run.buyer_is_maker);
    json.number_field("st", SYMBOL_TYPE);
}

pub(super) fn book_ticker(json: &mut Json, symbol: &str, update: UpdateId, top: &Top, time: Stamp) {
    head(json, "bookTicker", time, symbol);
    json.time_field("T", time);
    json.number_field("u", update.0);
    top_fields(json, top);
    pair_fields(json, symbol);
}

/// `U` is the id of the book to which the changes apply, not that of the first change. Binance's procedure waits
/// for an event with `U <= lastUpdateId <= u`, which otherwise would never come after a snapshot of a quiet book.
fn depth_head(json: &mut Json, symbol: &str, last: UpdateId, history: BookHistory, time: Stamp) {
    head(json, "depthUpdate", time, symbol);
    json.time_field("T", history.changed.unwrap_or(time));
    json.number_field("U", history.previous.0);
    json.number_field("u", last.0);
    json.number_field("pu", history.previous.0);
    pair_fields(json, symbol);
}

pub(super) fn depth(
    json: &mut Json,
    symbol: &str,
    diff: &DepthDiff,
    history: BookHistory,
    time: Stamp,
) {
    depth_head(json, symbol, diff.last_update(), history, time);
    // Unlike on spot, Binance sends both sides with the lowest price first.
    let mut bids = diff.bids();
    bids.reverse();
    for (name, levels) in [("b", bids), ("a", diff.asks())] {
        json.array_field(name, |json| levels.into_iter().for_each(|it| level(json, it)));
    }
}

pub(super) fn partial_depth(
    json: &mut Json,
    symbol: &str,
    depth: &Depth,
    count: usize,
    history: BookHistory,
    time: Stamp,
) {
    depth_head(json, symbol, depth.last_update(), history, time);
    for (name, side) in [("b", Side::Buy), ("a", Side::Sell)] {
        json.array_field(name, |json| payload::levels(json, depth, side, count));
    }
}

pub(super) fn mark_price(json: &mut Json, contract: &Contract, time: Stamp) {
    head(json, "markPriceUpdate", time, contract.symbol());
    json.decimal_field("p", contract.mark);
    json.decimal_field("ap", contract.mark);
    json.decimal_field("i", contract.index);
    json.decimal_field("P", contract.index);
    json.rate_field("r", contract.funding_rate);
    json.time_field("T", contract.next_funding);
    json.number_field("st", SYMBOL_TYPE);
}

/// `fill` is the last fill of the liquidation order.
pub(super) fn liquidation(
    json: &mut Json,
    symbol: &str,
    order: &Order,
    fill: &OrderFilled,
    time: Stamp,
) {
    json.text_field("e", "forceOrder");
    json.time_field("E", time);
    json.object_field("o", |json| {
        json.text_field("s", symbol);
        json.text_field("S", order.side.as_str());
        json.text_field("o", "LIMIT");
        json.text_field("f", "IOC");
        json.decimal_field("q", order.quantity);
        json.decimal_field("p", order.price);
        json.decimal_field("ap", names::average_price(order));
        json.text_field("X", "FILLED");
        json.decimal_field("l", fill.quantity);
        json.decimal_field("z", order.executed);
        json.time_field("T", time);
    });
}

pub(super) fn contract_info(
    json: &mut Json,
    (instrument, contract): Listed<'_>,
    has_brackets: bool,
    time: Stamp,
) {
    head(json, "contractInfo", time, contract.symbol());
    json.text_field("ct", "PERPETUAL");
    json.time_field("dt", exchange_info::delivery_date(instrument));
    json.time_field("ot", contract.listed);
    json.text_field("cs", exchange_info::status(instrument));
    json.number_field("st", SYMBOL_TYPE);
    if !has_brackets {
        return;
    }
    json.array_field("bks", |json| {
        for (at, range) in contract.definition.ranges().enumerate() {
            let (leverage, next) =
                (range.bracket.leverage, contract.definition.brackets.get(at + 1));
            json.object(|json| {
                json.number_field("bs", at as u64 + 1);
                json.trimmed_number_field("bnf", range.floor.0);
                json.trimmed_number_field("bnc", range.bracket.cap.0);
                json.trimmed_number_field("mmr", range.bracket.rate);
                json.trimmed_number_field("cf", range.deduction.0);
                json.number_field("mi", next.map_or(1, |it| it.leverage + 1).min(leverage));
                json.number_field("ma", leverage);
            });
        }
    });
}
