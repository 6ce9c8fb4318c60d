//! Loads a saved state, and rejects one that is inconsistent.

use crate::engine::{Engine, Sweep, implements};
use crate::fix_connections::{FixConnectionState, FixLogonState};
use crate::gateways::GatewaySlot;
use crate::matching::average::MinuteSum;
use crate::matching::market::{Counters, Rates};
use crate::matching::order_index::OrderIndex;
use crate::matching::quote_commission::ReservedRateState;
use crate::matching::reference::Bucket;
use crate::matching::slab::{Order, Phase};
use crate::order_manager::closed_client_ids::{ClosedNameState, ClosedNamesState};
use crate::order_manager::extra::Extra;
use crate::order_manager::ledger::Balance;
use crate::order_manager::lists::OrderList;
use crate::order_manager::orders::Owner;
use crate::order_manager::risk::{DailyVolume, day_of};
use crate::state::snapshot::*;
use crate::venue::key_changes::{KeysChangedState, KeysSeenState};
use crate::venue::reference_data::Account;
use alloc::boxed::Box;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use protocol::calendar::{TradingCalendar, TradingCalendarSet};
use protocol::command::{OrderRequest, OrderTerms};
use protocol::event::{
    AssetDefined, BalanceChanged, BnbBurnSet, CalendarSet, ConfigurationRecorded,
    DelistingScheduled, InstrumentDelisted, KeyAdded, KillSwitchSet, OrderDetailsSet,
    OrderListAccepted, RateLimitSet, RiskLimitsSet, SyntheticHistorySet, TradingRulesSet,
    TransferExecuted,
};
use protocol::trading_day::TradingDaySet;
use protocol::*;

/// The number of records whose memory is prefetched before the first of them is loaded.
const BATCH: usize = 32;

/// The offset and count of a kind of record that every order has. These are read in place after everything
/// else is loaded.
#[derive(Default)]
struct DeferredRecords {
    offset: usize,
    count: usize,
}

impl DeferredRecords {
    fn note(&mut self, view: &RecordView<'_>) {
        if self.count == 0 {
            self.offset = view.offset;
        }
        self.count += 1;
    }

    /// Passes the records to a callback in batches, with their offsets.
    fn in_batches<R: Record>(
        &self,
        bytes: &[u8],
        mut load: impl FnMut(&[(usize, R)]) -> Result<(), LoadError>,
    ) -> Result<(), LoadError> {
        let (mut offset, mut left, mut batch) = (self.offset, self.count, Vec::new());
        while left > 0 {
            let view = RecordView::read(bytes.get(offset..).unwrap_or_default(), offset)?;
            if view.is::<R>() {
                batch.push((offset, view.decode()?));
                left -= 1;
            }
            if batch.len() == BATCH || left == 0 {
                load(&batch)?;
                batch.clear();
            }
            offset += view.bytes.len();
        }
        Ok(())
    }

    /// Passes each record to `load`, which returns `None` if it contradicts earlier ones.
    fn load_each<R: Record>(
        &self,
        bytes: &[u8],
        mut load: impl FnMut(&R) -> Option<()>,
    ) -> Result<(), LoadError> {
        self.in_batches(bytes, |batch| {
            batch.iter().try_for_each(|(offset, record)| {
                load(record).ok_or(LoadError::Inconsistent { offset: *offset })
            })
        })
    }
}

