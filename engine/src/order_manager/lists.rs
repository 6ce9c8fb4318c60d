//! Open order lists: their orders and their stages (docs/internals/rules.md §12).

use alloc::collections::BTreeMap;
use protocol::command::{ClientOrderId, LISTED_ORDERS_MAX};
use protocol::event::OrderListAccepted;
use protocol::{AccountId, InstrumentId, OrderId, OrderListId, OrderListKind};

/// The lifecycle stage of a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, rkyv::Archive, rkyv::Serialize, rkyv::Deserialize)]
#[repr(u8)]
pub enum Stage {
    /// The working order is open, the others wait for it.
    Working,
    /// The working order is filled, and the others are in the trigger queue.
    Filled,
    /// Two orders are active, and one cancels the other.
    Pair,
    /// One order is left and depends on no other.
    Last,
}

impl Stage {
    const ALL: [Stage; 4] = [Stage::Working, Stage::Filled, Stage::Pair, Stage::Last];
}
protocol::plain_words!(Stage);

impl protocol::record::Schema for Stage {
    const SCHEMA: u64 = protocol::record::name_hash("Stage: Working Filled Pair Last");
    const LAYOUT: protocol::layout::Layout = protocol::layout::Layout::Enum {
        name: "Stage",
        variants: &["Working", "Filled", "Pair", "Last"],
    };
}

/// A list that has at least one open order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OrderList {
    pub(crate) id: OrderListId,
    pub(crate) account: AccountId,
    pub(crate) instrument: InstrumentId,
    pub(crate) kind: OrderListKind,
    pub(crate) client_order_id: ClientOrderId,
    /// In the same order as in the command; unused entries are `NONE`.
    pub(crate) orders: [OrderId; LISTED_ORDERS_MAX],
    pub(crate) stage: Stage,
    /// The order of an OCO pair that carries the hold for both.
    pub(crate) holder: OrderId,
}

impl OrderList {
    pub(crate) fn new(accepted: OrderListAccepted, stage: Stage, holder: OrderId) -> OrderList {
        OrderList {
            id: accepted.list,
            account: accepted.account,
            instrument: accepted.instrument,
            kind: accepted.kind,
            client_order_id: accepted.list_client_order_id,
            orders: accepted.orders,
            stage,
            holder,
        }
    }

    /// The orders that wait for the working one.
    pub(crate) fn pending(&self) -> &[OrderId] {
        match self.kind.has_working_order() {
            true => &self.orders[1..self.kind.orders()],
            false => &[],
        }
    }

    /// Returns the order id that represents the list in the trigger queue.
    pub(crate) fn queued(&self) -> Option<OrderId> {
        (self.stage == Stage::Filled).then_some(self.orders[1])
    }

    pub(crate) fn working(&self) -> Option<OrderId> {
        self.kind.has_working_order().then_some(self.orders[0])
    }

    /// Returns the two orders of the OCO pair.
    pub(crate) fn pair(&self) -> [OrderId; 2] {
        let first = usize::from(self.kind.has_working_order());
        [self.orders[first], self.orders[first + 1]]
    }

    /// Returns the list's acceptance event.
    pub(crate) fn accepted(&self) -> OrderListAccepted {
        OrderListAccepted {
            list: self.id,
            account: self.account,
            instrument: self.instrument,
            kind: self.kind,
            list_client_order_id: self.client_order_id,
            orders: self.orders,
        }
    }

    /// The other order of the pair.
    pub(crate) fn other(&self, order: OrderId) -> OrderId {
        let [first, second] = self.pair();
        assert!(order == first || order == second, "order {order} is not of the pair");
        if order == first { second } else { first }
    }
}

type ListKey = (AccountId, InstrumentId, ClientOrderId);

/// **Invariants:** each list is in both maps. All its open orders are in `Orders` and refer to it.
#[derive(Debug, Default)]
pub(crate) struct OrderLists {
    by_id: BTreeMap<OrderListId, OrderList>,
    by_client_id: BTreeMap<ListKey, OrderListId>,
}

impl OrderLists {
    pub(crate) fn insert(&mut self, list: OrderList) {
        let name = (list.account, list.instrument, list.client_order_id);
        let namesake = self.by_client_id.insert(name, list.id);
        assert!(namesake.is_none(), "list {} has the name of {namesake:?}", list.id);
        let previous = self.by_id.insert(list.id, list);
        assert!(previous.is_none(), "list {} exists twice", list.id);
    }

    pub(crate) fn get(&self, id: OrderListId) -> Option<&OrderList> {
        self.by_id.get(&id)
    }

    /// The only function that changes a list.
    pub(crate) fn change(&mut self, id: OrderListId, change: impl FnOnce(&mut OrderList)) {
        let Some(list) = self.by_id.get_mut(&id) else { panic!("list {id} is not open") };
        change(list);
    }

    pub(crate) fn remove(&mut self, id: OrderListId) -> Option<OrderList> {
        let list = self.by_id.remove(&id)?;
        let named =
            self.by_client_id.remove(&(list.account, list.instrument, list.client_order_id));
        assert!(named == Some(id), "the name of list {id} is of {named:?}");
        Some(list)
    }

    pub(crate) fn find_by_client_id(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        client_order_id: &ClientOrderId,
    ) -> Option<OrderListId> {
        self.by_client_id.get(&(account, instrument, *client_order_id)).copied()
    }

    /// Counts the account's open lists: in total, and on the instrument.
    pub(crate) fn counts(&self, account: AccountId, instrument: InstrumentId) -> (u32, u32) {
        let nameless = ClientOrderId::EMPTY;
        let first = (account, InstrumentId::NONE, nameless);
        let of_account =
            self.by_client_id.range(first..).take_while(|((owner, _, _), _)| *owner == account);
        of_account.fold((0, 0), |(all, here), ((_, on, _), _)| {
            (all + 1, here + u32::from(*on == instrument))
        })
    }

    pub(crate) fn len(&self) -> usize {
        self.by_id.len()
    }

    /// All, by id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &OrderList> {
        self.by_id.values()
    }
}
