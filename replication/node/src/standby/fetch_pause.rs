//! Keeps a standby from fetching one snapshot after another in vain.

use std::time::{Duration, Instant};

const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// The pause after an attempt. It doubles each time; a successful attempt ends with a restart.
#[derive(Debug, Default)]
pub(super) struct FetchPause {
    length: Duration,
    until: Option<Instant>,
}

impl FetchPause {
    pub(super) fn begin(&mut self) {
        self.length = (2 * self.length).clamp(PAUSE_MIN, PAUSE_MAX);
        self.until = Some(Instant::now() + self.length);
    }

    pub(super) fn is_over(&self) -> bool {
        self.until.is_none_or(|until| Instant::now() >= until)
    }
}
