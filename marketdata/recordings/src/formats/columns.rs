//! The mapping from a table's columns to their meanings. It is found by the names in the header, or by the
//! contents of the first row if there is no header. All kinds of table files share it.

use super::book_table;
use super::header::Header;
use super::layout::{self, Column, Layout, Publisher, SIGNATURES, Signature};
use super::number::{flag, is_number, is_zero, price, rate};
use crate::date::{self, DateOrder, WrittenTime};

#[derive(Clone)]
pub(super) struct Columns {
    pub(super) publisher: Publisher,
    pub(super) layout: Layout,
    pub(super) has_header: bool,
    /// It has the column of Binance's trades that futures lack.
    pub(super) has_best_match: bool,
    /// The symbol that a further header row gives to these columns.
    pub(super) symbol: Option<String>,
    /// For each level of a snapshot, the positions of bid, bid size, ask and ask size.
    pub(super) levels: Vec<[usize; 4]>,
    /// The name of each column, for messages.
    pub(super) names: Vec<String>,
    positions: [Option<usize>; Column::COUNT],
}

/// A header that has most columns of a known table.
pub(super) struct Incomplete {
    pub(super) message: String,
}

impl Columns {
    pub(super) fn position(&self, column: Column) -> Option<usize> {
        self.positions[column as usize]
    }

    pub(super) fn set(&mut self, column: Column, position: Option<usize>) {
        self.positions[column as usize] = position;
    }

    /// The positions of all columns that are read.
    pub(super) fn used(&self) -> impl Iterator<Item = usize> {
        self.positions.iter().flatten().chain(self.levels.iter().flatten()).copied()
    }

    fn new(signature: &Signature, names: Vec<String>, has_header: bool) -> Columns {
        Columns {
            publisher: signature.publisher,
            layout: signature.layout,
            has_header,
            has_best_match: false,
            symbol: None,
            levels: Vec::new(),
            names,
            positions: [None; Column::COUNT],
        }
    }

    /// `row` is the first row; it is empty if there is none. Returns `None` if the header is not one of market
    /// data that tables hold.
    pub(super) fn of_header(header: &Header, row: &[&[u8]]) -> Option<Result<Columns, Incomplete>> {
        if let Some(first) = header.first_numbered() {
            return Columns::of_row_from(row, first).map(Ok);
        }
        // Tables of orders and of changes to a book also have times, prices and quantities.
        let is_other = header.has("order_id|update_type|is_snapshot");
        let is_meant = |signature: &&&Signature| match (signature.publisher, signature.layout) {
            (Publisher::Unknown, Layout::Trades) => !is_other && !header.has("open|high|low"),
            // Candles that lack a column are not funding rates.
            (Publisher::Unknown, Layout::FundingRates) => !header.has("open|high|low|close"),
            _ => true,
        };
        let mut signatures = SIGNATURES.iter().filter(is_meant);
        let found = signatures.find_map(|signature| Columns::of_signature(signature, header, row));
        found.map(Ok).or_else(|| incomplete(header, row).filter(|_| !is_other).map(Err))
    }

    fn of_signature(signature: &Signature, header: &Header, row: &[&[u8]]) -> Option<Columns> {
        let mut columns = Columns::new(signature, Vec::new(), true);
        for (column, names) in signature.optional {
            columns.set(*column, header.find(names));
        }
        for &(column, names) in signature.required {
            match (column, signature.publisher) {
                (Column::Time, Publisher::Unknown) => {}
                _ => columns.set(column, Some(header.find(names)?)),
            }
        }
        if signature.layout == Layout::BookSnapshots {
            columns.find_levels(header)?;
        }
        if signature.publisher == Publisher::Unknown {
            columns.find_time(header, row)?;
            columns.publisher = publisher(header);
        }
        columns.names = header.written.clone();
        columns.has_best_match =
            header.written.iter().any(|it| it.to_lowercase().ends_with("match"));
        let is_filled = |at: &usize| row.get(*at).is_none_or(|cell| !cell.is_empty());
        if columns.publisher != Publisher::Tardis {
            let names = signature.optional.iter().find(|it| it.0 == Column::Symbol);
            columns.set(Column::Symbol, names.and_then(|it| header.find_all(it.1).find(is_filled)));
            columns.set(Column::Exchange, None);
        }
        if signature.layout == Layout::Candles {
            columns.find_volume(header, row);
        }
        Some(columns)
    }

    /// A table with one level has quotes.
    fn find_levels(&mut self, header: &Header) -> Option<()> {
        let levels = book_table::levels(&header.written).ok()?;
        for (column, position) in [Column::Bid, Column::BidSize, Column::Ask, Column::AskSize]
            .into_iter()
            .zip(*levels.first()?)
        {
            self.set(column, Some(position));
        }
        if levels.len() == 1 {
            self.layout = Layout::Quotes;
        } else {
            self.levels = levels;
        }
        Some(())
    }

