//! How much CPU time a thread has used, and how much the machine had left.

use std::fs;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

use crate::{cores, is_portable};

/// The unit of `/proc/stat`.
const TICK_MS: u64 = 10;

pub fn of_this_thread() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default()
}

/// The idle time so far of the cores on which this thread may run. `None` without `/proc`.
pub fn idle() -> Option<Duration> {
    if is_portable() {
        return None;
    }
    Some(idle_in(&fs::read_to_string("/proc/stat").ok()?, &cores::allowed()))
}

fn idle_in(statistics: &str, cores: &[usize]) -> Duration {
    let ticks = statistics.lines().filter_map(|line| {
        let mut words = line.split(' ');
        let core = words.next()?.strip_prefix("cpu")?.parse().ok()?;
        let idle_and_waiting = words.skip(3).take(2).flat_map(str::parse::<u64>);
        cores.contains(&core).then(|| idle_and_waiting.sum::<u64>())
    });
    Duration::from_millis(TICK_MS * ticks.sum::<u64>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_allowed_cores_count() {
        let statistics = "cpu  2 2 2 90 9 2\ncpu0 1 1 1 40 4 1\ncpu1 1 1 1 50 5 1\nctxt 7\n";
        assert_eq!(idle_in(statistics, &[1]), Duration::from_millis(550));
    }
}
