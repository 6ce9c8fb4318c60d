//! Details of Binance's behavior on which real bots depend: error codes, letter case, ids, precision, wallet
//! routes and the shared counter of request weight.

use serde_json::{Value, json};

use super::api::{DAY_MS, Trader, avoid_end_of_window, rows};
use super::child::Setting;
use super::http::{Http, Reply};

const VENUE: &str = r#"
[[instrument]]
symbol = "LTCBNB"
base = "LTC"
quote = "BNB"
base_asset_precision = 3
quote_asset_precision = 2
iceberg_allowed = true
oto_allowed = true
amend_allowed = true
cancel_replace_allowed = true
quote_order_qty_market_allowed = true
max_num_orders = { max_num_orders = 3 }

[fees.account.demo-b]
maker = "0"
taker = "0.0005"
"#;

/// Sends `base` with the values of `changes` in place of its own. Both are written as queries.
fn send(trader: &mut Trader, request: &str, base: &str, changes: &str) -> Reply {
    let (method, path) = request.split_once(' ').unwrap();
    let pairs = ["symbol=LTCBNB", base, changes].into_iter().flat_map(|query| query.split('&'));
    let parameters: std::collections::BTreeMap<_, _> =
        pairs.filter_map(|it| it.split_once('=')).collect();
    trader.call(method, &format!("/api/v3/{path}"), &Vec::from_iter(parameters))
}

const LIMIT: &str = "side=BUY&type=LIMIT&timeInForce=GTC&quantity=2&price=1";
const OTO: &str = "workingType=LIMIT_MAKER&workingSide=buy&workingPrice=1&workingQuantity=1\
                   &pendingType=LIMIT_MAKER&pendingSide=Sell&pendingPrice=2&pendingQuantity=1";

#[test]
fn sides_ids_and_precision_are_checked_alike_in_every_request() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), VENUE).start();
    let mut trader = server.trader("demo-a");
    let order = send(
        &mut trader,
        "POST order",
        LIMIT,
        "side=buy&quantity=2.001000&newClientOrderId=x-Grid_9",
    );
    assert_eq!(order.ok()["side"], "BUY");
    let existing = "origClientOrderId=x-Grid_9";
    let replace =
        format!("{LIMIT}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrigClientOrderId=x-Grid_9");
    for (request, base, change, code) in [
        ("POST order", LIMIT, "newClientOrderId=grid.5", -1100),
        ("POST order/cancelReplace", &replace, "cancelNewClientOrderId=a:b", -1100),
        ("POST orderList/oto", OTO, "listClientOrderId=a/b", -1100),
        ("POST orderList/oto", OTO, "pendingClientOrderId=a.b", -1100),
        ("DELETE order", existing, "newClientOrderId=a.b", -1100),
        ("POST order", LIMIT, "quantity=1.0005", -1111),
        ("POST order/test", LIMIT, "icebergQty=1.0005", -1111),
        ("POST order", "side=BUY&type=MARKET", "quoteOrderQty=1.005", -1111),
        ("POST orderList/oto", OTO, "pendingQuantity=1.0005", -1111),
        ("PUT order/amend/keepPriority", existing, "newQty=1.0005", -1111),
    ] {
        let error = send(&mut trader, request, base, change).json();
        let name = change.split_once('=').unwrap().0;
        assert!(
            error["code"] == code && error["msg"].as_str().unwrap().contains(name),
            "{change}: {error}"
        );
    }
    // An order of an earlier release may have such an id.
    assert_eq!(
        send(&mut trader, "GET order", "", "origClientOrderId=grid.5").json()["code"],
        -2013
    );
    assert_eq!(
        send(&mut trader, "DELETE order", "", "origClientOrderId=a:b").json()["code"],
        -2011
    );
    assert_eq!(send(&mut trader, "POST order", LIMIT, "side=hold").json()["code"], -1117);
    send(&mut trader, "POST orderList/oto", OTO, "").ok();
    let fourth = send(&mut trader, "POST order", LIMIT, "").json();
    assert_eq!(fourth, json!({ "code": -2010, "msg": "Filter failure: MAX_NUM_ORDERS" }));
}

