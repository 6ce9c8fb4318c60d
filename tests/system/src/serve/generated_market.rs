//! Tests of markets with generated prices, and of the commands that steer them.

use serde_json::{Value, json};
use test_support::until;

use super::api::{DAY_MS, Trader, rows, units};
use super::child::{Server, Setting, command};
use super::http::Http;

const UNIT: i128 = 100_000_000;

fn get(server: &Server, target: &str) -> Value {
    Http::new(&server.http).get(target).ok()
}

fn price(server: &Server, api: &str, symbol: &str) -> i128 {
    units(&get(server, &format!("{api}/ticker/price?symbol={symbol}"))["price"])
}

/// Runs a command on the demo, and returns what it prints.
pub(super) fn steer(setting: &Setting, arguments: &[&str]) -> Result<String, String> {
    let output = command(arguments).arg("--data").arg(setting.data()).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    if output.status.success() { Ok(text) } else { Err(text) }
}

#[track_caller]
fn assert_near(actual: i128, expected: i128) {
    assert!((actual - expected).abs() * 200 < expected, "{actual} is not near {expected}");
}

#[test]
fn a_named_symbol_has_a_past_and_a_book_that_fills_orders() {
    let folder = tempfile::tempdir().unwrap();
    let symbols = ["--symbols", "ARB/USDT,ethbtc,DOGEUSDT.P"];
    let server = Setting::demo(folder.path()).with(&symbols).start();
    let mut owner = Trader::new(&server, &server.demo_key("A"));
    for (api, symbol, quantity) in [
        ("/api/v3", "ARBUSDT", "100"),
        ("/api/v3", "ETHBTC", "1"),
        ("/fapi/v1", "DOGEUSDT", "1000"),
    ] {
        let days = get(&server, &format!("{api}/klines?symbol={symbol}&interval=1d&limit=100"));
        let days = rows(&days);
        assert_eq!(days[99][0].as_u64().unwrap() - days[0][0].as_u64().unwrap(), 99 * DAY_MS);
        assert!(days[..99].iter().all(|day| units(&day[2]) > units(&day[3]) && units(&day[5]) > 0));
        assert_near(units(&days[99][4]), price(&server, api, symbol));
        let order = [
            ("symbol", symbol),
            ("side", "BUY"),
            ("type", "MARKET"),
            ("quantity", quantity),
            ("newOrderRespType", "RESULT"),
        ];
        assert_eq!(owner.call("POST", &format!("{api}/order"), &order).ok()["status"], "FILLED");
    }
    assert_eq!(Http::new(&server.http).get("/api/v3/depth?symbol=SOLUSDT").rejection().1, -1121);
}

#[test]
fn a_move_fills_the_orders_on_its_way_keeps_cross_rates_and_survives_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--volatility", "0"]);
    let server = setting.start();
    let mut owner = Trader::new(&server, &server.demo_key("A"));
    for (symbol, quantity, limit, target) in
        [("SOLUSDT", "1", "147", "142.5"), ("BTCUSDT", "0.01", "59000", "57000")]
    {
        let order = owner.limit(symbol, "BUY", quantity, limit).ok()["orderId"].to_string();
        let printed = steer(&setting, &["move", symbol, "-5%"]).unwrap();
        assert_eq!(printed, format!("{symbol} has moved to {target}\n"));
        let order = owner.get("/api/v3/order", &[("symbol", symbol), ("orderId", &order)]);
        assert_eq!(order["status"], "FILLED", "{symbol}");
    }
    steer(&setting, &["move", "SOLUSDT.P", "120"]).unwrap();
    server.stop();
    let server = setting.start();
    // It returns when the symbol has traded.
    steer(&setting, &["move", "SOLBTC", "+0%"]).unwrap();
    assert_near(price(&server, "/api/v3", "SOLBTC"), 120 * UNIT / 57_000);
    assert_near(price(&server, "/fapi/v1", "SOLUSDT"), 120 * UNIT);
    assert_near(price(&server, "/api/v3", "BTCUSDT"), 57_000 * UNIT);
    assert!(rows(&get(&server, "/api/v3/trades?symbol=LTCUSDT")).is_empty());
}

