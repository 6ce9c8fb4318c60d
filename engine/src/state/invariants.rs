//! Invariants that hold between commands. They are checked on load, at snapshots, by `verify`, and in tests
//! after every command.

use crate::engine::Engine;
use crate::matching::order_index::OrderIndex;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::ledger::Entry;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::String;
use protocol::{AccountId, Amount, AssetId, OrderId, OrderListId, Side};

/// Returns an error with this message unless the condition is true.
macro_rules! hold {
    ($fact:expr, $($what:tt)+) => {
        if !$fact {
            return Err(format!($($what)+));
        }
    };
}

/// `Ok`, or a description of the violated invariant.
type InvariantResult = Result<(), String>;

impl Engine {
    /// Checks all totals and links.
    ///
    /// # Panics
    /// If an invariant is violated, which is a bug.
    pub fn check_invariants(&self) {
        let result = self.check_all_invariants();
        assert!(result.is_ok(), "the state contradicts itself: {result:?}");
    }

    pub(crate) fn check_all_invariants(&self) -> InvariantResult {
        hold!(self.traded.is_empty(), "trades were not checked for triggers");
        let invalid = self.invalid_fix_connection();
        hold!(invalid.is_none(), "{invalid:?} cannot be logged on");
        self.check_conservation()?;
        self.check_holds()?;
        self.check_books()?;
        self.check_futures()?;
        self.check_short_sales()?;
        self.check_lists()
    }

    /// Every open list has an open order that refers to it, and no order refers to a closed list.
    fn check_lists(&self) -> InvariantResult {
        let extras = self.orders.indexes().filter_map(|index| self.orders.extra(index));
        let named: BTreeSet<OrderListId> =
            extras.map(|extra| extra.list).filter(|list| *list != OrderListId::NONE).collect();
        let open: BTreeSet<OrderListId> = self.lists.iter().map(|list| list.id).collect();
        hold!(named == open, "orders name the lists {named:?}, open are {open:?}");
        Ok(())
    }

    /// Each asset sums to zero over all accounts, and only the venue and futures wallets have negative balances.
    fn check_conservation(&self) -> InvariantResult {
        let mut sums: BTreeMap<AssetId, i128> = BTreeMap::new();
        for Entry { account, asset, balance, .. } in self.ledger.sorted() {
            let sum = sums.entry(asset).or_default();
            let total = sum.checked_add(balance.total().0);
            *sum = total.ok_or_else(|| format!("asset {asset} has no sum"))?;
            let owes = balance.free < Amount::ZERO || balance.locked < Amount::ZERO;
            let may_owe = account == AccountId::VENUE || self.futures.is_wallet(asset);
            hold!(!owes || may_owe, "account {account} owes {balance:?}");
        }
        for (asset, sum) in sums {
            hold!(sum == 0, "asset {asset} sums to {}", Amount(sum));
        }
        Ok(())
    }

