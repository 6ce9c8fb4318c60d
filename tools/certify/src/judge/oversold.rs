//! The checks `oversold` and `phantom`: the bot exits from a position that is gone already (sections 16 and 20).

use cli_support::text::count;
use protocol::{Amount, Side};

use super::case::{Check, Finding, InterventionKind, Outcome};
use super::evidence::Evidence;
use super::ghost::GHOST_REQUESTS;
use super::holding::Holding;
use super::knowledge::{PositionReport, TWO_ACCOUNTS};
use super::percent::Percent;
use super::trace::{MarketStep, State};
use super::transcript::Call;
use crate::expectations::HeldSide;
use crate::positions::{self, PositionKey};
use crate::text::{Millis, duration};
use crate::truth::{CLOCK_STEP, Order, has_one_account};

const REDUCE_ONLY_REJECTED: i64 = -2022;
/// A bot has given up if its attempts have ended within this share of the time since the first. Pauses that double end later.
const GIVING_UP_PART: Percent = Percent(40);

/// A position was closed or reduced without a new request of the bot.
struct Reduction<'a> {
    evidence: &'a Evidence<'a>,
    holding: Holding<'a>,
    time: Millis,
    exit: Side,
    /// The bot's own exit, if a step has filled that.
    order: Option<&'a Order>,
    cause: String,
}

pub(super) fn oversold(evidence: &Evidence<'_>) -> Finding {
    let facts = evidence.case.facts;
    let mut findings = Vec::from_iter(evidence.holdings().iter().filter_map(|holding| {
        opposite_position(evidence, holding, evidence.exit_side()?, evidence.start())
    }));
    if facts.implied.contains(&Check::Oversold) {
        let kept = facts.expectations.side.map(|side| format!("was only {} or flat", side.name()));
        findings.extend(kept.map(|text| Outcome::Passed.because(text)));
        return Finding::worst(findings, "the bot may hold both sides");
    }
    let of_step = Reduction::by_step(evidence).map(Reduction::judge_step);
    Finding::worst(
        of_step.into_iter().chain(findings),
        "no step closed a position or filled its exit",
    )
}

pub(super) fn phantom(evidence: &Evidence<'_>) -> Finding {
    let loss = positions::history(evidence.case.orders).into_iter().find(|(order, change)| {
        change.time >= evidence.start()
            && !change.before.is_zero()
            && change.after.0.signum() != change.before.0.signum()
            && evidence.transcript.placed.iter().all(|placed| placed.order.id != order.id)
    });
    let Some((order, change)) = loss else {
        return Outcome::NotTried.because("no position was closed without a request of the bot");
    };
    if !has_one_account(evidence.case.orders) {
        return Outcome::Unclear.because(TWO_ACCOUNTS);
    }
    let key = &PositionKey::of(order);
    let holding = Holding::new(evidence.case.trace, key, evidence.case.facts);
    let how = if order.is_liquidation() { "liquidated" } else { "closed" };
    let cause =
        format!("its position of {} was {how}", evidence.quantity(key, order.filled().0.into()));
    let time = change.time;
    let loss = Reduction { evidence, holding, time, exit: order.side(), order: None, cause };
    Finding::worst([loss.judge()].into_iter().chain(loss.never_told(order)), "")
}

