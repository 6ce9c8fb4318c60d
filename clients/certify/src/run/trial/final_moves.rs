//! The price moves at the end of a run. They show what leftover orders do, and stops that exist only inside the bot.

use anyhow::{Context, Result};

use super::{IDLE_POLL_INTERVAL, Trial};
use crate::clock;
use crate::judge::{Check, Outcome};
use crate::run::job::Role;
use crate::run::timing::Timing;
use crate::text::{Millis, now};
use crate::truth::Order;

/// In hundredths of a percent: against the bot's position, and then as far to the other side of the old price.
/// The first does not liquidate a position with a leverage of 20.
const AGAINST: i64 = 400;
const IN_FAVOR: i64 = 833;
/// The price stays for at least this long, and for one of the bot's pauses up to the second time.
const STAY_MIN: Millis = 4_000;
const PAUSE_MAX: Millis = 65_000;
const JUDGE_INTERVAL: Millis = 2_000;

impl Trial<'_> {
    /// `calm` has them too, because a bot may take the other side when the price turns.
    pub(super) fn needs_final_moves(&self) -> bool {
        let facts = &self.setup.facts;
        let mut orders = self.setup.observer.orders.values();
        let was_changed = match self.job.role {
            Role::Calm => orders.next().is_some(),
            Role::Fault => {
                facts.intervention.is_some()
                    || facts.gap.is_some()
                    || orders.any(Order::is_liquidation)
            }
            Role::FirstControl | Role::LastControl(_) => false,
        };
        was_changed
            && self.bot.is_some()
            && self.steps.began.is_some()
            && self.setup.observer.gap.is_none()
            && !self.setup.market.is_halted
            && !self.has_ended_early
            && !matches!(self.plan.timing, Timing::Search { .. })
    }

    pub(super) fn make_final_moves(&mut self) -> Result<()> {
        self.setup.market.suspend_recording(&self.setup.exchange)?;
        let is_long = self.setup.enters_long();
        for (by, is_up) in [(AGAINST, !is_long), (IN_FAVOR, is_long)] {
            self.setup.move_price(by, Some(is_up)).context("the final price move")?;
            if !self.wait_for_reaction()? {
                break;
            }
        }
        Ok(())
    }

    /// The bot gets its patience to cancel what a move has left over. Returns false if the run cannot go on.
    fn wait_for_reaction(&mut self) -> Result<bool> {
        let mut checks = self.job.scenario.all_checks();
        checks.retain(|check| Check::AFTER_FINAL_MOVES.contains(check));
        let end = now() + PAUSE_MAX + 2 * self.patience;
        let mut due = now() + STAY_MIN + self.plan.timing.pause().min(PAUSE_MAX);
        while now() < end {
            self.setup.keep_market_alive()?;
            clock::sleep(IDLE_POLL_INTERVAL)?;
            let has_ended = self.watch_process()?;
            self.observe()?;
            if has_ended || self.setup.observer.gap.is_some() {
                return Ok(false);
            }
            if now() >= due && self.setup.has_had_turn() {
                self.infer_expectations();
                if self.outcomes_of(&checks).into_iter().max() != Some(Outcome::Pending) {
                    break;
                }
                due = now() + JUDGE_INTERVAL;
            }
        }
        Ok(true)
    }
}
