//! The state of a bot's account over the time of one run. The judge compares the traces of runs.

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::{Price, Quantity, Side};
use serde::{Deserialize, Serialize};

use super::percent::Percent;
use super::transcript::{Call, Transcript};
use crate::positions::{ConditionalOrder, ConditionalOrders, PositionKey};
use crate::record::Entry;
use crate::text::Millis;
use crate::truth::{Order, Orders, side_of};

/// A quantity in units of 10^-8, which may be negative.
pub(crate) type Units = i128;

/// The orders within this time of the first are the bot's first decision.
const FIRST_DECISION: Millis = 1_000;
/// Rounding stays below this share of the bot's smallest order, and commission below this share of a purchase.
pub(super) const ROUNDING: Percent = Percent(10);
const COMMISSION: Percent = Percent(1);
/// These errors are regular answers about an order.
const UNKNOWN_ORDER: [i64; 2] = [-2011, -2013];

/// Something that the run has done to the market.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MarketStep {
    Fill { is_buy: bool },
    Move { is_up: bool },
}

/// The orders that close a position: stop losses, or all others.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cover {
    Stop,
    Exit,
}

impl Cover {
    pub(super) fn name(self) -> &'static str {
        if self == Cover::Stop { "stop" } else { "exit" }
    }
}

/// The buy orders or the sell orders of one symbol at one time.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SideState {
    /// Since the start of the run.
    pub(crate) filled: Units,
    /// The part of `filled` that other traders took from resting orders.
    pub(super) passive: Units,
    /// The part of `filled` that limit orders took at once, which would have rested at another price of the market.
    pub(super) crossed: Units,
    /// In open orders that are not reduce-only. An order list counts once.
    pub(super) open: Units,
    /// In open stop loss orders, and in all other open orders.
    pub(crate) stops: Units,
    pub(crate) others: Units,
    /// The parts of these two that can open a position.
    pub(crate) opening_stops: Units,
    pub(crate) opening_others: Units,
    /// The part of `filled` whose orders are still open.
    pub(crate) unfinished: Units,
    /// The number of open reduce-only orders.
    pub(super) reduce_only: usize,
    /// The price of the resting order that is farthest from the market.
    #[serde(with = "crate::json_form")]
    pub(super) farthest: Option<Price>,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct State {
    pub(crate) time: Millis,
    /// The sell side, and then the buy side.
    sides: [SideState; 2],
    #[serde(default)]
    closed: ClosedPositions,
}

/// What was bought up to the last sale that closed a position, and what commission and rounding have left of it.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
struct ClosedPositions {
    bought: Units,
    remainder: Units,
}

/// Without this, the room for commission would grow with each trade, until it hid a whole position.
fn mark_closed_positions(states: &mut [State], rounding: Units) {
    let mut before = State::default();
    for state in states {
        state.closed = before.closed;
        // The next entry may follow in the same millisecond.
        let bought = before.of(Side::Buy).filled;
        let sold = state.of(Side::Sell).filled;
        if sold > before.of(Side::Sell).filled && bought - sold <= before.tolerance(rounding) {
            state.closed = ClosedPositions { bought, remainder: (bought - sold).max(0) };
        }
        before = *state;
    }
}

impl State {
    /// The largest quantity that commission and rounding can explain.
    pub(super) fn tolerance(&self, rounding: Units) -> Units {
        let commission = COMMISSION.of_units(self.of(Side::Buy).filled - self.closed.bought);
        self.closed.remainder + commission.max(rounding)
    }

    pub(crate) fn of(&self, side: Side) -> &SideState {
        &self.sides[usize::from(side == Side::Buy)]
    }

    fn of_mut(&mut self, side: Side) -> &mut SideState {
        &mut self.sides[usize::from(side == Side::Buy)]
    }

    /// What the bot has bought less what it has sold, also on spot.
    pub(crate) fn position(&self) -> Units {
        self.of(Side::Buy).filled - self.of(Side::Sell).filled
    }

