//! The events that the rows of a table stand for.

use std::collections::VecDeque;

use anyhow::{Context, Result, ensure};
use protocol::{MILLISECOND_NS, SECOND_NS, Side};

use super::book_table::ListReader;
use super::divisions::{Divider, Point};
use super::layout::{Column, Layout, Publisher};
use super::names::Names;
use super::number::{self, ONE, flag, is_missing, is_zero};
use super::row::{Event, Name, Notes, Origin, Reader, Row};
use super::sides::SideReader;
use super::table::Table;
use super::{volumes, yahoo};
use crate::interval::Interval;

const WITHOUT_PRICES: &str = "a row has no prices: such rows are left out";
const TOO_EARLY: &str = "the clock begins in 1970: earlier candles are left out";
const WIDENED: &str = "open or close is just outside low and high: such candles are widened";
const QUOTE_VOLUME: &str =
    "Yahoo has the volume of a coin in the quote currency: it is converted at the close";
const BESIDE_CAPITALIZATION: &str = "beside a market capitalization, the volume is in the quote currency: it is \
     divided by the price. If it counts coins or shares, name the capitalization's column with `ignore=` in --table";
const NAMED_AFTER_QUOTE: &str = "the volume is named after the quote currency: it is divided by the price. If it \
     counts coins or shares, give `--table candles`";
const SWAPPED: &str =
    "the volumes in the base and the quote asset are swapped: such rows are corrected";