    /// Of several columns with a time, one that needs no time zone is preferred.
    fn find_time(&mut self, header: &Header, row: &[&[u8]]) -> Option<()> {
        let parsed = |at: usize| Some((at, time_in(row.get(at)?)?));
        let named = || header.find_all(layout::TIME);
        let rank = |(_, time): &(usize, WrittenTime)| match time {
            WrittenTime::Utc(_) => 0,
            WrittenTime::Local(_) => 1,
            WrittenTime::Day(_) => 2,
        };
        let found = named().filter_map(parsed).min_by_key(rank).or_else(|| {
            let others =
                index_columns(header, row.len()).filter(|at| !self.used().any(|it| it == *at));
            others.filter_map(parsed).next()
        });
        if let Some((at, WrittenTime::Day(_))) = found {
            let is_time =
                |it: &usize| *it != at && row.get(*it).is_some_and(|it| is_time_of_day(it));
            self.set(Column::TimeOfDay, header.find_all("time|time_utc|hour|minute").find(is_time));
        }
        self.set(Column::Time, found.map(|it| it.0).or_else(|| named().next()));
        self.position(Column::Time).or(self.position(Column::CloseTime)).map(drop)
    }

    fn find_volume(&mut self, header: &Header, row: &[&[u8]]) {
        let cell = |at: Option<usize>| at.and_then(|at| row.get(at).copied()).unwrap_or_default();
        let symbol = String::from_utf8_lossy(cell(self.position(Column::Symbol))).to_lowercase();
        // As in `Volume BTC` beside `Volume USDT`.
        let in_base = header.beginning_with("volume").min_by_key(|it| !symbol.starts_with(it.1));
        let volume = self.position(Column::Volume).or(in_base.map(|it| it.0));
        // MetaTrader has no volume for currencies, only the number of ticks.
        let ticks =
            header.find("tickvol|tick_volume").filter(|_| matches!(cell(volume), b"" | b"0"));
        self.set(Column::Volume, ticks.or(volume));
    }

    /// Maps a table without a header by the positions of times, flags and numbers.
    pub(super) fn of_row(row: &[&[u8]]) -> Option<Columns> {
        Columns::of_row_from(row, 0)
    }

    fn of_row_from(row: &[&[u8]], first: usize) -> Option<Columns> {
        let cells = row.get(first..)?;
        let (signature, required, optional) = published_row(cells)
            .map(|(signature, required)| (signature, required, Vec::new()))
            .or_else(|| plain_row(cells))?;
        let mut columns = Columns::new(signature, vec![String::new(); row.len()], false);
        for (&(column, names), &at) in signature.required.iter().zip(&required) {
            columns.set(column, Some(first + at));
            columns.names[first + at] = names.split('|').next().unwrap_or_default().to_owned();
        }
        for (column, name, at) in optional.into_iter().filter(|it| it.2 < cells.len()) {
            columns.set(column, Some(first + at));
            columns.names[first + at] = name.to_owned();
        }
        columns.has_best_match = required.last().is_some_and(|last| last + 1 < cells.len());
        Some(columns)
    }
}

