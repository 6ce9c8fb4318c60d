//! The logarithm of a pair's price: a Brownian motion on a clock that runs at a random speed.
//!
//! The walk is built by halving. The point in the middle of two others follows from those and from random numbers that
//! depend only on the seed and on its second. Each halving also divides the clock's time unevenly, which makes
//! volatility and volume come in clusters. All pairs share the clock.

use protocol::SCALE;
use protocol::price_model::PriceModel;
use protocol::random::Random;

use crate::assets::Asset;

const DAY_SECONDS: i64 = 86_400;
const YEAR_SECONDS: f64 = 365.0 * DAY_SECONDS as f64;

/// The length of the longest part that is halved: 388 days.
const BLOCK_SECONDS: i64 = 1 << 25;
/// The position of second 0 in its block. It is the middle of no long part.
const ORIGIN_SECOND: i64 = BLOCK_SECONDS / 3;
/// The trend begins this long before the model's time, so that indicators show it and old prices stay plausible.
const TREND_SECONDS_BEFORE: i64 = 30 * DAY_SECONDS;
/// Likewise, the decay before the model's time adds up to at most this. Only a raised volatility reaches it.
const PAST_DECAY_MAX: f64 = 4.0;

/// One half of a part gets up to this much more than its even share of the clock.
const UNEVENNESS: f64 = 0.62;
/// The same for parts of more than 24 days, whose volatility differs less.
const LONG_UNEVENNESS: f64 = 0.4;
const LONG_SECONDS: i64 = 1 << 21;

/// A part is not searched if the chance that it has a new extreme is below e to the minus this.
const UNLIKELY: f64 = 18.0;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Point {
    second: i64,
    /// Without the trend and the decay.
    level: f64,
    /// The clock's time. On average it advances by 1 in a second.
    pub(crate) clock: f64,
    /// The part of `clock` in which takers bought.
    pub(crate) bought: f64,
}

/// The last middle of each length of part. Seconds that are near each other share most of these.
pub(crate) struct KnownPoints([Option<Point>; BLOCK_SECONDS.ilog2() as usize]);

impl KnownPoints {
    pub(crate) const NONE: KnownPoints = KnownPoints([None; _]);

    fn middle(&self, left: &Point, right: &Point) -> Option<Point> {
        let half = (right.second - left.second) / 2;
        self.0[half.ilog2() as usize].filter(|point| point.second == left.second + half)
    }
}

/// One source of randomness, and its standard deviation in a second of the clock.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Factor {
    key: u64,
    deviation: f64,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Walk {
    clock_key: u64,
    buying_key: u64,
    /// The whole market, the base asset and the quote asset.
    factors: [Factor; 3],
    /// Of all factors together.
    variance: f64,
    trend_per_second: f64,
    trend_from: i64,
    /// A price rises on average if its logarithm has no drift. So the logarithm falls by half the variance of the
    /// base asset, and rises by that of the quote asset, in each second of the clock from `decay_from` on.
    decay_per_second: f64,
    decay_from: f64,
    /// A model of series 0 keeps the prices that earlier releases gave it: it has no decay, its trend begins before
    /// second 0, and the levels at the ends of its blocks are independent.
    is_of_old_series: bool,
}

/// The search for the highest level from one second to another, both included.
struct Search<'a> {
    known: &'a KnownPoints,
    from: i64,
    until: i64,
    /// -1 turns the walk upside down, to find the lowest level.
    sign: f64,
    best: f64,
}

