//! How late a venue's messages are. The clocks of two machines differ, so the lag of a message (receive time minus
//! event time) is compared with the lowest lag that was seen recently.

use protocol::MINUTE_NS;

/// The lowest lag rises by one part in this many of the time that passes, which is more than clocks drift apart.
const DRIFT_DIVISOR: u64 = 2_000;
/// A stream that is further behind the venue's clock than this is a recording that a server plays.
const RECORDING_NS: i64 = 60 * MINUTE_NS.cast_signed();

/// The timing of one message.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Arrival {
    pub(crate) receive_ns: u64,
    pub(crate) lag_ns: i64,
    /// By how much the lag exceeds the lowest one.
    pub(crate) delay_ns: u64,
}

/// The lag of a message that is on time.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct LowestLag {
    /// The lag, and when it was measured.
    lowest: Option<(i64, u64)>,
    /// The venue's REST API has confirmed it.
    is_confirmed: bool,
    /// The lag of the first message.
    first: Option<i64>,
}

impl LowestLag {
    fn at(&self, now: u64) -> Option<i64> {
        let (lag, since) = self.lowest?;
        Some(lag.saturating_add_unsigned(now.saturating_sub(since) / DRIFT_DIVISOR))
    }

    /// Returns `None` for a message without a time.
    pub(crate) fn measure(&mut self, now: u64, event_ns: u64) -> Option<Arrival> {
        let lag_ns = now.checked_signed_diff(event_ns).filter(|_| event_ns > 0)?;
        if self.first.is_none() && self.at(now).is_some_and(|it| is_recording(lag_ns, it)) {
            *self = LowestLag::default();
        }
        self.first.get_or_insert(lag_ns);
        let lowest = self.at(now).map_or(lag_ns, |it| it.min(lag_ns));
        if lowest == lag_ns {
            self.lowest = Some((lag_ns, now));
        }
        Some(Arrival { receive_ns: now, lag_ns, delay_ns: lag_ns.abs_diff(lowest) })
    }

    /// Takes a reading of the venue's clock from between `sent_ns` and `now`. It reveals a stream that was late from
    /// its first message, and a step of either clock.
    pub(crate) fn confirm(&mut self, sent_ns: u64, now: u64, venue_ns: u64) {
        let [Some(least), Some(most)] = [sent_ns, now].map(|it| it.checked_signed_diff(venue_ns))
        else {
            return;
        };
        if self.is_confirmed || !self.first.is_some_and(|it| is_recording(it, most)) {
            self.lowest = Some((self.at(now).map_or(most, |it| it.max(least).min(most)), now));
            self.is_confirmed = true;
        }
    }

    /// Without the venue's clock, a new connection is taken to be on time.
    pub(crate) fn begin_connection(&mut self) {
        if !self.is_confirmed {
            *self = LowestLag::default();
        }
    }
}

fn is_recording(stream_lag: i64, clock_lag: i64) -> bool {
    stream_lag.saturating_sub(clock_lag) > RECORDING_NS
}
