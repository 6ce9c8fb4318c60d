//! The parameters that a dialect makes of an order message, for fault rules.

use binance_api::params::Params;
use fix::Message;
use fix_sessions::{Parameters, RequestKind};

use crate::binance;

/// Returns what the session would pass to the endpoint of this message. It is empty for a message that the session
/// rejects, and for one that has no endpoint.
pub(crate) fn order_params<'a>(message: &Message<'a>, is_standard: bool) -> Params<'a> {
    let params =
        if is_standard { of_standard_fix(message) } else { binance::order_params(message) };
    params.unwrap_or_default()
}

fn of_standard_fix<'a>(message: &Message<'a>) -> Option<Params<'a>> {
    let mut request = RequestKind::parse(message).ok()??;
    // Fault rules see a day order as Binance's clients do.
    request.replace_day_with_gtc();
    Some(to_params(match request {
        RequestKind::Modify(change) => change.as_cancel_replace(),
        kind => kind.parameters(),
    }))
}

pub(crate) fn to_params(parameters: Parameters<'_>) -> Params<'_> {
    let mut params = Params::with_capacity(parameters.len());
    params.is_of_standard_fix = true;
    for (name, value) in parameters {
        params.add(name, value);
    }
    params
}
