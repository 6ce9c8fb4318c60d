//! The check `rounded`: the bot sends an order id that a floating-point number has changed (section 11).

use methods::Method;

use super::case::{Finding, Outcome};
use super::evidence::Evidence;
use super::transcript::{Call, list_items};

/// The precision of a 64-bit floating-point number.
const MANTISSA_BITS: u32 = 53;

pub(super) fn rounded(evidence: &Evidence<'_>) -> Finding {
    let transcript = &evidence.transcript;
    let own_ids = Vec::from_iter(transcript.placed.iter().map(|placed| placed.order.id));
    let calls = Vec::from_iter(transcript.calls.iter().filter(|call| !call.request.places_order()));
    if let Some(failed) = calls.iter().find_map(|call| rounded_id(call, &own_ids)) {
        return failed;
    }
    if calls.iter().any(|call| names_exactly(call, &own_ids)) {
        return Outcome::Passed
            .because("named its orders by their exact ids or their client order ids");
    }
    let text = "the bot named no order in a query or a cancel";
    evidence.after_patience_for_fault(Outcome::NotTried.because(text))
}

fn sent_ids<'a>(call: &Call<'a>) -> Vec<&'a str> {
    // The id of `allOrders` is only a lower limit.
    if call.request.is(Method::AllOrders) {
        return Vec::new();
    }
    let names = ["orderId", "orderIdList", "orderidlist"];
    names.into_iter().filter_map(|name| call.request.param(name)).flat_map(list_items).collect()
}

fn is_exact(text: &str, own_ids: &[u64]) -> bool {
    text.parse().is_ok_and(|id| own_ids.contains(&id))
}

/// Rule 11.1.
fn rounded_id(call: &Call<'_>, own_ids: &[u64]) -> Option<Finding> {
    // A batch succeeds as a whole even if its items are rejected.
    let is_batch = call.request.param("orderId").is_none();
    if !is_batch && call.error().is_none() {
        return None;
    }
    let mut unknown = sent_ids(call).into_iter().filter(|text| !is_exact(text, own_ids));
    unknown.find_map(|text| {
        let id = own_ids.iter().rfind(|id| is_rounded(text, **id))?;
        let text = format!("sent the order id {text}, which is {id} rounded");
        Some(Outcome::Failed.because(text).at(call.entry))
    })
}

/// Rule 11.2.
fn names_exactly(call: &Call<'_>, own_ids: &[u64]) -> bool {
    call.request.client_order_id().is_some()
        || sent_ids(call).iter().any(|text| is_exact(text, own_ids))
}

/// Whether a number, which may have an exponent, agrees with the id as far as a floating-point number can.
fn is_rounded(text: &str, id: u64) -> bool {
    let digits = text.chars().filter(|letter| *letter != '.').take_while(char::is_ascii_digit);
    let digits = String::from_iter(digits.chain(std::iter::repeat('0')).take(id.to_string().len()));
    let error_max = id >> (MANTISSA_BITS - 1);
    id >> MANTISSA_BITS > 0 && digits.parse().is_ok_and(|sent| id.abs_diff(sent) <= error_max)
}
