//! Order lists of an account.

use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use protocol::command::{ClientOrderId, LISTED_ORDERS_MAX};
use protocol::event::OrderListAccepted;
use protocol::{AccountId, InstrumentId, OrderId, OrderListId, OrderListKind, Stamp};
use rustc_hash::FxSeededState;

use crate::retention::push_bounded;

/// One order of a list. The list may be kept after its orders are evicted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Leg {
    /// `NONE` for an unused leg.
    pub order: OrderId,
    pub client_order_id: ClientOrderId,
}

#[derive(Debug, Clone)]
pub struct OrderList {
    pub id: OrderListId,
    pub account: AccountId,
    pub instrument: InstrumentId,
    pub kind: OrderListKind,
    pub client_order_id: ClientOrderId,
    pub(super) legs: [Leg; LISTED_ORDERS_MAX],
    /// None of its orders is open any more.
    pub is_done: bool,
    /// The time of its latest change.
    pub updated: Stamp,
}

impl OrderList {
    /// Creates a newly accepted list. The client order ids of its legs are set later
    /// ([`Lists::set_leg_name`]).
    pub fn of(event: &OrderListAccepted, stamp: Stamp) -> OrderList {
        OrderList {
            id: event.list,
            account: event.account,
            instrument: event.instrument,
            kind: event.kind,
            client_order_id: event.list_client_order_id,
            legs: event.orders.map(|order| Leg { order, client_order_id: ClientOrderId::EMPTY }),
            is_done: false,
            updated: stamp,
        }
    }

    /// Returns the legs in the order in which they were placed.
    pub fn legs(&self) -> impl Iterator<Item = &Leg> {
        self.legs.iter().filter(|leg| leg.order != OrderId::NONE)
    }

    /// Sets the client order id of a leg. Returns `false` if the id is unchanged or the order is not in this
    /// list.
    pub fn name(&mut self, order: OrderId, name: ClientOrderId) -> bool {
        let leg = self.legs.iter_mut().find(|leg| leg.order == order);
        leg.is_some_and(|leg| std::mem::replace(&mut leg.client_order_id, name) != name)
    }

    /// Whether this order is the last leg to be accepted.
    pub fn ends_with(&self, order: OrderId) -> bool {
        self.legs().last().is_some_and(|leg| leg.order == order)
    }
}

/// **Invariants:** an open list is never evicted; the newest closed ones are kept up to a limit.
#[derive(Debug, Clone)]
pub struct Lists {
    lists: BTreeMap<OrderListId, OrderList>,
    open: BTreeSet<OrderListId>,
    /// Closed lists, in the order of closing.
    closed: VecDeque<OrderListId>,
    /// Those that have left `closed`, and have fills.
    executed: VecDeque<OrderListId>,
    // Seeded: clients choose these ids.
    by_client_order_id: HashMap<ClientOrderId, OrderListId, FxSeededState>,
    /// The newest evicted list, and when the last evicted list was closed.
    evicted: (OrderListId, Stamp),
}

impl Lists {
    pub(super) fn new(seed: usize) -> Lists {
        Lists {
            lists: BTreeMap::new(),
            open: BTreeSet::new(),
            closed: VecDeque::new(),
            executed: VecDeque::new(),
            by_client_order_id: HashMap::with_hasher(FxSeededState::with_seed(seed)),
            evicted: (OrderListId(0), Stamp(0)),
        }
    }

    /// Returns the newest evicted list, and when the last evicted list was closed; 0 if none was evicted.
    pub fn gone(&self) -> (OrderListId, Stamp) {
        self.evicted
    }

    /// Marks the closed lists up to `last`, from before `stamp`, as unknown.
    pub(super) fn begin_after(&mut self, stamp: Stamp, last: OrderListId) {
        self.evicted = (self.evicted.0.max(last), self.evicted.1.max(stamp));
    }

    pub fn get(&self, id: OrderListId) -> Option<&OrderList> {
        self.lists.get(&id)
    }

