//! The clocks that a bot reads. Those of CPU time stay real.

use core::ptr::null_mut;
use core::sync::atomic::AtomicPtr;
use core::sync::atomic::Ordering::{Relaxed, SeqCst};

use crate::c_library::*;
use crate::shared::{SharedClock, VARIABLE, WAKE_SIGNAL};
use crate::spinning;

pub(crate) const SECOND: i64 = 1_000_000_000;
pub(crate) const REALTIME: i32 = 0;
pub(crate) const MONOTONIC: i32 = 1;
/// `CLOCK_REALTIME` with its coarse and alarm variants, and `CLOCK_TAI`.
const CALENDAR_CLOCKS: [i32; 4] = [REALTIME, 5, 8, 11];
const CPU_CLOCKS: [i32; 2] = [2, 3];
const O_RDWR_CLOEXEC: i32 = 0o2_000_002;
const PROT_READ_WRITE: i32 = 3;
const MAP_SHARED: i32 = 1;

#[used]
#[cfg_attr(target_os = "linux", unsafe(link_section = ".init_array"))]
static AT_START: unsafe extern "C" fn() -> &'static SharedClock = shared;

/// Maps the file at the first call. Other libraries may read a clock before this one is started.
pub(crate) unsafe extern "C" fn shared() -> &'static SharedClock {
    static MAP: AtomicPtr<SharedClock> = AtomicPtr::new(null_mut());
    extern "C" fn interrupt(_: i32) {}
    if MAP.load(SeqCst).is_null() {
        // musl and older versions of glibc lack this function, and may load the library all the same.
        find("pthread_cond_clockwait\0");
        let file = open(getenv(VARIABLE.as_ptr()), O_RDWR_CLOEXEC);
        let map = mmap(null_mut(), size_of::<SharedClock>(), PROT_READ_WRITE, MAP_SHARED, file, 0);
        if map as isize == -1 {
            fail(c"one of its processes cannot open $SKIP_IDLE_CLOCK");
        }
        signal(WAKE_SIGNAL, interrupt);
        MAP.store(map.cast(), SeqCst);
        close(file);
    }
    &*MAP.load(SeqCst)
}

pub(crate) unsafe fn now() -> i64 {
    shared().now.load(SeqCst)
}

/// The time at which a clock showed 0.
pub(crate) unsafe fn epoch(clock: i32) -> i64 {
    if CALENDAR_CLOCKS.contains(&clock) { 0 } else { shared().boot.load(SeqCst) }
}

pub(crate) const fn timespec(nanoseconds: i64) -> Timespec {
    [nanoseconds / SECOND, nanoseconds % SECOND]
}

pub(crate) const fn nanoseconds([seconds, microseconds]: Timeval) -> i64 {
    seconds.saturating_mul(SECOND).saturating_add(microseconds.saturating_mul(1_000))
}

unsafe fn read(clock: i32) -> Timespec {
    shared().reads.fetch_add(1, Relaxed);
    spinning::count_read(now());
    timespec(now() - epoch(clock))
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: i32, time: &mut Timespec) -> i32 {
    if clock < 0 || CPU_CLOCKS.contains(&clock) {
        return real!(clock_gettime(clock, time));
    }
    *time = read(clock);
    0
}

/// asyncio adds the resolution to the time, as floats. After 194 days a nanosecond would be lost, and it would spin.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_getres(clock: i32, resolution: *mut Timespec) -> i32 {
    let result = real!(clock_getres(clock, resolution));
    resolution.as_mut().into_iter().for_each(|it| it[1] = it[1].max(1_000));
    result
}

#[unsafe(no_mangle)]
unsafe extern "C" fn gettimeofday(time: Option<&mut Timeval>, _zone: Pointer) -> i32 {
    let [seconds, nanoseconds] = read(REALTIME);
    time.into_iter().for_each(|it| *it = [seconds, nanoseconds / 1_000]);
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn time(time: Option<&mut i64>) -> i64 {
    let [seconds, _] = read(REALTIME);
    time.into_iter().for_each(|it| *it = seconds);
    seconds
}

#[unsafe(no_mangle)]
unsafe extern "C" fn timespec_get(time: &mut Timespec, base: i32) -> i32 {
    *time = read(REALTIME);
    base
}

#[unsafe(no_mangle)]
unsafe extern "C" fn timerfd_create(clock: i32, flags: i32) -> i32 {
    shared().has_timerfd.store(true, SeqCst);
    real!(timerfd_create(clock, flags))
}
