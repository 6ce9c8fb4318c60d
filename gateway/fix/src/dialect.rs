//! The state of both dialects, and the choice of a connection's dialect by the TargetCompID of its first message.

use std::sync::Arc;

use fix::{Message, Version, tag};
use fix_sessions::Store;
use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::gateway::OrderGuard;

use crate::binance::BinanceFix;
use crate::binance::BinanceSession;
use crate::market_data::Service;
use crate::metrics::{Counts, Metrics};
use crate::session::{Client, Session};
use crate::standard;
use crate::standard::StandardFix;

/// The FIX API of a gateway.
pub struct Fix {
    pub metrics: Metrics,
    pub(crate) gateway: Arc<Gateway>,
    pub(crate) binance: BinanceFix,
    standard: StandardFix,
}

impl Fix {
    /// Adds it to a gateway. `store` must be as of the views. It is needed without ports too, because other gateways
    /// may have sessions.
    ///
    /// Errors: there is no randomness for the server's id.
    pub fn register(gateway: &Arc<Gateway>, store: Store) -> Result<Arc<Fix>, String> {
        let market_data = Service::register(gateway);
        let binance = BinanceFix::register(gateway, market_data.clone())?;
        let standard = StandardFix::register(gateway, store, market_data);
        Ok(Arc::new(Fix {
            metrics: Metrics::default(),
            gateway: Arc::clone(gateway),
            binance,
            standard,
        }))
    }

    /// Returns the standard sessions, as of the views. The copy shares the bodies of their messages.
    pub fn copy_sessions(&self) -> Store {
        self.standard.connections.lock().store.clone()
    }
}

/// Whether a message is addressed to standard FIX.
pub(crate) fn is_for_standard_fix(core: &OrderGuard<'_>, message: &Message<'_>) -> bool {
    message.get(tag::TARGET_COMP_ID) == Some(core.state.shared.options.fix.comp_id.as_bytes())
}

/// Rejects a Logon that no session can read, in the way of standard FIX.
pub(crate) fn reject_logon(
    fix: &Fix,
    core: &mut OrderGuard<'_>,
    client: &Client,
    logon: &Message<'_>,
    text: &'static str,
) {
    let error = ApiError::new(-1000, text);
    standard::log_on(&fix.standard, core, client, &fix.metrics.standard, logon, Some(error));
}

/// Creates the session for a connection's first message; `None` if that was garbled. With `rejection`, the
/// connection cannot be served. Returns `None` if the connection has been rejected.
pub(crate) fn open(
    fix: &Fix,
    core: &mut OrderGuard<'_>,
    client: &Client,
    version: Version,
    first: Option<&Message<'_>>,
    rejection: Option<ApiError>,
) -> Option<(Box<dyn Session>, Arc<Counts>)> {
    let Metrics { binance, standard } = fix.metrics.clone();
    if version == Version::Fix44 && !first.is_some_and(|first| is_for_standard_fix(core, first)) {
        let session = BinanceSession::new(
            fix.binance.clone(),
            client.clone(),
            Arc::clone(&binance),
            rejection,
        );
        return Some((Box::new(session), binance));
    }
    let Some(first) = first else {
        let text = "BodyLength (9) or CheckSum (10) is wrong.";
        reject_logon(fix, core, client, &Message::default(), text);
        return None;
    };
    let session = standard::log_on(&fix.standard, core, client, &standard, first, rejection)?;
    Some((session, standard))
}
