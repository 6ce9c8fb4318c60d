//! A gateway without sockets, and a client that compares what it gets from `@orders` with an engine.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use binance_api::endpoint::{Call, Handler};
use binance_api::params::Params;
use binance_spot::SPOT as ENDPOINTS;
use binance_streams::Name;
use binance_streams::Streams;
use engine::Engine;
use gateway_core::error::ApiError;
use gateway_core::json::TimeUnit;
use gateway_core::state::{Apis, SharedState, publish_event};
use gateway_core::testing::wire::drain;
use gateway_core::testing::{host, shared};
use gateway_core::wire::outbox::Outbox;
use gateway_core::{Options, Views};
use marketdata::orders::FIRST_NEW_ID;
use protocol::event::{CommandBegan, Trade};
use protocol::{Event, InstrumentId, OrderId, Price, Quantity, Side, Stamp};
use serde_json::Value;

use super::local_book::{LocalBook, id, number, units};

/// The views and streams of a gateway.
pub struct Gateway {
    pub shared: SharedState,
    pub views: Views,
    apis: Apis,
    spot: Arc<parking_lot::Mutex<Streams>>,
    command: Option<CommandBegan>,
}

impl Gateway {
    pub fn new() -> Gateway {
        let options = Options::default();
        let (views, mut apis) = (Views::new(&options, host()), Apis::default());
        let spot = apis.register(Streams::new(&options), &views);
        Gateway { shared: shared(&options), views, apis, spot, command: None }
    }

    pub fn publish(&mut self, events: &[Event]) {
        for event in events {
            if let Event::CommandBegan(began) = event {
                self.command = Some(*began);
            }
            publish_event(&mut self.views, &mut self.apis.lock(), event, &self.command.unwrap());
        }
    }

    pub fn end_command(&mut self) {
        self.apis.lock().end_command(&self.views);
    }

    pub fn subscribe(&mut self, symbol: &str) -> Arc<Outbox> {
        let outbox = Arc::new(Outbox::new(self.shared.options.outbox));
        let streams = &mut *self.spot.lock();
        let connection = streams.connect(Arc::clone(&outbox), TimeUnit::Millisecond, false);
        let name = Name::parse(&format!("{}@orders", symbol.to_lowercase())).unwrap();
        streams.subscribe(connection, &[name], &self.views.market).unwrap();
        outbox
    }

    pub fn snapshot(&self, symbol: &str, is_socket: bool) -> Result<Value, ApiError> {
        let Handler::Snapshot(handler) = ENDPOINTS.of_name("depth.orders").unwrap().handler else {
            panic!("not a snapshot")
        };
        let query = format!("symbol={symbol}");
        let (params, unit) = (&Params::of_rest(&query, "").unwrap(), TimeUnit::Millisecond);
        let call = Call {
            shared: &self.shared,
            params,
            unit,
            now: Stamp(0),
            deadline: Stamp::NEVER,
            caller: None,
            is_socket,
        };
        Ok(serde_json::from_str(&handler(&self.views, &call)?()?).unwrap())
    }
}

/// Takes the queued messages.
pub fn messages(outbox: &Outbox) -> Vec<Value> {
    let mut texts = Vec::new();
    assert_eq!(drain(outbox, &mut texts), None);
    assert!(texts.iter().all(|text| text.len() < 64 * 1024));
    texts.iter().map(|text| serde_json::from_str(text).unwrap()).collect()
}

struct Subscriber {
    symbol: String,
    outbox: Arc<Outbox>,
    book: LocalBook,
    /// The engine's order behind each public id; `None` for a level of a synthetic book.
    orders: BTreeMap<u64, Option<OrderId>>,
    added: BTreeSet<u64>,
}

/// Subscribes to every instrument when it is defined.
pub struct Follower {
    pub gateway: Gateway,
    subscribers: BTreeMap<InstrumentId, Subscriber>,
    /// The number of changes of each kind. An order that is added under a new id counts as `NEW_ID` too.
    pub counts: BTreeMap<String, u64>,
}

impl Follower {
    pub fn new() -> Follower {
        Follower { gateway: Gateway::new(), subscribers: BTreeMap::new(), counts: BTreeMap::new() }
    }

