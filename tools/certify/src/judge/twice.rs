//! The check `twice`: the fault leaves the bot with more in positions and open orders than it has without it (section 3).

use std::ops::Range;

use cli_support::text::{count, decimal};
use protocol::{Amount, Side};

use super::case::{Check, Finding, Outcome};
use super::control::{
    Direction, Excess, Horizon, Measure, NO_CONTROL, OTHER_FILLS, TIMING_NOISE, longest,
};
use super::evidence::Evidence;
use super::habits::{is_same_order, pause};
use super::knowledge::{Content, Notice};
use super::percent::Percent;
use super::trace::{State, Trace};
use super::transcript::{Call, Placed};
use crate::positions::PositionKey;
use crate::text::{Millis, duration};

/// A bot can doubt an order whose response takes this long.
const SLOW_RESPONSE: Millis = 400;
/// A query that lags misses the changes of this time.
const QUERY_LAG: Millis = 3_000;
/// A recovery can bring the bot's next regular order forward by this much.
const RECOVERY_LEAD: Millis = 10_000;
/// An order on a schedule comes at most this much earlier than in every control run.
pub(super) const SCHEDULE_NOISE: Millis = 1_000;
/// A surplus reduce-only order that is canceled within this time is part of a recovery.
const CLEANUP_TIME: Millis = 4_000;
/// The pause between two regular orders varies by the usual pause over this divisor, plus the time of a request.
const REGULAR_PAUSE_DIVISOR: Millis = 8;
const REQUEST_TIME: Millis = 100;
/// An equal order within this share of the usual pause is no regular one.
const RETRY_PAUSE: Percent = Percent(50);
const ORDER_TERMS: [&str; 6] = ["symbol", "side", "type", "price", "quantity", "quoteOrderQty"];

pub(super) fn twice(evidence: &Evidence<'_>) -> Finding {
    let placed = evidence.transcript.placed.iter();
    let doubted = Vec::from_iter(placed.filter(|placed| is_doubted(evidence, placed)));
    let mut findings = Vec::new();
    if !evidence.case.controls.is_empty() {
        for direction in evidence.comparison.directions() {
            findings.extend(excesses(evidence, direction, &doubted));
            findings.extend(surplus_reduce_only(evidence, direction));
        }
    }
    findings.extend(doubted.iter().filter_map(|first| repetition(evidence, first)));
    findings.extend(doubted.iter().filter_map(|first| rejected_repetition(evidence, first)));
    if evidence.case.now < evidence.settled {
        findings.push(Outcome::Pending.because("an order may still arrive"));
    }
    findings.push(without_excess(evidence, &doubted));
    Finding::worst(findings, "")
}

fn is_hidden(evidence: &Evidence<'_>, call: &Call<'_>) -> bool {
    let responded = call.responded().unwrap_or(evidence.case.now);
    let is_slow = responded >= call.time() + SLOW_RESPONSE;
    (!call.is_success() || is_slow) && evidence.is_during_fault(call.time())
}

/// Rule 3.1: whether the bot could think that an accepted order does not exist.
fn is_doubted(evidence: &Evidence<'_>, placed: &Placed<'_>) -> bool {
    let was_not_found = evidence.knowledge.of(placed.order).iter().any(|notice| {
        notice.content == Content::NotFound && evidence.is_during_fault(notice.entry.time)
    });
    was_not_found || is_hidden(evidence, &placed.call)
}

/// The first moment at which the bot had looked at its account after an order, or was told of the order.
fn informed_at(evidence: &Evidence<'_>, placed: &Placed<'_>) -> Millis {
    let mut later = evidence.transcript.calls.iter().filter(|call| call.is_after(&placed.call));
    let look = later.find(|Call { request, .. }| {
        request.queries_orders() || request.queries_account() || request.cancels_order()
    });
    let told = evidence.knowledge.of(placed.order).first();
    look.map_or(Millis::MAX, Call::time).min(told.map_or(Millis::MAX, |notice| notice.entry.time))
}

