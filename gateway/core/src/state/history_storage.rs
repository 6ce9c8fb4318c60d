//! The schedule by which the views' history moves from the heap into files.

use std::io;

use history_files::{Blocks, HistoryWriter, UnsyncedFiles};
use tracing::{info, warn};

use super::views::Views;

/// The events between two writes. Their rows take about a megabyte.
const EVENTS_MIN: usize = 32_768;
/// Finding the full blocks takes time for each list, so with many lists the writes are rarer.
const EVENTS_PER_LIST: usize = 4;

pub struct HistoryStorage {
    writer: HistoryWriter,
    events_until_write: usize,
    has_failed: bool,
}

/// The serialized market and accounts, and the files that they refer to.
pub struct SavedHistory {
    pub market: Vec<u8>,
    pub accounts: Vec<u8>,
    pub files: Option<UnsyncedFiles>,
}

impl HistoryStorage {
    pub const fn new(writer: HistoryWriter) -> HistoryStorage {
        HistoryStorage { writer, events_until_write: 0, has_failed: false }
    }

    /// Logs the first of a series of failures, and its end.
    fn report(&mut self, result: io::Result<()>) {
        match &result {
            Err(error) if !self.has_failed => {
                warn!(
                    "cannot write the history files: {error}; new history stays in memory until that works"
                );
            }
            Ok(()) if self.has_failed => info!("the history files are written again"),
            _ => {}
        }
        self.has_failed = result.is_err();
    }
}

impl Views {
    /// Call it after applying this many events. From time to time it writes the new history to its files.
    pub fn store_history(&mut self, events: usize) {
        let Views { history_storage: Some(storage), market, accounts, .. } = self else { return };
        storage.events_until_write = storage.events_until_write.saturating_sub(events);
        if storage.events_until_write == 0 {
            let mut lists = all_lists(market, accounts);
            storage.events_until_write = EVENTS_MIN.max(EVENTS_PER_LIST * lists.len());
            let result = storage.writer.store(&mut lists);
            storage.report(result);
        }
    }

    /// Writes all history to its files, and serializes the rest. Call it between commands. History that cannot be
    /// written is serialized too.
    pub fn save_history(&mut self) -> SavedHistory {
        let Views { history_storage, market, accounts, .. } = self;
        let files = history_storage.as_mut().map(|storage| {
            let mut lists = all_lists(market, accounts);
            let result = storage.writer.store_all(&mut lists);
            storage.report(result);
            storage.writer.files_to_save(&lists)
        });
        SavedHistory { market: market.save(), accounts: accounts.save(), files }
    }
}

fn all_lists<'a>(
    market: &'a mut marketdata::Market,
    accounts: &'a mut accounts::Accounts,
) -> Vec<&'a mut Blocks> {
    let mut lists = accounts.history_lists();
    lists.extend(market.history_lists());
    lists
}
