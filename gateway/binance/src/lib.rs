//! Binance's API, in its words and with its codes: REST, the WebSocket API, streams and user data, all
//! over the desk. What is ours beside it speaks in the same way: Server-Sent Events, books of other
//! venues.
//!
//! ```text
//! rest / socket_api → request → endpoint → command → desk … events → waiting → answers
//!                                                             └────→ streams, users → outbox
//! ```

mod answers;
mod api;
mod clock;
mod console;
mod credentials;
mod deferred;
#[cfg(test)]
mod document;
pub mod endpoint;
mod executions;
mod expect;
mod feeds;
mod ids;
mod life;
mod listen_keys;
mod market;
mod operators;
pub mod params;
pub mod past;
mod payer;
pub mod payload;
mod refusal;
mod reply;
pub mod request;
pub mod rest;
pub mod routes;
mod rows;
mod shutdown;
pub mod socket_api;
pub mod streams;
#[cfg(test)]
mod testing;
mod trading;
mod users;
mod waiting;

pub use api::Binance;
