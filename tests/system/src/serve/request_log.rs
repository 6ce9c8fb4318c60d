//! Tests of the list of a bot's requests, and of its problems.

use sdk::Credentials;
use serde_json::{Value, json};

use super::api::{Trader, rows};
use super::child::{Server, Setting};
use super::fix_client::Client;
use super::fix_standard::{demo, session};
use super::generated_market::steer;
use super::http::{Http, Reply};
use super::socket::Socket;

/// A client that the exchange does not take for one of outcry's own commands.
struct Bot {
    http: Http,
    signer: Trader,
    key: String,
}

impl Bot {
    fn new(server: &Server, credentials: &Credentials) -> Bot {
        let signer = Trader::new(server, credentials);
        Bot { http: Http::new(&server.http), signer, key: credentials.key.clone() }
    }

    fn send(&mut self, verb: &str, target: &str) -> Reply {
        self.http.request(verb, target, &[("User-Agent", "bot"), ("X-MBX-APIKEY", &self.key)], "")
    }

    fn order(&mut self, quantity: &str) -> Reply {
        let fields = [
            ("symbol", "LTCUSDT"),
            ("side", "BUY"),
            ("type", "LIMIT_MAKER"),
            ("price", "99"),
            ("quantity", quantity),
        ];
        let query = self.signer.signed(&fields, sdk::unix_ms());
        self.send("POST", &format!("/api/v3/order?{query}"))
    }
}

fn problems(server: &Server) -> Vec<String> {
    let problems = server.admin("GET", "problems", &Value::Null).ok();
    let line =
        |problem: &Value| format!("{} {} {}", problem["kind"], problem["count"], problem["advice"]);
    rows(&problems).iter().map(line).collect()
}

#[test]
fn each_kind_of_problem_is_listed_with_its_count_and_the_next_step() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--no-bots"]).start();
    let own = server.demo_key("A");
    let mut bot = Bot::new(&server, &own);
    let balance = format!("/api/v3/account?{}", bot.signer.signed(&[], sdk::unix_ms()));
    for without_symbol in [balance.as_str(), "/api/v3/ticker/price"] {
        bot.send("GET", "/api/v3/exchangeInfo").ok();
        bot.send("GET", without_symbol).ok();
        assert_eq!(problems(&server), [""; 0]);
    }
    // This is a hint only for a bot that has placed no order.
    bot.send("GET", "/api/v3/exchangeInfo").ok();
    assert!(problems(&server)[0].starts_with(r#""symbol" 1 "if it misses its symbol"#));
    bot.order("1").ok();
    assert_eq!(problems(&server), [""; 0]);

    for _ in 0..2 {
        bot.send("GET", "/api/v1/ping");
        bot.send("GET", "/fapi/v1/depth?symbol=ARBUSDT");
    }
    bot.order("0.00000001");
    Bot::new(&server, &Credentials { key: "a".repeat(64), ..own.clone() }).order("1");
    Bot::new(&server, &Credentials { secret: "b".repeat(64), ..own }).order("1");
    let mut stream = Socket::open(&server.ws, "/ws");
    stream.send(
        json!({ "id": 1, "method": "SUBSCRIBE", "params": ["BTCUSDT@trade", "btcusdt@trade"] })
            .to_string(),
    );
    stream.next();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "1", "99").ok();
    bot.send("GET", "/api/v3/exchangeInfo").ok();

    let expected = [
        r#""route" 2 "Binance has retired /api/v1"#,
        r#""symbol" 2 "start again, and add --symbols ARBUSDT.P"#,
        r#""rejection" 1 "a quantity is out of range, or no multiple of the lot size (LOT_SIZE); round the price"#,
        r#""key" 1 "give it $KEY_A"#,
        r#""key" 1 "it has signed another text, or with another secret"#,
        r#""stream" 1 "the symbol of a stream must be in lower case"#,
        r#""fill" 1 "subscribe to user data"#,
    ];
    let found = problems(&server);
    assert_eq!(found.len(), expected.len(), "{found:#?}");
    for (found, expected) in found.iter().zip(expected) {
        assert!(found.starts_with(expected), "{found}");
    }
    assert_eq!(server.process.output().matches("your bot: GET /api/v1/ping").count(), 1);
}

