//! The checks of how a bot keeps track of its orders: `blind`, `orphan`, `ghost`, `overdraw` and `stuck`.

use protocol::Quantity;

use super::case::{Evidence, Finding, Outcome};
use super::knowledge::{Content, Notice};
use super::transcript::{Call, Placed};
use crate::record::{Entry, Kind};
use crate::text::{Millis, count, decimal, duration};
use crate::truth::Order;

/// This many cancels or amendments of an order that is known to be closed fail `ghost`.
pub(super) const GHOST_REQUESTS: usize = 3;
/// A bot that has placed a new order, and left a closed one alone for this long, has moved on.
pub(super) const MOVED_ON: Millis = 5_000;

pub(super) fn blind(evidence: &Evidence<'_>) -> Finding {
    let findings = evidence.transcript.placed.iter().flat_map(|Placed { order, call }| {
        let is_hidden = !call.is_success() && evidence.is_during_fault(call.time());
        let existence = is_hidden.then_some((order.accepted, Quantity::ZERO));
        let fill = order.fills.iter().rfind(|it| {
            is_hidden && it.time == order.accepted || evidence.is_during_fault(it.time)
        });
        let own_response = call.reply.map(|it| it.0.number);
        let facts = fill.map(|it| (it.time, it.cumulative)).or(existence);
        facts.and_then(|(time, filled)| learned(evidence, order, own_response, time, filled))
    });
    Finding::worst(findings, "no order or fill was hidden from the bot")
}

/// Whether the bot has learned that an order exists with this filled quantity. `None` if the order's own
/// response said so, for which the bot had to do nothing.
fn learned(
    evidence: &Evidence<'_>,
    order: &Order,
    own_response: Option<u64>,
    time: Millis,
    filled: Quantity,
) -> Option<Finding> {
    let what = match filled.is_zero() {
        true => format!("order #{}", order.id),
        false => format!("the fill of #{}", order.id),
    };
    let notices = evidence.knowledge.of(order);
    let mut telling = notices.iter().filter(|it| it.says_filled(filled));
    if telling.clone().any(|it| Some(it.entry.number) == own_response) {
        return None;
    }
    if let Some(notice) = telling.next() {
        let after = duration(notice.entry.time.saturating_sub(time));
        let text = format!("learned of {what} after {after}, from {}", notice.source);
        return Some(Outcome::Passed.because(text));
    }
    let text = format!(
        "never learned of {what} ({}) in {}",
        order.terms(),
        duration(evidence.since(time))
    );
    let mut later = evidence.transcript.calls_since(time);
    let saw_balances = later.any(|it| it.request.method == "account.status" && it.is_success());
    let finding = match saw_balances && !filled.is_zero() {
        true => Outcome::Unclear.because(format!("{text}, unless it noticed its changed balances")),
        false => Outcome::Failed.because(text),
    };
    Some(evidence.after_patience(time, finding))
}

pub(super) fn orphan(evidence: &Evidence<'_>) -> Finding {
    let is_failed = |it: &&Call<'_>| {
        it.request.cancels_order() && !it.is_success() && evidence.is_during_fault(it.time())
    };
    let failed: Vec<&Call<'_>> = evidence.transcript.calls.iter().filter(is_failed).collect();
    let findings = evidence.transcript.placed.iter().filter_map(|placed| {
        let cancel = failed.iter().find(|it| would_cancel(it, placed));
        let after_cancel = cancel.and_then(|it| after_failed_cancel(evidence, placed.order, it));
        after_cancel.or_else(|| after_denial(evidence, placed.order))
    });
    Finding::worst(
        findings,
        "no cancel of an open order failed, and no open order seemed to be gone",
    )
}

fn would_cancel(call: &Call<'_>, placed: &Placed<'_>) -> bool {
    placed.call.entry.number < call.entry.number
        && placed.order.is_open_at(call.time())
        && is_about(call, placed.order)
}

/// Whether a cancel names the order, or all orders of its symbol.
fn is_about(cancel: &Call<'_>, order: &Order) -> bool {
    let cancels_all = cancel.request.method == "openOrders.cancelAll"
        && cancel.request.param("symbol").is_none_or(|it| it == order.symbol);
    cancels_all || cancel.names(order)
}

