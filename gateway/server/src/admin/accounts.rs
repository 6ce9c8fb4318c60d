//! Admin routes for accounts, API keys and transfers.

use gateway_core::Gateway;
use gateway_core::error::ApiError;
use gateway_core::json::Json;
use gateway_core::state::Views;
use gateway_core::state::signature::parse_public_key;
use protocol::command::*;
use protocol::instrument::AssetName;
use protocol::text::is_name;
use protocol::{Bytes, Envelope, KeyKind, TransferDirection};
use serde::Deserialize;

use super::futures::write_positions;
use super::request::{Admin, AdminResult, amount, find, list, object, rejection};
use accounts::{Account, Key};

/// The web UI shows this many orders, so it needs no more symbols.
const RECENT_SYMBOLS_MAX: usize = 400;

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
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct AccountTerms {
    trade_group: Option<u32>,
    permissions: Option<Vec<String>>,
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
        let ids = Vec::from_iter(self.core()?.views.accounts.iter().map(|account| account.id));
        self.list_in_slices(&ids, |json, views, id| {
            if let Some(account) = views.accounts.account(*id) {
                json.object(|json| write_account(json, views, account));
            }
        })
        .await
    }

    pub(super) fn account(&self, name: &str) -> AdminResult {
        let core = self.core()?;
        let account = find(&core.views, name)?;
        Ok(object(|json| write_account(json, &core.views, account)))
    }

    pub(super) fn recent_symbols(&self, name: &str) -> AdminResult {
        let core = self.core()?;
        let recent =
            find(&core.views, name)?.recent_instruments().into_iter().take(RECENT_SYMBOLS_MAX);
        let recent = recent.filter_map(|instrument| core.views.market.any_instrument(instrument));
        Ok(list(|json| recent.for_each(|instrument| json.text(instrument.symbol()))))
    }

    pub(super) async fn define_account(&self) -> AdminResult {
        let requested: NewAccount = self.read()?;
        let name = account_name(&requested.name)?;
        if self.core()?.views.accounts.by_name(&requested.name).is_some() {
            return Err(rejection(409, format!("account {name} exists; change it with PUT")));
        }
        let permissions = match &requested.permissions {
            Some(words) => bits(words, &ACCOUNT_PERMISSIONS)?,
            None => account_permission::ALL,
        };
        let (envelope, trade_group) = (Envelope::INTERNAL, requested.trade_group);
        self.execute(DefineAccount { envelope, name, trade_group, permissions }).await?;
        self.account(&requested.name)
    }

    pub(super) async fn change_account(&self, name: &str) -> AdminResult {
        let requested: AccountTerms = self.read()?;
        let command = {
            let core = self.core()?;
            let account = find(&core.views, name)?;
            let permissions = match &requested.permissions {
                Some(words) => bits(words, &ACCOUNT_PERMISSIONS)?,
                None => account.permissions,
            };
            let trade_group = requested.trade_group.unwrap_or(account.trade_group);
            let envelope = Envelope::INTERNAL;
            DefineAccount { envelope, name: account.name, trade_group, permissions }
        };
        self.execute(command).await?;
        self.account(name)
    }

    pub(super) async fn keys(&self, of: Option<&str>) -> AdminResult {
        let mut names: Vec<ApiKey> = {
            let core = self.core()?;
            let account = of.map(|name| find(&core.views, name).map(|it| it.id)).transpose()?;
            let keys = core.views.accounts.keys.iter();
            let wanted = keys.filter(|(_, it)| account.is_none_or(|account| it.account == account));
            wanted.map(|(name, _)| *name).collect()
        };
        names.sort_unstable_by(|one, other| one.as_str().cmp(other.as_str()));
        self.list_in_slices(&names, |json, views, name| {
            if let Some(key) = views.accounts.keys.get(name) {
                json.object(|json| write_key(json, views, name, key));
            }
        })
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
                let sealed = host.secrets.seal(&key, secret.as_bytes());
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
            write_key(json, &core.views, &key, added);
            if let Some(secret) = &generated {
                json.text_field("secret", secret);
            }
        }))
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
        self.execute(Transfer { envelope, transfer, account, asset, direction, amount }).await?;
        Ok(object(|json| {
            json.text_field("id", transfer.as_str());
            json.text_field("account", account.as_str());
            json.text_field("asset", asset.as_str());
            json.decimal_field("amount", amount);
        }))
    }
}

fn account_name(text: &str) -> Result<AccountName, ApiError> {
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

fn write_words(json: &mut Json, name: &str, bits: u8, table: &[(&str, u8)]) {
    json.array_field(name, |json| {
        table.iter().filter(|(_, bit)| bits & bit != 0).for_each(|(name, _)| json.text(name));
    });
}

fn write_account(json: &mut Json, views: &Views, account: &Account) {
    json.text_field("name", account.name.as_str());
    json.number_field("uid", account.id.0);
    json.number_field("tradeGroup", account.trade_group);
    write_words(json, "permissions", account.permissions, &ACCOUNT_PERMISSIONS);
    json.number_field("openOrders", account.all_open().len() as u64);
    json.objects_field("balances", account.all_balances(), |json, (asset, balance)| {
        let name = views.market.asset(asset).map_or("", |name| name.as_str());
        json.text_field("asset", name);
        json.decimal_field("free", balance.free);
        json.decimal_field("locked", balance.locked);
    });
    json.array_field("positions", |json| write_positions(json, views, account));
}

fn write_key(json: &mut Json, views: &Views, key: &ApiKey, it: &Key) {
    json.text_field("key", key.as_str());
    let owner = views.accounts.account(it.account);
    json.text_field("account", owner.map_or("", |account| account.name.as_str()));
    json.text_field("kind", it.kind.as_str());
    write_words(json, "permissions", it.permissions, &KEY_PERMISSIONS);
    json.time_field("added", it.added);
    json.flag_field("isUsable", views.verifiers.get(key).is_some());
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
