//! The market streams that only futures have: mark prices, liquidations and changes of contracts.

use binance_streams::name::{MarketTopic, Speed, Topic};
use binance_streams::{Dialect, Elapsed, ExtraStreams, Publish};
use gateway_core::json::Json;
use gateway_core::state::Views;
use marketdata::Market;
use protocol::event::OrderFilled;
use protocol::{Event, OrderStatus, Price, Stamp};

use super::market_payload;

pub(crate) static DIALECT: Dialect = Dialect {
    is_futures: true,
    stream_of: super::address::any_stream,
    trade: market_payload::trade,
    aggregate_trade: market_payload::aggregate_trade,
    book_ticker: market_payload::book_ticker,
    depth: market_payload::depth,
    partial_depth: market_payload::partial_depth,
    ticker_tail: market_payload::pair_fields,
    extra_streams: Some(ExtraStreams { time_passed: send_mark_prices, event_applied }),
};

fn event_applied(streams: &mut dyn Publish, event: &Event, time: Stamp, views: &Views) {
    match event {
        Event::OrderFilled(fill) => send_liquidation(streams, fill, time, views),
        _ => send_contract_info(streams, event, time, &views.market),
    }
}

/// Sends the mark prices at the last interval boundary that was passed, whether or not they have changed.
fn send_mark_prices(streams: &mut dyn Publish, elapsed: Elapsed, views: &Views) {
    for speed in [Speed::Slow, Speed::Every3Seconds] {
        let Some(time) = elapsed.ends(speed.interval_ns()).last() else { continue };
        let priced = Vec::from_iter(views.market.contracts().filter(|(instrument, contract)| {
            contract.mark != Price::ZERO && !streams.awaits_prices(instrument, elapsed.before)
        }));
        for (instrument, contract) in &priced {
            streams.publish(instrument.id, Topic::MarkPrice(speed), &|json| {
                json.object(|json| market_payload::mark_price(json, contract, time));
            });
        }
        if !priced.is_empty() {
            streams.publish_to_market(MarketTopic::MarkPrices(speed), &|json| {
                json.array(|json| {
                    for (_, contract) in &priced {
                        json.object(|json| market_payload::mark_price(json, contract, time));
                    }
                });
            });
        }
    }
}

/// Publishes a liquidation order when its last fill has come.
fn send_liquidation(streams: &mut dyn Publish, fill: &OrderFilled, time: Stamp, views: &Views) {
    let Some((_, contract)) = views.market.contract(fill.instrument) else { return };
    let order = views.accounts.any_order(fill.order);
    let Some(order) =
        order.filter(|order| order.is_liquidation() && order.status == OrderStatus::Filled)
    else {
        return;
    };
    let write = |json: &mut Json| {
        json.object(|json| {
            market_payload::liquidation(json, contract.symbol(), order, fill, time);
            market_payload::pair_fields(json, contract.symbol());
        });
    };
    streams.publish(fill.instrument, Topic::Liquidation, &write);
    streams.publish_to_market(MarketTopic::Liquidations, &write);
}

fn send_contract_info(streams: &mut dyn Publish, event: &Event, time: Stamp, market: &Market) {
    let (id, has_brackets) = match event {
        Event::InstrumentDefined(event) => (event.instrument, true),
        Event::InstrumentStatusSet(event) => (event.instrument, false),
        Event::DelistingScheduled(event) => (event.instrument, false),
        Event::InstrumentDelisted(event) => (event.instrument, false),
        _ => return,
    };
    let Some(listed) = market.contract(id) else { return };
    streams.publish_to_market(MarketTopic::ContractInfo, &|json| {
        json.object(|json| market_payload::contract_info(json, listed, has_brackets, time));
    });
}
