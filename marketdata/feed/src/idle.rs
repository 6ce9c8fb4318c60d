//! The idle timer of one book: the pauses between its updates, and when it is next compared with
//! the venue's.

/// The maximum number of times that the interval between two checks is doubled.
const DOUBLINGS_MAX: u32 = 5;

/// A book is idle after this multiple of its longest recent pause.
const IDLE_PAUSE_FACTOR: u64 = 4;
/// Each update reduces the remembered longest pause by one part in this many.
const DECAY_DIVISOR: u64 = 256;

/// The longest and the shortest idle time after which a book is checked. The first is 0 if it never is.
#[derive(Debug, Clone, Copy)]
pub(crate) struct IdleTimes {
    pub(crate) quiet_ns: u64,
    pub(crate) recheck_ns: u64,
}

/// Tracks the pauses between the updates of a book.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct UpdatePace {
    updated_ns: u64,
    longest_ns: u64,
}

impl UpdatePace {
    /// Records an update, and returns the idle time after which to check the book: `quiet_ns` or less.
    #[inline]
    pub(crate) fn record_update(&mut self, now: u64, times: IdleTimes) -> u64 {
        let IdleTimes { quiet_ns, recheck_ns } = times;
        if self.updated_ns == 0 {
            self.updated_ns = now;
            return quiet_ns;
        }
        let pause = now.saturating_sub(self.updated_ns).min(quiet_ns);
        self.updated_ns = now;
        self.longest_ns = pause.max(self.longest_ns - self.longest_ns / DECAY_DIVISOR);
        (IDLE_PAUSE_FACTOR * self.longest_ns).max(recheck_ns).min(quiet_ns)
    }
}

/// The state of a source's idle checks.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct IdleCheck {
    /// The time of the next check, unless an update comes first; 0 means never.
    pub(crate) due_ns: u64,
    /// The id of the pending snapshot request of a check.
    pub(crate) request: Option<u64>,
    /// The number of consecutive checks that found the book correct.
    pub(crate) agreed: u32,
    /// The last check found the book wrong, or has had no result.
    pub(crate) is_suspected: bool,
    /// The stream no longer delivers updates.
    pub(crate) is_dead: bool,
    /// The stream was dead on the previous connection, and has delivered nothing on this one yet.
    pub(crate) was_dead: bool,
}

impl IdleCheck {
    /// Restarts the timer after an update or a snapshot. `agreed` is the number of consecutive passed checks.
    #[inline]
    pub(crate) fn record_update(&mut self, now: u64, quiet_ns: u64, agreed: u32) {
        let wait_ns = quiet_ns << agreed.min(DOUBLINGS_MAX);
        let due_ns = if quiet_ns == 0 { 0 } else { now.saturating_add(wait_ns) };
        *self = IdleCheck { due_ns, agreed, ..IdleCheck::default() };
    }

    /// Schedules an early check after the connection was replaced.
    pub(crate) fn switch_connection(&mut self, now: u64, times: IdleTimes) {
        self.was_dead |= std::mem::take(&mut self.is_dead);
        self.check_soon(now, times);
    }

    /// Schedules the next check early.
    pub(crate) fn check_soon(&mut self, now: u64, times: IdleTimes) {
        if times.quiet_ns > 0 {
            self.due_ns = now.saturating_add(times.recheck_ns);
        }
    }

    pub(crate) fn awaits(&self, id: u64) -> bool {
        self.request == Some(id)
    }
}
