//! Market data over FIX, in Binance's dialect and in standard FIX 4.4: instrument lists, snapshots and updates.
//!
//! [`MarketData`] is plain data that the view thread updates. It follows the event log in log time, reads no clock and
//! never blocks. A session passes its requests to [`Service::handle`], and numbers the messages with its [`Sender`].

mod binary;
mod book;
mod entries;
mod instruments;
mod registry;
mod rejection;
mod request;
pub(crate) mod session;
mod subscription;
#[cfg(test)]
mod tests;
mod text;

use std::sync::Arc;

use fix::{Message, Reject};
use gateway_core::Gateway;
use gateway_core::gateway::OrderGuard;
use gateway_core::state::ViewCore;
use parking_lot::Mutex;

pub use registry::{MarketData, SUBSCRIPTIONS_MAX};
pub use session::{Dialect, Sender, Session};

/// The sessions' access to the subscriptions of a gateway.
#[derive(Clone)]
pub(crate) struct Service {
    gateway: Arc<Gateway>,
    subscriptions: Arc<Mutex<MarketData>>,
}

impl Service {
    pub(crate) fn register(gateway: &Arc<Gateway>) -> Service {
        let mut views = gateway.views();
        let subscriptions = views.register(MarketData::default());
        views.market_data_publishers.add(subscriptions.clone());
        Service { gateway: Arc::clone(gateway), subscriptions }
    }

    /// Responds to a MarketDataRequest (V) or a SecurityListRequest (x).
    ///
    /// Errors: the message is malformed, and the caller must send the Reject (3).
    pub(crate) fn handle(
        &self,
        core: &mut OrderGuard<'_>,
        session: &Session,
        message: &Message<'_>,
    ) -> Result<(), Reject> {
        // A snapshot must show the orders that were acknowledged before. If the log fails, the gateway stops anyway.
        core.unlocked(|| match self.gateway.current_views() {
            Ok(mut core) => self.respond(&mut core, session, message),
            Err(_) => Ok(()),
        })
    }

    fn respond(
        &self,
        core: &mut ViewCore,
        session: &Session,
        message: &Message<'_>,
    ) -> Result<(), Reject> {
        let mut market_data = self.subscriptions.lock();
        if core.shared.options.plays_generated_markets {
            market_data.prices_wanted_at = core.now();
        }
        market_data.handle(session, message, &core.views.market)?;
        let late = std::mem::take(&mut market_data.late_snapshots);
        if !late.is_empty() {
            late.iter().for_each(|snapshot| core.price_readers.note(snapshot.instrument));
            let market_data = Arc::clone(&self.subscriptions);
            core.with_played_prices(Box::new(move |core| {
                let mut market_data = market_data.lock();
                for snapshot in late {
                    market_data.send_snapshot(snapshot, &core.views.market);
                }
            }));
        }
        Ok(())
    }

    /// Ends the subscriptions of a connection.
    pub(crate) fn disconnect(&self, core: &mut OrderGuard<'_>, connection: u64) {
        core.unlocked(|| self.subscriptions.lock().disconnect(connection));
    }

    /// Returns how many of its [`SUBSCRIPTIONS_MAX`] subscriptions a connection uses.
    pub(crate) fn subscription_count(&self, connection: u64) -> usize {
        self.subscriptions.lock().subscriptions_of(connection).count()
    }
}
