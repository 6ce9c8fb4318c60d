//! Makes the candles of each symbol a sequence: one candle for each time, which ends before the next begins.

use std::collections::VecDeque;

use anyhow::{Error, Result, anyhow};
use protocol::MILLISECOND_NS;

use crate::formats::row::{Event, Notes, Reader, Row, RowFilter};
use crate::time::shown;

pub(super) const REPEATED: &str = "a row is repeated: such rows are played once";
const REVISED: &str =
    "a candle is there twice, with other numbers: the one with more volume is played";
/// The maximum number of candles that wait for the next one of their symbol.
const WAITING_MAX: usize = 100_000;

/// A filter of candles. Rows that are out of order pass through unchanged.
///
/// **Invariants:** `latest` has, for each name, the position of its last row, counted from the first row ever.
#[derive(Default)]
pub(super) struct CandleSequence {
    /// Local times repeat when daylight saving time ends, so two candles of one time may both be right.
    is_utc_assumed: bool,
    waiting: VecDeque<Row>,
    returned: u64,
    latest: Vec<Option<u64>>,
    /// How reading has ended, with the row at which it did.
    end: Option<(Row, Option<Error>)>,
}

impl CandleSequence {
    pub(super) fn new(is_utc_assumed: bool) -> CandleSequence {
        CandleSequence { is_utc_assumed, ..CandleSequence::default() }
    }

    /// Whether no later row can change the first one that waits.
    fn is_first_final(&self) -> bool {
        let ends = self.waiting.front().zip(self.waiting.back());
        ends.is_some_and(|(first, last)| last.time > first.until() || last.time < first.time)
            || self.waiting.len() > WAITING_MAX
    }

    fn add(&mut self, row: Row, notes: &mut Notes) -> Result<()> {
        if self.latest.len() <= row.name {
            self.latest.resize(row.name + 1, None);
        }
        let at = self.latest[row.name].and_then(|it| it.checked_sub(self.returned));
        match at.and_then(|at| self.waiting.get_mut(at as usize)) {
            Some(before) if before.time == row.time => {
                notes.add(row.number, choose(before, row, self.is_utc_assumed)?);
                return Ok(());
            }
            Some(Row { time, event: Event::Candle { until, .. }, .. })
                if (*time..=*until).contains(&row.time) =>
            {
                *until = row.time.saturating_sub(MILLISECOND_NS).max(*time);
            }
            _ => {}
        }
        self.latest[row.name] = Some(self.returned + self.waiting.len() as u64);
        self.waiting.push_back(row);
        Ok(())
    }
}

/// Keeps one of two candles of the same time, and returns the note about it. A download that ends within a
/// candle has only its beginning, and the next download has all of it.
fn choose(kept: &mut Row, other: Row, is_utc_assumed: bool) -> Result<&'static str> {
    let open_and_volume = |row: &Row| match row.event {
        Event::Candle { prices: [open, ..], volume, .. } => (open, volume),
        _ => (0, 0),
    };
    let ((open, volume), (other_open, other_volume)) =
        (open_and_volume(kept), open_and_volume(&other));
    if kept.event == other.event {
        return Ok(REPEATED);
    }
    if is_utc_assumed && open != other_open {
        return Err(anyhow!(
            "another candle also has the time {}: if the times are local, give their zone, as in \
             `--timezone America/New_York`; otherwise remove one of them",
            shown(other.time).trim_end_matches('Z')
        ));
    }
    if other_volume >= volume {
        *kept = other;
    }
    Ok(REVISED)
}

impl RowFilter for CandleSequence {
    fn read(&mut self, source: &mut dyn Reader, row: &mut Row, notes: &mut Notes) -> Result<bool> {
        while self.end.is_none() && !self.is_first_final() {
            let mut next = Row::default();
            match source.read(&mut next) {
                Ok(true) => self.end = self.add(next, notes).err().map(|error| (next, Some(error))),
                end => self.end = Some((next, end.err())),
            }
        }
        if let Some(first) = self.waiting.pop_front() {
            (*row, self.returned) = (first, self.returned + 1);
            return Ok(true);
        }
        let Some((last, error)) = &mut self.end else { return Ok(false) };
        *row = *last;
        error.take().map_or(Ok(false), Err)
    }
}
