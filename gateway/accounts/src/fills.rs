//! Pages of an account's fills, and the limit on the fills of all accounts.

use std::ops::Range;

use protocol::{AccountId, InstrumentId, OrderId, Quantity, Stamp};

use crate::fill_index::ROWS_PER_GROUP;
use crate::futures::account::FillOutcome;
use crate::history::Absence;
use crate::page::by_group;
use crate::{Accounts, Activity, Fill, Page};

pub struct FillPage {
    /// By ascending trade id, each with its outcome if it is on a contract. If both sides of a trade are the account's
    /// own, the taker's comes first.
    pub fills: Vec<(Fill, Option<FillOutcome>)>,
    /// Whether it is certain that no evicted fill belongs in the page.
    pub is_complete: bool,
}

/// The order whose fills a query asks for.
#[derive(Clone, Copy)]
struct WantedOrder {
    id: OrderId,
    /// The sum of its fills. It is unknown if the order was evicted.
    executed: Option<Quantity>,
}

impl Accounts {
    /// Returns a page of an account's fills on an instrument, or of the fills of one of its orders.
    pub fn fills_in(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        order: Option<OrderId>,
        page: &Page,
    ) -> FillPage {
        let Some(id) = order else { return self.select_fills(account, instrument, None, page) };
        let Some(order) = self.find(account, instrument, id) else {
            if self.absence(account, instrument, id) == Absence::MayHaveFills {
                let wanted = WantedOrder { id, executed: None };
                return self.select_fills(account, instrument, Some(wanted), page);
            }
            return FillPage { fills: Vec::new(), is_complete: true };
        };
        // Each fill updates its order.
        let lifetime = Page { start: page.start.max(order.created), ..page.up_to(order.updated) };
        let wanted = WantedOrder { id, executed: Some(order.executed) };
        let mut found = self.select_fills(account, instrument, Some(wanted), &lifetime);
        // An order that was placed before the oldest kept fill may still have all of its own.
        let quantities = found.fills.iter().map(|(fill, _)| fill.quantity.0);
        found.is_complete |= quantities.fold(0, u64::saturating_add) == order.executed.0;
        found
    }

    fn select_fills(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        order: Option<WantedOrder>,
        page: &Page,
    ) -> FillPage {
        let account = self.account(account);
        let activity = account.and_then(|account| account.on(instrument));
        let fills = activity.map(|activity| activity.fills_in(order, page)).unwrap_or_default();
        let evicted = account.map_or(Stamp(0), |account| account.gone(instrument).filled);
        let is_complete = evicted == Stamp(0)
            || page.start > evicted
            || !page.is_from_start && fills.len() == page.limit
            || activity.is_some_and(|activity| activity.has_fills_from(page.from));
        FillPage { fills, is_complete }
    }

    /// Evicts fills, and orders with fills, until all accounts together are within their limit. The longest histories
    /// are shortened first, so that busy accounts cost a quiet one nothing.
    pub fn limit_all_fills(&mut self) {
        self.limit_fills_to(self.retention.all_fills_max());
    }

    pub(crate) fn limit_fills_to(&mut self, total_max: usize) {
        let activities = self.accounts.iter().flat_map(|account| account.activity.values());
        let lengths = Vec::from_iter(activities.map(|activity| activity.fills.len()));
        let Some(length_max) = common_limit(lengths, total_max) else { return };
        for account in self.accounts.iter_mut() {
            account.activity.values_mut().for_each(|activity| activity.keep_fills(length_max));
        }
    }
}

/// Returns the greatest limit on each length with which their sum is at most `total_max`, or `None` if none is needed.
fn common_limit(mut lengths: Vec<usize>, total_max: usize) -> Option<usize> {
    if lengths.iter().sum::<usize>() <= total_max {
        return None;
    }
    lengths.sort_unstable();
    let mut left = total_max;
    for (index, length) in lengths.iter().enumerate() {
        let share = left / (lengths.len() - index);
        if *length > share {
            return Some(share);
        }
        left -= length;
    }
    None
}

impl Activity {
    fn fills_in(
        &self,
        order: Option<WantedOrder>,
        page: &Page,
    ) -> Vec<(Fill, Option<FillOutcome>)> {
        let indexes = self.fill_indexes_in(page);
        let with_outcome = |index| Some((self.fills.get(index)?, self.outcome(index)));
        match order {
            None => page.cut(indexes.filter_map(with_outcome)),
            Some(order) => page.cut(self.fill_indexes_of(order, indexes).filter_map(with_outcome)),
        }
    }

    /// The indexes of the fills within the page's bounds, whatever its limit.
    fn fill_indexes_in(&self, page: &Page) -> Range<usize> {
        // A page without a bound must not read the oldest rows, which may be on the disk or damaged.
        let mut indexes = 0..self.fills.len();
        if page.from > 0 || page.start > Stamp(0) {
            let is_before = |fill: &Fill| fill.trade.0 < page.from || fill.stamp < page.start;
            indexes.start = self.fills.partition_point(is_before);
        }
        if page.end < Stamp::NEVER {
            indexes.end = self.fills.partition_point(|fill| fill.stamp <= page.end);
        }
        indexes
    }

    /// Selects the fills of an order. From whichever end it is read, it searches no further once it has them all.
    fn fill_indexes_of(
        &self,
        order: WantedOrder,
        indexes: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = usize> {
        let first_kept = self.fills.numbers().start;
        self.fill_index.borrow_mut().evict_before(first_kept);
        let numbers = first_kept + indexes.start as u64..first_kept + indexes.end as u64;
        let order_of = |number| Some(self.fills.by_number(number)?.order);
        let mut found_quantity = Quantity::ZERO;
        by_group(numbers, ROWS_PER_GROUP).flat_map(move |group| {
            let mut found = Vec::new();
            if order.executed == Some(found_quantity) {
                return found;
            }
            for number in self.fill_index.borrow_mut().candidates(order_of, order.id, group) {
                if let Some(fill) =
                    self.fills.by_number(number).filter(|fill| fill.order == order.id)
                {
                    found_quantity.0 = found_quantity.0.saturating_add(fill.quantity.0);
                    found.push((number - first_kept) as usize);
                }
            }
            found
        })
    }

    fn outcome(&self, fill_index: usize) -> Option<FillOutcome> {
        // The lists end together, but a lost file may have shortened one of them.
        let from_end = self.fills.len() - fill_index;
        self.outcomes.get(self.outcomes.len().checked_sub(from_end)?)
    }

    /// Whether all fills from this trade id on are kept.
    fn has_fills_from(&self, trade: u64) -> bool {
        let before_kept = self.fills.last_evicted().or_else(|| self.fills.front());
        before_kept.is_some_and(|fill| fill.trade.0 < trade)
    }

    fn keep_fills(&mut self, count: usize) {
        self.fills.keep_newest(count);
        self.outcomes.keep_newest(count);
        self.filled.keep_newest(count);
    }
}
