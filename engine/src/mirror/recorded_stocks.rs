//! Recorded stocks: their auctions trade at the prices of the recording (docs/internals/rules-stocks.md §48 and §50).

use super::commands::MirrorUpdater;
use super::mirrored::{PlayedRangeState, SourceKey};
use crate::engine::Engine;
use crate::event_buffer::EventBuffer;
use crate::matching::auction::{Interest, SourceLevels};
use crate::matching::book::crosses;
use crate::matching::market::Market;
use crate::matching::reference::DailyRange;
use crate::matching::slab::Order;
use alloc::vec::Vec;
use protocol::mirror::CrossingPolicy;
use protocol::rules::{RULES_SESSION_PRICES, RULES_STOCK_OPERATIONS};
use protocol::synthetic::SourcePoint;
use protocol::*;

impl Engine {
    pub(crate) fn is_recorded_stock(&self, market: &Market) -> bool {
        self.rules >= RULES_STOCK_OPERATIONS
            && market.synthetic().is_some()
            && market.price_model.is_none()
            && market.calendar().has_sessions()
    }

    /// Returns the phase to enter for a change of the calendar. A recorded stock stays in its opening auction until the
    /// source trades, because only that trade tells the opening price.
    pub(crate) fn defer_opening(
        &mut self,
        instrument: InstrumentId,
        due: InstrumentStatus,
    ) -> InstrumentStatus {
        let market = self.venue.market(instrument).expect("the instrument exists");
        let is_open = market.phase() == InstrumentStatus::Trading;
        let is_halted = market.day().is_some_and(|day| day.is_halted);
        let opens = due == InstrumentStatus::Trading && !is_open && !is_halted;
        if !opens || !self.is_recorded_stock(market) {
            return due;
        }
        self.venue.market_mut(instrument).collect().until = Stamp::NEVER;
        InstrumentStatus::OpeningAuction
    }

    /// Fills the market orders that an opening has had too little volume for from the synthetic book, as it would fill
    /// them a moment later. An order that is only for the auction is left to expire.
    pub(crate) fn fill_rest_of_market_orders(
        &mut self,
        instrument: InstrumentId,
        out: &mut EventBuffer,
    ) {
        let market = self.venue.market(instrument).expect("the instrument exists");
        let opens =
            market.rules.status == InstrumentStatus::Trading && !market.awaits_first_trade();
        if self.rules < RULES_SESSION_PRICES || !opens || !self.is_recorded_stock(market) {
            return;
        }
        let collection = market.collection.as_ref().expect("an instrument that collects");
        for id in Vec::from_iter(collection.buys.keys().chain(collection.sells.keys()).copied()) {
            let mut mirror = MirrorUpdater { engine: self, instrument, out };
            while mirror.fill_from_best_level(id).is_some() {}
        }
    }

    /// Subtracts what the source has traded in an auction from the volume that other orders can get.
    pub(crate) fn use_recorded_volume(&mut self, instrument: InstrumentId, traded: Amount) {
        if !self.is_recorded_stock(self.venue.market(instrument).expect("the instrument exists")) {
            return;
        }
        let mirror = self.venue.market_mut(instrument).mirror.as_mut().expect("it is a mirror");
        let traded = u64::try_from(traded.0).unwrap_or(u64::MAX);
        mirror.fillable = mirror.fillable.map(|volume| Quantity(volume.0.saturating_sub(traded)));
    }
}

impl Market {
    /// The status, apart from a halt of its trading day.
    fn phase(&self) -> InstrumentStatus {
        self.day().map_or(self.rules.status, |day| day.phase)
    }

    pub(super) fn awaits_first_trade(&self) -> bool {
        self.collection.as_ref().is_some_and(|collection| collection.until == Stamp::NEVER)
    }

    /// Returns the level with which the source fills the orders that its price has passed, and limits the auction to
    /// that price.
    pub(super) fn recorded_levels(&self, interest: &mut Interest) -> SourceLevels {
        let mut levels = SourceLevels::default();
        // Nothing trades at yesterday's price on a day that the recording lacks.
        let Some(source) = self.synthetic().filter(|_| !self.awaits_first_trade()) else {
            return levels;
        };
        let mirror = self.mirror.as_ref().expect("it is a mirror");
        let is_limited = mirror.policy.crossing != CrossingPolicy::Whole;
        let volume = mirror.fillable.filter(|_| is_limited).unwrap_or(Quantity::MAX);
        let lot = self.rules.lots.unit();
        let volume = Amount::from(Quantity(volume.0 / lot * lot));
        let price = source.price;
        let mut fills_all = true;
        for (side, passed) in [(Side::Buy, Price(price.0 + 1)), (Side::Sell, Price(price.0 - 1))] {
            let unmatched =
                interest.quantity_at(side, passed) - interest.quantity_at(side.opposite(), price);
            fills_all &= unmatched <= volume;
            let offered = unmatched.clamp(Amount::ZERO, volume);
            levels.push(side.opposite(), price, Quantity(offered.0 as u64));
        }
        // Otherwise local orders could still cross each other afterwards, so they find their own price.
        if fills_all || !self.book.is_crossed() {
            interest.range = DailyRange { lowest: price, highest: price };
        }
        levels
    }
}

