//! The limit on the log space that sessions use for messages other than orders. Each such message is a command.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// The lasting rate is one command in this time, after a burst of this many.
const INTERVAL: Duration = Duration::from_millis(500);
const BURST: u32 = 100;
/// On a full disk, a command counts this many times.
pub(super) const FULL_DISK_COST: u32 = 4;

/// The time at which the commands so far would be sent at the lasting rate. Clones share it.
#[derive(Debug, Clone, Default)]
pub(super) struct LogBudget(Arc<Mutex<Option<Instant>>>);

impl LogBudget {
    /// Counts commands. If they are above the limit, returns the time until which no message is to be read.
    pub(super) fn charge(&self, commands: u32, now: Instant) -> Option<Instant> {
        let mut due = self.0.lock();
        let next = due.map_or(now, |it| it.max(now)) + INTERVAL * commands;
        *due = Some(next);
        (next - now).checked_sub(INTERVAL * BURST).map(|excess| now + excess)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_a_burst_each_command_waits_and_idle_time_restores_one_burst() {
        let (budget, start) = (LogBudget::default(), Instant::now());
        for now in [start, start + 10 * BURST * INTERVAL] {
            assert_eq!(budget.charge(BURST - 1, now), None);
            assert_eq!(budget.charge(3, now), Some(now + 2 * INTERVAL));
        }
    }
}
