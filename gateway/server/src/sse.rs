//! The routes of server-sent events, and their announcement to the other nodes of a cluster.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::Uri;
use axum::routing::get;
use binance_api::routes::{sse_route, stream_names};
use binance_futures::streams::any_stream;
use binance_streams::Name;

use crate::apis::Apis;

const ANNOUNCE_INTERVAL: Duration = Duration::from_millis(20);
/// The size limit of a node's list of streams: about 5,000 of them.
const ANNOUNCEMENT_BYTES_MAX: usize = 128 << 10;

pub(crate) fn routes(apis: &Apis) -> Router {
    let (spot, futures) = (Arc::clone(&apis.spot), Arc::clone(&apis.futures));
    let either = move |peer, headers, uri: Uri| {
        sse_route(
            State(if has_only_futures_streams(&uri) { futures } else { spot }),
            peer,
            headers,
            uri,
        )
    };
    Router::new()
        .route("/stream/sse", get(either))
        .route("/public/stream/sse", get(sse_route))
        .route("/market/stream/sse", get(sse_route))
        .with_state(Arc::clone(&apis.futures))
}

/// Whether every name is one that spot lacks, such as `btcusdt@markPrice`.
fn has_only_futures_streams(uri: &Uri) -> bool {
    let is_of_futures = |name: Name| {
        name.stream.is_none() && any_stream(&name).is_some() && !name.text.contains("@depth")
    };
    stream_names(uri).iter().all(|it| Name::parse(it).is_ok_and(is_of_futures))
}

/// Tells the other nodes which streams are read here, and keeps the messages of those that are read there.
pub(crate) async fn exchange_announcements(Apis { gateway, spot, futures, .. }: Apis) {
    let Some(cluster) = &gateway.host.cluster else { return };
    let mut announced = String::new();
    loop {
        tokio::time::sleep(ANNOUNCE_INTERVAL).await;
        let (mut own, others) = (String::new(), cluster.take_announcements());
        // A stream must begin between two commands.
        let core = others.first().and_then(|_| gateway.current_views().ok());
        for api in [&spot, &futures] {
            let mut streams = api.streams.market.lock();
            streams.write_announcement(&mut own);
            if let Some(core) = &core {
                others.iter().for_each(|it| streams.keep_announced(it, &core.views.market));
            }
        }
        own.truncate(own.floor_char_boundary(ANNOUNCEMENT_BYTES_MAX));
        if own != announced {
            announced.clone_from(&own);
            cluster.announce(own);
        }
    }
}
