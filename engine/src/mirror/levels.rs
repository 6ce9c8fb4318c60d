//! Applies an update of the source to the book. Decreases come first, so the book never crosses in between.

use super::commands::MirrorUpdater;
use crate::matching::book::crosses;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::Order;
use crate::mirror::mirrored::SourceKey;
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use protocol::mirror::*;
use protocol::*;

impl MirrorUpdater<'_> {
    pub(super) fn update(&mut self, scope: UpdateScope, changes: &[SourceChange]) {
        self.remove_synthetic_book();
        let comes_back = !core::mem::replace(&mut self.mirror_mut().is_trusted, true);
        if scope == UpdateScope::Whole {
            self.remove_all_but(changes);
            self.update_status();
        }
        for run in changes.chunk_by(|one, next| one.is_trade == next.is_trade) {
            if run.iter().all(|change| change.is_trade) {
                run.iter()
                    .for_each(|trade| self.repeat_trade(SourceKey::of(trade), trade.quantity));
                continue;
            }
            run.iter().for_each(|change| self.set(SourceKey::of(change), change.quantity));
            let there = run.iter().filter(|change| !change.quantity.is_zero());
            there.for_each(|change| self.grow(SourceKey::of(change)));
        }
        if changes.iter().any(|change| change.is_trade) {
            // The source's book may have been crossed at a trade.
            changes.iter().filter(|it| !it.is_trade).for_each(|it| self.grow(SourceKey::of(it)));
        }
        self.restore_expired_impact(scope != UpdateScope::Trades);
        if comes_back {
            self.requeue_local_orders();
        }
    }

    pub(super) fn remove_all_but(&mut self, changes: &[SourceChange]) {
        let named: BTreeSet<_> =
            changes.iter().filter(|it| !it.is_trade).map(SourceKey::of).collect();
        let removed: Vec<_> = self.mirror().keys().filter(|it| !named.contains(it)).collect();
        removed.into_iter().for_each(|key| self.set(key, Quantity::ZERO));
    }

    /// Restores quantity whose impact has expired. `is_book_new`: the source's book now reflects its trades.
    pub(super) fn restore_expired_impact(&mut self, is_book_new: bool) {
        let (policy, now) = (self.mirror().policy, self.engine.now);
        let lot = self.market().rules.lots.unit();
        for key in self.mirror().unsettled() {
            let [before, shown] = self.change(key, |entry| {
                entry.pass_time(&policy, lot, now);
                if is_book_new {
                    entry.traded = Quantity::ZERO;
                }
            });
            if self.mirror().is_trusted && shown > before {
                self.grow(key);
            }
        }
    }

    /// Records the source's quantity and removes any excess from the queue.
    fn set(&mut self, key: SourceKey, quantity: Quantity) {
        let MirrorPolicy { impact, queue, .. } = self.mirror().policy;
        let [_, shown] = self.change(key, |entry| entry.update(quantity, impact));
        let indexes = self.orders_at(key);
        let all = self.sum_of(&indexes);
        let decrease = all.saturating_sub(shown);
        let lot = self.market().rules.lots.unit();
        if decrease == 0 {
            return;
        }
        let orders = &self.engine.orders;
        let stretches: Vec<_> =
            indexes.chunk_by(|one, next| orders.get(*one).younger == *next).collect();
        let (mut ahead, mut done) = (0u64, 0);
        for stretch in stretches {
            ahead = ahead.saturating_add(self.sum_of(stretch));
            let due = decrease_ahead(queue, decrease, (ahead, all - ahead), lot);
            for &index in stretch {
                let cut = due.saturating_sub(done).min(self.engine.orders.get(index).remaining.0);
                self.reduce(index, cut);
                done += cut;
            }
        }
    }

    /// Adds the quantity that an entry lacks. It first fills the local orders that it crosses, then queues.
    fn grow(&mut self, key: SourceKey) {
        let there = self.sum_of(&self.orders_at(key));
        while let missing @ 1.. = self.mirror().entry(key).shown().saturating_sub(there) {
            let front = self.market().book.front(key.side.opposite());
            let price = |index| self.engine.orders.get(index).price;
            match front.filter(|index| crosses(key.side, key.price, price(*index))) {
                None => return self.add(key, Quantity(missing)),
                Some(maker) if self.cross(key, maker, missing) => {}
                // It stays out of the book.
                Some(_) => return,
            }
        }
    }

    /// Fills a crossed local order. Returns false if the order cannot be filled and still blocks the price.
    fn cross(&mut self, key: SourceKey, maker: OrderIndex, missing: u64) -> bool {
        if self.engine.is_mirrored(maker) || !self.may_trade() {
            return false;
        }
        let (crossing, now) = (self.mirror().policy.crossing, self.engine.now);
        if crossing == CrossingPolicy::Whole {
            return self.fill(maker, u64::MAX, false).is_some();
        }
        let filled = self.fill(maker, missing, false);
        filled.map(|filled| self.change(key, |entry| entry.take(filled, now))).is_some()
    }

    fn sum_of(&self, indexes: &[OrderIndex]) -> u64 {
        let remaining = indexes.iter().map(|index| self.engine.orders.get(*index).remaining.0);
        remaining.fold(0, u64::saturating_add)
    }

    /// Moves local orders behind the mirrored ones. The queue order during an outage of the source is unknown,
    /// so all mirrored quantity is assumed to have come first.
    fn requeue_local_orders(&mut self) {
        let (book, orders) = (&self.market().book, &self.engine.orders);
        let is_ahead = |index: &OrderIndex| {
            let Order { side, price, .. } = *orders.get(*index);
            !self.engine.is_mirrored(*index)
                && book.youngest(side, price).is_some_and(|it| self.engine.is_mirrored(it))
        };
        let all = Side::ALL.iter().flat_map(|side| book.orders(&orders.slab, *side));
        for index in all.filter(is_ahead).collect::<Vec<_>>() {
            let Order { id: order, account, instrument, .. } = *self.engine.orders.get(index);
            let shown = self.engine.orders.shown(index);
            let book = &mut self.engine.venue.market_mut(instrument).book;
            book.remove(&mut self.engine.orders.slab, index, shown);
            book.insert(&mut self.engine.orders.slab, index, shown);
            self.out.emit(OrderRequeued { order, account, instrument });
        }
    }
}

/// Returns the part of a decrease that is taken from ahead of a point in a queue.
fn decrease_ahead(
    policy: QueuePolicy,
    decrease: u64,
    (ahead, behind): (u64, u64),
    lot: u64,
) -> u64 {
    let by_power = |power: u32| {
        // Computed in lots, or in coarser units if the product would overflow 128 bits.
        let bits = u64::BITS - ((ahead + behind) / lot).leading_zeros();
        let shift = bits.saturating_sub((u128::BITS - bits) / power);
        let [ahead, behind] = [ahead, behind].map(|it| u128::from((it / lot) >> shift).pow(power));
        (u128::from(decrease / lot) * ahead / (ahead + behind).max(1)) as u64 * lot
    };
    let wanted = match policy {
        QueuePolicy::Back => 0,
        QueuePolicy::Cube => by_power(3),
        QueuePolicy::Square => by_power(2),
        QueuePolicy::ProRata => by_power(1),
        QueuePolicy::Front => decrease,
    };
    wanted.max(decrease.saturating_sub(behind)).min(ahead)
}
