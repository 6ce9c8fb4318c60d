//! Lets the clock move for a thread that reads it until it changes, as the start of .NET and many generators of nonces do.
//! After many reads in a row the thread sleeps for a millisecond. So all threads still see one clock, and runs repeat.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicI64, AtomicU32, AtomicUsize};

use crate::c_library::{errno, pthread_self, usleep};

const MILLISECOND: i64 = 1_000_000;
/// Ordinary code reads the clock less often without a wait, and without input or output.
const READS_MAX: u32 = 20_000;
/// After this many pauses in a row, the process waits for a time by spinning. Skipping that in such steps would take too long.
const PAUSES_MAX: u32 = 200;

static IS_SPINNING: AtomicBool = AtomicBool::new(false);
/// By a hash of the thread, because this library has no thread-local storage. Threads that share one reset each other's counts.
static STREAKS: [Streak; 251] = [const { Streak::new() }; _];

/// A thread's reads in a row.
struct Streak {
    thread: AtomicUsize,
    /// The time that the next read shows if it belongs to the streak.
    time: AtomicI64,
    reads: AtomicU32,
    pauses: AtomicU32,
}

impl Streak {
    const fn new() -> Streak {
        Streak {
            thread: AtomicUsize::new(0),
            time: AtomicI64::new(0),
            reads: AtomicU32::new(0),
            pauses: AtomicU32::new(0),
        }
    }
}

fn streak_of(thread: usize) -> &'static Streak {
    &STREAKS[thread % STREAKS.len()]
}

/// Call it when the thread has done something else than reading the clock.
pub(crate) unsafe fn end_streak() {
    streak_of(pthread_self()).thread.store(0, Relaxed);
}

/// Call it before each read. `now` is the present time.
pub(crate) unsafe fn count_read(now: i64) {
    let thread = pthread_self();
    let streak = streak_of(thread);
    if streak.thread.load(Relaxed) != thread || streak.time.load(Relaxed) != now {
        streak.thread.store(thread, Relaxed);
        streak.time.store(now, Relaxed);
        streak.reads.store(0, Relaxed);
        streak.pauses.store(0, Relaxed);
    }
    if streak.reads.fetch_add(1, Relaxed) < READS_MAX || IS_SPINNING.load(Relaxed) {
        return;
    }
    if streak.pauses.fetch_add(1, Relaxed) >= PAUSES_MAX {
        return IS_SPINNING.store(true, Relaxed);
    }
    streak.reads.store(0, Relaxed);
    streak.time.store(now + MILLISECOND, Relaxed);
    let error = *errno();
    // This library replaces the function.
    usleep(1_000);
    *errno() = error;
}
