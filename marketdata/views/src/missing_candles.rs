//! The candles that a live mirror has not downloaded yet, and those of them that clients wait for.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use protocol::Stamp;

use crate::interval::Interval;
use crate::past::Past;

/// The history of a mirror, as far as it has arrived.
#[derive(Debug, Clone)]
pub struct CandleState {
    pub past: Option<Past>,
    pub missing: MissingCandles,
}

impl From<Past> for CandleState {
    fn from(past: Past) -> CandleState {
        CandleState { past: Some(past), missing: MissingCandles::default() }
    }
}

#[derive(Debug, Clone, Default)]
pub struct MissingCandles {
    /// Whether the tickers and the open candles still wait for their first download.
    pub is_starting: bool,
    /// For each incomplete interval, the time before which its candles are missing.
    pub before: BTreeMap<Interval, Stamp>,
    /// The incomplete intervals whose download keeps failing.
    pub failing: Vec<Interval>,
    pub wanted: WantedCandles,
}

/// For each interval, the oldest candle that a client waits for. The gateway writes it, and the download reads it.
#[derive(Debug, Clone)]
pub struct WantedCandles(Arc<[AtomicU64; Interval::ALL.len()]>);

impl Default for WantedCandles {
    fn default() -> WantedCandles {
        WantedCandles(Arc::new(Interval::ALL.map(|_| AtomicU64::new(Stamp::NEVER.0))))
    }
}

impl WantedCandles {
    pub fn add(&self, interval: Interval, from: Stamp) {
        self.0[interval as usize].fetch_min(from.0, Ordering::Relaxed);
    }

    /// Returns what was added since the last call.
    pub fn take(&self, interval: Interval) -> Option<Stamp> {
        let from = Stamp(self.0[interval as usize].swap(Stamp::NEVER.0, Ordering::Relaxed));
        (from != Stamp::NEVER).then_some(from)
    }
}
