//! The events that the rows of a table stand for.

use std::collections::{BTreeMap, VecDeque};

use anyhow::{Context, Result, bail, ensure};
use feed::time::{MILLISECOND_NS, SECOND_NS};
use protocol::Side;

use super::layout::{Column, Layout, Publisher};
use super::names::Names;
use super::number::{self, ONE, flag, is_missing, is_zero};
use super::row::{Event, Name, Notes, Origin, Reader, Row};
use super::table::{Table, shown};
use super::yahoo;
use crate::interval::Interval;

const WITHOUT_PRICES: &str = "a row has no prices: such rows are left out";
const WIDENED: &str = "open or close is just outside low and high: such candles are widened";
const QUOTE_VOLUME: &str =
    "Yahoo has the volume of a coin in the quote currency: it is converted at the close";
const BIDS: &str =
    "the candles have bids and asks: the bids are played, with the spread of --spread";
/// Open and close may be outside of low and high by this fraction of the price: with a note, and without one.
const EXCESS_MAX: u128 = 100;
const EXCESS_OF_NOISE: u128 = 1_000_000;
/// If a file has no taker buy volume, it is half of the volume, rounded down to this.
const HALF_VOLUME_STEP: u128 = ONE / 100_000;

pub(super) struct TableReader {
    table: Table,
    names: Names,
    notes: Notes,
    /// The events of the current row that are not returned yet.
    events: VecDeque<Event<u128>>,
    current: Row,
    /// For each name: the exchange of its last candle, and the earliest and the latest time so far.
    exchanges: BTreeMap<usize, (Vec<u8>, u64, u64)>,
}

impl TableReader {
    pub(super) fn new(table: Table, names: Names) -> TableReader {
        let (columns, mut notes) = (&table.shape.columns, Notes::default());
        let open = columns.position(Column::Open).and_then(|at| columns.names.get(at));
        if open.is_some_and(|it| it.to_lowercase().contains("bid"))
            && columns.names.iter().any(|it| it.to_lowercase().contains("ask"))
        {
            notes.add(1, BIDS);
        }
        TableReader {
            table,
            names,
            notes,
            events: VecDeque::new(),
            current: Row::default(),
            exchanges: BTreeMap::new(),
        }
    }

    fn read_row(&mut self, row: &mut Row) -> Result<()> {
        let (layout, publisher) =
            (self.table.shape.columns.layout, self.table.shape.columns.publisher);
        if self.lacks_prices() {
            self.notes.add(row.number, WITHOUT_PRICES);
            return Ok(());
        }
        let Some(name) = self.names.of_row(&self.table)? else { return Ok(()) };
        row.time = self.table.row_time(layout != Layout::Candles || name != self.current.name)?;
        let is_ordered_by_id = publisher == Publisher::Binance && self.table.has(Column::Id);
        (row.name, row.id) = (name, is_ordered_by_id.then(|| self.id()).transpose()?);
        if self.table.cell(Column::Action) == b"T" && !self.lacks(Column::Price) {
            self.events.push_back(self.trade()?);
        }
        let event = match layout {
            Layout::Candles => self.candle(row)?,
            Layout::Trades | Layout::AggregateTrades => self.trade()?,
            Layout::Quotes => self.top()?,
            Layout::BookChanges => self.level()?,
            Layout::Bands => self.band()?,
            Layout::Tickers => self.ticker()?,
            Layout::FundingRates => self.funding()?,
            Layout::BookSnapshots => return self.snapshot(),
        };
        self.events.push_back(event);
        Ok(())
    }

    fn lacks(&self, column: Column) -> bool {
        self.table.lacks_price_at(self.table.shape.columns.position(column))
    }

    /// Programs fill the times at which a market was closed with empty cells, NaN or zeros.
    fn lacks_prices(&self) -> bool {
        match (self.table.shape.columns.layout, self.table.shape.columns.publisher) {
            (Layout::Candles, _) => {
                Column::OHLC.iter().any(|it| self.lacks(*it))
                    || Column::OHLC.iter().all(|it| is_zero(self.table.cell(*it)))
            }
            (Layout::Trades, Publisher::Unknown | Publisher::Databento) => {
                self.lacks(Column::Price)
            }
            _ => false,
        }
    }

    fn id(&self) -> Result<u64> {
        let whole = |cell: &[u8]| str::from_utf8(cell).ok()?.trim_end_matches(".0").parse().ok();
        self.table.read(Column::Id, |cell| whole(cell).context("not a whole number"))
    }