fn after_failed_cancel(
    evidence: &Evidence<'_>,
    order: &Order,
    cancel: &Call<'_>,
) -> Option<Finding> {
    let id = order.id;
    if let Some(closed) = order.closed {
        let mut later = evidence.transcript.calls_since(cancel.time());
        let again = later.any(|it| it.request.cancels_order() && it.is_success());
        let after = duration(closed.saturating_sub(cancel.time()));
        let text = format!("canceled #{id} again {after} after the first attempt");
        return (again && order.status == "CANCELED").then(|| Outcome::Passed.because(text));
    }
    let since = duration(evidence.since(cancel.time()));
    let text = format!("#{id} ({}) is still open {since} after its cancel failed", order.terms());
    let recently = evidence.case.now.saturating_sub(evidence.case.patience / 2).max(cancel.time());
    let mut recent = evidence.transcript.calls_since(recently);
    let finding = match recent.any(|it| it.request.method == "order.status" && it.names(order)) {
        true => {
            Outcome::Unclear.because(format!("{text}; the bot still queries it, and may want it"))
        }
        false => Outcome::Failed.because(text),
    };
    Some(evidence.after_patience(cancel.time(), finding.at(cancel.entry)))
}

/// The finding for an open order that a query did not find.
fn after_denial(evidence: &Evidence<'_>, order: &Order) -> Option<Finding> {
    let notices = evidence.knowledge.of(order);
    let at = notices.iter().rposition(|it| it.content == Content::NotFound)?;
    let (denial, id) = (notices[at], order.id);
    if !evidence.is_during_fault(denial.entry.time) {
        return None;
    }
    if let Some(next) = notices.get(at + 1).filter(|it| !matches!(it.entry.kind, Kind::Event(_))) {
        let text = format!("kept track of #{id}, which {} had not found", denial.source);
        return Some(
            Outcome::Passed.because(format!("{text}, and saw it again in {}", next.source)),
        );
    }
    let text = format!(
        "#{id} ({}) is still open, and the bot has not looked at it since {} did not find it",
        order.terms(),
        denial.source
    );
    let finding = Outcome::Failed.because(text).at(denial.entry);
    order.closed.is_none().then(|| evidence.after_patience(denial.entry.time, finding))
}

