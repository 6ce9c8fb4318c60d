//! The prices, trades and candles of one instrument.

use std::ops::Range;

use protocol::price_model::PriceModel;
use protocol::synthetic::SourcePoint;
use protocol::{Amount, InstrumentDefinition, Price, Quantity, SECOND_NS, Side, Stamp};

use crate::assets::Asset;
use crate::session::Session;
use crate::walk::{KnownPoints, Point, Walk};

/// 2025-01-01: second 0 of all prices that are played like a recording, so that each date has its own.
pub const RECORDED_ORIGIN: Stamp = Stamp(1_735_689_600 * SECOND_NS);
/// The series of those prices. Markets on the real clock have that of their first day.
pub const RECORDED_SERIES: u32 = 1;

/// The number of trades in a second of average volume, beside the one that every second has.
const TRADES_PER_SECOND: f64 = 5.0;

/// The price changes at each full second. All times are rounded down to one.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct PricePath {
    model: PriceModel,
    walk: Walk,
    /// The level at which the price is that of the model.
    model_level: f64,
}

/// None of its numbers is NaN.
impl Eq for PricePath {}

/// Prices, volumes and trades of short candles add up to those of long ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GeneratedCandle {
    pub open: Price,
    pub high: Price,
    pub low: Price,
    pub close: Price,
    /// The volumes that takers bought and sold.
    pub bought: Amount,
    pub sold: Amount,
    pub trades: u64,
}

impl PricePath {
    /// Only the assets of the definition count.
    pub fn new(model: PriceModel, definition: &InstrumentDefinition) -> PricePath {
        let [base, quote] = if model.is_stock() {
            // The price of a stock does not follow the exchange rate of its currency.
            [Asset::stock(definition.base.as_str()), Asset::named("USD")]
        } else {
            [definition.base, definition.quote].map(|asset| Asset::named(asset.as_str()))
        };
        let (walk, point) =
            Walk::new(&model, base, quote, walk_second(&model, whole_seconds(model.time)));
        PricePath { model, walk, model_level: walk.level(&point) }
    }

    pub fn model(&self) -> &PriceModel {
        &self.model
    }

    /// The price on the nearest tick.
    pub fn price(&self, time: Stamp) -> Price {
        self.on_tick(self.walk.level(&self.point(time)))
    }

    /// Returns a model with the same prices, whose `time` is this one. Changing it then causes no jump.
    pub fn model_at(&self, time: Stamp) -> PriceModel {
        let exact = self.exact(self.walk.level(&self.point(time))).round() as u64;
        PriceModel { price: Price(exact.clamp(1, Price::MAX.0)), time, ..self.model }
    }

    /// The trade at a full second. It has the volume since the second before.
    ///
    /// A buyer pays the tick above the exact price, and a seller gets the tick below it. So the book around the trade
    /// never offers a better price than the exact one.
    pub fn trade(&self, time: Stamp) -> SourcePoint {
        let mut known = KnownPoints::NONE;
        let before = self.point_before(time, &mut known);
        self.trade_between(&before, &self.walk.point_with(self.second(time), &mut known), time)
    }

    /// The trades of these seconds since 1970.
    pub fn trades(&self, seconds: Range<u64>) -> Vec<SourcePoint> {
        let mut known = KnownPoints::NONE;
        let mut previous = None;
        let trade = |second: u64| {
            let time = Stamp(second * SECOND_NS);
            let before = previous.unwrap_or_else(|| self.point_before(time, &mut known));
            let point = self.walk.point_with(self.second(time), &mut known);
            previous = Some(point);
            self.trade_between(&before, &point, time)
        };
        seconds.map(trade).collect()
    }

    fn point_before(&self, time: Stamp, known: &mut KnownPoints) -> Point {
        self.walk.point_with(walk_second(&self.model, whole_seconds(time) - 1), known)
    }

