//! The step that fills a conditional order: the price touches its trigger, and returns.

use anyhow::Result;
use cli_support::text::decimal;
use protocol::Price;

use super::futures::beyond;
use super::setup::{Attempt, Setup};
use crate::judge::{InterventionKind, MarketStep};
use crate::positions::PositionKey;
use crate::text::{Millis, now};

/// In hundredths of a percent: how far the price passes a trigger, and how far it goes for a trailing stop.
const BEYOND_TRIGGER: i64 = 2;
const TRAILING_DISTANCE: i64 = 500;

/// A conditional order of spot or futures that has not been triggered.
pub(super) struct WaitingOrder {
    id: u64,
    is_buy: bool,
    is_stop: bool,
    trigger: Price,
    pub(super) accepted: Millis,
}

impl Setup {
    /// The bot's nearest stop, or else its nearest take-profit.
    pub(super) fn waiting_order(&self) -> Option<WaitingOrder> {
        let instrument = &self.market.instrument;
        let of_spot = self
            .observer
            .orders
            .values()
            .filter(|order| order.symbol == instrument.symbol)
            .filter_map(|order| {
                Some(WaitingOrder {
                    id: order.id,
                    is_buy: order.is_buy,
                    is_stop: order.is_stop,
                    trigger: order.trigger?,
                    accepted: order.accepted,
                })
            });
        let of_futures = self
            .observer
            .conditional_orders
            .values()
            .filter(|order| order.ended.is_none() && order.key.symbol == instrument.symbol)
            .map(|order| WaitingOrder {
                id: order.id,
                is_buy: order.is_buy,
                is_stop: order.kind.contains("STOP"),
                trigger: order.trigger,
                accepted: order.accepted,
            });
        of_spot
            .chain(of_futures)
            .min_by_key(|order| (!order.is_stop, order.trigger.0.abs_diff(instrument.price.0)))
    }

    pub(super) fn trigger_order(&mut self) -> Result<Attempt> {
        self.observer.update(&self.exchange)?;
        let Some(waiting) = self.waiting_order() else {
            return Ok(Attempt::NotYet("the bot had no order that could be triggered"));
        };
        let began = now();
        self.touch_trigger(&waiting)?;
        self.observer.update(&self.exchange)?;
        let conditional = self.observer.conditional_orders.get(&waiting.id);
        let id = conditional.map_or(Some(waiting.id), |order| order.placed);
        if let Some(order) = id.and_then(|id| self.observer.orders.get(&id))
            && let Some(fill) = order.fills.first()
        {
            let kind = InterventionKind::Fill { order: order.id, is_part: false };
            self.note_intervention(kind, PositionKey::of(order), fill.time);
            self.market_steps.push((began, MarketStep::Fill { is_buy: waiting.is_buy }));
            return Ok(Attempt::Done);
        }
        Ok(Attempt::Never("the bot's conditional order was not filled at its trigger"))
    }

    /// The way back fills a stop-limit order that the price has passed.
    fn touch_trigger(&mut self, order: &WaitingOrder) -> Result<()> {
        self.market.suspend_recording(&self.exchange)?;
        let from = self.market.instrument.price;
        let is_up = order.is_buy == order.is_stop;
        let to = if order.trigger.is_zero() {
            beyond(from, TRAILING_DISTANCE, is_up)
        } else {
            beyond(order.trigger, BEYOND_TRIGGER, is_up)
        };
        let began = now();
        self.market.jump(&self.exchange, to)?;
        self.note(
            began,
            format!("the price moves to {}, and back", decimal(self.market.instrument.price)),
        );
        self.market.jump(&self.exchange, from)?;
        self.market.resume_recording(&self.exchange)
    }
}
