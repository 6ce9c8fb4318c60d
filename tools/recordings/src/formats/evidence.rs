//! The checks of the rows of each kind of table. Each returns the evidence against a reading.
//!
//! The checks ask what most rows do, because real files have single rows of any form.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use protocol::Side;

use super::columns::Columns;
use super::layout::{Column, Layout};
use super::records::{shown, time_in};
use super::sample::{Entry, Sample, SampleRow, is_usual};
use super::sides::SideReader;
use super::vocabulary::{is_one_of, means, plain};
use crate::date::WrittenTime;

/// A pattern that real data has now and then counts only from this many cases on.
const CASES_MIN: usize = 20;
/// Values that only tables of orders or of a book's events have.
const BOOK_EVENTS: [&str; 9] =
    ["add", "insert", "modify", "cancel", "delete", "remove", "quote", "depth", "book"];

/// Parts of the names that only tickers have, and of those that only trades have.
const TICKER_WORDS: [&str; 5] = ["24h", "bid", "ask", "last", "prevclose"];
const TRADE_WORDS: [&str; 4] = ["tradeid", "tradeprice", "buyermaker", "takerside"];

type Markets<'a> = [Vec<SampleRow<'a>>];

pub(super) fn against(columns: &Columns, sample: &Sample) -> Option<String> {
    let markets = &sample.markets(columns);
    match columns.layout {
        Layout::Candles => repeated_range(markets)
            .filter(|_| !opens_at_last_close(markets))
            .or_else(|| list_of_tickers(columns, markets))
            .or_else(|| sizes_as_prices(columns, markets)),
        Layout::Trades | Layout::AggregateTrades => against_trades(columns, sample, markets)
            .or_else(|| unknown_sides(columns, sample))
            .or_else(|| sides_of_makers(markets).filter(|_| columns.buy.is_none())),
        Layout::Quotes => level_column(columns, sample)
            .or_else(|| ladders(markets))
            .or_else(|| steps_through_levels(markets))
            .or_else(|| crossed(markets)),
        Layout::BookSnapshots => removals(markets).or_else(|| crossed(markets)),
        Layout::NestedBooks => removals(markets).or_else(|| crossed(markets)).or_else(|| {
            unsteady_depth(steps(markets).map(|(row, next)| [&row.entries, &next.entries]))
        }),
        Layout::Levels if !columns.has(Column::Side) => {
            Some("no column divides the rows into bids and asks".to_owned())
        }
        Layout::Levels | Layout::LevelPairs => {
            let books = moments(markets);
            let steps = books.windows(2).map(|pair| [&pair[0].entries, &pair[1].entries]);
            incomplete_books(&books).or_else(|| removals(markets)).or_else(|| unsteady_depth(steps))
        }
        Layout::BookChanges => order_column(columns, sample).filter(|_| columns.has_order_ids()),
        Layout::Bands | Layout::Tickers | Layout::FundingRates => None,
    }
}

/// Whether the header names the kind so clearly that the evidence against it is only a doubt. The rows that a test
/// makes up often look like those of another kind.
pub(super) fn is_only_doubt(columns: &Columns, sample: &Sample) -> bool {
    let markets = &sample.markets(columns);
    let has_word = |words: &[&str]| {
        columns.names.iter().any(|name| words.iter().any(|word| plain(name).contains(word)))
    };
    match columns.layout {
        _ if !columns.has_header => false,
        Layout::Candles => !has_word(&TICKER_WORDS) && has_even_steps(markets),
        Layout::Trades | Layout::AggregateTrades => {
            let are_sides_clear = unknown_sides(columns, sample).is_none()
                && (has_word(&["takerside"]) || sides_of_makers(markets).is_none());
            let are_only_sizes_odd = !has_word(&TICKER_WORDS)
                && against_trades(columns, sample, markets) == running_total(columns, markets);
            let is_mixed = columns.unexplained().into_iter().any(|at| has_book_events(sample, at));
            are_sides_clear && !is_mixed && (has_word(&TRADE_WORDS) || are_only_sizes_odd)
        }
        _ => false,
    }
}

