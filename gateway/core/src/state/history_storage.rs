//! The schedule by which the views' history moves from the heap into files.

use std::io;
use std::sync::Once;

use accounts::{Accounts, FrozenAccounts};
use history_files::{Blocks, DamagedHistory, HistoryWriter, UnsyncedFiles};
use marketdata::{FrozenMarket, Market};
use tracing::{error, info, warn};

use crate::error::ApiError;

/// The events between two writes. Their rows take about a megabyte.
const EVENTS_MIN: usize = 32_768;
/// Finding the full blocks takes time for each list, so with many lists the writes are rarer.
const EVENTS_PER_LIST: usize = 4;

const DAMAGE: &str = "history: a block of its files is damaged, so queries that need it get an error. A restart \
                      rebuilds what the log still has; for the rest, restore a backup";

/// Runs a query, and fails if it has needed history that is damaged.
pub fn read_checked<T>(query: impl FnOnce() -> T) -> Result<T, ApiError> {
    history_files::read_checked(query).map_err(|DamagedHistory| {
        static LOGGED: Once = Once::new();
        LOGGED.call_once(|| error!("{DAMAGE}"));
        let text = "A part of the stored history that this request needs is damaged.";
        ApiError { status: 500, ..ApiError::new(-1000, text) }
    })
}

/// The warning for `/readyz`, once any reader has met damaged history.
pub fn damage() -> Option<&'static str> {
    history_files::has_met_damage().then_some(DAMAGE)
}

pub struct HistoryStorage {
    writer: HistoryWriter,
    /// The events applied so far, and their number at the next write.
    events: usize,
    next_write: usize,
    has_failed: bool,
}

/// The market and the accounts as of one command, and the files that they refer to.
pub struct SavedHistory {
    pub market: FrozenMarket,
    pub accounts: FrozenAccounts,
    pub files: Option<UnsyncedFiles>,
}

impl HistoryStorage {
    pub const fn new(writer: HistoryWriter) -> HistoryStorage {
        HistoryStorage { writer, events: 0, next_write: 0, has_failed: false }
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

    /// Counts applied events, and writes the full blocks when that is due.
    pub(super) fn store_when_due(
        &mut self,
        events: usize,
        market: &mut Market,
        accounts: &mut Accounts,
    ) {
        self.events += events;
        if self.events >= self.next_write {
            accounts.limit_all_fills();
            let mut lists = all_lists(market, accounts);
            // The writes do not depend on how events are batched, so `bench order` counts the same ones in each run.
            self.next_write += EVENTS_MIN.max(EVENTS_PER_LIST * lists.len());
            let result = self.writer.store(&mut lists);
            self.report(result);
        }
    }

    /// Writes the blocks that a snapshot does not include, and returns the files that a snapshot must name.
    pub(super) fn store_all(
        &mut self,
        market: &mut Market,
        accounts: &mut Accounts,
    ) -> UnsyncedFiles {
        let mut lists = all_lists(market, accounts);
        let result = self.writer.store_all(&mut lists);
        self.report(result);
        self.writer.files_to_save(&lists)
    }
}

fn all_lists<'a>(market: &'a mut Market, accounts: &'a mut Accounts) -> Vec<&'a mut Blocks> {
    let mut lists = accounts.history_lists();
    lists.extend(market.history_lists());
    lists
}
