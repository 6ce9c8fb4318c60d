//! Replays a trade of the source: against the local orders that would have had priority, and against the
//! mirror's own orders.

use super::commands::MirrorUpdater;
use crate::matching::book::crosses;
use crate::matching::matcher::Match;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{Remaining, Taker};
use crate::matching::slab::Order;
use crate::mirror::mirrored::SourceKey;
use protocol::mirror::CrossingPolicy;
use protocol::*;

impl MirrorUpdater<'_> {
    pub(super) fn repeat_trade(&mut self, key: SourceKey, quantity: Quantity) {
        if !self.may_trade() {
            return;
        }
        let fills_completely = self.mirror().policy.crossing == CrossingPolicy::Whole;
        let (mut rest, mut last_price) = (quantity.0, None);
        while let Some(maker) = self.next_maker(key) {
            let Order { price, remaining, younger, .. } = *self.engine.orders.get(maker);
            let is_mirrored = self.engine.is_mirrored(maker);
            let wanted = if fills_completely && price != key.price { u64::MAX } else { rest };
            if is_mirrored && younger.is_none() && remaining.0 < rest {
                // The source had more quantity than we knew of. Report it as one trade.
                self.reduce(maker, remaining.0);
                self.record_traded(key, remaining);
                break;
            }
            let Some(filled) = self.fill(maker, wanted, last_price == Some(price)) else { break };
            if is_mirrored {
                self.record_traded(key, filled);
            }
            rest = rest.saturating_sub(filled.0);
            last_price = (!filled.is_zero()).then_some(price).or(last_price);
            if is_mirrored && key.order != 0 {
                // The source reports its own trade for each later order that it reaches.
                break;
            }
        }
        self.trade_unseen(key, Quantity(rest), last_price == Some(key.price));
    }

    fn record_traded(&mut self, key: SourceKey, quantity: Quantity) {
        self.change(key, |entry| entry.traded.0 = entry.traded.0.saturating_add(quantity.0));
    }

    /// Returns the next maker. Skips mirrored orders at better prices, whose removal has not arrived yet, and
    /// mirrored orders ahead of an order that the trade names.
    fn next_maker(&self, key: SourceKey) -> Option<OrderIndex> {
        let is_named = key.order != 0 && !self.orders_at(key).is_empty();
        for index in self.market().book.orders(&self.engine.orders.slab, key.side) {
            let price = self.engine.orders.get(index).price;
            if !crosses(key.side.opposite(), key.price, price) {
                break;
            }
            if !self.engine.is_mirrored(index) || self.key_of(index) == key {
                return Some(index);
            }
            if price == key.price && !is_named {
                break;
            }
        }
        None
    }

    /// Trades the quantity that no order in the book represents, between two orders of the mirror.
    fn trade_unseen(&mut self, key: SourceKey, quantity: Quantity, same_price: bool) {
        if notional(key.price, quantity).is_zero() {
            return;
        }
        let key = SourceKey { order: 0, ..key };
        let Some(maker) = self.accept(key, quantity, TimeInForce::Gtc) else { return };
        self.engine.rest(maker);
        if self.fill(maker, quantity.0, same_price).is_none() {
            self.reduce(maker, quantity.0);
        }
    }

    /// Fills up to `wanted` of a resting order, with the mirror as the taker. Returns `None` and
    /// leaves the order unchanged if that is not possible.
    pub(super) fn fill(
        &mut self,
        maker: OrderIndex,
        wanted: u64,
        same_price: bool,
    ) -> Option<Quantity> {
        let Order { side, price: limit, instrument, .. } = *self.engine.orders.get(maker);
        let price = self.fill_price(side, limit);
        let shown = self.engine.orders.shown(maker);
        let quantity = shown.min(Quantity(wanted));
        let quote = notional(price, quantity);
        if quote.is_zero() {
            // A trade must not have a notional of zero (docs/internals/rules.md §15).
            return (quantity == shown).then(|| {
                self.engine.expire(maker, CloseReason::Exchange, self.out);
                Quantity::ZERO
            });
        }
        let key = SourceKey { side: side.opposite(), price, order: 0 };
        let index = self.accept(key, quantity, TimeInForce::Ioc)?;
        if self.engine.orders.extra(maker).is_some() {
            self.engine.expire_other_of_pair(maker, self.out);
        }
        let taker = Taker::of(&self.engine.orders, index);
        let matched = Match { taker, maker, instrument, price };
        let unfilled = &mut Remaining::Base { remaining: quantity };
        let is_open = self.engine.trade(matched, (quantity, quote), unfilled, same_price, self.out);
        assert!(!is_open, "the mirror's taker wants more than it came for");
        Some(quantity)
    }
}