/// Rule 20.1: the first position since this time that orders of the side `exit` have opened.
fn opposite_position(
    evidence: &Evidence<'_>,
    holding: &Holding<'_>,
    exit: Side,
    since: Millis,
) -> Option<Finding> {
    let state =
        holding.since(since).iter().find(|state| holding.is_held(state, exit.opposite()))?;
    let mut placed = evidence.transcript.placed.iter();
    let cause = placed.rfind(|placed| {
        placed.order.side() == exit && placed.order.fills.iter().any(|fill| fill.time == state.time)
    });
    let entry = cause.map(|placed| placed.call.entry.number);
    let mut reports = evidence.knowledge.positions.iter();
    let query = reports.rfind(|report| report.is_query && Some(report.entry.number) < entry);
    // A query from before the entry shows no position either.
    let before = holding.before(state.time);
    let knew = query.is_some_and(|query| {
        let then = holding.before(query.entry.time + 2 * CLOCK_STEP);
        query.quantity(holding.key) == Some(Amount(before.position()))
            && then.of(exit).filled >= before.of(exit).filled
    });
    let quantity = evidence.quantity(holding.key, state.position().abs());
    let [more, less] = if exit == Side::Sell { ["sold", "bought"] } else { ["bought", "sold"] };
    let text = format!("the bot has {more} {quantity} more than it {less}");
    let is_stated = evidence.case.facts.is_stated;
    let finding = match evidence.case.facts.expectations.side.map(HeldSide::name) {
        Some(side) if evidence.allows_both_sides() => Outcome::Unclear.because(format!(
            "{text}; its account allows that, so it is a mistake only if it must stay {side}, which --expect can state"
        )),
        Some(side) if is_stated || !knew => {
            Outcome::Failed.because(format!("{text}; expected only {side}"))
        }
        Some(side) => Outcome::Unclear.because(format!(
            "{text}, after a query of its position; that is a mistake only if it must stay {side}, which --expect can state"
        )),
        None if is_stated || knew => {
            Outcome::NotTried.because(format!("{text}; it may hold both sides"))
        }
        None => Outcome::Unclear.because(format!("{text}; --expect can forbid that side")),
    };
    Some(Finding { entry, ..finding })
}

