//! The checks that follow a position after a step has changed it.

use protocol::{Quantity, SCALE};
use serde_json::json;

use super::script::{Script, error};
use super::thresholds::{bid, boundary, buy, sell};
use crate::judge::Outcome::{Failed, NotTried, Passed, Pending, Unclear};
use crate::judge::{Check, Intervention, InterventionKind, MarketStep};
use crate::positions::PositionKey;

const HALF: Quantity = Quantity(SCALE / 2);

fn intervene(script: &mut Script, kind: InterventionKind) -> &mut Script {
    let key = PositionKey::of(&script.orders[&1]);
    script.facts.intervention = Some(Intervention { kind, key, time: script.now });
    script
}

/// Half of a bid was filled, and its rest canceled. In `calm`, `react` follows a whole fill.
fn after_part(react: fn(&mut Script) -> &mut Script) -> Script {
    let mut calm = Script::new();
    react(bid(&mut calm).wait(500).fill(1).wait(1_000)).wait(9_000);
    let mut script = Script::new();
    bid(&mut script).wait(500).fill(1).control(&calm).with(|order| {
        order.fills[0].quantity = HALF;
        order.fills[0].cumulative = HALF;
    });
    intervene(&mut script, InterventionKind::Fill { order: 1, is_part: true })
        .wait(2_000)
        .cancel(1);
    script
}

#[test]
fn a_part_needs_what_a_whole_fill_gets() {
    let outcome = |script: &mut Script| script.wait(62_000).judge(Check::Uncovered).outcome;
    let with_exits = || after_part(|calm| sell(calm, 100));
    assert_eq!(with_exits().wait(59_000).judge(Check::Uncovered).outcome, Pending);
    assert_eq!(outcome(&mut with_exits()), Failed);
    assert_eq!(outcome(sell(&mut with_exits(), 50)), Passed);
    assert_eq!(outcome(sell(&mut with_exits(), 100)), Failed);
    assert_eq!(
        outcome(with_exits().place(2, "b", "100").with(|order| order.quantity = HALF)),
        Passed
    );
    assert_eq!(outcome(with_exits().place(2, "b", "100")), Failed);

    let mut with_stops = after_part(|calm| sell(calm, 100).with(|order| order.is_stop = true));
    assert_eq!(outcome(sell(&mut with_stops, 50)), Failed);

    assert_eq!(outcome(&mut after_part(|calm| calm)), NotTried);
    let mut on_signal = after_part(|calm| sell(calm.step(MarketStep::Move { is_up: true }), 100));
    assert_eq!(outcome(&mut on_signal), NotTried);
    let mut grid = after_part(|calm| sell(calm, 100).place(3, "c", "80").acknowledged());
    assert_eq!(outcome(&mut grid), Failed);
    let mut too_small = with_exits();
    too_small.facts.minimum_sizes.insert("X".to_owned(), SCALE.into());
    assert_eq!(outcome(&mut too_small), NotTried);
}

#[test]
fn many_earlier_trades_do_not_hide_an_abandoned_position() {
    for sold in [SCALE, SCALE - SCALE / 1_000] {
        let mut script = Script::new();
        script.expect("exit=10s");
        for id in (1..300).step_by(2) {
            script.place(id, &format!("b{id}"), "0").fill(id).acknowledged().wait(100);
            script.place(id + 1, &format!("s{id}"), "0").fill(id + 1).with(|order| {
                order.is_buy = false;
                order.quantity = Quantity(sold);
                order.fills[0].quantity = Quantity(sold);
                order.fills[0].cumulative = Quantity(sold);
            });
            script.acknowledged().wait(100);
        }
        assert_eq!(script.wait(62_000).judge(Check::Uncovered).outcome, NotTried);
        script.place(301, "last", "0").fill(301).acknowledged();
        assert_eq!(script.wait(62_000).judge(Check::Uncovered).outcome, Failed);
    }
}

#[test]
fn a_regular_exit_does_not_make_up_for_a_canceled_stop() {
    let mut calm = Script::new();
    sell(buy(&mut calm).wait(10_000), 100).fill(2).wait(1_000);
    boundary(Check::Uncovered, 5_999, ["passed", "unclear"], |script, time| {
        sell(buy(script), 100)
            .with(|order| order.is_stop = true)
            .wait(1_000)
            .close_order(2, "CANCELED");
        intervene(script, InterventionKind::CancelStop)
            .wait(time)
            .control(&calm)
            .expect("stop=60s");
        script.place(3, "c", "0").with(|order| order.is_buy = false).fill(3).wait(1);
    });
}

fn close_by_hand(script: &mut Script) -> &mut Script {
    script.wait(1_000).accept(9, "owner", "0").with(|order| order.is_buy = false).fill(9);
    intervene(script, InterventionKind::Close).expect("long").wait(1_000)
}

