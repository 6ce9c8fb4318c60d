//! The figures of profit and loss that are saved with the views, so that they outlive the events that retention removes.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Result, ensure};
use bus::{EventReader, Readers, SavedViews};
use node::offline::Folder;
use node::venue::VenueState;
use pnl::{EventTracker, SavedFigures, TrackedAccount, TrackedAccounts, Tracker};
use protocol::Event;
use store::SnapshotFacts;
use store::segment::LogKind;

use super::read_models::{EVENTS_PER_POLL, begins_at};
use crate::demo;
use crate::snapshot_state::{describe, oldest_snapshot};

/// Each saved tracker costs time for each trade of the exchange. The oldest accounts come first.
const TRACKERS_MAX: usize = 256;

/// The figures of one account in one quote asset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Subject {
    pub(crate) account: String,
    pub(crate) quote: String,
}

/// Trackers, and the reader of the events that they lack.
pub(crate) struct Following {
    pub(crate) accounts: TrackedAccounts,
    pub(crate) reader: EventReader,
}

/// Returns the trackers for the snapshot of this state. There are none while the event log has the whole history,
/// and retention can remove none of it.
pub(crate) fn as_of(
    (facts, state): (&SnapshotFacts, &VenueState),
    (data, readers): (&Path, &Readers),
    has_retention: bool,
    candle_ns: u64,
    stop: &AtomicBool,
) -> Result<TrackedAccounts> {
    let folder = Folder::open(data)?;
    // Retention removes only whole segments that the saved views have passed.
    let segments = store::inspect(folder.storage.as_ref(), &folder.data_dir.log)?.segments;
    let of_events =
        segments.iter().filter(|segment| LogKind::Events.is_segment_file(&segment.path));
    let is_in_first_segment = of_events.count() == 1;
    if begins_at(&folder)? == 0 && (!has_retention || is_in_first_segment) {
        return Ok(TrackedAccounts::default());
    }
    let mut accounts = TrackedAccounts::default();
    for mut following in follow(&subjects(state), candle_ns, (data, readers), facts.sequence)? {
        while following.reader.position() < facts.events_position {
            ensure!(!stop.load(Ordering::Relaxed), "no figures are saved: the exchange stops");
            following.read(facts.events_position, EVENTS_PER_POLL)?;
        }
        following.accounts.end_command();
        accounts.all.append(&mut following.accounts.all);
    }
    Ok(accounts)
}

/// Each account with a key, except the demo's bots, in each quote asset and futures wallet.
fn subjects(state: &VenueState) -> Vec<Subject> {
    let quotes = BTreeSet::from_iter(state.instruments.values().map(|definition| definition.quote));
    let accounts =
        demo::accounts_of_users(state).into_iter().filter_map(|id| state.account_name(id));
    let subjects = accounts.flat_map(|account| {
        quotes
            .iter()
            .map(move |quote| Subject { account: account.to_string(), quote: quote.to_string() })
    });
    subjects.take(TRACKERS_MAX).collect()
}

/// Continues the figures that were saved up to command `last`, and begins the others.
pub(crate) fn follow(
    subjects: &[Subject],
    candle_ns: u64,
    (data, readers): (&Path, &Readers),
    last: u64,
) -> Result<Vec<Following>> {
    let mut groups = Vec::new();
    let mut missing = subjects.to_vec();
    if let Some(mut saved) = newest_saved(data, readers, last) {
        let is_for = |tracked: &TrackedAccount, subject: &Subject| {
            tracked.is_of(&subject.account, &subject.quote)
        };
        let tracked = &mut saved.accounts.all;
        tracked.retain(|tracked| subjects.iter().any(|subject| is_for(tracked, subject)));
        missing.retain(|subject| !tracked.iter().any(|tracked| is_for(tracked, subject)));
        if !tracked.is_empty() {
            groups.push(saved);
        }
    }
    if !missing.is_empty() {
        groups.push(begin(&missing, candle_ns, data, readers)?);
    }
    Ok(groups)
}

fn newest_saved(data: &Path, readers: &Readers, last: u64) -> Option<Following> {
    SavedViews::all_usable(data, readers).filter(|views| views.facts.sequence <= last).find_map(
        |views| {
            let accounts = SavedFigures::load(views.parts().performance?).ok()?.accounts;
            Some(Following { accounts, reader: views.reader(readers).ok()? })
        },
    )
}

/// Begins at the start of the log, or at the oldest snapshot that the log still reaches.
fn begin(
    subjects: &[Subject],
    candle_ns: u64,
    data: &Path,
    readers: &Readers,
) -> Result<Following> {
    let mut accounts = TrackedAccounts::default();
    for Subject { account, quote } in subjects {
        let events = EventTracker::new(account, Tracker::new(quote, None).with_candles(candle_ns));
        accounts.all.push(TrackedAccount::new(events));
    }
    let folder = Folder::open(data)?;
    let Some((facts, engine)) = oldest_snapshot(&folder, begins_at(&folder)?)? else {
        return Ok(Following { accounts, reader: EventReader::from_start(readers)? });
    };
    let state = VenueState::of(&engine);
    let mut events = describe(&engine, &state);
    // The balances include them, and an asset that was spent has no balance that would correct its deposit.
    events.retain(|event| !matches!(event, Event::TransferExecuted(_)));
    for (tracked, subject) in accounts.all.iter_mut().zip(subjects) {
        events.iter().for_each(|event| tracked.events.apply(event, engine.now()));
        tracked.is_truncated = state.accounts.keys().any(|name| name.as_str() == subject.account);
    }
    Ok(Following { accounts, reader: EventReader::from_position(readers, facts.events_position)? })
}

impl Following {
    /// Reads about this many events below a position of the event log.
    pub(crate) fn read(&mut self, position: u64, events_max: usize) -> Result<()> {
        self.reader.poll_below(position, events_max, |logged| {
            self.accounts.apply(logged.event, logged.command);
            Ok(())
        })?;
        Ok(())
    }
}
