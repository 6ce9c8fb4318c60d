//! Tests of what a FIX engine needs to trade by its configuration alone: FIX 4.2, sub-ids, and a Logon without a
//! password.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;

use fix::Version;
use serde_json::{Value, json};

use super::child::{Server, Setting};
use super::fix_client::{Client, now, value};
use super::fix_standard::demo;

const RESTING: &str = "55=LTCUSDT|54=1|38=2|40=2|44=90";
const LOGON: &str = "98=0|108=0|141=Y";
const VERSIONS: [Version; 2] = [Version::Fix42, Version::Fix44];

fn connect(server: &Server, version: Version, port: &str, sender: &'static str) -> Client {
    let mut client = Client::standard(server, port, sender);
    client.version = version;
    client
}

/// Logs on as the demo's sender.
fn session(server: &Server, version: Version) -> Client {
    let mut client = connect(server, version, "FIX_OE", "DEMO-A");
    client.send("A", LOGON);
    client.expect("35=A");
    client
}

/// Returns the response to a Logon with these further fields.
fn log_on(server: &Server, sender: &'static str, more: &str) -> String {
    let mut client = connect(server, Version::Fix42, "FIX_OE", sender);
    client.send("A", &format!("{LOGON}|{more}"));
    client.expect("8=FIX.4.2")
}

#[track_caller]
fn assert_lacks(message: &str, tags: &[u32]) {
    for tag in tags {
        assert!(!message.contains(&format!("|{tag}=")), "{tag} is in {message}");
    }
}

#[test]
fn reports_have_the_values_of_fix_4_2_also_in_a_resend() {
    let (_folder, setting) = demo();
    let server = setting.start();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "3", "100").ok();
    let mut client = session(&server, Version::Fix42);
    let steps: [(&str, &str, &[&str]); 10] = [
        ("D", "11=a|38=1|40=1", &["20=0|150=0|32=0|31=0", "20=0|150=2|39=2|32=1|31=100"]),
        ("D", "11=b|38=3|40=2|44=100|59=3", &["150=0", "150=1|39=1|32=2", "150=4|39=4|14=2"]),
        ("H", "11=b", &["20=3|150=4|39=4"]),
        ("D", "11=c|38=1|40=2|44=90", &["150=0"]),
        ("G", "11=d|41=c|40=2|44=91", &["150=5|39=5|38=1|44=91"]),
        ("G", "11=e|41=d|40=2|38=2", &["150=5|38=2|44=91"]),
        ("G", "11=f|41=e|40=4|38=2|44=91", &["35=9|102=2"]),
        ("D", "11=g|38=1|40=2|44=90|65=PR", &["150=8|103=0"]),
        ("q", "11=h|530=7", &["35=j|380=3"]),
        ("D", "11=i|11=j", &["35=3|371=11"]),
    ];
    for (kind, fields, responses) in steps {
        client.send(kind, &format!("55=LTCUSDT|54=1|{fields}"));
        for response in responses {
            assert_lacks(&client.expect(response), &[373, 479, 527, 851]);
        }
    }
    client.send("2", "7=2|16=0");
    client.received = 1;
    for response in steps.iter().flat_map(|(_, _, responses)| *responses) {
        client.expect(&format!("43=Y|{response}"));
    }
}

#[test]
fn a_session_can_change_its_version_and_is_resent_all_its_messages() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let mut first = session(&server, Version::Fix44);
    first.send("q", "11=a|530=7");
    first.expect("35=r");
    let mut second = connect(&server, Version::Fix42, "FIX_OE", "DEMO-A");
    (second.sent, second.received) = (first.sent, first.received);
    second.send("A", "98=0|108=0");
    second.expect("35=A");
    second.send("2", "7=2|16=2");
    second.received = 1;
    assert_lacks(&second.expect("35=B|43=Y|33=1"), &[11, 37, 530]);

    second.version = Version::Fix44;
    second.send("0", "");
    (second.version, second.received) = (Version::Fix42, 3);
    second.expect("35=5|58=BeginString (8) must be FIX.4.2.");
}

#[test]
fn a_logon_of_fix_4_2_to_another_target_is_rejected_in_its_version_except_by_binance_fix() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let mut client = connect(&server, Version::Fix42, "FIX_OE", "DEMO-A");
    client.target = "EXECUTOR";
    client.send("A", LOGON);
    assert!(client.expect("35=5|49=EXECUTOR|56=DEMO-A").contains("must be OUTCRY"));

    let mut client = connect(&server, Version::Fix42, "FIX_OE", "DEMO-A");
    client.target = "SPOT";
    client.send("A", LOGON);
    client.version = Version::Fix44;
    assert!(client.expect("49=SPOT").contains("BeginString"));
}

