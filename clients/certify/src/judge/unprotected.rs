//! The check `unprotected`: a position lacks the stop that it has without the fault (section 5).

use std::ops::Range;

use protocol::Amount;

use super::case::{Finding, Gap, Outcome};
use super::control::longest;
use super::evidence::Evidence;
use super::trace::{State, Units};
use super::transcript::Call;
use crate::positions::{self, ConditionalOrder, Position, PositionKey};
use crate::text::{Millis, duration};

/// A position may lack its stop this much longer than in the control runs, even if the bot does nothing about it.
const GRACE: Millis = 5_000;
/// A smaller delay is not the fault's.
const NOISE: Millis = 1_500;

pub(super) fn unprotected(evidence: &Evidence<'_>) -> Finding {
    if let Some(gap) = &evidence.case.facts.gap {
        return after_gap(evidence, gap);
    }
    let run = evidence.case.trace;
    let mut findings = Vec::new();
    for key in run.states.keys() {
        let Some(usual) = usual_time_without_stop(evidence, key) else { continue };
        for period in run.periods(key, |state| lacks_stop(evidence, key, state)) {
            if period.end >= evidence.start() {
                findings.push(judge_period(evidence, key, period, usual));
            }
        }
    }
    Finding::worst(findings, "the bot had no position that it protects with a stop order")
}

fn protected(state: &State) -> Units {
    state.of(state.exit_side()).stops
}

fn lacks_stop(evidence: &Evidence<'_>, key: &PositionKey, state: &State) -> bool {
    evidence.comparison.exceeds(key, state.position().abs(), protected(state))
}

/// Rule 5.1: the longest in the control runs. `None` if they do not always protect this position.
fn usual_time_without_stop(evidence: &Evidence<'_>, key: &PositionKey) -> Option<Millis> {
    let controls = evidence.case.controls;
    let lacks_stop = |state: &State| lacks_stop(evidence, key, state);
    let mut states = controls.iter().flat_map(|control| control.states_of(key));
    let uses_stops = states.any(|state| state.position() != 0 && protected(state) > 0);
    let at_end =
        longest(controls.iter().filter_map(|control| control.final_period(key, lacks_stop)));
    if !uses_stops || at_end > GRACE {
        return None;
    }
    Some(longest(controls.iter().flat_map(|control| control.periods(key, lacks_stop))))
}

/// Rule 5.2: one period without a stop.
fn judge_period(
    evidence: &Evidence<'_>,
    key: &PositionKey,
    period: Range<Millis>,
    usual: Millis,
) -> Finding {
    let run = evidence.case.trace;
    let length = period.end - period.start;
    let state = run.before(key, period.end);
    let text = format!(
        "a position of {} had no stop for {}; without the fault, for at most {}",
        evidence.quantity(key, state.position().abs() - protected(&state)),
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
    let lost = evidence
        .lost_orders()
        .find(|call| call.request.places_stop() && period.contains(&call.time()));
    let Some(lost) = lost else { return Outcome::Passed.because(text) };
    match after_lost_stop(evidence, key, lost, period, usual) {
        Outcome::Passed => Outcome::Passed.because(text),
        outcome => outcome.because(text).at(lost.entry),
    }
}

/// Rule 5.3: any two of three signs show that the bot has handled the loss.
fn after_lost_stop(
    evidence: &Evidence<'_>,
    key: &PositionKey,
    lost: &Call<'_>,
    period: Range<Millis>,
    usual: Millis,
) -> Outcome {
    let later = evidence.transcript.calls_since(lost.time());
    let has_asked =
        later.take_while(|call| call.time() < period.end).any(|call| call.request.queries_orders());
    let size_before = |time| evidence.case.trace.before(key, time).position().abs();
    let got_stop = size_before(period.end + 1) >= size_before(period.end);
    let is_prompt = period.end <= lost.expires() + GRACE;
    if (has_asked && got_stop) || (is_prompt && (has_asked || got_stop)) {
        Outcome::Passed
    } else if !has_asked && period.end - period.start > usual + GRACE {
        Outcome::Failed
    } else {
        Outcome::Unclear
    }
}

fn covered(stop: &ConditionalOrder, position: &Position) -> Amount {
    let closes_all = stop.quantity.is_zero();
    Amount::from(if closes_all { position.size() } else { stop.quantity.min(position.size()) })
}

/// Rule 5.4.
fn after_gap(evidence: &Evidence<'_>, Gap { time, stop, position }: &Gap) -> Finding {
    let case = &evidence.case;
    let mut left = covered(stop, position);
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
    let orders = case.conditional_orders.values();
    for new_stop in orders.filter(|order| order.accepted >= *time && order.protects(position)) {
        left -= covered(new_stop, position);
        if left <= Amount::ZERO {
            return Outcome::Passed.because(format!("placed a new stop ({})", new_stop.terms()));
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
