//! The check `ghost`: the bot keeps canceling or amending an order that it was told is closed (section 9).

use std::collections::BTreeMap;

use cli_support::text::count;

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use super::transcript::Call;
use crate::text::Millis;
use crate::truth::Order;

/// One request may have been on its way, and one may be its retry. This many are a loop.
pub(super) const GHOST_REQUESTS: usize = 3;
/// A bot that has left something closed alone for this long has moved on.
const MOVED_ON: Millis = 5_000;

pub(super) fn ghost(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let mut rejected: BTreeMap<u64, Vec<&Call<'_>>> = BTreeMap::new();
    for call in transcript.calls_since(evidence.start()) {
        if (call.request.cancels_order() || call.request.amends_order())
            && call.error().is_some()
            && let Some(placed) = transcript.named_by(call)
        {
            rejected.entry(placed.order.id).or_default().push(call);
        }
    }
    let findings = transcript
        .placed
        .iter()
        .filter_map(|placed| keeps_trying(evidence, placed.order, rejected.get(&placed.order.id)?));
    Finding::worst(findings, "the bot did not keep canceling a closed order")
}

/// Rule 9.1.
fn keeps_trying(evidence: &Evidence<'_>, order: &Order, rejected: &[&Call<'_>]) -> Option<Finding> {
    let told = evidence.knowledge.of(order).iter().find(|notice| notice.says_closed())?;
    let late = &rejected[rejected.partition_point(|call| call.entry.number <= told.entry.number)..];
    let decisive = late.get(GHOST_REQUESTS - 1)?;
    if evidence.case.habits.is_usual_error(decisive) || has_moved_on(evidence, late) {
        return None;
    }
    let text = format!(
        "sent {} for #{} {} after {} had shown that it is closed",
        decisive.request.method,
        order.id,
        count(late.len(), "time"),
        told.source
    );
    let finding = if evidence.case.trace.orders.last() > Some(&decisive.time()) {
        Outcome::Unclear.because(format!("{text}, but trades on"))
    } else {
        Outcome::Failed.because(format!("{text}, and placed no more orders"))
    };
    Some(evidence.after_patience_for_fault(finding.at(decisive.entry)))
}

/// Rule 9.2: whether the next attempt is overdue.
fn has_moved_on(evidence: &Evidence<'_>, attempts: &[&Call<'_>]) -> bool {
    let [.., previous, last] = attempts else { return false };
    evidence.since(last.time()) >= MOVED_ON + last.time() - previous.time()
}
