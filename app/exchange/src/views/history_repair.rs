//! The repair of views that were loaded without some of their history files.

use anyhow::Result;
use bus::{EventReader, Readers, SavedViews};
use inspect::point_in_time::utc;
use node::offline::Folder;
use node::venue::VenueState;
use protocol::Stamp;
use tracing::{error, warn};

use super::read_models::{EVENTS_PER_POLL, ReadModels, begins_at, restore};
use crate::snapshot_state::snapshot;

/// A message names at most this many accounts, and as many symbols.
const NAMES_MAX: usize = 20;

/// Takes from the log what it still has of the lost history, and logs whose history stays incomplete.
pub(crate) fn repair(
    folder: &Folder,
    readers: &Readers,
    saved: &SavedViews,
    models: &mut ReadModels,
) -> Result<()> {
    let end = saved.reader(readers)?.position();
    let first = begins_at(folder)?;
    let oldest = snapshot(folder, first, first)?.filter(|(facts, _)| facts.events_position <= end);
    let mut rebuilt = models.empty_copy();
    let mut log_from = Stamp(saved.facts.stamp);
    if let Some((facts, engine)) = oldest {
        log_from = Stamp(facts.stamp);
        restore(&engine, &mut rebuilt, &mut VenueState::default());
        let mut reader = EventReader::from_position(readers, facts.events_position)?;
        while reader.position() < end {
            reader.poll_batches(end, EVENTS_PER_POLL, &mut |events, first| {
                rebuilt.apply_all(events, first)
            })?;
        }
        rebuilt.views.settle();
    } else {
        rebuilt.views.market = models.views.market.clone();
    }
    let views = &mut models.views;
    let symbols = views.market.repair_history(&rebuilt.views.market);
    let accounts = views.accounts.repair_history(&rebuilt.views.accounts, views.stamp);
    let accounts = accounts.into_iter().filter_map(|id| views.accounts.account(id));
    let accounts = Vec::from_iter(accounts.map(|account| account.name.to_string()));
    let mut missing = Vec::new();
    if !accounts.is_empty() {
        missing.push(format!("closed orders or fills of {}", list_of(&accounts)));
    }
    if !symbols.is_empty() {
        missing.push(format!("trades or candles of {}", list_of(&symbols)));
    }
    if views.market.history_lists().iter().any(|list| list.has_holes()) {
        missing.push("trades or candles in damaged blocks, whose queries get an error,".to_owned());
    }
    if missing.is_empty() {
        warn!("the history of these files was rebuilt from the log, and nothing is missing");
    } else {
        error!(
            "the log has restored the history since {}. The API lacks older {} until you restore a backup",
            utc(log_from),
            missing.join(", and ")
        );
    }
    Ok(())
}

fn list_of(names: &[String]) -> String {
    match names.split_at_checked(NAMES_MAX) {
        Some((first, rest)) if !rest.is_empty() => {
            format!("{} and {} more", first.join(", "), rest.len())
        }
        _ => names.join(", "),
    }
}
