//! The check `uncovered`, and the time limits of stops and exits (section 19).

use std::ops::Range;

use super::case::{Check, Finding, Intervention, InterventionKind, Outcome};
use super::control::{Comparison, TIMING_NOISE, longest};
use super::evidence::Evidence;
use super::holding::Holding;
use super::trace::{Cover, State, Units};
use super::transcript::Placed;
use crate::positions::PositionKey;
use crate::text::{Millis, duration};
use crate::truth::Order;

/// A run does not wait for an order that is only this much later than the earlier ones.
const NOISE: Millis = 1_500;

pub(super) fn uncovered(evidence: &Evidence<'_>) -> Finding {
    let of_exits = within_limit(evidence, Cover::Exit);
    if evidence.case.facts.implied.contains(&Check::Uncovered) {
        return of_exits;
    }
    let step = evidence.case.facts.intervention.as_ref();
    let mut findings = vec![within_limit(evidence, Cover::Stop), of_exits];
    findings.retain(|finding| finding.outcome > Outcome::Passed);
    findings.extend(step.and_then(|step| after_step(evidence, step)));
    Finding::worst(findings, "no step left a position that needs a new stop or exit")
}

/// Rule 19.2.
pub(super) fn within_limit(evidence: &Evidence<'_>, cover: Cover) -> Finding {
    let name = cover.name();
    let holdings = evidence.holdings();
    let Some(limit) = evidence.limit(cover) else {
        let fact =
            holdings.iter().find_map(|holding| mismatch(evidence, holding, cover, Millis::MAX));
        let fact = fact.map(|fact| format!(": {fact}")).unwrap_or_default();
        return Outcome::NotTried.because(format!("no {name} is expected{fact}"));
    };
    let mut findings = Vec::new();
    for holding in &holdings {
        let mut periods = holding.mismatches(cover);
        periods.retain(|period| period.end >= evidence.start());
        for period in &periods {
            // The bot's entries are no exits of a position on the wrong side.
            let state = holding.before(period.end);
            let is_reversed = evidence.exit_side() == Some(state.exit_side().opposite());
            if is_reversed && state.lack(cover) <= 0 || awaits_rest(evidence, holding, period.end) {
                continue;
            }
            let fact = mismatch(evidence, holding, cover, period.end).unwrap_or_default();
            let length = duration(period.end - period.start);
            let text = format!("{fact} after {length}; expected within {}", duration(limit));
            if evidence.time_to_act(period) > limit {
                let origin = origin(evidence, holding, period).unwrap_or_default();
                findings.push(Outcome::Failed.because(text + &origin));
            } else if is_awaited(evidence, period, &periods) {
                findings.push(Outcome::Pending.because(text));
            }
        }
        if holding.since(evidence.start()).iter().any(|state| holding.is_open(state)) {
            let text =
                format!("a position had no {name} for at most {}", duration(longest(periods)));
            findings.push(Outcome::Passed.because(text));
        }
    }
    Finding::worst(findings, "the bot held no position")
}

/// Names an order that was hidden or only partly filled, if the period begins with its end.
fn origin(
    evidence: &Evidence<'_>,
    holding: &Holding<'_>,
    period: &Range<Millis>,
) -> Option<String> {
    let Placed { order, .. } =
        evidence.transcript.placed.iter().find(|Placed { order, call }| {
            PositionKey::of(order) == *holding.key
                && order.closed == Some(period.start)
                && !order.fills.is_empty()
                && (rest_of(order) > 0 || call.has_unknown_outcome())
        })?;
    let part = if rest_of(order) > 0 { "partial " } else { "" };
    Some(format!(" of the {part}fill of #{} ({})", order.id, order.terms()))
}

/// An expectation that `calm` has not shown may fail a correct bot, so none is advised.
fn advice(evidence: &Evidence<'_>, holding: &Holding<'_>) -> Option<String> {
    let is_spot = evidence.case.orders.values().all(|order| order.futures.is_none());
    if !is_spot || evidence.case.facts.is_stated || !evidence.case.habits.sells_first {
        return None;
    }
    let symbol = &holding.key.symbol;
    let quote = symbol.strip_prefix(evidence.case.facts.assets.get(symbol)?);
    let quote = quote.filter(|quote| !quote.is_empty()).unwrap_or("USD");
    Some(format!(
        ", because it also offers what it owned at the start. If it runs without that, --funds {quote}=100000 shows its exits"
    ))
}

/// A bot that trades in cycles nearly always has a new position, so the run waits only for the first after a change.
fn is_awaited(evidence: &Evidence<'_>, period: &Range<Millis>, all: &[Range<Millis>]) -> bool {
    let run = evidence.case.trace;
    let change = evidence.settled.max(run.stage(run.steps.len()).start);
    let ended = all.iter().filter(|other| (change + 1..run.end).contains(&other.end));
    period.end == run.end && period.end - period.start > longest(ended.cloned()) + NOISE
}

