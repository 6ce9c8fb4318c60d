//! Clocks and log time. The caller that drives replication reads the clock, and this module turns the
//! readings into stamps, one per frame.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// The wall clock and the monotonic clock at one instant, in nanoseconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ClockReading {
    /// Since 1970, UTC; may be set back or forth.
    pub wall: u64,
    /// Since some moment of this process; never runs backwards.
    pub monotonic: u64,
}

/// A source of clock readings: the system, or a test.
pub trait Clock: Send {
    fn read(&self) -> ClockReading;

    /// The initial log time, if log time follows a recording instead of the readings.
    fn recorded_from(&self) -> Option<u64> {
        None
    }
}

/// The wall clock is read this often. Log time follows the monotonic clock and approaches the wall clock
/// slowly, so noticing a step this much later changes nothing.
const WALL_PERIOD_NS: u64 = 1_000_000;

/// The machine's clocks.
#[derive(Debug, Clone)]
pub struct SystemClock {
    start: Instant,
    /// The last reading that included the wall clock.
    last_reading: Cell<ClockReading>,
}

impl Default for SystemClock {
    fn default() -> SystemClock {
        let last_reading = ClockReading { wall: platform::now_ns(), monotonic: 0 };
        SystemClock { start: Instant::now(), last_reading: Cell::new(last_reading) }
    }
}

impl Clock for SystemClock {
    fn read(&self) -> ClockReading {
        let monotonic = self.start.elapsed().as_nanos() as u64;
        let last_reading = self.last_reading.get();
        assert!(monotonic >= last_reading.monotonic, "a monotonic clock has run backwards");
        let passed = monotonic - last_reading.monotonic;
        if passed < WALL_PERIOD_NS {
            return ClockReading { wall: last_reading.wall + passed, monotonic };
        }
        let now = ClockReading { wall: platform::now_ns(), monotonic };
        self.last_reading.set(now);
        now
    }
}

/// The machine's clocks, for a recorded market whose ticks advance log time.
pub struct RecordedClock {
    pub machine: SystemClock,
    pub from: u64,
}

impl Clock for RecordedClock {
    fn read(&self) -> ClockReading {
        self.machine.read()
    }

    fn recorded_from(&self) -> Option<u64> {
        Some(self.from)
    }
}

/// A clock that advances only on request.
#[derive(Clone, Default)]
pub struct VirtualClock {
    now: Arc<AtomicU64>,
}

impl VirtualClock {
    pub fn starting_at(now: u64) -> VirtualClock {
        VirtualClock { now: Arc::new(AtomicU64::new(now)) }
    }

    pub fn advance(&self, nanoseconds: u64) {
        self.now.fetch_add(nanoseconds, Ordering::Relaxed);
    }
}

impl Clock for VirtualClock {
    fn read(&self) -> ClockReading {
        let now = self.now.load(Ordering::Relaxed);
        ClockReading { wall: now, monotonic: now }
    }
}

/// A wall clock that differs by more is reported.
const STEP_NS: u64 = 1_000_000_000;

/// Log time that lags the wall clock by more than this catches up at once.
const LAG_MAX_NS: u64 = 250_000_000;

/// Log time approaches the wall clock by at most this fraction of the elapsed time: 1/200.
const SLEW_DIVISOR: u64 = 200;

/// Turns readings into stamps: they follow the monotonic clock, never run backwards, and approach
/// the wall clock slowly. They never lag far behind it, because deadlines would not expire then. So a step
/// forward is followed at once, and a step back is slewed.
#[derive(Debug)]
pub struct Stamper {
    /// The last stamp given out.
    last: u64,
    /// Log time at the last reading, and that reading's monotonic clock.
    time: u64,
    monotonic: u64,
    /// Elapsed time that has not been slewed for yet. It is less than the divisor.
    unslewed: u64,
    is_stepped: bool,
    steps: u64,
}

impl Stamper {
    /// `last` is the stamp of the log's last frame. The wall clock in `now` is ignored: in a cluster it may be
    /// wrong.
    pub fn new(last: u64, now: ClockReading) -> Stamper {
        let (time, monotonic) = (last, now.monotonic);
        Stamper { last, time, monotonic, unslewed: 0, is_stepped: false, steps: 0 }
    }

    /// The stamp for a frame that is made now: `max(last stamp, log time)`.
    pub fn stamp(&mut self, now: ClockReading) -> u64 {
        self.last = self.last.max(self.advance(now));
        self.last
    }

