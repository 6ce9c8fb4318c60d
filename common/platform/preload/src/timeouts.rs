//! Sleeps, and waits with a timeout. Each registers a timer and then waits without a real timeout. The backtest
//! interrupts the wait when its clock has reached the deadline.

use core::ptr::null_mut;
use core::sync::atomic::Ordering::SeqCst;

use crate::c_library::*;
use crate::clocks::{MONOTONIC, REALTIME, SECOND, epoch, now, timespec};
use crate::sockets;
use crate::timers::{NEVER, WAKE_BIT, with_timer};

type Timeout<'a> = Option<&'a Timespec>;
type Mask<'a> = Option<&'a SignalSet>;

const TIMER_ABSTIME: i32 = 1;
const SYS_FUTEX: i64 = if cfg!(target_arch = "x86_64") { 202 } else { 98 };
const SYS_CLOSE: i64 = if cfg!(target_arch = "x86_64") { 3 } else { 57 };
const FUTEX_OPERATION: i64 = 0x7f;
const FUTEX_WAIT: i64 = 0;
const FUTEX_WAIT_BITSET: i64 = 9;
const FUTEX_CLOCK_REALTIME: i64 = 256;

fn deadline(start: i64, timeout: Timeout<'_>) -> i64 {
    timeout.map_or(NEVER, |it| {
        it[0].saturating_mul(SECOND).saturating_add(it[1]).saturating_add(start)
    })
}

fn of_milliseconds(timeout: i32) -> Option<Timespec> {
    (timeout >= 0).then(|| timespec(i64::from(timeout) * 1_000_000))
}

fn with_wake_signal(mask: Mask<'_>) -> Option<SignalSet> {
    let mut mask = *mask?;
    mask[0] &= !WAKE_BIT;
    Some(mask)
}

