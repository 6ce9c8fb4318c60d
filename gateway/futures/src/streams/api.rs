//! The state of the futures streams, and its handling of the core's notifications.

use gateway_binance::streams::name::{MarketTopic, Speed, Topic};
use gateway_binance::streams::{Elapsed, Streams};
use gateway_core::Options;
use gateway_core::json::Json;
use gateway_core::state::{ClientApi, Views};
use marketdata::{FeedSource, Market};
use protocol::event::{CommandBegan, OrderFilled};
use protocol::{Event, InstrumentId, OrderStatus, Price, Stamp};

use super::listen_keys::ListenKeys;
use super::margin_calls::MarginCalls;
use super::market_payload::{self, DIALECT};
use super::user_data::UserEvents;

pub struct FuturesStreams {
    pub(super) streams: Streams,
    pub(super) keys: ListenKeys,
    user_events: UserEvents,
    margin_calls: MarginCalls,
}

impl FuturesStreams {
    pub fn new(options: &Options) -> FuturesStreams {
        FuturesStreams {
            streams: Streams::with_dialect(options, &DIALECT),
            keys: ListenKeys::default(),
            user_events: UserEvents::default(),
            margin_calls: MarginCalls::default(),
        }
    }

    /// Sends the mark prices at the last interval boundary that was passed, whether or not they have changed.
    fn send_mark_prices(&mut self, elapsed: Elapsed, market: &Market) {
        for speed in [Speed::Slow, Speed::Every3Seconds] {
            let Some(time) = elapsed.ends(speed.interval_ns()).last() else { continue };
            let priced = || market.contracts().filter(|it| it.1.mark != Price::ZERO);
            for (instrument, contract) in priced() {
                self.streams.publish(instrument.id, Topic::MarkPrice(speed), &|json| {
                    json.object(|json| market_payload::mark_price(json, contract, time));
                });
            }
            if priced().next().is_some() {
                self.streams.publish_to_market(MarketTopic::MarkPrices(speed), &|json| {
                    json.array(|json| {
                        for (_, contract) in priced() {
                            json.object(|json| market_payload::mark_price(json, contract, time));
                        }
                    });
                });
            }
        }
    }

    /// Publishes a liquidation order when its last fill has come.
    fn send_liquidation(&mut self, fill: &OrderFilled, time: Stamp, views: &Views) {
        let Some((_, contract)) = views.market.contract(fill.instrument) else { return };
        let order = views.accounts.any_order(fill.order);
        let Some(order) =
            order.filter(|it| it.is_liquidation() && it.status == OrderStatus::Filled)
        else {
            return;
        };
        let write = |json: &mut Json| {
            json.object(|json| {
                market_payload::liquidation(json, contract.symbol(), order, fill, time);
                market_payload::pair_fields(json, contract.symbol());
            });
        };
        self.streams.publish(fill.instrument, Topic::Liquidation, &write);
        self.streams.publish_to_market(MarketTopic::Liquidations, &write);
    }

    fn send_contract_info(&mut self, event: &Event, time: Stamp, market: &Market) {
        let (id, has_brackets) = match event {
            Event::InstrumentDefined(it) => (it.instrument, true),
            Event::InstrumentStatusSet(it) => (it.instrument, false),
            Event::DelistingScheduled(it) => (it.instrument, false),
            Event::InstrumentDelisted(it) => (it.instrument, false),
            _ => return,
        };
        let Some(listed) = market.contract(id) else { return };
        self.streams.publish_to_market(MarketTopic::ContractInfo, &|json| {
            json.object(|json| market_payload::contract_info(json, listed, has_brackets, time));
        });
    }
}

impl ClientApi for FuturesStreams {
    fn is_idle(&self) -> bool {
        self.streams.is_unused() && self.keys.is_empty()
    }

    fn start(&mut self, views: &Views) {
        self.streams.begin(views.stamp, views.sequence);
    }

    fn began(&mut self, command: &CommandBegan, views: &Views) {
        self.margin_calls.send_due(views, &self.keys);
        self.streams.advance(command.stamp, command.sequence, &views.market, views);
        if !self.streams.is_idle() {
            let elapsed = Elapsed { before: views.stamp, now: command.stamp };
            self.send_mark_prices(elapsed, &views.market);
        }
    }

    fn trade_began(&mut self, instrument: InstrumentId, command: &CommandBegan, views: &Views) {
        self.streams.advance_instrument(instrument, command.stamp, &views.market);
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan, views: &Views) {
        self.streams.apply(event, command.stamp, command.sequence, &views.market);
        if let Event::OrderFilled(fill) = event
            && !self.streams.is_idle()
        {
            self.send_liquidation(fill, command.stamp, views);
        }
        self.send_contract_info(event, command.stamp, &views.market);
        if !self.keys.is_empty() {
            self.margin_calls.note(event);
            self.user_events.apply(event, command.stamp, views, &mut self.keys);
        }
    }

    fn settle(&mut self, views: &Views) {
        self.margin_calls.send_due(views, &self.keys);
        self.streams.settle(views.stamp, views.sequence, &views.market);
    }

    fn feeds_began(&mut self, views: &Views) {
        self.streams.feeds_began(&views.market, &views.venues);
    }

    fn source_changed(&mut self, source: &FeedSource, is_live: bool) {
        self.streams.source_changed(source, is_live);
    }

    fn feeds_settled(&mut self, now: Stamp, views: &Views) {
        self.streams.advance_feeds(now, &views.market, views);
    }

    fn wants_each_update(&self) -> bool {
        self.streams.wants_each_update()
    }

    fn next_message(&self, next_update: Stamp) -> Stamp {
        self.streams.next_message(next_update)
    }

    fn wake_subscribers(&mut self) {
        self.streams.wake_subscribers();
    }

    fn sweep(&mut self, now: Stamp, views: &Views) {
        self.keys.end_expired(now, views.stamp);
    }

    fn end_user_streams(&mut self, _: Stamp) {
        self.keys.close_connections();
    }

    fn shut_down(&mut self, now: Stamp) {
        self.streams.shut_down(now);
    }
}
