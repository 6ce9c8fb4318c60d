//! The shared memory interface of rings, cursors and stage times. In production it is a mapped file and under
//! loom a model, so loom checks the same code that runs.
#![allow(unsafe_code)]

use std::sync::atomic::Ordering;

/// Read access to aligned 64-bit words, by offset. Panics if an offset is out of range.
pub trait Words {
    fn load(&self, offset: usize, order: Ordering) -> u64;

    /// Fills `bytes` with relaxed loads of 64-bit words, which another thread may be storing.
    fn load_words(&self, offset: usize, bytes: &mut [u8]);

    #[inline]
    fn fence(order: Ordering) {
        std::sync::atomic::fence(order);
    }
}

/// Write access to words, and to the plain bytes that words publish. Clones share the same memory.
pub trait Memory: Words + Clone {
    fn store(&self, offset: usize, value: u64, order: Ordering);

    /// Writes `bytes` with relaxed stores of 64-bit words, which another thread may be loading.
    fn store_words(&self, offset: usize, bytes: &[u8]);

    /// # Safety
    ///
    /// Nobody may borrow these bytes, or access them through this map or its clones, until an atomic word or a lock
    /// publishes them.
    unsafe fn write(&self, offset: usize, bytes: &[u8]);

    /// # Safety
    ///
    /// Nobody may write these bytes until `read` returns.
    unsafe fn read<R>(&self, offset: usize, length: usize, read: impl FnOnce(&[u8]) -> R) -> R;
}

#[cfg(all(test, loom))]
pub(crate) mod model {
    use std::sync::{Arc, Mutex};

    use loom::cell::UnsafeCell;
    use loom::sync::atomic::AtomicU64;

    use super::*;

    const CELL: usize = 16;

    /// Memory of which loom sees every access to every word, and to every cell of 16 bytes.
    #[derive(Clone)]
    pub(crate) struct Model {
        words: Arc<[AtomicU64]>,
        /// Loom does not see this lock, so it panics unless atomic words order all accesses to a cell.
        bytes: Arc<Mutex<(Vec<u8>, Vec<UnsafeCell<()>>)>>,
    }

    impl Model {
        pub(crate) fn new(length: usize) -> Model {
            let cells = (0..length / CELL).map(|_| UnsafeCell::new(())).collect();
            Model {
                words: (0..length / 8).map(|_| AtomicU64::new(0)).collect(),
                bytes: Arc::new(Mutex::new((vec![0; length], cells))),
            }
        }

        pub(crate) fn write(&self, offset: usize, new: &[u8]) {
            let (bytes, cells) = &mut *self.bytes.lock().unwrap();
            cells[offset / CELL..][..new.len().div_ceil(CELL)]
                .iter()
                .for_each(|it| it.with_mut(drop));
            bytes[offset..][..new.len()].copy_from_slice(new);
        }

        pub(crate) fn read<R>(
            &self,
            offset: usize,
            length: usize,
            read: impl FnOnce(&[u8]) -> R,
        ) -> R {
            let (bytes, cells) = &*self.bytes.lock().unwrap();
            cells[offset / CELL..][..length.div_ceil(CELL)].iter().for_each(|it| it.with(drop));
            read(&bytes[offset..][..length])
        }
    }

    impl Words for Model {
        fn load(&self, offset: usize, order: Ordering) -> u64 {
            self.words[offset / 8].load(order)
        }

        fn load_words(&self, offset: usize, bytes: &mut [u8]) {
            for (word, bytes) in self.words[offset / 8..].iter().zip(bytes.as_chunks_mut().0) {
                *bytes = word.load(Ordering::Relaxed).to_ne_bytes();
            }
        }

        fn fence(order: Ordering) {
            loom::sync::atomic::fence(order);
        }
    }

    impl Memory for Model {
        fn store(&self, offset: usize, value: u64, order: Ordering) {
            self.words[offset / 8].store(value, order);
        }

        fn store_words(&self, offset: usize, bytes: &[u8]) {
            // So that `read` sees them, and loom checks that it does not overlap this.
            self.write(offset, bytes);
            for (word, bytes) in self.words[offset / 8..].iter().zip(bytes.as_chunks().0) {
                word.store(u64::from_ne_bytes(*bytes), Ordering::Relaxed);
            }
        }

        unsafe fn write(&self, offset: usize, bytes: &[u8]) {
            Model::write(self, offset, bytes);
        }

        unsafe fn read<R>(&self, offset: usize, length: usize, read: impl FnOnce(&[u8]) -> R) -> R {
            Model::read(self, offset, length, read)
        }
    }

    /// Runs a test under every thread interleaving with up to two preemptions.
    pub(crate) fn check(test: impl Fn() + Sync + Send + 'static) {
        let mut builder = loom::model::Builder::new();
        builder.preemption_bound = Some(2);
        builder.check(test);
    }
}
