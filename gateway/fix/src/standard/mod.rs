//! Standard FIX at the gateway. The session rules are in [`fix_sessions`]; this module connects them to the
//! core, the checks of orders and the send queue.

mod connections;
mod early_messages;
mod log_budget;
mod logon;
mod market_data;
mod market_data_sender;
mod numbering;
mod numbers;
mod open_orders;
mod orders;
mod pending_order;
mod recent_requests;
mod rejected_logon;
mod shared;
mod trading;
mod usual_orders;

pub(crate) use connections::StandardFix;
pub(crate) use logon::log_on;
