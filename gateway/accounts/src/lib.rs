//! Private views, built from events: accounts, balances, keys, orders and fills.
//!
//! Lookups leave out futures unless their names say otherwise (`any_order`, `all_open`, `all_balances`), so a
//! spot API cannot show them by mistake.
//!
//! **Invariants:** an open order is never evicted. The newest closed orders and fills are kept, up to the
//! limits of [`Kept`]. Orders without fills never evict one with fills.

#[macro_use]
extern crate protocol;

mod activity;
mod closed;
mod closed_key;
mod fill_index;
mod fills;
mod futures;
mod futures_events;
mod history;
mod id_index;
pub mod ids;
mod index;
mod index_budget;
pub mod limits;
mod lists;
mod lookahead;
mod order;
mod order_rows;
mod page;
mod placements;
mod prefetch;
mod retention;
mod row_index;
mod set_back;
mod shards;
mod short_sales;
mod snapshot;
mod stock_positions;
mod table;
#[cfg(test)]
mod tests;

pub use activity::{Activity, Amendment, Fill, Gone, Prevented};
pub use fills::FillPage;
pub use futures::account::{FillOutcome, FuturesAccount, Settings, Wallet};
pub use futures::algos::AlgoOrder;
pub use futures::income::{Income, IncomeKind};
pub use futures::margin::{MarginSummary, OpenNotionals, PositionFigures};
pub use history::Absence;
pub use index::FrozenOrders;
pub use index_budget::with_index_slice;
pub use lists::{Leg, Lists, OrderList};
pub use order::Order;
pub use page::{Owner, Page};
pub use retention::Kept;
pub use row_index::RowIndex;
pub use set_back::set_time_back;
pub use shards::Shards;
pub use short_sales::ShortSales;
pub use snapshot::FrozenAccounts;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use protocol::command::{AccountName, ClientOrderId, KEY_MATERIAL_LENGTH_MAX, VenueLimits};
use protocol::event::{
    BalanceChanged, FeesSet, KeyAdded, MatchPrevented, OrderAmended, OrderClosed, OrderDetailsSet,
    OrderFilled, OrderListDone,
};
use protocol::futures::{ContractOptionsSet, ContractTerms, ContractTermsSet};
use protocol::{
    AccountId, Amount, ApiKey, AssetId, Bytes, Event, FeeScope, InstrumentId, KeyKind, OrderId,
    OrderListId, Price, Quantity, Sequence, Side, Stamp,
};
use rustc_hash::{FxHashMap, FxSeededState};

use closed_key::NameHash;
use futures::contracts::Contracts;
use index::Orders;
use placements::Placements;
use retention::push_bounded;
use table::AccountTable;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Balance {
    pub free: Amount,
    pub locked: Amount,
}

#[derive(Debug, Clone)]
pub struct Account {
    pub id: AccountId,
    pub name: AccountName,
    pub trade_group: u32,
    /// Set of bits of [`protocol::command::account_permission`].
    pub permissions: u8,
    /// Spot balances. The wallets are in `futures`.
    pub balances: BTreeMap<AssetId, Balance>,
    pub futures: FuturesAccount,
    pub updated: Stamp,
    pub lists: Lists,
    /// The account's history is known from this time on. Of older orders only those still open then are
    /// known.
    known_from: Stamp,
    activity: FxHashMap<InstrumentId, Activity>,
}

impl Account {
    pub fn may(&self, permission: u8) -> bool {
        self.permissions & permission != 0
    }

    pub fn on(&self, instrument: InstrumentId) -> Option<&Activity> {
        self.activity.get(&instrument)
    }

    /// The instruments on which it has closed orders, the one with the latest first.
    pub fn recent_instruments(&self) -> Vec<InstrumentId> {
        let mut latest =
            Vec::from_iter(self.activity.iter().filter_map(|(instrument, activity)| {
                let last = activity.closed().into_iter().filter_map(|list| list.keys().back());
                Some((last.max_by_key(|key| (key.closed, key.order))?.order, *instrument))
            }));
        latest.sort_unstable();
        latest.into_iter().rev().map(|(_, instrument)| instrument).collect()
    }

