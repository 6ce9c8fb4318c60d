//! Venue commands: definitions, keys, fees, limits, deposits and withdrawals. (§2)

use super::limits::check_instrument;
use super::*;
use protocol::instrument::{Symbol, flag};

const INSTRUMENTS_MAX: usize = 65_536;
const ASSETS_MAX: usize = 65_536;
const ACCOUNTS_MAX: usize = 1_048_576;
const KEYS_MAX: usize = 1_048_576;

impl Model {
    pub(super) fn genesis(&mut self, command: &Genesis) -> CheckResult {
        if self.rules != 0 {
            return Err(RejectReason::AlreadyDefined);
        }
        if !RULES.contains(&command.rules) {
            return Err(RejectReason::UnknownRules);
        }
        self.rules = command.rules;
        self.emit(RulesSet { rules: self.rules });
        Ok(())
    }

    pub(super) fn set_rules(&mut self, command: &SetRules) -> CheckResult {
        if !RULES.contains(&command.rules) || command.rules < self.rules {
            return Err(RejectReason::UnknownRules);
        }
        if command.rules == self.rules {
            return Err(RejectReason::NoChange);
        }
        self.rules = command.rules;
        self.emit(RulesSet { rules: self.rules });
        Ok(())
    }

    pub(super) fn gateway_joined(&mut self, command: &GatewayJoined) -> CheckResult {
        let Origin { node, slot, .. } = command.envelope.origin;
        self.fix_connections.retain(|it| it.slot != (node, slot));
        let attached = self.slots.entry((node, slot)).or_default();
        attached.incarnation += 1;
        attached.last_number = 0;
        attached.keys_seen = 0;
        let incarnation = attached.incarnation;
        self.emit(GatewayAdmitted { node, slot, incarnation, nonce: command.nonce });
        if slot == 27 && self.rules >= 10 {
            for (_, other) in self.slots.iter_mut().filter(|it| it.0.1 == slot && it.0.0 != node) {
                other.incarnation += 1;
                other.last_number = 0;
            }
        }
        Ok(())
    }

    // Definitions.

    pub(super) fn define_instrument(&mut self, definition: &InstrumentDefinition) -> CheckResult {
        let at = self.find_instrument(&definition.symbol);
        let before = at.map(|at| self.instruments[at].definition);
        let follows_calendar = at.map(|at| &self.instruments[at]).is_some_and(|instrument| {
            instrument.calendar != TradingCalendar::NONE && !instrument.is_delisted
        });
        let bypasses = self.bypasses_a_phase_change(at, definition.status);
        let mut definition = *definition;
        if let Some(before) = before
            && self.rules >= 20
            && (follows_calendar || bypasses || before.status == definition.status)
        {
            definition.status = InstrumentStatus::Trading;
            check_instrument(&definition)?;
            definition.status = before.status;
        } else if bypasses {
            return Err(RejectReason::InvalidDefinition);
        } else {
            check_instrument(&definition)?;
        }
        let definition = &definition;
        self.check_beside_contracts(at, definition)?;
        if let Some(at) = at {
            let known = &self.instruments[at].definition;
            if known.base != definition.base || known.quote != definition.quote {
                return Err(RejectReason::AssetMismatch);
            }
            if known == definition {
                return Err(RejectReason::NoChange);
            }
            if known.is_stock() != definition.is_stock() && self.is_anything_lent() {
                return Err(RejectReason::HasLoan);
            }
        }
        let pair = [definition.base, definition.quote];
        let new_assets = pair.iter().filter(|name| !self.assets.contains(name)).count();
        if (at.is_none() && self.instruments.len() == INSTRUMENTS_MAX)
            || self.assets.len() + new_assets > ASSETS_MAX
        {
            return Err(RejectReason::TooManyDefinitions);
        }
        let defined = self.store_instrument(at, definition);
        self.emit(defined);
        if let Some(mut day) = self.instrument(defined.instrument).day
            && self.rules >= 20
        {
            let has_new_reference =
                before.is_some_and(|before| before.reference_price != definition.reference_price);
            if has_new_reference && self.instrument(defined.instrument).last_trade.is_none() {
                day.previous.close = definition.reference_price;
            }
            self.set_limits(defined.instrument, day);
        }
        Ok(())
    }

