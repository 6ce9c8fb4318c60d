//! The exchange's state at the start of the retained log, for report tables that begin there.

use std::path::Path;

use anyhow::{Result, ensure};
use history::InitialState;
use node::offline::Folder;
use node::venue::VenueState;
use protocol::AccountId;
use store::reader::Cursor;
use store::segment::LogKind;

use crate::snapshot_state::{OpenOrderSet, balances, open_orders, snapshot};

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
    ensure!(
        found.is_some(),
        "the event log begins at position {begins_at} and no snapshot reaches it: \
         `outcry verify` says what is there"
    );
    Ok(found.map(|(facts, engine)| {
        let state = VenueState::of(&engine);
        let (mut events, mut exchange) = (Vec::new(), Vec::new());
        engine.describe(&mut events);
        balances(&engine, &state, &mut events);
        engine.describe_positions(&mut events);
        for asset in state.assets() {
            let (free, _) = engine.balance(AccountId::VENUE, asset);
            exchange.push((asset, free));
        }
        let OpenOrderSet { orders, lists } = open_orders(&engine);
        InitialState {
            cursor: Cursor { sequence: facts.sequence, hash: facts.events_hash },
            stamp: engine.now(),
            events,
            exchange,
            orders,
            lists,
        }
    }))
}
