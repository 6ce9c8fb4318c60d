//! `--latency`: the time that orders and cancels take to reach the exchange. In a recorded market it is market
//! time.

use std::time::Duration;

use gateway_core::state::host::{Host, MirrorControl};
use marketdata::mirror::{ClockRequest, ClockState};
use protocol::{MILLISECOND_NS, SCALE, Stamp};
use tokio::sync::{Mutex, oneshot};
use tokio::time::{Instant, sleep, sleep_until};
use user_input::duration;

use crate::rule::types::DELAY_MAX;

/// How often a request checks whether a player that lags has caught up.
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// Parses a latency such as `30ms`.
pub fn parse_latency(text: &str) -> Result<Duration, String> {
    let latency = duration::whole(text, Duration::from_millis(1)).map(Duration::from_millis);
    latency.filter(|latency| *latency <= DELAY_MAX).ok_or_else(|| {
        format!("expected whole milliseconds with a unit, such as 30ms or 2s, up to {DELAY_MAX:?}")
    })
}

/// When a request was received, in real time and by the exchange's clock.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Arrival(pub(crate) Instant, pub(crate) Stamp);

#[derive(Debug)]
pub struct OrderLatency {
    delay: Duration,
    moves_paused_clock: bool,
    /// Keeps the requests in the order of their arrival.
    queue: Mutex<()>,
}

impl OrderLatency {
    /// With `moves_paused_clock`, a request moves a paused clock by the delay. Otherwise it does not wait for it.
    pub fn new(delay: Duration, moves_paused_clock: bool) -> OrderLatency {
        OrderLatency { delay, moves_paused_clock, queue: Mutex::default() }
    }

    /// Completes when the request reaches the exchange.
    pub(crate) async fn wait(&self, host: &Host, Arrival(received_at, stamp): Arrival) {
        let _first = self.queue.lock().await;
        let Some(mirrors) = host.mirrors.as_deref().filter(|it| it.clock().is_some()) else {
            return sleep_until(received_at + self.delay).await;
        };
        if let Some(clock) = mirrors.clock().filter(|it| it.is_running) {
            let real_ns =
                (self.delay.as_nanos() * u128::from(SCALE)).checked_div(clock.speed.0.into());
            sleep_until(received_at + Duration::from_nanos_u128(real_ns.unwrap_or(0))).await;
        }
        let due = Stamp(stamp.0.saturating_add(self.delay.as_nanos() as u64));
        while let Some(clock) = mirrors.clock().filter(|it| it.time < due) {
            match clock.is_running {
                true if clock.next.is_some_and(|next| next <= due) => sleep(POLL_INTERVAL).await,
                false if self.moves_paused_clock && move_clock(mirrors, &clock, due).await => {}
                _ => return,
            }
        }
    }
}

/// Moves a paused clock to `due`, but not across the end of the recording, which would close the market.
/// Returns whether it has moved.
async fn move_clock(mirrors: &dyn MirrorControl, clock: &ClockState, due: Stamp) -> bool {
    let ends = match clock.to {
        Some(to) if (clock.time..=due).contains(&to) => (None, Some("end")),
        _ => (Some((due.0 - clock.time.0).div_ceil(MILLISECOND_NS)), None),
    };
    let Ok(request) = ClockRequest::new("run", None, ends) else { return false };
    let (sender, moved) = oneshot::channel();
    mirrors.move_clock_for_latency(request, Box::new(move |state| _ = sender.send(state)));
    matches!(moved.await, Ok(Ok(state)) if state.time > clock.time)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_latency_has_a_unit_and_whole_milliseconds() {
        for (text, ms) in [("30ms", 30), ("1.5s", 1_500), ("0", 0)] {
            assert_eq!(parse_latency(text), Ok(Duration::from_millis(ms)));
        }
        for text in ["30", "-1ms", "0.5ms", "2h", ""] {
            assert!(parse_latency(text).is_err(), "{text}");
        }
    }
}