    /// Stores a new instrument, or the one at this index. Returns its event.
    pub(super) fn store_instrument(
        &mut self,
        at: Option<usize>,
        definition: &InstrumentDefinition,
    ) -> InstrumentDefined {
        let [base, quote] =
            [definition.base, definition.quote].map(|name| self.find_or_define_asset(name));
        let definition = *definition;
        let instrument = match at {
            Some(at) => {
                self.instruments[at].definition = definition;
                self.instruments[at].is_delisted &= definition.status == InstrumentStatus::Break;
                self.instruments[at].id
            }
            None => {
                let id = InstrumentId(self.instruments.len() as u32 + 1);
                self.instruments.push(Instrument::new(id, definition, base, quote));
                id
            }
        };
        InstrumentDefined { instrument, base, quote, definition }
    }

    /// Auctions begin and end by `SetInstrumentStatus` alone.
    fn bypasses_a_phase_change(&self, at: Option<usize>, status: InstrumentStatus) -> bool {
        let before = at.map(|at| &self.instruments[at]);
        before.is_some_and(|Instrument { definition, collecting, day, .. }| {
            definition.status != status
                && (definition.status.is_auction()
                    || status.is_auction()
                    || *collecting
                    || day.is_some())
        })
    }

    pub(super) fn find_instrument(&self, symbol: &Symbol) -> Option<usize> {
        self.instruments.iter().position(|it| it.definition.symbol == *symbol)
    }

    pub(super) fn find_asset(&self, name: &AssetName) -> Option<AssetId> {
        let at = self.assets.iter().position(|it| it == name)?;
        Some(AssetId(at as u32 + 1))
    }

    fn find_or_define_asset(&mut self, name: AssetName) -> AssetId {
        if let Some(asset) = self.find_asset(&name) {
            return asset;
        }
        self.assets.push(name);
        let asset = AssetId(self.assets.len() as u32);
        self.emit(AssetDefined { asset, name });
        asset
    }

    pub(super) fn define_asset(&mut self, command: &DefineAsset) -> CheckResult {
        if self.rules < 12 {
            return Err(RejectReason::UnknownRules);
        }
        if command.name.is_empty() {
            return Err(RejectReason::InvalidDefinition);
        }
        if self.find_asset(&command.name).is_some() {
            return Err(RejectReason::NoChange);
        }
        if self.assets.len() >= ASSETS_MAX {
            return Err(RejectReason::TooManyDefinitions);
        }
        self.find_or_define_asset(command.name);
        Ok(())
    }

    pub(super) fn define_account(&mut self, command: &DefineAccount) -> CheckResult {
        let DefineAccount { name, trade_group, permissions, .. } = *command;
        let newer = if self.rules >= 21 { account_permission::SHORT_SALES } else { 0 };
        if name.is_empty() || permissions & !(account_permission::ALL | newer) != 0 {
            return Err(RejectReason::InvalidDefinition);
        }
        let account = match self.find_account(&name) {
            Some(id) => {
                if permissions & account_permission::SHORT_SALES == 0 && self.has_debts(id) {
                    return Err(RejectReason::HasLoan);
                }
                let known = self.account(id);
                if (known.trade_group, known.permissions) == (trade_group, permissions) {
                    return Err(RejectReason::NoChange);
                }
                self.accounts[id.0 as usize - 1] = Account { name, trade_group, permissions };
                id
            }
            None if self.accounts.len() == ACCOUNTS_MAX => {
                return Err(RejectReason::TooManyDefinitions);
            }
            None => {
                self.accounts.push(Account { name, trade_group, permissions });
                AccountId(self.accounts.len() as u32)
            }
        };
        self.emit(AccountDefined { account, name, trade_group, permissions });
        Ok(())
    }

    pub(super) fn find_account(&self, name: &AccountName) -> Option<AccountId> {
        let at = self.accounts.iter().position(|it| it.name == *name)?;
        Some(AccountId(at as u32 + 1))
    }

    pub(super) fn add_key(&mut self, command: &AddKey) -> CheckResult {
        let AddKey { key, kind, permissions, material, .. } = *command;
        let newer = if self.rules >= 19 { key_permission::SIGNED_ONLY } else { 0 };
        let unknown_bits = permissions & !(key_permission::ALL | newer) != 0;
        if key.is_empty() || material.is_empty() || unknown_bits {
            return Err(RejectReason::InvalidDefinition);
        }
        let account = self.find_account(&command.account).ok_or(RejectReason::UnknownAccount)?;
        let added = KeyAdded { account, key, kind, permissions, material };
        if self.keys.get(&key) == Some(&added) {
            return Err(RejectReason::NoChange);
        }
        if self.keys.len() == KEYS_MAX && !self.keys.contains_key(&key) {
            return Err(RejectReason::TooManyDefinitions);
        }
        if let Some(replaced) = self.keys.insert(key, added) {
            self.key_changed(replaced.account);
        }
        self.emit(added);
        Ok(())
    }

