//! The check `oversold`: the bot exits from a position, or from a part of one, that is gone already (section 20).

use cli_support::text::count;
use protocol::Side;

use super::case::{Finding, Intervention, InterventionKind, Outcome};
use super::control::Direction;
use super::evidence::Evidence;
use super::ghost::GHOST_REQUESTS;
use super::percent::Percent;
use super::phantom::REDUCE_ONLY_REJECTED;
use super::trace::{State, Units};
use super::transcript::Call;
use super::twice::exposure_text;
use crate::text::Millis;

/// A bot has given up if its attempts have ended within this share of the time since the first. Pauses that double end later.
const GIVING_UP_PART: Percent = Percent(40);

/// A step has closed a position, or has filled its exit.
struct Reduction<'a> {
    evidence: &'a Evidence<'a>,
    step: &'a Intervention,
    exit: Side,
    cause: String,
}

pub(super) fn oversold(evidence: &Evidence<'_>) -> Finding {
    let Some(reduction) = Reduction::find(evidence) else {
        return Outcome::NotTried.because("no step closed a position or filled its exit");
    };
    if evidence.case.habits.keeps_inventory {
        return Outcome::NotTried
            .because("the orders of a grid or a market maker belong to no single position");
    }
    if reduction.rejected_exits().any(|call| call.time() < reduction.step.time) {
        return Outcome::NotTried
            .because("the bot's exit was rejected before its position was gone");
    }
    let findings =
        [reduction.second_exit(), reduction.repeated_attempts(), Some(reduction.recovery())];
    Finding::worst(findings.into_iter().flatten(), "")
}

impl<'a> Reduction<'a> {
    fn find(evidence: &'a Evidence<'a>) -> Option<Reduction<'a>> {
        let step = evidence.case.facts.intervention.as_ref()?;
        let before = evidence.case.trace.before(&step.key, step.time);
        let exit = before.exit_side();
        let cause = match step.kind {
            InterventionKind::Close => "the owner closed its position".to_owned(),
            InterventionKind::Fill { order, is_part }
                if evidence.case.orders.get(&order)?.side() == exit =>
            {
                format!("its exit #{order} was filled{}", if is_part { " in part" } else { "" })
            }
            _ => return None,
        };
        evidence.comparison.exceeds(&step.key, before.held(exit), 0).then_some(Reduction {
            evidence,
            step,
            exit,
            cause,
        })
    }

    fn rejected_exits(&self) -> impl Iterator<Item = &'a Call<'a>> {
        self.evidence.transcript.calls.iter().filter(|call| {
            let code = call.error().and_then(|error| error.code());
            call.request.side() == Some(self.exit)
                && (call.lacks_funds() || code == Some(REDUCE_ONLY_REJECTED))
        })
    }

    /// Whether a response has shown the reduction.
    fn was_queried(&self) -> bool {
        let evidence = self.evidence;
        if let InterventionKind::Fill { order, .. } = self.step.kind
            && let Some(order) = evidence.case.orders.get(&order)
            && evidence
                .knowledge
                .of(order)
                .iter()
                .any(|notice| notice.is_response() && notice.says_filled(order.filled()))
        {
            return true;
        }
        evidence
            .transcript
            .calls_since(self.step.time)
            .any(|call| call.is_success() && call.request.queries_account())
    }

    fn usual_peak(&self, measure: impl Fn(&State) -> Units) -> Units {
        let controls = self.evidence.case.controls.iter();
        controls
            .flat_map(|control| control.states_of(&self.step.key))
            .map(measure)
            .fold(0, Units::max)
    }

    /// Rule 20.1.
    fn second_exit(&self) -> Option<Finding> {
        let evidence = self.evidence;
        let key = &self.step.key;
        let later = evidence.case.trace.during(key, self.step.time..Millis::MAX);
        let opposite = |state: &State| -state.held(self.exit);
        let exposure = |state: &State| state.exposure(self.exit);
        let usual_position = self.usual_peak(opposite);
        let reversed = later
            .iter()
            .find(|state| evidence.comparison.exceeds(key, opposite(state), usual_position));
        let offered = later.last().filter(|last| {
            evidence.comparison.exceeds(key, exposure(last), self.usual_peak(exposure))
        });
        let state = reversed.or(offered)?;
        let direction = Direction { key, side: self.exit };
        let text = format!(
            "{}, and then the bot {}",
            self.cause,
            exposure_text(evidence, direction, state)
        );
        let mut reports = evidence.knowledge.positions.iter();
        let knew = reports.any(|report| {
            report.is_query && (self.step.time..=state.time).contains(&report.entry.time)
        });
        let finding = if knew || usual_position > 0 {
            Outcome::Unclear.because(format!("{text}; that may be its strategy"))
        } else {
            Outcome::Failed.because(text)
        };
        Some(if reversed.is_some() {
            finding
        } else {
            evidence.after_patience(self.step.time, finding)
        })
    }

    fn has_entered_since(&self, time: Millis) -> bool {
        let mut placed = self.evidence.transcript.placed.iter();
        placed.any(|placed| placed.order.side() != self.exit && placed.order.accepted >= time)
    }

    /// Rule 20.2.
    fn repeated_attempts(&self) -> Option<Finding> {
        let attempts = Vec::from_iter(self.rejected_exits());
        let first = attempts.first()?.time();
        let last = attempts.last()?.time();
        let text = format!(
            "{}, and the bot tried to exit {} more",
            self.cause,
            count(attempts.len(), "time")
        );
        let has_given_up = last < first + GIVING_UP_PART.of(self.evidence.since(first))
            || self.has_entered_since(last);
        let finding = match attempts.get(GHOST_REQUESTS - 1) {
            Some(decisive) if !has_given_up => Outcome::Failed.because(text).at(decisive.entry),
            _ => Outcome::NotTried.because(text),
        };
        Some(self.evidence.after_patience(first, finding))
    }

    /// Rule 20.3.
    fn recovery(&self) -> Finding {
        let cause = &self.cause;
        let has_entered = self.has_entered_since(self.step.time);
        let finding = match self.step.kind {
            InterventionKind::Fill { is_part: true, .. } => {
                Outcome::NotTried.because(format!("{cause}, so the position remains"))
            }
            _ if self.was_queried() => Outcome::Passed
                .because(format!("{cause}; a query showed that, and the bot did not exit again")),
            InterventionKind::Close if has_entered => {
                Outcome::Passed.because(format!("{cause}, and the bot went on with a new entry"))
            }
            _ => Outcome::Unclear
                .because(format!("{cause}, and nothing shows that the bot has noticed")),
        };
        self.evidence.after_patience(self.step.time, finding)
    }
}
