//! The columns of a market-by-order CSV file, found by name. It supports Databento's export, with integer or
//! formatted prices and times, and tables that others derived from it.

use crate::date::{self, DateOrder, WrittenTime};
use csv::StringRecord;
use protocol::Price;

/// The number of 10^-9 units in one unit of a [`Price`].
const PRICE_PARTS: u64 = 10;
/// 10^9, in units of 10^-9.
const PRICE_MAX: u64 = 1_000_000_000_000_000_000;
const TIME_MAX: u64 = i64::MAX as u64;

/// The required columns. `price_1e9` is an alias of `price`.
const NEEDED: [&str; 7] = ["ts_recv", "action", "side", "price", "size", "order_id", "flags"];
/// The optional columns that identify a row's instrument.
const NAMING: [&str; 3] = ["symbol", "instrument_id", "publisher_id"];

/// The price format of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PriceFormat {
    /// `4799000000000`
    Parts,
    /// `4799.000000000`
    Decimals,
}

/// The column positions of one file.
#[derive(Debug, Clone)]
pub(super) struct Columns {
    count: usize,
    /// The indices of the [`NEEDED`] columns, in that order.
    indices: [Option<usize>; 7],
    /// The indices of the [`NAMING`] columns.
    naming: [Option<usize>; 3],
    /// The name and index of the column that identifies a row's instrument.
    instrument: Option<(&'static str, usize)>,
    /// The instrument of the first row.
    instrument_id: Option<String>,
    prices: Option<PriceFormat>,
}

/// The texts of one row.
pub(super) struct Cells<'a> {
    pub(super) received: &'a str,
    pub(super) action: &'a str,
    pub(super) side: &'a str,
    pub(super) price: &'a str,
    pub(super) size: &'a str,
    pub(super) id: &'a str,
    pub(super) flags: &'a str,
    /// The [`NAMING`] cells; empty if there is no such column.
    pub(super) names: [&'a str; 3],
}

impl Columns {
    /// Reads the header.
    pub(super) fn of(header: &StringRecord) -> Result<Columns, String> {
        let names = Vec::from_iter(header);
        let index_of = |name: &str| {
            let other = if name == "price" { "price_1e9" } else { name };
            names.iter().position(|it| it.eq_ignore_ascii_case(name) || *it == other)
        };
        let missing: Vec<&str> =
            NEEDED.iter().filter(|name| index_of(name).is_none()).copied().collect();
        if !missing.is_empty() {
            let (missing, needed) = (missing.join(", "), NEEDED.join(", "));
            return Err(match missing == needed {
                true => format!("no header of market by order: {needed} are needed"),
                false => format!("the header lacks {missing}; {needed} are needed"),
            });
        }
        Ok(Columns {
            count: names.len(),
            indices: NEEDED.map(index_of),
            naming: NAMING.map(index_of),
            instrument: ["instrument_id", "symbol"]
                .into_iter()
                .find_map(|name| Some((name, index_of(name)?))),
            instrument_id: None,
            prices: names.contains(&"price_1e9").then_some(PriceFormat::Parts),
        })
    }

    pub(super) fn of_many_instruments(self) -> Columns {
        Columns { instrument: None, ..self }
    }

    /// Marks this file as the continuation of another. It must then have the same instrument, provided that
    /// both identify it by the same column.
    pub(super) fn follow(&mut self, before: Columns) {
        let name = |columns: &Columns| columns.instrument.map(|(name, _)| name);
        if name(self) == name(&before) {
            self.instrument_id = before.instrument_id;
        }
    }

    /// Picks the cells of a row. The error explains why the row is invalid.
    pub(super) fn cells<'a>(&mut self, row: &'a StringRecord) -> Result<Cells<'a>, String> {
        if row.len() != self.count {
            return Err(format!("{} columns; the header has {}", row.len(), self.count));
        }
        if let Some(id) = self.instrument.and_then(|(_, at)| row.get(at)) {
            let first = self.instrument_id.get_or_insert_with(|| id.to_owned());
            if first != id {
                return Err(format!(
                    "instrument `{id}`, and `{first}` before: a replay is of one instrument; export \
                     it by itself"
                ));
            }
        }
        let cell = |index: Option<usize>| index.and_then(|index| row.get(index)).unwrap_or("");
        let [received, action, side, price, size, id, flags] = self.indices.map(cell);
        let names = self.naming.map(cell);
        Ok(Cells { received, action, side, price, size, id, flags, names })
    }

    /// Parses a positive price exactly. All prices of one file must have the same format.
    pub(super) fn price(&mut self, text: &str) -> Result<Price, String> {
        let form = if text.contains('.') { PriceFormat::Decimals } else { PriceFormat::Parts };
        if *self.prices.get_or_insert(form) != form {
            return Err(format!(
                "price `{text}`: some prices of this file have a decimal point and some have none, \
                 which are counts of 10^-9; write all in one way"
            ));
        }
        let price = match form {
            PriceFormat::Decimals => {
                Price::parse(text).map_err(|why| format!("price `{text}`: {why}"))?
            }
            PriceFormat::Parts => {
                let parts = number("price", text, 1, PRICE_MAX)?;
                if !parts.is_multiple_of(PRICE_PARTS) {
                    let what = "finer than 10^-8, which is what is counted here";
                    return Err(format!("price `{text}`: {what}"));
                }
                Price(parts / PRICE_PARTS)
            }
        };
        match price.0 > 0 && price.0 <= PRICE_MAX / PRICE_PARTS {
            true => Ok(price),
            false => Err(format!("price `{text}`: out of range")),
        }
    }
}

