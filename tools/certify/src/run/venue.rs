//! The symbols of a scenario's exchange, and the accounts and keys that a run creates there.

use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use anyhow::{Context, Result, bail};
use base64::prelude::{BASE64_STANDARD, Engine};
use bot_runner::key::KeyKind;
use bot_runner::process::Environment;
use demo_flags::account::AccountFlags;
use demo_flags::generated::hours_around_the_clock;
use protocol::{Amount, Price, Quantity, SCALE, hex};
use ring::digest::{SHA256, digest};
use ring::signature::{Ed25519KeyPair, KeyPair};
use sdk::Credentials;
use serde_json::{Value, json};

use super::exchange::Exchange;
use crate::clock::now;
use crate::options::Certify;
use crate::scenario::{Scenario, WHOLE};
use crate::truth::{price_of, quantity_of};

pub(super) const SYMBOL_DEFAULT: &str = "BTCUSDT";
/// The bot's symbol and the first others of the exchange get a book and funds, up to this number.
const SYMBOLS_MAX: usize = 8;
/// The bot owns this much of each quote asset, and as much in value of each base asset. A futures bot has
/// this much in each wallet.
const BOT_FUNDS: u64 = 100_000;
const MARKET_FUNDS: &str = "10000000000";
/// The names of the bot's accounts, and the letters of their variables.
pub(super) const BOT_ACCOUNTS: [(&str, &str); 2] = [("bot", "A"), ("bot-b", "B")];
/// What precedes an Ed25519 key in its DER encoding (RFC 8410).
const PUBLIC_KEY_PREFIX: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";
const PRIVATE_KEY_PREFIX: &[u8] =
    b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

#[derive(Debug, Clone)]
pub(super) struct Instrument {
    pub(super) symbol: String,
    pub(super) base: String,
    pub(super) quote: String,
    pub(super) price: Price,
    pub(super) tick: Price,
    pub(super) step: Quantity,
    pub(super) quantity_max: Quantity,
    /// In whole units of the quote asset.
    notional_min: u64,
    /// Its book comes from a recording.
    pub(super) is_recorded: bool,
    pub(super) contract: Option<Contract>,
}

#[derive(Debug, Clone)]
pub(super) struct Contract {
    /// The contract's symbol in the admin API and in fault rules.
    pub(super) name: String,
    /// The asset that holds its margin.
    pub(super) wallet: String,
}

impl Instrument {
    /// Its symbol in the admin API and in fault rules.
    pub(super) fn name(&self) -> &str {
        self.contract.as_ref().map_or(&self.symbol, |it| &it.name)
    }

    /// The quantity that is worth about this many units of the quote asset, or that a contract accepts at least.
    pub(super) fn worth(&self, amount: u64) -> Quantity {
        let amount = amount.max(self.contract.as_ref().map_or(0, |_| 2 * self.notional_min));
        let units = u128::from(amount) * u128::from(SCALE) * u128::from(SCALE)
            / u128::from(self.price.0.max(1));
        self.on_step(u64::try_from(units).unwrap_or(u64::MAX).min(self.quantity_max.0))
    }

    pub(super) fn api(&self) -> &'static str {
        if self.contract.is_some() { "/fapi/v1" } else { "/api/v3" }
    }

    /// The smallest position that an order can close. A reduce-only order has no minimum notional.
    pub(super) fn smallest_size(&self) -> Quantity {
        if self.contract.is_some() {
            self.step
        } else {
            Quantity(self.worth(self.notional_min).0 + 2 * self.step.0)
        }
    }

    pub(super) fn current_price(&self, exchange: &Exchange) -> Result<Price> {
        let api = self.api();
        let best = exchange.get(&format!("{api}/ticker/bookTicker?symbol={}", self.symbol))?;
        Ok(price_of(&best["askPrice"]).filter(|price| !price.is_zero()).unwrap_or(self.price))
    }

    /// Rounds down, but not to zero.
    pub(super) fn on_step(&self, units: u64) -> Quantity {
        Quantity((units / self.step.0).max(1) * self.step.0)
    }
}

