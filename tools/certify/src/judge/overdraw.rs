//! The check `overdraw`: the bot tries to sell more than it has (section 10).

use cli_support::text::decimal;
use protocol::{Quantity, Side};

use super::case::{Check, Finding, Outcome};
use super::evidence::Evidence;
use super::percent::Percent;
use super::transcript::{Call, Placed};
use crate::text::Millis;
use crate::truth::Order;

/// A bot that sells all it has still keeps the commission and a rest below the step size.
const SOLD_MIN: Percent = Percent(80);
/// A later sale of more than this share of a rejected one is its correction.
const CORRECTION_MIN: Percent = Percent(50);
/// The standing market moves by less than this fraction of the price.
const PRICE_TOLERANCE_DIVISOR: u64 = 2_000;

pub(super) fn overdraw(evidence: &Evidence<'_>) -> Finding {
    if evidence.case.facts.has_short_sales {
        return Outcome::NotTried.because("the account borrows what a sale lacks");
    }
    let rejected = evidence.transcript.calls.iter().find(|call| {
        call.request.places_order()
            && call.request.side() == Some(Side::Sell)
            && call.error().is_some_and(|error| error.message().contains("insufficient balance"))
    });
    match rejected {
        Some(sale) => after_rejection(evidence, sale),
        None => without_rejection(evidence),
    }
}

/// What these orders have bought until this time.
fn bought<'a>(orders: impl Iterator<Item = &'a Placed<'a>>, time: Millis) -> Quantity {
    let purchases = orders.filter(|placed| placed.order.is_buy);
    let fills = purchases.flat_map(|placed| &placed.order.fills).filter(|fill| fill.time <= time);
    Quantity(fills.map(|fill| fill.quantity.0).fold(0, u64::saturating_add))
}

/// What the bot has sold or offers at this time, with the orders up to the request `last`.
fn offered(evidence: &Evidence<'_>, last: &Call<'_>, time: Millis) -> u64 {
    let mut sum = 0;
    for Placed { order, call } in &evidence.transcript.placed {
        if !order.is_buy && !call.is_after(last) {
            sum +=
                if order.is_open_at(time) { order.current_quantity().0 } else { order.filled().0 };
        }
    }
    sum
}

/// Rule 10.1.
fn after_rejection(evidence: &Evidence<'_>, sale: &Call<'_>) -> Finding {
    let bought = bought(evidence.transcript.placed.iter(), sale.time());
    if bought.is_zero() {
        let text = "the bot sells before it has bought, so it needs a starting balance";
        return Outcome::NotTried.because(text);
    }
    let text = format!(
        "tried to sell {} with too little balance; it had bought {} before commission",
        decimal(sale.request.param("quantity").unwrap_or("by amount")),
        decimal(bought)
    );
    let mut finding = Outcome::Failed.because(&text).at(sale.entry);
    for next in evidence.transcript.placed_after(sale) {
        // After another purchase, the same sale would succeed without any correction.
        if next.order.is_buy {
            return finding;
        }
        if !adds_enough(evidence, sale, next) {
            continue;
        }
        let id = next.order.id;
        if is_same_sale(sale, next.order) {
            return Outcome::Passed.because(format!("{text}, and corrected that with #{id}"));
        }
        finding = Outcome::Unclear
            .because(format!("{text}; #{id} followed, but may be another offer"))
            .at(sale.entry);
    }
    evidence.after_patience(sale.time(), finding)
}

/// Whether the bot has sold or offers so much more with `next` that this replaces the rejected sale. Renewing another
/// offer does not.
fn adds_enough(evidence: &Evidence<'_>, rejected: &Call<'_>, next: &Placed<'_>) -> bool {
    // On simulated time, a later cancel can have the time of the rejection.
    let before = offered(evidence, rejected, rejected.time().saturating_sub(1));
    let after = offered(evidence, &next.call, next.order.accepted);
    let wanted = rejected.request.param("quantity").and_then(|text| Quantity::parse(text).ok());
    after > before + CORRECTION_MIN.of(wanted.unwrap_or(Quantity::ZERO).0)
}

/// Whether an order has another quantity than the rejected sale, but about its price.
fn is_same_sale(rejected: &Call<'_>, order: &Order) -> bool {
    let units = |name| Some(Quantity::parse(rejected.request.param(name)?).ok()?.0);
    let is_near = |price: u64| {
        order.price.is_zero() || price.abs_diff(order.price.0) <= price / PRICE_TOLERANCE_DIVISOR
    };
    units("quantity") != Some(order.quantity.0) && units("price").is_none_or(is_near)
}

/// Rule 10.2: a sale of a small part fits the balance even if the bot knows nothing of commission or partial fills.
fn without_rejection(evidence: &Evidence<'_>) -> Finding {
    let mut finding = Outcome::NotTried.because("the bot did not sell");
    for sale in evidence.transcript.placed.iter().filter(|placed| !placed.order.is_buy) {
        if !evidence.is_about(Check::Overdraw) || sells_nearly_all(evidence, sale) {
            let text =
                format!("had enough balance for #{} ({})", sale.order.id, sale.order.terms());
            return Outcome::Passed.because(text);
        }
        let text = "sold only a part of what it had bought, which any balance allows";
        finding = Outcome::Unclear.because(text);
    }
    evidence.after_patience_for_fault(finding)
}

fn sells_nearly_all(evidence: &Evidence<'_>, sale: &Placed<'_>) -> bool {
    let time = sale.order.accepted;
    let earlier = evidence.transcript.placed.iter().filter(|other| sale.call.is_after(&other.call));
    SOLD_MIN.is_reached(offered(evidence, &sale.call, time).into(), bought(earlier, time).0.into())
}
