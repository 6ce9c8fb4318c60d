//! Trading phases: call auctions, which collect orders and execute them at one price, volatility
//! interruptions and calendars (docs/internals/rules.md §11).

use crate::engine::{CheckResult, Engine};
use crate::event_buffer::EventBuffer;
use crate::matching::auction::{AuctionResult, Clearing, Interest};
use crate::matching::book::Level;
use crate::matching::collection::{Collection, PublishedLevel, no_indication};
use crate::matching::market::Market;
use crate::matching::order_index::OrderIndex;
use crate::matching::reference::DailyRange;
use crate::matching::slab::Phase;
use crate::order_manager::orders::Orders;
use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::cmp::Reverse;
use protocol::command::SetInstrumentStatus;
use protocol::event::*;
use protocol::trading_day::TradingDay;
use protocol::*;

fn levels_by_price(levels: impl Iterator<Item = Level>) -> BTreeMap<Price, PublishedLevel> {
    levels.map(|level| (level.price, (level.quantity, level.orders))).collect()
}

impl Market {
    /// During an auction, returns the levels that were last published, from best to worst.
    pub(crate) fn published_levels(&self, side: Side) -> Option<Vec<Level>> {
        let collection = self.collection.as_ref()?;
        let level = |(price, (quantity, orders)): (&Price, &PublishedLevel)| Level {
            price: *price,
            quantity: *quantity,
            orders: *orders,
        };
        Some(match side {
            Side::Buy => collection.bids.iter().rev().map(level).collect(),
            Side::Sell => collection.asks.iter().map(level).collect(),
        })
    }

    pub(crate) fn is_collecting(&self) -> bool {
        self.collection.is_some()
    }

    /// Starts collecting orders for an auction. From now on only a refresh changes the published depth.
    pub(crate) fn collect(&mut self) -> &mut Collection {
        let (id, book) = (self.id, &self.book);
        self.collection.get_or_insert_with(|| {
            let mut collection = Box::new(Collection::new(id));
            collection.bids = levels_by_price(book.levels(Side::Buy));
            collection.asks = levels_by_price(book.levels(Side::Sell));
            collection
        })
    }

    /// Emits the change of a level. During an auction it only marks the published depth as stale.
    #[inline(always)]
    pub(crate) fn emit_level(&mut self, side: Side, level: Level, out: &mut EventBuffer) {
        match &mut self.collection {
            None => out.emit(self.book_changed(side, level)),
            Some(collection) => collection.is_stale = true,
        }
    }

    /// Returns the remaining quantity at each level, including hidden parts.
    fn totals(&self, orders: &Orders, side: Side) -> Vec<(Price, Amount)> {
        let shown = |level: Level| (level.price, level.quantity);
        let mut totals: Vec<_> = self.book.levels(side).map(shown).collect();
        for index in self.icebergs.values() {
            let order = orders.get(*index);
            if order.side != side {
                continue;
            }
            let hidden = order.remaining.0 - orders.shown(*index).0;
            let at = match side {
                Side::Buy => totals.binary_search_by(|(price, _)| order.price.cmp(price)),
                Side::Sell => totals.binary_search_by(|(price, _)| price.cmp(&order.price)),
            };
            match at {
                Ok(at) => totals[at].1 += Quantity(hidden).into(),
                Err(_) => panic!("order {} rests at a level that is not there", order.id),
            }
        }
        totals
    }

    /// The interest of the orders, without a synthetic book.
    pub(crate) fn interest(&self, orders: &Orders) -> Interest {
        let mut interest = Interest {
            bids: self.totals(orders, Side::Buy),
            asks: self.totals(orders, Side::Sell),
            last: self.last_price(),
            // A mirror's own orders ignore the limit, so a limited auction could leave its book crossed.
            range: if self.mirror.is_some() && !self.is_generated_stock() {
                DailyRange::default()
            } else {
                self.rules.daily_range
            },
            ..Interest::default()
        };
        if let Some(collection) = &self.collection {
            let order = |index: &OrderIndex| orders.get(*index);
            interest.market_bids = (collection.buys.values())
                .map(|index| (order(index).price, self.auction_quantity(order(index)).into()))
                .collect();
            interest.market_asks =
                collection.sells.values().map(|index| Amount::from(order(index).remaining)).sum();
        }
        interest
    }

