//! Slows the reporter down while trading needs the cores (docs/internals/decisions/report.md).

use std::thread;
use std::time::{Duration, Instant};

use platform::cpu_quota::CpuQuota;
use platform::cpu_time;
use store::{CursorKind, CursorsReader};

/// The load is measured over this time.
const WINDOW: Duration = Duration::from_millis(250);
/// With fewer commands a second, the reporter needs little time, and other programs are what keeps a machine busy.
const HEAVY_RATE: u128 = 5_000;
/// This many percent of a core stay idle, because orders wait long for a machine that is almost fully used.
const RESERVE_PERCENT: u32 = 60;
/// The reporter always gets this many percent of a core.
const SHARE_PERCENT_MIN: u32 = 5;
/// Where the idle time is not known, a machine with this many cores has one to spare.
const CORES_MIN: usize = 4;
const SLICE: Duration = Duration::from_micros(150);
const PAUSE_MAX: Duration = Duration::from_millis(500);
const STEPS_PER_CHECK: u32 = 32;

pub(crate) struct Pacer {
    cursors: CursorsReader,
    cores: usize,
    quota: Option<CpuQuota>,
    steps: u32,
    window_began: Load,
    share_percent: u32,
    slice_began: Instant,
    /// This thread's CPU time then.
    worked: Duration,
}

/// Counters at one moment.
#[derive(Clone, Copy)]
struct Load {
    time: Instant,
    commands: u64,
    /// The CPU time that no other thread has used.
    spare: Option<Duration>,
    /// The quota in percent of a core, and the CPU time that other threads have used of it.
    quota: Option<(u32, Duration)>,
}

impl Load {
    fn now(cursors: &CursorsReader, quota: Option<&CpuQuota>) -> Load {
        let own = cpu_time::of_this_thread();
        Load {
            time: Instant::now(),
            commands: cursors.load(CursorKind::Published).sequence,
            spare: cpu_time::idle().map(|idle| idle + own),
            quota: quota.map(|quota| (quota.percent, quota.used().saturating_sub(own))),
        }
    }

    /// How many percent of a core the reporter may use.
    fn share_percent(self, earlier: Load, cores: usize) -> u32 {
        let elapsed = self.time - earlier.time;
        let commands = u128::from(self.commands.saturating_sub(earlier.commands));
        if commands * 1_000 < HEAVY_RATE * elapsed.as_millis() {
            return 100;
        }
        let Some((now, before)) = self.spare.zip(earlier.spare) else {
            return if cores >= CORES_MIN { 100 } else { SHARE_PERCENT_MIN };
        };
        let percent_of = |time: Duration| (time.as_micros() * 100 / elapsed.as_micros()) as u32;
        let mut spare_percent = percent_of(now.saturating_sub(before));
        // The host's idle cores are of no use to a container that has spent its quota.
        if let Some(((quota_percent, now), (_, before))) = self.quota.zip(earlier.quota) {
            let used_percent = percent_of(now.saturating_sub(before));
            spare_percent = spare_percent.min(quota_percent.saturating_sub(used_percent));
        }
        spare_percent.saturating_sub(RESERVE_PERCENT).clamp(SHARE_PERCENT_MIN, 100)
    }
}

impl Pacer {
    pub(crate) fn new(cursors: CursorsReader) -> Pacer {
        let quota = CpuQuota::of_this_process();
        Pacer {
            cores: thread::available_parallelism().map_or(1, usize::from),
            steps: 0,
            window_began: Load::now(&cursors, quota.as_ref()),
            quota,
            share_percent: 100,
            slice_began: Instant::now(),
            worked: cpu_time::of_this_thread(),
            cursors,
        }
    }

    /// Call it for each event and each row. It may sleep.
    #[inline]
    pub(crate) fn step(&mut self) {
        self.steps = self.steps.wrapping_add(1);
        if self.steps.is_multiple_of(STEPS_PER_CHECK) && self.slice_began.elapsed() >= SLICE {
            self.end_slice();
        }
    }

    fn end_slice(&mut self) {
        let before = std::mem::replace(&mut self.worked, cpu_time::of_this_thread());
        if self.window_began.time.elapsed() >= WINDOW {
            let load = Load::now(&self.cursors, self.quota.as_ref());
            self.share_percent = load.share_percent(self.window_began, self.cores);
            self.window_began = load;
        }
        // A sleep on a virtual clock would last until a bot moves that clock.
        if self.share_percent < 100 && !platform::virtual_clock::is_in_use() {
            let work = self.worked.saturating_sub(before);
            thread::sleep(PAUSE_MAX.min(work * (100 - self.share_percent) / self.share_percent));
        }
        self.slice_began = Instant::now();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quota_limits_the_spare_time_of_an_idle_host() {
        for (quota_percent, used_ms, share) in [(40, 280, 5), (200, 1_100, 30), (800, 1_100, 100)] {
            let quota = |used_ms| Some((quota_percent, Duration::from_millis(used_ms)));
            let time = Instant::now();
            let spare = Some(Duration::ZERO);
            let start = Load { time, commands: 0, spare, quota: quota(0) };
            let time = time + Duration::from_secs(1);
            let spare = Some(Duration::from_secs(30));
            let load = Load { time, commands: 43_000, spare, quota: quota(used_ms) };
            assert_eq!(load.share_percent(start, 32), share, "{quota_percent}");
        }
    }

    #[test]
    fn under_heavy_trading_it_takes_only_spare_time_but_never_none() {
        let start =
            Load { time: Instant::now(), commands: 0, spare: Some(Duration::ZERO), quota: None };
        for (commands, spare_ms, cores, share) in [
            (43_000, Some(0), 2, 5),
            (43_000, Some(700), 2, 10),
            (15_000, Some(1_100), 2, 50),
            (43_000, Some(2_700), 4, 100),
            (100, Some(0), 2, 100),
            (43_000, None, 2, 5),
            (43_000, None, 8, 100),
        ] {
            let time = start.time + Duration::from_secs(1);
            let load =
                Load { time, commands, spare: spare_ms.map(Duration::from_millis), quota: None };
            assert_eq!(load.share_percent(start, cores), share, "{commands} {spare_ms:?} {cores}");
        }
    }
}
