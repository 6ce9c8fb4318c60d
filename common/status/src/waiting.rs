//! The wait strategy of the threads on an order's path.

/// What a thread does when it has nothing to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WaitStrategy {
    /// Polls again at once, for ever.
    Spin,
    /// Yields the core and polls again.
    Yield,
    /// Spins for 50 µs, then sleeps until woken. When all stages share a thread it yields instead of spinning,
    /// and sleeps at once if further polling would not reduce latency.
    Park,
}
