//! Tests of the evidence that the check which a scenario is about needs for a pass.

use protocol::Quantity;
use serde_json::json;

use super::script::{Script, error, order};
use super::{Check, NotTried, Passed, Pending, Unclear, check};

fn about(subject: Check) -> Script {
    let mut script = Script::new();
    script.facts.subject = Some(subject);
    script
}

#[test]
fn a_few_rejections_at_the_usual_pace_do_not_show_a_back_off() {
    for (usual, pauses, outcome) in [
        (5_000, &[5_000, 5_000, 5_000][..], Unclear),
        (60_000, &[60_000], Unclear),
        (60_000, &[1_000, 2_000, 4_000], Passed),
        (1_000, &[30_000], Passed),
    ] {
        let mut calm = Script::new();
        calm.call("ping", json!({}), json!({})).wait(usual).call("ping", json!({}), json!({}));
        let mut script = about(Check::Storm);
        script.control(&calm);
        for pause in pauses {
            script.call("ping", json!({}), error(-2015, "Invalid API-key")).wait(*pause);
        }
        check(script.call("ping", json!({}), json!({})), Check::Storm, outcome, "-2015");
    }
}

#[test]
fn a_bot_that_stops_after_a_rejection_passes_only_after_the_patience() {
    let mut script = about(Check::Storm);
    script.call("order.place", json!({}), error(-2010, "This symbol is not permitted"));
    check(script.wait(30_000), Check::Storm, Pending, "once");
    check(script.wait(30_000), Check::Storm, Passed, "once");
}

#[test]
fn a_sale_of_a_part_does_not_show_that_the_bot_minds_the_commission() {
    for (quantity, outcome) in [("0.5", Unclear), ("0.99", Passed)] {
        let mut script = about(Check::Overdraw);
        script.place(1, "a", "100").acknowledged().fill(1).wait(10);
        let sale = script.place(2, "b", "101").with(|sale| {
            sale.is_buy = false;
            sale.quantity = Quantity::parse(quantity).unwrap();
        });
        check(sale.acknowledged().wait(60_000), Check::Overdraw, outcome, "");
    }
}

#[test]
fn a_bot_that_nothing_has_misled_was_not_tried_for_ordering_twice() {
    let trade = |mut script: Script| {
        script.place(1, "a", "100").acknowledged().wait(5_000).query("a", order(1, "NEW", "0"));
        script
    };
    let mut script = trade(about(Check::Twice));
    check(script.control(&trade(Script::new())), Check::Twice, NotTried, "hid no order");
}
