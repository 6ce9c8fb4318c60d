//! Commands that define the venue's instruments, accounts, keys, fees and limits (docs/internals/rules.md §2).

use crate::engine::{CheckResult, Engine, implements, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::{Market, Rates};
use crate::venue::key_changes::KeysChangedState;
use crate::venue::reference_data::{
    ACCOUNTS_MAX, ASSETS_MAX, Account, CONFIGURED_ITEMS_MAX, INSTRUMENTS_MAX, KEYS_MAX,
};
use alloc::vec::Vec;
use protocol::command::*;
use protocol::event::*;
use protocol::instrument::{AVERAGE_MINUTES_MAX, AssetName, filter};
use protocol::record::encode;
use protocol::rules::{RULES_FEE_REMOVAL, RULES_OPERATIONS, RULES_STOCK_OPERATIONS};
use protocol::*;

pub(crate) fn is_valid_definition(definition: &InstrumentDefinition) -> bool {
    let filters = &definition.filters;
    let prices =
        [filters.price.min, filters.price.max, filters.price.tick, definition.reference_price];
    let quantities = [
        filters.lot_size.min,
        filters.lot_size.max,
        filters.lot_size.step,
        filters.market_lot_size.min,
        filters.market_lot_size.max,
        filters.market_lot_size.step,
    ];
    let amounts = [
        filters.min_notional.min,
        filters.notional.min,
        filters.notional.max,
        filters.max_position,
    ];
    let minutes = [
        filters.percent_price.average_minutes,
        filters.percent_price_by_side.average_minutes,
        filters.min_notional.average_minutes,
        filters.notional.average_minutes,
    ];
    let precisions = [
        definition.base_precision,
        definition.quote_precision,
        definition.base_commission_precision,
        definition.quote_commission_precision,
    ];
    let known = filter::ALL.iter().fold(0, |set, (bit, _)| set | bit);
    let names =
        [definition.symbol.is_empty(), definition.base.is_empty(), definition.quote.is_empty()];
    names == [false; 3]
        && definition.base != definition.quote
        && prices.iter().all(|price| price.is_valid())
        && quantities.iter().all(|quantity| quantity.is_valid())
        && amounts.iter().all(|amount| (Amount::ZERO..=Amount::MAX).contains(amount))
        && minutes.iter().all(|minutes| *minutes <= AVERAGE_MINUTES_MAX)
        && precisions.iter().all(|digits| *digits <= number::DECIMALS as u8)
        && filters.present & !known == 0
        && definition.allowed_stp_modes & definition.default_stp_mode.bit() != 0
        && definition.status != InstrumentStatus::VolatilityAuction
}

/// Auctions, and all phases of a trading day, start and end only through `SetInstrumentStatus`.
fn changes_phase(market: &Market, new_status: InstrumentStatus) -> bool {
    market.is_collecting() || new_status.is_auction() || market.day().is_some()
}

impl Engine {
    pub(crate) fn genesis(&mut self, command: &Genesis, out: &mut EventBuffer) -> CheckResult {
        if self.genesis.is_some() {
            return Err(RejectReason::AlreadyDefined);
        }
        if !implements(command.rules) {
            return Err(RejectReason::UnknownRules);
        }
        self.open(command.seed, command.rules);
        out.emit(RulesSet { rules: command.rules });
        Ok(())
    }

    pub(crate) fn set_rules(&mut self, command: &SetRules, out: &mut EventBuffer) -> CheckResult {
        // No downgrade: earlier rules cannot handle the state that later ones keep.
        if !implements(command.rules) || command.rules < self.rules {
            return Err(RejectReason::UnknownRules);
        }
        if command.rules == self.rules {
            return Err(RejectReason::NoChange);
        }
        self.rules = command.rules;
        self.classify_all_instruments();
        out.emit(RulesSet { rules: command.rules });
        Ok(())
    }

    pub(crate) fn define_instrument(
        &mut self,
        definition: &InstrumentDefinition,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let existing = self.venue.instrument_named(&definition.symbol);
        let before = existing.map(|id| *self.venue.market_mut(id).definition());
        let kept_status = existing.and_then(|id| self.kept_status(id, definition.status));
        let stated =
            if kept_status.is_some() { InstrumentStatus::Trading } else { definition.status };
        if !is_valid_definition(&InstrumentDefinition { status: stated, ..*definition }) {
            return Err(RejectReason::InvalidDefinition);
        }
        let status = kept_status.unwrap_or(definition.status);
        let definition = &InstrumentDefinition { status, ..*definition };
        if let Some(id) = existing {
            let market = self.venue.market_mut(id);
            let current = market.definition();
            if changes_phase(market, status) && current.status != status {
                return Err(RejectReason::InvalidDefinition);
            }
            let changes_kind = market.contract.is_some() && !definition.suits_contract();
            if changes_kind || (current.base, current.quote) != (definition.base, definition.quote)
            {
                return Err(RejectReason::AssetMismatch);
            }
            if current == definition {
                return Err(RejectReason::NoChange);
            }
            let changes_stock = current.is_stock() != definition.is_stock();
            if changes_stock {
                self.check_nothing_is_lent()?;
            }
            self.venue.market_mut(id).define(definition);
            if changes_stock {
                self.classify_all_instruments();
            }
        } else {
            if self.is_wallet_name(&definition.base) || self.is_wallet_name(&definition.quote) {
                return Err(RejectReason::AssetMismatch);
            }
            self.check_room_for(definition)?;
            let base = self.define_asset(definition.base, out);
            let quote = self.define_asset(definition.quote, out);
            self.add_market(base, quote, *definition);
            self.classify_instrument(InstrumentId(self.venue.markets.len() as u32));
            if definition.status.is_auction() {
                let market = self.venue.markets.last_mut().expect("it was added");
                market.collect();
                let id = market.id;
                self.venue.collecting.insert(id);
            }
        }
        let id = self.venue.instrument_named(&definition.symbol).expect("it is defined");
        let (markets, assets) = (self.venue.markets.len(), self.venue.assets.len());
        assert!(markets <= INSTRUMENTS_MAX, "{markets} instruments are more than there may be");
        assert!(assets <= ASSETS_MAX, "{assets} assets are more than there may be");
        let market = self.venue.market_mut(id);
        assert!(market.definition() == definition, "instrument {id} is defined as another one");
        let (base, quote) = (market.base, market.quote);
        out.emit(InstrumentDefined { instrument: id, base, quote, definition: *definition });
        if let Some(before) = before.filter(|_| self.rules >= RULES_STOCK_OPERATIONS) {
            self.follow_definition(id, before.reference_price, out);
        }
        Ok(())
    }

    /// The instrument's status, if a definition with this one must not change it. The phase may have changed since the
    /// sender looked.
    fn kept_status(&self, id: InstrumentId, stated: InstrumentStatus) -> Option<InstrumentStatus> {
        let market = self.venue.market(id)?;
        let follows_calendar = market.calendar.is_some() && !market.is_delisted;
        let is_kept = self.rules >= RULES_STOCK_OPERATIONS
            && (follows_calendar || changes_phase(market, stated));
        is_kept.then_some(market.rules.status)
    }

    /// Checks the limits on the numbers of instruments and assets.
    pub(crate) fn check_room_for(&self, definition: &InstrumentDefinition) -> CheckResult {
        let unknown = |name| usize::from(self.venue.asset_named(name).is_none());
        let assets =
            self.venue.assets.len() + unknown(&definition.base) + unknown(&definition.quote);
        let fits = self.venue.markets.len() < INSTRUMENTS_MAX && assets <= ASSETS_MAX;
        require(fits, RejectReason::TooManyDefinitions)
    }

    /// Adds an instrument, and creates the venue's balances of its assets.
    pub(crate) fn add_market(&mut self, base: AssetId, quote: AssetId, of: InstrumentDefinition) {
        let [base, quote] =
            [base, quote].map(|asset| (asset, self.ledger.row(AccountId::VENUE, asset)));
        self.venue.add_market(base, quote, of);
    }

    pub(crate) fn define_asset(&mut self, name: AssetName, out: &mut EventBuffer) -> AssetId {
        self.venue.asset_named(&name).unwrap_or_else(|| {
            let asset = self.venue.add_asset(name);
            out.emit(AssetDefined { asset, name });
            asset
        })
    }

    pub(crate) fn define_unlisted_asset(
        &mut self,
        command: &DefineAsset,
        out: &mut EventBuffer,
    ) -> CheckResult {
        require(!command.name.is_empty(), RejectReason::InvalidDefinition)?;
        require(self.venue.asset_named(&command.name).is_none(), RejectReason::NoChange)?;
        require(self.venue.assets.len() < ASSETS_MAX, RejectReason::TooManyDefinitions)?;
        self.define_asset(command.name, out);
        Ok(())
    }

    pub(crate) fn define_account(
        &mut self,
        command: &DefineAccount,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let DefineAccount { name, trade_group, permissions, .. } = *command;
        let mut known = account_permission::ALL;
        if self.rules >= protocol::rules::RULES_SHORT_SALES {
            known |= account_permission::SHORT_SALES;
        }
        if name.is_empty() || permissions & !known != 0 {
            return Err(RejectReason::InvalidDefinition);
        }
        let account = match self.venue.account_named(&name) {
            Some(id) => {
                self.check_loans_allow(id, permissions)?;
                let account = &mut self.venue.accounts[id.0 as usize];
                if (account.trade_group, account.permissions) == (trade_group, permissions) {
                    return Err(RejectReason::NoChange);
                }
                account.trade_group = trade_group;
                account.permissions = permissions;
                id
            }
            None if self.venue.accounts.len() > ACCOUNTS_MAX => {
                return Err(RejectReason::TooManyDefinitions);
            }
            None => self.venue.add_account(name, Account::new(trade_group, permissions)),
        };
        assert!(account != AccountId::VENUE, "the venue's own account is named {name}");
        self.track_account(account);
        out.emit(AccountDefined { account, name, trade_group, permissions });
        Ok(())
    }

    pub(crate) fn add_key(&mut self, command: &AddKey, out: &mut EventBuffer) -> CheckResult {
        let mut known = key_permission::ALL;
        if self.rules >= protocol::rules::RULES_TRADING_DAYS {
            known |= key_permission::SIGNED_ONLY;
        }
        if command.key.is_empty()
            || command.material.is_empty()
            || command.permissions & !known != 0
        {
            return Err(RejectReason::InvalidDefinition);
        }
        let added = KeyAdded {
            account: self.account_of(&command.account)?,
            key: command.key,
            kind: command.kind,
            permissions: command.permissions,
            material: command.material,
        };
        match self.venue.keys.get(&command.key) {
            Some(current) if *current == added => return Err(RejectReason::NoChange),
            None if self.venue.keys.len() >= KEYS_MAX => {
                return Err(RejectReason::TooManyDefinitions);
            }
            Some(replaced) => self.note_key_change(replaced.account),
            None => {}
        }
        self.venue.keys.insert(command.key, added);
        let keys = self.venue.keys.len();
        assert!(keys <= KEYS_MAX, "{keys} keys are more than there may be");
        out.emit(added);
        Ok(())
    }

    pub(crate) fn remove_key(&mut self, command: &RemoveKey, out: &mut EventBuffer) -> CheckResult {
        let removed = self.venue.keys.remove(&command.key).ok_or(RejectReason::UnknownKey)?;
        self.note_key_change(removed.account);
        out.emit(KeyRemoved { account: removed.account, key: removed.key });
        Ok(())
    }

    fn note_key_change(&mut self, account: AccountId) {
        if self.rules >= RULES_OPERATIONS {
            self.venue.key_changes.record(KeysChangedState { account, sequence: self.sequence });
        }
    }

    pub(crate) fn acknowledge_keys(&mut self, command: &AcknowledgeKeys) -> CheckResult {
        let Origin { node, slot, .. } = command.envelope.origin;
        self.gateways.get_or_add(node, slot).keys_seen = command.sequence.min(self.sequence);
        Ok(())
    }

    pub(crate) fn record_configuration(
        &mut self,
        command: &RecordConfiguration,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let recorded = ConfigurationRecorded { item: command.item, fields: command.fields };
        let configuration = &mut self.venue.configuration;
        match configuration.get(&command.item) {
            Some(before) if *before == recorded => return Err(RejectReason::NoChange),
            None if configuration.len() >= CONFIGURED_ITEMS_MAX => {
                return Err(RejectReason::TooManyDefinitions);
            }
            _ => configuration.insert(command.item, recorded),
        }
        out.emit(recorded);
        Ok(())
    }

    pub(crate) fn set_fees(&mut self, command: &SetFees, out: &mut EventBuffer) -> CheckResult {
        let SetFees { scope, name, maker, taker, .. } = *command;
        let is_removal = self.rules >= RULES_FEE_REMOVAL
            && scope != FeeScope::Venue
            && [maker, taker] == [COMMISSION_RATE_NONE; 2];
        let too_high = !is_removal && maker.max(taker) > COMMISSION_RATE_MAX;
        if too_high || (scope == FeeScope::Venue && !name.is_empty()) {
            return Err(RejectReason::InvalidDefinition);
        }
        let mut set = FeesSet {
            scope,
            instrument: InstrumentId::NONE,
            account: AccountId::VENUE,
            maker,
            taker,
        };
        let rates = Rates { maker, taker };
        let own_rates = if is_removal { None } else { Some(rates) };
        let changed = match scope {
            FeeScope::Venue => core::mem::replace(&mut self.venue.rates, rates) != rates,
            FeeScope::Instrument => {
                set.instrument = self.instrument_of(&name)?;
                let market = self.venue.market_mut(set.instrument);
                core::mem::replace(&mut market.rates, own_rates) != own_rates
            }
            FeeScope::Account => {
                set.account = self.account_of(&name)?;
                let account = &mut self.venue.accounts[set.account.0 as usize];
                core::mem::replace(&mut account.rates, own_rates) != own_rates
            }
        };
        if !changed {
            return Err(RejectReason::NoChange);
        }
        out.emit(set);
        Ok(())
    }

    pub(crate) fn set_bnb_burn(
        &mut self,
        command: &SetBnbBurn,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let account = self.account_of(&command.account)?;
        let is_enabled = command.is_enabled;
        let current = &mut self.venue.accounts[account.0 as usize].burns_bnb;
        if core::mem::replace(current, is_enabled) == is_enabled {
            return Err(RejectReason::NoChange);
        }
        out.emit(BnbBurnSet { account, is_enabled });
        Ok(())
    }

    pub(crate) fn set_rate_limit(
        &mut self,
        command: &SetRateLimit,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let SetRateLimit { kind, interval, interval_count, limit, .. } = *command;
        if interval_count == 0 {
            return Err(RejectReason::InvalidDefinition);
        }
        let key = (kind, interval, interval_count);
        let current = self.venue.rate_limits.get(&key).map_or(0, |set| set.limit);
        if current == limit {
            return Err(RejectReason::NoChange);
        }
        let set = RateLimitSet { kind, interval, interval_count, limit };
        match limit {
            0 => drop(self.venue.rate_limits.remove(&key)),
            _ => self.venue.rate_limits.insert(key, set),
        }
        out.emit(set);
        Ok(())
    }

    pub(crate) fn set_venue_limits(
        &mut self,
        command: &SetVenueLimits,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let limits = command.limits;
        if limits == self.venue.limits {
            return Err(RejectReason::NoChange);
        }
        self.venue.limits = limits;
        out.emit(VenueLimitsSet { limits });
        Ok(())
    }

    pub(crate) fn set_idempotency_window(
        &mut self,
        command: &SetIdempotencyWindow,
        out: &mut EventBuffer,
    ) -> CheckResult {
        let window_s = command.window_s;
        if window_s == self.closed_client_ids.window_s() {
            return Err(RejectReason::NoChange);
        }
        self.closed_client_ids.set_window(window_s, self.now);
        out.emit(IdempotencyWindowSet { window_s });
        Ok(())
    }

    /// Appends the events that would define the venue in its current state.
    pub fn describe(&self, events: &mut Vec<Event>) {
        let mut bytes = Vec::new();
        self.encode_definitions(&mut bytes);
        for record in Records::new(&bytes) {
            let event = record.and_then(|record| Event::decode(&record));
            events.push(event.expect("an event that was encoded here"));
        }
    }

    fn encode_definitions(&self, out: &mut Vec<u8>) {
        let venue = &self.venue;
        if self.genesis.is_some() {
            encode(&RulesSet { rules: self.rules }, out);
        }
        for (name, asset) in venue.assets.iter().zip(1u32..) {
            encode(&AssetDefined { asset: AssetId(asset), name: *name }, out);
        }
        for market in &venue.markets {
            let (instrument, base, quote) = (market.id, market.base, market.quote);
            let definition = *market.definition();
            market.contract.iter().for_each(|contract| encode(&contract.defined, out));
            encode(&InstrumentDefined { instrument, base, quote, definition }, out);
            market.contract.iter().for_each(|contract| encode(&contract.prices, out));
        }
        let named = venue.accounts.iter().zip(&venue.account_names).zip(0u32..);
        for ((account, name), id) in named.skip(1) {
            let Account { trade_group, permissions, .. } = *account;
            let (account, name) = (AccountId(id), *name);
            encode(&AccountDefined { account, name, trade_group, permissions }, out);
        }
        venue.keys.values().for_each(|key| encode(key, out));
        self.describe_fees(out);
        venue.rate_limits.values().for_each(|limit| encode(limit, out));
        encode(&VenueLimitsSet { limits: venue.limits }, out);
        if self.closed_client_ids.is_enabled() {
            encode(&IdempotencyWindowSet { window_s: self.closed_client_ids.window_s() }, out);
        }
        self.describe_regulation(out);
        self.describe_lending(out);
        for market in &venue.markets {
            market.mirror.iter().for_each(|mirror| encode(&mirror.definition(market.id), out));
            if let Some(position) = market.mirror.as_ref().and_then(|mirror| mirror.position) {
                encode(&mirror::SourcePositionSet { instrument: market.id, position }, out);
            }
            if let Some(state) = market.synthetic() {
                let (instrument, update) = (market.id, market.counters.update);
                encode(&synthetic::SyntheticBookSet { instrument, update, book: state.book }, out);
            }
        }
        venue.transfers.values().for_each(|transfer| encode(transfer, out));
        venue.configuration.values().for_each(|item| encode(item, out));
    }

    fn describe_fees(&self, out: &mut Vec<u8>) {
        let (instrument, account) = (InstrumentId::NONE, AccountId::VENUE);
        let venue = &self.venue;
        let Rates { maker, taker } = venue.rates;
        encode(&FeesSet { scope: FeeScope::Venue, instrument, account, maker, taker }, out);
        if venue.charges_in_quote {
            encode(&CommissionAssetSet { is_quote: true }, out);
        }
        for market in &venue.markets {
            if let Some(Rates { maker, taker }) = market.rates {
                let scope = FeeScope::Instrument;
                encode(&FeesSet { scope, instrument: market.id, account, maker, taker }, out);
            }
        }
        for (id, of) in venue.accounts.iter().zip(0u32..).map(|(of, id)| (AccountId(id), of)) {
            if let Some(Rates { maker, taker }) = of.rates {
                let scope = FeeScope::Account;
                encode(&FeesSet { scope, instrument, account: id, maker, taker }, out);
            }
            if of.burns_bnb {
                encode(&BnbBurnSet { account: id, is_enabled: true }, out);
            }
        }
    }
}
