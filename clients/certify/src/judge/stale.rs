//! The check `stale`: the price has moved, and the bot's quotes have not followed it as in the control runs.

use std::ops::Range;

use cli_support::text::decimal;
use protocol::Price;

use super::case::{Evidence, Finding, Outcome, PriceMove};
use super::trace::Trace;
use crate::positions::PositionKey;
use crate::text::{Millis, duration};

/// A quote counts if it was open in the last third of the time since the move, or this recently.
const REQUOTE_TIME: Millis = 3_000;

pub(super) fn stale(evidence: &Evidence<'_>) -> Finding {
    let Some(moved) = evidence.case.facts.price_move else {
        return Outcome::NotTried.because("the price did not move");
    };
    let findings =
        evidence.case.trace.states.keys().filter_map(|key| compare(evidence, key, moved));
    Finding::worst(findings, "the bot does not move its orders with the price")
}

fn compare(evidence: &Evidence<'_>, key: &PositionKey, moved: PriceMove) -> Option<Finding> {
    let (run, mut windows) = (evidence.case.trace, evidence.comparison.last_windows());
    let (elapsed, patience) = (evidence.since(moved.time), evidence.case.patience);
    // A short control run may end before a slow bot's next quote.
    if elapsed >= patience && windows.iter().any(|it| it.time.end >= it.time.start + patience) {
        windows.retain(|it| it.time.end >= it.time.start + patience);
    }
    // The move has filled the orders of the other side.
    let is_buy = moved.to > moved.from;
    let last_quote = |trace: &Trace, time: Range<Millis>| {
        trace.during(key, time).iter().rev().find_map(|it| it.side(is_buy).farthest)
    };
    let distance = |price: &Price| price.0.abs_diff(moved.to.0);
    let quotes = windows.iter().map(|it| {
        let requotes = it.control.cancels.iter().any(|time| it.time.contains(time));
        last_quote(it.control, it.time.clone()).filter(|_| requotes && it.steps == run.steps.len())
    });
    let usual = quotes.collect::<Option<Vec<_>>>()?.into_iter().max_by_key(distance)?;
    let Some(own) = last_quote(run, run.end.saturating_sub(REQUOTE_TIME.max(elapsed / 3))..run.end)
    else {
        return Some(Outcome::Passed.because("has no order left at the old price"));
    };
    let text = format!(
        "quotes {} when the price has been {} for {}; without the fault, {}",
        decimal(own),
        decimal(moved.to),
        duration(elapsed),
        decimal(usual)
    );
    Some(match distance(&own) > distance(&usual) + distance(&moved.from) / 2 {
        true => evidence.after_patience(moved.time, evidence.difference(&text, None)),
        false => Outcome::Passed.because(text),
    })
}
