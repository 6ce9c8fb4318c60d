//! Tests of the parser and the checks of rules.

use serde_json::{Value, json};

use super::Rule;
use super::check::VenueNames;
use super::target::fits;

fn parse(rule: &Value) -> Result<Rule, String> {
    let venue = VenueNames {
        accounts: vec!["bot".into()],
        symbols: vec!["BTCUSDT".into(), "ETHUSDT".into()],
        contracts: vec![("BTCUSDT.P".into(), "BTCUSDT".into())],
    };
    let mut rule = Rule::parse(rule.as_object().unwrap().clone())?;
    rule.resolve_names(&venue).map(|()| rule)
}

fn number(text: &str) -> Value {
    text.parse().unwrap()
}

fn valid_rules() -> Vec<(Value, &'static str)> {
    vec![
        (
            json!({"on": "order.place", "do": "fail", "as": "timeout", "executed": true, "times": 1, "account": "bot"}),
            "order.place of bot: fails with timeout (HTTP 504), although executed, once",
        ),
        (
            json!({"on": ["trade"], "do": "fail", "code": -1021, "executed": "late", "hold": "1.5s", "nth": 3}),
            "trade: fails with -1021 (HTTP 400) after 1500 ms, and is executed late, from match 3, once",
        ),
        (
            json!({"on": "*", "do": "fail", "as": "weight", "for": "1m"}),
            "*: fails with weight (HTTP 429), for 60 s",
        ),
        (
            json!({"on": "/sapi/v1/system/status", "do": "fail", "status": 200, "body": "<p>"}),
            "/sapi/v1/system/status: fails with HTTP 200",
        ),
        (
            json!({"on": "connect", "do": "cut", "how": "close", "code": 1008}),
            "connect: the connection is closed",
        ),
        (
            json!({"on": "query", "do": "delay", "before": "10ms..80ms", "after": {"median": "20ms", "p99": "1s"}}),
            "query: delayed by 10 ms to 80 ms before execution and 20 ms (p99 1 s) on the way back",
        ),
        (
            json!({"on": "user:trade", "do": "drop", "chance": number("0.05"), "symbol": "btcusdt"}),
            "user:TRADE in BTCUSDT: dropped, with chance 0.05",
        ),
        (
            json!({"on": "stream:BTCUSDT@depth*", "do": "swap", "every": 2}),
            "stream:BTCUSDT@depth*: sent after the next one, one match in 2",
        ),
        (
            json!({"on": "*", "do": "lag", "by": "3s", "via": "rest"}),
            "* over REST: reads the state of 3 s ago",
        ),
        (json!({"on": "*", "do": "clock", "by": "-2s"}), "*: the clock is 2 s behind"),
        (
            json!({"on": "trade", "do": "fail", "code": -2019, "executed": false, "symbol": "BTCUSDT.P"}),
            "trade in BTCUSDT (futures): fails with -2019 (HTTP 400)",
        ),
        (
            json!({"on": "user:ALGO_UPDATE", "do": "drop", "symbol": "BTCUSDT"}),
            "user:ALGO_UPDATE in BTCUSDT (futures): dropped",
        ),
        (
            json!({"on": "stream:*@markPrice@1s", "do": "drop", "api": "futures"}),
            "stream:*@markPrice@1s (futures): dropped",
        ),
        (
            json!({"on": "connect", "do": "expire"}),
            "connect: the listen keys of open sockets expire",
        ),
    ]
}

#[test]
fn a_rule_is_summarized_in_one_line() {
    for (rule, summary) in valid_rules() {
        assert_eq!(parse(&rule).map(|it| it.summary()).as_deref(), Ok(summary));
    }
}