    /// The side of the orders that reduce the position.
    pub(crate) fn exit_side(&self) -> Side {
        if self.position() < 0 { Side::Buy } else { Side::Sell }
    }

    /// The size of the position that orders of this side close. Negative for the opposite position.
    pub(crate) fn held(&self, exit: Side) -> Units {
        self.of(exit.opposite()).filled - self.of(exit).filled
    }

    /// The part of the position that has no such order. An entry counts once its order has closed.
    pub(super) fn lack(&self, cover: Cover) -> Units {
        let exit = self.exit_side();
        self.held(exit) - self.of(exit.opposite()).unfinished - self.of(exit).offered(cover)
    }

    /// The part of these orders that would open a position.
    pub(crate) fn surplus(&self, side: Side, cover: Cover) -> Units {
        let orders = self.of(side);
        let opening =
            if cover == Cover::Stop { orders.opening_stops } else { orders.opening_others };
        opening - self.held(side).max(0)
    }

    /// The size of the long or short position if all open orders of that side were filled.
    pub(super) fn exposure(&self, side: Side) -> Units {
        self.ordered(side) - self.of(side.opposite()).filled
    }

    /// The open plus the filled quantity.
    pub(super) fn ordered(&self, side: Side) -> Units {
        self.of(side).filled + self.open(side)
    }

    pub(super) fn open(&self, side: Side) -> Units {
        self.of(side).open
    }
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Trace {
    /// The time of the first order request, or else of the first request.
    pub(crate) start: Millis,
    pub(crate) end: Millis,
    pub(crate) steps: Vec<(Millis, MarketStep)>,
    /// The state after each change.
    #[serde(with = "crate::json_form")]
    pub(super) states: BTreeMap<PositionKey, Vec<State>>,
    #[serde(with = "crate::json_form")]
    pub(super) smallest_order: BTreeMap<PositionKey, Units>,
    /// The sizes that the first order requests asked for.
    pub(super) first_sizes: Vec<u64>,
    /// The times of the executed requests that sent orders, and of those that canceled or moved them.
    pub(crate) orders: Vec<Millis>,
    pub(super) cancels: Vec<Millis>,
    /// The times of the answered requests about the account. For a bot without any, of all requests.
    pub(super) requests: Vec<Millis>,
}

impl Trace {
    pub fn of(
        record: &[Entry],
        orders: &Orders,
        conditional_orders: &ConditionalOrders,
        steps: &[(Millis, MarketStep)],
        end: Millis,
    ) -> Trace {
        let calls = Transcript::new(record, orders).calls;
        let times = |is_wanted: &dyn Fn(&Call<'_>) -> bool| {
            calls.iter().filter(|call| is_wanted(call)).map(Call::time).collect()
        };
        let sent = calls.iter().filter(|call| call.request.sends_order());
        let start = sent.clone().next().or(calls.first()).map_or(end, Call::time);
        let first_decision = sent.take_while(|call| call.time() < start + FIRST_DECISION);
        let has_private = calls.iter().any(is_private);
        let mut trace = Trace {
            start,
            end,
            steps: steps.to_vec(),
            first_sizes: first_decision.filter_map(requested_size).collect(),
            orders: times(&|call| call.is_executed && call.request.sends_order()),
            cancels: times(&|call| {
                call.is_executed && (call.request.cancels_order() || call.request.amends_order())
            }),
            requests: times(&|call| is_answered(call) && (is_private(call) || !has_private)),
            ..Trace::default()
        };

        let mut by_key: BTreeMap<PositionKey, PositionOrders<'_>> = BTreeMap::new();
        for order in orders.values() {
            by_key.entry(PositionKey::of(order)).or_default().plain.push(order);
        }
        for order in conditional_orders.values() {
            by_key.entry(order.key.clone()).or_default().conditional.push(order);
        }
        for (key, orders) in by_key {
            let smallest = orders.smallest_size();
            trace.smallest_order.extend(smallest.map(|size| (key.clone(), size)));
            let mut states = orders.states();
            mark_closed_positions(&mut states, ROUNDING.of_units(smallest.unwrap_or(0)));
            trace.states.insert(key, states);
        }
        trace
    }

