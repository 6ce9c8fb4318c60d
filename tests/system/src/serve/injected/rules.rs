//! Rules and lanes as a whole: the configuration, the record, `explain`, and limits.

use inspect::explain::{ExplainOptions, explain};
use serde_json::{Value, json};
use test_support::until;

use super::support::{SYMBOL, Venue, order};
use crate::serve::api::{logon_parameters, rows};
use crate::serve::child::{Setting, output};
use crate::serve::http::{Http, rest};
use crate::serve::socket::Socket;

#[test]
fn fault_injection_is_off_unless_it_is_enabled() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let reply = server.admin("PUT", "faults/r", &json!({ "on": "*", "do": "novelty" }));
    assert!(reply.status == 403 && reply.text.contains("faults.enabled"), "{}", reply.text);
}

#[test]
fn a_configured_rule_hits_the_same_requests_after_every_start_with_its_seed() {
    const RULE: &str =
        "[[fault]]\nname = \"flaky\"\non = [\"ping\"]\nchance = 0.5\ndo = \"fail\"\nas = \"busy\"";
    let statuses = |seed| {
        let venue = Venue::with(RULE, |it| it.set("faults.seed", seed));
        let problems = venue.public("/readyz").ok()["problems"].to_string();
        assert!(problems.contains("flaky"), "{problems}");
        (0..64).map(|_| venue.public("/api/v3/ping").status).collect::<Vec<_>>()
    };
    let first = statuses("7");
    assert!(first.contains(&200) && first.contains(&503));
    assert_eq!(first, statuses("7"));
    assert_ne!(first, statuses("8"));
    for (wrong, cause) in [("lane = \"a\"", "no lane exists"), ("nth = 2", "exclude each other")] {
        let error = config::parse(&format!("\n{RULE}\n{wrong}"), "f.toml").unwrap_err().to_string();
        assert!(error.contains("f.toml:2") && error.contains(cause), "{error}");
    }
}

#[test]
fn a_lane_has_its_own_rules_weight_and_record() {
    let mut venue = Venue::start();
    let ((http, ws), (other, _)) = (venue.lane("a"), venue.lane("b"));
    venue.rule(json!({ "on": "order.place", "lane": "a", "do": "fail", "as": "timeout", "executed": true }));
    venue.buy().ok();
    let weight = |base: &str| {
        Http::new(base).get("/api/v3/ping").header("x-mbx-used-weight").map(str::to_owned)
    };
    until("two requests fall into one minute", || weight(&other).unwrap() != "1");
    assert_eq!(weight(&http).unwrap(), "1");

    let mut socket = Socket::open(&ws, "/ws-api/v3");
    let logon = logon_parameters(&venue.key, crate::serve::api::now_ms());
    socket.ok("session.logon", &logon);
    socket.ok("userDataStream.subscribe", &json!({}));
    assert_eq!(socket.call("order.place", &order("a"))["status"], 504);
    venue.bot.http = Http::new(&http);
    assert_eq!(venue.buy().status, 504);

    let record = venue.server.admin("GET", "lanes/a/record?after=2", &Value::Null);
    assert!(
        !record.text.contains("signature") && !record.text.contains(&venue.key.key),
        "{}",
        record.text
    );
    let record = record.ok();
    let of_kind = |kind: &str| {
        rows(&record["entries"]).iter().filter(|it| it["kind"] == kind).collect::<Vec<_>>()
    };
    let methods: Vec<&Value> = of_kind("request").iter().map(|it| &it["method"]).collect();
    assert_eq!(
        methods,
        ["connect", "session.logon", "userDataStream.subscribe", "order.place", "order.place"]
    );
    for (request, response) in of_kind("request").iter().zip(of_kind("response")).skip(3) {
        assert_eq!((&response["request"], &response["rule"]), (&request["number"], &json!("r")));
        assert_eq!(
            (&response["body"]["code"], &response["real"]["body"]["status"]),
            (&json!(-1007), &json!("NEW"))
        );
    }
    assert_eq!(
        (&of_kind("event")[0]["stream"], &of_kind("event")[0]["body"]["c"]),
        (&json!("user"), &json!("a"))
    );

    venue.server.admin("DELETE", "lanes/a", &Value::Null).ok();
    assert_eq!(socket.until_closed().1, 1001);
    until("its port is closed", || rest(&http).get("/api/v3/ping").is_err());
    assert_eq!(venue.server.admin("GET", "faults", &Value::Null).ok(), json!([]));
}

