//! Serialization of the private views ([`protocol::saved`]): the venue's limits and rates, the accounts with their
//! balances and order lists, the keys, and the open orders. An order may come anywhere after its account. The history is
//! in lists of rows ([`history_files::save_lists`]). Up to version 0.4 it was among the records, which are still read.

use history_files::{FrozenLists, Row, RowList, SavedFiles, SavedLists};
use protocol::command::{ClientOrderId, LISTED_ORDERS_MAX};
use protocol::event::{
    AccountDefined, BalanceChanged, BnbBurnSet, CommissionAssetSet, FeesSet, KeyAdded,
    MatchPrevented, OrderAmended, VenueLimitsSet,
};
use protocol::futures::{
    AlgoActivated, ContractDefined, ContractOptionsSet, ContractPricesSet, PositionModeSet,
    PositionSettingsSet,
};
use protocol::saved::{LoadError, Writer, load};
use protocol::short_sales::{BuyInSet, LendingTermsSet, LoanChanged, MarginRatesSet};
use protocol::{AlgoId, OrderListKind, Record, RecordError, RecordView};

use super::*;
use crate::futures::account::MarginChange;
use crate::futures::saved::*;
use crate::index::FrozenOrders;
use crate::lists::OrderList;
use crate::order_rows::{OrderState, order_of, order_state};

/// The version of the records.
pub(crate) const FORMAT: u32 = 2;

record! { 0x0390, length 36,
    /// Follows an account's definition.
    pub struct AccountState {
        pub account: AccountId,
        pub updated: Stamp,
        pub known_from: Stamp,
        /// The newest evicted order list, and when the last evicted list was closed.
        pub list_gone: OrderListId,
        pub lists_gone: Stamp,
    }
}

record! { 0x0391, length 73,
    /// Follows a key.
    pub struct KeyState {
        pub key: ApiKey,
        pub added: Stamp,
    }
}

record! { 0x0392, length 199,
    /// Closed lists are saved in the order of closing.
    pub struct ListState {
        pub list: OrderListId,
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub kind: OrderListKind,
        pub client_order_id: ClientOrderId,
        /// Whether it is the latest list with this client order id.
        pub is_named: bool,
        pub orders: [OrderId; LISTED_ORDERS_MAX],
        pub names: [ClientOrderId; LISTED_ORDERS_MAX],
        pub is_done: bool,
        pub updated: Stamp,
    }
}

record! { 0x0394, length 105,
    /// Follows an order: the latest match that self-trade prevention stopped.
    pub struct PreventionState {
        pub order: OrderId,
        pub event: MatchPrevented,
    }
}

record! { 0x0395, length 94,
    pub struct FillState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub row: Fill,
    }
}

record! { 0x0396, length 109,
    pub struct PreventedState {
        pub account: AccountId,
        pub row: Prevented,
    }
}

record! { 0x0397, length 122,
    pub struct AmendmentState {
        pub row: Amendment,
    }
}

record! { 0x0398, length 32,
    /// The extent of the evicted history of an account on an instrument. Precedes the kept history.
    pub struct GoneState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub placed: Stamp,
        pub closed: Stamp,
        pub filled: Stamp,
    }
}

record! { 0x039e, length 212,
    /// A closed liquidation order.
    pub struct LiquidationState {
        pub order: OrderState,
        pub terms: ContractTerms,
    }
}

record! { 0x03a1, length 53,
    /// A client order id that does not find the closed orders below this number.
    pub struct ForgottenNameState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub name: ClientOrderId,
        pub below: u64,
    }
}

record! { 0x03a2, length 8,
    /// Saved only after a forced promotion.
    pub struct SkippedIdsState {
        pub count: u64,
    }
}

record! { 0x03a3, length 8,
    /// The closed orders of an account on an instrument have one more list, for those with details.
    pub struct DetailedOrdersState {
        pub account: AccountId,
        pub instrument: InstrumentId,
    }
}

record! { 0x03a4, length 8,
    /// The views have a list of placements, and separate lists for the closed orders with fills.
    pub struct PlacementsState {
        pub newest: OrderId,
    }
}

record! { 0x03a7, length 8,
    /// Follows an account's lists. This many of the oldest closed ones are kept because they have fills.
    pub struct ExecutedListsState {
        pub account: AccountId,
        pub count: u32,
    }
}

record! { 0x03a5, length 17,
    /// Follows a [`GoneState`], and is about the closed orders with fills.
    pub struct FilledOrdersState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        /// When the newest evicted one was placed.
        pub placed: Stamp,
        /// Whether they have one more list, for those with details.
        pub has_details: bool,
    }
}

