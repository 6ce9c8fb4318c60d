//! The first runs of `calm`. They find out on which clock and in which market the bot can be judged.

use anyhow::Result;
use bot_runner::clock_control::Uncontrolled;

use super::finished::FinishedRun;
use super::group::Group;
use super::job::{Job, Plan, Role};
use super::pool;
use super::progress::Progress;
use super::timing::{Timing, exit_time, has_order, has_shown_little};
use crate::options::ClockChoice;
use crate::scenario::Scenario;
use crate::text::duration;

pub(super) struct FirstRun<'a> {
    pub(super) plan: Plan<'a>,
    pub(super) run: FinishedRun,
}

impl<'a> FirstRun<'a> {
    fn after(search: &FinishedRun, plan: Plan<'a>, mut run: FinishedRun) -> FirstRun<'a> {
        run.warnings.extend(search.warnings.iter().cloned());
        FirstRun { plan, run }
    }
}

/// Returns the run of `calm` that is judged, and the plan for the other scenarios. `None` after a stop.
pub(super) fn run<'a>(
    mut plan: Plan<'a>,
    calm: &Scenario,
    progress: &mut Progress,
) -> Result<Option<FirstRun<'a>>> {
    if plan.options.clock != ClockChoice::Real {
        match run_simulated(plan, calm, progress) {
            Err(error) if plan.options.clock == ClockChoice::Auto && error.is::<Uncontrolled>() => {
                progress.notice(&format!("the scenarios run in real time, because {error}"));
            }
            result => return result,
        }
    }
    plan.timing = Timing::Real;
    Ok(run_calm(plan, calm, progress)?.map(|run| FirstRun { plan, run }))
}

fn run_simulated<'a>(
    plan: Plan<'a>,
    calm: &Scenario,
    progress: &mut Progress,
) -> Result<Option<FirstRun<'a>>> {
    let mut plan = Plan { timing: Timing::Simulated { pause: 0 }, ..plan };
    let mut standing = None;
    if plan.options.market.is_empty() {
        let Some(run) = run_calm(plan, calm, progress)? else { return Ok(None) };
        plan.timing = Timing::standing(&run.record);
        if !has_shown_little(&run.record)
            || !run.facts.exits.is_empty()
            || plan.options.market_time == 0
        {
            return Ok(Some(FirstRun { plan, run }));
        }
        progress
            .notice("the bot hardly trades at a standing price, so the market moves until it does");
        standing = Some(run);
    }
    let Some(search) = run_calm(plan.searching(), calm, progress)? else { return Ok(None) };
    if exit_time(&search.record).is_none()
        && let Some(run) = standing.take_if(|run| has_order(&run.record) && run.abandoned.is_none())
    {
        return Ok(Some(FirstRun::after(&search, plan, run)));
    }
    let Some(timing) = Timing::after_search(&search.record, search.started, plan.options) else {
        let run = match standing {
            Some(run) => Some(run),
            None => run_calm(plan, calm, progress)?,
        };
        return Ok(run.map(|run| FirstRun {
            plan,
            run: FinishedRun { abandoned: search.abandoned, ..run },
        }));
    };
    let plan = Plan { timing, ..plan.searching() };
    progress.notice(&format!(
        "each scenario plays {} of the market",
        duration(timing.step_timeout(plan.options))
    ));
    Ok(run_calm(plan, calm, progress)?.map(|run| FirstRun::after(&search, plan, run)))
}

fn run_calm(
    plan: Plan<'_>,
    scenario: &Scenario,
    progress: &mut Progress,
) -> Result<Option<FinishedRun>> {
    let job = Job { scenario, role: Role::Calm, group: &Group::default() };
    pool::run(plan, &[job], progress).pop().flatten().transpose()
}
