//! The interface of a trading strategy, free of sockets and clocks.

use super::state::{BotState, Intent, NewOrder};

/// A bot's trading strategy.
pub(super) trait Trader {
    /// Advances the strategy's time by one tick.
    fn tick(&mut self) {}

    /// Returns the next action, if any. It is recorded in the state before the next call.
    fn decide(&mut self, state: &BotState) -> Option<Intent>;

    /// Whether its orders are so far off that it should exceed its rate.
    fn is_behind(&self) -> bool {
        false
    }

    /// Returns the next of the orders that are placed at once after connecting, regardless of the bot's rate.
    fn opening_order(&mut self, _: &BotState) -> Option<NewOrder> {
        None
    }
}
