//! The comparison of a run with its control runs, which have the same seed and market steps but no fault (section 2).
//!
//! A run takes a market step only when its bot has recovered, and so later than a control run does. Times are
//! therefore compared from the bot's first order and from the last step that both runs have in common.

use std::ops::Range;

use protocol::Side;

use super::percent::Percent;
use super::trace::{State, Trace, Units};
use crate::positions::PositionKey;
use crate::text::Millis;

/// Rounding to the step size and commission stay below this share of the bot's smallest order.
const ORDER_TOLERANCE: Percent = Percent(30);
/// A size that follows the price or the balance differs by this much between runs.
const SIZE_TOLERANCE: Percent = Percent(3);
/// The same action of a bot can come this much later in another run.
pub const TIMING_NOISE: Millis = 3_000;
/// A loop that sleeps between its requests falls behind by up to this share of its running time.
const DRIFT: Percent = Percent(10);
/// What a bot does in this first part of a window may only be its reaction to the market step.
const REACTION_PART: Percent = Percent(50);

pub(super) const NO_CONTROL: &str = "no control run had the same market steps for as long";
pub(super) const OTHER_FILLS: &str = "the market filled other orders than in the control runs";

/// A quantity of one side of a state.
pub(super) type Measure = fn(&State, Side) -> Units;

/// The buying or the selling of one position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Direction<'a> {
    pub(super) key: &'a PositionKey,
    pub(super) side: Side,
}

#[derive(Clone, Copy)]
pub(super) struct Comparison<'a> {
    pub(super) run: &'a Trace,
    pub(super) controls: &'a [&'a Trace],
    /// Nothing before this time is due to a fault.
    pub(super) fault_start: Millis,
}

/// The part of a control run between the last market step that it shares with the run, and its next one.
pub(super) struct Window<'a> {
    pub(super) control: &'a Trace,
    pub(super) steps: usize,
    pub(super) time: Range<Millis>,
}

/// How far the control runs count for one moment of the run. Both are times of the run.
#[derive(Debug, Clone, Copy)]
pub(super) struct Horizon {
    /// A control run must have lasted until then.
    pub(super) needed: Millis,
    /// Its peak counts until then.
    pub(super) counted: Millis,
}

/// A quantity that is larger than in every control run.
#[derive(Debug, Clone, Copy)]
pub(super) struct Excess {
    pub(super) state: State,
    pub(super) found: Units,
    pub(super) usual: Units,
    /// The reason why it may have another cause than the fault.
    pub(super) doubt: Option<&'static str>,
}

impl<'a> Comparison<'a> {
    /// A smaller difference is rounding or commission.
    pub(super) fn tolerance(&self, key: &PositionKey) -> Units {
        let sizes = self.controls.iter().filter_map(|control| control.smallest_order.get(key));
        let smallest = sizes.min().or(self.run.smallest_order.get(key));
        smallest.map_or(0, |size| ORDER_TOLERANCE.of_units(*size))
    }

    /// Rule 2.1.
    pub(super) fn exceeds(&self, key: &PositionKey, found: Units, usual: Units) -> bool {
        found - usual > self.tolerance(key).max(SIZE_TOLERANCE.of_units(usual.abs()))
    }

