//! Order tracking: a fold that updates an order's audit trail from the events of each command and the
//! engine's state after it.

use engine::Engine;
use protocol::event::*;
use protocol::futures::PositionCause;
use protocol::*;

use super::book::{better_levels, within_limit};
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
        self.is_in_synthetic_book |=
            applied.facts.synthetic_book(self.request.instrument).is_some();
        let mut later = applied.events;
        while self.is_open()
            && let Some((event, rest)) = later.split_first()
        {
            later = rest;
            effects.began |= self.is_own_entry(event);
            if effects.began {
                self.on_event(event, later, applied, &mut effects);
            }
        }
        self.on_insurance(applied);
        self.on_rejection(applied);
        if !self.is_open() {
            self.last_position = self.position.take().or(self.last_position.take());
            self.update_book_context(applied.engine, applied.facts);
            self.book_context.is_as_at_close = self.is_book_as_at_close(later, applied);
        } else if effects.is_touched || is_entry {
            self.update_position(applied, &effects);
        }
    }

    /// Whether the book after a command is the one that the order met. `later` are the events after its close.
    fn is_book_as_at_close(&self, later: &[Event], applied: &AppliedCommand<'_>) -> bool {
        let instrument = self.request.instrument;
        let changes_book = |event: &Event| match event {
            Event::Trade(trade) => trade.instrument == instrument,
            Event::BookChanged(change) => {
                change.instrument == instrument && change.side != self.request.side
            }
            // In other commands it only publishes what the order has taken.
            Event::SyntheticBookSet(_) => matches!(applied.command, Command::PlayTrades(_)),
            _ => false,
        };
        let changes_phase = |event: &Event| matches!(event, Event::InstrumentStatusSet(set) if set.instrument == instrument);
        !later.iter().any(changes_book) && !applied.events.iter().any(changes_phase)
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
        later: &[Event],
        applied: &AppliedCommand<'_>,
        effects: &mut CommandEffects,
    ) {
        match event {
            Event::Trade(it) if it.instrument == self.request.instrument => {
                self.on_trade(it);
                effects.trade = Some(*it);
            }
            Event::SourceTraded(it) if it.instrument == self.request.instrument => {
                for (_, trade) in it.each() {
                    self.on_trade(&trade);
                    self.source_traded.observe(
                        trade.price,
                        trade.quantity,
                        self.price,
                        self.request.side,
                    );
                }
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
            Event::InstrumentStatusSet(_) | Event::TradingInterrupted(_) => {
                self.on_phase(event, applied)
            }
            Event::AuctionUncrossed(uncross) if uncross.instrument == self.request.instrument => {
                effects.is_touched = true;
                self.on_uncross(uncross, later, applied.at);
            }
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
        let book = applied.engine.order_book(self.request.instrument);
        let is_collecting = book.is_some_and(|book| book.is_collecting());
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
        self.last_price = Some(price);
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
        let found = self.find_position(applied.engine, applied.facts);
        match (found, self.position.take()) {
            (Some(now), Some(before)) => {
                let mut position = before;
                if position.ahead != now.ahead {
                    let mut causes = effects.causes.clone();
                    let step = position.moved(now.ahead.clone(), &mut causes, applied.at);
                    self.push(step);
                }
                self.position = Some(now);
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

    fn find_position(&self, engine: &Engine, facts: &VenueFacts) -> Option<QueuePosition> {
        let book = engine.order_book(self.request.instrument)?;
        let synthetic = facts.synthetic_book(self.request.instrument);
        QueuePosition::find(&book, self.order, self.request.side, self.price, synthetic, facts)
    }

    /// Updates the position a last time, because the better levels may have changed since the order was touched.
    pub(super) fn finish(&mut self, engine: &Engine, facts: &VenueFacts) {
        self.position = self.find_position(engine, facts);
        self.update_book_context(engine, facts);
    }

    /// Records the quantity that it could have taken from the other side, and other reasons for not filling.
    fn update_book_context(&mut self, engine: &Engine, facts: &VenueFacts) {
        let side = self.request.side;
        let instrument = self.request.instrument;
        let Some(book) = engine.order_book(instrument) else { return };
        self.book_context = BookContext {
            opposite: book.public_levels(side.opposite()).next(),
            within: within_limit(&book, side, self.price),
            better: better_levels(&book, side, self.price),
            status: facts.definition(instrument).map(|definition| definition.status),
            is_collecting: book.is_collecting(),
            auction_end: facts.auction_end(instrument, engine.now()),
            free: engine.balance(self.request.account, facts.paying(instrument, side)).0,
            is_as_at_close: false,
        };
    }
}