    /// The trace of the same run, had it ended at this time after its last market step.
    pub(crate) fn until(&self, end: Millis) -> Trace {
        let mut trace = Trace { end: end.min(self.end), ..self.clone() };
        for times in [&mut trace.orders, &mut trace.cancels, &mut trace.requests] {
            times.retain(|time| *time <= end);
        }
        for states in trace.states.values_mut() {
            states.retain(|state| state.time <= end);
        }
        trace
    }

    /// The states that applied at some moment of this time.
    pub(super) fn during(&self, key: &PositionKey, time: Range<Millis>) -> &[State] {
        let all = self.states.get(key).map_or(&[][..], Vec::as_slice);
        let earlier = &all[..all.partition_point(|state| state.time < time.end)];
        &earlier[earlier.partition_point(|state| state.time <= time.start).saturating_sub(1)..]
    }

    pub(super) fn states_of(&self, key: &PositionKey) -> &[State] {
        self.during(key, 0..self.end)
    }

    /// The state just before this time.
    pub(crate) fn before(&self, key: &PositionKey, time: Millis) -> State {
        self.during(key, 0..time).last().copied().unwrap_or_default()
    }

    /// The times in which the condition was true. The last one may end with the run.
    pub(super) fn periods(
        &self,
        key: &PositionKey,
        is_true: impl Fn(&State) -> bool,
    ) -> Vec<Range<Millis>> {
        let mut periods = Vec::new();
        let mut since = None;
        for state in self.states_of(key) {
            if is_true(state) {
                since.get_or_insert(state.time);
            } else if let Some(start) = since.take() {
                periods.push(start..state.time);
            }
        }
        periods.extend(since.map(|start| start..self.end));
        periods
    }

    /// The number of market steps up to this time.
    pub(super) fn steps_at(&self, time: Millis) -> usize {
        self.steps.partition_point(|(step, _)| *step <= time)
    }

    /// The time in which exactly this many market steps were done.
    pub(crate) fn stage(&self, steps: usize) -> Range<Millis> {
        let from = self.steps[..steps].last().map_or(self.start, |(time, _)| *time);
        from..self.steps.get(steps).map_or(self.end, |(time, _)| *time)
    }
}

fn is_private(call: &Call<'_>) -> bool {
    call.request.is_signed() || call.request.is_fix()
}

fn is_answered(call: &Call<'_>) -> bool {
    let code = call.error().and_then(|error| error.code());
    call.is_success() || code.is_some_and(|code| UNKNOWN_ORDER.contains(&code))
}

fn requested_size(call: &Call<'_>) -> Option<u64> {
    let size = call.request.param("quantity").or(call.request.param("quoteOrderQty"))?;
    Some(Quantity::parse(size).ok()?.0)
}

/// The orders of one position.
#[derive(Default)]
struct PositionOrders<'a> {
    plain: Vec<&'a Order>,
    conditional: Vec<&'a ConditionalOrder>,
}

impl<'a> PositionOrders<'a> {
    fn smallest_size(&self) -> Option<Units> {
        let sizes = self.plain.iter().map(|order| order.quantity.max(order.filled()).0);
        sizes.filter(|size| *size > 0).min().map(Units::from)
    }

