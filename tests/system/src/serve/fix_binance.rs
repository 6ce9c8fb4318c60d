//! Tests of Binance FIX on a running server: orders with the engine, TLS, and the life of a connection.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

use serde_json::{Value, json};
use test_support::{TIMEOUT, until};

use super::api::{Trader, rows};
use super::child::{Server, Setting};
use super::fix_client::{Client, now, value};
use super::http::Http;
use super::markets::recorded::market;

const SYMBOL: &str = "LTCUSDT";
const TRIGGER: &str = "1100=4|1101=1|1107=2";

pub(super) fn demo(folder: &Path) -> Setting {
    Setting::demo(folder).with(&["--no-bots"]).set("demo.extras", "fix")
}

fn rest(server: &Server, account: &str) -> Trader {
    Trader::new(server, &server.demo_key(account))
}

/// Starts a demo whose last price is 100, with bids at 98 and 99 and an ask at 101.
fn with_book(folder: &Path) -> Server {
    let server = demo(folder).start();
    let mut other = rest(&server, "B");
    other.limit(SYMBOL, "SELL", "1", "100").ok();
    rest(&server, "A").limit(SYMBOL, "BUY", "1", "100").ok();
    other.limit(SYMBOL, "BUY", "9", "98").ok();
    other.limit(SYMBOL, "BUY", "9", "99").ok();
    other.limit(SYMBOL, "SELL", "9", "101").ok();
    server
}

#[test]
fn each_order_type_reaches_the_engine_and_its_report_has_the_same_fields() {
    let folder = tempfile::tempdir().unwrap();
    let server = with_book(folder.path());
    let (mut client, mut trader) = (Client::log_on(&server, "FIX_OE", "A", ""), rest(&server, "A"));
    let orders = [
        (
            "54=1|40=2|44=90|59=1|111=0.5|25001=2",
            json!({"type": "LIMIT", "icebergQty": "0.50000000", "selfTradePreventionMode": "EXPIRE_TAKER"}),
        ),
        (
            "54=2|40=2|18=6|44=110|847=1000001|7940=-5",
            json!({"type": "LIMIT_MAKER", "strategyType": 1_000_001, "strategyId": -5}),
        ),
        ("54=1|40=3|T|1109=U|1102=110", json!({"type": "STOP_LOSS", "stopPrice": "110.00000000"})),
        ("54=2|40=3|T|1109=D|25009=100", json!({"type": "STOP_LOSS", "trailingDelta": 100})),
        (
            "54=2|40=4|T|1109=D|1102=90|44=89|59=3",
            json!({"type": "STOP_LOSS_LIMIT", "timeInForce": "IOC"}),
        ),
        ("54=1|40=3|T|1109=D|1102=90", json!({"type": "TAKE_PROFIT", "side": "BUY"})),
        ("54=2|40=3|T|25009=100", json!({"type": "TAKE_PROFIT", "trailingDelta": 100})),
        (
            "54=2|40=4|T|1109=U|1102=110|44=109|59=4",
            json!({"type": "TAKE_PROFIT_LIMIT", "timeInForce": "FOK"}),
        ),
        (
            "54=1|40=P|59=1|1094=5|835=1|836=3|211=1",
            json!({"type": "LIMIT", "pegPriceType": "PRIMARY_PEG", "pegOffsetValue": 1}),
        ),
    ];
    for (fields, expected) in orders {
        let fields = format!("11=a|55={SYMBOL}|38=1|{}", fields.replace('T', TRIGGER));
        client.send("D", &fields);
        let report = client.expect(&format!("35=8|150=0|39=0|151=1|{fields}"));
        let order =
            trader.get("/api/v3/order", &[("symbol", SYMBOL), ("orderId", value(&report, 37))]);
        assert!(
            expected.as_object().unwrap().iter().all(|(name, it)| order[name] == *it),
            "{order}"
        );
        client.send("F", &format!("11=c|55={SYMBOL}|41=a"));
        client.expect("35=8|150=4|39=4|11=c|41=a|151=0");
    }
    client.send("D", &format!("11=m|55={SYMBOL}|54=1|40=1|152=202"));
    client.expect("150=0|40=1|152=202");
    client.expect("150=F|39=2|32=2|31=101|25017=202|1057=Y|136=1|138=LTC");
    client.send("D", &format!("11=i|55={SYMBOL}|54=1|40=2|38=1|44=90|59=3"));
    client.expect("150=0");
    client.expect("150=C|39=C|25056=5");
}

