//! The shared types of the exchange: fixed-point numbers, ids, commands, events and their encoding.
//!
//! Every message between two components is a type of this crate. It does no I/O, reads no clock and has no
//! JSON. A command is a request, and an event reports what happened. Both are records: one fixed-size
//! archive per kind, framed by [`mod@record`].
#![no_std]
#![deny(clippy::float_arithmetic)]

extern crate alloc;

#[macro_use]
pub mod record;
pub mod calendar;
pub mod command;
mod command_class;
pub mod date;
mod envelope;
pub mod epoch;
pub mod event;
pub mod feed;
pub mod fix_session;
pub mod futures;
pub mod hash;
pub mod hex;
pub mod holidays;
pub mod ids;
pub mod instrument;
pub mod layout;
pub mod mirror;
pub mod names;
pub mod number;
mod opened_order;
pub mod plain;
pub mod price_model;
pub mod random;
pub mod reject;
mod request;
pub mod rounds;
pub mod rules;
pub mod saved;
pub mod short_sales;
pub mod synthetic;
pub mod text;
mod text_enum;
pub mod trading_day;
pub mod words;

pub use command::{ApiKey, COMMAND_SCHEMA, Command, CommandRecord, Envelope, Origin};
pub use event::{EVENT_SCHEMA, Event, EventRecord};
pub use feed::{FEED_SCHEMA, FeedEvent, FeedRecord, FeedState};
pub use hash::RollingHash;
pub use ids::*;
pub use instrument::{Filters, InstrumentDefinition};
pub use number::{Amount, DecimalError, LevelQuantity, Price, Quantity, SCALE, notional};
pub use opened_order::OpenedOrder;
pub use record::{Record, RecordError, RecordView, Records};
pub use reject::RejectReason;
pub use text::{Bytes, Text};
pub use words::*;

/// The engine's input: a command with its sequence number and its stamp.
#[derive(Debug, Clone, Copy)]
pub struct Sequenced<'a> {
    /// Sequence number in the command log, from 1, without gaps.
    pub sequence: Sequence,
    /// Log time: when the command's frame was stamped. Never runs backwards.
    pub stamp: Stamp,
    pub command: &'a Command,
}
