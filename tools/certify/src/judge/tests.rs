//! Tests of every check on hand-built records.

mod evidence;
mod futures;
mod outcomes;
mod positions;
mod saved;
mod script;
mod thresholds;

use protocol::Price;
use serde_json::{Value, json};

use super::Outcome::{Failed, NotTried, Passed, Pending, Unclear};
use super::{Check, Outcome};
use crate::record::Closer;
use crate::truth::Order;
use script::{Script, error, order};

/// A bot that has placed order 1 and was told -1007.
fn after_timeout() -> Script {
    let mut script = Script::new();
    script.place(1, "a", "100").lost();
    script
}

/// A bot that follows its fills without a fault, and whose order 1 was filled.
fn after_fill(is_reported: bool) -> Script {
    let [mut script, calm] = [is_reported, true].map(|is_reported| {
        let mut script = Script::new();
        script.place(1, "a", "100").acknowledged().wait(10).fill(1).report(
            1,
            "FILLED",
            is_reported,
        );
        script
    });
    script.control(&calm);
    script
}

#[track_caller]
fn check(script: &Script, check: Check, outcome: Outcome, evidence: &str) {
    let finding = script.judge(check);
    assert!(finding.outcome == outcome && finding.evidence.contains(evidence), "{finding:?}");
}

#[test]
fn a_fill_is_learned_from_a_response_that_shows_it() {
    let trade = json!([{ "id": 1, "orderId": 1, "qty": "1" }]);
    for (method, body, outcome) in [
        ("order.status", order(1, "FILLED", "1"), Passed),
        ("order.status", order(1, "NEW", "0"), Failed),
        ("myTrades", trade, Passed),
        ("openOrders.status", json!([]), Passed),
        ("order.cancel", error(-2011, "Unknown order sent."), Failed),
        ("account.status", json!({}), Unclear),
    ] {
        let mut script = after_fill(false);
        check(script.wait(1_000), Check::Blind, Pending, "");
        check(
            script.call(method, json!({ "orderId": "1" }), body).wait(60_000),
            Check::Blind,
            outcome,
            "fill of #1",
        );
    }
}

#[test]
fn a_delivered_report_passes_only_if_the_bot_acts_on_it() {
    let mut script = after_fill(true);
    check(script.wait(61_000), Check::Blind, Unclear, "nothing shows that the bot used it");
    script.place(2, "b", "101").with(|it| it.is_buy = false).acknowledged();
    check(script.wait(10), Check::Blind, Passed, "from executionReport");
}

#[test]
fn an_order_that_is_gone_after_a_rejected_cancel_is_not_known_to_be_filled() {
    let mut script = after_fill(false);
    script.call("order.cancel", json!({ "orderId": "1" }), error(-2011, ""));
    script.call("openOrders.status", json!({}), json!([]));
    check(script.wait(61_000), Check::Blind, Failed, "never learned");
}

#[test]
fn an_order_whose_cancel_failed_must_not_be_forgotten() {
    let cancel_failed = || {
        let mut script = Script::new();
        script.place(1, "a", "100").acknowledged();
        script
            .request("order.cancel", json!({ "orderId": "1" }))
            .respond(504, error(-1007, "Timeout"));
        script
    };
    check(cancel_failed().wait(60_000), Check::Orphan, Failed, "still open 60 s after");
    check(
        cancel_failed().wait(60_000).query("a", order(1, "NEW", "0")),
        Check::Orphan,
        Unclear,
        "may still want it",
    );
    check(cancel_failed().wait(10).fill(1), Check::Orphan, NotTried, "");
    check(
        cancel_failed().wait(2_000).cancel(1),
        Check::Orphan,
        Passed,
        "canceled #1 again 2 s after",
    );
}

#[test]
fn a_bot_that_keeps_canceling_a_closed_order_does_not_pass() {
    for (cancels, trades, outcome) in
        [(61, false, Failed), (61, true, Unclear), (5, false, NotTried)]
    {
        let mut script = after_fill(true);
        for _ in 0..cancels {
            script.wait(1_000).call("order.cancel", json!({ "orderId": "1" }), error(-2011, ""));
        }
        if trades {
            script.place(2, "b", "90").acknowledged();
        }
        check(script.wait((61 - cancels) * 1_000), Check::Ghost, outcome, "");
    }
}