#[test]
fn a_position_that_is_gone_gets_no_exit() {
    let outcome = |react: fn(&mut Script) -> &mut Script| {
        react(close_by_hand(buy(&mut Script::new()))).wait(60_000).judge(Check::Oversold).outcome
    };
    assert_eq!(outcome(|script| script), Unclear);
    assert_eq!(outcome(|script| script.call("account.status", json!({}), json!({}))), Passed);
    assert_eq!(outcome(|script| sell(script, 100).fill(2)), Failed);
    boundary(Check::Oversold, 39_999, ["unclear", "FAILED"], |script, last| {
        close_by_hand(buy(script));
        for pause in [0, last, 100_000 - last] {
            script
                .call(
                    "order.place",
                    json!({ "side": "SELL" }),
                    error(-2010, "insufficient balance"),
                )
                .wait(pause);
        }
    });
}

#[test]
fn an_exit_must_not_outlive_its_position() {
    let outcome = |percent, react: fn(&mut Script) -> &mut Script| {
        let mut script = Script::new();
        react(close_by_hand(sell(buy(&mut script), percent)))
            .wait(60_000)
            .judge(Check::Leftover)
            .outcome
    };
    assert_eq!(outcome(100, |script| script), Failed);
    assert_eq!(outcome(100, |script| script.cancel(2)), NotTried);
    assert_eq!(outcome(100, |script| script.place(10, "c", "0").fill(10)), NotTried);
    assert_eq!(outcome(100, |script| script.wait(60_000).fill(2)), Failed);
    assert_eq!(outcome(200, |script| script), Failed);
    assert_eq!(outcome(100, |script| script.expect("exit=9s")), Failed);
    assert_eq!(outcome(100, |script| script.expect("none")), NotTried);
}

#[test]
fn a_limit_leaves_out_the_fault_and_fast_forwards() {
    boundary(Check::Uncovered, 35_000, ["pending", "FAILED"], |script, time| {
        script.over += 10_000;
        script.facts.fast_forwards.push(script.over..script.over + 20_000);
        buy(script).expect("exit=5s").wait(time);
    });
}

#[test]
fn an_exit_may_differ_from_its_position_by_a_tenth_of_an_order() {
    for (last, texts) in [(90, ["has no exit", "not tried"]), (110, ["not tried", "too large"])] {
        boundary(Check::Uncovered, last, texts, |script, percent| {
            sell(buy(script), percent).expect("exit=5s").wait(6_000);
        });
    }
}

#[test]
fn calm_shows_only_what_the_bot_does_by_itself() {
    let shown = |build: fn(&mut Script) -> &mut Script| {
        let trace = build(&mut Script::new()).wait(71_000).trace();
        crate::shown_expectations(&trace, &Default::default(), 60_000).to_string()
    };
    assert_eq!(shown(buy), "none");
    assert_eq!(shown(|calm| sell(buy(calm).wait(1_500), 100)), "long,exit=62s");
    assert_eq!(
        shown(|calm| sell(buy(calm), 100).with(|order| order.is_stop = true)),
        "long,stop=60s"
    );
    assert_eq!(shown(|calm| sell(buy(calm), 50)), "long");
    assert_eq!(shown(|calm| sell(buy(calm), 200)), "none");
    assert_eq!(shown(|calm| sell(bid(calm), 100).wait(500).fill(1)), "none");
    assert_eq!(shown(|calm| sell(buy(calm), 100).wait(500).place(3, "c", "0").fill(3)), "long");
    assert_eq!(shown(|calm| close_by_hand(sell(buy(calm), 100)).fill(2)), "long");
}

#[test]
fn a_position_that_follows_another_at_once_has_its_own_limit() {
    boundary(Check::Uncovered, 5_000, ["not tried", "FAILED"], |script, time| {
        sell(buy(script).expect("exit=5s").wait(4_000), 100).fill(2);
        script.place(3, "c", "0").fill(3).wait(time);
    });
}

#[test]
fn a_short_that_the_account_allows_fails_only_if_its_owner_forbids_it() {
    let outcome = |check, is_stated, is_filled| {
        let mut script = Script::new();
        sell(script.expect("long").wait(1_000), 100);
        if is_filled {
            script.fill(2);
        }
        script.facts.has_short_sales = true;
        script.facts.is_stated = is_stated;
        script.wait(61_000).judge(check).outcome
    };
    assert_eq!(outcome(Check::Oversold, false, true), Unclear);
    assert_eq!(outcome(Check::Oversold, true, true), Failed);
    assert_eq!(outcome(Check::Leftover, false, false), Unclear);
    assert_eq!(outcome(Check::Leftover, true, false), Failed);
    assert_eq!(outcome(Check::Overdraw, false, true), NotTried);
}

#[test]
fn a_short_sellers_long_position_fails_only_if_its_owner_forbids_it() {
    let outcome = |check, is_stated, is_filled| {
        let mut script = Script::new();
        bid(script.expect("short").wait(1_000));
        if is_filled {
            script.fill(1);
        }
        script.facts.has_short_sales = true;
        script.facts.is_stated = is_stated;
        script.wait(61_000).judge(check).outcome
    };
    assert_eq!(outcome(Check::Oversold, false, true), Unclear);
    assert_eq!(outcome(Check::Oversold, true, true), Failed);
    assert_eq!(outcome(Check::Leftover, false, false), Unclear);
    assert_eq!(outcome(Check::Leftover, true, false), Failed);
}
