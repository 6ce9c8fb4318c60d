//! Order tracking: a fold that updates an order's audit trail from the events of each command and the
//! engine's state after it.

use engine::{Engine, Level};
use protocol::event::*;
use protocol::futures::PositionCause;
use protocol::*;

use super::facts::{VenueFacts, subject};
use super::queue::QueuePosition;
use super::trail::{AppliedCommand, AuditTrail, BookContext, CommandEffects, OrderPhase};

impl AuditTrail {
    /// Applies the events of one command, starting at the order's own acceptance.
    pub(super) fn observe(&mut self, applied: &AppliedCommand<'_>) {
        if !self.is_open() {
            return;
        }
        if let Some(algo) = self.algo {
            return self.observe_algo(algo, applied);
        }
        let is_entry = self.entry.at.sequence == applied.at.sequence;
        let mut effects = CommandEffects { began: !is_entry, ..CommandEffects::default() };
        for event in applied.events {
            effects.began |= self.is_own_entry(event);
            if effects.began && self.is_open() {
                self.on_event(event, applied, &mut effects);
            }
        }
        self.on_insurance(applied);
        self.on_rejection(applied);
        if self.is_open() && (effects.is_touched || is_entry) {
            self.update_position(applied, &effects);
        }
        self.on_uncross(applied, &effects);
        if !self.is_open() {
            self.last_position = self.position.take().or(self.last_position.take());
            self.update_book_context(applied.engine, applied.facts);
        }
    }

    fn is_own_entry(&self, event: &Event) -> bool {
        match event {
            Event::OrderAccepted(it) => it.order == self.order,
            Event::OrderAcceptedWithTerms(it) => it.order == self.order,
            Event::ReduceOnlyCut(it) => it.order == self.order,
            _ => false,
        }
    }

    fn on_event(
        &mut self,
        event: &Event,
        applied: &AppliedCommand<'_>,
        effects: &mut CommandEffects,
    ) {
        match event {
            Event::Trade(it) if it.instrument == self.request.instrument => {
                self.on_trade(it);
                effects.trade = Some(*it);
            }
            Event::SourceTraded(it) if it.instrument == self.request.instrument => {
                it.each().for_each(|(_, trade)| self.on_trade(&trade));
            }
            Event::OrderFilled(it) if it.order == self.order => self.on_fill(it, applied, effects),
            Event::MatchPrevented(it)
                if it.maker_order == self.order || it.taker_order == self.order =>
            {
                self.on_prevented(it, applied);
                effects.is_touched = true;
            }
            Event::PositionTakenOver(it) if it.order == self.order => effects.trade = None,
            Event::PositionChanged(it)
                if it.account == self.request.account && it.cause == PositionCause::Fill =>
            {
                effects.position = Some(*it);
            }
            Event::BookChanged(it) => {
                let position = (it.instrument, it.side, it.price);
                let own = (self.request.instrument, self.request.side, self.price);
                effects.is_touched |= position == own;
            }
            Event::InstrumentStatusSet(_)
            | Event::TradingInterrupted(_)
            | Event::IndicativeChanged(_)
            | Event::AuctionUncrossed(_) => self.on_phase(event, applied, effects),
            _ if subject(event) == Some(self.order) => {
                effects.is_touched = true;
                self.on_own_event(event, applied);
            }
            _ => self.on_list_event(event, applied),
        }
        if let Some(position) = &self.position {
            effects.causes.observe(event, position);
        }
        // While an auction collects orders, no book event reports changes of the queue.
        let is_collecting = applied.facts.is_collecting(self.request.instrument);
        effects.is_touched |= is_collecting && subject(event).is_some();
    }

