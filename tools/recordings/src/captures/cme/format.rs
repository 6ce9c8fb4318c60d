//! CME market-by-order rows as CSV. There is one row per line, and a flag marks the last row of an event.

use super::columns::{Cells, Columns, number, time};
use crate::lines::Lines;
use anyhow::{Result, bail};
use cli_support::open::Kind;
use csv::StringRecord;
use protocol::{Price, Quantity, SCALE, Side};
use std::collections::VecDeque;
use std::fmt;
use std::path::PathBuf;

/// The maximum number of lots in one row.
const SIZE_MAX: u64 = 10_000_000;
/// The maximum number of rows in one event.
pub(super) const EVENT_ROWS_MAX: usize = 100_000;

pub(super) const FLAG_LAST: u8 = 1 << 7;
const FLAG_SNAPSHOT: u8 = 1 << 5;

pub(super) fn quantity(lots: u64) -> Quantity {
    Quantity(lots * SCALE)
}

/// The file and line of a row, for messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct RowLocation {
    /// The number of the file among those given, from 1.
    pub(super) file: usize,
    pub(super) line: u64,
}

impl fmt::Display for RowLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.file {
            1 => write!(f, "line {}", self.line),
            file => write!(f, "file {file} line {}", self.line),
        }
    }
}

/// A resting order as it appears in a row. In a cancel, the size is the canceled quantity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Order {
    pub(super) id: u64,
    pub(super) side: Side,
    pub(super) price: Price,
    /// In lots.
    pub(super) size: u64,
}

/// A trade, or one order's fill. It has no side in an auction, or if there is no aggressor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Print {
    pub(super) id: u64,
    pub(super) side: Option<Side>,
    pub(super) price: Price,
    /// In lots.
    pub(super) size: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Add(Order),
    Modify(Order),
    Cancel(Order),
    /// The aggressor's trade. The fills follow, and later rows change the book.
    Trade(Print),
    Fill(Print),
    /// The book is emptied.
    Clear,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Row {
    pub(super) location: RowLocation,
    pub(super) received_ns: u64,
    pub(super) action: Action,
    pub(super) is_snapshot: bool,
    is_last: bool,
}

/// Rows that belong together.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Event {
    pub(super) rows: Vec<Row>,
    /// Whether the event ends here. The rows of a snapshot are delivered one by one.
    pub(super) is_complete: bool,
}

/// The events of all files, one after another.
pub(super) struct Events {
    waiting: VecDeque<PathBuf>,
    lines: Lines,
    columns: Columns,
    file: usize,
    pub(super) rows: u64,
    /// The number of trailing rows that do not form a complete event.
    pub(super) unfinished: usize,
}

impl Events {
    pub(super) fn open(files: &[PathBuf]) -> Result<Events> {
        let Some((first, waiting)) = files.split_first() else { bail!("no file is named") };
        Events::new(Lines::open(first, Kind::CmeMbo)?, waiting.iter().cloned().collect())
    }

    pub(super) fn new(mut lines: Lines, waiting: VecDeque<PathBuf>) -> Result<Events> {
        let columns = header(&mut lines)?;
        Ok(Events { waiting, lines, columns, file: 1, rows: 0, unfinished: 0 })
    }

    pub(super) fn next(&mut self) -> Result<Option<Event>> {
        let mut event = Event::default();
        while let Some(row) = self.row()? {
            event.rows.push(row);
            event.is_complete = row.is_last;
            if row.is_last || (row.is_snapshot && event.rows.len() == 1) {
                return Ok(Some(event));
            }
            if event.rows.len() >= EVENT_ROWS_MAX {
                let what = format!("an event of {EVENT_ROWS_MAX} rows and no end");
                return Err(self.lines.error(what));
            }
        }
        self.unfinished = event.rows.len();
        Ok(None)
    }

    fn row(&mut self) -> Result<Option<Row>> {
        loop {
            if let Some(cells) = self.lines.next_cells()? {
                let location = RowLocation { file: self.file, line: self.lines.number() };
                let row = parse(&cells, &mut self.columns, location);
                self.rows += 1;
                return row.map(Some).map_err(|what| self.lines.error(what));
            }
            let Some(file) = self.waiting.pop_front() else { return Ok(None) };
            self.lines = Lines::open(&file, Kind::CmeMbo)?;
            self.file += 1;
            let before = std::mem::replace(&mut self.columns, header(&mut self.lines)?);
            self.columns.follow(before);
        }
    }
}