#[test]
fn a_logon_in_another_version_is_told_both_versions_by_its_target() {
    let (_folder, setting) = demo();
    let server = setting.start();
    for version in ["FIX.4.0", "FIX.4.1", "FIX.4.3", "FIXT.1.1"] {
        let body = "35=A|49=BOT|56=OUTCRY|34=1|52=20270105-12:00:00|98=0|108=30|";
        let logon = format!("8={version}|9={}|{body}10=000|", body.len());
        let mut socket = TcpStream::connect(&server.env["FIX_OE"]).unwrap();
        socket.write_all(logon.replace('|', "\x01").as_bytes()).unwrap();
        let mut response = String::new();
        socket.read_to_string(&mut response).unwrap();
        for part in ["35=5", "49=OUTCRY", "56=BOT", "FIX.4.4 or FIX.4.2"] {
            assert!(response.contains(part), "{version}: {response}");
        }
    }
}

#[test]
fn each_response_returns_the_sub_ids_of_its_request() {
    let (_folder, setting) = demo();
    let server = setting.start();
    for version in VERSIONS {
        let mut client = connect(&server, version, "FIX_OE", "DEMO-A");
        client.send("A", &format!("50=DESK|{LOGON}"));
        client.expect("35=A|57=DESK");
        let orders = [("50=ANN|57=ALGO|115=FUND", "a", "91"), ("50=BOB", "b", "90")];
        let orders = orders.map(|(route, id, price)| {
            client.message("D", &format!("{route}|11={id}|{}", RESTING.replace("90", price)), now())
        });
        client.write(&orders.concat());
        client.expect("11=a|57=ANN|50=ALGO|128=FUND");
        assert_lacks(&client.expect("11=b|57=BOB"), &[50, 128]);
        client.send("H", "50=BOB|11=a|55=LTCUSDT|54=1");
        client.expect("11=a|57=BOB");
        client.send("D", &format!("50=BOB|11=a|{RESTING}"));
        client.expect("11=a|150=8|57=BOB");
        client.send("D", "115=OTHER|11=c");
        client.expect("35=3|128=OTHER");
        client.send("1", "112=ping");
        client.expect("35=0|57=DESK");
        server.trader("demo-b").limit("LTCUSDT", "SELL", "4", "90").ok();
        client.expect("11=a|39=2|57=ANN|128=FUND");
        client.expect("11=b|39=2|57=BOB");
    }
}

#[test]
fn an_id_that_is_used_again_gets_the_route_of_its_new_order() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let mut client = session(&server, Version::Fix44);
    client.send("D", &format!("115=FIRST|11=placed|{RESTING}"));
    client.expect("150=0");
    client.send("G", &format!("115=FIRST|11=changed|41=placed|{}", RESTING.replace("90", "91")));
    client.expect("150=5");
    let off_the_grid = RESTING.replace("90", "90.00001");
    client.send("G", &format!("115=FIRST|11=rejected|41=changed|{off_the_grid}"));
    client.expect("35=9");
    client.send("F", "115=FIRST|11=canceled|41=changed|55=LTCUSDT|54=1");
    client.expect("150=4");
    for id in ["placed", "changed", "rejected", "canceled"] {
        client.send("D", &format!("115=SECOND|11={id}|{RESTING}"));
        client.expect(&format!("11={id}|150=0|128=SECOND"));
    }
}

#[test]
fn a_cancel_reject_has_the_status_of_the_orders_last_report() {
    let (_folder, setting) = demo();
    let server = setting.start();
    for (version, status) in [(Version::Fix42, "39=4"), (Version::Fix44, "39=C")] {
        let mut client = session(&server, version);
        let id = version.as_str();
        client.send("D", &format!("11={id}|{RESTING}|59=3"));
        client.expect("150=0");
        client.expect(status);
        client.send("F", &format!("11=cancel|41={id}|55=LTCUSDT|54=1"));
        client.expect(&format!("35=9|{status}"));
    }
}

#[test]
fn a_market_order_may_have_a_price_and_fills_completely_or_not_at_all_with_fok() {
    let (_folder, setting) = demo();
    let server = setting.start();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "3", "100").ok();
    let mut client = session(&server, Version::Fix44);
    for (fields, result) in [
        ("11=a|38=1|44=95", "39=2|31=100"),
        ("11=b|38=3|59=4", "39=C|14=0|59=4"),
        ("11=c|38=3|59=4|1=own", "39=C|14=0|1=own"),
        ("11=d|38=2|59=4", "39=2|14=2"),
    ] {
        client.send("D", &format!("55=LTCUSDT|54=1|40=1|{fields}"));
        client.expect("150=0");
        client.expect(result);
    }
}

#[test]
fn an_operator_cancels_one_order() {
    let (_folder, setting) = demo();
    let server = setting.start();
    for version in VERSIONS {
        let mut client = session(&server, version);
        let [first, _] = ["a", "b"].map(|name| {
            client.send("D", &format!("11={name}{}|{RESTING}", version.as_str()));
            value(&client.expect("150=0"), 37).to_owned()
        });
        let cancel = || server.admin("DELETE", &format!("orders/{first}"), &Value::Null);
        assert_eq!(cancel().ok(), json!({ "canceled": 1 }));
        assert_lacks(&client.expect(&format!("37={first}|150=4|39=4")), &[41]);
        assert_eq!(cancel().status, 409);
    }
    assert_eq!(server.admin("DELETE", "orders/999999", &Value::Null).status, 404);
}

