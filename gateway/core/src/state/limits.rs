//! Rate limit usage of each client of this gateway. The time is passed in; nothing here reads a clock, uses a
//! socket or writes JSON. Each call takes constant time, whatever the number of clients.

mod all;
mod connections;
mod futures;
mod recent;
#[cfg(test)]
mod tests;
mod usage;

pub use accounts::limits::*;
pub use all::Limits;
pub use connections::{
    CONNECTS_MAX, CONNECTS_WINDOW_NS, ConnectLimiter, MESSAGES_PER_SECOND_MAX, MessageLimiter,
    TooManyConnects,
};
pub use futures::{FuturesLimits, LimitScope};
pub use usage::{
    BAN_NS, BAN_NS_MAX, BAN_REMEMBERED_NS, BANS_MAX, CLIENTS_MAX, ClientId, PeerId, REJECTIONS_MAX,
    RateLimitExceeded, Usage,
};

/// The usage to report for a request: the client's weight, and the account's unfilled orders if it places
/// one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RateLimitUsage {
    pub orders: Statuses,
    pub weights: Statuses,
}

impl RateLimitUsage {
    pub const NOTHING: RateLimitUsage =
        RateLimitUsage { orders: Statuses::EMPTY, weights: Statuses::EMPTY };

    /// In the order of `rateLimits`.
    #[inline]
    pub fn iter(&self) -> impl Iterator<Item = &RateLimitStatus> {
        self.orders.iter().chain(self.weights.iter())
    }
}
