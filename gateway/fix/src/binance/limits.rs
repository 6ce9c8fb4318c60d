//! The limits on messages and connections of each port (fix-api.md, "Limits").

use std::time::Duration;

use fix::{Fields, tag};
use gateway_core::state::limits::RateLimitStatus;
use protocol::{RateLimitInterval, SECOND_NS, Stamp};
use tokio::time::Instant;

use crate::Role;
use crate::market_data::SUBSCRIPTIONS_MAX;

/// A maximum count in a window of time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Limit {
    pub(super) count: u32,
    pub(super) seconds: u64,
}

/// The limits of one port.
#[derive(Debug, Clone, Copy)]
pub(super) struct Limits {
    /// For each connection.
    pub(super) messages: Limit,
    /// For each account.
    pub(super) logons: Limit,
    pub(super) sessions: usize,
}

impl Limits {
    pub(super) const fn of(role: Role) -> Limits {
        let (messages, logons, sessions) = match role {
            Role::OrderEntry => ((10_000, 10), (15, 30), 10),
            Role::DropCopy => ((60, 60), (15, 30), 10),
            Role::MarketData => ((2_000, 60), (300, 300), 100),
        };
        Limits {
            messages: Limit { count: messages.0, seconds: messages.1 },
            logons: Limit { count: logons.0, seconds: logons.1 },
            sessions,
        }
    }
}

/// The count in a window that begins with its first event.
///
/// The window ends by the machine's clock or by the exchange's, whichever comes first. So neither a stopped nor a
/// fast recording makes a client exceed a limit.
#[derive(Debug, Clone, Copy)]
pub(super) struct Usage {
    pub(super) count: u32,
    began: (Instant, Stamp),
}

impl Usage {
    pub(super) const fn new(now: (Instant, Stamp)) -> Usage {
        Usage { count: 0, began: now }
    }

    /// Counts one event. Returns `false` if it is above the limit.
    pub(super) fn add(&mut self, limit: Limit, now: (Instant, Stamp)) -> bool {
        let has_ended = now.0 >= self.began.0 + Duration::from_secs(limit.seconds)
            || now.1.0.saturating_sub(self.began.1.0) >= limit.seconds * SECOND_NS;
        if has_ended {
            *self = Usage::new(now);
        }
        self.count = self.count.saturating_add(1);
        self.count <= limit.count
    }
}

/// Writes the entries of a LimitResponse: the connection's messages and subscriptions, and the account's
/// unfilled orders.
pub(super) fn write_indicators(
    fields: &mut Fields<'_>,
    (limit, used): (Limit, Usage),
    orders: &[RateLimitStatus],
    subscriptions: Option<usize>,
) {
    fields
        .number(tag::NO_LIMIT_INDICATORS, 1 + orders.len() + usize::from(subscriptions.is_some()));
    let mut indicator = |kind: u8, count: u32, max: u32, interval: u64, resolution: u8| {
        fields
            .char(tag::LIMIT_TYPE, kind)
            .number(tag::LIMIT_COUNT, count)
            .number(tag::LIMIT_MAX, max)
            .number(tag::LIMIT_RESET_INTERVAL, interval)
            .char(tag::LIMIT_RESET_INTERVAL_RESOLUTION, resolution);
    };
    indicator(b'2', used.count, limit.count, limit.seconds, b's');
    for status in orders {
        let resolution = match status.interval {
            RateLimitInterval::Second => b's',
            RateLimitInterval::Minute => b'm',
            RateLimitInterval::Day => b'd',
        };
        indicator(b'1', status.count, status.limit, status.interval_count.into(), resolution);
    }
    if let Some(count) = subscriptions {
        fields.char(tag::LIMIT_TYPE, b'3').number(tag::LIMIT_COUNT, count);
        fields.number(tag::LIMIT_MAX, SUBSCRIPTIONS_MAX);
    }
}
