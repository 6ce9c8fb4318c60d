//! Export of a table as CSV.

use std::borrow::Cow;

use protocol::Stamp;

use super::sink::{Out, Schema, Sink};
use crate::read::error::Error;
use crate::read::iso8601::time_text;
use crate::value::Value;

pub(super) struct CsvSink {
    writer: csv::Writer<Out>,
    is_for_spreadsheets: bool,
    decimals: u32,
}

/// The byte order mark, by which a spreadsheet recognizes UTF-8.
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

impl CsvSink {
    pub(super) fn begin(
        table: &Schema<'_>,
        is_for_spreadsheets: bool,
        mut out: Out,
    ) -> Result<CsvSink, Error> {
        if is_for_spreadsheets {
            std::io::Write::write_all(&mut out, BYTE_ORDER_MARK)?;
        }
        let mut writer = csv::Writer::from_writer(out);
        writer.write_record(table.columns.iter().map(|column| column.0)).map_err(broken)?;
        Ok(CsvSink { writer, is_for_spreadsheets, decimals: table.decimals })
    }
}

fn broken(error: csv::Error) -> Error {
    Error::from(std::io::Error::from(error))
}

impl Sink for CsvSink {
    fn row(&mut self, row: &[Value<'_>]) -> Result<(), Error> {
        for value in row {
            let text = match value {
                Value::Text(text) if self.is_for_spreadsheets => escape_formula(text),
                value => text(value, self.decimals),
            };
            self.writer.write_field(text.as_bytes()).map_err(broken)?;
        }
        self.writer.write_record(None::<&[u8]>).map_err(broken)
    }

    fn end(mut self: Box<Self>) -> Result<(), Error> {
        Ok(self.writer.flush()?)
    }
}

fn text<'a>(value: &Value<'a>, decimals: u32) -> Cow<'a, str> {
    match *value {
        Value::None => "".into(),
        Value::Text(text) => text.into(),
        Value::Integer(value) => value.to_string().into(),
        Value::Flag(value) => if value { "true" } else { "false" }.into(),
        Value::Number(value) => decimal(value.into(), decimals).into(),
        Value::Amount(value) => decimal(value, decimals).into(),
        Value::Time(value) => time_text(Stamp(value.unsigned_abs())).into(),
    }
}

fn decimal(units: i128, decimals: u32) -> String {
    let (size, one, width) = (units.unsigned_abs(), 10_u128.pow(decimals), decimals as usize);
    format!("{}{}.{:0width$}", if units < 0 { "-" } else { "" }, size / one, size % one)
}

/// A spreadsheet runs a text that begins like a formula. A leading apostrophe prevents that.
pub fn escape_formula(text: &str) -> Cow<'_, str> {
    match text.starts_with(['=', '+', '-', '@', '\t', '\r']) {
        true => format!("'{text}").into(),
        false => text.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_no_formula_and_a_number_stays_one() {
        for (found, expected) in [
            ("=1+1", "'=1+1"),
            ("+1", "'+1"),
            ("-1", "'-1"),
            ("@SUM(A1)", "'@SUM(A1)"),
            ("\t=1", "'\t=1"),
            ("\r=1", "'\r=1"),
            ("a=1", "a=1"),
            ("🚀", "🚀"),
        ] {
            assert_eq!(escape_formula(found), expected);
        }
        assert_eq!(text(&Value::Amount(-150_000_000), 8), "-1.50000000");
        assert_eq!(
            text(&Value::Time(1_766_016_000_000_000_001), 8),
            "2025-12-18T00:00:00.000000001Z"
        );
    }
}
