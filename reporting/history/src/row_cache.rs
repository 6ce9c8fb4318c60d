//! A write-back cache for rows that can change.

use std::hash::Hash;

use rustc_hash::FxHashMap;

/// Rows by key, with a list of those that must be written. Each is written once, however often it changed.
#[derive(Debug)]
pub(crate) struct RowCache<K, V> {
    rows: FxHashMap<K, Row<V>>,
    changed: Vec<K>,
}

#[derive(Debug)]
struct Row<V> {
    value: V,
    is_changed: bool,
    /// The database has a version of it.
    is_stored: bool,
}

impl<K, V> Default for RowCache<K, V> {
    fn default() -> RowCache<K, V> {
        RowCache { rows: FxHashMap::default(), changed: Vec::new() }
    }
}

impl<K: Copy + Eq + Hash + Ord, V> RowCache<K, V> {
    /// Adds a row that the database already has.
    pub(crate) fn load(&mut self, key: K, value: V) {
        self.rows.insert(key, Row { value, is_changed: false, is_stored: true });
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        self.rows.get(key).map(|row| &row.value)
    }

    /// Adds a row, or replaces it.
    pub(crate) fn put(&mut self, key: K, value: V) {
        if let Some(row) = self.change(key) {
            *row = value;
        } else {
            self.rows.insert(key, Row { value, is_changed: true, is_stored: false });
            self.changed.push(key);
        }
    }

    /// Returns a row for modification, and marks it as changed.
    pub(crate) fn change(&mut self, key: K) -> Option<&mut V> {
        let row = self.rows.get_mut(&key)?;
        if !std::mem::replace(&mut row.is_changed, true) {
            self.changed.push(key);
        }
        Some(&mut row.value)
    }

    /// Like `change`, but creates the row if it is missing.
    pub(crate) fn change_or(&mut self, key: K, new: impl FnOnce() -> V) -> &mut V {
        let row = self.rows.entry(key).or_insert_with(|| Row {
            value: new(),
            is_changed: false,
            is_stored: false,
        });
        if !std::mem::replace(&mut row.is_changed, true) {
            self.changed.push(key);
        }
        &mut row.value
    }

    /// Evicts a row that will not change any more, unless it still has to be written.
    pub(crate) fn evict(&mut self, key: &K) {
        if self.rows.get(key).is_some_and(|row| !row.is_changed) {
            self.rows.remove(key);
        }
    }

    /// Like `evict`, for all rows whose key satisfies the predicate.
    pub(crate) fn evict_where(&mut self, predicate: impl Fn(&K) -> bool) {
        self.rows.retain(|key, row| row.is_changed || !predicate(key));
    }

    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    pub(crate) fn changed_len(&self) -> usize {
        self.changed.len()
    }

    /// The rows that must be written, sorted by key.
    pub(crate) fn changed(&mut self) -> impl Iterator<Item = (K, &V)> {
        self.changed.sort_unstable();
        self.changed.iter().filter_map(|key| Some((*key, &self.rows.get(key)?.value)))
    }

    /// The rows that must be written and that were loaded or written before, or those that were not. Sorted by key.
    pub(crate) fn changed_where_stored(&mut self, is_stored: bool) -> impl Iterator<Item = &V> {
        self.changed.sort_unstable();
        let rows = self.changed.iter().filter_map(|key| self.rows.get(key));
        rows.filter(move |row| row.is_stored == is_stored).map(|row| &row.value)
    }

    /// Marks all rows as written. Of the changed rows it keeps only those that may change again.
    pub(crate) fn mark_written(&mut self, is_kept: impl Fn(&K, &V) -> bool) {
        for key in self.changed.drain(..) {
            if let Some(row) = self.rows.get_mut(&key) {
                row.is_changed = false;
                row.is_stored = true;
                if !is_kept(&key, &row.value) {
                    self.rows.remove(&key);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_is_written_once_a_batch() {
        let mut rows = RowCache::default();
        rows.load(9, "old");
        rows.put(5, "a");
        *rows.change(5).unwrap() = "b";
        *rows.change_or(3, || "new") = "c";
        assert!(rows.change(7).is_none());
        assert_eq!(rows.changed().collect::<Vec<_>>(), [(3, &"c"), (5, &"b")]);
        rows.mark_written(|_, value| *value == "b");
        assert_eq!((rows.get(&3), rows.get(&5), rows.get(&9)), (None, Some(&"b"), Some(&"old")));
        assert_eq!(rows.changed_len(), 0);
        *rows.change(9).unwrap() = "d";
        assert_eq!(rows.changed().collect::<Vec<_>>(), [(9, &"d")]);
        rows.put(5, "e");
        rows.put(6, "f");
        assert_eq!(rows.changed_where_stored(true).collect::<Vec<_>>(), [&"e", &"d"]);
        assert_eq!(rows.changed_where_stored(false).collect::<Vec<_>>(), [&"f"]);
    }
}