    fn activity(&mut self, instrument: InstrumentId, kept: Kept) -> &mut Activity {
        let begin = || Activity::new((self.id, instrument), kept, Gone::before(self.known_from));
        self.activity.entry(instrument).or_insert_with(begin)
    }

    /// Returns the extent of the account's evicted history on an instrument.
    pub fn gone(&self, instrument: InstrumentId) -> Gone {
        self.on(instrument).map_or(Gone::before(self.known_from), Activity::gone)
    }

    /// Returns the ids of the open orders on all spot symbols, ascending.
    pub fn open(&self) -> Vec<OrderId> {
        self.open_orders(false)
    }

    /// Like [`Account::open`], with the orders on contracts.
    pub fn all_open(&self) -> Vec<OrderId> {
        self.open_orders(true)
    }

    /// The length of [`Account::all_open`].
    pub fn all_open_count(&self) -> usize {
        self.activity.values().map(Activity::open_count).sum()
    }

    /// Returns the instruments on which it has open orders, conditional ones included.
    pub fn instruments_with_orders(&self) -> impl Iterator<Item = InstrumentId> {
        let plain = self.activity.iter().filter(|(_, activity)| activity.open_count() > 0);
        let conditional = self.futures.open_algos().map(|algo| algo.request.instrument);
        plain.map(|(instrument, _)| *instrument).chain(conditional)
    }

    fn open_orders(&self, with_contracts: bool) -> Vec<OrderId> {
        let activities = self.activity.values().filter(|it| with_contracts || !it.is_contract);
        let mut open: Vec<OrderId> = activities.flat_map(|it| it.open.keys().copied()).collect();
        open.sort_unstable();
        open
    }

    /// Returns the spot balances, then the wallets. A wallet's cross part is free, and the isolated part locked.
    pub fn all_balances(&self) -> impl Iterator<Item = (AssetId, Balance)> + '_ {
        let wallets = self.futures.wallets.iter();
        let wallets =
            wallets.map(|(id, it)| (*id, Balance { free: it.cross, locked: it.isolated }));
        self.balances.iter().map(|(id, balance)| (*id, *balance)).chain(wallets)
    }
}

/// An API key.
#[derive(Debug, Clone)]
pub struct Key {
    pub account: AccountId,
    pub kind: KeyKind,
    /// Set of bits of `key_permission`.
    pub permissions: u8,
    /// As stored in the log: an encrypted secret, or a public key.
    pub material: Bytes<KEY_MATERIAL_LENGTH_MAX>,
    /// Since when the key has belonged to this account with this secret.
    pub added: Stamp,
}

impl Key {
    pub const fn may(&self, permission: u8) -> bool {
        self.permissions & permission != 0
    }
}

/// Commission rates in units of 10^-8.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Rates {
    pub maker: u32,
    pub taker: u32,
}

#[derive(Debug, Clone, Default)]
struct Fees {
    venue: Rates,
    instruments: FxHashMap<InstrumentId, Rates>,
    accounts: FxHashMap<AccountId, Rates>,
    /// The accounts that pay their commission in BNB.
    bnb_burn: BTreeSet<AccountId>,
    charges_in_quote: bool,
}

impl Fees {
    /// Passes each rate to the callback as the event that would set it, in a fixed order.
    fn each(&self, mut callback: impl FnMut(FeesSet)) {
        let set = |scope, instrument, account, rates: Rates| {
            let Rates { maker, taker } = rates;
            FeesSet { scope, instrument, account, maker, taker }
        };
        callback(set(FeeScope::Venue, InstrumentId::NONE, AccountId::NONE, self.venue));
        let instruments: BTreeMap<_, _> = self.instruments.iter().collect();
        for (instrument, rates) in instruments {
            callback(set(FeeScope::Instrument, *instrument, AccountId::NONE, *rates));
        }
        let accounts: BTreeMap<_, _> = self.accounts.iter().collect();
        for (account, rates) in accounts {
            callback(set(FeeScope::Account, InstrumentId::NONE, *account, *rates));
        }
    }
}

