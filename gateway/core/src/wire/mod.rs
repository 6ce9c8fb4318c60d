//! Connection handling: the listener, fairness and limits, WebSockets, HTTP bodies, and send queues. It knows
//! nothing about API requests or orders.

pub mod activity;
mod encryption;
pub mod fairness;
pub mod fan_out;
pub mod framing;
pub mod hold;
pub mod http;
pub mod intercept;
pub mod listener;
mod load;
pub mod origin;
pub mod outbox;
pub mod pool;
mod quotes;
mod send_half;
pub mod socket;
pub mod websocket;
pub mod writers;

pub use quotes::QUOTE_SUBSTITUTE;