#[test]
fn requests_and_faults_are_shown_without_secrets_and_without_the_bots_of_the_demo() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path());
    let server = setting.start();
    let own = server.demo_key("A");
    let mut bot = Bot::new(&server, &own);
    let rule =
        ["fault", "add", "busy", "on=order.place", "do=fail", "as=timeout", "executed=false"];
    steer(&setting, &rule).unwrap();
    assert_eq!(bot.order("1").rejection().1, -1007);
    assert!(steer(&setting, &["fault", "list"]).unwrap().contains("hits: 1"));
    steer(&setting, &["fault", "remove", "busy"]).unwrap();
    bot.order("1").ok();
    let listen_key = bot.send("POST", "/fapi/v1/listenKey").ok()["listenKey"].take();
    bot.send("GET", "/api/v3/depth?symbol=%1b[2J");

    let shown = steer(&setting, &["requests", "--once", "--full"]).unwrap();
    assert_eq!(shown.matches('→').count(), 4, "{shown}");
    assert!(
        shown.contains("fault order.place symbol=") && shown.contains("→ 504 -1007"),
        "{shown}"
    );
    assert!(shown.contains("signature=(hidden)"), "{shown}");
    for hidden in [&own.key, &own.secret, listen_key.as_str().unwrap(), "\u{1b}"] {
        assert!(!shown.contains(hidden), "{shown}");
    }
}

#[test]
fn the_usual_order_of_a_session_is_listed_unless_its_key_is_unlimited() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--no-bots"]).start();
    let unlimited = server.key("demo-b", &["TRADE", "USER_DATA", "UNLIMITED"]);
    for (name, key) in [("listed", server.demo_key("A")), ("omitted", unlimited)] {
        let mut socket = server.logged_on(&key);
        let order = json!({
            "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "price": "99",
            "quantity": "1", "newClientOrderId": name, "timestamp": sdk::unix_ms(),
        });
        socket.ok("order.place", &order);
    }
    let requests = server.admin("GET", "requests", &Value::Null).ok().to_string();
    assert!(requests.contains("newClientOrderId=listed"), "{requests}");
    assert!(!requests.contains("omitted"), "{requests}");
}

/// The account, the request, the code and the response of each entry of FIX or of a fault.
fn fix_entries(server: &Server) -> Vec<String> {
    let page = server.admin("GET", "requests", &Value::Null).ok();
    let line = |entry: &Value| {
        let fields = ["via", "account", "request", "code", "isRejected", "response"];
        let values = fields.iter().filter_map(|field| entry.get(field));
        Vec::from_iter(values.map(|value| value.to_string().replace('"', ""))).join(" ")
    };
    rows(&page["requests"]).iter().map(line).collect()
}

#[track_caller]
fn assert_beginnings(lines: &[String], beginnings: &[&str]) {
    assert_eq!(lines.len(), beginnings.len(), "{lines:#?}");
    for (line, beginning) in lines.iter().zip(beginnings) {
        assert!(line.starts_with(beginning), "{beginning} in {lines:#?}");
    }
}

const FIX_ORDER: &str = "55=LTCUSDT|54=1|40=2|44=90|59=1";

