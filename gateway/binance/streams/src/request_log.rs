//! Adds subscriptions to the gateway's request log, with the reason if they can never get a message.

use gateway_core::error::ApiError;
use gateway_core::request_log::Silence;
use gateway_core::state::ViewCore;
use methods::Method;

use super::connected::ConnectionGuard;
use super::control::Rejection;
use super::dialect::Dialect;
use super::name::Name;
use super::registry::Streams;
use super::silence::{silence_of, silence_over_http};

/// A shorter name without `@` is the number that some clients give each connection.
const LISTEN_KEY_LENGTH_MIN: usize = 20;
const LISTEN_KEY: &str = "of a listen key";

/// Call it after the subscription. `has_user_data`: the connection's path takes listen keys.
pub(super) fn log_subscriptions(
    connected: &ConnectionGuard,
    core: &ViewCore,
    streams: &Streams,
    names: &[Name],
    has_user_data: bool,
) {
    let Some(log) = &core.shared.request_log else { return };
    let Some(connection) = streams.connections.get(&connected.id) else { return };
    let dialect = streams.publisher.dialect;
    for name in names {
        let Some((_, source)) = connection.names.get(&name.text) else { continue };
        let is_market_data = name.text.contains('@') || name.text.starts_with('!');
        if is_market_data {
            let silence = silence_of(name, source, dialect, &core.views);
            log.add_stream(&name.text, dialect.is_futures, silence.as_ref());
        } else if name.text.len() >= LISTEN_KEY_LENGTH_MIN {
            let owner = connected.server.users.lock().owner_of_listen_key(&name.text);
            let owner = owner.and_then(|key| core.views.accounts.keys.get(&key));
            let silence = match owner {
                None => Some(Silence::NoSuchListenKey),
                Some(_) if !has_user_data => Some(Silence::OtherPath("/private")),
                Some(key) => {
                    log.add_listener(key.account);
                    None
                }
            };
            log.add_stream(LISTEN_KEY, dialect.is_futures, silence.as_ref());
        }
    }
}

/// Adds a rejected control message. If it is a request of the WebSocket API, the response names that API's path.
pub(super) fn with_advice<'a>(
    mut rejection: Rejection<'a>,
    text: &str,
    connected: &ConnectionGuard,
) -> Rejection<'a> {
    let message = serde_json::from_str::<serde_json::Value>(text).unwrap_or_default();
    let mut advice =
        r#"send one like {"id":1,"method":"SUBSCRIBE","params":["!miniTicker@arr"]}"#.to_owned();
    if let Some(method) = message["method"].as_str().and_then(Method::of_label) {
        let is_futures = connected.server.market.lock().publisher.dialect.is_futures;
        let path = if is_futures { "/ws-fapi/v1" } else { "/ws-api/v3" };
        advice = format!("{} belongs to the WebSocket API: connect to {path}", method.label());
        rejection.message = format!("{}; {advice}", rejection.message).into();
    }
    if let Some(log) = &connected.server.gateway.shared.request_log {
        log.add_rejected_message(
            &ApiError::new(rejection.code.into(), rejection.message.clone()),
            &advice,
        );
    }
    rejection
}

/// Adds a request for Server-Sent Events. A rejected one is a single entry, under the name that caused it.
pub(super) fn log_http_request(
    core: &ViewCore,
    dialect: &Dialect,
    streams: &[String],
    rejection: Option<&ApiError>,
) {
    let Some(log) = &core.shared.request_log else { return };
    let is_futures = dialect.is_futures;
    let mut silences =
        streams.iter().map(|text| (text, silence_over_http(text, dialect, &core.views)));
    let Some(error) = rejection else {
        silences.for_each(|(text, silence)| log.add_stream(text, is_futures, silence.as_ref()));
        return;
    };
    // A stream without a book is accepted, so it is not the cause.
    match silences.find(|(_, silence)| !matches!(silence, None | Some(Silence::NoSuchBook { .. })))
    {
        Some((text, cause)) => log.add_rejected_stream(text, is_futures, cause.as_ref(), error),
        None => log.add_rejected_stream(&streams.join("/"), is_futures, None, error),
    }
}
