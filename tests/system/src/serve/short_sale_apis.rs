//! Tests of what a bot sees of short sales, in each API.

use fix::Version;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::api::{DAY_MS, Trader, avoid_end_of_window, logon_parameters, now_ms, rows, units};
use super::child::{Server, Setting};
use super::fix_client::Client;
use super::http::{Http, Reply};
use super::socket::Socket;

const SHARE: i128 = 100_000_000;
const STOCK: &str = r#"
[[instrument]]
symbols = ["ACME"]
quote = "USD"
reference_price = "50"
lot_size = { min_qty = 1, max_qty = 1000000, step_size = 1 }
[instrument.calendar]
daily_price_limit = "0.3"
entries = [
    { days = "OPEN_DAY", time = "03:00", status = "TRADING" },
    { days = "OPEN_DAY", time = "04:00", status = "CLOSED" },
]
"#;

/// The demo with the stock ACME at 50. `demo-a` has 10,000 USD and may sell short; `demo-b` has cash and shares.
fn exchange() -> (TempDir, Server) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("stock.toml");
    // The tests open the market themselves, so its calendar must not. The list begins three days after 1 January 1970.
    let weekdays = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
    let in_three_days = weekdays[(now_ms() / DAY_MS % 7) as usize];
    std::fs::write(&file, STOCK.replace("OPEN_DAY", in_three_days)).unwrap();
    let setting = Setting::demo(folder.path()).with(&[
        "--no-bots",
        "--fee",
        "0",
        "--config",
        file.to_str().unwrap(),
    ]);
    let server = setting.set("demo.extras", "fix").start();
    for (account, asset, amount) in
        [("demo-a", "USD", "10000"), ("demo-b", "USD", "1000000"), ("demo-b", "ACME", "10000")]
    {
        let deposit = json!({"account": account, "asset": asset, "amount": amount});
        server.admin("POST", "deposits", &deposit).ok();
    }
    server.admin("PUT", "accounts/demo-a", &json!({"shortSales": true})).ok();
    open(&server);
    (folder, server)
}

fn open(server: &Server) {
    server.admin("PUT", "instruments/ACME/phase", &json!({"phase": "TRADING"})).ok();
}

/// Leaves `demo-a` short 300 shares at 50.
fn sell_short(server: &Server) {
    server.trader("demo-b").limit("ACME", "BUY", "300", "50").ok();
    assert_eq!(server.trader("demo-a").limit("ACME", "SELL", "300", "50").ok()["status"], "FILLED");
}

fn row_of(list: &Value, asset: &str) -> Value {
    rows(list).iter().find(|row| row["asset"] == asset).cloned().unwrap_or_default()
}

fn debt(trader: &mut Trader, asset: &str) -> i128 {
    let account = trader.get("/api/v3/account", &[("omitZeroBalances", "true")]);
    let row = row_of(&account["balances"], asset);
    if row.is_null() { 0 } else { units(&row["borrowed"]) }
}

fn subscribed(server: &Server, path: &str) -> Socket {
    let mut socket = Socket::open(&server.ws, path);
    socket.ok("session.logon", &logon_parameters(&server.demo_key("A"), now_ms()));
    socket.ok("userDataStream.subscribe", &json!({}));
    socket
}

/// The kind of each event since the last call; of an execution report, its client order id and its `x`.
fn events(socket: &mut Socket) -> Vec<String> {
    let summary = |message: &Value| {
        let event = &message["event"];
        let words = ["c", "x"].map(|name| event[name].as_str().unwrap_or_default());
        if event["e"] == "executionReport" {
            words.join(" ")
        } else {
            event["e"].as_str().unwrap().to_owned()
        }
    };
    socket.events_so_far().iter().map(summary).collect()
}

fn standard(
    server: &Server,
    version: Version,
    port: &str,
    sender: &'static str,
    key: &str,
) -> Client {
    let mut client = Client::standard(server, port, sender);
    client.version = version;
    client.send_logon(&server.demo_key(key), "141=Y");
    client.expect("35=A");
    client
}

