//! The matching loop: trades an incoming order against the opposite side of the book (docs/internals/rules.md §5).

use crate::engine::{Engine, RULES_VALUE};
use crate::event_buffer::EventBuffer;
use crate::matching::book::crosses;
use crate::matching::discount::Unsettled;
use crate::matching::order_index::OrderIndex;
use crate::matching::plan::{Remaining, Taker, reaches};
use crate::matching::reference::LimitBreach;
use crate::matching::settle::Party;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::contingency::ListFill;
use crate::order_manager::table::NONE;
use protocol::event::*;
use protocol::*;

/// A taker and a maker that are about to trade.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Match {
    pub(crate) taker: Taker,
    pub(crate) maker: OrderIndex,
    pub(crate) instrument: InstrumentId,
    pub(crate) price: Price,
}

impl Engine {
    /// Trades until the order is filled or no longer crosses the book. Returns whether it is still open.
    #[inline]
    pub(crate) fn match_order(
        &mut self,
        taker: Taker,
        mut unfilled: Remaining,
        out: &mut EventBuffer,
    ) -> bool {
        let Order { instrument, account, side, .. } = *self.orders.get(taker.index);
        let market = self.venue.market_mut(instrument);
        assert!(!market.is_collecting(), "an order runs while {} collects", market.id);
        let limits = market.price_limits(side, self.now);
        let is_mirror = market.mirror.is_some();
        let mut previous_price = None;
        while let Some(maker) = self.venue.market_mut(instrument).book.front(side.opposite()) {
            let Order { price, account: owner, extra, .. } = *self.orders.get(maker);
            let is_reached = reaches(self.orders.get(taker.index), price);
            let wanted = unfilled.at(price);
            if !is_reached || wanted.is_zero() {
                break;
            }
            if let Some(breach) = limits.and_then(|limits| limits.breach(price)) {
                self.stop_at(taker, price, breach, out);
                return false;
            }
            let matched = Match { taker, maker, instrument, price };
            let open = if self.prevents(taker.stp_mode, account, owner) {
                self.prevent(matched, &mut unfilled, out)
            } else {
                let quantity = wanted.min(self.orders.shown(maker));
                let quote = notional(price, quantity);
                if quote.is_zero() && self.rules >= RULES_VALUE {
                    match self.reject_zero_notional(taker, maker, quantity, out) {
                        true => continue,
                        false => return false,
                    }
                }
                let same_price = previous_price.replace(price) == Some(price);
                if extra != NONE {
                    self.expire_other_of_pair(maker, out);
                }
                if is_mirror {
                    self.record_impact((maker, taker.index), quantity, out);
                }
                self.trade(matched, (quantity, quote), &mut unfilled, same_price, out)
            };
            if !open {
                return false;
            }
        }
        true
    }

    /// Prevents a trade whose notional would be zero (§15), by expiring the order that limits its quantity.
    /// Returns whether the taker is still open.
    #[cold]
    fn reject_zero_notional(
        &mut self,
        taker: Taker,
        maker: OrderIndex,
        quantity: Quantity,
        out: &mut EventBuffer,
    ) -> bool {
        if quantity == self.orders.shown(maker) {
            self.expire(maker, CloseReason::Exchange, out);
            return true;
        }
        let reason = match (self.orders.get(taker.index).kind.is_limit(), taker.time_in_force) {
            (false, _) => CloseReason::NoLiquidity,
            (true, time_in_force) if time_in_force.may_rest() => CloseReason::Exchange,
            (true, _) => CloseReason::ImmediateOrCancel,
        };
        self.expire(taker.index, reason, out);
        false
    }

    /// Stops matching. A price outside the range expires the order; one outside the band interrupts trading.
    #[cold]
    fn stop_at(&mut self, taker: Taker, price: Price, breach: LimitBreach, out: &mut EventBuffer) {
        let Order { instrument, kind, .. } = *self.orders.get(taker.index);
        match breach {
            LimitBreach::PriceRange => self.expire(taker.index, CloseReason::PriceRange, out),
            LimitBreach::Volatility { middle } => {
                self.interrupt(instrument, price, middle, out);
                if kind.is_limit() && taker.time_in_force.may_rest() {
                    self.join_auction(taker.index);
                } else {
                    self.expire(taker.index, CloseReason::Interrupted, out);
                }
            }
        }
    }

    #[inline]
    pub(crate) fn next_price(&mut self, instrument: InstrumentId, side: Side) -> Option<Price> {
        self.venue.market_mut(instrument).book.best(side)
    }

