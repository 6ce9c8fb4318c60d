//! The profit and loss of accounts, for the admin API. Each request reads the event log from where the last
//! one for its account stopped, or else from the saved figures.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use anyhow::{Context, Result};
use bus::{EventReader, Readers};
use gateway_core::state::host::PerformanceQuery;
use gateway_core::state::rejections::RejectionCount;
use pnl::{Ratio, RejectedOrders, Summary, TrackedAccounts, default_quote};
use store::reader::Cursor;

use super::saved_performance::{Following, Subject, follow};

/// The number of accounts whose progress is kept. The one that was requested longest ago is read anew.
const ACCOUNTS_MAX: usize = 64;

pub(crate) struct PerformanceReader {
    data: PathBuf,
    readers: Readers,
    accounts: Mutex<VecDeque<Progress>>,
}

struct Progress {
    subject: Subject,
    /// Has the one tracker of the subject.
    accounts: TrackedAccounts,
    cursor: Option<Cursor>,
}

impl PerformanceReader {
    pub(crate) fn new(data: &Path, readers: &Readers) -> PerformanceReader {
        let (data, readers) = (data.to_owned(), readers.named("profit and loss"));
        PerformanceReader { data, readers, accounts: Mutex::default() }
    }

    /// Returns the response's body, or its status and message.
    pub(crate) fn read(&self, query: PerformanceQuery) -> Result<String, (u16, String)> {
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
        let subject = Subject { account: query.account.clone(), quote };
        let mut accounts = self.accounts.lock().unwrap_or_else(PoisonError::into_inner);
        let at = accounts.iter().position(|progress| progress.subject == subject);
        // It cannot go on if retention has removed the events after its cursor.
        let resumed = at.and_then(|at| accounts.remove(at)).and_then(|known| self.resume(known));
        let progress = resumed.map_or_else(|| self.begin(subject, query.candle_ns), Ok);
        let mut progress = progress.map_err(|error| (500, format!("{error:#}")))?;
        let tracked = &mut progress.accounts.all[0];
        let summary = tracked.events.summary(rejected_orders(&query.rejected));
        let is_truncated = tracked.is_truncated;
        accounts.push_front(progress);
        accounts.truncate(ACCOUNTS_MAX);
        let summary = summary.map_err(|error| (400, error.to_string()))?;
        Ok(Summary { is_truncated, ..summary })
    }

    fn resume(&self, progress: Progress) -> Option<Progress> {
        let Progress { subject, accounts, cursor } = progress;
        let reader = EventReader::after(&self.readers, cursor?).ok()?;
        let read = Progress::read(subject, Following { accounts, reader }).ok()?;
        Some(Progress { cursor: read.cursor.or(cursor), ..read })
    }

    fn begin(&self, subject: Subject, candle_ns: u64) -> Result<Progress> {
        let subjects = std::slice::from_ref(&subject);
        let mut groups = follow(subjects, candle_ns, (&self.data, &self.readers), u64::MAX)?;
        Progress::read(subject, groups.pop().context("no tracker has begun")?)
    }
}

impl Progress {
    fn read(subject: Subject, mut following: Following) -> Result<Progress> {
        following.read(following.reader.published(), usize::MAX)?;
        following.accounts.end_command();
        Ok(Progress { subject, cursor: following.reader.cursor(), accounts: following.accounts })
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

pub fn rejected_orders(counts: &[RejectionCount]) -> Vec<RejectedOrders> {
    let convert = |it: &RejectionCount| RejectedOrders {
        code: it.code,
        reason: it.text.clone(),
        count: it.count,
    };
    counts.iter().map(convert).collect()
}
