//! Connections: the port, turns and bounds of each, WebSockets, bodies over HTTP, and what waits to be
//! written. Knows no request and no order.

pub mod conduct;
pub mod hold;
pub mod http;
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

pub use quotes::STAND_IN;
