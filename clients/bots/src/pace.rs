//! Slows the demo's bots down in the symbols that no client watches, because each of their orders goes into the log.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::options::{BotOptions, IsWatched};

/// The bots that cause trades slow down this much more than the market maker, who has to keep up with the price.
pub(super) const TAKER_SLOWDOWN: u64 = 3;

pub(super) struct Pace {
    slowdown: Arc<AtomicU64>,
    factor: u64,
    is_watched: IsWatched,
}

impl Default for Pace {
    /// Always at full speed.
    fn default() -> Pace {
        Pace { slowdown: Arc::default(), factor: 1, is_watched: Arc::new(|_, _| true) }
    }
}

impl Pace {
    pub(super) fn of(options: &BotOptions, factor: u64) -> Pace {
        let slowdown = Arc::clone(&options.slowdown);
        Pace { slowdown, factor, is_watched: Arc::clone(&options.is_watched) }
    }

    /// Whether the bot acts on a symbol in the round with this number.
    pub(super) fn is_due(&self, round: u64, symbol: &str, is_contract: bool) -> bool {
        let slowdown = self.slowdown.load(Ordering::Relaxed);
        slowdown <= 1
            || round.is_multiple_of(slowdown * self.factor)
            || (self.is_watched)(symbol, is_contract)
    }
}
