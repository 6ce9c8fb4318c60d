//! Rebuilding of a gateway's views at start-up. They are built from the event log's first event or, if
//! that is removed or too far back, from the snapshot in `DIR/views` and the later events. Parts that are
//! missing there come from a snapshot of the engine.

pub(crate) mod early;
pub(crate) mod history_repair;
pub mod performance;
pub(crate) mod ranking;
pub(crate) mod read_models;
pub(crate) mod saved_performance;
pub(crate) mod view_snapshots;

use std::path::Path;

use accounts::limits::OrderCounts;
use anyhow::{Context, Result, ensure};
use bus::{EventReader, LoggedEvent, Readers, SavedViews, ViewParts};
use history_files::SavedFiles;
use marketdata::Market;
use marketdata::orders::OrderBooks;
use node::offline::{Folder, load};
use node::venue::VenueState;
use protocol::{InstrumentId, Sequence, Stamp};
use store::{CursorKind, SnapshotFacts};
use tracing::warn;

use crate::snapshot_state::{no_snapshot_reaches, oldest_snapshot, order_books, snapshot};
use read_models::{ReadModels, begin_with, begins_at, restore};

/// The inputs that decide where rebuilding begins.
pub(super) struct Rebuild<'a> {
    pub(super) data: &'a Path,
    pub(super) readers: &'a Readers,
    /// A longer log is read from a snapshot.
    pub(super) replay_bytes_max: u64,
    /// Continue from the saved views, however short the log is.
    pub(super) prefers_saved: bool,
}

impl Rebuild<'_> {
    /// Returns a reader at the first event to read, and sets the views to their state before it.
    pub(super) fn begin(
        &self,
        models: &mut ReadModels,
        state: &mut VenueState,
    ) -> Result<EventReader> {
        let folder = Folder::open(self.data)?;
        let begins_at = begins_at(&folder)?;
        let ends_at = self.readers.cursors.position(CursorKind::Published);
        let wanted = begins_at.max(ends_at.saturating_sub(self.replay_bytes_max));
        if wanted == 0 && !self.prefers_saved {
            return EventReader::from_start(self.readers);
        }
        let (saved, files) = self.open_saved_views().unzip();
        let files = files.unwrap_or_default();
        // Only the log has the history then, so all of it is read, however long it is.
        let wanted = if saved.is_none() { begins_at } else { wanted };
        if !files.problems.is_empty() && begins_at == 0 {
            warn!("the history is rebuilt from the log, which has all of it");
            return EventReader::from_start(self.readers);
        }
        if let Some(saved) = &saved
            && load_complete(saved, &files, models, state).is_some()
        {
            if !files.problems.is_empty() {
                history_repair::repair(&folder, self.readers, saved, models)?;
            }
            if load_order_books(saved, models).is_none() {
                self.derive_order_books(&folder, begins_at, &saved.facts, models)?;
            }
            return saved.reader(self.readers);
        }
        // With an engine snapshot of the same command, nothing is missing.
        let matching = saved.as_ref().filter(|saved| saved.parts().accounts.is_some());
        let matching = matching.and_then(|saved| folder.snapshots.read(saved.facts.sequence).ok());
        let found = match matching {
            Some((facts, bytes)) => Some((load(&facts, &bytes)?, facts)),
            None if wanted == 0 => None,
            None => snapshot(&folder, wanted, begins_at)?.map(|(facts, engine)| (engine, facts)),
        };
        let Some((engine, facts)) = found else {
            ensure!(begins_at == 0, no_snapshot_reaches(begins_at));
            return EventReader::from_start(self.readers);
        };
        restore(&engine, models, state);
        if let Some(saved) = saved.filter(|it| it.facts.events_position >= facts.events_position) {
            load_parts(&saved, &files, models);
        }
        EventReader::from_position(self.readers, facts.events_position)
    }

    /// Returns the newest saved views whose history files are intact, or else the newest.
    fn open_saved_views(&self) -> Option<(SavedViews, SavedFiles)> {
        let mut newest = None;
        for saved in SavedViews::all_usable(self.data, self.readers) {
            let files = saved.open_files();
            if files.problems.is_empty() {
                if newest.is_some() {
                    warn!(
                        "the history is rebuilt from an earlier snapshot and the log, and nothing is missing"
                    );
                }
                return Some((saved, files));
            }
            if newest.is_none() {
                files.problems.iter().for_each(|problem| warn!("{problem}"));
                newest = Some((saved, files));
            }
        }
        newest
    }

    /// Builds the order-by-order books for saved views that lack them. They come from the engine's snapshot of
    /// the same command or a later one. If there is none, the events up to the saved views complete them.
    fn derive_order_books(
        &self,
        folder: &Folder,
        begins_at: u64,
        saved: &SnapshotFacts,
        models: &mut ReadModels,
    ) -> Result<()> {
        let (mut books, sequence, position) =
            match snapshot(folder, saved.events_position, begins_at)? {
                Some((facts, engine)) => {
                    (order_books(&engine), facts.sequence, facts.events_position)
                }
                None => {
                    ensure!(begins_at == 0, no_snapshot_reaches(begins_at));
                    (OrderBooks::default(), 0, 0)
                }
            };
        if position < saved.events_position {
            let mut reader = match position {
                0 => EventReader::from_start(self.readers)?,
                _ => EventReader::from_position(self.readers, position)?,
            };
            while reader.position() < saved.events_position {
                reader.poll_below(saved.events_position, usize::MAX, |seen: LoggedEvent<'_>| {
                    books.apply(seen.event);
                    Ok(())
                })?;
            }
        }
        models.views.order_books = Some(books);
        models.views.order_books_loaded_to = Sequence(sequence.max(saved.sequence));
        Ok(())
    }
}