pub(super) fn header(lines: &mut Lines) -> Result<Columns> {
    let Some(columns) = lines.next_cells()?.as_ref().map(Columns::of) else {
        bail!("{}: empty", lines.name())
    };
    columns.map_err(|what| lines.error(what))
}

fn parse(row: &StringRecord, columns: &mut Columns, location: RowLocation) -> Result<Row, String> {
    row_of(&columns.cells(row)?, columns, location)
}

pub(super) fn row_of(
    cells: &Cells<'_>,
    columns: &mut Columns,
    location: RowLocation,
) -> Result<Row, String> {
    let received_ns = time(cells.received)?;
    let id = number("order_id", cells.id, 0, u64::MAX)?;
    let flags = number("flags", cells.flags, 0, u8::MAX.into())? as u8;
    let (action, side) = (cells.action, parse_side(cells.side)?);
    let mut print = || {
        let (price, size) = (columns.price(cells.price)?, lots(cells.size)?);
        Ok::<_, String>(Print { id, side, price, size })
    };
    let order = |print: Print| match print {
        Print { id, side: Some(side), price, size } => Ok(Order { id, side, price, size }),
        _ => Err(format!("side `N` of an order, action `{action}`")),
    };
    let action = match action {
        "A" => Action::Add(order(print()?)?),
        "M" => Action::Modify(order(print()?)?),
        "C" => Action::Cancel(order(print()?)?),
        "T" => Action::Trade(print()?),
        "F" => Action::Fill(print()?),
        "R" => Action::Clear,
        other => return Err(format!("action `{other}`; A, M, C, T, F and R are known")),
    };
    let (is_last, is_snapshot) = (flags & FLAG_LAST != 0, flags & FLAG_SNAPSHOT != 0);
    Ok(Row { location, received_ns, action, is_snapshot, is_last })
}

fn parse_side(text: &str) -> Result<Option<Side>, String> {
    match text {
        "B" => Ok(Some(Side::Buy)),
        "A" => Ok(Some(Side::Sell)),
        "N" => Ok(None),
        other => Err(format!("side `{other}`; A, B and N are known")),
    }
}

