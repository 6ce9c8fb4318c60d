//! One reading of a table: its kind, and the position of each column that this kind needs.

use std::collections::BTreeSet;

use super::book_table::{self, Levels, is_list};
use super::header::Header;
use super::layout::{Column, Layout, Publisher};
use super::number::is_number;
use super::records::{shown, time_in};
use super::vocabulary::{is_capitalization, means};
use crate::date::{WrittenTime, spreadsheet_day, with_slashes};

/// A table of Binance's public data. Its rules apply only to a table with its own names.
struct BinanceTable {
    layout: Layout,
    time: &'static str,
    /// The column by which its rows are ordered.
    id: Option<&'static str>,
    others: &'static [&'static str],
}

const BINANCE_TABLES: [BinanceTable; 6] = [
    BinanceTable {
        layout: Layout::AggregateTrades,
        time: "transact_time|timestamp|time",
        id: Some("agg_trade_id|aggregate_trade_id"),
        others: &["quantity|qty", "is_buyer_maker|was_the_buyer_the_maker"],
    },
    BinanceTable {
        layout: Layout::Trades,
        time: "time|timestamp",
        id: Some("id|trade_id"),
        others: &["quantity|qty", "is_buyer_maker|buyer_maker"],
    },
    BinanceTable {
        layout: Layout::Candles,
        time: "open_time|timestamp",
        id: None,
        others: &[
            "open",
            "volume",
            "close_time",
            "taker_buy_volume|taker_buy_base_asset_volume|taker_buy_base_volume|taker_buy_base",
        ],
    },
    BinanceTable {
        layout: Layout::Quotes,
        time: "transaction_time",
        id: Some("update_id"),
        others: &["best_bid_price", "best_bid_qty"],
    },
    BinanceTable { layout: Layout::Bands, time: "timestamp", id: None, others: &[] },
    BinanceTable {
        layout: Layout::FundingRates,
        time: "calc_time",
        id: None,
        others: &["funding_interval_hours", "last_funding_rate"],
    },
];

#[derive(Clone)]
pub(super) struct Columns {
    pub(super) publisher: Publisher,
    pub(super) layout: Layout,
    pub(super) has_header: bool,
    /// The symbol that a further header row gives to these columns.
    pub(super) symbol: Option<String>,
    /// The venue in the first rows of candles, which may go on at another venue.
    pub(super) venue: Option<String>,
    pub(super) is_venue_stated: bool,
    /// The time is a date of six digits.
    pub(super) has_short_dates: bool,
    /// A market capitalization stands beside the volume, and nothing says that the volume is in the base asset.
    pub(super) has_capitalization: bool,
    /// The currency that the only volume of candles has in its name, as in `Volume USD`.
    pub(super) volume_currency: Option<&'static str>,
    pub(super) levels: Levels,
    /// The value of the side that means a bid or a buying taker, if the usual words do not apply.
    pub(super) buy: Option<Vec<u8>>,
    /// The name of each column, for messages.
    pub(super) names: Vec<String>,
    /// The index of the `--table` that states this reading.
    pub(super) statement: Option<usize>,
    /// The columns that the user has said to ignore.
    pub(super) dismissed: Vec<usize>,
    /// The columns without a role that may divide the rows into markets.
    pub(super) labels: Vec<usize>,
    /// What neither the names nor the user have said.
    pub(super) guesses: Vec<String>,
    /// What a run says about the reading at its start, and in its report.
    pub(super) notes: Vec<String>,
    pub(super) warnings: Vec<String>,
    /// The evidence against the reading.
    pub(super) objection: Option<String>,
    positions: [Option<usize>; Column::ALL.len()],
}

impl Columns {
    /// Finds as many columns of a layout as the header has. `row` is the first row; it is empty if there is none.
    pub(super) fn find(layout: Layout, header: &Header, row: &[&[u8]]) -> Columns {
        let mut columns = Columns {
            publisher: publisher(header),
            layout,
            has_header: header.is_in_file,
            symbol: None,
            venue: None,
            is_venue_stated: header.is_stated(Column::Venue),
            has_short_dates: false,
            has_capitalization: false,
            volume_currency: None,
            levels: Levels::new(),
            buy: None,
            names: header.written.clone(),
            statement: None,
            dismissed: Vec::new(),
            labels: Vec::new(),
            guesses: Vec::new(),
            notes: Vec::new(),
            warnings: Vec::new(),
            objection: None,
            positions: [None; Column::ALL.len()],
        };
        columns.find_values(header, row);
        columns.find_market(header, row);
        if layout == Layout::Candles && !header.is_stated(Column::Volume) {
            columns.find_volume(header, row);
        }
        columns.recognize_binance(header);
        if !columns.has(Column::Time) || header.is_stated(Column::Time) {
            columns.find_time(header, row);
        }
        columns
    }

    pub(super) fn position(&self, column: Column) -> Option<usize> {
        self.positions[column as usize]
    }

    pub(super) fn has(&self, column: Column) -> bool {
        self.position(column).is_some()
    }

    pub(super) fn set(&mut self, column: Column, position: Option<usize>) {
        self.positions[column as usize] = position;
    }

