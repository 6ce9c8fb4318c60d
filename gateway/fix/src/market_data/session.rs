//! A FIX session as market data sees it.

use std::sync::Arc;

use fix::Fields;
use gateway_core::wire::fan_out::WakeList;

/// The rules and the encoding of a session's market data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    Binance,
    /// Binance FIX with responses in SBE.
    BinanceSbe,
    Standard,
}

/// Queues messages for one session, each with its header and the next sequence number. It is called under the
/// lock of the views, and leaves waking the connection to `wake_list`.
pub trait Sender: Send + Sync {
    fn send(&self, msg_type: &str, body: &dyn Fn(&mut Fields<'_>), wake_list: &mut WakeList);

    /// Queues a body that is encoded in SBE already. Only [`Dialect::BinanceSbe`] gets these.
    fn send_sbe(&self, _template: u16, _block_length: u16, _body: &[u8], _: &mut WakeList) {}
}

/// A session that is logged on.
#[derive(Clone)]
pub struct Session {
    /// The gateway's number of the connection.
    pub connection: u64,
    pub dialect: Dialect,
    pub sender: Arc<dyn Sender>,
}
