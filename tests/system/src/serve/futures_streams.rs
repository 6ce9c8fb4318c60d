//! The futures streams and listen keys of a real server.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::api::{Trader, rows, units};
use super::child::{Server, Setting};
use super::http::{Http, Reply};
use super::socket::Socket;

const SYMBOL: &str = "LTCUSDT";
pub(super) const LISTEN_KEY: &str = "/fapi/v1/listenKey";

/// Gives the demo's accounts futures wallets, and pins the mark at 100.
pub(super) fn prepare(server: &Server) {
    for account in ["demo-a", "demo-b"] {
        let deposit = json!({ "account": account, "asset": "USDT.F", "amount": "1000" });
        server.admin("POST", "deposits", &deposit).ok();
    }
    server.admin("PUT", "instruments/LTCUSDT.P/prices", &json!({ "mark": "100" })).ok();
}

pub(super) fn limit(trader: &mut Trader, side: &str, price: &str) -> Reply {
    let (kind, time) = (("type", "LIMIT"), ("timeInForce", "GTC"));
    let order =
        [("symbol", SYMBOL), ("side", side), kind, time, ("quantity", "1"), ("price", price)];
    trader.call("POST", "/fapi/v1/order", &order)
}

pub(super) fn new_listen_key(trader: &mut Trader) -> String {
    trader.call("POST", LISTEN_KEY, &[]).ok()["listenKey"].as_str().unwrap().to_owned()
}

/// Opens a socket, and waits until the names in its path are subscribed.
pub(super) fn subscribed(base: &str, path: &str) -> Socket {
    let mut socket = Socket::open(base, path);
    socket.call("LIST_SUBSCRIPTIONS", &json!([]));
    socket
}

/// Returns the events that the exchange has sent so far.
pub(super) fn events(socket: &mut Socket) -> Vec<Value> {
    socket.send(r#"{"id":"end","method":"LIST_SUBSCRIPTIONS"}"#);
    std::iter::repeat_with(|| socket.next()).take_while(|it| it["id"] != "end").collect()
}

/// Returns the types of those events; for an order, what happened to it.
pub(super) fn kinds(socket: &mut Socket) -> Vec<String> {
    let kind = |it: &Value| it["o"]["x"].as_str().or(it["e"].as_str()).unwrap().to_owned();
    events(socket).iter().map(kind).collect()
}

#[test]
fn a_futures_book_synchronises_from_a_quiet_snapshot_and_no_other_path_shows_it() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    prepare(&server);
    let (mut maker, mut taker) = (server.trader("demo-a"), server.trader("demo-b"));
    let names =
        "ltcusdt@depth@100ms/ltcusdt.p@depth@100ms/ltcusdt@trade/ltcusdt.p@trade/!bookTicker";
    let mut others =
        ["/ws", "/market/ws"].map(|it| subscribed(&server.ws, &format!("{it}/{names}")));
    let snapshot = || Http::new(&server.http).get("/fapi/v1/depth?symbol=LTCUSDT").ok();
    let asks = |levels: &Value| -> BTreeMap<i128, i128> {
        rows(levels).iter().map(|it| (units(&it[0]), units(&it[1]))).collect()
    };
    limit(&mut maker, "SELL", "101").ok();

    let mut socket = subscribed(&server.ws, "/public/ws/ltcusdt@depth@100ms");
    let first = snapshot();
    let (mut id, mut book) = (first["lastUpdateId"].as_u64().unwrap(), asks(&first["asks"]));
    for price in ["102", "103"] {
        limit(&mut maker, "SELL", price).ok();
        let event = socket.next();
        let [from, to, previous] = ["U", "u", "pu"].map(|it| event[it].as_u64().unwrap());
        assert!(from <= id && id <= to && previous == id, "{event} after {id}");
        book.extend(asks(&event["a"]));
        id = to;
    }
    limit(&mut taker, "BUY", "101").ok();
    book.extend(asks(&socket.next()["a"]));
    book.retain(|_, quantity| *quantity != 0);
    assert_eq!((book.len(), &book), (2, &asks(&snapshot()["asks"])));
    assert_eq!(others.each_mut().map(events), [Vec::<Value>::new(), Vec::new()]);
}

