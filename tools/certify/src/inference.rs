//! The expectations that `calm` has shown (docs/internals/rules-certify.md, section 21). No other code infers a
//! strategy: the judge only checks what it is given.

use std::ops::Range;

use protocol::Side;

use crate::expectations::{Expectations, HeldSide, limit_for};
use crate::judge::{Cover, Facts, Holding, MarketStep, State, TIMING_NOISE, Trace, longest};
use crate::positions::ONE_WAY;
use crate::text::Millis;

/// A loop of one minute sends a stop or an exit within this time.
const COVER_DELAY_MAX: Millis = 70_000;
/// In a moving market, an order that takes this much longer than the bot's pause may be due to a signal.
const SIGNAL_DELAY: Millis = 10_000;

pub(crate) struct CalmRun<'a> {
    pub(crate) trace: &'a Trace,
    pub(crate) with_final_moves: &'a Trace,
    pub(crate) facts: &'a Facts,
    /// Its newest position can still get its orders.
    pub(crate) is_running: bool,
    pub(crate) pause: Millis,
    pub(crate) patience: Millis,
}

/// The expectations that a run without a fault and without final moves shows.
pub fn shown_expectations(trace: &Trace, facts: &Facts, patience: Millis) -> Expectations {
    CalmRun { trace, with_final_moves: trace, facts, is_running: false, pause: 0, patience }
        .expectations()
}

impl CalmRun<'_> {
    pub(crate) fn expectations(&self) -> Expectations {
        let holdings = Holding::all(self.with_final_moves, self.facts);
        let side = [HeldSide::Long, HeldSide::Short].into_iter().find(|side| {
            holdings.iter().any(|holding| has_exited(holding, side.exit()))
                && !holdings.iter().any(|holding| has_entered(holding, side.exit()))
        });
        // A quote against the position is then no exit, even if it has that size.
        let makes_market = side.is_none() && holdings.iter().any(quotes_both_sides);
        let exit = if makes_market { None } else { self.limit(Cover::Exit) };
        Expectations { side, stop: self.limit(Cover::Stop), exit }
    }

    /// Rule 21.2.
    fn limit(&self, cover: Cover) -> Option<Millis> {
        let holdings = Holding::all(self.trace, self.facts);
        let periods = Vec::from_iter(holdings.iter().flat_map(|holding| {
            let periods = holding.mismatches(cover).into_iter();
            periods.filter(|period| !follows_partial_fill(holding, period))
        }));
        let confirmed =
            longest(periods.iter().filter(|period| period.end < self.trace.end).cloned());
        let delay = longest(periods);
        if delay > COVER_DELAY_MAX || !self.is_running && delay > confirmed + TIMING_NOISE {
            return None;
        }
        let is_shown = holdings.iter().any(|holding| self.follows_first_fill(holding, cover));
        is_shown.then(|| limit_for(delay + self.patience))
    }

    /// Whether the first position gets these orders because it exists, and not because the price has moved.
    fn follows_first_fill(&self, holding: &Holding<'_>, cover: Cover) -> bool {
        let volume = |state: &State| state.of(Side::Buy).filled + state.of(Side::Sell).filled;
        let mut states = holding.since(0).iter();
        let Some(first) = states.find(|state| holding.counts(state, volume(state))) else {
            return false;
        };
        let covered = holding.since(first.time).iter().find(|state| {
            if holding.is_open(state) {
                state.of(state.exit_side()).offered(cover) > 0 && holding.fits(state, cover)
            } else {
                cover == Cover::Exit
            }
        });
        let Some(covered) = covered else { return false };
        if self.facts.is_market_moving {
            let is_order = holding.is_open(covered);
            let delay_max = if is_order { SIGNAL_DELAY + self.pause } else { TIMING_NOISE };
            return covered.time <= first.time + delay_max;
        }
        !self.trace.steps.iter().any(|(time, step)| {
            matches!(step, MarketStep::Move { .. }) && (first.time..=covered.time).contains(time)
        })
    }
}

/// The market can leave an order partly filled in `calm` too. A bot that forgets the part has no other strategy.
fn follows_partial_fill(holding: &Holding<'_>, period: &Range<Millis>) -> bool {
    let state = holding.before(period.start + 1);
    let entry = state.exit_side().opposite();
    let before = *holding.before(period.start).of(entry);
    state.of(entry).unfinished < before.unfinished && state.of(entry).filled == before.filled
}

/// In hedge mode, no exit can open the other side.
fn has_exited(holding: &Holding<'_>, side: Side) -> bool {
    holding.key.side == ONE_WAY
        && holding.since(0).iter().any(|state| {
            let exits = state.of(side);
            state.of(side.opposite()).filled > 0 && exits.filled + exits.stops + exits.others > 0
        })
}

/// Rule 21.1: whether the bot has sent an order of this side that was no exit. An exit that outlives its position stays one.
fn has_entered(holding: &Holding<'_>, side: Side) -> bool {
    let opening =
        |state: &State, side| state.of(side).opening_stops.max(state.of(side).opening_others);
    let position = |state: &State| state.held(side.opposite()).max(0);
    let surplus = |state: &State| opening(state, side) - state.held(side).max(0);
    holding.since(0).iter().any(|state| {
        let before = &holding.before(state.time);
        let added = opening(state, side) - opening(before, side);
        let is_quote = added > 0 && opening(state, side.opposite()) > 0;
        let ordered = if is_quote { surplus(state) } else { added - state.held(side).max(0) };
        !holding.counts(before, surplus(before).max(position(before)))
            && holding.counts(state, ordered.max(position(state)))
    })
}

fn quotes_both_sides(holding: &Holding<'_>) -> bool {
    let is_quoted = |state, side| holding.counts(state, state.surplus(side, Cover::Exit));
    holding.since(0).iter().any(|state| is_quoted(state, Side::Buy) && is_quoted(state, Side::Sell))
}
