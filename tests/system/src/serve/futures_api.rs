//! The REST and WebSocket API of futures on a real server: errors, batches, history and rate limits.

use serde_json::{Value, json};

use super::api::{Trader, now_ms, rows, units};
use super::child::Setting;
use super::futures_streams::{limit, prepare};
use super::http::{Http, Reply};
use super::socket::Socket;

const BID: &str = "symbol=LTCUSDT side=BUY type=LIMIT timeInForce=GTC quantity=1 price=99";
const STOP: &str =
    "algoType=CONDITIONAL symbol=LTCUSDT side=SELL type=STOP_MARKET quantity=1 triggerPrice=90";

/// Sends `VERB path name=value …`. The last value of a name counts, and an empty one removes the name.
fn send(trader: &mut Trader, request: &str) -> Reply {
    let mut words = request.split(' ');
    let (verb, path) = (words.next().unwrap(), words.next().unwrap());
    let mut pairs: Vec<(&str, &str)> = Vec::new();
    for (name, value) in words.map(|it| it.split_once('=').unwrap()) {
        pairs.retain(|it| it.0 != name);
        pairs.extend((!value.is_empty()).then_some((name, value)));
    }
    let path = if path.starts_with('/') { path.to_owned() } else { format!("/fapi/v1/{path}") };
    trader.call(verb, &path, &pairs)
}

fn column(list: &Value, name: &str) -> Value {
    rows(list).iter().map(|row| row[name].clone()).collect()
}

#[test]
fn bad_futures_requests_get_binances_codes_and_change_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    prepare(&server);
    let mut trader = server.trader("demo-a");
    let before = trader.get("/fapi/v2/account", &[]);
    let (order, algo) = (format!("POST order {BID}"), format!("POST algoOrder {STOP}"));
    let transfer = "POST /sapi/v1/asset/transfer type=UMFUTURE_MAIN asset=USDT";
    let cases = [
        (-1121, format!("{order} symbol=LTCUSDT.P")),
        (-1102, format!("{order} timeInForce=")),
        (-1115, format!("{order} timeInForce=DAY")),
        (-1102, format!("{order} timeInForce=GTD")),
        (-1116, format!("{order} type=LIMIT_MAKER")),
        (-1106, format!("{order} type=MARKET timeInForce=")),
        (-1106, format!("{order} positionSide=LONG reduceOnly=true")),
        (-2022, format!("{order} reduceonly=true")),
        (-1101, format!("{order} reduceOnly=false reduceonly=true")),
        (-2013, "GET order SYMBOL=LTCUSDT orderid=7".to_owned()),
        (-1102, "GET userTrades fromId=1".to_owned()),
        (-1111, format!("{order} quantity=1.0001")),
        (-4003, format!("{order} quantity=-1")),
        (-4005, format!("{order} quantity=90000000000")),
        (-4015, format!("{order} newClientOrderId={}", "a".repeat(37))),
        (-1106, format!("{order} priceMatch=QUEUE")),
        (-5037, format!("{order} price= priceMatch=BEST")),
        (-1102, format!("{algo} triggerPrice= stopPrice=90")),
        (-4137, format!("{algo} closePosition=true")),
        (-4509, format!("{algo} closePosition=true quantity=")),
        (-1106, format!("{algo} type=TRAILING_STOP_MARKET callbackRate=1")),
        (-2007, format!("{algo} type=TRAILING_STOP_MARKET triggerPrice= callbackRate=0.09")),
        (-2013, "PUT order symbol=LTCUSDT orderId=0 side=BUY quantity=1 price=99".to_owned()),
        (-2011, "DELETE algoOrder algoId=7".to_owned()),
        (-1130, "POST batchOrders batchOrders=[]".to_owned()),
        (-4082, "POST batchOrders batchOrders=[{},{},{},{},{},{}]".to_owned()),
        (-4028, "POST leverage symbol=LTCUSDT leverage=65556".to_owned()),
        (-4049, "POST positionMargin symbol=LTCUSDT amount=1 type=1".to_owned()),
        (-4165, "GET userTrades symbol=LTCUSDT startTime=1 endTime=700000000".to_owned()),
        (-4021, "GET depth symbol=LTCUSDT limit=7".to_owned()),
        (-4055, format!("{transfer} amount=-1")),
        (-5013, format!("{transfer} amount=99999999")),
        (-1108, format!("{transfer} amount=1 asset=USDT.F")),
    ];
    for (code, request) in cases {
        assert_eq!(send(&mut trader, &request).rejection(), (400, code), "{request}");
    }
    let batch = json!([{ "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeinforce": "GTC", "quantity": 1,
                         "price": "99", "reduceonly": "true" }]);
    assert_eq!(
        send(&mut trader, &format!("POST batchOrders batchOrders={batch}")).ok()[0]["code"],
        -2022
    );
    assert_eq!(send(&mut trader, "GET userTrades").ok(), json!([]));
    send(&mut trader, &format!("POST order/test {BID} unknown=1")).ok();
    assert_eq!(trader.get("/fapi/v2/account", &[]), before);
    assert_eq!(send(&mut trader, "GET allOrders symbol=LTCUSDT").ok(), json!([]));
}