/// How closed orders and fills are kept once their command has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum History {
    Rows,
    /// The closed orders also stay in the table of orders.
    RowsAndOrders,
    /// No account has an [`Activity`].
    None,
}

/// All accounts.
#[derive(Debug, Clone)]
pub struct Accounts {
    retention: Kept,
    seed: usize,
    accounts: AccountTable<Account>,
    /// Without history the spot balances are here, where one is found faster, and not in the accounts.
    balances: Shards<FxHashMap<(AccountId, AssetId), Balance>, 256>,
    names: HashMap<AccountName, AccountId>,
    pub keys: HashMap<ApiKey, Key, FxSeededState>,
    orders: Orders,
    placements: Placements,
    fees: Fees,
    pub limits: VenueLimits,
    pub short_sales: ShortSales,
    history: History,
    /// The orders that the current command has closed.
    just_closed: Vec<OrderId>,
    /// The accounts with more closed order lists than the limit.
    overfull_lists: Vec<AccountId>,
    contracts: Contracts,
    /// The terms of the order whose `OrderAccepted` comes next.
    next_terms: Option<ContractTermsSet>,
    next_options: Option<ContractOptionsSet>,
    next_details: Option<OrderDetailsSet>,
    /// The current command.
    sequence: Sequence,
    /// How far all forced promotions together have moved the ids of income ahead.
    pub skipped_ids: u64,
}

impl Accounts {
    /// Creates empty views. `seed` seeds the hash maps whose keys clients choose.
    pub fn new(retention: Kept, seed: usize) -> Accounts {
        Accounts {
            retention,
            seed,
            accounts: AccountTable::new(),
            balances: Shards::default(),
            names: HashMap::new(),
            keys: HashMap::with_hasher(FxSeededState::with_seed(seed)),
            orders: Orders::default(),
            placements: Placements::new(retention.placements_max()),
            fees: Fees::default(),
            limits: VenueLimits::default(),
            short_sales: ShortSales::default(),
            history: History::Rows,
            just_closed: Vec::new(),
            overfull_lists: Vec::new(),
            contracts: Contracts::default(),
            next_terms: None,
            next_options: None,
            next_details: None,
            sequence: Sequence(0),
            skipped_ids: 0,
        }
    }

    /// Returns a copy that has only what responses and execution reports need. It keeps no fills, finds orders only
    /// by id, and drops an order when its command has closed it and its list is done.
    pub fn without_history(&self) -> Accounts {
        let copy = |it: &Account| Account {
            balances: BTreeMap::new(),
            futures: it.futures.clone(),
            lists: it.lists.clone(),
            activity: FxHashMap::default(),
            ..*it
        };
        let mut orders = Orders::default();
        let open = self.orders.iter().filter(|order| order.is_open());
        open.for_each(|order| orders.insert(order.clone()));
        let lists = self.accounts.iter().flat_map(|account| account.lists.iter());
        for list in lists.filter(|list| !list.is_done) {
            let legs =
                list.legs().filter_map(|leg| self.find(list.account, list.instrument, leg.order));
            legs.for_each(|order| orders.insert(order.into_owned()));
        }
        let mut accounts = AccountTable::new();
        self.iter().for_each(|account| accounts.add(account.id, copy(account)));
        let mut balances = Shards::<FxHashMap<_, _>, _>::default();
        for account in self.iter() {
            let own =
                account.balances.iter().map(|(asset, balance)| ((account.id, *asset), *balance));
            balances.of_mut(account.id.0.into()).extend(own);
        }
        Accounts {
            accounts,
            balances,
            names: self.names.clone(),
            keys: self.keys.clone(),
            orders,
            placements: Placements::new(0),
            fees: self.fees.clone(),
            short_sales: self.short_sales.clone(),
            history: History::None,
            just_closed: Vec::new(),
            overfull_lists: Vec::new(),
            contracts: self.contracts.clone(),
            ..*self
        }
    }

