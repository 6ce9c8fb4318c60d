//! The CPU time of this process and of a thread.

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

/// CPU time so far, or between two moments.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CpuTime {
    /// Of the whole process in user space, in microseconds.
    pub user_us: u64,
    /// Of the whole process in the kernel, in microseconds.
    pub system_us: u64,
    /// Of the calling thread, user and kernel, in nanoseconds.
    pub thread_ns: u64,
}

impl CpuTime {
    pub fn now() -> CpuTime {
        let [user_us, system_us] = platform::process::cpu_times().map(|it| it.as_micros() as u64);
        let thread = Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap_or_default();
        CpuTime { user_us, system_us, thread_ns: thread.as_nanos() as u64 }
    }

    /// Returns the CPU time used since `earlier`, which must be from the same thread.
    #[must_use]
    pub fn since(self, earlier: CpuTime) -> CpuTime {
        CpuTime {
            user_us: self.user_us.saturating_sub(earlier.user_us),
            system_us: self.system_us.saturating_sub(earlier.system_us),
            thread_ns: self.thread_ns.saturating_sub(earlier.thread_ns),
        }
    }
}