/// The evidence against trades, whatever their sides mean.
pub(super) fn against_trades(
    columns: &Columns,
    sample: &Sample,
    markets: &Markets,
) -> Option<String> {
    level_column(columns, sample)
        .or_else(|| order_column(columns, sample))
        .or_else(|| sorted_by_price(markets))
        .or_else(|| ladders(markets))
        .or_else(|| bursts_of_levels(markets))
        .or_else(|| removals(markets).filter(|_| rows(markets).count() >= CASES_MIN))
        .or_else(|| running_total(columns, markets))
}

/// Whether most times have more than a bid and an ask.
pub(super) fn has_depth(columns: &Columns, sample: &Sample) -> bool {
    let moments = moments(&sample.markets(columns));
    Share::of(moments.iter().map(|moment| moment.rows > 2)).above(50, 1).is_some()
}

pub(super) fn has_removals(columns: &Columns, sample: &Sample) -> bool {
    removals(&sample.markets(columns)).is_some()
}

/// The number of buys that are cheaper than the sell next to them.
pub(super) fn cheaper_buys(columns: &Columns, sample: &Sample) -> usize {
    share_of_cheaper_buys(&sample.markets(columns)).found
}

/// How many of some cases show a pattern.
struct Share {
    found: usize,
    cases: usize,
}

impl Share {
    fn of(cases: impl Iterator<Item = bool>) -> Share {
        let mut share = Share { found: 0, cases: 0 };
        for is_found in cases {
            share.found += usize::from(is_found);
            share.cases += 1;
        }
        share
    }

    fn above(self, percent: usize, cases_min: usize) -> Option<Share> {
        (self.cases >= cases_min && self.found * 100 > self.cases * percent).then_some(self)
    }
}

impl fmt::Display for Share {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} of its first {}", self.found, self.cases)
    }
}

fn rows<'a>(markets: &'a Markets) -> impl Iterator<Item = &'a SampleRow<'a>> {
    markets.iter().flatten()
}

/// Each row with the next one of its market.
fn steps<'a>(markets: &'a Markets) -> impl Iterator<Item = (&'a SampleRow<'a>, &'a SampleRow<'a>)> {
    markets.iter().flat_map(|rows| rows.iter().zip(rows.iter().skip(1)))
}

/// The rows of one market at one time.
#[derive(Default)]
struct Moment {
    rows: usize,
    entries: Vec<Entry>,
}

fn moments(markets: &Markets) -> Vec<Moment> {
    let mut moments = BTreeMap::<_, Moment>::new();
    for (market, rows) in markets.iter().enumerate() {
        for row in rows.iter().filter(|row| !row.entries.is_empty()) {
            let moment = moments.entry((market, row.time)).or_default();
            moment.rows += 1;
            moment.entries.extend(&row.entries);
        }
    }
    moments.into_values().collect()
}

impl Moment {
    fn prices(&self) -> usize {
        BTreeSet::from_iter(self.entries.iter().map(|entry| entry.price)).len()
    }

    /// Whether its rows have bids below asks, and each price once.
    fn is_book(&self) -> bool {
        self.rows > 1
            && is_crossed(&self.entries) == Some(false)
            && self.prices() == self.entries.len()
    }

    /// Whether it is a book, or could be one side of a book, or a book whose sides are not known.
    fn is_ladder(&self) -> bool {
        let is_distinct = self.prices() == self.entries.len();
        if is_crossed(&self.entries).is_none() {
            return is_distinct && self.rows > 2;
        }
        // Some books name each side by what a taker can do there.
        let swap = |entry: &Entry| Entry { side: entry.side.map(Side::opposite), ..*entry };
        let swapped = Vec::from_iter(self.entries.iter().map(swap));
        self.is_book() || is_distinct && self.rows > 3 && is_crossed(&swapped) == Some(false)
    }
}

/// `None` unless there are both sides.
fn is_crossed(entries: &[Entry]) -> Option<bool> {
    let prices = |side| {
        entries.iter().filter(move |entry| entry.side == Some(side)).map(|entry| entry.price)
    };
    Some(prices(Side::Buy).max()? >= prices(Side::Sell).min()?)
}

