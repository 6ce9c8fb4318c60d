//! Tests of the admin API for futures, and of the demo's contracts.

use serde_json::{Value, json};
use test_support::until;

use super::api::{rows, units};
use super::child::{Server, Setting};
use super::http::Http;

const PRICES: &str = "instruments/LTCUSDT.P/prices";
const POSITION: &str = "accounts/demo-a/positions/LTCUSDT.P";

fn get(server: &Server, path: &str) -> Value {
    server.admin("GET", path, &Value::Null).ok()
}

#[test]
fn bad_prices_and_positions_are_rejected_with_the_cause_and_change_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let before = (get(&server, PRICES), get(&server, "accounts"));
    for (path, body, status, cause) in [
        (PRICES, json!({ "mark": "0" }), 400, "mark: a price above 0"),
        (PRICES, json!({ "mark": "90", "fundingRate": "2" }), 400, "fundingRate: a decimal"),
        (PRICES, json!({ "mark": "90", "follow": true }), 400, "or only"),
        (PRICES, json!({}), 400, "send any of"),
        ("instruments/LTCUSDT/prices", json!({ "mark": "9" }), 404, "its name here is LTCUSDT.P"),
        (POSITION, json!({ "quantity": "0.0001" }), 400, "multiple of the step size"),
        (POSITION, json!({ "quantity": "1", "leverage": 76 }), 400, "from 1 to 75"),
        (POSITION, json!({ "quantity": "1", "positionSide": "LONG" }), 400, "one-way mode"),
    ] {
        let reply = server.admin("PUT", path, &body);
        assert_eq!(reply.rejection().0, status, "{body}");
        assert!(reply.json()["msg"].as_str().unwrap().contains(cause), "{}", reply.json());
    }
    assert_eq!((get(&server, PRICES), get(&server, "accounts")), before);
    server.stop();
}

#[test]
fn a_checkpoint_restores_hedged_positions_orders_and_prices_which_survive_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.start();
    let mut trader = server.trader("demo-a");
    trader.call("POST", "/fapi/v1/positionSide/dual", &[("dualSidePosition", "true")]).ok();
    let long = json!({ "quantity": "10", "leverage": 10, "marginType": "ISOLATED" });
    for position in [long, json!({ "quantity": "-3", "entryPrice": "102" })] {
        server.admin("PUT", POSITION, &position).ok();
    }
    let closing =
        [("symbol", "LTCUSDT"), ("side", "SELL"), ("positionSide", "LONG"), ("quantity", "4")];
    let limit = [("type", "LIMIT"), ("timeInForce", "GTC"), ("price", "104")];
    trader.call("POST", "/fapi/v1/order", &[&closing[..], &limit].concat()).ok();
    let stop = [("algoType", "CONDITIONAL"), ("type", "STOP_MARKET"), ("triggerPrice", "95")];
    trader.call("POST", "/fapi/v1/algoOrder", &[&closing[..], &stop].concat()).ok();
    let state = |server: &Server| {
        let algos = server.trader("demo-a").get("/fapi/v1/openAlgoOrders", &[]);
        let triggers: Vec<_> = rows(&algos).iter().map(|it| units(&it["triggerPrice"])).collect();
        let prices = get(server, PRICES);
        (get(server, "accounts/demo-a"), prices["mark"].clone(), prices["pinned"].clone(), triggers)
    };
    let before = state(&server);
    assert_eq!((rows(&before.0["positions"]).len(), &before.0["openOrders"]), (2, &json!(1)));
    assert_eq!(server.admin("POST", "checkpoints", &json!({ "name": "x" })).ok()["orders"], 2);

    server.admin("POST", "instruments/LTCUSDT.P/funding", &json!({ "rate": "0.01" })).ok();
    for mark in ["50", "200"] {
        server.admin("PUT", PRICES, &json!({ "mark": mark })).ok();
    }
    assert_eq!(get(&server, "accounts/demo-a/positions"), json!([]));
    trader.call("POST", "/fapi/v1/positionSide/dual", &[("dualSidePosition", "false")]).ok();
    trader.call("POST", "/fapi/v1/leverage", &[("symbol", "LTCUSDT"), ("leverage", "3")]).ok();
    server.admin("PUT", POSITION, &json!({ "quantity": "1", "marginType": "CROSSED" })).ok();

    let reverted = server.admin("POST", "checkpoints/x/revert", &json!({})).ok();
    assert_eq!((&reverted["left"], state(&server)), (&json!([]), before.clone()));
    server.admin("PUT", "instruments/LTCUSDT.P", &json!({ "tickSize": "0.1" })).ok();
    server.stop();
    let server = setting.start();
    assert_eq!(state(&server), before);
    assert_eq!(get(&server, "instruments/LTCUSDT.P")["tickSize"], "0.1");
    server.stop();
}

#[test]
fn a_countdown_from_before_a_revert_cancels_no_later_order() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let (mut a, mut b) = (server.trader("demo-a"), server.trader("demo-b"));
    let symbol = [("symbol", "LTCUSDT")];
    let countdown = [symbol[0], ("countdownTime", "1000")];
    let order = [("side", "BUY"), ("type", "LIMIT"), ("timeInForce", "GTC"), ("price", "99")];
    let order = [&symbol[..], &order, &[("quantity", "1")]].concat();
    server.admin("POST", "checkpoints", &json!({ "name": "x" })).ok();
    a.call("POST", "/fapi/v1/countdownCancelAll", &countdown).ok();
    server.admin("POST", "checkpoints/x/revert", &json!({})).ok();
    a.call("POST", "/fapi/v1/order", &order).ok();
    b.call("POST", "/fapi/v1/order", &order).ok();
    b.call("POST", "/fapi/v1/countdownCancelAll", &countdown).ok();
    until("the later countdown has ended", || {
        rows(&b.get("/fapi/v1/openOrders", &symbol)).is_empty()
    });
    assert_eq!(rows(&a.get("/fapi/v1/openOrders", &symbol)).len(), 1);
    server.stop();
}

#[test]
fn the_demos_bots_quote_one_contract_around_its_mark_and_trade_it() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).start();
    assert_eq!(server.env["FUTURES_SYMBOL"], "LTCUSDT");
    let mut http = Http::new(&server.http);
    until("the taker has traded", || {
        !rows(&http.get("/fapi/v1/trades?symbol=BTCUSDT&limit=1").ok()).is_empty()
    });
    server.admin("PUT", "instruments/BTCUSDT.P/prices", &json!({ "mark": "50000" })).ok();
    until("the book has followed the mark", || {
        let top = http.get("/fapi/v1/ticker/bookTicker?symbol=BTCUSDT").ok();
        let [bid, ask] = ["bidPrice", "askPrice"].map(|it| units(&top[it]) / 100_000_000);
        (49_900..50_000).contains(&bid) && (50_000..50_100).contains(&ask)
    });
    assert_eq!(http.get("/fapi/v1/depth?symbol=LTCUSDT&limit=5").ok()["bids"], json!([]));
    server.stop();
}
