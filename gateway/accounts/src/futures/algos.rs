//! The algo orders of one account.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use protocol::futures::{
    ALGO_ORDERS_MAX, AlgoAccepted, AlgoChanged, AlgoRequest, AlgoStatus, ContractOptions,
};
use protocol::{AlgoId, OrderId, RejectReason, Stamp};

use crate::retention::{Kept, push_bounded};

part! {
    /// A conditional order on a contract.
    pub struct AlgoOrder {
        pub id: AlgoId,
        pub request: AlgoRequest,
        pub status: AlgoStatus,
        /// The order that it has placed; `NONE` before that.
        pub order: OrderId,
        /// Why it is `Rejected`; otherwise `NoChange`.
        pub reason: RejectReason,
        pub created: Stamp,
        pub updated: Stamp,
        /// 0 until it is triggered.
        pub triggered: Stamp,
    }
}

impl AlgoOrder {
    pub(crate) const fn of(event: &AlgoAccepted, stamp: Stamp) -> AlgoOrder {
        AlgoOrder {
            id: event.algo,
            request: event.request,
            status: AlgoStatus::New,
            order: OrderId::NONE,
            reason: RejectReason::NoChange,
            created: stamp,
            updated: stamp,
            triggered: Stamp(0),
        }
    }

    /// Whether it still waits for its trigger.
    pub const fn is_open(&self) -> bool {
        matches!(self.status, AlgoStatus::New)
    }

    const fn has_ended(&self) -> bool {
        !matches!(self.status, AlgoStatus::New | AlgoStatus::Triggered)
    }
}

/// **Invariants:** `executed` and then `ended` list exactly the kept orders that have ended, in the order of ending.
#[derive(Debug, Clone, Default)]
pub(crate) struct Algos {
    pub(crate) by_id: BTreeMap<AlgoId, AlgoOrder>,
    /// Those that wait for their trigger.
    pub(crate) open: BTreeSet<AlgoId>,
    ended: VecDeque<AlgoId>,
    /// Those that have left `ended`, and had placed an order.
    executed: VecDeque<AlgoId>,
    pub(crate) options: BTreeMap<AlgoId, ContractOptions>,
    /// The trailing stops that have begun to trail.
    pub(crate) activated: BTreeSet<AlgoId>,
}

impl Algos {
    /// Adds an order. Returns `false`, and changes nothing, if its id is taken.
    pub(crate) fn insert(&mut self, algo: AlgoOrder, kept: Kept) -> bool {
        let is_new = !self.by_id.contains_key(&algo.id);
        if is_new {
            self.store(algo, kept);
        }
        is_new
    }

    pub(crate) fn change(&mut self, event: &AlgoChanged, stamp: Stamp, kept: Kept) {
        let Some(&before) = self.by_id.get(&event.algo).filter(|it| !it.has_ended()) else {
            return;
        };
        let AlgoChanged { status, order, reason, .. } = *event;
        let is_triggered =
            before.is_open() && (order != OrderId::NONE || status == AlgoStatus::Rejected);
        let triggered = if is_triggered { stamp } else { before.triggered };
        let after = AlgoOrder { status, order, reason, updated: stamp, triggered, ..before };
        self.store(after, kept);
    }

    /// Keeps at least as many as one command can cancel, because its response needs them.
    fn store(&mut self, algo: AlgoOrder, kept: Kept) {
        self.by_id.insert(algo.id, algo);
        if algo.is_open() {
            self.open.insert(algo.id);
        } else {
            self.open.remove(&algo.id);
        }
        if algo.has_ended() {
            self.ended.push_back(algo.id);
        }
        if self.ended.len() <= kept.closed_orders_max.max(ALGO_ORDERS_MAX as usize) {
            return;
        }
        let mut evicted = self.ended.pop_front();
        if let Some(oldest) = evicted.filter(|id| self.by_id[id].order != OrderId::NONE) {
            evicted = push_bounded(&mut self.executed, oldest, kept.executed_max());
        }
        if let Some(id) = evicted {
            self.by_id.remove(&id);
            self.options.remove(&id);
            self.activated.remove(&id);
        }
    }

    /// Returns those that have not ended, then the others in the order of ending.
    pub(crate) fn in_order(&self) -> impl Iterator<Item = &AlgoOrder> {
        let ended = self.executed.iter().chain(&self.ended).filter_map(|id| self.by_id.get(id));
        self.by_id.values().filter(|it| !it.has_ended()).chain(ended)
    }
}
