//! The part of a configuration that a start applies: what the file has changed since it was last applied.
//!
//! The admin API can change some of the items that the file sets. For each of those, the log holds a checksum of
//! every field as the file last had it. A field whose checksum is the same keeps its value, whoever has set it.
//! Items and checksums are stored data: docs/internals/format.md describes them.

use std::collections::BTreeSet;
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
use protocol::rules::RULES_BNB;
use protocol::short_sales::MarginRates;
use protocol::{Command, Envelope, FeeScope, InstrumentDefinition, InstrumentStatus, KeyKind};

use super::admin_changes::{AdminChanges, Item};
use super::venue::{Fees, KeySettings};
use super::{Account, Config, Instrument, Key, Material, Risk};

/// Recorded after all others. A log without it was set up by a release that recorded nothing.
const COMPLETE: u64 = 0;
/// The same for the items that came with version 5 of the rules.
const COMPLETE_VERSION_5: u64 = 1;

/// Compares configurations with what was applied before.
pub struct Changes<'a> {
    state: &'a VenueState,
    sealer: &'a Sealer,
    data: &'a Path,
    /// Read from the log when it is first needed.
    admin_changes: Option<AdminChanges>,
    records: Vec<Command>,
    kept: BTreeSet<u64>,
}

/// Takes each field from the file if the file has changed it, and from the state otherwise.
macro_rules! merge {
    ($self:ident, $item:expr, $file:expr, $state:expr, $([$($field:ident $(.$inner:tt)?),+]),+) => {{
        let (file, mut merged) = ($file, $state);
        let checksums = [$(checksum(&[$(file.$field $(.$inner)? as u128),+])),+];
        let mut changed = $self.changed($item, checksums, file == merged)?.into_iter();
        $(if changed.next() == Some(true) {
            $(merged.$field = file.$field;)+
        })+
        $self.note_kept($item, file != merged);
        merged
    }};
}

