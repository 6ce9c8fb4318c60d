//! The routes `/public`, `/market` and `/private`.

use std::sync::Arc;

use axum::Router;
use axum::extract::{ConnectInfo, State};
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use gateway_binance::routes::open_streams;
use gateway_binance::streams::{Name, Request, Route, Start, Subscriber, UserData};
use gateway_core::Gateway;
use gateway_core::state::GatewayCore;
use gateway_core::wire::listener::Peer;
use gateway_core::wire::outbox::Close;
use gateway_core::wire::websocket::UpgradeRequest;

use super::address::{Address, Category};
use super::api::FuturesStreams;
use super::key_requests::{is_like_listen_key, valid_keys};
use super::listen_keys::Listener;

pub fn routes() -> Router<Arc<Gateway>> {
    let mut router = Router::new();
    for category in ["public", "market", "private"] {
        // Some clients append a connection number to `/stream`. It is ignored.
        for form in ["ws", "ws/", "ws/{*names}", "stream", "stream/{*number}"] {
            router = router.route(&format!("/{category}/{form}"), any(streams_route));
        }
    }
    router
}

async fn streams_route(
    State(gateway): State<Arc<Gateway>>,
    ConnectInfo(peer): ConnectInfo<Peer>,
    upgrade: UpgradeRequest,
    uri: Uri,
) -> Response {
    let Some(Address { category, is_combined, names, events }) = Address::parse(&uri) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let route = Route {
        streams: |apis| &mut apis.get_mut::<FuturesStreams>().streams,
        stream_of: category.stream_of(),
        user_data: (category == Category::Private)
            .then(|| Box::new(PrivateStreams { events }) as _),
        // Binance allows 10 for futures, and 5 for spot.
        messages_per_second: gateway.options.stream_messages_per_second.saturating_mul(2),
    };
    open_streams(gateway, peer, upgrade, Start { is_combined, names, ..Start::default() }, route)
}

/// The user data of one connection to `/private`.
struct PrivateStreams {
    /// As in [`Address::events`].
    events: Vec<(String, Vec<String>)>,
}

impl PrivateStreams {
    fn subscribe(
        &self,
        core: &mut GatewayCore,
        to: &Subscriber,
        names: &[Name],
        is_combined: bool,
    ) {
        if core.is_cut_off() {
            return to.outbox.close(Close::CutOff);
        }
        let time = core.now();
        let keys = valid_keys(core);
        for name in names.iter().map(|it| &*it.text).filter(|it| is_like_listen_key(it)) {
            let wanted = self.events.iter().filter(|it| it.0 == name).flat_map(|it| &it.1);
            let events = wanted.cloned().collect();
            let listener = Listener { subscriber: to.clone(), is_combined, events };
            // Without the notice, a client with a key from before a restart would miss its fills.
            keys.subscribe(name, listener).iter().for_each(|it| it.send_expired(name, time));
        }
    }
}

impl UserData for PrivateStreams {
    fn follow(
        &self,
        core: &mut GatewayCore,
        to: &Subscriber,
        request: &Request,
        is_combined: bool,
    ) {
        let keys = &mut core.apis.get_mut::<FuturesStreams>().keys;
        match request {
            Request::Subscribe(names) => self.subscribe(core, to, names, is_combined),
            Request::Unsubscribe(names) => {
                names.iter().for_each(|name| keys.unsubscribe(&name.text, to.connection));
            }
            Request::SetCombined(_) => keys.set_combined(to.connection, is_combined),
            Request::List | Request::GetCombined => {}
        }
    }

    fn disconnect(&self, core: &mut GatewayCore, subscriber: &Subscriber) {
        core.apis.get_mut::<FuturesStreams>().keys.disconnect(subscriber.connection);
    }
}