    /// Returns the levels that one side would show after its first `executed` quantity had traded. `ahead` lists
    /// the participating market orders, best limit first. Each has priority over levels that are not better.
    fn left_over(
        &self,
        orders: &Orders,
        side: Side,
        totals: &[(Price, Amount)],
        ahead: &[(Price, Amount)],
        mut executed: Amount,
    ) -> BTreeMap<Price, PublishedLevel> {
        let mut left = BTreeMap::new();
        let mut ahead = ahead.iter().peekable();
        for (level, (price, total)) in self.book.levels(side).zip(totals) {
            while let Some((_, quantity)) = ahead.next_if(|(limit, _)| limit >= price) {
                executed -= executed.min(*quantity);
            }
            let taken = executed.min(*total);
            executed -= taken;
            let shown = level.quantity.min(*total - taken);
            if taken.is_zero() {
                left.insert(*price, (shown, level.orders));
            } else if taken < *total {
                let filled = self.filled_orders(orders, side, *price, taken);
                left.insert(*price, (shown, level.orders - filled));
            }
        }
        left
    }

    /// Returns how many of a level's orders an execution of `taken` would fill completely.
    fn filled_orders(&self, orders: &Orders, side: Side, price: Price, taken: Amount) -> u32 {
        let mut rest = taken;
        let mut count = 0;
        for index in self.book.queue(&orders.slab, side, price) {
            rest -= orders.get(index).remaining.into();
            if rest < Amount::ZERO {
                break;
            }
            count += 1;
        }
        count
    }

    /// Emits the levels that differ from those last published.
    fn emit_levels(
        &mut self,
        side: Side,
        published: &BTreeMap<Price, PublishedLevel>,
        now: &BTreeMap<Price, PublishedLevel>,
        out: &mut EventBuffer,
    ) {
        let mut prices: Vec<Price> = published.keys().chain(now.keys()).copied().collect();
        prices.sort_unstable();
        prices.dedup();
        if side == Side::Buy {
            prices.reverse();
        }
        for price in prices {
            if published.get(&price) != now.get(&price) {
                let (quantity, orders) = now.get(&price).copied().unwrap_or_default();
                out.emit(self.book_changed(side, Level { price, quantity, orders }));
            }
        }
    }
}

impl Engine {
    pub(crate) fn set_instrument_status(
        &mut self,
        set: &SetInstrumentStatus,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let instrument = self.instrument_of(&set.symbol)?;
        if set.status == InstrumentStatus::VolatilityAuction {
            return Err(RejectReason::InvalidDefinition);
        }
        if set.status.is_auction() && self.venue.market_mut(instrument).contract.is_some() {
            return Err(RejectReason::UnsupportedCombination);
        }
        if self.venue.market_mut(instrument).day().is_some() {
            return self.set_status_of_day(instrument, set.status, out);
        }
        if self.venue.market_mut(instrument).rules.status == set.status {
            return Err(RejectReason::NoChange);
        }
        self.change_phase(instrument, set.status, out);
        Ok(())
    }

    pub(crate) fn change_phase(
        &mut self,
        instrument: InstrumentId,
        status: InstrumentStatus,
        out: &mut EventBuffer,
    ) {
        let market = self.venue.market_mut(instrument);
        if let Some(&day) = market.day() {
            return self.enter_phase(instrument, TradingDay { phase: status, ..day }, true, out);
        }
        market.set_status(status);
        out.emit(InstrumentStatusSet { instrument, status });
        let ends = matches!(status, InstrumentStatus::Trading | InstrumentStatus::Closed);
        if status.is_auction() {
            market.collect();
            self.venue.collecting.insert(instrument);
        } else if ends && market.is_collecting() {
            self.uncross(instrument, out);
        }
        let collects = self.venue.market_mut(instrument).is_collecting();
        assert!(collects || !status.is_auction(), "an auction of {instrument} collects nothing");
    }

    /// Interrupts trading with a volatility auction, because a trade would be too far from the average price.
    pub(crate) fn interrupt(
        &mut self,
        instrument: InstrumentId,
        price: Price,
        reference: Price,
        out: &mut EventBuffer,
    ) {
        let now = self.now;
        let market = self.venue.market_mut(instrument);
        let status = market.rules.status;
        assert!(status == InstrumentStatus::Trading, "{instrument} is interrupted in {status}");
        let length = u64::from(market.trading_rules.volatility_auction_s);
        let until = Stamp(now.0.saturating_add(length * SECOND_NS));
        out.emit(TradingInterrupted { instrument, price, reference, until });
        market.collect().until = until;
        self.venue.collecting.insert(instrument);
        self.change_phase(instrument, InstrumentStatus::VolatilityAuction, out);
    }