    fn has_open_list(&self, order: &Order) -> bool {
        self.list_of(order).is_some_and(|list| !list.is_done)
    }

    #[inline]
    pub fn account(&self, id: AccountId) -> Option<&Account> {
        self.accounts.get(id)
    }

    pub fn by_name(&self, name: &str) -> Option<&Account> {
        let name = AccountName::new(name).ok()?;
        self.accounts.get(*self.names.get(&name)?)
    }

    /// Returns the accounts by ascending id.
    pub fn iter(&self) -> impl Iterator<Item = &Account> {
        self.accounts.iter()
    }

    /// Returns a spot balance, also in a copy without history.
    #[inline]
    pub fn balance(&self, account: &Account, asset: AssetId) -> Balance {
        self.balances
            .of(account.id.0.into())
            .get(&(account.id, asset))
            .or_else(|| account.balances.get(&asset))
            .copied()
            .unwrap_or_default()
    }

    /// Returns a spot order that is open, or closed by the current command. For others use [`Accounts::find`]. A copy
    /// without history also has the closed orders of open lists.
    #[inline]
    pub fn order(&self, id: OrderId) -> Option<&Order> {
        self.orders.get(id).filter(|order| order.contract.is_none())
    }

    /// The highest id of an open order. It visits all of them.
    pub fn newest_open_order(&self) -> OrderId {
        self.orders.iter().map(|order| order.id).max().unwrap_or(OrderId::NONE)
    }

    /// Like [`Accounts::order`], and returns orders on contracts too.
    pub fn any_order(&self, id: OrderId) -> Option<&Order> {
        self.orders.get(id)
    }

    /// The orders of [`Accounts::any_order`] as they are now, for a reader that takes long. It copies none.
    pub fn frozen_orders(&self) -> FrozenOrders {
        self.orders.freeze()
    }

    /// Returns the list that an order belongs to, if it is kept.
    pub fn list_of(&self, order: &Order) -> Option<&OrderList> {
        order.is_of_list().then(|| self.list(order.account, order.list))?
    }

    pub fn list(&self, account: AccountId, id: OrderListId) -> Option<&OrderList> {
        self.accounts.get(account)?.lists.get(id)
    }

    /// The rates of an account on an instrument (docs/internals/rules.md, §2).
    pub fn rates(&self, account: AccountId, instrument: InstrumentId) -> Rates {
        let own = self.fees.accounts.get(&account);
        own.or_else(|| self.fees.instruments.get(&instrument)).copied().unwrap_or(self.fees.venue)
    }

    /// Returns the rates of an account on instruments that have no rates of their own.
    pub fn rates_anywhere(&self, account: AccountId) -> Rates {
        self.fees.accounts.get(&account).copied().unwrap_or(self.fees.venue)
    }

    /// Whether an account pays its commission in BNB when it can.
    pub fn burns_bnb(&self, account: AccountId) -> bool {
        self.fees.bnb_burn.contains(&account)
    }

    /// Whether spot commission is charged in the quote asset, which excludes paying it in BNB.
    pub fn charges_in_quote(&self) -> bool {
        self.fees.charges_in_quote
    }

    /// Applies one event.
    #[inline]
    pub fn apply(&mut self, event: &Event, stamp: Stamp) {
        match event {
            Event::BalanceChanged(event) => self.balance_changed(event, stamp),
            Event::CommandBegan(event) => self.sequence = event.sequence,
            Event::CommandAnswered(_) | Event::BookChanged(_) | Event::Trade(_) => {}
            _ => self.apply_other(event, stamp),
        }
    }

