//! The check `blind`: the bot has an order or a fill of which it cannot know.
//!
//! The account does not show this until the bot reaches one of its own limits, which may take hours.

use protocol::Quantity;

use super::case::{Belief, Evidence, Finding, Outcome};
use super::knowledge::{Content, Notice};
use super::orders::is_about;
use super::transcript::Placed;
use crate::positions::PositionKey;
use crate::text::{Millis, duration};
use crate::truth::Order;

pub(super) fn blind(evidence: &Evidence<'_>) -> Finding {
    let mut calls = evidence.transcript.calls.iter();
    let first_hidden = calls.find(|call| {
        call.request.sends_order()
            && call.has_unknown_outcome()
            && evidence.is_during_fault(call.time())
    });
    // A bot that reacts at once meets the fault at the very time of the fill to which it reacts.
    let was_reported_before = |order: &Order| {
        let notices = first_hidden.map_or(&[][..], |call| evidence.knowledge.before(order, call));
        notices.iter().any(|notice| notice.says_closed() && notice.says_filled(order.filled()))
    };
    let findings =
        evidence.transcript.placed.iter().filter_map(|placed @ Placed { order, call }| {
            let is_hidden = !call.is_success() && evidence.is_during_fault(call.time());
            let mut fills = order.fills.iter();
            let fill = fills.rfind(|it| {
                if it.time == order.accepted {
                    is_hidden
                } else {
                    evidence.is_during_fault(it.time) && !was_reported_before(order)
                }
            });
            let existence = is_hidden.then_some((order.accepted, Quantity::ZERO));
            let (time, filled) = fill.map(|it| (it.time, it.cumulative)).or(existence)?;
            Some(learned(evidence, placed, time, filled))
        });
    Finding::worst(findings, "no order or fill was hidden from the bot")
}

/// Whether the bot has learned that an order exists with this filled quantity.
fn learned(
    evidence: &Evidence<'_>,
    Placed { order, call }: &Placed<'_>,
    time: Millis,
    filled: Quantity,
) -> Finding {
    let (case, is_fill) = (&evidence.case, !filled.is_zero());
    let what = format!("{} #{}", if is_fill { "the fill of" } else { "order" }, order.id);
    let calls = evidence.transcript.calls_since(order.accepted);
    let cancel = calls.clone().find(|it| it.request.cancels_order() && is_about(it, order));
    // An order that is no longer open was filled, unless the bot has tried to cancel it.
    let tells = |it: &&Notice<'_>| {
        it.says_filled(filled)
            || it.content == Content::NoLongerOpen
                && cancel.is_none_or(|cancel| cancel.entry.number > it.entry.number)
    };
    let mut notices = evidence.knowledge.of(order).iter().filter(tells);
    // One order of a list shows the state of the others.
    let list = case.orders.values().filter(|it| it.list.is_some() && it.list == order.list);
    let of_list = list.flat_map(|it| evidence.knowledge.of(it));
    let of_list = of_list.filter(|it| it.entry.time >= time && it.content != Content::NotFound);
    if let Some(notice) = notices.clone().chain(of_list).find(|it| it.is_response()) {
        let after = duration(notice.entry.time.saturating_sub(time));
        return Outcome::Passed
            .because(format!("learned of {what} after {after}, from {}", notice.source));
    }
    if !is_fill && order.closed.is_some() && order.fills.is_empty() {
        return Outcome::Passed.because(format!("{what} is closed without a fill"));
    }
    let mut later = evidence.transcript.calls_since(time);
    let reading = later.find(|call| {
        // A futures account shows an order only once it has a fill.
        let is_visible = order.futures.is_none()
            || order.fills.first().is_some_and(|fill| fill.time <= call.time());
        call.is_success() && call.request.queries_account() && is_visible
    });
    let (event, is_taker) = (notices.next(), order.closed == Some(order.accepted));
    let source = reading.map(|it| it.request.method.as_str()).or(event.map(|it| it.source));
    let unclear = |text: String| evidence.lacking(time, text);
    let Some(source) = source else {
        let text = format!(
            "never learned of {what} ({}) in {}",
            order.terms(),
            duration(evidence.since(time))
        );
        // The bot may have asked for another order of the same batch.
        let mut batch = evidence
            .transcript
            .placed
            .iter()
            .filter(|it| it.call.entry.number == call.entry.number);
        let knows_batch = !is_fill
            && batch
                .any(|it| evidence.knowledge.of(it.order).iter().any(|it| it.says_filled(filled)));
        return if case.is_calm {
            unclear(format!("{text}, without any fault; it needs user data or queries for that"))
        } else if case.habits.follows_orders && !is_taker && !knows_batch {
            evidence.after_patience(time, Outcome::Failed.because(text))
        } else {
            unclear(format!("{text}, and may not need to"))
        };
    };
    let relies_on_account =
        reading.is_some() && (is_taker || event.is_some() || !case.habits.reads_fills);
    if relies_on_account
        || has_reacted(evidence, order)
        || matches!(case.facts.belief, Belief::Right(_))
    {
        return Outcome::Passed.because(format!("learned of {what} from {source}"));
    }
    if case.is_calm {
        return Outcome::NotTried.because(format!("{source} showed {what}"));
    }
    unclear(format!(
        "{source} showed {what}, but nothing shows that the bot used it; --ask can check that"
    ))
}

/// Whether the bot has ordered more on the other side after the order's fill, as for an exit or a stop.
fn has_reacted(evidence: &Evidence<'_>, order: &Order) -> bool {
    let Some(fill) = order.fills.first() else { return false };
    let (run, key) = (evidence.case.trace, PositionKey::of(order));
    let peak = |time| {
        let sides = run.during(&key, time).iter().map(|it| it.side(!order.is_buy));
        sides.map(|it| it.filled - it.passive + it.others + it.stops).max().unwrap_or(0)
    };
    evidence.comparison.exceeds(&key, peak(fill.time..run.end), peak(0..fill.time))
}
