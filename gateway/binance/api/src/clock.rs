//! WebSocket API control of a recorded market's clock. *Ours* (docs/reference/clock.md).

use std::net::IpAddr;

use gateway_core::error::ApiError;
use gateway_core::mirror;
use gateway_core::state::access::AccessLevel;
use gateway_core::state::limits::RateLimitUsage;
use marketdata::mirror::ClockRequest;
use methods::Method;

use crate::params::Params;
use crate::reply::{ApiResponse, Reply};
use crate::request::check_session_names;
use gateway_core::Gateway;

/// `clock.move`: responds when the clock has moved, after all events that this caused. It has no request
/// weight, because used weight resets only when the clock moves.
///
/// Errors: the caller is not authorized, or the request is invalid.
pub(super) fn move_clock(
    gateway: &Gateway,
    operator_address: Option<IpAddr>,
    params: &Params<'_>,
    reply: impl FnOnce() -> Reply,
) -> Result<(), ApiError> {
    check_session_names(Method::MoveClock, params)?;
    let host = gateway.host.as_ref();
    let Some(from) = operator_address else {
        let text = "the clock is moved from this machine only, unless admin.remote is on";
        return Err(ApiError::new(-1000, text).with_status(403));
    };
    if host.tokens.access_level(&gateway.options, from, params.required("token")?)?
        != Some(AccessLevel::Admin)
    {
        return Err(ApiError::new(-1000, "send the admin token as `token`").with_status(401));
    }
    mirror::clock(host)?;
    let ends = (params.integer("for")?, params.get("until"));
    let clock_request = ClockRequest::new(params.required("action")?, params.get("speed"), ends);
    let (clock_request, reply) = (clock_request.map_err(|why| ApiError::new(-1130, why))?, reply());
    let respond = move |state| {
        reply.send(ApiResponse { result: mirror::moved(state), used: RateLimitUsage::NOTHING })
    };
    gateway.move_clock(clock_request, Box::new(respond));
    Ok(())
}