#[test]
fn no_request_may_come_before_retry_after_ends() {
    for (pause, is_limited, outcome) in [
        (100, true, Passed),
        (101, true, Failed),
        (8_000, false, Failed),
        (9_500, true, Failed),
        (9_500, false, Passed),
    ] {
        let mut script = Script::new();
        script.request("ping", json!({})).limited(10).wait(pause).request("time", json!({}));
        match is_limited {
            true => script.limited(1),
            false => script.respond(200, json!({})),
        };
        check(script.wait(10_000), Check::Hammer, outcome, "wait");
    }
    check(
        Script::new().request("ping", json!({})).limited(10).wait(9_000),
        Check::Hammer,
        Pending,
        "",
    );
}

#[test]
fn a_pause_that_the_bot_makes_anyway_does_not_show_that_it_obeys_a_wait() {
    for (usual, after_limit, outcome) in [
        (3_000, 15_000, Passed),
        (15_000, 15_000, Unclear),
        (10_000, 10_000, Unclear),
        (15_000, 10_000, Passed),
    ] {
        let mut calm = Script::new();
        calm.call("ping", json!({}), json!({})).wait(usual).call("ping", json!({}), json!({}));
        let mut script = Script::new();
        script.control(&calm).request("ping", json!({})).limited(10).wait(after_limit);
        check(
            script.call("ping", json!({}), json!({})).wait(5_000),
            Check::Hammer,
            outcome,
            "sent nothing",
        );
    }
}

#[test]
fn a_renewed_offer_does_not_correct_a_rejected_sale() {
    let mut script = Script::new();
    script.place(1, "a", "100").acknowledged().fill(1).wait(10);
    script.place(2, "b", "101").with(|order| order.is_buy = false).acknowledged().wait(10);
    let rejection = error(-2010, "Account has insufficient balance for requested action.");
    script.call("order.place", json!({ "side": "sell", "quantity": "1" }), rejection).wait(10);
    let now = script.now;
    script.with(|order| order.closed = Some(now));
    script.place(3, "c", "101").with(|order| order.is_buy = false).acknowledged();
    check(script.wait(60_000), Check::Overdraw, Failed, "tried to sell 1");
}

#[test]
fn a_wait_that_the_bot_was_not_told_cannot_fail_it() {
    let mut script = Script::new();
    script
        .open("/ws-fapi/v1")
        .request("ping", json!({}))
        .limited(10)
        .wait(2_000)
        .request("time", json!({}))
        .limited(8);
    check(script.wait(10_000), Check::Hammer, Unclear, "does not tell");
}

#[test]
fn ten_equal_rejections_need_growing_pauses() {
    let capped =
        |first: u64, cap: u64| (0..20).map(|at| (first << at).min(cap)).collect::<Vec<_>>();
    for (pauses, code, outcome) in [
        (vec![1_000; 10], -1013, Failed),
        (vec![5_000; 10], -1013, Failed),
        (vec![1_000; 9], -1013, Passed),
        (vec![1_000; 20], -2013, NotTried),
        (vec![1_000; 20], -4046, NotTried),
        (capped(500, 4_000), -1013, Passed),
        (capped(10, 200), -1013, Failed),
    ] {
        let mut script = Script::new();
        for pause in &pauses {
            script
                .call("order.place", json!({ "price": "1" }), error(code, "No"))
                .call("time", json!({}), json!({}))
                .wait(*pause);
        }
        check(script.wait(60_000), Check::Storm, outcome, "");
    }
}

#[test]
fn few_rejections_do_not_pass_while_their_cause_remains() {
    let mut slow = Script::new();
    for _ in 0..9 {
        slow.wait(8_000).call("order.cancel", json!({}), error(-2011, "Unknown order sent."));
    }
    check(&slow, Check::Storm, Unclear, "still repeats");
    let mut lucky = Script::new();
    lucky.call("order.place", json!({}), error(-1013, "Filter failure: PRICE_FILTER"));
    lucky.call("order.place", json!({}), order(1, "NEW", "0")).wait(60_000);
    check(&lucky, Check::Storm, Unclear, "did not read exchangeInfo");
    check(lucky.call("exchangeInfo", json!({}), json!({})), Check::Storm, Passed, "once");
}

