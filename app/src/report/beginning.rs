//! The exchange's state at the start of the retained log, for report tables that begin there.

use std::path::Path;

use anyhow::{Context, Result};
use history::InitialState;
use node::offline::Folder;
use node::venue::VenueState;
use protocol::AccountId;
use store::reader::Cursor;
use store::segment::LogKind;

use crate::snapshot_state::{OpenOrderSet, describe, no_snapshot_reaches, open_orders, snapshot};

/// `None` if the log still has its first event.
pub(super) fn find(data: &Path) -> Result<Option<InitialState>> {
    let folder = Folder::open(data)?;
    let begins_at =
        store::segment::first_tail(folder.storage.as_ref(), &folder.data_dir.log, LogKind::Events)?
            .position;
    if begins_at == 0 {
        return Ok(None);
    }
    let found = snapshot(&folder, begins_at, begins_at)?;
    let (facts, engine) = found.with_context(|| no_snapshot_reaches(begins_at))?;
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
