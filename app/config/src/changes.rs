//! The part of a configuration that a start applies: what the file has changed since it was last applied.
//!
//! The admin API can change some of the items that the file sets. For each of those, the log holds a checksum of
//! every field as the file last had it. A field whose checksum is the same keeps its value, whoever has set it.
//! The record also says whether the item came from the file, so that [`crate::Deletions`] can end it.

mod revocations;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;
use gateway_core::calendar::Schedule;
use gateway_core::exchange_info::Adjustable;
use gateway_core::state::fix_senders::FixSenders;
use node::seal::{Sealer, Secret};
use node::venue::{KeyState, VenueState};
use protocol::command::*;
use protocol::hash::hash_bytes;
use protocol::instrument::Symbol;
use protocol::mirror::MirrorPolicy;
use protocol::rules::{RULES_BNB, RULES_OPERATIONS};
use protocol::short_sales::MarginRates;
use protocol::{Command, Envelope, InstrumentDefinition, InstrumentStatus, KeyKind, Stamp};

use super::admin_changes::AdminChanges;
use super::fields::{Fields, checksum};
use super::item::{Item, Provenance};
use super::local::IDEMPOTENCY_WINDOW;
use super::venue::{Fees, KeySettings, Venue};
use super::{Account, Config, Instrument, Key, Material, Risk};

/// Recorded after all others. A log without it was set up by a release that recorded nothing. Its first field is 1 if
/// the records have their [`Provenance`].
const COMPLETE: u64 = 0;
/// The same for the items that came with version 5 of the rules.
const COMPLETE_VERSION_5: u64 = 1;

/// The places of fields in the record of a key.
const KEY_IS_ADDED: usize = 0;
const KEY_PERMISSIONS: usize = 2;
const KEY_MATERIAL: usize = 3;

/// Compares configurations with what was applied before.
pub struct Changes<'a> {
    state: &'a VenueState,
    sealer: &'a Sealer,
    data: &'a Path,
    now: Stamp,
    /// Whether the file defines the exchange, so that it is the source of no item that it lacks.
    has_exchange_file: bool,
    /// The ids of the items that come from the file.
    of_file: BTreeSet<u64>,
    /// The same for the file, the demo and the flags together.
    stated: BTreeSet<u64>,
    /// Read from the log when it is first needed.
    admin_changes: Option<AdminChanges>,
    records: BTreeMap<u64, FieldChecksums>,
    /// They go before the other records, so that an interrupted start forgets none.
    revocations: BTreeMap<u64, FieldChecksums>,
    kept: BTreeSet<u64>,
}