    pub(super) fn join_venues(&mut self) {
        self.dismissed.extend(self.position(Column::Venue));
        self.set(Column::Venue, None);
    }

    /// The positions of all columns that have a role.
    pub(super) fn used(&self) -> impl Iterator<Item = usize> {
        self.positions.iter().flatten().chain(self.levels.values().flatten()).copied()
    }

    pub(super) fn unused(&self) -> Vec<usize> {
        let used = BTreeSet::from_iter(self.used());
        (0..self.names.len()).filter(|position| !used.contains(position)).collect()
    }

    /// The columns without a role, of which the user has said nothing.
    pub(super) fn unexplained(&self) -> Vec<usize> {
        self.unused().into_iter().filter(|position| !self.dismissed.contains(position)).collect()
    }

    /// Tables of orders also have times, prices and quantities.
    pub(super) fn has_order_ids(&self) -> bool {
        self.names.iter().any(|name| means(name, Column::OrderId))
    }

    /// The required columns that were not found.
    pub(super) fn missing(&self) -> Vec<Column> {
        let time = if self.has(Column::CloseTime) { Column::CloseTime } else { Column::Time };
        let required = [&[time], self.layout.required()].concat();
        required.into_iter().filter(|column| !self.has(*column)).collect()
    }

    /// The name of a column, or `#` and its number if the name does not identify it on a command line.
    pub(super) fn reference(&self, position: usize) -> String {
        let is_usable = |name: &&String| {
            self.has_header
                && !name.is_empty()
                && !name.contains([',', '\'', '#', '\u{fffd}'])
                && shown(name.trim().as_bytes()) == **name
                && self.names.iter().position(|other| other == *name) == Some(position)
        };
        let name = self.names.get(position).filter(is_usable);
        name.cloned().unwrap_or_else(|| format!("#{}", position + 1))
    }

    fn find_values(&mut self, header: &Header, row: &[&[u8]]) {
        let needs_lists = self.layout == Layout::NestedBooks;
        let has_form = |position: &usize| match row.get(*position) {
            Some(cell) if !cell.is_empty() => is_list(cell) == needs_lists,
            _ => !needs_lists,
        };
        for &column in self.layout.required().iter().chain(self.layout.optional()) {
            // A table may have lists of levels beside its best prices.
            let is_quote = Column::QUOTE.contains(&column);
            self.set(column, header.find_all(column).find(|at| !is_quote || has_form(at)));
        }
        if self.layout == Layout::BookSnapshots {
            self.find_levels(header);
        }
        // The rows of Databento's books also have its trades.
        if self.has(Column::Action) {
            for column in [Column::Side, Column::Price, Column::Quantity] {
                self.set(column, header.find(column));
            }
        }
        if self.has(Column::IsBuyerMaker) {
            let is_stated = header.is_stated(Column::Side);
            self.set(if is_stated { Column::IsBuyerMaker } else { Column::Side }, None);
        }
    }

    /// A table with one level has quotes.
    fn find_levels(&mut self, header: &Header) {
        let levels = book_table::numbered_levels(header).unwrap_or_default();
        let best = levels.values().next();
        for (field, column) in Column::QUOTE.into_iter().enumerate() {
            self.set(column, best.map(|positions| positions[field]));
        }
        if levels.len() == 1 {
            self.layout = Layout::Quotes;
        } else {
            self.levels = levels;
        }
    }

    fn find_market(&mut self, header: &Header, row: &[&[u8]]) {
        let is_filled = |position: &usize| row.get(*position).is_none_or(|cell| !cell.is_empty());
        // In CoinMarketCap's download, `name` has the number of the currency.
        let is_currency_id = |position: usize| {
            header.named("name") == Some(position)
                && !header.is_stated(Column::Symbol)
                && header.written.iter().any(|name| is_capitalization(name))
                && row.get(position).is_some_and(|cell| is_number(cell))
        };
        let mut symbols = header.find_all(Column::Symbol).filter(|at| !is_currency_id(*at));
        self.set(Column::Symbol, symbols.find(is_filled));
        self.set(Column::Market, header.find(Column::Market));
        // A long series of candles may go on at another venue. `divisions` rejects venues that overlap in time.
        if self.layout != Layout::Candles || header.is_stated(Column::Venue) {
            self.set(Column::Venue, header.find(Column::Venue));
        }
    }

    fn recognize_binance(&mut self, header: &Header) {
        let fits = |table: &&BinanceTable| {
            let mut names = table.others.iter().chain([&table.time]).chain(&table.id);
            table.layout.kind() == self.layout.kind()
                && names.all(|names| header.named(names).is_some())
        };
        let Some(table) = BINANCE_TABLES.iter().find(fits) else { return };
        self.publisher = Publisher::Binance;
        self.layout = table.layout;
        self.set(Column::Time, header.named(table.time));
        self.set(Column::Id, table.id.and_then(|names| header.named(names)));
    }

