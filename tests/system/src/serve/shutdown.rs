//! Tests of SIGTERM. All clients are notified, pending requests get their responses, and the next start has
//! nothing to replay.

use std::fs;
use std::path::Path;
use std::time::Duration;

use clap::Parser;
use cli_support::Signals;
use drill::{Links, Rule};
use harness::cluster::{leader, three_with_proxies};
use outcry::cli::Cli;
use rustix::fs::{CWD, Mode, mkfifoat};
use sdk::ReservedPort;
use serde_json::json;
use test_support::until;
use tls::pem::{self, PemFile};

use super::api::{Trader, logon_parameters, now_ms, rows};
use super::child::{Process, Server, Setting};
use super::events::Events;
use super::fix_client::{Client, value};
use super::http::Http;
use super::socket::Socket;

#[test]
fn connected_clients_are_notified_and_the_next_start_replays_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path());
    let server = setting.start();
    let key = server.demo_key("A");
    let mut trader = Trader::new(&server, &key);
    let order = trader.limit("LTCUSDT", "BUY", "1", "90").ok();
    let mut connections = Connections::connect(&server);
    let mut process = server.process;
    process.terminate();
    connections.check();
    assert!(process.wait().success(), "{}", process.output());
    replays_nothing(&setting, &order["orderId"].to_string());
}

#[test]
fn orders_that_the_cluster_has_executed_get_their_responses_in_every_protocol() {
    let folder = tempfile::tempdir().unwrap();
    let (mut servers, links) = three_with_fix(folder.path(), "0");
    let follower = (leader(&servers[0]) + 1) % 3;
    let mut server = servers.remove(follower);
    add_ed25519_key(&mut server, &folder.path().join("demo"));
    let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let mut spot = server.logged_on(&key);
    let mut futures = Socket::open(&server.ws, "/ws-fapi/v1");
    futures.ok("session.logon", &logon_parameters(&key, now_ms()));
    let mut binance_fix = Client::log_on(&server, "FIX_OE", "A", "");
    let mut standard_fix = Client::standard(&server, "FIX_OE", "BOT");
    standard_fix.send_logon(&key, "141=Y");
    standard_fix.expect("35=A");
    let mut elsewhere = servers[0].trader("demo-a");

    // The other nodes execute its orders, and it learns that only after the stop has begun.
    links.set(follower + 1, Rule::Passes, Rule::Delayed(Duration::from_millis(700)));
    let params = json!({
        "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC",
        "quantity": "1", "price": "99", "timestamp": now_ms(),
    });
    for socket in [&mut spot, &mut futures] {
        socket.send(json!({ "id": "last", "method": "order.place", "params": params }).to_string());
    }
    binance_fix.send("D", "11=a|55=LTCUSDT|54=1|40=2|38=1|44=90|59=1");
    standard_fix.send("D", "11=b|55=LTCUSDT|54=1|40=2|38=1|44=90|59=1");
    for (path, count) in [("/api/v3/openOrders", 3), ("/fapi/v1/openOrders", 1)] {
        until(path, || rows(&elsewhere.get(path, &[("symbol", "LTCUSDT")])).len() == count);
    }
    server.process.terminate();

    for mut socket in [spot, futures] {
        let (messages, ..) = socket.until_closed();
        assert_eq!(messages[0]["status"], 200, "{messages:?}");
    }
    // A FIX session reports all spot orders of the account.
    for (session, own_id) in [(&mut binance_fix, "a"), (&mut standard_fix, "b")] {
        let reports = [(); 3].map(|()| session.expect("35=8|150=0"));
        assert!(reports.iter().any(|report| value(report, 11) == own_id), "{reports:?}");
    }
    assert!(server.process.wait().success(), "{}", server.process.output());
}

fn three_with_fix(folder: &Path, stop_notice_ms: &str) -> (Vec<Server>, Links) {
    let ports = Vec::from_iter((0..3).map(|_| ReservedPort::take().unwrap())).leak();
    let (_, mut servers, links) = three_with_proxies(folder, |setting| {
        let node = (1..=3).position(|node| setting.data().ends_with(format!("{node}/data")));
        let setting = setting.set("fix.order_entry", &ports[node.unwrap()].address.to_string());
        setting.set("server.stop_notice_ms", stop_notice_ms)
    });
    for (server, port) in servers.iter_mut().zip(ports) {
        server.env.insert("FIX_OE".to_owned(), port.address.to_string());
    }
    (servers, links)
}

