//! The requests of Binance's APIs, each described once: its name in the WebSocket API, its REST routes and its kind.
//!
//! The gateway's endpoints, SBE templates, FIX, fault rules, `certify`, the drills and the API descriptions all
//! refer to a [`Method`].

mod kind;
mod lookup;
mod route;
mod table;

pub use kind::Kind;
pub use route::Route;
pub use table::Method;
