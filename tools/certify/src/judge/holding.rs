//! One position over the time of a run, and whether its orders fit it (rule 19.1). It reads only the exchange's state.

use std::ops::Range;

use protocol::Side;

use super::case::Facts;
use super::trace::{Cover, ROUNDING, State, Trace, Units};
use crate::positions::PositionKey;
use crate::text::Millis;

#[derive(Clone, Copy)]
pub(crate) struct Holding<'a> {
    pub(super) trace: &'a Trace,
    pub(crate) key: &'a PositionKey,
    dust: Units,
}

impl<'a> Holding<'a> {
    pub(super) fn new(trace: &'a Trace, key: &'a PositionKey, facts: &Facts) -> Holding<'a> {
        let rounding = trace.smallest_order.get(key).map_or(0, |size| ROUNDING.of_units(*size));
        let below_minimum = facts.minimum_sizes.get(&key.symbol).map_or(0, |size| size - 1);
        Holding { trace, key, dust: rounding.max(below_minimum) }
    }

    pub(crate) fn all(trace: &'a Trace, facts: &Facts) -> Vec<Holding<'a>> {
        trace.states.keys().map(|key| Holding::new(trace, key, facts)).collect()
    }

    pub(crate) fn since(&self, time: Millis) -> &'a [State] {
        self.trace.during(self.key, time..Millis::MAX)
    }

    pub(crate) fn before(&self, time: Millis) -> State {
        self.trace.before(self.key, time)
    }

    /// Whether a quantity is more than rounding and commission.
    pub(crate) fn counts(&self, state: &State, quantity: Units) -> bool {
        quantity > state.tolerance(self.dust)
    }

    /// Whether there is a position that orders of this side close.
    pub(super) fn is_held(&self, state: &State, exit: Side) -> bool {
        self.counts(state, state.held(exit))
    }

    pub(crate) fn is_open(&self, state: &State) -> bool {
        self.is_held(state, state.exit_side())
    }

    /// Whether these orders are neither too small nor too large for the position.
    pub(crate) fn fits(&self, state: &State, cover: Cover) -> bool {
        let error = state.lack(cover).max(state.surplus(state.exit_side(), cover));
        !self.is_open(state) || !self.counts(state, error)
    }

    /// The times in which they do not fit. A position that follows another in the same millisecond gets its own.
    pub(crate) fn mismatches(&self, cover: Cover) -> Vec<Range<Millis>> {
        let mut periods = Vec::new();
        for mut period in self.trace.periods(self.key, |state| !self.fits(state, cover)) {
            for pair in self.trace.during(self.key, period.clone()).windows(2) {
                let exit = pair[0].exit_side();
                let left = pair[0].of(exit.opposite()).filled - pair[1].of(exit).filled;
                if !self.counts(&pair[1], left) {
                    periods.push(period.start..pair[1].time);
                    period.start = pair[1].time;
                }
            }
            periods.push(period);
        }
        periods
    }
}
