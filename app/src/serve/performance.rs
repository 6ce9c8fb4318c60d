//! The profit and loss of accounts, for the admin API. Each request reads the event log from where the last
//! one for its account stopped. Nothing runs between requests, and retention does not wait for the next one.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};
use bus::{EventReader, Readers};
use gateway_core::state::host::PerformanceQuery;
use gateway_core::state::rejections::RejectionCount;
use node::offline::Folder;
use node::venue::VenueState;
use pnl::{EventTracker, Ratio, RejectedOrders, Summary, Tracker, default_quote};
use store::reader::Cursor;

use super::read_models::begins_at;
use crate::snapshot_state::{describe, snapshot};

/// The number of accounts whose progress is kept. The one that was requested longest ago is read anew.
const ACCOUNTS_MAX: usize = 64;

pub(super) struct PerformanceReader {
    data: PathBuf,
    readers: Readers,
    accounts: Mutex<VecDeque<Progress>>,
}

struct Progress {
    /// The names of the account and of the quote asset.
    key: (String, String),
    tracker: EventTracker,
    is_truncated: bool,
    cursor: Option<Cursor>,
}

impl PerformanceReader {
    pub(super) fn new(data: &Path, readers: &Readers) -> PerformanceReader {
        let (data, readers) = (data.to_owned(), readers.named("profit and loss"));
        PerformanceReader { data, readers, accounts: Mutex::default() }
    }

    /// Returns the response's body, or its status and message.
    pub(super) fn read(&self, query: PerformanceQuery) -> Result<String, (u16, String)> {
        let mut summary = self.summary(&query, quote_of(&query).map_err(|why| (400, why))?)?;
        // An account that has only traded futures gets those figures, unless others were asked for.
        if let (None, 0, [wallet]) = (&query.quote, summary.fills, &summary.other_wallets[..]) {
            summary = self.summary(&query, wallet.clone())?;
        }
        summary.set_sources(&query.sources);
        let depths = query.known_prices.into_iter().map(|(symbol, sides)| {
            (symbol, sides.map(|side| side.and_then(|(best, worst)| Ratio::distance(best, worst))))
        });
        summary.set_known_depths(&depths.collect());
        Ok(summary.to_json().to_string())
    }

    fn summary(&self, query: &PerformanceQuery, quote: String) -> Result<Summary, (u16, String)> {
        let key = (query.account.clone(), quote);
        let mut accounts = self.accounts.lock().unwrap_or_else(PoisonError::into_inner);
        let known = accounts.iter().position(|it| it.key == key).and_then(|at| accounts.remove(at));
        // It cannot go on if retention has removed the events after its cursor.
        let progress = known
            .and_then(|it| self.resume(it))
            .map_or_else(|| self.begin(key, query.candle_ns), Ok);
        let mut progress = progress.map_err(|error| (500, format!("{error:#}")))?;
        let summary = progress.tracker.summary(rejected_orders(&query.rejected));
        let is_truncated = progress.is_truncated;
        accounts.push_front(progress);
        accounts.truncate(ACCOUNTS_MAX);
        let summary = summary.map_err(|error| (400, error.to_string()))?;
        Ok(Summary { is_truncated, ..summary })
    }

    fn resume(&self, progress: Progress) -> Option<Progress> {
        let reader = EventReader::after(&self.readers, progress.cursor?).ok()?;
        progress.read(reader).ok()
    }

    /// Reads from the log's beginning, or from the oldest snapshot that the log still reaches.
    fn begin(&self, key: (String, String), candle_ns: u64) -> Result<Progress> {
        let folder = Folder::open(&self.data)?;
        let begins_at = begins_at(&folder)?;
        let tracker = EventTracker::new(&key.0, Tracker::new(&key.1, None).with_candles(candle_ns));
        let mut progress = Progress { key, tracker, is_truncated: false, cursor: None };
        if begins_at == 0 {
            return progress.read(EventReader::from_start(&self.readers)?);
        }
        let (facts, engine) = snapshot(&folder, 0, begins_at)?
            .context("no snapshot reaches the event log: `outcry verify` says what is there")?;
        let state = VenueState::of(&engine);
        let events = describe(&engine, &state);
        events.iter().for_each(|event| progress.tracker.apply(event, engine.now()));
        progress.is_truncated = state.accounts.keys().any(|it| it.as_str() == progress.key.0);
        progress.read(EventReader::from_position(&self.readers, facts.events_position)?)
    }
}

impl Progress {
    fn read(mut self, mut reader: EventReader) -> Result<Progress> {
        reader.poll(|seen| {
            self.tracker.apply(seen.event, seen.command.stamp);
            Ok(())
        })?;
        self.cursor = reader.cursor().or(self.cursor);
        Ok(self)
    }
}

/// The asset that was asked for, or else the usual quote asset of the mirrors, or of all symbols.
fn quote_of(query: &PerformanceQuery) -> Result<String, String> {
    let has_mirrors = query.pairs.iter().any(|it| it.2);
    let pairs = query.pairs.iter().filter(|it| it.2 == has_mirrors || query.quote.is_some());
    let pairs = Vec::from_iter(pairs.map(|it| (it.0.as_str(), it.1.as_str())));
    let usual = default_quote(&pairs).or(query.wallets.first().map(|it| it.as_str()));
    let usual = usual.ok_or("the exchange has no symbols, so nothing has a price")?;
    match &query.quote {
        None => Ok(usual.to_owned()),
        Some(quote) if pairs.iter().any(|it| it.0 == quote || it.1 == quote) => Ok(quote.clone()),
        Some(quote) if query.wallets.iter().any(|it| it.as_str() == quote) => Ok(quote.clone()),
        Some(_) => Err(format!("quote: no symbol has this asset; name one such as {usual}")),
    }
}

pub(crate) fn rejected_orders(counts: &[RejectionCount]) -> Vec<RejectedOrders> {
    let convert = |it: &RejectionCount| RejectedOrders {
        code: it.code,
        reason: it.text.clone(),
        count: it.count,
    };
    counts.iter().map(convert).collect()
}
