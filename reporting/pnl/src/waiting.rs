//! Follows an account's limit and stop orders while they wait, to tell for each fill which other orders could have been
//! reached first.

use std::collections::{BTreeMap, BTreeSet};

use protocol::command::OrderRequest;
use protocol::event::OrderFilled;
use protocol::futures::{AlgoKind, AlgoStatus};
use protocol::{AccountId, Event, InstrumentId, OrderId, Price, Stamp};
use rkyv::with::AsVec;
use rkyv::{Archive, Deserialize, Serialize};

/// How an order has waited for a fixed price.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Wait {
    /// When it was placed, moved or activated.
    pub since: Stamp,
    /// The nearest open orders below and above it, and the last that was canceled: each with its price and the last time
    /// at which it was open. For a limit order only stops count, because two limit orders do not exclude each other.
    pub others: [Option<(Price, Stamp)>; 3],
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Archive, Serialize, Deserialize)]
enum Id {
    Order(u64),
    Algo(u64),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Archive, Serialize, Deserialize)]
enum Kind {
    Limit,
    Stop,
}

/// In place of the price of a trailing stop, which can be reached anywhere.
const TRAILING: Price = Price::ZERO;

#[derive(Debug, Clone, Copy, Archive, Serialize, Deserialize)]
struct Waiting {
    instrument: InstrumentId,
    kind: Kind,
    price: Price,
    /// The limit that a stop has once it is triggered, or 0.
    limit: Price,
    since: Stamp,
}

/// The orders of one kind on one symbol.
#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
struct Group {
    #[rkyv(with = AsVec)]
    open: BTreeSet<(Price, Id)>,
    last_canceled: Option<(Price, Stamp)>,
}

#[derive(Debug, Clone, Default, Archive, Serialize, Deserialize)]
pub(crate) struct WaitingOrders {
    #[rkyv(with = AsVec)]
    orders: BTreeMap<Id, Waiting>,
    #[rkyv(with = AsVec)]
    groups: BTreeMap<(InstrumentId, Kind), Group>,
    /// The orders that fixed stops have become, with the time since which those had waited.
    #[rkyv(with = AsVec)]
    triggered: BTreeMap<OrderId, Stamp>,
}

impl WaitingOrders {
    pub(crate) fn apply(&mut self, event: &Event, account: AccountId, now: Stamp) {
        match event {
            Event::OrderAccepted(accepted) if accepted.request.account == account => {
                self.accept(accepted.order, &accepted.request, now);
            }
            Event::OrderAcceptedWithTerms(accepted) if accepted.request.account == account => {
                let mut request = accepted.request;
                request.price = request.price.max(accepted.pegged_price);
                if accepted.terms.trailing_delta > 0 {
                    request.stop_price = TRAILING;
                }
                self.accept(accepted.order, &request, now);
            }
            Event::AlgoAccepted(accepted) if accepted.request.account == account => {
                let request = &accepted.request;
                let price = if request.kind == AlgoKind::TrailingStopMarket {
                    TRAILING
                } else {
                    request.trigger_price
                };
                let stop = Waiting {
                    instrument: request.instrument,
                    kind: Kind::Stop,
                    price,
                    limit: Price::ZERO,
                    since: now,
                };
                self.add(Id::Algo(accepted.algo.0), stop);
            }
            Event::OrderActivated(activated) => self.renew(activated.order, None, now),
            Event::OrderReplaced(replaced) => self.renew(replaced.order, Some(replaced.price), now),
            Event::OrderDetailsChanged(changed) => {
                self.move_stop(changed.order, changed.stop_price, now);
            }
            Event::OrderTriggered(triggered) => {
                self.trigger(Id::Order(triggered.order.0), triggered.order, now)
            }
            Event::ContractTermsSet(set) => {
                self.trigger(Id::Algo(set.terms.algo.0), set.order, now)
            }
            Event::AlgoChanged(changed)
                if !matches!(changed.status, AlgoStatus::New | AlgoStatus::Triggered) =>
            {
                self.cancel(Id::Algo(changed.algo.0), now);
            }
            Event::OrderClosed(closed) => {
                self.cancel(Id::Order(closed.order.0), now);
                self.triggered.remove(&closed.order);
            }
            _ => {}
        }
    }

