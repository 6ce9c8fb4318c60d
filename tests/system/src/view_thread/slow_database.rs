//! Tests with a history database that responds only when the test says so.

use std::collections::BTreeSet;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use accounts::{Fill, Order, OrderList, Owner, Page};
use gateway_core::state::link::{HistoryCallback, HistoryPoint};
use gateway_core::state::{Apis, HistoryError, HistoryLink, HistoryStore, publish_event};
use gateway_core::testing::host;
use gateway_core::{Options, Views};
use marketdata::{AggregateTrade, Bar, Interval, TradeRow};
use protocol::command::AccountName;
use protocol::instrument::Symbol;
use protocol::{AccountId, Event, Price, Stamp};
use sdk::Socket;
use serde_json::{Value, json};
use test_support::TIMEOUT;

use super::exchange::{Exchange, NOW_MS};
use super::{follow, ids, order, send};

const ORDERS: u64 = 30;

struct QueuedReads(Sender<HistoryCallback>);

impl HistoryLink for QueuedReads {
    fn read(&self, _: Duration, reader: HistoryCallback) {
        self.0.send(reader).unwrap();
    }
}

/// A database that has only orders.
struct Database(Views);

impl Database {
    /// It has the commands so far.
    fn of(exchange: &Exchange) -> Database {
        let mut views = Views::new(&Options::default(), host());
        for events in &exchange.node.lock().log {
            let Event::CommandBegan(began) = &events[0] else { panic!("{events:?}") };
            for event in events {
                publish_event(&mut views, &mut Apis::default().lock(), event, began);
            }
            views.settle();
        }
        Database(views)
    }
}

impl HistoryStore for Database {
    fn wait_for(&mut self, moment: HistoryPoint) -> Result<(), HistoryError> {
        assert!(moment.sequence <= self.0.sequence);
        Ok(())
    }

    fn written(&mut self) -> Result<Option<HistoryPoint>, HistoryError> {
        Ok(Some(HistoryPoint { before: self.0.stamp, sequence: self.0.sequence }))
    }

    fn orders(&mut self, of: &Owner, page: &Page) -> Result<Vec<Order>, HistoryError> {
        let orders = self.0.accounts.orders_in(of.account, of.instrument, page);
        Ok(orders.into_iter().map(|order| order.into_owned()).collect())
    }

    fn order_lists(
        &mut self,
        _: (AccountId, AccountName),
        _: &Page,
    ) -> Result<Vec<(OrderList, Symbol)>, HistoryError> {
        Err(HistoryError::Busy)
    }

    fn fills(&mut self, _: &Owner, _: u64, _: &Page) -> Result<Vec<Fill>, HistoryError> {
        Err(HistoryError::Busy)
    }

    fn trades(&mut self, _: Symbol, _: &Page) -> Result<Vec<TradeRow>, HistoryError> {
        Err(HistoryError::Busy)
    }

    fn aggregate_trades(
        &mut self,
        _: Symbol,
        _: &Page,
    ) -> Result<Vec<AggregateTrade>, HistoryError> {
        Err(HistoryError::Busy)
    }

    fn first_trade(&mut self, _: Symbol) -> Result<Option<Stamp>, HistoryError> {
        Err(HistoryError::Busy)
    }

    fn bars(
        &mut self,
        _: Symbol,
        _: Interval,
        _: (Stamp, Stamp),
    ) -> Result<(Option<Price>, Vec<Bar>), HistoryError> {
        Err(HistoryError::Busy)
    }
}

/// A bot that has asked for all its orders. The first is open, and the views have evicted most others.
struct WaitingBot {
    socket: Socket,
    reads: Receiver<HistoryCallback>,
    exchange: Exchange,
}

impl WaitingBot {
    fn start() -> (WaitingBot, HistoryCallback) {
        let (sender, reads) = channel();
        let options = Options { closed_orders_max: 2, ..Options::default() };
        let exchange =
            Exchange::start_with_history(&[], options, Some(Box::new(QueuedReads(sender))));
        let [mut socket, ..] = exchange.sessions();
        socket.call("userDataStream.subscribe", &json!({})).unwrap();
        socket.call("order.place", &order()).unwrap();
        let mut bot = WaitingBot { socket, reads, exchange };
        bot.close_orders();
        bot.socket.call("ping", &json!({})).unwrap();
        bot.socket.events.clear();
        let params = json!({ "symbol": "XY", "orderId": 1, "timestamp": NOW_MS });
        send(&mut bot.socket, "allOrders", &params);
        let read = bot.reads.recv_timeout(TIMEOUT).unwrap();
        (bot, read)
    }

    fn close_orders(&mut self) {
        let mut order = order();
        order["type"] = "LIMIT".into();
        order["timeInForce"] = "IOC".into();
        for _ in 0..ORDERS {
            self.socket.call("order.place", &order).unwrap();
        }
    }

    /// Cancels the first order, which is then evicted too.
    fn trade(&mut self) {
        let params = json!({ "symbol": "XY", "orderId": 1, "timestamp": NOW_MS });
        self.socket.call("order.cancel", &params).unwrap();
        self.close_orders();
        self.socket.call("ping", &json!({})).unwrap();
        assert!(self.socket.events.drain(..).any(|message| message["event"]["x"] == "CANCELED"));
    }

    #[track_caller]
    fn expect_orders(&mut self, count: u64, first_status: &str) {
        let orders: Value = follow(&mut self.socket, &mut BTreeSet::new())["result"].take();
        assert_eq!(ids(&orders), BTreeSet::from_iter(1..=count));
        assert_eq!(orders[0]["status"], first_status);
    }
}

#[test]
fn a_query_that_nothing_has_passed_shows_the_moment_of_its_request() {
    let (mut bot, read) = WaitingBot::start();
    read(Ok(&mut Database::of(&bot.exchange)));
    bot.expect_orders(1 + ORDERS, "NEW");
}

#[test]
fn orders_and_reports_pass_a_query_that_waits_and_it_shows_a_later_moment() {
    let (mut bot, read) = WaitingBot::start();
    bot.trade();
    read(Ok(&mut Database::of(&bot.exchange)));
    bot.expect_orders(1 + 2 * ORDERS, "CANCELED");
}

#[test]
fn a_query_reads_again_if_its_rows_are_older_than_the_reports_before_it() {
    let (mut bot, read) = WaitingBot::start();
    let mut earlier = Database::of(&bot.exchange);
    bot.trade();
    read(Ok(&mut earlier));
    let read = bot.reads.recv_timeout(TIMEOUT).unwrap();
    read(Ok(&mut Database::of(&bot.exchange)));
    bot.expect_orders(1 + 2 * ORDERS, "CANCELED");
}