    /// Returns the current log time, without issuing a stamp.
    pub fn advance(&mut self, now: ClockReading) -> u64 {
        let elapsed = now.monotonic.saturating_sub(self.monotonic);
        self.monotonic = self.monotonic.max(now.monotonic);
        self.time = self.time.saturating_add(elapsed);
        self.unslewed += elapsed;
        if now.wall.saturating_sub(self.time) > LAG_MAX_NS {
            self.time = now.wall;
        }
        let slew = self.unslewed / SLEW_DIVISOR;
        self.unslewed %= SLEW_DIVISOR;
        let apart = self.time.abs_diff(now.wall);
        if self.time < now.wall {
            self.time += apart.min(slew);
        } else {
            self.time -= apart.min(slew);
        }
        let is_stepped = apart > STEP_NS;
        self.steps += u64::from(is_stepped && !self.is_stepped);
        self.is_stepped = is_stepped;
        self.time
    }

    /// Continues from the stamp of a frame that another node has made.
    pub fn follow(&mut self, stamp: u64, now: ClockReading) {
        self.last = self.last.max(stamp);
        self.time = self.last;
        self.monotonic = self.monotonic.max(now.monotonic);
        self.unslewed = 0;
    }

    /// How often the wall clock was found more than a second away from log time.
    pub fn steps(&self) -> u64 {
        self.steps
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn at(wall: u64, monotonic: u64) -> ClockReading {
        ClockReading { wall, monotonic }
    }

    #[test]
    fn stamps_follow_the_monotonic_clock() {
        let mut stamper = Stamper::new(0, at(100 * SECOND, 0));
        assert_eq!(stamper.stamp(at(101 * SECOND, SECOND)), 101 * SECOND);
        assert_eq!(stamper.stamp(at(101 * SECOND, SECOND)), 101 * SECOND);
    }

    #[test]
    fn stored_time_never_runs_backwards_after_a_restart() {
        let mut stamper = Stamper::new(500 * SECOND, at(100 * SECOND, 0));
        let first = stamper.stamp(at(100 * SECOND, 0));
        assert_eq!(first, 500 * SECOND);
        let passed = stamper.stamp(at(101 * SECOND, SECOND)) - first;
        assert_eq!(passed, SECOND - SECOND / SLEW_DIVISOR);
    }

    #[test]
    fn the_wall_clock_is_approached_however_often_it_is_read() {
        let mut stamper = Stamper::new(0, at(0, 0));
        let ahead = SECOND / 5;
        for read in 1..=1_000_000 {
            stamper.advance(at(read * 150 + ahead, read * 150));
        }
        let behind =
            1_000_000 * 150 + ahead - stamper.stamp(at(1_000_000 * 150 + ahead, 1_000_000 * 150));
        assert_eq!(behind, ahead - 1_000_000 * 150 / SLEW_DIVISOR);
    }

    #[test]
    fn a_new_leader_goes_on_from_the_last_stamp_unless_that_lags() {
        for (last, expected) in
            [(1_003, 1_004 * SECOND - SECOND / SLEW_DIVISOR), (988, 1_001 * SECOND)]
        {
            let mut stamper = Stamper::new(0, at(1_000 * SECOND, 0));
            stamper.follow(last * SECOND, at(1_000 * SECOND, 0));
            assert_eq!(stamper.stamp(at(1_001 * SECOND, SECOND)), expected, "after {last}");
        }
    }

    #[test]
    fn a_step_back_is_reported_and_slewed() {
        let mut stamper = Stamper::new(0, at(5_000 * SECOND, 0));
        let mut before = stamper.stamp(at(5_000 * SECOND, 0));
        for second in 1..=100 {
            let stamp = stamper.stamp(at((1_400 + second) * SECOND, second * SECOND));
            let passed = stamp - before;
            assert!((SECOND - SECOND / SLEW_DIVISOR..=SECOND).contains(&passed), "{passed}");
            before = stamp;
        }
        assert_eq!(stamper.steps(), 1);
    }

    #[test]
    fn a_step_forward_is_followed_at_once_and_no_further_than_the_wall_clock() {
        let mut stamper = Stamper::new(0, at(100 * SECOND, 0));
        // An hour of suspend: the monotonic clock did not advance.
        assert_eq!(stamper.stamp(at(3_701 * SECOND, SECOND)), 3_701 * SECOND);
        // Set back by an hour, then corrected.
        assert!(stamper.stamp(at(102 * SECOND, 2 * SECOND)) < 3_702 * SECOND);
        assert_eq!(stamper.stamp(at(3_703 * SECOND, 3 * SECOND)), 3_703 * SECOND);
    }
}
