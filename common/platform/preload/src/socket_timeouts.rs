//! Runs the timeouts `SO_RCVTIMEO` and `SO_SNDTIMEO` on the simulated clock. The kernel never restarts a call on such a
//! socket after a signal, so the signal of an expired timer ends it.

use core::sync::atomic::Ordering::SeqCst;

use crate::c_library::*;
use crate::clocks::{nanoseconds, now, shared};
use crate::timers::with_timer;

pub(crate) const SO_RCVTIMEO: i32 = 20;
pub(crate) const SO_SNDTIMEO: i32 = 21;
const MSG_DONTWAIT: i32 = 0x40;
const F_GETFL: i32 = 3;
const O_NONBLOCK: i32 = 0o4_000;

#[unsafe(no_mangle)]
pub(crate) unsafe extern "C" fn setsockopt(
    file: i32,
    level: i32,
    name: i32,
    value: *const u8,
    length: u32,
) -> i32 {
    if level == SOL_SOCKET && [SO_RCVTIMEO, SO_SNDTIMEO].contains(&name) {
        shared().has_socket_timeout.store(true, SeqCst);
    }
    real!(setsockopt(file, level, name, value, length))
}

/// `None` if a call with these flags does not wait, or waits without a timeout.
unsafe fn timeout_of(file: i32, option: i32, flags: i32) -> Option<i64> {
    if flags & MSG_DONTWAIT != 0 || !shared().has_socket_timeout.load(SeqCst) {
        return None;
    }
    let mut timeout: Timeval = [0, 0];
    let error = *errno();
    getsockopt(
        file,
        SOL_SOCKET,
        option,
        timeout.as_mut_ptr().cast(),
        &mut (size_of::<Timeval>() as u32),
    );
    *errno() = error;
    let timeout = nanoseconds(timeout);
    (timeout > 0 && fcntl(file, F_GETFL) & O_NONBLOCK == 0).then_some(timeout)
}

pub(crate) unsafe fn with_timeout(
    file: i32,
    option: i32,
    flags: i32,
    call: impl Fn() -> isize,
) -> isize {
    let Some(timeout) = timeout_of(file, option, flags) else { return call() };
    let deadline = now().saturating_add(timeout);
    loop {
        let result = with_timer(deadline, |_| call());
        if result == -1 && *errno() == EINTR && now() >= deadline {
            *errno() = EAGAIN;
        }
        // The kernel's own timeout comes too early if the clock is slower than real time.
        if result != -1 || *errno() != EAGAIN || now() >= deadline {
            return result;
        }
    }
}
