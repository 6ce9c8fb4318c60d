//! Estimates how long the scenarios take. On simulated time, a run can take many times as long as `calm`, so the estimate
//! waits for the first runs to end.

use std::time::Duration;

/// An estimate is announced again if it has changed by more than this, in percent of the smaller one.
const CHANGE_MAX: u32 = 50;
/// A smaller change is not worth a line.
const CHANGE_MIN: Duration = Duration::from_secs(20);

#[derive(Default)]
pub(super) struct Estimate {
    workers: usize,
    /// The time of a run, if it is known in advance.
    expected: Option<Duration>,
    /// One of the runs is known to take this long.
    pub(super) longest: Duration,
    ended: Vec<Duration>,
    announced: Option<Duration>,
}

impl Estimate {
    pub(super) fn new(workers: usize, expected: Option<Duration>) -> Estimate {
        Estimate { workers, expected, ..Estimate::default() }
    }

    pub(super) fn add_run(&mut self, time: Duration) {
        self.ended.push(time);
    }

    pub(super) fn ended_runs(&self) -> usize {
        self.ended.len()
    }

    /// The time for all runs, if it should be announced now. `running` has the time that each running one has taken.
    pub(super) fn poll(
        &mut self,
        elapsed: Duration,
        running: &[Duration],
        waiting: usize,
    ) -> Option<Duration> {
        let run = self.run_time(running, waiting)?;
        let rests = running.iter().map(|time| run.saturating_sub(*time));
        let work = rests.clone().sum::<Duration>() + run * waiting as u32;
        let longest = if waiting > 0 { run } else { rests.max()? };
        let total = self.longest.max(elapsed + longest.max(work / self.workers as u32));
        if self.announced.is_some_and(|old| {
            old.abs_diff(total) <= CHANGE_MIN.max(old.min(total) * CHANGE_MAX / 100)
        }) {
            return None;
        }
        self.announced = Some(total);
        self.announced
    }

    fn run_time(&self, running: &[Duration], waiting: usize) -> Option<Duration> {
        // The shortest runs end first, so one is too few, unless it is the only one.
        let is_known =
            self.ended.len() >= self.workers.min(running.len() + waiting / self.workers).max(1);
        if !is_known {
            return self.expected;
        }
        let mean = self.ended.iter().sum::<Duration>() / self.ended.len() as u32;
        let of_running = running.iter().map(|time| mean.max(*time)).sum::<Duration>();
        Some(
            (mean * self.ended.len() as u32 + of_running)
                / (self.ended.len() + running.len()) as u32,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_follows_the_runs_that_have_ended() {
        let seconds = Duration::from_secs;
        let mut estimate = Estimate::new(2, None);
        estimate.add_run(seconds(1));
        assert_eq!(estimate.poll(seconds(1), &[seconds(0), seconds(1)], 19), None);
        estimate.add_run(seconds(19));
        assert_eq!(estimate.poll(seconds(19), &[seconds(0); 2], 18), Some(seconds(119)));
        assert_eq!(estimate.poll(seconds(24), &[seconds(5); 2], 18), None);
        assert_eq!(estimate.poll(seconds(69), &[seconds(50); 2], 18), Some(seconds(339)));
    }
}
