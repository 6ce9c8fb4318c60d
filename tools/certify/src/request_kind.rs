//! The kinds of order requests, and the choice of one request of each kind for a fault to hit.

use std::collections::BTreeMap;

use methods::{Kind, Method};
use serde::{Deserialize, Serialize};

use crate::judge::transcript::{Call, Transcript};
use crate::positions::ConditionalOrders;
use crate::record::{Entry, Params, Request};
use crate::text::Millis;
use crate::truth::{CLOCK_STEP, Order, Orders, side_of};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum RequestKind {
    Entry,
    Exit,
    Stop,
    List,
    Batch,
    Replace,
    Cancel,
}

impl RequestKind {
    pub(crate) const ALL: [RequestKind; 7] =
        [Self::Entry, Self::Exit, Self::Stop, Self::List, Self::Batch, Self::Replace, Self::Cancel];

    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

/// Finds a request of `calm` again in another run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) kind: RequestKind,
    pub(crate) method: String,
    pub(crate) params: Params,
    /// It is the `nth` such request after this many market steps have begun.
    pub(crate) steps: usize,
    pub(crate) nth: usize,
    /// It is about an order that rests in the book, and so can be filled.
    pub(crate) rests: bool,
}

impl Target {
    pub(crate) fn matches(&self, request: &Request) -> bool {
        request.method == self.method
            && self.params.iter().all(|(name, value)| request.has(name, value))
    }
}

/// The requests of one run.
pub(crate) struct Requests<'a> {
    transcript: Transcript<'a>,
    orders: &'a Orders,
    conditional_orders: &'a ConditionalOrders,
}

impl<'a> Requests<'a> {
    pub(crate) fn new(
        record: &'a [Entry],
        orders: &'a Orders,
        conditional_orders: &'a ConditionalOrders,
    ) -> Requests<'a> {
        Requests { transcript: Transcript::new(record, orders), orders, conditional_orders }
    }

    /// The kind of the first request that a rule has hit.
    pub(crate) fn kind_hit_by(&self, rule: &str) -> Option<RequestKind> {
        let mut calls = self.transcript.calls.iter();
        self.kind(calls.find(|it| it.reply.is_some_and(|it| it.0.rule() == Some(rule)))?)
    }

    /// The successful requests that have a kind.
    pub(crate) fn kinds(&self) -> impl Iterator<Item = (&Call<'a>, RequestKind)> {
        self.transcript
            .calls
            .iter()
            .filter(|it| it.is_success())
            .filter_map(|it| Some((it, self.kind(it)?)))
    }

    /// One request of each kind, or several if they differ in their method or in whether their orders rest.
    ///
    /// `steps` are the times at which the market steps began. A `moment` above 0 selects later requests.
    pub(crate) fn targets(&self, steps: &[Millis], moment: usize) -> Vec<Target> {
        let mut groups: BTreeMap<_, Vec<&Call<'_>>> = BTreeMap::new();
        for (call, kind) in self.kinds() {
            groups.entry((kind, &call.request.method, self.rests(call))).or_default().push(call);
        }
        let targets = groups.into_iter().map(|((kind, method, rests), calls)| {
            let call = calls[moment % calls.len()];
            let mut params = call.request.params.clone();
            let is_single =
                call.request.is(Method::PlaceOrder) || call.request.is(Method::PlaceAlgoOrder);
            params.retain(|name, _| is_single && matches!(name.as_str(), "side" | "type"));
            let mut target =
                Target { kind, method: method.clone(), params, steps: 0, nth: 1, rests };
            let earlier =
                self.transcript.calls.iter().take_while(|it| it.entry.number < call.entry.number);
            let earlier =
                Vec::from_iter(earlier.filter(|it| target.matches(it.request)).map(Call::time));
            if !earlier.is_empty() {
                target.steps = steps.partition_point(|it| *it <= call.time());
                target.nth +=
                    earlier.iter().filter(|it| Some(*it) >= steps[..target.steps].last()).count();
            }
            target
        });
        targets.collect()
    }

    /// `None` for a query, and for a cancel while no order is open.
    fn kind(&self, call: &Call<'_>) -> Option<RequestKind> {
        let request = call.request;
        Some(match request.kind()? {
            Kind::Place if request.is(Method::PlaceBatch) => RequestKind::Batch,
            Kind::PlaceList => RequestKind::List,
            Kind::Replace | Kind::Amend => RequestKind::Replace,
            Kind::Place | Kind::PlaceConditional => self.kind_of_order(call),
            Kind::Cancel => self.open_orders(call).next().map(|_| RequestKind::Cancel)?,
            Kind::CancelConditional => {
                let mut earlier =
                    self.conditional_orders.values().filter(|it| it.accepted <= call.time());
                earlier
                    .find(|it| it.ended.as_ref().is_none_or(|it| it.0 >= call.time()))
                    .map(|_| RequestKind::Cancel)?
            }
            _ => return None,
        })
    }

    fn kind_of_order(&self, call: &Call<'_>) -> RequestKind {
        let request = call.request;
        let kind = request.param("type").unwrap_or("").to_uppercase();
        let position = self.position_before(call);
        let is_hedged = request.param("positionSide").is_some_and(|it| it != "BOTH");
        let reduces = position != 0 && !is_hedged && request.side() == Some(side_of(position < 0));
        if kind.contains("STOP") || self.new_orders(call).any(|it| it.is_stop) {
            RequestKind::Stop
        } else if reduces || request.places_reduce_only_order() || kind.starts_with("TAKE_PROFIT") {
            RequestKind::Exit
        } else {
            RequestKind::Entry
        }
    }

    /// What the orders of earlier requests have bought of the request's symbol, less what they have sold.
    fn position_before(&self, call: &Call<'_>) -> i128 {
        let later =
            self.transcript.placed.iter().filter(|it| it.call.entry.number >= call.entry.number);
        let earlier = self
            .orders
            .range(..later.map(|it| it.order.id).min().unwrap_or(u64::MAX))
            .map(|it| it.1);
        let filled = earlier
            .filter(|it| call.request.param("symbol") == Some(&it.symbol))
            .filter_map(|order| {
                let fill =
                    order.fills.iter().rfind(|it| it.time <= call.time() + 2 * CLOCK_STEP)?;
                Some(i128::from(fill.cumulative.0) * if order.is_buy { 1 } else { -1 })
            });
        filled.sum()
    }

    fn rests(&self, call: &Call<'_>) -> bool {
        let is_resting = |it: &Order| it.rests && it.is_open_at(it.accepted);
        match call.request.cancels_order() || call.request.amends_order() {
            true => self.open_orders(call).any(is_resting),
            false => self.new_orders(call).any(is_resting),
        }
    }

    fn new_orders(&self, call: &Call<'_>) -> impl Iterator<Item = &'a Order> {
        self.transcript
            .placed
            .iter()
            .filter(|it| it.call.entry.number == call.entry.number)
            .map(|it| it.order)
    }

    /// The orders that were open when the request arrived.
    fn open_orders(&self, call: &Call<'_>) -> impl Iterator<Item = &'a Order> {
        let earlier =
            self.transcript.placed.iter().filter(|it| it.call.entry.number < call.entry.number);
        earlier.map(|it| it.order).filter(|it| it.is_open_at(call.time().saturating_sub(1)))
    }
}
