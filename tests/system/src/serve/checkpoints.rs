//! Tests of checkpoints, which revert a market to an earlier state between the test cases of a bot.

use serde_json::{Value, json};

use super::api::{now_ms, rows, units};
use super::child::Setting;
use super::lists::{SYMBOL, TradingFixture, fill_the_book};

/// The state that a revert restores. Ids and times are not part of it.
#[derive(Debug, PartialEq)]
struct MarketState {
    orders: Vec<[String; 4]>,
    lists: Vec<Value>,
    bids: Value,
    asks: Value,
    accounts: Value,
}

impl MarketState {
    fn of(fixture: &mut TradingFixture) -> MarketState {
        let text = |order: &Value, field: &str| order[field].as_str().unwrap_or("0").to_owned();
        let open = |order: &Value| {
            let [all, done] =
                ["origQty", "executedQty"].map(|field| units(&json!(text(order, field))));
            (all - done).to_string()
        };
        let order = |order: &Value| {
            let [name, side, price] =
                ["clientOrderId", "side", "price"].map(|field| text(order, field));
            [name, side, price, open(order)]
        };
        let mut orders: Vec<_> = rows(&fixture.open()).iter().map(order).collect();
        orders.sort();
        let lists = fixture.open_lists();
        let mut accounts = fixture.server.admin("GET", "accounts", &Value::Null).ok();
        for account in accounts.as_array_mut().unwrap() {
            // An asset that an account held only briefly stays listed with a balance of 0.
            let balances = account["balances"].as_array_mut().unwrap();
            balances.retain(|it| it["free"] != "0.00000000" || it["locked"] != "0.00000000");
        }
        MarketState {
            orders,
            lists: rows(&lists).iter().map(|list| list["listClientOrderId"].clone()).collect(),
            bids: fixture.depth("bids"),
            asks: fixture.depth("asks"),
            accounts,
        }
    }
}

#[test]
fn money_orders_and_books_come_back_and_time_goes_on() {
    let folder = tempfile::tempdir().unwrap();
    // With an idempotency window, the ids of closed orders cannot be reused. A revert must reuse them anyway.
    let setting = Setting::quiet(folder.path(), "").set("server.idempotency_window_s", "60");
    let mut fixture = TradingFixture::start(&setting);
    // The fixture buys with an account of the demo's own bots, which a revert leaves as it is.
    fixture.server.admin("POST", "accounts", &json!({ "name": "buyer" })).ok();
    let funds = json!({ "account": "buyer", "asset": "USDT", "amount": "1000000" });
    fixture.server.admin("POST", "deposits", &funds).ok();
    fixture.buyer = fixture.server.trader("buyer");
    fixture.trade("100");
    fill_the_book(&mut fixture);
    // Takes the rest of the iceberg's visible part. When the revert places it again, it shows a new part.
    fixture.buyer.limit("LTCUSDT", "BUY", "0.5", "105").ok();
    let was = MarketState::of(&mut fixture);
    assert!(was.orders.len() > 5 && !was.lists.is_empty(), "{was:#?}");
    let named = json!({ "name": "full" });
    let kept = fixture.server.admin("POST", "checkpoints", &named).ok();
    assert_eq!(fixture.server.admin("GET", "checkpoints", &Value::Null).ok(), json!([kept]));

    // Change everything: sell, cancel and halt.
    let before = fixture.trades();
    fixture.delete("openOrders", &[]);
    fixture.trade("101");
    fixture.server.admin("POST", "accounts", &json!({ "name": "later" })).ok();
    let gift = json!({ "account": "later", "asset": "LTC", "amount": "5" });
    fixture.server.admin("POST", "deposits", &gift).ok();
    let halt = json!({ "status": "HALT" });
    fixture.server.admin("PUT", &format!("instruments/{}/status", SYMBOL.1), &halt).ok();
    assert!(MarketState::of(&mut fixture) != was);

    let began = now_ms();
    let reverted = fixture.server.admin("POST", "checkpoints/full/revert", &Value::Null).ok();
    assert_eq!(reverted["refused"], json!([]), "{reverted}");
    let mut is = MarketState::of(&mut fixture);
    // The account remains, with no funds.
    let accounts = is.accounts.as_array_mut().unwrap();
    let later = accounts.pop().unwrap();
    assert_eq!((&later["name"], &later["balances"]), (&json!("later"), &json!([])));
    assert!(is == was, "{is:#?}\nwas\n{was:#?}");
    assert!(fixture.trades() > before, "the revert must not erase trades");
    assert!(rows(&fixture.open()).iter().all(|it| it["time"].as_u64().unwrap() + 1_000 > began));

    for (method, path, body, status) in [
        ("POST", "checkpoints/empty/revert", Value::Null, 404),
        ("POST", "checkpoints", json!({ "name": "" }), 400),
        ("DELETE", "checkpoints/full", Value::Null, 200),
        ("DELETE", "checkpoints/full", Value::Null, 404),
    ] {
        let reply = fixture.server.admin(method, path, &body);
        assert_eq!(reply.status, status, "{method} {path}: {}", reply.text);
    }
    fixture.server.stop();
}
