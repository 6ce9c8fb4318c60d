//! Tests of the settings of short sales: the flag, the configuration, the admin API, its commands and checkpoints.

use serde_json::{Value, json};

use super::api::{Trader, rows, units};
use super::child::{Server, Setting};
use super::generated_market::steer;

const UNIT: i128 = 100_000_000;
const FILE: &str = r#"
[[instrument]]
symbols = ["ACME", "BOLT"]
quote = "USD"
reference_price = "100"
lot_size = { min_qty = 1, max_qty = 1000000, step_size = 1 }
borrow_fee = "5%"
borrowable = 1000

[margin]
initial = "60%"

[fees.account.carol]
maker = 0
taker = 0

[[account]]
name = "carol"
short_sales = true
balances = { USD = "100000" }

[[account]]
name = "dave"
balances = { USD = "1000000", ACME = "1000", BOLT = "1000" }
"#;

fn get(server: &Server, path: &str) -> Value {
    server.admin("GET", path, &Value::Null).ok()
}

/// Free, locked and borrowed, in whole units.
fn balance(server: &Server, account: &str, asset: &str) -> [i128; 3] {
    let account = get(server, &format!("accounts/{account}"));
    let row = rows(&account["balances"]).iter().find(|row| row["asset"] == asset);
    row.map_or([0; 3], |row| ["free", "locked", "borrowed"].map(|field| units(&row[field]) / UNIT))
}

/// Leaves carol short by 300 ACME, sold at 100.
fn sell_short(server: &Server) -> [Trader; 2] {
    let [mut carol, mut dave] = ["carol", "dave"].map(|name| server.trader(name));
    dave.limit("ACME", "BUY", "300", "100").ok();
    assert_eq!(carol.limit("ACME", "SELL", "300", "100").ok()["status"], "FILLED");
    [carol, dave]
}

#[track_caller]
fn assert_start_fails(setting: &Setting, message: &str) {
    let mut process = setting.spawn();
    assert!(!process.wait().success());
    let output = process.output();
    assert!(output.contains(message), "{output}");
}

#[track_caller]
fn revert(server: &Server, name: &str) {
    let outcome = server.admin("POST", &format!("checkpoints/{name}/revert"), &json!({})).ok();
    assert_eq!(outcome["left"], json!([]));
}

#[test]
fn a_demo_keeps_its_short_position_and_gets_no_shares_in_a_later_start() {
    let folder = tempfile::tempdir().unwrap();
    let plain = Setting::demo(folder.path()).with(&["--no-bots", "--stocks", "--symbols", "ACME"]);
    let flagged = plain.clone().with(&["--short-sales"]);
    let server = flagged.start();
    assert_eq!(balance(&server, "demo-a", "USD"), [100_000, 0, 0]);
    server.admin("PUT", "instruments/ACME/phase", &json!({ "phase": "TRADING" }));
    server.trader("demo-maker").limit("ACME", "BUY", "300", "100").ok();
    server.trader("demo-a").limit("ACME", "SELL", "300", "100").ok();
    let account = get(&server, "accounts/demo-a");
    server.stop();
    for setting in [&flagged, &plain] {
        let server = setting.start();
        assert_eq!(get(&server, "accounts/demo-a"), account);
        assert_eq!(balance(&server, "demo-a", "ACME"), [0, 0, 300]);
        assert_eq!(balance(&server, "demo-b", "ACME"), [0; 3]);
        server.stop();
    }
    let state = steer(&plain, &["state", "--account", "demo-a"]).unwrap();
    assert!(state.contains("300.00000000 borrowed"), "{state}");
}

#[test]
fn the_flag_needs_a_stock_and_a_new_folder() {
    let folder = tempfile::tempdir().unwrap();
    let pairs = Setting::demo(folder.path()).with(&["--no-bots"]);
    assert_start_fails(&pairs.clone().with(&["--short-sales"]), "add --stocks");
    let stocks = pairs.with(&["--stocks", "--symbols", "ACME"]);
    let server = stocks.start();
    assert!(!get(&server, "accounts/demo-a").to_string().contains("borrowed"));
    server.stop();
    assert_start_fails(&stocks.with(&["--short-sales"]), "name a new folder");
}

#[test]
fn chosen_funds_replace_the_cash_of_the_first_account() {
    let folder = tempfile::tempdir().unwrap();
    let flags = ["--no-bots", "--stocks", "--short-sales", "--funds", "USD=7,STK001=2"];
    let server = Setting::demo(folder.path()).with(&flags).start();
    assert_eq!(balance(&server, "demo-a", "USD"), [7, 0, 0]);
    assert_eq!(balance(&server, "demo-a", "STK001"), [2, 0, 0]);
    assert_eq!(balance(&server, "demo-b", "USD"), [100_000, 0, 0]);
}

