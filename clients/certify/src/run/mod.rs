//! Runs the scenarios: `calm` first, and then the others and their control runs side by side.

mod belief;
mod calm_steps;
mod exchange;
mod finished;
mod first_run;
mod futures;
mod group;
mod job;
mod market;
mod observer;
mod pool;
mod progress;
mod replay;
mod setup;
mod signals;
mod skipping;
mod socket;
mod steps;
mod timing;
mod trial;
mod venue;

use std::collections::BTreeSet;
use std::path::Path;
use std::ptr;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result};
use bot_runner::generated;
use bot_runner::problems::Problem;

use crate::judge::{Habits, Outcome};
use crate::options::{Certify, SEED_DEFAULT};
use crate::scenario::{Scenario, rule_name};
use crate::text::duration;
use crate::variants::Controls;
use crate::verdict::Verdict;
use calm_steps::CALM_STEPS;
use exchange::Exchange;
use first_run::FirstRun;
use group::Group;
use job::{Job, Plan, Role};
use progress::Progress;
use timing::Timing;

/// Runs all scenarios, and calls `finished` with each verdict. After `stop` the running ones get none.
/// `problems` gets what the bot asked for in vain.
///
/// Fails if a scenario's rules are wrong, or if the bot cannot be run even in `calm`.
pub(crate) fn run_all(
    options: &Certify,
    scenarios: &[Scenario],
    folder: &Path,
    stop: &Arc<AtomicBool>,
    problems: &Mutex<Vec<Problem>>,
    finished: &mut dyn FnMut(Verdict) -> Result<()>,
) -> Result<()> {
    check_user_rules(options, scenarios, folder, stop)?;
    let mut progress = Progress::new();
    options.isolation.reason_for_one_job().into_iter().for_each(|reason| progress.notice(reason));
    let moving = &with_moving_market(options);
    for seed in options.seed..options.seed + options.seeds {
        let plan = Plan {
            options,
            moving,
            folder,
            habits: &Habits::default(),
            stop,
            seed,
            problems,
            timing: Timing::Real,
        };
        run_seed(plan, scenarios, &mut progress, &mut |verdict| {
            finished(Verdict { seed, ..verdict })
        })?;
    }
    Ok(())
}

/// The same options with generated prices, unless they name a recording.
fn with_moving_market(options: &Certify) -> Certify {
    let mut moving = options.clone();
    if moving.market.is_empty() {
        moving.market.push(generated::RECORDING.into());
        if moving.symbol.is_none() {
            moving.symbol = Some(venue::SYMBOL_DEFAULT.to_owned());
            moving.symbols.push(venue::SYMBOL_DEFAULT.to_owned());
        }
    }
    moving
}

/// One run with a fault, and its control runs unless it shares those of `calm`.
struct Variant {
    scenario: Scenario,
    own_controls: Option<(Scenario, Group)>,
}