#[test]
fn each_list_type_is_reported_in_the_order_of_its_request() {
    let folder = tempfile::tempdir().unwrap();
    let server = with_book(folder.path());
    let mut client = Client::log_on(&server, "FIX_OE", "A", "");
    let working = "11=w|S|54=1|38=1|40=2|44=90|59=1";
    let pending = "11=p|S|54=2|Q40=1|25010=1|25011=3|25012=0|25013=1";
    let pending_pair = "11=b|S|54=2|Q40=3|T|1109=D|1102=80|25010=2|25011=3|25012=0|25013=2|25011=2|25012=2|25013=2|\
                        11=a|S|54=2|Q40=2|18=6|44=110|25010=2|25011=3|25012=0|25013=2|25011=1|25012=1|25013=2";
    let buy_pair = "11=b|S|54=1|Q40=2|18=6|44=90|25010=1|25011=1|25012=1|25013=2|\
                    11=a|S|54=1|Q40=3|T|1109=U|1102=110|25010=1|25011=2|25012=0|25013=2";
    for (count, list) in [
        (2, format!("1385=1|73=2|{buy_pair}")),
        (2, format!("1385=2|73=2|{working}|{pending}")),
        (3, format!("1385=2|73=3|{working}|{pending_pair}")),
        (2, format!("1385=2|25046=Y|73=2|{working}|{pending}")),
        (3, format!("1385=2|25046=Y|73=3|{working}|{pending_pair}")),
    ] {
        let quantity = if list.contains("25046") { "" } else { "38=1|" };
        let list = list.replace('Q', quantity).replace('T', TRIGGER).replace('S', "55=LTCUSDT");
        client.send("E", &format!("25014=l|{list}"));
        (0..count).for_each(|_| _ = client.expect("35=8|150=0"));
        let status = client.expect("35=N|25014=l|429=4|431=3");
        let outline = |text: &str| {
            let is_kept = |it: &&str| {
                ["11=", "73=", "1385=", "25011=", "25012=", "25013="]
                    .iter()
                    .any(|tag| it.starts_with(tag))
            };
            text.split('|').filter(is_kept).collect::<Vec<_>>().join("|")
        };
        assert_eq!(outline(&status), outline(&list));
        client.send("F", &format!("11=c|55={SYMBOL}|66={}", value(&status, 66)));
        (0..count).for_each(|_| _ = client.expect("35=8|150=4"));
        client.expect("35=N|429=5|431=6");
    }
}

#[test]
fn only_acks_gets_its_own_acknowledgments_and_drop_copy_gets_everything() {
    let folder = tempfile::tempdir().unwrap();
    let server = with_book(folder.path());
    let mut acks = Client::log_on(&server, "FIX_OE", "A", "|25036=2");
    let mut copy = Client::log_on(&server, "FIX_DC", "B", "|9406=Y");
    rest(&server, "A").limit(SYMBOL, "SELL", "2", "100").ok();
    copy.expect("150=0|54=2|44=100");
    acks.send("D", &format!("11=a|55={SYMBOL}|54=1|40=2|38=1|44=100|59=1|25001=5"));
    acks.send("XCN", &format!("25033=2|41=none|11=b|55={SYMBOL}|54=1|40=2|18=6|38=1|44=101"));
    acks.send("q", &format!("11=q|55={SYMBOL}|530=1"));
    for pattern in
        ["150=0|11=a", "35=9|41=none", "150=8|11=b|25016=-2010", "150=4|54=2", "35=r|533=1"]
    {
        acks.expect(pattern);
    }
    for pattern in ["150=0|11=a", "150=C|39=0|151=1|25030=1", "150=C|39=C|11=a|25025=100", "150=4"]
    {
        copy.expect(pattern);
    }
}

#[test]
fn sbe_sessions_trade_and_get_the_reports_of_text_sessions() {
    let folder = tempfile::tempdir().unwrap();
    let server = with_book(folder.path());
    let mut clients = [
        Client::log_on_with(&server, "FIX_OE", "A", "", true),
        Client::log_on(&server, "FIX_DC", "B", "|9406=Y|25050=1|25051=1"),
        Client::log_on(&server, "FIX_DC", "C", "|9406=Y"),
    ];
    let pair = format!(
        "25014=l|1385=1|73=2|11=b|55={SYMBOL}|54=1|38=2|40=2|18=6|44=90|25010=1|25011=1|25012=1|25013=2|\
         11=a|55={SYMBOL}|54=1|38=2|40=3|{TRIGGER}|1109=U|1102=110|25010=1|25011=2|25012=0|25013=2"
    );
    for (msg_type, body, reports) in [
        (
            "D",
            format!("11=m|55={SYMBOL}|54=1|40=1|38=1.5"),
            &["150=0|11=m", "150=F|39=2|32=1.5|31=101|138=LTC"][..],
        ),
        ("E", pair, &["150=0", "150=0", "35=N|25014=l|429=4|73=2|11=a|11=b"]),
        // The order keeps its id.
        (
            "XAK",
            format!("11=b|41=b|55={SYMBOL}|38=1"),
            &["150=5|11=b|38=1", "150=5|11=a|38=1", "35=N|429=100"],
        ),
        (
            "XCN",
            format!("25033=1|41=b|11=n|55={SYMBOL}|54=1|40=2|38=1|44=91|59=1"),
            &["150=4", "150=4", "35=N|429=5", "150=0|11=n|44=91"],
        ),
    ] {
        clients[0].send(msg_type, &body);
        for client in &mut clients {
            reports.iter().for_each(|it| _ = client.expect(it));
        }
    }
    // The cancel fails before the new order is placed, and only its sender is told.
    clients[0].send("XCN", &format!("25033=2|41=none|11=o|55={SYMBOL}|54=1|40=2|38=1|44=91|59=1"));
    clients[0].expect("35=9|41=none");
    clients.iter_mut().for_each(|client| _ = client.expect("150=0|11=o"));
}

