//! The shared state of a check's threads. The feeds write it, and the comparisons wait for it.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use cli_support::Signals;
use feed::adapter::Venue;
use feed::normalizer::SeenTrades;
use feed::shell::FeedOptions;
use protocol::feed::FeedTraded;

use super::book::BookComparison;
use super::usability::Usability;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(super) struct Check {
    pub(super) options: FeedOptions,
    pub(super) duration: Duration,
    /// In the order of the sources, which is the same in both feeds.
    pub(super) symbols: Vec<CheckedSymbol>,
    /// The errors and the advice of the feeds, by source. Those about a connection have none.
    pub(super) notes: Mutex<BTreeMap<Option<u32>, Vec<String>>>,
    /// Stops the feeds and all waiting.
    pub(super) signals: Signals,
}

pub(super) struct CheckedSymbol {
    pub(super) venue: Arc<dyn Venue>,
    pub(super) name: String,
    pub(super) state: Mutex<SymbolState>,
}

#[derive(Default)]
pub(super) struct SymbolState {
    pub(super) usability: Usability,
    pub(super) book: BookComparison,
    pub(super) seen_trades: SeenTrades,
    /// The newest streamed trades by id, and the mark prices from the newest on.
    pub(super) trades: BTreeMap<u64, FeedTraded>,
    pub(super) marks: VecDeque<u128>,
}

impl Check {
    pub(super) fn is_stopped(&self) -> bool {
        self.signals.stop.load(Ordering::Acquire)
    }

    /// Returns whether the condition has become true, before `timeout` has passed since `from` and before a stop.
    pub(super) fn wait(
        &self,
        from: Instant,
        timeout: Duration,
        condition: impl Fn() -> bool,
    ) -> bool {
        while !self.is_stopped() {
            let is_met = condition();
            if is_met || from.elapsed() >= timeout {
                return is_met;
            }
            thread::sleep(POLL_INTERVAL);
        }
        false
    }

    /// Waits for as long as the feed itself would, before it calls a stream stale.
    pub(super) fn wait_for_stream(&self, condition: impl Fn() -> bool) -> bool {
        let timeout = Duration::from_nanos(self.options.session.mark_timeout_ns());
        self.wait(Instant::now(), timeout, condition)
    }
}

impl SymbolState {
    pub(super) fn last_trade_id(&self) -> Option<u64> {
        self.trades.keys().next_back().copied()
    }
}

impl CheckedSymbol {
    pub(super) fn state(&self) -> MutexGuard<'_, SymbolState> {
        lock(&self.state)
    }
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // The check ends with that panic.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
