//! The state that the Binance FIX sessions of a gateway share.

use std::sync::Arc;

use gateway_core::Gateway;
use parking_lot::Mutex;

use super::logons::Logons;
use super::sessions::Sessions;
use crate::market_data::Service;

#[derive(Clone)]
pub(crate) struct BinanceFix {
    /// The id of this gateway in Logon responses.
    pub(super) uuid: String,
    pub(super) logons: Arc<Mutex<Logons>>,
    /// By order thread.
    pub(super) sessions: Arc<[Arc<Mutex<Sessions>>]>,
    pub(super) market_data: Service,
}

impl BinanceFix {
    /// Errors: there is no randomness for the id.
    pub(crate) fn register(gateway: &Gateway, market_data: Service) -> Result<BinanceFix, String> {
        let mut bytes = [0u8; 16];
        gateway.host.secrets.random(&mut bytes)?;
        // Version 4, variant 1.
        (bytes[6], bytes[8]) = (bytes[6] & 0x0f | 0x40, bytes[8] & 0x3f | 0x80);
        let mut uuid = format!("{:032x}", u128::from_be_bytes(bytes));
        [20, 16, 12, 8].into_iter().for_each(|at| uuid.insert(at, '-'));
        let sessions =
            gateway.order_threads.iter().map(|it| it.lock().register(Sessions::default()));
        Ok(BinanceFix { uuid, logons: Arc::default(), sessions: sessions.collect(), market_data })
    }
}
