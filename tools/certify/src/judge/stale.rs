//! The check `stale`: the price has moved, and the bot's quotes have not followed it as in the control runs (section 6).

use std::ops::Range;

use cli_support::text::decimal;
use protocol::{Price, Side};

use super::case::{Finding, Outcome, PriceMove};
use super::control::Window;
use super::evidence::Evidence;
use super::percent::Percent;
use super::trace::Trace;
use crate::positions::PositionKey;
use crate::text::{Millis, duration};

/// A run may end between a cancel and the next quote. So a quote counts if it was open this recently, or within the
/// time since the move over this divisor.
const REQUOTE_TIME: Millis = 3_000;
const RECENT_DIVISOR: Millis = 3;
/// A quote that lags by more than this share of the move is nearer to the old price than to the new one.
const LAG_MAX: Percent = Percent(50);

pub(super) fn stale(evidence: &Evidence<'_>) -> Finding {
    let Some(moved) = evidence.case.facts.price_move else {
        return Outcome::NotTried.because("the price did not move");
    };
    let findings = evidence.case.trace.states.keys().filter_map(|key| {
        let usual = usual_quote(evidence, key, moved)?;
        Some(compare_quote(evidence, key, moved, usual))
    });
    Finding::worst(findings, "the bot does not move its orders with the price")
}

/// The farthest order on the side that the price has left. The move has filled those of the other side.
fn last_quote(
    trace: &Trace,
    key: &PositionKey,
    moved: PriceMove,
    time: Range<Millis>,
) -> Option<Price> {
    let side = if moved.to > moved.from { Side::Buy } else { Side::Sell };
    trace.during(key, time).iter().rev().find_map(|state| state.of(side).farthest)
}

fn distance(price: Price, moved: PriceMove) -> u64 {
    price.0.abs_diff(moved.to.0)
}

/// Rule 6.1: the worst quote of the control runs. `None` unless all of them move their orders.
fn usual_quote(evidence: &Evidence<'_>, key: &PositionKey, moved: PriceMove) -> Option<Price> {
    let patience = evidence.case.patience;
    let mut windows = evidence.comparison.last_windows();
    // A short control run may end before a slow bot's next quote.
    let is_long = |window: &Window<'_>| window.time.end >= window.time.start + patience;
    if evidence.since(moved.time) >= patience && windows.iter().any(is_long) {
        windows.retain(is_long);
    }
    let mut quotes = Vec::new();
    for Window { control, steps, time } in windows {
        let requotes = control.cancels.iter().any(|cancel| time.contains(cancel));
        if !requotes || steps != evidence.case.trace.steps.len() {
            return None;
        }
        quotes.push(last_quote(control, key, moved, time)?);
    }
    quotes.into_iter().max_by_key(|quote| distance(*quote, moved))
}

/// Rule 6.2.
fn compare_quote(
    evidence: &Evidence<'_>,
    key: &PositionKey,
    moved: PriceMove,
    usual: Price,
) -> Finding {
    let run = evidence.case.trace;
    let elapsed = evidence.since(moved.time);
    let recently = run.end.saturating_sub(REQUOTE_TIME.max(elapsed / RECENT_DIVISOR))..run.end;
    let Some(own) = last_quote(run, key, moved, recently) else {
        return Outcome::Passed.because("has no order left at the old price");
    };
    let text = format!(
        "quotes {} when the price has been {} for {}; without the fault, {}",
        decimal(own),
        decimal(moved.to),
        duration(elapsed),
        decimal(usual)
    );
    if distance(own, moved) <= distance(usual, moved) + LAG_MAX.of(distance(moved.from, moved)) {
        return Outcome::Passed.because(text);
    }
    evidence.after_patience(moved.time, evidence.difference(&text, None))
}
