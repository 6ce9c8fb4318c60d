//! Replay of NASDAQ's order flow in LOBSTER's format: a message file, and the book after each message.
//!
//! Messages are submitted as orders, and executions as the aggressor that must have caused them. The engine's
//! book is compared with every row, and its fills with every execution, both as its events report them. Data
//! that the messages lack (orders that rested before the recording, levels beyond its depth) is taken from
//! the rows, as orders of unknown arrival. docs/internals/captures.md has the results.

mod aggressor;
pub(crate) mod days;
mod format;
mod judge;
mod queues;
mod replay;
#[cfg(test)]
mod tests;

use super::report::Report;
use crate::lines;
use anyhow::Result;
use cli_support::progress::Progress;
use format::{PairReader, Step};
use marketdata::crosses;
use replay::{Replay, Tally};
use std::io::Write;
use std::path::Path;

/// Executions out of priority are the exchange's own exceptions. The allowed number is a percentage of the
/// executions of orders whose arrival was seen, with a minimum that is always allowed, because the first
/// messages of a day may re-enter orders that are older than others.
const EXCEPTIONS_PERCENT_MAX: u64 = 2;
const EXCEPTIONS_FLOOR: u64 = 50;
/// The maximum number of rows of one aggressor; a longer run is entered as several.
const RUN_LENGTH_MAX: usize = 4_096;

/// Replays a pair of files, or a zip archive with both (then `book` is `None`), and prints a line per check.
/// Returns true if all passed.
pub fn lobster(messages: &Path, book: Option<&Path>, out: &mut dyn Write) -> Result<bool> {
    let (messages, book) = lines::pair(messages, book)?;
    replay(PairReader::new(messages, book)?, out)
}

fn replay(mut steps: PairReader, out: &mut dyn Write) -> Result<bool> {
    let mut progress = Progress::new("replay", true);
    let symbol = steps.symbol().to_owned();
    let mut replay = Replay::open(&symbol, steps.depth)?;
    let Some(first) = steps.next()? else { return Ok(false) };
    replay.start(&first);
    let mut last = first.message.time;
    while let Some(step) = steps.next()? {
        progress.count(step.line, "rows");
        last = step.message.time;
        let mut run = vec![step];
        while let (Some(step), Some(next)) = (run.last(), steps.peek())
            && run.len() < RUN_LENGTH_MAX
            && is_same_aggressor(step, next)
        {
            run.extend(steps.next()?);
        }
        replay.advance(&run);
    }
    replay.compare_queues();
    drop(progress);
    let mut report = Report::new(out);
    let (depth, begin) = (steps.depth, first.message.time);
    report.note(format_args!("LOBSTER {symbol}, {depth} levels, {begin} .. {last} s"))?;
    print(&replay, report)
}

/// Whether two consecutive executions have the same time and side, and move away from the best price.
fn is_same_aggressor(step: &Step, next: &Step) -> bool {
    let (Some(one), Some(other)) = (step.execution(), next.execution()) else { return false };
    let walks_on = crosses(one.side, one.price, other.price);
    step.message.time == next.message.time && one.side == other.side && walks_on
}

fn print(replay: &Replay, mut report: Report<'_>) -> Result<bool> {
    let tally = &replay.tally;
    let [adds, reductions, deletions, executions, hidden, crosses, halts] = tally.messages;
    report.note(format_args!(
        "messages: {adds} added, {reductions} reduced, {deletions} deleted, {executions} executed, \
         {hidden} hidden executions, {crosses} crosses, {halts} halts"
    ))?;
    print_rows(replay, &mut report)?;
    print_executions(tally, &mut report)?;
    print_engine(replay, &mut report)?;
    Ok(report.verdict()?)
}

fn print_rows(replay: &Replay, report: &mut Report<'_>) -> Result<()> {
    let rows = &replay.checker.rows;
    report.check(
        rows.mismatched.count == 0 && rows.compared > 0,
        format_args!(
            "book rows: {} compared, {} equal, {} equal with a level that slid into view, \
             {} mismatched",
            rows.compared, rows.equal, rows.revealed, rows.mismatched.count
        ),
    )?;
    report.list(&rows.mismatched)?;
    let auction = replay.tally.auction_rows;
    if auction > 0 {
        report.note(format_args!("{auction} rows of a halt's crossed book were not compared"))?;
    }
    Ok(())
}

fn print_executions(tally: &Tally, report: &mut Report<'_>) -> Result<()> {
    let (executions, at_best) = (tally.executions, tally.at_best);
    report.check(
        at_best == executions,
        format_args!("executions at the best price: {at_best} of {executions}"),
    )?;
    let expected = tally.fills_expected;
    report.check(
        tally.fills_differ.count == 0 && tally.fills_equal == expected,
        format_args!(
            "engine fills equal to the executions (order, price, quantity, in turn): {} of \
             {expected}, by {} aggressors",
            tally.fills_equal, tally.aggressors
        ),
    )?;
    report.list(&tally.fills_differ)?;
    let (seen, oldest) = (tally.seen, tally.seen_oldest);
    let allowed = EXCEPTIONS_FLOOR + seen * EXCEPTIONS_PERCENT_MAX / 100;
    report.check(
        tally.exceptions.count <= allowed,
        format_args!(
            "executions of orders whose arrival was seen: {oldest} of {seen} oldest first; of \
             others: {}; {} exceptions of the exchange, at most {allowed} allowed",
            tally.unseen_oldest, tally.exceptions.count
        ),
    )?;
    report.list(&tally.exceptions)?;
    let text = format!("trades of orders that the exchange let rest: {}", tally.unprinted.count);
    Ok(report.check_none(&tally.unprinted, text)?)
}

fn print_engine(replay: &Replay, report: &mut Report<'_>) -> Result<()> {
    let queues = &replay.tally.queues;
    let text = format!(
        "queues in order of arrival: {} levels compared, {} mismatched",
        replay.tally.queues_compared, queues.count
    );
    report.check_none(queues, text)?;
    Ok(replay.venue.print(replay.held(), report)?)
}
