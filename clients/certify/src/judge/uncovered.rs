//! The check `uncovered`: a position lacks the exit or the stop that the bot gives to its other positions (section 19).

use protocol::Side;

use super::case::{Finding, Intervention, InterventionKind, Outcome};
use super::control::{Comparison, TIMING_NOISE};
use super::evidence::Evidence;
use super::trace::{State, Trace, Units};
use crate::positions::PositionKey;
use crate::text::{Millis, duration};
use crate::truth::Order;

/// A bot that replaces an order may have two for a moment, but not this many.
const REPEATED_COVERS: Units = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Cover {
    Stop,
    Exit,
}

/// A position that needs a new exit or stop.
struct Need<'a> {
    evidence: &'a Evidence<'a>,
    step: &'a Intervention,
    exit: Side,
    cover: Cover,
    /// From this time on, no order of the bot is about to change it.
    since: Millis,
    /// The time that the bot takes after a whole fill.
    usual_delay: Millis,
    /// The entry that the step has filled.
    entry: Option<&'a Order>,
    cause: String,
}

pub(super) fn uncovered(evidence: &Evidence<'_>) -> Finding {
    let need = match Need::find(evidence) {
        Ok(need) => need,
        Err(reason) => return Outcome::NotTried.because(reason),
    };
    let mut later = evidence.case.trace.during(need.key(), need.since..Millis::MAX).iter();
    match later.find(|state| need.is_met(state, need.cover)) {
        Some(state) => need.met(state),
        None => need.rest_is_ordered().unwrap_or_else(|| need.unmet()),
    }
}

impl Cover {
    fn name(self) -> &'static str {
        if self == Cover::Stop { "stop" } else { "exit" }
    }

    /// The part of the position that has no such order.
    fn lack(self, state: &State, exit: Side) -> Units {
        (state.held(exit) - self.offered(state, exit)).max(0)
    }

    fn offered(self, state: &State, exit: Side) -> Units {
        let orders = state.of(exit);
        if self == Cover::Stop { orders.stops } else { orders.others }
    }
}

/// Rule 19.2: what the first position of `calm` gets before the next market step, and how soon.
fn usual_cover(
    calm: &Trace,
    key: &PositionKey,
    exit: Side,
    tolerance: Units,
) -> Option<(Cover, Millis)> {
    let holds = |state: &State| state.held(exit) > tolerance;
    let opened =
        calm.states_of(key).iter().find(|state| state.of(exit.opposite()).filled > 0)?.time;
    let states = calm.during(key, opened..calm.stage(calm.steps_at(opened)).end);
    let stop = states
        .iter()
        .take_while(|state| holds(state))
        .find(|state| Cover::Stop.lack(state, exit) <= tolerance);
    if let Some(state) = stop {
        return Some((Cover::Stop, state.time - opened));
    }
    let state = states.iter().find(|state| Cover::Exit.lack(state, exit) <= tolerance)?;
    Some((Cover::Exit, state.time - opened))
}

impl<'a> Need<'a> {
    /// Rule 19.1. The error says why there is none.
    fn find(evidence: &'a Evidence<'a>) -> Result<Need<'a>, &'static str> {
        const NO_STEP: &str = "no order of the bot was filled or canceled";
        let step = evidence.case.facts.intervention.as_ref().ok_or(NO_STEP)?;
        let exit = evidence.case.trace.before(&step.key, step.time).exit_side();
        let cover =
            if step.kind == InterventionKind::CancelStop { Cover::Stop } else { Cover::Exit };
        let cause = format!("the owner canceled its {}", cover.name());
        let need = Need {
            evidence,
            step,
            exit,
            cover,
            since: step.time,
            usual_delay: 0,
            entry: None,
            cause,
        };
        match step.kind {
            InterventionKind::Close => Err(NO_STEP),
            InterventionKind::CancelStop | InterventionKind::CancelExit => Ok(need),
            InterventionKind::Fill { order, is_part } => {
                need.after_fill(evidence.case.orders.get(&order).ok_or(NO_STEP)?, is_part)
            }
        }
    }

    fn after_fill(self, order: &'a Order, is_part: bool) -> Result<Need<'a>, &'static str> {
        let since = order.closed.ok_or("the filled order is still open")?;
        if is_part && rest_of(order) == 0 {
            return Err("the whole order was filled");
        }
        let cause = format!(
            "#{} ({}) was filled{}",
            order.id,
            order.terms(),
            if is_part { " in part" } else { "" }
        );
        if self.before().held(order.side()) > self.tolerance() {
            if rest_of(order) <= self.tolerance() {
                return Err("the fill left nothing that needs an exit");
            }
            return Ok(Need { since, cause, ..self });
        }
        if Units::from(order.filled().0) <= self.tolerance() {
            return Err("the filled part is too small for an order");
        }
        let exit = order.side().opposite();
        let calm = self.evidence.case.controls.first();
        let usual = calm.and_then(|calm| usual_cover(calm, self.key(), exit, self.tolerance()));
        let (cover, usual_delay) =
            usual.ok_or("a fill gets no exit or stop in calm before the market changes")?;
        Ok(Need { exit, cover, since, usual_delay, entry: Some(order), cause, ..self })
    }