/// Sends a request that the exchange does not take for one of outcry's own commands.
fn as_bot(server: &Server, key: &str, verb: &str, path: &str, query: &str) -> Reply {
    let trader = Trader::new(server, &server.demo_key(key));
    let fields = Vec::from_iter(query.split('&').filter_map(|pair| pair.split_once('=')));
    let target = format!("{path}?{}", trader.signed(&fields, now_ms()));
    let headers = [("User-Agent", "bot"), ("X-MBX-APIKEY", &trader.key)];
    Http::new(&server.http).request(verb, &target, &headers, "")
}

fn problems(server: &Server) -> String {
    server.admin("GET", "problems", &Value::Null).ok().to_string()
}

#[test]
fn a_sale_borrows_through_each_request_of_binances_api_and_its_cancel_repays() {
    let (_folder, server) = exchange();
    let mut trader = server.trader("demo-a");
    let sale = json!({"symbol": "ACME", "side": "SELL", "type": "LIMIT", "timeInForce": "GTC", "quantity": "10", "price": "60"});
    let with = |more: Value| {
        let mut params = sale.clone();
        params.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        params
    };
    let oco = json!({
        "symbol": "ACME", "side": "SELL", "quantity": "10",
        "aboveType": "LIMIT_MAKER", "abovePrice": "60", "belowType": "STOP_LOSS", "belowStopPrice": "40",
    });
    let replace = json!({"cancelReplaceMode": "STOP_ON_FAILURE", "cancelOrigClientOrderId": "first", "quantity": "25"});
    let requests = [
        ("order.place", with(json!({"newClientOrderId": "first"})), 10),
        ("order.place", with(json!({"shortSale": "SHORT"})), 20),
        ("orderList.place.oco", oco, 30),
        ("order.cancelReplace", with(replace), 45),
        ("openOrders.cancelAll", json!({"symbol": "ACME"}), 0),
    ];
    for path in ["/ws-api/v3", "/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=6"] {
        let mut socket = subscribed(&server, path);
        for (method, params, owed) in &requests {
            let mut params = params.clone();
            params["timestamp"] = now_ms().into();
            params["recvWindow"] = 60_000.into();
            socket.ok(method, &params);
            assert_eq!(debt(&mut trader, "ACME"), owed * SHARE, "{method} at {path}");
            let mut received = events(&mut socket);
            received.retain(|event| !event.contains(' ') && event != "listStatus");
            assert_eq!(received, ["outboundAccountPosition"], "{method} at {path}");
        }
        assert!(socket.ok("account.status", &json!({"timestamp": now_ms(), "recvWindow": 60_000}))["balances"].is_array());
    }
}

#[test]
fn a_sale_borrows_through_each_dialect_of_fix() {
    let (_folder, server) = exchange();
    let mut trader = server.trader("demo-a");
    let sale = "55=ACME|40=2|44=60|59=1";
    for (version, sender) in [(Version::Fix42, "OLD"), (Version::Fix44, "NEW")] {
        let mut client = standard(&server, version, "FIX_OE", sender, "A");
        client.send("D", &format!("11=a{sender}|54=5|114=Y|38=10|{sale}"));
        client.expect("150=0|54=5");
        client.send("G", &format!("11=b{sender}|41=a{sender}|54=5|114=Y|38=25|{sale}"));
        client.expect("150=5|38=25");
        assert_eq!(debt(&mut trader, "ACME"), 25 * SHARE);
        client.send("D", &format!("11=c{sender}|54=2|38=1000|{sale}"));
        let rejection = client.expect("150=8|103=3");
        assert!(rejection.contains("-2010") && rejection.contains("initial margin"), "{rejection}");
        client.send("F", &format!("11=d{sender}|41=b{sender}|54=5|55=ACME"));
        client.expect("150=4");
        assert_eq!(debt(&mut trader, "ACME"), 0);
    }
    let mut client = Client::log_on(&server, "FIX_OE", "A", "");
    client.send("D", &format!("11=e|54=2|38=10|{sale}"));
    client.expect("35=8|150=0");
    assert_eq!(debt(&mut trader, "ACME"), 10 * SHARE);
    client.send("D", &format!("11=f|54=2|38=1000|{sale}"));
    client.expect("150=8|25016=-2010");
}

