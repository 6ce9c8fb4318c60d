//! The interface through which a running feed delivers its output.

use std::cell::RefCell;
use std::rc::Rc;

use protocol::FeedEvent;

use super::record::RecordingLine;
use crate::adapter::{Cause, Mark, Trade};

/// An error of a listener.
pub type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Receives the output of a feed. An error stops the feed.
pub trait Listener {
    /// The changes caused by one input, in order. `receive_ns` is when the input arrived.
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure>;

    /// A trade of the venue, in order with the changes. A new connection may repeat it.
    fn trade(&mut self, _trade: &Trade) -> Result<(), Failure> {
        Ok(())
    }

    /// The mark price of a futures contract. It comes on the connection that has the trades.
    fn mark(&mut self, _mark: &Mark) -> Result<(), Failure> {
        Ok(())
    }

    /// Called before all [`Listener::changes`] of the same input.
    fn cause(&mut self, _source: u32, _cause: Cause) {}

    /// A diagnostic for the operator.
    fn note(&mut self, _source: Option<u32>, _note: &str) {}

    /// Whether [`Listener::line`] should receive the venues' symbol metadata, once, as responses.
    fn wants_descriptions(&self) -> bool {
        false
    }

    /// The raw input, exactly as it was received.
    fn line(&mut self, _receive_ns: u64, _line: &RecordingLine<'_>) -> Result<(), Failure> {
        Ok(())
    }

    /// Called about four times a second, whether or not anything has arrived.
    fn tick(&mut self, _now_ns: u64) -> Result<(), Failure> {
        Ok(())
    }
}

pub(super) type SharedListener = Rc<RefCell<dyn Listener>>;
