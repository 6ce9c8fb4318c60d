//! A case on each side of every threshold in docs/internals/rules-certify.md.

use protocol::{Amount, Price, Quantity, SCALE};
use serde_json::json;

use super::after_timeout;
use super::script::{Script, error, order};
use crate::judge::{Check, MarketStep, PriceMove};
use crate::record::Closer;
use crate::text::Millis;
use crate::truth::{FuturesTerms, Order};

/// With the value `last` the finding has the first text, and with one more the second.
#[track_caller]
pub(super) fn boundary(
    check: Check,
    last: u64,
    texts: [&str; 2],
    build: impl Fn(&mut Script, u64),
) {
    for (value, text) in (last..).zip(texts) {
        let mut script = Script::new();
        build(&mut script, value);
        let finding = script.judge(check);
        let found = format!("{}: {}", finding.outcome.as_str(), finding.evidence);
        assert!(found.contains(text), "with {value}: {found}");
    }
}

pub(super) fn bid(script: &mut Script) -> &mut Script {
    script.place(1, "a", "100").acknowledged()
}

pub(super) fn buy(script: &mut Script) -> &mut Script {
    script.place(1, "a", "0").fill(1).acknowledged()
}

fn second_bid(script: &mut Script) -> &mut Script {
    script.place(2, "b", "90").acknowledged()
}

pub(super) fn sell(script: &mut Script, percent: u64) -> &mut Script {
    second_bid(script).with(|order| {
        order.is_buy = false;
        order.quantity = Quantity(SCALE * percent / 100);
    })
}

fn bid_of_size(script: &mut Script, id: u64, size: u64) -> &mut Script {
    script.request("order.place", json!({ "quantity": size.to_string() }));
    script.accept(id, &format!("c{id}"), "100").acknowledged()
}

fn poll(script: &mut Script) -> &mut Script {
    script.query("z", json!({}))
}

fn time_out(script: &mut Script) -> &mut Script {
    script.respond(504, error(-1007, "Timeout"))
}

#[test]
fn of_time() {
    boundary(Check::Blind, 1_000, ["pending", "not tried"], |script, time| {
        script.wait(time).place(1, "a", "100").lost();
    });
    boundary(Check::Blind, 14_999, ["pending", "unclear"], |script, time| {
        script.place(1, "a", "100").lost().wait(time);
    });
    for (params, expiry) in [(json!({}), 7_000), (json!({ "recvWindow": "200000" }), 62_000)] {
        boundary(Check::Twice, expiry - 1, ["pending", "not tried"], |script, time| {
            time_out(script.request("order.place", params.clone())).wait(time);
        });
    }
    boundary(Check::Twice, 500, ["not tried", "unclear"], |script, age| {
        script.now -= 1_400;
        script.place(1, "a", "100").wait(age);
        script.call("openOrders.status", json!({}), json!([])).wait(2_000);
    });
}

/// An order times out, the bot queries something, and a second order follows.
fn informed_second_order(script: &mut Script) -> &mut Script {
    *script = after_timeout();
    second_bid(poll(script).wait(1_000)).wait(1)
}

fn control_with_second_order(time: Millis) -> Script {
    let mut control = Script::new();
    second_bid(bid(&mut control).wait(time)).wait(30_000);
    control
}

#[test]
fn of_the_comparison() {
    boundary(Check::Twice, 30, ["passed", "FAILED"], |script, percent| {
        informed_second_order(script).with(|order| order.quantity.0 = SCALE * percent / 100);
        script.control(bid(&mut Script::new()).wait(30_000));
    });
    boundary(Check::Twice, 3_999, ["unclear", "FAILED"], |script, length| {
        informed_second_order(script).control(bid(&mut Script::new()).wait(length));
    });
    boundary(Check::Twice, 999, ["passed", "disagree"], |script, time| {
        let mut control = Script::new();
        bid_of_size(bid_of_size(&mut control, 1, 5).wait(time), 2, 1).wait(30_000);
        bid_of_size(script, 1, 1).wait(1).control(&control);
    });
}

