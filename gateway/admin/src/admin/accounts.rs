//! Admin routes for accounts, API keys and transfers.

use std::collections::BTreeMap;

use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::fix_senders::FixSenders;
use gateway_core::state::signature::parse_public_key;
use protocol::command::*;
use protocol::futures::AlgoStatus;
use protocol::instrument::AssetName;
use protocol::text::is_name;
use protocol::{
    AccountId, Amount, AssetId, Bytes, Envelope, KeyKind, RejectReason, Stamp, TransferDirection,
};
use serde::Deserialize;

use super::futures::write_positions;
use super::request::{Admin, AdminResult, amount, find, list, object, rejection};
use accounts::{Account, Balance, Key};

/// The web UI shows this many orders, so it needs no more symbols.
const RECENT_SYMBOLS_MAX: usize = 400;

const HELD_AS_MARGIN: &str = "the amount is free, but the account needs it as margin for what it has borrowed: \
    withdraw less, or first close positions and cancel orders";

const KEY_CHARACTERS: &[u8; 64] =
    b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789ab";
/// The length of generated keys and secrets, as on Binance.
const GENERATED_LENGTH: usize = 64;
/// The default permissions of a key.
const KEY_PERMISSIONS_DEFAULT: u8 = key_permission::TRADE | key_permission::USER_DATA;