impl Walk {
    /// `second` is that of the model's time. Returns the walk with its point there.
    pub(crate) fn new(model: &PriceModel, base: Asset, quote: Asset, second: i64) -> (Walk, Point) {
        let scale = model.volatility as f64 / SCALE as f64 / YEAR_SECONDS.sqrt();
        // Series 1 has the random numbers of series 0, so a seed keeps the moves that its users know.
        let seed = model.in_series(model.series().saturating_sub(1)).seed;
        let key = |lane| Random::lane(seed, lane).number();
        let factor =
            |lane, volatility: f64| Factor { key: key(lane), deviation: volatility * scale };
        let factors = [
            factor(1, base.market_volatility - quote.market_volatility),
            factor(base.key, base.own_volatility),
            factor(quote.key, -quote.own_volatility),
        ];
        let trend_per_day = libm::log1p(model.trend as f64 / SCALE as f64);
        let direction = f64::from(base.follows_trend) - f64::from(quote.follows_trend);
        let is_of_old_series = model.series() == 0;
        let mut walk = Walk {
            clock_key: key(0),
            buying_key: key(2) ^ base.key ^ quote.key.rotate_left(1),
            factors,
            variance: factors.iter().map(|factor| factor.deviation * factor.deviation).sum(),
            trend_per_second: direction * trend_per_day / DAY_SECONDS as f64,
            trend_from: -TREND_SECONDS_BEFORE,
            decay_per_second: 0.0,
            decay_from: 0.0,
            is_of_old_series,
        };
        let point = walk.point(second);
        if !is_of_old_series {
            walk.trend_from += second;
            walk.decay_per_second = (base.variance() - quote.variance()) / 2.0 * scale * scale;
            walk.decay_from = point.clock - PAST_DECAY_MAX / walk.decay_per_second.abs();
        }
        (walk, point)
    }

    pub(crate) fn point(&self, second: i64) -> Point {
        self.point_with(second, &mut { KnownPoints::NONE })
    }

    /// `known` must be of this walk.
    pub(crate) fn point_with(&self, second: i64, known: &mut KnownPoints) -> Point {
        let block = block_of(second);
        let mut left = self.block_start(block);
        let mut right = self.block_start(block + 1);
        while left.second != second {
            let middle = known.middle(&left, &right).unwrap_or_else(|| self.middle(&left, &right));
            known.0[(middle.second - left.second).ilog2() as usize] = Some(middle);
            if middle.second <= second {
                left = middle;
            } else {
                right = middle;
            }
        }
        left
    }

    /// The logarithm of the price, up to a constant.
    pub(crate) fn level(&self, point: &Point) -> f64 {
        point.level + self.trend(point) + self.decay(point)
    }

    /// Whether the taker of this second goes with the move of the price, as three of four do.
    pub(crate) fn taker_follows_move(&self, second: i64) -> bool {
        uniform(!self.buying_key, second) > -0.5
    }

    /// Returns the lowest and the highest level from one point to a later one.
    pub(crate) fn extremes(&self, first: &Point, last: &Point, known: &KnownPoints) -> [f64; 2] {
        [-1.0, 1.0].map(|sign| {
            let best = f64::max(sign * self.level(first), sign * self.level(last));
            let mut search = Search { known, from: first.second, until: last.second, sign, best };
            for block in block_of(first.second)..=block_of(last.second) {
                let start = self.block_start(block);
                self.consider(&start, &mut search);
                self.search(&start, &self.block_start(block + 1), &mut search);
            }
            sign * search.best
        })
    }

    fn consider(&self, point: &Point, search: &mut Search<'_>) {
        if (search.from..=search.until).contains(&point.second) {
            search.best = larger(search.best, search.sign * self.level(point));
        }
    }

    /// Considers the points between two others.
    fn search(&self, left: &Point, right: &Point, search: &mut Search<'_>) {
        let is_outside = right.second <= search.from || left.second >= search.until;
        if is_outside || right.second - left.second < 2 || !self.may_exceed(left, right, search) {
            return;
        }
        if search.from <= left.second && right.second <= search.until {
            return self.search_inside(left, right, search);
        }
        let middle = search.known.middle(left, right).unwrap_or_else(|| self.middle(left, right));
        self.consider(&middle, search);
        for [left, right] in halves([left, &middle, right], search.sign) {
            self.search(left, right, search);
        }
    }

    /// The same for a part that lies within the searched time and may exceed. Most of a candle's work is done here.
    fn search_inside(&self, left: &Point, right: &Point, search: &mut Search<'_>) {
        let middle = Point { bought: 0.0, ..self.middle(left, right) };
        search.best = larger(search.best, search.sign * self.level(&middle));
        if right.second - left.second == 2 {
            return;
        }
        for [left, right] in halves([left, &middle, right], search.sign) {
            if self.may_exceed(left, right, search) {
                self.search_inside(left, right, search);
            }
        }
    }

