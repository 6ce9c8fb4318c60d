//! Tests with the view thread held back, and one account on several order threads.

mod exchange;
mod fast_path;
mod long_queries;
mod slow_database;
mod standard_fix;

use std::collections::BTreeSet;
use std::thread;
use std::time::Duration;

use gateway_core::state::VIEW_LAG_MAX;
use protocol::command::{CancelAllOrders, RemoveKey};
use protocol::random::Random;
use protocol::{AccountId, Envelope, InstrumentId, Text};
use sdk::{Rest, Socket};
use serde_json::{Value, json};
use test_support::{pause, until};

use exchange::{Exchange, NOW_MS, ORDER_THREADS, credentials};

fn order() -> Value {
    json!({ "symbol": "XY", "side": "BUY", "type": "LIMIT_MAKER", "price": "1", "quantity": "1", "timestamp": NOW_MS })
}

fn send(socket: &mut Socket, method: &str, params: &Value) {
    socket.send(json!({ "id": method, "method": method, "params": params }).to_string()).unwrap();
}

fn next(socket: &mut Socket) -> Value {
    socket.receive(Duration::from_secs(60)).unwrap().unwrap()
}

fn rest(exchange: &Exchange, method: &str, path: &str, query: &str) -> Value {
    let query = format!("{query}&timestamp={NOW_MS}");
    let target = format!("/api/v3/{path}?{query}&signature={}", credentials().sign_text(&query));
    let rest =
        Rest::new(&format!("http://{}", exchange.address)).with_timeout(Duration::from_secs(60));
    rest.request(method, &target, &[("X-MBX-APIKEY", "key")], "").unwrap().json().unwrap()
}

fn ids(orders: &Value) -> BTreeSet<u64> {
    orders.as_array().unwrap().iter().map(|it| it["orderId"].as_u64().unwrap()).collect()
}

/// Places and cancels a few orders, each on any thread.
fn trade(random: &mut Random, traders: &mut [Socket], open: &mut BTreeSet<u64>) {
    for _ in 0..random.between(1, 6) {
        let trader = &mut traders[random.place(ORDER_THREADS)];
        if random.chance(2, 5)
            && let Some(id) = open.pop_last()
        {
            trader
                .call(
                    "order.cancel",
                    &json!({ "symbol": "XY", "orderId": id, "timestamp": NOW_MS }),
                )
                .unwrap();
        } else {
            open.insert(trader.call("order.place", &order()).unwrap()["orderId"].as_u64().unwrap());
        }
    }
}

/// Applies execution reports to `open`, up to the next response.
fn follow(socket: &mut Socket, open: &mut BTreeSet<u64>) -> Value {
    loop {
        let message = next(socket);
        match (message["event"]["i"].as_u64(), message["event"]["x"] == "NEW") {
            (Some(id), true) => assert!(open.insert(id)),
            (Some(id), false) => assert!(open.remove(&id)),
            (None, _) if message["id"].is_string() => return message,
            (None, _) => {}
        }
    }
}

#[test]
fn a_query_shows_exactly_the_orders_that_were_acknowledged_and_reported_before_it() {
    let (exchange, mut random) = (Exchange::start(&[]), Random::new(test_support::seed()));
    let (mut traders, mut open) = (exchange.sessions(), BTreeSet::new());
    let mut readers = exchange.sessions().map(|mut socket| {
        socket.call("userDataStream.subscribe", &json!({})).unwrap();
        (socket, BTreeSet::new())
    });
    let queued =
        |count| until("the query waits", || exchange.gateway.view_queue.job_count() == count);
    for _ in 0..25 {
        thread::scope(|scope| {
            let (hold, mut expected) = (exchange.hold_views(), Vec::new());
            for (reader, _) in &mut readers {
                trade(&mut random, &mut traders, &mut open);
                send(reader, "openOrders.status", &json!({ "timestamp": NOW_MS }));
                send(reader, "ping", &json!({}));
                expected.push(open.clone());
                queued(expected.len());
            }
            let (over_rest, before) =
                (scope.spawn(|| rest(&exchange, "GET", "openOrders", "symbol=XY")), open.clone());
            queued(expected.len() + 1);
            trade(&mut random, &mut traders, &mut open);
            drop(hold);
            assert_eq!(ids(&over_rest.join().unwrap()), before);
            for ((reader, reported), expected) in readers.iter_mut().zip(expected) {
                assert_eq!(ids(&follow(reader, reported)["result"]), expected);
                assert_eq!(*reported, expected);
                assert_eq!(follow(reader, reported)["id"], "ping");
            }
        });
    }
}

#[test]
fn a_deleted_key_is_rejected_on_every_thread() {
    let exchange = Exchange::start(&[]);
    let (mut sessions, _hold) = (exchange.sessions(), exchange.hold_views());
    sessions.iter_mut().for_each(|it| drop(it.call("order.place", &order()).unwrap()));
    exchange
        .node
        .lock()
        .execute(RemoveKey { envelope: Envelope::INTERNAL, key: Text::new("key").unwrap() });
    for session in &mut sessions {
        assert_eq!(session.request("order.place", &order()).unwrap()["error"]["code"], -2015);
    }
}

/// Sends 40 requests on each thread at once, and returns how many did not get this error.
fn count_passed(exchange: &Exchange, method: &str, params: &Value, code: i64) -> usize {
    let (sessions, _hold) = (exchange.sessions(), exchange.hold_views());
    thread::scope(|scope| {
        let counts = sessions.map(|mut socket| {
            scope.spawn(move || {
                let ids = Vec::from_iter((0..40).map(|_| socket.queue(method, params).unwrap()));
                ids.into_iter()
                    .filter(|id| socket.response(*id).unwrap()["error"]["code"] != code)
                    .count()
            })
        });
        counts.into_iter().map(|it| it.join().unwrap()).sum()
    })
}

#[test]
fn a_rate_limit_holds_exactly_across_the_threads() {
    let exchange = Exchange::start(&["limit ORDERS 100 per 10 SECOND"]);
    assert_eq!(count_passed(&exchange, "order.place", &order(), -1015), 100);
    let exchange = Exchange::start(&["limit REQUEST_WEIGHT 122 per 1 MINUTE"]);
    assert_eq!(
        count_passed(&exchange, "ping", &json!({}), -1003),
        122 - 2 * ORDER_THREADS,
        "a logon weighs 2"
    );
}

#[test]
fn orders_wait_while_the_views_are_too_far_behind() {
    let exchange = Exchange::start(&[]);
    let mut sessions = exchange.sessions();
    thread::scope(|scope| {
        let hold = exchange.hold_views();
        let (account, instrument) = (AccountId::NONE, InstrumentId::NONE);
        for _ in 0..=VIEW_LAG_MAX {
            exchange.node.lock().execute(CancelAllOrders {
                envelope: Envelope::INTERNAL,
                account,
                instrument,
            });
        }
        (0..ORDER_THREADS).for_each(|thread| drop(exchange.gateway.orders(thread)));
        let commands = exchange.node.lock().log.len();
        sessions.iter_mut().for_each(|it| send(it, "order.place", &order()));
        let query = "symbol=XY&side=BUY&type=LIMIT_MAKER&price=1&quantity=1";
        let over_rest = scope.spawn(|| rest(&exchange, "POST", "order", query));
        pause(Duration::from_millis(300));
        assert_eq!(exchange.node.lock().log.len(), commands);
        drop(hold);
        sessions.iter_mut().for_each(|it| assert_eq!(next(it)["status"], 200));
        assert!(over_rest.join().unwrap()["orderId"].is_u64());
    });
}