/// The bot's symbol first, and then others that have a price.
pub(super) fn instruments(exchange: &Exchange, options: &Certify) -> Result<Vec<Instrument>> {
    let api = if options.futures { "/fapi/v1" } else { "/api/v3" };
    let info = exchange.get(&format!("{api}/exchangeInfo"))?;
    let stored = exchange.admin_get("instruments")?;
    let contract = |it: &Value| contract(&stored, it).filter(|_| options.futures);
    let mut all: Vec<&Value> = info["symbols"].as_array().into_iter().flatten().collect();
    let name = |it: &Value| it["symbol"].as_str().unwrap_or("").to_owned();
    let is_recorded = |it: &Value| {
        let name = contract(it).map_or_else(|| name(it), |it| it.name);
        !options.market.is_empty()
            && exchange.get(&format!("/feed/v1/mirror?symbol={name}")).is_ok()
    };
    // ccxt spells them BTC/USDT and BTC/USDT:USDT.
    let given =
        options.symbol.as_ref().and_then(|it| it.split(':').next()).map(|it| it.replace('/', ""));
    let wanted = given.or_else(|| all.iter().find(|it| is_recorded(it)).map(|it| name(it)));
    let mut stocks = stored
        .as_array()
        .into_iter()
        .flatten()
        .filter(|listed| listed["tradingDay"].is_object() && !options.futures);
    let wanted =
        wanted.or_else(|| stocks.next().map(name)).unwrap_or_else(|| SYMBOL_DEFAULT.to_owned());
    all.sort_by_key(|it| name(it) != wanted);
    all.truncate(SYMBOLS_MAX);
    let Some(own) = all.first().filter(|it| name(it) == wanted) else {
        let names: Vec<String> = all.iter().map(|it| name(it)).collect();
        let kind = if options.futures { "contract" } else { "symbol" };
        bail!(
            "the exchange has no {kind} {wanted}: choose one of {}, or define it with --config",
            names.join(", ")
        );
    };
    let read = |it: &Value| instrument(exchange, it, contract(it), is_recorded(it));
    let own = read(own)
        .with_context(|| format!("{wanted} has no price: give it a reference_price in --config"))?;
    Ok([own].into_iter().chain(all.iter().skip(1).filter_map(|it| read(it))).collect())
}

/// Opens the symbols that have trading hours for the next 24 hours, and lets their prices jump. Otherwise a verdict
/// would depend on the time of day.
pub(super) fn keep_open(exchange: &Exchange) -> Result<()> {
    let hours = hours_around_the_clock(now() / 1_000 - 60);
    let entries =
        hours.map(|(time, status)| json!({ "days": "mon-sun", "time": time, "status": status }));
    let all = exchange.admin_get("instruments")?;
    for listed in all.as_array().into_iter().flatten() {
        if listed["hasCalendar"] != true {
            continue;
        }
        let path =
            format!("instruments/{}", sdk::encoded(listed["symbol"].as_str().unwrap_or_default()));
        let calendar = json!({ "entries": entries, "dailyPriceLimit": "0" });
        exchange.admin("PUT", &format!("{path}/calendar"), &calendar)?;
        let rules =
            json!({ "volatilityBand": "0", "volatilityMinutes": 0, "volatilityAuctionSeconds": 0 });
        let path = format!("{path}/rules");
        if price_of(&exchange.admin_get(&path)?["volatilityBand"])
            .is_some_and(|band| !band.is_zero())
        {
            exchange.admin("PUT", &path, &rules)?;
        }
    }
    Ok(())
}

/// Finds a symbol of the futures exchangeInfo among the instruments of the admin API.
fn contract(instruments: &Value, info: &Value) -> Option<Contract> {
    let stored =
        instruments.as_array()?.iter().find(|it| it["contract"]["apiSymbol"] == info["symbol"])?;
    Some(Contract {
        name: stored["symbol"].as_str()?.to_owned(),
        wallet: stored["contract"]["wallet"].as_str()?.to_owned(),
    })
}

fn instrument(
    exchange: &Exchange,
    info: &Value,
    contract: Option<Contract>,
    is_recorded: bool,
) -> Option<Instrument> {
    let text = |name: &str| info[name].as_str().map(str::to_owned);
    let filter = |kind: &str, field: &str| {
        let found = info["filters"].as_array()?.iter().find(|it| it["filterType"] == kind)?;
        quantity_of(&found[field]).filter(|it| !it.is_zero())
    };
    let symbol = text("symbol")?;
    let (api, reference) = match contract {
        Some(_) => ("/fapi/v1", ("premiumIndex", "markPrice")),
        None => ("/api/v3", ("avgPrice", "price")),
    };
    let price = [("ticker/price", "price"), ("ticker/bookTicker", "askPrice"), reference];
    let price = price.iter().find_map(|(path, field)| {
        let response = exchange.get(&format!("{api}/{path}?symbol={symbol}")).ok()?;
        price_of(&response[field]).filter(|it| !it.is_zero())
    })?;
    let minimum = filter("NOTIONAL", "minNotional").or(filter("MIN_NOTIONAL", "notional"));
    Some(Instrument {
        notional_min: minimum.map_or(0, |amount| amount.0.div_ceil(SCALE)),
        base: text("baseAsset")?,
        quote: text("quoteAsset")?,
        price,
        tick: Price(filter("PRICE_FILTER", "tickSize").map_or(1, |it| it.0)),
        step: filter("LOT_SIZE", "stepSize").unwrap_or(Quantity(1)),
        quantity_max: filter("LOT_SIZE", "maxQty").unwrap_or(Quantity::MAX),
        is_recorded,
        contract,
        symbol,
    })
}