impl Engine {
    /// Reads a state that [`Engine::save`] wrote, optionally followed by the output of [`Engine::save_times`].
    pub fn load(bytes: &[u8]) -> Result<Engine, LoadError> {
        let mut records = Records::new(bytes);
        let first = records.next().ok_or(LoadError::Incomplete)??;
        let header: EngineState = first.decode()?;
        let mut engine = Engine::of_header(&header)?;
        let (mut orders, mut extras) = (DeferredRecords::default(), BTreeMap::new());
        let (mut times, mut terms) = (DeferredRecords::default(), DeferredRecords::default());
        let mut reserved_rates = DeferredRecords::default();
        let mut details = DeferredRecords::default();
        for view in records {
            let view = view?;
            if view.is::<OrderState>() {
                orders.note(&view);
            } else if view.is::<OrderExtraState>() {
                let state: OrderExtraState = view.decode()?;
                if !(Amount::ZERO..=Amount::MAX).contains(&state.held) {
                    return Err(LoadError::Inconsistent { offset: view.offset });
                }
                extras.insert(state.order, state);
            } else if view.is::<OrderTimesState>() {
                times.note(&view);
            } else if view.is::<futures::ContractTermsSet>() {
                terms.note(&view);
            } else if view.is::<ReservedRateState>() {
                reserved_rates.note(&view);
            } else if view.is::<OrderDetailsSet>() {
                details.note(&view);
            } else if engine.load_record(&view)?.is_none() {
                return Err(LoadError::Inconsistent { offset: view.offset });
            }
        }
        if orders.count as u64 != header.orders {
            return Err(LoadError::Incomplete);
        }
        engine.begin_day();
        engine.load_orders(bytes, &orders, &extras)?;
        terms.load_each(bytes, |set| engine.load_contract_terms(set))?;
        reserved_rates.load_each(bytes, |state| engine.load_reserved_rate(state))?;
        details.load_each(bytes, |set| engine.load_details(set))?;
        times.in_batches(bytes, |batch| engine.load_times(batch))?;
        engine.classify_all_instruments();
        engine.check_all_invariants().map_err(|what| LoadError::Unsound { what })?;
        Ok(engine)
    }

    fn of_header(header: &EngineState) -> Result<Engine, LoadError> {
        let mut engine = Engine::new();
        if header.has_genesis {
            if !implements(header.rules) {
                return Err(LoadError::UnknownRules { rules: header.rules });
            }
            engine.open(header.seed, header.rules);
        }
        engine.sequence = header.sequence;
        (engine.now, engine.orders.now) = (header.now, header.now);
        engine.last_order = header.last_order;
        engine.last_list = header.last_list;
        engine.last_tick = header.last_tick;
        engine.sweep = Sweep::new(header.sweep_cursor, header.sweep_hash);
        engine.venue.limits = header.limits;
        engine.venue.rates = Rates { maker: header.maker, taker: header.taker };
        Ok(engine)
    }

