//! Tests that SBE responses and user data events have the same values as those in JSON.
//!
//! Two servers get the same random commands, one over JSON and one over SBE. The second also gets every query in
//! both formats, and sends its events in both.

use std::collections::BTreeSet;

use binance_spot::SPOT as ENDPOINTS;
use protocol::random::Random;
use serde_json::{Value, json};

use super::api::{DAY_MS, Trader, avoid_end_of_window, logon_parameters, now_ms};
use super::child::{Server, Setting};
use super::http::Http;
use super::socket::Socket;

const JSON_PATH: &str = "/ws-api/v3?timeUnit=MICROSECOND";
const SBE_PATH: &str = "/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=6";
const SBE_HEADERS: [(&str, &str); 2] = [("Accept", "application/sbe"), ("X-MBX-SBE", "3:6")];
const SYMBOL: &str = "LTCUSDT";
const ROUNDS: usize = 4;
const COMMANDS_PER_ROUND: usize = 80;

/// The fields of JSON for which schema 3:6 has no place, each after the path of its object.
const JSON_ONLY: &[&str] = &[
    "exchangeInfo.result.timezone",
    "exchangeInfo.result.serverTime",
    "symbols.quotePrecision",
    "symbols.permissions",
    "account.status.result.makerCommission",
    "account.status.result.takerCommission",
    "account.status.result.buyerCommission",
    "account.status.result.sellerCommission",
    "order.place.result.preventedMatchId",
    "order.cancel.result.preventedMatchId",
    "cancelAll.result.preventedMatchId",
    "newOrderResponse.preventedMatchId",
    "cancelResponse.preventedMatchId",
    "orderReports.preventedMatchId",
    "amendedOrder.preventedMatchId",
    "amendedOrder.preventedQuantity",
    "amendedOrder.quoteOrderQty",
    "amendedOrder.expiryReason",
];
/// Times that differ between two queries.
const CURRENT_TIMES: [&str; 6] =
    ["serverTime", "openTime", "closeTime", "timestamp", "connectedSince", "authorizedSince"];

/// Asserts that `sbe` has every value of `json`. With `is_twin` they are of two servers, whose times differ.
#[track_caller]
fn check(sbe: &Value, json: &Value, path: &str, is_twin: bool) {
    let is_time = |it: &Value| it.as_u64().is_some_and(|it| it > 1_000_000_000_000_000);
    // JSON leaves out the trailing zeros of some decimals.
    let units = |text: &str| sbe::Decimal::parse(text)?.mantissa_at(-12);
    let name = path.rsplit('.').next().unwrap();
    match (sbe, json) {
        (Value::Null, _) if JSON_ONLY.iter().any(|it| path.ends_with(it)) => {}
        (Value::Array(ours), Value::Object(_)) if name == "listStatus" => {
            check(&ours[0], json, path, is_twin);
        }
        (Value::Object(_), Value::Object(fields)) => {
            for (name, value) in fields {
                let sbe = if name == "amendedOrder" { sbe } else { &sbe[name] };
                check(sbe, value, &format!("{path}.{name}"), is_twin);
            }
        }
        // A set has the order of its bits.
        (Value::Array(ours), Value::Array(theirs))
            if name.ends_with("Types") || name.ends_with("Modes") =>
        {
            let set = |names: &[Value]| names.iter().map(Value::to_string).collect::<BTreeSet<_>>();
            assert_eq!(set(ours), set(theirs), "{path}");
        }
        (Value::Array(ours), Value::Array(theirs)) => {
            // The last item of a kline is unused.
            let is_kline = path.ends_with("lines.result") && theirs.first().is_some_and(is_time);
            assert_eq!(ours.len(), theirs.len() - usize::from(is_kline), "{path}");
            ours.iter().zip(theirs).for_each(|(ours, theirs)| check(ours, theirs, path, is_twin));
        }
        _ if (is_twin || CURRENT_TIMES.contains(&name)) && is_time(sbe) && is_time(json) => {}
        // A generated client order id.
        (Value::String(ours), Value::String(theirs)) if is_twin && theirs.len() == 22 => {
            assert_eq!(ours.len(), 22, "{path}");
        }
        (Value::String(ours), Value::String(theirs)) if units(theirs).is_some() => {
            assert_eq!(units(ours), units(theirs), "{path}");
        }
        (Value::String(ours), _) if ours == "NON_REPRESENTABLE" => assert_eq!(json, "EXHAUSTED"),
        _ => assert_eq!(sbe, json, "{path}"),
    }
}

