//! Makes snapshots of a table with a row for each level: the rows of one symbol and time replace its book.

use std::collections::VecDeque;

use anyhow::{Result, ensure};

use crate::book::ENTRIES_MAX;
use crate::formats::row::{Event, Notes, Reader, Row, RowFilter};

const MIXED: &str =
    "several books have one time, and cannot be told apart: such times are left out";

/// A filter of levels. Rows that are out of order pass through, so that the caller can sort the file.
#[derive(Default)]
pub(super) struct LevelSnapshots {
    /// The rows of the time that is being read.
    gathered: Vec<Row>,
    ready: VecDeque<Row>,
    has_ended: bool,
}

impl LevelSnapshots {
    fn end_time(&mut self, notes: &mut Notes) {
        self.gathered.sort_by_key(|row| row.name);
        for book in self.gathered.chunk_by(|one, other| one.name == other.name) {
            if is_one_book(book) {
                self.ready
                    .push_back(Row { event: Event::Clear { side: None, until: None }, ..book[0] });
                self.ready.extend(book);
            } else {
                notes.add(book[0].number, MIXED);
            }
        }
        self.gathered.clear();
    }
}

/// Whether each price is there once, or the very same book is there several times.
fn is_one_book(rows: &[Row]) -> bool {
    let mut levels = Vec::from_iter(rows.iter().filter_map(|row| match row.event {
        Event::Level { side, price: price @ 1.., quantity, .. } => Some(((side, price), quantity)),
        _ => None,
    }));
    levels.sort_unstable();
    let mut by_price = levels.chunk_by(|(one, _), (other, _)| one == other).peekable();
    let copies = by_price.peek().map(|same| same.len());
    by_price.all(|same| Some(same.len()) == copies && same.first() == same.last())
}

impl RowFilter for LevelSnapshots {
    /// An error drops the book that is being read, because it may be incomplete.
    fn read(&mut self, source: &mut dyn Reader, row: &mut Row, notes: &mut Notes) -> Result<bool> {
        while self.ready.is_empty() && !self.has_ended {
            self.has_ended = !source.read(row)?;
            if self.has_ended || self.gathered.last().is_some_and(|last| last.time != row.time) {
                self.end_time(notes);
            }
            ensure!(
                self.gathered.len() < ENTRIES_MAX,
                "more than {ENTRIES_MAX} rows have one time: check the column of the time"
            );
            self.gathered.push(*row);
        }
        let Some(next) = self.ready.pop_front() else { return Ok(false) };
        *row = next;
        Ok(true)
    }
}