    pub(super) fn remove_key(&mut self, command: &RemoveKey) -> CheckResult {
        let removed = self.keys.remove(&command.key).ok_or(RejectReason::UnknownKey)?;
        self.key_changed(removed.account);
        self.emit(KeyRemoved { account: removed.account, key: removed.key });
        Ok(())
    }

    // Version 4. (§16)

    fn key_changed(&mut self, account: AccountId) {
        if self.rules >= 4 {
            self.key_changes.insert(account, self.sequence);
        }
    }

    pub(super) fn has_stale_keys(&self, command: &Command) -> bool {
        let Origin { node, slot, .. } = command.envelope().origin;
        let seen = self.slots.get(&(node, slot)).map_or(0, |slot| slot.keys_seen);
        seen > 0 && self.key_changes.get(&command.authorized_by()).is_some_and(|it| *it > seen)
    }

    pub(super) fn acknowledge_keys(&mut self, command: &AcknowledgeKeys) -> CheckResult {
        if self.rules < 4 {
            return Err(RejectReason::UnknownRules);
        }
        let Origin { node, slot, .. } = command.envelope.origin;
        self.slots.entry((node, slot)).or_default().keys_seen =
            command.sequence.0.min(self.sequence);
        Ok(())
    }

    pub(super) fn record_configuration(&mut self, command: &RecordConfiguration) -> CheckResult {
        let RecordConfiguration { item, fields, .. } = *command;
        if self.rules < 4 {
            return Err(RejectReason::UnknownRules);
        }
        if self.configuration.insert(item, fields) == Some(fields) {
            return Err(RejectReason::NoChange);
        }
        self.emit(ConfigurationRecorded { item, fields });
        Ok(())
    }

    // Fees and limits.

    pub(super) fn set_fees(&mut self, command: &SetFees) -> CheckResult {
        let SetFees { scope, name, maker, taker, .. } = *command;
        let named_venue = scope == FeeScope::Venue && !name.is_empty();
        let removes = self.rules >= 22
            && scope != FeeScope::Venue
            && maker == COMMISSION_RATE_NONE
            && taker == COMMISSION_RATE_NONE;
        let is_too_high = maker > COMMISSION_RATE_MAX || taker > COMMISSION_RATE_MAX;
        if is_too_high && !removes || named_venue {
            return Err(RejectReason::InvalidDefinition);
        }
        let (mut instrument, mut account) = (InstrumentId::NONE, AccountId::NONE);
        match scope {
            FeeScope::Venue => {}
            FeeScope::Instrument => {
                let at = self.find_instrument(&name).ok_or(RejectReason::UnknownInstrument)?;
                instrument = self.instruments[at].id;
            }
            FeeScope::Account => {
                account = self.find_account(&name).ok_or(RejectReason::UnknownAccount)?;
            }
        }
        let key = (scope, instrument.0.max(account.0));
        let rates = Rates { maker, taker };
        // The venue's rates start at 0. The others start unset, which differs from 0.
        let current = match scope {
            FeeScope::Venue => Some(self.fees.get(&key).copied().unwrap_or_default()),
            FeeScope::Instrument | FeeScope::Account => self.fees.get(&key).copied(),
        };
        if current == Some(rates) || removes && current.is_none() {
            return Err(RejectReason::NoChange);
        }
        if removes {
            self.fees.remove(&key);
        } else {
            self.fees.insert(key, rates);
        }
        self.emit(FeesSet { scope, instrument, account, maker, taker });
        Ok(())
    }

    pub(super) fn set_commission_asset(&mut self, command: &SetCommissionAsset) -> CheckResult {
        if self.rules < 18 {
            return Err(RejectReason::UnknownRules);
        }
        if self.charges_in_quote == command.is_quote {
            return Err(RejectReason::NoChange);
        }
        self.charges_in_quote = command.is_quote;
        self.emit(CommissionAssetSet { is_quote: command.is_quote });
        Ok(())
    }

    /// (§37)
    pub(super) fn is_charged_in_quote(&self, id: InstrumentId) -> bool {
        let pays_cash = self.instruments.iter().any(|listing| {
            let takes_shares = listing.definition.flags & flag::COMMISSION_IN_SHARES != 0;
            listing.id == id && listing.definition.is_stock() && !takes_shares
        });
        self.charges_in_quote || (self.rules >= 22 && pays_cash)
    }

