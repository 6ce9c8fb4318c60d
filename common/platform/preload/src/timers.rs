//! Registers a deadline in the shared file, so that the backtest can signal it.

use core::ptr::null_mut;
use core::sync::atomic::AtomicI64;
use core::sync::atomic::Ordering::SeqCst;

use crate::c_library::*;
use crate::clocks::{now, shared};
use crate::shared::{FAR_FUTURE_S, Timer, WAKE_SIGNAL};

pub(crate) const NEVER: i64 = i64::MAX;
pub(crate) const WAKE_BIT: u64 = 1 << (WAKE_SIGNAL - 1);
const SIG_UNBLOCK: i32 = 1;

pub(crate) unsafe fn new_timer(owner: i32, deadline: i64) -> &'static Timer {
    let mut timers = shared().timers.iter().zip(1..);
    let free =
        timers.find(|(timer, _)| timer.thread.compare_exchange(0, owner, SeqCst, SeqCst).is_ok());
    let Some((timer, used)) = free else { fail(c"it has too many threads") };
    shared().timers_used.fetch_max(used, SeqCst);
    timer.deadline.store(deadline, SeqCst);
    timer.real_deadline[0].store(FAR_FUTURE_S, SeqCst);
    timer
}

/// Runs `wait` with a timeout that ends at the deadline, whether it is read as a span or as a time.
pub(crate) unsafe fn with_timer<T>(deadline: i64, wait: impl FnOnce(&[AtomicI64; 2]) -> T) -> T {
    if deadline <= now() {
        return wait(&[0, 0].map(AtomicI64::new));
    } else if deadline == NEVER {
        return wait(&[FAR_FUTURE_S, 0].map(AtomicI64::new));
    }
    let mut wake_signal = SignalSet::default();
    wake_signal[0] = WAKE_BIT;
    pthread_sigmask(SIG_UNBLOCK, &wake_signal, null_mut());
    let timer = new_timer(gettid(), deadline);
    let result = wait(&timer.real_deadline);
    timer.thread.store(0, SeqCst);
    result
}