#[test]
fn tls_records_hold_whole_messages_also_for_a_client_that_reads_late_under_load() {
    const ORDERS: usize = 1_500;
    let folder = tempfile::tempdir().unwrap();
    let setting =
        demo(folder.path()).set("demo.extras", "tls,fix").set("server.rate_limits", "false");
    let server = setting.assuming_load().start();
    let mut client = Client::log_on(&server, "FIX_OE", "A", "");
    let order = |id| format!("25000=60000|11=o{id}|55={SYMBOL}|54=1|40=2|38=1|44=100|59=3");
    let mut bytes: Vec<u8> =
        (0..ORDERS).flat_map(|id| client.message("D", &order(id), now())).collect();
    bytes.extend(client.message("5", "", now()));
    client.write(&bytes);
    for id in 0..ORDERS {
        client.expect(&format!("150=0|11=o{id}"));
        client.expect("150=C");
    }
    client.expect("35=5");
    client.expect_end();
}

#[test]
fn a_gateway_process_keeps_its_ports_and_ends_sessions_at_a_stop() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).set("demo.extras", "fix");
    let _node = setting.node().start();
    let setting = setting.gateway("gateway").with(&["--no-bots"]);
    let mut server = setting.start();
    let mut client = Client::log_on(&server, "FIX_OE", "A", "|8013=Y");
    client.send("D", &format!("11=a|55={SYMBOL}|54=1|40=2|38=1|44=90|59=1"));
    client.expect("150=0");
    drop(client);
    let mut trader = rest(&server, "A");
    until("the order is canceled", || {
        rows(&trader.get("/api/v3/openOrders", &[("symbol", SYMBOL)])).is_empty()
    });
    let mut client = Client::log_on(&server, "FIX_OE", "A", "");
    let metrics = Http::new(&server.http).get("/metrics").text;
    assert!(metrics.contains("outcry_fix_connections{dialect=\"binance\"} 1.0"), "{metrics}");
    assert!(
        metrics.contains("outcry_fix_messages_sent_total{dialect=\"binance\"} 3.0"),
        "{metrics}"
    );
    let last = server.env["FIX_DC"].clone();
    server.process.terminate();
    client.expect("35=B");
    client.expect("35=5");
    drop(client);
    assert!(server.process.wait().success());
    // Keeps the system from giving the port to another test.
    let reserved = sdk::ReservedPort::at(last.parse().unwrap());
    let server = setting.start();
    assert!(server.env["FIX_DC"] == last || reserved.is_err());
    let mut client = Client::log_on(&server, "FIX_DC", "A", "|9406=Y");
    server.admin("DELETE", &format!("keys/{}", server.env["KEY_ED"]), &Value::Null).ok();
    client.expect("35=5|58=The API key is no longer valid.");
    client.expect_end();
}

#[test]
fn a_recorded_market_accepts_the_machines_clock_and_reports_its_own() {
    let folder = tempfile::tempdir().unwrap();
    let server = market(folder.path(), &["--lockstep"]).set("demo.extras", "fix").start();
    let mut client = Client::log_on(&server, "FIX_OE", "A", "");
    let before = now();
    client.send("D", "25000=60000|11=a|55=BTCUSDT|54=1|40=2|38=1|44=100|59=1");
    let report = client.expect("150=0");
    assert_eq!(value(&report, 60), "20240808-00:00:00.000000");
    assert!(fix::time::parse(value(&report, 52).as_bytes()) >= Some(before), "{report}");
    server.admin("POST", "clock", &json!({"action": "run", "for": 9_000})).ok();
    client.expect("150=F|39=2|1057=N");
}

#[test]
fn a_message_must_be_short_enough_and_arrive_in_time() {
    test_support::with_growing_timeout(Duration::from_secs(2), check_long_and_late_messages);
}

fn check_long_and_late_messages(timeout: Duration) {
    let folder = tempfile::tempdir().unwrap();
    let server =
        demo(folder.path()).set("server.idle_timeout_ms", &timeout.as_millis().to_string()).start();
    for (input, expected) in [
        ("8=FIX.4.4\x019=99\x0135=A", ""),
        ("8=FIX.4.4\x019=9999999\x01", "25016=-1177"),
        ("GET / HTTP/1.1\r\n\r\n", "25016=-1177"),
    ] {
        let (mut stream, mut response) =
            (TcpStream::connect(&server.env["FIX_OE"]).unwrap(), String::new());
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(input.as_bytes()).unwrap();
        stream.read_to_string(&mut response).unwrap();
        assert!(
            response.contains(expected) && response.is_empty() == expected.is_empty(),
            "{response}"
        );
    }
}
