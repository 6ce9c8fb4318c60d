//! Lets the clock move for a thread that waits for it to change, as generators of nonces and .NET do: the thread sleeps
//! for a millisecond. So all threads still see one clock, and runs repeat.

use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicBool, AtomicI64, AtomicU32, AtomicUsize};

use crate::c_library::{clock_gettime, errno, pthread_self, usleep};
use crate::growing_work::GrowingWork;

const MILLISECOND: i64 = 1_000_000;
const THREAD_CPU_CLOCK: i32 = 3;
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
    /// The stack address of the last read. It stays the same within a loop.
    stack: AtomicUsize,
    work: GrowingWork,
    /// That loop times growing work, so each of its reads pauses.
    is_timing: AtomicBool,
}

impl Streak {
    const fn new() -> Streak {
        Streak {
            thread: AtomicUsize::new(0),
            time: AtomicI64::new(0),
            reads: AtomicU32::new(0),
            pauses: AtomicU32::new(0),
            stack: AtomicUsize::new(0),
            work: GrowingWork::new(),
            is_timing: AtomicBool::new(false),
        }
    }

    unsafe fn needs_pause(&self, stack: usize) -> bool {
        if self.stack.swap(stack, Relaxed) != stack {
            self.work.reset();
            self.is_timing.store(false, Relaxed);
        } else if !self.is_timing.load(Relaxed) {
            self.is_timing.store(self.work.is_ended_by_read(thread_cpu_time()), Relaxed);
        }
        self.reads.fetch_add(1, Relaxed) >= READS_MAX || self.is_timing.load(Relaxed)
    }
}

unsafe fn thread_cpu_time() -> i64 {
    let mut time = [0; 2];
    clock_gettime(THREAD_CPU_CLOCK, &mut time);
    time[0] * 1_000 * MILLISECOND + time[1]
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
        streak.stack.store(0, Relaxed);
    }
    if IS_SPINNING.load(Relaxed) || !streak.needs_pause((&raw const thread).addr()) {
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
