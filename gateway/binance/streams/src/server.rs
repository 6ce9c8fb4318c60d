//! The streams of one product, as its connections reach them.

use std::sync::Arc;

use gateway_core::Gateway;
use parking_lot::Mutex;

use super::dialect::Dialect;
use super::registry::Streams;
use super::route::UserStreams;

/// The view thread publishes to both kinds of streams. Whoever locks several takes the views first, then `market`,
/// then `users`.
pub struct StreamServer {
    pub gateway: Arc<Gateway>,
    pub market: Arc<Mutex<Streams>>,
    pub users: Arc<Mutex<dyn UserStreams>>,
}

impl StreamServer {
    /// Adds a product's streams to a gateway. Of one event, market data is published before user data.
    pub fn register(
        gateway: &Arc<Gateway>,
        dialect: &'static Dialect,
        users: impl UserStreams + 'static,
    ) -> Arc<StreamServer> {
        let mut views = gateway.views();
        let market = views.register(Streams::with_dialect(&gateway.options, dialect));
        views.market_data_publishers.add(market.clone());
        views.feed_publishers.add(market.clone());
        views.latency_publishers.add(market.clone());
        let users = views.register(users);
        Arc::new(StreamServer { gateway: Arc::clone(gateway), market, users })
    }
}
