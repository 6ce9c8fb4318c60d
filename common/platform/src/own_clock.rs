//! Puts this program on a [virtual clock](crate::virtual_clock), as the library in `preload` does with a bot. The
//! released program is static and cannot load that library. So the linker redirects the five functions of the C library
//! through which Rust and tokio read the time and wait for it. Without a virtual clock they call the original.
#![allow(
    unsafe_code,
    clippy::missing_safety_doc,
    reason = "each has the contract of its C function"
)]

use std::cell::Cell;
use std::fs::File;
use std::sync::OnceLock;
use std::sync::atomic::AtomicI64;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};
use std::{env, io, iter, ptr};

use libc::{c_int, c_long};
use memmap2::MmapRaw;

use crate::shared::{FAR_FUTURE_S, SharedClock, Timer, WAKE_SIGNAL};
use crate::virtual_clock::OWN_VARIABLE;

const SECOND_NS: i64 = 1_000_000_000;

static MAP: OnceLock<MmapRaw> = OnceLock::new();

/// Defines the functions to which the linker redirects. Only a program that is linked with `--wrap` can have them.
#[macro_export]
macro_rules! redirect_clock_functions {
    () => {
        $crate::redirect_clock_functions! {
            clock_gettime __wrap_clock_gettime __real_clock_gettime(clock: i32, time: *mut [i64; 2]) -> i32;
            nanosleep __wrap_nanosleep __real_nanosleep(time: *const [i64; 2], rest: *mut [i64; 2]) -> i32;
            clock_nanosleep __wrap_clock_nanosleep __real_clock_nanosleep(
                clock: i32, flags: i32, time: *const [i64; 2], rest: *mut [i64; 2]
            ) -> i32;
            epoll_wait __wrap_epoll_wait __real_epoll_wait(set: i32, events: *mut u8, count: i32, timeout: i32) -> i32;
            syscall __wrap_syscall __real_syscall(number: i64, a: i64, b: i64, c: i64, d: i64, e: i64, f: i64) -> i64;
        }
    };
    ($($name:ident $wrapper:ident $real:ident($($argument:ident: $type:ty),*) -> $result:ty;)+) => {$(
        #[allow(unsafe_code)]
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $wrapper($($argument: $type),*) -> $result {
            unsafe extern "C" {
                fn $real($($argument: $type),*) -> $result;
            }
            // SAFETY: the caller keeps the contract of the C function.
            unsafe {
                match $crate::own_clock::Clock::attached() {
                    None => $real($($argument),*),
                    Some(virtual_clock) => virtual_clock.$name(|$($argument),*| $real($($argument),*), ($($argument),*)),
                }
            }
        }
    )+};
}

/// Switches to the virtual clock that the environment names, if any. Call it before any time is read.
pub fn attach() -> io::Result<()> {
    extern "C" fn interrupt(_: c_int) {}
    let Some(path) = env::var_os(OWN_VARIABLE) else { return Ok(()) };
    let map = MmapRaw::map_raw(&File::options().read(true).write(true).open(path)?)?;
    if map.len() != size_of::<SharedClock>() {
        return Err(io::Error::other(format!("${OWN_VARIABLE} names no clock")));
    }
    // SAFETY: the handler does nothing.
    unsafe { libc::signal(WAKE_SIGNAL, interrupt as *const () as libc::sighandler_t) };
    MAP.get_or_init(|| map);
    Ok(())
}

type Time = [i64; 2];