    /// Loads one record that is not an order. Returns `Ok(None)` if it contradicts earlier records.
    fn load_record(&mut self, view: &RecordView<'_>) -> Result<Option<()>, LoadError> {
        if view.is::<GatewaySlotState>() {
            let GatewaySlotState { node, slot, incarnation, last_number } = view.decode()?;
            *self.gateways.get_or_add(node, slot) =
                GatewaySlot { node, slot, incarnation, last_number, ..GatewaySlot::default() };
        } else if view.is::<epoch::Promoted>() {
            self.epochs.promotions.push(view.decode()?);
            return Ok((self.epochs.promotions.len() <= epoch::PROMOTIONS_MAX).then_some(()));
        } else if view.is::<epoch::Fenced>() {
            self.epochs.fence = Some(view.decode()?);
        } else if view.is::<KeysSeenState>() {
            let KeysSeenState { node, slot, sequence } = view.decode()?;
            return Ok(self.gateways.get_mut(node, slot).map(|held| held.keys_seen = sequence));
        } else if view.is::<FixLogonState>() {
            self.fix_connections.record_logon(view.decode()?);
        } else if view.is::<FixConnectionState>() {
            return Ok(self.fix_connections.restore(view.decode()?));
        } else if view.is::<KeysChangedState>() {
            self.venue.key_changes.record(view.decode()?);
        } else if view.is::<ConfigurationRecorded>() {
            let recorded: ConfigurationRecorded = view.decode()?;
            self.venue.configuration.insert(recorded.item, recorded);
        } else if view.is::<AssetDefined>() {
            let AssetDefined { asset, name } = view.decode()?;
            let is_new = self.venue.asset_named(&name).is_none();
            return Ok((is_new && self.venue.add_asset(name) == asset).then_some(()));
        } else if view.is::<InstrumentState>() {
            return Ok(self.load_instrument(&view.decode()?));
        } else if view.is::<MinuteState>() {
            let MinuteState { instrument, minute, quote, quantity } = view.decode()?;
            let Some(market) = self.venue.find_market_mut(instrument) else { return Ok(None) };
            let minutes = &mut market.average.minutes;
            if minutes.back().is_some_and(|last| last.minute >= minute) {
                return Ok(None);
            }
            minutes.push_back(MinuteSum { minute, quote, quantity });
        } else if view.is::<AccountState>() {
            return Ok(self.load_account(&view.decode()?));
        } else if view.is::<KeyAdded>() {
            let key: KeyAdded = view.decode()?;
            self.venue.keys.insert(key.key, key);
        } else if view.is::<RateLimitSet>() {
            let set: RateLimitSet = view.decode()?;
            let place = (set.kind, set.interval, set.interval_count);
            self.venue.rate_limits.insert(place, set);
        } else if view.is::<TransferExecuted>() {
            let executed: TransferExecuted = view.decode()?;
            self.venue.transfers.insert(executed.transfer, executed);
        } else if view.is::<ClosedNamesState>() {
            self.closed_client_ids.restore(&view.decode()?);
        } else if view.is::<ClosedNameState>() {
            let state: ClosedNameState = view.decode()?;
            let owner = Owner { account: state.account, instrument: state.instrument };
            let hash = self.orders.client_id_hash(owner, &state.name);
            return Ok(self.closed_client_ids.restore_id(&state, hash));
        } else if view.is::<BalanceChanged>() {
            let BalanceChanged { account, asset, free, locked } = view.decode()?;
            let known = account == AccountId::VENUE || self.venue.account(account).is_some();
            let is_asset = (1..=self.venue.assets.len()).contains(&(asset.0 as usize));
            let possible = -Amount::MAX..=Amount::MAX;
            if !known || !is_asset || !possible.contains(&free) || !possible.contains(&locked) {
                return Ok(None);
            }
            self.ledger.restore(account, asset, Balance { free, locked });
        } else if Engine::is_futures_record(view) {
            return Ok(self.load_futures(view)?);
        } else if Engine::is_short_sale_record(view) {
            return Ok(self.load_short_sales(view)?.then_some(()));
        } else if Engine::is_mirror_record(view) {
            return Ok(self.load_mirror(view)?);
        } else {
            return self.load_listing(view);
        }
        Ok(Some(()))
    }

    /// Loads the records of rules versions 5 and 12. Returns `Ok(None)` if a record contradicts earlier ones.
    fn load_listing(&mut self, view: &RecordView<'_>) -> Result<Option<()>, LoadError> {
        let venue = &mut self.venue;
        Ok(if view.is::<BnbBurnSet>() {
            let BnbBurnSet { account, is_enabled } = view.decode()?;
            venue.accounts.get_mut(account.0 as usize).map(|it| it.burns_bnb = is_enabled)
        } else if view.is::<SyntheticHistorySet>() {
            let set: SyntheticHistorySet = view.decode()?;
            venue.find_market_mut(set.instrument).map(|market| market.history = Some(Box::new(set)))
        } else if view.is::<price_model::PriceModelSet>() {
            let set: price_model::PriceModelSet = view.decode()?;
            let fits = venue.market(set.instrument).is_some() && set.model.is_valid();
            fits.then(|| venue.market_mut(set.instrument).price_model = Some(Box::new(set)))
        } else if view.is::<DelistingScheduled>() {
            let DelistingScheduled { instrument, at } = view.decode()?;
            venue.market(instrument).is_some().then(|| venue.schedule_delisting(instrument, at))
        } else if view.is::<InstrumentDelisted>() {
            let InstrumentDelisted { instrument } = view.decode()?;
            let status = venue.market(instrument).map(|it| it.rules.status);
            let fits = status == Some(InstrumentStatus::Break);
            fits.then(|| venue.market_mut(instrument).is_delisted = true)
        } else {
            self.load_regulation(view)?
        })
    }