#[test]
fn locate_required_is_rejected_only_for_a_short_sale_that_cannot_be_lent() {
    let (_folder, server) = exchange();
    let mut client = standard(&server, Version::Fix44, "FIX_OE", "BOT", "B");
    let cases = [
        ("54=5|44=60|114=Y", "150=8|103=11"),
        ("54=6|44=60|114=Y", "150=8|103=11"),
        ("54=5|44=60|114=N", "150=0"),
        ("54=5|44=60", "150=0"),
        ("54=2|44=60|114=Y", "150=0"),
        ("54=1|44=40|114=Y", "150=0"),
    ];
    for (number, (fields, expected)) in cases.into_iter().enumerate() {
        client.send("D", &format!("11=o{number}|55=ACME|38=1|40=2|{fields}"));
        client.expect(expected);
    }
    let mut seller = standard(&server, Version::Fix44, "FIX_OE", "BOT", "A");
    seller.send("D", "11=pair|55=LTCUSDT|54=5|114=Y|38=1|40=2|44=110");
    assert!(seller.expect("150=8|103=11").contains("only stocks are lent"));
    server.admin("PUT", "instruments/ACME/lending", &json!({"borrowable": "0"})).ok();
    seller.send("D", "11=scarce|55=ACME|54=5|114=Y|38=1|40=2|44=60");
    assert!(seller.expect("150=8|103=3").contains("cannot be borrowed"));
}

#[test]
fn only_an_account_that_may_sell_short_has_debts_and_a_margin_account() {
    let (_folder, server) = exchange();
    sell_short(&server);
    let mut seller = server.trader("demo-a");
    assert_eq!(debt(&mut seller, "ACME"), 300 * SHARE);
    let margin = seller.get("/sapi/v1/margin/account", &[]);
    let shares = row_of(&margin["userAssets"], "ACME");
    let amounts = ["free", "locked", "borrowed", "interest", "netAsset"]
        .map(|name| units(&shares[name]) / SHARE);
    assert_eq!(amounts, [0, 0, 300, 0, -300]);
    let cash = units(&row_of(&margin["userAssets"], "USD")["netAsset"]);
    assert_eq!(units(&margin["marginLevel"]), cash / 15_000);
    assert_eq!(margin["collateralMarginLevel"], margin["marginLevel"]);
    // No pair gives USD a price in USDT, so the debt in ACME counts as 0 there.
    let in_usdt = seller.get("/sapi/v1/asset/wallet/balance", &[("quoteAsset", "USDT")]);
    assert_eq!(units(&margin["TotalCollateralValueInUSDT"]), units(&in_usdt[0]["balance"]));
    let wallets = seller.get("/sapi/v1/asset/wallet/balance", &[("quoteAsset", "USD")]);
    assert_eq!(units(&wallets[0]["balance"]), cash - 15_000 * SHARE);

    let of_operator = server.admin("GET", "accounts/demo-a/stocks", &Value::Null).ok();
    assert_eq!(margin["stockAccounts"], of_operator);
    assert_eq!(units(&of_operator[0]["equity"]), cash - 15_000 * SHARE);

    let account = server.trader("demo-b").get("/api/v3/account", &[]);
    assert!(!account.to_string().contains("borrowed"), "{account}");
    assert_eq!(
        as_bot(&server, "B", "GET", "/sapi/v1/margin/account", "").rejection(),
        (400, -3003)
    );
    assert!(problems(&server).contains("--short-sales"));
}