record! { 0x03a6, length 53,
    /// Like [`ForgottenNameState`], for the closed orders with fills.
    pub struct ForgottenFilledNameState {
        pub account: AccountId,
        pub instrument: InstrumentId,
        pub name: ClientOrderId,
        pub below: u64,
    }
}

/// The orders that a load has seen.
#[derive(Default)]
struct LoadedOrders {
    /// A bitmap in words of 64 ids.
    ids: FxHashMap<u64, u64>,
    /// The last order, if it is closed. Further records may belong to it.
    closed: Option<(OrderId, NameHash)>,
    has_placements: bool,
}

/// The accounts as of one command. The open orders are most of the work, so another thread can serialize those.
pub struct FrozenAccounts {
    lists: FrozenLists,
    records: Writer,
    orders: FrozenOrders,
}

impl FrozenAccounts {
    /// Returns the bytes that [`Accounts::load`] reads.
    pub fn serialize(self) -> Vec<u8> {
        let FrozenAccounts { lists, mut records, orders } = self;
        orders.for_each(|order| {
            if order.is_open() {
                save_order(&mut records, order);
            }
        });
        lists.save(records.finish(FORMAT))
    }
}

impl Accounts {
    /// Serializes all views, between commands; [`Accounts::load`] reads them.
    pub fn save(&mut self) -> Vec<u8> {
        self.freeze().serialize()
    }

    /// Takes what [`Accounts::save`] would write now.
    pub fn freeze(&mut self) -> FrozenAccounts {
        let lists = FrozenLists::of(self.history_lists());
        FrozenAccounts { lists, records: self.save_records(), orders: self.orders.freeze() }
    }

    fn save_records(&self) -> Writer {
        let mut writer = Writer::default();
        writer.write(&VenueLimitsSet { limits: self.limits });
        writer.write(&PlacementsState { newest: self.placements.newest });
        if self.skipped_ids > 0 {
            writer.write(&SkippedIdsState { count: self.skipped_ids });
        }
        self.fees.each(|fees| writer.write(&fees));
        for &account in &self.fees.bnb_burn {
            writer.write(&BnbBurnSet { account, is_enabled: true });
        }
        if self.fees.charges_in_quote {
            writer.write(&CommissionAssetSet { is_quote: true });
        }
        self.short_sales.save(&mut writer);
        for contract in self.contracts.iter() {
            writer.write(&contract.defined);
            writer.write(&mark_event(contract.defined.instrument, contract.mark));
        }
        for account in self.iter() {
            save_account(&mut writer, account);
        }
        let mut keys: Vec<_> = self.keys.iter().collect();
        keys.sort_unstable_by_key(|(key, _)| key.as_str());
        for (key, it) in keys {
            let Key { account, kind, permissions, material, added } = *it;
            writer.write(&KeyAdded { key: *key, account, kind, permissions, material });
            writer.write(&KeyState { key: *key, added });
        }
        writer
    }

    /// Reads what [`Accounts::save`] wrote. With lower retention limits the newest entries are kept. `seed`
    /// is as in [`Accounts::new`].
    pub fn load(
        bytes: &[u8],
        files: &SavedFiles,
        kept: Kept,
        seed: usize,
    ) -> Result<Accounts, LoadError> {
        let mut accounts = Accounts::new(kept, seed);
        let mut loaded = LoadedOrders::default();
        let saved = SavedLists::parse(bytes)?;
        load(saved.records, FORMAT, |view| accounts.load_record(view, &mut loaded))?;
        accounts.close_loaded_order(&mut loaded);
        // Whether a list has fills is known only when its orders are loaded.
        let overfull_lists = std::mem::take(&mut accounts.overfull_lists);
        accounts.settle();
        saved.load(accounts.saved_lists(loaded.has_placements), files)?;
        for activity in
            accounts.accounts.iter_mut().flat_map(|account| account.activity.values_mut())
        {
            activity.closed_mut().into_iter().for_each(|list| list.finish_load());
        }
        if !loaded.has_placements {
            accounts.upgrade_history();
        }
        overfull_lists.into_iter().for_each(|account| accounts.evict_lists(account));
        Ok(accounts)
    }

    /// Converts the history of views up to version 0.11.
    fn upgrade_history(&mut self) {
        self.placements.newest = self.newest_open_order();
        for activity in self.accounts.iter_mut().flat_map(|account| account.activity.values_mut()) {
            activity.separate_filled_orders();
            let keys = activity.closed().into_iter().flat_map(|list| list.keys().iter());
            self.placements.newest =
                keys.map(|key| key.order).fold(self.placements.newest, Ord::max);
        }
    }

