//! The FIX API of the gateway: three ports, each of which speaks Binance FIX and standard FIX 4.4.
//!
//! ```text
//! accept → connection → dialect → a Session → command → core … events → outbox → connection
//! ```
//! The port decides the [`Role`], and the TargetCompID of the first message decides the dialect. Only `connection`
//! and `input` do I/O.

pub mod binance;
mod connection;
mod dialect;
mod framing;
mod input;
pub mod market_data;
pub mod metrics;
mod role;
pub mod session;
mod standard;

use gateway_core::state::GatewayCore;

pub use connection::accept;
pub use role::Role;

/// Adds the state of the FIX API to a core. It must be called before [`accept`].
///
/// Errors: there is no randomness for the server's id.
pub fn register(core: &mut GatewayCore) -> Result<(), String> {
    core.register(metrics::Metrics::default());
    core.register(binance::Sessions::new(&core.views.host)?);
    core.register(market_data::MarketData::default());
    core.register(standard::Connections::default());
    Ok(())
}
