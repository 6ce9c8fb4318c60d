//! The client APIs of a gateway.

use std::sync::Arc;

use binance_api::Api;
use gateway_core::Gateway;
use gateway_fix::{Fix, SessionStore};

#[derive(Clone)]
pub struct Apis {
    pub gateway: Arc<Gateway>,
    pub spot: Arc<Api>,
    pub futures: Arc<Api>,
    pub fix: Arc<Fix>,
}

impl Apis {
    /// Adds all of them to a gateway. `fix_sessions` must be as of its views.
    ///
    /// Errors: there is no randomness.
    pub fn register(gateway: Arc<Gateway>, fix_sessions: SessionStore) -> Result<Apis, String> {
        Ok(Apis {
            spot: binance_spot::register(&gateway),
            futures: binance_futures::register(&gateway),
            fix: Fix::register(&gateway, fix_sessions)?,
            gateway,
        })
    }
}