    /// `locked = Σ holds`, and every hold has the value that the rules require.
    fn check_holds(&self) -> InvariantResult {
        let mut holds: BTreeMap<(AccountId, AssetId), Amount> = BTreeMap::new();
        let mut owned: BTreeMap<u32, (u32, [Amount; 2])> = BTreeMap::new();
        for index in self.orders.indexes() {
            self.orders.prefetch_lookups_after(index);
            let order = self.orders.get(index);
            let Order { id, account, instrument, side, remaining, owner, .. } = *order;
            let market = self.venue.market(instrument);
            let market = market.ok_or_else(|| format!("order {id} has no instrument"))?;
            let may_be_empty = order.phase == Phase::Pending;
            hold!(may_be_empty || !remaining.is_zero(), "order {id} is open for nothing");
            let needs_days = self.orders.cold(index).time_in_force.needs_trading_days();
            hold!(!needs_days || market.day().is_some(), "order {id} has no trading day");
            let held = self.orders.held(index);
            if self.orders.extra(index).is_some() {
                let due = self.required_hold(index);
                hold!(held == due, "order {id} holds {held}, not {due}");
            }
            let named =
                self.orders.find_by_client_id(owner, &self.orders.cold(index).client_order_id);
            let found = (self.orders.find(id), named) == (Some(index), Some(index));
            hold!(found, "order {id} is not found by its ids");
            let of = self.orders.owned(owner).owner;
            hold!((of.account, of.instrument) == (account, instrument), "order {id} is of {of:?}");
            *holds.entry((account, market.paying_asset(side))).or_default() += held;
            let (count, open) = owned.entry(owner).or_default();
            *count += 1;
            open[side as usize] += remaining.into();
        }
        for Entry { account, asset, balance, .. } in self.ledger.sorted() {
            let (locked, held) = (balance.locked, holds.remove(&(account, asset)));
            let held = held.unwrap_or_default();
            hold!(
                locked == held || self.futures.is_wallet(asset),
                "account {account} has {locked} of asset {asset} locked for {held}"
            );
        }
        hold!(holds.values().all(|held| held.is_zero()), "holds without a balance: {holds:?}");
        for (owner, (count, open)) in owned {
            let listed = self.orders.owned(owner);
            let of = listed.owner;
            hold!(
                (listed.count, listed.open) == (count, open),
                "{of:?} has {count} orders: {open:?}"
            );
            let all = self.orders.of_owner(owner).len();
            hold!(all == count as usize, "{of:?} has {count} orders, listed are {all}");
        }
        let counts = self.venue.accounts.iter().map(|account| u64::from(account.open_orders));
        let (counted, open) = (counts.sum::<u64>(), self.orders.len());
        hold!(counted == open as u64, "accounts count {counted} open orders of {open}");
        Ok(())
    }

    /// Levels match their resting orders, books are not crossed, and every order is stored where its phase
    /// requires.
    fn check_books(&self) -> InvariantResult {
        let mut located = 0;
        for market in &self.venue.markets {
            for side in [Side::Buy, Side::Sell] {
                for level in market.book.levels(side) {
                    let (orders, quantity) =
                        self.sum_of_level(market.book.queue(&self.orders.slab, side, level.price))?;
                    let fits = (orders, quantity) == (level.orders, level.quantity);
                    hold!(fits, "{level:?} has {orders} orders with {quantity}");
                    located += orders as usize;
                }
            }
            let is_crossed = market.book.is_crossed() && !market.is_collecting();
            hold!(!is_crossed, "the book of instrument {} is crossed", market.id);
            if market.contract.is_none() {
                located += market.stops.by_order().len() + market.trailing.by_order().len();
            }
            located += market.awaiting_close.len();
            if let Some(collection) = &market.collection {
                located += collection.buys.len() + collection.sells.len();
            }
        }
        let triggered: BTreeSet<OrderId> = self.triggered.iter().copied().collect();
        for index in self.orders.indexes() {
            let Order { id, phase, .. } = *self.orders.get(index);
            let is_queued = triggered.contains(&id);
            let fits = match phase {
                Phase::Due => is_queued,
                Phase::Pending => self.list_of(index).is_some_and(|list| {
                    list.pending().contains(&id) && is_queued == (list.queued() == Some(id))
                }),
                _ => continue,
            };
            hold!(fits, "order {id} is {phase:?} but is in no book or queue");
            located += 1;
        }
        hold!(
            located == self.orders.len(),
            "{located} of {} orders are in a book or queue",
            self.orders.len()
        );
        Ok(())
    }

    /// Returns the number of orders in a level and their visible quantity.
    fn sum_of_level(
        &self,
        queue: impl Iterator<Item = OrderIndex>,
    ) -> Result<(u32, Amount), String> {
        let (mut orders, mut quantity) = (0, Amount::ZERO);
        for index in queue {
            let (shown, remaining) = (self.orders.shown(index), self.orders.get(index).remaining);
            hold!(shown <= remaining, "{index:?} shows {shown} of {remaining}");
            orders += 1;
            quantity += shown.into();
        }
        Ok((orders, quantity))
    }
}
