//! The state of one instrument: its definition, book, stop orders, counters and prices.

use crate::event_buffer::EventBuffer;
use crate::futures::state::Contract;
use crate::matching::average::Average;
use crate::matching::book::{Book, Level};
use crate::matching::collection::Collection;
use crate::matching::order_index::OrderIndex;
use crate::matching::reference::{Buckets, DailyRange, PriceLimits};
use crate::mirror::mirrored::MirroredMarket;
use crate::order_manager::extra::Extra;
use crate::order_manager::ledger::Row;
use crate::order_manager::orders::Orders;
use crate::order_manager::rules::Rules;
use crate::order_manager::stops::Stops;
use crate::order_manager::trailing::TrailingStops;
use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use protocol::calendar::TradingCalendar;
use protocol::command::TradingRules;
use protocol::event::{BookChanged, SyntheticHistorySet};
use protocol::price_model::PriceModelSet;
use protocol::short_sales::LendingTerms;
use protocol::trading_day::{TradingDay, TradingDaySet};
use protocol::*;

/// The instrument's id counters. Each holds the last id assigned.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Counters {
    pub(crate) trade: TradeId,
    pub(crate) aggregate: AggregateTradeId,
    pub(crate) execution: ExecutionId,
    pub(crate) update: UpdateId,
    /// Holds the next id instead, because these ids start at 0.
    pub(crate) next_prevented: PreventedMatchId,
}

/// Commission rates, in units of 10^-8.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Rates {
    pub(crate) maker: u32,
    pub(crate) taker: u32,
}

#[derive(Debug)]
pub(crate) struct Market {
    pub(crate) id: InstrumentId,
    pub(crate) base: AssetId,
    pub(crate) quote: AssetId,
    /// The venue's own balances of base and quote, where commissions go.
    pub(crate) venue_base: Row,
    pub(crate) venue_quote: Row,
    /// The definition, precomputed for order checks.
    pub(crate) rules: Rules,
    definition: Box<InstrumentDefinition>,
    /// Commission rates specific to this instrument.
    pub(crate) rates: Option<Rates>,
    pub(crate) book: Book,
    pub(crate) stops: Stops,
    pub(crate) trailing: TrailingStops,
    /// The iceberg orders that rest in the book.
    pub(crate) icebergs: BTreeMap<OrderId, OrderIndex>,
    /// Set while an auction collects orders.
    pub(crate) collection: Option<Box<Collection>>,
    /// Set if the instrument mirrors another market.
    pub(crate) mirror: Option<Box<MirroredMarket>>,
    /// Set if the instrument is a futures contract.
    pub(crate) contract: Option<Box<Contract>>,
    /// Its shares can be borrowed, and count for margin.
    pub(crate) is_stock: bool,
    pub(crate) lending: LendingTerms,
    pub(crate) trading_rules: TradingRules,
    pub(crate) buckets: Buckets,
    pub(crate) calendar: Option<Box<TradingCalendar>>,
    /// Set if the calendar has trading days.
    day: Option<Box<TradingDay>>,
    /// The orders that wait outside the book for the day's final auction.
    pub(crate) awaiting_close: BTreeMap<OrderId, OrderIndex>,
    /// Kept for the read models. No rule depends on it.
    pub(crate) history: Option<Box<SyntheticHistorySet>>,
    pub(crate) price_model: Option<Box<PriceModelSet>>,
    /// `NEVER` unless a delisting is scheduled.
    pub(crate) delists_at: Stamp,
    /// Set only while the status is BREAK.
    pub(crate) is_delisted: bool,
    pub(crate) counters: Counters,
    /// Price of the latest trade.
    pub(crate) last_trade: Option<Price>,
    pub(crate) average: Average,
}

impl Market {
    pub(crate) fn new(
        id: InstrumentId,
        (base, venue_base): (AssetId, Row),
        (quote, venue_quote): (AssetId, Row),
        definition: InstrumentDefinition,
    ) -> Market {
        let rules = Rules::of(&definition);
        let tick = match rules.has(instrument::filter::PRICE) {
            true => definition.filters.price.tick,
            false => Price::ZERO,
        };
        Market {
            id,
            base,
            quote,
            venue_base,
            venue_quote,
            rules,
            definition: Box::new(definition),
            rates: None,
            book: Book::new(tick),
            stops: Stops::default(),
            trailing: TrailingStops::default(),
            icebergs: BTreeMap::new(),
            collection: None,
            mirror: None,
            contract: None,
            is_stock: false,
            lending: LendingTerms::default(),
            trading_rules: TradingRules::default(),
            buckets: Buckets::default(),
            calendar: None,
            day: None,
            awaiting_close: BTreeMap::new(),
            history: None,
            price_model: None,
            delists_at: Stamp::NEVER,
            is_delisted: false,
            counters: Counters::default(),
            last_trade: None,
            average: Average::default(),
        }
    }

