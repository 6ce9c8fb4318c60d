//! Commands and events for synthetic books. A source that has only trades or candles has no book to copy, so
//! the book is computed from the last price (docs/concepts/fills.md). Readers compute the same levels from
//! [`SyntheticBook`], which keeps the log small.

use xxhash_rust::xxh3::xxh3_64;

use crate::envelope::Envelope;
use crate::ids::{AggregateTradeId, InstrumentId, Stamp, TradeId, UpdateId};
use crate::number::{Amount, Price, Quantity, SCALE};
use crate::words::Side;

/// The number of levels on each side of a synthetic book.
pub const SYNTHETIC_LEVELS: u64 = 20;
/// The quantity of one side, as a multiple of its best level: the sum of the squares up to the last level.
const SIDE_DEPTHS: u64 = SYNTHETIC_LEVELS * (SYNTHETIC_LEVELS + 1) * (2 * SYNTHETIC_LEVELS + 1) / 6;
/// This bit of [`SyntheticBook::spacing`] marks a book with varied sizes. No distance between valid prices has it.
const VARIED_SIZES: u64 = 1 << 63;
/// The points that one [`PlayTrades`] carries: enough for most candles.
pub const POINTS_PER_COMMAND: usize = 22;
/// The trades that one [`SourceTraded`] carries.
pub const TRADES_PER_EVENT: usize = 4;

part! {
    /// The settings of a synthetic book. Rates are in units of 10^-8 of the price.
    pub struct BookShape {
        /// The distance between the best bid and the best ask. It is at least one tick.
        pub spread: u32,
        /// The distance between the best level and the next. With 0 there is only one level.
        pub slippage: u32,
        /// The quantity of the best level.
        pub depth: Quantity,
    }
}

impl BookShape {
    /// The highest spread and slippage: 10 %.
    pub const RATE_MAX: u32 = 10_000_000;

    pub fn is_valid(&self) -> bool {
        self.spread.max(self.slippage) <= BookShape::RATE_MAX && self.depth.is_valid()
    }

    /// Returns the shape with at most the depth at which all levels of a side fit into one quantity.
    pub fn with_room_for_all_levels(self) -> BookShape {
        BookShape { depth: self.depth.min(Quantity(Quantity::MAX.0 / SIDE_DEPTHS)), ..self }
    }

    /// Levels are at least a tick apart. If that is more than the slippage, each holds the quantity of the finer levels
    /// that it replaces. Returns that multiple of `depth`.
    pub fn depth_for_tick(&self, depth: u128, price: Price, tick: Price) -> u128 {
        const UNIT: u128 = 100;
        const RATIO_MAX: u128 = 10_000 * UNIT;
        let spacing = u128::from(price.0) * u128::from(self.slippage);
        let ratio = (u128::from(tick.0) * u128::from(SCALE) * UNIT).checked_div(spacing);
        let ratio = ratio.unwrap_or(UNIT).clamp(UNIT, RATIO_MAX);
        // The quantity within a distance grows with that distance to the power of 1.5.
        depth.saturating_mul(ratio * (ratio * UNIT).isqrt()) / (UNIT * UNIT)
    }

    /// Returns the book around a trade. If the spread is only one tick, the trade is at its maker's best price.
    pub fn around(&self, (price, taker): (Price, Side), tick: u64, lot: u64) -> SyntheticBook {
        let part = |rate: u32| (u128::from(price.0) * u128::from(rate) / u128::from(SCALE)) as u64;
        let ticks = part(self.spread).div_ceil(tick).max(1);
        let below = (ticks + u64::from(taker == Side::Buy)) / 2;
        let bid = (price.0 / tick).saturating_sub(below);
        let ask = (price.0.div_ceil(tick)).saturating_add(ticks - below);
        let spacing = part(self.slippage).div_ceil(tick).max(u64::from(self.slippage > 0));
        let lots = self.depth.0 / lot;
        SyntheticBook {
            bid: Price(bid * tick),
            ask: Price(ask.saturating_mul(tick)),
            spacing: Price(spacing.saturating_mul(tick)),
            depth: Quantity(lots.max(1) * lot),
            hidden: [Quantity::ZERO; 2],
        }
    }
}

