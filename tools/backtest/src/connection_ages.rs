//! Ends WebSocket connections when they are too old by the bot's clock. The gateway's own timers follow the real one.

use std::collections::BTreeMap;
use std::time::Duration;

use gateway_core::wire::pacing::Pacer;

pub(crate) struct ConnectionAges {
    age_max_ns: u64,
    /// When each open connection ends, by its number. `u64::MAX` once it was told to.
    ends: BTreeMap<u64, u64>,
}

impl ConnectionAges {
    pub(crate) fn new(age_max: Duration) -> ConnectionAges {
        ConnectionAges { age_max_ns: age_max.as_nanos() as u64, ends: BTreeMap::new() }
    }

    /// Notes new connections, and closes one that is too old. Returns whether it has. Call it before each move of the clock.
    pub(crate) fn close_one(&mut self, pacer: &Pacer, now: u64) -> bool {
        let queues = pacer.queues();
        self.ends.retain(|known, _| queues.iter().any(|(connection, _)| connection == known));
        for (connection, queue) in queues {
            let end = self.ends.entry(connection).or_insert(now.saturating_add(self.age_max_ns));
            if *end <= now {
                *end = u64::MAX;
                queue.close_as_too_old();
                return true;
            }
        }
        false
    }

    pub(crate) fn next_end(&self) -> Option<u64> {
        self.ends.values().copied().filter(|end| *end < u64::MAX).min()
    }
}
