//! The client APIs of a gateway.

use std::sync::Arc;

use gateway_binance::request::SPOT;
use gateway_binance::{Api, SpotStreams};
use gateway_core::Gateway;
use gateway_fix::{Fix, SessionStore};
use gateway_futures::FUTURES;
use gateway_futures::streams::FuturesStreams;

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
            spot: Api::register(&gateway, &SPOT, SpotStreams::new(&gateway.options)),
            futures: Api::register(&gateway, &FUTURES, FuturesStreams::new(&gateway.options)),
            fix: Fix::register(&gateway, fix_sessions)?,
            gateway,
        })
    }
}