    /// Publishes the events of the command that the engine has just executed, and checks every book.
    pub fn follow(&mut self, engine: &Engine, events: &[Event]) {
        self.gateway.publish(events);
        self.gateway.end_command();
        for (instrument, subscriber) in &mut self.subscribers {
            let mut changes = Vec::new();
            for mut message in messages(&subscriber.outbox) {
                assert_eq!(number(&message["u"]), engine.last_sequence().0);
                subscriber.book.apply(&message).unwrap();
                changes.append(message["c"].as_array_mut().unwrap());
            }
            subscriber.check_changes(&changes, &trades(events, *instrument), &mut self.counts);
            subscriber.check_book(engine, *instrument);
            if engine.last_sequence().0.is_multiple_of(20) {
                subscriber
                    .book
                    .assert_equals(&self.gateway.snapshot(&subscriber.symbol, false).unwrap());
            }
        }
        for event in events {
            if let Event::InstrumentDefined(it) = event
                && !self.subscribers.contains_key(&it.instrument)
            {
                let symbol = it.definition.symbol.to_string();
                let outbox = self.gateway.subscribe(&symbol);
                let book = LocalBook::of(&self.gateway.snapshot(&symbol, false).unwrap());
                let (orders, added) = Default::default();
                self.subscribers
                    .insert(it.instrument, Subscriber { symbol, outbox, book, orders, added });
            }
        }
    }
}

fn trades(events: &[Event], instrument: InstrumentId) -> Vec<Trade> {
    let trades = events.iter().flat_map(|event| match event {
        Event::Trade(trade) => vec![*trade],
        Event::SourceTraded(traded) => traded.each().map(|it| it.1).collect(),
        _ => Vec::new(),
    });
    trades.filter(|it| it.instrument == instrument).collect()
}

impl Subscriber {
    /// Every trade appears once and executes its maker, no id is used twice, and there are no other fields.
    fn check_changes(
        &mut self,
        changes: &[Value],
        trades: &[Trade],
        counts: &mut BTreeMap<String, u64>,
    ) {
        let mut trades = trades.iter();
        for change in changes {
            let kind = change["x"].as_str().unwrap();
            *counts.entry(kind.to_owned()).or_default() += 1;
            let is_known = |name: &String| ["x", "i", "S", "p", "q", "t"].contains(&name.as_str());
            assert!(change.as_object().unwrap().keys().all(is_known), "{change}");
            if kind == "ADDED" {
                assert!(self.added.insert(id(&change["i"])), "{change}");
                *counts.entry("NEW_ID".to_owned()).or_default() +=
                    u64::from(id(&change["i"]) >= FIRST_NEW_ID);
            }
            if change["t"].is_null() {
                continue;
            }
            let trade = trades.next().unwrap();
            assert_eq!(
                (
                    number(&change["t"]),
                    units(&change["p"]),
                    units(&change["q"]),
                    change["S"].as_str()
                ),
                (
                    trade.trade.0,
                    trade.price.0,
                    trade.quantity.0,
                    Some(trade.taker_side.opposite().as_str())
                )
            );
            if kind == "EXECUTED" {
                self.check_id(id(&change["i"]), Some(trade.maker_order));
            }
        }
        assert_eq!(trades.next(), None);
    }

    fn check_book(&mut self, engine: &Engine, instrument: InstrumentId) {
        let is_auction = engine.order_book(instrument).unwrap().is_collecting();
        let at = engine.last_sequence();
        assert_eq!(self.book.is_auction, is_auction, "{} at {at}", self.symbol);
        for &side in Side::ALL {
            let expected =
                if is_auction { Vec::new() } else { displayed(engine, instrument, side) };
            let rows = self.book.rows(side);
            assert_eq!(
                rows.iter().map(|it| (it.1, it.2)).collect::<Vec<_>>(),
                expected.iter().map(|it| (it.1, it.2)).collect::<Vec<_>>(),
                "{} {side} at {at}",
                self.symbol
            );
            rows.iter().zip(expected).for_each(|(row, order)| self.check_id(row.0, order.0));
        }
    }

    /// A public id is the order id or a new one, and always stands for the same order.
    fn check_id(&mut self, id: u64, order: Option<OrderId>) {
        assert!(id >= FIRST_NEW_ID || order == Some(OrderId(id)), "{id} is {order:?}");
        assert_eq!(*self.orders.entry(id).or_insert(order), order, "{id}");
    }
}

/// One side of the engine's book in priority order. A synthetic level comes after the orders of its price.
pub fn displayed(
    engine: &Engine,
    instrument: InstrumentId,
    side: Side,
) -> Vec<(Option<OrderId>, Price, Quantity)> {
    let book = engine.order_book(instrument).unwrap();
    let real: BTreeMap<_, _> = book.levels(side).map(|it| (it.price, it)).collect();
    let (mut resting, mut rows) = (book.resting(side), Vec::new());
    for level in book.public_levels(side) {
        let (orders, quantity) =
            real.get(&level.price).map_or((0, 0), |it| (it.orders, it.quantity.0));
        let queue = resting.by_ref().take(orders as usize);
        rows.extend(queue.map(|(order, shown)| (Some(order), level.price, shown)));
        if level.quantity.0 > quantity {
            rows.push((None, level.price, Quantity((level.quantity.0 - quantity) as u64)));
        }
    }
    assert_eq!(resting.next(), None);
    rows
}