    fn trade_between(&self, before: &Point, point: &Point, time: Stamp) -> SourcePoint {
        let [bought, sold] = self.volumes(before, point, 1);
        let quantity = u64::try_from((bought + sold).0).unwrap_or(u64::MAX);
        let step = self.model.step.0.max(1);
        let level = self.walk.level(point);
        let has_risen = level > self.walk.level(before);
        let is_purchase = has_risen == self.walk.taker_follows_move(self.second(time));
        SourcePoint {
            stamp: time,
            price: self.rounded(level, if is_purchase { f64::ceil } else { f64::floor }),
            quantity: Quantity(quantity.min(Quantity::MAX.0 / step * step)),
            taker: if is_purchase { Side::Buy } else { Side::Sell },
            is_trade: true,
            is_continuous: false,
        }
    }

    /// The highest tick that is not above the exact price.
    pub fn bid(&self, time: Stamp) -> Price {
        self.rounded(self.walk.level(&self.point(time)), f64::floor)
    }

    /// The candle that opens with the price at `from`, and closes with the price at `until`.
    pub fn candle(&self, from: Stamp, until: Stamp) -> GeneratedCandle {
        let mut known = KnownPoints::NONE;
        let first = self.walk.point_with(self.second(from), &mut known);
        let last = self.walk.point_with(self.second(until), &mut known);
        let seconds = whole_seconds(until).abs_diff(whole_seconds(from));
        let [low, high] = self.walk.extremes(&first, &last, &known);
        let [bought, sold] = self.volumes(&first, &last, seconds);
        let trades_until = |point: &Point| (point.clock * TRADES_PER_SECOND).floor() as i64;
        GeneratedCandle {
            open: self.on_tick(self.walk.level(&first)),
            high: self.on_tick(high),
            low: self.on_tick(low),
            close: self.on_tick(self.walk.level(&last)),
            bought,
            sold,
            trades: seconds + trades_until(&last).abs_diff(trades_until(&first)),
        }
    }

    /// What takers bought and sold. Each is the difference of two rounded totals, so volumes add up exactly. Every
    /// second has one more step, so that it is never empty.
    fn volumes(&self, first: &Point, last: &Point, seconds: u64) -> [Amount; 2] {
        let step = self.model.step.0.max(1);
        let steps_per_second = self.model.volume_per_second.0 as f64 / step as f64;
        let steps = |clock: f64| (clock * steps_per_second).floor() as i128;
        let all = steps(last.clock) - steps(first.clock) + i128::from(seconds);
        let bought = (steps(last.bought) - steps(first.bought)).max(0).min(all);
        [bought, all - bought].map(|steps| Amount(steps * i128::from(step)))
    }

    fn second(&self, time: Stamp) -> i64 {
        walk_second(&self.model, whole_seconds(time))
    }

    fn point(&self, time: Stamp) -> Point {
        self.walk.point(self.second(time))
    }

    fn exact(&self, level: f64) -> f64 {
        self.model.price.0 as f64 * libm::exp(level - self.model_level)
    }

    fn on_tick(&self, level: f64) -> Price {
        self.rounded(level, f64::round)
    }

    fn rounded(&self, level: f64, round: fn(f64) -> f64) -> Price {
        let tick = self.model.tick.0.clamp(1, Price::MAX.0);
        let ticks = round(self.exact(level) / tick as f64) as u64;
        Price(ticks.clamp(1, Price::MAX.0 / tick) * tick)
    }
}

fn whole_seconds(time: Stamp) -> i64 {
    (time.0 / SECOND_NS).cast_signed()
}

/// Converts seconds since 1970 to the second of a model's walk.
fn walk_second(model: &PriceModel, second: i64) -> i64 {
    let origin = whole_seconds(model.origin);
    match Session::of_model(model) {
        Some(session) => session.walked(second) - session.walked(origin),
        None => second - origin,
    }
}

/// Returns `price × numerator / denominator`, as a valid price above 0.
pub fn scaled(price: Price, numerator: Price, denominator: Price) -> Price {
    let product = u128::from(price.0) * u128::from(numerator.0);
    let denominator = u128::from(denominator.0.max(1));
    let rounded = (product + denominator / 2) / denominator;
    Price(rounded.clamp(1, Price::MAX.0.into()) as u64)
}
