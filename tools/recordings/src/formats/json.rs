//! Tables as JSON: an array of rows, or one row per line. A row is an array, as freqtrade and ccxt write it, or
//! an object. Only one row is in memory at a time.

use std::collections::BTreeMap;
use std::io::{BufRead, Read};

use anyhow::{Result, anyhow, bail, ensure};
use cli_support::open::Stream;
use csv::ByteRecord;
use serde::Deserialize;
use serde_json::value::RawValue;

use super::records::{RECORD_BYTES_MAX, Records, TOO_LONG};

/// The number of rows that are searched for one that shows the columns.
const FIRST_ROWS: usize = 50;

pub(super) struct JsonRecords {
    stream: Stream,
    /// The keys of the first row, if rows are objects.
    pub(super) keys: Vec<String>,
    /// The length of the first row, if rows are arrays.
    width: Option<usize>,
    is_in_array: bool,
    is_in_object: bool,
    rows: u64,
    text: Vec<u8>,
}

impl JsonRecords {
    /// Returns the keys and the first rows. Errors: the very first row is invalid.
    pub(super) fn first(stream: Stream) -> Result<(Vec<String>, Vec<ByteRecord>)> {
        let mut records = JsonRecords::open(stream, 0)?;
        let mut rows = Vec::new();
        let mut record = ByteRecord::new();
        while rows.len() < FIRST_ROWS {
            match records.read(&mut record, &mut 0) {
                Ok(true) => rows.push(record.clone()),
                Err(error) if rows.is_empty() => return Err(error),
                _ => break,
            }
        }
        Ok((records.keys, rows))
    }

    pub(super) fn open(mut stream: Stream, offset: usize) -> Result<JsonRecords> {
        std::io::copy(&mut stream.by_ref().take(offset as u64), &mut std::io::sink())?;
        let is_array = next_byte(&mut stream)? == Some(b'[');
        let after = stream.fill_buf()?.get(1..).unwrap_or_default().trim_ascii_start();
        let is_in_array = is_array && matches!(after.first(), None | Some(b'[' | b'{' | b']'));
        stream.consume(is_in_array.into());
        Ok(JsonRecords {
            stream,
            keys: Vec::new(),
            width: None,
            is_in_array,
            is_in_object: offset > 0,
            rows: 0,
            text: Vec::new(),
        })
    }

    /// Skips to the next row, and returns its first byte.
    fn next_row(&mut self) -> Result<Option<u8>> {
        let mut next = next_byte(&mut self.stream)?;
        if next == Some(b',') && self.rows > 1 {
            self.stream.consume(1);
            next = next_byte(&mut self.stream)?;
        }
        if next == Some(b']') && std::mem::take(&mut self.is_in_array) {
            self.stream.consume(1);
            if self.is_in_object {
                self.text = b"{".to_vec();
                self.stream.by_ref().take(RECORD_BYTES_MAX).read_to_end(&mut self.text)?;
                ensure!(
                    inner_lists(&self.text).next().is_none(),
                    "another list of rows follows: save each list in a file of its own"
                );
            }
            ensure!(
                next_byte(&mut self.stream)?.is_none(),
                "more text follows the array: remove it"
            );
            return Ok(None);
        }
        ensure!(
            next.is_some() || !self.is_in_array,
            "the array does not end: download or copy the file again"
        );
        Ok(next)
    }

    /// Reads the text of an array or an object. Python's `NaN`, which is not JSON, becomes `null`.
    fn read_row(&mut self) -> Result<()> {
        let (mut depth, mut is_in_string, mut is_escaped) = (0, false, false);
        self.text.clear();
        for byte in self.stream.by_ref().take(RECORD_BYTES_MAX).bytes() {
            let byte = byte?;
            self.text.push(byte);
            match byte {
                _ if std::mem::take(&mut is_escaped) => {}
                b'"' => is_in_string = !is_in_string,
                _ if is_in_string => is_escaped = byte == b'\\',
                b'[' | b'{' => depth += 1,
                b']' | b'}' if depth == 1 => return Ok(()),
                b']' | b'}' => depth -= 1,
                b'N' if self.text.ends_with(b"NaN") => {
                    self.text.truncate(self.text.len() - 3);
                    self.text.extend(b"null");
                }
                _ => {}
            }
        }
        ensure!((self.text.len() as u64) < RECORD_BYTES_MAX, TOO_LONG);
        bail!("it does not end within the file: download the file again")
    }
}

/// The offsets of the first fields of an object, at any depth, whose values are lists of rows.
pub(super) fn inner_lists(text: &[u8]) -> impl Iterator<Item = usize> {
    const LISTS_MAX: usize = 8;
    let length = if text.trim_ascii_start().starts_with(b"{") { text.len() } else { 0 };
    let is_list = |at: &usize| {
        text[*at] == b'['
            && text[..*at].trim_ascii_end().ends_with(b":")
            && matches!(text[at + 1..].trim_ascii_start().first(), Some(b'[' | b'{'))
    };
    (0..length).filter(is_list).take(LISTS_MAX)
}

fn parse<'a, T: Deserialize<'a>>(text: &'a [u8]) -> Result<T> {
    serde_json::from_slice(text).map_err(|error| {
        // The position counts from the start of the row, so it would mislead.
        let text = error.to_string();
        let cause = text.split(" at line ").next().unwrap_or_default();
        anyhow!("not valid JSON ({cause}): fix or remove the row, or download the file again")
    })
}

impl Records for JsonRecords {
    fn read(&mut self, record: &mut ByteRecord, number: &mut u64) -> Result<bool> {
        self.rows += 1;
        *number = self.rows;
        record.clear();
        match self.next_row()? {
            None => return Ok(false),
            Some(b'[') if self.keys.is_empty() => {
                self.read_row()?;
                let values: Vec<&RawValue> = parse(&self.text)?;
                let (found, width) = (values.len(), *self.width.get_or_insert(values.len()));
                ensure!(
                    found == width,
                    "{found} values in place of {width}: fix or remove the row"
                );
                values.iter().for_each(|value| push(record, Some(value)));
            }
            Some(b'{') if self.width.is_none() => {
                self.read_row()?;
                let object: BTreeMap<String, &RawValue> = parse(&self.text)?;
                if self.keys.is_empty() {
                    self.keys = object.keys().cloned().collect();
                }
                self.keys.iter().for_each(|key| push(record, object.get(key).copied()));
            }
            Some(_) => bail!("not a row like the first: fix or remove it"),
        }
        Ok(true)
    }
}

/// Numbers keep their digits; they are never converted to floats.
fn push(record: &mut ByteRecord, value: Option<&RawValue>) {
    match value.map_or("null", RawValue::get) {
        "null" => record.push_field(b""),
        text if text.contains('\\') => {
            record.push_field(serde_json::from_str::<String>(text).unwrap_or_default().as_bytes())
        }
        text => record.push_field(text.trim_matches('"').as_bytes()),
    }
}

/// Skips white space, and returns the byte after it without consuming it.
fn next_byte(stream: &mut Stream) -> Result<Option<u8>> {
    loop {
        match stream.fill_buf()?.first() {
            Some(byte) if byte.is_ascii_whitespace() => stream.consume(1),
            other => return Ok(other.copied()),
        }
    }
}
