//! Remembers the secrets and permissions that the admin API has revoked, so that no earlier file brings them back.
//!
//! While the file keeps a value, the item's record protects what the admin API has done to it. When the file gives the
//! value up, a record of its own takes over. Its id has the value's checksum, and its fields are 1 and the permissions
//! that were left.

use anyhow::Result;
use protocol::command::{FieldChecksums, account_permission, key_permission};

use super::{Changes, KEY_IS_ADDED, KEY_MATERIAL, KEY_PERMISSIONS};
use crate::fields::checksum;
use crate::item::{Item, Provenance};

impl Changes<'_> {
    /// Call it when `new` replaces the item's record.
    pub(super) fn record_revocations(&mut self, item: Item, new: &FieldChecksums) -> Result<()> {
        let state = self.state;
        let Some(old) = state.configuration.get(&item.id()) else { return Ok(()) };
        let Some(field) = permissions_field(item) else { return Ok(()) };
        if Provenance::of(old) == Provenance::Ended {
            return Ok(());
        }
        if let Item::Key(key) = item {
            if old[KEY_IS_ADDED] != 1 {
                return Ok(());
            }
            if old[KEY_MATERIAL] != new[KEY_MATERIAL] {
                let is_valid =
                    state.keys.contains_key(&key) && self.has_recorded_material(&key, old)?;
                let id = item.revocation_id(KEY_MATERIAL, old[KEY_MATERIAL]);
                self.set_revocation(id, if is_valid { None } else { Some(0) });
            }
        }
        if let Some(held) = self.held_permissions(item)
            && old[field] != new[field]
        {
            let is_as_listed = checksum(&[held.into()]) == old[field];
            let id = item.revocation_id(field, old[field]);
            self.set_revocation(id, if is_as_listed { None } else { Some(held) });
        }
        Ok(())
    }

    /// Whether the admin API has deleted or replaced the secret or public key with this checksum.
    pub(super) fn is_material_revoked(&self, key: Item, of_material: u32) -> bool {
        self.revocation(key.revocation_id(KEY_MATERIAL, of_material)).is_some()
    }

    /// The `listed` permissions, without those that the admin API took away when the file last had this list.
    pub(super) fn without_revoked(&self, item: Item, listed: u8, held: Option<u8>) -> u8 {
        let Some(field) = permissions_field(item) else { return listed };
        // The admin API has granted them again.
        if held == Some(listed) {
            return listed;
        }
        match self.revocation(item.revocation_id(field, checksum(&[listed.into()]))) {
            // `SIGNED_ONLY` is a restriction.
            Some(left) if matches!(item, Item::Key(_)) => {
                listed & (left | key_permission::SIGNED_ONLY)
            }
            Some(left) => listed & left,
            None => listed,
        }
    }

    fn held_permissions(&self, item: Item) -> Option<u8> {
        let state = self.state;
        Some(match item {
            Item::Key(key) => state.keys.get(&key)?.permissions,
            Item::Account(name) => state.accounts.get(&name)?.permissions & account_permission::ALL,
            Item::ShortSales(name) => state.accounts.get(&name)?.may_sell_short().into(),
            _ => return None,
        })
    }

    /// The permissions that were left. `None` if nothing is revoked.
    fn revocation(&self, id: u64) -> Option<u8> {
        let [is_revoked, left, ..] = *self.state.configuration.get(&id)?;
        u8::try_from(left).ok().filter(|_| is_revoked == 1)
    }

    fn set_revocation(&mut self, id: u64, left: Option<u8>) {
        if let Some(left) = left {
            self.records.insert(id, Provenance::Other.record(&[1, left.into()]));
        } else if self.revocation(id).is_some() {
            self.records.insert(id, FieldChecksums::default());
        }
    }
}

/// The place of the permissions in an item's record.
fn permissions_field(item: Item) -> Option<usize> {
    match item {
        Item::Key(_) => Some(KEY_PERMISSIONS),
        Item::Account(_) => Some(1),
        Item::ShortSales(_) => Some(0),
        _ => None,
    }
}