    fn candle(&mut self, row: &mut Row) -> Result<Event<u128>> {
        self.check_exchange(row)?;
        let prices = self.candle_prices(row.number)?;
        let given =
            |column| (!is_missing(self.table.cell(column))).then(|| self.table.quantity(column));
        let mut volume = given(Column::Volume).transpose()?.unwrap_or(0);
        if self.has_quote_volume() {
            volume =
                (volume * (ONE / HALF_VOLUME_STEP) / prices[3]).saturating_mul(HALF_VOLUME_STEP);
            self.notes.add(row.number, QUOTE_VOLUME);
        }
        let half = volume / 2 / HALF_VOLUME_STEP * HALF_VOLUME_STEP;
        let bought = given(Column::TakerBuyVolume).transpose()?.unwrap_or(half).min(volume);
        let interval = self.table.shape.conventions.interval;
        let interval = interval
            .context("the length of a candle is not known: give it, as in `--interval 1m`")?;
        if !self.table.has(Column::Time) {
            // The close time is rounded up to the start of the next candle.
            let end = Interval::of_length(row.time).0;
            row.time = end
                .checked_sub(interval.0)
                .filter(|it| *it > 0)
                .context("the candle starts before 1970")?;
        }
        Ok(Event::Candle { prices, volume, bought, until: self.close_time(row.time, interval)? })
    }

    fn has_quote_volume(&self) -> bool {
        let (table, conventions) = (&self.table, &self.table.shape.conventions);
        conventions.is_from_yahoo
            && match table.cell(Column::Symbol) {
                [] => conventions.is_coin,
                ticker => yahoo::is_coin(&String::from_utf8_lossy(ticker)),
            }
    }

    /// A symbol may go on at another exchange, but two exchanges must not cover the same time.
    fn check_exchange(&mut self, row: &Row) -> Result<()> {
        let exchange = self.table.cell(Column::Source);
        if exchange.is_empty() {
            return Ok(());
        }
        let (before, first, last) = self
            .exchanges
            .entry(row.name)
            .or_insert_with(|| (exchange.to_vec(), row.time, row.time));
        ensure!(
            before == exchange || !(*first..=*last).contains(&row.time),
            "the exchanges `{}` and `{}` have candles for the same time: keep the rows of one",
            shown(before),
            shown(exchange)
        );
        exchange.clone_into(before);
        (*first, *last) = (row.time.min(*first), row.time.max(*last));
        Ok(())
    }

    fn candle_prices(&mut self, number: u64) -> Result<[u128; 4]> {
        let price = |column| self.table.price(column);
        let [open, high, low, close] = [
            price(Column::Open)?,
            price(Column::High)?,
            price(Column::Low)?,
            price(Column::Close)?,
        ];
        let (highest, lowest) = (high.max(open).max(close), low.min(open).min(close));
        let excess = (highest - high).max(low - lowest);
        // Without a header, such a row may show that the columns are in another order.
        let columns = &self.table.shape.columns;
        let is_lenient =
            columns.has_header && columns.publisher == Publisher::Unknown && low <= high;
        if excess > open / EXCESS_OF_NOISE {
            ensure!(
                is_lenient && excess <= open / EXCESS_MAX,
                "open or close is not between low and high: {}",
                self.table.advice()
            );
            self.notes.add(number, WIDENED);
        }
        Ok([open, highest, lowest, close])
    }

    /// The last time of a candle. A file may give that, the start of the next candle, or its last whole second.
    fn close_time(&self, time: u64, interval: Interval) -> Result<u64> {
        let is_given =
            self.table.has(Column::Time) && !is_missing(self.table.cell(Column::CloseTime));
        let times = is_given.then(|| self.table.times(Column::CloseTime)).transpose()?;
        Ok(match times.into_iter().flatten().find(|close| *close > time) {
            Some(close) if !(close - time).is_multiple_of(SECOND_NS) => close,
            Some(close) if (close - time) / SECOND_NS % 60 == 59 => {
                close + SECOND_NS - MILLISECOND_NS
            }
            Some(close) => close - MILLISECOND_NS,
            None => interval.after(time) - MILLISECOND_NS,
        })
    }

    fn trade(&self) -> Result<Event<u128>> {
        let table = &self.table;
        let taker = match table.has(Column::IsBuyerMaker) {
            true => {
                Some(if table.read(Column::IsBuyerMaker, flag)? { Side::Sell } else { Side::Buy })
            }
            false => table.read(Column::Side, taker)?,
        };
        let quantity = table.quantity(Column::Quantity)?;
        // Binance's futures have rows in which both are 0.
        let price = match quantity {
            0 => table.price_at(table.shape.columns.position(Column::Price))?,
            _ => table.price(Column::Price)?,
        };
        Ok(Event::Trade { taker, price, quantity })
    }

    fn ticker(&self) -> Result<Event<u128>> {
        let table = &self.table;
        let is_given = |column| !is_missing(table.cell(column));
        let price = |column| match is_given(column) {
            true => table.read(column, |cell| number::price(cell, None)),
            false => Ok(0),
        };
        let time = is_given(Column::FundingTime).then(|| table.times(Column::FundingTime));
        Ok(Event::Ticker {
            mark: price(Column::MarkPrice)?,
            index: price(Column::IndexPrice)?,
            rate: is_given(Column::FundingRate).then(|| self.funding_rate()).transpose()?,
            funding_time: time.transpose()?.map_or(0, |times| times[0]),
        })
    }

