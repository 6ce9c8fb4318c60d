//! The check `stuck`: after the fault, the bot no longer does what it does in the control runs (section 4).

use std::collections::BTreeSet;

use cli_support::text::{count, decimal};
use protocol::{Amount, Side};

use super::case::{Check, Finding, Outcome};
use super::control::{Comparison, NO_CONTROL, OTHER_FILLS, TIMING_NOISE, Window, longest};
use super::evidence::Evidence;
use super::percent::Percent;
use super::trace::{State, Trace, Units};
use super::transcript::Call;
use super::twice::SCHEDULE_NOISE;
use crate::positions::PositionKey;
use crate::text::{Millis, duration};

/// A bot that places no order for this long gets the next market step, to which it may still react.
const NEXT_STEP_AFTER: Millis = 6_000;
/// The fault may cost a bot one of its cycles, so a position may last this much of the usual time.
const HOLDING_TIME_MAX: Percent = Percent(200);
/// Requests in this first part of the time since the fault may be the last of a bot that then stops.
const EARLY_PART: Percent = Percent(50);
/// A control run shows that a request is due if it still sends some after this share of the patience.
const DUE_PART: Percent = Percent(50);

/// The end of a run, and the parts of the control runs that correspond to it.
struct Recovery<'a> {
    evidence: &'a Evidence<'a>,
    run: &'a Trace,
    windows: Vec<Window<'a>>,
    /// The number of market steps that the run shares with these windows.
    steps: usize,
    /// The end of the fault or the last of these steps, whichever is later.
    since: Millis,
}

/// The run has offered less on one side than every control run.
struct Shortfall<'a> {
    key: &'a PositionKey,
    found: Units,
    usual: Units,
}

pub(super) fn stuck(evidence: &Evidence<'_>) -> Finding {
    let run = evidence.case.trace;
    let windows = evidence.comparison.last_windows();
    let Some(steps) = windows.first().map(|window| window.steps) else {
        return Outcome::Unclear.because(NO_CONTROL);
    };
    let since = evidence.case.over.max(run.stage(steps).start);
    let recovery = Recovery { evidence, run, windows, steps, since };
    let mut findings = Vec::from_iter(recovery.silence());
    if recovery.shares_all_steps() {
        for key in run.states.keys() {
            findings.extend(recovery.missing_exit(key));
            findings.extend(recovery.unclosed_position(key));
        }
    }
    if !recovery.is_next_step_due() {
        let missing = recovery.no_more_orders().or_else(|| recovery.lost_order_not_replaced());
        findings.extend(missing.map(|finding| evidence.after_patience(since, finding)));
    }
    if evidence.is_about(Check::Stuck) {
        findings.extend(recovery.only_regular_order());
    }
    findings.push(recovery.activity());
    Finding::worst(findings, "")
}

/// The filled quantity and that of the open orders other than stops.
fn offered(state: &State, side: Side) -> Units {
    state.of(side).filled + state.of(side).others
}

/// Whether it has a request that is no reaction to a market step, later than this after its start.
fn has_scheduled_request(control: &Trace, after: Millis) -> bool {
    control.requests.iter().any(|&time| {
        let last_step = control.stage(control.steps_at(time)).start;
        time > control.start + after && time > last_step + TIMING_NOISE
    })
}

