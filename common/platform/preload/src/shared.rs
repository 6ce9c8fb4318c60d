//! The layout of the file that the backtest and all processes of its bot map. Times are nanoseconds since 1970.

use core::ffi::CStr;
use core::sync::atomic::{AtomicBool, AtomicI32, AtomicI64, AtomicU16, AtomicU64, AtomicUsize};

/// The environment variable with the path of the file.
pub(crate) const VARIABLE: &CStr = c"SKIP_IDLE_CLOCK";
/// The real-time signal that interrupts a wait whose timer has expired. Java uses 62.
pub(crate) const WAKE_SIGNAL: i32 = 61;
/// The real timeout of a wait whose timer has not expired.
pub(crate) const FAR_FUTURE_S: i64 = 1 << 33;
/// The number of threads that can wait with a timeout at once.
const TIMERS_MAX: usize = 32_768;

#[repr(C)]
pub(crate) struct SharedClock {
    pub(crate) now: AtomicI64,
    /// The time at which the monotonic clocks were 0.
    pub(crate) boot: AtomicI64,
    /// How often the bot has read a clock.
    pub(crate) reads: AtomicU64,
    /// For HTTP and FIX. The unused ones are 0.
    pub(crate) exchange_ports: [AtomicU16; 4],
    /// The number of responses that the bot awaits from servers other than the exchange.
    pub(crate) awaited: AtomicI32,
    /// The bot has made timers that the kernel runs on real time.
    pub(crate) has_timerfd: AtomicBool,
    /// Only then is it worth asking each socket for its timeout.
    pub(crate) has_socket_timeout: AtomicBool,
    /// The timers from this index on have never been used.
    pub(crate) timers_used: AtomicUsize,
    pub(crate) timers: [Timer; TIMERS_MAX],
}

#[repr(C)]
pub(crate) struct Timer {
    /// The id of the waiting thread; 0 if the timer is free. An alarm has the negated id of its process.
    pub(crate) thread: AtomicI32,
    pub(crate) deadline: AtomicI64,
    /// An alarm repeats after this time, unless it is 0.
    pub(crate) interval: AtomicI64,
    /// The `timespec` that the real wait gets: far in the future, and 0 once the timer has expired. A condition
    /// variable goes on waiting after a signal, but reads this again first.
    pub(crate) real_deadline: [AtomicI64; 2],
}
