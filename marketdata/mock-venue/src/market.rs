//! The book and the trades of one symbol at one generated venue.
//!
//! The prices are those of the demo's generator. The sizes come from other random numbers, so the imbalance predicts
//! nothing.

use std::collections::BTreeMap;
use std::sync::Arc;

use generator::{GeneratedCandle, Listing, PricePath, RECORDED_ORIGIN, RECORDED_SERIES};
use marketdata::Interval;
use marketdata::steering::{
    Book, FixedPrice, GENERATED_VENUES, IMBALANCE_SCALE, LEVELS_MAX, Motion, Shape, Steered,
    Steering,
};
use protocol::hash::hash_bytes;
use protocol::instrument::{AssetName, Symbol};
use protocol::price_model::PriceModel;
use protocol::random::Random;
use protocol::{
    InstrumentDefinition, MILLISECOND_NS, Price, Quantity, SCALE, SECOND_NS, Side, Stamp,
};

use crate::followed::FollowedPrices;

/// The book changes once in each step. The number of the step since 1970 is the id of that update.
pub const STEP_NS: u64 = 100 * MILLISECOND_NS;
/// 2025-01-01, when each symbol has the generator's starting price.
pub const ORIGIN: Stamp = RECORDED_ORIGIN;

const SEED: u64 = 7;
const QUOTES: [&str; 7] = ["USDT", "USDC", "FDUSD", "EUR", "BTC", "ETH", "BNB"];
/// The levels behind the best one are this part of the starting price apart, or else one tick.
const SPACING_DIVISOR: u64 = 50_000;
const STEPS_PER_TRADE: u64 = 2;
/// A level keeps its size for a number of steps in this range.
const SIZE_STEPS: (u64, u64) = (3, 30);
/// The sizes of one side grow at the cost of the other by up to this many percent, before they are squared.
const PRESSURE_MAX: u64 = 65;
const PRESSURE_STEPS: u64 = 80;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Api {
    Binance,
    Bitget,
}

impl Api {
    /// The name of the generated venue that has it.
    pub const fn venue(self) -> &'static str {
        GENERATED_VENUES[self as usize]
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Trade {
    pub id: u64,
    pub taker: Side,
    pub price: Price,
    pub quantity: Quantity,
}

#[derive(Debug, Clone)]
pub struct Market {
    pub(crate) api: Api,
    pub definition: InstrumentDefinition,
    pub(crate) listing: Listing,
    path: PricePath,
    followed: Option<&'static FollowedPrices>,
    steering: Option<&'static Steering>,
    seed: u64,
    /// A multiple of the tick.
    spacing: u64,
}

/// The independent sequences of random numbers.
#[derive(Clone, Copy)]
enum Purpose {
    Offset,
    Pressure,
    Period,
    Size,
    Trade,
}

impl Market {
    /// Returns `None` unless the symbol is a base asset and a usual quote asset.
    pub fn new(api: Api, symbol: &str) -> Option<Market> {
        let split = |quote| Some((symbol.strip_suffix(quote)?, quote));
        let (base, quote) = QUOTES.into_iter().find_map(split)?;
        if base.is_empty()
            || !base.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
        {
            return None;
        }
        let listing = Listing::of(base, quote, false);
        let [base, quote] = [AssetName::new(base).ok()?, AssetName::new(quote).ok()?];
        let mut definition = InstrumentDefinition::open(Symbol::new(symbol).ok()?, base, quote);
        definition.reference_price = listing.price;
        definition.filters.price.tick = listing.tick;
        definition.filters.lot_size.step = listing.step;
        let model = PriceModel {
            seed: SEED,
            origin: ORIGIN,
            price: listing.price,
            time: ORIGIN,
            tick: listing.tick,
            step: listing.step,
            volume_per_second: generator::volume_per_second(&definition),
            volatility: SCALE,
            trend: 0,
            has_book: true,
        };
        Some(Market {
            api,
            path: PricePath::new(model.in_series(RECORDED_SERIES), &definition),
            followed: None,
            steering: None,
            seed: hash_bytes(symbol.as_bytes(), api as u64),
            spacing: (listing.price.0 / SPACING_DIVISOR / listing.tick.0).max(1) * listing.tick.0,
            definition,
            listing,
        })
    }

