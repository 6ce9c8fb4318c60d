//! The gateway's access to the report database, for history that its views no longer hold.

use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use accounts::{Fill, Order, OrderList, Owner, Page};
use anyhow::Result;
use bus::{Fingerprint, LogMatch, Readers};
use config::local::ReportSettings;
use gateway_core::state::link::{HistoryCallback, HistoryPoint};
use gateway_core::state::{HistoryError, HistoryLink, HistoryStore};
use history::read::history::History;
use history::{Target, read};
use marketdata::{AggregateTrade, Bar, Interval, TradeRow};
use node_link::NodeLink;
use protocol::command::AccountName;
use protocol::instrument::Symbol;
use protocol::{AccountId, Price, Sequence, Stamp};

use crate::report::target;
use crate::threads::spawn;

/// The number of queries that run concurrently.
const READERS: usize = 2;
/// The number of queries that may be queued. Further ones are rejected.
const QUEUE_CAPACITY: usize = 256;
/// How long a query waits for the events of rows that another node has written.
const LOG_TIMEOUT: Duration = Duration::from_secs(3);

/// How often to check whether the database exists yet.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A query and its deadline.
type QueuedQuery = (HistoryCallback, Instant);

/// Threads that read the database.
struct ReaderPool {
    queries: SyncSender<QueuedQuery>,
    is_enabled: bool,
    /// The default database, unless `report.url` names another.
    default_file: Option<PathBuf>,
    node: NodeLink,
    readers: Readers,
}

const ELSEWHERE: &str = "another node or process has its database. Ask there, or give this one \
     the same report.* settings.";

/// Starts the readers of the history database. They end when the link is dropped.
pub(crate) fn link(
    data: &Path,
    settings: &ReportSettings,
    node: &NodeLink,
    readers: &Readers,
) -> Result<Box<dyn HistoryLink>> {
    let source =
        Source { report: target(settings, data)?, readers: readers.clone(), matched: None };
    let (queries, receiver) = sync_channel(QUEUE_CAPACITY);
    let receiver = Arc::new(Mutex::new(receiver));
    for _ in 0..READERS {
        let (mut source, receiver) = (source.clone(), Arc::clone(&receiver));
        spawn("history", move || serve_queries(&mut source, &receiver))?;
    }
    Ok(Box::new(ReaderPool {
        queries,
        is_enabled: settings.is_enabled,
        default_file: settings.url.is_empty().then(|| source.report.name().into()),
        node: node.clone(),
        readers: source.readers,
    }))
}

/// The database, and the log that it must belong to.
#[derive(Clone)]
struct Source {
    report: Target,
    readers: Readers,
    /// The last fingerprint that has matched the log.
    matched: Option<Fingerprint>,
}

impl Source {
    /// Fails unless rows with this fingerprint are of this log. Another node may have written them a moment before
    /// this one has their events.
    fn check(&mut self, fingerprint: Fingerprint) -> Result<(), HistoryError> {
        let deadline = Instant::now() + LOG_TIMEOUT;
        while self.matched != Some(fingerprint) {
            let found = fingerprint.compare(&self.readers);
            match found.map_err(|it| HistoryError::Unreadable(format!("{it:#}")))? {
                LogMatch::Same => self.matched = Some(fingerprint),
                LogMatch::Ahead if Instant::now() < deadline => thread::sleep(POLL_INTERVAL),
                found => {
                    let problem = found.mismatch().unwrap_or("ends before this log begins");
                    return Err(HistoryError::Unreadable(format!(
                        "its database {problem}. See /readyz."
                    )));
                }
            }
        }
        Ok(())
    }
}

impl ReaderPool {
    fn knows_database(&self) -> bool {
        self.is_enabled || self.default_file.as_ref().is_none_or(|it| it.exists())
    }
}

impl HistoryLink for ReaderPool {
    fn exists(&self) -> bool {
        let has_writer =
            || self.readers.slots.as_ref().is_some_and(|it| it.has_living(crate::report::NAME));
        self.is_enabled || self.node.has_history_database() || has_writer() && self.knows_database()
    }

    fn read(&self, timeout: Duration, reader: HistoryCallback) {
        if !self.knows_database() {
            return reader(Err(HistoryError::Unreadable(ELSEWHERE.to_owned())));
        }
        let sent = self.queries.try_send((reader, Instant::now() + timeout));
        if let Err(TrySendError::Full((reader, _)) | TrySendError::Disconnected((reader, _))) = sent
        {
            reader(Err(HistoryError::Busy));
        }
    }
}