    /// Applies the effects of log time: delistings, calendars, the end of volatility auctions and indicative
    /// prices.
    pub(crate) fn pass_time(&mut self, out: &mut EventBuffer) {
        let before = core::mem::replace(&mut self.last_tick, self.now);
        assert!(before <= self.now, "the tick before was at {before}, after {}", self.now);
        for instrument in self.venue.timed() {
            let delists_at = self.venue.market_mut(instrument).delists_at;
            if delists_at <= self.now && delists_at != Stamp::NEVER {
                self.delist(instrument, out);
            }
            let now = self.now;
            let market = self.venue.market_mut(instrument);
            if market.day().is_some() {
                self.follow_calendar(instrument, before, out);
            } else if let Some(calendar) = &market.calendar
                && before != Stamp(0)
                && !market.is_delisted
                && let Some(due) = calendar.status_due(before, now)
                && due != market.rules.status
            {
                let status = self.defer_opening(instrument, due);
                if status != self.venue.market_mut(instrument).rules.status {
                    self.change_phase(instrument, status, out);
                }
            }
            let market = self.venue.market_mut(instrument);
            let is_over = market.rules.status == InstrumentStatus::VolatilityAuction
                && market.collection.as_ref().is_some_and(|collection| now >= collection.until);
            if is_over {
                self.change_phase(instrument, InstrumentStatus::Trading, out);
            }
            self.refresh(instrument, out);
        }
        self.end_utc_lending_days(before, out);
        self.pass_futures_time(before, out);
    }

    /// Publishes the auction's indicative result and levels, if they have changed.
    fn refresh(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        let Some(collection) = &self.venue.market_mut(instrument).collection else { return };
        // New rules or a new definition can change the prices that market buys accept.
        let is_stale = collection.is_stale
            || (!collection.buys.is_empty() && self.rules >= rules::RULES_STOCK_AUCTIONS);
        // A synthetic book moves without any order, so its auction is never up to date.
        let synthetic = self.synthetic_book_in_auction(instrument);
        if !is_stale && synthetic.is_none() {
            return;
        }
        let (interest, source) = self.auction_interest(instrument);
        let orders = &self.orders;
        let market = self.venue.market_mut(instrument);
        let AuctionResult { clearing, from_book } = interest.result_with(&source);
        let indication = indication_of(market, market.with_paired_volume(clearing));
        let executed = clearing.map_or(Amount::ZERO, |clearing| clearing.quantity());
        let [bought, sold] = from_book.map(|from_book| executed - from_book);
        // A market sell accepts any price, so it has priority over every level.
        let market_asks = [(Price(u64::MAX), interest.market_asks)];
        let price = clearing.map_or(Price::ZERO, |clearing| clearing.price);
        let mut market_bids = interest.market_bids;
        market_bids.retain(|(upper, _)| *upper >= price);
        market_bids.sort_unstable_by_key(|(upper, _)| Reverse(*upper));
        let bids = market.left_over(orders, Side::Buy, &interest.bids, &market_bids, bought);
        let asks = market.left_over(orders, Side::Sell, &interest.asks, &market_asks, sold);
        let mut collection = market.collection.take().expect("an instrument that collects");
        if collection.indication != indication {
            collection.indication = indication;
            out.emit(indication);
        }
        market.emit_levels(Side::Buy, &collection.bids, &bids, out);
        market.emit_levels(Side::Sell, &collection.asks, &asks, out);
        (collection.bids, collection.asks, collection.is_stale) = (bids, asks, false);
        market.collection = Some(collection);
        if synthetic.is_some() {
            self.publish_synthetic_book(instrument, out);
        }
    }

