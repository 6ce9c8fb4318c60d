//! Reduce-only orders. The *room* of one is the size of its position, less the account's orders that would fill
//! before it (docs/internals/rules-futures.md §24).

use crate::engine::{Engine, require};
use crate::event_buffer::EventBuffer;
use crate::futures::check::ContractDraft;
use crate::futures::state::Holding;
use crate::matching::book::crosses;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Order;
use alloc::vec::Vec;
use protocol::command::OrderRequest;
use protocol::futures::*;
use protocol::*;

impl Engine {
    /// Returns the room of a new or modified order.
    pub(super) fn check_room(
        &self,
        holding: &Holding,
        new: &OrderRequest,
        terms: ContractTerms,
        replaces: Option<OrderIndex>,
    ) -> Result<Quantity, RejectReason> {
        let size = reducible(holding, terms.position_side, new.side);
        require(!size.is_zero(), RejectReason::NothingToReduce)?;
        let room = size - self.quantity_ahead(holding, new, terms, replaces);
        require(room > Amount::ZERO, RejectReason::PositionCovered)?;
        Ok(Quantity(room.min(Quantity::MAX.into()).0 as u64))
    }

    /// The event for a new or modified order that gets less than it asked for.
    pub(super) fn cut_of(
        &self,
        owner: u32,
        order: OrderId,
        draft: &ContractDraft<'_>,
        [quantity_before, quantity]: [Quantity; 2],
    ) -> ReduceOnlyCut {
        let holding = self.futures.holding(self.orders.owned(owner).holding);
        ReduceOnlyCut {
            order,
            account: holding.account,
            instrument: holding.instrument,
            quantity_before,
            quantity,
            position: reducible(holding, draft.terms.position_side, draft.request.side),
            ahead: self.quantity_ahead(holding, draft.request, draft.terms, draft.replaces),
        }
    }

    fn quantity_ahead(
        &self,
        holding: &Holding,
        new: &OrderRequest,
        terms: ContractTerms,
        replaces: Option<OrderIndex>,
    ) -> Amount {
        let orders = self.orders_of_position(holding, terms.position_side, new.side);
        let others =
            orders.into_iter().filter(|it| Some(*it) != replaces).map(|it| self.orders.get(it));
        let is_ahead = |it: &&Order| new.kind.is_limit() && crosses(new.side, it.price, new.price);
        others.filter(is_ahead).map(|order| Amount::from(order.remaining)).sum()
    }

    /// The account's orders of one position and side, by id.
    fn orders_of_position(
        &self,
        holding: &Holding,
        of: PositionSide,
        side: Side,
    ) -> Vec<OrderIndex> {
        let mut orders = self.orders.of_owner(holding.owner);
        orders.retain(|it| {
            self.orders.get(*it).side == side && self.contract_terms(*it).position_side == of
        });
        orders
    }

    /// Returns the cuts that bring each reduce-only order down to its room: by position side and side, and then
    /// in the order in which they would fill.
    pub(super) fn needed_cuts(&self, holding: &Holding) -> Vec<(OrderIndex, ReduceOnlyCut)> {
        let Holding { account, instrument, .. } = *holding;
        let mut cuts = Vec::new();
        for &position_side in PositionSide::of_mode(self.futures.account(account).is_hedged) {
            for &side in Side::ALL {
                let position = reducible(holding, position_side, side);
                let mut orders = self.orders_of_position(holding, position_side, side);
                let remaining =
                    |index: &OrderIndex| Amount::from(self.orders.get(*index).remaining);
                let only_reduces = |index: &OrderIndex| self.contract_terms(*index).is_reduce_only;
                if !orders.iter().any(only_reduces)
                    || orders.iter().map(remaining).sum::<Amount>() <= position
                {
                    continue;
                }
                self.sort_by_priority(&mut orders, side);
                let mut ahead = Amount::ZERO;
                for index in orders {
                    let Order { id: order, remaining: quantity_before, .. } =
                        *self.orders.get(index);
                    let mut quantity = quantity_before;
                    if only_reduces(&index) && position - ahead < quantity.into() {
                        quantity = Quantity((position - ahead).0.max(0) as u64);
                        let cut = ReduceOnlyCut {
                            order,
                            account,
                            instrument,
                            quantity_before,
                            quantity,
                            position,
                            ahead,
                        };
                        cuts.push((index, cut));
                    }
                    ahead += quantity.into();
                }
            }
        }
        cuts
    }

    /// Sorts resting orders of one side of a book. A modified order keeps its id, so ids do not give their order.
    fn sort_by_priority(&self, orders: &mut [OrderIndex], side: Side) {
        let price = |index: &OrderIndex| self.orders.get(*index).price;
        orders.sort_by_key(|index| -signed(side, Amount(price(index).0.into())));
        for level in
            orders.chunk_by_mut(|one, next| price(one) == price(next)).filter(|it| it.len() > 1)
        {
            let Order { instrument, price, .. } = *self.orders.get(level[0]);
            let queue = self.market(instrument).book.queue(&self.orders.slab, side, price);
            let queued: Vec<_> =
                queue.filter(|index| level.contains(index)).take(level.len()).collect();
            level.copy_from_slice(&queued);
        }
    }

    #[inline(never)]
    pub(super) fn cut_reduce_only_orders(&mut self, holding: u32, out: &mut EventBuffer) {
        for (index, cut) in self.needed_cuts(self.futures.holding(holding)) {
            out.emit(cut);
            if cut.quantity.is_zero() {
                self.expire(index, CloseReason::ReduceOnly, out);
            } else {
                let total = Quantity(self.orders.consumed(index).0 + cut.quantity.0);
                let amended = self.reduce_to(index, total);
                self.emit_amended(&amended, out);
            }
        }
    }
}

/// The size of the position that orders of this side reduce; 0 if they would not.
pub(super) fn reducible(holding: &Holding, of: PositionSide, side: Side) -> Amount {
    (-signed(side, holding.positions[of as usize].quantity)).max(Amount::ZERO)
}