    /// Loads trading rules, risk limits and order lists. Returns `Ok(None)` if a record contradicts earlier ones.
    fn load_regulation(&mut self, view: &RecordView<'_>) -> Result<Option<()>, LoadError> {
        if view.is::<TradingRulesSet>() {
            let TradingRulesSet { instrument, rules } = view.decode()?;
            let Some(market) = self.venue.find_market_mut(instrument) else { return Ok(None) };
            market.set_trading_rules(rules);
        } else if view.is::<CalendarSet>() {
            let CalendarSet { instrument, entries } = view.decode()?;
            return Ok(self.load_calendar(instrument, TradingCalendar::weekly_in_utc(entries)));
        } else if view.is::<TradingCalendarSet>() {
            let TradingCalendarSet { instrument, calendar } = view.decode()?;
            return Ok(self.load_calendar(instrument, calendar));
        } else if view.is::<TradingDaySet>() {
            return Ok(self.load_day(&view.decode()?));
        } else if view.is::<event::CommissionAssetSet>() {
            self.venue.charges_in_quote = view.decode::<event::CommissionAssetSet>()?.is_quote;
        } else if view.is::<BucketState>() {
            let BucketState { instrument, open, count, sum } = view.decode()?;
            let Some(market) = self.venue.find_market_mut(instrument) else { return Ok(None) };
            let buckets = &mut market.buckets.buckets;
            if buckets.back().is_some_and(|last| last.open >= open) {
                return Ok(None);
            }
            buckets.push_back(Bucket { open, count, sum: sum.0.unsigned_abs() });
        } else if view.is::<CollectionState>() {
            let CollectionState { indication, until } = view.decode()?;
            let instrument = indication.instrument;
            let Some(market) = self.venue.find_market_mut(instrument) else { return Ok(None) };
            let collection = market.collect();
            (collection.indication, collection.until) = (indication, until);
            self.venue.collecting.insert(instrument);
        } else if view.is::<ToldLevelState>() {
            let ToldLevelState { instrument, side, price, quantity, orders } = view.decode()?;
            let Some(market) = self.venue.find_market_mut(instrument) else { return Ok(None) };
            let Some(collection) = &mut market.collection else { return Ok(None) };
            let levels = match side {
                Side::Buy => &mut collection.bids,
                Side::Sell => &mut collection.asks,
            };
            levels.insert(price, (quantity, orders));
        } else if view.is::<RiskLimitsSet>() {
            let RiskLimitsSet { account, instrument, limits } = view.decode()?;
            self.venue.risk.entries.insert((account, instrument), limits);
        } else if view.is::<KillSwitchSet>() {
            let KillSwitchSet { account, engaged } = view.decode()?;
            match self.venue.accounts.get_mut(account.0 as usize) {
                Some(_) if account == AccountId::NONE => self.venue.is_killed = engaged,
                Some(account) => account.is_killed = engaged,
                None => return Ok(None),
            }
        } else if view.is::<DayTradedState>() {
            let DayTradedState { account, instrument, day, quantity } = view.decode()?;
            let Some(market) = self.venue.market(instrument) else { return Ok(None) };
            let has_days = market.day().is_some();
            let today = if has_days { DailyVolume::TRADING_DAY } else { day_of(self.now) };
            if day != today || self.venue.account(account).is_none() {
                return Ok(None);
            }
            let owner = Owner { account, instrument };
            let owner = self.orders.find_owner(owner).unwrap_or_else(|| self.add_owner(owner));
            self.orders.owned_mut(owner).traded = DailyVolume { day, quantity };
        } else {
            let OrderListState { accepted, stage, holder } = view.decode()?;
            let OrderListAccepted { account, instrument, list_client_order_id, .. } = accepted;
            let namesake = self.lists.find_by_client_id(account, instrument, &list_client_order_id);
            let is_new = namesake.is_none() && self.lists.get(accepted.list).is_none();
            let known =
                self.venue.market(instrument).is_some() && self.venue.account(account).is_some();
            if !is_new || !known {
                return Ok(None);
            }
            self.lists.insert(OrderList::new(accepted, stage, holder));
        }
        Ok(Some(()))
    }

    /// Returns `None` if the calendar or its instrument is impossible.
    fn load_calendar(&mut self, instrument: InstrumentId, calendar: TradingCalendar) -> Option<()> {
        let market = self.venue.find_market_mut(instrument).filter(|_| calendar.is_valid())?;
        market.calendar = Some(Box::new(calendar));
        self.venue.scheduled.insert(instrument);
        Some(())
    }