fn publisher(header: &Header) -> Publisher {
    if ["local_timestamp", "exchange", "symbol"].iter().all(|name| header.has(name)) {
        Publisher::Tardis
    } else if header.has("ts_event") && header.has("rtype|publisher_id") {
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

/// Names the columns that a header lacks to be that of the table which it resembles most.
fn incomplete(header: &Header, row: &[&[u8]]) -> Option<Incomplete> {
    match book_table::levels(&header.written) {
        Ok(levels) if levels.is_empty() => {}
        Ok(_) => {
            let message =
                "the header has the levels of a book, but no column `time` or `timestamp`: add one"
                    .to_owned();
            return Some(Incomplete { message });
        }
        Err(message) => return Some(Incomplete { message }),
    }
    let has_time =
        Columns::new(&layout::CANDLES, Vec::new(), true).find_time(header, row).is_some();
    let is_there =
        |it: &&(Column, &str)| if it.0 == Column::Time { has_time } else { header.has(it.1) };
    let found = |signature: &Signature| signature.required.iter().filter(is_there).count();
    let signatures = [&layout::QUOTES, &layout::CANDLES, &layout::TRADES];
    let possible = signatures
        .into_iter()
        .filter(|it| it.layout != Layout::Trades || !header.has("open|high|low|close"));
    let nearest = possible.max_by_key(|it| found(it)).filter(|it| found(it) >= 2)?;
    let name = |it: &(Column, &'static str)| it.1.split('|').next().unwrap_or_default();
    let missing: Vec<&str> = nearest.required.iter().filter(|it| !is_there(it)).map(name).collect();
    let all: Vec<&str> = nearest.required.iter().map(name).collect();
    let message = format!(
        "the header has no column `{}`: {} need {}",
        missing.join("`, `"),
        layout::title(Publisher::Unknown, nearest.layout),
        all.join(", ")
    );
    (!missing.is_empty()).then_some(Incomplete { message })
}

pub(super) fn time_in(cell: &[u8]) -> Option<WrittenTime> {
    date::parse(cell, DateOrder::DayFirst).or_else(|| date::parse(cell, DateOrder::MonthFirst))
}

fn is_time_of_day(cell: &[u8]) -> bool {
    !cell.is_empty() && time_in(&[b"2000-01-01 ", cell].concat()).is_some()
}

fn is_one_of(cells: &[&[u8]], at: usize, words: &[&str]) -> bool {
    cells
        .get(at)
        .is_some_and(|it| words.iter().any(|word| it.eq_ignore_ascii_case(word.as_bytes())))
}

/// The rows of Tardis and Binance. Returns the positions of the signature's required columns.
fn published_row(cells: &[&[u8]]) -> Option<(&'static Signature, Vec<usize>)> {
    let is_time =
        |at: usize| cells.get(at).is_some_and(|it| it.len() >= 13 && time_in(it).is_some());
    let is_flag = |at: usize| cells.get(at).is_some_and(|it| it.len() > 1 && flag(it).is_ok());
    let is_numeric = cells.first()?.first()?.is_ascii_digit();
    let is_bid_band = cells.get(1)?.starts_with(b"-");
    Some(match (cells.len(), is_numeric) {
        (8, false) if is_time(3) && is_one_of(cells, 5, &["bid", "ask"]) => {
            (&layout::TARDIS_BOOK, vec![3, 0, 1, 5, 6, 7, 4])
        }
        (8, false) if is_time(3) && is_one_of(cells, 5, &["buy", "sell"]) => {
            (&layout::TARDIS_TRADES, vec![3, 0, 1, 5, 6, 7, 4])
        }
        (6 | 7, true) if is_flag(5) => (&layout::BINANCE_TRADES, vec![4, 0, 1, 2, 5]),
        (7 | 8, true) if is_flag(6) => (&layout::BINANCE_AGG_TRADES, vec![5, 0, 1, 2, 6]),
        (11..=12, true) if is_time(0) && is_time(6) => {
            (&layout::BINANCE_KLINES, vec![0, 1, 2, 3, 4, 5, 6, 9])
        }
        (7, true) if is_time(5) && is_time(6) => {
            (&layout::BINANCE_BOOK_TICKER, vec![5, 0, 1, 2, 3, 4])
        }
        (3, true) if is_time(0) && is_funding(cells) => {
            (&layout::BINANCE_FUNDING_RATES, vec![0, 1, 2])
        }
        (4, true) if is_time(0) && is_bid_band => (&layout::BINANCE_BOOK_DEPTH, vec![0, 1, 2, 3]),
        _ => return None,
    })
}

/// Trades also have three columns, but not a price that is a funding interval with such a small quantity.
fn is_funding(cells: &[&[u8]]) -> bool {
    let is_small = |rate: i64| rate.abs() < 1_000_000;
    is_one_of(cells, 1, &["1", "2", "4", "8"]) && rate(cells[2], false).is_ok_and(is_small)
}

/// An optional column with its name and position.
type Placed = (Column, &'static str, usize);

/// Rows that begin with their time: trades of Kraken and freqtrade, and candles in the order OHLCV.
fn plain_row(cells: &[&[u8]]) -> Option<(&'static Signature, Vec<usize>, Vec<Placed>)> {
    let time = time_in(cells.first()?)?;
    let are_numbers =
        |from: usize| cells.get(from..from + 2).is_some_and(|it| it.iter().all(|it| is_number(it)));
    let side = vec![(Column::Side, "side", 3)];
    if matches!(time, WrittenTime::Utc(_)) {
        if is_one_of(cells, 3, &["buy", "sell"]) && are_numbers(4) {
            return Some((&layout::TRADES, vec![0, 4, 5], side));
        }
        if are_numbers(1) && (cells.len() == 3 || is_one_of(cells, 3, &["b", "s", "buy", "sell"])) {
            return Some((&layout::TRADES, vec![0, 1, 2], side));
        }
    }
    // freqtrade stores a funding rate as the open of a candle that has no other prices.
    if cells.len() == 6
        && cells[2..].iter().all(|cell| is_zero(cell))
        && rate(cells[1], false).is_ok_and(|rate| rate != 0)
    {
        return Some((&layout::FUNDING_RATES, vec![0, 1], Vec::new()));
    }
    let has_time_of_day = matches!(time, WrittenTime::Day(_)) && cells.get(1)?.contains(&b':');
    let at = 1 + usize::from(has_time_of_day);
    let [open, high, low, close] = cells.get(at..)?.first_chunk()?.map(|it| price(it, None).ok());
    // Kraken's API has the mean price, the volume and the number of trades there.
    let mean =
        cells.get(at + 4).filter(|_| cells.len() == at + 7).and_then(|it| price(it, None).ok());
    let has_mean = (low..=high).contains(&mean) && cells.last()?.iter().all(u8::is_ascii_digit);
    let mut optional = vec![(Column::Volume, "volume", at + 4 + usize::from(has_mean))];
    optional.extend(has_time_of_day.then_some((Column::TimeOfDay, "time of day", 1)));
    let is_candle = low? <= open?.min(close?) && high? >= open?.max(close?);
    is_candle.then(|| (&layout::CANDLES, vec![0, at, at + 1, at + 2, at + 3], optional))
}
