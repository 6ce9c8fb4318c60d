//! Leaves out the bad rows of a table that lie outside the time that is played.

use std::cmp::Ordering;

use anyhow::{Error, Result};
use protocol::DAY_NS;

use super::row::{Notes, Reader, Row, RowFilter};
use crate::interval::Interval;
use crate::symbol::Options;

pub(crate) const BAD_ROW: &str = "a bad row lies outside the time that is played. Such rows are left out, and \
     `outcry market info` says what is wrong with the first";

pub(super) struct WithoutBadRows {
    /// Rows from `from` until `to` may be played.
    from: u64,
    to: u64,
    /// Where the last good row lies, compared with the time that is played.
    last: Option<Ordering>,
    /// That of the last row that was read.
    number: u64,
}

impl WithoutBadRows {
    pub(super) fn new(options: &Options, interval: Option<Interval>) -> WithoutBadRows {
        let length_ns = interval.map_or(0, |interval| interval.0);
        // A week or a month may be dated by its last day.
        let before_ns = if length_ns > DAY_NS { length_ns } else { 0 };
        WithoutBadRows {
            from: options.from.map_or(0, |from| from.0.saturating_sub(length_ns.saturating_sub(1))),
            to: options.to.map_or(u64::MAX, |to| to.0.saturating_add(before_ns)),
            last: None,
            number: 0,
        }
    }

    fn position(&self, time: u64) -> Ordering {
        time.cmp(&time.clamp(self.from, self.to.saturating_sub(1).max(self.from)))
    }
}

impl RowFilter for WithoutBadRows {
    fn read(&mut self, source: &mut dyn Reader, row: &mut Row, notes: &mut Notes) -> Result<bool> {
        // The first bad row without a time. It is outside if the rows around it are, on the same side.
        let mut undated: Option<(u64, Error)> = None;
        loop {
            row.time = 0;
            let read = source.read(row);
            // An error that stays at its row is one of the file, such as a damaged archive.
            let is_new = row.number > std::mem::replace(&mut self.number, row.number);
            let position = (row.time > 0).then(|| self.position(row.time));
            match read {
                Err(error) if is_new && position.is_none() => {
                    undated.get_or_insert((row.number, error));
                }
                Err(_) if is_new && position != Some(Ordering::Equal) => {
                    notes.add(row.number, BAD_ROW);
                }
                read => {
                    let is_good = matches!(read, Ok(true));
                    if let Some((number, error)) = undated {
                        let next = if is_good { position } else { self.last };
                        let is_outside = next.is_some_and(Ordering::is_ne);
                        if !is_outside || next != self.last.or(position) {
                            *row = Row { number, ..Row::default() };
                            return Err(error);
                        }
                        notes.add(number, BAD_ROW);
                    }
                    self.last = position.filter(|_| is_good).or(self.last);
                    return read;
                }
            }
        }
    }
}