/// [`with_timer`] for a wait that a signal ends. If that was ours, a second call gives the result of a timeout.
unsafe fn interruptible(deadline: i64, wait: impl Fn(Timeout<'_>) -> i32) -> i32 {
    match with_timer(deadline, |[seconds, _]| wait(Some(&[seconds.load(SeqCst), 0]))) {
        -1 if *errno() == EINTR && now() >= deadline => wait(Some(&[0, 0])),
        result => result,
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_nanosleep(
    clock: i32,
    flags: i32,
    time: *const Timespec,
    rest: *mut Timespec,
) -> i32 {
    let is_absolute = flags & TIMER_ABSTIME != 0;
    let end = deadline(if is_absolute { epoch(clock) } else { now() }, time.as_ref());
    if interruptible(end, |timeout| real!(ppoll(null_mut(), 0, timeout, None))) == 0 {
        return 0;
    }
    rest.as_mut().filter(|_| !is_absolute).into_iter().for_each(|it| *it = timespec(end - now()));
    EINTR
}

#[unsafe(no_mangle)]
unsafe extern "C" fn nanosleep(span: *const Timespec, rest: *mut Timespec) -> i32 {
    if clock_nanosleep(MONOTONIC, 0, span, rest) == 0 { 0 } else { -1 }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn usleep(microseconds: u32) -> i32 {
    nanosleep(&timespec(i64::from(microseconds) * 1_000), null_mut())
}

#[unsafe(no_mangle)]
unsafe extern "C" fn sleep(seconds: u32) -> u32 {
    let mut rest = [0, 0];
    nanosleep(&[seconds.into(), 0], &mut rest);
    rest[0] as u32
}

#[unsafe(no_mangle)]
unsafe extern "C" fn ppoll(
    files: *mut i32,
    count: usize,
    timeout: Timeout<'_>,
    mask: Mask<'_>,
) -> i32 {
    let (end, mask) = (deadline(now(), timeout), with_wake_signal(mask));
    if count == 1 && end > now() {
        sockets::set_awaited(*files, true);
    }
    interruptible(end, |timeout| real!(ppoll(files, count, timeout, mask.as_ref())))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn poll(files: *mut i32, count: usize, timeout: i32) -> i32 {
    ppoll(files, count, of_milliseconds(timeout).as_ref(), None)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn __poll_chk(files: *mut i32, count: usize, timeout: i32, _size: usize) -> i32 {
    poll(files, count, timeout)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pselect(
    count: i32,
    read: Pointer,
    write: Pointer,
    error: Pointer,
    timeout: Timeout<'_>,
    mask: Mask<'_>,
) -> i32 {
    let mask = with_wake_signal(mask);
    interruptible(deadline(now(), timeout), |timeout| {
        real!(pselect(count, read, write, error, timeout, mask.as_ref()))
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn select(
    count: i32,
    read: Pointer,
    write: Pointer,
    error: Pointer,
    timeout: Option<&mut Timeval>,
) -> i32 {
    let span = timeout.as_ref().map(|it| [it[0], it[1].saturating_mul(1_000)]);
    let end = deadline(now(), span.as_ref());
    let result = pselect(count, read, write, error, span.as_ref(), None);
    let [seconds, nanoseconds] = timespec(end.saturating_sub(now()).max(0));
    timeout.into_iter().for_each(|it| *it = [seconds, nanoseconds / 1_000]);
    result
}

#[unsafe(no_mangle)]
unsafe extern "C" fn epoll_pwait2(
    set: i32,
    events: Pointer,
    count: i32,
    timeout: Timeout<'_>,
    mask: Mask<'_>,
) -> i32 {
    let mask = with_wake_signal(mask);
    interruptible(deadline(now(), timeout), |timeout| {
        let timeout = if timeout == Some(&[0, 0]) { 0 } else { -1 };
        real!(epoll_pwait(set, events, count, timeout, mask.as_ref()))
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn epoll_pwait(
    set: i32,
    events: Pointer,
    count: i32,
    timeout: i32,
    mask: Mask<'_>,
) -> i32 {
    epoll_pwait2(set, events, count, of_milliseconds(timeout).as_ref(), mask)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn epoll_wait(set: i32, events: Pointer, count: i32, timeout: i32) -> i32 {
    epoll_pwait(set, events, count, timeout, None)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn sigtimedwait(signals: Mask<'_>, info: Pointer, timeout: Timeout<'_>) -> i32 {
    let signals = with_wake_signal(signals);
    interruptible(deadline(now(), timeout), |timeout| {
        real!(sigtimedwait(signals.as_ref(), info, timeout))
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn sem_clockwait(semaphore: Pointer, clock: i32, time: Timeout<'_>) -> i32 {
    interruptible(deadline(epoch(clock), time), |time| real!(sem_clockwait(semaphore, clock, time)))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn sem_timedwait(semaphore: Pointer, time: Timeout<'_>) -> i32 {
    sem_clockwait(semaphore, REALTIME, time)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_cond_clockwait(
    condition: Pointer,
    mutex: Pointer,
    clock: i32,
    time: *const Timespec,
) -> i32 {
    with_timer(deadline(epoch(clock), time.as_ref()), |time| {
        real!(pthread_cond_clockwait(condition, mutex, clock, time.as_ptr().cast()))
    })
}

/// A condition variable does not tell its clock, but the two clocks are decades apart.
#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_cond_timedwait(
    condition: Pointer,
    mutex: Pointer,
    time: &Timespec,
) -> i32 {
    let distance = |clock| deadline(epoch(clock), Some(time)).abs_diff(now());
    let clock = if distance(REALTIME) < distance(MONOTONIC) { REALTIME } else { MONOTONIC };
    pthread_cond_clockwait(condition, mutex, clock, time)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_mutex_clocklock(
    mutex: Pointer,
    clock: i32,
    time: *const Timespec,
) -> i32 {
    with_timer(deadline(epoch(clock), time.as_ref()), |time| {
        real!(pthread_mutex_clocklock(mutex, clock, time.as_ptr().cast()))
    })
}

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_mutex_timedlock(mutex: Pointer, time: *const Timespec) -> i32 {
    pthread_mutex_clocklock(mutex, REALTIME, time)
}

/// Rust and C++ wait on futexes with this, and Node closes sockets. The C function is variadic, which makes no
/// difference for integers on these systems.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(number: i64, a: i64, b: i64, c: i64, d: i64, e: i64, f: i64) -> i64 {
    let call = |d| real!(syscall(number, a, b, c, d, e, f));
    let start = match (number, b & FUTEX_OPERATION) {
        (SYS_FUTEX, FUTEX_WAIT) if d != 0 => now(),
        (SYS_FUTEX, FUTEX_WAIT_BITSET) if d != 0 => {
            epoch(if b & FUTEX_CLOCK_REALTIME != 0 { REALTIME } else { MONOTONIC })
        }
        (SYS_CLOSE, _) => {
            sockets::forget(a as i32);
            return call(d);
        }
        _ => return call(d),
    };
    let end = deadline(start, (d as *const Timespec).as_ref());
    let result = with_timer(end, |timeout| call(timeout.as_ptr() as i64) as i32);
    if result == -1 && *errno() == EINTR && now() >= end {
        *errno() = ETIMEDOUT;
    }
    result.into()
}