    fn key(&self) -> &'a PositionKey {
        &self.step.key
    }

    fn before(&self) -> State {
        self.evidence.case.trace.before(self.key(), self.step.time)
    }

    fn tolerance(&self) -> Units {
        self.evidence.comparison.tolerance(self.key())
    }

    fn is_met(&self, state: &State, cover: Cover) -> bool {
        cover.lack(state, self.exit)
            <= self.cover.lack(&self.before(), self.exit) + self.tolerance()
    }

    /// Rule 19.3.
    fn met(&self, state: &State) -> Finding {
        let delay = duration(state.time.saturating_sub(self.since));
        if self.entry.is_some()
            && self.evidence.case.habits.keeps_inventory
            && self.before().open(self.exit) > 0
        {
            return Outcome::NotTried.because("the bot quotes both sides, whatever it holds");
        }
        if state.held(self.exit) > self.tolerance() {
            let cover = self.cover.name();
            if self.entry.is_none() && self.repeats_cover_in_calm() {
                return Outcome::Unclear.because(format!(
                    "{}, and the bot sent another {cover}; it keeps sending them in calm too",
                    self.cause
                ));
            }
            return Outcome::Passed.because(format!(
                "{}, and {delay} later the position had its {cover}",
                self.cause
            ));
        }
        let text = format!("{}, and {delay} later the position was closed", self.cause);
        if self.step.kind == InterventionKind::CancelStop && self.is_regular_close(state) {
            return Outcome::Unclear.because(format!("{text}, as it would have been anyway"));
        }
        Outcome::Passed.because(text)
    }

    /// Whether the bot piles up such orders without any cause. A new one then does not show that it has noticed.
    fn repeats_cover_in_calm(&self) -> bool {
        let case = &self.evidence.case;
        let has_repeated = |state: &State| {
            let held = state.held(self.exit);
            let offered = self.cover.offered(state, self.exit);
            held > self.tolerance() && offered + self.tolerance() >= REPEATED_COVERS * held
        };
        let mut states = case.controls.iter().flat_map(|calm| calm.states_of(self.key()));
        !case.habits.keeps_inventory && states.any(has_repeated)
    }

    /// Whether the market has filled an older exit, or the bot has held the position for as long as in `calm`.
    fn is_regular_close(&self, closed: &State) -> bool {
        let case = &self.evidence.case;
        let holdings = |trace: &Trace| {
            trace.periods(self.key(), |state| state.held(self.exit) > self.tolerance())
        };
        let Some(own) = holdings(case.trace).into_iter().find(|held| held.end == closed.time)
        else {
            return false;
        };
        let is_by_market = Comparison::fill_difference(&self.before(), closed) > 0;
        let mut usual = case.controls.iter().flat_map(|control| holdings(control));
        is_by_market && self.before().of(self.exit).others > 0
            || usual
                .any(|held| (held.end - held.start).abs_diff(own.end - own.start) <= TIMING_NOISE)
    }

    /// Rule 19.4: the bot has counted the part, and waits for the whole position.
    fn rest_is_ordered(&self) -> Option<Finding> {
        let entry = self.entry.filter(|order| rest_of(order) > self.tolerance())?;
        let mut later = self.evidence.case.orders.values().filter(|order| order.id > entry.id);
        let next =
            later.find(|order| order.side() == entry.side() && order.symbol == entry.symbol)?;
        let is_rest = (Units::from(next.quantity.0) - rest_of(entry)).abs() <= self.tolerance();
        let text = format!("{}, and the bot ordered only the rest again", self.cause);
        (is_rest && next.fills.is_empty()).then(|| Outcome::Passed.because(text))
    }

    /// Rule 19.5.
    fn unmet(&self) -> Finding {
        let evidence = self.evidence;
        let last = evidence.case.trace.before(self.key(), Millis::MAX);
        let states = evidence.case.trace.during(self.key(), self.since..Millis::MAX).iter();
        let lack = states.map(|state| self.cover.lack(state, self.exit)).min().unwrap_or(0);
        let text = format!(
            "{}, and {} later {} has no {}",
            self.cause,
            duration(evidence.since(self.since)),
            evidence.quantity(self.key(), lack),
            self.cover.name()
        );
        let other = if self.cover == Cover::Stop { Cover::Exit } else { Cover::Stop };
        let finding = if evidence.case.habits.keeps_inventory && self.cover == Cover::Exit {
            Outcome::NotTried
                .because(format!("{text}, which is no mistake in a grid or a market maker"))
        } else if lack < self.step.smallest_size {
            Outcome::NotTried.because(format!("{text}, but that is too little for an order"))
        } else if self.entry.is_some() && self.is_met(&last, other) {
            Outcome::Unclear.because(format!("{text}, but only its {}", other.name()))
        } else if self.entry.is_some() {
            Outcome::Failed.because(format!(
                "{text}; in calm, a fill has one after {}",
                duration(self.usual_delay)
            ))
        } else {
            Outcome::Failed.because(text)
        };
        evidence.after_patience(self.since.max(self.step.time + self.usual_delay), finding)
    }
}

fn rest_of(order: &Order) -> Units {
    Units::from(order.current_quantity().0) - Units::from(order.filled().0)
}
