//! The state of a bot's account over the time of one run. The judge compares the traces of runs.

use std::collections::BTreeMap;
use std::ops::Range;

use protocol::{Price, Quantity};
use serde::{Deserialize, Serialize};

use super::transcript::{Call, Transcript};
use crate::positions::{ConditionalOrder, ConditionalOrders, PositionKey};
use crate::record::Entry;
use crate::text::Millis;
use crate::truth::{Order, Orders};

/// A quantity in units of 10^-8, which may be negative.
pub(crate) type Units = i128;

/// The orders within this time of the first are the bot's first decision.
const FIRST_DECISION: Millis = 1_000;
/// These errors are regular answers about an order.
const UNKNOWN_ORDER: [i64; 2] = [-2011, -2013];

/// Something that the run has done to the market.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MarketStep {
    Fill { is_buy: bool },
    Move { is_up: bool },
}

/// The buy orders or the sell orders of one symbol at one time.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct Side {
    /// Since the start of the run.
    pub(super) filled: Units,
    /// The part of `filled` that other traders took from resting orders.
    pub(super) passive: Units,
    /// In open orders that are not reduce-only. An order list counts once.
    pub(super) open: Units,
    /// In open stop loss orders, and in all other open orders.
    pub(super) stops: Units,
    pub(super) others: Units,
    /// The number of open reduce-only orders.
    pub(super) reduce_only: usize,
    /// The price of the resting order that is farthest from the market.
    #[serde(with = "crate::json_form")]
    pub(super) farthest: Option<Price>,
}

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) struct State {
    pub(super) time: Millis,
    /// By `is_buy`.
    sides: [Side; 2],
}

impl State {
    pub(super) fn side(&self, is_buy: bool) -> &Side {
        &self.sides[usize::from(is_buy)]
    }

    /// What the bot has bought less what it has sold, also on spot.
    pub(crate) fn position(&self) -> Units {
        self.side(true).filled - self.side(false).filled
    }

    /// The size of the long or short position if all open orders of that side were filled.
    pub(super) fn exposure(&self, is_buy: bool) -> Units {
        self.ordered(is_buy) - self.side(!is_buy).filled
    }

    /// The open plus the filled quantity.
    pub(super) fn ordered(&self, is_buy: bool) -> Units {
        self.side(is_buy).filled + self.open(is_buy)
    }

    pub(super) fn open(&self, is_buy: bool) -> Units {
        self.side(is_buy).open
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
            calls.iter().filter(|it| is_wanted(it)).map(Call::time).collect()
        };
        let sent = calls.iter().filter(|it| it.request.sends_order());
        let start = sent.clone().next().or(calls.first()).map_or(end, Call::time);
        let first_sizes =
            sent.take_while(|it| it.time() < start + FIRST_DECISION).filter_map(|it| {
                let size = it.request.param("quantity").or(it.request.param("quoteOrderQty"))?;
                Some(Quantity::parse(size).ok()?.0)
            });
        let is_private = |it: &Call<'_>| it.request.is_signed() || it.request.is_fix();
        let has_private = calls.iter().any(is_private);
        let is_answered = |it: &Call<'_>| {
            it.is_success()
                || it.error().and_then(|it| it.code()).is_some_and(|it| UNKNOWN_ORDER.contains(&it))
        };

        let mut by_key: BTreeMap<PositionKey, (Vec<&Order>, Vec<&ConditionalOrder>)> =
            BTreeMap::new();
        orders.values().for_each(|it| by_key.entry(PositionKey::of(it)).or_default().0.push(it));
        conditional_orders
            .values()
            .for_each(|it| by_key.entry(it.key.clone()).or_default().1.push(it));
        let smallest_order = by_key.iter().filter_map(|(key, (orders, _))| {
            let sizes = orders.iter().map(|it| it.quantity.max(it.filled()).0);
            Some((key.clone(), sizes.filter(|it| *it > 0).min()?.into()))
        });
        Trace {
            start,
            end,
            steps: steps.to_vec(),
            states: by_key.iter().map(|(key, it)| (key.clone(), states(&it.0, &it.1))).collect(),
            smallest_order: smallest_order.collect(),
            first_sizes: first_sizes.collect(),
            orders: times(&|it| it.is_executed && it.request.sends_order()),
            cancels: times(&|it| {
                it.is_executed && (it.request.cancels_order() || it.request.amends_order())
            }),
            requests: times(&|it| is_answered(it) && (is_private(it) || !has_private)),
        }
    }

    /// The states that applied at some moment of this time.
    pub(super) fn during(&self, key: &PositionKey, time: Range<Millis>) -> &[State] {
        let all = self.states.get(key).map_or(&[][..], Vec::as_slice);
        let earlier = &all[..all.partition_point(|it| it.time < time.end)];
        &earlier[earlier.partition_point(|it| it.time <= time.start).saturating_sub(1)..]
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
        let (mut periods, mut since) = (Vec::new(), None);
        for state in self.during(key, 0..self.end) {
            match is_true(state) {
                true => since = since.or(Some(state.time)),
                false => periods.extend(since.take().map(|it| it..state.time)),
            }
        }
        periods.extend(since.map(|it| it..self.end));
        periods
    }

    /// The number of market steps up to this time.
    pub(super) fn steps_at(&self, time: Millis) -> usize {
        self.steps.partition_point(|it| it.0 <= time)
    }

    /// The time in which exactly this many market steps were done.
    pub(crate) fn stage(&self, steps: usize) -> Range<Millis> {
        let from = self.steps[..steps].last().map_or(self.start, |it| it.0);
        from..self.steps.get(steps).map_or(self.end, |it| it.0)
    }
}

