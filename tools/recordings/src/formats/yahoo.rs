//! The tickers and headers of Yahoo Finance. It gives the volume of a coin in the quote currency.

use super::columns::Columns;
use super::layout::Column;
use super::vocabulary::plain;

const CURRENCIES: [&str; 7] = ["USD", "EUR", "GBP", "JPY", "CAD", "AUD", "INR"];
/// Columns that only Yahoo and yfinance write, in any spelling.
const OWN_COLUMNS: [&str; 2] = ["adjclose", "stocksplits"];

/// Whether a ticker, or the name of a file, has a pair as in `BTC-USD`.
pub(super) fn is_coin(name: &str) -> bool {
    let name = name.to_ascii_uppercase();
    let mut after_dashes = name.split('-').skip(1);
    after_dashes.any(|it| {
        CURRENCIES.contains(&it.split(|it: char| !it.is_alphabetic()).next().unwrap_or_default())
    })
}

/// Whether a ticker, or the name of a file, is that of a coin, or like `EURUSD=X`, `GC=F` or `^GSPC`.
pub(super) fn is_no_stock(name: &str) -> bool {
    is_coin(name) || ["=X", "=F", "^"].iter().any(|mark| name.to_ascii_uppercase().contains(mark))
}

/// Whether only Yahoo writes this header. yfinance's `download` sorts the prices by their names.
pub(super) fn is_own_header(columns: &Columns) -> bool {
    let by_name = [Column::Close, Column::High, Column::Low, Column::Open];
    has_own_columns(columns) || by_name.map(|column| columns.position(column)).is_sorted()
}

/// Whether the header is Yahoo's. Its shortest form is common, and counts only with a large whole volume.
pub(super) fn is_header(columns: &Columns, first_volume: &[u8]) -> bool {
    let has = |name: &&str| columns.names.iter().any(|it| it == name);
    let is_shortest = columns.names.len() == 6 && ["Date", "Volume"].iter().all(has);
    has_own_columns(columns) || is_shortest && is_large_and_whole(first_volume)
}

/// Whether the volume is Yahoo's too. Some programs want Yahoo's columns for the data of other venues.
pub(super) fn is_download(columns: &Columns, first_volume: &[u8]) -> bool {
    has_own_columns(columns) && is_large_and_whole(first_volume)
}

fn is_large_and_whole(volume: &[u8]) -> bool {
    let whole = volume.strip_suffix(b".0").unwrap_or(volume);
    whole.len() > 6 && whole.iter().all(u8::is_ascii_digit)
}

fn has_own_columns(columns: &Columns) -> bool {
    columns.symbol.is_some()
        || columns.names.iter().any(|name| OWN_COLUMNS.contains(&plain(name).as_str()))
}
