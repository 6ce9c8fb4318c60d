//! The table of accounts by id. Nearly every event looks one up, and the engine numbers them without gaps.

use protocol::AccountId;

/// Above the engine's limit. It keeps a damaged id from allocating gigabytes.
const IDS_MAX: usize = 1 << 21;

#[derive(Debug, Clone)]
pub(crate) struct AccountTable<T>(Vec<Option<Box<T>>>);

impl<T> AccountTable<T> {
    pub(crate) const fn new() -> AccountTable<T> {
        AccountTable(Vec::new())
    }

    #[inline]
    pub(crate) fn get(&self, id: AccountId) -> Option<&T> {
        self.0.get(id.0 as usize)?.as_deref()
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, id: AccountId) -> Option<&mut T> {
        self.0.get_mut(id.0 as usize)?.as_deref_mut()
    }

    /// Adds the account, unless it exists or its id is impossible.
    pub(crate) fn add(&mut self, id: AccountId, account: T) {
        let index = id.0 as usize;
        if index < IDS_MAX {
            self.0.resize_with(self.0.len().max(index + 1), || None);
            self.0[index].get_or_insert_with(|| Box::new(account));
        }
    }

    /// Returns the accounts by ascending id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.0.iter().filter_map(Option::as_deref)
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.0.iter_mut().filter_map(Option::as_deref_mut)
    }
}
