//! What all connections hold together, with a bound: input that is not read yet, output that nobody
//! takes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Bytes that many connections share.
///
/// **Invariants:** `held` is the sum of all shares.
#[derive(Debug)]
pub struct Pool {
    held: AtomicUsize,
    max: usize,
    /// So much each may hold, however much the others do.
    each: usize,
}

impl Pool {
    /// Together at most `max`, and `each` for everybody beside it.
    pub fn new(max: usize, each: usize) -> Arc<Pool> {
        Arc::new(Pool { held: AtomicUsize::new(0), max, each })
    }

    /// One connection's part, nothing yet.
    pub fn share(self: &Arc<Pool>) -> Share {
        Share { pool: Arc::clone(self), bytes: AtomicUsize::new(0) }
    }

    pub fn held(&self) -> usize {
        self.held.load(Ordering::Relaxed)
    }
}

/// What one connection holds; given back when it is dropped.
#[derive(Debug)]
pub struct Share {
    pool: Arc<Pool>,
    bytes: AtomicUsize,
}

impl Share {
    /// It holds so much from here on. False: that is too much beside what the others hold.
    #[must_use]
    #[inline]
    pub fn set(&self, bytes: usize) -> bool {
        let before = self.bytes.swap(bytes, Ordering::Relaxed);
        if before == bytes {
            return true;
        }
        // Wraps around when it becomes less; the sum is right.
        let change = bytes.wrapping_sub(before);
        let held = self.pool.held.fetch_add(change, Ordering::Relaxed).wrapping_add(change);
        bytes <= self.pool.each || held <= self.pool.max
    }

    #[inline]
    pub fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let _ = self.set(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_holds_little_is_never_refused_and_what_goes_is_given_back() {
        let pool = Pool::new(100, 10);
        let (large, small) = (pool.share(), pool.share());
        assert!(large.set(100) && small.set(10));
        assert!(!small.set(11) && !large.set(90));
        assert!(small.set(10));
        assert_eq!((pool.held(), large.bytes()), (100, 90));
        drop(large);
        assert!(small.set(100));
        drop(small);
        assert_eq!(pool.held(), 0);
    }
}
