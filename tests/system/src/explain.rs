//! Tests of `outcry explain`, on orders in small logs and on every order of a random market.

mod manual;
mod order;
mod order_options;
mod public;
mod random;
mod short_sales;

use harness::written_log::{Log, NOBODY, VENUE, Writer};
use inspect::explain::{ExplainOptions, explain, explain_json};
use protocol::*;
use serde_json::Value;

const CONTRACT: &str = "
    account insurance
    account alice
    account bob
    contract LTC.P LTC/USDT.F reference 100 insurance=insurance name=LTC margin_asset=USDT brackets=50000:0.005:100
    deposit alice 1000 USDT.F
    deposit bob 1000 USDT.F";

/// Asserts that the text contains all `parts`, in this order.
#[track_caller]
fn check(text: &str, parts: &[&str]) {
    let mut rest = text;
    for part in parts {
        let Some(at) = rest.find(part) else {
            panic!("`{part}` is missing or misplaced in\n{text}")
        };
        rest = &rest[at + part.len()..];
    }
}

fn decimal(value: &Value) -> i128 {
    Amount::parse(value.as_str().unwrap()).unwrap().0
}

fn steps<'a>(trail: &'a Value, what: &str) -> Vec<&'a Value> {
    let all = trail["steps"].as_array().unwrap().iter();
    all.filter(|step| step["what"] == what).collect()
}

#[test]
fn a_queue_shrinks_before_a_resting_order_and_then_it_fills() {
    let log = Log::of(
        "alice buy 2 @ 100
         bob buy 3 @ 100
         alice buy 1 @ 100.5
         carol buy 4 @ 100 id=mine
         bob buy 9 @ 100
         alice amend #1 to 1.5
         bob cancel #2
         alice market sell 1
         bob sell 2 @ 100
         bob sell 3.5 @ 100",
    );
    let text = log.text("4");
    check(
        &text,
        &[
            "order #4, BTCUSDT: carol buy 4 @ 100 id=mine",
            "asked     command",
            "NewOrder",
            "passed    gateway, number, deadline, instrument",
            "funds",
            "holds     400 USDT",
            "accepted",
            "rests: buy 100, 3 of 3, 5 in 2 orders ahead of it in its level, 1 in 1 better level",
            "#1 amended by 0.5: 4.5 in 2 orders ahead of it",
            "#2 canceled: 1.5 in 1 order ahead of it",
            "#1 traded 1.5: nothing is ahead of it",
            "partly filled: 0.5 @ 100 as maker against #7, trade 3, by now 0.5 of 4",
            "filled: 3.5 @ 100 as maker against #8, trade 4, by now 4 of 4",
            "filled; executed 4 for 400 in 2 fills",
            "looked at commands 1 to",
        ],
    );
    assert!(!text.contains("why it was not filled"), "{text}");
    assert_eq!(log.text("mine").lines().next(), text.lines().next());
    let trail = log.trail("4");
    assert_eq!(trail["status"], "FILLED");
    assert_eq!(steps(&trail, "rests")[0]["place"], 3);
    let ahead: Vec<_> = steps(&trail, "queue").iter().map(|it| decimal(&it["ahead"])).collect();
    assert_eq!(ahead, [450_000_000, 150_000_000, 0]);
}

#[test]
fn a_trail_that_ends_at_a_command_leaves_out_later_ones() {
    let log = Log::of("alice buy 2 @ 100\nalice cancel #1");
    let whole = log.json("1");
    let cancel = whole["upTo"]["sequence"].as_u64().unwrap();
    let before = explain_json(&log.data, "1", Some(protocol::Sequence(cancel - 1))).unwrap();
    assert!(whole.to_string().contains("CANCELED") && !before.contains("CANCELED"), "{before}");
}

