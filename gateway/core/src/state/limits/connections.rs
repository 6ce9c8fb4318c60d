//! Rate limits on connection attempts per address, and on messages per stream connection.

use core::net::IpAddr;

use protocol::{MINUTE_NS, SECOND_NS, Stamp};

use super::recent::RecentMap;
use super::seconds_until;
use super::usage::CLIENTS_MAX;

/// The limit on connection attempts per address.
pub const CONNECTS_MAX: u32 = 300;
pub const CONNECTS_WINDOW_NS: u64 = 5 * MINUTE_NS;
/// The limit on pings, pongs and control messages from a stream client.
pub const MESSAGES_PER_SECOND_MAX: u32 = 5;

/// A count in one window.
#[derive(Debug, Clone, Copy, Default)]
struct Tally {
    window: u64,
    count: u32,
}

impl Tally {
    /// Adds one and returns the new count. An earlier time counts in the current window.
    fn add(&mut self, window: u64) -> u32 {
        if self.window < window {
            *self = Tally { window, count: 0 };
        }
        self.count = self.count.saturating_add(1);
        self.count
    }
}

/// Attempts to connect, in fixed windows of five minutes.
#[derive(Debug)]
pub struct ConnectLimiter {
    connects_max: u32,
    /// Whether the limit also applies to clients on this machine.
    counts_local: bool,
    addresses: RecentMap<IpAddr, Tally>,
}

/// An attempt above the limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "more than {connects_max} attempts to connect in {} minutes",
    CONNECTS_WINDOW_NS / MINUTE_NS
)]
pub struct TooManyConnects {
    pub connects_max: u32,
    pub retry_after_seconds: u64,
}

impl Default for ConnectLimiter {
    fn default() -> ConnectLimiter {
        ConnectLimiter::new(CONNECTS_MAX, true)
    }
}

impl ConnectLimiter {
    /// 0 turns the limit off. Clients on this machine share one address, so one could lock the others out.
    /// They count only if `counts_local` is set.
    pub fn new(connects_max: u32, counts_local: bool) -> ConnectLimiter {
        ConnectLimiter { connects_max, counts_local, addresses: RecentMap::new(CLIENTS_MAX) }
    }

    /// Counts an attempt, even one that is rejected.
    ///
    /// # Errors
    ///
    /// It is above the limit.
    pub fn attempt(&mut self, address: IpAddr, now: Stamp) -> Result<(), TooManyConnects> {
        let ConnectLimiter { connects_max, counts_local, ref mut addresses } = *self;
        let address = address.to_canonical();
        if connects_max == 0 || !counts_local && address.is_loopback() {
            return Ok(());
        }
        let window = now.0 / CONNECTS_WINDOW_NS;
        if addresses.entry(&address).add(window) <= connects_max {
            return Ok(());
        }
        let end = Stamp(window.saturating_add(1).saturating_mul(CONNECTS_WINDOW_NS));
        Err(TooManyConnects { connects_max, retry_after_seconds: seconds_until(end, now) })
    }
}

/// Limits the messages from one connection, in fixed windows of a second.
#[derive(Debug, Clone, Copy)]
pub struct MessageLimiter {
    messages_max: u32,
    tally: Tally,
}

impl MessageLimiter {
    /// 0 switches the limit off.
    pub fn new(messages_max: u32) -> MessageLimiter {
        MessageLimiter { messages_max, tally: Tally::default() }
    }

    /// Counts a message. Returns `false` if it exceeds the limit; the connection must then be closed.
    #[must_use]
    pub fn admits(&mut self, now: Stamp) -> bool {
        self.tally.add(now.0 / SECOND_NS) <= self.messages_max || self.messages_max == 0
    }
}