#[test]
fn a_still_price_moves_by_trading_and_deposits_show_in_the_wallet_routes() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots", "--funds", "USDT=100"]);
    let server = setting.start();
    assert!(steer(&setting, &["move", "LTCUSDT", "90"]).unwrap_err().contains("--by-trading"));
    for change in ["90", "+10%"] {
        steer(&setting, &["move", "LTCUSDT", change, "--by-trading"]).unwrap();
    }
    assert_eq!(price(&server, "/api/v3", "LTCUSDT"), 99 * UNIT);

    assert!(steer(&setting, &["deposit", "LDBNB=3"]).unwrap_err().contains("--new-asset"));
    steer(&setting, &["deposit", "LDBNB=3", "--new-asset"]).unwrap();
    let hidden =
        json!({ "account": "demo-a", "asset": "A\u{1b}", "amount": "1", "createsAsset": true });
    assert_eq!(server.admin("POST", "deposits", &hidden).status, 400);
    steer(&setting, &["deposit", "LTC=2", "USDT.F=6000"]).unwrap();
    let mut owner = Trader::new(&server, &server.demo_key("A"));
    let held = owner.call("POST", "/sapi/v3/asset/getUserAsset", &[]).ok();
    let mut held =
        Vec::from_iter(rows(&held).iter().map(|row| format!("{}{}", row["asset"], row["free"])));
    held.sort();
    assert_eq!(held, [r#""LDBNB""3""#, r#""LTC""2""#, r#""USDT""100""#]);
    let wallets = owner.get("/sapi/v1/asset/wallet/balance", &[("quoteAsset", "USDT")]);
    assert_eq!([&wallets[0]["balance"], &wallets[1]["balance"]], ["298", "6000"]);
    assert_eq!(owner.get("/sapi/v1/asset/wallet/balance", &[])[1]["balance"], "0.1");
}

#[test]
fn a_large_move_leaves_a_book() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path());
    let server = setting.start();
    for target in [450, 9_000] {
        steer(&setting, &["move", "ETHUSDT", &target.to_string()]).unwrap();
        let book = get(&server, "/api/v3/ticker/bookTicker?symbol=ETHUSDT");
        assert_near(units(&book["bidPrice"]).max(units(&book["askPrice"])), target * UNIT);
    }
}

#[test]
fn a_mirror_of_a_generated_venue_keeps_the_price_level_and_stays_without_its_flag() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path());
    let server = setting.start();
    steer(&setting, &["move", "BTCUSDT", "30000"]).unwrap();
    server.stop();
    let mirroring = Setting::demo(folder.path()).with(&["--mirror", "generated-a:BTCUSDT"]).start();
    let book = || get(&mirroring, "/api/v3/ticker/bookTicker?symbol=BTCUSDT");
    until("the mirrored book", || units(&book()["bidPrice"]) > 0);
    assert_near(units(&book()["bidPrice"]), 30_000 * UNIT);
    mirroring.stop();
    let server = setting.start();
    until("the mirror", || {
        get(&server, "/feed/v1/mirror?symbol=BTCUSDT")[0]["state"] == "following"
    });
}

#[test]
fn a_paper_account_keeps_its_orders_and_its_source() {
    let folder = tempfile::tempdir().unwrap();
    let plain = Setting::demo(folder.path());
    let follows = |server: &Server| {
        until("the mirror", || {
            get(server, "/feed/v1/mirror?symbol=BTCUSDT")[0]["state"] == "following"
        });
    };
    let server = plain.clone().with(&["--mirror", "generated-a:BTCUSDT"]).start();
    follows(&server);
    let bid = units(&get(&server, "/api/v3/ticker/bookTicker?symbol=BTCUSDT")["bidPrice"]);
    let far_below = (bid / UNIT * 8 / 10).to_string();
    server.trader("demo-a").limit("BTCUSDT", "BUY", "0.01", &far_below).ok();
    server.stop();

    for (flag, advice) in [
        ("generated-b:BTCUSDT=BTCUSDT", "start with --mirror generated-a:BTCUSDT as before"),
        ("generated-a:ETHUSDT", "name a new folder with --data"),
    ] {
        let mut process = plain.clone().with(&["--mirror", flag]).spawn();
        assert!(!process.wait().success());
        assert!(process.output().contains(advice), "{}", process.output());
    }
    let server = plain.start();
    follows(&server);
    let open = server.trader("demo-a").call("GET", "/api/v3/openOrders", &[]).ok();
    assert_eq!(rows(&open).len(), 1);
}

#[test]
fn a_new_asset_brings_a_plausible_balance() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--symbols", "SOLUSDT,PEPEUSDT"]).start();
    let account = Trader::new(&server, &server.demo_key("A")).get("/api/v3/account", &[]);
    for asset in ["SOL", "PEPE"] {
        let balance = rows(&account["balances"]).iter().find(|row| row["asset"] == asset).unwrap();
        let value =
            units(&balance["free"]) / UNIT * price(&server, "/api/v3", &format!("{asset}USDT"));
        assert!((90_000..2_000_000).contains(&(value / UNIT)), "{balance}");
    }
}
