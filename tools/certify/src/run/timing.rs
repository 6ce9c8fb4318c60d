//! The timeouts and the length of a run: on the real clock, on simulated time, and in a market that moves.

use super::replay::Replay;
use super::signals::longest_pause;
use crate::options::Certify;
use crate::record::Entry;
use crate::text::Millis;

/// On simulated time, a run waits this long for a bot that may still send a doubtful order again.
const RESEND_TIME: Millis = 300_000;
/// A shorter pause between requests is small beside the patience, and may only be the time between two market steps.
const SLOW_LOOP: Millis = 10_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Timing {
    /// On the real clock. A run ends as soon as it is decided.
    Real,
    /// The same on simulated time.
    Simulated {
        /// The longest time between two of the bot's requests, if it has a slow loop. Otherwise 0.
        pause: Millis,
    },
    /// The market moves until the bot has sent its entry and its exit.
    Search {
        /// The search is cut short after this many times the patience, in real time.
        patience_factor: u64,
    },
    /// The market moves as in the search.
    Moving(Replay),
}

impl Timing {
    /// The timing at a standing price, for a bot with this record of `calm`.
    pub(super) fn standing(record: &[Entry]) -> Timing {
        let pause = longest_pause(record, 0..=Millis::MAX);
        Timing::Simulated { pause: if pause < SLOW_LOOP { 0 } else { pause } }
    }

    pub(super) fn is_simulated(self) -> bool {
        self != Timing::Real
    }

    /// The time that the bot has to react to a fault.
    pub(super) fn patience(self, options: &Certify) -> Millis {
        options.patience_ms() + 2 * self.pause()
    }

    /// The time that a step waits for its condition.
    pub(super) fn step_timeout(self, options: &Certify) -> Millis {
        match self {
            Timing::Real | Timing::Simulated { .. } => self.patience(options),
            Timing::Search { .. } => options.market_time.max(self.patience(options)),
            Timing::Moving(replay) => replay.length(),
        }
    }

    /// The time for which a run watches a bot that may send an order again.
    pub(super) fn resend_time(self, options: &Certify, has_ordered_since: bool) -> Millis {
        let pause =
            if let Timing::Moving(replay) = self { replay.pause_in_position } else { self.pause() };
        let least = if self.is_simulated() && !has_ordered_since { RESEND_TIME } else { 0 };
        least.max(options.patience_ms() + 2 * pause)
    }

    /// The time that the market plays before the bot starts.
    pub(super) fn history(self) -> Millis {
        if let Timing::Moving(replay) = self { replay.history } else { 0 }
    }

    /// In a moving market, all control runs last at least until this time.
    pub(super) fn earliest_end(self) -> Millis {
        if let Timing::Moving(replay) = self { replay.end } else { 0 }
    }

    pub(super) fn pause(self) -> Millis {
        match self {
            Timing::Simulated { pause } | Timing::Moving(Replay { pause, .. }) => pause,
            Timing::Real | Timing::Search { .. } => 0,
        }
    }

    pub(super) fn is_standing(self) -> bool {
        matches!(self, Timing::Real | Timing::Simulated { .. })
    }
}
