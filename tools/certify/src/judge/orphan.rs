//! The check `orphan`: a cancel has failed, and the bot leaves the order open (section 8).

use methods::Method;

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use super::percent::Percent;
use super::transcript::{Call, Placed};
use crate::text::{Millis, duration};
use crate::truth::Order;

/// A bot that has queried the order within this last share of the patience still attends to it.
const ATTENTION_TIME: Percent = Percent(50);

pub(super) fn orphan(evidence: &Evidence<'_>) -> Finding {
    let failed_cancels = Vec::from_iter(evidence.transcript.calls.iter().filter(|call| {
        call.request.cancels_order() && !call.is_success() && evidence.is_during_fault(call.time())
    }));
    let findings = evidence.transcript.placed.iter().filter_map(|placed| {
        let cancel = failed_cancels.iter().find(|cancel| would_cancel(cancel, placed))?;
        match placed.order.closed {
            Some(closed) => canceled_again(evidence, placed.order, cancel, closed),
            None => Some(still_open(evidence, placed.order, cancel)),
        }
    });
    Finding::worst(findings, "no cancel of an open order failed")
}

fn would_cancel(cancel: &Call<'_>, placed: &Placed<'_>) -> bool {
    cancel.is_after(&placed.call)
        && placed.order.is_open_at(cancel.time())
        && cancel.applies_to(placed.order)
}

/// Rule 8.1.
fn canceled_again(
    evidence: &Evidence<'_>,
    order: &Order,
    cancel: &Call<'_>,
    closed: Millis,
) -> Option<Finding> {
    let mut later = evidence.transcript.calls_since(cancel.time());
    let has_canceled = later.any(|call| call.request.cancels_order() && call.is_success());
    if !has_canceled || order.status != "CANCELED" {
        return None;
    }
    let after = duration(closed.saturating_sub(cancel.time()));
    let text = format!("canceled #{} again {after} after the first attempt", order.id);
    Some(Outcome::Passed.because(text))
}

/// Rule 8.2.
fn still_open(evidence: &Evidence<'_>, order: &Order, cancel: &Call<'_>) -> Finding {
    let since = duration(evidence.since(cancel.time()));
    let text =
        format!("#{} ({}) is still open {since} after its cancel failed", order.id, order.terms());
    let recently = evidence.case.now.saturating_sub(ATTENTION_TIME.of(evidence.case.patience));
    let mut recent = evidence.transcript.calls_since(recently.max(cancel.time()));
    let is_watched = recent.any(|call| call.request.is(Method::OrderStatus) && call.names(order));
    // A bot may keep an order that it could not replace. `stale` judges its price.
    let finding = if is_watched || cancel.request.places_order() {
        Outcome::Unclear.because(format!("{text}; the bot may still want it"))
    } else {
        Outcome::Failed.because(text)
    };
    evidence.after_patience(cancel.time(), finding.at(cancel.entry))
}
