//! `outcry backtest`: runs an exchange with a recording and a user's bot, and reports the bot's profit and loss
//! (docs/reference/backtest.md).

mod bot;
mod compare;
mod first_start;
mod options;
mod reports;
mod results;
mod run;
mod venue;

use std::collections::BTreeSet;
use std::fs;
use std::io::Write;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use backtest::plan::{Pace, PaceFlags, Plan};
use backtest::{Outcome, Problem};
use bot_runner::folder_view::ViewPlan;
use bot_runner::notice;
use bot_runner::run_files::RunFiles;
use cli_support::Signals;
use cli_support::report_file::check_writable;

pub use options::Backtest;

/// Runs the backtest, and returns the exit code.
pub fn backtest(options: &Backtest, signals: &Signals, out: &mut dyn Write) -> Result<u8> {
    let markets = &options.markets;
    ensure!(!markets.loops, "--loop never ends, so it has no result: use it with `outcry serve`");
    ensure!(!markets.mirror_bots, "a backtest has no other bots: leave --mirror-bots out");
    let plan = Plan::of(&PaceFlags {
        skip_idle: options.skip_idle,
        lockstep: markets.lockstep,
        speed: markets.speed,
        now: markets.now,
    })?;
    options.account.check()?;
    options.isolation.check(&options.command)?;
    options.isolation.require_program(&options.command)?;
    check_paths(options)?;
    exchange::logging::hide_info();
    let comparison = &options.comparison;
    if let Some((folder, run)) =
        comparison.comparison_folder.as_deref().zip(comparison.comparison_run)
    {
        let own = compare::options_of_run(options, folder, run)?;
        let view = options.isolation.plan_of_run();
        return run_and_report(&own, plan, view.as_ref(), signals, |outcome| {
            compare::write_result(outcome, folder, run)
        });
    }
    for path in markets.market.iter().filter(|path| recordings::sample::is_sample(path)) {
        notice(&format!("{} is {}", path.display(), recordings::sample::NOTE));
    }
    if comparison.is_wanted() {
        return compare::compare(options, &signals.stop, out);
    }
    let files = RunFiles::of_single_run(&options.isolation, options.data.as_deref())?;
    let view = files.as_ref().and_then(|files| files.plan_of("run"));
    run_and_report(options, plan, view.as_ref(), signals, |outcome| {
        if let Some(files) = files {
            outcome.problems.extend(files.failure().map(Problem::ChangedFiles));
            outcome.run_files = files.keep();
        }
        reports::write(options, &*outcome, out)
    })
}

fn run_and_report(
    options: &Backtest,
    plan: Plan,
    view: Option<&ViewPlan>,
    signals: &Signals,
    report: impl FnOnce(&mut Outcome) -> Result<()>,
) -> Result<u8> {
    let mut start = (plan, None);
    let mut outcome = loop {
        start = match run::run(options, start, view, &signals.stop) {
            Ok(ControlFlow::Break(outcome)) => break outcome,
            Ok(ControlFlow::Continue(start)) => start,
            Err(error) if signals.stop.load(Ordering::Acquire) => {
                notice(&format!("{error:#}"));
                return Ok(Problem::Interrupted.exit_code());
            }
            Err(error) => return Err(error),
        };
        let (plan, _) = &start;
        notice(if plan.pace == Pace::Lockstep {
            "the bot moves the clock, so it is started again; --lockstep avoids that"
        } else {
            "the bot has failed at a rate limit, so it is started again in case it moves the clock; --lockstep or \
             --skip-idle avoids that"
        });
        options.data.as_deref().map_or(Ok(()), empty_folder)?;
    };
    report(&mut outcome)?;
    Ok(outcome.exit_code())
}

/// Fails now for what would otherwise fail after a long run.
fn check_paths(options: &Backtest) -> Result<()> {
    let reports = reports::files(options);
    let files = reports.iter().map(|file| &file.path).chain(&options.comparison.csv);
    let files = Vec::from_iter(files);
    for file in &files {
        check_writable(file)?;
        let is_same = |it: &Path| {
            fs::canonicalize(it).is_ok_and(|it| fs::canonicalize(file).ok() == Some(it))
        };
        let is_recording =
            options.markets.market.iter().chain(&options.markets.read.mark).any(|it| is_same(it));
        ensure!(
            !is_recording,
            "{} is a recording: name another file for the result",
            file.display()
        );
    }
    ensure!(
        BTreeSet::from_iter(&files).len() == files.len(),
        "two of --report, --json and --csv name the same file: give each its own"
    );
    if let Some(data) = options.data.as_ref().filter(|it| it.exists()) {
        let is_empty = node::is_empty_folder(data);
        ensure!(is_empty, "--data {}: a backtest needs a new or empty folder", data.display());
    }
    Ok(())
}

/// Removes the data of a void run. The folder was empty before it.
fn empty_folder(folder: &Path) -> Result<()> {
    let remove = || {
        fs::read_dir(folder)?.try_for_each(|entry| {
            let entry = entry?;
            match entry.file_type()?.is_dir() {
                true => fs::remove_dir_all(entry.path()),
                false => fs::remove_file(entry.path()),
            }
        })
    };
    remove().with_context(|| format!("cannot empty {}", folder.display()))
}