    pub(crate) fn definition(&self) -> &InstrumentDefinition {
        &self.definition
    }

    #[inline]
    pub(crate) fn contract(&self) -> &Contract {
        self.contract.as_ref().expect("it is a contract")
    }

    #[inline]
    pub(crate) fn contract_mut(&mut self) -> &mut Contract {
        self.contract.as_mut().expect("it is a contract")
    }

    pub(crate) fn define(&mut self, definition: &InstrumentDefinition) {
        let assets = |it: &InstrumentDefinition| (it.base, it.quote);
        assert!(assets(definition) == assets(&self.definition), "the assets of {} change", self.id);
        *self.definition = *definition;
        self.is_delisted &= definition.status == InstrumentStatus::Break;
        self.update_rules();
    }

    fn update_rules(&mut self) {
        let mut rules = Rules::of(&self.definition);
        if let Some(day) = &self.day {
            rules.last_usual_time_in_force = TimeInForce::Day;
            if !day.highest_price.is_zero() {
                rules.daily_range =
                    DailyRange { lowest: day.lowest_price, highest: day.highest_price };
            }
        }
        let trading = &self.trading_rules;
        let limits = [
            trading.bid_limit_up,
            trading.bid_limit_down,
            trading.ask_limit_up,
            trading.ask_limit_down,
        ];
        rules.has_price_limits = trading.volatility_band != 0
            || limits != [0; 4]
            || rules.daily_range != DailyRange::default();
        self.rules = rules;
    }

    pub(crate) fn calendar(&self) -> &TradingCalendar {
        self.calendar.as_deref().unwrap_or(&TradingCalendar::NONE)
    }

    #[inline]
    pub(crate) fn day(&self) -> Option<&TradingDay> {
        self.day.as_deref()
    }

    pub(crate) fn set_day(&mut self, day: TradingDay) {
        self.day = (day != TradingDay::NONE).then(|| Box::new(day));
        self.update_rules();
        // Another price limit changes the result of an auction.
        if let Some(collection) = &mut self.collection {
            collection.is_stale = true;
        }
    }

    /// Sets the trading day, and emits it if it has changed.
    #[cold]
    pub(crate) fn publish_day(&mut self, day: TradingDay, out: &mut EventBuffer) {
        if self.day() != Some(&day) {
            self.set_day(day);
            out.emit(TradingDaySet { instrument: self.id, day });
        }
    }

    /// Sets the last price. The first one of a trading day is its official open.
    #[inline(always)]
    pub(crate) fn record_trade(&mut self, price: Price, out: &mut EventBuffer) {
        self.last_trade = Some(price);
        if let Some(day) = self.day().filter(|day| day.open.is_zero()) {
            self.publish_day(TradingDay { open: price, ..*day }, out);
        }
    }

    pub(crate) fn set_status(&mut self, status: InstrumentStatus) {
        if let Some(mirror) = &mut self.mirror {
            mirror.has_stopped = false;
        }
        self.define(&InstrumentDefinition { status, ..*self.definition });
    }

    #[inline]
    pub(crate) fn next_execution(&mut self) -> ExecutionId {
        self.counters.execution = self.counters.execution.next();
        self.counters.execution
    }

    /// Price of the latest trade; before any, the reference price, if there is one.
    pub(crate) fn last_price(&self) -> Option<Price> {
        let reference = || Some(self.definition.reference_price).filter(|price| !price.is_zero());
        self.last_trade.or_else(reference)
    }

    /// The average that filters use (docs/internals/rules.md §9).
    pub(crate) fn average_price(&self, minutes: u32, now: Stamp) -> Option<Price> {
        let traded = match minutes {
            0 => None,
            minutes => self.average.over(minutes, now),
        };
        traded.or_else(|| self.last_price())
    }