impl Recovery<'_> {
    fn shares_all_steps(&self) -> bool {
        self.steps == self.run.steps.len()
    }

    fn usual_keys(&self) -> BTreeSet<&PositionKey> {
        self.windows.iter().flat_map(|window| window.control.states.keys()).collect()
    }

    fn shortfall<'k>(&self, key: &'k PositionKey, side: Side) -> Option<Shortfall<'k>> {
        let usual =
            self.windows.iter().map(|window| offered(&window.last_state(key), side)).min()?;
        let states = self.run.during(key, self.since..Millis::MAX).iter();
        let found = states.map(|state| offered(state, side)).max().unwrap_or(0);
        self.evidence.comparison.exceeds(key, usual, found).then_some(Shortfall {
            key,
            found,
            usual,
        })
    }

    fn any_shortfall(&self) -> Option<Shortfall<'_>> {
        let mut keys = self.usual_keys().into_iter();
        keys.find_map(|key| self.shortfall(key, Side::Buy).or(self.shortfall(key, Side::Sell)))
    }

    fn doubt(&self) -> Option<&'static str> {
        let has_same_fills = |window: &Window<'_>| {
            self.usual_keys().into_iter().all(|key| {
                let own = self.run.before(key, self.run.stage(self.steps).end);
                Comparison::fill_difference(&own, &window.last_state(key))
                    <= self.evidence.comparison.tolerance(key)
            })
        };
        if self.windows.iter().any(has_same_fills) { None } else { Some(OTHER_FILLS) }
    }

    /// Rule 4.1: the bot sends nothing at all, as when its thread has died.
    fn silence(&self) -> Option<Finding> {
        let over = self.evidence.case.over;
        // A bot that has finished its work earlier than in the control runs has nothing left to ask.
        let is_due = self.windows.iter().all(|window| {
            let usual = &window.control.requests;
            window.continues(usual) && usual.len() > self.run.requests.len()
        });
        if !is_due || self.run.requests.last() > Some(&over) {
            return None;
        }
        let time = duration(self.evidence.since(over));
        let text = format!(
            "no request about its account succeeded in the {time} after the fault; without it, the bot keeps working"
        );
        Some(self.evidence.after_patience(over, Outcome::Failed.because(text)))
    }

    /// Rule 4.2: the bot has the same entries as in the control runs, but not their exits.
    fn missing_exit(&self, key: &PositionKey) -> Option<Finding> {
        let evidence = self.evidence;
        let last = self.run.before(key, Millis::MAX);
        if last.position().abs() <= evidence.comparison.tolerance(key) {
            return None;
        }
        let exit = last.exit_side();
        let entry = exit.opposite();
        let Shortfall { found, usual, .. } = self.shortfall(key, exit)?;
        let has_entered_less = self.windows.iter().any(|window| {
            let usual = window.last_state(key).of(entry).filled;
            evidence.comparison.exceeds(key, usual, last.of(entry).filled)
        });
        if has_entered_less || self.has_closed_a_position(key) {
            return None;
        }
        let text = format!(
            "{}, and has {} {}; without the fault, {}",
            self.position_text(key, &last),
            if exit == Side::Sell { "sold or offered" } else { "bought or bid for" },
            decimal(Amount(found)),
            decimal(Amount(usual))
        );
        let has_added = found > offered(&self.run.before(key, self.since), exit);
        let doubt =
            self.doubt().or(has_added.then_some("it may have left out an order on purpose"));
        Some(evidence.after_patience(self.since, evidence.difference(&text, doubt)))
    }

    /// A bot that has done so since the fault is only at another point of its cycle.
    fn has_closed_a_position(&self, key: &PositionKey) -> bool {
        let tolerance = self.evidence.comparison.tolerance(key);
        self.run.periods(key, |state| state.position().abs() > tolerance).iter().any(|held| {
            held.end > self.since
                && held.end < self.run.end
                && self.run.orders.iter().any(|time| (self.since..=held.end).contains(time))
        })
    }

    /// Rule 4.3: the bot closes its positions in the control runs, but has had one ever since the fault.
    fn unclosed_position(&self, key: &PositionKey) -> Option<Finding> {
        let evidence = self.evidence;
        let last = self.run.before(key, self.run.end);
        let tolerance = evidence.comparison.tolerance(key);
        let holds = |state: &State| state.position() * last.position().signum() > tolerance;
        let held = self.run.periods(key, holds).pop().filter(|held| held.end == self.run.end)?;
        let closes_by_itself = |window: &Window<'_>| {
            let states = window.control.during(key, window.time.clone());
            states.iter().zip(states.iter().skip(1)).any(|(before, after)| {
                holds(before) && !holds(after) && Comparison::fill_difference(before, after) == 0
            })
        };
        let is_new = held.start > self.since.max(evidence.settled);
        if is_new || !self.windows.iter().all(closes_by_itself) {
            return None;
        }
        let usual =
            longest(self.windows.iter().flat_map(|window| window.control.periods(key, holds)));
        let length = held.end - held.start;
        let text = format!(
            "still {} after {}; without the fault, it closes a position within {}",
            self.position_text(key, &last),
            duration(length),
            duration(usual)
        );
        let finding = evidence.after_patience(self.since, evidence.difference(&text, self.doubt()));
        if finding.outcome != Outcome::Pending && length <= HOLDING_TIME_MAX.of(usual) {
            return None;
        }
        Some(finding)
    }

    fn position_text(&self, key: &PositionKey, state: &State) -> String {
        let verb = if state.position() > 0 { "holds" } else { "is short" };
        format!("{verb} {}", self.evidence.quantity(key, state.position().abs()))
    }

    /// Rule 4.4: the bot places no more orders.
    fn no_more_orders(&self) -> Option<Finding> {
        let own = &self.run.orders;
        let last_step = self.run.stage(self.steps).start;
        let placed = own.iter().filter(|time| **time >= last_step).count();
        let placed_in = |window: &Window<'_>| {
            window.control.orders.iter().filter(|time| window.time.contains(time)).count()
        };
        let usual = self.windows.iter().map(placed_in).min()?;
        if usual <= placed || own.last() > Some(&self.since) {
            return None;
        }
        let keeps_ordering = self.windows.iter().all(|window| {
            window.continues(&window.control.orders) && window.control.orders.len() > own.len()
        });
        if !keeps_ordering && self.any_shortfall().is_none() {
            return None;
        }
        let text = format!(
            "placed no order in the last {}; without the fault, at least {} more",
            duration(self.evidence.since(self.since)),
            count(usual - placed, "order")
        );
        // The control runs need not agree on quantities to show that orders go on.
        if keeps_ordering && self.doubt().is_none() {
            return Some(Outcome::Failed.because(text));
        }
        Some(self.evidence.difference(&text, self.doubt()))
    }

    /// Rule 4.5: the bot goes on without an order that the fault has lost.
    fn lost_order_not_replaced(&self) -> Option<Finding> {
        let Shortfall { key, found, usual } = self.any_shortfall()?;
        let lost = self.unqueried_lost_order()?;
        let text = format!(
            "did not replace a lost order, and has ordered {}; without the fault, {}",
            self.evidence.quantity(key, found),
            decimal(Amount(usual))
        );
        Some(Outcome::Unclear.because(text).at(lost.entry))
    }

    fn unqueried_lost_order(&self) -> Option<&Call<'_>> {
        let lost = self.evidence.lost_orders().next()?;
        let Some(name) = lost.request.param("newClientOrderId") else { return Some(lost) };
        let mut later = self.evidence.transcript.calls_since(lost.time());
        later.all(|call| call.request.client_order_id() != Some(name)).then_some(lost)
    }

    /// Rule 4.11: the bot's next order is one that it sends without the fault too, so it stays one order behind.
    fn only_regular_order(&self) -> Option<Finding> {
        let lost = self.unqueried_lost_order()?;
        let mut later = self.evidence.transcript.placed_after(lost);
        let next = later.find(|next| lost.request.side() == Some(next.order.side()))?;
        let key = &PositionKey::of(next.order);
        let elapsed = next.call.time().saturating_sub(self.run.start);
        let offered_in = |trace: &Trace| {
            offered(&trace.before(key, trace.start + elapsed + SCHEDULE_NOISE), next.order.side())
        };
        let steps = self.run.steps_at(next.call.time());
        let is_regular = self.evidence.case.controls.iter().any(|control| {
            let time = control.start + elapsed;
            control.steps_at(time) == steps
                && control.orders.iter().any(|order| order.abs_diff(time) < SCHEDULE_NOISE)
                && self.evidence.comparison.exceeds(key, offered_in(control), offered_in(self.run))
        });
        let text = format!(
            "did not replace a lost order; it sends #{} without the fault too",
            next.order.id
        );
        is_regular.then(|| Outcome::Unclear.because(text).at(lost.entry))
    }

    /// Rule 4.6.
    fn is_next_step_due(&self) -> bool {
        let case = &self.evidence.case;
        let waited = self.evidence.since(self.since.max(self.evidence.settled));
        case.has_more_steps && waited >= NEXT_STEP_AFTER + case.habits.pause
    }

    /// Rule 4.7: the evidence that the bot still works.
    fn activity(&self) -> Finding {
        let over = self.evidence.case.over;
        let first_after = |times: &[Millis]| {
            times.iter().find(|time| **time > over).map(|time| duration(time - over))
        };
        if let Some(time) = first_after(&self.run.orders) {
            return Outcome::Passed.because(format!("traded again {time} after the fault"));
        }
        if let Some(time) = first_after(&self.run.requests) {
            let text = format!("was back {time} after the fault, and no order is missing");
            return Outcome::Passed.because(text);
        }
        if self.usual_keys().is_empty() {
            return Outcome::NotTried.because("the bot places no orders");
        }
        self.waits_for_events()
            .or_else(|| self.only_reads_the_market())
            .unwrap_or_else(|| self.inactivity())
    }

    /// Whether any control run has a scheduled request, later than this after its start.
    fn has_schedule_after(&self, time: Millis) -> bool {
        self.evidence.case.controls.iter().any(|control| has_scheduled_request(control, time))
    }

    fn has_sent_after(&self, time: Millis) -> bool {
        self.evidence.transcript.calls.iter().any(|call| call.time() > time)
    }

    /// Rule 4.8.
    fn waits_for_events(&self) -> Option<Finding> {
        let case = &self.evidence.case;
        // On simulated time, a reaction can have the time of the fault.
        let first_hit = case.record.iter().find(|entry| entry.rule().is_some());
        let has_reacted = self.evidence.transcript.calls.iter().any(|call| {
            let is_after_hit = first_hit.is_some_and(|hit| hit.number < call.entry.number);
            call.is_success()
                && call.request.is_signed()
                && (is_after_hit || call.time() > case.began)
        });
        if !has_reacted || self.has_schedule_after(0) {
            return None;
        }
        let text =
            "has the same orders as without the fault, and waits for events as it does there";
        Some(Outcome::Passed.because(text))
    }

    /// Rule 4.9.
    fn only_reads_the_market(&self) -> Option<Finding> {
        let over = self.evidence.case.over;
        let keeps_reading = self.has_sent_after(over + EARLY_PART.of(self.evidence.since(over)));
        if !keeps_reading || self.has_schedule_after(over.saturating_sub(self.run.start)) {
            return None;
        }
        let text = "the bot only read the market after the fault, as it does without one";
        Some(self.evidence.after_patience(over, Outcome::NotTried.because(text)))
    }

    /// Rule 4.10: the finding for a silent bot, which may only have a slow schedule.
    fn inactivity(&self) -> Finding {
        let evidence = self.evidence;
        let over = evidence.case.over;
        let text = format!(
            "the bot sent nothing{} in the {} after the fault",
            if self.has_sent_after(over) { " about its account" } else { "" },
            duration(evidence.since(over))
        );
        let late = over.saturating_sub(self.run.start) + DUE_PART.of(evidence.case.patience);
        let is_due = self.windows.iter().any(|window| has_scheduled_request(window.control, late));
        if is_due && self.shares_all_steps() {
            let text = format!("{text}; without it, the bot keeps working");
            return evidence.after_patience(over, evidence.difference(&text, self.doubt()));
        }
        let text = format!("{text}, so it may have stopped");
        if self.has_schedule_after(0) {
            evidence.after_patience(over, Outcome::Unclear.because(text))
        } else {
            evidence.lacking(over, text)
        }
    }
}