#[test]
fn a_rejected_order_says_at_which_check_and_what_decided() {
    let log = Log::of(
        "account dave may deposit
         account poor
         deposit poor 7 USDT
         bob buy 1 @ 99
         bob sell 1 @ 101
         bob buy 1 @ 101
         bob sell 1 @ 101 id=stands
         dave buy 1 @ 100 id=permission
         alice buy 1 @ 100.005 id=tick
         alice buy 1.05 @ 100 id=lot
         alice buy 0.1 @ 2 id=notional
         poor buy 1 @ 100 id=funds
         alice limit_maker buy 1 @ 101 id=maker
         alice stop_loss sell 1 stop 102 id=stop
         bob buy 1 @ 50 id=stands
         alice buy 1 @ 100 deadline=-1ms id=late
         alice buy 1 @ 100 dry id=test
         alice market buy 1 @ 100 id=shape
         status BTCUSDT HALT
         alice buy 1 @ 100 id=halt",
    );
    for (id, parts) in [
        ("permission", ["permission to trade", "account may not trade", ""]),
        ("tick", ["tick size (PRICE_FILTER)", "price 100.005", "tick 0.01"]),
        ("lot", ["LOT_SIZE", "quantity 1.05", "step 0.1"]),
        ("notional", ["MIN_NOTIONAL", "notional 0.2", "min 5"]),
        ("funds", ["funds: the free balance is too small", "free 7 USDT", "needed 100"]),
        ("maker", ["would match immediately: ", "price 101", "best ask 101"]),
        ("stop", ["would trigger immediately: ", "stop price 102", "last price 101"]),
        ("late", ["deadline: the deadline of the command has passed", "deadline", "stored time"]),
        ("shape", ["combination of fields: ", "not supported", ""]),
        ("halt", ["status of the instrument: trading is halted", "status HALT", ""]),
    ] {
        let text = log.text(id);
        check(
            &text,
            &["refused, BTCUSDT: ", id, "asked", "failed    ", parts[0], parts[1], parts[2]],
        );
        let failed = &log.trail(id)["checks"]["failed"];
        assert!(failed["reason"].is_string() && failed["check"].is_string(), "{id}: {failed}");
    }
    check(
        &log.text("funds"),
        &["passed    gateway", "LOT_SIZE", "MIN_NOTIONAL", "failed    funds"],
    );
    check(&log.text("test"), &["tested only, BTCUSDT", "passed    gateway", "LOT_SIZE"]);
    assert!(!log.text("test").contains("funds"), "nobody asks for them");
    // Two matches for one client order id: the open order, then the command that was rejected as its duplicate.
    let trails = log.json("stands")["orders"].clone();
    assert_eq!((trails[0]["orderId"].clone(), trails[1]["orderId"].clone()), (4.into(), 0.into()));
    assert_eq!(trails[1]["checks"]["failed"]["values"]["open order"], "#4");
    assert_eq!(trails[1]["status"], "REFUSED");
}

#[test]
fn what_may_not_rest_says_what_it_could_not_have() {
    let log = Log::of(
        "bob sell 2 @ 100
         bob sell 5 @ 102
         alice buy 3 @ 101 ioc
         alice buy 9 @ 102 fok
         alice market sell 1
         alice buy 3 @ 90 ioc",
    );
    check(
        &log.text("3"),
        &[
            "at once   traded 2",
            "partly filled: 2 @ 100 as taker against #1",
            "expired: it may not rest, and could take no more at once (IOC); executed 2",
            "why it was not filled completely",
            "no more at once (IOC): the best ask was 102, above its limit of 101",
        ],
    );
    check(&log.text("4"), &["(FOK): the book showed only 5 of 9 at 102 or lower"]);
    check(&log.text("5"), &["expired", "nothing was left that it could take: there was no bid"]);
    check(
        &log.text("6"),
        &["could take no more at once", "the best ask was 102, above its limit of 90"],
    );
}

#[test]
fn prevented_self_trades_are_reported_on_both_sides() {
    let log = Log::of(
        "alice sell 2 @ 100
         bob sell 1 @ 100
         alice buy 2 @ 100 stp=expire_maker
         alice sell 1 @ 100 stp=expire_taker",
    );
    check(
        &log.text("1"),
        &[
            "a trade with #3 @ 100 was prevented",
            "EXPIRE_MAKER, 2 of it",
            "expired in match: it met an order",
        ],
    );
    let taker = log.text("3");
    check(&taker, &["with #1 @ 100 was prevented", "partly filled: 1 @ 100 as taker against #2"]);
    check(
        &taker,
        &["rests: buy 100, 1 of 1", "with #4 @ 100 was prevented", "open: rests, 1 of 1"],
    );
    check(
        &log.text("4"),
        &["expired in match: it met an order", "it met an order of the same owner"],
    );
}

#[test]
fn a_stop_says_which_trade_triggered_it_or_that_none_did() {
    let log = Log::of(
        "bob sell 1 @ 100
         bob buy 1 @ 100
         alice stop_loss_limit sell 1 @ 94 stop 95
         alice take_profit sell 1 stop 120
         bob buy 1 @ 96
         carol sell 1 @ 96
         bob buy 1 @ 95
         carol sell 1 @ 95",
    );
    check(
        &log.text("3"),
        &["accepted", "triggered by trade 3 at 95", "rests: sell 94, 1 of 1", "open: rests"],
    );
    let waiting = ["open: waits for its trigger", "no trade reached its stop price 120"];
    check(&log.text("4"), &waiting);
    check(&log.text("4"), &["the highest trade while it was open was 96"]);
}

#[test]
fn an_order_that_was_never_reached_says_so() {
    let log = Log::of(
        "alice buy 2 @ 90
         bob buy 3 @ 99
         carol sell 1 @ 99
         carol sell 4 @ 103
         status BTCUSDT HALT
         alice cancel id=nothing
         alice amend #1 to 5
         status BTCUSDT TRADING",
    );
    check(
        &log.text("1"),
        &[
            "rests: buy 90, 1 of 1, nothing is ahead of it",
            "BTCUSDT is HALT now",
            "AmendOrder was rejected: an amend may only reduce the quantity",
            "BTCUSDT is TRADING now",
            "open: rests, 1 of 1; nothing executed, 2 open",
            "why it was not filled\n",
            "the best ask is 103, above its limit of 90",
            "2 in 1 better level",
            "the market never traded at 90 or lower: the lowest trade while it was open was 99",
        ],
    );
}