#[test]
fn a_rule_that_contradicts_itself_or_cannot_match_is_rejected_with_the_cause() {
    let check = |changes: Value, expected: &str| {
        let mut rule =
            json!({"on": "order.place", "do": "fail", "as": "timeout", "executed": true});
        rule.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        let error = parse(&rule).unwrap_err();
        assert!(error.contains(expected) && !error.contains('\n'), "{rule}: {error}");
    };
    let other =
        |on: &str, action: &str| json!({"on": on, "do": action, "as": null, "executed": null});
    let with = |mut rule: Value, name: &str, value: Value| {
        rule[name] = value;
        rule
    };
    check(json!({"on": "order.plase"}), "did you mean order.place?");
    check(json!({"on": "/api/v3/ordr"}), "did you mean /api/v3/order?");
    check(json!({"on": []}), "a list of 1 to 64");
    check(json!({"tmes": 1}), "did you mean times?");
    check(json!({"do": "explode"}), "one of fail, cut");
    check(json!({"executed": null}), "say with `executed`");
    check(json!({"on": "*", "executed": null}), "say with `executed`");
    check(json!({"as": "maintenance"}), "set `executed` to false");
    check(json!({"as": "ban", "executed": "late"}), "set `executed` to false");
    check(json!({"as": null}), "say how it fails");
    check(json!({"code": -1021}), "exclude each other");
    check(json!({"as": null, "code": -9999}), "add `msg`");
    check(json!({"nth": 2, "every": 3}), "exclude each other");
    check(json!({"times": 0}), "a whole number from 1");
    check(json!({"chance": "0"}), "above 0");
    check(json!({"chance": number("1.5")}), "up to 1");
    check(json!({"for": "0s"}), "would never act");
    check(json!({"hold": 5}), "such as \"500ms\"");
    check(json!({"hold": "11m"}), "up to 600s");
    check(json!({"by": "1s"}), "`by` has no effect");
    check(json!({"escalate": true}), "`escalate` has no effect");
    check(json!({"account": "bott"}), "no account \"bott\" (did you mean bot?)");
    check(json!({"symbol": "BTC/USDT"}), "did you mean BTCUSDT?");
    check(json!({"on": "depth", "account": "bot"}), "depth has no account");
    check(json!({"on": "account.status", "symbol": "BTCUSDT"}), "has no symbol");
    check(json!({"on": "session.logon", "via": "rest"}), "does not exist over REST");
    check(json!({"on": "account.status", "via": "fix"}), "does not exist in FIX");
    check(json!({"on": "/api/v3/order", "via": "socket"}), "is a REST path");
    check(json!({"on": "connect"}), "only a request can be executed");
    check(json!({"on": "user", "executed": null}), "use do = \"drop\"");
    check(json!({"on": "order.modify", "api": "spot"}), "does not exist in that API");
    check(json!({"on": "orderList.place.oco", "api": "futures"}), "does not exist in that API");
    check(json!({"api": "futures", "via": "fix"}), "no futures over FIX");
    check(json!({"api": "futures", "symbol": "ETHUSDT"}), "no symbol \"ETHUSDT\"");
    check(other("user", "expire"), "it is for connect");
    check(with(other("stream:*@markPrice", "drop"), "api", json!("spot")), "no stream fits");
    check(other("order.place", "drop"), "how = \"hang\"");
    check(other("order.place", "silence"), "it is for connect");
    check(other("query", "delay"), "needs `before` or `after`");
    check(other("user:FILL", "drop"), "use one of NEW");
    check(other("stream:*@dpth*", "drop"), "no stream fits");
    check(other("stream:dogeusdt@trade", "drop"), "no stream fits");
    check(with(other("stream:ethusdt@*", "drop"), "symbol", json!("BTCUSDT")), "no stream fits");
    check(with(other("stream:*", "drop"), "account", json!("bot")), "use a `lane`");
    check(with(other("trade", "lag"), "by", json!("1s")), "it is for queries");
    check(with(other("query", "delay"), "before", json!("80ms..10ms")), "\"10ms..80ms\"");
    check(
        with(with(other("connect", "cut"), "how", json!("close")), "code", json!(1006)),
        "how = \"reset\"",
    );
}

#[test]
fn no_mix_of_fields_makes_the_parser_panic() {
    let mut fields: Vec<(String, Value)> =
        valid_rules().into_iter().flat_map(|it| it.0.as_object().unwrap().clone()).collect();
    let odd = [
        json!(""),
        json!("ü..é"),
        json!(-1),
        json!(u64::MAX),
        number("1e300"),
        json!("9".repeat(60) + "h"),
    ];
    let names: Vec<String> = fields.iter().map(|it| it.0.clone()).collect();
    fields.extend(names.into_iter().zip(odd.into_iter().cycle()));
    let draw = |round: u64, at: u64| {
        xxhash_rust::xxh3::xxh3_64_with_seed(
            &[round, at].map(u64::to_le_bytes).concat(),
            test_support::seed(),
        )
    };
    let mut accepted = 0;
    for (round, (rule, _)) in (0..5_000).zip(valid_rules().into_iter().cycle()) {
        let mut rule = rule;
        let changes =
            (0..=round % 3).map(|at| fields[draw(round, at) as usize % fields.len()].clone());
        rule.as_object_mut().unwrap().extend(changes);
        accepted += parse(&rule).map_or(0, |it| it.summary().len().min(1));
    }
    assert!((100..4_000).contains(&accepted), "{accepted}");
}

#[test]
fn a_star_stands_for_any_characters() {
    for (pattern, expected) in [
        ("*", true),
        ("*@depth*", true),
        ("btc*@*100ms", true),
        ("BTCUSDT@depth@100ms", true),
        ("btcusdt@depth", false),
        ("*@depth", false),
        ("*100ms*100ms", false),
        ("", false),
    ] {
        assert_eq!(fits(pattern, "btcusdt@depth@100ms"), expected, "{pattern}");
    }
}