#[test]
fn only_a_short_sellers_stream_has_debts() {
    let (_folder, server) = exchange();
    let mut seller = subscribed(&server, "/ws-api/v3");
    let mut buyer = Socket::open(&server.ws, "/ws-api/v3");
    buyer.ok("session.logon", &logon_parameters(&server.demo_key("B"), now_ms()));
    buyer.ok("userDataStream.subscribe", &json!({}));
    sell_short(&server);
    let last_shares = |socket: &mut Socket| {
        let received = socket.events_so_far();
        let balances = rows(&received.last().unwrap()["event"]["B"]);
        balances.iter().find(|balance| balance["a"] == "ACME").unwrap().clone()
    };
    let none = "0.00000000";
    assert_eq!(
        last_shares(&mut seller),
        json!({"a": "ACME", "f": none, "l": none, "borrowed": "300.00000000"})
    );
    assert_eq!(last_shares(&mut buyer), json!({"a": "ACME", "f": "10300.00000000", "l": none}));
}

#[test]
fn a_recall_is_reported_in_every_protocol_and_its_buy_in_is_not_counted() {
    avoid_end_of_window(DAY_MS);
    let (_folder, server) = exchange();
    sell_short(&server);
    server.trader("demo-b").limit("ACME", "SELL", "40", "52").ok();
    let mut trader = Trader::new(&server, &server.demo_key("A"));
    let offer = trader.limit("ACME", "SELL", "10", "60").ok();
    let offer = offer["clientOrderId"].as_str().unwrap();
    let mut socket = subscribed(&server, "/ws-api/v3");
    let mut old = standard(&server, Version::Fix42, "FIX_OE", "OLD", "A");
    let mut copy = standard(&server, Version::Fix44, "FIX_DC", "COPY", "A");
    let mut binance = Client::log_on(&server, "FIX_OE", "A", "");
    let mut day_count =
        || rows(&trader.get("/api/v3/rateLimit/order", &[])).last().unwrap()["count"].clone();
    assert_eq!(day_count(), 1);

    // In an auction the buy-in stays open, so that no fill lowers the count again.
    server.admin("PUT", "instruments/ACME/phase", &json!({"phase": "OPENING_AUCTION"})).ok();
    server.admin("POST", "instruments/ACME/recall", &json!({"quantity": "50"})).ok();
    assert_eq!(day_count(), 1);
    open(&server);
    assert_eq!(day_count(), 1);

    let mut received = events(&mut socket);
    received.retain(|event| event != "outboundAccountPosition");
    assert_eq!(
        received,
        [format!("{offer} EXPIRED"), "buy-in-5 NEW".into(), "buy-in-5 TRADE".into()]
    );
    for report in
        ["150=4|39=4|58=the borrowed shares are recalled", "150=0|11=buy-in-5", "150=2|32=40"]
    {
        old.expect(report);
    }
    for report in ["150=C", "150=0|11=buy-in-5|58=buy-in of recalled shares", "150=F|39=2|31=52"] {
        copy.expect(report);
    }
    for report in ["150=C", "150=0|11=buy-in-5", "150=F|39=2"] {
        binance.expect(report);
    }
    assert_eq!(debt(&mut trader, "ACME"), 260 * SHARE);
}