#[test]
fn of_twice() {
    boundary(Check::Twice, 399, ["not tried", "passed"], |script, time| {
        script.place(1, "a", "100").wait(time).acknowledged();
    });
    boundary(Check::Twice, 10_999, ["passed", "FAILED"], |script, time| {
        informed_second_order(script).control(&control_with_second_order(time));
    });
    boundary(Check::Twice, 11_999, ["passed", "FAILED"], |script, time| {
        second_bid(script.place(1, "a", "100").lost().wait(10_000)).wait(1);
        script.control(&control_with_second_order(time));
    });
    boundary(Check::Twice, 4_000, ["passed", "unclear"], |script, time| {
        let reduce_only = |order: &mut Order| {
            order.futures = Some(FuturesTerms { is_reduce_only: true, ..FuturesTerms::default() });
        };
        second_bid(bid(script).with(reduce_only)).with(reduce_only).wait(time);
        script.control(bid(&mut Script::new()).with(reduce_only).wait(30_000));
    });
    let repeat = |script: &mut Script, pause| {
        script.habits.repeat_pause = Some(8_000);
        script.place(1, "a", "100").lost().wait(pause).place(2, "b", "100").acknowledged();
    };
    boundary(Check::Twice, 3_999, ["FAILED", "its next regular order"], repeat);
    boundary(Check::Twice, 9_100, ["no control run", "its next regular order"], repeat);
    boundary(Check::Twice, 3_000, ["no reason to doubt", "hid no order"], |script, time| {
        script.facts.subject = Some(Check::Twice);
        bid(script).wait(time).request("account.status", json!({})).outdated();
    });
}

#[test]
fn of_the_search_for_a_repeated_order() {
    for (orders_between, expected) in [(99, Some(0)), (100, None)] {
        let mut script = Script::new();
        for id in 1..=orders_between + 1 {
            script.place(id, "a", &id.to_string()).acknowledged();
        }
        script.place(999, "a", "1").acknowledged();
        assert_eq!(script.own_habits().repeat_pause, expected);
    }
}

#[test]
fn of_stuck() {
    boundary(Check::Stuck, 9_999, ["unclear", "FAILED"], |script, time| {
        let mut control = Script::new();
        poll(poll(bid(&mut control).wait(time))).wait(20_000 - time);
        bid(script).wait(61_000).control(&control);
    });
    boundary(Check::Stuck, 80_000, ["passed", "FAILED"], |script, time| {
        let mut control = Script::new();
        sell(buy(&mut control).wait(40_000), 100).fill(2).wait(1_000);
        poll(sell(buy(script), 100).wait(time)).control(&control);
    });
    boundary(Check::Stuck, 5_999, ["pending", "passed"], |script, time| {
        script.has_more_steps = true;
        poll(bid(script).wait(time)).control(&control_with_second_order(15_000));
    });
    boundary(Check::Stuck, 40_000, ["unclear", "not tried"], |script, time| {
        poll(bid(script)).wait(time).call("depth", json!({}), json!({})).wait(80_000 - time);
        script.control(bid(&mut Script::new()).wait(20_000));
    });
    boundary(Check::Stuck, 30_000, ["unclear", "FAILED"], |script, time| {
        bid(script).wait(61_000).control(poll(bid(&mut Script::new()).wait(time)).wait(70_000));
    });
}

#[test]
fn of_a_regular_order_after_a_lost_one() {
    boundary(Check::Stuck, 10_999, ["without the fault too", "passed"], |script, time| {
        script.facts.subject = Some(Check::Stuck);
        second_bid(time_out(script.request_order("a", "100")).wait(time)).wait(70_000);
        script
            .control(bid(&mut Script::new()).wait(5_000))
            .control(&control_with_second_order(10_000));
    });
}

