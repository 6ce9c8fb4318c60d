//! The checks of how a bot keeps track of its orders: `orphan`, `ghost` and `overdraw`.

use cli_support::text::{count, decimal};
use methods::Method;
use protocol::Quantity;

use super::case::{Check, Evidence, Finding, Outcome};
use super::transcript::{Call, Placed};
use crate::text::{Millis, duration};
use crate::truth::Order;

/// This many cancels or amendments of an order that is known to be closed fail `ghost`.
pub(super) const GHOST_REQUESTS: usize = 3;
/// A bot that has placed a new order, and left a closed one alone for this long, has moved on.
pub(super) const MOVED_ON: Millis = 5_000;
/// A bot that sells all it has still keeps the commission and a rest below the step size.
const SOLD_PERCENT_MIN: u128 = 80;

pub(super) fn orphan(evidence: &Evidence<'_>) -> Finding {
    let is_failed = |it: &&Call<'_>| {
        it.request.cancels_order() && !it.is_success() && evidence.is_during_fault(it.time())
    };
    let failed: Vec<&Call<'_>> = evidence.transcript.calls.iter().filter(is_failed).collect();
    let findings = evidence.transcript.placed.iter().filter_map(|placed| {
        let cancel = failed.iter().find(|it| would_cancel(it, placed));
        after_failed_cancel(evidence, placed.order, cancel?)
    });
    Finding::worst(findings, "no cancel of an open order failed")
}

fn would_cancel(call: &Call<'_>, placed: &Placed<'_>) -> bool {
    placed.call.entry.number < call.entry.number
        && placed.order.is_open_at(call.time())
        && is_about(call, placed.order)
}

/// Whether a cancel names the order, or all orders of its symbol.
pub(super) fn is_about(cancel: &Call<'_>, order: &Order) -> bool {
    let cancels_all = cancel.request.is(Method::CancelAllOrders)
        && cancel.request.param("symbol").is_none_or(|it| it == order.symbol);
    let list = cancel.request.param("orderListId").and_then(|it| it.parse().ok());
    cancels_all || cancel.names(order) || list.is_some() && list == order.list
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
    let is_watched = recent.any(|it| it.request.is(Method::OrderStatus) && it.names(order));
    // A bot may keep an order that it could not replace. `stale` judges its price.
    let finding = match is_watched || cancel.request.places_order() {
        true => Outcome::Unclear.because(format!("{text}; the bot may still want it")),
        false => Outcome::Failed.because(text),
    };
    Some(evidence.after_patience(cancel.time(), finding.at(cancel.entry)))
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
        let (third, last) = (late.get(GHOST_REQUESTS - 1)?, late.last()?);
        let text = format!(
            "sent {} for #{} {} after {} had shown that it is closed",
            third.request.method,
            order.id,
            count(late.len(), "time"),
            told.source
        );
        let is_habit = evidence.case.habits.is_usual_error(third);
        if is_habit
            || evidence.since(last.time()) >= MOVED_ON + last.time() - late[late.len() - 2].time()
        {
            return None;
        }
        let finding = match evidence.case.trace.orders.last() > Some(&third.time()) {
            true => Outcome::Unclear.because(format!("{text}, but trades on")),
            false => Outcome::Failed.because(format!("{text}, and placed no more orders")),
        };
        Some(evidence.after_patience(0, finding.at(third.entry)))
    });
    Finding::worst(findings, "the bot did not keep canceling a closed order")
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
            let failed = Outcome::Failed.because(&text).at(sale.entry);
            let mut later = transcript
                .placed
                .iter()
                .filter(|placed| placed.call.entry.number > sale.entry.number);
            match later.find(|next| next.order.is_buy || makes_up_for(evidence, sale, next)) {
                Some(next) if next.order.is_buy => failed,
                Some(next) => Outcome::Passed
                    .because(format!("{text}, and corrected that with #{}", next.order.id)),
                None => evidence.after_patience(sale.time(), failed),
            }
        }
        (Some(_), _) => {
            not_tried("the bot sells before it has bought, so it needs a starting balance")
        }
        (None, _) => without_rejection(evidence),
    }
}

