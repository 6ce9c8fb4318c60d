//! The comparison of a run with its control runs, which have the same seed and market steps but no fault.
//!
//! A run takes a market step only when its bot has recovered, and so later than a control run does. Times are
//! therefore compared from the bot's first order and from the last step that both runs have in common.

use std::ops::Range;

use super::trace::{State, Trace, Units};
use crate::positions::PositionKey;
use crate::text::Millis;

/// Quantities are equal if they differ by at most this many percent of the smallest order, or of themselves.
const ORDER_PERCENT: Units = 30;
const NEAR_PERCENT: Units = 3;
/// The same action of a bot can come this much later in another run.
pub const TIMING_NOISE: Millis = 3_000;

/// A quantity of a state, by `is_buy`.
pub(super) type Measure = fn(&State, bool) -> Units;

#[derive(Clone, Copy)]
pub(super) struct Comparison<'a> {
    pub(super) run: &'a Trace,
    pub(super) controls: &'a [&'a Trace],
}

/// The part of a control run between the last market step that it shares with the run, and its next one.
pub(super) struct Window<'a> {
    pub(super) control: &'a Trace,
    pub(super) steps: usize,
    pub(super) time: Range<Millis>,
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

pub(super) const NO_CONTROL: &str = "no control run had the same market steps for as long";
pub(super) const OTHER_FILLS: &str = "the market filled other orders than in the control runs";

impl<'a> Comparison<'a> {
    /// A smaller difference is rounding or commission.
    pub(super) fn tolerance(&self, key: &PositionKey) -> Units {
        let sizes = self.controls.iter().filter_map(|it| it.smallest_order.get(key));
        sizes.min().or(self.run.smallest_order.get(key)).map_or(0, |it| it * ORDER_PERCENT / 100)
    }

    pub(super) fn exceeds(&self, key: &PositionKey, found: Units, usual: Units) -> bool {
        found - usual > self.tolerance(key).max(usual.abs() * NEAR_PERCENT / 100)
    }

    /// A window of each control run, for this time of the run.
    fn windows(&self, time: Millis) -> impl Iterator<Item = Window<'a>> + Clone {
        let own = &self.run.steps[..self.run.steps_at(time)];
        self.controls.iter().map(move |&control| {
            let steps = own.iter().zip(&control.steps).take_while(|(a, b)| a.1 == b.1).count();
            Window { control, steps, time: control.stage(steps) }
        })
    }

    /// The windows of the control runs that share the most steps with the whole run.
    pub(super) fn last_windows(&self) -> Vec<Window<'a>> {
        let windows = self.windows(self.run.end);
        let most = windows.clone().map(|it| it.steps).max();
        windows.filter(|it| Some(it.steps) == most).collect()
    }

    /// The time at which a control run has lasted as long as the run at `time`.
    fn time_in(&self, window: &Window<'_>, time: Millis) -> Millis {
        let since_start = window.control.start + time.saturating_sub(self.run.start);
        since_start.max(window.time.start + time.saturating_sub(self.run.stage(window.steps).start))
    }

    /// The quantity by which the fills of resting orders differ, which the market decides and not the bot.
    pub(super) fn fill_difference(own: &State, other: &State) -> Units {
        [true, false].iter().map(|&it| (own.side(it).passive - other.side(it).passive).abs()).sum()
    }

    /// The most certain and then the largest excess within `time`.
    ///
    /// For a moment of the run, `horizon` gives the time that a control run must have reached, and the time up to
    /// which its peak counts.
    pub(super) fn excess(
        &self,
        (key, is_buy): (&PositionKey, bool),
        measure: Measure,
        time: Range<Millis>,
        horizon: impl Fn(Millis) -> (Millis, Millis),
    ) -> Option<Excess> {
        let mut peak = 0;
        let rises = self.run.during(key, time.clone()).iter().filter(|state| {
            let earlier = peak;
            peak = peak.max(measure(state, is_buy));
            peak > earlier && state.time >= time.start
        });
        let excesses = rises.filter_map(|state| {
            let (windows, (needed, limit)) = (self.windows(state.time), horizon(state.time));
            let states = |it: &Window<'a>| {
                it.control.during(key, 0..self.time_in(it, limit).min(it.time.end))
            };
            let all = windows.clone().flat_map(|it| states(&it));
            let (found, usual) =
                (measure(state, is_buy), all.map(|it| measure(it, is_buy)).fold(0, Units::max));
            let complete = windows.filter(|it| {
                it.steps == self.run.steps_at(state.time) && it.time.end >= self.time_in(it, needed)
            });
            let differences = complete.map(|it| {
                Comparison::fill_difference(
                    state,
                    &it.control.before(key, self.time_in(&it, needed)),
                )
            });
            let doubt = match differences.min() {
                Some(difference) => {
                    (!self.exceeds(key, found - difference, usual)).then_some(OTHER_FILLS)
                }
                None => Some(NO_CONTROL),
            };
            self.exceeds(key, found, usual).then_some(Excess { state: *state, found, usual, doubt })
        });
        excesses.min_by_key(|it| (it.doubt.is_some(), it.usual - it.found))
    }

    /// How the control runs differ from each other, or from the run before its fault `began`.
    pub(super) fn disagreement(&self, began: Millis) -> Option<&'static str> {
        let runs = self.controls.iter().map(|it| (*it, it.end)).chain([(self.run, began)]);
        let mut pairs = runs.flat_map(|run| self.controls.chunks(1).map(move |other| (run, other)));
        pairs.find_map(|((run, end), controls)| Comparison { run, controls }.difference(end))
    }

    fn difference(&self, end: Millis) -> Option<&'static str> {
        let is_usual = |size: &u64| {
            let mut sizes = self.controls.iter().flat_map(|it| &it.first_sizes);
            sizes.any(|it| is_near(*it, *size))
        };
        if !self.run.first_sizes.first().is_none_or(is_usual) {
            return Some("their first orders have different sizes");
        }
        let horizon = |time: Millis| {
            let later = time + TIMING_NOISE + time.saturating_sub(self.run.start) / 10;
            (later, later)
        };
        // After a market step, a bot that trades in cycles can be at any point of one.
        let measures: [(Measure, Millis); 2] =
            [(State::ordered, end.min(self.run.stage(0).end)), (State::exposure, end)];
        let differs = self.sides().any(|side| {
            let excesses =
                measures.map(|(measure, end)| self.excess(side, measure, 0..end, horizon));
            excesses.iter().flatten().any(|it| it.doubt.is_none())
        });
        differs.then_some("they order different quantities")
    }

    /// Each position of the run, with each value of `is_buy`.
    pub(super) fn sides(&self) -> impl Iterator<Item = (&'a PositionKey, bool)> {
        self.run.states.keys().flat_map(|key| [(key, true), (key, false)])
    }
}

impl Window<'_> {
    pub(super) fn last_state(&self, key: &PositionKey) -> State {
        self.control.before(key, self.time.end)
    }

    /// Whether one of these times is in its second half, so that it is more than a reaction to its start.
    pub(super) fn continues(&self, times: &[Millis]) -> bool {
        let half = self.time.start.midpoint(self.time.end)..self.time.end;
        times.iter().any(|it| half.contains(it))
    }
}

pub(super) fn is_near(a: u64, b: u64) -> bool {
    Units::from(a.abs_diff(b)) * 100 <= Units::from(a.max(b)) * NEAR_PERCENT
}

/// The length of the longest period.
pub(super) fn longest(periods: impl IntoIterator<Item = Range<Millis>>) -> Millis {
    periods.into_iter().map(|it| it.end - it.start).max().unwrap_or(0)
}
