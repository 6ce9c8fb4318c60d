//! The schedule of a thread's housekeeping.

use protocol::Stamp;
use protocol::ids::SECOND_NS;

use super::apis::Apis;
use super::shared::SharedState;

#[derive(Debug, Default)]
pub(super) struct Sweep {
    last: Stamp,
    was_cut_off: bool,
}

impl Sweep {
    /// Once a second, lets the APIs clean up, and ends user data streams that may miss fills. `time` is the
    /// exchange's time. Returns whether a second has passed.
    pub(super) fn run<S: 'static>(
        &mut self,
        shared: &SharedState,
        apis: &Apis<S>,
        state: &S,
        time: Stamp,
    ) -> bool {
        let now = shared.system_time();
        // The clock may have been set back, too.
        if now.0.abs_diff(self.last.0) < SECOND_NS {
            return false;
        }
        self.last = now;
        let reason = shared.cut_off_reason();
        let was_cut_off = std::mem::replace(&mut self.was_cut_off, reason.is_some());
        if was_cut_off && let Some(reason) = reason {
            apis.each().for_each(|mut api| api.end_user_streams(time, reason));
        }
        if shared.host.is_fenced() {
            apis.each().for_each(|mut api| api.end_market_streams(time));
        }
        apis.each().for_each(|mut api| api.sweep(now, state));
        true
    }
}
