//! Statistics of one symbol from a scan of a file: the time range of each topic, and the precision of its
//! numbers.

use std::sync::Arc;

use protocol::{MILLISECOND_NS, Side};

use crate::formats::number::divisor;
use crate::formats::row::{Event, Origin, Row, Topic};

/// First and last time.
pub(super) type Span = (u64, u64);

/// A longer pause between trades is a hole in the file. Between candles, every pause is one.
const TRADE_PAUSE_MAX_NS: u64 = 3_600_000 * MILLISECOND_NS;
/// Further holes of a symbol in one file count as covered by it.
const HOLES_MAX: usize = 100_000;
/// This many changes of the price in a row on a coarser tick suggest that the tick changes.
const ROUND_PRICES_MIN: u64 = 10;
/// With this many prices or quantities, a common divisor is no coincidence, so it is the venue's tick or lot.
pub(super) const NUMBERS_MIN: u64 = 1_000;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct NumberStats {
    pub(super) divisor: u128,
    pub(super) greatest: u128,
    pub(super) sum: u128,
    pub(super) count: u64,
}

impl NumberStats {
    fn add(&mut self, number: u128) {
        if number > 0 {
            self.join(&NumberStats { divisor: number, greatest: number, sum: number, count: 1 });
        }
    }

    pub(super) fn join(&mut self, other: &NumberStats) {
        self.divisor = divisor(self.divisor, other.divisor);
        self.greatest = self.greatest.max(other.greatest);
        self.sum = self.sum.saturating_add(other.sum);
        self.count += other.count;
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Survey {
    spans: [Option<Span>; 4],
    /// The times of the trades or candles around each hole, oldest first. Like `traded`, it is not joined.
    pub(super) holes: Arc<Vec<Span>>,
    /// The lowest and the highest price of its trades or candles.
    pub(super) traded: Option<(u128, u128)>,
    pub(super) prices: NumberStats,
    /// The price of the last trade, and how many changes of it in a row were on a coarser tick than `prices` has.
    round_prices: (u128, u64),
    may_change_tick: bool,
    pub(super) quantities: NumberStats,
    /// The largest quantity in a book, which cannot be split like that of a trade.
    pub(super) book_quantity_max: u128,
    /// Those of candles.
    pub(super) volumes: NumberStats,
    /// The initial price with its time: the first of a trade, a top or a band, or the best of the first bids.
    pub(super) price: Option<(u64, u128)>,
    /// The smallest volume per synthetic trade of any candle.
    pub(super) share_min: Option<u128>,
    /// The length of the longest candle.
    pub(super) candle_ns: u64,
    /// The number of times that the whole book is replaced, and the best prices of the last such book.
    pub(super) snapshots: u64,
    best_bid: u128,
    best_ask: Option<u128>,
    /// The numbers of the first rows that have a crossed book and a crossed quote.
    pub(super) crossed_book: Option<u64>,
    pub(super) crossed_quote: Option<u64>,
    pub(super) lacks_sides: bool,
    pub(super) has_levels: bool,
    pub(super) has_orders: bool,
    /// The highest origin of any level.
    pub(super) origin: Origin,
}

impl Survey {
    pub(super) fn add(&mut self, row: &Row) {
        self.check(row);
        match row.event {
            Event::Trade { price: price @ 1.., .. } => {
                self.check_tick(price);
                self.trade(row.time, (price, price), TRADE_PAUSE_MAX_NS)
            }
            Event::Candle { prices: [_, high, low, _], .. } => {
                self.trade(row.time, (low, high), candle_length(row) / 2)
            }
            _ => {}
        }
        let of_book = match row.event {
            Event::Level { quantity, .. }
            | Event::Order { quantity, .. }
            | Event::Fill { quantity, .. }
            | Event::Band { quantity, .. } => quantity,
            Event::Top { quantities: [bids, asks], .. } => bids.max(asks),
            _ => 0,
        };
        self.book_quantity_max = self.book_quantity_max.max(of_book);
        if row.time > 0 {
            self.cover(row.event.topic(), (row.time, row.until()));
        }
        match row.event {
            Event::Trade { price, quantity, .. } | Event::Fill { price, quantity, .. } => {
                self.numbers(&[price], &[quantity]);
                self.begin(row.time, price);
            }
            Event::Candle { prices, volume, bought, .. } => {
                self.numbers(&prices, &[]);
                self.volumes.add(volume);
                self.volumes.divisor = divisor(self.volumes.divisor, bought);
                self.begin(row.time, prices[0]);
                self.share((volume > 0).then(|| volume / crate::path::TRADES_MAX as u128));
                self.candle_ns = self.candle_ns.max(candle_length(row));
            }
            Event::Level { side, price, quantity, origin } => {
                self.has_levels = true;
                self.origin = self.origin.max(origin);
                self.resting(row.time, Some(side), price, quantity);
            }
            Event::Order { side, price, quantity, .. } => {
                self.has_orders = true;
                self.resting(row.time, side, price, quantity);
            }
            Event::Top { prices, quantities } => {
                self.numbers(&prices, &quantities);
                self.begin(row.time, prices[0]);
            }
            Event::Band { mean, quantity, .. } => {
                self.numbers(&[], &[quantity]);
                self.begin(row.time, mean);
            }
            Event::Clear { .. }
            | Event::Cancel { .. }
            | Event::Ticker { .. }
            | Event::Funding { .. }
            | Event::Gap => {}
        }
    }

    /// Finds the rows that are not played as they are.
    fn check(&mut self, row: &Row) {
        match row.event {
            Event::Trade { taker: None, .. } => self.lacks_sides = true,
            Event::Top { prices: [bid, ask], .. } if ask > 0 && bid >= ask => {
                self.crossed_quote.get_or_insert(row.number);
            }
            Event::Clear { side, until } => {
                self.snapshots += u64::from(side.is_none() && until.is_none());
                self.best_bid = 0;
                self.best_ask = None;
            }
            Event::Level { side, price: price @ 1.., quantity: 1.., origin: Origin::Refresh } => {
                match side {
                    Side::Buy => self.best_bid = self.best_bid.max(price),
                    Side::Sell => self.best_ask = Some(self.best_ask.unwrap_or(price).min(price)),
                }
                if self.best_ask.is_some_and(|ask| self.best_bid >= ask) {
                    self.crossed_book.get_or_insert(row.number);
                }
            }
            _ => {}
        }
    }

    pub(super) fn join(&mut self, other: &Survey) {
        self.snapshots += other.snapshots;
        for topic in Topic::ALL {
            other.span(topic).into_iter().for_each(|span| self.cover(topic, span));
        }
        let has_other_tick = self.prices.count > 0 && self.prices.divisor != other.prices.divisor;
        self.may_change_tick |= other.may_change_tick || has_other_tick;
        self.prices.join(&other.prices);
        self.quantities.join(&other.quantities);
        self.book_quantity_max = self.book_quantity_max.max(other.book_quantity_max);
        self.volumes.join(&other.volumes);
        self.price = self.price.into_iter().chain(other.price).min();
        self.share(other.share_min);
        self.candle_ns = self.candle_ns.max(other.candle_ns);
        self.has_levels |= other.has_levels;
        self.has_orders |= other.has_orders;
        self.origin = self.origin.max(other.origin);
    }

    pub(super) fn span(&self, topic: Topic) -> Option<Span> {
        self.spans[topic as usize]
    }

    pub(super) fn total_span(&self) -> Option<Span> {
        self.spans.into_iter().flatten().reduce(both)
    }

    /// Whether many trades show one tick throughout.
    pub(super) fn has_constant_tick(&self) -> bool {
        self.candle_ns == 0 && self.prices.count >= NUMBERS_MIN && !self.may_change_tick
    }

    fn check_tick(&mut self, price: u128) {
        let (last, in_a_row) = self.round_prices;
        let tick = self.prices.divisor;
        if price != last && tick > 0 {
            let rest = price % tick.saturating_mul(10);
            let in_a_row = if rest == 0 { in_a_row + 1 } else { 0 };
            let gets_finer = self.prices.count > 3 * ROUND_PRICES_MIN && !rest.is_multiple_of(tick);
            self.may_change_tick |= gets_finer || in_a_row >= ROUND_PRICES_MIN;
            self.round_prices = (price, in_a_row);
        }
    }

    fn trade(&mut self, time: u64, prices: (u128, u128), pause_max: u64) {
        self.traded = Some(both(self.traded.unwrap_or(prices), prices));
        if let Some((_, last)) = self.span(Topic::Trades)
            && time > last + pause_max
            && self.holes.len() < HOLES_MAX
        {
            Arc::make_mut(&mut self.holes).push((last, time));
        }
    }

    fn cover(&mut self, topic: Topic, span: Span) {
        self.spans[topic as usize] = Some(both(self.span(topic).unwrap_or(span), span));
    }

    fn numbers(&mut self, prices: &[u128], quantities: &[u128]) {
        prices.iter().for_each(|price| self.prices.add(*price));
        quantities.iter().for_each(|quantity| self.quantities.add(*quantity));
    }

    fn share(&mut self, share: Option<u128>) {
        self.share_min = self.share_min.into_iter().chain(share).min();
    }

    fn begin(&mut self, time: u64, price: u128) {
        if price > 0 && self.price.is_none_or(|(first, _)| time < first) {
            self.price = Some((time, price));
        }
    }

    fn resting(&mut self, time: u64, side: Option<Side>, price: u128, quantity: u128) {
        self.numbers(&[price], &[quantity]);
        if side == Some(Side::Buy) && quantity > 0 && self.price.is_none_or(|it| it.0 == time) {
            self.price = self.price.max(Some((time, price)));
        }
    }
}

/// A candle's close time is in its last millisecond.
fn candle_length(row: &Row) -> u64 {
    (row.until().saturating_sub(row.time) / MILLISECOND_NS + 1) * MILLISECOND_NS
}

fn both<T: Ord>(one: (T, T), other: (T, T)) -> (T, T) {
    (one.0.min(other.0), one.1.max(other.1))
}
