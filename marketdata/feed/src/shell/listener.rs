//! The interface through which a running feed delivers its output.

use std::cell::RefCell;
use std::rc::Rc;

use protocol::FeedEvent;

use super::record::Line;
use crate::adapter::Trade;

/// Why a listener cannot go on.
pub type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Who is told what happens. Errors end the feed.
pub trait Listener {
    /// What follows from one thing that came, in order; `receive_ns` is when it came.
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure>;

    /// A trade of the venue, in order with the changes. A new connection may repeat it.
    fn trade(&mut self, _trade: &Trade) -> Result<(), Failure> {
        Ok(())
    }

    /// Something that a person should read.
    fn note(&mut self, _source: Option<u32>, _note: &str) {}

    /// Whether it wants the trades that a venue has at another address than its books. They need a
    /// connection of their own, which
    /// [`SessionOptions::is_traded`](crate::session::SessionOptions::is_traded) asks for too.
    fn wants_trades(&self) -> bool {
        false
    }

    /// Whether [`Listener::line`] wants the venues' descriptions of the symbols, once, as answers.
    fn wants_descriptions(&self) -> bool {
        false
    }

    /// What came, as it came.
    fn line(&mut self, _receive_ns: u64, _line: &Line<'_>) -> Result<(), Failure> {
        Ok(())
    }

    /// Time passes: about four times a second, whether something came or not.
    fn tick(&mut self, _now_ns: u64) -> Result<(), Failure> {
        Ok(())
    }
}

pub(super) type SharedListener = Rc<RefCell<dyn Listener>>;
