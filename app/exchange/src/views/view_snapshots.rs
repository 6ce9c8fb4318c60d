//! Snapshots of the views, one for each snapshot of the engine.
//!
//! The view thread freezes its own views, and the engine's snapshot is then taken at the same command. A node
//! without a gateway has no such thread. It loads the last saved views, and applies the events since.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bus::{Readers, SavedViews};
use engine::Engine;
use gateway_core::state::ViewQueue;
use gateway_core::state::history_storage::SavedHistory;
use gateway_core::{Host, Options, Views};
use gateway_fix::{Fix, SessionStore};
use history_files::{HistoryWriter, UnsyncedFiles};
use marketdata::orders::OrderBooks;
use node::Pacer;
use node::venue::VenueState;
use parking_lot::Mutex;
use pnl::SavedFigures;
use protocol::Sequence;
use store::{CursorKind, SnapshotFacts};
use tracing::warn;

use super::read_models::{EVENTS_PER_POLL, ReadModels};
use super::{ranking, saved_performance};
use crate::snapshot_state::order_books;
use crate::start::Startup;
use crate::views::{Rebuild, stored_order_books};

/// A wait for the view thread checks this often for a stop signal.
const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// The read models as of one command. They share most of their data with the live ones, until those change it.
pub(crate) struct FrozenViews {
    history: SavedHistory,
    /// At a stop, the gateway's counts replace them, because those include rejected orders.
    pub(crate) order_counts: Vec<u8>,
    /// `None` if the views have dropped them.
    order_books: Option<Vec<u8>>,
    fix_sessions: SessionStore,
}

impl FrozenViews {
    pub(crate) fn of(views: &mut Views, fix_sessions: SessionStore) -> FrozenViews {
        FrozenViews {
            history: views.save_history(),
            order_counts: views.order_counts.save(&views.rate_limits),
            order_books: views.order_books.as_ref().map(OrderBooks::save),
            fix_sessions,
        }
    }

    /// Call it soon: until then, the live views copy each page that they change.
    pub(crate) fn serialize(self) -> SerializedViews {
        let FrozenViews { history, order_counts, order_books, fix_sessions } = self;
        SerializedViews {
            market: history.market.serialize(),
            accounts: history.accounts.serialize(),
            files: history.files,
            order_counts,
            order_books,
            fix_sessions: fix_sessions.save(),
        }
    }
}

pub(crate) struct SerializedViews {
    market: Vec<u8>,
    accounts: Vec<u8>,
    files: Option<UnsyncedFiles>,
    order_counts: Vec<u8>,
    order_books: Option<Vec<u8>>,
    fix_sessions: Vec<u8>,
}

/// The way to the view thread of this process.
#[derive(Clone)]
pub(crate) struct ViewThread {
    pub(crate) queue: Weak<ViewQueue>,
    pub(crate) fix: Weak<Fix>,
}

pub(crate) struct ViewSnapshots {
    data: PathBuf,
    pub(crate) readers: Readers,
    options: Options,
    host: Arc<Host>,
    has_retention: bool,
    /// `None` in a node without a gateway. Otherwise it is set once the gateway runs.
    view_thread: Option<OnceLock<ViewThread>>,
    /// The views for the snapshot that is being taken, and their position in the event log.
    prepared: Mutex<Option<(u64, SerializedViews)>>,
}

impl ViewSnapshots {
    pub(crate) fn new(
        start: &Startup<'_>,
        readers: Readers,
        options: Options,
        host: Arc<Host>,
    ) -> ViewSnapshots {
        ViewSnapshots {
            data: start.data().to_owned(),
            readers,
            options,
            host,
            has_retention: start.config.local.retention_bytes_max > 0 && start.embedding.is_none(),
            view_thread: start.has_gateway.then(OnceLock::new),
            prepared: Mutex::default(),
        }
    }

    pub(crate) fn set_view_thread(&self, thread: ViewThread) {
        if let Some(view_thread) = &self.view_thread {
            view_thread.get_or_init(|| thread);
        }
    }