#[test]
fn fix_requests_are_listed_with_their_responses_in_each_dialect_and_encoding() {
    let log_ons: [fn(&Server) -> Client; 3] = [
        |server| session(server, "FIX_OE", &server.demo_key("A")),
        |server| Client::log_on(server, "FIX_OE", "TEXT", ""),
        |server| Client::log_on_with(server, "FIX_OE", "SBE", "", true),
    ];
    for log_on in log_ons {
        let (_folder, setting) = demo();
        let server = setting.start();
        let mut client = log_on(&server);
        client.send("D", &format!("11=good|38=1|{FIX_ORDER}"));
        client.expect("150=0");
        client.send("D", &format!("11=small|38=0.001|{FIX_ORDER}"));
        client.expect("150=8");
        client.send("5", "");
        client.expect("35=5");
        assert_beginnings(
            &fix_entries(&server),
            &[
                "fix demo-a Logon Logon",
                "fix demo-a NewOrderSingle ExecutionReport 34=2",
                "fix demo-a NewOrderSingle -1013 true ExecutionReport: Filter failure: NOTIONAL",
            ],
        );
        let page = server.admin("GET", "requests", &Value::Null).ok();
        let params = |index: usize| page["requests"][index]["params"].as_str().unwrap();
        assert!(params(0).contains("553=(hidden)") && params(1).contains("11=good"), "{page}");
        assert_eq!(problems(&server), [""; 0]);
    }
}

#[test]
fn a_duplicate_fix_order_is_listed_as_rejected_and_a_dropped_report_as_dropped() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let mut client = session(&server, "FIX_OE", &server.demo_key("A"));
    for expected in ["150=0", "150=8"] {
        client.send("D", &format!("11=twice|38=1|{FIX_ORDER}"));
        client.expect(expected);
    }
    server.admin("PUT", "faults/lost", &json!({ "on": "user:NEW", "do": "drop" })).ok();
    client.send("D", &format!("11=lost|38=1|{FIX_ORDER}"));
    let requests =
        || Vec::from_iter(fix_entries(&server).into_iter().filter(|line| line.starts_with("fix")));
    test_support::until("the last request", || requests().len() == 4);
    assert_beginnings(
        &requests(),
        &[
            "fix demo-a Logon Logon",
            "fix demo-a NewOrderSingle ExecutionReport",
            "fix demo-a NewOrderSingle -2010 true",
            "fix demo-a NewOrderSingle (ExecutionReport, dropped by a fault rule)",
        ],
    );
}

#[test]
fn a_failed_fix_logon_is_listed_without_its_password_and_an_unlimited_session_is_not() {
    let (_folder, setting) = demo();
    let server = setting.start();
    session(&server, "FIX_OE", &server.key("demo-b", &["TRADE", "USER_DATA", "UNLIMITED"]));
    let mut client = Client::standard(&server, "FIX_OE", "WRONG");
    client.send_logon(&Credentials { secret: "guess".into(), ..server.demo_key("A") }, "141=Y");
    client.expect("35=5");
    assert_beginnings(&fix_entries(&server), &["fix demo-a Logon "]);
    let errors = steer(&setting, &["requests", "--once", "--errors", "--full"]).unwrap();
    assert!(errors.contains("fix Logon 49=WRONG") && errors.contains("554=(hidden)"), "{errors}");
}

#[test]
fn a_faulted_fix_request_is_listed_once_and_a_status_request_with_its_response() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let mut client = session(&server, "FIX_OE", &server.demo_key("A"));
    let rule = json!({ "on": "order.place", "do": "fail", "as": "timeout", "executed": true });
    server.admin("PUT", "faults/timeout", &rule).ok();
    client.send("D", &format!("11=a|38=1|{FIX_ORDER}"));
    client.expect("35=j");
    client.send("e", "324=status|55=LTCUSDT|263=0");
    client.expect("35=f");
    assert_beginnings(
        &fix_entries(&server),
        &[
            "fix demo-a Logon Logon",
            "fault demo-a order.place -1007 executed, but",
            "fix demo-a SecurityStatusRequest SecurityStatus",
        ],
    );
}

#[test]
fn an_exchange_that_is_no_demo_keeps_no_requests() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    assert_eq!(server.admin("GET", "requests", &Value::Null).rejection().0, 403);
}

