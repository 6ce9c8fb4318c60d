//! Finds out whether a bot keeps simulated time slow, and why.

use std::time::{Duration, Instant};

use crate::clock::{self, Millis, now};

/// With this many timers in a second, simulated time is hardly faster than real time.
const WAKEUPS_MAX: u64 = 200;
/// The bot's start is not typical, so its wake-ups are counted for at least this many seconds of the market.
const COUNTED_SECONDS_MIN: u64 = 5;
/// A run is slow if its market is less than this many times as fast as real time, for this long.
const SPEED_MIN: u64 = 10;
const SLOW_TIME: Duration = Duration::from_secs(20);

/// The counts at the bot's first request.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    pub(super) began: Instant,
    market_time: Millis,
    wakeups: u64,
}

fn wakeups() -> u64 {
    clock::with_simulation(|simulation| simulation.bot_wakeups).unwrap_or(0)
}

impl Pace {
    pub(super) fn start() -> Pace {
        Pace { began: Instant::now(), market_time: now(), wakeups: wakeups() }
    }

    fn market_seconds(&self) -> u64 {
        now().saturating_sub(self.market_time) / 1_000
    }

    /// Says how often the bot wakes, if that is too often for simulated time to help.
    pub(super) fn frequent_wakeups(&self) -> Option<String> {
        let rate = (wakeups() - self.wakeups) / self.market_seconds().max(1);
        let is_frequent = self.market_seconds() >= COUNTED_SECONDS_MIN && rate >= WAKEUPS_MAX;
        is_frequent.then(|| format!("the bot wakes {rate} times a second"))
    }

    /// A notice with the cause, if the run is slow. `messages` is the length of its record.
    pub(super) fn slowness(&self, messages: usize) -> Option<String> {
        let never_waits = clock::with_simulation(|simulation| simulation.has_followed_real_time)?;
        let real = self.began.elapsed();
        let market = self.market_seconds();
        let cause = match self.frequent_wakeups() {
            Some(cause) => format!("{cause}: let its idle loop sleep for 100 ms or more"),
            None if real < SLOW_TIME || market >= SPEED_MIN * real.as_secs() => return None,
            None if never_waits => "the bot never waits: add a sleep to its loop".to_owned(),
            None => format!(
                "it stands while the bot works, which has woken {} times and had {messages} messages",
                wakeups() - self.wakeups
            ),
        };
        Some(format!(
            "simulated time is slow ({market} s of the market in {} s), because {cause}",
            real.as_secs()
        ))
    }
}