impl Default for BookShape {
    /// A spread of 0.02 %, a slippage of 0.01 %, and no depth, which means that the source decides it.
    fn default() -> BookShape {
        BookShape { spread: 20_000, slippage: 10_000, depth: Quantity::ZERO }
    }
}

part! {
    /// The levels of a synthetic book. Level `n`, counted from 1, has `n²` times `depth`, and the distance
    /// to the next one is `n` times `spacing`. A side ends early if it would exceed the largest quantity. The default is an empty book.
    #[derive(Default)]
    pub struct SyntheticBook {
        pub bid: Price,
        pub ask: Price,
        /// Its highest bit is set by [`SyntheticBook::with_varied_sizes`].
        pub spacing: Price,
        pub depth: Quantity,
        /// For bids and asks: the quantity that is missing from the best levels, because local orders took it.
        pub hidden: [Quantity; 2],
    }
}

impl SyntheticBook {
    pub fn is_empty(&self) -> bool {
        self.depth.is_zero()
    }

    /// Gives level `n` from 1 to `2n²` times `depth`, so that the book has an imbalance.
    pub fn with_varied_sizes(self) -> SyntheticBook {
        SyntheticBook { spacing: Price(self.spacing.0 | VARIED_SIZES), ..self }
    }

    /// The hash that varies a size, in a book with varied sizes. It depends only on what the book shows, so it tells
    /// nothing about later prices.
    fn size_hash(&self, side: Side, number: u64) -> Option<u64> {
        let inputs = [self.bid.0, self.depth.0, side as u64, number].map(u64::to_le_bytes);
        (self.spacing.0 & VARIED_SIZES != 0).then(|| xxh3_64(inputs.as_flattened()))
    }

    /// The quantity of a level, as a multiple of `depth`.
    fn depths_at(&self, side: Side, number: u64) -> u64 {
        let usual = number * number;
        self.size_hash(side, number).map_or(usual, |hash| 1 + hash % (2 * usual))
    }

    /// The largest quantity of a side, as a multiple of `depth`. Both sides of a very cheap coin reach it, so it is
    /// varied too.
    fn depths_max(&self, side: Side) -> u64 {
        let most = Quantity::MAX.0 / self.depth.0.max(1);
        most - self.size_hash(side, 0).map_or(0, |hash| hash % (most / 2 + 1))
    }

    /// Returns price and quantity, from the best level outwards.
    pub fn levels(&self, side: Side) -> impl Iterator<Item = (Price, Quantity)> + use<> {
        let book @ SyntheticBook { bid, ask, depth, hidden, .. } = *self;
        let spacing = Price(self.spacing.0 & !VARIED_SIZES);
        let mut hidden = hidden[side as usize].0;
        let mut depths_left = self.depths_max(side);
        let count = match spacing.is_zero() {
            _ if self.is_empty() => 0,
            true => 1,
            false => SYNTHETIC_LEVELS,
        };
        (1..=count).filter_map(move |number| {
            let distance = spacing.0.saturating_mul(number * (number - 1) / 2);
            let price = Price(match side {
                Side::Buy => bid.0.saturating_sub(distance),
                Side::Sell => ask.0.saturating_add(distance),
            });
            let depths = if count == 1 { SIDE_DEPTHS } else { book.depths_at(side, number) };
            let depths = depths.min(depths_left);
            depths_left -= depths;
            let all = depth.0 * depths;
            let quantity = Quantity(all.saturating_sub(hidden));
            hidden = hidden.saturating_sub(all);
            let is_shown = !price.is_zero() && price.is_valid() && !quantity.is_zero();
            is_shown.then_some((price, quantity))
        })
    }

    /// Returns the quantity at a price, which is 0 if there is no level.
    pub fn quantity_at(&self, side: Side, price: Price) -> Quantity {
        self.levels(side).find(|level| level.0 == price).map_or(Quantity::ZERO, |level| level.1)
    }

