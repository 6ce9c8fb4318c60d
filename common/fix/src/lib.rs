//! The FIX tag-value encoding, without I/O and without a dictionary.
//!
//! [`frame::next`] finds a message in received bytes, and [`Message`] reads its fields. [`Fields`] writes a body,
//! and [`Header::write`] makes a complete message of it.
#![deny(clippy::float_arithmetic)]

pub mod frame;
mod message;
pub mod msg_type;
mod number;
mod reject;
pub mod tag;
#[cfg(test)]
mod tests;
pub mod time;
mod version;
mod write;

pub use message::{Field, Message, shown};
pub use number::parse_number;
pub use reject::{Reject, RejectReason};
pub use version::Version;
pub use write::{Decimal, Fields, Header, write_integer, write_message};

/// The field separator.
pub const SOH: u8 = 1;