fn logged_on(server: &Server, account: &str, path: &str) -> Socket {
    let key = server.key(account, &["TRADE", "USER_DATA", "UNLIMITED"]);
    let mut socket = Socket::open(&server.ws, path);
    let params = logon_parameters(&key, now_ms());
    assert_eq!(socket.ok("session.logon", &params)["apiKey"], key.key.as_str());
    assert_eq!(socket.ok("userDataStream.subscribe", &json!({}))["subscriptionId"], 0);
    socket
}

/// One account's connections.
struct Account {
    twin: Socket,
    json: Socket,
    sbe: Socket,
    rest: Trader,
}

impl Account {
    fn new(server: &Server, twin: &Server, name: &str) -> Account {
        Account {
            twin: logged_on(twin, name, JSON_PATH),
            json: logged_on(server, name, JSON_PATH),
            sbe: logged_on(server, name, SBE_PATH),
            rest: server.trader(name),
        }
    }

    /// Sends a request in SBE. A REST response gets the shape of one of the WebSocket API.
    fn call_sbe(&mut self, method: &str, params: &Value, is_rest: bool) -> Value {
        let Some(endpoint) = ENDPOINTS.of_name(method).filter(|_| is_rest) else {
            return call(&mut self.sbe, method, params);
        };
        let text = |it: &Value| it.as_str().map_or_else(|| it.to_string(), str::to_owned);
        let pairs: Vec<_> =
            params.as_object().unwrap().iter().map(|it| (it.0, text(it.1))).collect();
        let pairs: Vec<_> = pairs.iter().map(|it| (it.0.as_str(), it.1.as_str())).collect();
        let target = format!(
            "{}?{}",
            endpoint.method.spot_route().unwrap().path,
            self.rest.signed(&pairs, now_ms())
        );
        let headers = [SBE_HEADERS[0], SBE_HEADERS[1], ("X-MBX-APIKEY", &self.rest.key)];
        let reply = self.rest.http.request(
            endpoint.method.spot_route().unwrap().verb,
            &target,
            &headers,
            "",
        );
        json!({ "status": reply.status, if reply.status == 200 { "result" } else { "error" }: reply.sbe() })
    }

    /// Returns the number of events.
    fn check_events(&mut self) -> usize {
        let (ours, theirs) = (self.sbe.events_so_far(), self.json.events_so_far());
        check(&ours.into(), &theirs.clone().into(), "events", false);
        theirs.len()
    }
}

fn call(socket: &mut Socket, method: &str, params: &Value) -> Value {
    let mut params = params.clone();
    if ENDPOINTS.of_name(method).is_some() {
        (params["timestamp"], params["recvWindow"]) = (now_ms().into(), 60_000.into());
    }
    let mut response = socket.call(method, &params);
    response.as_object_mut().unwrap().retain(|name, _| name != "id" && name != "rateLimits");
    response
}

fn price(random: &mut Random) -> Value {
    random.between(78, 82).to_string().into()
}

fn order(random: &mut Random) -> Value {
    let mut order = json!({
        "side": random.pick(&["BUY", "SELL"]),
        "quantity": random.between(2, 5).to_string(),
        "newOrderRespType": random.pick(&["ACK", "RESULT", "FULL", "FULL"]),
        "selfTradePreventionMode": random.pick(&["NONE", "EXPIRE_TAKER", "EXPIRE_BOTH", "DECREMENT"]),
    });
    let more = match random.below(10) {
        0 => json!({ "type": "MARKET", "strategyId": 5, "strategyType": 1_000_000 }),
        1 => json!({ "type": "STOP_LOSS", "trailingDelta": 100 }),
        2 => json!({ "type": "TAKE_PROFIT", "stopPrice": price(random) }),
        3 => json!({ "type": "LIMIT_MAKER", "price": price(random), "icebergQty": "1" }),
        4 => json!({ "type": "LIMIT", "timeInForce": "GTC", "pegPriceType": "PRIMARY_PEG" }),
        _ => {
            let time_in_force = random.pick(&["GTC", "GTC", "GTC", "IOC", "FOK"]);
            json!({ "type": "LIMIT", "timeInForce": time_in_force, "price": price(random) })
        }
    };
    order.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    order
}