#[test]
fn a_futures_book_at_0ms_sends_each_change_on_its_own() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    prepare(&server);
    let mut maker = server.trader("demo-a");
    let mut changes = subscribed(&server.ws, "/public/ws/ltcusdt@depth@0ms");
    let mut best = subscribed(&server.ws, "/public/ws/ltcusdt@depth5@0ms");
    assert_eq!(best.next()["a"], json!([]));
    let prices = ["101.00000000", "102.00000000", "103.00000000"];
    for price in prices {
        limit(&mut maker, "SELL", price).ok();
    }
    let (mut asks, mut last) = (Vec::new(), None);
    for price in prices {
        let (event, level) = (changes.next(), json!([price, "1.00000000"]));
        assert_eq!(event["a"], json!([level]));
        assert!(last.is_none_or(|last| event["pu"].as_u64() == Some(last)), "{event}");
        last = event["u"].as_u64();
        asks.push(level);
        assert_eq!(best.next()["a"], json!(asks));
    }
}

#[test]
fn a_futures_listen_key_that_has_ended_never_works_again() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    prepare(&server);
    let api_key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let (mut bot, mut other) = (Trader::new(&server, &api_key), server.trader("demo-b"));
    let key = new_listen_key(&mut bot);
    assert_eq!(new_listen_key(&mut bot), key);
    assert_eq!(other.call("PUT", LISTEN_KEY, &[("listenKey", &key)]).rejection(), (400, -1125));

    let mut spot = server.logged_on(&api_key);
    spot.ok("userDataStream.subscribe", &json!({}));
    let mut all = subscribed(&server.ws, &format!("/private/ws/{key}"));
    let mut some =
        subscribed(&server.ws, &format!("/private/ws?listenKey={key}&events=ACCOUNT_UPDATE"));
    limit(&mut other, "SELL", "100").ok();
    limit(&mut bot, "BUY", "100").ok();
    assert_eq!(kinds(&mut all), ["NEW", "TRADE_LITE", "ACCOUNT_UPDATE", "TRADE"]);
    assert_eq!(kinds(&mut some), ["ACCOUNT_UPDATE"]);
    assert_eq!(spot.events_so_far(), Vec::<Value>::new());

    bot.call("DELETE", LISTEN_KEY, &[]).ok();
    assert_eq!(bot.call("PUT", LISTEN_KEY, &[]).rejection(), (400, -1125));
    let second = new_listen_key(&mut bot);
    assert_ne!(second, key);
    let mut again = subscribed(&server.ws, &format!("/private/ws/{key}"));
    limit(&mut bot, "BUY", "99").ok();
    for socket in [&mut all, &mut some, &mut again] {
        assert_eq!(kinds(socket), ["listenKeyExpired"]);
    }

    server.stop();
    let server = setting.start();
    let mut after_restart = subscribed(&server.ws, &format!("/private/ws/{second}"));
    assert_eq!(kinds(&mut after_restart), ["listenKeyExpired"]);
    let third = new_listen_key(&mut Trader::new(&server, &api_key));
    let mut revoked = subscribed(&server.ws, &format!("/private/ws/{third}"));
    server.admin("DELETE", &format!("keys/{}", api_key.key), &Value::Null).ok();
    limit(&mut server.trader("demo-a"), "BUY", "98").ok();
    assert_eq!(kinds(&mut revoked), ["listenKeyExpired"]);
}

/// The figures are those of a real user stream of Binance.
#[test]
fn transfers_and_funding_of_a_cross_position_change_the_wallet_and_list_no_position() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    prepare(&server);
    server.admin("PUT", "instruments/LTCUSDT.P/prices", &json!({ "mark": "85.067" })).ok();
    server.admin("PUT", "accounts/demo-a/positions/LTCUSDT.P", &json!({ "quantity": "1" })).ok();
    let mut trader = server.trader("demo-a");
    let mut wallet = units(&trader.get("/fapi/v3/balance", &[])[0]["balance"]);
    let mut socket =
        subscribed(&server.ws, &format!("/private/ws/{}", new_listen_key(&mut trader)));
    for direction in ["MAIN_UMFUTURE", "UMFUTURE_MAIN"] {
        let transfer = [("type", direction), ("asset", "USDT"), ("amount", "10")];
        trader.call("POST", "/sapi/v1/asset/transfer", &transfer).ok();
    }
    server.admin("POST", "instruments/LTCUSDT.P/funding", &json!({ "rate": "0.00001" })).ok();

    let expected = [("DEPOSIT", "10"), ("WITHDRAW", "-10"), ("FUNDING_FEE", "-0.00085067")];
    for (reason, change) in expected {
        let (event, change) = (socket.next(), units(&json!(change)));
        let update = &event["a"];
        wallet += change;
        assert_eq!((&update["m"], &update["P"]), (&json!(reason), &json!([])), "{event}");
        let figures = ["bc", "wb", "cw"].map(|name| units(&update["B"][0][name]));
        assert_eq!(figures, [change, wallet, wallet], "{event}");
    }
}
