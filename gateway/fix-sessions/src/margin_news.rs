//! A margin call as a News message, because FIX 4.2 has no message for it.

use marketdata::Market;
use protocol::number::decimal;
use protocol::rules::RULES_MARGIN_NEWS;
use protocol::{AccountId, Event};

use crate::message::Outgoing;

/// Returns the message that this event adds to each session of an account, if it is a margin call.
#[inline]
pub fn margin_news(
    event: &Event,
    market: &Market,
    rules_version: u32,
) -> Option<(AccountId, Outgoing)> {
    let Event::MarginCalled(call) = event else { return None };
    if rules_version < RULES_MARGIN_NEWS {
        return None;
    }
    let headline = if call.equity < call.required { "Margin call" } else { "Margin call met" };
    let currency = market.asset(call.asset).map_or("", |name| name.as_str());
    let equity = decimal(call.equity);
    let required = decimal(call.required);
    let text = format!(
        "The equity is {equity} {currency}, and the maintenance margin {required} {currency}."
    );
    Some((call.account, Outgoing::news(headline, &text)))
}