#[test]
fn a_node_tells_every_protocol_first_and_serves_until_its_clients_have_left() {
    let folder = tempfile::tempdir().unwrap();
    // Longer than any wait of this test.
    let (mut servers, _links) = three_with_fix(folder.path(), "600000");
    let stopped = leader(&servers[0]);
    let mut server = servers.remove(stopped);
    add_ed25519_key(&mut server, &folder.path().join("demo"));
    let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let mut api = Socket::open(&server.ws, "/ws-api/v3?cancelOnDisconnect=true");
    api.ok("session.logon", &logon_parameters(&key, now_ms()));
    let mut trades = Socket::open(&server.ws, "/ws/ltcusdt@trade");
    let mut events = Events::open(&server.http, "ltcusdt@trade", None);
    events.next();
    let mut binance_fix = Client::log_on(&server, "FIX_OE", "A", "");
    let mut standard_fix = Client::standard(&server, "FIX_OE", "BOT");
    standard_fix.send_logon(&key, "141=Y");
    standard_fix.expect("35=A");

    server.process.terminate();
    let notice = api.next()["event"].clone();
    assert_eq!(notice["T"].as_u64().unwrap() - notice["E"].as_u64().unwrap(), 600_000);
    assert_eq!(trades.next(), notice);
    assert_eq!(events.next().event, "serverShutdown");
    binance_fix.expect("35=B");
    standard_fix.expect("35=B");
    let readiness = Http::new(&server.http).get("/readyz");
    assert_eq!((readiness.status, &readiness.json()["state"]), (503, &json!("draining")));
    assert!(Socket::try_open(&server.ws, "/ws-api/v3").is_err_and(|error| error.contains("-1016")));
    until("another leader", || leader(&servers[0]) != stopped);

    let order = json!({
        "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC",
        "quantity": "1", "price": "99", "timestamp": now_ms(),
    });
    api.ok("order.place", &order);
    let reply = Trader::new(&server, &key).limit("LTCUSDT", "BUY", "1", "90");
    assert_eq!((reply.status, reply.header("connection")), (200, Some("close")));
    binance_fix.send("D", "11=a|55=LTCUSDT|54=1|40=2|38=1|44=90|59=1");
    standard_fix.send("D", "11=b|55=LTCUSDT|54=1|40=2|38=1|44=90|59=1");
    for session in [&mut binance_fix, &mut standard_fix] {
        (0..4).for_each(|_| drop(session.expect("35=8|150=0")));
    }
    servers[0].trader("demo-b").limit("LTCUSDT", "SELL", "1", "99").ok();
    assert_eq!(trades.next()["e"], "trade");
    assert!(events.next().data.contains(r#""e":"trade""#));

    drop((api, trades, events, binance_fix, standard_fix));
    assert!(server.process.wait().success(), "{}", server.process.output());
    let open = servers[0].trader("demo-a").get("/api/v3/openOrders", &[("symbol", "LTCUSDT")]);
    assert_eq!(rows(&open).len(), 3, "leaving has canceled orders");
}

#[test]
fn a_client_that_stays_is_told_once_and_closed_after_the_stated_time() {
    let folder = tempfile::tempdir().unwrap();
    let mut server = Setting::quiet(folder.path(), "").set("server.stop_notice_ms", "200").start();
    let paths = ["/ws-api/v3", "/ws/ltcusdt@trade"];
    let sockets = paths.map(|path| Socket::open(&server.ws, path));
    server.process.terminate();
    for mut socket in sockets {
        let (messages, code, _) = socket.until_closed();
        assert_eq!((messages.len(), code), (1, 1001), "{messages:?}");
    }
    assert!(server.process.wait().success(), "{}", server.process.output());
}

#[test]
fn an_order_that_waits_for_its_latency_gets_a_response() {
    let folder = tempfile::tempdir().unwrap();
    let mut server = Setting::demo(folder.path()).with(&["--latency", "1s"]).start();
    let mut socket = server.logged_on(&server.demo_key("A"));
    let params = json!({
        "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC",
        "quantity": "1", "price": "90", "timestamp": now_ms(), "recvWindow": 60_000,
    });
    socket.send(json!({ "id": "late", "method": "order.place", "params": params }).to_string());
    // The order is read by the time of this response.
    server.logged_on(&server.demo_key("B"));
    server.process.terminate();
    let (messages, ..) = socket.until_closed();
    assert_eq!(messages[0]["id"], "late", "{messages:?}");
    assert!(server.process.wait().success(), "{}", server.process.output());
}

/// Gives `demo-a` the key pair of a demo in this folder, for Binance FIX.
fn add_ed25519_key(server: &mut Server, folder: &Path) {
    let private = super::fix_binance::demo(folder).start().env["PEM_ED"].clone();
    let key = PemFile::read(Path::new(&private)).unwrap().key().unwrap();
    let signer = tls::provider().key_provider.load_private_key(key).unwrap();
    let public = pem::encode("PUBLIC KEY", &signer.public_key().unwrap());
    let body = json!({ "publicKey": public, "permissions": ["TRADE", "USER_DATA"] });
    let added = server.admin("POST", "accounts/demo-a/keys", &body).ok();
    server.env.insert("KEY_ED".to_owned(), added["key"].as_str().unwrap().to_owned());
    server.env.insert("PEM_ED".to_owned(), private);
}

/// Connections of every kind.
struct Connections {
    raw: Socket,
    combined: Socket,
    api: Socket,
    events: Events,
}

impl Connections {
    fn connect(server: &Server) -> Connections {
        let key = server.demo_key("A");
        let mut api = server.logged_on(&key);
        api.ok("userDataStream.subscribe", &json!({}));
        let mut events = Events::open(&server.http, "ethusdt@trade", None);
        events.next();
        Connections {
            raw: Socket::open(&server.ws, "/ws/btcusdt@trade"),
            combined: Socket::open(&server.ws, "/stream?streams=ethusdt@depth"),
            api,
            events,
        }
    }

    fn check(&mut self) {
        let is_notice = |it: &serde_json::Value| it["e"] == "serverShutdown" && it["E"].is_u64();
        let sockets = [(&mut self.raw, ""), (&mut self.combined, "data"), (&mut self.api, "event")];
        for (socket, wrap) in sockets {
            let (messages, code, reason) = socket.until_closed();
            let last = messages.last().unwrap_or_else(|| panic!("`{wrap}`: closed with {reason}"));
            let notice = if wrap.is_empty() { last } else { &last[wrap] };
            assert!(is_notice(notice), "`{wrap}`: {last}");
            assert_eq!(code, 1001, "`{wrap}`: {reason}");
        }
        let last = self.events.until_end().pop().expect("an event");
        assert_eq!(last.event, "serverShutdown");
        assert!(last.data.contains("serverShutdown"), "{}", last.data);
    }
}

fn replays_nothing(setting: &Setting, order: &str) {
    let server = setting.start();
    let output = server.process.output();
    let recovered = output.lines().rfind(|line| line.contains("recovered to sequence"));
    let recovered = recovered.unwrap_or_else(|| panic!("nothing recovered: {output}"));
    assert!(recovered.contains(" 0 commands replayed"), "{recovered}");
    let mut trader = Trader::new(&server, &server.demo_key("A"));
    let seen = trader.get("/api/v3/order", &[("symbol", "LTCUSDT"), ("orderId", order)]);
    assert_eq!(seen["status"], "NEW");
    server.stop();
}

#[test]
fn a_start_that_is_ended_is_made_up_for_by_the_next() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    simulate(&setting, &folder.path().join("venue.toml"), "50000");
    // The only snapshot is a pipe that nobody writes to, so the recovery cannot end before the signal comes.
    let snapshots = setting.data().join("snapshots");
    let snapshot = fs::read_dir(&snapshots).unwrap().next().unwrap().unwrap().path();
    fs::remove_dir_all(&snapshots).unwrap();
    fs::create_dir(&snapshots).unwrap();
    mkfifoat(CWD, &snapshot, Mode::RUSR | Mode::WUSR).unwrap();
    let is_bare = || fs::read_dir(setting.shared_memory()).unwrap().next().is_none();
    let mut process = setting.spawn();
    until("the recovery has begun", || {
        assert_eq!(process.ended(), None, "{}", process.output());
        !is_bare()
    });
    process.terminate();
    assert!(process.wait().success(), "{}", process.output());
    assert!(process.output().contains("stopped while it recovered"), "{}", process.output());

    // Without snapshots the start replays all commands.
    fs::remove_file(snapshot).unwrap();
    let server = setting.start();
    let recovered = "(snapshot 0, 5";
    assert!(server.process.output().contains(recovered), "{}", server.process.output());
    server.stop();
}

/// Creates a log of `commands` commands.
fn simulate(setting: &Setting, venue: &Path, commands: &str) {
    let (data, shared) = (setting.data(), setting.shared_memory());
    let shared = format!("data.runtime_directory={}", shared.display());
    let line = ["outcry", "simulate", "--lockstep", "--commands", commands, "--set", &shared];
    let folders = ["--data", data.to_str().unwrap(), "--config", venue.to_str().unwrap()];
    let line = line.into_iter().chain(folders);
    let outcry::cli::Command::Simulate(args) = Cli::parse_from(line).command else {
        unreachable!()
    };
    outcry::commands::simulate(&args, &Signals::default()).unwrap();
}

#[test]
fn it_ends_although_the_load_goes_on() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path());
    let server = setting.start();
    let mut load = start_load(&setting, folder.path());
    let mut trades = Socket::open(&server.ws, "/ws/ltcusdt@trade");
    // Wait until the load is trading.
    for _ in 0..20 {
        trades.next();
    }
    let mut process = server.process;
    process.terminate();
    assert!(process.wait().success(), "{}", process.output());
    // Its exit status depends on whether the shutdown has rejected an order. After an error it prints no report.
    load.wait();
    assert!(load.output().contains(", answered "), "{}", load.output());
    let server = setting.start();
    assert!(
        server.process.output().contains(" 0 commands replayed"),
        "{}",
        server.process.output()
    );
    server.stop();
}

fn start_load(setting: &Setting, folder: &std::path::Path) -> Process {
    let env = setting.data().join("demo.env");
    let arguments = [
        "load",
        "--env",
        env.to_str().unwrap(),
        "--symbol",
        "LTCUSDT",
        "--connections",
        "2",
        "--rate",
        "2000",
        "--seconds",
        "3600",
        "--tolerate-disconnect",
        "--leave-open",
    ];
    Process::start(&arguments, &folder.join("load"))
}
