//! The levels of a synthetic book, and the local orders that take from them (docs/internals/rules-venue.md §18).
//!
//! Its levels are not orders. When a local order reaches them, the part that it needs becomes orders of the
//! mirror just before it is matched.

use super::commands::MirrorUpdater;
use super::mirrored::{SourceKey, SyntheticState};
use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::auction::SourceLevels;
use crate::matching::book::{Level, crosses};
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{Remaining, Taker, reaches};
use crate::matching::slab::Order;
use crate::order_manager::filters::has_value;
use alloc::vec::Vec;
use protocol::rules::{RULES_NO_TOUCH_FILLS, RULES_STOCK_EXCHANGE, RULES_VARIED_SIZES};
use protocol::synthetic::*;
use protocol::*;

impl Market {
    #[inline]
    pub(crate) fn synthetic(&self) -> Option<&SyntheticState> {
        self.mirror.as_ref()?.synthetic.as_ref()
    }

    /// Returns the published synthetic book, which is empty for most instruments.
    pub(crate) fn synthetic_book(&self) -> SyntheticBook {
        self.synthetic().map(|it| it.book).unwrap_or_default()
    }

    /// Returns the synthetic levels that an order can trade with, the best first.
    pub(crate) fn synthetic_levels(&self, side: Side) -> impl Iterator<Item = (Price, Quantity)> {
        self.synthetic_book().levels(side).filter(move |&(price, quantity)| {
            has_value(price, quantity) && !self.book.is_reached_by(side, price)
        })
    }

    /// Returns the levels of real orders and of the synthetic book together.
    pub(crate) fn all_levels(&self, side: Side) -> impl Iterator<Item = Level> + '_ {
        let real = self.book.levels(side).map(|it| (it.price, it.quantity, it.orders));
        let all = self.synthetic_book().merged(side, real);
        all.map(|(price, quantity, orders)| Level { price, quantity, orders })
    }

    /// Returns the best price of real orders and of the synthetic book.
    #[inline]
    pub(crate) fn best_price(&self, side: Side) -> Option<Price> {
        match self.mirror {
            None => self.book.best(side),
            Some(_) => self.all_levels(side).next().map(|level| level.price),
        }
    }

    /// Whether an order with this limit would trade at once, with a real order or with the synthetic book.
    #[inline(always)]
    pub(crate) fn is_reached_by(&self, side: Side, limit: Price) -> bool {
        self.book.is_reached_by(side, limit)
            || (self.mirror.is_some() && self.is_synthetic_reached_by(side, limit))
    }

    #[cold]
    fn is_synthetic_reached_by(&self, side: Side, limit: Price) -> bool {
        let best = self.synthetic_levels(side.opposite()).next();
        best.is_some_and(|(price, _)| crosses(side, limit, price))
    }

    /// Like `is_reached_by`, for a resting order that moves to this limit. The synthetic levels that only this
    /// order hides count, as they would for a new order after its cancel.
    pub(crate) fn is_reached_in_place_of(&self, order: &Order, limit: Price) -> bool {
        let side = order.side;
        let is_synthetic_reached = || {
            let other = self.book.levels(side).find(|it| it.price != order.price || it.orders > 1);
            let is_hidden = |price| other.is_some_and(|other| crosses(side, other.price, price));
            let mut levels = self.synthetic_book().levels(side.opposite());
            let best = levels.find(|&(price, shown)| has_value(price, shown) && !is_hidden(price));
            best.is_some_and(|(price, _)| crosses(side, limit, price))
        };
        self.book.is_reached_by(side, limit) || (self.mirror.is_some() && is_synthetic_reached())
    }
}

impl Engine {
    /// Matches an order on an instrument with a synthetic book. Returns whether it is still open.
    #[cold]
    pub(crate) fn match_with_synthetic_book(
        &mut self,
        taker: Taker,
        unfilled: Remaining,
        out: &mut EventBuffer,
    ) -> bool {
        let instrument = self.orders.get(taker.index).instrument;
        let mut makers = Vec::new();
        let mut mirror = MirrorUpdater { engine: self, instrument, out };
        let is_open = if mirror.place_makers(taker, unfilled, &mut makers) {
            mirror.engine.match_order(taker, unfilled, mirror.out)
        } else {
            // Its checks have counted on those levels, so it must not trade with worse ones.
            mirror.engine.expire(taker.index, CloseReason::NoLiquidity, mirror.out);
            false
        };
        self.cancel_synthetic_makers(instrument, &makers, out);
        self.publish_synthetic_book(instrument, out);
        is_open
    }

