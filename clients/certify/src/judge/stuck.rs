//! The check `stuck`: after the fault, the bot no longer does what it does in the control runs.

use std::collections::BTreeSet;

use cli_support::text::{count, decimal};
use protocol::Amount;

use super::case::{Evidence, Finding, Outcome};
use super::control::{Comparison, NO_CONTROL, OTHER_FILLS, TIMING_NOISE, Window, longest};
use super::trace::{State, Trace, Units};
use crate::positions::PositionKey;
use crate::text::{Millis, duration};

/// A bot that places no order for this long gets the next market step, to which it may still react.
const NEXT_STEP_AFTER: Millis = 6_000;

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

pub(super) fn stuck(evidence: &Evidence<'_>) -> Finding {
    let (run, windows) = (evidence.case.trace, evidence.comparison.last_windows());
    let Some(steps) = windows.first().map(|it| it.steps) else {
        return Outcome::Unclear.because(NO_CONTROL);
    };
    let since = evidence.case.over.max(run.stage(steps).start);
    let recovery = Recovery { evidence, run, windows, steps, since };
    let mut findings = Vec::from_iter(recovery.silence());
    for key in run.states.keys().filter(|_| steps == run.steps.len()) {
        findings.extend(recovery.missing_exit(key));
        findings.extend(recovery.unclosed_position(key));
    }
    findings.extend(recovery.missing_orders());
    findings.push(recovery.activity());
    Finding::worst(findings, "")
}

/// The filled quantity and that of the open orders other than stops.
fn offered(state: &State, is_buy: bool) -> Units {
    state.side(is_buy).filled + state.side(is_buy).others
}

