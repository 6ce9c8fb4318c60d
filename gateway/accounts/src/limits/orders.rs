//! The unfilled-order count: orders that an account has placed and that have not begun to trade.
//!
//! Source: Binance's "Spot Unfilled Order Count Rules". An accepted order counts 1. Its first fill lowers the
//! count by 1 if the order was the taker, and by 5 if it was the maker. That applies to the current windows,
//! regardless of when the order was placed, and never goes below 0. Cancels, expiries and later fills do not
//! change the count. Binance may refund more for large fills; that is not implemented, because it publishes
//! no numbers.
//!
//! An order that its client moves under a new client order id counts 1 again, as a cancel-replace does.

use protocol::saved::{LoadError, Writer, load};
use protocol::{AccountId, Event, RateLimitInterval, RateLimitKind, Record, Stamp, record};
use rustc_hash::FxHashMap;

use super::windows::Windows;
use super::{RateLimitStatus, Rule, Rules, Statuses, seconds_until};

/// The version of the saved format, which covers everything after the first four bytes.
const FORMAT: u32 = 1;

record! { 0x03a0, length 21,
    /// An account's count in one window.
    pub struct OrderCount {
        pub account: AccountId,
        pub interval: RateLimitInterval,
        pub interval_count: u32,
        pub window: u64,
        pub count: u32,
    }
}

/// The amounts by which an order's first fill lowers the count.
pub const FIRST_FILL_AS_TAKER: u32 = 1;
pub const FIRST_FILL_AS_MAKER: u32 = 5;

/// The rejection of a new order because of the account's limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooManyOrders {
    pub limit: u32,
    pub interval: RateLimitInterval,
    pub interval_count: u32,
    pub retry_at: Stamp,
    pub retry_after_seconds: u64,
}

/// The unfilled-order counts of all accounts: a view of the events.
#[derive(Debug, Clone, Default)]
pub struct OrderCounts {
    accounts: FxHashMap<AccountId, Windows>,
}

impl OrderCounts {
    pub fn new() -> OrderCounts {
        OrderCounts::default()
    }

    /// Serializes the counts ([`protocol::saved`]).
    pub fn save(&self, rules: &Rules) -> Vec<u8> {
        let mut writer = Writer::default();
        let mut accounts: Vec<_> = self.accounts.iter().collect();
        accounts.sort_unstable_by_key(|(account, _)| **account);
        for (account, windows) in accounts {
            for rule in rules.of(RateLimitKind::Orders) {
                let Some((window, count)) = windows.last(rule) else { continue };
                let (interval, interval_count) = (rule.interval, rule.interval_count);
                let account = *account;
                writer.write(&OrderCount { account, interval, interval_count, window, count });
            }
        }
        writer.finish(FORMAT)
    }

    /// Reads what [`OrderCounts::save`] wrote. Counts of limits that no longer exist are ignored.
    pub fn load(bytes: &[u8], rules: &Rules) -> Result<OrderCounts, LoadError> {
        let mut counts = OrderCounts::default();
        load(bytes, FORMAT, |view| {
            if view.kind != OrderCount::KIND {
                return Ok(false);
            }
            let it: OrderCount = view.decode()?;
            let is_it = |rule: &&Rule| {
                (rule.interval, rule.interval_count) == (it.interval, it.interval_count)
            };
            if let Some(rule) = rules.of(RateLimitKind::Orders).iter().find(is_it) {
                let windows = counts.accounts.entry(it.account).or_default();
                windows.set(rule, (it.window, it.count));
            }
            Ok(true)
        })?;
        Ok(counts)
    }

    /// Applies one event.
    #[inline]
    pub fn apply(&mut self, rules: &Rules, event: &Event, stamp: Stamp) {
        match event {
            _ if let Some(opened) = event.opened_order() => {
                self.accepted(rules, opened.request.account, stamp)
            }
            Event::OrderRenamed(it) => self.accepted(rules, it.account, stamp),
            Event::OrderFilled(it) if it.cumulative_quantity == it.quantity => {
                self.first_filled(rules, it.account, it.is_maker, stamp);
            }
            _ => {}
        }
    }

    /// Counts an accepted order. Each leg of a list counts.
    pub fn accepted(&mut self, rules: &Rules, account: AccountId, now: Stamp) {
        let windows = self.accounts.entry(account).or_default();
        for rule in rules.of(RateLimitKind::Orders) {
            windows.add(rule, 1, now);
        }
    }

    /// Records the first fill of an order. Must not be called for its later fills.
    pub fn first_filled(&mut self, rules: &Rules, account: AccountId, is_maker: bool, now: Stamp) {
        let given_back = if is_maker { FIRST_FILL_AS_MAKER } else { FIRST_FILL_AS_TAKER };
        if let Some(windows) = self.accounts.get_mut(&account) {
            for rule in rules.of(RateLimitKind::Orders) {
                windows.subtract(rule, given_back, now);
            }
        }
    }

    /// Checks whether a request may place `orders` more orders (0 if it places none), given that `in_flight`
    /// orders are sent and not yet accepted.
    ///
    /// # Errors
    ///
    /// Returns the exceeded limit whose window ends last.
    pub fn may_place(
        &self,
        rules: &Rules,
        account: AccountId,
        orders: u32,
        in_flight: u32,
        now: Stamp,
    ) -> Result<(), TooManyOrders> {
        let counts = self.counts(rules, account, now);
        let list = rules.of(RateLimitKind::Orders).iter().zip(counts.iter());
        let exceeded = list.filter(|(_, status)| {
            orders > 0
                && status.count.saturating_add(in_flight).saturating_add(orders) > status.limit
        });
        let last = exceeded
            .map(|(rule, status)| (rule.window_end(now), status))
            .max_by_key(|(end, _)| *end);
        let Some((end, status)) = last else { return Ok(()) };
        let RateLimitStatus { limit, interval, interval_count, .. } = *status;
        let retry_after_seconds = seconds_until(end, now);
        Err(TooManyOrders { limit, interval, interval_count, retry_at: end, retry_after_seconds })
    }

    /// For the headers `X-MBX-ORDER-COUNT-*`, `GET rateLimit/order` and `rateLimits`.
    pub fn counts(&self, rules: &Rules, account: AccountId, now: Stamp) -> Statuses {
        let windows = self.accounts.get(&account);
        Statuses::of(rules.of(RateLimitKind::Orders), |rule| {
            windows.map_or(0, |windows| windows.count(rule, now))
        })
    }
}