    fn funding(&self) -> Result<Event<u128>> {
        let hours = self.table.read(Column::FundingHours, |cell| {
            let hours = if is_missing(cell) { Ok(0) } else { number::exact(cell, None) };
            hours.ok().filter(|it| *it <= 24 * ONE).context("not a number of hours up to 24")
        })?;
        let interval_ns = (hours * 3_600 / ONE) as u64 * SECOND_NS;
        Ok(Event::Funding { rate: self.funding_rate()?, interval_ns })
    }

    fn funding_rate(&self) -> Result<i64> {
        let columns = &self.table.shape.columns;
        let name = columns.position(Column::FundingRate).and_then(|at| columns.names.get(at));
        let is_percent = name.is_some_and(|it| it.contains('%'));
        self.table.read(Column::FundingRate, |cell| number::rate(cell, is_percent))
    }

    fn top(&self) -> Result<Event<u128>> {
        let at = |column| self.table.shape.columns.position(column);
        let (bid, bids) = self.resting(at(Column::Bid), at(Column::BidSize))?;
        let (ask, asks) = self.resting(at(Column::Ask), at(Column::AskSize))?;
        Ok(Event::Top { prices: [bid, ask], quantities: [bids, asks] })
    }

    /// Price and quantity of a level; both are 0 if the book has no such level.
    fn resting(&self, price: Option<usize>, quantity: Option<usize>) -> Result<(u128, u128)> {
        match self.table.lacks_price_at(price) {
            true => Ok((0, 0)),
            false => Ok((self.table.price_at(price)?, self.table.quantity_at(quantity)?)),
        }
    }

    fn snapshot(&mut self) -> Result<()> {
        self.events.push_back(Event::Clear { side: None, until: None });
        for &[bid, bids, ask, asks] in &self.table.shape.columns.levels {
            for (side, price, quantity) in [(Side::Buy, bid, bids), (Side::Sell, ask, asks)] {
                let (price, quantity) = self.resting(Some(price), Some(quantity))?;
                self.events.push_back(Event::Level {
                    side,
                    price,
                    quantity,
                    origin: Origin::Refresh,
                });
            }
        }
        Ok(())
    }

    fn level(&self) -> Result<Event<u128>> {
        let table = &self.table;
        let quantity = table.quantity(Column::Quantity)?;
        let side = table.read(Column::Side, |cell| match cell {
            _ if cell.eq_ignore_ascii_case(b"bid") => Ok(Side::Buy),
            _ if cell.eq_ignore_ascii_case(b"ask") => Ok(Side::Sell),
            _ => bail!("neither bid nor ask"),
        })?;
        let origin =
            if table.read(Column::IsSnapshot, flag)? { Origin::Snapshot } else { Origin::Update };
        let price = table.price_at(table.shape.columns.position(Column::Price))?;
        Ok(Event::Level { side, price, quantity, origin })
    }

    fn band(&self) -> Result<Event<u128>> {
        let mark = self.table.shape.conventions.decimal_mark;
        let side = self.table.read(Column::Percentage, |cell| match cell.strip_prefix(b"-") {
            Some(size) => number::exact(size, mark).map(|_| Side::Buy),
            None => number::exact(cell, mark).map(|_| Side::Sell),
        })?;
        let (quantity, notional) =
            (self.table.quantity(Column::Quantity)?, self.table.quantity(Column::Notional)?);
        // COIN-M gives quantities in contracts of a fixed dollar value, and the notional in the coin.
        let (money, coins) = match self.names.all.first().filter(|it| it.market == "coinm") {
            Some(name) if name.symbol.starts_with("BTCUSD") => (quantity * 100, notional),
            Some(_) => (quantity * 10, notional),
            None => (notional, quantity),
        };
        let money =
            money.checked_mul(ONE).context("the notional is too large: fix or remove the line")?;
        Ok(Event::Band { side, mean: money.checked_div(coins).unwrap_or(0), quantity })
    }
}

/// Databento writes the side of a seller as `A`, for ask.
fn taker(cell: &[u8]) -> Result<Option<Side>> {
    let is_one_of =
        |words: &[&str]| words.iter().any(|it| cell.eq_ignore_ascii_case(it.as_bytes()));
    match cell {
        _ if is_one_of(&["buy", "b", "buyer", "1"]) => Ok(Some(Side::Buy)),
        _ if is_one_of(&["sell", "s", "a", "seller", "-1"]) => Ok(Some(Side::Sell)),
        _ if is_one_of(&["unknown", "n"]) || is_missing(cell) => Ok(None),
        _ => bail!("neither buy nor sell"),
    }
}

impl Reader for TableReader {
    fn read(&mut self, row: &mut Row) -> Result<bool> {
        loop {
            if let Some(event) = self.events.pop_front() {
                *row = Row { event, ..self.current };
                return Ok(true);
            }
            if !self.table.advance(&mut row.number)? {
                return Ok(false);
            }
            self.read_row(row)?;
            self.current = *row;
        }
    }

    fn names(&self) -> &[Name] {
        &self.names.all
    }

    fn notes(&self) -> Notes {
        self.notes.clone()
    }
}
