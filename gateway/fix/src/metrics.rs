//! Counts of FIX connections and messages, for `/metrics`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The counts of each dialect.
#[derive(Debug, Clone, Default)]
pub struct Metrics {
    pub binance: Arc<Counts>,
    pub standard: Arc<Counts>,
}

/// The connection counts the first three, and its session the others.
#[derive(Debug, Default)]
pub struct Counts {
    pub opened: Counter,
    pub closed: Counter,
    pub received: Counter,
    pub sent: Counter,
    /// Sent messages that reject a message, a Logon or a request.
    pub rejects: Counter,
}

#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    #[inline]
    pub fn increment(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    pub fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}