    /// Loads one record. Returns `false` if it contradicts earlier records.
    fn load_record(
        &mut self,
        view: &RecordView<'_>,
        loaded: &mut LoadedOrders,
    ) -> Result<bool, RecordError> {
        Ok(match view.kind {
            VenueLimitsSet::KIND => self.apply_saved(view.decode::<VenueLimitsSet>()?),
            FeesSet::KIND => self.apply_saved(view.decode::<FeesSet>()?),
            CommissionAssetSet::KIND => self.apply_saved(view.decode::<CommissionAssetSet>()?),
            BnbBurnSet::KIND => self.apply_saved(view.decode::<BnbBurnSet>()?),
            MarginRatesSet::KIND => self.apply_saved(view.decode::<MarginRatesSet>()?),
            LendingTermsSet::KIND => self.apply_saved(view.decode::<LendingTermsSet>()?),
            LoanChanged::KIND => self.apply_saved(view.decode::<LoanChanged>()?),
            BuyInSet::KIND => self.apply_saved(view.decode::<BuyInSet>()?),
            AccountDefined::KIND => self.apply_saved(view.decode::<AccountDefined>()?),
            KeyAdded::KIND => self.apply_saved(view.decode::<KeyAdded>()?),
            BalanceChanged::KIND => {
                let event: BalanceChanged = view.decode()?;
                self.account(event.account).is_some() && self.apply_saved(event)
            }
            AccountState::KIND => {
                let state: AccountState = view.decode()?;
                let account = self.accounts.get_mut(state.account);
                let restore = |it: &mut Account| {
                    (it.updated, it.known_from) = (state.updated, state.known_from);
                    it.lists.begin_after(state.lists_gone, state.list_gone);
                };
                account.map(restore).is_some()
            }
            GoneState::KIND => {
                let GoneState { account, instrument, placed, closed, filled } = view.decode()?;
                let activity = self.activity(account, instrument);
                let missing = Gone { placed, closed, filled, placed_with_fills: Stamp(0) };
                activity.map(|activity| activity.missing = missing).is_some()
            }
            PlacementsState::KIND => {
                self.placements.newest = view.decode::<PlacementsState>()?.newest;
                loaded.has_placements = true;
                true
            }
            FilledOrdersState::KIND => {
                let FilledOrdersState { account, instrument, placed, has_details } =
                    view.decode()?;
                let Some(activity) = self.activity(account, instrument) else { return Ok(false) };
                activity.missing.placed_with_fills = placed;
                activity.filled.has_details = has_details;
                true
            }
            ForgottenFilledNameState::KIND => {
                let ForgottenFilledNameState { account, instrument, name, below } =
                    view.decode()?;
                let Some(activity) = self.activity(account, instrument) else { return Ok(false) };
                activity.filled.restore_forgotten_name(name, below);
                true
            }
            KeyState::KIND => {
                let KeyState { key, added } = view.decode()?;
                self.keys.get_mut(&key).map(|it| it.added = added).is_some()
            }
            ListState::KIND => self.load_list(&view.decode()?),
            ExecutedListsState::KIND => {
                let ExecutedListsState { account, count } = view.decode()?;
                let executed_max = self.retention.executed_max();
                let lists = self.accounts.get_mut(account).map(|account| &mut account.lists);
                lists.is_some_and(|lists| lists.mark_executed(count as usize, executed_max))
            }
            OrderState::KIND => self.load_order(&view.decode()?, loaded),
            PreventionState::KIND => {
                let PreventionState { order, event } = view.decode()?;
                let order = self.orders.get_mut(order);
                order.map(|it| it.prevention = Some(Box::new(event))).is_some()
            }
            OrderDetailsSet::KIND => {
                let OrderDetailsSet { order, details } = view.decode()?;
                self.orders
                    .get_mut(order)
                    .map(|order| order.details = Some(Box::new(details)))
                    .is_some()
            }
            DetailedOrdersState::KIND => {
                let DetailedOrdersState { account, instrument } = view.decode()?;
                let activity = self.activity(account, instrument);
                activity.map(|activity| activity.unfilled.has_details = true).is_some()
            }
            FillState::KIND => {
                let FillState { account, instrument, row } = view.decode()?;
                self.keep(account, instrument, row, |activity| &mut activity.fills)
            }
            ForgottenNameState::KIND => {
                let ForgottenNameState { account, instrument, name, below } = view.decode()?;
                let activity = self.activity(account, instrument);
                activity
                    .map(|activity| activity.unfilled.restore_forgotten_name(name, below))
                    .is_some()
            }
            PreventedState::KIND => {
                let PreventedState { account, row } = view.decode()?;
                self.keep(account, row.event.instrument, row, |it| &mut it.prevented)
            }
            AmendmentState::KIND => {
                let AmendmentState { row } = view.decode()?;
                let OrderAmended { account, instrument, .. } = row.event;
                self.keep(account, instrument, row, |it| &mut it.amendments)
            }
            _ => self.load_futures_record(view)?,
        })
    }