    /// Cancels what is left of the orders that were placed for synthetic levels.
    pub(crate) fn cancel_synthetic_makers(
        &mut self,
        instrument: InstrumentId,
        makers: &[OrderId],
        out: &mut EventBuffer,
    ) {
        let mut mirror = MirrorUpdater { engine: self, instrument, out };
        for order in makers {
            if let Some(index) = mirror.engine.orders.find(*order) {
                mirror.reduce(index, mirror.engine.orders.get(index).remaining.0);
            }
        }
    }

    pub(crate) fn publish_synthetic_book(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) {
        MirrorUpdater { engine: self, instrument, out }.publish_synthetic_book();
    }

    /// The synthetic book that takes part in the instrument's auction, if there are both.
    pub(crate) fn synthetic_book_in_auction(
        &self,
        instrument: InstrumentId,
    ) -> Option<SyntheticBook> {
        let market = self.venue.market(instrument)?;
        let takes_part = self.rules >= RULES_STOCK_EXCHANGE
            && market.is_collecting()
            && market.synthetic().is_some();
        takes_part.then(|| self.current_synthetic_book(market))
    }

    /// Computes the synthetic book at the source's last price, without what local orders took.
    pub(super) fn current_synthetic_book(&self, market: &Market) -> SyntheticBook {
        let Some(state) = market.synthetic() else { return SyntheticBook::default() };
        let mut shape = state.shape;
        if self.rules < RULES_NO_TOUCH_FILLS {
            shape = shape.with_room_for_all_levels();
        }
        let (tick, lot) = (market.rules.price.unit(), market.rules.lots.unit());
        let mut book = shape.around((state.price, state.taker), tick, lot);
        if self.rules >= RULES_VARIED_SIZES && market.price_model.is_some() {
            book = book.with_varied_sizes();
        }
        SyntheticBook { hidden: state.impact.map(|it| it.taken), ..book }
    }
}