/// Creates an account, and returns a key for it that rules and rate limits do not touch.
fn account(exchange: &Exchange, name: &str, funds: &BTreeMap<&str, String>) -> Result<Credentials> {
    exchange
        .admin("POST", "accounts", &json!({ "name": name }))
        .with_context(|| format!("account {name}"))?;
    for (asset, amount) in funds {
        exchange.admin(
            "POST",
            "deposits",
            &json!({ "account": name, "asset": asset, "amount": amount, "createsAsset": true }),
        )?;
    }
    let permissions = json!({ "permissions": ["TRADE", "USER_DATA", "UNLIMITED"] });
    let key = exchange.admin("POST", &format!("accounts/{name}/keys"), &permissions)?;
    let text = |field: &str| key[field].as_str().context("a key without a secret");
    Ok(Credentials::new(text("key")?, text("secret")?))
}

/// Creates an account that can make the market in these symbols.
pub(super) fn market_account(
    exchange: &Exchange,
    name: &str,
    instruments: &[Instrument],
) -> Result<Credentials> {
    let assets = instruments.iter().flat_map(|it| match &it.contract {
        Some(contract) => vec![&*contract.wallet],
        None => vec![&*it.base, &*it.quote],
    });
    let key = account(exchange, name, &assets.map(|it| (it, MARKET_FUNDS.to_owned())).collect())?;
    // It stands for many traders. An entry of its own replaces the limits that apply to all accounts.
    exchange.admin("PUT", "risk", &json!({ "account": name, "openOrdersMax": u32::MAX }))?;
    // The lowest leverage allows the largest position.
    for instrument in instruments.iter().filter(|it| it.contract.is_some()) {
        let params = [("symbol", &*instrument.symbol), ("leverage", "1")];
        exchange.signed(&key, "POST", "/fapi/v1/leverage", &params)?;
    }
    Ok(key)
}

/// Creates the bot's accounts, and returns the keys with which the run observes them.
pub(super) fn bot_accounts(
    exchange: &Exchange,
    instruments: &[Instrument],
    scenario: &Scenario,
    flags: &AccountFlags,
) -> Result<Vec<Credentials>> {
    let share = scenario.funds.map_or(WHOLE, |share| share.0);
    let mut usual = usual_funds(instruments, share);
    let mut chosen = chosen_funds(instruments, share, flags);
    if let Some(own) = instruments.first().filter(|_| scenario.without_base) {
        usual.remove(&*own.base);
        chosen.remove(&*own.base);
    }
    if flags.short_sales {
        usual.retain(|asset, _| instruments.iter().any(|instrument| instrument.quote == *asset));
    }
    let [(first_name, _), (second_name, _)] = BOT_ACCOUNTS;
    let first = if flags.funds.is_empty() {
        account(exchange, first_name, &usual)?
    } else {
        account(exchange, first_name, &chosen).context("--funds")?
    };
    if let Some(rates) = flags.fee {
        let [maker, taker] = rates.fractions();
        exchange.admin(
            "PUT",
            "fees",
            &json!({ "account": first_name, "maker": maker, "taker": taker }),
        )?;
    }
    if flags.fee_in_bnb {
        exchange.signed(&first, "POST", "/sapi/v1/bnbBurn", &[("spotBNBBurn", "true")])?;
    }
    if flags.hedge_mode {
        exchange.signed(
            &first,
            "POST",
            "/fapi/v1/positionSide/dual",
            &[("dualSidePosition", "true")],
        )?;
    }
    let second = account(exchange, second_name, &usual)?;
    if flags.short_sales {
        for name in [first_name, second_name] {
            exchange.admin("PUT", &format!("accounts/{name}"), &json!({ "shortSales": true }))?;
        }
    }
    Ok(vec![first, second])
}