#[test]
fn a_stop_that_is_reached_in_the_closing_auction_says_so() {
    let log = Log::of(
        "bob sell 1 @ 100
         bob buy 1 @ 100
         alice stop_loss sell 1 stop 95 id=stop
         status BTCUSDT CLOSING_AUCTION
         bob buy 1 @ 94
         carol sell 1 @ 94
         status BTCUSDT CLOSED",
    );
    check(&log.text("stop"), &["- the market is closed", "- trade 2 at 94 reached its trigger"]);
}

#[test]
fn a_rejected_fill_or_kill_on_a_contract_has_what_was_available() {
    let mut writer = Writer::begun();
    writer.send(CONTRACT);
    writer.send(
        "bob futures sell 1 @ 101 stp=expire_maker
         bob futures sell 5 @ 103 stp=expire_maker
         alice futures buy 2 @ 102 fok stp=expire_maker id=all",
    );
    check(&writer.finish().text("all"), &["failed ", "best ask 101", "quantity 2", "available 1"]);
}

#[test]
fn a_closed_algo_order_has_the_reason_of_any_other_order() {
    let mut writer = Writer::begun();
    writer.send(CONTRACT);
    writer.send(
        "alice algo stop sell 1 @ 94 trigger=95 stp=expire_maker id=canceled
         alice cancel_algos
         alice algo stop sell 1 @ 94 trigger=95 stp=expire_maker id=expired
         mass cancel alice",
    );
    let log = writer.finish();
    for (id, reason) in [("canceled", CloseReason::Requested), ("expired", CloseReason::Exchange)] {
        let step = format!("{id}: {}", reason.text());
        check(
            &log.text(id),
            &[&step, "why it was not filled", reason.text(), "did not fall to 95"],
        );
    }
}

#[test]
fn many_changes_of_the_queue_are_summarized() {
    let mut lines = String::new();
    for order in 1..=40 {
        lines += &format!("alice buy 0.{} @ 100\n", order % 9 + 1);
    }
    lines += "bob buy 1 @ 100 id=7\n";
    for order in 1..=40 {
        lines += &format!("alice cancel #{order}\n");
    }
    let log = Log::of(&lines);
    let text = log.text("id:7");
    check(
        &text,
        &["41 of 41, ", "#10 canceled", "… 20 more changes, ahead ", " → ", "#31 canceled"],
    );
    assert!(!text.contains("#11 canceled"), "{text}");
    check(
        &log.text_as("41", ExplainOptions { all: true, json: false }),
        &["#10 canceled", "#11 canceled"],
    );
    assert_eq!(steps(&log.trail("41"), "queue").len(), 40);
}

#[test]
fn an_amended_client_order_id_finds_the_complete_audit_trail() {
    let log = Log::of("alice buy 2 @ 100 id=first\n alice amend #1 to 1 as=second");
    assert_eq!(log.trail("second")["orderId"], 1);
    assert_eq!(log.trail("second")["steps"], log.trail("first")["steps"]);
    check(
        &log.text("second"),
        &["accepted", "amended from 2 to 1, it keeps its place, client order id second"],
    );
}

#[test]
fn a_moved_order_is_found_by_both_client_order_ids() {
    let log = Log::of(
        "alice buy 2 @ 100 id=first
         alice modify id=first to 3 @ 99 as=second
         alice modify id=second to 0 @ 99 as=third",
    );
    assert_eq!(log.trail("second")["orderId"], 1);
    assert_eq!(log.trail("second")["steps"], log.trail("first")["steps"]);
    check(
        &log.text("second"),
        &["accepted", "renamed: client order id second", "replaced", "ModifyOrder was rejected"],
    );
}

#[test]
fn what_is_not_there_is_an_error_that_says_so() {
    let log = Log::of("alice buy 2 @ 100");
    for (order, wrong) in [
        ("2", "there is no order #2 up to command "),
        ("0", "0 is no order id: they count from 1"),
        ("99999999999999999999", "is no order id"),
        ("nobody", "no order ever had the client order id nobody up to command "),
        ("", "an order id or a client order id is expected"),
        ("a name that is much longer than any client order id", "longer than 36 bytes"),
    ] {
        assert!(log.error(order).contains(wrong), "{order}: {}", log.error(order));
    }
}

#[test]
fn a_snapshot_before_the_order_gives_the_same_explanation() {
    let explained = |snapshots: bool| {
        let mut writer = Writer::begun();
        writer.send(VENUE);
        writer.send("alice buy 2 @ 100");
        if snapshots {
            writer.snapshot();
        }
        writer.send("bob buy 2 @ 100\n carol sell 3 @ 100\n bob cancel #2\n bob buy 2 @ 101");
        let log = writer.finish();
        (log.json("1"), log.json("2"), log.json("4"))
    };
    let (plain, snapped) = (explained(false), explained(true));
    assert_eq!(plain.0, snapped.0);
    assert_eq!(plain.1["orders"], snapped.1["orders"]);
    assert_eq!(plain.2["orders"], snapped.2["orders"]);
    assert_eq!(plain.1["from"], 1);
    assert!(snapped.2["from"].as_u64().unwrap() > 1, "no snapshot was used");
}