#[test]
fn a_secret_is_hidden_wherever_a_bot_puts_it() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--no-bots"]).start();
    let own = server.demo_key("A");
    let mut bot = Bot::new(&server, &own);
    let created = bot.send("POST", "/fapi/v1/listenKey").ok();
    let short = "my-short-secret";
    server.admin("POST", "accounts/demo-b/keys", &json!({ "secret": short })).ok();
    let secrets = [created["listenKey"].as_str().unwrap(), &own.key, &own.secret, short];
    let escaped =
        |secret: &str| String::from_iter(secret.bytes().map(|byte| format!("%{byte:02x}")));
    let mut stream = Socket::open(&server.ws, "/ws");
    for secret in secrets {
        bot.send("GET", &format!("/unknown/{secret}"));
        bot.send("GET", &format!("/unknown/{}", escaped(secret)));
        bot.send("GET", &format!("/api/v3/depth?symbol={secret}"));
        // A refusal keeps 64 characters of a value, so the longer prefix puts the cut into the secret.
        for prefix in [String::new(), "a-".repeat(25)] {
            let value = format!("{prefix}{secret}");
            let fields = [
                ("symbol", value.as_str()),
                ("side", "BUY"),
                ("type", "MARKET"),
                ("quantity", &value),
            ];
            assert_eq!(bot.signer.call("POST", "/api/v3/order", &fields).status, 400);
        }
        bot.send("GET", &format!("/api/v3/depth?symbol=LTCUSDT&{secret}=1"));
        let name = format!("{secret}@ORDER_TRADE_UPDATE");
        stream.send(json!({ "id": 1, "method": "SUBSCRIBE", "params": [name] }).to_string());
        stream.next();
    }
    let [requests, problems, refusals, performance] =
        ["requests", "problems", "refusals", "accounts/demo-a/performance"]
            .map(|route| server.admin("GET", route, &Value::Null).ok());
    assert!(requests.to_string().contains("/unknown/(hidden)"), "{requests}");
    assert_eq!(rows(&refusals)[1]["asked"]["symbol"], "(hidden)", "{refusals}");
    let logged = server.process.output();
    let logged = logged.lines().filter(|line| line.contains("your bot"));
    let logged = String::from_iter(logged);
    let shown = format!("{requests}{problems}{refusals}{performance}{logged}").to_lowercase();
    for secret in secrets {
        let beginning = &secret[..12];
        assert!(!shown.contains(&beginning.to_lowercase()), "{shown}");
        assert!(!shown.contains(&escaped(beginning)), "{shown}");
    }
}

#[test]
fn a_key_that_is_added_or_deleted_after_a_request_is_hidden_in_it() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--no-bots"]).start();
    let add_key = |key: &str, secret: &str| {
        server.admin("POST", "accounts/demo-b/keys", &json!({ "key": key, "secret": secret })).ok();
    };
    let [deleted, added] = [["deleted-key", "deleted-secret"], ["added-key", "added-secret"]];
    add_key(deleted[0], deleted[1]);
    let own = server.demo_key("A");
    let mut socket = server.logged_on(&own);
    let mut bot = Bot::new(&server, &own);
    for secret in deleted.into_iter().chain(added) {
        let order = json!({
            "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "price": "99",
            "quantity": "1", "newClientOrderId": secret, "timestamp": sdk::unix_ms(),
        });
        socket.ok("order.place", &order);
        bot.send("GET", &format!("/unknown/{secret}"));
    }
    server.admin("DELETE", "keys/deleted-key", &Value::Null).ok();
    add_key(added[0], added[1]);
    let [requests, problems] =
        ["requests", "problems"].map(|route| server.admin("GET", route, &Value::Null).ok());
    let shown = format!("{requests}{problems}");
    assert_eq!(shown.matches("newClientOrderId=(hidden)").count(), 4, "{shown}");
    assert!(!shown.contains("added-") && !shown.contains("deleted-"), "{shown}");
}