const NO_VOLUME: &str =
    "no column is known to be the volume: if one is, give --table candles,volume=COLUMN";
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
    sides: SideReader,
    lists: ListReader,
    dividers: Vec<Divider>,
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
        let may_be_volume = |at: &usize| columns.names[*at].to_lowercase().contains("vol");
        if columns.layout == Layout::Candles
            && !columns.has(Column::Volume)
            && columns.unexplained().iter().any(may_be_volume)
        {
            notes.add(1, NO_VOLUME);
        }
        TableReader {
            sides: SideReader::new(columns),
            lists: ListReader::default(),
            dividers: columns.labels.iter().map(|at| Divider::new(*at, columns.layout)).collect(),
            table,
            names,
            notes,
            events: VecDeque::new(),
            current: Row::default(),
        }
    }

    fn read_row(&mut self, row: &mut Row) -> Result<()> {
        let (layout, publisher) =
            (self.table.shape.columns.layout, self.table.shape.columns.publisher);
        if self.lacks_prices() {
            self.notes.add(row.number, WITHOUT_PRICES);
            return Ok(());
        }
        if self.table.is_too_early() {
            self.notes.add(row.number, TOO_EARLY);
            return Ok(());
        }
        let Some(name) = self.names.of_row(&self.table)? else { return Ok(()) };
        row.time = self.table.row_time(layout != Layout::Candles || name != self.current.name)?;
        let is_ordered_by_id = publisher == Publisher::Binance && self.table.has(Column::Id);
        (row.name, row.id) = (name, is_ordered_by_id.then(|| self.id()).transpose()?);
        if self.table.cell(Column::Action) == b"T" && !self.lacks(Column::Price) {
            let trade = self.trade(row.number)?;
            self.events.push_back(trade);
        }
        let event = match layout {
            Layout::Candles => self.candle(row)?,
            Layout::Trades | Layout::AggregateTrades => self.trade(row.number)?,
            Layout::Quotes => self.top()?,
            Layout::BookChanges | Layout::Levels => self.level()?,
            Layout::Bands => self.band()?,
            Layout::Tickers => self.ticker()?,
            Layout::FundingRates => self.funding()?,
            Layout::BookSnapshots => return self.snapshot(),
            Layout::NestedBooks => return self.nested_snapshot(),
            Layout::LevelPairs => {
                let positions =
                    Column::QUOTE.map(|column| self.table.shape.columns.position(column));
                let [bid, ask] = self.level_pair(positions)?;
                self.events.push_back(bid);
                ask
            }
        };
        self.events.push_back(event);
        Ok(())
    }

    fn follow_labels(&mut self, row: &Row) {
        let price = self.events.iter().find_map(|event| match *event {
            Event::Trade { price, .. }
            | Event::Level { price, .. }
            | Event::Top { prices: [price, _], .. }
            | Event::Candle { prices: [.., price], .. } => Some(price).filter(|price| *price > 0),
            Event::Ticker { mark, .. } => Some(mark),
            Event::Funding { .. } | Event::Band { .. } => Some(0),
            _ => None,
        });
        let Some(price) = price else { return };
        for divider in &mut self.dividers {
            let value = self.table.cell_at(Some(divider.position));
            divider.add(row.name, value, Point { time: row.time, price });
        }
    }

    fn lacks(&self, column: Column) -> bool {
        self.table.lacks_price_at(self.table.shape.columns.position(column))
    }

    /// Programs fill the times at which a market was closed with empty cells, NaN or zeros. Some keep the last close.
    fn lacks_prices(&self) -> bool {
        match (self.table.shape.columns.layout, self.table.shape.columns.publisher) {
            (Layout::Candles, _) => {
                Column::OHLC.iter().any(|it| self.lacks(*it))
                    || [Column::Open, Column::High, Column::Low].iter().all(|column| is_zero(self.table.cell(*column)))
                    // Yahoo has no opens for the early years of an index.
                    || (is_zero(self.table.cell(Column::Open)) && self.may_be_from_yahoo())
            }
            (Layout::Trades, Publisher::Unknown | Publisher::Databento) | (Layout::Levels, _) => {
                self.lacks(Column::Price)
            }
            // With a time, such a row is an empty book.
            (layout, _) => {
                let is_empty =
                    |column: &Column| self.lacks(*column) || self.table.cell(*column) == b"[]";
                is_missing(self.table.cell(Column::Time)) && layout.required().iter().all(is_empty)
            }
        }
    }

    /// Users rename the columns of a download.
    fn may_be_from_yahoo(&self) -> bool {
        let shape = &self.table.shape;
        shape.conventions.is_from_yahoo
            || shape.columns.has(Column::AdjustedClose)
            || (shape.columns.has_header && yahoo::is_own_header(&shape.columns))
    }

    fn id(&self) -> Result<u64> {
        let whole = |cell: &[u8]| str::from_utf8(cell).ok()?.trim_end_matches(".0").parse().ok();
        self.table.read(Column::Id, |cell| whole(cell).context("not a whole number"))
    }

    fn candle(&mut self, row: &mut Row) -> Result<Event<u128>> {
        let prices = self.candle_prices(row.number)?;
        let given =
            |column| (!is_missing(self.table.cell(column))).then(|| self.table.quantity(column));
        let mut volume = given(Column::Volume).transpose()?.unwrap_or(0);
        if let Some(Ok(in_quote)) = given(Column::QuoteVolume)
            && volumes::is_swapped(volume, prices[3], in_quote)
        {
            volume = in_quote;
            self.notes.add(row.number, SWAPPED);
        }
        let bought = given(Column::TakerBuyVolume).transpose()?;
        let volume = self.in_base_asset(volume, prices[3], row.number);
        let half = volume / 2 / HALF_VOLUME_STEP * HALF_VOLUME_STEP;
        let bought = bought.unwrap_or(half).min(volume);
        let interval = self.table.shape.conventions.interval;
        let interval = interval
            .context("the length of a candle is not known: give it, as in `--interval 1m`")?;
        row.time = self.table.candle_start(row.time)?;
        Ok(Event::Candle { prices, volume, bought, until: self.close_time(row.time, interval)? })
    }

    fn in_base_asset(&mut self, volume: u128, price: u128, number: u64) -> u128 {
        if self.table.shape.conventions.has_market_wide_volume {
            self.notes.add(number, BESIDE_CAPITALIZATION);
        } else if self.is_volume_named_after_quote() {
            self.notes.add(number, NAMED_AFTER_QUOTE);
        } else if self.table.shape.columns.layout == Layout::Candles && self.is_coin_of_yahoo() {
            self.notes.add(number, QUOTE_VOLUME);
        } else {
            return volume;
        }
        let steps = volume.saturating_mul(ONE / HALF_VOLUME_STEP).checked_div(price);
        steps.unwrap_or(0).saturating_mul(HALF_VOLUME_STEP)
    }

    fn is_volume_named_after_quote(&self) -> bool {
        self.table.shape.conventions.volume_currency.is_some_and(|currency| {
            !volumes::has_base(&String::from_utf8_lossy(self.table.cell(Column::Symbol)), currency)
        })
    }

    fn is_coin_of_yahoo(&self) -> bool {
        let (table, conventions) = (&self.table, &self.table.shape.conventions);
        conventions.is_from_yahoo
            && match table.cell(Column::Symbol) {
                [] => conventions.is_coin,
                ticker => yahoo::is_coin(&String::from_utf8_lossy(ticker)),
            }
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

    fn trade(&mut self, number: u64) -> Result<Event<u128>> {
        let table = &self.table;
        let taker = if table.has(Column::IsBuyerMaker) {
            Some(if table.read(Column::IsBuyerMaker, flag)? { Side::Sell } else { Side::Buy })
        } else {
            table.read(Column::Side, |cell| self.sides.read(cell))?
        };
        let quantity = table.quantity(Column::Quantity)?;
        // Binance's futures have rows in which both are 0.
        let price = match quantity {
            0 => table.price_at(table.shape.columns.position(Column::Price))?,
            _ => table.price(Column::Price)?,
        };
        Ok(Event::Trade { taker, price, quantity: self.in_base_asset(quantity, price, number) })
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
        for positions in self.table.shape.columns.levels.values() {
            self.events.extend(self.level_pair(positions.map(Some))?);
        }
        Ok(())
    }

    fn level_pair(&self, [bid, bids, ask, asks]: [Option<usize>; 4]) -> Result<[Event<u128>; 2]> {
        let level = |side, (price, quantity)| Event::refreshed(side, price, quantity);
        Ok([
            level(Side::Buy, self.resting(bid, bids)?),
            level(Side::Sell, self.resting(ask, asks)?),
        ])
    }

    fn nested_snapshot(&mut self) -> Result<()> {
        self.events.push_back(Event::Clear { side: None, until: None });
        let sides =
            [(Side::Buy, Column::Bid, Column::BidSize), (Side::Sell, Column::Ask, Column::AskSize)];
        for (side, prices, sizes) in sides {
            self.table.read(prices, |cell| {
                let mut last = (0, 0);
                for [price, size] in self.lists.levels(cell, self.table.cell(sizes))? {
                    let price = number::price(price, None)?;
                    // A list of single orders has a price several times in a row.
                    let (last_price, last_quantity) = last;
                    let before = if price == last_price { last_quantity } else { 0 };
                    let quantity = number::quantity(size, None)?.saturating_add(before);
                    self.events.push_back(Event::refreshed(side, price, quantity));
                    last = (price, quantity);
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    fn level(&mut self) -> Result<Event<u128>> {
        let table = &self.table;
        let quantity = table.quantity(Column::Quantity)?;
        ensure!(table.has(Column::Side), "no column has the side: add `side=COLUMN` to --table");
        let side = table.read(Column::Side, |cell| self.sides.read(cell)?.context("no side"))?;
        let origin = if table.shape.columns.layout == Layout::Levels {
            Origin::Refresh
        } else if table.has(Column::IsSnapshot) && table.read(Column::IsSnapshot, flag)? {
            Origin::Snapshot
        } else {
            Origin::Update
        };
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
            (self.table.quantity(Column::Depth)?, self.table.quantity(Column::Notional)?);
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
            self.follow_labels(row);
            self.current = *row;
        }
    }

    fn names(&self) -> &[Name] {
        &self.names.all
    }

    fn notes(&self) -> Notes {
        self.notes.clone()
    }

    fn rejection(&self) -> Option<String> {
        self.dividers.iter().find_map(|divider| divider.rejection(&self.table.shape.columns))
    }
}
