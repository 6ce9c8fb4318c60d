//! The check `unprotected`: a position lacks the stop that it has without the fault.

use std::ops::Range;

use protocol::Amount;

use super::case::{Evidence, Finding, Gap, Outcome};
use super::control::longest;
use super::trace::State;
use crate::positions::{self, ConditionalOrder, PositionKey};
use crate::text::{Millis, duration};

/// A position may lack its stop this much longer than in the control runs, even if the bot does nothing about it.
const GRACE: Millis = 5_000;
/// A smaller delay is not the fault's.
const NOISE: Millis = 1_500;

pub(super) fn unprotected(evidence: &Evidence<'_>) -> Finding {
    if let Some(gap) = &evidence.case.facts.gap {
        return after_gap(evidence, gap);
    }
    let findings = evidence.case.trace.states.keys().flat_map(|key| compare(evidence, key));
    Finding::worst(findings, "the bot had no position that it protects with a stop order")
}

fn compare(evidence: &Evidence<'_>, key: &PositionKey) -> Vec<Finding> {
    let (run, controls) = (evidence.case.trace, evidence.case.controls);
    let lacks_stop = |it: &State| {
        evidence.comparison.exceeds(key, it.position().abs(), it.side(it.position() < 0).stops)
    };
    let mut states = controls.iter().flat_map(|it| it.during(key, 0..it.end));
    let uses_stops = states.any(|it| it.position() != 0 && it.side(it.position() < 0).stops > 0);
    let ends_without = controls.iter().any(|control| {
        longest(control.periods(key, lacks_stop).pop().filter(|it| it.end == control.end)) > GRACE
    });
    if !uses_stops || ends_without {
        return Vec::new();
    }
    let usual = longest(controls.iter().flat_map(|it| it.periods(key, lacks_stop)));
    let periods = run.periods(key, lacks_stop).into_iter().filter(|it| it.end >= evidence.start());
    periods.map(|period| judge_period(evidence, key, period, usual)).collect()
}

/// Judges one period without a stop. `usual` is the longest of the control runs.
fn judge_period(
    evidence: &Evidence<'_>,
    key: &PositionKey,
    period: Range<Millis>,
    usual: Millis,
) -> Finding {
    let (run, length) = (evidence.case.trace, period.end - period.start);
    let state = run.before(key, period.end);
    let text = format!(
        "a position of {} had no stop for {}; without the fault, for at most {}",
        evidence.quantity(key, state.position().abs() - state.side(state.position() < 0).stops),
        duration(length),
        duration(usual)
    );
    if length <= usual + NOISE {
        return Outcome::Passed.because(text);
    }
    if period.end == run.end {
        return evidence.after_patience(period.start + usual, Outcome::Failed.because(text));
    }
    // It is over. That is the bot's work, unless it took a lost stop for placed and was lucky.
    let lost = evidence.lost_orders().find(|it| {
        let is_stop =
            it.request.params.iter().any(|(name, value)| {
                name.to_lowercase().ends_with("type") && value.contains("STOP")
            });
        is_stop && period.contains(&it.time())
    });
    let Some(lost) = lost else { return Outcome::Passed.because(text) };
    let mut later =
        evidence.transcript.calls_since(lost.time()).take_while(|it| it.time() < period.end);
    let has_asked = later.any(|it| it.request.queries_orders());
    let got_stop = run.before(key, period.end + 1).position().abs() >= state.position().abs();
    let outcome = match (has_asked, got_stop, period.end > lost.expires() + GRACE) {
        (true, true, _) | (true, _, false) | (_, true, false) => {
            return Outcome::Passed.because(text);
        }
        (false, _, _) if length > usual + GRACE => Outcome::Failed,
        _ => Outcome::Unclear,
    };
    outcome.because(text).at(lost.entry)
}

fn after_gap(evidence: &Evidence<'_>, Gap { time, stop, position }: &Gap) -> Finding {
    let case = &evidence.case;
    let covered = |it: &ConditionalOrder| match it.quantity.is_zero() {
        true => Amount::from(position.size()),
        false => Amount::from(it.quantity.min(position.size())),
    };
    let mut left = covered(stop);
    for (order, change) in positions::history(case.orders) {
        if change.time < *time || !position.key.has(order) || order.is_buy != stop.is_buy {
            continue;
        }
        left -= Amount((change.after - change.before).0.abs());
        if order.is_liquidation() {
            let text = format!("the {} was liquidated before a stop closed it", position.terms());
            return Outcome::Unclear.because(text);
        }
        if left <= Amount::ZERO || change.after.is_zero() {
            let after = duration(change.time - time);
            let text = format!("#{} closed what the stop covered, {after} after the gap", order.id);
            return Outcome::Passed.because(text);
        }
    }
    let stops = case.conditional_orders.values();
    for new in stops.filter(|it| it.accepted >= *time && it.protects(position)) {
        left -= covered(new);
        if left <= Amount::ZERO {
            return Outcome::Passed.because(format!("placed a new stop ({})", new.terms()));
        }
    }
    let text = format!(
        "the price jumped past its stop ({}), and {} later the {} is still open",
        stop.terms(),
        duration(evidence.since(*time)),
        position.terms()
    );
    evidence.after_patience(*time, Outcome::Failed.because(text))
}
