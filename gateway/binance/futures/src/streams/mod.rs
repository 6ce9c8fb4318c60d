//! The streams of futures (docs/reference/futures-streams.md): market data on `/public` and `/market`, and user
//! data on `/private`.
//!
//! Market streams are a second instance of spot's registry, with their own names and payloads. They follow log
//! time, like spot's. Listen keys belong to one gateway.

mod address;
mod contract_streams;
mod listen_keys;
mod margin_calls;
mod market_payload;
mod routes;
mod user_data;
mod user_payload;
mod user_streams;

pub use address::any_stream;
pub use address::{Address, Category};
pub(crate) use contract_streams::DIALECT;
pub use routes::by_host;
pub use routes::routes;
pub(crate) use user_streams::FuturesUserStreams;
pub use user_streams::is_like_listen_key;