#[test]
fn the_end_of_a_day_reports_the_fee_and_a_margin_call() {
    let (_folder, server) = exchange();
    sell_short(&server);
    server.admin("PUT", "instruments/ACME/lending", &json!({"borrowFee": "0.36"})).ok();
    let mut socket = subscribed(&server, "/ws-api/v3");
    let mut trader = server.trader("demo-a");
    let cash = trader.balances()["USD"].0;
    server.admin("POST", "end-of-day", &json!({"symbol": "ACME"})).ok();
    let received = socket.events_so_far();
    let [fee, position] = &received[..] else { panic!("{received:?}") };
    let shown = units(&position["event"]["B"][0]["f"]);
    assert!(shown < cash && shown == trader.balances()["USD"].0, "{position}");
    let fee = &fee["event"];
    assert_eq!([&fee["e"], &fee["a"], &fee["borrowFeeOf"]], ["balanceUpdate", "USD", "ACME"]);
    assert_eq!(units(&fee["d"]), shown - cash);

    open(&server);
    server.admin("PUT", "margin", &json!({"maintenanceShort": "1"})).ok();
    trader.limit("ACME", "SELL", "10", "60").ok();
    trader.limit("ACME", "BUY", "300", "45").ok();
    server.trader("demo-b").limit("ACME", "SELL", "300", "50").ok();
    let mut client = standard(&server, Version::Fix42, "FIX_OE", "OLD", "A");
    server.admin("POST", "end-of-day", &json!({"symbol": "ACME"})).ok();
    let news = client.expect("35=B|148=Margin call");
    assert!(news.contains("the maintenance margin 15000 USD"), "{news}");
    let received = socket.events_so_far();
    let mut all = received.iter().map(|message| &message["event"]);
    let call = all.find(|event| event["e"] == "marginCall").unwrap();
    let account = &trader.get("/sapi/v1/margin/account", &[])["stockAccounts"][0];
    assert_eq!(call["isMet"], false);
    assert_eq!(call["equity"], account["equity"]);
    assert_eq!(units(&call["maintenanceMargin"]), 15_000 * SHARE);
    client.expect("150=4|58=its account is below the maintenance margin");
    open(&server);
    // The equity is 10,000 USD less the fees of one or two weeks, so it covers 195 to 197 shares.
    client.expect("150=0|58=buy-in after a margin call");
    client.expect("150=2|31=50");
    client.expect("150=D|378=5|44=45");
    let short = debt(&mut trader, "ACME");
    assert!((195 * SHARE..=197 * SHARE).contains(&short), "{short}");
}

#[test]
fn the_advice_names_what_an_order_lacks_and_a_stocks_features_are_no_problem() {
    let (_folder, server) = exchange();
    let order = |key, fields: &str| {
        as_bot(
            &server,
            key,
            "POST",
            "/api/v3/order",
            &format!("symbol=ACME&type=LIMIT&timeInForce=DAY&{fields}"),
        )
    };
    order("A", "side=SELL&quantity=1&price=60&shortSale=SHORT").ok();
    let auction = Http::new(&server.http).request(
        "GET",
        "/api/v3/auction?symbol=ACME",
        &[("User-Agent", "bot")],
        "",
    );
    auction.ok();
    assert_eq!(problems(&server), "[]");

    server.admin("PUT", "instruments/ACME/lending", &json!({"borrowable": "1000"})).ok();
    let cases = [
        (
            "B",
            "side=SELL&quantity=10001&price=60",
            "lacks shares of ACME. To sell short, start with --short-sales",
        ),
        ("B", "side=BUY&quantity=100000&price=40", "`outcry deposit USD=100000`"),
        ("A", "side=SELL&quantity=900&price=60", "would not cover the initial margin"),
        ("A", "side=SELL&quantity=1000&price=60", "left to borrow"),
    ];
    for (key, fields, advice) in cases {
        assert_eq!(order(key, fields).rejection(), (400, -2010), "{fields}");
        let listed = problems(&server);
        assert!(listed.contains(advice), "{fields}: {listed}");
    }
}

