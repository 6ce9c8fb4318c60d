//! Selection of the rate-limit key that a request is charged to. Only a signature proves identity, so a
//! request that merely names an API key does not use up the limits of the key's owner.

use gateway_core::error::ApiError;
use gateway_core::state::OrderState;
use gateway_core::state::limits::{ClientId, LimitScope, PeerId, RateLimitExceeded};
use protocol::MILLISECOND_NS;
use protocol::command::{ApiKey, key_permission};

use crate::credentials::{Credentials, session_key};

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
    let named = named.and_then(|text| ApiKey::new(text).ok());
    let known = named.and_then(|key| state.accounts.keys.get(&key));
    let owner = match (named, known) {
        (Some(key), Some(known)) if credentials.is_signed_with(&key, &state.verifiers) => {
            Some((key, known))
        }
        (Some(key), _) => return (ClientId::unproven(peer, Some(key)), false),
        (None, _) => {
            let session = credentials.session;
            session.and_then(|caller| Some((caller.key, session_key(state, caller).ok()?)))
        }
    };
    let is_unlimited = owner.is_some_and(|(_, key)| key.may(key_permission::UNLIMITED));
    (ClientId::of(peer, owner.map(|(key, _)| key)), is_unlimited)
}
