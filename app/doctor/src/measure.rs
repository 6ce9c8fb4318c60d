//! Latency measurements of the machine.

use std::fmt;
use std::fs::{File, remove_file};
use std::hint::black_box;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};

const SYNCS: usize = 40;
const SYNC_BYTES: usize = 4_096;
const SLEEPS: usize = 500;
const SLEEP: Duration = Duration::from_micros(100);
const CLOCK_READS: u32 = 100_000;
const ROUND_TRIPS: usize = 2_000;
const MESSAGE_BYTES: usize = 128;

/// The distribution of a repeated measurement.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Timings {
    pub(super) median: Duration,
    /// The 99th percentile.
    pub(super) p99: Duration,
}

impl Timings {
    fn of(count: usize, mut once: impl FnMut() -> Result<Duration>) -> Result<Timings> {
        let mut all = (0..count).map(|_| once()).collect::<Result<Vec<_>>>()?;
        all.sort_unstable();
        let at = |index: usize| all.get(index).copied().unwrap_or_default();
        Ok(Timings { median: at(count / 2), p99: at(count * 99 / 100) })
    }
}

impl fmt::Display for Timings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} µs, p99 {} µs", self.median.as_micros(), self.p99.as_micros())
    }
}

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Measurements {
    /// The time to write and sync 4 KiB in the data folder. `None` if nothing can be written there.
    pub(super) sync: Option<Timings>,
    /// How late a thread that sleeps is woken.
    pub(super) late: Timings,
    pub(super) clock_read: Duration,
    /// The round trip time over 127.0.0.1.
    pub(super) round_trip: Timings,
}

impl Measurements {
    pub(super) fn here(folder: &Path) -> Result<Measurements> {
        let late = Timings::of(SLEEPS, || {
            let start = Instant::now();
            std::thread::sleep(SLEEP);
            Ok(start.elapsed().saturating_sub(SLEEP))
        })?;
        let start = Instant::now();
        (0..CLOCK_READS).for_each(|_| _ = black_box(Instant::now()));
        let clock_read = start.elapsed() / CLOCK_READS;
        let round_trip = round_trip().context("cannot measure a round trip over 127.0.0.1")?;
        Ok(Measurements { sync: sync(folder).ok(), late, clock_read, round_trip })
    }
}

/// Appends to a file of its own, as the log is written.
fn sync(folder: &Path) -> Result<Timings> {
    let path = folder.join(format!(".outcry-doctor-{}", std::process::id()));
    let mut file = File::create_new(&path)?;
    let times = Timings::of(SYNCS, || {
        let start = Instant::now();
        file.write_all(&[0; SYNC_BYTES])?;
        file.sync_data()?;
        Ok(start.elapsed())
    });
    remove_file(&path)?;
    times
}

fn round_trip() -> Result<Timings> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let mut near = TcpStream::connect(listener.local_addr()?)?;
    let (mut far, _) = listener.accept()?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    let echo = std::thread::spawn(move || {
        let mut message = [0; MESSAGE_BYTES];
        // The loop ends when the other side closes.
        while far.read_exact(&mut message).is_ok() && far.write_all(&message).is_ok() {}
    });
    let mut message = [0; MESSAGE_BYTES];
    let times = Timings::of(ROUND_TRIPS, || {
        let start = Instant::now();
        near.write_all(&message)?;
        near.read_exact(&mut message)?;
        Ok(start.elapsed())
    });
    drop(near);
    let _ = echo.join();
    times
}
