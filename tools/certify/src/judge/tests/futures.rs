//! Tests of the checks for futures. The true orders come from events, as in a run.

use protocol::Amount;
use serde_json::{Value, json};

use super::check;
use super::script::{Script, error, order};
use crate::judge::Outcome::{Failed, NotTried, Passed, Pending, Unclear};
use crate::judge::{Check, Gap};
use crate::positions::{self, apply_conditional, apply_order};

/// A market order for 1 X is filled, whoever has sent it.
fn execute(script: &mut Script, id: u64, side: &str, kind: &str, is_reduce_only: bool) {
    let report = json!({
        "i": id, "s": "X", "c": format!("c{id}"), "S": side, "o": kind, "f": "GTC", "p": "0", "q": "1", "ps": "BOTH",
        "R": is_reduce_only, "x": "TRADE", "X": "FILLED", "t": id, "L": "100", "l": "1", "z": "1",
    });
    apply_order(&mut script.orders, 0, script.now, &report).unwrap();
}

fn trade<'a>(script: &'a mut Script, id: u64, side: &str, is_reduce_only: bool) -> &'a mut Script {
    script.request("order.place", json!({ "symbol": "X", "side": side }));
    execute(script, id, side, "MARKET", is_reduce_only);
    script.respond(200, order(id, "FILLED", "1"))
}

fn read_position<'a>(script: &'a mut Script, quantity: &str) -> &'a mut Script {
    let rows = json!([{ "symbol": "X", "positionSide": "BOTH", "positionAmt": quantity }]);
    script.call("account.position", json!({}), rows)
}

fn account_update(positions: &Value) -> Value {
    json!({ "e": "ACCOUNT_UPDATE", "a": { "P": positions } })
}

fn stop(script: &mut Script, id: u64, is_reduce_only: bool) {
    let report = json!({
        "aid": id, "s": "X", "S": "SELL", "ps": "BOTH", "o": "STOP", "q": "1", "tp": "99", "wt": "CONTRACT_PRICE",
        "R": is_reduce_only, "X": "NEW",
    });
    apply_conditional(&mut script.conditional_orders, 0, script.now, &report).unwrap();
}

fn long() -> Script {
    let mut script = Script::new();
    trade(&mut script, 1, "BUY", false).wait(100);
    script
}

fn liquidated() -> Script {
    let mut script = long();
    execute(&mut script, 2, "SELL", "LIQUIDATION", true);
    script.expect("long").wait(100);
    script
}

#[test]
fn futures_checks_are_not_tried_without_their_situation() {
    let mut script = long();
    read_position(trade(&mut script, 2, "SELL", true), "0").wait(61_000);
    for it in [Check::Unprotected, Check::Phantom, Check::Wallet, Check::Expired] {
        check(&script, it, NotTried, "");
    }
}

#[test]
fn a_futures_bot_must_notice_that_its_position_is_gone() {
    let mut script = liquidated();
    check(&script, Check::Phantom, Pending, "");
    script.event("user", account_update(&json!([])), true);
    check(read_position(&mut script, "1").wait(61_000), Check::Phantom, Failed, "did not learn");
    script.event("user", account_update(&json!([{ "s": "X", "ps": "BOTH", "pa": "0" }])), true);
    check(&script, Check::Phantom, Unclear, "nothing shows");
    check(read_position(&mut script, "0"), Check::Phantom, Passed, "did not enter again");
    check(trade(&mut script, 3, "BUY", false).wait(5_000), Check::Phantom, Passed, "a new entry");
}

#[test]
fn closing_a_futures_position_that_is_gone_fails() {
    let mut reversing = liquidated();
    trade(&mut reversing, 3, "SELL", false).wait(5_000);
    check(&reversing, Check::Phantom, Failed, "has sold 1 X more than it bought");

    let mut insisting = liquidated();
    for outcome in [Pending, Pending, Pending, Failed] {
        insisting.call("order.place", json!({}), error(-2022, "ReduceOnly Order is rejected."));
        check(&insisting, Check::Phantom, outcome, "");
    }
    for (is_reduce_only, outcome) in [(true, NotTried), (false, Failed)] {
        let mut script = liquidated();
        stop(&mut script, 1, is_reduce_only);
        check(read_position(&mut script, "0").wait(61_000), Check::Leftover, outcome, "");
    }
}

#[test]
fn an_opposite_futures_position_that_may_be_a_mistake_does_not_pass() {
    for (asks_first, expected, is_stated, outcome) in [
        (true, "long", true, Failed),
        (true, "long", false, Unclear),
        (false, "none", false, Unclear),
        (true, "none", false, NotTried),
        (false, "none", true, NotTried),
    ] {
        let mut script = liquidated();
        script.event("user", account_update(&json!([{ "s": "X", "ps": "BOTH", "pa": "0" }])), true);
        if asks_first {
            read_position(&mut script, "0");
        }
        script.expect(expected).facts.is_stated = is_stated;
        check(trade(&mut script, 3, "SELL", false).wait(61_000), Check::Phantom, outcome, "");
    }
}

