//! Tests of long queries that wait, because the test holds the permits that they need.

use std::collections::BTreeSet;
use std::net::Shutdown;
use std::thread;
use std::time::Duration;

use gateway_core::Options;
use gateway_core::sizes::Sizes;
use gateway_core::state::long_queries::{LongWork, QueryGroup, QueryPermit, Requester};
use methods::Method;
use protocol::AccountId;
use sdk::Socket;
use serde_json::json;
use test_support::until;

use super::exchange::{Exchange, NOW_MS, credentials};
use super::{follow, ids, next, order, rest, send};

/// An exchange on which alice's list of open orders is long, and the permits of all lists.
fn exchange_with_busy_lists() -> (Exchange, Vec<QueryPermit>) {
    // Without pings, only the client ends a connection.
    let options = Options {
        has_tiny_sizes: true,
        ping_interval: Duration::from_secs(3_600),
        ..Options::default()
    };
    let exchange = Exchange::start_with(&[], options);
    let [mut trader, ..] = exchange.sessions();
    for _ in 0..=Sizes::TINY.short_list_max {
        trader.call("order.place", &order()).unwrap();
    }
    let permits = (0..Sizes::TINY.long_queries_max as u32).map(|number| {
        let requester = Requester::Account(AccountId(1_000 + number));
        let group = QueryGroup::Client {
            requester,
            is_socket: true,
            method: Method::Ping,
            interval: None,
            limit_bits: None,
        };
        exchange.gateway.shared.long_queries.try_permit(group, LongWork::List).unwrap()
    });
    let permits = permits.collect();
    (exchange, permits)
}

fn until_one_waits(exchange: &Exchange) {
    let gateway = &exchange.gateway;
    until("the query waits", || gateway.shared.long_queries.unfinished_count() == 1);
}

fn request_list(exchange: &Exchange, socket: &mut Socket) {
    send(socket, "openOrders.status", &json!({ "timestamp": NOW_MS }));
    until_one_waits(exchange);
}

#[test]
fn reports_and_short_queries_pass_a_list_that_waits_and_it_shows_a_later_moment() {
    let (exchange, permits) = exchange_with_busy_lists();
    let [mut reader, mut trader, _] = exchange.sessions();
    reader.call("userDataStream.subscribe", &json!({})).unwrap();
    request_list(&exchange, &mut reader);
    trader.call("depth", &json!({ "symbol": "XY" })).unwrap();
    let placed = trader.call("order.place", &order()).unwrap()["orderId"].clone();
    assert_eq!(next(&mut reader)["event"]["i"], placed);
    drop(permits);
    let listed = ids(&follow(&mut reader, &mut BTreeSet::new())["result"]);
    assert_eq!(listed.len(), Sizes::TINY.short_list_max + 2);
    assert_eq!(listed.last().copied(), placed.as_u64());
}

#[test]
fn cancel_on_disconnect_does_not_wait_for_a_query() {
    let ways_to_leave: [fn(&mut Socket); 2] = [
        |socket| socket.inner.close(None).unwrap(),
        |socket| socket.inner.get_ref().socket().shutdown(Shutdown::Both).unwrap(),
    ];
    for leave in ways_to_leave {
        let (exchange, permits) = exchange_with_busy_lists();
        let [mut bot, mut observer, _] = exchange.sessions();
        let logon = credentials().signed(json!({ "cancelOnDisconnect": true }), NOW_MS);
        bot.call("session.logon", &logon).unwrap();
        observer.call("userDataStream.subscribe", &json!({})).unwrap();
        request_list(&exchange, &mut bot);
        send(&mut bot, "order.place", &order());
        leave(&mut bot);
        // The order that it had sent is executed first.
        assert_eq!(next(&mut observer)["event"]["x"], "NEW");
        while next(&mut observer)["event"]["x"] != "CANCELED" {}
        drop(permits);
        let queries = &exchange.gateway.shared.long_queries;
        until("its query has ended", || queries.unfinished_count() == 0);
    }
}

#[test]
fn a_query_before_a_close_frame_or_a_half_close_gets_its_response() {
    let ways_to_close: [fn(&mut Socket); 2] = [
        |socket| socket.inner.close(None).unwrap(),
        |socket| socket.inner.get_ref().socket().shutdown(Shutdown::Write).unwrap(),
    ];
    for close in ways_to_close {
        let (exchange, permits) = exchange_with_busy_lists();
        let [mut bot, mut observer, _] = exchange.sessions();
        observer.call("userDataStream.subscribe", &json!({})).unwrap();
        request_list(&exchange, &mut bot);
        send(&mut bot, "order.place", &order());
        close(&mut bot);
        // The order passes the list only when the exchange has seen the close.
        assert_eq!(next(&mut observer)["event"]["x"], "NEW");
        drop(permits);
        assert_eq!(next(&mut bot)["id"], "order.place");
        assert_eq!(ids(&next(&mut bot)["result"]).len(), Sizes::TINY.short_list_max + 2);
    }
}

#[test]
fn a_query_that_outlasts_a_stop_gets_a_timeout() {
    let (exchange, permits) = exchange_with_busy_lists();
    thread::scope(|scope| {
        let response = scope.spawn(|| rest(&exchange, "GET", "openOrders", "symbol=XY"));
        until_one_waits(&exchange);
        exchange.stop();
        until("the stop has waited", || exchange.gateway.shared.long_queries.is_timed_out());
        drop(permits);
        assert_eq!(response.join().unwrap()["code"], -1007);
    });
}
