//! Output of rows as an aligned table, CSV or JSON. Each row is written as it arrives.

use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use super::cell::{Cell, OneLine};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OutputFormat {
    /// A header and rows in aligned columns.
    Table,
    /// RFC 4180, with a heading.
    Csv,
    /// A list of objects, each on a line of its own.
    Json,
}

/// The first rows, this many, determine the column widths.
const SAMPLE_ROWS: usize = 200;
/// Wider cells do not shift the columns after them.
const WIDTH_MAX: usize = 48;
const GAP: &str = "  ";

/// A writer of rows.
pub(crate) trait RowWriter {
    fn row(&mut self, cells: &[Cell<'_>]) -> io::Result<()>;

    /// Finishes the output after the last row.
    fn end(&mut self) -> io::Result<()>;
}

/// Creates the writer for a format.
pub(crate) fn rows<'o>(
    format: OutputFormat,
    heading: Vec<String>,
    out: &'o mut dyn Write,
) -> io::Result<Box<dyn RowWriter + 'o>> {
    Ok(match format {
        OutputFormat::Table => {
            Box::new(Table { heading, sample: Vec::new(), columns: Vec::new(), out })
        }
        OutputFormat::Csv => Box::new(Csv::begin(&heading, out)?),
        OutputFormat::Json => Box::new(Json { names: distinct(heading), is_begun: false, out }),
    })
}

struct Table<'o> {
    heading: Vec<String>,
    /// Rows that wait until the columns are known.
    sample: Vec<Vec<Cell<'static>>>,
    columns: Vec<Column>,
    out: &'o mut dyn Write,
}

/// The width of a column, and whether it is right-aligned.
struct Column {
    width: usize,
    is_numeric: bool,
}

impl Table<'_> {
    fn settle(&mut self) -> io::Result<()> {
        let column = |(index, name): (usize, &String)| {
            let cells = || self.sample.iter().filter_map(|row| row.get(index));
            let widths = cells().map(|cell| width(cell.text()));
            let width = widths.chain([width(name)]).max().unwrap_or(0).min(WIDTH_MAX);
            Column { width, is_numeric: !self.sample.is_empty() && cells().all(Cell::is_numeric) }
        };
        self.columns = self.heading.iter().enumerate().map(column).collect();
        let heading: Vec<Cell<'_>> =
            self.heading.iter().map(|name| Cell::Text(name.as_str().into())).collect();
        write_line(self.out, &self.columns, &heading)?;
        for row in std::mem::take(&mut self.sample) {
            write_line(self.out, &self.columns, &row)?;
        }
        Ok(())
    }
}

fn width(text: &str) -> usize {
    OneLine(text).to_string().width()
}

fn write_line(out: &mut dyn Write, columns: &[Column], cells: &[Cell<'_>]) -> io::Result<()> {
    let mut line = String::new();
    for (column, cell) in columns.iter().zip(cells) {
        let text = OneLine(cell.text()).to_string();
        let room = " ".repeat(column.width.saturating_sub(text.width()));
        let (before, after) = if column.is_numeric { (&*room, "") } else { ("", &*room) };
        line.extend([before, &text, after, GAP]);
    }
    writeln!(out, "{}", line.trim_end())
}

impl RowWriter for Table<'_> {
    fn row(&mut self, cells: &[Cell<'_>]) -> io::Result<()> {
        if !self.columns.is_empty() {
            return write_line(self.out, &self.columns, cells);
        }
        self.sample.push(cells.iter().cloned().map(Cell::into_owned).collect());
        if self.sample.len() >= SAMPLE_ROWS { self.settle() } else { Ok(()) }
    }

    fn end(&mut self) -> io::Result<()> {
        if self.columns.is_empty() { self.settle() } else { Ok(()) }
    }
}

struct Csv<'o>(csv::Writer<&'o mut dyn Write>);