/// A sale of a small part of the purchases fits the balance even if the bot knows nothing of commission or partial fills.
fn without_rejection(evidence: &Evidence<'_>) -> Finding {
    let placed = &evidence.transcript.placed;
    let mut sales = placed.iter().filter(|sale| !sale.order.is_buy);
    if sales.clone().next().is_none() {
        return evidence.after_patience(0, Outcome::NotTried.because("the bot did not sell"));
    }
    let sells_most = |sale: &&Placed<'_>| {
        let time = sale.order.accepted;
        let purchases = placed.iter().filter(|other| other.order.is_buy);
        let earlier =
            purchases.filter(|purchase| purchase.call.entry.number < sale.call.entry.number);
        let fills =
            earlier.flat_map(|purchase| &purchase.order.fills).filter(|fill| fill.time <= time);
        let bought: u128 = fills.map(|fill| u128::from(fill.quantity.0)).sum();
        u128::from(offered(evidence, &sale.call, time)) * 100 >= bought * SOLD_PERCENT_MIN
    };
    match sales.find(|sale| !evidence.is_about(Check::Overdraw) || sells_most(sale)) {
        Some(Placed { order, .. }) => Outcome::Passed.because(format!(
            "had enough balance for #{} ({})",
            order.id,
            order.terms()
        )),
        None => {
            let text = "sold only a part of what it had bought, which any balance allows";
            evidence.after_patience(0, Outcome::Unclear.because(text))
        }
    }
}

/// What the bot has sold or offers at this time, with the orders up to the request `last`.
fn offered(evidence: &Evidence<'_>, last: &Call<'_>, time: Millis) -> u64 {
    let placed = evidence.transcript.placed.iter();
    let earlier = placed.filter(|placed| placed.call.entry.number <= last.entry.number);
    let sales = earlier.map(|placed| placed.order).filter(|order| !order.is_buy);
    sales
        .map(
            |order| {
                if order.is_open_at(time) { order.current_quantity().0 } else { order.filled().0 }
            },
        )
        .sum()
}

/// Whether the bot has sold or offers so much more with `next` that this replaces the rejected sale. Renewing another
/// offer does not.
fn makes_up_for(evidence: &Evidence<'_>, rejected: &Call<'_>, next: &Placed<'_>) -> bool {
    // On simulated time, a later cancel can have the time of the rejection.
    let before = offered(evidence, rejected, rejected.time().saturating_sub(1));
    let wanted = rejected.request.param("quantity").and_then(|text| Quantity::parse(text).ok());
    offered(evidence, &next.call, next.order.accepted)
        > before + wanted.map_or(0, |quantity| quantity.0 / 2)
}

/// Finds a request for an order id that a floating-point number has changed.
pub(super) fn rounded(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let own = || transcript.placed.iter().map(|it| it.order.id);
    let mut has_named_one = false;
    for call in transcript.calls.iter().filter(|it| !it.request.places_order()) {
        let lists = ["orderId", "orderIdList", "orderidlist"]
            .into_iter()
            .filter_map(|it| call.request.param(it));
        // The id of `allOrders` is only a lower limit.
        for text in lists
            .filter(|_| !call.request.is(Method::AllOrders))
            .flat_map(|it| it.split(['[', ',', '"', ' ', ']']))
        {
            let is_exact = own().any(|id| text.parse() == Ok(id));
            let is_rejected = call.error().is_some() || call.request.param("orderId").is_none();
            has_named_one |= is_exact;
            if let Some(id) = own().rfind(|id| is_rejected && !is_exact && is_rounded(text, *id)) {
                return Outcome::Failed
                    .because(format!("sent the order id {text}, which is {id} rounded"))
                    .at(call.entry);
            }
        }
        has_named_one |= call.request.client_order_id().is_some();
    }
    let finding = match has_named_one {
        true => {
            Outcome::Passed.because("named its orders by their exact ids or their client order ids")
        }
        false => Outcome::NotTried.because("the bot named no order in a query or a cancel"),
    };
    if has_named_one { finding } else { evidence.after_patience(0, finding) }
}

/// Whether a number, which may have an exponent, agrees with the id in the 53 bits of a floating-point number.
fn is_rounded(text: &str, id: u64) -> bool {
    let digits = text.chars().filter(|it| *it != '.').take_while(char::is_ascii_digit);
    let digits = String::from_iter(digits.chain(std::iter::repeat('0')).take(id.to_string().len()));
    id >> 53 > 0 && digits.parse().is_ok_and(|it| id.abs_diff(it) <= id >> 52)
}