fn serve_queries(source: &mut Source, queries: &Mutex<Receiver<QueuedQuery>>) {
    platform::process::lower_thread_priority();
    let mut kept = None;
    loop {
        // The thread that holds the lock waits for the next query.
        let next = queries.lock().unwrap_or_else(PoisonError::into_inner).recv();
        let Ok((reader, deadline)) = next else { return };
        match kept.take().map_or_else(|| open(&source.report, deadline), Ok) {
            Ok(history) => {
                let mut connection =
                    QueryConnection { source, history, deadline, is_broken: false };
                reader(Ok(&mut connection));
                // A connection that failed is not used again.
                kept = (!connection.is_broken).then_some(connection.history);
            }
            Err(error) => reader(Err(read_error(&error))),
        }
    }
}

/// Waits for a database that is about to be created.
fn open(report: &Target, deadline: Instant) -> Result<History, read::Error> {
    loop {
        match read::history(report) {
            Err(read::Error::Missing { .. }) if Instant::now() < deadline => {
                thread::sleep(POLL_INTERVAL)
            }
            opened => return opened,
        }
    }
}

/// Converts an error. A database that does not exist yet counts as behind.
fn read_error(error: &read::Error) -> HistoryError {
    match error {
        read::Error::Missing { .. } => HistoryError::Behind,
        error => HistoryError::Unreadable(error.to_string()),
    }
}

/// One query's use of a connection.
struct QueryConnection<'a> {
    source: &'a mut Source,
    history: History,
    deadline: Instant,
    is_broken: bool,
}

impl QueryConnection<'_> {
    /// Servers and poolers close idle connections, so a lost connection is replaced and the query retried once.
    fn read<T>(
        &mut self,
        read: impl Fn(&mut History) -> Result<T, read::Error>,
    ) -> Result<T, HistoryError> {
        // The fingerprint comes last, so that it covers every row that was read.
        let read = |history: &mut History| Ok((read(history)?, history.fingerprint()?));
        let outcome = match read(&mut self.history) {
            Err(read::Error::Report(error)) if error.is_transient() => {
                read::history(&self.source.report).and_then(|history| {
                    self.history = history;
                    read(&mut self.history)
                })
            }
            outcome => outcome,
        };
        let outcome =
            outcome.map_err(|error| read_error(&error)).and_then(|(rows, fingerprint)| {
                fingerprint.map_or(Ok(()), |it| self.source.check(it))?;
                Ok(rows)
            });
        self.is_broken |= outcome.is_err();
        outcome
    }
}

impl HistoryStore for QueryConnection<'_> {
    fn wait_for(
        &mut self,
        HistoryPoint { before, sequence }: HistoryPoint,
    ) -> Result<(), HistoryError> {
        let deadline = self.deadline;
        match self.read(|it| it.wait_for(before, sequence.0, deadline))? {
            true => Ok(()),
            false => Err(HistoryError::Behind),
        }
    }

    fn written(&mut self) -> Result<Option<HistoryPoint>, HistoryError> {
        let written = self.read(History::written)?;
        Ok(written.map(|(before, last)| HistoryPoint { before, sequence: Sequence(last) }))
    }

    fn orders(&mut self, of: &Owner, page: &Page) -> Result<Vec<Order>, HistoryError> {
        self.read(|it| it.orders(of, page))
    }

    fn order_lists(
        &mut self,
        of: (AccountId, AccountName),
        page: &Page,
    ) -> Result<Vec<(OrderList, Symbol)>, HistoryError> {
        self.read(|it| it.order_lists(of, page))
    }

    fn fills(&mut self, of: &Owner, order: u64, page: &Page) -> Result<Vec<Fill>, HistoryError> {
        self.read(|it| it.fills(of, order, page))
    }

    fn trades(&mut self, of: Symbol, page: &Page) -> Result<Vec<TradeRow>, HistoryError> {
        self.read(|it| it.trades(of, page))
    }

    fn aggregate_trades(
        &mut self,
        of: Symbol,
        page: &Page,
    ) -> Result<Vec<AggregateTrade>, HistoryError> {
        self.read(|it| it.aggregate_trades(of, page))
    }

    fn first_trade(&mut self, of: Symbol) -> Result<Option<Stamp>, HistoryError> {
        self.read(|it| it.first_trade(of))
    }

    fn bars(
        &mut self,
        of: Symbol,
        interval: Interval,
        span: (Stamp, Stamp),
    ) -> Result<(Option<Price>, Vec<Bar>), HistoryError> {
        self.read(|it| it.bars(of, interval, span))
    }
}
