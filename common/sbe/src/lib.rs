//! Simple Binary Encoding (SBE) with Binance's schemas, without I/O.
//!
//! [`SPOT`], [`STREAMS`] and [`FIX`] are tables of the three schemas. By them, [`Schema::decode`] reads any
//! message and [`Schema::encode`] writes one from JSON. [`Writer`] writes a frequent message directly.
#![deny(clippy::float_arithmetic)]

mod additions;
mod decode;
mod downgrade;
mod encode;
mod error;
mod fixed;
mod float;
pub mod frame;
mod from_fields;
mod json_rules;
mod schema;
pub mod spot;
pub mod tag_value;
pub mod template;
#[cfg(test)]
mod tests;
mod value;
mod write;

pub use error::{Error, FieldError};
pub use fixed::{FixedField, NullFields, take_text8};
pub use schema::{Block, Choices, FIX, Field, Kind, SPOT, STREAMS, Schema, SchemaId};
pub use value::{Decimal, Entry, Header, Message, Value};
pub use write::{BlockWriter, EXPONENT, Scale, Writer};
