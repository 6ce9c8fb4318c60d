//! `outcry certify`: runs a user's bot through scenarios in which the exchange fails, and judges it.
//!
//! ```text
//! the bot ⇄ a recording lane with fault rules ⇄ a demo exchange ⇄ the market and the steps
//!                     │ what the bot was told        │ what happened
//!                     └──────────▶ judge ◀───────────┘
//! ```
//!
//! The judge compares each run with control runs that have no fault.
//!
//! `outcry drill bot` shares the judge.

mod bot;
mod catalog;
mod clock;
pub mod drill_report;
mod expectations;
mod inference;
mod json_form;
pub mod judge;
mod options;
pub mod positions;
pub mod record;
mod report;
mod request_kind;
mod run;
mod scenario;
mod simulation;
pub mod text;
mod timeline;
pub mod truth;
mod variants;
mod verdict;

use std::io::Write;
use std::sync::PoisonError;
use std::sync::atomic::Ordering;

use anyhow::{Context, Result};
use bot_runner::run_files::{RunFiles, kept_text};
use bot_runner::{blocked, problems};
use cli_support::Signals;
use demo_flags::generated;

pub use catalog::scenario_rules;
pub use expectations::Expectations;
pub use inference::shown_expectations;
pub use options::Certify;
use report::{Report, terminal};
pub use verdict::Status;

/// Runs the scenarios and prints each verdict as soon as it is known.
pub fn certify(options: &Certify, signals: &Signals, out: &mut dyn Write) -> Result<Status> {
    let scenarios = catalog::select(options)?;
    if options.list {
        write!(out, "{}", terminal::list(&scenarios))?;
        return Ok(Status::Passed);
    }
    options.report.iter().try_for_each(|file| file.check())?;
    options.account.check()?;
    anyhow::ensure!(
        !options.prices.is_given() || generated::is_generated(&options.market),
        "--volatility and --trend need prices that move: add --market generated"
    );
    options.isolation.check(&options.command)?;
    // That command may build the program.
    if options.before.is_none() {
        options.isolation.require_program(&options.command)?;
    }
    let folder = platform::temporary::folder("outcry-certify-");
    let mut folder = folder.context("cannot make a temporary folder: set TMPDIR")?;
    let mut report = Report {
        command: options.command_line(),
        planned: scenarios.len() * options.seeds as usize,
        has_several_seeds: options.seeds > 1,
        is_strict: options.strict,
        ..Report::dated(text::now())
    };
    let (began, position) =
        (text::now(), |name: &str| scenarios.iter().position(|it| it.name == name));
    let problems = std::sync::Mutex::<Vec<_>>::default();
    let files = RunFiles::prepare(&options.isolation)?;
    let ran = run::run_all(
        options,
        &scenarios,
        folder.path(),
        &signals.stop,
        &problems,
        &files,
        &mut |mut verdict| {
            if blocked::lack(&problems.lock().unwrap_or_else(PoisonError::into_inner)).is_some() {
                signals.stop.store(true, Ordering::Release);
                return Ok(());
            }
            let scenario =
                position(&verdict.scenario).map(|at| &scenarios[at]).context("a scenario")?;
            verdict.again = options.repeating(scenario, verdict.seed);
            verdict.other_runs.iter_mut().for_each(|run| run.seed = verdict.seed);
            write!(out, "{}", terminal::verdict(&report, &verdict))?;
            report.verdicts.push(verdict);
            if report.void_reason.is_none()
                && let Some(failure) = files.failure()
            {
                report.void_reason = Some(failure);
                signals.stop.store(true, Ordering::Release);
            }
            Ok(out.flush()?)
        },
    );
    // The list often says why the bot could not be run.
    report.problems = problems.into_inner().unwrap_or_default();
    report.void_reason = blocked::lack(&report.problems).or(report.void_reason);
    write!(out, "{}", problems::text(&report.problems))?;
    report.run_files = files.keep();
    if let (Err(_), Some(folder)) = (&ran, &report.run_files) {
        writeln!(out, "{}", kept_text(folder))?;
    }
    ran?;
    report.duration = text::now().saturating_sub(began);
    report.verdicts.sort_by_key(|it| (position(&it.scenario), it.seed));
    if report.verdicts.iter().any(|verdict| verdict.folder.is_some()) {
        folder.disable_cleanup(true);
        platform::temporary::keep(folder.path());
    }
    write!(out, "{}", terminal::summary(&report))?;
    options.report.iter().try_for_each(|file| report::write(&report, file))?;
    Ok(report.status())
}