    /// Returns `None` if the day is impossible for its instrument.
    fn load_day(&mut self, &TradingDaySet { instrument, day }: &TradingDaySet) -> Option<()> {
        let market = self.venue.find_market_mut(instrument)?;
        let fits = market.calendar().has_day_ends()
            && day.status() == market.rules.status
            && (day.needs_auction || !day.is_halted)
            && day.lowest_price <= day.highest_price
            && day.lowest_price.is_zero() == day.highest_price.is_zero()
            && day.highest_price.is_valid();
        fits.then(|| market.set_day(day))
    }

    fn load_details(&mut self, set: &OrderDetailsSet) -> Option<()> {
        let index = self.orders.find(set.order)?;
        self.orders.extra(index)?;
        self.orders.set_details(index, &set.details);
        Some(())
    }

    fn load_instrument(&mut self, state: &InstrumentState) -> Option<()> {
        let asset = |asset: AssetId| (1..=self.venue.assets.len()).contains(&(asset.0 as usize));
        let next = self.venue.markets.len() as u32 + 1;
        let are_assets = asset(state.base) && asset(state.quote) && state.base != state.quote;
        let is_new = self.venue.instrument_named(&state.definition.symbol).is_none();
        if state.instrument.0 != next || !are_assets || !is_new {
            return None;
        }
        self.add_market(state.base, state.quote, state.definition);
        let market = self.venue.market_mut(state.instrument);
        market.rates = state.has_rates.then_some(Rates { maker: state.maker, taker: state.taker });
        market.counters = Counters {
            trade: state.trade,
            aggregate: state.aggregate,
            execution: state.execution,
            update: state.update,
            next_prevented: state.next_prevented,
        };
        market.last_trade = Some(state.last_trade).filter(|price| !price.is_zero());
        Some(())
    }

    fn load_account(&mut self, state: &AccountState) -> Option<()> {
        if self.venue.account_named(&state.name).is_some() {
            return None;
        }
        let account = Account {
            rates: state.has_rates.then_some(Rates { maker: state.maker, taker: state.taker }),
            ..Account::new(state.trade_group, state.permissions)
        };
        let id = self.venue.add_account(state.name, account);
        (id == state.account).then_some(())
    }

    /// Loads the orders. Owners list them by id, and books queue them in the order written. They are also stored
    /// in that order, so loading, checking and hashing a book access memory sequentially.
    fn load_orders(
        &mut self,
        bytes: &[u8],
        orders: &DeferredRecords,
        extras: &BTreeMap<OrderId, OrderExtraState>,
    ) -> Result<(), LoadError> {
        self.orders.reserve(orders.count);
        let mut locations = Vec::with_capacity(orders.count);
        orders.in_batches(bytes, |batch| self.add_loaded(batch, extras, &mut locations))?;
        self.orders.sort_owned().ok_or(LoadError::Incomplete)?;
        if extras.keys().any(|order| self.orders.find(*order).is_none()) {
            return Err(LoadError::Incomplete);
        }
        self.place_loaded(&locations, extras)
    }

    /// Adds a batch of orders, and records the book or queue that each belongs in.
    fn add_loaded(
        &mut self,
        batch: &[(usize, OrderState)],
        extras: &BTreeMap<OrderId, OrderExtraState>,
        locations: &mut Vec<(OrderIndex, OrderPlace)>,
    ) -> Result<(), LoadError> {
        let client_id_hashes = self.check_loaded(batch)?;
        for ((_, state), client_id_hash) in batch.iter().zip(client_id_hashes) {
            let owner = Owner::of(&state.request);
            let found = self.orders.find_owner(owner);
            let owner = found.unwrap_or_else(|| self.add_owner(owner));
            let index =
                self.orders.insert_unsorted(state.order, owner, client_id_hash, &state.request);
            locations.push((index, state.place));
            let cold = self.orders.cold_mut(index);
            cold.executed = state.executed;
            cold.executed_quote = state.executed_quote;
            cold.prevented = state.prevented;
            cold.amends = state.amends;
            let consumed = state.executed.0.checked_add(state.prevented.0);
            let remaining = consumed.and_then(|consumed| state.quantity.0.checked_sub(consumed));
            let order = state.order;
            let remaining = remaining.ok_or(LoadError::Order { order })?;
            self.orders.set_remaining(index, Quantity(remaining));
            self.orders.slab.get_mut(index).is_touched = consumed != Some(0);
            let extra = extras.get(&state.order);
            let terms = extra.map_or(OrderTerms::NONE, |extra| extra.terms);
            let OrderRequest { account, kind, .. } = state.request;
            self.venue.accounts[account.0 as usize].count(kind, terms, 1);
            if let Some(extra) = extra {
                self.load_extra(index, extra);
            }
        }
        Ok(())
    }

