//! The timeouts and the length of a run: on the real clock, on simulated time, and in a market that moves.

use std::ops::RangeInclusive;

use crate::judge::TIMING_NOISE;
use crate::options::Certify;
use crate::record::{Entry, Kind, Request};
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
    Search,
    /// The market moves as in the search, and all runs last equally long, so that they meet the same signals.
    Moving {
        length: Millis,
        /// The longest time between two of the bot's requests.
        pause: Millis,
    },
}

impl Timing {
    /// The timing at a standing price, for a bot with this record of `calm`.
    pub(super) fn standing(record: &[Entry]) -> Timing {
        let pause = longest_pause(record, 0..=Millis::MAX);
        Timing::Simulated { pause: if pause < SLOW_LOOP { 0 } else { pause } }
    }

    /// Returns `None` if the search has found no order.
    pub(super) fn after_search(
        record: &[Entry],
        started: Millis,
        options: &Certify,
    ) -> Option<Timing> {
        let first_order = orders(record).next().map(|(time, _)| time);
        let last_order = exit_time(record).or(first_order)?;
        let pause = longest_pause(record, 0..=last_order);
        let reaction = Timing::Moving { length: 0, pause }.patience(options);
        Some(Timing::Moving {
            length: last_order.saturating_sub(started) + reaction + pause,
            pause,
        })
    }

    pub(super) fn is_simulated(self) -> bool {
        self != Timing::Real
    }

    /// The time that the bot has to react to a fault.
    pub(super) fn patience(self, options: &Certify) -> Millis {
        options.patience * 1_000 + 2 * self.pause()
    }

    /// The time that a step waits for its condition.
    pub(super) fn step_timeout(self, options: &Certify) -> Millis {
        match self {
            Timing::Real | Timing::Simulated { .. } => self.patience(options),
            Timing::Search => options.market_time.max(self.patience(options)),
            Timing::Moving { length, .. } => length,
        }
    }

    /// The time for which a run watches a bot that has placed no order since the fault.
    pub(super) fn resend_time(self, options: &Certify) -> Millis {
        self.patience(options).max(if self.is_simulated() { RESEND_TIME } else { 0 })
    }

    pub(super) fn pause(self) -> Millis {
        match self {
            Timing::Simulated { pause } | Timing::Moving { pause, .. } => pause,
            Timing::Real | Timing::Search => 0,
        }
    }

    pub(super) fn is_standing(self) -> bool {
        matches!(self, Timing::Real | Timing::Simulated { .. })
    }
}

/// The longest time between two requests of this period.
fn longest_pause(record: &[Entry], period: RangeInclusive<Millis>) -> Millis {
    let requests = record.iter().filter(|entry| matches!(entry.kind, Kind::Request(_)));
    let times =
        Vec::from_iter(requests.map(|entry| entry.time).filter(|time| period.contains(time)));
    times.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).max().unwrap_or(0)
}

/// The requests that place an order, each with its time.
fn orders(record: &[Entry]) -> impl Iterator<Item = (Millis, &Request)> {
    record.iter().filter_map(|entry| match &entry.kind {
        Kind::Request(request) if request.places_order() => Some((entry.time, request)),
        _ => None,
    })
}

pub(super) fn has_order(record: &[Entry]) -> bool {
    orders(record).next().is_some()
}

/// Whether the bot has placed no order, or has only entered once. Time and a moving market may then show more.
pub(super) fn has_shown_little(record: &[Entry]) -> bool {
    let first = orders(record).next().map_or(0, |(time, _)| time);
    let is_part_of_entry =
        |(time, request): (Millis, &Request)| time <= first + TIMING_NOISE || is_stop(request);
    exit_time(record).is_none() && orders(record).all(is_part_of_entry)
}

fn is_stop(request: &Request) -> bool {
    request.param("type").unwrap_or("").to_uppercase().contains("STOP")
}

/// The time of the first order on the other side than the bot's first one. A stop does not count, because it only
/// protects the position until the exit.
pub(super) fn exit_time(record: &[Entry]) -> Option<Millis> {
    let entry_is_buy = orders(record).find_map(|(_, request)| request.is_buy())?;
    let is_exit = |request: &Request| request.is_buy() == Some(!entry_is_buy) && !is_stop(request);
    orders(record).find(|(_, request)| is_exit(request)).map(|(time, _)| time)
}
