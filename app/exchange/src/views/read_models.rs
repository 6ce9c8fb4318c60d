//! All read models of a gateway, and the two ways to fill them: from events, and from an engine's state.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, ensure};
use bus::{DataDir, EventReader};
use engine::Engine;
use gateway_core::state::ORDER_BOOKS_UNUSED_MAX;
use gateway_core::state::history_storage::HistoryStorage;
use gateway_core::state::link::with_commands;
use gateway_core::{Host, Options, Views};
use gateway_fix::SessionStore;
use history_files::HistoryWriter;
use marketdata::{Bucket, Market};
use node::offline::Folder;
use node::venue::VenueState;
use protocol::event::CommandBegan;
use protocol::rules::RULES_FIX;
use protocol::{Event, Origin, Sequence, Stamp};
use store::segment::LogKind;

use crate::snapshot_state::{OpenOrderSet, add_levels, describe, open_orders, order_books};

/// A rebuild checks for a stop signal after this many events.
pub(crate) const EVENTS_PER_POLL: usize = 65_536;

/// Everything that a gateway derives from the event log, before its threads divide it among them.
pub(crate) struct ReadModels {
    pub(crate) views: Views,
    pub(crate) fix_sessions: SessionStore,
    /// The FIX sessions were loaded from a file that includes the commands up to this one.
    pub(crate) fix_sessions_loaded_to: Sequence,
    /// The order-by-order books are dropped after this command, as a gateway without their clients would do.
    order_books_kept_to: Option<Sequence>,
    pub(crate) may_drop_order_books: bool,
    options: Options,
}

impl ReadModels {
    pub(crate) fn new(options: &Options, host: Arc<Host>) -> ReadModels {
        ReadModels {
            views: Views::new(options, host),
            options: options.clone(),
            fix_sessions: SessionStore::new(options.fix.resend_messages),
            fix_sessions_loaded_to: Sequence(0),
            order_books_kept_to: None,
            may_drop_order_books: false,
        }
    }

    /// Returns empty read models with the same limits, whose history stays on the heap.
    pub(crate) fn empty_copy(&self) -> ReadModels {
        ReadModels::new(&self.options, Arc::clone(&self.views.host))
    }

    /// Moves the history into files of this data folder from now on. `writer` gets the folder of the views.
    pub(crate) fn store_history_with(&mut self, data: &Path, writer: fn(&Path) -> HistoryWriter) {
        self.views.history_storage = Some(HistoryStorage::new(writer(&DataDir::views_in(data))));
    }

    pub(crate) fn apply_all(&mut self, events: &[Event], first: &CommandBegan) {
        self.views.accounts.look_ahead(events);
        with_commands(events, first).for_each(|(event, command)| self.apply(event, command));
        self.views.store_history(events.len());
        let kept_to = Sequence(first.sequence.0 + ORDER_BOOKS_UNUSED_MAX);
        if self.may_drop_order_books
            && first.sequence > *self.order_books_kept_to.get_or_insert(kept_to)
        {
            self.views.order_books = None;
        }
    }

    fn apply(&mut self, event: &Event, command: &CommandBegan) {
        self.views.apply(event, command);
        if command.sequence > self.fix_sessions_loaded_to {
            let Views { accounts, market, controls, .. } = &self.views;
            self.fix_sessions.apply(event, command, accounts, market, controls.rules_version);
        }
    }
}

/// Initializes empty views from these events, as of the command `sequence`.
pub(crate) fn begin_with(
    events: &[Event],
    sequence: Sequence,
    stamp: Stamp,
    models: &mut ReadModels,
) {
    let origin = Origin::default();
    let command = CommandBegan { sequence, stamp, origin, session: 0, request: 0, kind: 0 };
    events.iter().for_each(|event| models.apply(event, &command));
    (models.views.sequence, models.views.stamp, models.views.last_history_command) =
        (sequence, stamp, sequence);
}

/// The position of the oldest retained event.
pub(crate) fn begins_at(folder: &Folder) -> Result<u64> {
    let segments = store::inspect(folder.storage.as_ref(), &folder.data_dir.log)?.segments;
    let headers = segments.into_iter().filter_map(|segment| segment.header.ok());
    let events = headers.filter(|it| it.kind == LogKind::Events);
    Ok(events.map(|it| it.first_position).min().unwrap_or(0))
}

/// Restores the views from an engine's state: the venue, balances, open orders and books. That state has no
/// trade history.
pub(crate) fn restore(engine: &Engine, models: &mut ReadModels, state: &mut VenueState) {
    *state = VenueState::of(engine);
    let mut events = describe(engine, state);
    engine.describe_margin_calls(&mut events);
    for symbol in state.instruments.keys() {
        add_levels(engine, symbol, &mut events);
    }
    let stamp = engine.now();
    begin_with(&events, engine.last_sequence(), stamp, models);
    let OpenOrderSet { orders, lists } = open_orders(engine);
    lists.into_iter().for_each(|list| models.views.accounts.restore_list(list));
    orders.into_iter().for_each(|order| models.views.accounts.restore(order));
    models.views.accounts.begin_after(stamp, engine.last_order_list());
    models.views.accounts.skipped_ids =
        engine.epochs().promotions.iter().map(|promoted| promoted.id_gap).sum();
    references(engine, state, &mut models.views.market);
    models.views.order_books = Some(order_books(engine));
    models.fix_sessions.is_incomplete = models.views.controls.rules_version >= RULES_FIX;
}

fn references(engine: &Engine, state: &VenueState, market: &mut Market) {
    for instrument in state.instruments.keys().filter_map(|it| engine.instrument_named(it)) {
        let buckets = engine.reference_buckets(instrument);
        let buckets = buckets.map(|(open, count, sum)| Bucket { open, count, sum: sum as i128 });
        assert!(market.restore_reference(instrument, buckets), "the engine's buckets rise");
    }
}

/// Reads everything that is published into the views, unless `stop` is set.
pub(crate) fn catch_up(
    reader: &mut EventReader,
    models: &mut ReadModels,
    state: &mut VenueState,
    stop: &AtomicBool,
) -> Result<()> {
    ensure!(read_until(reader, models, state, stop)?, "stopped while it was starting");
    Ok(())
}

/// Like [`catch_up`], but returns false when `stop` is set. The views then end with a whole command, and can be continued.
pub(crate) fn read_until(
    reader: &mut EventReader,
    models: &mut ReadModels,
    state: &mut VenueState,
    stop: &AtomicBool,
) -> Result<bool> {
    let mut on_batch = |events: &[Event], first: &CommandBegan| {
        models.apply_all(events, first);
        events.iter().for_each(|event| state.apply(event));
    };
    let mut is_stopped = false;
    while !is_stopped
        && reader
            .poll_batches(reader.published(), EVENTS_PER_POLL, &mut on_batch)
            .context("rebuilding the views")?
    {
        is_stopped = stop.load(Ordering::Relaxed) && reader.cursor().is_some();
    }
    models.views.settle();
    Ok(!is_stopped)
}