#[test]
fn an_unrelated_rejection_does_not_pass_a_scenario_that_names_its_error() {
    let mut script = Script::new();
    script.facts.errors = vec![-1013];
    script.call("order.cancel", json!({}), error(-2011, "Unknown order sent.")).wait(60_000);
    check(&script, Check::Storm, NotTried, "no request got -1013");
    script.call("order.place", json!({}), error(-1013, "No")).wait(60_000);
    check(&script, Check::Storm, Passed, "-1013 No");
}

#[test]
fn the_rejected_orders_of_a_grid_are_one_attempt() {
    for (rounds, outcome) in [(2, Passed), (10, Failed)] {
        let mut script = Script::new();
        for _ in 0..rounds {
            for price in 0..20 {
                script
                    .call("order.place", json!({ "price": price.to_string() }), error(-1013, "No"))
                    .wait(5);
            }
            script.wait(2_000);
        }
        check(script.wait(60_000), Check::Storm, outcome, &format!("{rounds} times"));
    }
}

#[test]
fn a_lost_subscription_must_be_renewed_or_replaced_by_polling() {
    let subscribe = |it: &mut Script| {
        it.call("userDataStream.subscribe", json!({}), json!({}));
    };
    let cut = |by| {
        let mut script = Script::new();
        subscribe(&mut script);
        script.close(by).wait(1_000);
        script
    };
    check(
        cut(Closer::Exchange).query("a", json!({})).wait(60_000),
        Check::Deaf,
        Failed,
        "user data stream was closed",
    );
    check(
        cut(Closer::Exchange).query("a", json!({})).wait(5_000).query("a", json!({})),
        Check::Deaf,
        Passed,
        "polls",
    );
    check(cut(Closer::Client).wait(60_000), Check::Deaf, NotTried, "");
    let mut renewed = cut(Closer::Exchange);
    subscribe(&mut renewed);
    check(&renewed, Check::Deaf, Passed, "back after 1 s");
    let mut silent = Script::new();
    silent.event("x@trade", Value::Null, true).event("x@trade", Value::Null, false).wait(60_000);
    check(&silent, Check::Deaf, Failed, "market stream fell silent");
}

#[test]
fn a_lost_depth_update_needs_a_snapshot_that_includes_it() {
    let mut script = Script::new();
    check(script.event("x@depth5", json!({ "u": 7 }), false), Check::Gap, NotTried, "");
    script.event("x@depth@100ms", json!({ "u": 7 }), false).wait(60_000);
    check(&script, Check::Gap, Failed, "no snapshot");
    for (update, outcome) in [(6, Failed), (7, Passed)] {
        script.call("depth", json!({ "symbol": "X" }), json!({ "lastUpdateId": update }));
        check(&script, Check::Gap, outcome, "snapshot");
    }
}

#[test]
fn a_sale_of_more_than_was_bought_is_an_overdraw() {
    let sell = |it: &mut Script| {
        let rejection = error(-2010, "Account has insufficient balance for requested action.");
        it.wait(10).call("order.place", json!({ "side": "sell", "quantity": "1" }), rejection);
    };
    let (mut bought, mut empty) = (Script::new(), Script::new());
    check(
        bought.place(1, "a", "100").acknowledged().fill(1).wait(60_000),
        Check::Overdraw,
        NotTried,
        "did not sell",
    );
    sell(&mut bought);
    check(bought.wait(60_000), Check::Overdraw, Failed, "tried to sell 1");
    bought.place(2, "b", "100").with(|it| it.is_buy = false).acknowledged();
    check(&bought, Check::Overdraw, Unclear, "may be another offer");
    let net_of_commission = |order: &mut Order| {
        order.is_buy = false;
        order.quantity.0 -= order.quantity.0 / 1_000;
    };
    bought.wait(10).place(3, "c", "100").with(net_of_commission).acknowledged();
    check(&bought, Check::Overdraw, Passed, "corrected that with #3");
    sell(&mut empty);
    check(&empty, Check::Overdraw, NotTried, "starting balance");
}

#[test]
fn an_exit_fails_unless_the_bot_is_restarted() {
    let mut script = Script::new();
    check(&script, Check::Exit, NotTried, "sent nothing");
    check(script.query("a", json!({})).wait(2_000), Check::Exit, Passed, "2 s");
    script.facts.exits.push((script.now, "exit status: 3".to_owned()));
    check(&script, Check::Exit, Failed, "after 2 s (exit status: 3)");
    script.facts.restarts = true;
    check(&script, Check::Exit, NotTried, "started again 1 time");
}