    /// Executes the collected orders at one price, and returns it; 0 if nothing trades.
    pub(crate) fn uncross(&mut self, instrument: InstrumentId, out: &mut EventBuffer) -> Price {
        let synthetic = self.synthetic_book_in_auction(instrument);
        self.reduce_buy_ins(instrument, out);
        self.release_market_buys(instrument, out);
        let with_source = |engine: &Engine| {
            let (interest, source) = engine.auction_interest(instrument);
            interest.result_with(&source).clearing
        };
        self.limit_market_buys(instrument, with_source);
        while self.reduce_buy_ins_by_limit_buys(instrument, out)
            || self.withdraw_exits_before_uncross(instrument, with_source, out)
        {
            self.venue.market_mut(instrument).collect().unfunded.clear();
            self.limit_market_buys(instrument, with_source);
        }
        let (interest, source) = self.auction_interest(instrument);
        let AuctionResult { mut clearing, from_book } = interest.result_with(&source);
        let mut makers = Vec::new();
        if let Some(Clearing { price, .. }) = clearing
            && !self.place_synthetic_levels(instrument, &source, price, &mut makers, out)
        {
            // The mirror lacks the funds for some levels, so they take no part.
            let without_source = |engine: &Engine| {
                engine.venue.market(instrument)?.interest(&engine.orders).clearing()
            };
            self.limit_market_buys(instrument, without_source);
            clearing = without_source(self);
        } else {
            self.use_recorded_volume(instrument, from_book.into_iter().sum());
        }
        let market = self.venue.market_mut(instrument);
        let all = market.with_paired_volume(clearing);
        if market.is_generated_stock() {
            // The source does not return to the old prices, which would interrupt trading again.
            market.average = Default::default();
        }
        let price = all.map_or(Price::ZERO, |at| at.price);
        let quantity = all.map_or(Amount::ZERO, |at| at.quantity());
        out.emit(AuctionUncrossed { instrument, price, quantity });
        if let Some(clearing) = clearing {
            self.execute_at(instrument, clearing, out);
        }
        self.trade_paired_volume(instrument, price, out);
        self.cancel_synthetic_makers(instrument, &makers, out);
        self.fill_rest_of_market_orders(instrument, out);
        self.expire_market_orders(instrument, out);
        let market = self.venue.market_mut(instrument);
        let collection = market.collection.take().expect("an instrument that collects");
        for (side, published) in [(Side::Buy, &collection.bids), (Side::Sell, &collection.asks)] {
            let now = levels_by_price(market.book.levels(side));
            market.emit_levels(side, published, &now, out);
        }
        let is_crossed = market.book.is_crossed();
        assert!(!is_crossed, "an auction leaves the book of {instrument} crossed");
        self.venue.collecting.remove(&instrument);
        // A source can reach a leftover target within this command.
        self.withdraw_leftover_exits(out);
        if synthetic.is_some() {
            self.publish_synthetic_book(instrument, out);
        }
        price
    }

    fn expire_market_orders(&mut self, instrument: InstrumentId, out: &mut EventBuffer) {
        let market = self.venue.market_mut(instrument);
        let collection = market.collection.as_ref().expect("an instrument that collects");
        let unfilled: Vec<OrderIndex> =
            collection.buys.values().chain(collection.sells.values()).copied().collect();
        for index in unfilled {
            let funded = self.venue.market_mut(instrument).auction_quantity(self.orders.get(index));
            let reason = if funded.is_zero() {
                CloseReason::InsufficientBalance
            } else {
                CloseReason::NoLiquidity
            };
            self.expire(index, reason, out);
        }
    }

    /// Matches buyers with sellers, market orders first, until the quantity is executed.
    fn execute_at(&mut self, instrument: InstrumentId, clearing: Clearing, out: &mut EventBuffer) {
        let mut left = clearing.quantity();
        let mut buyers = self.by_priority(instrument, Side::Buy, clearing.price, left).into_iter();
        let mut sellers =
            self.by_priority(instrument, Side::Sell, clearing.price, left).into_iter();
        let counters = &mut self.venue.market_mut(instrument).counters;
        counters.aggregate = counters.aggregate.next();
        let (mut buyer, mut seller) = (buyers.next(), sellers.next());
        while let (Some(buying), Some(selling), false) = (buyer, seller, left.is_zero()) {
            for index in [buying, selling] {
                self.expire_other_of_pair(index, out);
            }
            let market = self.venue.market(instrument).expect("the instrument exists");
            let remaining = |index| market.auction_quantity(self.orders.get(index));
            let both = remaining(buying).min(remaining(selling));
            let quantity = match u64::try_from(left.0) {
                Ok(left) => both.min(Quantity(left)),
                Err(_) => both,
            };
            left -= quantity.into();
            let (buyer_is_filled, seller_is_filled) =
                (remaining(buying) == quantity, remaining(selling) == quantity);
            self.trade_in_auction(buying, selling, clearing.price, quantity, out);
            if buyer_is_filled {
                buyer = buyers.next();
            }
            if seller_is_filled {
                seller = sellers.next();
            }
        }
        assert!(left.is_zero(), "nobody trades {left} of what the auction of {instrument} clears");
        let now = self.now;
        let market = self.venue.market_mut(instrument);
        market.record_trade(clearing.price, out);
        market.buckets.add(&market.trading_rules, now, clearing.price);
        self.traded.push((instrument, clearing.price));
    }

