//! The schedule of a thread's housekeeping.

use protocol::Stamp;
use protocol::ids::SECOND_NS;

use super::apis::Apis;
use super::shared::SharedState;
use super::staleness::Staleness;

#[derive(Debug, Default)]
pub(super) struct Sweep {
    last: Stamp,
    was_stale: bool,
}

impl Sweep {
    /// Once a second, lets the APIs clean up, and ends their streams if the node is not current. `time`
    /// returns the exchange's time. Returns whether a second has passed.
    pub(super) fn run<S: 'static>(
        &mut self,
        shared: &SharedState,
        apis: &Apis<S>,
        state: &S,
        time: impl FnOnce() -> Stamp,
    ) -> bool {
        let now = shared.system_time();
        // The clock may have been set back, too.
        if now.0.abs_diff(self.last.0) < SECOND_NS {
            return false;
        }
        self.last = now;
        let staleness = shared.host.staleness();
        // A node that was only paused catches up at once, and its streams miss nothing.
        let was_stale = std::mem::replace(&mut self.was_stale, staleness.is_some());
        if let Some(staleness) = staleness {
            let time = time();
            for mut api in apis.each() {
                if was_stale {
                    api.end_user_streams(time, staleness.close());
                }
                if was_stale || staleness == Staleness::Fenced {
                    api.end_market_streams(time, staleness.close());
                }
            }
        }
        apis.each().for_each(|mut api| api.sweep(now, state));
        true
    }
}
