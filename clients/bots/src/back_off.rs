//! The pauses between a bot's attempts to connect.

use std::time::Duration;

const PAUSE_MIN: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct BackOff {
    /// The last pause. It is zero before the first.
    pause: Duration,
}

impl BackOff {
    /// Waits after a lost connection. The pauses double until a connection `has_traded`.
    pub(super) async fn wait(&mut self, has_traded: bool, report_failure: impl FnOnce()) {
        let before = if has_traded { Duration::ZERO } else { self.pause };
        self.pause = (before * 2).clamp(PAUSE_MIN, PAUSE_MAX);
        // A failure is reported once, and only if it lasts. After a failover it would look like one of the user's bot.
        if self.pause == PAUSE_MAX && before < PAUSE_MAX {
            report_failure();
        }
        tokio::time::sleep(self.pause).await;
    }
}