    pub(crate) fn following(
        self,
        followed: Option<&'static FollowedPrices>,
        steering: Option<&'static Steering>,
    ) -> Market {
        Market { followed, steering, ..self }
    }

    fn steered(&self, step: u64) -> Arc<Steered> {
        self.steering.map(|steering| steering.at(step)).unwrap_or_default()
    }

    /// `None` while the generator decides the price.
    fn fixed_price(&self, step: u64) -> Option<FixedPrice> {
        let steered = self.steered(step);
        let starting = FixedPrice { price: self.listing.price, tick: self.listing.tick };
        let fixed = steered.prices.get(self.symbol()).copied();
        fixed.or((steered.motion == Motion::Still).then_some(starting))
    }

    /// `None` while the generator decides the sizes.
    fn shape(&self, step: u64) -> Option<Shape> {
        let steered = self.steered(step);
        let shape = steered.shapes.get(&(self.api.venue(), self.symbol().to_owned())).cloned();
        shape.or((steered.motion == Motion::Still).then_some(Shape::Imbalance(0)))
    }

    fn path_at(&self, time: Stamp) -> PricePath {
        self.followed.and_then(|prices| prices.at(self.symbol(), time)).unwrap_or(self.path)
    }

    pub(crate) fn symbol(&self) -> &str {
        self.definition.symbol.as_str()
    }

    fn random(&self, purpose: Purpose, first: u64, second: u64) -> Random {
        let words = [purpose as u64, first, second].map(u64::to_le_bytes);
        Random::new(hash_bytes(words.as_flattened(), self.seed))
    }

    /// The best prices enclose the generator's exact price, so a taker cannot earn from them. At the second venue
    /// each is up to two levels further away.
    fn best_prices(&self, step: u64) -> [u64; 2] {
        if let Some(FixedPrice { price, tick: Price(tick) }) = self.fixed_price(step) {
            let bid = (price.0 / tick).saturating_sub(1).max(1) * tick;
            return [bid, bid + 2 * tick];
        }
        let time = Stamp(step * STEP_NS);
        let tick = self.listing.tick.0;
        let bid = self.path_at(time).bid(time).0;
        let ticks_max = if self.api == Api::Binance { 0 } else { 2 * self.spacing / tick };
        let mut random = self.random(Purpose::Offset, time.0 / SECOND_NS, 0);
        let [below, above] = [(); 2].map(|()| random.between(0, ticks_max) * tick);
        [bid.saturating_sub(below).max(tick), bid + tick + above]
    }

    pub(crate) fn best_bid(&self, step: u64) -> Price {
        Price(self.best_prices(step)[0])
    }

    pub fn book(&self, step: u64) -> Book {
        match self.shape(step) {
            None => self.book_of(step, |side, price| self.size(side, price, step)),
            Some(Shape::Imbalance(imbalance)) => self.book_with_imbalance(step, imbalance),
            Some(Shape::Levels(book)) => book,
        }
    }

    fn book_of(&self, step: u64, size: impl Fn(Side, u64) -> Quantity) -> Book {
        let [bid, ask] = self.best_prices(step);
        let spacing = self.fixed_price(step).map_or(self.spacing, |fixed| fixed.tick.0);
        let below = (1..=(bid - 1) / spacing).rev().map(|line| line * spacing);
        let above = (ask / spacing + 1..).map(|line| line * spacing);
        let level = |side, price| (Price(price), size(side, price));
        Book {
            bids: [bid]
                .into_iter()
                .chain(below)
                .take(LEVELS_MAX)
                .map(|price| level(Side::Buy, price))
                .collect(),
            asks: [ask]
                .into_iter()
                .chain(above)
                .take(LEVELS_MAX)
                .map(|price| level(Side::Sell, price))
                .collect(),
        }
    }

    /// The sizes are whole lots, so the imbalance is exact.
    fn book_with_imbalance(&self, step: u64, imbalance: i64) -> Book {
        let mut book = self.book_of(step, |side, _| {
            let lots = IMBALANCE_SCALE + if side == Side::Buy { imbalance } else { -imbalance };
            Quantity(lots.unsigned_abs().saturating_mul(self.listing.step.0))
        });
        // A low price leaves room for few bids.
        book.asks.truncate(book.bids.len());
        for side in [&mut book.bids, &mut book.asks] {
            side.retain(|(_, quantity)| !quantity.is_zero());
        }
        book
    }

