//! A line reader for the files of a recording: a single file, or a zip archive with a pair of them.
//!
//! Lengths are limited. An error names the file and the line.

use anyhow::{Context, Result, anyhow, bail};
use std::fmt::Display;
use std::io;
use std::io::{BufRead, Read};
use std::path::Path;

use cli_support::open;
use cli_support::open::{Archive, Kind, Stream};
use csv::StringRecord;

use crate::cells::{self, Splitter};
use crate::databento;

/// The longest line that is read, in bytes.
const LINE_LENGTH_MAX: u64 = 1 << 20;
/// The most lines that are read of one file.
const LINES_MAX: u64 = 100_000_000;

/// The lines of one file, in order.
pub(crate) struct Lines {
    name: String,
    /// The expected format of the file, if any.
    kind: Option<Kind>,
    reader: Stream,
    /// The last byte of a line.
    end: u8,
    length_max: u64,
    number: u64,
    bytes: Vec<u8>,
    /// Known from the first line that was split.
    splitter: Option<Splitter>,
}

impl Lines {
    /// Opens a file, compressed or not.
    pub(crate) fn open(path: &Path, kind: Kind) -> Result<Lines> {
        let name = path.display().to_string();
        let reader = open::stream(path).and_then(|stream| databento::as_csv(stream, &name));
        let reader = reader.with_context(|| name.clone())?;
        Ok(Lines { kind: Some(kind), ..Lines::new(name, reader) })
    }

    pub(crate) fn new(name: String, reader: Stream) -> Lines {
        Lines {
            name,
            kind: None,
            reader,
            end: b'\n',
            length_max: LINE_LENGTH_MAX,
            number: 0,
            bytes: Vec::new(),
            splitter: None,
        }
    }

    pub(crate) fn with_length_max(self, length_max: u64) -> Lines {
        Lines { length_max, ..self }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Number of the line that was read last, from 1.
    pub(crate) fn number(&self) -> u64 {
        self.number
    }

    /// Returns the next non-empty line, without trailing whitespace.
    pub(crate) fn next(&mut self) -> Result<Option<&str>> {
        loop {
            if !self.read()? {
                return Ok(None);
            }
            if !self.is_blank() {
                break;
            }
        }
        match std::str::from_utf8(&self.bytes) {
            Ok(text) => Ok(Some(text.trim_start_matches('\u{feff}').trim_end())),
            Err(_) => Err(self.error("not UTF-8")),
        }
    }

    /// Returns the cells of the next non-empty line.
    pub(crate) fn next_cells(&mut self) -> Result<Option<StringRecord>> {
        let mut splitter = self.splitter.take();
        let line = self.next()?;
        let cells =
            line.map(|line| splitter.get_or_insert_with(|| Splitter::of(line)).split_text(line));
        self.splitter = splitter;
        Ok(cells)
    }

    /// Builds an error about the line that [`Lines::next`] returned last. If the first line shows that the file
    /// has another known format, the error reports that instead.
    pub(crate) fn error(&self, what: impl Display) -> anyhow::Error {
        let is_first = self.kind.is_some() && self.number == 1;
        let found = is_first.then(|| Kind::of(&self.bytes)).flatten();
        match found.filter(|kind| Some(*kind) != self.kind) {
            Some(other) => anyhow!("{}: holds {other}", self.name),
            None => anyhow!("{}: line {}: {what}", self.name, self.number),
        }
    }

    /// Spreadsheets write an empty row as separators alone.
    fn is_blank(&self) -> bool {
        self.bytes.iter().all(|byte| byte.is_ascii_whitespace() || matches!(byte, b',' | b';'))
    }

    /// Returns the next line as it is, with its line ending.
    pub(crate) fn next_bytes(&mut self) -> io::Result<Option<&[u8]>> {
        self.number += 1;
        if self.number == 1 {
            self.end = cells::line_end(self.reader.fill_buf()?);
        }
        self.bytes.clear();
        let length =
            self.reader.by_ref().take(self.length_max).read_until(self.end, &mut self.bytes)?;
        if length as u64 == self.length_max && !self.bytes.ends_with(&[self.end]) {
            return Err(io::Error::other(format!("longer than {length} bytes")));
        }
        Ok((length > 0).then_some(&self.bytes))
    }

    fn read(&mut self) -> Result<bool> {
        match self.next_bytes().map(|it| it.is_some()) {
            Ok(true) if self.number > LINES_MAX => {
                Err(self.error(format_args!("more than {LINES_MAX} lines")))
            }
            read => read.map_err(|error| self.error(error)),
        }
    }
}

/// A message file and its book file; without `book`, the two members of a zip archive.
pub(crate) fn pair(messages: &Path, book: Option<&Path>) -> Result<(Lines, Lines)> {
    if let Some(book) = book {
        return Ok((Lines::open(messages, Kind::Lobster)?, Lines::open(book, Kind::Lobster)?));
    }
    match Archive::is_zip(messages) {
        true => Ok((member(messages, "message")?, member(messages, "orderbook")?)),
        false => {
            bail!("{}: not a zip archive, so the book file must be named too", messages.display())
        }
    }
}

/// The one file of the archive with `word` in its name.
fn member(path: &Path, word: &str) -> Result<Lines> {
    let archive_name = path.display();
    let mut archive = Archive::open(path).with_context(|| archive_name.to_string())?;
    let mut files = archive.files();
    files.retain(|(_, name)| {
        name.rsplit('/').next().unwrap_or(name).to_ascii_lowercase().contains(word)
    });
    let &[(at, ref name)] = files.as_slice() else {
        bail!("{archive_name}: {} members with `{word}` in their name, not one", files.len());
    };
    let full_name = format!("{archive_name}: {name}");
    let stream = archive.stream(at).with_context(|| full_name.clone())?;
    Ok(Lines::new(full_name, stream))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{self, BufReader, Cursor};

    fn lines(text: &'static [u8]) -> Lines {
        Lines::new("file".into(), Box::new(Cursor::new(text)))
    }

    #[track_caller]
    fn check(text: &'static [u8], expected: &[&str], error: Option<&str>) {
        let mut lines = lines(text);
        for line in expected {
            assert_eq!(lines.next().unwrap(), Some(*line));
        }
        match error {
            None => assert_eq!(lines.next().unwrap(), None),
            Some(error) => assert_eq!(lines.next().unwrap_err().to_string(), error),
        }
    }

    #[test]
    fn line_ends_of_all_kinds_and_trailing_spaces_are_read() {
        check(b"a\nb", &["a", "b"], None);
        check(b"a \r\nb\t\r\n\r\n\n", &["a", "b"], None);
        check(b"\xef\xbb\xbfa\n", &["a"], None);
        check(b"", &[], None);
        check(b"a\n\n ,,\r\nb\n", &["a", "b"], None);
        check(b"a\rb\r\rc", &["a", "b", "c"], None);
        check(b"a\n\xff\xfe\n", &["a"], Some("file: line 2: not UTF-8"));
    }

    #[test]
    fn a_line_without_end_is_rejected() {
        let endless = Box::new(BufReader::new(io::repeat(b'x')));
        let error = Lines::new("file".into(), endless).next().unwrap_err();
        assert_eq!(error.to_string(), "file: line 1: longer than 1048576 bytes");
    }
}