    /// Like `load_record`, for the records of futures.
    fn load_futures_record(&mut self, view: &RecordView<'_>) -> Result<bool, RecordError> {
        let kept = self.retention;
        Ok(match view.kind {
            ContractDefined::KIND
            | ContractPricesSet::KIND
            | ContractTermsSet::KIND
            | ContractOptionsSet::KIND
            | AlgoActivated::KIND
            | PositionModeSet::KIND
            | PositionSettingsSet::KIND => {
                self.apply_futures(&Event::decode(view)?, Stamp(0)).is_some()
            }
            SkippedIdsState::KIND => {
                self.skipped_ids = view.decode::<SkippedIdsState>()?.count;
                true
            }
            MarginChange::KIND => {
                let change: MarginChange = view.decode()?;
                self.futures_mut(change.account)
                    .map(|it| it.margin_changes.push_back(change))
                    .is_some()
            }
            WalletState::KIND => {
                let WalletState { account, asset, cross, isolated, updated } = view.decode()?;
                let wallet = Wallet { cross, isolated, updated };
                self.futures_mut(account).map(|it| it.wallets.insert(asset, wallet)).is_some()
            }
            PositionState::KIND => {
                let state: PositionState = view.decode()?;
                let (key, value) =
                    ((state.instrument, state.position_side), (state.position, state.updated));
                self.futures_mut(state.account).map(|it| it.positions.insert(key, value)).is_some()
            }
            AlgoOrderState::KIND => {
                let AlgoOrderState { row } = view.decode()?;
                let futures = self.futures_mut(row.request.account);
                futures.is_some_and(|futures| futures.algos.insert(row, kept))
            }
            IncomeState::KIND => {
                let state: IncomeState = view.decode()?;
                let both = self.futures_mut(state.account).zip(state.row());
                both.map(|(futures, row)| futures.add_income(row, kept)).is_some()
            }
            FillOutcomeState::KIND => {
                let FillOutcomeState { account, instrument, position_side, realised } =
                    view.decode()?;
                let outcome = FillOutcome { position_side, realised };
                self.keep(account, instrument, outcome, |it| &mut it.outcomes)
            }
            LiquidationState::KIND => {
                let LiquidationState { order, terms } = view.decode()?;
                let order = Order { contract: Some(terms), ..order_of(&order) };
                let list = self.futures_mut(order.account).map(|it| &mut it.liquidations);
                list.map(|it| push_bounded(it, order, kept.closed_orders_max)).is_some()
            }
            _ => return Err(view.unknown()),
        })
    }

    /// Applies an event whose stamp does not matter or is set by a later record.
    fn apply_saved(&mut self, event: impl Into<Event>) -> bool {
        self.apply(&event.into(), Stamp(0));
        true
    }

    fn load_list(&mut self, state: &ListState) -> bool {
        let closed_max = self.retention.closed_orders_max;
        let Some(account) = self.accounts.get_mut(state.account) else { return false };
        if account.lists.get(state.list).is_some() {
            return false;
        }
        let legs = std::array::from_fn(|index| Leg {
            order: state.orders[index],
            client_order_id: state.names[index],
        });
        let list = OrderList {
            id: state.list,
            account: state.account,
            instrument: state.instrument,
            kind: state.kind,
            client_order_id: state.client_order_id,
            legs,
            is_done: state.is_done,
            updated: state.updated,
        };
        if account.lists.load(list, state.is_named, closed_max) {
            self.overfull_lists.push(state.account);
        }
        true
    }

    fn load_order(&mut self, state: &OrderState, loaded: &mut LoadedOrders) -> bool {
        self.close_loaded_order(loaded);
        let (mut order, id) = (order_of(state), state.order);
        order.contract = self.take_terms(&mut order);
        let word = loaded.ids.entry(id.0 / 64).or_default();
        let bit = 1 << (id.0 % 64);
        if *word & bit != 0 {
            return false;
        }
        *word |= bit;
        let Some(account) = self.accounts.get_mut(state.account) else { return false };
        let activity = account.activity(state.instrument, self.retention);
        activity.is_contract = order.contract.is_some();
        let name = NameHash::of(&state.client_order_id);
        if order.is_open() {
            activity.open.insert(id, name);
        } else {
            loaded.closed = Some((id, if state.is_named { name } else { NameHash::NONE }));
        }
        self.orders.insert(order);
        true
    }