/// One large order also trades at many prices at once, but that does not happen at most times.
fn ladders(markets: &Markets) -> Option<String> {
    let moments_min = if rows(markets).count() >= CASES_MIN { 1 } else { 3 };
    let share = Share::of(moments(markets).iter().map(Moment::is_ladder)).above(50, moments_min)?;
    Some(format!("at {share} times the rows form a ladder of prices, like the levels of a book"))
}

/// Finds one book in which each level has the time of its last change.
fn sorted_by_price(markets: &Markets) -> Option<String> {
    let price = |row: &SampleRow| row.entries.first().map(|entry| entry.price);
    Share::of(steps(markets).map(|(row, next)| row.time < next.time)).above(10, CASES_MIN)?;
    Share::of(steps(markets).map(|(row, next)| row.time > next.time)).above(10, CASES_MIN)?;
    let directions = Vec::from_iter(steps(markets).map(|(row, next)| price(row).cmp(&price(next))));
    let goes_on = directions.windows(2).map(|pair| pair[0].is_ne() && pair[0] == pair[1]);
    let share = Share::of(goes_on).above(90, CASES_MIN)?;
    Some(format!(
        "{share} rows are in the order of their prices and not of their times, like the levels of a book"
    ))
}

/// Finds books whose levels each got the time at which they were written, a moment after each other.
fn bursts_of_levels(markets: &Markets) -> Option<String> {
    let rows = markets.first()?;
    let time = |row: &SampleRow| time_in(row.time[0]).map_or(0, WrittenTime::as_utc);
    let mean_pause = time(rows.first()?).abs_diff(time(rows.last()?)) / rows.len() as u64;
    let bursts = rows.chunk_by(|row, next| time(row).abs_diff(time(next)) < mean_pause);
    let bursts = Vec::from_iter(bursts.map(|rows| Moment {
        rows: rows.len(),
        entries: rows.iter().flat_map(|row| row.entries.clone()).collect(),
    }));
    let are_alike = |pair: &[Moment]| pair[0].rows == pair[1].rows && pair[0].is_ladder();
    let share = Share::of(bursts.windows(2).map(are_alike)).above(50, 3)?;
    Some(format!(
        "{share} bursts of rows are ladders of prices of one length, like the levels of a book"
    ))
}

/// A book keeps about its number of levels. Of its changes, any number come at once.
fn unsteady_depth<'a>(steps: impl Iterator<Item = [&'a Vec<Entry>; 2]>) -> Option<String> {
    let jumps = steps.map(|[book, next]| book.len().abs_diff(next.len()) > 1 + book.len() / 5);
    let share = Share::of(jumps).above(40, CASES_MIN)?;
    Some(format!("the number of levels jumps in {share} books, like that of the changes of a book"))
}

fn incomplete_books(moments: &[Moment]) -> Option<String> {
    if moments.is_empty() {
        return Some("no row has a price and a size".to_owned());
    }
    let share = Share::of(moments.iter().map(|moment| !moment.is_book())).above(25, 1)?;
    Some(format!(
        "at {share} times the rows are no whole book, which has bids below asks and each price once"
    ))
}

/// Finds levels whose rows each have a time of their own. A real spread cannot keep growing or shrinking.
fn steps_through_levels(markets: &Markets) -> Option<String> {
    let is_inside =
        |inner: &SampleRow, outer: &SampleRow| match (&inner.entries[..], &outer.entries[..]) {
            ([bid, ask], [lower, higher]) => lower.price < bid.price && ask.price < higher.price,
            _ => false,
        };
    let outward = Share::of(steps(markets).map(|(row, next)| is_inside(row, next)));
    let inward = Share::of(steps(markets).map(|(row, next)| is_inside(next, row)));
    let share = outward.above(60, CASES_MIN).or(inward.above(60, CASES_MIN))?;
    Some(format!(
        "in {share} rows, bid and ask step in opposite directions, like the levels of a book"
    ))
}

