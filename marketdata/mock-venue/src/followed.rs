//! The prices of symbols that follow a running exchange, in place of those that every process computes alike.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use generator::PricePath;
use protocol::{SECOND_NS, Stamp};

/// A symbol's prices before and from a time. A change begins in the future, so that a snapshot and a stream agree on
/// every step.
#[derive(Debug, Clone, Copy)]
struct Change {
    before: PricePath,
    time: Stamp,
    after: PricePath,
}

#[derive(Debug, Default)]
pub struct FollowedPrices(Mutex<BTreeMap<String, Change>>);

impl FollowedPrices {
    pub const fn new() -> FollowedPrices {
        FollowedPrices(Mutex::new(BTreeMap::new()))
    }

    /// Gives a symbol these prices: at once if it has none, and otherwise from one of the next seconds on.
    pub fn set(&self, symbol: &str, after: PricePath, now: Stamp) {
        let before = self.at(symbol, now).unwrap_or(after);
        let time = Stamp((now.0 + SECOND_NS / 4).next_multiple_of(SECOND_NS));
        self.lock().insert(symbol.to_owned(), Change { before, time, after });
    }

    pub(crate) fn at(&self, symbol: &str, time: Stamp) -> Option<PricePath> {
        let change = *self.lock().get(symbol)?;
        Some(if time < change.time { change.before } else { change.after })
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Change>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