    /// Rejects impossible orders. Returns the hashes of the client order ids and prefetches their buckets.
    fn check_loaded(&self, batch: &[(usize, OrderState)]) -> Result<[u32; BATCH], LoadError> {
        let mut client_id_hashes = [0; BATCH];
        for ((offset, OrderState { order, request, .. }), hash) in
            batch.iter().zip(&mut client_id_hashes)
        {
            let known = self.venue.market(request.instrument).is_some()
                && self.venue.account(request.account).is_some();
            let is_given = (OrderId(1)..=self.last_order).contains(order);
            if !known || !is_given {
                return Err(LoadError::Inconsistent { offset: *offset });
            }
            *hash = self.orders.client_id_hash(Owner::of(request), &request.client_order_id);
            self.orders.prefetch_client_id_bucket(*hash);
            self.orders.slab.prefetch_bucket(*order);
        }
        Ok(client_id_hashes)
    }

    fn place_loaded(
        &mut self,
        locations: &[(OrderIndex, OrderPlace)],
        extras: &BTreeMap<OrderId, OrderExtraState>,
    ) -> Result<(), LoadError> {
        for &(index, place) in locations {
            let Order { id: order, kind, side, instrument, .. } = *self.orders.get(index);
            if !self.fits_location(index, place) {
                return Err(LoadError::Order { order });
            }
            let market = self.venue.market_mut(instrument);
            match place {
                OrderPlace::Book => {
                    let shown = self.orders.shown(index);
                    if self.orders.extra(index).is_some_and(Extra::is_iceberg) {
                        market.icebergs.insert(order, index);
                    }
                    market.book.insert(&mut self.orders.slab, index, shown);
                }
                OrderPlace::Stops => {
                    self.orders.slab.get_mut(index).phase = Phase::Waiting;
                    let stop_price = self.orders.cold(index).stop_price;
                    market.stops.insert(kind.fires_on_rise(side), stop_price, order, index);
                }
                OrderPlace::TriggerQueue => {
                    self.orders.slab.get_mut(index).phase = Phase::Due;
                    self.triggered.push_back(order);
                }
                OrderPlace::Trailing => {
                    self.orders.slab.get_mut(index).phase = Phase::Trailing;
                    let extra = extras.get(&order).ok_or(LoadError::Incomplete)?;
                    let (delta, extreme) = (extra.terms.trailing_delta, extra.extreme);
                    match extra.has_extreme {
                        true => market.trailing.start(side, extreme, delta, order, index),
                        false => market.trailing.wait(order, index),
                    }
                }
                OrderPlace::Pending => self.orders.slab.get_mut(index).phase = Phase::Pending,
                OrderPlace::PendingInQueue => {
                    self.orders.slab.get_mut(index).phase = Phase::Pending;
                    self.triggered.push_back(order);
                }
                OrderPlace::AwaitingClose => {
                    self.orders.slab.get_mut(index).phase = Phase::AwaitingClose;
                    market.awaiting_close.insert(order, index);
                }
                OrderPlace::Auction => {
                    self.orders.slab.get_mut(index).phase = Phase::Collected;
                    let collection = market.collection.as_mut().ok_or(LoadError::Incomplete)?;
                    collection.side_mut(side).insert(order, index);
                }
            }
        }
        Ok(())
    }

