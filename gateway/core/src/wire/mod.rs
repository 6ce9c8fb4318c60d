//! Connection handling: the listener, fairness and limits, WebSockets, HTTP bodies, and send queues. It knows
//! nothing about API requests or orders.

pub mod activity;
mod encryption;
pub mod fairness;
pub mod fan_out;
mod fault;
pub mod framing;
pub mod hold;
pub mod http;
pub mod intercept;
pub mod listener;
mod load;
pub mod origin;
pub mod outbox;
pub mod pacing;
pub mod pool;
pub mod protected;
mod quotes;
pub mod socket;
pub mod threads;
mod transport;
pub mod websocket;
mod write_stall;

pub use quotes::QUOTE_SUBSTITUTE;
