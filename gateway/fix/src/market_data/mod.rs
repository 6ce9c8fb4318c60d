//! Market data over FIX, in Binance's dialect and in standard FIX 4.4: instrument lists, snapshots and updates.
//!
//! [`MarketData`] is plain data behind the core's lock. It follows the event log in log time, reads no clock and
//! never blocks. A session passes its requests to [`handle`], and numbers the messages with its [`Sender`].

mod binary;
mod book;
mod entries;
mod instruments;
mod registry;
mod rejection;
mod request;
mod session;
mod subscription;
#[cfg(test)]
mod tests;
mod text;

use fix::{Message, Reject};
use gateway_core::state::GatewayCore;

pub use registry::{MarketData, SUBSCRIPTIONS_MAX};
pub use session::{Dialect, Sender, Session};

/// Responds to a MarketDataRequest (V) or a SecurityListRequest (x).
///
/// Errors: the message is malformed, and the caller must send the Reject (3).
pub fn handle(
    core: &mut GatewayCore,
    session: &Session,
    message: &Message<'_>,
) -> Result<(), Reject> {
    // A snapshot must show the orders that were acknowledged before. If the log fails, the gateway stops anyway.
    let _ = core.catch_up();
    core.apis.get_mut::<MarketData>().handle(session, message, &core.views.market)
}

/// Ends the subscriptions of a connection.
pub fn disconnect(core: &mut GatewayCore, connection: u64) {
    core.apis.get_mut::<MarketData>().disconnect(connection);
}

/// Returns how many of its [`SUBSCRIPTIONS_MAX`] subscriptions a connection uses.
pub fn subscription_count(core: &GatewayCore, connection: u64) -> usize {
    core.apis.get::<MarketData>().subscriptions_of(connection).count()
}
