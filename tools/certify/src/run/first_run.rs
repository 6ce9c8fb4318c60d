//! The first runs of `calm`. They find out on which clock and in which market the bot can be judged.

use anyhow::Result;
use bot_runner::clock_control::Uncontrolled;
use platform::virtual_clock::VirtualClock;

use super::finished::FinishedRun;
use super::group::{Group, GroupId};
use super::job::{Job, Plan, Role};
use super::pool::{self, Queue};
use super::progress::Progress;
use super::replay::{Replay, acts_alike};
use super::signals::{exit_time, has_order, has_shown_little};
use super::timing::Timing;
use crate::options::ClockChoice;
use crate::scenario::Scenario;
use crate::text::duration;

/// Without an order at a standing price, nothing can be judged unless the search finds one. So it gets more real time.
const SEARCH_PATIENCE_FACTOR: u64 = 10;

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

/// Returns the run of `calm` that is judged, and the plan for the other scenarios. `None` after a stop, or if the
/// bot has lacked a server.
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
    if let Some(cause) =
        VirtualClock::create(plan.folder, 0).ok().and_then(|clock| clock.load_error())
    {
        return Err(Uncontrolled(cause).into());
    }
    let mut plan = Plan { timing: Timing::Simulated { pause: 0 }, ..plan };
    let mut standing = None;
    if plan.options.market.is_empty() {
        let Some(run) = run_calm(plan, calm, progress)? else { return Ok(None) };
        plan.timing = Timing::standing(&run.record);
        if !has_shown_little(&run.record)
            || !run.facts.exits.is_empty()
            || plan.options.market_time == 0
        {
            if plan.options.clock == ClockChoice::Auto
                && let Some(cause) = run.frequent_wakeups
            {
                return Err(Uncontrolled(cause).into());
            }
            return Ok(Some(FirstRun { plan, run }));
        }
        standing = Some(run);
    }
    let has_standing_order = standing.as_ref().is_some_and(|run| has_order(&run.record));
    let patience_factor = if has_standing_order { 1 } else { SEARCH_PATIENCE_FACTOR };
    progress.notice(&format!(
        "{}the market moves until the bot has entered and left a position: for up to {} of its time, or {} of real time",
        if standing.is_some() { "the bot hardly trades at a standing price, so " } else { "" },
        duration(plan.options.market_time),
        duration(patience_factor * plan.options.patience_ms())
    ));
    let searching = plan.searching(patience_factor);
    let Some(search) = run_calm(searching, calm, progress)? else { return Ok(None) };
    if exit_time(&search.record).is_none()
        && let Some(run) = standing.take_if(|run| has_order(&run.record) && run.abandoned.is_none())
    {
        return Ok(Some(FirstRun::after(&search, plan, run)));
    }
    let candidates = Replay::candidates(&search, plan.options);
    if candidates.is_empty() {
        let run = match standing {
            Some(run) => Some(run),
            None => run_calm(plan, calm, progress)?,
        };
        return Ok(run.map(|run| FirstRun {
            plan,
            run: FinishedRun { abandoned: search.abandoned, ..run },
        }));
    }
    for replay in candidates {
        let plan = Plan { timing: Timing::Moving(replay), ..searching };
        match run_calm(plan, calm, progress) {
            Ok(None) => break,
            Ok(Some(run)) if replay.is_whole() || acts_alike(&search, &run) => {
                progress.notice(&description(replay));
                return Ok(Some(FirstRun::after(&search, plan, run)));
            }
            Err(error) if replay.is_whole() => return Err(error),
            _ => progress.notice(
                "the bot acts differently in a shortened market, so the scenarios play more of it",
            ),
        }
    }
    Ok(None)
}

fn description(replay: Replay) -> String {
    let mut text = format!("each scenario plays {} of the market", duration(replay.length()));
    if replay.history > 0 {
        text += ", from shortly before the bot's entry";
    }
    if replay.fast_forward_until > 0 {
        text += ", and fast-forwards to its exit";
    }
    text
}

fn run_calm(
    plan: Plan<'_>,
    scenario: &Scenario,
    progress: &mut Progress,
) -> Result<Option<FinishedRun>> {
    let group = Group::new(GroupId::Shared);
    let queue = Queue { jobs: [Job::new(scenario, Role::Calm, &group)].into(), expected: 0 };
    let mut run = None;
    pool::run(plan, queue, progress, &mut |_, result, _| {
        run = Some(result);
        Ok(())
    })?;
    if plan.has_lacked_server() {
        return Ok(None);
    }
    run.transpose()
}