/// A snapshot may round a tiny size to 0, but not in many rows.
fn removals(markets: &Markets) -> Option<String> {
    let has_removal = |row: &SampleRow| row.entries.iter().any(|entry| entry.size == 0);
    let share = Share::of(rows(markets).map(has_removal)).above(10, 1)?;
    Some(format!(
        "{share} rows have a price with the size 0, like the changes of a book (`outcry feed record` saves \
         those with their snapshots)"
    ))
}

fn crossed(markets: &Markets) -> Option<String> {
    let share = Share::of(rows(markets).filter_map(|row| is_crossed(&row.entries))).above(50, 1)?;
    Some(format!(
        "{share} rows have a bid at or above an ask, as if bids and asks, or prices and sizes, were swapped"
    ))
}

/// The candles of a stablecoin repeat their high and low too, but there one move of the close spans the range.
fn repeated_range(markets: &Markets) -> Option<String> {
    let moves = steps(markets).filter_map(|(row, next)| {
        let [_, high, low, close] = row.candle?;
        let [_, next_high, next_low, next_close] = next.candle?;
        if row.time == next.time {
            return None;
        }
        if close == next_close {
            // In a quiet market, only the volume moves.
            let is_inside = low < close && close < high && [high, low] == [next_high, next_low];
            return is_small_change(row, next).filter(|_| is_inside);
        }
        let is_wide = high.abs_diff(low) > 4 * close.abs_diff(next_close);
        Some(is_wide && (high == next_high || low == next_low))
    });
    let share = Share::of(moves).above(60, 5)?;
    Some(format!(
        "at {share} moves of the price or the volume, the high or the low is repeated, as in a ticker with the range of a day"
    ))
}

/// The open of a ticker is that of a day ago.
fn opens_at_last_close(markets: &Markets) -> bool {
    is_usual(steps(markets).filter_map(|(row, next)| {
        let [open, .., close] = row.candle?;
        let [next_open, .., next_close] = next.candle?;
        // The newest row may be the first.
        (close != next_close).then_some(next_open == close || open == next_close)
    }))
}

/// Whether the candles join each other far better if their opens are taken for their closes.
pub(super) fn has_swapped_open(columns: &Columns, sample: &Sample) -> bool {
    let markets = sample.markets(columns);
    // A time that is a number is ordered by its digits.
    let order = |row: &SampleRow| (time_of(row), row.time[0].len(), row.time.concat());
    let joins_swapped = steps(&markets).filter_map(|(row, next)| {
        let [earlier, later] = if order(row) < order(next) { [row, next] } else { [next, row] };
        let [open, .., close] = earlier.candle?;
        let [next_open, .., next_close] = later.candle?;
        let gaps = [next_open.abs_diff(close), next_close.abs_diff(open)];
        (gaps[0] != gaps[1] && order(row) != order(next)).then_some(gaps[1] < gaps[0])
    });
    columns.layout == Layout::Candles && Share::of(joins_swapped).above(85, CASES_MIN).is_some()
}

/// 0 if it cannot be read.
fn time_of(row: &SampleRow) -> u64 {
    let [date, clock, close] = row.time;
    let whole = time_in(&[date, b" ", clock].concat());
    whole.or_else(|| time_in(date)).or_else(|| time_in(close)).map_or(0, WrittenTime::as_utc)
}

/// A ticker has the times at which somebody asked for it.
fn has_even_steps(markets: &Markets) -> bool {
    let mut lengths =
        Vec::from_iter(steps(markets).map(|(row, next)| time_of(row).abs_diff(time_of(next))));
    lengths.sort_unstable();
    lengths.chunk_by(u64::eq).any(|equal| 3 * equal.len() > 2 * lengths.len())
}

fn list_of_tickers(columns: &Columns, markets: &Markets) -> Option<String> {
    columns.names.iter().find(|name| means(name, Column::Bid))?;
    let share = Share::of(markets.iter().map(|rows| rows.len() == 1)).above(90, 2)?;
    Some(format!("{share} symbols have a single row with a bid, as in a list of tickers"))
}

