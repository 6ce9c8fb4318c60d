//! The pace of the tasks that run in the background.

use std::time::Duration;

const VIRTUAL_BACKGROUND_INTERVAL: Duration = Duration::from_secs(5);

/// The interval of a task for which no client of `certify` waits. On its virtual clock, each timer is a stop of the clock.
pub fn background_interval(usual: Duration) -> Duration {
    if platform::virtual_clock::is_in_use() { VIRTUAL_BACKGROUND_INTERVAL } else { usual }
}
