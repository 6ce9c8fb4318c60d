//! Pages of an account's fills, and the limit on the fills of all accounts.

use protocol::{AccountId, InstrumentId, OrderId, Stamp};

use crate::futures::account::FillOutcome;
use crate::history::Absence;
use crate::{Accounts, Activity, Fill, Page};

pub struct FillPage {
    /// By ascending trade id, each with its outcome if it is on a contract. If both sides of a trade are the account's
    /// own, the taker's comes first.
    pub fills: Vec<(Fill, Option<FillOutcome>)>,
    /// Whether it is certain that no evicted fill belongs in the page.
    pub is_complete: bool,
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
                return self.select_fills(account, instrument, Some(id), page);
            }
            return FillPage { fills: Vec::new(), is_complete: true };
        };
        let end = if order.is_open() { Stamp::NEVER } else { order.updated };
        let lifetime = Page { start: page.start.max(order.created), ..page.up_to(end) };
        let mut found = self.select_fills(account, instrument, Some(id), &lifetime);
        // An order that was placed before the oldest kept fill may still have all of its own.
        let quantities = found.fills.iter().map(|(fill, _)| fill.quantity.0);
        found.is_complete |= quantities.fold(0, u64::saturating_add) == order.executed.0;
        found
    }

    fn select_fills(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        order: Option<OrderId>,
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
    fn fills_in(&self, order: Option<OrderId>, page: &Page) -> Vec<(Fill, Option<FillOutcome>)> {
        // A page without a bound must not read the oldest rows, which may be on the disk or damaged.
        let mut indexes = 0..self.fills.len();
        if page.from > 0 || page.start > Stamp(0) {
            let is_before = |fill: &Fill| fill.trade.0 < page.from || fill.stamp < page.start;
            indexes.start = self.fills.partition_point(is_before);
        }
        if page.end < Stamp::NEVER {
            indexes.end = self.fills.partition_point(|fill| fill.stamp <= page.end);
        }
        page.cut(indexes.filter_map(|index| {
            let fill = self.fills.get(index)?;
            order.is_none_or(|order| fill.order == order).then(|| (fill, self.outcome(index)))
        }))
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