/// Without a header, a row such as bid, ask, bid size and ask size can look like a very long candle.
fn sizes_as_prices(columns: &Columns, markets: &Markets) -> Option<String> {
    let candles = rows(markets).filter(|_| !columns.has_header).filter_map(|row| row.candle);
    let is_odd = |[open, high, low, close]: [u128; 4]| {
        high > 3 * low || low > open.min(close) || high < open.max(close)
    };
    let share = Share::of(candles.map(is_odd)).above(50, 5)?;
    Some(format!("in {share} rows the four numbers do not look like open, high, low and close"))
}

/// The sizes of trades differ widely. The volume of a day changes only a little from one row to the next.
fn running_total(columns: &Columns, markets: &Markets) -> Option<String> {
    let position = columns.position(Column::Quantity)?;
    let is_volume = !columns.has_header || plain(columns.names.get(position)?).contains("vol");
    let has_day = columns.names.iter().any(|name| plain(name).contains("24h"));
    if !is_volume && !has_day {
        return None;
    }
    let changes = steps(markets).filter_map(|(row, next)| is_small_change(row, next));
    let share = Share::of(changes).above(80, 4)?;
    let name = columns.reference(position);
    Some(format!(
        "`{name}` moves by less than 5 % in {share} changes, like the total of a day in a ticker"
    ))
}

/// `None` if the size stays as it is.
fn is_small_change(row: &SampleRow, next: &SampleRow) -> Option<bool> {
    let size = row.entries.first()?.size;
    let change = size.abs_diff(next.entries.first()?.size);
    (change > 0).then_some(change < size / 20)
}

fn share_of_cheaper_buys(markets: &Markets) -> Share {
    let changes = steps(markets).filter_map(|(row, next)| {
        let pair = [*row.entries.first()?, *next.entries.first()?];
        if pair[0].price == pair[1].price {
            return None;
        }
        is_crossed(&pair).map(|is_buy_higher| !is_buy_higher)
    });
    Share::of(changes)
}

/// Takers buy at the ask and sell at the bid, so a buy is seldom cheaper than the sell next to it.
fn sides_of_makers(markets: &Markets) -> Option<String> {
    let share = share_of_cheaper_buys(markets);
    // With few cases, only a pattern without exception counts.
    let percent = if share.cases < 2 * CASES_MIN { 99 } else { 75 };
    let share = share.above(percent, CASES_MIN / 2)?;
    Some(format!(
        "at {share} changes of the side, the buy is cheaper than the sell: the side is the maker's, as at \
         Coinbase, or the rows are levels of a book"
    ))
}

pub(super) fn unknown_sides(columns: &Columns, sample: &Sample) -> Option<String> {
    let position = columns.position(Column::Side)?;
    let mut reader = SideReader::new(columns);
    let share = Share::of(sample.cells(position).map(|cell| reader.read(cell).is_err()));
    // A single such value is a damaged row, which the reader reports.
    share.above(5, 1).filter(|share| share.found > 1)?;
    let values = Vec::from_iter(sample.values(position).into_iter().map(shown)).join("`, `");
    let name = columns.reference(position);
    Some(format!("`{name}` has the values `{values}`, which do not say whether the taker bought"))
}

fn level_column(columns: &Columns, sample: &Sample) -> Option<String> {
    let is_level = |position: &usize| {
        means(&columns.names[*position], Column::Level) && sample.values(*position).len() > 1
    };
    let position = columns.unexplained().into_iter().find(is_level)?;
    Some(format!("`{}` numbers the levels of a book", columns.reference(position)))
}

fn order_column(columns: &Columns, sample: &Sample) -> Option<String> {
    let is_of_orders = |position: &usize| {
        let name = &columns.names[*position];
        means(name, Column::OrderId)
            || plain(name) == "updatetype"
            || has_book_events(sample, *position)
    };
    let position = columns.unexplained().into_iter().find(is_of_orders)?;
    Some(format!("`{}` belongs to orders or to the changes of a book", columns.reference(position)))
}

fn has_book_events(sample: &Sample, position: usize) -> bool {
    sample.values(position).iter().any(|value| is_one_of(value, &BOOK_EVENTS))
}
