//! The instruments whose prices clients have recently read. Generated markets move each second only while they are
//! read.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use protocol::InstrumentId;

/// An instrument counts as read for this long after a request. Many bots ask once a minute.
const READ_FOR: Duration = Duration::from_secs(90);

#[derive(Debug, Default)]
pub struct PriceReaders {
    all: Option<Instant>,
    instruments: HashMap<InstrumentId, Instant>,
}

impl PriceReaders {
    pub fn note(&mut self, instrument: InstrumentId) {
        self.instruments.insert(instrument, Instant::now());
    }

    pub fn note_all(&mut self) {
        self.all = Some(Instant::now());
    }

    pub fn is_read(&self, instrument: InstrumentId) -> bool {
        let last = self.instruments.get(&instrument).copied().max(self.all);
        last.is_some_and(|last| last.elapsed() < READ_FOR)
    }
}
