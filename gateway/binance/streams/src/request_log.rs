//! Adds subscriptions to the gateway's request log, with the reason if they can never get a message.

use gateway_core::request_log::Silence;
use gateway_core::state::ViewCore;

use super::connected::ConnectionGuard;
use super::name::Name;
use super::registry::Streams;
use super::source::Source;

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
            let silence = match source {
                Source::Awaited(symbol) => Some(Silence::NoSuchSymbol(symbol)),
                Source::Silent if dialect.is_futures && (dialect.stream_of)(name).is_some() => {
                    Some(Silence::OtherPath(path_of(name)))
                }
                Source::Silent => Some(Silence::NoSuchStream),
                Source::Of(..) | Source::Market(_) | Source::Venues(..) => None,
            };
            log.add_stream(&name.text, dialect.is_futures, silence);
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
            log.add_stream(LISTEN_KEY, dialect.is_futures, silence);
        }
    }
}

/// The path of futures that has this stream.
fn path_of(name: &Name) -> &'static str {
    let is_public = ["@depth", "bookTicker", "@trade"].iter().any(|word| name.text.contains(word));
    if is_public { "/public" } else { "/market" }
}
