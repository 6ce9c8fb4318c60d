//! Chooses the next jump of the simulated clock while the bot is idle in a moving market.
//!
//! A run that fast-forwards also holds the bot's timers back, so a loop of seconds runs only every few minutes. Its
//! streams still get their messages and pings.

use crate::record::{Entry, Kind};
use crate::simulation::Stops;
use crate::text::{Millis, now};

/// The jumps while the bot listens to streams, and while it gets nothing.
const LISTENING_JUMP: Millis = 5_000;
const SILENT_JUMP: Millis = 30_000;
/// A bot listens if it has got an event within this time.
const LISTENING_TIME: Millis = 120_000;
/// Jumps begin this long after the bot's last request, and after the last order, step or hit.
const REQUEST_AFTERMATH: Millis = 500;
const EVENT_AFTERMATH: Millis = 20_000;
/// The longest time for which timers are held. It leaves room for the keepalive of a listen key.
const HOLD_TIME: Millis = 300_000;
/// The bot runs for at least this long between two holds.
const RELEASE_TIME: Millis = 2_000;

#[derive(Default)]
pub(super) struct Skipping {
    /// The end of the present or the last hold.
    hold_end: Millis,
}

impl Skipping {
    /// The next jump, or `None` while the bot is active.
    pub(super) fn next(
        &mut self,
        record: &[Entry],
        last_step: Millis,
        fast_forward_until: Millis,
    ) -> Option<(Millis, Stops)> {
        let now = now();
        let is_recent = |time: Millis, span: Millis| now < time + span;
        let recent =
            &record[record.partition_point(|entry| !is_recent(entry.time, LISTENING_TIME))..];
        let is_active = recent.iter().any(|entry| match &entry.kind {
            _ if entry.rule().is_some() => is_recent(entry.time, EVENT_AFTERMATH),
            Kind::Request(request) if request.sends_order() => {
                is_recent(entry.time, EVENT_AFTERMATH)
            }
            Kind::Request(_) => is_recent(entry.time, REQUEST_AFTERMATH),
            _ => false,
        });
        if is_active || is_recent(last_step, EVENT_AFTERMATH) {
            self.hold_end = self.hold_end.min(now);
            return None;
        }
        if now >= self.hold_end + RELEASE_TIME && now < fast_forward_until {
            self.hold_end = fast_forward_until.min(now + HOLD_TIME);
        }
        if now < self.hold_end.min(fast_forward_until) {
            return Some((SILENT_JUMP.min(self.hold_end - now), Stops::Held));
        }
        let is_listening = recent.iter().any(|entry| matches!(entry.kind, Kind::Event(_)));
        Some((if is_listening { LISTENING_JUMP } else { SILENT_JUMP }, Stops::None))
    }
}
