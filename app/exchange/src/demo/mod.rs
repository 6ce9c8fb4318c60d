//! The demo: a small venue, its accounts, and keys that are generated at the first start.
//!
//! Its secrets are in the log, sealed like any others. `demo.env` is rewritten at each start.

pub mod bots;
pub mod demo_tls;

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use cli_support::text::decimal;
use config::Venue;
use gateway_core::state::fix_senders::FixSenders;
use markets::demo::QUIET_SYMBOL;
use markets::demo_account::ACCOUNT;
use node::seal::{Sealer, random_bytes, write_key};
use node::venue::VenueState;
use protocol::command::{AccountName, AddKey, ApiKey, key_permission};
use protocol::{AccountId, Bytes, Command, Envelope, InstrumentDefinition, KeyKind, Price};
use sdk::{Credentials, Rest};
use store::{Disk, Replacement, Storage};

use crate::addresses::DEMO_ENV;
use crate::addresses::reachable;

/// The default size limit of a demo's logs.
pub const RETENTION_BYTES: u32 = 2 << 30;
/// The default of `log.async_interval_ms`. Each sync writes whole pages again, which at the usual interval is ten times
/// what an idle demo adds to its log.
const ASYNC_INTERVAL: std::time::Duration = std::time::Duration::from_secs(10);
pub const TOKEN_FILE_NAME: &str = "admin.token";

/// The demo's accounts with keys, and whether each is exempt from rate limits.
pub const USERS: [(&str, bool); 5] = [
    ("demo-a", false),
    ("demo-b", false),
    ("demo-maker", true),
    ("demo-noise", true),
    ("demo-taker", true),
];

/// The accounts that have a key, without the demo's bots.
pub(super) fn accounts_of_users(state: &VenueState) -> BTreeSet<AccountId> {
    let mut accounts = BTreeSet::from_iter(state.keys.values().map(|key| key.account));
    for (name, account) in &state.accounts {
        if USERS.contains(&(name.as_str(), true)) {
            accounts.remove(&account.id);
        }
    }
    accounts
}

/// The SenderCompID with which account A of a new demo needs no password.
pub const FIX_SENDER: &str = "DEMO-A";

/// The keys of the demo's accounts.
#[derive(Debug)]
pub struct Keys {
    pub a: Credentials,
    pub b: Credentials,
    pub maker: Credentials,
    pub noise: Credentials,
    pub taker: Credentials,
    /// A SenderCompID that the key of account A lists.
    pub fix_sender: Option<String>,
}

impl Keys {
    pub fn of(
        key_of_account: impl Fn(&str) -> Result<Credentials>,
        fix_sender: Option<String>,
    ) -> Result<Keys> {
        Ok(Keys {
            fix_sender,
            a: key_of_account("demo-a")?,
            b: key_of_account("demo-b")?,
            maker: key_of_account("demo-maker")?,
            noise: key_of_account("demo-noise")?,
            taker: key_of_account("demo-taker")?,
        })
    }
}

/// The commands that add the missing keys.
pub(super) fn missing_keys(state: &VenueState, sealer: &Sealer) -> Result<Vec<Command>> {
    let mut commands = Vec::new();
    for (name, is_unlimited) in USERS {
        if key_of(state, name).is_some() {
            continue;
        }
        let generate = |what: &[u8]| sealer.generate(&[what, name.as_bytes()]).map(to_alphanumeric);
        let key = ApiKey::new(&generate(b"key")?).context("a key of 64 characters")?;
        // An exchange that has run before must not let anybody new in.
        let has_sender = name == ACCOUNT && state.keys.is_empty();
        let comp_ids = if has_sender { vec![FIX_SENDER.to_owned()] } else { Vec::new() };
        let senders = FixSenders::new(comp_ids, &[]).map_err(anyhow::Error::msg)?;
        let sealed = sealer.seal(&senders.join(generate(b"secret")?.as_bytes()), key.as_bytes())?;
        let both = key_permission::TRADE | key_permission::USER_DATA;
        let unlimited = if is_unlimited { key_permission::UNLIMITED } else { 0 };
        let command = AddKey {
            envelope: Envelope::INTERNAL,
            account: AccountName::new(name).context("the name of a demo account")?,
            key,
            kind: KeyKind::Hmac,
            permissions: both | unlimited,
            material: Bytes::new(&sealed).context("a sealed secret")?,
        };
        commands.push(command.into());
    }
    Ok(commands)
}

