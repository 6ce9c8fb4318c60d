//! Rate limits: their definitions, and the usage of each account.
//!
//! Everything counts in fixed windows of the exchange's time: a window of 1 MINUTE starts at each
//! full minute, of 10 SECOND at :00, :10, :20, of 1 DAY at midnight UTC.

mod orders;
mod windows;

use core::fmt;
use core::ops::Deref;

use protocol::event::RateLimitSet;
use protocol::{DAY_NS, MINUTE_NS, RateLimitInterval, RateLimitKind, SECOND_NS, Stamp};

pub use orders::{FIRST_FILL_AS_MAKER, FIRST_FILL_AS_TAKER, OrderCounts, TooManyOrders};
pub use windows::Windows;

/// The maximum number of rate limits of one kind.
pub const RULES_PER_KIND_MAX: usize = 4;

/// One rate limit of the venue.
///
/// **Invariants:** `limit` and `length_ns` are above 0; no two rules of a kind have the same index; an id is
/// never reused.
#[derive(Debug, Clone, Copy)]
pub struct Rule {
    pub kind: RateLimitKind,
    pub interval: RateLimitInterval,
    pub interval_count: u32,
    pub limit: u32,
    length_ns: u64,
    index: usize,
    id: u32,
}

impl Rule {
    /// Returns the number of the window that contains `now`, counted from 1970.
    const fn window(&self, now: Stamp) -> u64 {
        now.0 / self.length_ns
    }

    /// Returns when the current window ends and the count restarts.
    pub const fn window_end(&self, now: Stamp) -> Stamp {
        Stamp(self.window(now).saturating_add(1).saturating_mul(self.length_ns))
    }

    pub const fn status(&self, count: u32) -> RateLimitStatus {
        RateLimitStatus {
            kind: self.kind,
            interval: self.interval,
            interval_count: self.interval_count,
            limit: self.limit,
            count,
        }
    }
}

const fn interval_ns(interval: RateLimitInterval, interval_count: u32) -> u64 {
    let unit_ns = match interval {
        RateLimitInterval::Second => SECOND_NS,
        RateLimitInterval::Minute => MINUTE_NS,
        RateLimitInterval::Day => DAY_NS,
    };
    let length_ns = unit_ns.saturating_mul(interval_count as u64);
    if length_ns == 0 { unit_ns } else { length_ns }
}

/// The rate limits of the venue, as the events set them.
#[derive(Debug, Clone, Default)]
pub struct Rules {
    /// Per kind, the shortest interval first.
    lists: [Vec<Rule>; RateLimitKind::ALL.len()],
    last_id: u32,
}

impl Rules {
    pub fn new() -> Rules {
        Rules::default()
    }

    /// Adds a limit, changes its value, or removes it (limit 0). The counts of the other limits, and of a
    /// limit whose value changes, are kept. Returns `false` if the limit is not applied because there are
    /// already [`RULES_PER_KIND_MAX`] of its kind.
    pub fn set(&mut self, event: &RateLimitSet) -> bool {
        let RateLimitSet { kind, interval, interval_count, limit } = *event;
        let list = &mut self.lists[kind as usize];
        let index = list.binary_search_by_key(&(interval, interval_count), |rule| {
            (rule.interval, rule.interval_count)
        });
        match index {
            Ok(index) if limit == 0 => {
                list.remove(index);
            }
            Ok(index) => list[index].limit = limit,
            Err(_) if limit == 0 => {}
            Err(index) => {
                let is_free = |slot: &usize| list.iter().all(|rule| rule.index != *slot);
                let Some(slot) = (0..RULES_PER_KIND_MAX).find(is_free) else { return false };
                self.last_id += 1;
                let (id, length_ns) = (self.last_id, interval_ns(interval, interval_count));
                let rule =
                    Rule { kind, interval, interval_count, limit, length_ns, index: slot, id };
                list.insert(index, rule);
            }
        }
        true
    }

    /// All limits, in the order of `exchangeInfo`: weights, orders, raw requests.
    pub fn iter(&self) -> impl Iterator<Item = &Rule> {
        self.lists.iter().flatten()
    }

    /// The limits of one kind, the shortest interval first.
    pub fn of(&self, kind: RateLimitKind) -> &[Rule] {
        &self.lists[kind as usize]
    }
}

/// The usage of one limit: an entry of `rateLimits`, or the value of a header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RateLimitStatus {
    pub kind: RateLimitKind,
    pub interval: RateLimitInterval,
    pub interval_count: u32,
    pub limit: u32,
    pub count: u32,
}

impl RateLimitStatus {
    /// The suffix of its header's name: `10S`, `1M`, `1D`.
    pub fn header_suffix(&self) -> impl fmt::Display {
        let letter = match self.interval {
            RateLimitInterval::Second => 'S',
            RateLimitInterval::Minute => 'M',
            RateLimitInterval::Day => 'D',
        };
        let count = self.interval_count;
        fmt::from_fn(move |f| write!(f, "{count}{letter}"))
    }
}

/// A few statuses of one kind, stored inline. Dereferences to a slice.
#[derive(Clone, Copy)]
pub struct Statuses {
    list: [RateLimitStatus; RULES_PER_KIND_MAX],
    length: usize,
}

impl Statuses {
    pub const EMPTY: Statuses = Statuses {
        list: [RateLimitStatus {
            kind: RateLimitKind::RequestWeight,
            interval: RateLimitInterval::Second,
            interval_count: 0,
            limit: 0,
            count: 0,
        }; RULES_PER_KIND_MAX],
        length: 0,
    };

    /// Returns the statuses of these limits; `count` supplies the count of each.
    pub fn of(rules: &[Rule], mut count: impl FnMut(&Rule) -> u32) -> Statuses {
        let mut statuses = Statuses::EMPTY;
        for (index, rule) in statuses.list.iter_mut().zip(rules) {
            *index = rule.status(count(rule));
            statuses.length += 1;
        }
        statuses
    }
}

impl Deref for Statuses {
    type Target = [RateLimitStatus];

    fn deref(&self) -> &[RateLimitStatus] {
        &self.list[..self.length]
    }
}

impl fmt::Debug for Statuses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl PartialEq for Statuses {
    fn eq(&self, other: &Statuses) -> bool {
        **self == **other
    }
}

impl Eq for Statuses {}

/// Returns the value of the `Retry-After` header: seconds, rounded up, at least 1.
pub fn seconds_until(end: Stamp, now: Stamp) -> u64 {
    end.0.saturating_sub(now.0).div_ceil(SECOND_NS).max(1)
}
