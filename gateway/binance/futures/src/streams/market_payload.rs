//! The payloads of market streams that differ from spot's.

use accounts::Order;
use binance_streams::BookHistory;
use binance_streams::payload::{Top, head, level, top_fields};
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
    json.word("ps", symbol);
    json.count("st", SYMBOL_TYPE);
}

pub(super) fn trade(json: &mut Json, symbol: &str, trade: &Trade, stamp: Stamp) {
    head(json, "trade", stamp, symbol);
    json.stamp("T", stamp);
    json.count("t", trade.trade.0);
    json.amount("p", trade.price);
    json.amount("q", trade.quantity);
    json.word("X", "MARKET");
    json.flag("m", trade.taker_side == Side::Sell);
}

pub(super) fn aggregate_trade(json: &mut Json, symbol: &str, run: &AggregateTrade) {
    head(json, "aggTrade", run.stamp, symbol);
    json.count("a", run.id.0);
    json.amount("p", run.price);
    json.amount("q", run.quantity);
    json.amount("nq", run.quantity);
    json.count("f", run.first_trade.0);
    json.count("l", run.last_trade.0);
    json.stamp("T", run.stamp);
    json.flag("m", run.buyer_is_maker);
    json.count("st", SYMBOL_TYPE);
}

pub(super) fn book_ticker(json: &mut Json, symbol: &str, update: UpdateId, top: &Top, time: Stamp) {
    head(json, "bookTicker", time, symbol);
    json.stamp("T", time);
    json.count("u", update.0);
    top_fields(json, top);
    pair_fields(json, symbol);
}

/// `U` is the id of the book to which the changes apply, not that of the first change. Binance's procedure waits
/// for an event with `U <= lastUpdateId <= u`, which otherwise would never come after a snapshot of a quiet book.
fn depth_head(json: &mut Json, symbol: &str, last: UpdateId, history: BookHistory, time: Stamp) {
    head(json, "depthUpdate", time, symbol);
    json.stamp("T", history.changed.unwrap_or(time));
    json.count("U", history.previous.0);
    json.count("u", last.0);
    json.count("pu", history.previous.0);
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
    for (name, levels) in [("b", diff.bids()), ("a", diff.asks())] {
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
        let best = depth.levels(side).take(count);
        json.array_field(name, |json| best.for_each(|it| level(json, (it.price, it.quantity))));
    }
}

pub(super) fn mark_price(json: &mut Json, contract: &Contract, time: Stamp) {
    head(json, "markPriceUpdate", time, contract.symbol());
    json.amount("p", contract.mark);
    json.amount("ap", contract.mark);
    json.amount("i", contract.index);
    json.amount("P", contract.index);
    json.rate("r", contract.funding_rate);
    json.stamp("T", contract.next_funding);
    json.count("st", SYMBOL_TYPE);
}

/// `fill` is the last fill of the liquidation order.
pub(super) fn liquidation(
    json: &mut Json,
    symbol: &str,
    order: &Order,
    fill: &OrderFilled,
    time: Stamp,
) {
    json.word("e", "forceOrder");
    json.stamp("E", time);
    json.object_field("o", |json| {
        json.word("s", symbol);
        json.word("S", order.side.as_str());
        json.word("o", "LIMIT");
        json.word("f", "IOC");
        json.amount("q", order.quantity);
        json.amount("p", order.price);
        json.amount("ap", names::average_price(order));
        json.word("X", "FILLED");
        json.amount("l", fill.quantity);
        json.amount("z", order.executed);
        json.stamp("T", time);
    });
}

pub(super) fn contract_info(
    json: &mut Json,
    (instrument, contract): Listed<'_>,
    has_brackets: bool,
    time: Stamp,
) {
    head(json, "contractInfo", time, contract.symbol());
    json.word("ct", "PERPETUAL");
    json.stamp("dt", exchange_info::delivery_date(instrument));
    json.stamp("ot", contract.listed);
    json.word("cs", exchange_info::status(instrument));
    json.count("st", SYMBOL_TYPE);
    if !has_brackets {
        return;
    }
    json.array_field("bks", |json| {
        for (at, range) in contract.definition.ranges().enumerate() {
            let (leverage, next) =
                (range.bracket.leverage, contract.definition.brackets.get(at + 1));
            json.object(|json| {
                json.count("bs", at as u64 + 1);
                json.fraction("bnf", range.floor.0);
                json.fraction("bnc", range.bracket.cap.0);
                json.fraction("mmr", range.bracket.rate);
                json.fraction("cf", range.deduction.0);
                json.count("mi", next.map_or(1, |it| it.leverage + 1).min(leverage));
                json.count("ma", leverage);
            });
        }
    });
}
