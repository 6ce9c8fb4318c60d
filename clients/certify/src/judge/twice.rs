//! The check `twice`: the fault leaves the bot with more in positions and open orders than it has without it.

use cli_support::text::{count, decimal};
use protocol::Amount;

use super::case::{Check, Evidence, Finding, Outcome};
use super::control::{Excess, Measure, NO_CONTROL, TIMING_NOISE, longest};
use super::habits::{is_same_order, pause};
use super::knowledge::Content;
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
const SCHEDULE_NOISE: Millis = 1_000;
/// A surplus reduce-only order that is canceled within this time is part of a recovery.
const CLEANUP_TIME: Millis = 4_000;

pub(super) fn twice(evidence: &Evidence<'_>) -> Finding {
    let placed = evidence.transcript.placed.iter();
    let doubted = Vec::from_iter(placed.filter(|it| is_doubted(evidence, it)));
    let mut findings = Vec::new();
    for side in evidence.comparison.sides().filter(|_| !evidence.case.controls.is_empty()) {
        findings.extend(excesses(evidence, side, &doubted));
        findings.extend(surplus_reduce_only(evidence, side));
    }
    findings.extend(doubted.iter().filter_map(|it| repetition(evidence, it)));
    if evidence.case.now < evidence.settled {
        findings.push(Outcome::Pending.because("an order may still arrive"));
    }
    findings.push(without_excess(evidence, &doubted));
    Finding::worst(findings, "")
}

fn is_hidden(evidence: &Evidence<'_>, call: &Call<'_>) -> bool {
    let responded = call.responded().unwrap_or(evidence.case.now);
    (!call.is_success() || responded >= call.time() + SLOW_RESPONSE)
        && evidence.is_during_fault(call.time())
}

/// Whether the bot could think that an accepted order does not exist.
fn is_doubted(evidence: &Evidence<'_>, placed: &Placed<'_>) -> bool {
    let mut notices = evidence.knowledge.of(placed.order).iter();
    is_hidden(evidence, &placed.call)
        || notices
            .any(|it| it.content == Content::NotFound && evidence.is_during_fault(it.entry.time))
}

/// The first moment at which the bot had looked at its account after an order, or was told of the order.
fn informed(evidence: &Evidence<'_>, placed: &Placed<'_>) -> Millis {
    let mut later =
        evidence.transcript.calls.iter().filter(|it| it.entry.number > placed.call.entry.number);
    let look = later.find(|Call { request, .. }| {
        request.queries_orders() || request.queries_account() || request.cancels_order()
    });
    let told = evidence.knowledge.of(placed.order).first().map(|it| it.entry.time);
    look.map(Call::time).into_iter().chain(told).min().unwrap_or(Millis::MAX)
}

