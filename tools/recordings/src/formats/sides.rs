//! The values of a column with the side of a trade's taker, or with the side of a book.

use anyhow::{Result, bail, ensure};
use protocol::Side;

use super::columns::Columns;
use super::layout::Layout;
use super::number::is_missing;
use super::records::shown;
use super::vocabulary::is_one_of;

/// Databento writes the side of a seller as `A`, for ask. The words `bid` and `ask` are not here, because some
/// venues mean the taker's order by them, and others the maker's.
const TAKERS: [&[&str]; 2] = [&["buy", "b", "buyer", "1"], &["sell", "s", "a", "seller", "-1"]];
const BOOK_SIDES: [&[&str]; 2] =
    [&["bid", "bids", "buy", "b"], &["ask", "asks", "offer", "sell", "a", "s"]];

pub(super) struct SideReader {
    is_of_book: bool,
    /// The two values, if the usual words do not apply. That of selling is the first other value in the rows.
    buy: Option<Vec<u8>>,
    sell: Option<Vec<u8>>,
}

impl SideReader {
    pub(super) fn new(columns: &Columns) -> SideReader {
        let is_of_book = matches!(columns.layout, Layout::Levels | Layout::BookChanges);
        SideReader {
            is_of_book,
            buy: columns.buy.as_deref().map(code).map(<[u8]>::to_vec),
            sell: None,
        }
    }

    /// `None` if the taker of a trade is unknown.
    pub(super) fn read(&mut self, cell: &[u8]) -> Result<Option<Side>> {
        let cell = code(cell);
        if let Some(buy) = self.buy.as_ref().filter(|_| !is_missing(cell)) {
            if cell.eq_ignore_ascii_case(buy) {
                return Ok(Some(Side::Buy));
            }
            let sell = self.sell.get_or_insert_with(|| cell.to_vec());
            ensure!(
                cell.eq_ignore_ascii_case(sell),
                "neither `{}` nor `{}`",
                shown(buy),
                shown(sell)
            );
            return Ok(Some(Side::Sell));
        }
        let [buy, sell] = if self.is_of_book { BOOK_SIDES } else { TAKERS };
        match cell {
            _ if is_one_of(cell, buy) => Ok(Some(Side::Buy)),
            _ if is_one_of(cell, sell) => Ok(Some(Side::Sell)),
            _ if self.is_of_book => bail!("neither bid nor ask"),
            _ if is_one_of(cell, &["unknown", "n"]) || is_missing(cell) => Ok(None),
            _ => bail!("neither buy nor sell"),
        }
    }
}

/// pandas writes the code `1` as `1.0`.
pub(super) fn code(cell: &[u8]) -> &[u8] {
    cell.strip_suffix(b".0").unwrap_or(cell)
}

/// Whether a value names a side in any kind of table.
pub(super) fn is_side(cell: &[u8]) -> bool {
    BOOK_SIDES.iter().any(|words| is_one_of(cell, words))
}