    fn size(&self, side: Side, price: u64, step: u64) -> Quantity {
        let mut of_price = self.random(Purpose::Period, price, 0);
        let period = of_price.between(SIZE_STEPS.0, SIZE_STEPS.1);
        let changed = step - (step + of_price.below(period)) % period;
        let bid_percent = self.bid_percent(changed);
        let percent = if side == Side::Buy { bid_percent } else { 200 - bid_percent };
        let share = self.random(Purpose::Size, price, changed).between(20, 400);
        self.part_of_volume(percent * percent * share)
    }

    /// Moves in straight lines between random values around 100.
    fn bid_percent(&self, step: u64) -> u64 {
        let value = |point| {
            self.random(Purpose::Pressure, point, 0).between(100 - PRESSURE_MAX, 100 + PRESSURE_MAX)
        };
        let point = step / PRESSURE_STEPS;
        let passed = step % PRESSURE_STEPS;
        (value(point) * (PRESSURE_STEPS - passed) + value(point + 1) * passed) / PRESSURE_STEPS
    }

    /// This many millionths of the volume of an average second, and at least one lot.
    fn part_of_volume(&self, millionths: u64) -> Quantity {
        let lot = self.listing.step.0;
        let lots = u128::from(self.path.model().volume_per_second.0 / lot) * u128::from(millionths)
            / 1_000_000;
        Quantity((lots as u64).clamp(1, self.listing.quantity_max.0 / lot) * lot)
    }

    /// The trade that precedes the update of this step. It is at the best price of the book before. A book that
    /// stands still has none.
    pub fn trade(&self, step: u64) -> Option<Trade> {
        if !step.is_multiple_of(STEPS_PER_TRADE) || self.shape(step - 1).is_some() {
            return None;
        }
        let mut random = self.random(Purpose::Trade, step, 0);
        let taker = random.pick(Side::ALL);
        let [bid, ask] = self.best_prices(step - 1);
        Some(Trade {
            id: step / STEPS_PER_TRADE,
            taker,
            price: Price(if taker == Side::Buy { ask } else { bid }),
            quantity: self.part_of_volume(random.between(10_000, 390_000)),
        })
    }

    /// The last candles that have opened by `end`, with their open times. The newest ends at `now`.
    pub(crate) fn candles(
        &self,
        interval: Interval,
        count: usize,
        end: Stamp,
        now: Stamp,
    ) -> Vec<(Stamp, GeneratedCandle)> {
        let earlier = |open: &Stamp| Some(interval.open_time(Stamp(open.0.checked_sub(1)?), 0));
        let opens = std::iter::successors(Some(interval.open_time(end.min(now), 0)), earlier);
        let opens = opens.take_while(|open| *open >= ORIGIN).take(count);
        let path = self.path_at(now);
        let candle = |open| (open, path.candle(open, interval.next_open(open, 0).min(now)));
        let mut candles = Vec::from_iter(opens.map(candle));
        candles.reverse();
        candles
    }
}

/// The levels that differ from an earlier book. A removed one has the quantity 0.
pub(crate) fn changes_since(now: &Book, before: &Book) -> Book {
    let changes = |now: &[(Price, Quantity)], before: &[(Price, Quantity)]| {
        let mut removed = BTreeMap::from_iter(before.iter().copied());
        let mut changed = now.to_vec();
        changed.retain(|(price, quantity)| removed.remove(price) != Some(*quantity));
        changed.extend(removed.into_keys().map(|price| (price, Quantity::ZERO)));
        changed
    };
    Book { bids: changes(&now.bids, &before.bids), asks: changes(&now.asks, &before.asks) }
}

/// Levels as both venues write them.
pub(crate) fn level_texts(levels: &[(Price, Quantity)]) -> Vec<[String; 2]> {
    levels.iter().map(|(price, quantity)| [price.to_string(), quantity.to_string()]).collect()
}

pub(crate) fn milliseconds(step: u64) -> u64 {
    step * (STEP_NS / MILLISECOND_NS)
}
