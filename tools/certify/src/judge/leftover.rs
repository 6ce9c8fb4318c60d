//! The check `leftover`: open orders exceed the position, and can open the opposite one (rule 20.2).

use std::ops::Range;

use protocol::Side;

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use super::holding::Holding;
use super::trace::{Cover, State};
use crate::positions::PositionKey;
use crate::text::{Millis, duration};
use crate::truth::side_of;

pub(super) fn leftover(evidence: &Evidence<'_>) -> Finding {
    let mut findings = Vec::new();
    for holding in &evidence.holdings() {
        for cover in [Cover::Stop, Cover::Exit] {
            findings.extend(surplus(evidence, holding, Side::Sell, cover));
            findings.extend(surplus(evidence, holding, Side::Buy, cover));
        }
    }
    Finding::worst(findings, "no exit that can open a position has outlived its own")
}

fn surplus(
    evidence: &Evidence<'_>,
    holding: &Holding<'_>,
    side: Side,
    cover: Cover,
) -> Option<Finding> {
    let is_too_large = |state: &State| holding.counts(state, state.surplus(side, cover));
    let is_late = |period: &Range<Millis>| evidence.time_to_act(period) >= evidence.case.patience;
    let mut periods = holding.trace.periods(holding.key, is_too_large).into_iter();
    let period = periods.find(|period| is_late(period) || period.end == holding.trace.end)?;
    let is_forbidden = evidence.exit_side() == Some(side);
    // If the bot may hold both sides, a newer order is an entry.
    let was_exit = holding.is_held(&holding.before(period.start), side)
        && has_older_order(evidence, holding.key, side, period.start);
    if !is_forbidden && !was_exit {
        return None;
    }
    let text = format!(
        "for {}, its {} orders have exceeded the position by {}, and would open a {} one",
        duration(period.end - period.start),
        cover.name(),
        evidence.quantity(holding.key, holding.before(period.end).surplus(side, cover)),
        if side == Side::Sell { "short" } else { "long" }
    );
    if !is_forbidden && evidence.limit(cover).is_none() {
        return Some(Outcome::NotTried.because(text));
    }
    if !is_late(&period) {
        return Some(Outcome::Pending.because(text));
    }
    if evidence.allows_both_sides() {
        let held = if side == Side::Sell { "long" } else { "short" };
        let text = format!("{text}; its account allows that, unless --expect {held} forbids it");
        return Some(Outcome::Unclear.because(text));
    }
    Some(Outcome::Failed.because(text))
}

fn has_older_order(evidence: &Evidence<'_>, key: &PositionKey, side: Side, time: Millis) -> bool {
    let case = &evidence.case;
    let last = case.now.min(time + case.patience) - 1;
    let mut plain = case.orders.values().filter(|order| order.is_open_at(last));
    let mut conditional =
        case.conditional_orders.values().filter(|order| order.is_waiting_at(last));
    plain.any(|order| {
        order.accepted < time && order.side() == side && PositionKey::of(order) == *key
    }) || conditional
        .any(|order| order.accepted < time && side_of(order.is_buy) == side && order.key == *key)
}