/// Returns a share of `--funds`. For a futures bot, the name of a quote asset means its wallet.
fn chosen_funds<'a>(
    instruments: &'a [Instrument],
    share: i64,
    flags: &'a AccountFlags,
) -> BTreeMap<&'a str, String> {
    let mut funds = BTreeMap::new();
    for (asset, Amount(units)) in &flags.funds {
        let mut quoted = instruments.iter().filter(|instrument| instrument.quote == asset.as_str());
        let wallet =
            quoted.find_map(|instrument| Some(instrument.contract.as_ref()?.wallet.as_str()));
        let units = units.saturating_mul(share.into()) / i128::from(WHOLE);
        funds.insert(wallet.unwrap_or(asset.as_str()), Amount(units.max(1)).to_string());
    }
    funds
}

fn usual_funds(instruments: &[Instrument], share: i64) -> BTreeMap<&str, String> {
    let amount = BOT_FUNDS * share as u64 / WHOLE as u64;
    let mut funds = BTreeMap::new();
    for instrument in instruments {
        if let Some(contract) = &instrument.contract {
            funds.insert(&*contract.wallet, amount.to_string());
            continue;
        }
        funds.entry(&*instrument.quote).or_insert(amount.to_string());
        funds.entry(&*instrument.base).or_insert(instrument.worth(amount).to_string());
    }
    funds
}

/// Adds the bot's keys to the exchange and to its environment. Equal `salt` gives equal keys.
pub(super) fn bot_keys(
    exchange: &Exchange,
    kind: KeyKind,
    salt: &str,
    folder: &Path,
    environment: &mut Environment,
) -> Result<()> {
    let derive =
        |what: &str, name: &str| digest(&SHA256, format!("{what} {name} {salt}").as_bytes());
    for (name, letter) in BOT_ACCOUNTS {
        let (key, seed) = (hex::encode(derive("key", name).as_ref()), derive("secret", name));
        let sender = format!("BOT-{letter}");
        let secret = match kind {
            KeyKind::Hmac => {
                let secret = hex::encode(seed.as_ref());
                let body = json!({ "key": key, "secret": secret, "fixSenders": [sender] });
                exchange.admin("POST", &format!("accounts/{name}/keys"), &body)?;
                secret
            }
            KeyKind::Ed25519 => {
                // Only an HMAC key can list a sender.
                let body = json!({ "fixSenders": [sender] });
                exchange.admin("POST", &format!("accounts/{name}/keys"), &body)?;
                let file = folder.join(format!("{name}.pem"));
                environment.set(&format!("SECRET_FILE_{letter}"), &file.to_string_lossy());
                add_ed25519_key(exchange, name, &key, seed.as_ref(), &file)?
            }
        };
        environment.key(letter, &key, &secret);
        environment.set(&format!("FIX_SENDER_{letter}"), &sender);
    }
    // Binance FIX and SBE streams take only such a key.
    let (name, file) = (BOT_ACCOUNTS[0].0, folder.join("ed25519.pem"));
    let key = hex::encode(derive("ed25519 key", name).as_ref());
    add_ed25519_key(exchange, name, &key, derive("ed25519 secret", name).as_ref(), &file)?;
    environment.set("KEY_ED", &key);
    environment.set("PEM_ED", &file.to_string_lossy());
    Ok(())
}

/// Adds a key to an account. Returns its private half as PEM, which is also written to `file`.
fn add_ed25519_key(
    exchange: &Exchange,
    account: &str,
    key: &str,
    seed: &[u8],
    file: &Path,
) -> Result<String> {
    let pair = Ed25519KeyPair::from_seed_unchecked(seed).ok().context("an Ed25519 key")?;
    let public = BASE64_STANDARD.encode([PUBLIC_KEY_PREFIX, pair.public_key().as_ref()].concat());
    let private = BASE64_STANDARD.encode([PRIVATE_KEY_PREFIX, seed].concat());
    let pem = format!("-----BEGIN PRIVATE KEY-----\n{private}\n-----END PRIVATE KEY-----\n");
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true).mode(0o600);
    options.open(file)?.write_all(pem.as_bytes())?;
    let body = json!({ "key": key, "kind": "ed25519", "publicKey": public });
    exchange.admin("POST", &format!("accounts/{account}/keys"), &body)?;
    Ok(pem)
}
