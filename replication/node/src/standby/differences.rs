//! Compares a standby's settings, flags and clock with its primary's. The log records none of these.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

/// A request is rejected if its timestamp is 1 s ahead of the exchange. Half of that is left to the client's clock.
const CLOCK_DIFFERENCE_MAX_MS: u64 = 500;

/// The settings and the clock of the other end of a link.
#[derive(Debug, Clone)]
pub(super) struct PeerSetup {
    settings: BTreeMap<String, String>,
    /// How far this machine's clock is ahead of the peer's.
    clock_ahead_ms: i64,
}

impl PeerSetup {
    pub(super) fn new(settings: BTreeMap<String, String>) -> PeerSetup {
        PeerSetup { settings, clock_ahead_ms: 0 }
    }

    /// The peer's clock showed `peer_ms` at some time in `own_ms`. The estimate moves only as far as that proves, so a
    /// delayed message neither causes a difference nor hides one.
    pub(super) fn record_clock(&mut self, peer_ms: i64, own_ms: RangeInclusive<i64>) {
        let at_least = own_ms.start().saturating_sub(peer_ms);
        let at_most = own_ms.end().saturating_sub(peer_ms);
        self.clock_ahead_ms = self.clock_ahead_ms.max(at_least).min(at_most);
    }

    /// Each difference, with the next step.
    pub(super) fn differences_from(&self, own: &BTreeMap<String, String>) -> Vec<String> {
        let mut differences = Vec::new();
        for name in BTreeSet::from_iter(own.keys().chain(self.settings.keys())) {
            let there = self.settings.get(name).map_or("not set", String::as_str);
            let here = own.get(name).map_or("not set", String::as_str);
            if here != there {
                differences.push(format!(
                    "configuration: {name} is {there} at the primary, and {here} here. Start this site with the \
                     primary's value"
                ));
            }
        }
        let apart = self.clock_ahead_ms.unsigned_abs();
        if apart > CLOCK_DIFFERENCE_MAX_MS {
            let direction = if self.clock_ahead_ms > 0 { "ahead of" } else { "behind" };
            // Rounded, so that the log does not repeat it for every millisecond.
            let tenths = (apart + 50) / 100;
            let seconds = format!("{}.{}", tenths / 10, tenths % 10);
            differences.push(format!(
                "wrong clock: this machine is {seconds} s {direction} the primary, so orders could get -1021. Set \
                 both clocks right"
            ));
        }
        differences
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delayed_status_neither_causes_nor_hides_a_wrong_clock() {
        let mut peer = PeerSetup::new(BTreeMap::new());
        for (peer_ms, own_ms, expected) in [
            (10_000, 1_000..=19_000, None),
            (23_000, 19_990..=20_010, Some("3.0 s behind")),
            (33_000, 21_000..=39_000, Some("3.0 s behind")),
            (40_000, 39_990..=40_010, None),
            (50_000, 79_990..=80_010, Some("30.0 s ahead")),
        ] {
            peer.record_clock(peer_ms, own_ms);
            let differences = peer.differences_from(&BTreeMap::new());
            match expected {
                Some(text) => assert!(differences[0].contains(text), "{differences:?}"),
                None => assert_eq!(differences, [""; 0]),
            }
        }
    }
}
