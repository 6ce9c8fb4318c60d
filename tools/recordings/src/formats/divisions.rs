//! Finds a column without a role that divides the rows of a table into several markets. It follows all rows,
//! because the second market may begin anywhere.

use std::collections::{BTreeMap, BTreeSet};

use super::columns::Columns;
use super::description::flag;
use super::file_market::is_market_word;
use super::layout::{Column, Layout};
use super::number::{self, is_missing};
use super::records::{shown, time_in};
use super::sample::Sample;
use super::vocabulary::{means, plain};
use crate::captures::listing::split_symbol;
use crate::interval::Interval;
use crate::symbol::SYMBOLS_MAX;

const VENUES: [&str; 20] = [
    "binance",
    "bitfinex",
    "bitflyer",
    "bitget",
    "bithumb",
    "bitmex",
    "bitstamp",
    "bybit",
    "coinbase",
    "deribit",
    "gate",
    "gemini",
    "huobi",
    "hyperliquid",
    "kraken",
    "kucoin",
    "mexc",
    "okex",
    "okx",
    "upbit",
];
const LABEL_BYTES_MAX: usize = 100;
/// Two values have prices of their own if the price jumps this many times further between them than within one.
const JUMP_FACTOR: u128 = 4;
const RETURNS_MIN: u64 = 8;

/// Whether the first cells of a column could name markets: they are words or whole numbers, and they repeat.
pub(super) fn is_label<'a>(name: &str, cells: impl Iterator<Item = &'a [u8]>) -> bool {
    // These divide the trades of one market into those at the bid and those at the ask.
    if ["direction", "maker", "taker"].iter().any(|word| plain(name).contains(word)) {
        return false;
    }
    let mut values = BTreeSet::new();
    let mut count = 0;
    for cell in cells {
        count += 1;
        if values.insert(cell) && is_measurement(cell) {
            return false;
        }
    }
    // A sample with very many symbols has each only once.
    names_market(name)
        || values.len() <= count / 2 + 1
        || values.iter().take(2).all(|value| is_market(value))
}

fn is_measurement(cell: &[u8]) -> bool {
    let digits = cell.strip_suffix(b".0").unwrap_or(cell);
    let is_whole = digits.iter().all(u8::is_ascii_digit);
    let is_numeric = cell.iter().all(|byte| b"0123456789.,:+-e%".contains(byte));
    cell.len() > LABEL_BYTES_MAX || !is_whole && (is_numeric || time_in(cell).is_some())
}

fn names_market(name: &str) -> bool {
    // Kraken's `market/limit` is the type of an order.
    !name.contains('/')
        && [Column::Venue, Column::OtherSymbol].iter().any(|column| means(name, *column))
}

fn is_venue(value: &[u8]) -> bool {
    let value = plain(&shown(value));
    VENUES.iter().any(|venue| value.starts_with(venue))
}

fn is_interval(value: &[u8]) -> bool {
    !number::is_number(value) && shown(value).parse::<Interval>().is_ok()
}

/// Whether a value is the name of a venue, a market or a pair.
fn is_market(value: &[u8]) -> bool {
    let text = shown(value);
    let pair = split_symbol(&text.replace(['/', '-', '_'], "").to_uppercase());
    is_venue(value) || is_market_word(&text) || pair.is_some_and(|(_, quote)| quote.contains("USD"))
}

/// Whether the column of the venue has codes, such as the letters of the exchanges that report one stock's trades,
/// and all of them have the same prices.
pub(super) fn is_consolidated_tape(columns: &Columns, sample: &Sample, venue: usize) -> bool {
    let price = match columns.layout {
        Layout::Trades => columns.position(Column::Price),
        Layout::Quotes => columns.position(Column::Bid),
        _ => None,
    };
    let codes = sample.values(venue);
    let are_codes =
        codes.len() > 1 && codes.iter().all(|code| code.len() <= 2 || number::is_number(code));
    let Some(price) = price.filter(|_| are_codes) else { return false };
    let symbol = columns.position(Column::Symbol).unwrap_or(usize::MAX);
    let mut markets = BTreeMap::<_, Parts>::new();
    for [symbol, code, price] in sample.rows([symbol, venue, price]) {
        if let Ok(price @ 1..) = number::price(price, None) {
            markets.entry(symbol).or_default().add(code, Point { time: 0, price }, columns.layout);
        }
    }
    markets.values().all(|parts| parts.apart_in_price().is_none())
}