const ACCOUNT_PERMISSIONS: [(&str, u8); 3] = [
    ("TRADE", account_permission::TRADE),
    ("DEPOSIT", account_permission::DEPOSIT),
    ("WITHDRAW", account_permission::WITHDRAW),
];
const KEY_PERMISSIONS: [(&str, u8); 3] = [
    ("TRADE", key_permission::TRADE),
    ("USER_DATA", key_permission::USER_DATA),
    ("UNLIMITED", key_permission::UNLIMITED),
];

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewAccount {
    name: String,
    #[serde(default)]
    trade_group: u32,
    permissions: Option<Vec<String>>,
    #[serde(default)]
    short_sales: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct AccountTerms {
    trade_group: Option<u32>,
    permissions: Option<Vec<String>>,
    short_sales: Option<bool>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewKey {
    #[serde(default)]
    kind: Option<String>,
    key: Option<String>,
    secret: Option<String>,
    public_key: Option<String>,
    permissions: Option<Vec<String>>,
    #[serde(default)]
    fix_senders: Vec<String>,
    fix_addresses: Option<Vec<String>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct KeyTerms {
    permissions: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Moved {
    id: Option<String>,
    account: String,
    asset: String,
    amount: String,
    /// Without it an unknown asset is rejected, because it is usually a typing error.
    #[serde(default)]
    creates_asset: bool,
}

impl Admin<'_> {
    pub(super) async fn accounts(&self) -> AdminResult {
        let length = self.core()?.views.accounts.iter().count();
        let copy = |views: &Views| {
            views.accounts.iter().map(|account| ListedAccount::of(views, account)).collect()
        };
        self.list_in_slices(length, copy, |json, views, account: ListedAccount| {
            account.write(json, views)
        })
        .await
    }

    pub(super) fn account(&self, name: &str) -> AdminResult {
        let core = self.core()?;
        let account = find(&core.views, name)?;
        Ok(object(|json| ListedAccount::of(&core.views, account).write(json, &core.views)))
    }

    pub(super) fn stocks(&self, name: &str) -> AdminResult {
        let core = self.core()?;
        let account = find(&core.views, name)?;
        Ok(list(|json| binance_spot::write_stock_accounts(json, &core.views, account)))
    }

    pub(super) fn recent_symbols(&self, name: &str) -> AdminResult {
        let core = self.core()?;
        let account = find(&core.views, name)?;
        let mut recent = account.recent_instruments();
        for algo in account.futures.algos() {
            if algo.status != AlgoStatus::New && !recent.contains(&algo.request.instrument) {
                recent.push(algo.request.instrument);
            }
        }
        let recent = recent.into_iter().take(RECENT_SYMBOLS_MAX);
        let recent = recent.filter_map(|instrument| core.views.market.any_instrument(instrument));
        Ok(list(|json| recent.for_each(|instrument| json.text(instrument.symbol()))))
    }

    pub(super) async fn define_account(&self) -> AdminResult {
        let requested: NewAccount = self.read()?;
        let name = account_name(&requested.name)?;
        if self.core()?.views.accounts.by_name(&requested.name).is_some() {
            return Err(rejection(409, format!("account {name} exists; change it with PUT")));
        }
        let mut permissions = match &requested.permissions {
            Some(words) => bits(words, &ACCOUNT_PERMISSIONS)?,
            None => account_permission::ALL,
        };
        if requested.short_sales {
            permissions |= account_permission::SHORT_SALES;
        }
        let (envelope, trade_group) = (Envelope::INTERNAL, requested.trade_group);
        self.execute(DefineAccount { envelope, name, trade_group, permissions }).await?;
        self.account(&requested.name)
    }

    pub(super) async fn change_account(&self, name: &str) -> AdminResult {
        let requested: AccountTerms = self.read()?;
        let command = {
            let core = self.core()?;
            let account = find(&core.views, name)?;
            let mut permissions = match &requested.permissions {
                Some(words) => bits(words, &ACCOUNT_PERMISSIONS)?,
                None => account.permissions & account_permission::ALL,
            };
            if requested.short_sales.unwrap_or(account.may(account_permission::SHORT_SALES)) {
                permissions |= account_permission::SHORT_SALES;
            }
            let trade_group = requested.trade_group.unwrap_or(account.trade_group);
            let envelope = Envelope::INTERNAL;
            DefineAccount { envelope, name: account.name, trade_group, permissions }
        };
        match self.execute(command).await {
            Err(error) if error == ApiError::plain(RejectReason::HasLoan) => {
                let text = "shortSales: the account owes shares or cash: recall the shares, or deposit what it owes";
                Err(rejection(409, text))
            }
            outcome => outcome.and_then(|_| self.account(name)),
        }
    }

    pub(super) async fn keys(&self, of: Option<&str>) -> AdminResult {
        let account = of.map(|name| find(&self.core()?.views, name).map(|found| found.id));
        let account = account.transpose()?;
        let is_wanted = |key: &Key| account.is_none_or(|account| key.account == account);
        let length = self.core()?.views.accounts.keys.values().filter(|key| is_wanted(key)).count();
        let copy = |views: &Views| {
            let wanted = views.accounts.keys.iter().filter(|(_, key)| is_wanted(key));
            let mut keys =
                Vec::from_iter(wanted.map(|(name, key)| ListedKey::of(views, name, key)));
            keys.sort_unstable_by(|one, other| one.name.as_str().cmp(other.name.as_str()));
            keys
        };
        self.list_in_slices(length, copy, |json, views, key: ListedKey| key.write(json, views))
            .await
    }

    /// Adds a key. A generated secret is in this response, and is never shown again.
    pub(super) async fn add_key(&self, name: &str) -> AdminResult {
        let requested: NewKey = self.read()?;
        let host = &self.gateway.host;
        let key = match &requested.key {
            Some(text) => ApiKey::new(text).map_err(|_| rejection(400, "key: too long"))?,
            None => ApiKey::new(&generate(self.gateway)?).unwrap_or(ApiKey::EMPTY),
        };
        if key.is_empty() || !key.as_str().bytes().all(|it| it.is_ascii_graphic()) {
            return Err(rejection(400, "key: letters, digits and symbols without spaces"));
        }
        let account = find(&self.core()?.views, name)?.name;
        if self.core()?.views.accounts.keys.contains_key(&key) {
            return Err(rejection(409, "this key exists; delete it first"));
        }
        let senders = self.fix_senders(&requested)?;
        let (kind, material, generated) = match (&requested.public_key, &requested.secret) {
            (Some(_), Some(_)) => return Err(rejection(400, "publicKey or secret, not both")),
            (Some(public), None) => {
                let parsed = parse_public_key(public);
                let (kind, spki) =
                    parsed.map_err(|error| rejection(400, format!("publicKey: {error}")))?;
                (kind, spki, None)
            }
            (None, secret) => {
                let (secret, generated) = match secret {
                    Some(secret) if secret.is_empty() => {
                        return Err(rejection(400, "secret: empty"));
                    }
                    Some(secret) => (secret.clone(), None),
                    None => {
                        let generated = generate(self.gateway)?;
                        (generated.clone(), Some(generated))
                    }
                };
                let sealed = host.secrets.seal(&key, &senders.join(secret.as_bytes()));
                (KeyKind::Hmac, sealed.map_err(|error| rejection(500, error))?, generated)
            }
        };
        if let Some(word) = requested.kind.filter(|word| !word.eq_ignore_ascii_case(kind.as_str()))
        {
            let text = format!("kind is {word}, but the key that was sent is {kind}");
            return Err(rejection(400, text));
        }
        let permissions = match &requested.permissions {
            Some(words) => bits(words, &KEY_PERMISSIONS)?,
            None => KEY_PERMISSIONS_DEFAULT,
        };
        let material = Bytes::new(&material)
            .map_err(|_| rejection(400, "the secret or public key is too long"))?;
        let envelope = Envelope::INTERNAL;
        self.execute(AddKey { envelope, account, key, kind, permissions, material }).await?;
        let core = self.core()?;
        let added = core.views.accounts.keys.get(&key).ok_or_else(ApiError::timeout)?;
        Ok(object(|json| {
            ListedKey::of(&core.views, &key, added).write(json, &core.views);
            json.optional_field("secret", generated.as_deref(), Json::text_field);
        }))
    }

    fn fix_senders(&self, key: &NewKey) -> Result<FixSenders, ApiError> {
        let wrong = |status, what: &str| rejection(status, format!("fixSenders: {what}"));
        if key.fix_addresses.as_ref().is_some_and(Vec::is_empty) {
            return Err(rejection(400, "fixAddresses: empty; leave it out to allow only loopback"));
        }
        let addresses = key.fix_addresses.as_deref().unwrap_or_default();
        let senders = FixSenders::new(key.fix_senders.clone(), addresses)
            .map_err(|what| wrong(400, &what))?;
        if senders.is_empty() {
            return Ok(senders);
        }
        if key.public_key.is_some() {
            return Err(wrong(400, "only an HMAC key can have them"));
        }
        let core = self.core()?;
        let is_taken = |id: &&String| !core.views.verifiers.keys_of_fix_sender(id).is_empty();
        if let Some(id) = senders.comp_ids().iter().find(is_taken) {
            return Err(wrong(409, &format!("another key lists {id}; delete that key first")));
        }
        Ok(senders)
    }

    pub(super) async fn change_key(&self, key: &str) -> AdminResult {
        let requested: KeyTerms = self.read()?;
        let permissions = bits(&requested.permissions, &KEY_PERMISSIONS)?;
        let command = {
            let core = self.core()?;
            let (key, it) = find_key(&core.views, key)?;
            let account = core.views.accounts.account(it.account).map(|account| account.name);
            AddKey {
                envelope: Envelope::INTERNAL,
                account: account.unwrap_or(AccountName::EMPTY),
                key,
                kind: it.kind,
                permissions: permissions | it.permissions & key_permission::SIGNED_ONLY,
                material: it.material,
            }
        };
        self.execute(command).await
    }

    pub(super) async fn remove_key(&self, key: &str) -> AdminResult {
        let key = find_key(&self.core()?.views, key)?.0;
        // Otherwise a leaked secret would still work under the other name.
        let other_name = other_name_of(&self.core()?.views, &key);
        if let Some(key) = other_name {
            self.execute(RemoveKey { envelope: Envelope::INTERNAL, key }).await?;
        }
        self.execute(RemoveKey { envelope: Envelope::INTERNAL, key }).await
    }

    pub(super) async fn transfer(&self, direction: TransferDirection) -> AdminResult {
        let requested: Moved = self.read()?;
        let transfer = match &requested.id {
            Some(id) => TransferId::new(id).map_err(|_| rejection(400, "id: too long"))?,
            None => TransferId::new(&generate(self.gateway)?).unwrap_or(TransferId::EMPTY),
        };
        let amount = amount("amount", &requested.amount)?;
        let account =
            AccountName::new(&requested.account).map_err(|_| rejection(404, "no such account"))?;
        let asset =
            AssetName::new(&requested.asset).map_err(|_| rejection(404, "no such asset"))?;
        let envelope = Envelope::INTERNAL;
        if requested.creates_asset {
            if !is_name(&requested.asset) {
                return Err(rejection(400, "asset: a name without spaces or invisible characters"));
            }
            self.ensure(DefineAsset { envelope, name: asset }).await?;
        }
        let command = Transfer { envelope, transfer, account, asset, direction, amount };
        if let Err(error) = self.execute(command).await {
            let lacks_funds = error == ApiError::plain(RejectReason::InsufficientBalance);
            if lacks_funds && is_held_as_margin(&self.core()?.views, account, asset, amount) {
                return Err(rejection(400, HELD_AS_MARGIN));
            }
            return Err(error);
        }
        Ok(object(|json| {
            json.text_field("id", transfer.as_str());
            json.text_field("account", account.as_str());
            json.text_field("asset", asset.as_str());
            json.decimal_field("amount", amount);
        }))
    }
}

/// Whether an account with loans has this amount free, so that only its margin can forbid a withdrawal.
fn is_held_as_margin(views: &Views, name: AccountName, asset: AssetName, amount: Amount) -> bool {
    let Some(account) = views.accounts.by_name(name.as_str()) else { return false };
    let has_loan = views.accounts.short_sales.debts_of(account.id).next().is_some();
    let mut balances = account.all_balances();
    has_loan
        && balances.any(|(id, own)| views.market.asset(id) == Some(&asset) && own.free >= amount)
}

pub(super) fn account_name(text: &str) -> Result<AccountName, ApiError> {
    match AccountName::new(text) {
        Ok(name) if is_name(text) && !text.contains('/') => Ok(name),
        _ => Err(rejection(
            400,
            "name: 1 to 32 bytes without spaces, slashes or invisible characters",
        )),
    }
}

fn find_key<'c>(views: &'c Views, text: &str) -> Result<(ApiKey, &'c Key), ApiError> {
    let key = ApiKey::new(text).ok();
    let found = key.and_then(|key| Some((key, views.accounts.keys.get(&key)?)));
    found.ok_or_else(|| rejection(404, "no such key"))
}

/// Generates a key or secret of 64 letters and digits.
fn generate(gateway: &Gateway) -> Result<String, ApiError> {
    let mut bytes = [0u8; GENERATED_LENGTH];
    gateway.host.secrets.random(&mut bytes).map_err(|error| rejection(500, error))?;
    Ok(bytes.iter().map(|byte| char::from(KEY_CHARACTERS[usize::from(byte & 63)])).collect())
}

fn bits(words: &[String], table: &[(&str, u8)]) -> Result<u8, ApiError> {
    words.iter().try_fold(0, |bits, word| match table.iter().find(|(name, _)| name == word) {
        Some((_, bit)) => Ok(bits | bit),
        None => {
            let names: Vec<&str> = table.iter().map(|(name, _)| *name).collect();
            Err(rejection(400, format!("permissions: of {}", names.join(", "))))
        }
    })
}

fn write_permissions(json: &mut Json, bits: u8, table: &[(&str, u8)]) {
    let granted = table.iter().filter(|(_, bit)| bits & bit != 0);
    json.texts_field("permissions", granted.map(|(name, _)| name));
}

/// A copy of what the API shows of an account.
struct ListedAccount {
    id: AccountId,
    name: AccountName,
    trade_group: u32,
    permissions: u8,
    open_orders: usize,
    balances: Vec<(AssetId, Balance)>,
    debts: BTreeMap<AssetId, Amount>,
    /// As JSON, because their figures depend on the mark prices.
    positions: Option<String>,
}

impl ListedAccount {
    fn of(views: &Views, account: &Account) -> ListedAccount {
        let has_positions = account.futures.positions().any(|(_, _, position)| !position.is_flat());
        let debts = BTreeMap::from_iter(views.accounts.short_sales.debts_of(account.id));
        let mut balances = Vec::from_iter(account.all_balances());
        // A debt that was set, or restored from a snapshot, may have no balance beside it.
        for &asset in debts.keys() {
            if balances.iter().all(|(held, _)| *held != asset) {
                balances.push((asset, views.accounts.balance(account, asset)));
            }
        }
        ListedAccount {
            id: account.id,
            name: account.name,
            trade_group: account.trade_group,
            permissions: account.permissions,
            open_orders: account.all_open_count(),
            balances,
            debts,
            positions: has_positions.then(|| list(|json| write_positions(json, views, account))),
        }
    }

    fn write(self, json: &mut Json, views: &Views) {
        json.text_field("name", self.name.as_str());
        json.number_field("uid", self.id.0);
        json.number_field("tradeGroup", self.trade_group);
        write_permissions(json, self.permissions, &ACCOUNT_PERMISSIONS);
        let may_sell_short = self.permissions & account_permission::SHORT_SALES != 0;
        json.flag_if_set("shortSales", may_sell_short);
        json.number_field("openOrders", self.open_orders as u64);
        json.objects_field("balances", self.balances, |json, (asset, balance)| {
            let name = views.market.asset(asset).map_or("", |name| name.as_str());
            json.text_field("asset", name);
            json.decimal_field("free", balance.free);
            json.decimal_field("locked", balance.locked);
            if may_sell_short {
                json.decimal_field("borrowed", self.debts.get(&asset).copied().unwrap_or_default());
            }
        });
        json.raw_field("positions", self.positions.as_deref().unwrap_or("[]"));
    }
}

/// A copy of what the API shows of a key.
struct ListedKey {
    name: ApiKey,
    account: AccountId,
    kind: KeyKind,
    permissions: u8,
    added: Stamp,
    is_usable: bool,
    fix_senders: Option<FixSenders>,
}

impl ListedKey {
    fn of(views: &Views, name: &ApiKey, key: &Key) -> ListedKey {
        let Key { account, kind, permissions, added, .. } = *key;
        let is_usable = views.verifiers.get(name).is_some();
        let fix_senders = views.verifiers.fix_senders(name).cloned();
        ListedKey { name: *name, account, kind, permissions, added, is_usable, fix_senders }
    }

    fn write(self, json: &mut Json, views: &Views) {
        json.text_field("key", self.name.as_str());
        let owner = views.accounts.account(self.account);
        json.text_field("account", owner.map_or("", |account| account.name.as_str()));
        json.text_field("kind", self.kind.as_str());
        write_permissions(json, self.permissions, &KEY_PERMISSIONS);
        json.time_field("added", self.added);
        json.flag_field("isUsable", self.is_usable);
        let Some(senders) = self.fix_senders else { return };
        json.texts_field("fixSenders", senders.comp_ids());
        let addresses = senders.addresses();
        if !addresses.is_empty() {
            json.texts_field("fixAddresses", addresses);
        }
    }
}

/// A generated key and its configured name have one secret, and only the name is limited to signed requests.
fn other_name_of(views: &Views, name: &ApiKey) -> Option<ApiKey> {
    let key = views.accounts.keys.get(name)?;
    let verifier = views.verifiers.get(name)?;
    let found = views.accounts.keys.iter().find(|(other_name, other)| {
        other.account == key.account
            && other.may(key_permission::SIGNED_ONLY) != key.may(key_permission::SIGNED_ONLY)
            && views.verifiers.get(other_name).is_some_and(|other| verifier.has_secret_of(other))
    });
    found.map(|(other_name, _)| *other_name)
}
