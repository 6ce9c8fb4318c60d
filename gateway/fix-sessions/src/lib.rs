//! Standard FIX sessions, without I/O (docs/internals/fix-sessions.md).
//!
//! ```text
//! client → Session → Request → command → log → events → Store → Transmitter → client
//!             └───── Output → UpdateFixSession ──↗
//! ```
//!
//! [`Store`] is a read model that every node builds from the events. It numbers and keeps each message of each
//! session. A [`Connection`] has a [`Session`], which checks what arrives, and a transmitter, which sends from
//! the store. All of them write FIX 4.4, which a [`Rewriter`] translates for a client of FIX 4.2.
#![deny(clippy::float_arithmetic)]

mod connection;
mod connection_id;
mod executed;
mod fix_4_2;
mod logon;
mod margin_news;
mod market_status;
mod message;
mod modification;
mod orders;
mod packed;
mod parameters;
mod rejection;
mod reports;
mod request;
mod request_ids;
mod responses;
mod rewriter;
mod routing;
mod session;
mod store;
mod transmitter;
mod unsupported_fields;

pub use connection::{Connection, Update};
pub use connection_id::ConnectionId;
pub use executed::id_hash;
pub use logon::Logon;
pub use margin_news::margin_news;
pub use market_status::{StatusRequest, StatusSubscriptions};
pub use message::{CompIds, Outgoing, StoredMessage, check_length};
pub use modification::{ChangedDetails, Modification};
pub use orders::Orders;
pub use parameters::Parameters;
pub use rejection::Rejection;
pub use reports::{ReportedOrders, Reporter, date_text, ord_status, time_in_force};
pub use request::{Decimal, NewOrder, OrderChange, OrderIds, OrderReference, RequestKind};
pub use request_ids::RequestIds;
pub use rewriter::Rewriter;
pub use session::{Clocks, Output, Session, sequence_number, too_low};
pub use store::{Owner, SESSIONS_PER_ACCOUNT_MAX, Store, StoredSession};
pub use transmitter::Transmit;