impl MirrorUpdater<'_> {
    pub(super) fn synthetic_mut(&mut self) -> &mut SyntheticState {
        self.mirror_mut().synthetic.as_mut().expect("the book is synthetic")
    }

    /// Turns the levels that the taker needs into orders. Returns false if the mirror cannot place one.
    fn place_makers(
        &mut self,
        taker: Taker,
        mut rest: Remaining,
        makers: &mut Vec<OrderId>,
    ) -> bool {
        let order = *self.engine.orders.get(taker.index);
        let (side, mirror) = (order.side.opposite(), self.mirror().account);
        let levels = self.market().synthetic_levels(side);
        for (price, shown) in levels.take_while(|it| reaches(&order, it.0)).collect::<Vec<_>>() {
            let quantity = rest.at(price).min(shown);
            if quantity.is_zero() {
                break;
            }
            if order.account == mirror
                || self.engine.prevents(taker.stp_mode, order.account, mirror)
            {
                return false;
            }
            // An order for the taker's rest alone could be worth nothing, and would be skipped.
            let placed = if has_value(price, quantity) { quantity } else { shown };
            let key = SourceKey { side, price, order: 0 };
            let Some(index) = self.accept(key, placed, TimeInForce::Gtc) else { return false };
            self.engine.rest(index);
            makers.push(self.engine.orders.get(index).id);
            rest.take(quantity, notional(price, quantity));
        }
        true
    }

    /// Records that a local order has taken this quantity from one side.
    pub(super) fn take_synthetic(&mut self, side: Side, quantity: Quantity) {
        let now = self.engine.now;
        self.synthetic_mut().impact[side as usize].take(quantity, now);
    }

    /// Fills the local orders that the synthetic book crosses.
    pub(super) fn fill_crossed_orders(&mut self, side: Side) {
        let fills_completely = self.mirror().policy.crossing == mirror::CrossingPolicy::Whole;
        while let Some(maker) = self.crossed_order(side).filter(|_| self.may_trade()) {
            let (index, shown) = maker;
            let Some(filled) = self.fill_resting(index, shown.0) else { return };
            if !fills_completely {
                self.take_synthetic(side.opposite(), filled);
            }
        }
    }

    /// Fills a resting order with up to the offered quantity, as far as the recorded volume allows.
    pub(super) fn fill_resting(&mut self, maker: OrderIndex, offered: u64) -> Option<Quantity> {
        if self.mirror().policy.crossing == mirror::CrossingPolicy::Whole {
            return self.fill(maker, u64::MAX, false);
        }
        let (fillable, lot) = (self.mirror().fillable, self.market().rules.lots.unit());
        let filled =
            self.fill(maker, fillable.map_or(offered, |it| offered.min(it.0 / lot * lot)), false)?;
        self.mirror_mut().fillable = fillable.map(|it| Quantity(it.0 - filled.0));
        Some(filled)
    }

    /// Returns the first local order of a side with the quantity of the best synthetic level, if they cross. An
    /// order at the source's price is only touched.
    pub(super) fn crossed_order(&self, side: Side) -> Option<(OrderIndex, Quantity)> {
        let index = self.market().book.front(side)?;
        let Order { price: limit, .. } = *self.engine.orders.get(index);
        if self.engine.rules >= RULES_NO_TOUCH_FILLS && self.market().synthetic()?.price == limit {
            return None;
        }
        let book = self.engine.current_synthetic_book(self.market());
        let (price, shown) = book.levels(side.opposite()).next()?;
        crosses(side, limit, price).then_some((index, shown))
    }

    /// Updates the book that orders meet. Levels that still cross a local order are left out.
    pub(super) fn refresh_synthetic_book(&mut self) -> SyntheticBook {
        let market = self.market();
        let mut book = self.engine.current_synthetic_book(market);
        let mut best_prices = [Side::Buy, Side::Sell].map(|side| market.book.best(side));
        if self.engine.synthetic_book_in_auction(self.instrument).is_some() {
            // The public depth of an auction is what its uncross would leave.
            let result =
                market.interest(&self.engine.orders).result_with(&SourceLevels::of_book(&book));
            for (hidden, executed) in book.hidden.iter_mut().zip(result.from_book) {
                hidden.0 = hidden.0.saturating_add(u64::try_from(executed.0).unwrap_or(u64::MAX));
            }
            best_prices = [Side::Buy, Side::Sell]
                .map(|side| Some(market.published_levels(side)?.first()?.price));
        }
        for &side in Side::ALL {
            let best_opposite = best_prices[side.opposite() as usize];
            let crossed = book.levels(side).take_while(|(price, _)| {
                best_opposite.is_some_and(|best| crosses(side, *price, best))
            });
            let hidden = &mut book.hidden[side as usize].0;
            *hidden = crossed.fold(*hidden, |sum, level| sum.saturating_add(level.1.0));
        }
        core::mem::replace(&mut self.synthetic_mut().book, book)
    }

    /// Emits the current book if it differs from the last one.
    pub(super) fn publish_synthetic_book(&mut self) {
        let before = self.refresh_synthetic_book();
        if self.market().synthetic_book() != before {
            self.emit_synthetic_book();
        }
    }

    fn emit_synthetic_book(&mut self) {
        let market = self.engine.venue.market_mut(self.instrument);
        market.counters.update = market.counters.update.next();
        let (update, book) = (market.counters.update, market.synthetic_book());
        self.out.emit(SyntheticBookSet { instrument: self.instrument, update, book });
    }

    /// Restores the quantity whose market impact has expired with time.
    pub(super) fn restore_synthetic_impact(&mut self) {
        let (policy, now) = (self.mirror().policy, self.engine.now);
        let lot = self.market().rules.lots.unit();
        self.synthetic_mut().impact.iter_mut().for_each(|it| it.pass_time(&policy, lot, now));
    }

    pub(super) fn remove_synthetic_book(&mut self) {
        if self.mirror_mut().synthetic.take().is_some() {
            self.emit_synthetic_book();
        }
    }
}
