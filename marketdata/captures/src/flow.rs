//! What the replays have in common when they are followed and not judged.

use std::ops::ControlFlow;

use protocol::MILLISECOND_NS;

use crate::venue::Venue;

/// So far a recorder's clock may be set back, or its lines overtake each other.
const JITTER_MS_MAX: u64 = 2_000;

/// An event of the exchange has gone through a tapped venue.
pub(super) struct Moment<'a> {
    pub(super) listing: usize,
    pub(super) time_ns: u64,
    pub(super) venue: &'a mut Venue,
    /// Why there is no continuous trading.
    pub(super) lost: Option<&'static str>,
}

pub(super) type Each<'a> = &'a mut dyn FnMut(Moment<'_>) -> ControlFlow<()>;

/// The latest time of a recording so far.
#[derive(Debug, Default)]
pub(super) struct Clock(u64);

impl Clock {
    pub(super) fn advance(&mut self, time_ns: u64) -> Result<(), String> {
        self.0 = self.0.max(time_ns);
        match (self.0 - time_ns) / MILLISECOND_NS {
            ..=JITTER_MS_MAX => Ok(()),
            back_ms => Err(format!(
                "the clock jumps back by {back_ms} ms; name files in order of time, or cut this one here"
            )),
        }
    }
}