    /// Moves the last loaded order to the history, if it is closed.
    fn close_loaded_order(&mut self, loaded: &mut LoadedOrders) {
        if let Some((id, name)) = loaded.closed.take() {
            self.move_to_history(id, name);
        }
    }

    /// Appends a row to the others of its kind. Returns `false` if there is no such account.
    fn keep<T: Row>(
        &mut self,
        account: AccountId,
        instrument: InstrumentId,
        row: T,
        rows: impl FnOnce(&mut Activity) -> &mut RowList<T>,
    ) -> bool {
        self.activity(account, instrument).map(|activity| rows(activity).push(&row)).is_some()
    }
}

fn save_account(writer: &mut Writer, it: &Account) {
    let Account { id: account, name, trade_group, permissions, updated, known_from, .. } = *it;
    writer.write(&AccountDefined { account, name, trade_group, permissions });
    for (asset, Balance { free, locked }) in &it.balances {
        writer.write(&BalanceChanged { account, asset: *asset, free: *free, locked: *locked });
    }
    let (list_gone, lists_gone) = it.lists.gone();
    writer.write(&AccountState { account, updated, known_from, list_gone, lists_gone });
    it.lists.in_order().for_each(|list| writer.write(&list_state(list, &it.lists)));
    if let count @ 1.. = it.lists.executed_count() as u32 {
        writer.write(&ExecutedListsState { account, count });
    }
    save_futures(writer, account, &it.futures);
    for order in &it.futures.liquidations {
        let terms = order.contract.unwrap_or(ContractTerms::PLAIN);
        writer.write(&LiquidationState { order: order_state(order), terms });
    }
    let mut activities: Vec<_> = it.activity.iter().collect();
    activities.sort_unstable_by_key(|(instrument, _)| **instrument);
    for (instrument, activity) in activities {
        let Gone { placed, closed, filled, placed_with_fills } = activity.gone();
        let instrument = *instrument;
        writer.write(&GoneState { account, instrument, placed, closed, filled });
        let has_details = activity.filled.has_details;
        writer.write(&FilledOrdersState {
            account,
            instrument,
            placed: placed_with_fills,
            has_details,
        });
        for (name, below) in activity.filled.forgotten_names() {
            writer.write(&ForgottenFilledNameState { account, instrument, name, below });
        }
        if activity.unfilled.has_details {
            writer.write(&DetailedOrdersState { account, instrument });
        }
        for (name, below) in activity.unfilled.forgotten_names() {
            writer.write(&ForgottenNameState { account, instrument, name, below });
        }
    }
}

fn save_order(writer: &mut Writer, order: &Order) {
    let Order { id, account, instrument, .. } = *order;
    writer.write(&order_state(order));
    if let Some(terms) = order.contract.filter(|terms| *terms != ContractTerms::PLAIN) {
        writer.write(&ContractTermsSet { order: id, account, instrument, terms });
    }
    if let Some(&options) = order.options.as_deref() {
        writer.write(&ContractOptionsSet { account, order: id, algo: AlgoId::NONE, options });
    }
    if let Some(&details) = order.details.as_deref() {
        writer.write(&OrderDetailsSet { order: id, details });
    }
    if let Some(event) = &order.prevention {
        writer.write(&PreventionState { order: id, event: **event });
    }
}

/// The accounts need only the mark price of a contract.
const fn mark_event(instrument: InstrumentId, mark: Price) -> ContractPricesSet {
    ContractPricesSet {
        instrument,
        time: Stamp(0),
        index: Price::ZERO,
        mark,
        funding_rate: 0,
        next_funding: Stamp(0),
        is_pinned: false,
    }
}

fn list_state(list: &OrderList, lists: &Lists) -> ListState {
    ListState {
        list: list.id,
        account: list.account,
        instrument: list.instrument,
        kind: list.kind,
        client_order_id: list.client_order_id,
        is_named: lists.find_named(&list.client_order_id).is_some_and(|it| it.id == list.id),
        orders: list.legs.map(|leg| leg.order),
        names: list.legs.map(|leg| leg.client_order_id),
        is_done: list.is_done,
        updated: list.updated,
    }
}
