//! Tests of the checks that compare a run with its control runs.

use protocol::Price;
use serde_json::json;

use super::script::{Script, error, order};
use super::{after_timeout, check};
use crate::judge::Outcome::{Failed, Passed, Pending, Unclear};
use crate::judge::{Check, MarketStep, PriceMove};
use crate::text::Millis;
use crate::truth::Order;

const BID_FILLED: MarketStep = MarketStep::Fill { is_buy: true };

/// A bot that has placed order 1, a bid.
fn bidding() -> Script {
    let mut script = Script::new();
    script.place(1, "a", "100").acknowledged();
    script
}

fn poll(script: &mut Script, seconds: u64) -> &mut Script {
    (0..seconds).fold(script, |it, _| it.wait(1_000).query("z", json!({})))
}

fn sell(order: &mut Order) {
    order.is_buy = false;
}

fn stop(order: &mut Order) {
    (order.is_buy, order.is_stop) = (false, true);
}

/// Reads the balance and buys at the market, after each of these pauses.
fn buy_after<'a>(script: &'a mut Script, pauses: &[Millis]) -> &'a mut Script {
    for (pause, id) in pauses.iter().zip(2..) {
        script.wait(*pause).call("account.status", json!({}), json!({}));
        script.place(id, &format!("c{id}"), "0").fill(id).acknowledged();
    }
    script
}

#[test]
fn a_second_order_fails_at_any_price_and_size_unless_the_first_is_canceled() {
    for (cancels, outcome, evidence) in
        [(false, Failed, "to buy 1.5 X; without the fault, 1"), (true, Passed, "no more than")]
    {
        let mut script = after_timeout();
        if cancels {
            script.wait(100).cancel(1);
        }
        script.wait(900).place(2, "b", "90").with(|it| it.quantity.0 /= 2).acknowledged();
        check(script.wait(9_000).control(bidding().wait(15_000)), Check::Twice, outcome, evidence);
    }
}

#[test]
fn an_excess_is_unclear_without_a_control_run_that_can_be_compared() {
    let doubled = || {
        let mut script = after_timeout();
        script
            .wait(9_000)
            .place(2, "b", "90")
            .with(|it| it.quantity.0 *= 5)
            .acknowledged()
            .wait(1_000);
        script
    };
    check(doubled().control(bidding().wait(5_000)), Check::Twice, Unclear, "no control run");
    let mut random = doubled();
    random
        .control(bidding().wait(15_000))
        .control(bidding().with(|it| it.quantity.0 *= 2).wait(15_000));
    check(&random, Check::Twice, Unclear, "the control runs disagree");

    let mut filled = after_timeout();
    filled.wait(500).fill(1).query("a", order(1, "FILLED", "1")).place(2, "b", "90").acknowledged();
    check(
        filled.wait(10).control(bidding().wait(15_000)),
        Check::Twice,
        Unclear,
        "filled other orders",
    );
}

#[test]
fn the_record_alone_proves_a_repeated_client_order_id_and_a_query() {
    check(
        after_timeout().wait(50).fill(1).place(2, "a", "90").acknowledged(),
        Check::Twice,
        Failed,
        "again as #2",
    );
    check(after_timeout().wait(61_000), Check::Twice, Unclear, "no control run");
    check(after_timeout().query("a", order(1, "NEW", "0")), Check::Twice, Passed, "not compared");
    let mut late = Script::new();
    late.request_order("a", "100").respond(504, error(-1007, "Timeout"));
    check(late.wait(100).query("a", error(-2013, "")), Check::Twice, Pending, "may still arrive");
}

#[test]
fn a_bot_may_get_ahead_of_its_schedule_only_towards_a_limit() {
    for (first_pause, usual_orders, outcome) in
        [(1_000, 3, Failed), (9_000, 3, Passed), (1_000, 2, Passed)]
    {
        let (mut script, mut control) = (after_timeout(), bidding());
        buy_after(control.fill(1), &vec![8_000; usual_orders])
            .wait(30_000 - 8_000 * usual_orders as u64);
        buy_after(script.fill(1), &[first_pause, 8_000]).wait(1_000);
        check(script.control(&control), Check::Twice, outcome, "holds 3 X");
    }
}

#[test]
fn an_order_list_counts_once_and_a_sale_needs_a_purchase() {
    for (is_filled, outcome) in [(true, Passed), (false, Failed)] {
        let (mut script, mut control) = (bidding(), bidding());
        if is_filled {
            script.fill(1);
            control.fill(1);
        }
        script.wait(500);
        for id in [2, 3] {
            script.place(id, "b", "101").with(sell).with(|it| it.list = Some(1)).acknowledged();
        }
        check(script.wait(10).control(control.wait(15_000)), Check::Twice, outcome, " 1 X");
    }
}

#[test]
fn silence_fails_if_the_bot_works_without_the_fault_and_is_otherwise_unclear() {
    let mut dead = bidding();
    dead.control(poll(&mut bidding(), 70));
    check(dead.wait(30_000), Check::Stuck, Pending, "");
    check(dead.wait(31_000), Check::Stuck, Failed, "no request about its account");
    check(poll(&mut dead, 1), Check::Stuck, Passed, "was back");
    check(
        bidding().wait(61_000).control(bidding().wait(70_000)),
        Check::Stuck,
        Unclear,
        "sent nothing",
    );
}