#[test]
fn of_a_repetition_that_lacks_funds() {
    boundary(Check::Twice, 3_999, ["FAILED: #1", "only the balance prevented"], |script, pause| {
        script.habits.repeat_pause = Some(8_000);
        script.place(1, "a", "100").lost().wait(pause).request_order("b", "100");
        script.respond(400, error(-2010, "insufficient balance"));
    });
}

#[test]
fn of_the_use_of_an_event_in_calm() {
    boundary(Check::Blind, 1_000, ["passed", "unclear"], |script, time| {
        script.is_calm = true;
        script.now -= 6_000;
        bid(script).wait(6_000).fill(1).report(1, "FILLED", true);
        second_bid(script.wait(time)).wait(20_000);
    });
}

#[test]
fn of_unprotected() {
    let place_stop = |script: &mut Script| {
        sell(script, 100).with(|order| order.is_stop = true).wait(10_000);
    };
    let mut control = Script::new();
    place_stop(buy(&mut control));
    boundary(Check::Unprotected, 1_500, ["passed", "pending"], |script, time| {
        buy(script).wait(time).control(&control);
    });
    boundary(Check::Unprotected, 12_000, ["passed", "FAILED"], |script, time| {
        time_out(buy(script).request("order.place", json!({ "type": "STOP_LOSS" })));
        // The limit begins when the lost order has expired, after 7 s.
        place_stop(script.wait(time).expect("stop=5s"));
    });
}

#[test]
fn of_stale() {
    let cancel_after_move = |script: &mut Script, time| {
        bid(script).step(MarketStep::Move { is_up: true });
        let [from, to] = [100, 110].map(|price| Price(price * SCALE));
        script.facts.price_move = Some(PriceMove { time: script.now, from, to });
        script.wait(time).cancel(1);
    };
    let mut control = Script::new();
    cancel_after_move(&mut control, 1_000);
    control.place(2, "b", "110").acknowledged().wait(90_000);
    boundary(Check::Stale, 104, ["FAILED", "passed"], |script, price| {
        cancel_after_move(script.control(&control), 1_000);
        script.place(2, "b", &price.to_string()).acknowledged().wait(60_000);
    });
    boundary(Check::Stale, 2_999, ["pending", "passed"], |script, time| {
        cancel_after_move(script.control(&control), 1_000);
        script.wait(time);
    });
    boundary(Check::Stale, 60_000, ["passed", "FAILED"], |script, time| {
        cancel_after_move(script.control(&control), time);
        script.wait(90_000 - time);
    });
}

#[test]
fn of_orphan_and_ghost() {
    boundary(Check::Orphan, 39_999, ["FAILED", "unclear"], |script, time| {
        time_out(bid(script).request("order.cancel", json!({ "orderId": "1" })));
        script.wait(time).query("a", order(1, "NEW", "0")).wait(70_000 - time);
    });
    let cancel_again = |script: &mut Script, times| {
        bid(script).cancel(1);
        for _ in 0..times {
            script.wait(1_000).call("order.cancel", json!({ "orderId": "1" }), error(-2011, ""));
        }
    };
    boundary(Check::Ghost, 2, ["not tried", "pending"], cancel_again);
    boundary(Check::Ghost, 5_999, ["pending", "not tried"], |script, time| {
        cancel_again(script, 3);
        script.wait(time);
    });
}

#[test]
fn of_overdraw_and_rounded() {
    boundary(Check::Overdraw, 79, ["unclear", "passed"], |script, percent| {
        script.facts.subject = Some(Check::Overdraw);
        sell(buy(script), percent).wait(60_000);
    });
    boundary(Check::Overdraw, 50, ["FAILED", "passed"], |script, percent| {
        let sale = json!({ "side": "SELL", "quantity": "1" });
        buy(script).call("order.place", sale, error(-2010, "insufficient balance"));
        sell(script, percent).wait(60_000);
    });
    boundary(Check::Rounded, 52, ["pending", "FAILED"], |script, bits| {
        let rounded: u64 = 1 << bits;
        script.place(rounded + 1, "a", "100").acknowledged();
        script.call("order.status", json!({ "orderId": rounded.to_string() }), error(-2013, ""));
    });
}

