//! Binance FIX, as `fix-api.md` documents it. Nothing of a session outlives its connection.

mod api;
mod encoding;
mod field_values;
mod heartbeats;
pub(crate) mod layout;
mod limits;
mod logon;
mod logons;
mod new_order;
mod order_list;
pub(crate) mod reject;
mod reports;
mod requests;
mod responses;
mod sbe_reports;
mod sbe_requests;
mod sender;
mod session;
mod sessions;
pub mod testing;
#[cfg(test)]
mod tests;
mod text_requests;

pub(crate) use api::BinanceFix;
pub(crate) use requests::order_params;
pub use sender::Sender;
pub use session::BinanceSession;

/// The exchange's CompID.
pub const COMP_ID: &str = "SPOT";