impl<'a> Changes<'a> {
    /// `config` is the user's, whose data folder has led to this state.
    pub fn new(
        config: &'a Config,
        state: &'a VenueState,
        sealer: &'a Sealer,
        now: Stamp,
    ) -> Changes<'a> {
        Changes {
            state,
            sealer,
            data: &config.local.data_directory,
            now,
            has_exchange_file: config.exchange_file.is_some(),
            of_file: config.file_items.clone(),
            stated: BTreeSet::new(),
            admin_changes: None,
            records: BTreeMap::new(),
            revocations: BTreeMap::new(),
            kept: BTreeSet::new(),
        }
    }

    /// The configuration without what would undo a change made through the admin API.
    pub fn of(&mut self, config: &Config) -> Result<Config> {
        let mut items = config.venue.stated_items();
        if config.is_given(IDEMPOTENCY_WINDOW) {
            items.push(Item::IdempotencyWindow);
        }
        for item in items.into_iter().filter(|item| item.is_only_configured()) {
            self.stated.insert(item.id());
            if self.of_file.contains(&item.id()) {
                self.record(item, &[])?;
            }
        }
        let mut config = config.clone();
        let venue = &mut config.venue;
        venue.instruments.iter_mut().try_for_each(|it| self.instrument(it))?;
        venue.accounts.iter_mut().try_for_each(|it| self.account(it))?;
        venue.risk.iter_mut().try_for_each(|it| self.risk(it))?;
        venue.fees.iter_mut().try_for_each(|it| self.fees(it))?;
        if let Some(margin) = &mut venue.margin {
            margin.rates = self.margin(margin.rates)?;
        }
        for configured in std::mem::take(&mut venue.keys) {
            for key in configured.complete(self.sealer, self.state)? {
                // The generated key of a removed one is listed only while it exists.
                if key.settings.is_some() || key.key == configured.key {
                    self.of_file.insert(Item::Key(key.key).id());
                }
                venue.keys.extend(self.key(&key)?);
            }
        }
        Ok(config)
    }

    /// The part of the demo's venue that returns, because the file no longer overrides it.
    pub fn returning_from(&self, mut demo: Venue) -> Venue {
        let returns = |item: Item| {
            let provenance = self.state.configuration.get(&item.id()).map(Provenance::of);
            provenance == Some(Provenance::File) && !self.of_file.contains(&item.id())
        };
        demo.instruments.retain(|listed| returns(Item::Instrument(listed.definition.symbol)));
        demo.accounts.retain(|account| returns(Item::Account(account.name)));
        demo.fees.retain(|fees| returns(Item::Fees(fees.scope, fees.name)));
        demo.risk.retain(|risk| returns(Item::Risk(risk.account, risk.symbol)));
        let charges_in_quote = demo.charges_in_quote.filter(|_| returns(Item::CommissionAsset));
        let Venue { instruments, accounts, fees, risk, .. } = demo;
        Venue { instruments, accounts, fees, risk, charges_in_quote, ..Venue::default() }
    }

    /// The number of items that stay different from the file.
    pub fn kept(&self) -> usize {
        self.kept.len()
    }

    /// The commands that record the file. They go after those that apply it, so that an interrupted start is
    /// repeated.
    pub fn into_records(mut self) -> Vec<Command> {
        if self.has_exchange_file {
            self.give_up_missing_items();
        }
        for (id, record) in &self.state.configuration {
            if Provenance::of(record) == Provenance::Waiting {
                self.records.entry(*id).or_default();
            }
        }
        let has_provenance = self.has_exchange_file || !self.is_before_upgrade();
        let complete = [
            (COMPLETE_VERSION_5, FieldChecksums::default()),
            (COMPLETE, Provenance::Other.record(&[has_provenance.into()])),
        ];
        let envelope = Envelope::INTERNAL;
        (self.revocations.into_iter().chain(self.records).chain(complete))
            .filter(|(item, fields)| self.state.configuration.get(item) != Some(fields))
            .map(|(item, fields)| RecordConfiguration { envelope, item, fields }.into())
            .collect()
    }

    /// An item that the file lacks and that has not ended is the admin API's now, or a flag's. It keeps its checksums,
    /// so that the same line put back undoes nothing.
    fn give_up_missing_items(&mut self) {
        for (id, record) in &self.state.configuration {
            let was_in_file =
                matches!(Provenance::of(record), Provenance::File | Provenance::OtherSite);
            if was_in_file && !self.of_file.contains(id) {
                self.records.entry(*id).or_insert(Provenance::Other.record(record));
            }
        }
    }

    /// A mirror's policy, merged from the file's policy and the current one.
    pub fn mirror(&mut self, symbol: Symbol, file: MirrorPolicy) -> Result<MirrorPolicy> {
        let state = self.state.mirrors.get(&symbol).copied().unwrap_or(file);
        self.of_file.insert(Item::Mirror(symbol).id());
        self.merge(Item::Mirror(symbol), file, state)
    }

    /// Takes each field from the file if the file has changed it, and from the state otherwise.
    fn merge<T: Fields<N>, const N: usize>(&mut self, item: Item, file: T, state: T) -> Result<T> {
        let changed = self.changed(item, file.checksums(), file == state)?;
        let merged = state.with(&file, changed);
        self.note_kept(item, file != merged);
        Ok(merged)
    }

    fn instrument(&mut self, wanted: &mut Instrument) -> Result<()> {
        self.filters(&mut wanted.definition)?;
        let (symbol, status) = (wanted.definition.symbol, wanted.definition.status);
        let current = self.state.instruments.get(&symbol).map(|it| it.status);
        // Start-up leaves a volatility auction alone, so a new status must still be applied afterwards.
        if wanted.status_given && current != Some(InstrumentStatus::VolatilityAuction) {
            let (item, is_same) = (Item::Status(symbol), current.is_none_or(|it| it == status));
            let [is_changed] = self.changed(item, [checksum(&[status as u128])], is_same)?;
            wanted.status_given = is_changed;
            self.note_kept(item, !is_changed);
        }
        self.list_again(wanted);
        if let Some(file) = wanted.trading {
            let state =
                current.map(|_| self.state.trading.get(&symbol).copied().unwrap_or_default());
            wanted.trading =
                Some(self.merge(Item::Trading(symbol), file, state.unwrap_or(file))?);
        }
        if let Some(file) = wanted.lending {
            let state = if current.is_some() { self.state.lending_terms(&symbol) } else { file };
            wanted.lending = Some(self.merge(Item::Lending(symbol), file, state)?);
        }
        if let Some(file) = wanted.calendar {
            let is_same = current.is_none() || schedule_of(&symbol, self.state) == file;
            let item = Item::Calendar(symbol);
            let [is_changed] = self.changed(item, [calendar_checksum(&file)], is_same)?;
            wanted.calendar = is_changed.then_some(file);
            self.note_kept(item, !is_changed);
        }
        Ok(())
    }

    fn margin(&mut self, file: MarginRates) -> Result<MarginRates> {
        let state = if self.state.rules.is_some() { self.state.margin_rates } else { file };
        self.merge(Item::Margin, file, state)
    }

    /// An instrument that was delisted by its deletion returns in its current phase, unless it was halted.
    fn list_again(&self, wanted: &mut Instrument) {
        let symbol = wanted.definition.symbol;
        let Some(record) = self.state.configuration.get(&Item::Instrument(symbol).id()) else {
            return;
        };
        if Provenance::of(record) != Provenance::Ended || !self.state.is_delisted(&symbol) {
            return;
        }
        let halts = [InstrumentStatus::Halt, InstrumentStatus::CancelOnly];
        let halt = halts.into_iter().find(|status| *status as u32 == record[0]);
        let phase = wanted.calendar.and_then(|schedule| schedule.calendar.status_at(self.now));
        wanted.definition.status = halt.or(phase).unwrap_or(wanted.definition.status);
        wanted.status_given = true;
    }

    fn filters(&mut self, wanted: &mut InstrumentDefinition) -> Result<()> {
        let values =
            |it: &InstrumentDefinition| Adjustable::ALL.map(|value| value.get(&it.filters));
        let item = Item::Instrument(wanted.symbol);
        let file = values(wanted);
        let state = self.state.instruments.get(&wanted.symbol).map_or(file, values);
        let changed = self.changed(item, file.map(|value| checksum(&[value])), file == state)?;
        for ((value, current), is_changed) in Adjustable::ALL.into_iter().zip(state).zip(changed) {
            if !is_changed {
                value.set(&mut wanted.filters, current);
            }
        }
        self.note_kept(item, values(wanted) != file);
        Ok(())
    }

    fn fees(&mut self, wanted: &mut Fees) -> Result<()> {
        let Fees { scope, name, rates: file, .. } = *wanted;
        let state = self.state.fees(scope, &name).filter(|_| self.state.rules.is_some());
        wanted.rates = self.merge(Item::Fees(scope, name), file, state.unwrap_or(file))?;
        Ok(())
    }

    fn account(&mut self, wanted: &mut Account) -> Result<()> {
        if let Some(file) = wanted.bnb_burn {
            let is_new = !self.state.accounts.contains_key(&wanted.name);
            let is_same = is_new || self.state.bnb_burn.contains(&wanted.name) == file;
            let item = Item::BnbBurn(wanted.name);
            let [is_changed] = self.changed(item, [checksum(&[file.into()])], is_same)?;
            wanted.bnb_burn = is_changed.then_some(file);
            self.note_kept(item, !is_changed);
        }
        if let Some(file) = wanted.short_sales {
            let current = self.state.accounts.get(&wanted.name);
            let is_same = current.is_none_or(|account| account.may_sell_short() == file);
            let item = Item::ShortSales(wanted.name);
            let [is_changed] = self.changed(item, [checksum(&[file.into()])], is_same)?;
            let is_revoked = file && self.revoked_permissions(item) != 0;
            let is_applied = is_changed && !is_revoked;
            wanted.short_sales = is_applied.then_some(file);
            self.note_kept(item, !is_applied);
        }
        let mut state = wanted.clone();
        if let Some(current) = self.state.accounts.get(&wanted.name) {
            state.trade_group = current.trade_group;
            state.permissions = current.permissions & !account_permission::SHORT_SALES;
        }
        let restored = self.permissions_before_deletion(wanted).filter(|_| state.permissions == 0);
        let item = Item::Account(wanted.name);
        let listed = wanted.permissions;
        *wanted = self.merge(item, wanted.clone(), state)?;
        wanted.permissions &= !self.revoked_permissions(item);
        self.note_kept(item, wanted.permissions != listed);
        wanted.permissions = restored.unwrap_or(wanted.permissions);
        Ok(())
    }

    /// `None` unless the account was deleted, and the file gives it the same permissions as before that.
    fn permissions_before_deletion(&self, account: &Account) -> Option<u8> {
        let record = self.state.configuration.get(&Item::Account(account.name).id())?;
        let [permissions, of_file, ..] = *record;
        let [_, of_file_now] = account.checksums();
        if Provenance::of(record) != Provenance::Ended || of_file != of_file_now {
            return None;
        }
        u8::try_from(permissions).ok()
    }

    fn risk(&mut self, wanted: &mut Risk) -> Result<()> {
        let Risk { account, symbol, limits: file, .. } = *wanted;
        let is_new = self.state.rules.is_none()
            || !account.is_empty() && !self.state.accounts.contains_key(&account)
            || !symbol.is_empty() && !self.state.instruments.contains_key(&symbol);
        let current = self.state.risk.get(&(account, symbol)).copied().unwrap_or_default();
        let state = if is_new { file } else { current };
        wanted.limits = self.merge(Item::Risk(account, symbol), file, state)?;
        Ok(())
    }

    /// `None` if the key is left as it is.
    fn key(&mut self, wanted: &Key) -> Result<Option<Key>> {
        let (item, current) = (Item::Key(wanted.key), self.state.keys.get(&wanted.key));
        let Some(file) = &wanted.settings else {
            // Every release has removed such a key at each start.
            let is_same = current.is_none() || !self.is_complete();
            let [is_changed] = self.changed(item, [0], is_same)?;
            self.note_kept(item, !is_changed);
            return Ok(is_changed.then(|| wanted.clone()));
        };
        let material = match &file.material {
            Material::Secret(secret) => secret.as_bytes(),
            Material::PublicKey(der) => der,
            Material::GeneratedSecret => unreachable!("the key has its secret"),
        };
        let [mut of_material, of_sealer] = self.material_checksums(&wanted.key, material)?;
        let current = current.map(|it| self.as_configured(wanted, file, it));
        let held = current.as_ref().map(|(_, settings)| settings);
        let is_revoked = self.is_material_revoked(wanted.key, of_material)?
            && held.is_none_or(|settings| settings.material != file.material);
        if is_revoked && let Some(record) = self.state.configuration.get(&item.id()) {
            // The key keeps the secret of a later file, and must still end with its lines.
            of_material = record[KEY_MATERIAL];
        }
        let checksums = [
            1,
            hash_bytes(wanted.account.as_bytes(), 0) as u32,
            checksum(&[file.permissions.into()]),
            of_material,
            of_sealer,
            // Earlier releases have recorded 0 here.
            if file.fix_senders.is_empty() {
                0
            } else {
                hash_bytes(&file.fix_senders.join(b""), 0) as u32
            },
        ];
        let is_new =
            self.state.rules.is_none() || !self.state.accounts.contains_key(&wanted.account);
        let is_same = current
            .as_ref()
            .map_or(is_new, |(account, settings)| (account, settings) == (&wanted.account, file));
        let [
            is_added,
            moves,
            has_new_permissions,
            material_differs,
            has_new_sealer,
            has_new_senders,
        ] = self.changed(item, checksums, is_same)?;
        let has_new_material = !is_revoked && (is_added || material_differs && !has_new_sealer);
        let mut merged = match current {
            // A key that was deleted may have leaked: it returns only with another secret.
            None => has_new_material.then(|| wanted.clone()),
            Some((account, mut settings)) => {
                if has_new_material {
                    settings = KeySettings { permissions: settings.permissions, ..file.clone() };
                }
                if has_new_senders && settings.kind == KeyKind::Hmac {
                    settings.fix_senders = file.fix_senders.clone();
                }
                if has_new_permissions {
                    settings.permissions = file.permissions;
                }
                let account = if moves { wanted.account } else { account };
                Some(Key { account, settings: Some(settings), ..wanted.clone() })
            }
        };
        if let Some(settings) = merged.as_mut().and_then(|key| key.settings.as_mut()) {
            settings.permissions &= !self.revoked_permissions(item);
        }
        self.note_kept(item, merged.as_ref() != Some(wanted));
        Ok(merged)
    }

    /// The second checksum detects another `secret.key`, which makes the first one meaningless.
    fn material_checksums(&self, key: &ApiKey, material: &[u8]) -> Result<[u32; 2]> {
        let keyed = |parts: &[&[u8]]| self.sealer.digest(parts).map(u32::from_le_bytes);
        Ok([keyed(&[b"configured key", key.as_bytes(), material])?, keyed(&[b"configured key"])?])
    }

    /// Whether a key of the state is the recorded one, and not one that the admin API has made under its name.
    pub(super) fn has_recorded_material(
        &self,
        key: &ApiKey,
        record: &FieldChecksums,
    ) -> Result<bool> {
        let [is_added, _, _, recorded_material, recorded_sealer, ..] = *record;
        let current = &self.state.keys[key];
        let stored = current.material.as_bytes();
        let [of_material, of_sealer] = if current.kind == KeyKind::Hmac {
            let Ok(joined) = self.sealer.unseal(stored, key.as_bytes()) else {
                return Ok(is_added == 1);
            };
            self.material_checksums(key, FixSenders::split(joined.as_bytes()).0)?
        } else {
            self.material_checksums(key, stored)?
        };
        Ok(is_added == 1 && (of_material == recorded_material || of_sealer != recorded_sealer))
    }

    /// Converts a key of the state to the file's form. A secret that cannot be unsealed is replaced by the
    /// file's.
    fn as_configured(
        &self,
        key: &Key,
        file: &KeySettings,
        current: &KeyState,
    ) -> (AccountName, KeySettings) {
        let KeyState { kind, permissions, .. } = *current;
        let stored = current.material.as_bytes();
        let material = match kind {
            KeyKind::Hmac => self.sealer.unseal(stored, key.key.as_bytes()).map(|joined| {
                let (secret, senders) = FixSenders::split(joined.as_bytes());
                (Material::Secret(Secret::new(secret)), senders)
            }),
            _ => Ok((Material::PublicKey(stored.to_vec()), FixSenders::default())),
        };
        let settings = match material {
            Ok((material, fix_senders)) => KeySettings { kind, permissions, material, fix_senders },
            Err(_) => KeySettings { permissions, ..file.clone() },
        };
        (self.state.account_name(current.account).unwrap_or_default(), settings)
    }

    /// Records an item's fields, and returns which of them the file has changed. `is_same` means that the state
    /// has nothing that the file would undo.
    fn changed<const N: usize>(
        &mut self,
        item: Item,
        fields: [u32; N],
        is_same: bool,
    ) -> Result<[bool; N]> {
        self.stated.insert(item.id());
        self.record(item, &fields)?;
        Ok(match self.state.configuration.get(&item.id()) {
            _ if is_same => [true; N],
            Some(before) if Provenance::of(before) == Provenance::Ended => [true; N],
            Some(before) => std::array::from_fn(|at| before.get(at) != fields.get(at)),
            None if self.is_new_in_file(item) => [true; N],
            None => [!self.may_be_set_by_admin(item)?; N],
        })
    }

    /// For an item without a record. The first call reads the whole log.
    pub(super) fn may_be_set_by_admin(&mut self, item: Item) -> Result<bool> {
        let changes = match &mut self.admin_changes {
            Some(changes) => changes,
            unread => unread.insert(AdminChanges::read(self.data)?),
        };
        Ok(changes.may_contain(item))
    }

    /// Whether an item that was never recorded must be new in the file, or else cannot have been set otherwise.
    fn is_new_in_file(&self, item: Item) -> bool {
        if item.is_of_version_5() {
            return self.state.rules < Some(RULES_BNB)
                || self.state.configuration.contains_key(&COMPLETE_VERSION_5);
        }
        // Every release that has these records them.
        matches!(item, Item::ShortSales(_) | Item::Lending(_) | Item::Margin) || self.is_complete()
    }

    fn is_complete(&self) -> bool {
        self.state.configuration.contains_key(&COMPLETE)
    }

    /// Whether a release before 0.12 was the last to apply a file, so that no record has its [`Provenance`].
    pub(super) fn is_before_upgrade(&self) -> bool {
        match self.state.configuration.get(&COMPLETE) {
            Some([has_provenance, ..]) => *has_provenance == 0,
            None => self.state.rules.is_some_and(|rules| rules < RULES_OPERATIONS),
        }
    }

    pub(super) fn state(&self) -> &'a VenueState {
        self.state
    }

    pub(super) fn sealer(&self) -> &'a Sealer {
        self.sealer
    }

    pub(super) fn is_stated(&self, item: Item) -> bool {
        self.stated.contains(&item.id())
    }

    fn record(&mut self, item: Item, checksums: &[u32]) -> Result<()> {
        let is_of_file = self.of_file.contains(&item.id());
        let provenance = if is_of_file { Provenance::File } else { Provenance::Other };
        let record = provenance.record(checksums);
        self.records.insert(item.id(), record);
        self.record_revocations(item, &record)
    }

    /// Leaves the record of an item as it is, although the file does not state the item.
    pub(super) fn keep_record(&mut self, item: Item) {
        self.of_file.insert(item.id());
    }

    /// Records that an item has ended, unless the log has that already, or the demo states it in the file's place.
    pub(super) fn record_end(&mut self, item: Item, fields: &[u32]) -> Result<()> {
        let id = item.id();
        let provenance = self.state.configuration.get(&id).map(Provenance::of);
        if provenance == Some(Provenance::Ended) || self.stated.contains(&id) {
            return Ok(());
        }
        self.records.insert(id, Provenance::Ended.record(fields));
        self.record_revocations(item, &FieldChecksums::default())
    }

    /// Leaves the record of an item as it is, so that the next comparison finds its deletion or edit again.
    pub(super) fn postpone(&mut self, item: Item) {
        self.keep_record(item);
        self.records.remove(&item.id());
    }

    /// Tells standbys and later leaders that the item's deletion or edit is agreed.
    pub(super) fn record_waiting(&mut self, item: Item) {
        self.records.insert(item.waiting_id(), Provenance::Waiting.record(&[]));
    }

    pub(super) fn is_recorded_as_waiting(&self, item: Item) -> bool {
        let record = self.state.configuration.get(&item.waiting_id());
        record.map(Provenance::of) == Some(Provenance::Waiting)
    }

    pub(super) fn is_of_file(&self, item: Item) -> bool {
        self.of_file.contains(&item.id())
    }

    fn note_kept(&mut self, item: Item, is_kept: bool) {
        self.kept.extend(is_kept.then(|| item.id()));
    }
}

pub(super) fn schedule_of(symbol: &Symbol, state: &VenueState) -> Schedule {
    Schedule::of(state.calendars.get(symbol), state.trading_days.get(symbol))
}

/// That of a weekly calendar in UTC covers only the entries, as in the logs of earlier releases.
pub(super) fn calendar_checksum(
    Schedule { calendar, has_trading_days, price_limit }: &Schedule,
) -> u32 {
    let mut numbers = Vec::new();
    for entry in calendar.entries {
        numbers.extend([entry.weekdays.into(), entry.second.into(), entry.status as u128]);
    }
    if !calendar.is_weekly_in_utc() {
        numbers.push(hash_bytes(calendar.zone.as_bytes(), 0).into());
        for offset in calendar.used_offsets() {
            numbers.extend([u128::from(offset.from), offset.minutes.cast_unsigned().into()]);
        }
        for closure in calendar.used_closures() {
            numbers.extend([u128::from(closure.day), closure.second.into()]);
        }
        if calendar.has_nyse_holidays() {
            numbers.push(hash_bytes(b"NYSE", 0).into());
        }
    }
    if *has_trading_days {
        numbers.push((*price_limit).into());
    }
    checksum(&numbers)
}
