//! The names that are assumed for the columns of a table without a header, from the cells of its first row.

use super::header::Header;
use super::number::{flag, is_number, is_zero, price, rate};
use super::records::time_in;
use super::sides::is_side;
use super::vocabulary::is_one_of;
use crate::captures::listing::split_symbol;
use crate::date::WrittenTime;
use crate::symbol::bare;

/// The prices of a book are taken to be within this fraction of each other.
const BOOK_RANGE_PARTS: u128 = 5;

/// The header of a row in a known order, which begins at the cell `first`. For another row, all names are empty.
pub(super) fn assumed_header(row: &[&[u8]], first: usize) -> Header {
    let cells = row.get(first..).unwrap_or_default();
    let known = published_row(cells).or_else(|| plain_row(cells)).map(str::to_owned);
    let known = known.or_else(|| candle_row(cells));
    let mut names = vec![String::new(); first];
    names.extend(known.unwrap_or_default().split(',').map(str::to_owned));
    names.resize(row.len(), String::new());
    Header::of_names(names, false)
}

/// The rows of Tardis and Binance. Each position is that of a column in the names that its arm returns.
fn published_row(cells: &[&[u8]]) -> Option<&'static str> {
    // Both write milliseconds or finer. A shorter number may be an id.
    let is_time = |at: usize| cells[at].len() >= 13 && time_in(cells[at]).is_some();
    let is_flag = |at: usize| cells[at].len() > 1 && flag(cells[at]).is_ok();
    let is_numeric = cells.first()?.first()?.is_ascii_digit();
    // Other programs write a symbol after the time.
    if is_numeric && cells.get(1)?.first()?.is_ascii_alphabetic() {
        return None;
    }
    Some(match (cells.len(), is_numeric) {
        (8, false) if is_time(3) && is_one_of(cells[5], &["bid", "ask"]) => {
            "exchange,symbol,,local_timestamp,is_snapshot,side,price,amount"
        }
        (8, false) if is_time(3) && is_one_of(cells[5], &["buy", "sell"]) => {
            "exchange,symbol,,local_timestamp,id,side,price,amount"
        }
        (6 | 7, true) if is_flag(5) => "id,price,qty,,time,is_buyer_maker,is_best_match",
        (7 | 8, true) if is_flag(6) => {
            "agg_trade_id,price,quantity,,,transact_time,is_buyer_maker,is_best_match"
        }
        (11..=12, true) if is_time(0) && is_time(6) => {
            "open_time,open,high,low,close,volume,close_time,,,taker_buy_volume"
        }
        (7, true) if is_time(5) && is_time(6) => {
            "update_id,best_bid_price,best_bid_qty,best_ask_price,best_ask_qty,transaction_time"
        }
        (3, true) if is_time(0) && is_funding(cells) => {
            "calc_time,funding_interval_hours,last_funding_rate"
        }
        (4, true) if is_time(0) && cells[1].starts_with(b"-") => {
            "timestamp,percentage,depth,notional"
        }
        _ => return None,
    })
}

/// Trades also have three columns, but not a price that is a funding interval with such a small quantity.
fn is_funding(cells: &[&[u8]]) -> bool {
    let is_small = |rate: i64| rate.abs() < 1_000_000;
    is_one_of(cells[1], &["1", "2", "4", "8"]) && rate(cells[2], false).is_ok_and(is_small)
}

/// The trades of Kraken and freqtrade, and freqtrade's funding rates.
fn plain_row(cells: &[&[u8]]) -> Option<&'static str> {
    let time = time_in(cells.first()?)?;
    let is_number = |at: usize| cells.get(at).is_some_and(|cell| is_number(cell));
    let side = cells.get(3).copied().unwrap_or_default();
    if matches!(time, WrittenTime::Utc(_)) {
        if is_one_of(side, &["buy", "sell"]) && is_number(4) && is_number(5) {
            return Some("time,,,side,price,quantity");
        }
        let has_side = is_one_of(side, &["b", "s", "buy", "sell"]);
        if is_number(1) && is_number(2) && (cells.len() == 3 || has_side) {
            return Some("time,price,quantity,side");
        }
    }
    // freqtrade stores a funding rate as the open of a candle that has no other prices.
    let is_rate = cells.len() == 6
        && cells[2..].iter().all(|cell| is_zero(cell))
        && rate(cells[1], false).is_ok_and(|rate| rate != 0);
    is_rate.then_some("time,funding_rate")
}