    /// Of several columns with a time, one that needs no time zone is preferred.
    fn find_time(&mut self, header: &Header, row: &[&[u8]]) {
        // Only the name tells a date of six digits, or that of a spreadsheet, from another number.
        let is_short_date = |position: usize| {
            let is_date = header.named("date") == Some(position) || header.is_stated(Column::Time);
            is_date && row.get(position).is_some_and(|cell| with_slashes(cell).is_some())
        };
        let written_at = |position: usize| {
            if is_short_date(position) {
                // Which day it is depends on all rows.
                return Some(WrittenTime::Day(0));
            }
            let cell = row.get(position)?;
            let is_date = header.named("date") == Some(position);
            time_in(cell).or_else(|| spreadsheet_day(cell).filter(|_| is_date))
        };
        let mut named_times = header.find_all(Column::Time).map(written_at);
        let has_date = named_times.any(|time| matches!(time, Some(WrittenTime::Day(_))));
        // Beside a date, 143000000 is half past two, and no Unix time of 1974.
        let time_at = |position| {
            let written = written_at(position)?;
            let is_day = matches!(written, WrittenTime::Day(_));
            (is_day || !has_date || !is_time_of_day(row[position])).then_some(written)
        };
        let best = |column| {
            let ranked = header.find_all(column).filter_map(|position| match time_at(position)? {
                WrittenTime::Utc(_) => Some((0, position)),
                WrittenTime::Local(_) => Some((1, position)),
                WrittenTime::Day(_) => Some((2, position)),
            });
            ranked.min_by_key(|(rank, _)| *rank).map(|(_, position)| position)
        };
        let mut named = best(Column::Time);
        // The quote in a ticker is that at the end of its 24 hours.
        let is_open_time = named.is_some() && named == header.named("open_time");
        if is_open_time && self.layout != Layout::Candles && !header.is_stated(Column::Time) {
            named = best(Column::CloseTime).or(named);
        }
        let is_day = matches!(named.and_then(time_at), Some(WrittenTime::Day(_)));
        let is_clock = |position: &usize| {
            Some(*position) != named && row.get(*position).is_some_and(|cell| is_time_of_day(cell))
        };
        if is_day {
            self.set(Column::TimeOfDay, header.find_all(Column::TimeOfDay).find(is_clock));
        }
        let other = best(Column::OtherTime);
        // A large id looks like a Unix time.
        let taken = Vec::from_iter(self.used().chain(header.find_all(Column::Id)));
        let unnamed = index_columns(header, row.len())
            .find(|position| !taken.contains(position) && time_at(*position).is_some());
        let found = if header.is_stated(Column::Time) {
            named
        } else if named.is_some_and(is_short_date) && !self.has(Column::TimeOfDay) {
            // Beside a whole time, six digits may be a month.
            unnamed.or(other).or(named)
        } else if self.layout == Layout::Candles {
            named.or(unnamed).or(other.filter(|_| !self.has(Column::CloseTime)))
        } else if is_day && !self.has(Column::TimeOfDay) {
            other.or(named)
        } else {
            named.or(unnamed).or(other)
        };
        if let Some(position) = found.filter(|_| found != named && found != other) {
            self.guesses.push(format!("`{}` is the time, by its values", self.reference(position)));
        }
        self.has_short_dates = found.is_some_and(is_short_date);
        self.set(Column::Time, found.or_else(|| header.find(Column::Time)));
    }

    fn find_volume(&mut self, header: &Header, row: &[&[u8]]) {
        let cell = |at: Option<usize>| at.and_then(|at| row.get(at).copied()).unwrap_or_default();
        let symbol = String::from_utf8_lossy(cell(self.position(Column::Symbol))).to_lowercase();
        // As in `Volume BTC` beside `Volume USDT`.
        let in_base = header.beginning_with("volume").min_by_key(|it| !symbol.starts_with(it.1));
        let named = self.position(Column::Volume);
        let volume = named.or(in_base.map(|(position, _)| position));
        // MetaTrader has no volume for currencies, only the number of ticks.
        let ticks = header.find(Column::TickVolume).filter(|_| matches!(cell(volume), b"" | b"0"));
        let found = ticks.or(volume);
        if let Some(position) = found.filter(|_| found != named) {
            let name = self.reference(position);
            self.guesses.push(format!("`{name}` is the volume in the base asset"));
        }
        self.set(Column::Volume, found);
    }
}

fn publisher(header: &Header) -> Publisher {
    let has = |names: &str| header.named(names).is_some();
    if has("local_timestamp") && has("exchange") && has("symbol") {
        Publisher::Tardis
    } else if has("ts_event") && has("rtype|publisher_id") {
        Publisher::Databento
    } else {
        Publisher::Unknown
    }
}

/// The columns that may hold the time under any name: those of a pandas index, and the first ones.
fn index_columns(header: &Header, width: usize) -> impl Iterator<Item = usize> {
    let is_index = |name: &String| {
        name.is_empty() || ["Unnamed", "index", "__index"].iter().any(|it| name.starts_with(it))
    };
    (0..width).filter(move |at| header.written.get(*at).is_none_or(is_index)).chain([0, 1])
}

pub(super) fn is_time_of_day(cell: &[u8]) -> bool {
    !cell.is_empty() && time_in(&[b"2000-01-01 ", cell].concat()).is_some()
}