fn excesses(
    evidence: &Evidence<'_>,
    side: (&PositionKey, bool),
    doubted: &[&Placed<'_>],
) -> Vec<Finding> {
    let ((key, is_buy), comparison, run) = (side, &evidence.comparison, evidence.case.trace);
    let over_peak = |measure: Measure| {
        comparison.excess(side, measure, evidence.start()..run.end, |time| {
            let stage_end = run.stage(run.steps_at(time)).end;
            (time + TIMING_NOISE, (stage_end + TIMING_NOISE).max(time + RECOVERY_LEAD))
        })
    };
    let doubted = Vec::from_iter(
        doubted.iter().filter(|it| (&PositionKey::of(it.order), it.order.is_buy) == side),
    );
    let has_doubt = !doubted.is_empty()
        || evidence.transcript.calls.iter().any(|it| {
            it.is_executed && it.request.is_buy() == Some(is_buy) && is_hidden(evidence, it)
        });
    // A position also grows while its exit is delayed. That is for `stuck` to judge.
    let exposure =
        over_peak(State::exposure).filter(|_| has_doubt || over_peak(State::ordered).is_some());
    let early = doubted.iter().filter_map(|it| ahead_of_schedule(evidence, side, it));
    let open = over_peak(State::open).filter(|it| has_doubt && it.usual > 0);

    let finding = |excess: &Excess, what: String| {
        let text = format!("{what}; without the fault, {}", decimal(Amount(excess.usual)));
        let mut placed = evidence.transcript.placed.iter().filter(|it| it.order.is_buy == is_buy);
        let cause = placed.rfind(|it| it.order.accepted <= excess.state.time);
        Finding {
            entry: cause.map(|it| it.call.entry.number),
            ..evidence.difference(&text, excess.doubt)
        }
    };
    let open = open.map(|it| {
        let side = if is_buy { "buy" } else { "sell" };
        finding(&it, format!("has open orders to {side} {}", evidence.quantity(key, it.found)))
    });
    let exposures = exposure
        .into_iter()
        .chain(early)
        .map(|it| finding(&it, exposure_text(evidence, side, &it.state)));
    open.into_iter().chain(exposures).collect()
}

/// A bot that buys on a schedule reaches any peak without the fault too, but later.
fn ahead_of_schedule(
    evidence: &Evidence<'_>,
    side: (&PositionKey, bool),
    doubted: &Placed<'_>,
) -> Option<Excess> {
    let ((key, is_buy), run) = (side, evidence.case.trace);
    // Reactions to a fill or a move come at other times in each run.
    let end = run.stage(0).end;
    let horizon = |time: Millis| time + SCHEDULE_NOISE + time.saturating_sub(run.start) / 10;
    let ahead = |from: Millis, to: Millis| {
        let time = from.max(doubted.order.accepted + 1)..to.min(end);
        evidence.comparison.excess(side, State::exposure, time, |it| (horizon(it), horizon(it)))
    };
    let rises = |trace: &Trace, end: Millis| {
        let mut peak = 0;
        let states = trace.during(key, 0..end).iter().filter(|it| {
            let is_higher = evidence.comparison.exceeds(key, it.exposure(is_buy), peak);
            peak = peak.max(it.exposure(is_buy));
            is_higher
        });
        Vec::from_iter(states.map(|it| it.time))
    };
    // A bot that has looked at its account may hurry towards a limit. Without a limit, it stays ahead for good.
    let longest = evidence.case.controls.iter().max_by_key(|it| it.end - it.start);
    let has_no_limit = longest.is_some_and(|control| match rises(control, control.end)[..] {
        [.., previous, last] => control.end - last <= last - previous + SCHEDULE_NOISE,
        _ => false,
    });
    let last_rise = rises(run, end).pop().filter(|_| has_no_limit);
    ahead(0, informed(evidence, doubted)).or_else(|| ahead(last_rise?, end))
}

/// `holds 0.036 BTC`.
pub(super) fn exposure_text(
    evidence: &Evidence<'_>,
    (key, is_buy): (&PositionKey, bool),
    state: &State,
) -> String {
    let quantity = evidence.quantity(key, state.exposure(is_buy));
    match (is_buy, state.open(is_buy) > 0) {
        (true, false) => format!("holds {quantity}"),
        (true, true) => format!("holds or bids for {quantity}"),
        (false, false) => format!("has sold {quantity} more than it bought"),
        (false, true) => format!("offers {quantity} more than it bought"),
    }
}

/// Such an order cannot open a position, but it can close one that the bot wants to keep.
fn surplus_reduce_only(
    evidence: &Evidence<'_>,
    (key, is_buy): (&PositionKey, bool),
) -> Option<Finding> {
    let states = evidence.case.controls.iter().flat_map(|it| it.during(key, 0..it.end));
    let usual = states.map(|it| it.side(is_buy).reduce_only).max().filter(|it| *it > 0)?;
    let time = longest(evidence.case.trace.periods(key, |it| it.side(is_buy).reduce_only > usual));
    (time > CLEANUP_TIME).then(|| {
        let (orders, time) = (count(usual, "reduce-only order"), duration(time));
        Outcome::Unclear.because(format!(
            "had more than its usual {orders} open for {time}, which may be harmless"
        ))
    })
}

/// A second execution of the same order. The quantities do not show it if the bot's pause makes up for it, or if
/// the control runs disagree.
fn repetition(evidence: &Evidence<'_>, first: &Placed<'_>) -> Option<Finding> {
    let (order, habits) = (first.order, evidence.case.habits);
    let mut later = evidence.transcript.placed.iter().filter(|it| {
        it.call.entry.number > first.call.entry.number
            && (it.order.is_buy, &it.order.symbol) == (order.is_buy, &order.symbol)
            && !it.order.is_reduce_only()
            && (order.is_open_at(it.order.accepted) || order.status == "FILLED")
    });
    let second = later.next()?;
    let (pause, is_informed) =
        (pause(first, second), second.call.time() >= informed(evidence, first));
    let text = format!(
        "#{} ({}) was accepted, and {} later the bot sent it again as #{}",
        order.id,
        order.terms(),
        duration(pause),
        second.order.id
    );
    let mut notices = evidence.knowledge.before(order, &second.call).iter();
    let has_same_id =
        second.order.client_id == order.client_id && !notices.any(|it| it.says_closed());
    let finding = match habits.repeat_pause {
        _ if has_same_id && !habits.reuses_client_ids => Outcome::Failed.because(text),
        _ if is_informed || !is_same_order(first, second) => return None,
        Some(usual) if pause.abs_diff(usual) <= usual / 8 + SLOW_RESPONSE / 4 => return None,
        usual if pause >= usual.unwrap_or(habits.duration) / 2 => Outcome::Unclear
            .because(format!("{text} without a query, unless that was its next regular order")),
        _ => Outcome::Failed.because(format!("{text} without a query")),
    };
    Some(finding.at(second.call.entry))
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

/// The finding if nothing exceeds the control runs.
fn without_excess(evidence: &Evidence<'_>, doubted: &[&Placed<'_>]) -> Finding {
    let run = evidence.case.trace;
    if evidence.is_about(Check::Twice) && doubted.is_empty() && !was_misled(evidence) {
        return Outcome::NotTried.because("the fault hid no order and no fill from the bot");
    }
    let obstacle = match (evidence.case.controls.is_empty(), evidence.disagreement) {
        (true, _) if doubted.is_empty() => {
            return Outcome::NotTried.because("the bot had no reason to doubt any accepted order");
        }
        (true, _) => NO_CONTROL.to_owned(),
        (false, Some(how)) => format!("the control runs disagree: {how}"),
        (false, None) => {
            let sides = evidence.comparison.sides();
            let states = sides
                .flat_map(|side| run.during(side.0, 0..run.end).iter().map(move |it| (side, it)));
            let Some((side, peak)) = states.max_by_key(|(side, it)| it.exposure(side.1)) else {
                return Outcome::NotTried.because("the bot placed no order");
            };
            let peak = exposure_text(evidence, side, peak);
            return Outcome::Passed
                .because(format!("at its peak {peak}, no more than without the fault"));
        }
    };
    let was_looked_up = |first: &&Placed<'_>| {
        let next = evidence
            .transcript
            .placed
            .iter()
            .find(|it| it.call.entry.number > first.call.entry.number);
        let told = evidence
            .knowledge
            .of(first.order)
            .iter()
            .find(|it| it.is_response() && it.content != Content::NotFound);
        told.is_some_and(|told| next.is_none_or(|it| told.entry.number < it.call.entry.number))
    };
    match doubted.first().filter(|_| doubted.iter().all(was_looked_up)) {
        Some(first) => Outcome::Passed.because(format!(
            "found #{} before it sent another order; quantities were not compared, because {obstacle}",
            first.order.id
        )),
        None => Outcome::Unclear.because(obstacle),
    }
}
