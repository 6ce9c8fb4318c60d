//! One of Binance's products, spot or futures, as its routes see it.

use std::sync::Arc;

use gateway_core::Gateway;
use parking_lot::Mutex;

use crate::sessions::Sessions;
use crate::streams::StreamServer;
use crate::table::EndpointTable;

pub struct Api {
    pub gateway: Arc<Gateway>,
    pub table: &'static EndpointTable,
    pub streams: Arc<StreamServer>,
    /// By order thread.
    pub(crate) sessions: Vec<Arc<Mutex<Sessions>>>,
}

impl Api {
    /// Adds a product with these endpoints and streams to a gateway.
    pub fn register(table: &'static EndpointTable, streams: Arc<StreamServer>) -> Arc<Api> {
        let gateway = Arc::clone(&streams.gateway);
        let mut sessions = Vec::new();
        for thread in &gateway.order_threads {
            let mut core = thread.lock();
            let of_thread = core.register(Sessions::default());
            core.latency_publishers.add(of_thread.clone());
            sessions.push(of_thread);
        }
        Arc::new(Api { gateway, table, streams, sessions })
    }
}