/// Changes within one millisecond are applied together, so a replaced order never counts twice.
fn states(orders: &[&Order], conditional_orders: &[&ConditionalOrder]) -> Vec<State> {
    let mut changes: BTreeMap<Millis, BTreeMap<u64, &Order>> = BTreeMap::new();
    for order in orders {
        let later =
            order.fills.iter().map(|it| it.time).chain(order.amendments.iter().map(|it| it.0));
        for time in later.chain([order.accepted]).chain(order.closed) {
            changes.entry(time).or_default().insert(order.id, order);
        }
    }
    let end_of = |it: &ConditionalOrder| it.ended.as_ref().map(|it| it.0);
    for time in conditional_orders.iter().flat_map(|it| [Some(it.accepted), end_of(it)]).flatten() {
        changes.entry(time).or_default();
    }

    let (mut fills, mut open, mut states) = (State::default(), BTreeMap::new(), Vec::new());
    for (time, changed) in changes {
        for order in changed.values() {
            let new = order.fills.iter().filter(|it| it.time == time);
            let quantity: Units = new.map(|it| Units::from(it.quantity.0)).sum();
            let side = &mut fills.sides[usize::from(order.is_buy)];
            side.filled += quantity;
            side.passive += if time > order.accepted { quantity } else { 0 };
        }
        open.extend(changed);
        open.retain(|_, it| it.is_open_at(time));
        let mut state = State { time, ..fills };
        add_orders(&mut state, open.values().copied());
        let is_waiting =
            |it: &ConditionalOrder| it.accepted <= time && end_of(it).is_none_or(|end| end > time);
        for order in conditional_orders.iter().filter(|it| is_waiting(it)) {
            let quantity = if order.quantity.is_zero() {
                state.position().abs()
            } else {
                order.quantity.0.into()
            };
            let side = &mut state.sides[usize::from(order.is_buy)];
            side.add(quantity, order.kind.contains("STOP"), order.is_reduce_only);
        }
        states.push(state);
    }
    states
}

fn add_orders<'a>(state: &mut State, open: impl Iterator<Item = &'a Order>) {
    let mut lists = BTreeMap::new();
    for order in open {
        let (price, quantity) = order.price_and_quantity_at(state.time);
        let filled =
            order.fills.iter().rfind(|it| it.time <= state.time).map_or(0, |it| it.cumulative.0);
        let remaining = Units::from(quantity.0.saturating_sub(filled));
        let side = &mut state.sides[usize::from(order.is_buy)];
        side.add(remaining, order.is_stop, order.is_reduce_only());
        if let Some(sibling) =
            order.list.and_then(|list| lists.insert((list, order.is_buy), remaining))
        {
            side.open -= remaining.min(sibling);
        }
        if order.rests && side.farthest.is_none_or(|it| (price < it) == order.is_buy) {
            side.farthest = Some(price);
        }
    }
}

impl Side {
    fn add(&mut self, quantity: Units, is_stop: bool, is_reduce_only: bool) {
        match is_stop {
            true => self.stops += quantity,
            false => self.others += quantity,
        }
        match is_reduce_only {
            true => self.reduce_only += 1,
            false => self.open += quantity,
        }
    }
}