/// A command whose order and list ids are those of open orders, if there are any.
fn command(random: &mut Random, open: &[Value]) -> (&'static str, Value) {
    let target = open.get(random.place(open.len().max(1))).cloned();
    let target = target.unwrap_or(json!({ "orderId": 999, "orderListId": 999 }));
    let (id, response) = (&target["orderId"], random.pick(&["ACK", "RESULT", "FULL"]));
    match random.below(20) {
        0 | 1 => ("order.cancel", json!({ "orderId": id })),
        2 | 3 => ("order.amend.keepPriority", json!({ "orderId": id, "newQty": "1" })),
        4 | 5 => {
            let mut params = order(random);
            params["cancelReplaceMode"] = random.pick(&["STOP_ON_FAILURE", "ALLOW_FAILURE"]).into();
            params["cancelOrderId"] = if random.chance(1, 4) { 999.into() } else { id.clone() };
            ("order.cancelReplace", params)
        }
        6 => (
            "orderList.place.oco",
            json!({
                "side": "SELL", "quantity": "2", "aboveType": "LIMIT_MAKER", "abovePrice": "83",
                "belowType": "STOP_LOSS", "belowStopPrice": "77", "newOrderRespType": response,
            }),
        ),
        7 => (
            "orderList.place.opo",
            json!({
                "workingType": "LIMIT", "workingSide": "BUY", "workingQuantity": "2",
                "workingPrice": price(random), "workingTimeInForce": "GTC", "pendingType": "MARKET",
                "pendingSide": "SELL", "newOrderRespType": response,
            }),
        ),
        8 => (
            "orderList.cancel",
            json!({ "orderListId": target["orderListId"].as_u64().unwrap_or(999) }),
        ),
        9 => {
            let mut params = order(random);
            params["computeCommissionRates"] = random.chance(1, 2).into();
            ("order.test", params)
        }
        _ => ("order.place", order(random)),
    }
}

fn queries(order: &Value) -> Vec<(&'static str, Value)> {
    let mut queries = Vec::new();
    let mut add = |methods: &'static str, params: Value| {
        queries.extend(methods.split_whitespace().map(|it| (it, params.clone())));
    };
    add(
        "ping time exchangeInfo executionRules ticker.24hr ticker.price ticker.book account.status \
         allOrderLists openOrderLists.status session.subscriptions",
        json!({}),
    );
    add(
        "depth trades.recent trades.historical trades.aggregate avgPrice ticker.24hr ticker.tradingDay ticker \
         ticker.price ticker.book referencePrice referencePrice.calculation openOrders.status allOrders myTrades \
         account.commission myFilters myAllocations",
        json!({ "symbol": SYMBOL }),
    );
    add("ticker.24hr ticker.tradingDay ticker", json!({ "symbol": SYMBOL, "type": "MINI" }));
    add("ticker.24hr ticker", json!({ "symbols": [SYMBOL, "BTCUSDT"], "type": "MINI" }));
    add("ticker", json!({ "symbols": [SYMBOL, "BTCUSDT"] }));
    add("klines uiKlines", json!({ "symbol": SYMBOL, "interval": "1d" }));
    add("blockTrades.historical", json!({ "symbol": SYMBOL, "fromId": 0 }));
    add(
        "order.status order.amendments myPreventedMatches",
        json!({ "symbol": SYMBOL, "orderId": order["orderId"] }),
    );
    add("orderList.status", json!({ "orderListId": order["orderListId"].as_u64().unwrap_or(1) }));
    queries
}

/// Compares a query's responses. Averages move with time, so JSON is read until it is the same before and after.
fn check_query(account: &mut Account, method: &str, params: &Value, is_rest: bool) {
    loop {
        let before = call(&mut account.json, method, params);
        let ours = account.call_sbe(method, params, is_rest);
        let after = call(&mut account.json, method, params);
        if ["price", "referencePrice"].iter().all(|it| before["result"][it] == after["result"][it])
        {
            return check(&ours, &before, method, false);
        }
    }
}

