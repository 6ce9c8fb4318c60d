//! Decides when a run has shown enough to end.

use anyhow::Result;

use super::Trial;
use crate::expectations::Expectations;
use crate::inference::CalmRun;
use crate::judge::{Case, Check, Outcome, TIMING_NOISE, Trace, judge};
use crate::run::calm_steps::CALM_STEPS;
use crate::run::group::Length;
use crate::run::job::{Job, Plan, Role};
use crate::run::setup::Setup;
use crate::run::signals::{exit_time, has_order};
use crate::run::timing::Timing;
use crate::text::{Millis, duration, now};
use crate::variants::Controls;

/// The first control run goes on for this long after its last step.
const CONTROL_TIME: Millis = 8_000;
/// `calm` waits this long for a second order, to see a slow schedule.
const SCHEDULE_TIME: Millis = 40_000;
const JUDGE_INTERVAL: Millis = 1_000;
/// The bot runs on for this long after all checks are decided, because a mistake or a crash may follow.
const SETTLE_TIME: Millis = 4_000;

impl Trial<'_> {
    pub(super) fn has_ended(&mut self) -> Result<bool> {
        let elapsed = now() - self.started;
        match self.plan.timing {
            Timing::Real | Timing::Simulated { .. } => self.is_complete(),
            Timing::Moving(replay) => {
                if now() < replay.end && self.has_failed_for_good() {
                    self.has_ended_early = true;
                    return Ok(true);
                }
                // A comparison with the control runs holds only at the end, when all have met the same signals.
                let may_end_early =
                    self.job.role == Role::Fault && self.job.scenario.controls() == Controls::None;
                Ok(self.is_complete()?
                    && (now() >= replay.end
                        || may_end_early && self.outcomes().contains(&Outcome::Failed)))
            }
            Timing::Search { patience_factor } => {
                let is_complete = self.is_complete()?;
                let options = self.plan.options;
                let record = &self.setup.observer.record;
                if exit_time(record).is_some() {
                    return Ok(is_complete || self.job.role == Role::Calm);
                }
                let is_late = self.connected.is_some_and(|pace| {
                    pace.began.elapsed() >= options.patience * patience_factor as u32
                });
                let is_over = is_late || elapsed >= options.market_time;
                if is_over && !has_order(record) {
                    let more = if is_late { "--patience" } else { "--market-time" };
                    let time = duration(elapsed);
                    let reason = format!(
                        "the bot placed no order in {time} of a moving market; more {more} gives it longer"
                    );
                    self.steps.abandoned = Some(reason);
                } else if is_late && elapsed < options.market_time {
                    let advice = if patience_factor == 1 {
                        "--market generated, or more --patience,"
                    } else {
                        "More --patience"
                    };
                    self.warnings.insert(format!(
                        "The search for the bot's exit was cut short after {} of the market, so no fault meets that. \
                         {advice} gives it longer.",
 duration(elapsed)
                    ));
                }
                Ok(is_over)
            }
        }
    }

    /// Whether the record shows a mistake that neither more time nor a control run can excuse.
    fn has_failed_for_good(&mut self) -> bool {
        let Some(began) = self.steps.began else { return false };
        if self.job.role != Role::Fault
            || now() < self.next_failure_check.max(began + self.patience)
        {
            return false;
        }
        // The intervals double, because each look reads the whole record.
        self.next_failure_check = now() + (now() - began);
        let mut checks = self.job.scenario.all_checks();
        checks.retain(|check| check.fails_for_good());
        !checks.is_empty() && self.outcomes_of(&checks).contains(&Outcome::Failed)
    }

    /// Takes the market steps that follow those of the scenario. Returns true if the run can end.
    fn is_complete(&mut self) -> Result<bool> {
        let Job { role, group, .. } = self.job;
        if !self.job.is_needed() {
            return Ok(true);
        }
        if !self.steps.are_over() || self.steps.began.is_none() {
            return Ok(self.steps.are_over());
        }
        let wanted = match role {
            Role::Fault => return self.has_recovered(),
            Role::Calm => CALM_STEPS,
            Role::FirstControl => 0,
            Role::LastControl(steps) => steps,
        };
        let calm = &mut self.steps.calm;
        let orders = &self.setup.observer.orders;
        let first_order = orders.values().next().map(|it| it.accepted);
        if calm.done < wanted && calm.are_left(&self.setup) && first_order.is_some() {
            if calm.is_due(&self.setup) {
                calm.try_next(&mut self.setup)?;
            }
            return Ok(false);
        }
        let last_step = self.setup.market_steps.last().map(|(time, _)| *time);
        let since = |time: Option<Millis>| {
            self.setup.observer.now.saturating_sub(time.unwrap_or(self.started))
        };
        let length = Length {
            since_start: since(first_order),
            since_step: since(last_step.or(first_order)),
        };
        let has_ordered_once =
            orders.values().all(|it| Some(it.accepted.saturating_sub(TIMING_NOISE)) < first_order);
        match role {
            Role::LastControl(steps) => Ok(match self.job.length {
                Some(needed) => length.outlasts(needed),
                None => !group.needs_more(steps, length),
            }),
            _ if !self.setup.has_had_turn() => Ok(false),
            Role::Calm
                if has_ordered_once && length.since_start < SCHEDULE_TIME.min(self.patience) =>
            {
                Ok(false)
            }
            Role::Calm if self.is_settled() && length.since_step >= CONTROL_TIME => {
                self.ask().map(|()| true)
            }
            Role::Calm => Ok(false),
            _ => Ok(length.since_step >= CONTROL_TIME),
        }
    }

    /// Once the bot has settled, a market step shows whether it still reacts as in the control runs.
    fn has_recovered(&mut self) -> Result<bool> {
        let is_in_step = self.steps.calm.begun.len() > self.steps.calm.done;
        if !is_in_step && !self.is_settled() {
            return Ok(false);
        }
        let has_failed = !is_in_step && self.outcomes().contains(&Outcome::Failed);
        if has_failed || !is_in_step && !self.has_more_steps(&self.setup.trace()) {
            if !has_failed && self.may_resend() {
                return Ok(false);
            }
            return self.ask().map(|()| true);
        }
        let market_steps = self.setup.market_steps.len();
        self.steps.calm.try_next(&mut self.setup)?;
        self.decided.take_if(|_| self.setup.market_steps.len() > market_steps);
        Ok(false)
    }

    /// Whether the bot's time to react to the fault still lasts.
    pub(super) fn is_watched(&self) -> bool {
        let Plan { timing, options, .. } = self.plan;
        let last_order =
            self.setup.observer.orders.values().next_back().map(|order| order.accepted);
        now() < self.steps.last + timing.resend_time(options, last_order > Some(self.steps.last))
    }

    /// The code that has placed an order may only be pausing before it sends it again, while other code goes on.
    fn may_resend(&self) -> bool {
        let mut checks = self.job.scenario.checks.iter();
        checks.any(|check| matches!(check, Check::Twice | Check::Orphan)) && self.is_watched()
    }

    /// One step follows the fault, and more while the bot places no order.
    fn has_more_steps(&self, trace: &Trace) -> bool {
        let calm = &self.steps.calm;
        let over = Some(&self.steps.last);
        self.job.scenario.controls() == Controls::Shared
            && self.plan.habits.orders > 0
            && calm.are_left(&self.setup)
            && (calm.begun.last() <= over || trace.orders.last() <= over)
    }

    /// Whether no check has been waiting for the bot for some time.
    fn is_settled(&mut self) -> bool {
        let began = now();
        if began < self.next_judgment || self.job.awaits_first_control() {
            return false;
        }
        self.infer_expectations();
        let is_pending = self.outcomes().contains(&Outcome::Pending);
        self.decided = (!is_pending).then(|| self.decided.unwrap_or(began));
        // A long record must not take all the CPU time.
        let cost = match self.plan.timing {
            Timing::Real => 5 * now().saturating_sub(began),
            _ => began.saturating_sub(self.steps.last) / 50,
        };
        self.next_judgment = now() + JUDGE_INTERVAL.max(cost);
        let last =
            self.steps.calm.begun.last().map_or(self.steps.last, |it| self.steps.last.max(*it));
        let Expectations { stop, exit, .. } = self.setup.facts.expectations;
        let time_to_react = stop.max(exit).unwrap_or(0).max(self.patience);
        self.decided.is_some_and(|it| began >= it + SETTLE_TIME)
            || began > last + self.patience + time_to_react + 2 * SETTLE_TIME
    }

    /// Without `--expect`, `calm` is held to what it has shown so far. So it lasts until its newest position confirms that.
    pub(super) fn infer_expectations(&mut self) {
        if self.plan.expectations.is_some() {
            return;
        }
        let trace = &self.setup.trace();
        let calm = CalmRun {
            trace,
            with_final_moves: trace,
            is_running: true,
            facts: &self.setup.facts,
            pause: self.plan.timing.pause(),
            patience: self.patience,
        };
        self.setup.facts.expectations = calm.expectations();
    }

    /// What the checks say so far, with only the first control run.
    fn outcomes(&self) -> Vec<Outcome> {
        self.outcomes_of(&self.job.scenario.all_checks())
    }

    pub(super) fn outcomes_of(&self, checks: &[Check]) -> Vec<Outcome> {
        let (Setup { observer, facts, .. }, trace) = (&self.setup, &self.setup.trace());
        let first_control = self.job.group.first_control.get().and_then(Option::as_ref);
        let case = Case {
            record: &observer.record,
            orders: &observer.orders,
            conditional_orders: &observer.conditional_orders,
            habits: self.plan.habits,
            trace,
            controls: first_control.as_slice(),
            has_more_steps: self.has_more_steps(trace),
            began: self.steps.began.unwrap_or(observer.now),
            over: self.over(),
            now: observer.now,
            patience: self.patience,
            is_calm: self.job.role == Role::Calm,
            facts,
        };
        judge(case, checks).into_iter().map(|(_, finding)| finding.outcome).collect()
    }
}
