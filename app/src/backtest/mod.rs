//! `outcry backtest`: runs an exchange with a recording and a user's bot, and reports the bot's profit and loss
//! (docs/reference/backtest.md).

mod bot;
mod compare;
mod options;
mod results;
mod run;
mod venue;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{BufWriter, Write, stderr};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use backtest::plan::{PaceFlags, Plan};
use backtest::{Mode, Outcome, Problem, html, write_json};
use bot_runner::notice;
use cli_support::Signals;
use cli_support::report_file::check_writable;

pub use options::Backtest;
use options::is_standard_output;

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
    check_paths(options)?;
    crate::logging::hide_info();
    let comparison = &options.comparison;
    if let Some((folder, run)) =
        comparison.comparison_folder.as_deref().zip(comparison.comparison_run)
    {
        let own = compare::options_of_run(options, folder, run)?;
        return run_and_report(&own, plan, signals, |outcome| {
            compare::write_result(outcome, folder, run)
        });
    }
    for path in markets.market.iter().filter(|path| backtest::sample::is_sample(path)) {
        notice(&format!("{} is {}", path.display(), backtest::sample::NOTE));
    }
    if comparison.is_wanted() {
        return compare::compare(options, &signals.stop, out);
    }
    run_and_report(options, plan, signals, |outcome| write_reports(options, outcome, out))
}

fn run_and_report(
    options: &Backtest,
    mut plan: Plan,
    signals: &Signals,
    report: impl FnOnce(&Outcome) -> Result<()>,
) -> Result<u8> {
    let outcome = loop {
        plan = match run::run(options, plan, &signals.stop) {
            Ok(ControlFlow::Break(outcome)) => break outcome,
            Ok(ControlFlow::Continue(plan)) => plan,
            Err(error) if signals.stop.load(Ordering::Acquire) => {
                notice(&format!("{error:#}"));
                return Ok(Problem::Interrupted.exit_code());
            }
            Err(error) => return Err(error),
        };
        notice(match plan.mode() {
            Mode::Lockstep => {
                "the bot moves the clock, so it is started again; --lockstep avoids that"
            }
            _ => "the bot has not moved the clock, so it is started again; --speed 1 avoids that",
        });
        options.data.as_deref().map_or(Ok(()), empty_folder)?;
    };
    report(&outcome)?;
    Ok(outcome.exit_code())
}

/// Fails now for what would otherwise fail after a long run.
fn check_paths(options: &Backtest) -> Result<()> {
    let json = options.json.iter().filter(|it| !is_standard_output(it));
    let files = Vec::from_iter(options.report.iter().chain(json).chain(&options.comparison.csv));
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

fn write_reports(options: &Backtest, outcome: &Outcome, out: &mut dyn Write) -> Result<()> {
    let cannot_write = |path: &Path| format!("cannot write {}", path.display());
    // A reader that closes the pipe early must not cost the files.
    let printed = match options.json.as_deref().filter(|it| is_standard_output(it)) {
        Some(_) => write!(stderr(), "{outcome}").and_then(|()| write_json(outcome, out)),
        None => write!(out, "{outcome}"),
    };
    let printed = printed.and_then(|()| out.flush());
    if let Some(path) = &options.report {
        fs::write(path, html(outcome)).with_context(|| cannot_write(path))?;
        notice(&format!("the report is in {}", path.display()));
    }
    if let Some(path) = options.json.as_ref().filter(|it| !is_standard_output(it)) {
        let written = File::create(path).map(BufWriter::new).and_then(|mut file| {
            write_json(outcome, &mut file)?;
            file.flush()
        });
        written.with_context(|| cannot_write(path))?;
    }
    Ok(printed?)
}
