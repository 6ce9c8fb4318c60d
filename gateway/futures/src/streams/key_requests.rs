//! The requests that create, extend and close a listen key, and the access of fault rules to the keys.

use std::sync::Arc;

use gateway_binance::endpoint::Call;
use gateway_binance::{generate_listen_key, session_key};
use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::GatewayCore;
use protocol::ApiKey;
use protocol::command::key_permission;

use super::api::FuturesStreams;
use super::listen_keys::{KEY_LENGTH, ListenKeys, Owner};

/// The most open listen keys of a gateway.
const KEYS_MAX: usize = 16_384;

/// `POST listenKey`: returns the caller's listen key, which is new unless it has a valid one.
pub fn start_listen_key(
    core: &mut GatewayCore,
    api_key: Option<&str>,
    call: &Call<'_>,
) -> Result<String, ApiError> {
    let owner = owner(core, api_key, call)?;
    let keys = valid_keys(core);
    let text = match keys.of_owner(&owner) {
        Some(key) => Arc::clone(&key.text),
        None if keys.len() >= KEYS_MAX => return Err(ApiError::busy()),
        None => generate_listen_key(&core.views.host, KEY_LENGTH)?.into(),
    };
    extend(core, &text, &owner)
}

/// `PUT listenKey`: makes the caller's listen key valid for another 60 minutes.
pub fn keep_listen_key(
    core: &mut GatewayCore,
    api_key: Option<&str>,
    call: &Call<'_>,
) -> Result<String, ApiError> {
    let owner = owner(core, api_key, call)?;
    let text = own_key(core, &owner, call)?;
    extend(core, &text, &owner)
}

/// `DELETE listenKey`.
pub fn close_listen_key(
    core: &mut GatewayCore,
    api_key: Option<&str>,
    call: &Call<'_>,
) -> Result<String, ApiError> {
    let owner = owner(core, api_key, call)?;
    let text = own_key(core, &owner, call)?;
    expire_listen_key(core, &text);
    Ok("{}".to_owned())
}

/// Ends a listen key now. Its subscribers get `listenKeyExpired`.
pub fn expire_listen_key(core: &mut GatewayCore, listen_key: &str) {
    let time = core.now();
    core.apis.get_mut::<FuturesStreams>().keys.end(&|key| *key.text == *listen_key, time);
}

/// Returns the API key that created this listen key, if the listen key is valid.
pub fn owner_of_listen_key(core: &GatewayCore, listen_key: &str) -> Option<ApiKey> {
    core.apis.get::<FuturesStreams>().keys.get(listen_key)?.api_keys.first().copied()
}

/// Whether the name has the form of a listen key.
pub fn is_like_listen_key(name: &str) -> bool {
    name.len() == KEY_LENGTH && name.bytes().all(|it| it.is_ascii_alphanumeric())
}

/// Returns the keys, without those whose time has run out since the last sweep.
pub(super) fn valid_keys(core: &mut GatewayCore) -> &mut ListenKeys {
    let (now, time) = (core.link.now(), core.now());
    let keys = &mut core.apis.get_mut::<FuturesStreams>().keys;
    keys.end_expired(now, time);
    keys
}

fn owner(
    core: &mut GatewayCore,
    api_key: Option<&str>,
    call: &Call<'_>,
) -> Result<Owner, ApiError> {
    let api_key = api_key.and_then(|key| ApiKey::new(key).ok());
    let api_key = api_key.ok_or_else(|| ApiError::new(-2014, "API-key format invalid."))?;
    // Another gateway may have just confirmed that the API key was created or deleted.
    core.catch_up().map_err(|_| ApiError::shutting_down())?;
    // The key of a web UI's session has no secret name, so only that session may use it.
    let key = match call.caller.filter(|it| it.key == api_key) {
        Some(session) => Some(session_key(core, session)?),
        None => core.views.accounts.keys.get(&api_key),
    };
    let key = key.filter(|it| it.may(key_permission::USER_DATA)).ok_or_else(ApiError::key)?;
    Ok(Owner { account: key.account, api_key, is_operator: key.may(key_permission::UNLIMITED) })
}

/// Errors: the owner has no listen key, or the request names another one.
fn own_key(core: &mut GatewayCore, owner: &Owner, call: &Call<'_>) -> Result<Arc<str>, ApiError> {
    let named = call.params.get("listenKey").filter(|it| !it.is_empty());
    let key = valid_keys(core).of_owner(owner).map(|it| Arc::clone(&it.text));
    key.filter(|key| named.is_none_or(|named| *named == **key))
        .ok_or_else(|| ApiError::new(-1125, "This listenKey does not exist."))
}

fn extend(core: &mut GatewayCore, text: &Arc<str>, owner: &Owner) -> Result<String, ApiError> {
    if core.is_cut_off() {
        return Err(ApiError::cut_off());
    }
    let now = core.link.now();
    core.apis.get_mut::<FuturesStreams>().keys.keep(text, owner, now);
    Ok(Json::of(TimeUnit::Millisecond, |json| json.text_field("listenKey", text)))
}
