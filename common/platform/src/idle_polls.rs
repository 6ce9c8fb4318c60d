//! The pauses between checks of whether processes sleep. A check costs as much as a small request, so there should be
//! few, and the last one should come soon after the work has ended.

use std::time::Duration;

const PAUSE_MIN: Duration = Duration::from_micros(20);
pub const PAUSE_MAX: Duration = Duration::from_millis(5);
const FIRST_PAUSE_MAX: Duration = Duration::from_millis(1);

#[derive(Debug, Default)]
pub struct IdlePolls {
    /// An estimate of the shortest usual work.
    first_pause: Duration,
    checks: u32,
}

impl IdlePolls {
    /// Returns the pause before the next check of work that began this long ago.
    pub fn next_pause(&mut self, elapsed: Duration) -> Duration {
        self.checks += 1;
        let pause = if self.checks == 1 { self.first_pause } else { elapsed / 4 };
        pause.clamp(PAUSE_MIN, PAUSE_MAX)
    }

    /// Records that the last check has found the work ended.
    pub fn ended(&mut self) {
        let step = (self.first_pause / 8).max(PAUSE_MIN / 4);
        self.first_pause = if std::mem::take(&mut self.checks) > 1 {
            (self.first_pause + step).min(FIRST_PAUSE_MAX)
        } else {
            self.first_pause.saturating_sub(step / 2)
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_work_takes_few_checks_and_little_delay() {
        let work = Duration::from_micros(400);
        let mut polls = IdlePolls::default();
        let mut checks = 0;
        let mut waited = Duration::ZERO;
        for _ in 0..1_000 {
            let mut elapsed = Duration::ZERO;
            while elapsed < work {
                elapsed += polls.next_pause(elapsed);
                checks += 1;
            }
            polls.ended();
            waited += elapsed;
        }
        assert!(checks < 1_600 && waited < work * 1_200, "{checks} checks in {waited:?}");
    }
}