#[test]
fn explain_shows_the_faults_of_an_order_and_of_a_request_that_became_none() {
    let mut venue = Venue::start();
    let mut socket = venue.subscribed();
    for (name, executed) in [("lost", false), ("hidden", true)] {
        venue.rule(json!({ "on": "trade", "do": "fail", "as": "timeout", "executed": executed }));
        socket.call("order.place", &order(name));
    }
    venue.rule(json!({ "on": "user:TRADE", "do": "drop" }));
    venue.other.limit(SYMBOL, "SELL", "1", "80").ok();
    let backup = venue.setting.data().with_file_name("backup");
    let text =
        |data, order: &str| output(|out| explain(data, order, ExplainOptions::default(), out));
    let data = venue.setting.data();
    until("the hit is in the file", || {
        text(&data, "hidden").is_ok_and(|it| it.contains("dropped"))
    });
    outcry::copies::backup(&data, &backup, &mut Vec::new()).unwrap();
    let hidden = text(&backup, "hidden").unwrap();
    let steps = [
        "! fault rule r: order.place: executed, but the client got HTTP 504, code -1007",
        "as maker",
        "TRADE report: dropped",
    ];
    assert!(
        steps.map(|it| hidden.find(it).unwrap_or_else(|| panic!("{it}: {hidden}"))).is_sorted(),
        "{hidden}"
    );
    let lost = text(&backup, "lost").unwrap();
    assert!(lost.contains("became no order") && lost.contains("not executed"), "{lost}");
}

#[test]
fn rules_and_lanes_have_limits_and_bad_ones_change_nothing() {
    let venue = Venue::start();
    let novelty = json!({ "on": "*", "do": "novelty" });
    let error = |method, path: &str, body: &Value| {
        let reply = venue.server.admin(method, path, body);
        assert!([400, 404].contains(&reply.status), "{path}: {}", reply.text);
        reply.json()["msg"].as_str().unwrap().to_owned()
    };
    for number in 0..64 {
        venue.server.admin("PUT", &format!("faults/r{number}"), &novelty).ok();
        venue.lane(&format!("l{number}"));
    }
    venue.server.admin("PUT", "faults/r0", &novelty).ok();
    assert!(error("PUT", "faults/more", &novelty).contains("64 rules"));
    assert!(error("POST", "lanes", &json!({ "name": "more" })).contains("64 lanes"));
    assert!(error("POST", "lanes", &json!({ "name": "l0" })).contains("exists"));
    let both_ports = json!({ "name": "both", "fixPort": 9100, "orderEntryPort": 9100 });
    assert!(error("POST", "lanes", &both_ports).contains("remove `orderEntryPort`"));
    assert!(error("PUT", "faults/%3Cb%3E", &novelty).contains("letters, digits"));
    assert!(
        error("PUT", "faults/r0", &json!({ "on": "*", "do": "novelty", "lane": "x" }))
            .contains("no lane")
    );
    assert!(error("PUT", "faults/r0", &json!([])).contains("JSON object"));
    assert!(error("GET", "faults/r0/hits?wait=61", &Value::Null).contains("0 to 60"));
    assert!(error("GET", "faults/none/hits", &Value::Null).contains("no such rule"));
    assert_eq!(rows(&venue.server.admin("GET", "faults", &Value::Null).ok()).len(), 64);
}
