//! The delay of a venue's messages. The clocks of two machines differ, so the lag of a message (receive time minus
//! event time) is compared with the lowest lag that was seen recently.

use protocol::feed::FeedChannel;
use protocol::{MINUTE_NS, SECOND_NS};

/// The lowest lag rises by one part in this many of the time that passes, which is more than clocks drift apart.
const DRIFT_DIVISOR: u64 = 2_000;
/// A stream that is further behind the venue's clock than this is a recording that a server plays.
const RECORDING_NS: i64 = 60 * MINUTE_NS.cast_signed();
/// Updates that are ahead of time for this long show a step of a clock, and not a wrong timestamp.
const STEP_PROOF_NS: u64 = SECOND_NS;

/// The timing of one message.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Arrival {
    pub(crate) receive_ns: u64,
    pub(crate) event_ns: u64,
    pub(crate) lag_ns: i64,
    /// By how much the lag exceeds the lowest one.
    pub(crate) delay_ns: u64,
    /// Its lag is below the lowest one, so its timestamp may be wrong.
    pub(crate) is_ahead: bool,
}

/// The lag of a message that is on time.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct LowestLag {
    /// The lag, and when it was measured.
    lowest: Option<(i64, u64)>,
    /// The lowest lag that the last reading of the venue's clock allows. `None` without a reading.
    possible: Option<i64>,
    /// While all updates are ahead of time: the highest of their lags, and when the first one came.
    ahead: Option<(i64, u64)>,
    /// The lag of the first message.
    first: Option<i64>,
}

impl LowestLag {
    fn at(&self, now: u64) -> Option<i64> {
        let (lag, since) = self.lowest?;
        Some(lag.saturating_add_unsigned(now.saturating_sub(since) / DRIFT_DIVISOR))
    }

    /// Returns `None` for a message without a time.
    pub(crate) fn measure(
        &mut self,
        channel: FeedChannel,
        now: u64,
        event_ns: u64,
    ) -> Option<Arrival> {
        let lag_ns = now.checked_signed_diff(event_ns).filter(|_| event_ns > 0)?;
        if self.first.is_none() && self.at(now).is_some_and(|it| is_recording(lag_ns, it)) {
            *self = LowestLag::default();
        }
        self.first.get_or_insert(lag_ns);
        // A lag is plausible if the venue's clock allows it, or if only the allowance for drift has passed it.
        let is_possible = self.possible.is_some_and(|possible| lag_ns >= possible)
            || self.lowest.is_some_and(|(measured, _)| lag_ns >= measured);
        if is_possible && self.at(now).is_some_and(|lowest| lag_ns < lowest) {
            self.lowest = Some((lag_ns, now));
        }
        // A venue may stamp its trades by another clock than its books.
        if channel == FeedChannel::Book {
            self.follow_book(now, lag_ns);
        }
        let lowest = self.at(now).unwrap_or(lag_ns);
        let delay_ns = lag_ns.max(lowest).abs_diff(lowest);
        Some(Arrival { receive_ns: now, event_ns, lag_ns, delay_ns, is_ahead: lag_ns < lowest })
    }

    /// Lowers the lag without the venue's clock. One update must not do that: all others would then seem late.
    fn follow_book(&mut self, now: u64, lag_ns: i64) {
        let Some(lowest) = self.at(now) else {
            self.lowest = Some((lag_ns, now));
            return;
        };
        let (highest, since) = self.ahead.take().unwrap_or((lag_ns, now));
        let highest = highest.max(lag_ns);
        if highest >= lowest {
            return;
        }
        if now.saturating_sub(since) < STEP_PROOF_NS {
            self.ahead = Some((highest, since));
        } else {
            self.lowest = Some((highest, now));
        }
    }

    /// Takes a reading of the venue's clock from between `sent_ns` and `now`. It reveals a stream that was late from
    /// its first message, and a step of either clock.
    pub(crate) fn confirm(&mut self, sent_ns: u64, now: u64, venue_ns: u64) {
        let [Some(least), Some(most)] = [sent_ns, now].map(|it| it.checked_signed_diff(venue_ns))
        else {
            return;
        };
        if self.possible.is_some() || !self.first.is_some_and(|first| is_recording(first, most)) {
            self.lowest =
                Some((self.at(now).map_or(most, |lowest| lowest.max(least).min(most)), now));
            self.possible = Some(least);
        }
    }

    /// Without the venue's clock, a new connection is taken to be on time.
    pub(crate) fn begin_connection(&mut self) {
        if self.possible.is_none() {
            *self = LowestLag::default();
        }
    }
}

fn is_recording(stream_lag: i64, clock_lag: i64) -> bool {
    stream_lag.saturating_sub(clock_lag) > RECORDING_NS
}