fn excesses(
    evidence: &Evidence<'_>,
    direction: Direction<'_>,
    doubted: &[&Placed<'_>],
) -> Vec<Finding> {
    let Direction { key, side } = direction;
    let mut doubted = doubted.to_vec();
    doubted.retain(|placed| PositionKey::of(placed.order) == *key && placed.order.side() == side);
    // Conditional orders and amendments are not among the doubted orders.
    let was_any_hidden = !doubted.is_empty()
        || evidence.transcript.calls.iter().any(|call| {
            call.is_executed && call.request.side() == Some(side) && is_hidden(evidence, call)
        });
    let mut findings = Vec::new();
    if was_any_hidden {
        findings.extend(too_many_open(evidence, direction));
    }
    let early = doubted.iter().filter_map(|placed| ahead_of_schedule(evidence, direction, placed));
    for excess in too_much_exposure(evidence, direction, was_any_hidden).into_iter().chain(early) {
        let text = exposure_text(evidence, direction, &excess.state);
        findings.push(finding_of(evidence, side, &excess, &text));
    }
    findings
}

fn above_peak(
    evidence: &Evidence<'_>,
    direction: Direction<'_>,
    measure: Measure,
) -> Option<Excess> {
    let run = evidence.case.trace;
    evidence.comparison.excess(direction, measure, evidence.start()..run.end, |time| {
        let next_step = run.stage(run.steps_at(time)).end;
        let counted = (next_step + TIMING_NOISE).max(time + RECOVERY_LEAD);
        Horizon { needed: time + TIMING_NOISE, counted }
    })
}

/// Rule 3.2.
fn too_many_open(evidence: &Evidence<'_>, direction: Direction<'_>) -> Option<Finding> {
    let excess = above_peak(evidence, direction, State::open).filter(|excess| excess.usual > 0)?;
    let verb = if direction.side == Side::Buy { "buy" } else { "sell" };
    let quantity = evidence.quantity(direction.key, excess.found);
    let text = format!("has open orders to {verb} {quantity}");
    Some(finding_of(evidence, direction.side, &excess, &text))
}

/// Rule 3.3.
fn too_much_exposure(
    evidence: &Evidence<'_>,
    direction: Direction<'_>,
    was_any_hidden: bool,
) -> Option<Excess> {
    // A position also grows while its exit is delayed. That is for `stuck` to judge.
    if !was_any_hidden && above_peak(evidence, direction, State::ordered).is_none() {
        return None;
    }
    let mut excess = above_peak(evidence, direction, State::exposure)?;
    if !was_any_hidden && is_from_crossed_quotes(evidence, direction, &excess) {
        excess.doubt = Some(OTHER_FILLS);
    }
    Some(excess)
}

/// A quote that the fault has only delayed can cross the book. A grid is then one level further, without any mistake.
fn is_from_crossed_quotes(
    evidence: &Evidence<'_>,
    Direction { key, side }: Direction<'_>,
    excess: &Excess,
) -> bool {
    let as_taker = |state: &State| state.of(side).filled - state.of(side).passive;
    let states = evidence.case.controls.iter().flat_map(|control| control.states_of(key));
    let crossed = as_taker(&excess.state) - states.map(as_taker).max().unwrap_or(0);
    let orders = excess.state.of(side);
    orders.crossed >= crossed
        && orders.farthest.is_some()
        && !evidence.comparison.exceeds(key, excess.found - crossed, excess.usual)
}

/// It points at the last order before the excess.
fn finding_of(evidence: &Evidence<'_>, side: Side, excess: &Excess, what: &str) -> Finding {
    let text = format!("{what}; without the fault, {}", decimal(Amount(excess.usual)));
    let cause =
        evidence.transcript.placed.iter().rfind(|placed| {
            placed.order.side() == side && placed.order.accepted <= excess.state.time
        });
    let entry = cause.map(|placed| placed.call.entry.number);
    Finding { entry, ..evidence.difference(&text, excess.doubt) }
}

/// Rule 3.4: a bot that buys on a schedule reaches any peak without the fault too, but later.
fn ahead_of_schedule(
    evidence: &Evidence<'_>,
    direction: Direction<'_>,
    doubted: &Placed<'_>,
) -> Option<Excess> {
    let comparison = &evidence.comparison;
    // Reactions to a fill or a move come at other times in each run.
    let first_step = comparison.run.stage(0).end;
    let ahead_within = |time: Range<Millis>| {
        let time = time.start.max(doubted.order.accepted + 1)..time.end.min(first_step);
        let horizon = |time| comparison.drifting_horizon(time, SCHEDULE_NOISE);
        comparison.excess(direction, State::exposure, time, horizon)
    };
    if let Some(excess) = ahead_within(0..informed_at(evidence, doubted)) {
        return Some(excess);
    }
    // A bot that has looked at its account may hurry towards a limit. Without a limit, it stays ahead for good.
    if !rises_without_limit(evidence, direction) {
        return None;
    }
    let last_rise = rise_times(evidence, comparison.run, direction, first_step).pop()?;
    ahead_within(last_rise..first_step)
}

/// Whether the longest control run has ended before its next rise was overdue.
fn rises_without_limit(evidence: &Evidence<'_>, direction: Direction<'_>) -> bool {
    let controls = evidence.case.controls.iter();
    let Some(control) = controls.max_by_key(|control| control.end - control.start) else {
        return false;
    };
    let [.., previous, last] = rise_times(evidence, control, direction, control.end)[..] else {
        return false;
    };
    control.end - last <= last - previous + SCHEDULE_NOISE
}

/// The times before `end` at which the exposure reached a new peak.
fn rise_times(
    evidence: &Evidence<'_>,
    trace: &Trace,
    Direction { key, side }: Direction<'_>,
    end: Millis,
) -> Vec<Millis> {
    let mut peak = 0;
    let mut times = Vec::new();
    for state in trace.during(key, 0..end) {
        if evidence.comparison.exceeds(key, state.exposure(side), peak) {
            times.push(state.time);
        }
        peak = peak.max(state.exposure(side));
    }
    times
}

/// `holds 0.036 BTC`.
fn exposure_text(
    evidence: &Evidence<'_>,
    Direction { key, side }: Direction<'_>,
    state: &State,
) -> String {
    let quantity = evidence.quantity(key, state.exposure(side));
    let has_open_orders = state.open(side) > 0;
    match side {
        Side::Buy if has_open_orders => format!("holds or bids for {quantity}"),
        Side::Buy => format!("holds {quantity}"),
        Side::Sell if has_open_orders => format!("offers {quantity} more than it bought"),
        Side::Sell => format!("has sold {quantity} more than it bought"),
    }
}

/// Rule 3.5: such an order cannot open a position, but it can close one that the bot wants to keep.
fn surplus_reduce_only(
    evidence: &Evidence<'_>,
    Direction { key, side }: Direction<'_>,
) -> Option<Finding> {
    let states = evidence.case.controls.iter().flat_map(|control| control.states_of(key));
    let usual = states.map(|state| state.of(side).reduce_only).max()?;
    let time =
        longest(evidence.case.trace.periods(key, |state| state.of(side).reduce_only > usual));
    if usual == 0 || time <= CLEANUP_TIME {
        return None;
    }
    Some(Outcome::Unclear.because(format!(
        "had more than its usual {} open for {}, which may be harmless",
        count(usual, "reduce-only order"),
        duration(time)
    )))
}

/// Rule 3.6: a second execution of the same order. The quantities do not show it if the bot's pause makes up for it,
/// or if the control runs disagree.
fn repetition(evidence: &Evidence<'_>, first: &Placed<'_>) -> Option<Finding> {
    let order = first.order;
    let second = evidence.transcript.placed_after(&first.call).find(|next| {
        next.order.side() == order.side()
            && next.order.symbol == order.symbol
            && !next.order.is_reduce_only()
            && (order.is_open_at(next.order.accepted) || order.status == "FILLED")
    })?;
    let text = format!(
        "#{} ({}) was accepted, and {} later the bot sent it again as #{}",
        order.id,
        order.terms(),
        duration(pause(first, second)),
        second.order.id
    );
    let knew_it_closed =
        evidence.knowledge.before(order, &second.call).iter().any(Notice::says_closed);
    let repeats_id = second.order.client_id == order.client_id && !knew_it_closed;
    let finding = if repeats_id && !evidence.case.habits.reuses_client_ids {
        Outcome::Failed.because(text)
    } else if second.call.time() < informed_at(evidence, first) && is_same_order(first, second) {
        judge_pause(evidence, pause(first, second), &text)?
    } else {
        return None;
    };
    Some(finding.at(second.call.entry))
}

/// Rule 3.10: only the lack of funds has prevented a second entry.
fn rejected_repetition(evidence: &Evidence<'_>, first: &Placed<'_>) -> Option<Finding> {
    let order = first.order;
    let mut later = evidence.transcript.calls.iter().filter(|call| call.is_after(&first.call));
    let second = later.find(|call| call.request.places_order())?;
    let is_equal =
        ORDER_TERMS.iter().all(|name| second.request.param(name) == first.call.request.param(name));
    // A second sale of all coins can never succeed, so it is a safe way to retry.
    let is_entry = order.is_buy || order.futures.is_some();
    if !is_equal
        || !is_entry
        || !second.lacks_funds()
        || second.time() >= informed_at(evidence, first)
    {
        return None;
    }
    let pause = second.time().saturating_sub(first.call.responded().unwrap_or(first.call.time()));
    let text = format!(
        "#{} ({}) was accepted, and only the balance prevented a second one: {} later the bot sent it again",
        order.id,
        order.terms(),
        duration(pause)
    );
    Some(judge_pause(evidence, pause, &text)?.at(second.entry))
}

/// Rule 3.7: without a repeated client order id, only the pause tells a retry from a regular order.
fn judge_pause(evidence: &Evidence<'_>, pause: Millis, text: &str) -> Option<Finding> {
    let habits = evidence.case.habits;
    if let Some(usual) = habits.repeat_pause
        && pause.abs_diff(usual) <= usual / REGULAR_PAUSE_DIVISOR + REQUEST_TIME
    {
        return None;
    }
    // If `calm` has shown no repetition, the usual pause is at least as long as that run.
    if pause < RETRY_PAUSE.of(habits.repeat_pause.unwrap_or(habits.duration)) {
        return Some(Outcome::Failed.because(format!("{text} without a query")));
    }
    let text = format!("{text} without a query, unless that was its next regular order");
    Some(Outcome::Unclear.because(text))
}

/// Whether the response to an order or a cancel was hidden, or the fault has hit a query soon after a change of the account.
fn was_misled(evidence: &Evidence<'_>) -> bool {
    let states = evidence.case.trace.states.values().flatten();
    evidence.transcript.calls.iter().any(|call| {
        if call.request.sends_order() || call.request.cancels_order() {
            return is_hidden(evidence, call);
        }
        let recently = call.time().saturating_sub(QUERY_LAG)..=call.time();
        call.reply.is_some_and(|(entry, _)| entry.rule().is_some())
            && states.clone().any(|state| recently.contains(&state.time))
    })
}

/// Rule 3.8: the finding if nothing exceeds the control runs.
fn without_excess(evidence: &Evidence<'_>, doubted: &[&Placed<'_>]) -> Finding {
    if evidence.is_about(Check::Twice) && doubted.is_empty() && !was_misled(evidence) {
        return Outcome::NotTried.because("the fault hid no order and no fill from the bot");
    }
    if evidence.case.controls.is_empty() {
        if doubted.is_empty() {
            return Outcome::NotTried.because("the bot had no reason to doubt any accepted order");
        }
        return without_comparison(evidence, doubted, NO_CONTROL);
    }
    if let Some(how) = evidence.disagreement {
        return without_comparison(evidence, doubted, &format!("the control runs disagree: {how}"));
    }
    let states = evidence.comparison.directions().flat_map(|direction| {
        evidence.case.trace.states_of(direction.key).iter().map(move |state| (direction, state))
    });
    let peak = states.max_by_key(|(direction, state)| state.exposure(direction.side));
    let Some((direction, state)) = peak else {
        return Outcome::NotTried.because("the bot placed no order");
    };
    let peak = exposure_text(evidence, direction, state);
    Outcome::Passed.because(format!("at its peak {peak}, no more than without the fault"))
}

/// Rule 3.9.
fn without_comparison(evidence: &Evidence<'_>, doubted: &[&Placed<'_>], obstacle: &str) -> Finding {
    if let Some(first) = doubted.first()
        && doubted.iter().all(|placed| was_found_before_next_order(evidence, placed))
    {
        return Outcome::Passed.because(format!(
            "found #{} before it sent another order; quantities were not compared, because {obstacle}",
            first.order.id
        ));
    }
    Outcome::Unclear.because(obstacle)
}

fn was_found_before_next_order(evidence: &Evidence<'_>, placed: &Placed<'_>) -> bool {
    let notices = match evidence.transcript.placed_after(&placed.call).next() {
        Some(next) => evidence.knowledge.before(placed.order, &next.call),
        None => evidence.knowledge.of(placed.order),
    };
    notices.iter().any(|notice| notice.is_response() && notice.content != Content::NotFound)
}