/// Loads the saved parts into empty views, except for the order-by-order books. Returns `None`, and loads
/// nothing, if a part is missing.
fn load_complete(
    saved: &SavedViews,
    files: &SavedFiles,
    models: &mut ReadModels,
    state: &mut VenueState,
) -> Option<()> {
    let parts = saved.parts();
    let venue = parts.venue()?;
    let market = Market::load(parts.market?, files, models.views.history).ok()?;
    let accounts = models.views.load_accounts(parts.accounts?, files).ok()?;
    venue.iter().for_each(|event| state.apply(event));
    begin_with(&venue, Sequence(saved.facts.sequence), Stamp(saved.facts.stamp), models);
    (models.views.market, models.views.accounts) = (market, accounts);
    load_order_counts(&parts, models);
    load_fix_sessions(saved, models);
    Some(())
}

/// Loads the saved parts into views that were restored from a snapshot of the same or an earlier command.
fn load_parts(saved: &SavedViews, files: &SavedFiles, models: &mut ReadModels) {
    let (parts, sequence) = (saved.parts(), Sequence(saved.facts.sequence));
    if let Some(Ok(market)) = parts.market.map(|it| Market::load(it, files, models.views.history)) {
        (models.views.market, models.views.market_loaded_to) = (market, sequence);
    }
    if let Some(Ok(accounts)) = parts.accounts.map(|it| models.views.load_accounts(it, files)) {
        (models.views.accounts, models.views.accounts_loaded_to) = (accounts, sequence);
    }
    if sequence == models.views.sequence {
        load_order_counts(&parts, models);
    }
    load_order_books(saved, models);
    load_fix_sessions(saved, models);
}

fn load_fix_sessions(saved: &SavedViews, models: &mut ReadModels) {
    match models.fix_sessions.load(saved.parts().fix_sessions.unwrap_or_default()) {
        Ok(()) => models.fix_sessions_loaded_to = Sequence(saved.facts.sequence),
        Err(_) => models.fix_sessions.is_incomplete = true,
    }
}

/// Returns `None`, and loads nothing, if the file has no usable order-by-order books.
fn load_order_books(saved: &SavedViews, models: &mut ReadModels) -> Option<()> {
    models.views.order_books = Some(saved_order_books(saved)?);
    models.views.order_books_loaded_to = Sequence(saved.facts.sequence);
    Some(())
}

fn saved_order_books(saved: &SavedViews) -> Option<OrderBooks> {
    let books = OrderBooks::load(saved.parts().order_books?).ok()?;
    // A wrong book would stay wrong, also in a version without the bug.
    let is_wrong = (1..).map_while(|id| books.book(InstrumentId(id))).any(|book| book.is_wrong());
    (!is_wrong).then_some(books)
}

/// Returns the newest stored order-by-order books, their last command, and a reader of the later events.
pub(super) fn stored_order_books(
    data: &Path,
    readers: &Readers,
) -> Result<(OrderBooks, Sequence, EventReader)> {
    if let Some(saved) = SavedViews::newest(data, readers)
        && let Some(books) = saved_order_books(&saved)
    {
        return Ok((books, Sequence(saved.facts.sequence), saved.reader(readers)?));
    }
    let folder = Folder::open(data)?;
    let Some((facts, engine)) = oldest_snapshot(&folder, begins_at(&folder)?)? else {
        return Ok((OrderBooks::default(), Sequence(0), EventReader::from_start(readers)?));
    };
    let reader = EventReader::from_position(readers, facts.events_position)?;
    Ok((order_books(&engine), Sequence(facts.sequence), reader))
}

fn load_order_counts(parts: &ViewParts<'_>, models: &mut ReadModels) {
    // Without the counts, accounts start with no orders in the current window.
    let views = &mut models.views;
    if let Some(Ok(counts)) =
        parts.order_counts.map(|saved| OrderCounts::load(saved, &views.rate_limits))
    {
        views.order_counts = counts;
    }
}

/// Creates `DIR/views`, and removes the history files that a crash has left there. Call it before any views are built.
/// From then on retention waits for the views to be saved.
pub(super) fn prepare_folder(data: &Path) -> Result<()> {
    let Folder { storage, data_dir, .. } = Folder::open(data)?;
    let made = storage.create_directory(&data_dir.views);
    made.with_context(|| format!("cannot make {}", data_dir.views.display()))?;
    if let Err(error) = SavedViews::remove_unused_files(data, u64::MAX) {
        warn!("unused history files are not removed: {error:#}");
    }
    Ok(())
}
