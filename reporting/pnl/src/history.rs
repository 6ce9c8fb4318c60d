//! The course of a run, for charts and tables. Its size is limited, however long the run is.

use std::collections::BTreeMap;
use std::time::Duration;

use protocol::short_sales::BuyInCause;
use protocol::{Amount, InstrumentId, OrderId, Price, Quantity, SECOND_NS, Side, Stamp};
use rkyv::{Archive, Deserialize, Serialize};

use crate::math::{Ratio, UNIT, mul_div};
use crate::waiting::Wait;

/// Fills and round trips beyond this number are counted, but not listed.
pub const ROWS_MAX: usize = 1_000_000;
/// When a run has more intervals than this, they become longer.
const INTERVALS_MAX: u64 = 500;
/// The same for the curves that charts zoom into.
const FINE_INTERVALS_MAX: u64 = 2_000;
/// A shorter run says nothing about a year.
pub const SHARPE_DAYS_MIN: u64 = 30;
const YEAR_NS: u64 = 365 * 86_400 * SECOND_NS;
/// Candles are kept for this many symbols, and for all that the account trades.
const UNTRADED_SYMBOLS_MAX: usize = 64;
/// The lengths of intervals in seconds. Each divides the next, and beyond the last they double.
const LENGTHS_S: [u64; 13] =
    [1, 5, 10, 30, 60, 300, 900, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400];

/// The account at the last price of an interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Archive, Serialize, Deserialize)]
pub struct EquityPoint {
    pub time: Stamp,
    pub value: Amount,
    /// The return since the start.
    pub total_return: Ratio,
    /// The deepest drawdown within the interval.
    pub drawdown: Ratio,
}

/// The prices of an interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Candle {
    /// The time of its first price.
    pub time: Stamp,
    pub open: Price,
    pub high: Price,
    pub low: Price,
    pub close: Price,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FillRow {
    pub time: Stamp,
    pub instrument: InstrumentId,
    pub order: OrderId,
    pub side: Side,
    pub is_maker: bool,
    pub price: Price,
    pub quantity: Quantity,
    pub commission: Amount,
    pub commission_asset: String,
    /// Its value, its commission and its slippage, in the quote asset of the report.
    pub value: Amount,
    pub fee: Amount,
    pub slippage: Amount,
    pub wait: Option<Wait>,
    /// Set if the exchange has placed its order.
    pub buy_in: Option<BuyInCause>,
}

/// An order that sold something or closed a position, with its result. Amounts are in the quote asset of the report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Archive, Serialize, Deserialize)]
pub struct RoundTrip {
    /// The time of its last fill.
    pub time: Stamp,
    /// The mean time at which its position was opened. `None` for a sale of deposits.
    pub opened: Option<Stamp>,
    pub instrument: InstrumentId,
    pub order: OrderId,
    pub quantity: Amount,
    pub cost: Amount,
    pub proceeds: Amount,
    /// The fees of the purchase and of the sale, and the borrow fees between them.
    pub fees: Amount,
    /// It has bought back a short position of spot.
    pub is_cover: bool,
}

impl RoundTrip {
    pub fn profit(&self) -> Amount {
        self.proceeds - self.cost - self.fees
    }

    pub fn duration(&self) -> Option<Duration> {
        Some(Duration::from_nanos(self.time.0.saturating_sub(self.opened?.0)))
    }
}

/// **Invariants:** `equity` and each list of `candles` have at most one entry per interval, in order of time.
#[derive(Debug, Clone, Default)]
pub struct History {
    /// Intervals begin at multiples of this length.
    pub interval_ns: u64,
    pub equity: Vec<EquityPoint>,
    pub candles: BTreeMap<InstrumentId, Vec<Candle>>,
    pub fills: Vec<FillRow>,
    pub round_trips: Vec<RoundTrip>,
    /// `equity` and `candles` with shorter intervals.
    pub fine: Option<Box<History>>,
    began: Option<Stamp>,
}

impl History {
    /// Intervals are at least `interval_ns` long.
    pub fn new(interval_ns: u64) -> History {
        History { interval_ns: length_from(interval_ns), ..History::default() }
    }

    pub(crate) fn add_equity(&mut self, point: EquityPoint) {
        self.fit(point.time, FINE_INTERVALS_MAX);
        push_equity(&mut self.equity, point, self.interval_ns);
    }

    pub(crate) fn add_price(&mut self, id: InstrumentId, time: Stamp, price: Price) {
        self.fit(time, FINE_INTERVALS_MAX);
        if self.candles.len() < UNTRADED_SYMBOLS_MAX || self.candles.contains_key(&id) {
            let candle = Candle { time, open: price, high: price, low: price, close: price };
            push_candle(self.candles.entry(id).or_default(), candle, self.interval_ns);
        }
    }

    pub(crate) fn add_fill(&mut self, fill: FillRow) {
        self.candles.entry(fill.instrument).or_default();
        self.fills.extend((self.fills.len() < ROWS_MAX).then_some(fill));
    }

    pub(crate) fn add_round_trip(&mut self, trip: RoundTrip) {
        self.round_trips.extend((self.round_trips.len() < ROWS_MAX).then_some(trip));
    }