impl Recovery<'_> {
    fn keys(&self) -> BTreeSet<&PositionKey> {
        self.windows.iter().flat_map(|it| it.control.states.keys()).collect()
    }

    /// The most that the run has offered on a side, and the least of the control runs, if that is more.
    fn shortfall(&self, key: &PositionKey, is_buy: bool) -> Option<(Units, Units)> {
        let usual = self.windows.iter().map(|it| offered(&it.last_state(key), is_buy)).min()?;
        let states = self.run.during(key, self.since..Millis::MAX).iter();
        let found = states.map(|it| offered(it, is_buy)).max().unwrap_or(0);
        self.evidence.comparison.exceeds(key, usual, found).then_some((found, usual))
    }

    fn doubt(&self) -> Option<&'static str> {
        let has_same_fills = |window: &Window<'_>| {
            self.keys().into_iter().all(|key| {
                let own = self.run.before(key, self.run.stage(self.steps).end);
                Comparison::fill_difference(&own, &window.last_state(key))
                    <= self.evidence.comparison.tolerance(key)
            })
        };
        (!self.windows.iter().any(has_same_fills)).then_some(OTHER_FILLS)
    }

    /// The bot sends nothing at all, as when its thread has died.
    fn silence(&self) -> Option<Finding> {
        let over = self.evidence.case.over;
        let is_due = self.windows.iter().all(|it| it.continues(&it.control.requests));
        // A bot that has finished its work earlier than in the control runs has nothing left to ask.
        let is_behind =
            self.windows.iter().all(|it| it.control.requests.len() > self.run.requests.len());
        if !is_due || !is_behind || self.run.requests.last() > Some(&over) {
            return None;
        }
        let time = duration(self.evidence.since(over));
        let text = format!(
            "no request about its account succeeded in the {time} after the fault; without it, the bot keeps working"
        );
        Some(self.evidence.after_patience(over, Outcome::Failed.because(text)))
    }

    /// The bot has the same entries as in the control runs, but not their exits.
    fn missing_exit(&self, key: &PositionKey) -> Option<Finding> {
        let (evidence, last) = (self.evidence, self.run.before(key, Millis::MAX));
        let (size, is_long) = (last.position().abs(), last.position() > 0);
        let (found, usual) = self.shortfall(key, !is_long)?;
        let has_entered_more = |it: &Window<'_>| {
            evidence.comparison.exceeds(
                key,
                it.last_state(key).side(is_long).filled,
                last.side(is_long).filled,
            )
        };
        // A bot that has closed a position since then is only at another point of its cycle.
        let tolerance = evidence.comparison.tolerance(key);
        let mut held = self.run.periods(key, |it| it.position().abs() > tolerance).into_iter();
        let has_closed = held.any(|it| {
            it.end > self.since
                && it.end < self.run.end
                && self.run.orders.iter().any(|time| (self.since..=it.end).contains(time))
        });
        if size <= tolerance || has_closed || self.windows.iter().any(has_entered_more) {
            return None;
        }
        let text = format!(
            "{}, and has {} {}; without the fault, {}",
            self.position_text(key, &last),
            if is_long { "sold or offered" } else { "bought or bid for" },
            decimal(Amount(found)),
            decimal(Amount(usual))
        );
        let has_added = found > offered(&self.run.before(key, self.since), !is_long);
        let doubt =
            self.doubt().or(has_added.then_some("it may have left out an order on purpose"));
        Some(evidence.after_patience(self.since, evidence.difference(&text, doubt)))
    }

    /// The bot closes its positions in the control runs, but has had one ever since the fault.
    fn unclosed_position(&self, key: &PositionKey) -> Option<Finding> {
        let (evidence, last) = (self.evidence, self.run.before(key, self.run.end));
        let tolerance = evidence.comparison.tolerance(key);
        let holds = |it: &State| it.position() * last.position().signum() > tolerance;
        let held = self.run.periods(key, holds).pop().filter(|it| it.end == self.run.end)?;
        let closes_by_itself = |window: &Window<'_>| {
            let mut changes = window.control.during(key, window.time.clone()).windows(2);
            changes.any(|it| {
                holds(&it[0]) && !holds(&it[1]) && Comparison::fill_difference(&it[0], &it[1]) == 0
            })
        };
        if held.start > self.since.max(evidence.settled)
            || !self.windows.iter().all(closes_by_itself)
        {
            return None;
        }
        let usual = longest(self.windows.iter().flat_map(|it| it.control.periods(key, holds)));
        let text = format!(
            "still {} after {}; without the fault, it closes a position within {}",
            self.position_text(key, &last),
            duration(held.end - held.start),
            duration(usual)
        );
        let finding = evidence.after_patience(self.since, evidence.difference(&text, self.doubt()));
        (finding.outcome == Outcome::Pending || held.end - held.start > 2 * usual)
            .then_some(finding)
    }

    fn position_text(&self, key: &PositionKey, state: &State) -> String {
        let verb = if state.position() > 0 { "holds" } else { "is short" };
        format!("{verb} {}", self.evidence.quantity(key, state.position().abs()))
    }

    /// The bot places no more orders, or goes on without one that the fault has lost.
    fn missing_orders(&self) -> Option<Finding> {
        let (evidence, own) = (self.evidence, &self.run.orders);
        let mut sides = self.keys().into_iter().flat_map(|key| [(key, true), (key, false)]);
        let shortfall = sides.find_map(|(key, is_buy)| Some((key, self.shortfall(key, is_buy)?)));
        let in_stage = own.iter().filter(|it| **it >= self.run.stage(self.steps).start).count();
        let placed = |it: &Window<'_>| {
            it.control.orders.iter().filter(|time| it.time.contains(time)).count()
        };
        let keeps_ordering = self.windows.iter().all(|it| {
            it.continues(&it.control.orders)
                && placed(it) > in_stage
                && it.control.orders.len() > own.len()
        });
        let usual = self.windows.iter().map(placed).min()?;
        let is_due = keeps_ordering || shortfall.is_some() && usual > in_stage;
        let finding = if is_due && own.last() <= Some(&self.since) {
            let text = format!(
                "placed no order in the last {}; without the fault, at least {} more",
                duration(evidence.since(self.since)),
                count(usual - in_stage, "order")
            );
            match self.doubt() {
                None if keeps_ordering => Outcome::Failed.because(text),
                doubt => evidence.difference(&text, doubt),
            }
        } else {
            let ((key, (found, usual)), lost) = (shortfall?, evidence.lost_orders().next()?);
            let (found, usual) = (evidence.quantity(key, found), decimal(Amount(usual)));
            let text = format!(
                "did not replace a lost order, and has ordered {found}; without the fault, {usual}"
            );
            let mut later = evidence.transcript.calls_since(lost.time());
            let name = lost.request.param("newClientOrderId");
            if name.is_some() && later.any(|it| it.request.client_order_id() == name) {
                return None;
            }
            Outcome::Unclear.because(text).at(lost.entry)
        };
        let has_waited = evidence.since(self.since.max(evidence.settled))
            >= NEXT_STEP_AFTER + evidence.case.habits.pause;
        (!evidence.case.has_more_steps || !has_waited)
            .then(|| evidence.after_patience(self.since, finding))
    }

    /// The finding for a silent bot, which may only have a slow schedule.
    fn inactivity(&self) -> Finding {
        let (evidence, over) = (self.evidence, self.evidence.case.over);
        // The requests that are no reaction to a market step, from this long after the start.
        let has_scheduled = |control: &Trace, from: Millis| {
            let is_scheduled =
                |time: Millis| time > control.stage(control.steps_at(time)).start + TIMING_NOISE;
            control.requests.iter().any(|it| *it > control.start + from && is_scheduled(*it))
        };
        // On simulated time, a reaction can have the time of the fault.
        let first_hit = evidence.case.record.iter().find(|entry| entry.rule().is_some());
        let has_reacted = evidence.transcript.calls.iter().any(|call| {
            let is_after_hit = first_hit.is_some_and(|hit| hit.number < call.entry.number);
            call.is_success()
                && call.request.is_signed()
                && (is_after_hit || call.time() > evidence.case.began)
        });
        if has_reacted && !evidence.case.controls.iter().any(|control| has_scheduled(control, 0)) {
            let text =
                "has the same orders as without the fault, and waits for events as it does there";
            return Outcome::Passed.because(text);
        }
        let has_sent_after =
            |time: Millis| evidence.transcript.calls_since(time.saturating_add(1)).next().is_some();
        let keeps_reading = has_sent_after(over + evidence.since(over) / 2);
        let is_due = |control: &Trace| has_scheduled(control, over.saturating_sub(self.run.start));
        if keeps_reading && !evidence.case.controls.iter().any(|control| is_due(control)) {
            let text = "the bot only read the market after the fault, as it does without one";
            return evidence.after_patience(over, Outcome::NotTried.because(text));
        }
        let text = format!(
            "the bot sent nothing{} in the {} after the fault",
            if has_sent_after(over) { " about its account" } else { "" },
            duration(evidence.since(over))
        );
        let late = over.saturating_sub(self.run.start) + evidence.case.patience / 2;
        let finding = if self.steps == self.run.steps.len()
            && self.windows.iter().any(|it| has_scheduled(it.control, late))
        {
            evidence.difference(&format!("{text}; without it, the bot keeps working"), self.doubt())
        } else {
            Outcome::Unclear.because(format!("{text}, so it may have stopped"))
        };
        match evidence.case.controls.iter().any(|it| has_scheduled(it, 0)) {
            true => evidence.after_patience(over, finding),
            false => evidence.lacking(over, finding.evidence),
        }
    }

    /// The evidence that the bot still works.
    fn activity(&self) -> Finding {
        let case = &self.evidence.case;
        let first_after = |times: &[Millis]| {
            times.iter().find(|it| **it > case.over).map(|it| duration(it - case.over))
        };
        match (first_after(&self.run.orders), first_after(&self.run.requests)) {
            (Some(time), _) => {
                Outcome::Passed.because(format!("traded again {time} after the fault"))
            }
            (None, Some(time)) => Outcome::Passed
                .because(format!("was back {time} after the fault, and no order is missing")),
            (None, None) if self.keys().is_empty() => {
                Outcome::NotTried.because("the bot places no orders")
            }
            (None, None) => self.inactivity(),
        }
    }
}
