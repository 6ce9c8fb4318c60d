//! Recorded stocks: their auctions trade at the prices of the recording (docs/internals/rules-stocks.md §48).

use super::commands::MirrorUpdater;
use crate::engine::Engine;
use crate::matching::auction::{Interest, SourceLevels};
use crate::matching::market::Market;
use crate::matching::reference::DailyRange;
use protocol::mirror::CrossingPolicy;
use protocol::rules::RULES_STOCK_OPERATIONS;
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