#[test]
fn a_fill_that_the_counterparty_cannot_afford_names_what_it_lacks() {
    let (_folder, setting) = demo();
    let server = setting.start();
    server.admin("POST", "accounts", &json!({ "name": "poor" })).ok();
    let order = server.trader("demo-a").limit("LTCUSDT", "BUY", "2", "90").ok();
    let path = format!("orders/{}/fill", order["orderId"]);
    let response = format!("{:?}", server.admin("POST", &path, &json!({ "account": "poor" })));
    assert!(
        response.contains("poor needs about 2 LTC") && response.contains("has 0 free"),
        "{response}"
    );
}

#[test]
fn a_listed_sender_needs_no_password_but_a_wrong_one_is_rejected() {
    let (_folder, setting) = demo();
    let server = setting.start();
    assert_eq!(server.env["FIX_SENDER_A"], "DEMO-A");
    let [own, other] = ["A", "B"].map(|letter| server.demo_key(letter));
    for (sender, more, kind) in [
        ("DEMO-A", String::new(), "A"),
        ("DEMO-A", "553=anybody".into(), "A"),
        ("DEMO-A", format!("554={}", own.secret), "A"),
        ("DEMO-A", "554=wrong".into(), "5"),
        ("DEMO-A", format!("553={}|554=wrong", own.key), "5"),
        ("DEMO-A", format!("553={}", other.key), "5"),
        ("STRANGER", String::new(), "5"),
        ("STRANGER", format!("553={}", own.key), "5"),
    ] {
        assert_eq!(value(&log_on(&server, sender, &more), 35), kind, "{sender} {more}");
    }
}

#[test]
fn a_sender_has_the_addresses_and_permissions_of_its_key_and_ends_with_it() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let add = |body: Value| server.admin("POST", "accounts/demo-b/keys", &body);
    add(json!({ "fixSenders": ["FAR"], "fixAddresses": ["10.0.0.0/8"] })).ok();
    assert!(log_on(&server, "FAR", "").contains("may not connect from 127.0.0.1"));
    assert_eq!(add(json!({ "fixSenders": ["FAR"] })).status, 409);
    assert_eq!(add(json!({ "fixSenders": ["A B"] })).status, 400);

    let key = add(json!({ "fixSenders": ["AUDIT"], "permissions": ["USER_DATA"] })).ok();
    assert_eq!(key["fixSenders"], json!(["AUDIT"]));
    assert!(log_on(&server, "AUDIT", "").contains("-2015"));
    let mut copy = connect(&server, Version::Fix42, "FIX_DC", "AUDIT");
    copy.send("A", LOGON);
    copy.expect("35=A");
    server.trader("demo-b").limit("LTCUSDT", "BUY", "1", "90").ok();
    copy.expect("20=0|150=0");
    let path = format!("keys/{}", key["key"].as_str().unwrap());
    server.admin("DELETE", &path, &Value::Null).ok();
    copy.expect("35=5");
}

#[test]
fn a_demo_that_has_run_before_gets_no_sender() {
    let (_folder, setting) = demo();
    let server = setting.start();
    server.admin("DELETE", &format!("keys/{}", server.env["KEY_A"]), &Value::Null).ok();
    server.stop();
    let server = setting.start();
    assert!(!server.env.contains_key("FIX_SENDER_A"));
    assert_eq!(value(&log_on(&server, "DEMO-A", ""), 35), "5");
}

#[test]
fn the_file_changes_the_senders_of_a_key_but_does_not_bring_a_deleted_one_back() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("own.toml");
    let setting = Setting::demo(folder.path()).set("demo.extras", "fix");
    let setting = setting.with(&["--no-bots", "--config", file.to_str().unwrap()]);
    let start = |senders: &str| {
        let key =
            format!("key = 'k', kind = 'hmac', secret = 'a-secret', fix_senders = [{senders}]");
        fs::write(&file, format!("[[account]]\nname = 'carol'\nkey = [{{ {key} }}]")).unwrap();
        setting.start()
    };
    let accepted = |server: &Server| {
        ["ONE", "TWO"].map(|sender| value(&log_on(server, sender, ""), 35) == "A")
    };
    for (senders, expected) in [
        ("", [false, false]),
        ("'ONE'", [true, false]),
        ("'ONE'", [true, false]),
        ("'TWO'", [false, true]),
        ("", [false, false]),
    ] {
        let server = start(senders);
        assert_eq!(accepted(&server), expected, "{senders}");
        assert_eq!(value(&log_on(&server, "ANY", "553=k|554=a-secret"), 35), "A");
        server.stop();
    }
    let server = start("'ONE'");
    server.admin("DELETE", "keys/k", &Value::Null).ok();
    server.stop();
    assert_eq!(accepted(&start("'ONE', 'TWO'")), [false, false]);
}
