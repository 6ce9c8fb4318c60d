//! How far a node is behind its cluster, or a standby behind its primary.

use std::time::Duration;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Lag {
    /// It has everything that was acknowledged elsewhere this long ago.
    pub time: Duration,
    /// Above this it is not current.
    pub max: Duration,
}

impl Lag {
    /// The lag of a node that has not yet reached its cluster.
    pub const UNKNOWN: Lag = Lag { time: Duration::MAX, max: Duration::ZERO };

    pub fn is_too_long(self) -> bool {
        self.time > self.max
    }
}