    /// One trade at the maker's price. Returns whether the taker is still open.
    #[inline(always)]
    pub(crate) fn trade(
        &mut self,
        matched: Match,
        (quantity, quote): (Quantity, Amount),
        unfilled: &mut Remaining,
        same_price: bool,
        out: &mut EventBuffer,
    ) -> bool {
        let Match { taker: Taker { index: taker, .. }, maker, instrument, price } = matched;
        if self.orders.get(maker).extra != NONE
            && self.venue.market_mut(instrument).contract.is_some()
        {
            unfilled.take(quantity, quote);
            return self.trade_contract(matched, (quantity, quote), same_price, out);
        }
        let trade = self.emit_trade(matched, quantity, quote, same_price, out);
        let maker_held = self.orders.held(maker);
        let taker_held = self.orders.held(taker);
        let market = self.venue.market_mut(instrument);
        let maker_side = trade.taker_side.opposite();
        let mut level = market.book.reduce(self.orders.get(maker), quantity);
        self.orders.execute(maker, quantity, quote);
        self.orders.execute(taker, quantity, quote);
        let maker_filled = self.orders.get(maker).remaining.is_zero();
        let mut refilled = None;
        if maker_filled {
            level = market.book.remove(&mut self.orders.slab, maker, Quantity::ZERO);
            market.forget_iceberg(&self.orders, maker);
        } else if self.orders.get(maker).extra != NONE {
            refilled = market.refill(&mut self.orders, maker, quantity);
            level = refilled.map_or(level, |(_, level)| level);
        }
        unfilled.take(quantity, quote);
        let taker_filled = unfilled.is_complete(self.next_price(instrument, maker_side));
        let is_left = !self.orders.get(taker).remaining.is_zero();
        assert!(!(taker_filled && is_left), "a filled order wants more");
        let unsettled = Unsettled { trade: &trade, taker, unfilled };
        let taker_commission = self.emit_filled(taker, false, taker_filled, unsettled, out);
        let maker_commission = self.emit_filled(maker, true, maker_filled, unsettled, out);
        let parties = [
            Party { index: maker, held: maker_held, commission: maker_commission.deducted() },
            Party { index: taker, held: taker_held, commission: taker_commission.deducted() },
        ];
        self.settle(parties, trade.taker_side, instrument, (quantity, quote));
        self.emit_trade_balances(maker, taker, out);
        let paid_from = [maker_commission.paid_from, taker_commission.paid_from];
        self.emit_commission_balances(instrument, paid_from, out);
        self.fill_lists(parties, [maker_filled, taker_filled], quantity, out);
        if let Some((shown, _)) = refilled {
            let Order { id: order, account, .. } = *self.orders.get(maker);
            out.emit(IcebergRefilled { order, account, instrument, quantity: shown });
        }
        let market = self.venue.market_mut(instrument);
        out.emit(market.book_changed(maker_side, level));
        market.record_trade(price, out);
        market.average.add(self.now, quantity, quote);
        if market.trading_rules.bucket_width_ms != 0 {
            market.buckets.add(&market.trading_rules, self.now, price);
        }
        self.traded.push((instrument, price));
        if maker_filled {
            self.finish(maker, out);
        }
        if taker_filled {
            self.finish(taker, out);
        }
        !taker_filled
    }

    #[inline(always)]
    pub(crate) fn emit_trade(
        &mut self,
        matched: Match,
        quantity: Quantity,
        quote: Amount,
        same_price: bool,
        out: &mut EventBuffer,
    ) -> Trade {
        let Match { taker, maker, instrument, price } = matched;
        let (taker, maker) = (self.orders.get(taker.index), self.orders.get(maker));
        debug_assert!(taker.side != maker.side, "orders {} and {} agree", taker.id, maker.id);
        assert!(!quantity.is_zero(), "a trade of nothing");
        let counters = &mut self.venue.market_mut(instrument).counters;
        counters.trade = counters.trade.next();
        if !same_price {
            counters.aggregate = counters.aggregate.next();
        }
        let trade = Trade {
            instrument,
            trade: counters.trade,
            aggregate: counters.aggregate,
            price,
            quantity,
            quote,
            maker_order: maker.id,
            taker_order: taker.id,
            taker_side: taker.side,
        };
        out.emit(trade);
        trade
    }

