//! The parameters that a dialect makes of an order message, for fault rules.

use binance_api::params::Params;
use fix::Message;
use fix_sessions::{Request, RequestKind};

use crate::binance;

/// Returns what the session would pass to the endpoint of this message. It is empty for a message that the session
/// rejects, and for one that has no endpoint.
pub(crate) fn order_params<'a>(message: &Message<'a>, is_standard: bool) -> Params<'a> {
    let params =
        if is_standard { of_standard_fix(message) } else { binance::order_params(message) };
    params.unwrap_or_default()
}

fn of_standard_fix<'a>(message: &Message<'a>) -> Option<Params<'a>> {
    // The number only goes into responses.
    let request = Request::parse(message, 0).ok()??;
    let parameters = match request.kind {
        RequestKind::New(parameters)
        | RequestKind::Cancel(parameters)
        | RequestKind::MassCancel(parameters, _) => parameters,
        RequestKind::Modify(parameters, modification) => modification.as_cancel_replace(parameters),
        RequestKind::Status(_) | RequestKind::Rejected(_) => return None,
    };
    let mut params = Params::with_capacity(parameters.len());
    for (name, value) in parameters {
        params.add(name, value);
    }
    Some(params)
}
