//! Moves a synthetic book along the prices of its source (docs/internals/rules-venue.md §18). A continuous move
//! halts at each price at which a local order acts, so that a stop meets the book at its own price.

use core::cmp::Ordering;

use super::commands::MirrorUpdater;
use super::mirrored::{SourceEntry, SyntheticState};
use crate::engine::{CheckResult, Engine, PriceStage, require};
use crate::event_buffer::EventBuffer;
use crate::futures::mark_path::MarkPath;
use protocol::mirror::{CrossingPolicy, ImpactPolicy};
use protocol::rules::{RULES_NO_TOUCH_FILLS, RULES_RECORDED_VOLUME};
use protocol::synthetic::*;
use protocol::*;

/// A trade may be this much later than its command.
const AHEAD_MAX_NS: u64 = 3_660 * protocol::DAY_NS;
/// Trade ids stay far below the end of their range.
const TRADE_ID_MAX: u64 = 1 << 62;

/// Plays the points of one command.
struct PointPlayer<'a> {
    mirror: MirrorUpdater<'a>,
    /// The trades that are not emitted yet, and their number.
    pending: (SourceTraded, usize),
    /// More trades of the same time follow. No order can come between them, so triggered orders wait.
    is_in_sweep: bool,
    /// What the opening auction has used of the volume that the next points state.
    volume_used: u64,
}

impl Engine {
    pub(crate) fn play_trades(&mut self, play: &PlayTrades, out: &mut EventBuffer) -> CheckResult {
        let latest = self.now.0.saturating_add(AHEAD_MAX_NS);
        let is_valid = |it: &SourcePoint| {
            it.price.is_valid() && it.quantity.is_valid() && it.stamp.0 <= latest
        };
        let first =
            play.used().next().filter(|_| play.shape.is_valid() && play.used().all(is_valid));
        let mut mirror = self.mirror_updater(play.instrument, out)?;
        mirror.begin_playing(play.shape, first.ok_or(RejectReason::InvalidDefinition)?);
        let mut player = PointPlayer::new(mirror);
        let mut points = play.used().peekable();
        while let Some(point) = points.next() {
            let is_same_time =
                |next: &&SourcePoint| next.stamp == point.stamp && !next.is_continuous;
            player.is_in_sweep =
                !point.is_continuous && points.peek().map_or(!play.is_last, is_same_time);
            if point.is_trade && player.mirror.market().awaits_first_trade() {
                player.volume_used = player.mirror.open_session(point, points.peek().copied());
            }
            player.mirror.follow_played_range(point, points.peek().copied());
            if player.mirror.market().is_generated_stock() {
                player.play_stock(point);
            } else {
                player.play(point);
            }
        }
        player.emit_trades();
        player.mirror.publish_synthetic_book();
        Ok(())
    }

    /// Publishes what the source of a generated stock has traded in an auction.
    pub(crate) fn trade_paired_volume(
        &mut self,
        instrument: InstrumentId,
        price: Price,
        out: &mut EventBuffer,
    ) {
        let mut player = PointPlayer::new(MirrorUpdater { engine: self, instrument, out });
        let paired = player.mirror.market().paired_volume();
        if paired.is_zero() {
            return;
        }
        player.mirror.mirror_mut().fillable = Some(Quantity::ZERO);
        player.publish_trade(&SourcePoint { price, ..SourcePoint::NONE }, paired);
        player.emit_trades();
        self.traded.push((instrument, price));
    }

    pub(crate) fn skip_trade_ids(
        &mut self,
        skip: &SkipTradeIds,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SkipTradeIds { instrument, count, .. } = *skip;
        require(self.venue.mirrored.contains(&instrument), RejectReason::UnknownInstrument)?;
        let counters = &mut self.venue.market_mut(instrument).counters;
        let fits = counters.trade.0.saturating_add(count) <= TRADE_ID_MAX;
        require(fits, RejectReason::InvalidDefinition)?;
        counters.trade.0 += count;
        counters.aggregate.0 += count;
        out.emit(TradeIdsSkipped { instrument, count });
        Ok(())
    }
}