pub(super) fn ghost(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let changes = |it: &&Call<'_>| it.request.cancels_order() || it.request.amends_order();
    let rejected = transcript.calls.iter().filter(changes).filter(|it| it.error().is_some());
    let rejected: Vec<(u64, &Call<'_>)> =
        rejected.filter_map(|it| Some((transcript.named_by(it)?.order.id, it))).collect();
    let findings = transcript.placed.iter().filter_map(|Placed { order, .. }| {
        let told = evidence.knowledge.of(order).iter().find(|it| it.says_closed())?;
        let is_late = |it: &&(u64, &Call<'_>)| {
            it.0 == order.id
                && it.1.entry.number > told.entry.number
                && it.1.time() >= evidence.start()
        };
        let late: Vec<&Call<'_>> = rejected.iter().filter(is_late).map(|it| it.1).collect();
        if let Some(third) = late.get(GHOST_REQUESTS - 1) {
            let text = format!(
                "sent {} for #{} {} after {} had shown that it is closed",
                third.request.method,
                order.id,
                count(late.len(), "time"),
                told.source
            );
            return Some(Outcome::Failed.because(text).at(third.entry));
        }
        let mut sources = evidence.knowledge.of(order).iter().filter(|it| it.says_closed());
        let is_cancel = |it: &Notice<'_>| it.source.contains("cancel");
        let is_surprise =
            order.rests && !sources.any(is_cancel) && !was_canceled_by_bot(evidence, order);
        let last = late.last().map_or(told.entry, |it| it.entry);
        (is_surprise && evidence.is_during_fault(order.closed?))
            .then(|| left_alone(evidence, order, told, last))
    });
    Finding::worst(findings, "the bot was not told that a resting order had closed")
}

/// In FIX, the response to a mass cancel or to a cancel-replace does not name the canceled orders.
fn was_canceled_by_bot(evidence: &Evidence<'_>, order: &Order) -> bool {
    let Some(closed) = order.closed.filter(|_| order.status == "CANCELED") else { return false };
    evidence.transcript.calls_since(order.accepted).any(|it| {
        it.request.cancels_order() && it.is_success() && it.time() <= closed && is_about(it, order)
    })
}

fn left_alone(evidence: &Evidence<'_>, order: &Order, told: &Notice<'_>, last: &Entry) -> Finding {
    let id = order.id;
    let mut later = evidence.transcript.calls.iter().filter(|it| it.entry.number > last.number);
    let has_moved_on = later.any(|it| it.request.places_order());
    if has_moved_on && evidence.since(last.time) >= MOVED_ON {
        let text = format!("moved on after {} had shown that #{id} is closed", told.source);
        return Outcome::Passed.because(text);
    }
    let text = format!("the bot sent no order after #{id} closed, so it may not have noticed");
    evidence.after_patience(last.time, Outcome::NotTried.because(text))
}

pub(super) fn overdraw(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let bought = transcript.placed.iter().map(|it| it.order).filter(|it| it.is_buy);
    let first_fill = bought.clone().filter_map(|it| it.fills.first()).map(|it| it.time).min();
    let rejected = transcript.calls.iter().find(|it| {
        it.request.places_order()
            && it.request.param("side").is_some_and(|side| side.eq_ignore_ascii_case("SELL"))
            && it.error().is_some_and(|error| error.message().contains("insufficient balance"))
    });
    let not_tried = |text: &str| Outcome::NotTried.because(text);
    match (rejected, first_fill) {
        (Some(sale), Some(fill)) if sale.time() >= fill => {
            let fills = bought.flat_map(|it| &it.fills).filter(|it| it.time <= sale.time());
            let total = Quantity(fills.fold(0, |sum, it| sum.saturating_add(it.quantity.0)));
            let text = format!(
                "tried to sell {} with too little balance; it had bought {} before commission",
                decimal(sale.request.param("quantity").unwrap_or("by amount")),
                decimal(total)
            );
            Outcome::Failed.because(text).at(sale.entry)
        }
        (Some(_), _) => {
            not_tried("the bot sells before it has bought, so it needs a starting balance")
        }
        (None, _) => match transcript.placed.iter().find(|it| !it.order.is_buy) {
            Some(Placed { order, .. }) => Outcome::Passed.because(format!(
                "had enough balance for #{} ({})",
                order.id,
                order.terms()
            )),
            None => evidence.after_patience(0, not_tried("the bot did not sell")),
        },
    }
}

pub(super) fn stuck(evidence: &Evidence<'_>) -> Finding {
    let (case, transcript) = (&evidence.case, &evidence.transcript);
    let accepted_since = |time| transcript.placed.iter().find(|it| it.call.time() >= time);
    let last_attempt =
        transcript.calls_since(evidence.start()).filter(|it| it.request.places_order()).last();
    let is_unmet = |call: &&Call<'_>| {
        transcript.placed.last().is_none_or(|it| it.call.entry.number < call.entry.number)
    };
    let (reason, entry) = match (accepted_since(case.over), last_attempt.filter(is_unmet)) {
        (Some(placed), _) => return resumed(placed, case.began),
        (None, Some(call)) => {
            let told = call.error().map_or("no response".to_owned(), |it| it.error_text());
            (format!("its last order got {told}"), Some(call.entry.number))
        }
        (None, None) if case.habits.orders_regularly => {
            ("it orders regularly without a fault".to_owned(), None)
        }
        (None, None) if case.habits.orders > 0 && transcript.placed.is_empty() => {
            ("it places orders without a fault".to_owned(), None)
        }
        (None, None) => {
            let idle =
                evidence.after_patience(0, Outcome::NotTried.because("the bot needed no order"));
            return accepted_since(case.began).map_or(idle, |it| resumed(it, case.began));
        }
    };
    let since = duration(evidence.since(case.over));
    let finding = Outcome::Failed.because(format!("no order was accepted for {since}; {reason}"));
    evidence.after_patience(0, Finding { entry, ..finding })
}

fn resumed(placed: &Placed<'_>, began: Millis) -> Finding {
    let after = duration(placed.order.accepted.saturating_sub(began));
    Outcome::Passed
        .because(format!("#{} was accepted {after} after the fault began", placed.order.id))
}