    /// Rule 2.2: a window of each control run, for this time of the run.
    fn windows(&self, time: Millis) -> Vec<Window<'a>> {
        let own_steps = &self.run.steps[..self.run.steps_at(time)];
        let window = |control: &'a Trace| {
            let pairs = own_steps.iter().zip(&control.steps);
            let steps = pairs.take_while(|((_, own), (_, other))| own == other).count();
            Window { control, steps, time: control.stage(steps) }
        };
        self.controls.iter().copied().map(window).collect()
    }

    /// The windows of the control runs that share the most steps with the whole run.
    pub(super) fn last_windows(&self) -> Vec<Window<'a>> {
        let mut windows = self.windows(self.run.end);
        let most = windows.iter().map(|window| window.steps).max();
        windows.retain(|window| Some(window.steps) == most);
        windows
    }

    /// The time at which a control run has lasted as long as the run at `time`.
    fn time_in(&self, window: &Window<'_>, time: Millis) -> Millis {
        let since_start = time.saturating_sub(self.run.start);
        let since_step = time.saturating_sub(self.run.stage(window.steps).start);
        (window.control.start + since_start).max(window.time.start + since_step)
    }

    /// The horizon for an action that may come `noise` later in a control run, and later still in a long one.
    pub(super) fn drifting_horizon(&self, time: Millis, noise: Millis) -> Horizon {
        let latest = time + noise + DRIFT.of(time.saturating_sub(self.run.start));
        Horizon { needed: latest, counted: latest }
    }

    /// The quantity by which the fills of resting orders differ, which the market decides and not the bot.
    pub(super) fn fill_difference(own: &State, other: &State) -> Units {
        let difference = |&side: &Side| {
            let passive = own.of(side).passive - other.of(side).passive;
            let crossed = own.of(side).crossed - other.of(side).crossed;
            // An order may rest before its fill in one run, and be filled at once in the other.
            (passive + crossed).clamp(passive.min(0), passive.max(0)).abs()
        };
        Side::ALL.iter().map(difference).sum()
    }

    /// The same with the limit orders that only this run had filled at once, before its fault.
    fn market_difference(&self, key: &PositionKey, own: &State, other: &State) -> Units {
        let early = self.run.before(key, self.fault_start.min(own.time + 1));
        let lead = |&side: &Side| (early.of(side).crossed - other.of(side).filled).max(0);
        Comparison::fill_difference(own, other) + Side::ALL.iter().map(lead).sum::<Units>()
    }

    /// The most certain and then the largest excess among the run's new peaks within `time`.
    pub(super) fn excess(
        &self,
        direction: Direction<'_>,
        measure: Measure,
        time: Range<Millis>,
        horizon: impl Fn(Millis) -> Horizon,
    ) -> Option<Excess> {
        let mut peak = 0;
        let mut excesses = Vec::new();
        for state in self.run.during(direction.key, time.clone()) {
            let found = measure(state, direction.side);
            if found > peak && state.time >= time.start {
                excesses.extend(self.excess_at(direction, measure, state, horizon(state.time)));
            }
            peak = peak.max(found);
        }
        excesses
            .into_iter()
            .min_by_key(|excess| (excess.doubt.is_some(), excess.usual - excess.found))
    }

    /// Rule 2.3.
    fn excess_at(
        &self,
        Direction { key, side }: Direction<'_>,
        measure: Measure,
        state: &State,
        horizon: Horizon,
    ) -> Option<Excess> {
        let found = measure(state, side);
        let mut usual = 0;
        let mut fill_differences = Vec::new();
        for window in self.windows(state.time) {
            let counted = self.time_in(&window, horizon.counted).min(window.time.end);
            for other in window.control.during(key, 0..counted) {
                usual = usual.max(measure(other, side));
            }
            let needed = self.time_in(&window, horizon.needed);
            if window.steps == self.run.steps_at(state.time) && window.time.end >= needed {
                let other = window.control.before(key, needed);
                fill_differences.push(self.market_difference(key, state, &other));
            }
        }
        if !self.exceeds(key, found, usual) {
            return None;
        }
        let doubt = match fill_differences.into_iter().min() {
            None => Some(NO_CONTROL),
            Some(by_market) if !self.exceeds(key, found - by_market, usual) => Some(OTHER_FILLS),
            Some(_) => None,
        };
        Some(Excess { state: *state, found, usual, doubt })
    }

    /// Rule 2.4: how the control runs differ from each other, or from the run before its fault `began`.
    pub(super) fn disagreement(&self, began: Millis) -> Option<&'static str> {
        let controls = self.controls.iter().map(|control| (*control, control.end));
        for (run, end) in controls.chain([(self.run, began)]) {
            for &other in self.controls {
                let pair = Comparison { run, controls: &[other], fault_start: end };
                if !has_usual_first_size(run, other) {
                    return Some("their first orders have different sizes");
                }
                if pair.orders_more_until(end) {
                    return Some("they order different quantities");
                }
            }
        }
        None
    }

    fn orders_more_until(&self, end: Millis) -> bool {
        let has_certain_excess = |direction, measure: Measure, end| {
            let horizon = |time| self.drifting_horizon(time, TIMING_NOISE);
            let excess = self.excess(direction, measure, 0..end, horizon);
            excess.is_some_and(|excess| excess.doubt.is_none())
        };
        // After a market step, a bot that trades in cycles can be at any point of one.
        let first_step = end.min(self.run.stage(0).end);
        self.directions().any(|direction| {
            has_certain_excess(direction, State::ordered, first_step)
                || has_certain_excess(direction, State::exposure, end)
        })
    }

    /// Both directions of each position of the run.
    pub(super) fn directions(&self) -> impl Iterator<Item = Direction<'a>> {
        let both = |key| [Side::Buy, Side::Sell].map(|side| Direction { key, side });
        self.run.states.keys().flat_map(both)
    }
}

impl Window<'_> {
    pub(super) fn last_state(&self, key: &PositionKey) -> State {
        self.control.before(key, self.time.end)
    }

    /// Whether one of these times is so late in it that it is more than a reaction to its start.
    pub(super) fn continues(&self, times: &[Millis]) -> bool {
        let Range { start, end } = self.time;
        let late = start + REACTION_PART.of(end.saturating_sub(start))..end;
        times.iter().any(|time| late.contains(time))
    }
}

fn has_usual_first_size(run: &Trace, control: &Trace) -> bool {
    let Some(&size) = run.first_sizes.first() else { return true };
    control.first_sizes.iter().any(|&usual| is_near(usual, size))
}

pub(super) fn is_near(one: u64, other: u64) -> bool {
    one.abs_diff(other) <= SIZE_TOLERANCE.of(one.max(other))
}

/// The length of a period without the times in which the bot's timers were held back.
pub(super) fn time_awake(period: &Range<Millis>, fast_forwards: &[Range<Millis>]) -> Millis {
    let overlap = |held: &Range<Millis>| {
        held.end.min(period.end).saturating_sub(held.start.max(period.start))
    };
    period.end.saturating_sub(period.start + fast_forwards.iter().map(overlap).sum::<Millis>())
}

/// The length of the longest period.
pub(crate) fn longest(periods: impl IntoIterator<Item = Range<Millis>>) -> Millis {
    periods.into_iter().map(|period| period.end - period.start).max().unwrap_or(0)
}