    /// Has the view thread freeze its views, once they have all that is published now, and serializes them. Returns
    /// their position in the event log, or `None` if there is no view thread or `stop` is set.
    pub(crate) fn prepare(&self, stop: &AtomicBool) -> Option<u64> {
        let ViewThread { queue, fix } = self.view_thread.as_ref()?.get()?.clone();
        let (sender, receiver) = mpsc::channel();
        let cursors = self.readers.cursors.clone();
        queue.upgrade()?.push(
            cursors.position(CursorKind::Published),
            Box::new(move |core| {
                if let Some((fix, queue)) = fix.upgrade().zip(queue.upgrade()) {
                    let views = queue.pause(
                        || FrozenViews::of(&mut core.views, fix.copy_sessions()),
                        || Sequence(cursors.load(CursorKind::Published).sequence),
                    );
                    // Nobody waits for them if the exchange stops.
                    let _ = sender.send((core.position(), views));
                }
            }),
        );
        while !stop.load(Ordering::Relaxed) {
            match receiver.recv_timeout(STOP_CHECK_INTERVAL) {
                Ok((position, views)) => {
                    let views = views.serialize();
                    *self.prepared.lock() = Some((position, views));
                    return Some(position);
                }
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        None
    }

    /// Saves the views as of an engine snapshot that was just written, unless `stop` is set.
    pub(crate) fn update(
        &self,
        facts: &SnapshotFacts,
        engine: &Engine,
        stop: &AtomicBool,
    ) -> Result<()> {
        if self.view_thread.is_none() {
            return self.save(facts, engine, self.replay(facts, stop)?, stop);
        }
        // While the gateway starts or stops, its views own the history files, and nothing else may write them.
        let prepared = self.prepared.lock().take();
        match prepared.filter(|(position, _)| *position == facts.events_position) {
            Some((_, views)) => self.save(facts, engine, views, stop),
            None => Ok(()),
        }
    }

    fn replay(&self, facts: &SnapshotFacts, stop: &AtomicBool) -> Result<SerializedViews> {
        let ViewSnapshots { data, readers, options, host, .. } = self;
        let mut models = ReadModels::new(options, Arc::clone(host));
        models.store_history_with(data, HistoryWriter::new);
        let rebuild = Rebuild { data, readers, replay_bytes_max: u64::MAX, prefers_saved: true };
        let mut reader = rebuild.begin(&mut models, &mut VenueState::default())?;
        while reader.position() < facts.events_position {
            ensure!(!stop.load(Ordering::Relaxed), STOPPED);
            let seen = reader.poll_batches(
                facts.events_position,
                EVENTS_PER_POLL,
                &mut |events, first| models.apply_all(events, first),
            );
            seen.context("history that is kept for the next start")?;
        }
        models.views.settle();
        Ok(FrozenViews::of(&mut models.views, models.fix_sessions.clone()).serialize())
    }

    /// Saves the views for the next start. They and `engine` must be as of the command in `facts`.
    pub(crate) fn save(
        &self,
        facts: &SnapshotFacts,
        engine: &Engine,
        views: SerializedViews,
        stop: &AtomicBool,
    ) -> Result<()> {
        let books = match views.order_books.map_or_else(|| self.replay_order_books(facts, stop), Ok)
        {
            Ok(books) => books,
            Err(error) if stop.load(Ordering::Relaxed) => return Err(error),
            Err(error) => {
                warn!("{error:#}; the order-by-order books continue from the engine's orders");
                order_books(engine).save()
            }
        };
        let mut venue = Vec::new();
        engine.describe(&mut venue);
        engine.describe_loans(&mut venue);
        engine.describe_margin_calls(&mut venue);
        let performance = match self.performance(facts, engine, stop) {
            Ok(performance) => performance,
            Err(error) if stop.load(Ordering::Relaxed) => return Err(error),
            Err(error) => {
                warn!("{error:#}; the figures of profit and loss are not saved with this snapshot");
                Vec::new()
            }
        };
        let parts = [
            views.market,
            views.accounts,
            views.order_counts,
            books,
            views.fix_sessions,
            performance,
        ];
        SavedViews::write(&self.data, facts, parts, &venue, views.files.as_ref())
    }

    fn performance(
        &self,
        facts: &SnapshotFacts,
        engine: &Engine,
        stop: &AtomicBool,
    ) -> Result<Vec<u8>> {
        let clock = self.host.mirrors.as_ref().and_then(|mirrors| mirrors.clock());
        let candle_ns = clock.map_or(0, |clock| clock.candle_ns);
        let log = (self.data.as_path(), &self.readers);
        let snapshot = (facts, &VenueState::of(engine));
        let figures = SavedFigures {
            accounts: saved_performance::as_of(snapshot, log, self.has_retention, candle_ns, stop)?,
            ranking: ranking::as_of(snapshot, log, stop)?,
        };
        Ok(figures.to_bytes())
    }

    /// Returns the order-by-order books as of a snapshot. Unlike the engine's orders, they have the ids that clients
    /// and other nodes know.
    fn replay_order_books(&self, facts: &SnapshotFacts, stop: &AtomicBool) -> Result<Vec<u8>> {
        let (mut books, loaded_to, mut reader) = stored_order_books(&self.data, &self.readers)?;
        let mut pacer = Pacer::new(self.readers.cursors.clone(), loaded_to.0);
        while reader.position() < facts.events_position {
            ensure!(!stop.load(Ordering::Relaxed), STOPPED);
            reader.poll_batches(facts.events_position, EVENTS_PER_POLL, &mut |events, first| {
                pacer.pace(first.sequence.0);
                events.iter().for_each(|event| books.apply(event));
            })?;
        }
        Ok(books.save())
    }
}

const STOPPED: &str = "no history is kept: the exchange stops";