impl<'o> Csv<'o> {
    fn begin(heading: &[String], out: &'o mut dyn Write) -> io::Result<Csv<'o>> {
        let mut writer = csv::Writer::from_writer(out);
        writer.write_record(heading)?;
        Ok(Csv(writer))
    }
}

impl RowWriter for Csv<'_> {
    fn row(&mut self, cells: &[Cell<'_>]) -> io::Result<()> {
        Ok(self.0.write_record(cells.iter().map(Cell::text))?)
    }

    fn end(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

struct Json<'o> {
    names: Vec<String>,
    is_begun: bool,
    out: &'o mut dyn Write,
}

/// Makes the names unique, as a JSON object requires: the second `price` becomes `price_2`.
fn distinct(mut names: Vec<String>) -> Vec<String> {
    for index in 1..names.len() {
        let (before, rest) = names.split_at_mut(index);
        let Some(name) = rest.first_mut() else { break };
        let mut other = name.clone();
        let mut count = 1;
        while before.contains(&other) {
            count += 1;
            other = format!("{name}_{count}");
        }
        *name = other;
    }
    names
}

impl RowWriter for Json<'_> {
    fn row(&mut self, cells: &[Cell<'_>]) -> io::Result<()> {
        self.out.write_all(if self.is_begun { b",\n{" } else { b"[\n{" })?;
        self.is_begun = true;
        for (index, (name, cell)) in self.names.iter().zip(cells).enumerate() {
            if index > 0 {
                self.out.write_all(b",")?;
            }
            serde_json::to_writer(&mut *self.out, name)?;
            self.out.write_all(b":")?;
            match cell {
                Cell::None => self.out.write_all(b"null")?,
                Cell::Text(text) => serde_json::to_writer(&mut *self.out, text)?,
                Cell::Number(digits) => self.out.write_all(digits.as_bytes())?,
            }
        }
        self.out.write_all(b"}")
    }

    fn end(&mut self) -> io::Result<()> {
        self.out.write_all(if self.is_begun { b"\n]\n" } else { b"[]\n" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(format: OutputFormat, expected: &str) {
        let mut out = Vec::new();
        let heading = ["name", "price", "name"].map(str::to_owned).to_vec();
        let mut rows = rows(format, heading, &mut out).unwrap();
        let name = "a \"b\", c\n=1+1 🚀";
        for (name, price) in [(name, "12.50"), ("日本", "1.00")] {
            let cells =
                [Cell::Text(name.into()), Cell::Text(price.into()), Cell::Number("7".into())];
            rows.row(&cells).unwrap();
        }
        rows.end().unwrap();
        drop(rows);
        assert_eq!(String::from_utf8(out).unwrap(), expected);
    }

    #[test]
    fn a_table_is_lined_up_and_each_row_is_a_line() {
        let expected = "name                   price  name\n\
                        a \"b\", c\\u000a=1+1 🚀  12.50     7\n\
                        日本                    1.00     7\n";
        check(OutputFormat::Table, expected);
    }

    #[test]
    fn csv_and_json_have_every_text_intact() {
        let expected = "name,price,name\n\"a \"\"b\"\", c\n=1+1 🚀\",12.50,7\n日本,1.00,7\n";
        check(OutputFormat::Csv, expected);
        let expected = "[\n{\"name\":\"a \\\"b\\\", c\\n=1+1 🚀\",\"price\":\"12.50\",\"name_2\":7},\n\
                        {\"name\":\"日本\",\"price\":\"1.00\",\"name_2\":7}\n]\n";
        check(OutputFormat::Json, expected);
    }

    #[test]
    fn without_rows_there_is_a_heading_or_an_empty_list() {
        for (format, expected) in [
            (OutputFormat::Table, "a  b\n"),
            (OutputFormat::Csv, "a,b\n"),
            (OutputFormat::Json, "[]\n"),
        ] {
            let mut out = Vec::new();
            let mut rows = rows(format, vec!["a".into(), "b".into()], &mut out).unwrap();
            rows.end().unwrap();
            drop(rows);
            assert_eq!(String::from_utf8(out).unwrap(), expected);
        }
    }
}
