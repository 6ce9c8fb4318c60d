//! Creates, changes and removes mirrored orders. They have the same events and holds as other orders, but
//! skip the order checks, which the source has already made. On a contract they need no funds.

use super::commands::{MIRRORED_TERMS, MirrorUpdater};
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase, cost};
use crate::mirror::mirrored::SourceKey;
use crate::order_manager::extra::Extra;
use alloc::format;
use alloc::vec::Vec;
use protocol::command::{ClientOrderId, OrderRequest, OrderTerms};
use protocol::event::*;
use protocol::*;

fn client_order_id_for(kind: &str, id: u64) -> ClientOrderId {
    ClientOrderId::new(&format!("{kind}-{id}")).expect("a word and 20 digits fit")
}

impl MirrorUpdater<'_> {
    /// Returns an order's source key. The source's order id is stored as the strategy id.
    pub(super) fn key_of(&self, index: OrderIndex) -> SourceKey {
        let Order { side, price, .. } = *self.engine.orders.get(index);
        SourceKey { side, price, order: self.engine.orders.cold(index).strategy_id.cast_unsigned() }
    }

    fn represents(&self, index: OrderIndex, key: SourceKey) -> bool {
        let rests = self.engine.orders.get(index).phase == Phase::Resting;
        rests && self.engine.is_mirrored(index) && self.key_of(index) == key
    }

    /// Returns the mirrored orders of an entry, oldest first. A level has several if local orders are, or were,
    /// queued between them.
    pub(super) fn orders_at(&self, key: SourceKey) -> Vec<OrderIndex> {
        let (orders, is_it) =
            (&self.engine.orders, |index: &OrderIndex| self.represents(*index, key));
        if key.order == 0 {
            let queue = self.market().book.queue(&orders.slab, key.side, key.price);
            return queue.filter(is_it).collect();
        }
        let named =
            |owner| orders.find_by_client_id(owner, &client_order_id_for("source", key.order));
        orders.find_owner(self.owner()).and_then(named).into_iter().filter(is_it).collect()
    }

    /// Adds quantity at the back of the queue.
    pub(super) fn add(&mut self, key: SourceKey, quantity: Quantity) {
        let last = match key.order {
            0 => self.market().book.youngest(key.side, key.price),
            _ => self.orders_at(key).pop(),
        };
        let last = last.filter(|index| self.represents(*index, key));
        let enlarged = last.and_then(|index| self.enlarge(index, quantity));
        if let Some(index) = enlarged.or_else(|| self.accept(key, quantity, TimeInForce::Gtc)) {
            let level = self.engine.rest(index);
            self.engine.venue.market_mut(self.instrument).emit_level(key.side, level, self.out);
        }
    }

    /// Accepts an order without resting it. Returns `None` if funds are short or its client order id is in use.
    pub(super) fn accept(
        &mut self,
        key: SourceKey,
        quantity: Quantity,
        time_in_force: TimeInForce,
    ) -> Option<OrderIndex> {
        let is_contract = self.market().contract.is_some();
        let (who, engine) = (self.owner(), &mut *self.engine);
        let order = engine.last_order.next();
        let request = OrderRequest {
            account: who.account,
            instrument: who.instrument,
            side: key.side,
            time_in_force,
            price: key.price,
            quantity,
            client_order_id: match key.order {
                0 => client_order_id_for("mirror", order.0),
                id => client_order_id_for("source", id),
            },
            strategy_id: key.order.cast_signed(),
            ..OrderRequest::EMPTY
        };
        let owner = engine.orders.find_owner(who).unwrap_or_else(|| engine.add_owner(who));
        let hash = engine.orders.client_id_hash(who, &request.client_order_id);
        let free = engine.ledger.entry(engine.orders.owned(owner).paying(key.side)).balance.free;
        let needed = cost(key.side, key.price, quantity);
        let namesake = engine.orders.find_hashed(owner, hash, &request.client_order_id);
        if (free < needed && !is_contract) || namesake.is_some() {
            return None;
        }
        engine.last_order = order;
        let index = engine.orders.insert(order, owner, hash, &request);
        if is_contract {
            engine.orders.add_extra(index, Extra::of_contract(MIRRORED_TERMS));
        }
        engine.venue.accounts[who.account.0 as usize].count(request.kind, OrderTerms::NONE, 1);
        let execution = engine.venue.market_mut(who.instrument).next_execution();
        self.out.emit(OrderAccepted { order, execution, request });
        self.hold(index, Amount::ZERO);
        Some(index)
    }

    /// Takes an order out of its queue and enlarges it, to rest again. Returns `None` if it cannot be that large.
    fn enlarge(&mut self, index: OrderIndex, more: Quantity) -> Option<OrderIndex> {
        let engine = &mut *self.engine;
        let before = *engine.orders.get(index);
        let Order { id: order, account, instrument, price, paying, .. } = before;
        let remaining = Quantity(before.remaining.0 + more.0);
        let quantity = Quantity(remaining.0.saturating_add(engine.orders.consumed(index).0));
        let held = engine.orders.held(index);
        let there = engine.ledger.entry(paying).balance.free + held;
        let is_short =
            there < (Order { remaining, ..before }).hold() && !engine.orders.is_on_contract(index);
        if !quantity.is_valid() || is_short {
            return None;
        }
        let market = engine.venue.market_mut(instrument);
        market.book.remove(&mut engine.orders.slab, index, before.remaining);
        engine.orders.set_remaining(index, remaining);
        self.out.emit(OrderReplaced {
            order,
            account,
            instrument,
            execution: market.next_execution(),
            price,
            quantity,
            price_before: price,
        });
        self.hold(index, held);
        Some(index)
    }

    /// Reduces an order. It keeps its queue position if any quantity remains.
    pub(super) fn reduce(&mut self, index: OrderIndex, by: u64) {
        let engine = &mut *self.engine;
        let remaining = engine.orders.get(index).remaining.0;
        if by == remaining {
            let (held, reason) = (engine.orders.held(index), CloseReason::Requested);
            engine.close(
                index,
                held,
                OrderStatus::Canceled,
                reason,
                ClientOrderId::EMPTY,
                self.out,
            );
        } else if by > 0 {
            // Reset the amend count: no filter limits it for these orders, which may stay open for years.
            engine.orders.cold_mut(index).amends = 0;
            let quantity = Quantity(engine.orders.consumed(index).0 + remaining - by);
            let amended = engine.reduce_to(index, quantity);
            engine.emit_amended(&amended, self.out);
        }
    }

    pub(super) fn cancel_all(&mut self) {
        self.remove_synthetic_book();
        let Some(owner) = self.engine.orders.find_owner(self.owner()) else { return };
        for index in self.engine.orders.of_owner(owner) {
            if self.engine.is_mirrored(index) {
                self.reduce(index, self.engine.orders.get(index).remaining.0);
            }
        }
    }

    fn hold(&mut self, index: OrderIndex, held: Amount) {
        if self.engine.update_hold(index, held) {
            self.engine.emit_paying_balance(index, self.out);
        }
    }
}
