//! Tests of responses that need a complete exchange: orders by quote quantity, test orders, order counting,
//! filters of user data, and the start and end of a WebSocket API connection.

use sdk::Message;
use serde_json::{Value, json};
use test_support::TIMEOUT;

use super::api::{DAY_MS, Trader, avoid_end_of_window, rows, units};
use super::child::{Server, Setting};
use super::socket::{ReadResult, Socket};

/// A cheap symbol with coarse lots for market orders.
const CHEAP: &str = r#"
[[instrument]]
symbol = "LTCBNB"
base = "LTC"
quote = "BNB"
reference_price = "0.1"
quote_order_qty_market_allowed = true
price_filter = { min_price = "0.00000001", max_price = "1000", tick_size = "0.00000001" }
lot_size = { min_qty = "0.1", max_qty = "900", step_size = "0.1" }
market_lot_size = { min_qty = "1", max_qty = "8", step_size = "0.5" }
"#;

#[test]
fn order_responses_are_as_documented() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), CHEAP).start();
    let (mut a, mut b) = (server.trader("demo-a"), server.trader("demo-b"));
    a_test_order_needs_no_funds(&mut a);
    a_market_order_by_quote_fits_the_lots(&mut a, &mut b);
    nothing_is_traded_for_nothing(&mut a, &mut b);
    what_was_amended_away_is_exhausted(&mut a, &mut b);
    a_filter_lets_through_what_it_names(&server, &mut a);
    server.stop();
}

fn market(trader: &mut Trader, side: &str, quantity: (&str, &str)) -> Result<Value, (i64, String)> {
    let order = [("symbol", "LTCBNB"), ("side", side), ("type", "MARKET"), quantity];
    let reply = trader.call("POST", "/api/v3/order", &order);
    let response = reply.json();
    match response["code"].as_i64() {
        Some(code) => Err((code, response["msg"].as_str().unwrap().to_owned())),
        None => Ok(response),
    }
}

fn a_test_order_needs_no_funds(a: &mut Trader) {
    let test = |a: &mut Trader, kind: &str, quantity: &str, price: &str| {
        let order = [
            ("symbol", "LTCBNB"),
            ("side", "SELL"),
            ("type", kind),
            ("quantity", quantity),
            ("price", price),
        ];
        a.call("POST", "/api/v3/order/test", &order).json()
    };
    a.limit("LTCBNB", "BUY", "1", "1").ok();
    // A test order checks neither the funds nor whether it would match.
    assert_eq!(test(a, "LIMIT_MAKER", "900", "1"), json!({}));
    assert_eq!(test(a, "LIMIT_MAKER", "900.05", "1")["code"], -1013);
    assert_eq!(test(a, "LIMIT_MAKER", "1", "0")["msg"], "Invalid price.");
    a.call("DELETE", "/api/v3/openOrders", &[("symbol", "LTCBNB")]).ok();
}

fn a_market_order_by_quote_fits_the_lots(a: &mut Trader, b: &mut Trader) {
    let nobody = market(a, "BUY", ("quoteOrderQty", "1")).unwrap_err();
    let text = "Order book liquidity is less than symbol minimum quantity.";
    assert_eq!(nobody, (-2010, text.to_owned()));
    b.limit("LTCBNB", "SELL", "0.7", "0.1").ok();
    let little = market(a, "BUY", ("quoteOrderQty", "1")).unwrap_err();
    assert_eq!(little.0, -2010, "{little:?}");
    b.limit("LTCBNB", "SELL", "20", "0.1").ok();
    // 4.3 would be affordable in lots of LOT_SIZE, 4 in those of MARKET_LOT_SIZE.
    let bought = market(a, "BUY", ("quoteOrderQty", "0.43")).unwrap();
    assert_eq!(
        (&bought["executedQty"], &bought["status"]),
        (&json!("4.00000000"), &json!("FILLED"))
    );
    let most = market(a, "BUY", ("quoteOrderQty", "1.9")).unwrap();
    assert_eq!((&most["executedQty"], &most["status"]), (&json!("8.00000000"), &json!("FILLED")));
    let least = market(a, "BUY", ("quoteOrderQty", "0.09")).unwrap_err();
    assert_eq!(least, (-1013, "Filter failure: MARKET_LOT_SIZE".to_owned()));
    b.call("DELETE", "/api/v3/openOrders", &[("symbol", "LTCBNB")]).ok();
}