#[test]
fn a_futures_batch_has_a_result_for_each_item_and_history_survives_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    prepare(&server);
    let (mut trader, mut other) = (server.trader("demo-a"), server.trader("demo-b"));
    limit(&mut other, "SELL", "100").ok();
    let bid = |price: &str| {
        json!({ "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC",
                "quantity": 1, "price": price, "newClientOrderId": format!("at/{price}") })
    };
    let batch = json!([bid("100"), bid("0"), bid("106"), 5, bid("98")]);
    let placed = send(&mut trader, &format!("POST batchOrders batchOrders={batch}")).ok();
    assert_eq!(column(&placed, "code"), json!([null, -4001, -4016, -1130, null]));
    assert_eq!(column(&placed, "status"), json!(["NEW", null, null, null, "NEW"]));
    let performance = server.admin("GET", "accounts/demo-a/performance", &Value::Null).ok();
    assert_eq!(performance["rejectedOrders"], 3);
    let cancel = r#"DELETE batchOrders symbol=LTCUSDT origclientorderidlist=["at/100","at/98"]"#;
    let canceled = send(&mut trader, cancel).ok();
    assert_eq!((&canceled[0]["code"], &canceled[1]["status"]), (&json!(-2011), &json!("CANCELED")));
    send(&mut trader, &format!("POST algoOrder {STOP} reduceOnly=true")).ok();
    server.admin("POST", "instruments/LTCUSDT.P/funding", &json!({ "rate": "0.001" })).ok();

    let history = |trader: &mut Trader| {
        ["allOrders", "userTrades", "allAlgoOrders", "/fapi/v3/positionRisk", "fundingRate"]
            .map(|route| send(trader, &format!("GET {route} symbol=LTCUSDT")).ok())
    };
    let before = history(&mut trader);
    assert_eq!(before.each_ref().map(|it| rows(it).len()), [2, 1, 1, 1, 1]);
    assert_eq!(column(&before[0], "status"), json!(["FILLED", "CANCELED"]));
    server.stop();
    let server = setting.start();
    let mut trader = server.trader("demo-a");
    assert_eq!(history(&mut trader), before);
    let income = send(&mut trader, "GET income").ok();
    let total: i128 = rows(&income).iter().map(|row| units(&row["income"])).sum();
    assert_eq!(total, units(&trader.get("/fapi/v3/balance", &[])[0]["balance"]));
}

#[test]
fn the_totals_of_a_futures_account_equal_the_figures_of_its_only_wallet() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    prepare(&server);
    let mut trader = server.trader("demo-a");
    limit(&mut server.trader("demo-b"), "SELL", "100").ok();
    limit(&mut trader, "BUY", "100").ok();
    limit(&mut trader, "BUY", "99").ok();
    server.admin("PUT", "instruments/LTCUSDT.P/prices", &json!({ "mark": "101" })).ok();
    for route in ["/fapi/v2/account", "/fapi/v3/account"] {
        let account = trader.get(route, &[]);
        let wallet = rows(&account["assets"]).iter().find(|row| row["asset"] == "USDT").unwrap();
        for (total, name) in [
            ("totalInitialMargin", "initialMargin"),
            ("totalMaintMargin", "maintMargin"),
            ("totalWalletBalance", "walletBalance"),
            ("totalUnrealizedProfit", "unrealizedProfit"),
            ("totalMarginBalance", "marginBalance"),
            ("totalPositionInitialMargin", "positionInitialMargin"),
            ("totalOpenOrderInitialMargin", "openOrderInitialMargin"),
            ("totalCrossWalletBalance", "crossWalletBalance"),
            ("totalCrossUnPnl", "crossUnPnl"),
            ("availableBalance", "availableBalance"),
        ] {
            assert_eq!(units(&account[total]), units(&wallet[name]), "{route}: {total}");
        }
        let profit = units(&wallet["unrealizedProfit"]);
        assert!(profit > 0, "{account}");
        assert_eq!(units(&wallet["marginBalance"]), units(&wallet["walletBalance"]) + profit);
        let position = units(&account["totalPositionInitialMargin"]);
        let orders = units(&account["totalOpenOrderInitialMargin"]);
        assert!(position > 0 && orders > 0, "{account}");
        assert_eq!(units(&account["totalInitialMargin"]), position + orders);
    }
}

#[test]
fn futures_have_their_own_rate_limits_and_socket_methods() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    prepare(&server);
    let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let (mut trader, mut http) = (Trader::new(&server, &key), Http::new(&server.http));
    let mut limited = Trader::new(&server, &server.key("demo-a", &["TRADE"]));
    let placed = limit(&mut limited, "BUY", "99");
    assert_eq!(placed.header("x-mbx-order-count-1m"), Some("1"));
    let spot = trader.get("/api/v3/rateLimit/order", &[]);
    assert!(rows(&spot).iter().all(|limit| limit["count"] == 0), "{spot}");
    // 60 of these use the weight of a minute. The count may restart once in between.
    let mut replies = (0..121).map(|_| http.get("/fapi/v1/ticker/24hr"));
    let rejected = replies.find(|reply| reply.status != 200).unwrap();
    assert_eq!(rejected.rejection(), (429, -1003));
    assert_eq!(rejected.header("x-mbx-used-weight-1m"), Some("2440"));
    assert_eq!(http.get("/api/v3/ping").header("x-mbx-used-weight-1m"), Some("1"));

    let (mut socket, timestamp) = (Socket::open(&server.ws, "/ws-fapi/v1"), now_ms());
    let payload = format!("apiKey={}&timestamp={timestamp}", key.key);
    let signature = trader.sign(&payload);
    let logon = json!({ "apiKey": key.key, "timestamp": timestamp, "signature": signature });
    socket.ok("session.logon", &logon);
    assert!(Socket::try_open(&server.ws, "/ws-fapi/v1?cancelOnDisconnect=true").is_err());
    let params = json!({ "symbol": "LTCUSDT", "timestamp": timestamp });
    let positions = socket.ok("v2/account.position", &params);
    assert_eq!(units(&positions[0]["bidNotional"]), units(&json!("99.00000000")));
    for lacking in ["openOrders.status", "userDataStream.subscribe", "order.cancelReplace"] {
        assert_eq!(socket.call(lacking, &params)["error"]["code"], -1020, "{lacking}");
    }
}
