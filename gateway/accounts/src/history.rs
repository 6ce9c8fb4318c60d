//! The closed orders of all accounts, and the lists of rows that hold the private history.

use std::borrow::Cow;

use history_files::Blocks;
use protocol::command::ClientOrderId;
use protocol::{AccountId, InstrumentId, OrderId, Stamp};

use crate::closed::NameHash;
use crate::{Accounts, History, Order};

impl Accounts {
    /// Also keeps the closed orders in the table of orders, so that [`Accounts::order`] finds them.
    pub fn unpacked(mut self) -> Accounts {
        self.history = History::RowsAndOrders;
        for activity in self.accounts.iter().flat_map(|account| account.activity.values()) {
            let closed =
                activity.closed.keys().iter().filter_map(|key| activity.closed.order(&key));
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
            return self.account(account)?.on(instrument)?.closed.find(id).map(Cow::Owned);
        };
        (order.account == account && order.instrument == instrument).then_some(Cow::Borrowed(order))
    }

    /// Returns an order whose owner is unknown. It may search the whole history.
    pub fn search(&self, id: OrderId) -> Option<Cow<'_, Order>> {
        if let Some(order) = self.any_order(id) {
            return Some(Cow::Borrowed(order));
        }
        let mut activities = self.accounts.iter().flat_map(|account| account.activity.values());
        activities.find_map(|activity| activity.closed.scan_for(id)).map(Cow::Owned)
    }

    /// Returns an account's kept orders on an instrument, by ascending id. Call it between commands.
    pub fn orders_on(
        &self,
        account: AccountId,
        instrument: InstrumentId,
    ) -> impl DoubleEndedIterator<Item = Cow<'_, Order>> {
        let activity = self.account(account).and_then(|account| account.on(instrument));
        activity.into_iter().flat_map(|activity| activity.all(&self.orders))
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
            None => activity.closed.find_named(name).map(Cow::Owned),
        }
    }

    /// Appends a closed order to its account's history.
    #[inline]
    pub(crate) fn move_to_history(&mut self, id: OrderId, name: NameHash) {
        let Some(order) = self.orders.get(id) else { return };
        let Some(account) = self.accounts.get_mut(order.account) else { return };
        let closed = &mut account.activity(order.instrument, self.retention).closed;
        closed.push(order, name);
        if self.history == History::Rows {
            self.orders.remove(id);
        } else if let Some(evicted) = closed.keys().last_evicted() {
            self.orders.remove(evicted.order);
        }
    }

    /// Returns all lists of rows, by account and instrument. That order is part of the saved format.
    pub fn history_lists(&mut self) -> Vec<&mut Blocks> {
        let mut activities = Vec::new();
        for account in self.accounts.iter_mut() {
            let first = activities.len();
            activities.extend(account.activity.iter_mut().map(|(id, activity)| (*id, activity)));
            activities[first..].sort_unstable_by_key(|(instrument, _)| *instrument);
        }
        activities.into_iter().flat_map(|(_, activity)| activity.lists()).collect()
    }

    /// Takes rows from `rebuilt` in place of those that a load has lost with a file. Both must be as of the same
    /// command, whose time is `now`. Returns the accounts whose history is still shorter than it was.
    pub fn repair_history(&mut self, rebuilt: &Accounts, now: Stamp) -> Vec<AccountId> {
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