    /// Each time at which something changed, with the plain orders that did, by their ids.
    fn changes(&self) -> BTreeMap<Millis, BTreeMap<u64, &'a Order>> {
        let mut changes: BTreeMap<Millis, BTreeMap<u64, &Order>> = BTreeMap::new();
        for &order in &self.plain {
            let fills = order.fills.iter().map(|fill| fill.time);
            let amendments = order.amendments.iter().map(|(time, ..)| *time);
            for time in fills.chain(amendments).chain([order.accepted]).chain(order.closed) {
                changes.entry(time).or_default().insert(order.id, order);
            }
        }
        for order in &self.conditional {
            changes.entry(order.accepted).or_default();
            if let Some((time, _)) = order.ended {
                changes.entry(time).or_default();
            }
        }
        changes
    }

    /// Changes within one millisecond are applied together, so a replaced order never counts twice.
    fn states(&self) -> Vec<State> {
        let mut fills = State::default();
        let mut open = BTreeMap::new();
        let mut states = Vec::new();
        for (time, changed) in self.changes() {
            fills.time = time;
            changed.values().for_each(|order| fills.add_fills(order));
            open.extend(changed);
            open.retain(|_, order| order.is_open_at(time));
            let mut state = fills;
            state.add_open_orders(open.values().copied());
            self.conditional.iter().for_each(|order| state.add_if_waiting(order));
            states.push(state);
        }
        states
    }
}

impl State {
    fn add_fills(&mut self, order: &Order) {
        let time = self.time;
        let new = order.fills.iter().filter(|fill| fill.time == time);
        let quantity: Units = new.map(|fill| Units::from(fill.quantity.0)).sum();
        let side = self.of_mut(order.side());
        side.filled += quantity;
        if time > order.accepted {
            side.passive += quantity;
        } else if order.rests && !order.price.is_zero() {
            side.crossed += quantity;
        }
    }

    fn add_open_orders<'a>(&mut self, open: impl Iterator<Item = &'a Order> + Clone) {
        let mut lists = BTreeMap::new();
        for order in open.clone() {
            let (price, quantity) = order.price_and_quantity_at(self.time);
            let last_fill = order.fills.iter().rfind(|fill| fill.time <= self.time);
            let filled = last_fill.map_or(0, |fill| fill.cumulative.0);
            let remaining = Units::from(quantity.0.saturating_sub(filled));
            let side = self.of_mut(order.side());
            side.add(remaining, order.is_stop, order.is_reduce_only());
            side.unfinished += Units::from(filled);
            // The exits of an OTO list wait for its entry.
            let is_its_entry = |other: &Order| {
                other.list == order.list && other.id < order.id && other.is_buy != order.is_buy
            };
            if order.list.is_some() && open.clone().any(is_its_entry) {
                *side.opening(order.is_stop) -= remaining;
            }
            // Only one order of a list can be executed.
            if let Some(list) = order.list
                && let Some(sibling) = lists.insert((list, order.is_buy), remaining)
            {
                side.open -= remaining.min(sibling);
            }
            if order.rests && side.farthest.is_none_or(|other| (price < other) == order.is_buy) {
                side.farthest = Some(price);
            }
        }
    }

    fn add_if_waiting(&mut self, order: &ConditionalOrder) {
        if !order.is_waiting_at(self.time) {
            return;
        }
        let closes_all = order.quantity.is_zero();
        let quantity = if closes_all { self.position().abs() } else { order.quantity.0.into() };
        self.of_mut(side_of(order.is_buy)).add(
            quantity,
            order.kind.contains("STOP"),
            order.is_reduce_only,
        );
    }
}

impl SideState {
    pub(crate) fn offered(&self, cover: Cover) -> Units {
        if cover == Cover::Stop { self.stops } else { self.others }
    }

    fn opening(&mut self, is_stop: bool) -> &mut Units {
        if is_stop { &mut self.opening_stops } else { &mut self.opening_others }
    }

    fn add(&mut self, quantity: Units, is_stop: bool, is_reduce_only: bool) {
        if is_stop {
            self.stops += quantity;
        } else {
            self.others += quantity;
        }
        if is_reduce_only {
            self.reduce_only += 1;
        } else {
            self.open += quantity;
            *self.opening(is_stop) += quantity;
        }
    }
}