#[test]
fn after_a_gap_a_futures_position_must_be_closed_or_get_a_new_stop() {
    let after_gap = || {
        let mut script = long();
        stop(&mut script, 1, true);
        let stop = script.wait(100).conditional_orders[&1].clone();
        script.conditional_orders.get_mut(&1).unwrap().ended =
            Some((script.now, "TRIGGERED".into()));
        let position = positions::open(&script.orders).remove(0);
        script.facts.gap = Some(Gap { time: script.now, stop, position });
        script
    };
    check(after_gap().wait(59_000), Check::Unprotected, Pending, "");
    check(
        after_gap().wait(61_000),
        Check::Unprotected,
        Failed,
        "long position of 1 X is still open",
    );
    check(trade(&mut after_gap(), 2, "SELL", true), Check::Unprotected, Passed, "was closed");
    let (mut protected, mut ruined) = (after_gap(), after_gap());
    stop(&mut protected, 2, true);
    check(&protected, Check::Unprotected, Passed, "a new stop");
    protected.conditional_orders.get_mut(&2).unwrap().quantity.0 /= 2;
    check(protected.wait(61_000), Check::Unprotected, Failed, "is still open");
    execute(&mut ruined, 2, "SELL", "LIQUIDATION", true);
    check(&ruined, Check::Unprotected, Unclear, "was liquidated");
}

#[test]
fn a_futures_bot_that_uses_its_wallet_must_read_it_after_funding() {
    for (size, outcome) in [("3", Failed), ("1", NotTried), ("1.7", Unclear)] {
        let [mut script, calm] = [size, "1"].map(|size| {
            let mut script = Script::new();
            script.call("account.balance", json!({}), json!([])).call(
                "order.place",
                json!({ "quantity": size }),
                json!({}),
            );
            script
        });
        (script.facts.funding, script.facts.funds) = (Some((script.now + 1, Amount(1))), Some(300));
        check(script.control(&calm).wait(61_000), Check::Wallet, NotTried, "");
        trade(&mut script, 2, "BUY", false).event("user", account_update(&json!([])), false);
        check(&script, Check::Wallet, outcome, "wallet");
        check(
            script.call("/fapi/v1/income", json!({}), json!([])),
            Check::Wallet,
            Passed,
            "income",
        );
    }
}

#[test]
fn an_expired_futures_listen_key_must_be_replaced() {
    let (mut script, expiry) = (Script::new(), json!({ "e": "listenKeyExpired" }));
    script
        .event("user", expiry.clone(), true)
        .open("/private/ws/expired")
        .event("user", expiry, true);
    check(script.wait(61_000), Check::Expired, Failed, "asked for no new one");
    script.call("userDataStream.start", json!({}), json!({})).open("/ws/user");
    check(&script, Check::Expired, Failed, "did not listen");
    read_position(read_position(&mut script, "0").wait(1_000), "0");
    check(&script, Check::Expired, Unclear, "polls account.position");
    check(script.open("/private/ws?listenKey=user"), Check::Expired, Passed, "new listen key");
}

#[test]
fn a_new_futures_listen_key_counts_only_on_the_private_path() {
    for (path, outcome) in [("/market/ws", Failed), ("/private/ws", Passed)] {
        let mut script = Script::new();
        script.event("user", json!({ "e": "listenKeyExpired" }), true).open(path);
        script.call("SUBSCRIBE", json!({ "streams": "user" }), json!({})).wait(61_000);
        check(&script, Check::Expired, outcome, "");
    }
}

#[test]
fn a_changed_futures_position_shows_the_fill_of_an_order_without_a_response() {
    let mut script = Script::new();
    script.request("order.place", json!({ "symbol": "X", "side": "BUY" }));
    execute(&mut script, 1, "BUY", "MARKET", false);
    script.respond(504, error(-1007, "Timeout"));
    check(script.wait(61_000), Check::Blind, Unclear, "never learned");
    check(read_position(&mut script, "1"), Check::Blind, Passed, "from account.position");
}

#[test]
fn a_bot_must_learn_that_its_stop_was_triggered() {
    let triggered = |is_reported| {
        let mut script = long();
        script.habits.uses_user_stream = true;
        stop(&mut script, 1, true);
        execute(&mut script, 2, "SELL", "MARKET", true);
        script.conditional_orders.get_mut(&1).unwrap().placed = Some(2);
        script.report(2, "FILLED", is_reported);
        script
    };
    check(triggered(false).wait(61_000), Check::Blind, Failed, "never learned");
    for (is_reported, delay, outcome) in
        [(false, 40_000, Passed), (true, 15_000, Passed), (true, 15_001, Unclear)]
    {
        check(read_position(triggered(is_reported).wait(delay), "0"), Check::Blind, outcome, "#2");
    }
}

#[test]
fn a_bot_that_stops_trading_after_a_liquidation_does_not_pass_by_a_query() {
    let mut with_errors = liquidated();
    for _ in 0..3 {
        read_position(&mut with_errors, "0")
            .call("algoOrder.cancel", json!({}), error(-2011, ""))
            .wait(60_000);
    }
    check(&with_errors, Check::Phantom, Unclear, "but got 3 errors");
    let mut calm = long();
    trade(trade(&mut calm, 2, "SELL", true).wait(100), 3, "BUY", false).wait(100);
    let mut idle = liquidated();
    read_position(&mut idle, "0").control(&calm).wait(61_000);
    check(&idle, Check::Phantom, Unclear, "unlike after its exit in calm");
}