pub(super) fn likely_role(columns: &Columns, position: usize, value: &[u8]) -> Column {
    let is_venue = is_venue(value) || means(&columns.names[position], Column::Venue);
    if is_market_word(&shown(value)) {
        Column::Market
    } else if !is_venue && !columns.has(Column::Symbol) {
        Column::Symbol
    } else if !columns.has(Column::Venue) {
        Column::Venue
    } else {
        Column::Market
    }
}

/// `evidence` says what the rows of the two values do.
pub(super) fn message(
    columns: &Columns,
    position: usize,
    values: [&[u8]; 2],
    evidence: &str,
) -> String {
    let name = columns.reference(position);
    let role = likely_role(columns, position, values[0]);
    let [one, other] = values.map(shown);
    let mut apart = columns.clone();
    apart.set(role, Some(position));
    let mut together = columns.clone();
    together.dismissed.push(position);
    let advice = if is_interval(values[0]) || means(&name, Column::Interval) {
        "Save each interval in a file of its own".to_owned()
    } else {
        format!("If it is the {role}, keep the markets apart with {}", flag(&apart))
    };
    format!(
        "the column `{name}` divides the rows: those of `{one}` and `{other}` {evidence}. {advice}. If all rows \
         are of one market, give {}",
        flag(&together)
    )
}

/// The time of a row, and one of its prices.
#[derive(Clone, Copy)]
pub(super) struct Point {
    pub(super) time: u64,
    pub(super) price: u128,
}

/// Follows the values of one column.
pub(super) struct Divider {
    pub(super) position: usize,
    layout: Layout,
    /// By the index of the market that the other columns name.
    markets: BTreeMap<usize, Parts>,
    /// The number of values in all markets. Beyond the limit of symbols, the column is no longer followed.
    values: usize,
    /// A column that marks only some rows, such as liquidations, says nothing about the prices between them.
    has_empty_cells: bool,
}

/// The rows of one market, by their value in the column.
#[derive(Default)]
struct Parts {
    indices: BTreeMap<Vec<u8>, usize>,
    parts: Vec<Part>,
    current: usize,
    rows: u64,
    /// The number of rows whose value is not that of the row above, and of those that also keep its time.
    switches: u64,
    switches_at_one_time: u64,
    /// The number of switches at which the price changes by more than a quarter.
    jumps: u64,
    /// The number of rows that have the time of the last row with their value.
    repeated_times: u64,
    /// The number of switches to a known value, and the sums of their distances in price: to the row above, and to
    /// the last row with that value.
    returns: u64,
    distance_between: u128,
    distance_within: u128,
    /// The common divisor of the distances at switches.
    tick: u128,
}

struct Part {
    value: Vec<u8>,
    earliest: u64,
    latest: u64,
    last: Point,
}

impl Divider {
    pub(super) fn new(position: usize, layout: Layout) -> Divider {
        Divider { position, layout, markets: BTreeMap::new(), values: 0, has_empty_cells: false }
    }

    pub(super) fn add(&mut self, market: usize, value: &[u8], point: Point) {
        self.has_empty_cells |= is_missing(value);
        if self.values > 2 * SYMBOLS_MAX || value.len() > LABEL_BYTES_MAX || is_missing(value) {
            return;
        }
        let parts = self.markets.entry(market).or_default();
        let before = parts.parts.len();
        parts.add(value, point, self.layout);
        self.values += parts.parts.len() - before;
    }

    /// The message, if the column divides the rows so far.
    pub(super) fn rejection(&self, columns: &Columns) -> Option<String> {
        let name = &columns.names[self.position];
        let is_named =
            names_market(name) || self.layout == Layout::Candles && means(name, Column::Interval);
        self.markets.values().find_map(|parts| {
            let (pair, evidence) = match parts.simultaneous(is_named, self.layout) {
                Some(pair) => (pair, "cover the same time"),
                None if self.has_empty_cells => return None,
                None => (parts.apart_in_price()?, "have prices of their own"),
            };
            Some(message(columns, self.position, pair.map(|part| &part.value[..]), evidence))
        })
    }
}