/// The first HMAC key of an account and its sealed secret.
fn key_of<'s>(state: &'s VenueState, name: &str) -> Option<(&'s ApiKey, &'s [u8])> {
    let account = state.accounts.get(&AccountName::new(name).ok()?)?.id;
    let of_account = |it: &node::venue::KeyState| it.account == account && it.kind == KeyKind::Hmac;
    let (key, found) = state.keys.iter().find(|(_, it)| of_account(it))?;
    Some((key, found.material.as_bytes()))
}

/// The current keys.
pub(super) fn keys(state: &VenueState, sealer: &Sealer) -> Result<Keys> {
    let open = |name: &str| {
        let (key, sealed) = key_of(state, name)
            .with_context(|| format!("account {name} has no key: is this the demo's folder?"))?;
        let joined = sealer.unseal(sealed, key.as_bytes())?;
        let (secret, senders) = FixSenders::split(joined.as_bytes());
        let secret = std::str::from_utf8(secret).context("a secret that is no text")?;
        anyhow::Ok((Credentials::new(key.as_str(), secret), senders))
    };
    let (_, senders) = open(ACCOUNT)?;
    Keys::of(|name| Ok(open(name)?.0), senders.comp_ids().first().cloned())
}

/// Generates 64 random letters and digits.
pub fn generate_token() -> Result<String> {
    random_bytes().map(to_alphanumeric)
}

pub(super) fn to_alphanumeric(bytes: [u8; 64]) -> String {
    const CHARACTERS: &[u8; 64] =
        b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789ab";
    bytes.iter().map(|byte| char::from(CHARACTERS[usize::from(byte & 63)])).collect()
}

/// Writes a `secret.key` that is not secret: anyone who knows the seed has it, and with it the demo's keys.
pub(super) fn write_seeded_key(data: &Path, seed: u64) -> Result<()> {
    write_key(data, &std::array::from_fn(|at| seed.to_le_bytes()[at % size_of::<u64>()]))
}

/// The admin token of a folder, generated the first time.
pub(super) fn admin_token(data: &Path) -> Result<String> {
    let path = data.join(TOKEN_FILE_NAME);
    match fs::read_to_string(&path) {
        Ok(token) if !token.trim().is_empty() => Ok(token.trim().to_owned()),
        Ok(_) | Err(_) => {
            let token = generate_token()?;
            write_private(&Disk, &path, &format!("{token}\n"))?;
            Ok(token)
        }
    }
}

/// The symbol for examples and tests: the pair that no bot trades, or else the first stock.
pub fn example_instrument(venue: &Venue) -> Option<&InstrumentDefinition> {
    let quiet =
        venue.instruments.iter().find(|pair| pair.definition.symbol.as_str() == QUIET_SYMBOL);
    let found =
        quiet.or_else(|| venue.instruments.iter().find(|instrument| instrument.has_trading_days()));
    found.map(|instrument| &instrument.definition)
}

/// `FUTURES_SYMBOL`, if the contract that no bot trades is among these symbols of `/fapi`.
pub fn futures_variable<'a>(
    mut symbols: impl Iterator<Item = &'a str>,
) -> Option<(String, String)> {
    let is_listed = symbols.any(|it| it == QUIET_SYMBOL);
    is_listed.then(|| ("FUTURES_SYMBOL".to_owned(), QUIET_SYMBOL.to_owned()))
}

