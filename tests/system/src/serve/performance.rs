//! Tests of an account's profit and loss in the admin API and in the daily report.

use harness::cluster::three;
use harness::retention::trade_until_the_first_segment_is_removed;
use serde_json::{Value, json};

use super::api::units;
use super::child::{Server, Setting};
use super::http::{Reply, rest};

const SYMBOL: &str = "LTCUSDT";

fn performance(server: &Server) -> Value {
    server.admin("GET", "accounts/demo-a/performance", &Value::Null).ok()
}

/// A trade in which demo-a takes from demo-b.
fn take(server: &Server, side: &str, quantity: &str, price: &str) {
    let other = if side == "BUY" { "SELL" } else { "BUY" };
    server.trader("demo-b").limit(SYMBOL, other, quantity, price).ok();
    assert_eq!(
        server.trader("demo-a").limit(SYMBOL, side, quantity, price).ok()["status"],
        "FILLED"
    );
}

#[track_caller]
fn check(found: &Value, expected: &Value) {
    expected
        .as_object()
        .unwrap()
        .iter()
        .for_each(|(name, it)| assert_eq!(&found[name], it, "{name}"));
    let [realized, unrealized, fees, profit] =
        ["realized", "unrealized", "fees", "profit"].map(|name| {
            let text = found[name].as_str().unwrap();
            text.strip_prefix('-').map_or_else(|| units(&found[name]), |size| -units(&size.into()))
        });
    assert_eq!(realized + unrealized - fees, profit);
}

#[test]
fn the_route_follows_the_trades_and_agrees_with_the_daily_report_and_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("report.enabled", "true");
    let setting = setting.set("admin.page_token", "the-token-of-the-web-ui");
    let server = setting.start();
    setting.wait_for_report();
    check(&performance(&server), &json!({"fills": 0, "unpriced": ["BTC", "ETH", "BNB", "LTC"]}));
    take(&server, "BUY", "2", "100");
    check(&performance(&server), &json!({"startValue": "12000000.00000000", "fees": "0.20000000"}));
    take(&server, "SELL", "1", "110");
    assert_eq!(server.trader("demo-a").limit(SYMBOL, "BUY", "1", "90.001").status, 400);
    let deposit = json!({"account": "demo-a", "asset": "LTC", "amount": "1"});
    server.admin("POST", "deposits", &deposit).ok();
    let expected = json!({
        "realized": "10.00000000", "fees": "0.31000000", "transfers": "110.00000000", "trades": 1, "wins": 1,
        "holdingsProfit": "200000.00000000", "tradingProfit": "19.67000000", "slippage": "-10.00000000",
        "buyAndHoldReturn": "0.10000000", "truncated": false,
    });
    let before = performance(&server);
    check(&before, &expected);
    assert_eq!(
        before["rejections"],
        json!([{"code": -1013, "count": 1, "reason": "Filter failure: PRICE_FILTER"}])
    );

    let get = |path: &str| {
        let web_ui = rest(&server.http).with_token("the-token-of-the-web-ui");
        Reply::of(web_ui.admin("GET", &format!("accounts/{path}"), &Value::Null))
    };
    assert_eq!(get("demo-a/performance?quote=LTC").ok()["quote"], "LTC");
    assert_eq!(
        [get("demo-a/performance?quote=EUR").status, get("nobody/performance").status],
        [400, 404]
    );
    server.stop();

    let [first, last] = ["from", "to"].map(|it| before[it].as_u64().unwrap() / 86_400_000);
    let report = history::Target::parse("", &setting.data(), None).unwrap();
    let days = (first..=last)
        .map(|day| history::read::performance(&report, day, "demo-a", "USDT").unwrap());
    let days = Vec::from_iter(days);
    assert_eq!(days.iter().map(|it| it.profit.0).sum::<i128>(), units(&before["profit"]));
    // The test may have run across midnight.
    if let [day] = &days[..] {
        check(&day.to_json(), &expected);
        assert_eq!(day.rejected_orders(), 1);
    }
    check(&performance(&setting.start()), &expected);
}

#[test]
fn the_figures_cover_the_events_that_retention_has_removed() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("log.segment_bytes", "65536");
    let setting =
        setting.set("limits.retention_bytes_max", "65536").set("limits.snapshots_kept", "1");
    let server = setting.start();
    take(&server, "BUY", "2", "100");
    trade_until_the_first_segment_is_removed(&[&server], &[&setting]);
    check(&performance(&server), &json!({"truncated": false, "fills": 1}));
    server.stop();
    let server = setting.start();
    take(&server, "BUY", "1", "100");
    let found = performance(&server);
    check(&found, &json!({"truncated": false, "fills": 2, "fees": "0.30000000"}));
    let balances = server.trader("demo-a").balances();
    let total = |asset: &str| balances[asset].0 + balances[asset].1;
    assert_eq!(units(&found["endValue"]), total("USDT") + 100 * total("LTC"));

    // No symbol is quoted in LTC, so those figures were not saved.
    let in_ltc = server.admin("GET", "accounts/demo-a/performance?quote=LTC", &Value::Null).ok();
    check(&in_ltc, &json!({"truncated": true, "fills": 1}));
}

#[test]
fn each_node_of_a_cluster_knows_the_trades_of_the_others() {
    let folder = tempfile::tempdir().unwrap();
    let (_, servers) = three(folder.path(), |it| it);
    take(&servers[0], "BUY", "2", "100");
    for server in &servers {
        check(&performance(server), &json!({"fills": 1, "fees": "0.20000000"}));
    }
}