#[derive(Clone, Copy)]
pub struct Clock(&'static SharedClock);

impl Clock {
    #[inline]
    pub fn attached() -> Option<Clock> {
        // SAFETY: the map is aligned to a page and has the size of this type, which consists of atomics.
        MAP.get().map(|map| Clock(unsafe { &*map.as_ptr().cast() }))
    }

    fn now(self) -> i64 {
        self.0.now.load(SeqCst)
    }

    /// The time at which a clock showed 0.
    fn epoch(self, clock: i32) -> i64 {
        if [libc::CLOCK_REALTIME, libc::CLOCK_REALTIME_COARSE].contains(&clock) {
            0
        } else {
            self.0.boot.load(SeqCst)
        }
    }

    /// Takes a free timer for this thread. Returns `None` if the deadline has passed, or if all are taken.
    fn start_timer(self, deadline: i64) -> Option<&'static Timer> {
        thread_local! {
            /// It is tried first. The cost of a search would depend on the order in which the threads have started, and
            /// so would the counts of `bench order`.
            static LAST_INDEX: Cell<usize> = const { Cell::new(0) };
        }
        if deadline <= self.now() {
            return None;
        }
        // SAFETY: it only returns the id.
        let thread = unsafe { libc::gettid() };
        let timers = &self.0.timers;
        let take = |index: &usize| {
            timers[*index].thread.compare_exchange(0, thread, SeqCst, SeqCst).is_ok()
        };
        let index = iter::once(LAST_INDEX.get()).chain(0..timers.len()).find(take)?;
        LAST_INDEX.set(index);
        self.0.timers_used.fetch_max(index + 1, SeqCst);
        let timer = &timers[index];
        timer.deadline.store(deadline, SeqCst);
        timer.real_deadline[0].store(FAR_FUTURE_S, SeqCst);
        Some(timer)
    }

    /// Runs `wait` with a timeout that ends at the deadline, whether it is read as a span or as a time.
    fn with_timer<T>(self, deadline: i64, wait: impl FnOnce(&[AtomicI64; 2]) -> T) -> T {
        let Some(timer) = self.start_timer(deadline) else {
            return wait(&[0, 0].map(AtomicI64::new));
        };
        let result = wait(&timer.real_deadline);
        timer.thread.store(0, SeqCst);
        result
    }

    fn sleep_until(self, deadline: i64) -> i32 {
        while self.now() < deadline {
            // SAFETY: it polls no file, and the timeout is valid.
            self.with_timer(deadline, |timeout| unsafe {
                libc::ppoll(ptr::null_mut(), 0, timeout.as_ptr().cast(), ptr::null())
            });
        }
        0
    }

    pub unsafe fn clock_gettime(
        self,
        real: impl Fn(i32, *mut Time) -> i32,
        (clock, time): (i32, *mut Time),
    ) -> i32 {
        if clock < 0
            || matches!(clock, libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID)
        {
            return real(clock, time);
        }
        self.0.reads.fetch_add(1, Relaxed);
        let shown = self.now() - self.epoch(clock);
        // SAFETY: the caller passes a valid pointer.
        unsafe { time.write([shown / SECOND_NS, shown % SECOND_NS]) };
        0
    }

    pub unsafe fn nanosleep(
        self,
        _: impl Fn(*const Time, *mut Time) -> i32,
        (span, _): (*const Time, *mut Time),
    ) -> i32 {
        // SAFETY: the caller passes a valid pointer.
        self.sleep_until(after(self.now(), unsafe { span.read() }))
    }

    pub unsafe fn clock_nanosleep(
        self,
        _: impl Fn(i32, i32, *const Time, *mut Time) -> i32,
        (clock, flags, time, _): (i32, i32, *const Time, *mut Time),
    ) -> i32 {
        let start = if flags & libc::TIMER_ABSTIME != 0 { self.epoch(clock) } else { self.now() };
        // SAFETY: the caller passes a valid pointer.
        self.sleep_until(after(start, unsafe { time.read() }))
    }

    pub unsafe fn epoll_wait(
        self,
        real: impl Fn(i32, *mut u8, i32, i32) -> i32,
        (set, events, count, timeout_ms): (i32, *mut u8, i32, i32),
    ) -> i32 {
        if timeout_ms <= 0 {
            return real(set, events, count, timeout_ms);
        }
        let deadline = self.now() + i64::from(timeout_ms) * 1_000_000;
        let wait = |[seconds, _]: &[AtomicI64; 2]| {
            real(set, events, count, if seconds.load(SeqCst) == 0 { 0 } else { -1 })
        };
        match self.with_timer(deadline, wait) {
            -1 if self.now() >= deadline => real(set, events, count, 0),
            ready => ready,
        }
    }

    /// Rust's locks, channels and parked threads wait on futexes with it.
    pub unsafe fn syscall(
        self,
        real: impl Fn(i64, i64, i64, i64, i64, i64, i64) -> c_long,
        (number, word, operation, value, timeout, second_word, mask): (
            i64,
            i64,
            i64,
            i64,
            i64,
            i64,
            i64,
        ),
    ) -> c_long {
        let call = |timeout| real(number, word, operation, value, timeout, second_word, mask);
        let is_realtime = operation as i32 & libc::FUTEX_CLOCK_REALTIME != 0;
        let start = match operation as i32 & libc::FUTEX_CMD_MASK {
            _ if number != libc::SYS_futex || timeout == 0 => return call(timeout),
            libc::FUTEX_WAIT => self.now(),
            libc::FUTEX_WAIT_BITSET => {
                self.epoch(if is_realtime { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC })
            }
            _ => return call(timeout),
        };
        // SAFETY: for these operations, the caller passes a valid pointer.
        let deadline = after(start, unsafe { (timeout as *const Time).read() });
        let result = self.with_timer(deadline, |timeout| call(timeout.as_ptr() as i64));
        if result == -1
            && io::Error::last_os_error().kind() == io::ErrorKind::Interrupted
            && self.now() >= deadline
        {
            // SAFETY: each thread has its own errno.
            unsafe { libc::__errno_location().write(libc::ETIMEDOUT) };
        }
        result
    }
}

fn after(start: i64, [seconds, nanoseconds]: Time) -> i64 {
    seconds.saturating_mul(SECOND_NS).saturating_add(nanoseconds).saturating_add(start)
}