    /// Applies a trade to the lists of its orders, the taker's first.
    #[inline(always)]
    fn fill_lists(
        &mut self,
        parties: [Party; 2],
        filled: [bool; 2],
        quantity: Quantity,
        out: &mut EventBuffer,
    ) {
        let (maker, taker) = (self.orders.get(parties[0].index), self.orders.get(parties[1].index));
        if maker.extra == NONE && taker.extra == NONE {
            return;
        }
        let is_own = maker.account == taker.account;
        for (Party { index, commission, .. }, is_filled) in parties.into_iter().zip(filled).rev() {
            self.on_list_order_filled(
                index,
                ListFill { quantity, commission, is_filled, is_own },
                out,
            );
        }
    }

    /// Executes one trade of an uncross (§11). The newer order is the taker of the trade.
    pub(crate) fn trade_in_auction(
        &mut self,
        buyer: OrderIndex,
        seller: OrderIndex,
        price: Price,
        quantity: Quantity,
        out: &mut EventBuffer,
    ) {
        let is_younger = self.orders.get(buyer).id > self.orders.get(seller).id;
        let (taker, maker) = if is_younger { (buyer, seller) } else { (seller, buyer) };
        let instrument = self.orders.get(taker).instrument;
        let taker_of = Taker::of(&self.orders, taker);
        let matched = Match { taker: taker_of, maker, instrument, price };
        let takes = |index, side| crosses(side, self.orders.get(index).price, price);
        let fits = takes(buyer, Side::Buy) && takes(seller, Side::Sell);
        assert!(fits, "an auction at {price} is beyond a limit");
        let quote = notional(price, quantity);
        self.fund_market_buy(buyer, price, quantity, out);
        self.record_impact((maker, taker), quantity, out);
        self.record_impact((taker, maker), quantity, out);
        let trade = self.emit_trade(matched, quantity, quote, true, out);
        let held = [maker, taker].map(|index| self.orders.held(index));
        let [maker_filled, taker_filled] = [maker, taker].map(|index| {
            self.take_collected(index, quantity, quote);
            self.orders.get(index).remaining.is_zero()
        });
        let unfilled = &Remaining::Base { remaining: self.orders.get(taker).remaining };
        let unsettled = Unsettled { trade: &trade, taker, unfilled };
        let [taker_commission, maker_commission] = [(taker, taker_filled), (maker, maker_filled)]
            .map(|(index, is_filled)| {
                self.emit_filled(index, self.is_maker_in_auction(index), is_filled, unsettled, out)
            });
        let parties = [
            Party { index: maker, held: held[0], commission: maker_commission.deducted() },
            Party { index: taker, held: held[1], commission: taker_commission.deducted() },
        ];
        self.settle(parties, trade.taker_side, instrument, (quantity, quote));
        self.emit_trade_balances(maker, taker, out);
        let paid_from = [maker_commission.paid_from, taker_commission.paid_from];
        self.emit_commission_balances(instrument, paid_from, out);
        self.venue.market_mut(instrument).average.add(self.now, quantity, quote);
        self.fill_lists(parties, [maker_filled, taker_filled], quantity, out);
        for (index, filled) in [(maker, maker_filled), (taker, taker_filled)] {
            if filled {
                self.finish(index, out);
            }
        }
    }

    /// Both orders of a trade are makers, except a market order of a stock (docs/internals/rules-stocks.md §56).
    fn is_maker_in_auction(&self, index: OrderIndex) -> bool {
        let order = self.orders.get(index);
        let market = self.venue.market(order.instrument).expect("the order's instrument exists");
        order.kind != OrderKind::Market || !self.has_stock_auctions(market)
    }

    /// Applies an execution to an order in an auction, and removes the order from it if it is filled.
    fn take_collected(&mut self, index: OrderIndex, quantity: Quantity, quote: Amount) {
        let Order { id, instrument, side, phase, .. } = *self.orders.get(index);
        let shown = self.orders.shown(index);
        self.orders.execute(index, quantity, quote);
        let remaining = self.orders.get(index).remaining;
        let market = self.venue.market_mut(instrument);
        if phase == Phase::Collected {
            if remaining.is_zero()
                && let Some(collection) = &mut market.collection
            {
                let removed = collection.side_mut(side).remove(&id);
                assert!(removed == Some(index), "order {id} was not collected");
            }
            return;
        }
        let left = match self.orders.extra_mut(index).filter(|extra| extra.is_iceberg()) {
            Some(extra) => {
                extra.shown = extra.terms.iceberg.min(remaining);
                extra.shown
            }
            None => remaining,
        };
        market.book.change_shown(self.orders.get(index), shown, left);
        if remaining.is_zero() {
            market.book.remove(&mut self.orders.slab, index, Quantity::ZERO);
            market.forget_iceberg(&self.orders, index);
        }
    }
}