    fn apply_other(&mut self, event: &Event, stamp: Stamp) {
        match event {
            Event::OrderAccepted(event) => {
                self.restore(Order::of(event.order, &event.request, stamp));
            }
            Event::OrderAcceptedWithTerms(event) => {
                self.restore(Order::with_terms(event, stamp));
            }
            Event::OrderDetailsSet(event) => self.next_details = Some(*event),
            Event::OrderFilled(event) => self.order_filled(event, stamp),
            Event::OrderClosed(event) => self.order_closed(event, stamp),
            Event::OrderTriggered(event) => {
                self.change(event.order, |order| order.trigger(stamp));
            }
            Event::OrderActivated(event) => {
                self.change(event.order, |order| order.activate(event, stamp));
            }
            Event::OrderPegged(event) => {
                self.change(event.order, |order| order.pegged_price = event.price);
            }
            Event::OrderRefused(event) => {
                self.change(event.order, |order| order.refusal = Some(event.reason));
            }
            Event::TrailingStarted(event) => {
                self.change(event.order, |order| order.trailing = Some(stamp));
            }
            Event::OrderReplaced(event) => {
                self.change(event.order, |order| order.replace(event, stamp));
            }
            Event::OrderDetailsChanged(event) => {
                self.change(event.order, |order| order.change_details(event));
            }
            Event::OrderRenamed(event) => self.rename(event.order, &event.client_order_id),
            Event::OrderAmended(event) => self.order_amended(event, stamp),
            Event::MatchPrevented(event) => self.match_prevented(event, stamp),
            Event::OrderListAccepted(event) => self.restore_list(OrderList::of(event, stamp)),
            Event::OrderListDone(event) => self.order_list_done(event, stamp),
            Event::AccountDefined(event) => {
                self.names.insert(event.name, event.account);
                let account = Account {
                    id: event.account,
                    name: event.name,
                    trade_group: 0,
                    permissions: 0,
                    balances: BTreeMap::new(),
                    futures: FuturesAccount::default(),
                    updated: stamp,
                    lists: Lists::new(self.seed),
                    known_from: Stamp(0),
                    activity: FxHashMap::default(),
                };
                self.accounts.add(event.account, account);
                if let Some(account) = self.accounts.get_mut(event.account) {
                    account.trade_group = event.trade_group;
                    account.permissions = event.permissions;
                }
            }
            Event::KeyAdded(event) => self.key_added(event, stamp),
            Event::KeyRemoved(event) => {
                self.keys.remove(&event.key);
            }
            Event::FeesSet(event) => {
                let rates = Rates { maker: event.maker, taker: event.taker };
                match event.scope {
                    FeeScope::Venue => self.fees.venue = rates,
                    FeeScope::Instrument if event.is_removal() => {
                        self.fees.instruments.remove(&event.instrument);
                    }
                    FeeScope::Account if event.is_removal() => {
                        self.fees.accounts.remove(&event.account);
                    }
                    FeeScope::Instrument => {
                        self.fees.instruments.insert(event.instrument, rates);
                    }
                    FeeScope::Account => {
                        self.fees.accounts.insert(event.account, rates);
                    }
                }
            }
            Event::BnbBurnSet(event) => {
                match event.is_enabled {
                    true => self.fees.bnb_burn.insert(event.account),
                    false => self.fees.bnb_burn.remove(&event.account),
                };
            }
            Event::CommissionAssetSet(event) => self.fees.charges_in_quote = event.is_quote,
            Event::VenueLimitsSet(event) => self.limits = event.limits,
            Event::MarginRatesSet(_)
            | Event::LendingTermsSet(_)
            | Event::LoanChanged(_)
            | Event::BuyInSet(_)
            | Event::BuyInEnded(_) => self.short_sales.apply(event),
            _ => _ = self.apply_futures(event, stamp),
        }
    }

    /// Restores an open order that was accepted before the oldest event that the log still has.
    pub fn restore(&mut self, mut order: Order) {
        order.contract = self.take_terms(&mut order);
        if let Some(set) = self.next_details.take_if(|set| set.order == order.id) {
            order.details = Some(Box::new(set.details));
        }
        let (id, name) = (order.id, order.client_order_id);
        let Some(account) = self.accounts.get_mut(order.account) else { return };
        if order.is_of_list() {
            account.lists.set_leg_name(order.list, id, name, order.updated);
        }
        if self.history != History::None {
            let activity = account.activity(order.instrument, self.retention);
            activity.is_contract = order.contract.is_some();
            activity.open.insert(id, NameHash::of(&name));
            self.placements.push(&order);
        }
        self.orders.insert(order);
    }