    /// A spot order that arrives now. (§37)
    pub(super) fn arriving(&self, request: OrderRequest, terms: OrderTerms) -> Order {
        let rates = self.rates(request.instrument, request.account);
        let reserves = self.is_charged_in_quote(request.instrument) && request.side == Side::Buy;
        let reserved_rate = reserves.then_some(rates.maker.max(rates.taker));
        Order { reserved_rate, ..Order::new(request, terms) }
    }

    pub(super) fn rates(&self, instrument: InstrumentId, account: AccountId) -> Rates {
        let of_account = self.fees.get(&(FeeScope::Account, account.0));
        let of_instrument = self.fees.get(&(FeeScope::Instrument, instrument.0));
        let of_venue = self.fees.get(&(FeeScope::Venue, 0));
        of_account.or(of_instrument).or(of_venue).copied().unwrap_or_default()
    }

    pub(super) fn set_rate_limit(&mut self, command: &SetRateLimit) -> CheckResult {
        let SetRateLimit { kind, interval, interval_count, limit, .. } = *command;
        if interval_count == 0 {
            return Err(RejectReason::InvalidDefinition);
        }
        let key = (kind, interval, interval_count);
        // A missing entry means 0.
        if self.rate_limits.get(&key).copied().unwrap_or(0) == limit {
            return Err(RejectReason::NoChange);
        }
        self.rate_limits.insert(key, limit);
        self.emit(RateLimitSet { kind, interval, interval_count, limit });
        Ok(())
    }

    pub(super) fn set_venue_limits(&mut self, command: &SetVenueLimits) -> CheckResult {
        if self.limits == command.limits {
            return Err(RejectReason::NoChange);
        }
        self.limits = command.limits;
        self.emit(VenueLimitsSet { limits: self.limits });
        Ok(())
    }

    pub(super) fn set_idempotency_window(&mut self, command: &SetIdempotencyWindow) -> CheckResult {
        let window_s = command.window_s;
        if self.rules < 3 {
            return Err(RejectReason::UnknownRules);
        }
        if self.window_s == window_s {
            return Err(RejectReason::NoChange);
        }
        self.forget_closed();
        self.window_s = window_s;
        self.forget_closed();
        self.emit(IdempotencyWindowSet { window_s });
        Ok(())
    }

    // Deposits and withdrawals.

    pub(super) fn transfer(&mut self, command: &Transfer) -> CheckResult {
        let Transfer { transfer, direction, amount, .. } = *command;
        if transfer.is_empty() {
            return Err(RejectReason::InvalidDefinition);
        }
        if self.transfers.contains(&transfer) {
            return Err(RejectReason::DuplicateTransfer);
        }
        let account = self.find_account(&command.account).ok_or(RejectReason::UnknownAccount)?;
        let asset = self.find_asset(&command.asset).ok_or(RejectReason::UnknownAsset)?;
        if amount <= Amount::ZERO || amount > Amount::MAX {
            return Err(RejectReason::InvalidAmount);
        }
        let (permission, signed) = match direction {
            TransferDirection::Deposit => (account_permission::DEPOSIT, amount.0),
            TransferDirection::Withdrawal => (account_permission::WITHDRAW, -amount.0),
        };
        if self.account(account).permissions & permission == 0 {
            return Err(RejectReason::TransferNotPermitted);
        }
        if self.balance(AccountId::VENUE, asset).free - signed < self.venue_floor(asset) {
            return Err(RejectReason::InvalidAmount);
        }
        if signed < 0 && self.withdrawable(account, asset) < amount.0 {
            return Err(RejectReason::InsufficientBalance);
        }
        self.transfers.insert(transfer);
        self.balance_mut(AccountId::VENUE, asset).free -= signed;
        self.balance_mut(account, asset).free += signed;
        self.emit(TransferExecuted { transfer, account, asset, direction, amount });
        self.emit_balance(account, asset);
        Ok(())
    }
}

impl Instrument {
    fn new(
        id: InstrumentId,
        definition: InstrumentDefinition,
        base: AssetId,
        quote: AssetId,
    ) -> Instrument {
        Instrument {
            id,
            definition,
            base,
            quote,
            trading_rules: TradingRules::default(),
            calendar: TradingCalendar::NONE,
            has_history: false,
            price_model: None,
            delists_at: None,
            is_delisted: false,
            last_trade: None,
            day: None,
            minutes: BTreeMap::new(),
            reference_trades: Vec::new(),
            collecting: definition.status.is_auction(),
            until: Stamp(0),
            published_indication: Indication::NONE,
            published_levels: Levels::new(),
            trades: 0,
            aggregates: 0,
            executions: 0,
            updates: 0,
            prevented_matches: 0,
        }
    }
}
