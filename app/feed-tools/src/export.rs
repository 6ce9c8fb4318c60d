//! Writes the records of a feed as tables: one of books with their signals, and one of trades.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;

use anyhow::{Result, bail, ensure};
use cli_support::progress::Progress;
use history::Value;
use history::read::export::{Format, Schema, Sink, escape_formula};
use history::tables::Kind;
use marketdata::{
    FEED_SOURCES_MAX, FeedCursor, FeedSource, FeedUpdate, Feeds, LevelBook, ObiDepths, Signals,
};
use protocol::feed::{FEED_SCALE_MAX, FeedTraded};
use protocol::{FeedEvent, FeedState, MINUTE_NS, Side, Stamp};

const COLUMNS: [(&str, Kind); 12] = [
    ("receive_time", Kind::Time),
    ("venue", Kind::Text),
    ("symbol", Kind::Text),
    ("state", Kind::Text),
    ("event_time", Kind::Time),
    ("update_id", Kind::Integer),
    ("bid", Kind::Amount),
    ("bid_quantity", Kind::Amount),
    ("ask", Kind::Amount),
    ("ask_quantity", Kind::Amount),
    ("microprice", Kind::Amount),
    ("ofi", Kind::Amount),
];
const TRADE_COLUMNS: [(&str, Kind); 8] = [
    ("receive_time", Kind::Time),
    ("venue", Kind::Text),
    ("symbol", Kind::Text),
    ("event_time", Kind::Time),
    ("trade_id", Kind::Integer),
    ("side", Kind::Text),
    ("price", Kind::Amount),
    ("quantity", Kind::Amount),
];
/// Raw messages do not mark a pause of the recorder, so an older book is not sampled.
const SAMPLED_AGE_MAX_NS: u64 = 10 * MINUTE_NS;

#[derive(Debug, Clone, Copy)]
pub struct RowOptions {
    pub depth: ObiDepths,
    /// The number of best levels of each side that get columns.
    pub levels: u8,
    /// The nanoseconds between samples. Without it, each update is a row.
    pub every: Option<u64>,
}

/// An output file, and the number of its rows.
pub(crate) struct Table {
    sink: Box<dyn Sink>,
    width: usize,
    rows: u64,
}

impl Table {
    pub(crate) fn of_books(path: &Path, file: &File, options: &RowOptions) -> Result<Table> {
        let of_depth = |depth| ["bids", "asks", "obi"].map(|name| format!("{name}_{depth}"));
        let of_level = |level| {
            ["bid_price", "bid_quantity", "ask_price", "ask_quantity"]
                .map(|name| format!("{name}_{level}"))
        };
        let names = Vec::from_iter(
            options.depth.iter().flat_map(of_depth).chain((1..=options.levels).flat_map(of_level)),
        );
        let columns =
            COLUMNS.into_iter().chain(names.iter().map(|name| (name.as_str(), Kind::Amount)));
        Table::begin("updates", path, file, &Vec::from_iter(columns))
    }

    pub(crate) fn of_trades(path: &Path, file: &File) -> Result<Table> {
        Table::begin("trades", path, file, &TRADE_COLUMNS)
    }

    fn begin(
        name: &'static str,
        path: &Path,
        file: &File,
        columns: &[(&str, Kind)],
    ) -> Result<Table> {
        let nullable = columns.iter().map(|&(name, kind)| (name, kind, true)).collect();
        let schema = Schema { name, columns: nullable, decimals: FEED_SCALE_MAX.into() };
        Ok(Table {
            sink: format_of(path)?.begin(&schema, file.try_clone()?)?,
            width: columns.len(),
            rows: 0,
        })
    }

    /// Writes the three columns with which both tables begin, and then `values`. Further columns stay empty.
    fn write(&mut self, now: u64, source: &FeedSource, values: Vec<Value<'_>>) -> Result<()> {
        // The names come from the recording, and a spreadsheet must not take them for formulas.
        let venue_name = source.venue_name();
        let [venue, symbol] = [venue_name.as_str(), source.symbol()].map(escape_formula);
        let mut row = vec![time(now), Value::Text(&venue), Value::Text(&symbol)];
        row.extend(values);
        row.resize(self.width, Value::None);
        self.rows += 1;
        Ok(self.sink.row(&row)?)
    }

    fn end(self) -> Result<u64> {
        self.sink.end()?;
        Ok(self.rows)
    }
}

pub(crate) fn format_of(path: &Path) -> Result<Format> {
    match path.extension().unwrap_or_default().to_ascii_lowercase().to_str() {
        Some("csv") => Ok(Format::Csv),
        Some("parquet") => Ok(Format::Parquet),
        _ => bail!("{}: the name must end in .csv or .parquet", path.display()),
    }
}

pub(crate) struct Export {
    books: Table,
    trades: Option<Table>,
    options: RowOptions,
    /// The ids in `feeds` of the recording's sources, whose own ids are far apart.
    ids: BTreeMap<u32, u32>,
    feeds: Feeds,
    /// For each source that has been synced.
    cursors: BTreeMap<u32, FeedCursor>,
    /// The time of the last record, and of the next sample.
    now: u64,
    next_sample: u64,
    progress: Progress,
}

impl Export {
    pub(crate) fn new(books: Table, trades: Option<Table>, options: RowOptions) -> Export {
        Export {
            books,
            trades,
            options,
            ids: BTreeMap::new(),
            feeds: Feeds::new(),
            cursors: BTreeMap::new(),
            now: 0,
            next_sample: 0,
            progress: Progress::always("replay"),
        }
    }

