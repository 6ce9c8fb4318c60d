//! Runs `alarm` and the real-time timer of `setitimer` on the simulated clock. The backtest sends their SIGALRM.

use core::sync::atomic::Ordering::SeqCst;

use crate::c_library::*;
use crate::clocks::{nanoseconds, now, shared, timespec};
use crate::shared::Timer;
use crate::timers::new_timer;

const ITIMER_REAL: i32 = 0;

/// An `itimerval`.
#[repr(C)]
#[derive(Clone, Copy, Default)]
struct Setting {
    interval: Timeval,
    remaining: Timeval,
}

fn timeval(span: i64) -> Timeval {
    let [seconds, nanoseconds] = timespec(span);
    [seconds, nanoseconds / 1_000]
}

/// It is found by the process id, so it survives `exec` and is not inherited by a child.
unsafe fn own_alarm() -> Option<&'static Timer> {
    let owner = -getpid();
    let mut used = shared().timers.iter().take(shared().timers_used.load(SeqCst));
    used.find(|timer| timer.thread.load(SeqCst) == owner)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getitimer(which: i32, setting: *mut Setting) -> i32 {
    if which != ITIMER_REAL {
        return real!(getitimer(which, setting));
    }
    *setting = own_alarm().map_or_else(Setting::default, |timer| Setting {
        interval: timeval(timer.interval.load(SeqCst)),
        // Zero would mean that it is off.
        remaining: timeval((timer.deadline.load(SeqCst) - now()).max(1_000)),
    });
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn setitimer(which: i32, new: *const Setting, old: *mut Setting) -> i32 {
    if which != ITIMER_REAL {
        return real!(setitimer(which, new, old));
    }
    let new = new.as_ref().copied().unwrap_or_default();
    if !old.is_null() {
        getitimer(which, old);
    }
    if let Some(timer) = own_alarm() {
        timer.thread.store(0, SeqCst);
    }
    let remaining = nanoseconds(new.remaining);
    if remaining > 0 {
        let timer = new_timer(-getpid(), now().saturating_add(remaining));
        timer.interval.store(nanoseconds(new.interval), SeqCst);
    }
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn alarm(seconds: u32) -> u32 {
    let mut old = Setting::default();
    setitimer(ITIMER_REAL, &Setting { remaining: [seconds.into(), 0], ..old }, &mut old);
    let [seconds, microseconds] = old.remaining;
    seconds as u32 + u32::from(microseconds > 0)
}