#[test]
fn sbe_has_the_values_of_json_in_random_states() {
    avoid_end_of_window(DAY_MS);
    let random = &mut Random::new(test_support::seed());
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let server = Setting::quiet(folders[0].path(), "").assuming_load().start();
    let twin = Setting::quiet(folders[1].path(), "").start();
    let mut accounts = ["demo-a", "demo-b"].map(|name| Account::new(&server, &twin, name));
    let (symbol, mut events) = (json!({ "symbol": SYMBOL }), 0);
    for round in 0..ROUNDS {
        for left in (0..COMMANDS_PER_ROUND).rev() {
            let account = &mut accounts[random.place(2)];
            let open = call(&mut account.twin, "openOrders.status", &symbol);
            let (method, mut params) = match left {
                0 => ("openOrders.cancelAll", json!({})),
                _ => command(random, open["result"].as_array().unwrap()),
            };
            params["symbol"] = SYMBOL.into();
            let theirs = call(&mut account.twin, method, &params);
            check(&account.call_sbe(method, &params, random.chance(1, 2)), &theirs, method, true);
        }
        let deposit = json!({ "account": "demo-a", "asset": "BTC", "amount": "1" });
        server.admin("POST", "deposits", &deposit).ok();
        for account in &mut accounts {
            let all = call(&mut account.json, "allOrders", &symbol);
            let all = all["result"].as_array().unwrap();
            let special = all.iter().rfind(|it| it["preventedMatchId"].is_number());
            for (method, params) in queries(special.unwrap_or(&all[0])) {
                // In REST, `exchangeInfo` has other rate limits than in the JSON of the WebSocket API.
                check_query(account, method, &params, round % 2 == 0 && method != "exchangeInfo");
            }
            events += account.check_events();
        }
    }
    assert!(events > ROUNDS * COMMANDS_PER_ROUND, "only {events} events");
}

#[test]
fn a_session_in_sbe_has_limits_and_ends_with_events() {
    let folder = tempfile::tempdir().unwrap();
    let mut server = Setting::quiet(folder.path(), "").start();
    let mut socket = logged_on(&server, "demo-a", SBE_PATH);
    let limits = call(&mut socket, "account.rateLimits.orders", &json!({}));
    assert_eq!(limits["result"][0]["rateLimitType"], "ORDERS");
    assert_eq!(socket.ok("session.status", &json!({}))["userDataStream"], true);
    assert_eq!(call(&mut socket, "myLatency", &json!({})), json!({ "status": 200, "result": {} }));
    assert!(socket.ok("session.logout", &json!({}))["apiKey"].is_null());
    assert_eq!(socket.next()["event"]["e"], "eventStreamTerminated");
    let limit = &socket.call("ping", &json!({}))["rateLimits"][0];
    assert_eq!(
        (&limit["rateLimitType"], &limit["interval"]),
        (&json!("REQUEST_WEIGHT"), &json!("MINUTE"))
    );
    socket.send("{");
    assert_eq!(socket.next()["error"]["code"], -1135);
    server.process.terminate();
    assert_eq!(socket.next()["event"]["e"], "serverShutdown");
}

#[test]
fn an_endpoint_without_a_template_responds_in_json_or_not_at_all() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut http = Http::new(&server.http);
    let both = [("Accept", "application/sbe, application/json"), SBE_HEADERS[1]];
    for path in ["/api/v3/depth/orders?symbol=LTCUSDT", "/sapi/v1/system/status"] {
        let reply = http.request("GET", path, &SBE_HEADERS, "");
        assert_eq!((reply.status, &reply.sbe()["code"]), (406, &json!(-1155)), "{path}");
        http.request("GET", path, &both, "").ok();
    }
    let reply = http.request("GET", "/api/v3/none", &SBE_HEADERS, "");
    assert_eq!((reply.status, &reply.sbe()["code"]), (404, &json!(-1000)));
    let reply = http.request("GET", "/api/v3/ping", &[SBE_HEADERS[0], ("X-MBX-SBE", "3:2")], "");
    assert_eq!((reply.sbe(), reply.header("x-mbx-sbe-deprecated")), (json!({}), Some("true")));
    assert!(reply.header("x-mbx-used-weight-1m").is_some());
}