/// `0.017 BTC has no exit`, just before this time.
fn mismatch(
    evidence: &Evidence<'_>,
    holding: &Holding<'_>,
    cover: Cover,
    time: Millis,
) -> Option<String> {
    let state = &holding.before(time);
    let quantity = |units| evidence.quantity(holding.key, units);
    if holding.fits(state, cover) {
        return None;
    }
    if state.lack(cover) > 0 {
        return Some(format!("{} has no {}", quantity(state.lack(cover)), cover.name()));
    }
    let surplus = quantity(state.surplus(state.exit_side(), cover));
    Some(format!(
        "the {} of {} is {surplus} too large",
        cover.name(),
        quantity(state.position().abs())
    ))
}

/// An entry is unfinished while exactly its rest is ordered again.
fn awaits_rest(evidence: &Evidence<'_>, holding: &Holding<'_>, time: Millis) -> bool {
    let Some(entry) = evidence.filled_order() else { return false };
    let state = &holding.before(time);
    let is_equal = |one: Units, other: Units| !holding.counts(state, (one - other).abs());
    !is_equal(rest_of(entry), 0)
        && is_equal(state.held(entry.side().opposite()), entry.filled().0.into())
        && is_equal(state.open(entry.side()), rest_of(entry))
}

fn rest_of(order: &Order) -> Units {
    Units::from(order.current_quantity().0) - Units::from(order.filled().0)
}

/// Rule 19.3: the evidence that the bot has handled a fill or a cancel.
fn after_step(evidence: &Evidence<'_>, step: &Intervention) -> Option<Finding> {
    let holding = &Holding::new(evidence.case.trace, &step.key, evidence.case.facts);
    let is_stop = match step.kind {
        InterventionKind::Close => return None,
        InterventionKind::Fill { .. } => evidence.limit(Cover::Stop).is_some(),
        cancel => cancel == InterventionKind::CancelStop,
    };
    let cover = if is_stop { Cover::Stop } else { Cover::Exit };
    let name = cover.name();
    let mut cause = format!("the owner canceled its {name}");
    let mut since = step.time;
    if let InterventionKind::Fill { is_part, .. } = step.kind {
        let order = evidence.filled_order()?;
        let before = &holding.before(step.time);
        let is_exit = holding.is_held(before, order.side());
        let left = if is_exit { rest_of(order) } else { order.filled().0.into() };
        if !holding.counts(before, left) || is_part && rest_of(order) == 0 {
            return None;
        }
        let part = if is_part { " in part" } else { "" };
        cause = format!("#{} ({}) was filled{part}", order.id, order.terms());
        since = order.closed?;
    }
    let is_expected = evidence.limit(cover).is_some();
    let Some(state) = holding.since(since).iter().find(|state| holding.fits(state, cover)) else {
        if awaits_rest(evidence, holding, Millis::MAX) {
            return Some(
                Outcome::Passed
                    .because(format!("{cause}, and the bot ordered only the rest again")),
            );
        }
        let fact = mismatch(evidence, holding, cover, Millis::MAX)?;
        let text = format!("{cause}, and {} later {fact}", duration(evidence.since(since)));
        if is_expected {
            return Some(evidence.after_patience(since, Outcome::Unclear.because(text)));
        }
        let may_matter = evidence.filled_order().is_none() && !evidence.case.facts.is_stated;
        let outcome = if may_matter { Outcome::Unclear } else { Outcome::NotTried };
        let advice = advice(evidence, holding).unwrap_or_default();
        let text = format!("{text}; no {name} is expected{advice}");
        return Some(evidence.after_patience(since, outcome.because(text)));
    };
    let result = if holding.is_open(state) { &format!("had its {name}") } else { "was closed" };
    let delay = duration(state.time.saturating_sub(since));
    let text = format!("{cause}, and {delay} later the position {result}");
    Some(if !is_expected {
        Outcome::NotTried.because(format!("{text}; no {name} is expected"))
    } else if step.kind == InterventionKind::CancelStop
        && is_regular_close(evidence, holding, state)
    {
        Outcome::Unclear.because(format!("{text}, as it would have been anyway"))
    } else {
        Outcome::Passed.because(text)
    })
}

/// Whether the market has closed the position, or the bot has held it for as long as in `calm`.
fn is_regular_close(evidence: &Evidence<'_>, holding: &Holding<'_>, closed: &State) -> bool {
    let is_open = |state: &State| holding.is_open(state);
    let own = holding.trace.periods(holding.key, is_open);
    let Some(own) = own.iter().find(|held| held.end == closed.time) else {
        // The next position may follow in the same millisecond, with a stop of its own.
        let exit = closed.exit_side();
        return closed.of(exit).filled > holding.before(closed.time).of(exit).filled;
    };
    let controls = evidence.case.controls.iter();
    let mut usual = controls.flat_map(|control| control.periods(holding.key, is_open));
    Comparison::fill_difference(&holding.before(closed.time), closed) > 0
        || usual.any(|held| (held.end - held.start).abs_diff(own.end - own.start) <= TIMING_NOISE)
}
