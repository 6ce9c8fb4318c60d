//! The choice of a connection's dialect, by the TargetCompID of its first message.

use std::sync::Arc;

use fix::{Message, tag};
use gateway_core::error::ApiError;
use gateway_core::state::GatewayCore;

use crate::binance::BinanceSession;
use crate::metrics::{Counts, Metrics};
use crate::session::{Client, Session};
use crate::standard;

/// Creates the session for a connection's first message; `None` if that was garbled. With `rejection`, the
/// connection cannot be served. Returns `None` if the connection has been rejected.
pub(crate) fn open(
    core: &mut GatewayCore,
    client: &Client,
    first: Option<&Message<'_>>,
    rejection: Option<ApiError>,
) -> Option<(Box<dyn Session>, Arc<Counts>)> {
    let Metrics { binance, standard } = core.apis.get::<Metrics>().clone();
    let comp_id = core.options.fix.comp_id.as_bytes();
    let Some(first) = first.filter(|it| it.get(tag::TARGET_COMP_ID) == Some(comp_id)) else {
        let session = BinanceSession::new(client.clone(), Arc::clone(&binance), rejection);
        return Some((Box::new(session), binance));
    };
    let session = standard::log_on(core, client, &standard, first, rejection)?;
    Some((session, standard))
}