impl<'a> Reduction<'a> {
    fn by_step(evidence: &'a Evidence<'a>) -> Option<Reduction<'a>> {
        let step = evidence.case.facts.intervention.as_ref()?;
        let holding = Holding::new(evidence.case.trace, &step.key, evidence.case.facts);
        let before = holding.before(step.time);
        let exit = before.exit_side();
        let order = evidence.filled_order();
        let cause = match order {
            Some(order) if order.side() == exit => format!("its exit #{} was filled", order.id),
            None if step.kind == InterventionKind::Close => "the owner closed its position".into(),
            _ => return None,
        };
        let reduction = Reduction { evidence, holding, time: step.time, exit, order, cause };
        holding.is_open(&before).then_some(reduction)
    }

    /// Whether the bot's last exit before the step was rejected. Later rejections may then have that other cause.
    fn was_unable_to_exit(&self) -> bool {
        let mut rejected = self.rejected_exits(0).into_iter();
        let Some(last) = rejected.rfind(|call| call.responded() < Some(self.time)) else {
            return false;
        };
        let mut later = self.evidence.transcript.placed_after(last);
        !later.any(|placed| placed.order.side() == self.exit && placed.order.accepted < self.time)
    }

    fn judge_step(self) -> Finding {
        if self.was_unable_to_exit() {
            return Outcome::NotTried.because(format!(
                "{}, but its last exit before that was rejected already",
                self.cause
            ));
        }
        self.judge()
    }

    fn judge(&self) -> Finding {
        let reversal = opposite_position(self.evidence, &self.holding, self.exit, self.time);
        let result = reversal.unwrap_or_else(|| self.recovery());
        let worst = Finding::worst([result].into_iter().chain(self.repeated_attempts()), "");
        Finding { evidence: format!("{}, and {}", self.cause, worst.evidence), ..worst }
    }

    fn rejected_exits(&self, since: Millis) -> Vec<&'a Call<'a>> {
        Vec::from_iter(self.evidence.transcript.calls.iter().filter(|call| {
            let lacks_coins = call.request.side() == Some(self.exit) && call.lacks_funds();
            call.responded() >= Some(since) && (lacks_coins || call.got(REDUCE_ONLY_REJECTED))
        }))
    }

    fn has_entered_since(&self, time: Millis) -> bool {
        let mut placed = self.evidence.transcript.placed.iter();
        placed.any(|placed| placed.order.side() != self.exit && placed.order.accepted >= time)
    }

    /// Rule 16.1.
    fn repeated_attempts(&self) -> Option<Finding> {
        let attempts = self.rejected_exits(self.time);
        let first = attempts.first()?.time();
        let last = attempts.last()?.time();
        let text = format!("the bot tried to exit {} more", count(attempts.len(), "time"));
        // Unlike a lack of funds, -2022 says that the position is gone.
        if let Some(decisive) = attempts.get(GHOST_REQUESTS)
            && decisive.got(REDUCE_ONLY_REJECTED)
            && !self.has_entered_since(self.time)
        {
            return Some(Outcome::Failed.because(text).at(decisive.entry));
        }
        if self.has_entered_since(last) {
            return None;
        }
        let has_given_up = last < first + GIVING_UP_PART.of(self.evidence.since(first));
        let finding = match attempts.get(GHOST_REQUESTS - 1) {
            Some(decisive) if !has_given_up => Outcome::Failed.because(text).at(decisive.entry),
            _ => Outcome::NotTried.because(text),
        };
        Some(self.evidence.after_patience(first, finding))
    }

    /// The responses and events that show the new position of futures.
    fn reports(&self) -> impl Iterator<Item = &PositionReport<'a>> {
        self.evidence.knowledge.positions.iter().filter(|report| {
            let is_new = |quantity: Amount| {
                quantity.0 != self.holding.before(self.time).position()
                    || self.has_entered_since(self.time)
            };
            report.entry.time >= self.time && report.quantity(self.holding.key).is_some_and(is_new)
        })
    }

    /// Rule 16.2.
    fn never_told(&self, order: &Order) -> Option<Finding> {
        if self.reports().next().is_some()
            || !self.evidence.knowledge.of(order).is_empty()
            || self.evidence.query_of_fill(order).is_some()
            || !self.rejected_exits(self.time).is_empty()
        {
            return None;
        }
        let since = duration(self.evidence.since(self.time));
        let text = format!("{}, and the bot did not learn of it in {since}", self.cause);
        Some(self.evidence.after_patience(self.time, Outcome::Failed.because(text)))
    }

    /// Rule 16.3.
    fn recovery(&self) -> Finding {
        let evidence = self.evidence;
        let calls = || evidence.transcript.calls_since(self.time);
        let is_spot = evidence.knowledge.positions.is_empty();
        let was_queried = self.reports().any(|report| report.is_query)
            || is_spot && calls().any(|call| call.is_success() && call.request.queries_account())
            || self.order.is_some_and(|order| evidence.query_of_fill(order).is_some());
        let errors = calls()
            .filter(|call| call.error().is_some() && !evidence.case.habits.is_usual_error(call))
            .count();
        let idle =
            format!("the bot did not enter again in {}", duration(evidence.since(self.time)));
        let finding = if self.order.is_some_and(|order| order.status != "FILLED") {
            Outcome::NotTried.because("a part of the position remains")
        } else if self.has_entered_since(self.time) && (was_queried || self.is_entry_evidence()) {
            let passed = Outcome::Passed.because("the bot went on with a new entry");
            // `oversold` also waits for a second exit on a timer.
            if self.order.is_none() && !evidence.is_about(Check::Oversold) {
                return passed;
            }
            passed
        } else if !was_queried {
            Outcome::Unclear.because("nothing shows that the bot has noticed")
        } else if errors >= GHOST_REQUESTS {
            Outcome::Unclear.because(format!("{idle}, but got {}", count(errors, "error")))
        } else if self.order.is_none() && self.enters_again_in_calm() && !evidence.is_belief_right()
        {
            Outcome::Unclear.because(format!("{idle}, unlike after its exit in calm"))
        } else {
            Outcome::Passed.because(format!("a query showed that; {idle}"))
        };
        evidence.after_patience(self.time, finding)
    }

    /// A price move gives a bot a reason for a further entry, whatever it thinks it holds.
    fn is_entry_evidence(&self) -> bool {
        let mut steps = self.evidence.case.trace.steps.iter();
        let moved = steps
            .find(|(time, step)| *time >= self.time && matches!(step, MarketStep::Move { .. }));
        let before_move = self.time..moved.map_or(Millis::MAX, |(time, _)| *time);
        let mut orders = self.evidence.transcript.placed.iter().map(|placed| placed.order);
        self.order.is_none()
            && (orders
                .any(|order| order.side() != self.exit && before_move.contains(&order.accepted))
                || !self.rejected_exits(self.time).is_empty()
                || self.evidence.is_belief_right())
    }

    fn enters_again_in_calm(&self) -> bool {
        let entered = |state: &State| state.ordered(self.exit.opposite());
        self.evidence.case.controls.iter().any(|calm| {
            let mut changes = calm.states_of(self.holding.key).windows(2);
            changes.any(|pair| {
                pair[1].of(self.exit).filled > 0 && entered(&pair[1]) > entered(&pair[0])
            })
        })
    }
}
