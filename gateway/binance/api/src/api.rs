//! One of Binance's products, spot or futures, as its routes see it.

use std::sync::Arc;

use gateway_core::Gateway;
use parking_lot::Mutex;

use crate::sessions::Sessions;
use crate::subscriptions::UserSubscriptions;
use crate::table::EndpointTable;
use crate::usual_order::UsualOrderHandler;
use binance_streams::StreamServer;

pub struct Api {
    pub gateway: Arc<Gateway>,
    pub table: &'static EndpointTable,
    pub streams: Arc<StreamServer>,
    /// By order thread.
    pub(crate) sessions: Vec<Arc<Mutex<Sessions>>>,
    /// By order thread; empty if user data goes only to listen keys.
    pub(crate) subscriptions: Vec<Arc<Mutex<dyn UserSubscriptions>>>,
    /// `None` if all requests take the general path.
    pub(crate) usual_orders: Option<UsualOrderHandler>,
}

impl Api {
    /// Adds a product with these endpoints and streams to their gateway. `subscriptions` has one entry for each
    /// order thread, or none.
    pub fn register(
        table: &'static EndpointTable,
        streams: Arc<StreamServer>,
        subscriptions: Vec<Arc<Mutex<dyn UserSubscriptions>>>,
        usual_orders: Option<UsualOrderHandler>,
    ) -> Arc<Api> {
        let gateway = Arc::clone(&streams.gateway);
        let threads = gateway.order_threads.iter();
        let sessions = threads.map(|thread| thread.lock().register(Sessions::default())).collect();
        Arc::new(Api { gateway, table, streams, sessions, subscriptions, usual_orders })
    }
}
