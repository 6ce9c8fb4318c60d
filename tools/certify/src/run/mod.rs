//! Runs the scenarios: `calm` first, and then the others and their control runs side by side.

mod belief;
mod calm_steps;
mod conditional;
mod estimate;
mod exchange;
mod finished;
mod first_run;
mod futures;
mod group;
mod job;
mod market;
mod observer;
mod owner;
mod pace;
mod pool;
mod progress;
mod replay;
mod schedule;
mod setup;
mod signals;
mod skipping;
mod socket;
mod steps;
mod timing;
mod trial;
mod venue;

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result};
use bot_runner::problems::Problem;
use bot_runner::run_files::RunFiles;
use demo_flags::generated;

use crate::judge::Habits;
use crate::options::Certify;
use crate::scenario::{Scenario, rule_name};
use crate::verdict::Verdict;
use exchange::Exchange;
use first_run::FirstRun;
use job::Plan;
use progress::Progress;
use schedule::Calm;
use timing::Timing;

/// Runs all scenarios, and calls `finished` with each verdict. After `stop` the running ones get none.
/// `problems` gets the bot's problems.
///
/// Fails if a scenario's rules are wrong, or if the bot cannot be run even in `calm`.
pub(crate) fn run_all(
    options: &Certify,
    scenarios: &[Scenario],
    folder: &Path,
    stop: &Arc<AtomicBool>,
    problems: &Mutex<Vec<Problem>>,
    files: &RunFiles,
    finished: &mut dyn FnMut(Verdict) -> Result<()>,
) -> Result<()> {
    let plan = Plan {
        options,
        moving: &with_moving_market(options),
        folder,
        habits: &Habits::default(),
        expectations: options.expect,
        stop,
        seed: options.seed,
        problems,
        files,
        timing: Timing::Real,
    };
    check_user_rules(plan, scenarios)?;
    let mut progress = Progress::new();
    options.isolation.reason_for_one_job().into_iter().for_each(|reason| progress.notice(reason));
    for seed in options.seed..options.seed + options.seeds {
        run_seed(Plan { seed, ..plan }, scenarios, &mut progress, &mut |verdict| {
            finished(Verdict { seed, ..verdict })
        })?;
        if plan.has_lacked_server() {
            break;
        }
    }
    Ok(())
}

/// The same options with generated prices, unless they name a recording.
fn with_moving_market(options: &Certify) -> Certify {
    let mut moving = options.clone();
    if moving.market.is_empty() {
        moving.market.push(generated::RECORDING.into());
        if moving.symbol.is_none() && !moving.symbols.is_empty() && !moving.stocks {
            moving.symbol = Some(venue::SYMBOL_DEFAULT.to_owned());
            moving.symbols.push(venue::SYMBOL_DEFAULT.to_owned());
        }
    }
    moving
}

fn run_seed(
    plan: Plan<'_>,
    scenarios: &[Scenario],
    progress: &mut Progress,
    finished: &mut dyn FnMut(Verdict) -> Result<()>,
) -> Result<()> {
    let (calm, others) = scenarios.split_first().context("no scenario")?;
    let Some(FirstRun { plan, mut run }) = first_run::run(plan, calm, progress)? else {
        return Ok(());
    };
    let pause = plan.timing.pause();
    let patience = plan.timing.patience(plan.options);
    let mut habits =
        Habits::of_calm(&run.record, &run.orders, run.trace.end, pause, &run.facts.fast_forwards);
    // A short sale needs no starting balance.
    habits.sells_first &= !run.facts.has_short_sales;
    let habits = &habits;
    let expectations = plan.expectations.unwrap_or_else(|| run.shown_expectations(pause, patience));
    run.facts.expectations = expectations;
    let calm = Calm {
        scenario: calm,
        trace: run.trace.clone(),
        orders: run.orders.clone(),
        targets: run.requests().targets(&run.calm_steps, plan.moment()),
        is_repeatable: run.is_repeatable,
        verdict: run.verdict(calm, &Habits::default().with_pause(pause), &[], patience)?,
    };
    finished(calm.verdict.clone())?;
    schedule::run(
        Plan { habits, expectations: Some(expectations), ..plan },
        &calm,
        others,
        progress,
        finished,
    )
}

/// Shows the rules of users' files to an exchange, so that a mistake in them appears at once.
fn check_user_rules(plan: Plan<'_>, scenarios: &[Scenario]) -> Result<()> {
    let files: Vec<_> =
        scenarios.iter().filter_map(|it| Some((it.file.as_ref()?, &it.rules))).collect();
    if files.is_empty() {
        return Ok(());
    }
    let exchange = Exchange::start(plan, &plan.folder.join("rules"), None)?;
    let instruments = venue::instruments(&exchange, plan.options)?;
    venue::bot_accounts(&exchange, &instruments, &scenarios[0], &plan.options.account)?;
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
