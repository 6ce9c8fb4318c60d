//! A stopwatch for operations that excludes their preparation.

use std::time::{Duration, Instant};

use load::Latencies;

use cli_support::progress::per_second;

/// The names of the values that [`Stopwatch::quantiles`] returns.
pub const QUANTILE_NAMES: [&str; 4] = ["p50", "p99", "p99.9", "p99.99"];

/// The granularity of timing. Reading the clock for each operation costs as much as some operations do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Timing {
    /// All operations together: for operations per second.
    Total,
    /// Each one alone: for percentiles.
    Each,
}

/// Runs only while operations run; what prepares them is not timed.
pub struct Stopwatch {
    timing: Timing,
    began: Instant,
    last: Instant,
    elapsed: Duration,
    laps: Vec<u64>,
    latencies: Latencies,
    operations: u64,
}

impl Stopwatch {
    pub fn new(timing: Timing) -> Stopwatch {
        let now = Instant::now();
        Stopwatch {
            timing,
            began: now,
            last: now,
            elapsed: Duration::ZERO,
            laps: Vec::with_capacity(1 << 12),
            latencies: Latencies::new(),
            operations: 0,
        }
    }

    pub fn start(&mut self) {
        self.began = Instant::now();
        self.last = self.began;
    }

    pub fn timing(&self) -> Timing {
        self.timing
    }

    /// Records the end of one operation, if each is timed.
    #[inline]
    pub fn lap(&mut self) {
        let now = Instant::now();
        self.laps.push((now - self.last).as_nanos() as u64);
        self.last = now;
    }

    /// Stops the watch, and counts `operations` operations since the start.
    pub fn stop(&mut self, operations: usize) {
        self.elapsed += self.began.elapsed();
        self.operations += operations as u64;
        for lap in self.laps.drain(..) {
            self.latencies.record(lap);
        }
    }

    /// Operations per second.
    pub fn per_second(&self) -> u64 {
        per_second(self.operations, self.elapsed)
    }

    /// The [`QUANTILE_NAMES`] in nanoseconds. They are zero unless each operation was timed.
    pub fn quantiles(&self) -> [u64; 4] {
        self.latencies.tail_ns()
    }
}

/// The cost of reading the clock, in nanoseconds. It is included in every individually timed operation.
pub fn clock_ns() -> u64 {
    const READINGS: u32 = 100_000;
    let began = Instant::now();
    for _ in 0..READINGS {
        std::hint::black_box(Instant::now());
    }
    (began.elapsed() / READINGS).as_nanos() as u64
}