#[test]
fn a_day_order_never_outlives_its_day_on_a_calendar_that_closes() {
    let (_folder, server) = exchange();
    let entries = json!([
        {"days": "mon-sun", "time": "00:00", "status": "CLOSED"},
        {"days": "mon-sun", "time": "00:00:01", "status": "TRADING"},
    ]);
    let set_calendar = |symbol: &str, body: Value| {
        server.admin("PUT", &format!("instruments/{symbol}/calendar"), &body).ok()
    };
    let mut client = standard(&server, Version::Fix44, "FIX_OE", "BOT", "B");
    let mut expires_at_the_close = |name: &str| {
        client.send("D", &format!("11={name}|55=ACME|54=1|38=1|40=2|44=40"));
        client.expect("150=0|59=0");
        server.admin("POST", "end-of-day", &json!({"symbol": "ACME"})).ok();
        client.expect(&format!("150=C|11={name}"));
    };
    expires_at_the_close("of-file");
    set_calendar("ACME", json!({"entries": []}));
    server.admin("PUT", "instruments/ACME/status", &json!({"status": "TRADING"})).ok();
    assert_eq!(set_calendar("ACME", json!({"entries": entries}))["tradingDays"], true);
    expires_at_the_close("of-admin");

    // A pair has no trading days by default, so nothing would end the order.
    assert_ne!(set_calendar("LTCUSDT", json!({"entries": entries}))["tradingDays"], true);
    let cases = [
        ("D", "11=none|40=2|44=90", "150=8"),
        ("D", "11=day|40=2|44=90|59=0", "150=8"),
        ("D", "11=stop|40=3|99=110", "150=8"),
        ("D", "11=gtc|40=2|44=90|59=1", "150=0"),
        ("G", "11=changed|41=gtc|40=2|44=91|59=0", "35=9"),
        ("D", "11=market|40=1", "150=0"),
    ];
    for (kind, fields, expected) in cases {
        client.send(kind, &format!("{fields}|55=LTCUSDT|54=1|38=1"));
        let response = client.expect(expected);
        assert_eq!(response.contains("trading_days"), expected != "150=0", "{response}");
    }
}

#[test]
fn a_last_close_that_open_orders_cross_needs_a_decision() {
    let (_folder, server) = exchange();
    let mut trader = server.trader("demo-b");
    let set_close = |body: Value| server.admin("PUT", "instruments/ACME/close", &body);
    let cases = [
        ("side=BUY&type=LIMIT&timeInForce=GTC&price=49", "49", "48"),
        ("side=SELL&type=LIMIT&timeInForce=GTC&price=51", "51", "52"),
        ("side=SELL&type=STOP_LOSS&stopPrice=45", "46", "45"),
        ("side=SELL&type=TAKE_PROFIT&stopPrice=55", "54", "55"),
    ];
    for (order, harmless, crossed) in cases {
        let query = format!("symbol=ACME&quantity=1&{order}");
        as_bot(&server, "B", "POST", "/api/v3/order", &query).ok();
        set_close(json!({"price": harmless})).ok();
        let refusal = set_close(json!({"price": crossed}));
        assert_eq!(refusal.status, 409, "{order}");
        assert!(refusal.json().to_string().contains("cancelOrders"), "{order}");
        assert_eq!(
            set_close(json!({"price": crossed, "cancelOrders": false})).ok()["openOrders"],
            1
        );
        assert_eq!(set_close(json!({"price": "50", "cancelOrders": true})).ok()["canceled"], 1);
        assert_eq!(trader.get("/api/v3/openOrders", &[]), json!([]));
    }
}

#[test]
fn a_co_located_program_sees_its_debt() {
    let (folder, server) = exchange();
    sell_short(&server);
    let session =
        colo::Session::open(folder.path().join("data"), &server.demo_key("A").key).unwrap();
    let shares = session.market().by_symbol("ACME").unwrap().base;
    assert_eq!(session.borrowed(shares).0, 300 * SHARE);
}

#[test]
fn a_fix_day_order_is_rejected_on_each_calendar_that_closes_without_trading_days() {
    let (_folder, server) = exchange();
    let mut client = standard(&server, Version::Fix44, "FIX_OE", "BOT", "B");
    for status in ["CLOSED", "BREAK", "HALT", "CANCEL_ONLY", "OPENING_AUCTION"] {
        let entries = json!([
            {"days": "mon-sun", "time": "09:00", "status": "TRADING"},
            {"days": "mon-sun", "time": "17:00", "status": status},
        ]);
        server.admin("PUT", "instruments/LTCUSDT/calendar", &json!({"entries": entries})).ok();
        client.send("D", &format!("11={status}|55=LTCUSDT|54=2|38=1|40=2|44=110|59=0"));
        let report = client.expect("35=8");
        assert_eq!(report.contains("trading_days"), status != "OPENING_AUCTION", "{report}");
    }
}
