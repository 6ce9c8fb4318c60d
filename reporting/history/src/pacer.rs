//! Slows the reporter down while trading needs the cores (docs/internals/decisions/report.md).

use std::thread;
use std::time::{Duration, Instant};

use platform::cpu_time;
use store::{CursorKind, CursorsReader};

use crate::database::{Database, Put};
use crate::error::Error;
use crate::tables::Table;
use crate::value::Row;

/// The load is measured over this time.
const WINDOW: Duration = Duration::from_millis(250);
/// With fewer commands a second, the reporter needs little time, and other programs are what keeps a machine busy.
const HEAVY_RATE: u128 = 5_000;
/// The reporter runs freely if the others leave this many percent of a core.
const SPARE_PERCENT_MIN: u32 = 120;
/// Where the idle time is not known, a machine with this many cores has one to spare.
const CORES_MIN: usize = 4;
const SLICE: Duration = Duration::from_micros(150);
/// A pause is this many times as long as the work before it, so the reporter always gets its share.
const PAUSE_FACTOR: u32 = 5;
const PAUSE_MAX: Duration = Duration::from_millis(500);
const STEPS_PER_CHECK: u32 = 32;

pub(crate) struct Pacer {
    cursors: CursorsReader,
    cores: usize,
    steps: u32,
    window_began: Load,
    yields: bool,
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
}

impl Load {
    fn now(cursors: &CursorsReader) -> Load {
        Load {
            time: Instant::now(),
            commands: cursors.load(CursorKind::Published).sequence,
            spare: cpu_time::idle().map(|idle| idle + cpu_time::of_this_thread()),
        }
    }

    fn needs_all_cores(self, earlier: Load, cores: usize) -> bool {
        let elapsed = self.time - earlier.time;
        let commands = u128::from(self.commands.saturating_sub(earlier.commands));
        let has_spare_core = match self.spare.zip(earlier.spare) {
            Some((now, before)) => now.saturating_sub(before) * 100 >= elapsed * SPARE_PERCENT_MIN,
            None => cores >= CORES_MIN,
        };
        commands * 1_000 >= HEAVY_RATE * elapsed.as_millis() && !has_spare_core
    }
}

impl Pacer {
    pub(crate) fn new(cursors: CursorsReader) -> Pacer {
        Pacer {
            cores: thread::available_parallelism().map_or(1, usize::from),
            steps: 0,
            window_began: Load::now(&cursors),
            yields: false,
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
            let load = Load::now(&self.cursors);
            self.yields = load.needs_all_cores(self.window_began, self.cores);
            self.window_began = load;
        }
        // A sleep on a virtual clock would last until a bot moves that clock.
        if self.yields && !platform::virtual_clock::is_in_use() {
            thread::sleep(PAUSE_MAX.min(self.worked.saturating_sub(before) * PAUSE_FACTOR));
        }
        self.slice_began = Instant::now();
    }
}

/// A database whose rows are written at the pacer's speed.
pub(crate) struct Paced<'a> {
    pub(crate) database: &'a mut dyn Database,
    pub(crate) pacer: &'a mut Pacer,
}

impl Database for Paced<'_> {
    fn name(&self) -> &str {
        self.database.name()
    }

    fn prepare(&mut self) -> Result<(), Error> {
        self.database.prepare()
    }

    fn read(
        &mut self,
        table: &'static Table,
        only: &str,
        callback: &mut dyn FnMut(Row<'_>) -> Option<()>,
    ) -> Result<(), Error> {
        self.database.read(table, only, callback)
    }

    fn begin(&mut self, from: Option<u64>) -> Result<(), Error> {
        self.database.begin(from)
    }

    fn write(
        &mut self,
        table: &'static Table,
        fill: &mut dyn FnMut(&mut Put<'_>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.database.write(table, &mut |put| {
            fill(&mut |row| {
                self.pacer.step();
                put(row)
            })
        })
    }

    fn commit(&mut self) -> Result<(), Error> {
        self.database.commit()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_yields_only_to_heavy_trading_without_a_spare_core() {
        let start = Load { time: Instant::now(), commands: 0, spare: Some(Duration::ZERO) };
        for (commands, spare_ms, cores, yields) in [
            (43_000, Some(700), 2, true),
            (43_000, Some(2_700), 4, false),
            (100, Some(0), 2, false),
            (43_000, None, 2, true),
            (43_000, None, 8, false),
        ] {
            let time = start.time + Duration::from_secs(1);
            let load = Load { time, commands, spare: spare_ms.map(Duration::from_millis) };
            assert_eq!(
                load.needs_all_cores(start, cores),
                yields,
                "{commands} {spare_ms:?} {cores}"
            );
        }
    }
}