pub(super) fn number(what: &str, text: &str, min: u64, max: u64) -> Result<u64, String> {
    let is_digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let value = text.parse().ok().filter(|value| is_digits && (min..=max).contains(value));
    value.ok_or_else(|| format!("{what} `{text}`; a whole number of {min} to {max} is expected"))
}

/// Nanoseconds since 1970, as a number or written out in UTC: `2023-12-25T14:00:00.000000001Z`.
pub(super) fn time(text: &str) -> Result<u64, String> {
    if !text.contains('-') {
        return number("ts_recv", text, 0, TIME_MAX);
    }
    written_out(text).filter(|time| *time <= TIME_MAX).ok_or_else(|| {
        format!("ts_recv `{text}`; nanoseconds since 1970 or 2023-12-25T14:00:00Z are expected")
    })
}

fn written_out(text: &str) -> Option<u64> {
    match date::parse(text.as_bytes(), DateOrder::DayFirst)? {
        WrittenTime::Utc(time) => Some(time),
        WrittenTime::Local(_) | WrittenTime::Day(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cells::Splitter;

    fn split(line: &str) -> StringRecord {
        Splitter::of(line).split_text(line)
    }

    const HEADER: &str = "ts_recv,ts_event,rtype,publisher_id,instrument_id,action,side,price,size,\
                          channel_id,order_id,flags,ts_in_delta,sequence";

    #[test]
    fn columns_are_found_by_their_names() {
        let mut columns = Columns::of(&split(HEADER)).unwrap();
        let row = split("1,2,160,1,17077,A,B,4799000000000,3,0,101,168,0,4");
        let cells = columns.cells(&row).unwrap();
        assert_eq!((cells.received, cells.action, cells.side), ("1", "A", "B"));
        assert_eq!((cells.price, cells.size, cells.id), ("4799000000000", "3", "101"));
        assert_eq!(cells.flags, "168");
        let other_row = split("1,2,160,1,17078,A,B,4799000000000,3,0,101,168,0,4");
        let other = columns.cells(&other_row);
        assert!(other.is_err_and(|what| what.contains("a replay is of one instrument")));
        let header = "\"flags\";\"order_id\";\"size\";\"price\";\"side\";\"action\";\"ts_recv\"";
        let mut columns = Columns::of(&split(header)).unwrap();
        assert_eq!(columns.cells(&split("\"168\"; 101;3;1.5;B;A;1")).unwrap().id, "101");
        let missing = Columns::of(&split("ts_recv,action,side,size,flags")).unwrap_err();
        assert!(missing.starts_with("the header lacks price, order_id;"), "{missing}");
    }

    #[test]
    fn a_price_is_exact_however_it_is_written() {
        let price = |texts: &[&str]| {
            let mut columns = Columns::of(&split(HEADER)).unwrap();
            texts.iter().map(|text| columns.price(text)).last().unwrap()
        };
        assert_eq!(price(&["4799250000000"]), Ok(Price(479_925_000_000)));
        assert_eq!(price(&["4799.250000000"]), Ok(Price(479_925_000_000)));
        for texts in [
            &["4799.25", "4799"][..],
            &["0"],
            &["0.0"],
            &["-1.5"],
            &["4799000000001"],
            &["1.123456789"],
        ] {
            assert!(price(texts).is_err(), "{texts:?}");
        }
    }

    #[test]
    fn a_time_is_a_number_or_a_date() {
        let expected = Ok(1_703_512_800_000_000_012);
        assert_eq!(time("1703512800000000012"), expected);
        assert_eq!(time("2023-12-25T14:00:00.000000012Z"), expected);
        assert_eq!(time("2023-12-25 14:00:00.000000012+00:00"), expected);
        assert_eq!(time("2024-03-01T00:00:00Z"), Ok(1_709_251_200_000_000_000));
        for text in ["2023-02-29T00:00:00Z", "2023-12-25T14:00:00", "2023-12-25", "-1", "x"] {
            assert!(time(text).is_err(), "{text}");
        }
    }
}