    /// `now` is when the record became known. For an update that waited for a snapshot, that is the snapshot's time.
    pub(crate) fn apply(&mut self, event: &FeedEvent, now: u64) -> Result<()> {
        self.write_samples_before(now)?;
        self.now = now;
        let mut event = event.clone();
        let id = match &mut event {
            FeedEvent::FeedSourceDefined(record) => &mut record.source,
            FeedEvent::FeedStatusChanged(record) => &mut record.source,
            FeedEvent::FeedBookReset(record) => &mut record.source,
            FeedEvent::FeedLevelChanged(record) => &mut record.source,
            FeedEvent::FeedBookCommitted(record) => &mut record.source,
            FeedEvent::FeedTraded(trade) => return self.write_trade(trade),
            _ => return Ok(()),
        };
        let unused = self.ids.len() as u32;
        *id = *self.ids.entry(*id).or_insert(unused);
        let id = *id;
        ensure!(
            id < FEED_SOURCES_MAX,
            "there are more than {FEED_SOURCES_MAX} books: replay fewer files at once"
        );
        let mut written = Ok(());
        self.feeds.apply(&event, Stamp(now), |source| {
            let is_synced = source.state() == FeedState::Synced;
            if !is_synced && !self.cursors.contains_key(&id) {
                return;
            }
            let cursor = self.cursors.entry(id).or_default();
            if self.options.every.is_some() {
                // The order flow of a sample must not span a gap.
                if !is_synced {
                    *cursor = FeedCursor::default();
                }
            } else if let Some(update) = cursor.next(source, true) {
                written = self.books.write(now, source, book_values(&update, &self.options));
            }
            self.progress.count(self.books.rows, "rows");
        });
        written
    }

    /// A sample has the book as it was known at its time, and nothing later.
    fn write_samples_before(&mut self, end: u64) -> Result<()> {
        let Some(interval) = self.options.every else { return Ok(()) };
        while self.next_sample < end {
            let time = self.next_sample;
            let rows_before = self.books.rows;
            for (id, cursor) in &mut self.cursors {
                let is_current = |source: &&FeedSource| {
                    source
                        .synced_book()
                        .is_some_and(|book| time <= book.receive_ns + SAMPLED_AGE_MAX_NS)
                };
                let Some(source) = self.feeds.source(*id).filter(is_current) else { continue };
                let unchanged =
                    || FeedUpdate { order_flow: Some(0), ..FeedUpdate::current(source, true) };
                let update = cursor.next(source, true).unwrap_or_else(unchanged);
                self.books.write(time, source, book_values(&update, &self.options))?;
            }
            let is_gap = self.books.rows == rows_before;
            self.next_sample =
                if is_gap { end.next_multiple_of(interval) } else { time + interval };
        }
        Ok(())
    }

    fn write_trade(&mut self, trade: &FeedTraded) -> Result<()> {
        let source = self.ids.get(&trade.source).and_then(|id| self.feeds.source(*id));
        let Some((table, source)) = self.trades.as_mut().zip(source) else { return Ok(()) };
        let id = if trade.id == 0 { Value::None } else { Value::Integer(trade.id.cast_signed()) };
        let [price, quantity] =
            [trade.price, trade.quantity].map(|units| decimal(Some(units), FEED_SCALE_MAX));
        table.write(
            self.now,
            source,
            vec![time(trade.event_ns), id, Value::Text(trade.taker.as_str()), price, quantity],
        )
    }

    pub(crate) fn has_had_book(&self) -> bool {
        !self.cursors.is_empty()
    }

    /// Returns the numbers of rows of books and of trades.
    pub(crate) fn end(mut self) -> Result<[u64; 2]> {
        self.write_samples_before(self.now + 1)?;
        self.progress.end();
        ensure!(
            self.books.rows > 0,
            "the recording is shorter than --every: choose a shorter time"
        );
        Ok([self.books.end()?, self.trades.map_or(Ok(0), Table::end)?])
    }
}

fn book_values(update: &FeedUpdate<'_>, options: &RowOptions) -> Vec<Value<'static>> {
    let mut row = vec![Value::Text(update.state.as_str())];
    let Some((book, signals)) = update.book.zip(update.signals(&options.depth)) else { return row };
    let Signals { price_scale, quantity_scale, microprice, imbalances, .. } = signals;
    let of_level = |level: Option<(u64, u128)>| {
        let (price, quantity) = level.unzip();
        [decimal(price.map(u128::from), price_scale), decimal(quantity, quantity_scale)]
    };
    let sides = [Side::Buy, Side::Sell];
    row.extend([time(book.event_ns), Value::Integer(book.update.cast_signed())]);
    row.extend(sides.into_iter().flat_map(|side| of_level(book.best(side))));
    row.extend([
        decimal(microprice, FEED_SCALE_MAX),
        update.order_flow.map_or(Value::None, Value::Amount),
    ]);
    for (_, totals) in imbalances {
        row.push(decimal(totals.map(|totals| totals.bids), quantity_scale));
        row.push(decimal(totals.map(|totals| totals.asks), quantity_scale));
        row.push(
            totals
                .and_then(|totals| totals.ratio())
                .map_or(Value::None, |ratio| Value::Number(ratio.0)),
        );
    }
    let mut levels = sides.map(|side| book.known_levels(side).fuse());
    for _ in 0..options.levels {
        row.extend(levels.iter_mut().flat_map(|side| of_level(side.next())));
    }
    row
}

fn time(ns: u64) -> Value<'static> {
    if ns == 0 { Value::None } else { Value::Time(ns.cast_signed()) }
}

fn decimal(units: Option<u128>, scale: u8) -> Value<'static> {
    let factor = 10_i128.pow((FEED_SCALE_MAX - scale).into());
    units
        .and_then(|units| i128::try_from(units).ok()?.checked_mul(factor))
        .map_or(Value::None, Value::Amount)
}
