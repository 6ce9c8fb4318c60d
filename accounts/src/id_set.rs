//! Order ids in ascending order. One comes or goes in logarithmic time, wherever it stands.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use protocol::OrderId;

/// Neighbouring ids that share a word: an account with many orders has placed them close together.
const WORD: u64 = u64::BITS as u64;

/// **Invariants:** no word is 0; `len` counts the bits of all.
#[derive(Debug, Default)]
pub(crate) struct IdSet {
    words: BTreeMap<u64, u64>,
    len: usize,
}

const fn place(id: OrderId) -> (u64, u64) {
    (id.0 / WORD, 1 << (id.0 % WORD))
}

impl IdSet {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn insert(&mut self, id: OrderId) {
        let (number, bit) = place(id);
        let word = match self.words.last_entry() {
            Some(last) if *last.key() == number => last.into_mut(),
            _ => self.words.entry(number).or_default(),
        };
        self.len += usize::from(*word & bit == 0);
        *word |= bit;
    }

    pub(crate) fn remove(&mut self, id: OrderId) {
        let (number, bit) = place(id);
        let Entry::Occupied(mut word) = self.words.entry(number) else { return };
        self.len -= usize::from(word.get() & bit != 0);
        *word.get_mut() &= !bit;
        if *word.get() == 0 {
            word.remove();
        }
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = OrderId> + '_ {
        self.words.iter().flat_map(|(number, bits)| Word { first: number * WORD, bits: *bits })
    }
}

/// The ids of one word.
struct Word {
    first: u64,
    bits: u64,
}

impl Word {
    fn pop(&mut self, at: u32) -> OrderId {
        self.bits &= !(1 << at);
        OrderId(self.first + u64::from(at))
    }
}

impl Iterator for Word {
    type Item = OrderId;

    fn next(&mut self) -> Option<OrderId> {
        (self.bits != 0).then(|| self.pop(self.bits.trailing_zeros()))
    }
}

impl DoubleEndedIterator for Word {
    fn next_back(&mut self) -> Option<OrderId> {
        self.bits.checked_ilog2().map(|at| self.pop(at))
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use protocol::hash::hash_bytes;

    use super::*;

    #[test]
    fn it_holds_what_a_set_holds() {
        for (first, apart) in [(0, 1), (1, 37), (u64::MAX - 199, 1)] {
            let (mut ids, mut set) = (IdSet::default(), BTreeSet::new());
            for step in 0..2_000 {
                let id = OrderId(first + hash_bytes(b"id", step) % 200 * apart);
                if hash_bytes(b"comes", step).is_multiple_of(2) {
                    ids.insert(id);
                    set.insert(id);
                } else {
                    ids.remove(id);
                    set.remove(&id);
                }
                assert_eq!(ids.len(), set.len(), "step {step}");
                assert!(ids.iter().eq(set.iter().copied()), "step {step}");
                assert!(ids.iter().rev().eq(set.iter().rev().copied()), "step {step}");
                assert!(ids.words.values().all(|word| *word != 0), "step {step}");
            }
        }
    }
}
