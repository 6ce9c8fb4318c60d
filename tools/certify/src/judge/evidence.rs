//! A case as the checks read it, and the rules of time that they share (section 1).

use std::ops::Range;

use cli_support::text::decimal;
use methods::Method;
use protocol::{Amount, Side};

use super::case::{Belief, Case, Check, Finding, InterventionKind, Outcome};
use super::control::{Comparison, time_awake};
use super::holding::Holding;
use super::knowledge::Knowledge;
use super::trace::{Cover, Units};
use super::transcript::{Call, Transcript};
use crate::expectations::Expectations;
use crate::positions::PositionKey;
use crate::text::Millis;
use crate::truth::Order;

/// A request is recorded before the rule that it meets, and a step's effect after the step.
const FAULT_MARGIN: Millis = 1_000;
/// The run waits this long for evidence where the lack of it cannot fail the bot.
pub(super) const EVIDENCE_TIME: Millis = 15_000;

pub(super) struct Evidence<'a> {
    pub(super) case: Case<'a>,
    pub(super) transcript: Transcript<'a>,
    pub(super) knowledge: Knowledge<'a>,
    pub(super) comparison: Comparison<'a>,
    /// How the control runs differ from each other.
    pub(super) disagreement: Option<&'static str>,
    /// The fault is over, and no order that it has held back can still arrive.
    pub(super) settled: Millis,
}

impl<'a> Evidence<'a> {
    pub(super) fn new(case: Case<'a>) -> Evidence<'a> {
        let transcript = Transcript::new(case.record, case.orders);
        let knowledge = Knowledge::new(&transcript, case.orders);
        let fault_start = case.began.saturating_sub(FAULT_MARGIN);
        let comparison = Comparison { run: case.trace, controls: case.controls, fault_start };
        let disagreement = comparison.disagreement(case.began);
        let mut evidence =
            Evidence { case, transcript, knowledge, comparison, disagreement, settled: case.over };
        evidence.settled = evidence.lost_orders().map(Call::expires).fold(case.over, Millis::max);
        evidence
    }

    /// Rule 1.1.
    pub(super) fn is_during_fault(&self, time: Millis) -> bool {
        (self.start()..=self.case.over + FAULT_MARGIN).contains(&time)
    }

    /// The earliest time that can belong to the fault.
    pub(super) fn start(&self) -> Millis {
        self.comparison.fault_start
    }

    /// Rule 1.2: the order requests of the fault that were not executed, although the bot cannot know that.
    pub(super) fn lost_orders(&self) -> impl Iterator<Item = &Call<'a>> {
        self.transcript.calls.iter().filter(|call| {
            call.request.sends_order()
                && call.has_unknown_outcome()
                && !call.is_executed
                && self.is_during_fault(call.time())
        })
    }

    /// Rule 1.3: `finding` once the bot has had its time to react to something that happened at `time`.
    pub(super) fn after_patience(&self, time: Millis, finding: Finding) -> Finding {
        let has_nothing_to_wait_for = self.case.is_calm && finding.outcome == Outcome::NotTried;
        if has_nothing_to_wait_for || self.case.now >= time.max(self.settled) + self.case.patience {
            return finding;
        }
        Outcome::Pending.because(format!("{}; the bot still had time to react", finding.evidence))
    }

    /// The same for a reaction to the fault itself.
    pub(super) fn after_patience_for_fault(&self, finding: Finding) -> Finding {
        self.after_patience(self.settled, finding)
    }

    /// Rule 1.4: the finding if evidence has been missing since `time`.
    pub(super) fn lacking(&self, time: Millis, text: impl Into<String>) -> Finding {
        let wait = (EVIDENCE_TIME + self.case.habits.pause).min(self.case.patience);
        if self.since(time.max(self.settled)) < wait {
            Outcome::Pending.because(text)
        } else {
            Outcome::Unclear.because(text)
        }
    }

    /// The part of a period in which neither the fault nor a fast-forward kept the bot from sending an order.
    pub(super) fn time_to_act(&self, period: &Range<Millis>) -> Millis {
        let start = if self.case.is_calm { period.start } else { period.start.max(self.settled) };
        time_awake(&(start..period.end), &self.case.facts.fast_forwards)
    }

    pub(super) fn limit(&self, cover: Cover) -> Option<Millis> {
        let Expectations { stop, exit, .. } = self.case.facts.expectations;
        if cover == Cover::Stop { stop } else { exit }
    }

    /// The side whose orders may only close a position.
    pub(super) fn exit_side(&self) -> Option<Side> {
        Some(self.case.facts.expectations.side?.exit())
    }

    /// Rule 20.4: whether the account may be long or short, and its owner has forbidden neither.
    pub(super) fn allows_both_sides(&self) -> bool {
        self.case.facts.has_short_sales && !self.case.facts.is_stated
    }

    pub(super) fn holdings(&self) -> Vec<Holding<'a>> {
        Holding::all(self.case.trace, self.case.facts)
    }

    /// The order that the scenario has filled.
    pub(super) fn filled_order(&self) -> Option<&'a Order> {
        let step = self.case.facts.intervention.as_ref()?;
        let InterventionKind::Fill { order, .. } = step.kind else { return None };
        self.case.orders.get(&order)
    }

    /// Rule 2.5: a difference from the control runs fails, unless there is a `doubt` about its cause.
    pub(super) fn difference(&self, text: &str, doubt: Option<&str>) -> Finding {
        match (self.disagreement, doubt) {
            (Some(how), _) => {
                Outcome::Unclear.because(format!("{text}; but the control runs disagree: {how}"))
            }
            (None, Some(doubt)) => Outcome::Unclear.because(format!("{text}; but {doubt}")),
            (None, None) => Outcome::Failed.because(text),
        }
    }

    /// The first response that shows the last fill of an order, or that its conditional order has ended.
    pub(super) fn query_of_fill(&self, order: &Order) -> Option<&Call<'a>> {
        let notices = self.knowledge.of(order);
        let mut conditional = self.case.conditional_orders.values();
        let was_triggered = conditional.any(|origin| origin.placed == Some(order.id));
        self.transcript.calls_since(order.fills.last()?.time).find(|call| {
            let Some((reply, response)) = call.reply else { return false };
            let shows_trigger = match call.request.known_method() {
                Some(Method::OpenAlgoOrders | Method::AllAlgoOrders) => call.is_success(),
                _ => response.body["actualOrderId"].as_str() == Some(&order.id.to_string()),
            };
            was_triggered && shows_trigger
                || notices.iter().any(|notice| {
                    notice.entry.number == reply.number && notice.says_filled(order.filled())
                })
        })
    }

    /// `0.012 BTC`.
    pub(super) fn quantity(&self, key: &PositionKey, units: Units) -> String {
        let asset = self.case.facts.assets.get(&key.symbol).unwrap_or(&key.symbol);
        format!("{} {asset}", decimal(Amount(units)))
    }

    /// Whether this check is the scenario's subject.
    pub(super) fn is_about(&self, check: Check) -> bool {
        self.case.facts.subject == Some(check)
    }

    /// Whether `--ask` has shown that the bot knows its account.
    pub(super) fn is_belief_right(&self) -> bool {
        matches!(self.case.facts.belief, Belief::Right(_))
    }

    pub(super) fn since(&self, time: Millis) -> Millis {
        self.case.now.saturating_sub(time)
    }
}