    /// Returns the latest list with this list client order id.
    pub fn find_named(&self, name: &ClientOrderId) -> Option<&OrderList> {
        self.get(*self.by_client_order_id.get(name)?)
    }

    /// Returns all kept lists, by ascending id.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &OrderList> {
        self.lists.values()
    }

    /// Returns the kept lists from this id on, ascending.
    pub fn iter_from(&self, id: OrderListId) -> impl DoubleEndedIterator<Item = &OrderList> {
        self.lists.range(id..).map(|(_, list)| list)
    }

    /// Returns the lists that are not done, by ascending id.
    pub fn open(&self) -> impl Iterator<Item = &OrderList> {
        self.open.iter().filter_map(|id| self.get(*id))
    }

    pub(super) fn add(&mut self, list: OrderList) {
        self.open.insert(list.id);
        self.by_client_order_id.insert(list.client_order_id, list.id);
        self.lists.insert(list.id, list);
    }

    /// Returns the open lists, then the closed ones in the order of closing.
    pub(super) fn in_order(&self) -> impl Iterator<Item = &OrderList> {
        self.open()
            .chain(self.executed.iter().chain(&self.closed).filter_map(|id| self.lists.get(id)))
    }

    /// Restores a saved list. Returns `true` if the closed lists now exceed the limit.
    pub(super) fn load(&mut self, list: OrderList, is_named: bool, closed_max: usize) -> bool {
        if list.is_done {
            self.closed.push_back(list.id);
        } else {
            self.open.insert(list.id);
        }
        if is_named {
            self.by_client_order_id.insert(list.client_order_id, list.id);
        }
        self.lists.insert(list.id, list);
        self.closed.len() > closed_max
    }

    /// Sets the client order id of a leg, when the order is accepted or amended.
    pub(super) fn set_leg_name(
        &mut self,
        id: OrderListId,
        order: OrderId,
        name: ClientOrderId,
        stamp: Stamp,
    ) {
        let Some(list) = self.lists.get_mut(&id) else { return };
        if list.name(order, name) {
            list.updated = stamp;
        }
    }

    /// Closes a list. Returns `true` if the closed lists now exceed the limit.
    pub(super) fn done(&mut self, id: OrderListId, stamp: Stamp, closed_max: usize) -> bool {
        let Some(list) = self.lists.get_mut(&id).filter(|list| !list.is_done) else {
            return false;
        };
        list.is_done = true;
        list.updated = stamp;
        self.open.remove(&id);
        self.closed.push_back(id);
        self.closed.len() > closed_max
    }

    pub(super) fn executed_count(&self) -> usize {
        self.executed.len()
    }

    /// Restores that the oldest closed lists have fills. Returns `false` if there are not that many.
    pub(super) fn mark_executed(&mut self, count: usize, executed_max: usize) -> bool {
        let are_enough = count <= self.closed.len();
        if are_enough {
            (0..count).for_each(|_| self.evict_excess(true, executed_max));
        }
        are_enough
    }

    /// Returns the oldest closed list if they exceed the limit.
    pub(super) fn excess(&self, closed_max: usize) -> Option<&OrderList> {
        self.get(*self.closed.front().filter(|_| self.closed.len() > closed_max)?)
    }

    /// Evicts the list of [`Lists::excess`]. One with fills is kept longer.
    pub(super) fn evict_excess(&mut self, has_fills: bool, executed_max: usize) {
        let mut oldest = self.closed.pop_front();
        if has_fills {
            oldest = oldest.and_then(|id| push_bounded(&mut self.executed, id, executed_max));
        }
        let Some(evicted) = oldest.and_then(|id| self.lists.remove(&id)) else { return };
        self.begin_after(evicted.updated, evicted.id);
        if self.by_client_order_id.get(&evicted.client_order_id) == Some(&evicted.id) {
            self.by_client_order_id.remove(&evicted.client_order_id);
        }
    }
}
