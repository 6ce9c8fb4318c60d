//! Remembers the secrets and permissions that the admin API has revoked, so that no earlier file brings them back.
//!
//! A revocation shows as a difference between the state and the item's record. Before that record is replaced, the
//! difference is added to the item's [`Revocations`], which have a record of their own.
//!
//! Each secret that the file gives up gets a record too. Its fields are 1, and [`Revocations::of_secrets`] at that time.
//! If that count has grown since, the secret is revoked.

use anyhow::Result;
use protocol::command::{ApiKey, FieldChecksums, account_permission, key_permission};

use super::{Changes, KEY_IS_ADDED, KEY_MATERIAL, KEY_PERMISSIONS};
use crate::fields::checksum;
use crate::item::{Item, Provenance};

/// What the admin API has revoked of one item.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Revocations {
    /// The permissions that it has taken away, and has not granted again.
    permissions: u8,
    /// How often it has deleted the key, or replaced its secret.
    of_secrets: u32,
}

impl Changes<'_> {
    /// Call it when `new` replaces the item's record.
    pub(super) fn record_revocations(&mut self, item: Item, new: &FieldChecksums) -> Result<()> {
        let state = self.state;
        let Some(old) = state.configuration.get(&item.id()) else { return Ok(()) };
        if old == new {
            return Ok(());
        }
        let recorded = self.recorded_revocations(item);
        let mut revocations = recorded;
        revocations.permissions = self.revoked_permissions(item);
        if let Item::Key(key) = item
            && has_secret(old)
            && old[KEY_MATERIAL] != new[KEY_MATERIAL]
        {
            let given_up = Provenance::Other.record(&[1, recorded.of_secrets]);
            self.revocations.insert(item.former_secret_id(old[KEY_MATERIAL]), given_up);
            revocations.of_secrets = self.count_revoked_secrets(key)?;
        }
        if revocations != recorded {
            let fields = [revocations.permissions.into(), revocations.of_secrets];
            self.revocations.insert(item.revocations_id(), Provenance::Other.record(&fields));
        }
        Ok(())
    }

    /// Whether the admin API has deleted the key or replaced its secret, during or after the time in which the file had
    /// the secret or public key with this checksum.
    pub(super) fn is_material_revoked(&self, key: ApiKey, of_material: u32) -> Result<bool> {
        let id = Item::Key(key).former_secret_id(of_material);
        let Some(&[1, count_then, ..]) = self.state.configuration.get(&id) else {
            return Ok(false);
        };
        Ok(count_then < self.count_revoked_secrets(key)?)
    }

    /// The permissions that no file can give the item. It has none of them now.
    pub(super) fn revoked_permissions(&self, item: Item) -> u8 {
        let recorded = self.recorded_revocations(item).permissions;
        let Some(held) = self.held_permissions(item) else { return recorded };
        // No file grants a revoked permission, so one that is held again comes from the admin API.
        (recorded | self.last_listed_permissions(item)) & !held
    }

    /// Includes a revocation of the secret that the file last had, which is not recorded yet.
    fn count_revoked_secrets(&self, key: ApiKey) -> Result<u32> {
        let item = Item::Key(key);
        let recorded = self.recorded_revocations(item).of_secrets;
        let record = self.state.configuration.get(&item.id());
        let Some(record) = record.filter(|record| has_secret(record)) else { return Ok(recorded) };
        if self.state.keys.contains_key(&key) && self.has_recorded_material(&key, record)? {
            return Ok(recorded);
        }
        Ok(recorded.saturating_add(1))
    }

    /// What the file listed when it was last applied. The record has only a checksum, but there are few possible lists.
    fn last_listed_permissions(&self, item: Item) -> u8 {
        let Some(record) = self.state.configuration.get(&item.id()) else { return 0 };
        if Provenance::of(record) == Provenance::Ended {
            return 0;
        }
        let (field, revocable) = match item {
            // `SIGNED_ONLY` is a restriction.
            Item::Key(_) => (KEY_PERMISSIONS, key_permission::ALL),
            Item::Account(_) => (1, account_permission::ALL),
            Item::ShortSales(_) => (0, 1),
            _ => return 0,
        };
        let listed = (0..=u8::MAX).find(|list| checksum(&[u128::from(*list)]) == record[field]);
        listed.unwrap_or(0) & revocable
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

    fn recorded_revocations(&self, item: Item) -> Revocations {
        match self.state.configuration.get(&item.revocations_id()) {
            Some(&[permissions, of_secrets, ..]) => {
                Revocations { permissions: permissions as u8, of_secrets }
            }
            None => Revocations::default(),
        }
    }
}

/// Whether a key's record has the checksum of a secret. A file that puts a removed key back with a revoked secret has none.
fn has_secret(record: &FieldChecksums) -> bool {
    record[KEY_IS_ADDED] == 1 && record[KEY_MATERIAL] != 0
}
