//! The checks of a standard FIX Logon, and the start of its session.

use std::sync::Arc;

use binance_api::endpoint::Caller;
use fix::{Message, Version, tag};
use fix_sessions::{CompIds, Logon};
use gateway_core::error::ApiError;
use gateway_core::gateway::OrderGuard;
use gateway_core::state::OrderCore;
use protocol::ApiKey;
use protocol::command::key_permission;
use protocol::fix_session::CompId;
use tokio::time::Instant;

use super::connections::StandardFix;
use super::market_data::MarketDataSession;
use super::rejected_logon::reject_logon;
use super::shared::{Admitted, clocks};
use super::trading::TradingSession;
use crate::metrics::Counts;
use crate::session::{Client, Received, Session};
use crate::{Role, session_log};

/// The most messages of one connection in 10 s, if rate limits apply to its key.
const MESSAGES_MAX: u32 = 10_000;

/// Handles the first message of a connection. With `rejection`, the connection cannot be served. Returns `None` if
/// it has been rejected. The session ignores this message when it gets it again.
pub(crate) fn log_on(
    api: &StandardFix,
    core: &mut OrderGuard<'_>,
    client: &Client,
    counts: &Arc<Counts>,
    message: &Message<'_>,
    rejection: Option<ApiError>,
) -> Option<Box<dyn Session>> {
    let comp_id = |text: &str| CompId::new(text).unwrap_or_default();
    let sender = message.required(tag::SENDER_COMP_ID).ok().filter(|it| !comp_id(it).is_empty());
    // An engine ignores a rejection that comes from another party than it has addressed.
    let target = message.required(tag::TARGET_COMP_ID).ok().filter(|id| !comp_id(id).is_empty());
    let comp_ids = CompIds {
        exchange: comp_id(target.unwrap_or(&core.state.shared.options.fix.comp_id)),
        client: comp_id(sender.unwrap_or("UNKNOWN")),
    };
    let started = client.admit(core, rejection);
    let started = started
        .map_err(|it| text_of(&it))
        .and_then(|()| start(api, core, client, counts, comp_ids, message));
    let text = match started {
        Ok(session) => return Some(session),
        Err(text) => text,
    };
    session_log::logon_failed(client, comp_ids.client.as_str(), &text);
    let number =
        message.number(tag::MSG_SEQ_NUM).ok().flatten().and_then(|it| u32::try_from(it).ok());
    reject_logon(client, counts, comp_ids, number, &text, core.state.shared.system_time());
    None
}

fn start(
    api: &StandardFix,
    core: &mut OrderGuard<'_>,
    client: &Client,
    counts: &Arc<Counts>,
    comp_ids: CompIds,
    message: &Message<'_>,
) -> Result<Box<dyn Session>, String> {
    let own_id = &core.state.shared.options.fix.comp_id;
    if message.get(tag::TARGET_COMP_ID) != Some(own_id.as_bytes()) {
        return Err(format!("TargetCompID (56) must be {own_id}, or set fix.comp_id to yours."));
    }
    let listing_keys = core.state.verifiers.keys_of_fix_sender(comp_ids.client.as_str());
    let needs_secret = listing_keys.is_empty() || message.get(tag::PASSWORD).is_some();
    if needs_secret && !client.is_tls && !client.is_local {
        let text = if message.get(tag::PASSWORD).is_some() {
            "A Logon contains a secret, so from another machine it needs TLS (tls.mode)."
        } else {
            "No key lists this SenderCompID in fix_senders. A Logon with a Password from another machine needs TLS (tls.mode)."
        };
        return Err(text.into());
    }
    let received = Received::new(Instant::now(), &core.state);
    let logon = Logon::parse(message, clocks(core, received)).map_err(|it| it.text)?;
    let key = match (logon.username, logon.password) {
        (Some(username), Some(_)) => {
            ApiKey::new(username).map_err(|_| text_of(&ApiError::key()))?
        }
        _ => key_of_sender(core, client, &logon, &listing_keys)?,
    };
    let (caller, is_limited) =
        authenticate(core, client.role, key, logon.password).map_err(|error| text_of(&error))?;
    let admitted = Admitted {
        client: client.clone(),
        counts: Arc::clone(counts),
        caller,
        comp_ids,
        version: Version::of(message),
        messages_max: is_limited.then_some(MESSAGES_MAX),
    };
    Ok(match client.role {
        Role::MarketData => {
            core.state.shared.host.check_is_current().map_err(|error| text_of(&error))?;
            Box::new(MarketDataSession::log_on(api, admitted, &logon))
        }
        Role::OrderEntry | Role::DropCopy => {
            Box::new(TradingSession::log_on(api, core, admitted, &logon)?)
        }
    })
}

/// Returns the key that lets a Logon in without Username or Password. `listing_keys` list its SenderCompID.
fn key_of_sender(
    core: &OrderCore,
    client: &Client,
    logon: &Logon<'_>,
    listing_keys: &[ApiKey],
) -> Result<ApiKey, String> {
    // Some engines send a Username that means nothing here. One that is a key must be the right one.
    let named = logon.username.and_then(|username| ApiKey::new(username).ok());
    let named = named.filter(|name| core.state.accounts.keys.contains_key(name));
    let mut keys = listing_keys.iter().filter(|key| named.is_none_or(|name| name == **key));
    let Some(key) = keys.next() else {
        return Err("Send an HMAC API key in Username (553), and its secret in Password (554). Or list this \
                    SenderCompID in a key's fix_senders."
            .into());
    };
    if keys.next().is_some() {
        return Err(
            "-2015 Several keys list this SenderCompID in fix_senders. Keep it in one of them."
                .into(),
        );
    }
    if !core.state.verifiers.fix_senders(key).is_some_and(|senders| senders.admits(client.address))
    {
        return Err(format!(
            "-2015 This SenderCompID may not connect from {}. Add that to its key's fix_addresses.",
            client.address.to_canonical()
        ));
    }
    Ok(*key)
}

/// Returns the key's owner, and whether rate limits apply to the key. Only a listed sender may lack the password.
fn authenticate(
    core: &OrderCore,
    role: Role,
    name: ApiKey,
    password: Option<&[u8]>,
) -> Result<(Caller, bool), ApiError> {
    let verifier = core.state.verifiers.get(&name);
    let is_authentic = verifier
        .is_some_and(|verifier| password.is_none_or(|password| verifier.has_secret(password)));
    let key = core.state.accounts.keys.get(&name).filter(|key| is_authentic && role.admits(key));
    let key = key.ok_or_else(|| {
        let hint = "Send an HMAC key in Username (553), and its secret in Password (554).";
        ApiError::new(-2015, format!("{} {hint}", ApiError::key().message))
    })?;
    let is_limited = core.state.shared.options.rate_limits && !key.may(key_permission::UNLIMITED);
    Ok((Caller { account: key.account, key: name, since: key.added }, is_limited))
}

fn text_of(error: &ApiError) -> String {
    format!("{} {}", error.code, error.message)
}