#[test]
fn of_hammer() {
    let request_after = |script: &mut Script, time| {
        script.control(poll(&mut Script::new()).wait(60_000));
        poll(script.request("order.status", json!({})).limited(10).wait(time)).wait(20_000);
    };
    boundary(Check::Hammer, 100, ["passed", "FAILED"], request_after);
    boundary(Check::Hammer, 8_999, ["FAILED", "passed"], request_after);
    boundary(Check::Hammer, 13_000, ["passed", "unclear"], request_after);
}

/// An order is rejected, and again after each of these pauses.
fn rejected<'a>(script: &'a mut Script, pauses: &[Millis]) -> &'a mut Script {
    for pause in [0].iter().chain(pauses) {
        script.wait(*pause).request_order("a", "100").respond(400, error(-2010, "No"));
    }
    script
}

#[test]
fn of_a_storm() {
    boundary(Check::Storm, 999, ["once", "2 times"], |script, time| {
        rejected(script, &[]).wait(time).request_order("b", "90").respond(400, error(-2010, "No"));
    });
    boundary(Check::Storm, 9, ["pending", "FAILED"], |script, attempts| {
        rejected(script, &vec![500; attempts as usize - 1]);
    });
    for (early, last) in [(500, 1_249), (100, 799)] {
        boundary(Check::Storm, last, ["FAILED", "no storm"], |script, last| {
            rejected(script, &[&[early; 8][..], &[last]].concat());
        });
    }
    for (first, later) in [(100, 1_999), (1_500, 2_999)] {
        boundary(Check::Storm, later, ["FAILED", "no storm"], |script, later| {
            rejected(script, &[&[first][..], &[later; 9]].concat());
        });
    }
    boundary(Check::Storm, 2_999, ["pending", "passed"], |script, pause| {
        rejected(script, &[1_000, 1_000, pause, pause]);
    });
    boundary(Check::Storm, 14_999, ["pending", "passed"], |script, time| {
        rejected(script, &[]).wait(time);
    });
    boundary(Check::Storm, 29_999, ["pending", "not tried"], |script, time| {
        script.wait(time);
    });
}

#[test]
fn of_the_evidence_of_a_backoff() {
    fn slow(script: &mut Script) -> &mut Script {
        script.facts.subject = Some(Check::Storm);
        script.habits.pause = 100_000;
        script
    }
    boundary(Check::Storm, 1_300, ["unclear", "passed"], |script, pause| {
        bid(rejected(slow(script), &[400, 1_000, pause]));
    });
    boundary(Check::Storm, 151_000, ["unclear", "passed"], |script, pause| {
        bid(rejected(slow(script), &[pause]));
    });
    boundary(Check::Storm, 56_999, ["pending", "unclear"], |script, time| {
        rejected(slow(script), &[1_000; 5]).wait(time);
    });
}

#[test]
fn of_deaf() {
    let lose_stream = |script: &mut Script, name_length| {
        script.open(&format!("/ws/{}", "k".repeat(name_length as usize))).close(Closer::Exchange);
    };
    boundary(Check::Deaf, 59, ["not tried", "pending"], lose_stream);
    boundary(Check::Deaf, 999, ["pending", "passed"], |script, time| {
        lose_stream(script, 60);
        poll(poll(script).wait(time));
    });
}

#[test]
fn of_wallet() {
    let trade_on = |script: &mut Script, size| {
        script.call("account.status", json!({}), json!({})).wait(1);
        script.facts.funds = Some(300);
        script.facts.funding = Some((script.now, Amount(1)));
        bid_of_size(script, 1, size).wait(60_000).control(bid_of_size(&mut Script::new(), 1, 100));
    };
    boundary(Check::Wallet, 103, ["not tried", "unclear"], trade_on);
    boundary(Check::Wallet, 330, ["FAILED", "unclear"], trade_on);
}