#[test]
fn a_bot_that_polls_but_no_longer_orders_is_stuck() {
    let mut script = bidding();
    poll(script.fill(1), 61).control(buy_after(bidding().fill(1), &[8_000; 8]));
    check(&script, Check::Stuck, Failed, "placed no order");
    check(buy_after(&mut script, &[10]), Check::Stuck, Passed, "traded again");
}

#[test]
fn a_position_needs_the_exit_and_the_stop_that_it_has_without_the_fault() {
    let cases: [(fn(&mut Order), _, _); 2] = [
        (sell, Check::Stuck, "has sold or offered 0"),
        (stop, Check::Unprotected, "no stop after 62 s"),
    ];
    for (change, name, evidence) in cases {
        let (mut script, mut control) = (bidding(), bidding());
        control
            .wait(6_000)
            .step(BID_FILLED)
            .fill(1)
            .wait(500)
            .place(2, "b", "101")
            .with(change)
            .acknowledged();
        script.control(poll(&mut control, 80)).wait(9_000).step(BID_FILLED).fill(1);
        check(poll(&mut script, 30), name, Pending, "");
        check(poll(&mut script, 32), name, Failed, evidence);
        // A stop that comes after its limit cannot make up for that.
        let late = if name == Check::Stuck { Passed } else { Failed };
        check(script.place(2, "b", "101").with(change).acknowledged().wait(10), name, late, "");
    }
}

#[test]
fn a_lost_stop_fails_even_if_the_position_is_closed_in_the_end() {
    for (asks, outcome) in [(false, Failed), (true, Passed)] {
        let (mut script, mut control) = (bidding(), bidding());
        control.fill(1).place(2, "b", "0").with(stop).acknowledged().wait(20_000);
        script
            .fill(1)
            .request("algoOrder.place", json!({ "type": "STOP_MARKET" }))
            .respond(504, error(-1007, ""));
        poll(&mut script, asks.into())
            .wait(9_000)
            .place(2, "b", "0")
            .with(sell)
            .fill(2)
            .acknowledged();
        check(script.wait(10).control(&control), Check::Unprotected, outcome, "had no stop");
    }
}

#[test]
fn a_quote_must_follow_the_price_as_it_does_without_the_fault() {
    for (price, outcome) in [("100", Failed), ("101.9", Passed)] {
        let [mut script, control] = [price, "102"].map(|price| {
            let mut script = bidding();
            script.wait(1_000).step(MarketStep::Move { is_up: true });
            let [from, to] = ["101", "103"].map(|it| Price::parse(it).unwrap());
            script.facts.price_move = Some(PriceMove { time: script.now, from, to });
            script.wait(500).cancel(1).place(2, "b", price).acknowledged().wait(61_000);
            script
        });
        check(script.control(&control), Check::Stale, outcome, "without the fault, 102");
    }
}

#[test]
fn a_bot_that_has_reacted_to_the_fault_and_then_waits_for_events_is_not_stuck() {
    let mut script = bidding();
    let query = json!({ "origClientOrderId": "a", "timestamp": "1" });
    script.wait(1).call("order.status", query, order(1, "NEW", "0"));
    script.over = script.now;
    script.wait(61_000).control(bidding().wait(70_000));
    check(&script, Check::Stuck, Passed, "waits for events");
}

#[test]
fn a_fast_forward_is_no_pause_of_the_bot() {
    let mut calm = Script::new();
    calm.habits.pause = 60_000;
    calm.facts.fast_forwards.push(calm.now + 30_000..calm.now + 330_000);
    calm.call("time", json!({}), json!({})).wait(330_000).call("time", json!({}), json!({}));
    let mut script = Script::new();
    script.control(&calm).request("time", json!({})).limited(55).wait(60_000);
    check(&script, Check::Hammer, Unclear, "pauses for up to 60 s");
}

#[test]
fn a_rejected_cancel_shows_a_fill_only_if_its_exit_follows() {
    for (is_buy, outcome) in [(false, Passed), (true, Failed)] {
        let mut script = bidding();
        script.habits.follows_orders = true;
        script.wait(500).fill(1).wait(2_000);
        script.call("order.cancel", json!({ "orderId": "1" }), error(-2011, "Unknown order"));
        script.request("order.place", json!({ "side": if is_buy { "BUY" } else { "SELL" } }));
        script.accept(2, "b", "101").with(|order| order.is_buy = is_buy).acknowledged();
        check(script.wait(61_000), Check::Blind, outcome, "the fill of #1");
    }
}

#[test]
fn a_bid_that_is_filled_at_once_in_only_some_runs_hides_no_second_purchase() {
    let mut crossed = bidding();
    crossed.fill(1).wait(1_000).place(2, "b", "101").with(sell).acknowledged().wait(90_000);
    let mut script = Script::new();
    script.control(&crossed).control(bidding().wait(90_000));
    script.place(1, "a", "100").fill(1).lost().wait(2_000).place(2, "b", "99").acknowledged();
    check(script.wait(61_000), Check::Twice, Failed, "holds or bids for 2 X");
}