impl MirrorUpdater<'_> {
    /// Trades a collected market order with one level. Returns `None` if it is closed, or if it cannot trade.
    fn fill_from_best_level(&mut self, id: OrderId) -> Option<()> {
        let index = self.engine.orders.find(id)?;
        let Order { side, price: limit, remaining, account, .. } = *self.engine.orders.get(index);
        let book = self.engine.current_synthetic_book(self.market());
        let (price, shown) = book.levels(side.opposite()).next()?;
        let can_trade = crosses(side, limit, price)
            && account != self.mirror().account
            && !self.engine.orders.cold(index).time_in_force.is_for_auction();
        if !can_trade {
            return None;
        }
        let quantity = self.engine.limit_to_funds(index, price, remaining.min(shown));
        if notional(price, quantity).is_zero() {
            return None;
        }
        let key = SourceKey { side: side.opposite(), price, order: 0 };
        let level = self.accept(key, quantity, TimeInForce::Gtc)?;
        self.engine.rest(level);
        let counters = &mut self.engine.venue.market_mut(self.instrument).counters;
        counters.aggregate = counters.aggregate.next();
        let (buyer, seller) = if side == Side::Buy { (index, level) } else { (level, index) };
        self.engine.trade_in_auction(buyer, seller, price, quantity, self.out);
        Some(())
    }

    /// Adds a point to the played range before it is played. `next` states a volume if the point opens a candle.
    pub(super) fn follow_played_range(&mut self, point: &SourcePoint, next: Option<&SourcePoint>) {
        if self.engine.rules < RULES_SESSION_PRICES || !self.engine.is_recorded_stock(self.market())
        {
            self.mirror_mut().played_range = None;
            return;
        }
        let last = self.synthetic_mut().price;
        let opens_candle = point.is_trade && next.is_some_and(|next| !next.is_trade);
        let (lowest, highest) = match self.mirror().played_range {
            Some(range) if point.is_continuous || !point.is_trade => (range.lowest, range.highest),
            _ if opens_candle => (point.price, point.price),
            _ => (last, last),
        };
        self.mirror_mut().played_range = Some(PlayedRangeState {
            instrument: self.instrument,
            lowest: lowest.min(point.price),
            highest: highest.max(point.price),
        });
    }

    /// The price of a resting order's fill: its limit, unless the whole played range lies beyond that.
    pub(super) fn fill_price(&self, side: Side, limit: Price) -> Price {
        let Some((range, source)) = self.mirror().played_range.zip(self.market().synthetic())
        else {
            return limit;
        };
        let prices = [range.lowest, range.highest, source.price];
        if prices.into_iter().all(|price| price != limit && crosses(side, limit, price)) {
            source.price
        } else {
            limit
        }
    }

    /// Ends the opening auction at the first trade of a session. `next` may state the rest of its candle's volume.
    /// Returns the part of both volumes that the auction has used.
    pub(super) fn open_session(&mut self, first: &SourcePoint, next: Option<&SourcePoint>) -> u64 {
        let now = self.engine.now;
        let market = self.engine.venue.market_mut(self.instrument);
        market.collect().until = Stamp(0);
        let is_due = market.phase() == InstrumentStatus::OpeningAuction
            && market.calendar().status_at(now) == Some(InstrumentStatus::Trading);
        if !is_due {
            return 0;
        }
        let rest = next.filter(|next| !next.is_trade).map_or(0, |next| next.quantity.0);
        let volume = Quantity(first.quantity.0.saturating_add(rest)).min(Quantity::MAX);
        self.synthetic_mut().price = first.price;
        self.mirror_mut().fillable = Some(volume);
        self.engine.change_phase(self.instrument, InstrumentStatus::Trading, self.out);
        volume.0 - self.mirror().fillable.unwrap_or_default().0
    }
}
