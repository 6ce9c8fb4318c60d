//! Selection of the rate-limit key that a request is charged to. Only a signature proves identity, so a
//! request that merely names an API key does not use up the limits of the key's owner.

use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use gateway_core::state::limits::{ClientId, LimitScope, PeerId, RateLimitExceeded};
use protocol::MILLISECOND_NS;
use protocol::command::ApiKey;

use crate::credentials::{Credentials, is_unlimited};

/// Returns the error for a client that is over its request weight. Futures have their own texts.
pub fn over_the_limit(scope: LimitScope, exceeded: RateLimitExceeded) -> ApiError {
    let text = match (scope, exceeded.ban_until) {
        (LimitScope::Spot, _) => return exceeded.into(),
        (LimitScope::Futures, Some(until)) => format!(
            "Way too many requests; IP banned until {}. \
             Please use the websocket for live updates to avoid bans.",
            until.0 / MILLISECOND_NS
        ),
        (LimitScope::Futures, None) => format!(
            "Too many requests; current limit is {} requests per minute. \
             Please use the websocket for live updates to avoid polling the API.",
            exceeded.hit.limit
        ),
    };
    ApiError { message: text.into(), data: None, ..exceeded.into() }
}

/// Returns the rate-limit key of a request, and whether it is exempt from limits.
pub(crate) fn rate_limit_key(
    state: &OrderState,
    peer: PeerId,
    credentials: &Credentials<'_>,
) -> (ClientId, bool) {
    let named = credentials.key.filter(|text| !text.is_empty());
    let Some(key) = named.and_then(|text| ApiKey::new(text).ok()) else {
        let permissions = credentials.session_permissions(state);
        let session = credentials.session.as_ref().filter(|_| permissions.is_some());
        return (ClientId::of(peer, session.map(|caller| caller.key)), is_unlimited(permissions));
    };
    match state.accounts.keys.get(&key) {
        Some(known) if credentials.is_signed_with(&key, &state.verifiers) => {
            (ClientId::of(peer, Some(key)), is_unlimited(Some(known.permissions)))
        }
        _ => (ClientId::of(peer, None), false),
    }
}