impl<'a> Changes<'a> {
    /// `data` is the folder whose log has led to this state.
    pub fn new(state: &'a VenueState, sealer: &'a Sealer, data: &'a Path) -> Changes<'a> {
        let (records, kept) = (Vec::new(), BTreeSet::new());
        Changes { state, sealer, data, admin_changes: None, records, kept }
    }

    /// The configuration without what would undo a change made through the admin API.
    pub fn of(&mut self, config: &Config) -> Result<Config> {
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
                venue.keys.extend(self.key(&key)?);
            }
        }
        Ok(config)
    }

    /// The number of items that stay different from the file.
    pub fn kept(&self) -> usize {
        self.kept.len()
    }

    /// The commands that record the file. They go after those that apply it, so that an interrupted start is
    /// repeated.
    pub fn into_records(mut self) -> Vec<Command> {
        self.record(COMPLETE, FieldChecksums::default());
        self.record(COMPLETE_VERSION_5, FieldChecksums::default());
        self.records
    }

    /// A mirror's policy, merged from the file's policy and the current one.
    pub fn mirror(&mut self, symbol: Symbol, file: MirrorPolicy) -> Result<MirrorPolicy> {
        let state = self.state.mirrors.get(&symbol).copied().unwrap_or(file);
        Ok(merge!(
            self,
            Item::Mirror(symbol),
            file,
            state,
            [impact],
            [impact_ms],
            [queue],
            [crossing],
            [depth],
            [withdrawn_status]
        ))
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
        if let Some(file) = wanted.trading {
            let state =
                current.map(|_| self.state.trading.get(&symbol).copied().unwrap_or_default());
            wanted.trading = Some(merge!(
                self,
                Item::Trading(symbol),
                file,
                state.unwrap_or(file),
                [bid_limit_up],
                [bid_limit_down],
                [ask_limit_up],
                [ask_limit_down],
                [external_reference.0],
                [bucket_width_ms, bucket_count],
                [volatility_band, volatility_minutes, volatility_auction_s]
            ));
        }
        if let Some(file) = wanted.lending {
            let state = if current.is_some() { self.state.lending_terms(&symbol) } else { file };
            let item = Item::Lending(symbol);
            wanted.lending = Some(merge!(self, item, file, state, [fee_rate], [borrowable.0]));
        }
        if let Some(file) = wanted.calendar {
            let state = Schedule::of(
                self.state.calendars.get(&symbol),
                self.state.trading_days.get(&symbol),
            );
            let is_same = current.is_none() || state == file;
            let item = Item::Calendar(symbol);
            let [is_changed] = self.changed(item, [calendar_checksum(&file)], is_same)?;
            wanted.calendar = is_changed.then_some(file);
            self.note_kept(item, !is_changed);
        }
        Ok(())
    }

    fn margin(&mut self, file: MarginRates) -> Result<MarginRates> {
        let state = if self.state.rules.is_some() { self.state.margin_rates } else { file };
        Ok(merge!(
            self,
            Item::Margin,
            file,
            state,
            [initial],
            [maintenance_long],
            [maintenance_short]
        ))
    }

    fn filters(&mut self, wanted: &mut InstrumentDefinition) -> Result<()> {
        let values =
            |it: &InstrumentDefinition| Adjustable::ALL.map(|value| value.get(&it.filters));
        let (item, file) = (Item::Filters(wanted.symbol), values(wanted));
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
        let state = match scope {
            FeeScope::Venue => self.state.venue_fees,
            FeeScope::Instrument => self.state.instrument_fees.get(&name).copied(),
            FeeScope::Account => self.state.account_fees.get(&name).copied(),
        };
        let state = state.filter(|_| self.state.rules.is_some()).unwrap_or(file);
        wanted.rates = merge!(self, Item::Fees(scope, name), file, state, [maker], [taker]);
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
            wanted.short_sales = is_changed.then_some(file);
            self.note_kept(item, !is_changed);
        }
        let mut state = wanted.clone();
        if let Some(current) = self.state.accounts.get(&wanted.name) {
            state.trade_group = current.trade_group;
            state.permissions = current.permissions & !account_permission::SHORT_SALES;
        }
        let item = Item::Account(wanted.name);
        *wanted = merge!(self, item, wanted.clone(), state, [trade_group], [permissions]);
        Ok(())
    }

    fn risk(&mut self, wanted: &mut Risk) -> Result<()> {
        let Risk { account, symbol, limits: file, .. } = *wanted;
        let is_new = self.state.rules.is_none()
            || !account.is_empty() && !self.state.accounts.contains_key(&account)
            || !symbol.is_empty() && !self.state.instruments.contains_key(&symbol);
        let current = self.state.risk.get(&(account, symbol)).copied().unwrap_or_default();
        wanted.limits = merge!(
            self,
            Item::Risk(account, symbol),
            file,
            if is_new { file } else { current },
            [order_notional_max.0],
            [open_orders_max],
            [day_quantity_max.0],
            [collar]
        );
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
        let keyed = |parts: &[&[u8]]| self.sealer.digest(parts).map(u32::from_le_bytes);
        let checksums = [
            1,
            hash_bytes(wanted.account.as_bytes(), 0) as u32,
            checksum(&[file.permissions.into()]),
            keyed(&[b"configured key", wanted.key.as_bytes(), material])?,
            // This one detects another `secret.key`, which makes the previous checksum meaningless.
            keyed(&[b"configured key"])?,
            // Earlier releases have recorded 0 here.
            if file.fix_senders.is_empty() {
                0
            } else {
                hash_bytes(&file.fix_senders.join(b""), 0) as u32
            },
        ];
        let current = current.map(|it| self.as_configured(wanted, file, it));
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
        let has_new_material = is_added || material_differs && !has_new_sealer;
        let merged = match current {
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
        self.note_kept(item, merged.as_ref() != Some(wanted));
        Ok(merged)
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
        let id = item.id();
        self.record(id, std::array::from_fn(|at| fields.get(at).copied().unwrap_or(0)));
        Ok(match self.state.configuration.get(&id) {
            _ if is_same => [true; N],
            Some(before) => std::array::from_fn(|at| before.get(at) != fields.get(at)),
            None if self.is_new_in_file(item) => [true; N],
            None => {
                let changes = match &mut self.admin_changes {
                    Some(changes) => changes,
                    unread => unread.insert(AdminChanges::read(self.data)?),
                };
                [!changes.may_contain(item); N]
            }
        })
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

    fn record(&mut self, item: u64, fields: FieldChecksums) {
        if self.state.configuration.get(&item) != Some(&fields) {
            self.records
                .push(RecordConfiguration { envelope: Envelope::INTERNAL, item, fields }.into());
        }
    }

    fn note_kept(&mut self, item: Item, is_kept: bool) {
        self.kept.extend(is_kept.then(|| item.id()));
    }
}

/// That of a weekly calendar in UTC covers only the entries, as in the logs of earlier releases.
fn calendar_checksum(Schedule { calendar, has_trading_days, price_limit }: &Schedule) -> u32 {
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

fn checksum(values: &[u128]) -> u32 {
    let bytes: Vec<u8> = values.iter().flat_map(|value| value.to_le_bytes()).collect();
    hash_bytes(&bytes, 0) as u32
}