    fn on_trade(&mut self, trade: &Trade) {
        let Trade { price, quantity, .. } = *trade;
        let is_own = trade.maker_order == self.order || trade.taker_order == self.order;
        if !is_own {
            self.traded.observe(price, quantity, self.price, self.request.side);
        }
        if self.phase == OrderPhase::Waiting
            && self.request.kind.is_contingent()
            && self.triggered_by.is_none()
            && self.is_triggered_by(price)
        {
            self.triggered_by = Some((trade.trade, price));
        }
        self.follow(price);
    }

    /// Whether a trade at this price triggers the order (docs/internals/rules.md §4 and §8).
    fn is_triggered_by(&self, price: Price) -> bool {
        let rises = self.request.kind.fires_on_rise(self.request.side);
        if self.terms.trailing_delta == 0 {
            let stop = self.request.stop_price;
            return if rises { price >= stop } else { price <= stop };
        }
        self.extreme.is_some_and(|extreme| match self.request.side {
            Side::Sell => price.0 <= self.fires_at(extreme).0,
            Side::Buy => price.0 >= self.fires_at(extreme).0,
        })
    }

    fn follow(&mut self, price: Price) {
        if let Some(extreme) = self.extreme {
            self.extreme = Some(match self.request.side {
                Side::Sell => extreme.max(price),
                Side::Buy => extreme.min(price),
            });
        }
    }

    /// Updates the order's queue position.
    fn update_position(&mut self, applied: &AppliedCommand<'_>, effects: &CommandEffects) {
        let Some(book) = applied.engine.order_book(self.request.instrument) else { return };
        let side = self.request.side;
        let found = QueuePosition::find(&book, self.order, side, self.price, applied.facts);
        match (found, self.position.take()) {
            (Some(now), Some(before)) => {
                let mut position = before;
                if position.ahead != now.ahead {
                    let mut causes = effects.causes.clone();
                    let step = position.moved(now.ahead, &mut causes, applied.at);
                    self.push(step);
                }
                self.position = Some(QueuePosition { of: now.of, better: now.better, ..position });
            }
            (Some(now), None) => {
                self.phase = OrderPhase::Resting;
                let step = now.rests(applied.at);
                self.push(step);
                self.position = Some(now);
            }
            (None, before) => {
                self.last_position = before.or(self.last_position.take());
                if self.phase == OrderPhase::Resting {
                    self.phase = OrderPhase::Working;
                }
            }
        }
    }

    /// Updates the position a last time, because the better levels may have changed since the order was touched.
    pub(super) fn finish(&mut self, engine: &Engine, facts: &VenueFacts) {
        let (side, price) = (self.request.side, self.price);
        if let (Some(_), Some(book)) = (&self.position, engine.order_book(self.request.instrument))
        {
            self.position = QueuePosition::find(&book, self.order, side, price, facts);
        }
        self.update_book_context(engine, facts);
    }

    /// Records the quantity that it could have taken from the other side, and other reasons for not filling.
    fn update_book_context(&mut self, engine: &Engine, facts: &VenueFacts) {
        let (side, instrument) = (self.request.side, self.request.instrument);
        let Some(book) = engine.order_book(instrument) else { return };
        let crosses = |price: Price| match (self.price, side) {
            (Price::ZERO, _) => true,
            (limit, Side::Buy) => price <= limit,
            (limit, Side::Sell) => price >= limit,
        };
        let mut around = BookContext::default();
        for level in book.levels(side.opposite()) {
            around.opposite = around.opposite.or(Some(level));
            if !crosses(level.price) {
                break;
            }
            around.within += level.quantity;
        }
        let own = book.levels(side).take_while(|level| level.price != self.price);
        let is_better = |level: &Level| match side {
            Side::Buy => level.price > self.price,
            Side::Sell => level.price < self.price,
        };
        for level in own.take_while(is_better) {
            around.better = (around.better.0 + 1, around.better.1 + level.quantity);
        }
        around.status = facts.definition(instrument).map(|definition| definition.status);
        around.free = engine.balance(self.request.account, facts.paying(instrument, side)).0;
        self.book_context = around;
    }
}