    /// Returns the buy orders that would get a fill if the auction ended now.
    pub(crate) fn buyers_in_uncross(&self, instrument: InstrumentId) -> Vec<OrderIndex> {
        let (interest, source) = self.auction_interest(instrument);
        let AuctionResult { clearing, from_book } = interest.result_with(&source);
        let Some(clearing) = clearing else { return Vec::new() };
        let bought = clearing.quantity() - from_book[Side::Buy as usize];
        if bought.is_zero() {
            return Vec::new();
        }
        self.by_priority(instrument, Side::Buy, clearing.price, bought)
    }

    /// Returns the orders of one side in priority order, as many as are needed for `quantity`.
    fn by_priority(
        &self,
        instrument: InstrumentId,
        side: Side,
        price: Price,
        quantity: Amount,
    ) -> Vec<OrderIndex> {
        let market = self.venue.market(instrument).expect("the instrument exists");
        let collection = market.collection.as_ref().expect("an instrument that collects");
        let limit = |index: &OrderIndex| match side {
            Side::Buy => self.orders.get(*index).price,
            // A market sell accepts any price.
            Side::Sell => Price(u64::MAX),
        };
        let mut beside: Vec<OrderIndex> = match side {
            Side::Buy => collection.buys.values().copied().collect(),
            Side::Sell => collection.sells.values().copied().collect(),
        };
        let quantity_of = |index: OrderIndex| market.auction_quantity(self.orders.get(index));
        beside.retain(|index| limit(index) >= price && !quantity_of(*index).is_zero());
        // The sort is stable, so orders with the same limit stay in id order.
        beside.sort_by_key(|index| Reverse(limit(index)));
        let mut beside = beside.into_iter().peekable();
        let mut takers = Vec::new();
        let mut rest = quantity;
        let mut take = |index: OrderIndex| {
            rest -= quantity_of(index).into();
            takers.push(index);
            rest > Amount::ZERO
        };
        for resting in market.book.orders(&self.orders.slab, side) {
            let price = self.orders.get(resting).price;
            while let Some(index) = beside.next_if(|index| limit(index) >= price) {
                if !take(index) {
                    return takers;
                }
            }
            if !take(resting) {
                return takers;
            }
        }
        beside.all(take);
        takers
    }

    /// Adds an order to the auction. A limit order joins its level; a market order waits outside the book.
    pub(crate) fn join_auction(&mut self, index: OrderIndex) {
        let order = self.orders.get(index);
        let (id, side, kind, instrument) = (order.id, order.side, order.kind, order.instrument);
        let market = self.venue.market_mut(instrument);
        let collection = market.collection.as_mut().expect("an instrument that collects");
        collection.is_stale = true;
        if kind.is_limit() {
            self.rest(index);
        } else {
            let previous = collection.side_mut(side).insert(id, index);
            assert!(previous.is_none(), "order {id} is collected twice");
            self.orders.slab.get_mut(index).phase = Phase::Collected;
        }
    }
}

fn indication_of(market: &Market, clearing: Option<Clearing>) -> IndicativeChanged {
    let Some(clearing) = clearing else {
        // Omits the reference price, so that an auction without trades is not published again when it changes.
        return no_indication(market.id);
    };
    let (surplus_side, surplus) = clearing.surplus();
    IndicativeChanged {
        instrument: market.id,
        price: clearing.price,
        quantity: clearing.quantity(),
        surplus_side,
        surplus,
        reference: market.last_price().unwrap_or_default(),
    }
}