impl MirrorUpdater<'_> {
    /// Makes the book synthetic if it is not yet, and trusts the source.
    fn begin_playing(&mut self, shape: BookShape, first: &SourcePoint) {
        if self.mirror().synthetic.is_none() {
            self.remove_all_but(&[]);
            self.cancel_all();
            self.mirror_mut().synthetic = Some(SyntheticState {
                instrument: self.instrument,
                shape,
                price: first.price,
                taker: first.taker,
                impact: [SourceEntry::default(); 2],
                book: SyntheticBook::default(),
            });
        }
        self.synthetic_mut().shape = shape;
        self.restore_synthetic_impact();
        let mirror = self.mirror_mut();
        mirror.staged = None;
        if !core::mem::replace(&mut mirror.is_trusted, true) {
            self.synthetic_mut().price = first.price;
            self.update_status();
        }
    }
}

impl<'a> PointPlayer<'a> {
    fn new(mirror: MirrorUpdater<'a>) -> PointPlayer<'a> {
        let none = SourceTraded {
            instrument: mirror.instrument,
            first_trade: TradeId::NONE,
            first_aggregate: AggregateTradeId::NONE,
            trades: [SourceTrade::NONE; TRADES_PER_EVENT],
        };
        PointPlayer { mirror, pending: (none, 0), is_in_sweep: false, volume_used: 0 }
    }

    fn play_stock(&mut self, point: &SourcePoint) {
        // The way to the point begins at the last price, which a new limit may exclude.
        let range = self.mirror.market().rules.daily_range;
        let source = self.mirror.synthetic_mut();
        source.price = source.price.max(range.lowest).min(range.highest);
        let mut point = self.mirror.within_daily_limit(point);
        if let Some(middle) = self.mirror.breached_band(&point) {
            self.emit_trades();
            self.mirror.engine.interrupt(
                self.mirror.instrument,
                point.price,
                middle,
                self.mirror.out,
            );
        }
        if point.is_trade && self.mirror.market().rules.status.is_auction() {
            point.quantity = self.mirror.paired_with(&point);
        }
        self.play(&point);
    }

    fn play(&mut self, point: &SourcePoint) {
        if self.mirror.engine.rules >= RULES_RECORDED_VOLUME && point.sets_volume() {
            let used = self.volume_used.min(point.quantity.0);
            self.volume_used -= used;
            self.mirror.mirror_mut().fillable = Some(Quantity(point.quantity.0 - used));
        }
        let path = self.mirror.engine.take_mark_path(self.mirror.instrument, point.price);
        let path = path.as_ref();
        let mut rest = if point.is_trade { point.quantity.0 } else { 0 };
        let mut last = None;
        while point.is_continuous
            && let Some(halt) = self.next_halt(point.price, path).filter(|it| Some(*it) != last)
        {
            last = Some(halt);
            self.halt_at(halt, point, &mut rest);
            self.run_orders_at(Some(halt.0), path.map(|it| it.mark_at(halt.0)), point);
        }
        let taker = self.book_side(point);
        let state = self.mirror.synthetic_mut();
        (state.price, state.taker) = (point.price, taker);
        let mark = path.map(|it| it.to);
        if !self.mirror.may_trade() {
            return self.move_mark(mark, point);
        }
        if point.is_trade {
            self.restore_impact(point.quantity);
            for &side in Side::ALL {
                self.fill_passed(side, |limit| is_past(side, limit, point.price), &mut rest);
            }
            self.publish_trade(point, Quantity(rest));
        }
        for &side in Side::ALL {
            if self.mirror.crossed_order(side).is_some() {
                self.emit_trades();
                self.mirror.fill_crossed_orders(side);
            }
        }
        let follows = point.is_trade || point.is_continuous;
        self.run_orders_at(follows.then_some(point.price), mark, point);
    }

    /// The taker's side that decides where a spread of one tick lies. The trades inside a candle have invented sides,
    /// which could offer its low. So the direction of the last move counts there.
    fn book_side(&mut self, point: &SourcePoint) -> Side {
        if self.mirror.engine.rules < RULES_NO_TOUCH_FILLS || !point.is_continuous {
            return point.taker;
        }
        let state = self.mirror.synthetic_mut();
        match point.price.cmp(&state.price) {
            Ordering::Greater => Side::Buy,
            Ordering::Less => Side::Sell,
            Ordering::Equal => state.taker,
        }
    }

    fn move_mark(&mut self, mark: Option<Price>, point: &SourcePoint) {
        if let Some(mark) = mark {
            let instrument = self.mirror.instrument;
            self.mirror.engine.move_mark(instrument, mark, point, self.mirror.out);
        }
    }

    /// Runs the triggered orders, and on a contract the liquidations. The mark moves first, because it limits the
    /// prices of those orders.
    fn run_orders_at(&mut self, price: Option<Price>, mark: Option<Price>, point: &SourcePoint) {
        self.move_mark(mark, point);
        self.run_due_orders(price);
        let stage = PriceStage::Moving;
        if mark.is_some() && !self.is_in_sweep && self.mirror.engine.is_liquidation_due(stage) {
            let before = self.mirror.out.count();
            self.emit_trades();
            self.mirror.publish_synthetic_book();
            self.mirror.engine.run_consequences(before, self.mirror.out);
            self.mirror.engine.run_liquidations(stage, before, self.mirror.out);
        }
    }

    /// Returns the nearest price on the way to `target` at which a stop triggers, a position is liquidated or a
    /// resting order is passed, with the side of the takers that move the price there.
    fn next_halt(&self, target: Price, path: Option<&MarkPath>) -> Option<(Price, Side)> {
        let market = self.mirror.market();
        let from = market.synthetic()?.price;
        let taker = if target < from { Side::Sell } else { Side::Buy };
        let (maker, tick) = (taker.opposite(), market.rules.price.unit());
        let rises = taker == Side::Buy;
        let by_mark = path.and_then(|it| self.mirror.engine.next_mark_halt(market.id, it, rises));
        let trailing = market.trailing.nearest_trigger(taker);
        let trailing = trailing.map(|it| self.mirror.engine.trailing_halt(it, target));
        let triggers = [market.stops.nearest(rises), trailing, by_mark];
        let stops = triggers.into_iter().flatten().map(|stop| match rises {
            true => Price(stop.0.div_ceil(tick).saturating_mul(tick)).max(from),
            false => Price(stop.0 / tick * tick).min(from),
        });
        let stops = stops.filter(|stop| *stop == target || is_past(maker, *stop, target));
        let is_on_the_way =
            |limit: &Price| !is_past(maker, *limit, from) && is_past(maker, *limit, target);
        let resting = market.book.levels(maker).map(|level| level.price);
        let resting = resting.take_while(|it| is_past(maker, *it, target));
        let prices = stops.chain(resting.filter(|it| *it != from).find(is_on_the_way));
        let nearest = if rises { prices.min() } else { prices.max() };
        nearest.filter(|_| target != from && self.mirror.may_trade()).map(|price| (price, taker))
    }

    /// Moves the book to a price on the way to `point`, and fills the resting orders at that price.
    fn halt_at(&mut self, (price, taker): (Price, Side), point: &SourcePoint, rest: &mut u64) {
        let state = self.mirror.synthetic_mut();
        (state.price, state.taker) = (price, taker);
        let maker = taker.opposite();
        let is_passed = |limit| is_past(maker, limit, point.price) && !is_past(maker, price, limit);
        self.fill_passed(maker, is_passed, rest);
        let market = self.mirror.market();
        let is_triggered = |trigger: Price| trigger == price || is_past(maker, trigger, price);
        if market.stops.is_reached(price)
            || market.trailing.nearest_trigger(taker).is_some_and(is_triggered)
        {
            let lot = market.rules.lots.unit();
            let quantity = if *rest > lot { lot } else { 0 };
            *rest -= quantity;
            self.publish_trade(&SourcePoint { price, taker, ..*point }, Quantity(quantity));
        }
    }

    /// Fills the resting orders of one side that the price has passed, with the quantity of a trade. One lot
    /// of it is kept, so that its price is published too.
    fn fill_passed(&mut self, side: Side, is_passed: impl Fn(Price) -> bool, rest: &mut u64) {
        let fills_completely = self.mirror.mirror().policy.crossing == CrossingPolicy::Whole;
        let lot = self.mirror.market().rules.lots.unit();
        while let Some(maker) = self.mirror.market().book.front(side)
            && is_passed(self.mirror.engine.orders.get(maker).price)
        {
            let available = rest.saturating_sub(lot) / lot * lot;
            if available == 0 && !fills_completely {
                return;
            }
            self.emit_trades();
            let Some(filled) = self.mirror.fill_resting(maker, available) else { return };
            *rest -= filled.0.min(available);
        }
    }

    /// Restores taken quantity as the source trades. If its quantity is unknown, the best level returns.
    fn restore_impact(&mut self, traded: Quantity) {
        let (policy, lot) =
            (self.mirror.mirror().policy.impact, self.mirror.market().rules.lots.unit());
        let state = self.mirror.synthetic_mut();
        let restored = match policy {
            ImpactPolicy::Turnover if traded.is_zero() => state.book.depth.0,
            ImpactPolicy::Turnover => traded.0.div_ceil(lot).saturating_mul(lot),
            ImpactPolicy::Update => u64::MAX,
            ImpactPolicy::Delay | ImpactPolicy::Decay => 0,
        };
        state.impact.iter_mut().for_each(|it| it.taken.0 = it.taken.0.saturating_sub(restored));
    }

    fn publish_trade(&mut self, point: &SourcePoint, quantity: Quantity) {
        let SourcePoint { price, taker: taker_side, .. } = *point;
        let now = self.mirror.engine.now;
        let market = self.mirror.engine.venue.market_mut(self.mirror.instrument);
        let counters = &mut market.counters;
        (counters.trade, counters.aggregate) = (counters.trade.next(), counters.aggregate.next());
        let (event, count) = &mut self.pending;
        if *count == 0 {
            (event.first_trade, event.first_aggregate) = (counters.trade, counters.aggregate);
        }
        event.trades[*count] =
            SourceTrade { stamp: point.stamp.max(now), price, quantity, taker_side };
        *count += 1;
        market.record_trade(price, self.mirror.out);
        let quote = notional(price, quantity);
        if !quote.is_zero() {
            market.average.add(now, quantity, quote);
        }
        if market.trading_rules.bucket_width_ms != 0 {
            market.buckets.add(&market.trading_rules, now, price);
        }
        if *count == TRADES_PER_EVENT {
            self.emit_trades();
        }
    }

    /// Call it before any other event, so that trades appear in the order of their ids.
    fn emit_trades(&mut self) {
        let (event, count) = &mut self.pending;
        if core::mem::take(count) > 0 {
            self.mirror.out.emit(*event);
            event.trades = [SourceTrade::NONE; TRADES_PER_EVENT];
        }
    }

    /// Runs the orders that the source's price or the last fills have triggered, against the book as it is now.
    fn run_due_orders(&mut self, price: Option<Price>) {
        let market = self.mirror.market();
        let price = price.filter(|it| market.stops.is_reached(*it) || !market.trailing.is_empty());
        let engine = &mut *self.mirror.engine;
        engine.traded.extend(price.map(|price| (self.mirror.instrument, price)));
        if engine.traded.is_empty() && !engine.has_due_orders() {
            return;
        }
        let before = self.mirror.out.count();
        self.emit_trades();
        self.mirror.engine.collect_due(self.mirror.out);
        if self.mirror.engine.has_due_orders() && !self.is_in_sweep {
            self.mirror.publish_synthetic_book();
            self.mirror.engine.run_triggers(before, self.mirror.out);
        }
    }
}

/// Whether `price` is beyond the limit of a resting order of this side: below a bid, or above an ask.
fn is_past(side: Side, limit: Price, price: Price) -> bool {
    match side {
        Side::Buy => price < limit,
        Side::Sell => price > limit,
    }
}
