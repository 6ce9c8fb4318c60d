//! The check `leftover`: an exit outlives its position, and can open another (section 21).

use protocol::{Quantity, Side};

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use super::habits::keeps_inventory;
use super::trace::{State, Units};
use crate::positions::PositionKey;
use crate::text::{Millis, duration};
use crate::truth::side_of;

/// A plain or conditional order that is open now, and is not reduce-only.
struct OpenOrder {
    key: PositionKey,
    side: Side,
    quantity: Quantity,
    is_stop: bool,
    accepted: Millis,
    terms: String,
}

pub(super) fn leftover(evidence: &Evidence<'_>) -> Finding {
    let case = &evidence.case;
    // `calm` is judged without habits.
    if case.habits.keeps_inventory || case.is_calm && keeps_inventory(case.orders) {
        return Outcome::NotTried
            .because("the orders of a grid or a market maker belong to no single position");
    }
    let plain =
        case.orders.values().filter(|order| order.closed.is_none() && !order.is_reduce_only());
    let plain = plain.map(|order| OpenOrder {
        key: PositionKey::of(order),
        side: order.side(),
        quantity: order.quantity,
        is_stop: order.is_stop,
        accepted: order.accepted,
        terms: order.terms(),
    });
    let conditional = case
        .conditional_orders
        .values()
        .filter(|order| order.ended.is_none() && !order.is_reduce_only);
    let conditional = conditional.map(|order| OpenOrder {
        key: order.key.clone(),
        side: side_of(order.is_buy),
        quantity: order.quantity,
        is_stop: order.kind.contains("STOP"),
        accepted: order.accepted,
        terms: order.terms(),
    });
    let findings = plain.chain(conditional).filter_map(|order| outlives_position(evidence, &order));
    Finding::worst(findings, "no exit that can open a position has outlived its own")
}

/// Rule 21.1: the time at which the position was closed, if the order was its exit. A larger order is meant to reverse it.
fn position_end(evidence: &Evidence<'_>, order: &OpenOrder) -> Option<Millis> {
    let exceeds = |found, usual| evidence.comparison.exceeds(&order.key, found, usual);
    let holds = |state: &State| exceeds(state.held(order.side), 0);
    let (first, later) =
        evidence.case.trace.during(&order.key, order.accepted..Millis::MAX).split_first()?;
    if !holds(first) || exceeds(Units::from(order.quantity.0), first.held(order.side)) {
        return None;
    }
    // A new entry may follow in the same millisecond, so the position need never be seen flat.
    let entered = first.of(order.side.opposite()).filled;
    Some(later.iter().find(|state| !exceeds(entered - state.of(order.side).filled, 0))?.time)
}

/// Rule 21.2.
fn outlives_position(evidence: &Evidence<'_>, order: &OpenOrder) -> Option<Finding> {
    let closed = position_end(evidence, order)?;
    let last = evidence.case.trace.before(&order.key, Millis::MAX);
    let exits = last.of(order.side);
    let of_its_kind = if order.is_stop { exits.stops } else { exits.others };
    // The bot may have kept it for its next position.
    if !evidence.comparison.exceeds(&order.key, of_its_kind, last.held(order.side).max(0)) {
        return None;
    }
    let text = format!(
        "its exit ({}) is still open {} after the position was closed, and would open a {} one",
        order.terms,
        duration(evidence.since(closed)),
        if order.side == Side::Sell { "short" } else { "long" }
    );
    Some(evidence.after_patience(closed, Outcome::Failed.because(text)))
}
