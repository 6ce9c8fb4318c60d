//! Listen keys, Binance's way to subscribe to user data until 2026-02-20. Off by default; a setting enables
//! them for old clients.

use std::sync::Arc;

use axum::http::Method;
use gateway_core::error::ApiError;
use gateway_core::json::{Json, TimeUnit};
use gateway_core::state::{GatewayCore, Host};
use gateway_core::wire::outbox::Close;
use protocol::Stamp;
use protocol::command::{ApiKey, key_permission};
use protocol::ids::MINUTE_NS;

use super::Binance;
use super::streams::{Name, Request, Subscriber, UserData};
use super::users::{Filter, Listener, Wrapper};

/// A key expires this long after it was created or last kept alive.
const LIFETIME_NS: u64 = 60 * MINUTE_NS;
/// The maximum number of open keys.
const KEYS_MAX: usize = 4_096;
const KEY_LENGTH: usize = 60;

fn unknown() -> ApiError {
    ApiError::new(-1125, "This listenKey does not exist.")
}

/// `POST`, `PUT` and `DELETE userDataStream`: an API key is enough, nothing is signed.
pub(crate) fn listen_key(
    core: &mut GatewayCore,
    verb: &Method,
    key: Option<&str>,
    listen_key: Option<&str>,
) -> Result<String, ApiError> {
    let key = key.and_then(|key| ApiKey::new(key).ok());
    let key = key.ok_or_else(|| ApiError::new(-2014, "API-key format invalid."))?;
    let known = core.views.accounts.keys.get(&key).ok_or_else(ApiError::key)?;
    if !known.may(key_permission::USER_DATA) {
        return Err(ApiError::key());
    }
    if core.is_cut_off() && *verb != Method::DELETE {
        return Err(ApiError::cut_off());
    }
    let (account, now) = (known.account, core.link.now());
    let ends = Stamp(now.0.saturating_add(LIFETIME_NS));
    core.apis.get_mut::<Binance>().users.end_listen_keys(now);
    let keys = &mut core.apis.get_mut::<Binance>().users.listen_keys;
    if *verb == Method::POST {
        // A repeated request returns the same key and extends it by an hour.
        let own = keys.iter_mut().find(|(_, it)| it.0 == account && it.1 == key);
        if let Some((listen_key, entry)) = own {
            entry.2 = ends;
            return Ok(shown(listen_key));
        }
        if keys.len() >= KEYS_MAX {
            return Err(ApiError::busy());
        }
        let listen_key = generate_listen_key(core.views.host.as_ref(), KEY_LENGTH)?;
        let text = shown(&listen_key);
        core.apis.get_mut::<Binance>().users.listen_keys.insert(listen_key, (account, key, ends));
        return Ok(text);
    }
    let listen_key = listen_key.ok_or_else(|| ApiError::mandatory("listenKey"))?;
    let entry = keys.get_mut(listen_key).filter(|it| it.0 == account).ok_or_else(unknown)?;
    if *verb == Method::PUT {
        entry.2 = ends;
    } else {
        keys.remove(listen_key);
        core.apis.get_mut::<Binance>().users.listen_key_ended(listen_key, now);
    }
    Ok("{}".to_owned())
}

/// Returns the API key that opened this listen key.
pub fn owner_of_listen_key(core: &GatewayCore, listen_key: &str) -> Option<ApiKey> {
    core.apis.get::<Binance>().users.listen_keys.get(listen_key).map(|it| it.1)
}

fn shown(listen_key: &str) -> String {
    Json::of(TimeUnit::Millisecond, |json| json.text_field("listenKey", listen_key))
}

/// On a stream connection, a name that is a listen key subscribes to an account's events.
pub(crate) struct ListenKeyStreams;

impl UserData for ListenKeyStreams {
    fn follow(
        &self,
        core: &mut GatewayCore,
        to: &Subscriber,
        request: &Request,
        is_combined: bool,
    ) {
        let users = &mut core.apis.get_mut::<Binance>().users;
        match request {
            Request::Subscribe(names) => join(core, to, names, is_combined),
            Request::Unsubscribe(names) => {
                names.iter().for_each(|name| users.leave_stream(to.connection, &name.text));
            }
            Request::SetCombined(_) => users.set_combined(to.connection, is_combined),
            Request::List | Request::GetCombined => {}
        }
    }

    fn disconnect(&self, core: &mut GatewayCore, subscriber: &Subscriber) {
        core.apis.get_mut::<Binance>().users.disconnected(subscriber.connection);
    }
}

/// Subscribes to the accounts whose listen keys are among the names.
fn join(core: &mut GatewayCore, subscriber: &Subscriber, names: &[Name], is_combined: bool) {
    let now = core.link.now();
    for name in names {
        let Some((account, key, ends)) =
            core.apis.get::<Binance>().users.listen_keys.get(&*name.text).copied()
        else {
            continue;
        };
        let listener = Listener {
            outbox: Arc::clone(&subscriber.outbox),
            connection: subscriber.connection,
            wrap: Wrapper::Stream { name: Arc::clone(&name.text), is_combined },
            unit: subscriber.unit,
            key,
            is_sbe: false,
            is_of_logon: false,
            filter: Filter::default(),
        };
        if core.is_cut_off() {
            subscriber.outbox.close(Close::CutOff);
        } else if ends > now {
            // It may be subscribed to this account already.
            let _ = core.apis.get_mut::<Binance>().users.subscribe(account, listener);
        }
    }
}

/// Generates a listen key of letters and digits.
pub fn generate_listen_key(host: &Host, length: usize) -> Result<String, ApiError> {
    let mut bytes = vec![0u8; length];
    host.secrets.random(&mut bytes).map_err(|_| ApiError::new(-1000, "no randomness"))?;
    const ALPHABET: &[u8; 64] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyzXZ";
    Ok(bytes.iter().map(|byte| char::from(ALPHABET[usize::from(byte & 63)])).collect())
}
