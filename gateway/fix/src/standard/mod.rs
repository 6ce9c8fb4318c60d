//! Standard FIX 4.4 at the gateway. The session rules are in [`fix_sessions`]; this module connects them to the
//! core, the REST endpoints and the send queue.

mod connections;
mod log_budget;
mod logon;
mod market_data;
mod market_data_sender;
mod numbers;
mod orders;
mod shared;
mod trading;

pub(crate) use connections::StandardFix;
pub(crate) use logon::log_on;