/// Writes `demo.env`, ready to be sourced, and returns its path. With several addresses, the unnumbered
/// variables refer to the first. The values in `more` must be quoted already.
pub fn write_env(
    data: &Path,
    addresses: &[String],
    keys: &Keys,
    example: Option<&InstrumentDefinition>,
    admin_token: &str,
    more: &[(String, String)],
) -> Result<PathBuf> {
    let path = data.join(DEMO_ENV);
    let address = addresses.first().context("no address")?;
    let symbol = example.map_or(QUIET_SYMBOL, |example| example.symbol.as_str());
    let busy_symbol = if symbol == QUIET_SYMBOL { "BTCUSDT" } else { symbol };
    let lines = [
        ("BASE_HTTP", format!("http://{address}")),
        ("BASE_WS", format!("ws://{address}")),
        ("BASE_WS_SBE", format!("ws://{address}/sbe")),
        ("KEY_A", keys.a.key.clone()),
        ("SECRET_A", keys.a.secret.clone()),
        ("KEY_B", keys.b.key.clone()),
        ("SECRET_B", keys.b.secret.clone()),
        ("SYMBOL", symbol.to_owned()),
        ("BUSY_SYMBOL", busy_symbol.to_owned()),
        ("REF_PRICE", decimal(example.map_or(Price::ZERO, |example| example.reference_price))),
        ("ADMIN_TOKEN", cli_support::text::shell_word(admin_token).to_string()),
    ];
    let mut text: String = lines.iter().map(|(name, value)| format!("{name}={value}\n")).collect();
    if let Some(sender) = &keys.fix_sender {
        text += &format!("FIX_SENDER_A={}\n", cli_support::text::shell_word(sender));
    }
    for (address, number) in addresses.iter().zip(1..).filter(|_| addresses.len() > 1) {
        text += &format!("BASE_HTTP_{number}=http://{address}\nBASE_WS_{number}=ws://{address}\n");
        text += &format!("BASE_WS_SBE_{number}=ws://{address}/sbe\n");
    }
    text.extend(more.iter().map(|(name, value)| format!("{name}={value}\n")));
    text += &super::no_proxy::lines(addresses.iter().map(String::as_str));
    write_private(&Disk, &path, &text)?;
    Ok(path)
}

/// Atomically writes a file that only its owner may read.
pub fn write_private(storage: &dyn Storage, path: &Path, text: &str) -> Result<()> {
    // Several gateways may write the same file at once, and in containers they may have the same pid.
    let temporary = format!("tmp{:08x}.new", u32::from_le_bytes(random_bytes()?));
    let written = Replacement::of(path).through(&temporary).write(storage, text);
    written.with_context(|| format!("cannot write {}", path.display()))
}

/// Applies [`ASYNC_INTERVAL`], unless a feature waits for each sync, and would lag by as much.
pub(super) fn sync_rarely(config: &mut config::Config) {
    let local = &config.local;
    let has_standby = local.standby.listen.is_some() || !local.standby.of.is_empty();
    let is_awaited = has_standby
        || !local.cluster.nodes.is_empty()
        || local.fanout.address.is_some()
        || local.report.is_enabled;
    if !is_awaited && !config.is_given("log.async_interval_ms") {
        config.local.async_interval = ASYNC_INTERVAL;
    }
}

/// Sets the position mode as a client does, because the configuration has no such setting.
pub(super) fn set_hedge_mode(address: SocketAddr, key: &Credentials) -> Result<()> {
    const NO_CHANGE: i64 = -4059;
    let rest = Rest::new(&reachable(address).to_string());
    // A recorded market has its own time.
    let time = rest.get("/fapi/v1/time")?.success()?["serverTime"].to_string();
    let parameters = [("dualSidePosition", "true"), ("timestamp", time.as_str())];
    let response = rest.signed(key, "POST", "/fapi/v1/positionSide/dual", &parameters)?;
    let body = response.json()?;
    ensure!(
        response.status == 200 || body["code"] == NO_CHANGE,
        "--hedge-mode: {}. Leave it out, or name a new folder with --data",
        body["msg"].as_str().unwrap_or_default().trim_end_matches('.')
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_secret() {
        let path = Path::new("/data").join(DEMO_ENV);
        store::sim::check_replacement(&path, |disk| write_private(disk, &path, "secret"));
    }
}
