//! The interface of a trading strategy, free of sockets and clocks.

use super::desk::{Desk, Intent};

/// A bot's mind.
pub(super) trait Trader {
    /// Time goes on by one turn.
    fn turn(&mut self);

    /// The next thing to do, if any; it will be noted in the desk before the next call.
    fn decide(&mut self, desk: &Desk) -> Option<Intent>;
}