    /// Returns `None` for a fill of an order that has not waited for a fixed price.
    pub(crate) fn wait_of(&self, fill: &OrderFilled, now: Stamp) -> Option<Wait> {
        let own = Id::Order(fill.order.0);
        let (since, kinds) = if fill.is_maker {
            (self.orders.get(&own)?.since, &[Kind::Stop][..])
        } else {
            (*self.triggered.get(&fill.order)?, &[Kind::Stop, Kind::Limit][..])
        };
        let groups = kinds.iter().filter_map(|kind| self.groups.get(&(fill.instrument, *kind)));
        let other = |&(price, id): &(Price, Id)| (id != own).then_some(price);
        let here = (fill.price, own);
        let below = groups.clone().filter_map(|group| match group.open.first() {
            Some((TRAILING, _)) => Some(fill.price),
            _ => group.open.range(..here).rev().find_map(other),
        });
        let above = groups.clone().filter_map(|group| group.open.range(here..).find_map(other));
        let canceled = groups.filter_map(|group| group.last_canceled).max_by_key(|(_, time)| *time);
        let canceled = canceled
            .map(|(price, time)| (if price == TRAILING { fill.price } else { price }, time));
        let open = |price| (price, now);
        Some(Wait { since, others: [below.max().map(open), above.min().map(open), canceled] })
    }

    /// Forgets an order that is completely filled.
    pub(crate) fn complete(&mut self, order: OrderId) {
        self.remove(Id::Order(order.0));
        self.triggered.remove(&order);
    }

    fn accept(&mut self, order: OrderId, request: &OrderRequest, since: Stamp) {
        let OrderRequest { instrument, price: limit, .. } = *request;
        let (kind, price) = if request.kind.is_contingent() {
            (Kind::Stop, request.stop_price)
        } else {
            (Kind::Limit, limit)
        };
        if kind == Kind::Stop || !limit.is_zero() {
            self.add(Id::Order(order.0), Waiting { instrument, kind, price, limit, since });
        }
    }

    fn renew(&mut self, order: OrderId, limit: Option<Price>, since: Stamp) {
        let Some(waiting) = self.remove(Id::Order(order.0)) else { return };
        let price = limit.filter(|_| waiting.kind == Kind::Limit).unwrap_or(waiting.price);
        let limit = limit.unwrap_or(waiting.limit);
        self.add(Id::Order(order.0), Waiting { price, limit, since, ..waiting });
    }

    fn move_stop(&mut self, order: OrderId, price: Price, since: Stamp) {
        let id = Id::Order(order.0);
        let Some(&waiting) = self.orders.get(&id) else { return };
        if waiting.kind == Kind::Stop && ![TRAILING, price].contains(&waiting.price) {
            self.remove(id);
            self.add(id, Waiting { price, since, ..waiting });
        }
    }

    fn trigger(&mut self, id: Id, order: OrderId, now: Stamp) {
        let Some(stop) = self.remove(id) else { return };
        if stop.price != TRAILING {
            self.triggered.insert(order, stop.since);
        }
        if !stop.limit.is_zero() {
            self.add(
                Id::Order(order.0),
                Waiting { kind: Kind::Limit, price: stop.limit, since: now, ..stop },
            );
        }
    }

    fn cancel(&mut self, id: Id, now: Stamp) {
        if let Some(waiting) = self.remove(id) {
            self.group(&waiting).last_canceled = Some((waiting.price, now));
        }
    }

    fn add(&mut self, id: Id, waiting: Waiting) {
        self.orders.insert(id, waiting);
        self.group(&waiting).open.insert((waiting.price, id));
    }

    fn remove(&mut self, id: Id) -> Option<Waiting> {
        let waiting = self.orders.remove(&id)?;
        self.group(&waiting).open.remove(&(waiting.price, id));
        Some(waiting)
    }

    fn group(&mut self, waiting: &Waiting) -> &mut Group {
        self.groups.entry((waiting.instrument, waiting.kind)).or_default()
    }
}