    /// The reference price of the execution rules, if there is one (docs/internals/rules.md §9).
    pub(crate) fn reference_price(&self, now: Stamp) -> Option<Price> {
        self.buckets.reference(&self.trading_rules, now)
    }

    /// The price that filters use (docs/internals/rules.md §9).
    pub(crate) fn filter_price(&self, minutes: u32, now: Stamp) -> Option<Price> {
        self.reference_price(now).or_else(|| self.average_price(minutes, now))
    }

    /// Returns the middle of the volatility band, or `None` if there is no band.
    pub(crate) fn band_middle(&self, now: Stamp) -> Option<Price> {
        let rules = &self.trading_rules;
        if rules.volatility_band == 0 {
            return None;
        }
        self.average_price(rules.volatility_minutes, now)
    }

    /// Returns the price limits for an order of this side that starts matching now.
    #[inline]
    pub(crate) fn price_limits(&self, side: Side, now: Stamp) -> Option<PriceLimits> {
        match self.rules.has_price_limits {
            false => None,
            true => Some(self.price_limits_now(side, now)),
        }
    }

    #[cold]
    fn price_limits_now(&self, side: Side, now: Stamp) -> PriceLimits {
        let reference = self.reference_price(now);
        PriceLimits::new(
            &self.trading_rules,
            side,
            reference,
            self.band_middle(now),
            self.rules.daily_range,
        )
    }

    pub(crate) fn set_trading_rules(&mut self, rules: TradingRules) {
        let buckets = |rules: &TradingRules| (rules.bucket_width_ms, rules.bucket_count);
        if buckets(&rules) != buckets(&self.trading_rules) {
            self.buckets = Buckets::default();
        }
        self.trading_rules = rules;
        self.update_rules();
    }

    /// Creates the event for a level's change, with the next update id.
    #[inline]
    pub(crate) fn book_changed(
        &mut self,
        side: Side,
        level: crate::matching::book::Level,
    ) -> BookChanged {
        debug_assert!((level.orders == 0) == level.quantity.is_zero(), "{level:?} shows nothing");
        self.counters.update = self.counters.update.next();
        BookChanged {
            instrument: self.id,
            update: self.counters.update,
            side,
            price: level.price,
            quantity: LevelQuantity::new(level.quantity),
            orders: level.orders,
        }
    }

    /// The asset that an order of this side pays with.
    #[inline]
    pub(crate) fn paying_asset(&self, side: Side) -> AssetId {
        match side {
            Side::Buy => self.quote,
            Side::Sell => self.base,
        }
    }

    /// Rounds a number of shares up to the lot size.
    pub(crate) fn whole_lots_for(&self, shares: Amount) -> Amount {
        Amount(shares.0.unsigned_abs().next_multiple_of(self.rules.lots.unit().into()) as i128)
    }

    /// Rounds a number of shares down to the lot size.
    pub(crate) fn whole_lots_in(&self, shares: Amount) -> Amount {
        Amount(shares.0 - shares.0 % i128::from(self.rules.lots.unit()))
    }
}

impl Market {
    /// Removes an iceberg that has left the book from `icebergs`.
    #[inline]
    pub(crate) fn forget_iceberg(&mut self, orders: &Orders, index: OrderIndex) {
        if orders.extra(index).is_some_and(Extra::is_iceberg) {
            let removed = self.icebergs.remove(&orders.get(index).id);
            assert!(removed == Some(index), "the iceberg at {index:?} is listed as {removed:?}");
        }
    }

    /// Reduces an iceberg's visible part after a trade of `quantity`, which the level has already lost. If that
    /// uses it up, the next part joins the back of the queue; returns that part and the level.
    pub(crate) fn refill(
        &mut self,
        orders: &mut Orders,
        index: OrderIndex,
        quantity: Quantity,
    ) -> Option<(Quantity, Level)> {
        let remaining = orders.get(index).remaining;
        let extra = orders.extra_mut(index).filter(|extra| extra.is_iceberg())?;
        extra.shown.0 -= quantity.0;
        if !extra.shown.is_zero() {
            return None;
        }
        extra.shown = extra.terms.iceberg.min(remaining);
        let shown = extra.shown;
        self.book.remove(&mut orders.slab, index, Quantity::ZERO);
        Some((shown, self.book.insert(&mut orders.slab, index, shown)))
    }
}
