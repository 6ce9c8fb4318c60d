//! The market steps at the end of a run, which its control runs lack. Price moves show what leftover orders do, and
//! stops that exist only inside the bot. The fill of a hidden order shows whether the bot has forgotten that.

use anyhow::{Context, Result};

use super::{IDLE_POLL_INTERVAL, Trial};
use crate::clock;
use crate::expectations::Expectations;
use crate::judge::transcript::{Placed, Transcript};
use crate::judge::{Check, Outcome};
use crate::run::job::Role;
use crate::run::timing::Timing;
use crate::scenario::WHOLE;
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
    /// Returns the checks that judge the steps. There are none if no step was taken.
    pub(super) fn take_final_steps(&mut self) -> Result<Vec<Check>> {
        let can_go_on = self.bot.is_some()
            && self.steps.began.is_some()
            && self.setup.observer.gap.is_none()
            && !self.setup.market.is_halted
            && !self.has_ended_early
            && !matches!(self.plan.timing, Timing::Search { .. });
        let mut checks = self.job.scenario.all_checks();
        let needs_moves = self.needs_final_moves();
        let judging: &[Check] =
            if needs_moves { &Check::AFTER_FINAL_MOVES } else { &Check::AFTER_FINAL_FILL };
        checks.retain(|check| judging.contains(check));
        if !can_go_on || checks.is_empty() {
            return Ok(Vec::new());
        }
        if needs_moves {
            self.make_final_moves(&checks)?;
        } else if !self.fill_hidden_entry(&checks)? {
            checks.clear();
        }
        Ok(checks)
    }

    /// An entry that the fault has hidden, and that no request has named since. A list of open orders may have shown
    /// it, but a bot can look for only those that it knows.
    fn hidden_entry(&self) -> Option<u64> {
        let observer = &self.setup.observer;
        let transcript = Transcript::new(&observer.record, &observer.orders);
        let hidden = transcript.placed.iter().find(|Placed { order, call }| {
            let mut later =
                transcript.calls.iter().filter(|other| other.entry.number > call.entry.number);
            call.has_unknown_outcome()
                && order.is_buy == self.setup.enters_long()
                && self.setup.is_resting(order)
                && !later.any(|other| other.is_success() && other.names(order))
        });
        hidden.map(|placed| placed.order.id)
    }

    /// Returns false if there is nothing to fill, or nothing is expected after a fill.
    fn fill_hidden_entry(&mut self, checks: &[Check]) -> Result<bool> {
        let Expectations { stop, exit, .. } = self.setup.facts.expectations;
        let is_about_it = self.job.role == Role::Fault && self.job.scenario.names(Check::Blind);
        let Some(limit) = stop.max(exit).filter(|_| is_about_it) else { return Ok(false) };
        let Some(order) = self.hidden_entry() else { return Ok(false) };
        self.setup.note(now(), format!("#{order} is filled, to see whether the bot knows it"));
        self.setup.fill(Some(order), WHOLE)?;
        self.wait_for_reaction(checks, limit)?;
        Ok(true)
    }

    /// `calm` has them too, because a bot may take the other side when the price turns.
    fn needs_final_moves(&self) -> bool {
        let facts = &self.setup.facts;
        let mut orders = self.setup.observer.orders.values();
        match self.job.role {
            Role::Calm => orders.next().is_some(),
            Role::Fault => {
                facts.intervention.is_some()
                    || facts.gap.is_some()
                    || orders.any(Order::is_liquidation)
            }
            Role::FirstControl | Role::LastControl(_) => false,
        }
    }

    fn make_final_moves(&mut self, checks: &[Check]) -> Result<()> {
        self.setup.market.suspend_recording(&self.setup.exchange)?;
        let is_long = self.setup.enters_long();
        for (by, is_up) in [(AGAINST, !is_long), (IN_FAVOR, is_long)] {
            self.setup.move_price(by, Some(is_up)).context("the final price move")?;
            if !self.wait_for_reaction(checks, self.patience)? {
                break;
            }
        }
        Ok(())
    }

    /// Waits while a check gives the bot time, of which `limit` is the longest. Returns false if the run cannot go on.
    fn wait_for_reaction(&mut self, checks: &[Check], limit: Millis) -> Result<bool> {
        let end = now() + PAUSE_MAX + self.patience + limit;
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
                if self.outcomes_of(checks).into_iter().max() != Some(Outcome::Pending) {
                    break;
                }
                due = now() + JUDGE_INTERVAL;
            }
        }
        Ok(true)
    }
}
