//! Commands that define the venue's instruments, accounts, keys, fees and limits (docs/internals/rules.md §2).

use crate::engine::{CheckResult, Engine, RULES_CLOSED_CLIENT_IDS, implements, require};
use crate::event_buffer::EventBuffer;
use crate::matching::market::{Market, Rates};
use crate::venue::key_changes::KeysChangedState;
use crate::venue::reference_data::{
    ACCOUNTS_MAX, ASSETS_MAX, Account, CONFIGURED_ITEMS_MAX, INSTRUMENTS_MAX, KEYS_MAX,
};
use protocol::command::*;
use protocol::event::*;
use protocol::instrument::{AVERAGE_MINUTES_MAX, AssetName, filter};
use protocol::rules::{RULES_BNB, RULES_OPERATIONS, RULES_STOCK_OPERATIONS};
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
        require(self.rules >= rules::RULES_PRICE_MODELS, RejectReason::UnknownRules)?;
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
        let named = self.venue.account_named(&command.account);
        let added = KeyAdded {
            account: named.ok_or(RejectReason::UnknownAccount)?,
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
        if self.rules < RULES_OPERATIONS {
            return Err(RejectReason::UnknownRules);
        }
        let Origin { node, slot, .. } = command.envelope.origin;
        self.gateways.get_or_add(node, slot).keys_seen = command.sequence.min(self.sequence);
        Ok(())
    }

    pub(crate) fn record_configuration(
        &mut self,
        command: &RecordConfiguration,
        out: &mut EventBuffer,
    ) -> CheckResult {
        if self.rules < RULES_OPERATIONS {
            return Err(RejectReason::UnknownRules);
        }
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
        let too_high = maker.max(taker) > COMMISSION_RATE_MAX;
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
        let changed = match scope {
            FeeScope::Venue => core::mem::replace(&mut self.venue.rates, rates) != rates,
            FeeScope::Instrument => {
                let named = self.venue.instrument_named(&name);
                set.instrument = named.ok_or(RejectReason::UnknownInstrument)?;
                self.venue.market_mut(set.instrument).rates.replace(rates) != Some(rates)
            }
            FeeScope::Account => {
                let named = self.venue.account_named(&name);
                set.account = named.ok_or(RejectReason::UnknownAccount)?;
                let account = &mut self.venue.accounts[set.account.0 as usize];
                account.rates.replace(rates) != Some(rates)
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
        if self.rules < RULES_BNB {
            return Err(RejectReason::UnknownRules);
        }
        let named = self.venue.account_named(&command.account);
        let (account, is_enabled) =
            (named.ok_or(RejectReason::UnknownAccount)?, command.is_enabled);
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
        if self.rules < RULES_CLOSED_CLIENT_IDS {
            return Err(RejectReason::UnknownRules);
        }
        if window_s == self.closed_client_ids.window_s() {
            return Err(RejectReason::NoChange);
        }
        self.closed_client_ids.set_window(window_s, self.now);
        out.emit(IdempotencyWindowSet { window_s });
        Ok(())
    }

    /// Appends the events that would define the venue in its current state.
    pub fn describe(&self, events: &mut alloc::vec::Vec<protocol::Event>) {
        let mut buffer = EventBuffer::default();
        self.emit_definitions(&mut buffer);
        buffer.decode_into(events);
    }

    fn emit_definitions(&self, out: &mut EventBuffer) {
        let venue = &self.venue;
        if self.genesis.is_some() {
            out.emit(RulesSet { rules: self.rules });
        }
        for (name, asset) in venue.assets.iter().zip(1u32..) {
            out.emit(AssetDefined { asset: AssetId(asset), name: *name });
        }
        for market in &venue.markets {
            let (instrument, base, quote) = (market.id, market.base, market.quote);
            let definition = *market.definition();
            market.contract.iter().for_each(|contract| out.emit(contract.defined));
            out.emit(InstrumentDefined { instrument, base, quote, definition });
            market.contract.iter().for_each(|contract| out.emit(contract.prices));
        }
        let named = venue.accounts.iter().zip(&venue.account_names).zip(0u32..);
        for ((account, name), id) in named.skip(1) {
            let Account { trade_group, permissions, .. } = *account;
            let (account, name) = (AccountId(id), *name);
            out.emit(AccountDefined { account, name, trade_group, permissions });
        }
        venue.keys.values().for_each(|key| out.emit(*key));
        self.describe_fees(out);
        venue.rate_limits.values().for_each(|limit| out.emit(*limit));
        out.emit(VenueLimitsSet { limits: venue.limits });
        if self.closed_client_ids.is_enabled() {
            out.emit(IdempotencyWindowSet { window_s: self.closed_client_ids.window_s() });
        }
        self.describe_regulation(out);
        self.describe_lending(out);
        for market in &venue.markets {
            market.mirror.iter().for_each(|mirror| out.emit(mirror.definition(market.id)));
            if let Some(position) = market.mirror.as_ref().and_then(|mirror| mirror.position) {
                out.emit(mirror::SourcePositionSet { instrument: market.id, position });
            }
            if let Some(state) = market.synthetic() {
                let (instrument, update) = (market.id, market.counters.update);
                out.emit(synthetic::SyntheticBookSet { instrument, update, book: state.book });
            }
        }
        venue.transfers.values().for_each(|transfer| out.emit(*transfer));
        venue.configuration.values().for_each(|item| out.emit(*item));
    }

    fn describe_fees(&self, out: &mut EventBuffer) {
        let (instrument, account) = (InstrumentId::NONE, AccountId::VENUE);
        let venue = &self.venue;
        let Rates { maker, taker } = venue.rates;
        out.emit(FeesSet { scope: FeeScope::Venue, instrument, account, maker, taker });
        if venue.charges_in_quote {
            out.emit(CommissionAssetSet { is_quote: true });
        }
        for market in &venue.markets {
            if let Some(Rates { maker, taker }) = market.rates {
                let scope = FeeScope::Instrument;
                out.emit(FeesSet { scope, instrument: market.id, account, maker, taker });
            }
        }
        for (id, of) in venue.accounts.iter().zip(0u32..).map(|(of, id)| (AccountId(id), of)) {
            if let Some(Rates { maker, taker }) = of.rates {
                let scope = FeeScope::Account;
                out.emit(FeesSet { scope, instrument, account: id, maker, taker });
            }
            if of.burns_bnb {
                out.emit(BnbBurnSet { account: id, is_enabled: true });
            }
        }
    }
}
