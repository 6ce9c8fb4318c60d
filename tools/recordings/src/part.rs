//! The common interface of opened recording files.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use anyhow::{Error, Result};
use feed::update::{Listing, MarketUpdate};

use crate::corporate_actions::FileDays;

/// Market updates in time order. It is not polled again after its end or an error.
pub(crate) type UpdateIterator = Box<dyn Iterator<Item = Result<MarketUpdate>> + Send>;

/// The updates of a reader that appends some with each call, and returns whether there are more.
pub(crate) fn in_batches(
    mut read: impl FnMut(&mut Vec<MarketUpdate>) -> Result<bool> + Send + 'static,
) -> UpdateIterator {
    let mut has_more = true;
    let batches = std::iter::from_fn(move || {
        let mut updates = Vec::new();
        let outcome = has_more.then(|| read(&mut updates))?;
        has_more = matches!(outcome, Ok(true));
        Some(updates.into_iter().map(Ok).chain(outcome.err().map(Err)))
    });
    Box::new(batches.flatten())
}

/// Files that are played together.
pub(crate) trait Part: Send + Sync {
    fn listings(&self) -> &[Listing];

    /// Returns the last time that the files cover, if that is known without playing them.
    fn end(&self) -> Option<u64>;

    /// Whether each listing is known to have one tick, which saves a pass over long files of trades.
    fn has_constant_ticks(&self) -> bool {
        false
    }

    /// How the originals of a listing were read, if the file was converted.
    fn reading(&self, _listing: usize) -> Reading {
        Reading::default()
    }

    /// Returns the updates. Of those before `from`, only enough to rebuild the books at that time are needed.
    fn updates(self: Arc<Self>, from: u64) -> Result<UpdateIterator>;
}

/// How the originals of a listing were read when they were converted.
#[derive(Debug, Clone, Default)]
pub(crate) struct Reading {
    /// Its times had no zone, and were read as UTC.
    pub(crate) has_local_times: bool,
    /// It comes from a file of version 4 or older, which says nothing about the originals.
    pub(crate) lacks_originals: bool,
    /// It has weeks from Yahoo or Kraken, which date them by their first day.
    pub(crate) has_vendor_weeks: bool,
    /// Some of its candles have only one time, which may be their end.
    pub(crate) lacks_close_times: bool,
    /// What they say about dividends and splits. The converted prices are not scaled, so that they join any other file.
    pub(crate) files: Vec<FileDays>,
}

/// The results of opening the files. All texts are safe for terminals.
#[derive(Default)]
pub(crate) struct Findings {
    /// The detected format of each file.
    pub(crate) files: Vec<String>,
    /// Notes on data that was sorted or left out.
    pub(crate) notes: Vec<String>,
    /// Warnings that belong into the report of a backtest, as whole sentences.
    pub(crate) caveats: Vec<String>,
    /// For each listing of the tables, the number of whole books in them. Those are played as changes.
    pub(crate) snapshots: Vec<u64>,
    /// Errors of files that are valid up to some point.
    pub(crate) damage: Vec<String>,
    /// Errors of files that are unusable.
    pub(crate) rejections: Vec<Error>,
    /// What the files say about dividends and splits, by the symbol without separators.
    pub(crate) days: BTreeMap<String, Vec<FileDays>>,
    /// The symbols for which the fields of [`Reading`] hold, likewise without separators.
    pub(crate) with_vendor_weeks: BTreeSet<String>,
    pub(crate) without_close_times: BTreeSet<String>,
    /// Some file has times of day without a zone, and none was given.
    pub(crate) has_local_times: bool,
    /// Some file has other times than those.
    pub(crate) has_other_times: bool,
    /// A bad row was left out.
    pub(crate) has_bad_rows: bool,
    /// The number of files of mark prices or funding rates.
    pub(crate) contract_files: usize,
    /// All symbols found, selected or not.
    pub(crate) symbols: BTreeSet<String>,
}
