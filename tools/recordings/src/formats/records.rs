//! The interface between the kinds of table files and the code that interprets their cells.

use anyhow::Result;
use cli_support::escaped::Escaped;
use csv::ByteRecord;

use crate::date::{self, DateOrder, WrittenTime};

/// The size limit of one row.
pub(super) const RECORD_BYTES_MAX: u64 = 1 << 20;
pub(super) const TOO_LONG: &str = "longer than 1048576 bytes: save fewer columns or levels, or look for a quote that does not end";
const SHOWN_CHARACTERS_MAX: usize = 40;

/// Reads the rows of a table, with each cell as text. A missing value is an empty cell.
pub(super) trait Records: Send {
    /// Reads the next row, or returns `false` at the end. `number` is set to its line or row, also on an error.
    fn read(&mut self, record: &mut ByteRecord, number: &mut u64) -> Result<bool>;
}

pub(super) fn time_in(cell: &[u8]) -> Option<WrittenTime> {
    date::parse(cell, DateOrder::DayFirst).or_else(|| date::parse(cell, DateOrder::MonthFirst))
}

/// The beginning of a cell, safe for terminals.
pub(super) fn shown(cell: &[u8]) -> String {
    let text: String = String::from_utf8_lossy(cell).chars().take(SHOWN_CHARACTERS_MAX).collect();
    Escaped(&text).to_string()
}
