//! The request layer of Binance's spot and futures APIs: REST, the WebSocket API, parameters, authentication, rate
//! limits and responses in JSON or SBE. Spot and futures each supply a table of endpoints, and their streams.
//!
//! ```text
//! rest / socket_api → request → endpoint ─┬→ query → the view thread ──────────────┬→ reply
//!                                         └→ the product's command handler → core ─┘
//! ```

mod api;
mod api_response;
pub mod binary;
mod clock;
pub mod console;
pub mod credentials;
pub mod endpoint;
pub mod history_query;
pub mod market_data;
pub mod not_found;
pub mod open_orders;
mod other_apis;
pub mod params;
pub mod payload;
mod query;
mod rate_limit_key;
pub mod rejection;
pub mod reply;
pub mod request;
pub mod rest;
pub mod routes;
pub mod rows;
mod sessions;
pub mod socket_api;
pub mod socket_frame;
pub mod subscriptions;
pub mod table;
pub mod usual_order;
pub mod window;

pub use api::Api;
pub use binance_streams::payload::server_shutdown;
pub use binary::Sbe;
pub use credentials::session_key;
pub use rate_limit_key::over_the_limit;
pub use reply::{ApiResponse, socket_response};
pub use sessions::send_notice;
