//! Holds: the funds locked for the remaining quantity of open orders (docs/internals/rules.md §5 and 12).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Phase;
use crate::order_manager::ledger::Row;
use crate::order_manager::lists::Stage;
use crate::order_manager::table::NONE;
use protocol::*;

impl Engine {
    /// Recomputes an order's hold for its remaining quantity. Returns whether it differs from `held`.
    #[inline]
    pub(crate) fn update_hold(&mut self, index: OrderIndex, held: Amount) -> bool {
        match self.orders.get(index).extra {
            NONE => self.move_hold(index, held, self.orders.get(index).hold()),
            _ => self.update_extra_hold(index, held),
        }
    }

    #[cold]
    fn update_extra_hold(&mut self, index: OrderIndex, held: Amount) -> bool {
        // What changes an order's hold also changes the margin that it needs.
        self.recount_order(index);
        let holder = self.holder_of(index);
        let held = if holder == index { held } else { self.orders.held(holder) };
        self.move_hold(holder, held, self.required_hold(holder))
    }

    #[inline]
    fn move_hold(&mut self, index: OrderIndex, held: Amount, target: Amount) -> bool {
        let difference = target - held;
        assert!(target >= Amount::ZERO, "an order is to hold less than nothing");
        if let Some(extra) = self.orders.extra_mut(index) {
            extra.held = target;
        }
        if difference.is_zero() {
            return false;
        }
        self.ledger.hold(self.orders.get(index).paying, difference);
        true
    }

    /// Returns the required hold of an order that has an `Extra`.
    pub(crate) fn required_hold(&self, index: OrderIndex) -> Amount {
        let order = self.orders.get(index);
        if self.orders.is_on_contract(index) {
            return Amount::ZERO;
        }
        if order.phase == Phase::Pending {
            return self.orders.held(index);
        }
        let Some(list) = self.list_of(index).filter(|list| list.stage == Stage::Pair) else {
            return self.orders.need(index);
        };
        if list.holder != order.id {
            return Amount::ZERO;
        }
        let need =
            |order| self.orders.find(order).map_or(Amount::ZERO, |index| self.orders.need(index));
        let [first, second] = list.pair();
        need(first).max(need(second))
    }

    /// Returns the order that carries the hold: the shared holder for an OCO pair, otherwise the order itself.
    pub(crate) fn holder_of(&self, index: OrderIndex) -> OrderIndex {
        let list = self.list_of(index).filter(|list| list.stage == Stage::Pair);
        list.and_then(|list| self.orders.find(list.holder)).unwrap_or(index)
    }

    #[inline]
    pub(crate) fn emit_paying_balance(&self, index: OrderIndex, out: &mut EventBuffer) {
        self.emit_balance(self.orders.get(index).paying, out);
    }

    #[inline]
    pub(crate) fn emit_balance(&self, row: Row, out: &mut EventBuffer) {
        out.emit(self.ledger.changed(row));
    }
}