fn lots(text: &str) -> Result<u64, String> {
    number("size", text, 1, SIZE_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cells::Splitter;
    use std::io::Cursor;

    const HEADER: &str = "ts_recv,ts_event,sequence,action,side,price_1e9,size,order_id,flags";

    fn parse(text: &str, location: RowLocation) -> Result<Row, String> {
        let mut splitter = Splitter::new(b',');
        let mut columns = Columns::of(&splitter.split_text(HEADER)).unwrap();
        super::parse(&splitter.split_text(text), &mut columns, location)
    }

    fn events(text: &str) -> Result<Events> {
        let reader = Box::new(Cursor::new(text.to_owned().into_bytes()));
        Events::new(Lines::new("mbo.csv".into(), reader), VecDeque::new())
    }

    #[test]
    fn a_row_is_parsed_exactly() {
        let location = RowLocation { file: 1, line: 7 };
        let row = parse("9,8,7,A,B,4800250000000,3,6412777265520,130", location).unwrap();
        let (id, price) = (6_412_777_265_520, Price(480_025_000_000));
        assert_eq!(row.action, Action::Add(Order { id, side: Side::Buy, price, size: 3 }));
        assert_eq!((row.received_ns, row.is_last, row.is_snapshot), (9, true, false));
        let print = parse("9,8,7,T,N,10,44,0,0", location).unwrap().action;
        assert_eq!(print, Action::Trade(Print { id: 0, side: None, price: Price(1), size: 44 }));
        let clear = parse("9,8,7,R,N,9223372036854775807,0,0,40", location).unwrap();
        assert_eq!((clear.action, clear.is_snapshot), (Action::Clear, true));
    }

    #[test]
    fn a_bad_row_says_what_is_wrong() {
        for (text, what) in [
            ("1,1,1,A,B,10,1,1", "8 columns; the header has 9"),
            ("1,1,1,A,B,10,1,1,1,1", "10 columns; the header has 9"),
            ("1,1,1,X,B,10,1,1,0", "action `X`; A, M, C, T, F and R are known"),
            ("1,1,1,A,S,10,1,1,0", "side `S`; A, B and N are known"),
            ("1,1,1,A,N,10,1,1,0", "side `N` of an order, action `A`"),
            (
                "1,1,1,A,B,4800250000001,1,1,0",
                "price `4800250000001`: finer than 10^-8, which is what is counted here",
            ),
            (
                "1,1,1,M,B,-250000000,1,1,0",
                "price `-250000000`; a whole number of 1 to 1000000000000000000 is expected",
            ),
            ("1,1,1,C,B,10,0,1,0", "size `0`; a whole number of 1 to 10000000 is expected"),
            ("1,1,1,C,B,10,+1,1,0", "size `+1`; a whole number of 1 to 10000000 is expected"),
            ("1,1,1,C,B,10,1,1,256", "flags `256`; a whole number of 0 to 255 is expected"),
            (
                "x,1,1,C,B,10,1,1,0",
                "ts_recv `x`; a whole number of 0 to 9223372036854775807 is expected",
            ),
        ] {
            assert_eq!(parse(text, RowLocation { file: 1, line: 1 }).unwrap_err(), what, "{text}");
        }
    }

    #[test]
    fn rows_are_events_up_to_the_flag_and_snapshot_rows_come_singly() {
        let text = format!(
            "{HEADER}\n1,1,1,A,B,10,1,1,40\n1,1,1,A,B,10,1,2,40\n1,1,1,T,A,10,1,3,0\n\
             1,1,1,F,B,10,1,1,0\n1,1,1,C,B,10,1,1,130\n1,1,1,T,A,10,1,3,0\n"
        );
        let mut events = events(&text).unwrap();
        let mut shape = || {
            let event = events.next().unwrap()?;
            Some((event.rows.len(), event.is_complete, event.rows[0].location.line))
        };
        assert_eq!(shape(), Some((1, false, 2)));
        assert_eq!(shape(), Some((1, false, 3)));
        assert_eq!(shape(), Some((3, true, 4)));
        assert_eq!(shape(), None);
        assert_eq!((events.rows, events.unfinished), (6, 1));
    }

    #[test]
    fn all_files_are_of_one_instrument() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, column: &str, id: &str| {
            let path = folder.path().join(name);
            let row = "1,1,1,A,B,10,1,1,130";
            std::fs::write(&path, format!("{HEADER},{column}\n{row},{id}\n")).unwrap();
            path
        };
        let rows = |files: &[PathBuf]| {
            let mut events = Events::open(files)?;
            while events.next()?.is_some() {}
            Ok::<_, anyhow::Error>(events.rows)
        };
        let first = file("a.csv", "instrument_id", "17077");
        let same = file("b.csv", "instrument_id", "17077");
        let by_name = file("c.csv", "symbol", "ESH4");
        let other = file("d.csv", "instrument_id", "17078");
        assert_eq!(rows(&[first.clone(), same.clone()]).unwrap(), 2);
        assert_eq!(rows(&[first.clone(), by_name]).unwrap(), 2);
        let error = rows(&[first, same, other]).unwrap_err().to_string();
        assert!(error.contains("d.csv: line 2: instrument `17078`, and `17077` before"), "{error}");
    }

    #[test]
    fn an_error_names_file_and_line() {
        let error = |text: &str| match events(text) {
            Ok(mut events) => events.next().unwrap_err().to_string(),
            Err(error) => error.to_string(),
        };
        assert_eq!(error(""), "mbo.csv: empty");
        let header = "mbo.csv: line 1: no header of market by order: ts_recv, action, side, price, \
                      size, order_id, flags are needed";
        assert_eq!(error("1,1,1,A,B,10,1,1,40\n"), header);
        let row = "1,1,1,A,B,10,1,1,40\n";
        assert_eq!(
            error(&format!("{HEADER}\n{}\n", row.replace('A', "Z"))).split(';').next(),
            Some("mbo.csv: line 2: action `Z`")
        );
        let endless = format!("{HEADER}\n{}", "1,1,1,A,B,10,1,1,0\n".repeat(EVENT_ROWS_MAX));
        assert_eq!(error(&endless), "mbo.csv: line 100001: an event of 100000 rows and no end");
    }
}