#[test]
fn changes_through_the_admin_api_survive_a_restart_until_the_file_changes_that_field() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), FILE).start();
    assert_eq!(get(&server, "margin")["initial"], "0.6");
    server.admin("PUT", "margin", &json!({ "initial": "0.7" })).ok();
    server.admin("PUT", "instruments/ACME/lending", &json!({ "borrowable": "unlimited" })).ok();
    server.admin("PUT", "accounts/carol", &json!({ "shortSales": false })).ok();
    server.admin("PUT", "accounts/dave", &json!({ "shortSales": true })).ok();
    let changed = server.admin("PUT", "accounts/dave", &json!({ "permissions": ["TRADE"] })).ok();
    assert_eq!(changed["shortSales"], true);
    server.stop();

    let edited = FILE
        .replace("\"5%\"", "\"6%\"")
        .replace("[margin]", "[margin]\nmaintenance_short = \"40%\"")
        .replace("name = \"dave\"", "name = \"dave\"\ntrade_group = 3");
    let server = Setting::quiet(folder.path(), &edited).start();
    let rates = json!({ "initial": "0.7", "maintenanceLong": "0.25", "maintenanceShort": "0.4" });
    assert_eq!(get(&server, "margin"), rates);
    let lending = get(&server, "instruments/ACME/lending");
    assert_eq!([&lending["borrowFee"], &lending["borrowable"]], ["0.06", "unlimited"]);
    assert_eq!(get(&server, "instruments/BOLT/lending")["borrowable"], "1000");
    assert_eq!(get(&server, "accounts/carol").get("shortSales"), None);
    let dave = get(&server, "accounts/dave");
    assert_eq!((&dave["tradeGroup"], &dave["shortSales"]), (&json!(3), &json!(true)));
}

#[test]
fn a_loan_keeps_the_setting_and_the_margin_in_the_account() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), FILE).start();
    sell_short(&server);
    let ended = server.admin("PUT", "accounts/carol", &json!({ "shortSales": false }));
    assert_eq!(ended.rejection().0, 409);
    // The equity is 100,000, and the position needs 18,000 of it.
    let withdraw = |amount: &str| {
        let body = json!({ "account": "carol", "asset": "USD", "amount": amount });
        server.admin("POST", "withdrawals", &body).json().to_string()
    };
    assert!(withdraw("83000").contains("as margin"));
    assert!(!withdraw("140000").contains("as margin"));
    assert!(withdraw("81000").contains("81000"));
    server.stop();
    let edited = FILE.replace("short_sales = true", "short_sales = false");
    let refusal = "`short_sales` of carol, which has a loan: the account owes ACME";
    assert_start_fails(&Setting::quiet(folder.path(), &edited), refusal);
}

#[test]
fn wrong_settings_are_named() {
    for (right, wrong, named) in [
        ("symbols = [\"ACME\", \"BOLT\"]", "symbol = \"AB\"\nbase = \"A\"", "AB is no stock"),
        ("\"5%\"", "5", "borrow_fee` is too high"),
        ("borrowable = 1000", "borrowable = \"all\"", "unlimited"),
        ("\"60%\"", "0", "`margin.initial` is 0"),
        ("\"60%\"", "60", "more than a hundred percent"),
        ("initial =", "initials =", "initial"),
    ] {
        let error = config::parse(&FILE.replace(right, wrong), "t.toml").expect_err(wrong);
        assert!(error.to_string().contains(named), "{wrong}: {error}");
    }
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), FILE).start();
    for (method, path, body, named) in [
        ("PUT", "margin", json!({ "initial": "0" }), "above 0"),
        ("PUT", "margin", json!({ "maintenanceLong": "25" }), "from 0 to 1"),
        ("PUT", "instruments/BTCUSDT/lending", json!({}), "no stock"),
        ("PUT", "instruments/ACME/lending", json!({ "borrowable": "-1" }), "unlimited"),
        ("POST", "instruments/ACME/recall", json!({ "quantity": "0" }), "above 0"),
        ("POST", "instruments/ACME/recall", json!({ "account": "" }), "no such account"),
        ("POST", "instruments/ACME/recall", json!({}), "no account has borrowed ACME"),
    ] {
        let error = server.admin(method, path, &body).json().to_string();
        assert!(error.contains(named), "{path} {body}: {error}");
    }
}

#[test]
fn an_operator_makes_a_stock_hard_to_borrow_and_recalls_it() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), FILE);
    let server = setting.start();
    let [mut carol, mut dave] = sell_short(&server);
    let file = folder.path().join("venue.toml");
    let token = format!("admin.token={}", server.token);
    let address = format!("server.listen={}", server.http.trim_start_matches("http://"));
    let run = |words: &[&str]| {
        let access = ["--config", file.to_str().unwrap(), "--set", &token, "--set", &address];
        steer(&setting, &[words, &access].concat()).unwrap()
    };
    assert_eq!(
        run(&["lending", "acme", "--fee", "120%", "--borrowable", "0"]),
        "ACME: fee 120 % a year, borrowable 0, lent 300\n  carol owes 300\n"
    );
    assert_eq!(carol.limit("ACME", "SELL", "1", "100").rejection(), (400, -2010));
    dave.limit("ACME", "SELL", "60", "101").ok();
    let recalled = run(&["recall", "ACME", "100", "--account", "carol"]);
    assert!(recalled.contains("carol owes 240; 40 will be bought in"), "{recalled}");
    assert!(run(&["lending", "BOLT"]).contains("fee 5 % a year, borrowable 1000, lent 0"));
}

