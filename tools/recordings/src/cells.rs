//! How a table in a text file is written: its line ending, its separator, and the cells of a line.

use std::cmp::Reverse;

use csv::{ByteRecord, StringRecord};
use csv_core::{ReadFieldResult, ReaderBuilder, Terminator};

const SEPARATORS: &[u8] = b",;\t|";

/// The last byte of each line of a file that begins with `head`. Some Mac programs end lines with CR only.
pub(crate) fn line_end(head: &[u8]) -> u8 {
    // A CR at the very end may be the first half of CRLF.
    let has_cr = head.split_last().is_some_and(|(_, before)| before.contains(&b'\r'));
    if has_cr && !head.contains(&b'\n') { b'\r' } else { b'\n' }
}

/// The separators that a line has, the most frequent first.
pub(crate) fn separators(line: &[u8]) -> Vec<u8> {
    let mut found = Vec::from_iter(SEPARATORS.iter().copied().filter(|byte| line.contains(byte)));
    found.sort_by_key(|separator| Reverse(line.iter().filter(|byte| *byte == separator).count()));
    found
}

/// Strips the spaces and quotes that some programs put around a cell.
pub(crate) fn bare(cell: &[u8]) -> &[u8] {
    match cell.trim_ascii() {
        [b'"', inner @ .., b'"'] | [b'=', b'"', inner @ .., b'"'] => inner.trim_ascii(),
        cell => cell,
    }
}

/// Splits lines into [`bare`] cells. An unclosed quote ends with its line.
#[derive(Debug)]
pub(crate) struct Splitter(Box<csv_core::Reader>);

impl Splitter {
    pub(crate) fn new(separator: u8) -> Splitter {
        let reader =
            ReaderBuilder::new().delimiter(separator).terminator(Terminator::Any(b'\n')).build();
        Splitter(Box::new(reader))
    }

    /// For a file whose lines are written like this one.
    pub(crate) fn of(line: &str) -> Splitter {
        Splitter::new(separators(line.as_bytes()).first().copied().unwrap_or(b','))
    }

    pub(crate) fn split(&mut self, mut line: &[u8]) -> ByteRecord {
        self.0.reset();
        let mut cells = ByteRecord::with_capacity(line.len(), line.len() / 2);
        let mut cell = vec![0; line.len() + 1];
        let mut length = 0;
        loop {
            let (result, read, written) = self.0.read_field(line, &mut cell[length..]);
            line = &line[read..];
            length += written;
            match result {
                ReadFieldResult::InputEmpty => {}
                ReadFieldResult::Field { .. } => {
                    cells.push_field(bare(&cell[..length]));
                    length = 0;
                }
                ReadFieldResult::OutputFull | ReadFieldResult::End => return cells,
            }
        }
    }

    pub(crate) fn split_text(&mut self, line: &str) -> StringRecord {
        StringRecord::from_byte_record_lossy(self.split(line.as_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_split_at_its_most_frequent_separator_outside_of_quotes() {
        for (line, cells) in [
            ("a,b,", &["a", "b", ""][..]),
            ("1,5;2; 3 \r", &["1,5", "2", "3"]),
            ("\"a,b\", \"c\",=\"07\"", &["a,b", "c", "07"]),
            ("a|\"b", &["a", "b"]),
            ("", &[]),
        ] {
            let mut splitter = Splitter::of(line);
            splitter.split_text("\"unclosed");
            assert_eq!(Vec::from_iter(&splitter.split_text(line)), cells, "{line}");
        }
    }

    #[test]
    fn a_head_that_ends_within_crlf_is_not_of_a_mac() {
        assert_eq!(line_end(b"a,b\r"), b'\n');
        assert_eq!(line_end(b"a,b\r1"), b'\r');
    }
}
