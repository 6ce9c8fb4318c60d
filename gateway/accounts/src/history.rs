//! The closed orders of all accounts, and the lists of rows that hold the private history.

use std::borrow::Cow;

use history_files::Blocks;
use protocol::command::ClientOrderId;
use protocol::{AccountId, InstrumentId, OrderId, Stamp};

use crate::closed_key::NameHash;
use crate::placements::IdUse;
use crate::{Accounts, History, Order, Page};

/// Why an account has no kept order with some id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Absence {
    NeverPlaced,
    /// It was evicted. If the id is too old for its owner to be known, it may also be that of another account.
    WithoutFills,
    /// Like `WithoutFills`, but orders with fills of that age were evicted too.
    MayHaveFills,
}

impl Accounts {
    /// Also keeps the closed orders in the table of orders, so that [`Accounts::order`] finds them.
    pub fn unpacked(mut self) -> Accounts {
        self.history = History::RowsAndOrders;
        let activities = self.accounts.iter().flat_map(|account| account.activity.values());
        for list in activities.flat_map(|activity| activity.closed()) {
            let closed = list.keys().iter().filter_map(|key| list.order(&key));
            closed.for_each(|order| self.orders.insert(order));
        }
        self
    }

    /// An account's order on an instrument, if it is kept.
    pub fn find(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        id: OrderId,
    ) -> Option<Cow<'_, Order>> {
        let Some(order) = self.any_order(id) else {
            return self.account(account)?.on(instrument)?.find_closed(id).map(Cow::Owned);
        };
        (order.account == account && order.instrument == instrument).then_some(Cow::Borrowed(order))
    }

    /// Explains why [`Accounts::find`] has found nothing.
    pub fn absence(&self, account: AccountId, instrument: InstrumentId, id: OrderId) -> Absence {
        let gone = self.account(account).map(|account| account.gone(instrument));
        let Some(gone) = gone.filter(|gone| gone.closed > Stamp(0)) else {
            return Absence::NeverPlaced;
        };
        let may_have_fills = match self.placements.find(id) {
            IdUse::Placed(row) if row.account == account && row.instrument == instrument => {
                row.placed <= gone.placed_with_fills
            }
            IdUse::Placed(_) | IdUse::Unused => return Absence::NeverPlaced,
            IdUse::Unknown => gone.placed_with_fills > Stamp(0),
        };
        if may_have_fills { Absence::MayHaveFills } else { Absence::WithoutFills }
    }

    /// Returns an order whose owner is unknown. For a very old id it asks every account.
    pub fn search(&self, id: OrderId) -> Option<Cow<'_, Order>> {
        if let Some(order) = self.any_order(id) {
            return Some(Cow::Borrowed(order));
        }
        match self.placements.find(id) {
            IdUse::Placed(row) => self.find(row.account, row.instrument, id),
            IdUse::Unused => None,
            IdUse::Unknown => {
                let mut activities = self.iter().flat_map(|account| account.activity.values());
                activities.find_map(|activity| activity.find_closed(id)).map(Cow::Owned)
            }
        }
    }

    /// Returns a page of an account's kept orders on an instrument, by ascending id. The page's times refer to when they
    /// were placed. Call it between commands.
    pub fn orders_in(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        page: &Page,
    ) -> Vec<Cow<'_, Order>> {
        let activity = self.account(account).and_then(|account| account.on(instrument));
        activity.map(|activity| activity.orders_in(page, &self.orders)).unwrap_or_default()
    }

    /// Returns the open order with this client order id, or else the one that was closed last.
    pub fn find_named(
        &self,
        account: AccountId,
        instrument: InstrumentId,
        name: &ClientOrderId,
    ) -> Option<Cow<'_, Order>> {
        let activity = self.account(account)?.on(instrument)?;
        let is_wanted = |order: &&Order| {
            order.account == account
                && order.instrument == instrument
                && order.client_order_id == *name
        };
        let mut just_closed = self.just_closed.iter().filter_map(|id| self.orders.get(*id));
        match activity.find_open(name, &self.orders).or_else(|| just_closed.rfind(is_wanted)) {
            Some(order) => Some(Cow::Borrowed(order)),
            None => activity.find_closed_named(name).map(Cow::Owned),
        }
    }

    /// Evicts an account's closed lists above the limit, oldest first.
    pub(crate) fn evict_lists(&mut self, id: AccountId) {
        let kept = self.retention;
        while let Some(list) =
            self.account(id).and_then(|account| account.lists.excess(kept.closed_orders_max))
        {
            let mut legs = list.legs().filter_map(|leg| self.find(id, list.instrument, leg.order));
            let has_fills = legs.any(|order| order.has_fills());
            drop(legs);
            if let Some(account) = self.accounts.get_mut(id) {
                account.lists.evict_excess(has_fills, kept.executed_max());
            }
        }
    }

    /// Appends a closed order to its account's history.
    #[inline]
    pub(crate) fn move_to_history(&mut self, id: OrderId, name: NameHash) {
        let Some(order) = self.orders.get(id) else { return };
        let Some(account) = self.accounts.get_mut(order.account) else { return };
        let activity = account.activity(order.instrument, self.retention);
        let closed = if order.has_fills() { &mut activity.filled } else { &mut activity.unfilled };
        closed.push(order, name);
        if self.history == History::Rows {
            self.orders.remove(id);
        } else if let Some(evicted) = closed.keys().last_evicted() {
            self.orders.remove(evicted.order);
        }
    }

    /// Returns all lists of rows, by account and instrument. That order is part of the saved format.
    pub fn history_lists(&mut self) -> Vec<&mut Blocks> {
        self.saved_lists(true)
    }

    /// Views up to version 0.11 have neither placements nor separate lists for orders with fills.
    pub(crate) fn saved_lists(&mut self, has_placements: bool) -> Vec<&mut Blocks> {
        let mut activities = Vec::new();
        for account in self.accounts.iter_mut() {
            let first = activities.len();
            activities.extend(account.activity.iter_mut().map(|(id, activity)| (*id, activity)));
            activities[first..].sort_unstable_by_key(|(instrument, _)| *instrument);
        }
        let lists = activities.into_iter().flat_map(|(_, activity)| activity.lists(has_placements));
        lists.chain(has_placements.then_some(self.placements.rows.blocks())).collect()
    }

    /// Takes rows from `rebuilt` in place of those that a load has lost with a file. Both must be as of the same
    /// command, whose time is `now`. Returns the accounts whose history is still shorter than it was.
    pub fn repair_history(&mut self, rebuilt: &Accounts, now: Stamp) -> Vec<AccountId> {
        self.placements.rows.repair_from(&rebuilt.placements.rows);
        let mut shortened = Vec::new();
        for account in self.accounts.iter_mut() {
            for (instrument, activity) in &mut account.activity {
                let rebuilt =
                    rebuilt.account(account.id).and_then(|account| account.on(*instrument));
                if activity.repair(rebuilt, now) {
                    shortened.push(account.id);
                }
            }
        }
        shortened.sort_unstable();
        shortened.dedup();
        shortened
    }
}
