//! Closing of orders that are canceled, expired or filled (docs/internals/rules.md §4).

use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::closed_client_ids::ClientIdKey;
use protocol::command::*;
use protocol::event::*;
use protocol::*;

impl Engine {
    pub(crate) fn expire(&mut self, index: OrderIndex, reason: CloseReason, out: &mut EventBuffer) {
        let (held, status) = (self.orders.held(index), OrderStatus::Expired);
        self.close(index, held, status, reason, ClientOrderId::EMPTY, out);
    }

    /// Closes an unfilled order: emits `OrderClosed`, releases its hold and takes it out of its book or queue.
    pub(crate) fn close(
        &mut self,
        index: OrderIndex,
        held: Amount,
        status: OrderStatus,
        reason: CloseReason,
        cancel_client_order_id: ClientOrderId,
        out: &mut EventBuffer,
    ) {
        self.close_as::<false>(index, held, status, reason, cancel_client_order_id, out);
    }

    /// Like `close`. `RESTS_PLAINLY` means that the order is known to be in the book and to have no `Extra`.
    #[inline(always)]
    pub(crate) fn close_as<const RESTS_PLAINLY: bool>(
        &mut self,
        index: OrderIndex,
        held: Amount,
        status: OrderStatus,
        reason: CloseReason,
        cancel_client_order_id: ClientOrderId,
        out: &mut EventBuffer,
    ) {
        let order = *self.orders.get(index);
        let Order { id, account, instrument, side, .. } = order;
        debug_assert!(status != OrderStatus::Filled, "order {id} is filled, not closed");
        let (cumulative_quantity, cumulative_quote, prevented_quantity) = match order.is_touched {
            false => (Quantity::ZERO, Amount::ZERO, Quantity::ZERO),
            true => {
                let cold = self.orders.cold(index);
                (cold.executed, cold.executed_quote, cold.prevented)
            }
        };
        let market = self.venue.market_mut(instrument);
        out.emit(OrderClosed {
            order: id,
            account,
            instrument,
            execution: market.next_execution(),
            status,
            reason,
            cumulative_quantity,
            cumulative_quote,
            prevented_quantity,
            cancel_client_order_id,
        });
        if !held.is_zero() {
            out.emit(self.ledger.hold(order.paying, -held));
        }
        if RESTS_PLAINLY || order.rests_plainly() {
            let level = market.book.remove(&mut self.orders.slab, index, order.remaining);
            market.emit_level(side, level, out);
            if self.closed_client_ids.is_enabled() {
                self.reserve_client_id(index);
            }
            self.orders.remove(index);
            self.venue.accounts[account.0 as usize].count(order.kind, OrderTerms::NONE, -1);
            return;
        }
        self.unlink(index, out);
        if self.orders.is_on_contract(index) {
            self.release_contract_order(index, out);
        }
        let list = self.orders.extra(index).map_or(OrderListId::NONE, |extra| extra.list);
        self.remove_order(index);
        if list != OrderListId::NONE {
            self.on_list_order_closed(list, id, (status, reason), out);
        }
    }

    /// Takes the order out of the book or wherever else it waits. It stays in the slab.
    fn unlink(&mut self, index: OrderIndex, out: &mut EventBuffer) {
        let Order { id, instrument, side, kind, phase, .. } = *self.orders.get(index);
        let market = self.venue.market_mut(instrument);
        match phase {
            Phase::Resting => {
                let shown = self.orders.shown(index);
                let level = market.book.remove(&mut self.orders.slab, index, shown);
                market.forget_iceberg(&self.orders, index);
                market.emit_level(side, level, out);
            }
            Phase::Waiting => {
                let stop_price = self.orders.cold(index).stop_price;
                market.stops.remove(kind.fires_on_rise(side), stop_price, id);
            }
            Phase::Trailing => {
                let delta = self.orders.extra(index).map_or(0, |extra| extra.terms.trailing_delta);
                market.trailing.remove(side, delta, id);
            }
            Phase::Collected => {
                let collection = market.collection.as_mut().expect("it collects");
                let removed = collection.side_mut(side).remove(&id);
                assert!(removed == Some(index), "order {id} was not collected");
                collection.is_stale = true;
            }
            Phase::AwaitingClose => {
                let removed = market.awaiting_close.remove(&id);
                assert!(removed == Some(index), "order {id} did not wait for the close");
            }
            Phase::Running | Phase::Due | Phase::Pending => {}
        }
    }

    /// Removes an order from the slab. It must have no hold and be in no book or queue.
    #[inline]
    pub(crate) fn remove_order(&mut self, index: OrderIndex) {
        let Order { account, kind, .. } = *self.orders.get(index);
        let mut terms = OrderTerms::NONE;
        if let Some(extra) = self.orders.extra(index) {
            terms = extra.terms;
            self.uncount_order(index);
        }
        if self.closed_client_ids.is_enabled() {
            self.reserve_client_id(index);
        }
        self.orders.remove(index);
        self.venue.accounts[account.0 as usize].count(kind, terms, -1);
    }

    /// Reserves the order's client order id for the idempotency window.
    #[cold]
    pub(crate) fn reserve_client_id(&mut self, index: OrderIndex) {
        // The ids of mirrored orders would evict all others.
        if self.is_mirrored(index) {
            return;
        }
        let owner = self.orders.owned(self.orders.get(index).owner).owner;
        let text = self.orders.cold(index).client_order_id;
        let hash = self.orders.client_id_hash(owner, &text);
        self.closed_client_ids
            .reserve(&ClientIdKey { owner, hash, text: &text, is_list: false }, self.now);
    }
}
