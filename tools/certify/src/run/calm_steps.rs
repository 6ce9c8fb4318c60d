//! The market steps of `calm`, which lead a bot through its entries, exits and cancels. Other scenarios take them
//! while they wait for their fault, and afterwards to see how the bot reacts.

use anyhow::Result;

use super::setup::Setup;
use crate::scenario::WHOLE;
use crate::text::{Millis, now};

/// Two fills, and then a move of the price.
pub(super) const CALM_STEPS: usize = 3;
/// 1 %.
const MOVE: i64 = 100;
/// The time before each step. It is no whole number of seconds, so that a step rarely coincides with a bot's timer.
const INTERVAL: Millis = 6_400;
/// A fill is left out if the bot has no resting order for this long.
const FILL_TIMEOUT: Millis = 1_500;

#[derive(Default)]
pub(super) struct CalmSteps {
    /// The time at which each step was first tried.
    pub(super) begun: Vec<Millis>,
    pub(super) done: usize,
}

impl CalmSteps {
    pub(super) fn are_left(&self, setup: &Setup) -> bool {
        let is_move_possible = !setup.market.instrument.is_recorded;
        self.done < CALM_STEPS - usize::from(!is_move_possible)
    }

    pub(super) fn is_due(&self, setup: &Setup) -> bool {
        let first_order = setup.observer.orders.values().next().map(|it| it.accepted);
        let last = self.begun[..self.done].last().copied().or(first_order);
        self.are_left(setup)
            && last.is_some_and(|it| now() >= it + INTERVAL)
            && setup.has_had_turn()
    }

    /// Tries the next step. Returns true if it is over.
    pub(super) fn try_next(&mut self, setup: &mut Setup) -> Result<bool> {
        self.begun.resize(self.done + 1, now());
        // Only a scenario's own fills are what its checks are about.
        let intervention = setup.facts.intervention.take();
        let is_over = match self.done + 1 {
            CALM_STEPS => setup.move_price(MOVE, None).map(|()| true)?,
            _ => setup.fill(None, WHOLE)? || now() >= self.begun[self.done] + FILL_TIMEOUT,
        };
        setup.facts.intervention = intervention;
        self.done += usize::from(is_over);
        Ok(is_over)
    }

    /// Gives up a fill that still waits for an order, because the fault has begun.
    pub(super) fn interrupt(&mut self) {
        self.begun.truncate(self.done);
    }

    /// Counts a scenario's own fill as the next step.
    pub(super) fn count(&mut self, time: Millis) {
        self.done = CALM_STEPS.min(self.done + 1);
        self.begun.resize(self.done, time);
    }
}