    /// Merges one side with the levels of real orders: price, quantity and number of orders, the best first.
    /// A synthetic level counts as one order.
    pub fn merged<I: Iterator<Item = (Price, Amount, u32)>>(
        &self,
        side: Side,
        real: I,
    ) -> impl Iterator<Item = (Price, Amount, u32)> + use<I> {
        let (mut real, mut synthetic) = (real.peekable(), self.levels(side).peekable());
        core::iter::from_fn(move || {
            let Some(&(price, quantity)) = synthetic.peek() else { return real.next() };
            let is_better = |it: Price| if side == Side::Buy { it > price } else { it < price };
            real.next_if(|level| is_better(level.0)).or_else(|| {
                synthetic.next();
                let (_, more, orders) = real.next_if(|it| it.0 == price).unwrap_or_default();
                Some((price, more + quantity.into(), orders.saturating_add(1)))
            })
        })
    }
}

part! {
    /// A price that the source has reached.
    pub struct SourcePoint {
        /// The time of a trade. It may be later than the command's, if no local order depends on it.
        pub stamp: Stamp,
        pub price: Price,
        /// The quantity of a trade, which is 0 if the source does not know it. Without a trade: 0, or the volume
        /// of the rest of the candle.
        pub quantity: Quantity,
        pub taker: Side,
        pub is_trade: bool,
        /// The price has passed every tick since the previous point. Otherwise it has jumped.
        pub is_continuous: bool,
    }
}

impl SourcePoint {
    /// Whether its quantity is from now on the most that resting orders can get.
    pub fn sets_volume(&self) -> bool {
        if self.is_trade { !self.is_continuous } else { !self.quantity.is_zero() }
    }

    /// Placeholder for the unused entries of a command.
    pub const NONE: SourcePoint = SourcePoint {
        stamp: Stamp(0),
        price: Price::ZERO,
        quantity: Quantity::ZERO,
        taker: Side::Buy,
        is_trade: false,
        is_continuous: false,
    };
}

record! { 0x0134, length 645,
    /// Moves a mirror's synthetic book along the source's prices. The source is trusted after it.
    pub struct PlayTrades {
        pub envelope: Envelope,
        pub instrument: InstrumentId,
        pub shape: BookShape,
        pub points: [SourcePoint; POINTS_PER_COMMAND],
        /// Otherwise the next command may have more trades of the same time, for which triggered orders wait.
        pub is_last: bool,
    }
}

impl PlayTrades {
    /// Returns the commands that carry these points.
    pub fn parts(
        instrument: InstrumentId,
        shape: BookShape,
        all: &[SourcePoint],
    ) -> impl Iterator<Item = PlayTrades> {
        let count = all.len().div_ceil(POINTS_PER_COMMAND);
        all.chunks(POINTS_PER_COMMAND).zip(1..).map(move |(part, number)| PlayTrades {
            envelope: Envelope::INTERNAL,
            instrument,
            shape,
            points: core::array::from_fn(|at| part.get(at).copied().unwrap_or(SourcePoint::NONE)),
            is_last: number == count,
        })
    }

    /// The points, without the unused entries.
    pub fn used(&self) -> impl Iterator<Item = &SourcePoint> {
        self.points.iter().filter(|point| !point.price.is_zero())
    }
}

record! { 0x0135, length 42,
    /// Leaves out trade ids and aggregate trade ids, so that a mirror's past trades can have them.
    pub struct SkipTradeIds {
        pub envelope: Envelope,
        pub instrument: InstrumentId,
        pub count: u64,
    }
}

part! {
    /// A trade of a source in which no local order takes part.
    pub struct SourceTrade {
        pub stamp: Stamp,
        pub price: Price,
        pub quantity: Quantity,
        pub taker_side: Side,
    }
}

impl SourceTrade {
    /// Placeholder for the unused entries of an event.
    pub const NONE: SourceTrade = SourceTrade {
        stamp: Stamp(0),
        price: Price::ZERO,
        quantity: Quantity::ZERO,
        taker_side: Side::Buy,
    };
}