    /// Adds the candles, fills and round trips of a finished part of the account, with its amounts converted.
    pub(crate) fn absorb(&mut self, part: &History, convert: impl Fn(Amount) -> Amount) {
        for (id, candles) in &part.fine.as_deref().unwrap_or(part).candles {
            let own = self.candles.entry(*id).or_default();
            candles.iter().for_each(|candle| push_candle(own, *candle, self.interval_ns));
        }
        for fill in &part.fills {
            let [value, fee, slippage] = [fill.value, fill.fee, fill.slippage].map(&convert);
            self.fills.push(FillRow { value, fee, slippage, ..fill.clone() });
        }
        for trip in &part.round_trips {
            let [cost, proceeds, fees] = [trip.cost, trip.proceeds, trip.fees].map(&convert);
            self.round_trips.push(RoundTrip { cost, proceeds, fees, ..*trip });
        }
        self.fills.sort_by_key(|fill| fill.time);
        self.round_trips.sort_by_key(|trip| trip.time);
    }

    /// The median and the longest duration of the round trips.
    pub fn trade_durations(&self) -> Option<(Duration, Duration)> {
        let mut durations = Vec::from_iter(self.round_trips.iter().filter_map(RoundTrip::duration));
        durations.sort_unstable();
        Some((*durations.get(durations.len() / 2)?, *durations.last()?))
    }

    /// Returns the history of a run that has ended at `time`.
    pub(crate) fn finish(mut self, time: Stamp) -> History {
        let (equity, candles) = (self.equity.clone(), self.candles.clone());
        self.fine = Some(Box::new(History { equity, candles, ..History::new(self.interval_ns) }));
        self.fit(time, INTERVALS_MAX);
        self
    }

    /// The mean return of the intervals divided by its standard deviation, scaled to a year. An interval without a
    /// price has the return 0. It is `None` for a run of fewer than [`SHARPE_DAYS_MIN`] days or intervals.
    pub fn sharpe_ratio(&self) -> Option<Ratio> {
        let [first, last] =
            [self.equity.first()?, self.equity.last()?].map(|it| it.time.0 / self.interval_ns);
        let count = last - first + 1;
        if count < SHARPE_DAYS_MIN
            || count * self.interval_ns < SHARPE_DAYS_MIN * 86_400 * SECOND_NS
        {
            return None;
        }
        let count = i128::from(count);
        let (mut before, mut sum, mut squares) = (UNIT, 0, 0);
        for growth in self.equity.iter().map(|it| UNIT + it.total_return.0) {
            let change = mul_div(growth - before, UNIT, before);
            (before, sum, squares) = (growth, sum + change, squares + mul_div(change, change, 1));
        }
        let deviations = Some(count * squares - mul_div(sum, sum, 1)).filter(|it| *it > 0)?;
        let of_interval = mul_div(mul_div(sum, sum * (count - 1), count), UNIT * UNIT, deviations);
        Some(Ratio(
            mul_div(of_interval, YEAR_NS.into(), self.interval_ns.into()).isqrt() * sum.signum(),
        ))
    }

    /// The profit of the winning round trips divided by the loss of the losing ones.
    pub fn profit_factor(&self) -> Option<Ratio> {
        let sum =
            |sign: i128| self.round_trips.iter().map(|it| (it.profit().0 * sign).max(0)).sum();
        Ratio::of(sum(1), sum(-1))
    }

    /// Merges intervals until the run up to `time` has few enough.
    fn fit(&mut self, time: Stamp, intervals_max: u64) {
        let span = time.0.saturating_sub(self.began.get_or_insert(time).0);
        if span / intervals_max < self.interval_ns {
            return;
        }
        let interval_ns = length_from(span / intervals_max + 1);
        for point in std::mem::take(&mut self.equity) {
            push_equity(&mut self.equity, point, interval_ns);
        }
        for candles in self.candles.values_mut() {
            std::mem::take(candles)
                .into_iter()
                .for_each(|it| push_candle(candles, it, interval_ns));
        }
        self.interval_ns = interval_ns;
    }
}

/// The shortest interval that is at least this long.
fn length_from(ns: u64) -> u64 {
    let listed = LENGTHS_S.iter().map(|it| it * SECOND_NS).find(|it| *it >= ns);
    let day_ns = 86_400 * SECOND_NS;
    listed.unwrap_or_else(|| ns.div_ceil(day_ns).next_power_of_two().saturating_mul(day_ns))
}

pub(crate) fn push_equity(points: &mut Vec<EquityPoint>, point: EquityPoint, interval_ns: u64) {
    match points.last_mut().filter(|it| it.time.0 / interval_ns == point.time.0 / interval_ns) {
        Some(last) => *last = EquityPoint { drawdown: last.drawdown.max(point.drawdown), ..point },
        None => points.push(point),
    }
}

fn push_candle(candles: &mut Vec<Candle>, candle: Candle, interval_ns: u64) {
    match candles.last_mut().filter(|it| it.time.0 / interval_ns == candle.time.0 / interval_ns) {
        Some(last) => {
            (last.high, last.low) = (last.high.max(candle.high), last.low.min(candle.low));
            last.close = candle.close;
        }
        None => candles.push(candle),
    }
}