    /// Restores an open order list. Its orders are restored afterwards.
    pub fn restore_list(&mut self, list: OrderList) {
        if let Some(account) = self.accounts.get_mut(list.account) {
            account.lists.add(list);
        }
    }

    /// Returns the time up to which the account's closed orders are unknown, because the views began at a
    /// snapshot.
    pub fn known_from(&self, account: AccountId) -> Stamp {
        self.accounts.get(account).map_or(Stamp(0), |account| account.known_from)
    }

    /// Marks what was closed up to `stamp` as unknown, including order lists up to `last`.
    /// Income so far is dropped: a snapshot repeats old transfers, but not their times.
    pub fn begin_after(&mut self, stamp: Stamp, last: OrderListId) {
        self.placements.clear();
        for account in self.accounts.iter_mut() {
            account.known_from = stamp;
            account.futures.clear_income();
            account.lists.begin_after(stamp, last);
            account.activity.values_mut().for_each(|it| it.missing = Gone::before(stamp));
        }
    }

    fn key_added(&mut self, event: &KeyAdded, stamp: Stamp) {
        // A change of permissions does not make it a new key, so sessions that logged on with it stay valid.
        let is_same = |it: &&Key| (it.account, it.material) == (event.account, event.material);
        let added = self.keys.get(&event.key).filter(is_same).map_or(stamp, |it| it.added);
        let key = Key {
            account: event.account,
            kind: event.kind,
            permissions: event.permissions,
            material: event.material,
            added,
        };
        self.keys.insert(event.key, key);
    }

    fn balance_changed(&mut self, event: &BalanceChanged, stamp: Stamp) {
        let Some(account) = self.accounts.get_mut(event.account) else { return };
        if self.contracts.is_wallet(event.asset) {
            let wallet = Wallet { cross: event.free, isolated: event.locked, updated: stamp };
            account.futures.wallets.insert(event.asset, wallet);
            return;
        }
        account.updated = stamp;
        let balance = Balance { free: event.free, locked: event.locked };
        if self.history == History::None {
            let shard = self.balances.of_mut(event.account.0.into());
            *shard.entry((event.account, event.asset)).or_default() = balance;
        } else if let Some(known) = account.balances.get_mut(&event.asset) {
            *known = balance;
        } else {
            account.balances.insert(event.asset, balance);
        }
    }

    fn activity(&mut self, account: AccountId, instrument: InstrumentId) -> Option<&mut Activity> {
        if self.history == History::None {
            return None;
        }
        Some(self.accounts.get_mut(account)?.activity(instrument, self.retention))
    }

    fn change(&mut self, order: OrderId, change: impl FnOnce(&mut Order)) {
        if let Some(order) = self.orders.get_mut(order) {
            change(order);
        }
    }

    fn order_list_done(&mut self, event: &OrderListDone, stamp: Stamp) {
        let Some(account) = self.accounts.get_mut(event.account) else { return };
        if self.history == History::None
            && let Some(list) = account.lists.get(event.list)
        {
            self.just_closed.extend(list.legs().map(|leg| leg.order));
        }
        if account.lists.done(event.list, stamp, self.retention.closed_orders_max) {
            self.overfull_lists.push(event.account);
        }
    }

