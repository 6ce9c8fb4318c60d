//! A list that grows one page at a time once it is long.
//!
//! A `Vec` copies all its items when it doubles, and the order that causes this would wait for milliseconds.

use crate::prefetch::prefetch;
use alloc::boxed::Box;
use alloc::vec::Vec;
use core::hint::cold_path;
use core::ops::{Index, IndexMut};

/// Returns the usual size of a page or of a table's first part. With debug assertions it is tiny, so that every test
/// reaches the code that otherwise only large data reaches. No event or hash depends on it.
pub(crate) const fn size(usual: usize) -> usize {
    if cfg!(debug_assertions) { 8 } else { usual }
}

/// The first part doubles up to this length. Then all of it is reserved, which takes no memory until it is used.
const DOUBLING_MAX: usize = 1_024;

/// The first `FLAT` items are in one vector, because finding an item's page costs a few instructions. The others are in
/// pages of `PAGE` items, which should be a power of two.
///
/// **Invariants:** the pages are used only while `flat` is full. They have room for `paged_len` items, and those after
/// them are meaningless.
#[derive(Debug)]
pub(crate) struct Paged<T, const PAGE: usize = { size(256) }, const FLAT: usize = { size(65_536) }>
{
    flat: Vec<T>,
    pages: Vec<Box<[T; PAGE]>>,
    paged_len: usize,
}

impl<T, const PAGE: usize, const FLAT: usize> Default for Paged<T, PAGE, FLAT> {
    fn default() -> Self {
        Paged { flat: Vec::new(), pages: Vec::new(), paged_len: 0 }
    }
}

impl<T: Clone, const PAGE: usize, const FLAT: usize> Paged<T, PAGE, FLAT> {
    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.flat.len().wrapping_add(self.paged_len)
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.len() == 0
    }

    #[inline(always)]
    pub(crate) fn get(&self, index: usize) -> Option<&T> {
        if index < self.flat.len() || index < self.len() { Some(&self[index]) } else { None }
    }

    #[inline(always)]
    pub(crate) fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        if index < self.flat.len() || index < self.len() { Some(&mut self[index]) } else { None }
    }

    /// Prefetches the cache line in which an item begins. `index` may be any number.
    #[inline(always)]
    pub(crate) fn prefetch(&self, index: usize) {
        let Some(paged) = index.checked_sub(FLAT) else { return prefetch(&self.flat, index) };
        cold_path();
        if let Some(page) = self.pages.get(paged / PAGE) {
            prefetch(page.as_slice(), paged % PAGE);
        }
    }

    #[inline(always)]
    pub(crate) fn push(&mut self, item: T) {
        if self.flat.len() < self.flat.capacity().min(FLAT) {
            self.flat.push(item);
        } else {
            self.grow_and_push(item);
        }
    }

    #[inline(never)]
    fn grow_and_push(&mut self, item: T) {
        if self.flat.len() < FLAT {
            if self.flat.len() >= DOUBLING_MAX {
                self.flat.reserve_exact(FLAT - self.flat.len());
            }
            return self.flat.push(item);
        }
        let paged = self.paged_len;
        self.paged_len += 1;
        if let Some(page) = self.pages.get_mut(paged / PAGE) {
            page[paged % PAGE] = item;
        } else {
            let Ok(page) = alloc::vec![item; PAGE].try_into() else {
                unreachable!("the vector has the length of a page")
            };
            self.pages.push(page);
        }
    }

    #[inline(always)]
    pub(crate) fn pop(&mut self) -> Option<T> {
        let Some(last) = self.paged_len.checked_sub(1) else { return self.flat.pop() };
        cold_path();
        self.paged_len = last;
        Some(self.pages[last / PAGE][last % PAGE].clone())
    }

    /// Appends copies of `item` until the list has at least this length.
    pub(crate) fn extend_to(&mut self, length: usize, item: T) {
        while self.len() < length {
            self.push(item.clone());
        }
    }

    /// Shortens the list, and frees the pages that this empties.
    pub(crate) fn truncate(&mut self, length: usize) {
        assert!(length <= self.len(), "a list of {} is truncated to {length}", self.len());
        self.flat.truncate(length);
        self.paged_len = length.saturating_sub(FLAT);
        self.pages.truncate(self.paged_len.div_ceil(PAGE));
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        let paged = self.pages.iter().flat_map(|page| page.iter());
        self.flat.iter().chain(paged.take(self.paged_len))
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut T> {
        let paged = self.pages.iter_mut().flat_map(|page| page.iter_mut());
        self.flat.iter_mut().chain(paged.take(self.paged_len))
    }
}

impl<T, const PAGE: usize, const FLAT: usize> Index<usize> for Paged<T, PAGE, FLAT> {
    type Output = T;

    #[inline(always)]
    fn index(&self, index: usize) -> &T {
        if index < self.flat.len() {
            return &self.flat[index];
        }
        cold_path();
        let paged = index.wrapping_sub(FLAT);
        assert!(paged < self.paged_len, "an index is past the end of its list");
        &self.pages[paged / PAGE][paged % PAGE]
    }
}

impl<T, const PAGE: usize, const FLAT: usize> IndexMut<usize> for Paged<T, PAGE, FLAT> {
    #[inline(always)]
    fn index_mut(&mut self, index: usize) -> &mut T {
        if index < self.flat.len() {
            return &mut self.flat[index];
        }
        cold_path();
        let paged = index.wrapping_sub(FLAT);
        assert!(paged < self.paged_len, "an index is past the end of its list");
        &mut self.pages[paged / PAGE][paged % PAGE]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::order_manager::table::mix;

    #[test]
    fn it_holds_what_a_vector_holds() {
        check_against_a_vector::<0>();
        check_against_a_vector::<5>();
        check_against_a_vector::<64>();
    }

    #[test]
    fn the_items_of_a_long_list_never_move() {
        let mut paged = Paged::<u8, 4, 4_096>::default();
        paged.extend_to(DOUBLING_MAX + 1, 0);
        let first = &raw const paged[0];
        paged.extend_to(5_000, 0);
        let last = &raw const paged[4_999];
        paged.extend_to(50_000, 0);
        assert_eq!([&raw const paged[0], &raw const paged[4_999]], [first, last]);
    }

    fn check_against_a_vector<const FLAT: usize>() {
        let mut paged = Paged::<u64, 4, FLAT>::default();
        let mut vector = Vec::new();
        for step in 1..2_000 {
            match mix(step, 1, 2) % 8 {
                0 | 1 if vector.len() > 1 => assert_eq!(paged.pop(), vector.pop()),
                2 if vector.len() > 2 => {
                    vector.truncate(vector.len() - 2);
                    paged.truncate(vector.len());
                }
                _ => {
                    paged.push(step);
                    vector.push(step);
                }
            }
            assert!(paged.iter().eq(&vector));
            for index in 0..=vector.len() {
                assert_eq!(paged.get(index), vector.get(index));
            }
        }
        assert!(vector.len() > 100);
    }
}