    fn load_times(&mut self, batch: &[(usize, OrderTimesState)]) -> Result<(), LoadError> {
        if self.orders.len() == 0 {
            return Err(LoadError::Incomplete);
        }
        batch.iter().for_each(|(_, times)| self.orders.prefetch_order(times.order));
        for &(_, OrderTimesState { order, placed, working, updated, trailing }) in batch {
            let index = self.orders.find(order).ok_or(LoadError::Incomplete)?;
            let cold = self.orders.cold_mut(index);
            (cold.placed, cold.working, cold.updated) = (placed, working, updated);
            if let Some(extra) = self.orders.extra_mut(index) {
                extra.trailing = trailing;
            }
        }
        Ok(())
    }

    /// Whether the order has the fields that its location requires.
    fn fits_location(&self, index: OrderIndex, place: OrderPlace) -> bool {
        let Order { price, kind, instrument, .. } = *self.orders.get(index);
        let is_contract = self.venue.market(instrument).is_some_and(|it| it.contract.is_some());
        let stop_price = self.orders.cold(index).stop_price;
        match place {
            OrderPlace::Book => !price.is_zero() && !self.orders.shown(index).is_zero(),
            _ if is_contract => false,
            OrderPlace::Stops => kind.is_contingent() && !stop_price.is_zero(),
            _ => true,
        }
    }

    fn load_extra(&mut self, index: OrderIndex, state: &OrderExtraState) {
        let extra = Extra::new(state.terms, state.list, state.named_price);
        let (shown, held, is_funded) = (state.shown, state.held, state.is_funded);
        self.orders.add_extra(index, Extra { shown, held, is_funded, ..extra });
        self.orders.slab.get_mut(index).price = state.price;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::order_manager::table::mix;
    use crate::state::sweep::tests::{apply, opened, order, pair};

    extern crate std;

    #[test]
    fn a_state_of_many_batches_and_pieces_is_loaded_and_hashed_as_it_was_saved() {
        let mut engine = opened();
        let first = engine.last_sequence().0 - 1;
        (first..first + 2_000).for_each(|number| drop(apply(&mut engine, order(number))));
        assert!(engine.orders.len() > 10 * BATCH, "{} orders", engine.orders.len());
        let saved = |engine: &Engine| {
            let mut bytes = Vec::new();
            engine.save(&mut bytes);
            assert_eq!(engine.state_hash(), hash::hash_bytes(&bytes, 0));
            engine.save_times(&mut bytes);
            bytes
        };
        let loaded = Engine::load(&saved(&engine)).unwrap();
        assert!(saved(&loaded) == saved(&engine));
        for owned in engine.orders.owners() {
            let [before, after] = [&engine.orders, &loaded.orders].map(|orders| {
                let indexes = orders.of_owner(orders.find_owner(owned.owner).unwrap());
                indexes.into_iter().map(|index| orders.get(index).id).collect::<Vec<_>>()
            });
            assert_eq!(before, after);
        }
    }

    #[test]
    fn a_damaged_state_is_an_error_and_no_panic() {
        let mut engine = opened();
        let first = engine.last_sequence().0 - 1;
        (first..first + 60).for_each(|number| drop(apply(&mut engine, order(number))));
        apply(&mut engine, pair(first + 60));
        let mut bytes = Vec::new();
        engine.save(&mut bytes);
        assert_eq!(Engine::load(&bytes).unwrap().state_hash(), engine.state_hash());
        let mut errors = 0;
        for seed in 0..20_000 {
            let mut damaged = bytes.clone();
            for draw in 0..1 + seed % 3 {
                let at = mix(seed, draw, 1) as usize % damaged.len();
                damaged[at] = match mix(seed, draw, 2) % 4 {
                    0 => 0,
                    1 => 0xff,
                    2 => damaged[at] ^ 1 << (seed % 8),
                    _ => mix(seed, draw, 3) as u8,
                };
            }
            let read = || Engine::load(&damaged).map(|engine| engine.state_hash()).is_err();
            let is_error = std::panic::catch_unwind(read);
            assert!(is_error.is_ok(), "damage {seed} makes it panic");
            errors += u32::from(is_error.unwrap());
        }
        assert!(errors > 5_000, "{errors}");
    }
}