    /// A Brownian bridge whose ends are `a` and `b` below a level reaches it with the chance exp(-2ab / variance).
    #[inline(always)]
    fn may_exceed(&self, left: &Point, right: &Point, search: &Search<'_>) -> bool {
        let sign = search.sign;
        let highest = |part: fn(&Walk, &Point) -> f64| {
            larger(sign * part(self, left), sign * part(self, right))
        };
        let drift = highest(Walk::trend) + highest(Walk::decay);
        let left_gap = search.best - drift - sign * left.level;
        let right_gap = search.best - drift - sign * right.level;
        let variance = self.variance * (right.clock - left.clock);
        2.0 * left_gap * right_gap < UNLIKELY * variance || left_gap < 0.0 || right_gap < 0.0
    }

    fn trend(&self, point: &Point) -> f64 {
        self.trend_per_second * point.second.max(self.trend_from) as f64
    }

    fn decay(&self, point: &Point) -> f64 {
        -self.decay_per_second * larger(point.clock, self.decay_from)
    }

    fn block_start(&self, block: i64) -> Point {
        let start = |block: i64| block * BLOCK_SECONDS - ORIGIN_SECOND;
        let second = start(block);
        let level = if self.is_of_old_series {
            self.noise(second) * (BLOCK_SECONDS as f64 / 2.0).sqrt()
        } else {
            let between = block.min(0)..block.max(0);
            let moves: f64 = between.map(|block| self.noise(start(block))).sum();
            block.signum() as f64 * moves * (BLOCK_SECONDS as f64).sqrt()
        };
        Point { second, level, clock: second as f64, bought: second as f64 / 2.0 }
    }

    // Inlined, so that `search_inside` does not compute `bought`.
    #[inline(always)]
    fn middle(&self, left: &Point, right: &Point) -> Point {
        let length = right.second - left.second;
        let second = left.second + length / 2;
        // Every market begins at the average speed, so that its first minutes are neither dead nor wild.
        let unevenness = if (left.second..right.second).contains(&0) {
            0.0
        } else if length > LONG_SECONDS {
            LONG_UNEVENNESS
        } else {
            UNEVENNESS
        };
        let share = (1.0 + unevenness * uniform(self.clock_key, second)) / 2.0;
        let between = |from: f64, to: f64| from + share * (to - from);
        let clock = between(left.clock, right.clock);
        let bridge = (share * (1.0 - share) * (right.clock - left.clock)).sqrt();
        // Takers cannot buy less than nothing in either half, nor more than its volume. These limits connect the two
        // halves, so buying that went with the price would tell the price of the second half.
        let bought_min = left.bought.max(right.bought - (right.clock - clock));
        let bought_max = right.bought.min(left.bought + (clock - left.clock));
        let bought = between(left.bought, right.bought) + bridge * normal(self.buying_key, second);
        Point {
            second,
            level: between(left.level, right.level) + bridge * self.noise(second),
            clock,
            bought: bought.max(bought_min).min(bought_max),
        }
    }

    #[inline(always)]
    fn noise(&self, second: i64) -> f64 {
        // The dollar, for one, has no deviation.
        let factors = self.factors.iter().filter(|factor| factor.deviation != 0.0);
        factors.map(|factor| factor.deviation * normal(factor.key, second)).sum()
    }
}

/// The higher half goes first, so that more of the other is skipped.
fn halves(points: [&Point; 3], sign: f64) -> [[&Point; 2]; 2] {
    let first = usize::from(sign * points[0].level < sign * points[2].level);
    [first, 1 - first].map(|half| [points[half], points[half + 1]])
}

/// Faster than `f64::max`, which also handles NaN.
fn larger(first: f64, second: f64) -> f64 {
    if first > second { first } else { second }
}

fn block_of(second: i64) -> i64 {
    (second + ORIGIN_SECOND).div_euclid(BLOCK_SECONDS)
}

fn random_bits(key: u64, second: i64) -> u64 {
    Random::new(key ^ Random::new(second.cast_unsigned()).number()).number()
}

/// From -1 to 1.
fn uniform(key: u64, second: i64) -> f64 {
    random_bits(key, second).cast_signed() as f64 / i64::MAX as f64
}

/// Nearly a standard normal number: the sum of four uniform ones.
fn normal(key: u64, second: i64) -> f64 {
    let bits = random_bits(key, second);
    const EVEN_PARTS: u64 = 0x0000_ffff_0000_ffff;
    let pairs = (bits & EVEN_PARTS) + (bits >> 16 & EVEN_PARTS);
    let sum = pairs as u32 + (pairs >> 32) as u32;
    (f64::from(sum) / f64::from(u16::MAX) - 2.0) * 3.0_f64.sqrt()
}
