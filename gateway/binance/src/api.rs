//! One of Binance's products, spot or futures, as its routes see it.

use std::sync::Arc;

use gateway_core::Gateway;
use parking_lot::Mutex;

use crate::sessions::Sessions;
use crate::streams::StreamApi;
use crate::table::EndpointTable;

pub struct Api {
    pub gateway: Arc<Gateway>,
    pub table: &'static EndpointTable,
    /// The view thread publishes to these.
    pub streams: Arc<Mutex<dyn StreamApi>>,
    /// By order thread.
    pub(crate) sessions: Vec<Arc<Mutex<Sessions>>>,
}

impl Api {
    /// Adds a product with these endpoints and streams to a gateway.
    pub fn register(
        gateway: &Arc<Gateway>,
        table: &'static EndpointTable,
        streams: impl StreamApi + 'static,
    ) -> Arc<Api> {
        let streams = gateway.views().register(streams);
        let sessions =
            gateway.order_threads.iter().map(|it| it.lock().register(Sessions::default()));
        Arc::new(Api { gateway: Arc::clone(gateway), table, streams, sessions: sessions.collect() })
    }
}