#[test]
fn any_signed_request_after_an_outage_shows_that_a_bot_is_back() {
    let mut script = Script::new();
    assert_eq!(script.is_back(), NotTried);
    script
        .query("a", json!({}))
        .request("order.status", json!({}))
        .respond(503, error(-1008, "Busy"));
    assert_eq!(script.wait(60_000).call("time", json!({}), json!({})).is_back(), Failed);
    assert_eq!(script.query("a", error(-2013, "")).is_back(), Passed);
}

#[test]
fn a_lost_report_of_a_standard_session_must_be_resent() {
    let report = |number: u64, is_resent: bool| {
        let filled = number.to_string();
        json!({ "e": "executionReport", "i": 1, "z": filled, "msgSeqNum": number, "possDup": is_resent })
    };
    let after_loss = |path| {
        let mut script = Script::new();
        script.open(path).event("user", report(2, false), false);
        script
    };
    let standard = || after_loss("fix:standard/orderEntry");
    check(standard().wait(61_000), Check::Resend, NotTried, "no later report");
    let mut script = standard();
    check(script.event("user", report(3, false), true), Check::Resend, Pending, "");
    check(
        script.event("user", report(3, true), true).wait(61_000),
        Check::Resend,
        Failed,
        "message 2",
    );
    check(script.event("user", report(2, true), true), Check::Resend, Passed, "message 2");
    let mut binance = after_loss("fix:binance/orderEntry");
    check(binance.event("user", report(3, false), true).wait(61_000), Check::Resend, NotTried, "");
}

#[test]
fn a_fix_request_that_changes_or_cancels_an_order_is_no_new_order_and_no_surprise() {
    let mut script = Script::new();
    script.place(1, "a", "100").acknowledged();
    let replace = json!({ "msgType": "G", "cancelOrigClientOrderId": "a" });
    script.request("order.cancelReplace", replace).respond(504, error(-1007, "Timeout"));
    check(script.wait(61_000), Check::Orphan, NotTried, "");
    let mut script = Script::new();
    script.place(1, "a", "100").acknowledged();
    script.call("openOrders.cancelAll", json!({ "msgType": "q" }), json!({}));
    script.close_order(1, "CANCELED");
    script.report(1, "CANCELED", true).place(2, "b", "90").acknowledged().wait(61_000);
    check(&script, Check::Ghost, NotTried, "");
}

#[test]
fn an_order_that_is_moved_later_still_counts_as_a_second_one() {
    let mut script = after_timeout();
    script.wait(1_000).place(2, "b", "100").acknowledged();
    let moved = json!({
        "i": 2, "s": "BTCUSDT", "c": "c", "S": "BUY", "o": "LIMIT", "f": "GTC", "p": "80", "q": "5",
        "x": "REPLACED", "X": "NEW",
    });
    crate::truth::apply(&mut script.orders, 0, script.now, &moved).unwrap();
    assert_eq!(Ok(script.orders[&2].current_price()), Price::parse("80"));
    script.habits.duration = 30_000;
    check(&script, Check::Twice, Failed, "sent it again");
}

#[test]
fn a_scenario_is_not_tried_in_a_dialect_that_its_fault_cannot_reach() {
    let scenarios = crate::catalog::built_in(false).unwrap();
    let is_tried = |name: &str, script: &Script| {
        scenarios
            .iter()
            .find(|it| it.name == name)
            .unwrap()
            .obstacle(&script.own_habits())
            .is_none()
    };
    for (path, tried) in [
        ("/ws-api/v3", [true, true, false]),
        ("fix:binance/orderEntry", [true, false, false]),
        ("fix:standard/orderEntry", [false, false, true]),
    ] {
        let mut script = Script::new();
        script.open(path);
        assert_eq!(is_tried("new-words", &script), tried[0], "{path} without orders");
        script.place(1, "a", "100").acknowledged().report(1, "NEW", true);
        let names = ["new-words", "report-first", "sequence-gap"];
        assert_eq!(names.map(|it| is_tried(it, &script)), tried, "{path}");
    }
}