#[test]
fn wallet_routes_describe_the_caller() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), VENUE).start();
    let mut reader = Trader::new(&server, &server.key("demo-b", &["USER_DATA"]));
    let own = json!([{ "symbol": "LTCBNB", "makerCommission": "0", "takerCommission": "0.0005" }]);
    assert_eq!(reader.get("/sapi/v1/asset/tradeFee", &[("symbol", "LTCBNB")]), own);
    let others = server.trader("demo-a").get("/sapi/v1/asset/tradeFee", &[]);
    assert!(rows(&others).len() == 5 && others[4] != own[0], "{others}");
    let may_trade = |trader: &mut Trader| -> Value {
        trader.get("/sapi/v1/account/apiRestrictions", &[])["enableSpotAndMarginTrading"].take()
    };
    assert_eq!([may_trade(&mut reader), may_trade(&mut server.trader("demo-b"))], [false, true]);
    assert_eq!(reader.get("/sapi/v1/bnbBurn", &[])["spotBNBBurn"], false);
    assert_eq!(reader.call("POST", "/sapi/v1/asset/get-funding-asset", &[]).ok(), json!([]));
    assert_eq!(reader.get("/sapi/v1/spot/delist-schedule", &[]), json!([]));
    for route in ["list", "position"] {
        let page =
            reader.get(&format!("/sapi/v1/simple-earn/flexible/{route}"), &[("size", "100")]);
        assert_eq!(page, json!({ "rows": [], "total": 0 }));
    }
}

#[test]
fn by_address_all_local_connections_and_keys_share_one_counter() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();

    let limit =
        "[[rate_limit]]\nkind = \"REQUEST_WEIGHT\"\ninterval = \"DAY\"\ncount = 1\nlimit = 50";
    let server = Setting::quiet(folder.path(), limit).set("server.limits_by", "address").start();
    let mut trader = Trader::new(&server, &server.key("demo-a", &["USER_DATA"]));
    let get = |path| Http::new(&server.http).request("GET", path, &[("User-Agent", "bot")], "");
    let replies = [
        get("/api/v3/exchangeInfo"),
        trader.call("GET", "/api/v3/account", &[]),
        get("/no/such/path"),
        get("/api/v3/exchangeInfo"),
    ];
    let seen = replies.each_ref().map(|it| (it.status, it.header("x-mbx-used-weight-1d").unwrap()));
    assert_eq!(seen, [(200, "20"), (200, "40"), (404, "41"), (429, "61")]);
    server.trader("demo-b").get("/api/v3/account", &[]);
}

#[test]
fn a_rejected_replacement_is_reported_after_the_cancel() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), VENUE).start();
    let mut trader = server.trader("demo-a");
    send(&mut trader, "POST order", LIMIT, "newClientOrderId=old").ok();
    let mut socket = server.logged_on(&server.key("demo-a", &["USER_DATA"]));
    socket.ok("userDataStream.subscribe", &json!({}));
    let replace = "cancelReplaceMode=STOP_ON_FAILURE&cancelOrigClientOrderId=old\
                   &newClientOrderId=new&quantity=900000";
    assert_eq!(send(&mut trader, "POST order/cancelReplace", LIMIT, replace).json()["code"], -2021);
    let mut report = || socket.find(|it| it["event"]["e"] == "executionReport")["event"].take();
    assert_eq!(report()["x"], "CANCELED");
    let rejected = report();
    assert_eq!(
        json!(["x", "X", "c", "r", "i"].map(|field| &rejected[field])),
        json!(["REJECTED", "REJECTED", "new", "INSUFFICIENT_BALANCES", -1])
    );
}
