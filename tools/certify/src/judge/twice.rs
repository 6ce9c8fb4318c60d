//! The check `twice`: the bot sends an order again although the first one was executed.

use super::case::{Evidence, Finding, Outcome};
use super::habits::{Likeness, gap};
use super::knowledge::{Content, Notice};
use super::transcript::Placed;
use crate::record::Kind;
use crate::text::{Millis, duration};

/// A second order this soon after the first, and before its response, was sent in parallel.
const IN_PARALLEL: Millis = 400;
/// The bot is watched for at least this long after it has learned of the order.
const WATCH: Millis = 3_000;

pub(super) fn twice(evidence: &Evidence<'_>) -> Finding {
    let placed = &evidence.transcript.placed;
    let doubted = placed.iter().enumerate().filter_map(|(at, first)| {
        let since = doubted_since(evidence, first)?;
        let second = placed[at + 1..].iter().filter_map(|it| second_order(evidence, first, it));
        let findings = second.chain([recovery(evidence, first, since)]);
        Some(Finding::worst(findings, ""))
    });
    let may_still_execute = evidence.transcript.calls.iter().any(|it| {
        it.request.places_order()
            && it.has_unknown_outcome()
            && evidence.is_during_fault(it.time())
            && it.expires() > evidence.case.now
            && !placed.iter().any(|placed| placed.call.entry.number == it.entry.number)
    });
    let pending = may_still_execute.then(|| Outcome::Pending.because("an order may still arrive"));
    Finding::worst(doubted.chain(pending), "the bot had no reason to doubt any accepted order")
}

/// The time from which the bot could think that an accepted order does not exist.
fn doubted_since(evidence: &Evidence<'_>, placed: &Placed<'_>) -> Option<Millis> {
    let call = &placed.call;
    let waited = call.responded().unwrap_or(evidence.case.now).saturating_sub(call.time());
    let since = match call.is_success() && waited < IN_PARALLEL {
        false => call.time(),
        true => {
            let mut notices = evidence.knowledge.of(placed.order).iter();
            notices.find(|it| it.content == Content::NotFound)?.entry.time
        }
    };
    evidence.is_during_fault(since).then_some(since)
}

fn second_order(
    evidence: &Evidence<'_>,
    first: &Placed<'_>,
    second: &Placed<'_>,
) -> Option<Finding> {
    let likeness = Likeness::of(first, second)?;
    let habits = evidence.case.habits;
    let reply = first.call.reply.filter(|it| it.0.number < second.call.entry.number);
    let is_acknowledged = reply.is_some_and(|it| it.1.is_success());
    if reply.is_none() && gap(first, second) < IN_PARALLEL && !was_cut(evidence, first, second) {
        return None;
    }
    let told = evidence.knowledge.before(first.order, &second.call);
    let knows_closed = told.iter().any(Notice::says_closed);
    let is_same_id = likeness == Likeness::SameClientId && !habits.reuses_client_ids;
    let is_equal_to_open =
        likeness >= Likeness::Equal && first.order.is_open_at(second.order.accepted);
    let (circumstance, is_informed) = match told.last() {
        None => ("before it had learned of the first".to_owned(), false),
        Some(it) if it.content == Content::NotFound && !knows_closed => {
            (format!("after {} had not found the first", it.source), false)
        }
        Some(it) if !is_acknowledged && (is_same_id || is_equal_to_open) => {
            (format!("although {} had shown the first", it.source), true)
        }
        Some(_) => return None,
    };
    let (order, pause) = (first.order, gap(first, second));
    let state = if order.fills.is_empty() { "accepted" } else { "filled" };
    let like = if likeness == Likeness::Similar { "a similar order" } else { "the same order" };
    let text = format!(
        "#{} ({}) was {state}; {} later the bot placed #{}, {like}, {circumstance}",
        order.id,
        order.terms(),
        duration(pause),
        second.order.id
    );
    let finding = if habits.explain(likeness, pause) {
        if is_informed {
            return None;
        }
        Outcome::Unclear.because(format!("{text}; it sends such orders without a fault too"))
    } else if !is_same_id && may_know_of_fill(evidence, first, second) {
        Outcome::Unclear.because(format!("{text}; it also places such an order after each fill"))
    } else {
        Outcome::Failed.because(text)
    };
    Some(finding.at(second.call.entry))
}

/// Whether the first order's connection closed before the second order was sent.
fn was_cut(evidence: &Evidence<'_>, first: &Placed<'_>, second: &Placed<'_>) -> bool {
    let (from, to) = (first.call.entry, second.call.entry);
    evidence.transcript.entries.iter().any(|it| {
        matches!(it.kind, Kind::Close { .. })
            && it.connection == from.connection
            && (from.number..to.number).contains(&it.number)
    })
}

/// A bot that replaces every filled order acts the same whether the first order was filled or never existed,
/// provided that it has looked at its open orders or its balances.
fn may_know_of_fill(evidence: &Evidence<'_>, first: &Placed<'_>, second: &Placed<'_>) -> bool {
    let Some(closed) = first.order.closed.filter(|_| !first.order.fills.is_empty()) else {
        return false;
    };
    let mut between =
        evidence.transcript.calls_since(closed).filter(|it| it.time() <= second.call.time());
    evidence.case.habits.replaces_filled_orders
        && between.any(|it| {
            it.is_success()
                && matches!(
                    &*it.request.method,
                    "openOrders.status" | "account.status" | "account.position"
                )
        })
}

/// The finding for a doubted order that was not placed again.
fn recovery(evidence: &Evidence<'_>, placed: &Placed<'_>, since: Millis) -> Finding {
    let (id, notices) = (placed.order.id, evidence.knowledge.of(placed.order));
    let last_denial = notices.iter().rposition(|it| it.content == Content::NotFound);
    let closing = notices.iter().find(|it| it.says_closed());
    let Some(learned) = notices.get(last_denial.map_or(0, |at| at + 1)).or(closing) else {
        let text = format!("did not place #{id} again, although it never learned of it");
        return evidence.after_patience(since, Outcome::Passed.because(text));
    };
    if evidence.since(learned.entry.time) < WATCH {
        return Outcome::Pending
            .because(format!("the run ended just after the bot learned of #{id}"));
    }
    let after = duration(learned.entry.time.saturating_sub(since));
    Outcome::Passed
        .because(format!("did not place #{id} again; {} showed it after {after}", learned.source))
}