fn nothing_is_traded_for_nothing(a: &mut Trader, b: &mut Trader) {
    let rejected = b.limit("LTCBNB", "SELL", "0.5", "0.00000001").json();
    let text = "Price * QTY is zero or less.";
    assert_eq!((&rejected["code"], &rejected["msg"]), (&json!(-1013), &json!(text)));
    b.limit("LTCBNB", "SELL", "2.5", "0.00000001").ok();
    for _ in 0..3 {
        let _ = a.limit("LTCBNB", "BUY", "1.2", "0.00000001");
    }
    let trades = a.get("/api/v3/myTrades", &[("symbol", "LTCBNB")]);
    assert!(rows(&trades).iter().all(|trade| units(&trade["quoteQty"]) > 0), "{trades}");
    for trader in [a, b] {
        let _ = trader.call("DELETE", "/api/v3/openOrders", &[("symbol", "LTCBNB")]);
    }
}

fn what_was_amended_away_is_exhausted(a: &mut Trader, b: &mut Trader) {
    let id = a.limit("LTCUSDT", "SELL", "10", "100").ok()["orderId"].to_string();
    b.limit("LTCUSDT", "BUY", "4", "100").ok();
    let order = [("symbol", "LTCUSDT"), ("orderId", &id)];
    let less = [order[0], order[1], ("newQty", "4")];
    a.call("PUT", "/api/v3/order/amend/keepPriority", &less).ok();
    assert_eq!(a.get("/api/v3/order", &order)["expiryReason"], "EXHAUSTED");
}

fn a_filter_lets_through_what_it_names(server: &Server, a: &mut Trader) {
    let mut socket = server.logged_on(&server.key("demo-a", &["TRADE", "USER_DATA"]));
    for (filter, code) in [
        (json!({ "s": ["NOTHING"] }), -1121),
        (json!({ "a": ["NOTHING"] }), -1108),
        (json!({ "e": [] }), -1130),
        (json!({}), -1130),
        (json!(["s"]), -1135),
    ] {
        let rejected = socket.call("userDataStream.subscribe", &json!({ "filter": filter }));
        assert_eq!(rejected["error"]["code"], code, "{filter}: {rejected}");
    }
    let filter = json!({ "s": ["LTCUSDT"], "e": ["executionReport"], "x": ["CANCELED"] });
    socket.ok("userDataStream.subscribe", &json!({ "filter": filter }));
    for symbol in ["LTCBNB", "LTCUSDT"] {
        a.limit(symbol, "BUY", "1", "90").ok();
        a.call("DELETE", "/api/v3/openOrders", &[("symbol", symbol)]).ok();
    }
    let event = socket.next()["event"].take();
    assert_eq!((&event["s"], &event["x"]), (&json!("LTCUSDT"), &json!("CANCELED")));
}

#[test]
fn a_new_order_that_was_not_attempted_counts() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut trader = Trader::new(&server, &server.key("demo-a", &["TRADE", "USER_DATA"]));
    let replace = [
        ("symbol", "LTCUSDT"),
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("price", "90"),
        ("cancelReplaceMode", "STOP_ON_FAILURE"),
        ("cancelOrderId", "123456"),
    ];
    let counts = |trader: &mut Trader| {
        let limits = trader.get("/api/v3/rateLimit/order", &[]);
        rows(&limits).iter().map(|it| it["count"].as_u64().unwrap()).max()
    };
    assert_eq!(counts(&mut trader), Some(0));
    let rejected = trader.call("POST", "/api/v3/order/cancelReplace", &replace).json();
    assert_eq!(rejected["data"]["newOrderResult"], "NOT_ATTEMPTED", "{rejected}");
    assert_eq!(counts(&mut trader), Some(1));
    server.stop();
}

#[test]
fn a_connection_of_the_api_checks_its_format_and_repeats_pings() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let rejected = Socket::try_open(&server.ws, "/ws-api/v3?responseFormat=sbe").err().unwrap();
    assert!(rejected.starts_with("400 ") && rejected.contains("sbeSchemaId"), "{rejected}");
    let pong = |path: &str, payload: &'static [u8]| {
        let mut socket = Socket::open(&server.ws, path);
        socket.try_send(Message::Pong(payload.into())).unwrap();
        socket
    };
    let mut empty = pong("/ws-api/v3?responseFormat=json", b"");
    empty.ok("ping", &json!({}));
    assert!(matches!(pong("/ws-api/v3", b"no ping had this").until_closed(), (_, 1008, _)));
    let mut stream = pong("/ws/ltcusdt@trade", b"no ping had this");
    stream.send(json!({ "id": 1, "method": "LIST_SUBSCRIPTIONS" }).to_string());
    assert!(matches!(stream.next_within(TIMEOUT), ReadResult::Message(_)));
    server.stop();
}
