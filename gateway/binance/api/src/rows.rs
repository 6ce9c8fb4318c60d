//! Responses for many symbols. They are written in pieces, so that other requests need not wait for all of
//! it.

use std::time::{Duration, Instant};
use std::vec::IntoIter;

use gateway_core::json::{Json, TimeUnit};
use marketdata::{Instrument, Market};
use protocol::InstrumentId;

/// Writes the fields of one row.
type Row = Box<dyn Fn(&mut Json, &Instrument) + Send>;

/// A partly written response with one object per instrument.
pub struct Rows {
    json: Json,
    rest: IntoIter<InstrumentId>,
    row: Row,
    /// The text after the last row.
    end: String,
}

impl Rows {
    /// `around` is the response without rows. The rows are inserted before its last `end_length` bytes.
    pub fn new<'a>(
        unit: TimeUnit,
        mut around: String,
        end_length: usize,
        instruments: impl Iterator<Item = &'a Instrument>,
        row: impl Fn(&mut Json, &Instrument) + Send + 'static,
    ) -> Rows {
        let end = around.split_off(around.len().saturating_sub(end_length));
        let rest = instruments.map(|it| it.id).collect::<Vec<_>>().into_iter();
        Rows { json: Json::resume(around, unit), rest, row: Box::new(row), end }
    }

    /// Writes rows for one time slice. Returns the response when it is complete.
    pub fn write(&mut self, market: &Market, time_slice: Duration) -> Option<String> {
        let (began, all, length) = (Instant::now(), self.rest.len(), self.json.length());
        while let Some(id) = self.rest.next() {
            if let Some(instrument) = market.instrument(id) {
                self.json.object(|json| (self.row)(json, instrument));
            }
            let left = self.rest.len();
            if began.elapsed() >= time_slice && left > 0 {
                // Reserve the estimated size, because a long text would be copied each time it grew.
                let row_length = (self.json.length() - length) / (all - left);
                self.json.reserve(row_length * left * 9 / 8);
                return None;
            }
        }
        Some(std::mem::take(&mut self.json).close(&self.end))
    }
}