fn run_seed(
    plan: Plan<'_>,
    scenarios: &[Scenario],
    progress: &mut Progress,
    finished: &mut dyn FnMut(Verdict) -> Result<()>,
) -> Result<()> {
    let (calm, others) = scenarios.split_first().context("no scenario")?;
    let Some(FirstRun { plan, run }) = first_run::run(plan, calm, progress)? else { return Ok(()) };
    let shared = &Group::with_first_control(run.trace.clone());
    let calm = Job { scenario: calm, role: Role::Calm, group: shared };
    let patience = plan.timing.patience(plan.options);
    let habits =
        &Habits::of(&run.record, &run.orders, run.trace.end).with_pause(plan.timing.pause());
    let moment = plan.seed.abs_diff(SEED_DEFAULT) as usize;
    let targets = run.requests().targets(&run.calm_steps, moment);
    let calm_time = run.real_time;
    let is_repeatable = run.is_repeatable;
    let calm_trace = run.trace.clone();
    let calm_orders = run.orders.clone();
    let calm_verdict = run.verdict(
        calm.scenario,
        &Habits::default().with_pause(plan.timing.pause()),
        &[],
        patience,
    )?;
    finished(calm_verdict.clone())?;

    let possible = others.iter().filter(|it| it.obstacle(habits).is_none());
    let variants =
        Vec::from_iter(possible.flat_map(|it| it.variants(&targets, moment)).map(|scenario| {
            let has_own = scenario.controls() == Controls::Own;
            Variant {
                own_controls: has_own.then(|| (scenario.without_fault(), Group::default())),
                scenario,
            }
        }));
    let uncompared = Group::after(shared);
    // On simulated time, a last control run needs no head start.
    let workers = if plan.timing.is_simulated() { 0 } else { pool::workers(plan) };
    let jobs = jobs(calm, &variants, &uncompared, workers);
    if !variants.is_empty() {
        let time = duration(pool::estimate(plan, &jobs, calm_time));
        progress.notice(&format!("the other scenarios take about {time}, in {} runs", jobs.len()));
    }
    let results = pool::run(Plan { habits, ..plan }, &jobs, progress);
    let (mut runs, controls): (Vec<_>, Vec<_>) =
        jobs.iter().zip(results).partition(|it| it.0.role == Role::Fault);
    let controls =
        Vec::from_iter(controls.into_iter().filter_map(|(job, run)| Some((job, run?.ok()?))));
    let mut used = BTreeSet::from_iter(targets.iter().map(|it| it.kind));
    for (_, run) in &controls {
        used.extend(run.requests().kinds().map(|it| it.1));
    }

    let mut of_calm = controls.iter().filter(|(job, _)| ptr::eq(job.group, shared));
    let is_random = is_repeatable
        && of_calm.any(|(_, run)| run.is_repeatable && run.differs_from(&calm_trace, &calm_orders));

    for scenario in others {
        let own =
            runs.extract_if(.., |it| it.0.scenario.name == scenario.name).map(|(job, run)| {
                let last = controls
                    .iter()
                    .filter(|it| it.0.role != Role::FirstControl && ptr::eq(it.0.group, job.group));
                let first = job.group.first_control.get().into_iter().flatten();
                let traces = Vec::from_iter(first.chain(last.map(|it| &it.1.trace)));
                let verdict =
                    run?.and_then(|it| it.verdict(job.scenario, habits, &traces, patience));
                Some(
                    verdict
                        .unwrap_or_else(|error| Verdict::broken(job.scenario, &error))
                        .compared_with(&calm_verdict),
                )
            });
        let Some(mut verdicts) = own.collect::<Option<Vec<_>>>() else { continue };
        verdicts.extend(
            scenario
                .obstacle(habits)
                .map(|it| Verdict::without_run(scenario, Outcome::NotTried, &it)),
        );
        finished(Verdict { is_random, ..Verdict::merged(verdicts, scenario, &used) })?;
    }
    Ok(())
}

/// The jobs in the order in which they start. The longest tend to come first.
fn jobs<'a>(
    calm: Job<'a>,
    variants: &'a [Variant],
    uncompared: &'a Group,
    workers: usize,
) -> Vec<Job<'a>> {
    let (mut early, mut late, mut controls) = (Vec::new(), Vec::new(), Vec::new());
    for Variant { scenario, own_controls } in variants {
        let (group, queue) = match own_controls {
            Some((scenario, group)) => {
                early.push(Job { scenario, role: Role::FirstControl, group });
                controls.push(Job { scenario, role: Role::LastControl(0), group });
                (group, &mut early)
            }
            None if scenario.controls() == Controls::None => (uncompared, &mut early),
            None if scenario.target.is_none() => (calm.group, &mut early),
            None => (calm.group, &mut late),
        };
        group.add_run();
        queue.push(Job { scenario, role: Role::Fault, group });
    }
    let mut jobs = [early, late].concat();
    // A last control run waits for the runs of its group, so it may start before them only if workers remain.
    controls
        .splice(..0, (0..=CALM_STEPS).map(|steps| Job { role: Role::LastControl(steps), ..calm }));
    let at = jobs.len().saturating_sub(workers.saturating_sub(controls.len()));
    jobs.splice(at..at, controls);
    jobs
}

/// Shows the rules of users' files to an exchange, so that a mistake in them appears at once.
fn check_user_rules(
    options: &Certify,
    scenarios: &[Scenario],
    folder: &Path,
    stop: &AtomicBool,
) -> Result<()> {
    let files: Vec<_> =
        scenarios.iter().filter_map(|it| Some((it.file.as_ref()?, &it.rules))).collect();
    if files.is_empty() {
        return Ok(());
    }
    let exchange = Exchange::start(options, &folder.join("rules"), (options.seed, None), stop)?;
    let instruments = venue::instruments(&exchange, options)?;
    venue::bot_accounts(&exchange, &instruments, &scenarios[0], &options.account)?;
    exchange.open_lane(None, &instruments[0].symbol)?;
    for (file, rules) in files {
        for rule in rules {
            exchange
                .add_rule(rule, instruments[0].name())
                .with_context(|| format!("scenario {file}"))?;
        }
        rules.iter().try_for_each(|it| exchange.remove_rule(rule_name(it)))?;
    }
    Ok(())
}