    fn order_filled(&mut self, event: &OrderFilled, stamp: Stamp) {
        let Some(order) = self.orders.get_mut(event.order) else { return };
        let quote = event.cumulative_quote - order.executed_quote;
        order.fill(event, stamp);
        let (is_open, list, contract) = (order.is_open(), order.list, order.contract);
        let fill = Fill {
            trade: event.trade,
            order: event.order,
            list,
            price: event.price,
            quantity: event.quantity,
            quote,
            commission: event.commission,
            commission_asset: event.commission_asset,
            side: event.side,
            is_maker: event.is_maker,
            stamp,
        };
        if let Some(activity) = self.activity(event.account, event.instrument) {
            activity.fills.push(&fill);
        }
        if let Some(terms) = contract {
            self.contract_filled(event, terms.position_side, stamp);
        }
        if !is_open {
            self.closed(event.account, event.instrument, event.order);
        }
    }

    fn order_closed(&mut self, event: &OrderClosed, stamp: Stamp) {
        let Some(order) = self.orders.get_mut(event.order) else { return };
        order.close(event, stamp);
        self.closed(event.account, event.instrument, event.order);
    }

    /// Removes an order from the open orders. It is kept at least until its command ends, because the
    /// command's response and execution reports need it.
    fn closed(&mut self, account: AccountId, instrument: InstrumentId, order: OrderId) {
        if self.history == History::None {
            return self.just_closed.push(order);
        }
        let Some(of) = self.accounts.get_mut(account) else { return };
        let Some(activity) = of.activity.get_mut(&instrument) else { return };
        let Some(closed) = self.orders.get(order) else { return };
        if closed.is_liquidation() || closed.is_deleveraging() {
            let kept = self.retention.closed_orders_max;
            push_bounded(&mut of.futures.liquidations, closed.clone(), kept);
        }
        if activity.open.remove(&order).is_some() {
            self.just_closed.push(order);
        }
    }

    /// Called when a command ends. Moves its closed orders to the history, and evicts the lists above the limit.
    #[inline]
    pub fn settle(&mut self) {
        if !self.just_closed.is_empty() || !self.overfull_lists.is_empty() {
            self.evict();
        }
    }

    fn evict(&mut self) {
        while let Some(account) = self.overfull_lists.pop() {
            self.evict_lists(account);
        }
        for index in 0..self.just_closed.len() {
            let id = self.just_closed[index];
            let Some(order) = self.orders.get(id) else { continue };
            if self.history != History::None {
                self.move_to_history(id, NameHash::of(&order.client_order_id));
            } else if !order.is_open() && !self.has_open_list(order) {
                self.orders.remove(id);
            }
        }
        self.just_closed.clear();
    }

    fn order_amended(&mut self, event: &OrderAmended, stamp: Stamp) {
        self.rename(event.order, &event.client_order_id);
        let Some(list) = self.orders.get(event.order).map(|order| order.list) else { return };
        let Some(account) = self.accounts.get_mut(event.account) else { return };
        account.lists.set_leg_name(list, event.order, event.client_order_id, stamp);
        self.change(event.order, |order| order.amend(event, stamp));
        if let Some(activity) = self.activity(event.account, event.instrument) {
            activity.amendments.push(&Amendment { event: *event, stamp });
        }
    }

    /// Gives an order a new client order id, by which it is found from now on.
    fn rename(&mut self, id: OrderId, name: &ClientOrderId) {
        let Some(order) = self.orders.get(id).filter(|it| it.client_order_id != *name) else {
            return;
        };
        let Some(account) = self.accounts.get_mut(order.account) else { return };
        if let Some(activity) = account.activity.get_mut(&order.instrument) {
            for list in activity.closed_mut() {
                list.forget_name(&order.client_order_id);
            }
            activity.open.entry(id).and_modify(|hash| *hash = NameHash::of(name));
        }
        self.change(id, |order| order.client_order_id = *name);
    }

    fn match_prevented(&mut self, event: &MatchPrevented, stamp: Stamp) {
        for order in [event.maker_order, event.taker_order] {
            self.change(order, |order| order.prevent(event, stamp));
        }
        let both = [event.maker_account, event.taker_account];
        let owners = if both[0] == both[1] { &both[..1] } else { &both[..] };
        for owner in owners {
            if let Some(activity) = self.activity(*owner, event.instrument) {
                activity.prevented.push(&Prevented { event: *event, stamp });
            }
        }
    }
}