record! { 0x0255, length 120,
    /// Public trades without orders. Each is its own aggregate trade, and the ids are consecutive.
    pub struct SourceTraded {
        pub instrument: InstrumentId,
        pub first_trade: TradeId,
        pub first_aggregate: AggregateTradeId,
        pub trades: [SourceTrade; TRADES_PER_EVENT],
    }
}

record! { 0x0256, length 60,
    /// Replaces an instrument's synthetic levels. `BookChanged` reports only real orders, and the public book
    /// is the sum of both.
    pub struct SyntheticBookSet {
        pub instrument: InstrumentId,
        pub update: UpdateId,
        pub book: SyntheticBook,
    }
}

record! { 0x0257, length 12,
    pub struct TradeIdsSkipped {
        pub instrument: InstrumentId,
        pub count: u64,
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;

    const SHAPE: BookShape = BookShape { spread: 0, slippage: 2_000_000, depth: Quantity(25) };

    #[test]
    fn the_spread_is_at_least_a_tick_and_never_less_than_was_set() {
        let best = |spread, price, taker| {
            let book = BookShape { spread, ..SHAPE }.around((Price(price), taker), 10, 10);
            (book.bid.0, book.ask.0)
        };
        assert_eq!(
            [Side::Buy, Side::Sell].map(|it| best(0, 1_000, it)),
            [(990, 1_000), (1_000, 1_010)]
        );
        assert_eq!(best(3_500_000, 1_000, Side::Buy), (980, 1_020));
        assert_eq!(best(0, 1_005, Side::Sell), (1_000, 1_020));
    }

    #[test]
    fn a_coarse_tick_leaves_about_as_much_within_a_distance() {
        let price = Price(SCALE);
        let within_five_percent = |tick: u64| {
            let shape = BookShape { spread: 0, slippage: 40_000, depth: Quantity::ZERO };
            let depth = Quantity(shape.depth_for_tick(1_000, price, Price(tick)) as u64);
            let book = BookShape { depth, ..shape }.around((price, Side::Buy), tick, 1);
            let near = book.levels(Side::Sell).filter(|(level, _)| level.0 <= price.0 / 100 * 105);
            near.map(|(_, quantity)| quantity.0).sum::<u64>()
        };
        let fine = within_five_percent(1);
        for tick in [10_000, 100_000, 1_000_000] {
            assert!((fine / 2..fine * 2).contains(&within_five_percent(tick)), "tick {tick}");
        }
    }

    #[test]
    fn a_side_of_huge_levels_fits_into_one_quantity() {
        let depth = Quantity(Quantity::MAX.0 / 10);
        let book = BookShape { depth, ..SHAPE }.around((Price(1_000), Side::Sell), 10, 1);
        let depths = book.levels(Side::Sell).map(|(_, quantity)| quantity.0 / depth.0);
        assert_eq!(depths.collect::<Vec<_>>(), [1, 4, 5]);
    }

    #[test]
    fn levels_grow_with_their_distance_and_lose_what_is_hidden() {
        let mut book = SHAPE.around((Price(1_000), Side::Sell), 10, 10);
        book.hidden[Side::Buy as usize] = Quantity(30);
        let levels = |side| book.levels(side).map(|it| (it.0.0, it.1.0)).collect::<Vec<_>>();
        assert_eq!(levels(Side::Sell)[..3], [(1_010, 20), (1_030, 80), (1_070, 180)]);
        assert_eq!(levels(Side::Buy)[..2], [(980, 70), (940, 180)]);
        assert_eq!((levels(Side::Sell).len(), levels(Side::Buy).last()), (20, Some(&(100, 2_000))));
        let real = [(1_005, 1), (1_030, 2)].map(|it| (Price(it.0), Amount(it.1), 1));
        let merged = book.merged(Side::Sell, real.into_iter()).map(|it| (it.0.0, it.1.0, it.2));
        let expected = [(1_005, 1, 1), (1_010, 20, 1), (1_030, 82, 2), (1_070, 180, 1)];
        assert_eq!(merged.take(4).collect::<Vec<_>>(), expected);
    }
}
