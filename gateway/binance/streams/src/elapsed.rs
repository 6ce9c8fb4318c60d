//! The interval boundaries that a step of log time passes.

use protocol::Stamp;

/// The time from the previous check (exclusive) to now (inclusive).
#[derive(Debug, Clone, Copy)]
pub struct Elapsed {
    pub before: Stamp,
    pub now: Stamp,
}

impl Elapsed {
    /// Returns the first multiple of the step in this span. Earlier changes are sent with that time.
    pub fn first(&self, step_ns: u64) -> Option<Stamp> {
        let first = (self.before.0 / step_ns).checked_add(1)?.checked_mul(step_ns)?;
        (first <= self.now.0).then_some(Stamp(first))
    }

    /// Returns the first and the last multiple of the step. Values that change with time alone are checked at
    /// both.
    pub fn ends(&self, step_ns: u64) -> impl Iterator<Item = Stamp> {
        let first = self.first(step_ns);
        let last = Stamp(self.now.0 - self.now.0 % step_ns);
        first.into_iter().chain(first.is_some_and(|first| last > first).then_some(last))
    }
}

/// Returns the first multiple of the step after this time.
pub(super) fn next_boundary(time: Stamp, step_ns: u64) -> Stamp {
    Elapsed { before: time, now: Stamp::NEVER }.first(step_ns).unwrap_or(Stamp::NEVER)
}
