//! Cancel on disconnect for external producers. The file `DIR/slots/N/will` names the account whose orders
//! are canceled when the slot's producer exits. It is stored on disk, because the orders are too.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use protocol::AccountId;
use store::{Disk, Lock, Replacement, Storage};

/// The cancel-on-disconnect files of a data folder. Only the holder of a slot changes that slot's file.
pub struct CancelOnDisconnect {
    slots: PathBuf,
}

impl CancelOnDisconnect {
    pub fn of(data: &Path) -> CancelOnDisconnect {
        CancelOnDisconnect { slots: data.join("slots") }
    }

    /// The slot's folder, which also holds its lock.
    pub(crate) fn folder(&self, slot: u8) -> PathBuf {
        self.slots.join(slot.to_string())
    }

    fn file(&self, slot: u8) -> PathBuf {
        self.folder(slot).join("will")
    }

    pub fn all(&self) -> impl Iterator<Item = (u8, AccountId)> {
        let names = Disk.list(&self.slots).unwrap_or_default();
        let slots = names.into_iter().filter_map(|name| name.parse().ok());
        slots.filter_map(|slot| Some((slot, self.read(slot)?)))
    }

    /// Slots that have a cancel-on-disconnect file and whose producer has exited.
    pub fn due(&self) -> impl Iterator<Item = u8> {
        self.all().map(|(slot, _)| slot).filter(|slot| !Lock::is_held(&self.folder(*slot)))
    }

    pub(crate) fn read(&self, slot: u8) -> Option<AccountId> {
        let text = fs::read_to_string(self.file(slot)).ok()?;
        let account = AccountId(text.strip_suffix('\n')?.parse().ok()?);
        // In a mass cancel, `NONE` would mean all accounts.
        (account != AccountId::NONE).then_some(account)
    }

    pub(crate) fn write(&self, storage: &dyn Storage, slot: u8, account: AccountId) -> Result<()> {
        let path = self.file(slot);
        let written = Replacement::of(&path).public().write(storage, format!("{}\n", account.0));
        written.with_context(|| format!("cannot write {}", path.display()))
    }

    pub(crate) fn remove(&self, slot: u8) -> Result<()> {
        let removed =
            fs::remove_file(self.file(slot)).and_then(|()| Disk.sync_directory(&self.folder(slot)));
        removed.with_context(|| format!("cannot remove {}", self.file(slot).display()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_account() {
        let files = CancelOnDisconnect::of(Path::new("/data"));
        store::sim::check_replacement(&files.file(2), |disk| files.write(disk, 2, AccountId(7)));
    }
}