impl Parts {
    fn add(&mut self, value: &[u8], point: Point, layout: Layout) {
        self.rows += 1;
        let above = self.parts.get(self.current);
        let is_same = above.is_some_and(|part| part.value == value);
        let above = above.map(|part| part.last);
        let known = if is_same { Some(self.current) } else { self.indices.get(value).copied() };
        let own = known.map(|index| self.parts[index].last);
        self.repeated_times += u64::from(own.is_some_and(|own| own.time == point.time));
        // The levels of one book differ in price, and a column may number them.
        let is_in_book =
            layout.has_row_per_level() && above.is_some_and(|above| above.time == point.time);
        if let Some(above) = above.filter(|_| !is_same) {
            self.switches += 1;
            if !is_in_book {
                self.compare(point, above, own);
            }
        }
        self.current = known.unwrap_or(self.parts.len());
        if known.is_none() {
            self.indices.insert(value.to_vec(), self.current);
            let time = point.time;
            self.parts.push(Part {
                value: value.to_vec(),
                earliest: time,
                latest: time,
                last: point,
            });
        }
        let part = &mut self.parts[self.current];
        part.earliest = part.earliest.min(point.time);
        part.latest = part.latest.max(point.time);
        part.last = above.filter(|_| is_in_book).unwrap_or(point);
    }

    fn compare(&mut self, point: Point, above: Point, own: Option<Point>) {
        let distance = point.price.abs_diff(above.price);
        self.switches_at_one_time += u64::from(point.time == above.time);
        self.jumps += u64::from(distance > point.price.min(above.price) / 4);
        self.tick = number::divisor(self.tick, distance);
        if let Some(own) = own {
            self.returns += 1;
            self.distance_between = self.distance_between.saturating_add(distance);
            self.distance_within =
                self.distance_within.saturating_add(point.price.abs_diff(own.price));
        }
    }

    /// Whether the rows of each value stand together.
    fn is_in_blocks(&self) -> bool {
        self.switches + 1 == self.parts.len() as u64
    }

    /// Two parts that each are a series of their own for the same time.
    fn simultaneous(&self, is_named: bool, layout: Layout) -> Option<[&Part; 2]> {
        let pair = self.overlapping(is_named)?;
        let has_row_per_time = !matches!(layout, Layout::Trades | Layout::AggregateTrades);
        // Candles also have one time twice where two downloads meet, but not throughout.
        let shares_times = has_row_per_time
            && self.switches_at_one_time >= RETURNS_MIN.max(self.switches / 3)
            && self.repeated_times <= self.switches_at_one_time / 50
            && self.returns > self.switches / 2;
        let are_markets =
            is_named || pair.iter().all(|part| is_market(&part.value) || is_interval(&part.value));
        (are_markets || self.is_in_blocks() || shares_times).then_some(pair)
    }

    fn apart_in_price(&self) -> Option<[&Part; 2]> {
        let [first, second, ..] = self.parts.as_slice() else { return None };
        // An option with a few trades may jump at each of them.
        let has_long_blocks =
            self.is_in_blocks() && self.rows > RETURNS_MIN * self.parts.len() as u64;
        let always_jumps = self.jumps == self.switches
            && (has_long_blocks || self.returns >= RETURNS_MIN)
            && !number::is_number(&first.value);
        (always_jumps || self.has_own_prices()).then_some([first, second])
    }

    /// Two parts that share most of the time of the shorter one, or any time if the column is known to name markets.
    fn overlapping(&self, is_named: bool) -> Option<[&Part; 2]> {
        let mut parts = Vec::from_iter(&self.parts);
        parts.sort_by_key(|part| part.earliest);
        let mut pairs = parts.windows(2).map(|pair| [pair[0], pair[1]]);
        pairs.find(|[one, next]| {
            let shorter = (one.latest - one.earliest).min(next.latest - next.earliest);
            let shared = one.latest.min(next.latest).checked_sub(next.earliest);
            shared.is_some_and(|shared| is_named || shared > shorter / 2)
        })
    }

    /// Trades also jump between bid and ask, but by few ticks. A column such as `mid` has many values, each with
    /// one price, whereas the price of a market moves.
    fn has_own_prices(&self) -> bool {
        let is_price = |part: &Part| {
            let value = number::price(&part.value, None).unwrap_or(0);
            value.abs_diff(part.last.price) < part.last.price / 10
        };
        let distance = self.distance_between / JUMP_FACTOR;
        self.returns >= RETURNS_MIN.max(3 * self.parts.len() as u64)
            && (1..distance).contains(&self.distance_within)
            && distance > self.tick.saturating_mul(self.returns.into())
            && !self.parts.iter().all(is_price)
    }
}
