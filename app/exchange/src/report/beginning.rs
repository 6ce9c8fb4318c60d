//! The exchange's state at the start of the retained log, for report tables that begin there.

use std::path::Path;

use anyhow::Result;
use history::InitialState;
use node::offline::Folder;
use node::venue::VenueState;
use protocol::AccountId;
use store::reader::Cursor;
use store::segment::LogKind;

use crate::snapshot_state::{OpenOrderSet, describe, oldest_snapshot, open_orders};

/// `None` if the log still has its first event.
pub(super) fn find(data: &Path) -> Result<Option<InitialState>> {
    let folder = Folder::open(data)?;
    let begins_at =
        store::segment::first_tail(folder.storage.as_ref(), &folder.data_dir.log, LogKind::Events)?
            .position;
    let Some((facts, engine)) = oldest_snapshot(&folder, begins_at)? else { return Ok(None) };
    let state = VenueState::of(&engine);
    let free_of_exchange = |asset| (asset, engine.balance(AccountId::VENUE, asset).0);
    let OpenOrderSet { orders, lists } = open_orders(&engine);
    Ok(Some(InitialState {
        cursor: Cursor { sequence: facts.sequence, hash: facts.events_hash },
        stamp: engine.now(),
        events: describe(&engine, &state),
        exchange: state.assets().map(free_of_exchange).collect(),
        orders,
        lists,
    }))
}
