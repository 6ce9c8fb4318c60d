//! The rate limits of the futures API. They are fixed, and counted apart from spot's.
//!
//! Each gateway counts the orders that it sends. An order counts whether the engine accepts it or not, and a
//! fill does not lower the count.

use protocol::event::RateLimitSet;
use protocol::{RateLimitInterval, RateLimitKind};

use super::usage::Usage;
use super::{OrderCounts, Rules};

/// The limits that Binance publishes for USD-M futures.
const LIMITS: [(RateLimitKind, RateLimitInterval, u32, u32); 3] = [
    (RateLimitKind::RequestWeight, RateLimitInterval::Minute, 1, 2_400),
    (RateLimitKind::Orders, RateLimitInterval::Minute, 1, 1_200),
    (RateLimitKind::Orders, RateLimitInterval::Second, 10, 300),
];

/// The API whose rate limits a request counts toward.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LimitScope {
    Spot,
    Futures,
}

/// The limits of the futures API and their usage.
#[derive(Debug)]
pub struct FuturesLimits {
    pub rules: Rules,
    pub usage: Usage,
    pub orders: OrderCounts,
}

impl Default for FuturesLimits {
    fn default() -> FuturesLimits {
        let mut rules = Rules::new();
        for (kind, interval, interval_count, limit) in LIMITS {
            rules.set(&RateLimitSet { kind, interval, interval_count, limit });
        }
        FuturesLimits { rules, usage: Usage::default(), orders: OrderCounts::new() }
    }
}