#[test]
fn a_revert_restores_debts_orders_rates_and_terms() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), FILE).start();
    server.admin("POST", "checkpoints", &json!({ "name": "flat" })).ok();
    let [mut carol, mut dave] = sell_short(&server);
    carol.limit("ACME", "SELL", "50", "120").ok();
    let pair = [
        ("symbol", "BOLT"),
        ("side", "SELL"),
        ("quantity", "20"),
        ("aboveType", "LIMIT_MAKER"),
        ("abovePrice", "120"),
        ("belowType", "STOP_LOSS"),
        ("belowStopPrice", "80"),
    ];
    carol.call("POST", "/api/v3/orderList/oco", &pair).ok();
    // Neither of the orders would be accepted now, and the account may not withdraw.
    server.admin("PUT", "instruments/BOLT/lending", &json!({ "borrowable": "0" })).ok();
    server.admin("PUT", "instruments/ACME/lending", &json!({ "borrowable": "10" })).ok();
    server.admin("PUT", "accounts/carol", &json!({ "permissions": ["TRADE"] })).ok();
    let paths = ["accounts", "margin", "instruments/ACME/lending", "instruments/BOLT/lending"];
    let state = || paths.map(|path| get(&server, path));
    let before = state();
    server.admin("POST", "checkpoints", &json!({ "name": "short" })).ok();

    dave.limit("ACME", "SELL", "100", "110").ok();
    server.admin("POST", "instruments/ACME/recall", &json!({})).ok();
    server.admin("PUT", "margin", &json!({ "initial": "1" })).ok();
    server.admin("PUT", "instruments/ACME/lending", &json!({ "borrowFee": "2" })).ok();
    revert(&server, "short");
    assert_eq!(state(), before);
    assert_eq!(balance(&server, "carol", "ACME"), [0, 50, 350]);

    revert(&server, "flat");
    assert_eq!(balance(&server, "carol", "ACME"), [0; 3]);
    assert_eq!(balance(&server, "carol", "USD"), [100_000, 0, 0]);
    server.admin("PUT", "accounts/carol", &json!({ "shortSales": false })).ok();
    revert(&server, "short");
    assert_eq!(state(), before);
}

#[test]
fn a_revert_restores_a_cash_debt_and_a_pending_buy_in() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), FILE);
    let server = setting.start();
    server.admin("POST", "checkpoints", &json!({ "name": "flat" })).ok();
    let [_, mut dave] = sell_short(&server);
    dave.limit("ACME", "SELL", "200", "1000").ok();
    server.admin("POST", "instruments/ACME/recall", &json!({ "quantity": "250" })).ok();
    assert!(balance(&server, "carol", "USD")[2] >= 70_000);
    let before = get(&server, "accounts");
    server.admin("POST", "checkpoints", &json!({ "name": "in debt" })).ok();

    revert(&server, "flat");
    assert_eq!(balance(&server, "carol", "USD"), [100_000, 0, 0]);
    assert_eq!(get(&server, "instruments/ACME/lending")["loans"], json!([]));
    revert(&server, "in%20debt");
    assert_eq!(get(&server, "accounts"), before);
    let buy_in = json!({ "cause": "RECALL", "quantity": "50.00000000" });
    assert_eq!(get(&server, "instruments/ACME/lending")["loans"][0]["buyIn"], buy_in);
    server.stop();
    steer(&setting, &["replay"]).unwrap();
    assert_eq!(get(&setting.start(), "accounts"), before);
}

#[test]
fn a_revert_restores_a_pending_margin_call_also_after_a_restart() {
    let folder = tempfile::tempdir().unwrap();
    let days = r#"calendar = { entries = [
        { days = "mon-sun", time = "00:00", status = "TRADING" },
        { days = "mon-sun", time = "23:59", status = "CLOSED" },
    ] }"#;
    let setting = Setting::quiet(folder.path(), &FILE.replace("borrow_fee = \"5%\"", days));
    let open = |server: &Server| {
        server.admin("PUT", "instruments/ACME/phase", &json!({ "phase": "TRADING" })).ok();
    };
    let mut server = setting.start();
    // The trading date is then ahead of the clock, so the calendar changes nothing.
    for _ in 0..2 {
        server.admin("POST", "end-of-day", &json!({})).ok();
    }
    open(&server);
    let [mut carol, mut dave] = sell_short(&server);
    dave.limit("ACME", "SELL", "301", "350").ok();
    carol.limit("ACME", "BUY", "1", "350").ok();
    // The equity is 25,000, and the position needs 31,395. The margin of 61 shares covers that.
    server.admin("POST", "end-of-day", &json!({})).ok();
    for restarts in [false, true] {
        if restarts {
            server.stop();
            server = setting.start();
        }
        server.admin("POST", "checkpoints", &json!({ "name": "called" })).ok();
        for _ in 0..2 {
            assert_eq!(balance(&server, "carol", "ACME"), [0, 0, 299]);
            open(&server);
            assert_eq!(balance(&server, "carol", "ACME"), [0, 0, 238]);
            revert(&server, "called");
        }
    }
}