/// Candles in the order time, open, high, low, close, volume.
fn candle_row(cells: &[&[u8]]) -> Option<String> {
    let is_day = matches!(time_in(cells.first()?)?, WrittenTime::Day(_));
    let has_time_of_day = is_day && cells.get(1)?.contains(&b':');
    let numbers = cells.get(1 + usize::from(has_time_of_day)..)?;
    let [open, high, low, close] = numbers.first_chunk()?.map(|cell| price(cell, None).ok());
    if low? > open?.min(close?) || high? < open?.max(close?) {
        return None;
    }
    // Kraken's API has the mean price, the volume and the number of trades there.
    let has_mean = numbers.len() == 7
        && (low..=high).contains(&price(numbers[4], None).ok())
        && numbers[6].iter().all(u8::is_ascii_digit);
    let time = if has_time_of_day { "date,time" } else { "time" };
    let mean = if has_mean { "," } else { "" };
    Some(format!("{time},open,high,low,close,{mean}volume"))
}

/// Names the cells of a row by their values, as those of a trade or a level. This is only suggested, and never assumed.
pub(super) fn entry_header(row: &[&[u8]]) -> Header {
    let is_amount = |cell: &&[u8]| is_number(cell) && time_in(cell).is_none();
    let numbers = Vec::from_iter(row.iter().copied().filter(is_amount));
    let mut amounts = match numbers.as_slice() {
        [_, _] | [_, _, b"0" | b"1"] => ["price", "quantity", "side"].into_iter(),
        _ => [""; 3].into_iter(),
    };
    let names = row.iter().map(|cell| match cell {
        _ if is_amount(cell) => amounts.next().unwrap_or_default(),
        _ if time_in(cell).is_some() => "time",
        _ if is_side(cell) => "side",
        _ if split_symbol(&bare(&String::from_utf8_lossy(cell))).is_some() => "symbol",
        _ => "",
    });
    Header::of_names(names.map(str::to_owned).collect(), false)
}

/// The header of a row that seems to be a book: half of its numbers are different prices close to each other. The
/// n-th of the other numbers is taken as the size of the n-th price. This is only suggested, and never assumed.
pub(super) fn book_header(row: &[&[u8]]) -> Option<Header> {
    let time = row.iter().position(|cell| time_in(cell).is_some())?;
    let positions = (time..row.len()).skip_while(|at| time_in(row[*at]).is_some());
    let mut numbers =
        Vec::from_iter(positions.filter_map(|at| Some((price(row[at], None).ok()?, at))));
    let depth = numbers.len() / 4;
    if depth == 0 || numbers.len() != 4 * depth {
        return None;
    }
    let in_file_order = numbers.clone();
    numbers.sort_unstable();
    let range_ppm = |prices: &&[(u128, usize)]| match prices {
        [(lowest @ 1.., _), .., (highest, _)] => (highest - lowest) * 1_000_000 / lowest,
        _ => u128::MAX,
    };
    let windows = numbers.windows(2 * depth);
    let distinct = windows.filter(|prices| prices.is_sorted_by(|(one, _), (next, _)| one < next));
    let prices = distinct.min_by_key(range_ppm)?;
    if range_ppm(&prices) > 1_000_000 / BOOK_RANGE_PARTS {
        return None;
    }
    let mut names = vec![String::new(); row.len()];
    names[time] = "time".to_owned();
    let mut sizes = in_file_order.iter().filter(|number| prices.binary_search(number).is_err());
    for number @ (_, price_position) in &in_file_order {
        let Ok(index) = prices.binary_search(number) else { continue };
        let name = if index < depth {
            format!("bid{}", depth - index)
        } else {
            format!("ask{}", index - depth + 1)
        };
        let (_, size_position) = sizes.next()?;
        names[*size_position] = format!("{name}_size");
        names[*price_position] = name;
    }
    Some(Header::of_names(names, false))
}
