//! The items that the admin API has set last, in a log that has no record of the configuration file.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, Result};
use node::offline::{Commands, Folder};
use node::venue;
use protocol::Command;
use store::segment::{self, LogKind};
use tracing::warn;

use super::item::Item;

impl Item {
    fn set_by(command: &Command) -> Option<Item> {
        Some(match command {
            Command::DefineAccount(it) => Item::Account(it.name),
            Command::AddKey(it) => Item::Key(it.key),
            Command::RemoveKey(it) => Item::Key(it.key),
            Command::SetInstrumentStatus(it) => Item::Status(it.symbol),
            Command::DelistInstrument(it) => Item::Status(it.symbol),
            Command::SetTradingRules(it) => Item::Trading(it.symbol),
            Command::SetCalendar(it) => Item::Calendar(it.symbol),
            Command::SetTradingCalendar(set) => Item::Calendar(set.symbol),
            Command::SetTradingDays(set) => Item::Calendar(set.plain.symbol),
            Command::SetMirror(it) => Item::Mirror(it.symbol),
            Command::SetRiskLimits(it) => Item::Risk(it.account, it.symbol),
            Command::DefineInstrument(it) => Item::Instrument(it.definition.symbol),
            Command::DefineContract(it) => Item::Instrument(it.definition.symbol),
            Command::SetFees(it) => Item::Fees(it.scope, it.name),
            Command::SetBnbBurn(it) => Item::BnbBurn(it.account),
            _ => return None,
        })
    }
}

/// `None` if retention has removed the beginning of the log: any item may have been changed then.
pub(super) struct AdminChanges(Option<BTreeSet<u64>>);

impl AdminChanges {
    pub(super) fn read(data: &Path) -> Result<AdminChanges> {
        let folder = Folder::open(data)?;
        let start =
            segment::first_tail(folder.storage.as_ref(), &folder.data_dir.log, LogKind::Commands)?;
        let items = (start.position == 0).then(|| set_last_by_admin(&folder));
        // A damaged old segment must not prevent a start.
        let items = items.transpose().context("cannot find out what the admin API has changed");
        Ok(AdminChanges(items.inspect_err(|error| warn!("{error:#}")).ok().flatten()))
    }

    pub(super) fn may_contain(&self, item: Item) -> bool {
        self.0.as_ref().is_none_or(|items| items.contains(&item.id()))
    }
}

fn set_last_by_admin(folder: &Folder) -> Result<BTreeSet<u64>> {
    let (mut commands, mut items) = (Commands::of(folder, 0)?, BTreeSet::new());
    while commands.next_frame(|input| {
        if let Some(item) = Item::set_by(input.command) {
            match input.command.envelope().origin.slot {
                venue::SLOT => items.remove(&item.id()),
                _ => items.insert(item.id()),
            };
        }
        Ok(())
    })? {}
    Ok(items)
}
