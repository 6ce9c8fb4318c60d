//! The configuration that the nodes of one machine share: the demo's venue, the keys of its
//! accounts and the token of the admin API. Each node's own settings override it.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use config::contract::DEMO_WALLET;
use config::{Config, Instrument};
use exchange::demo;
use exchange::demo::demo_tls::Ed25519Key;
use markets::demo::{DemoMarket, VENUE};
use markets::demo_account::{ACCOUNT, SHORT_SELLER_CASH, SHORT_SELLERS};
use markets::instruments::{DEMO_FUNDS, DEMO_WALLET_FUNDS, generated_funds};
use protocol::Amount;
use sdk::Credentials;
use toml::{Table, Value};

const SHORT_SALES_KEY: &str = "short_sales";

/// **Invariants:** the first key of every account is an HMAC key, and `admin.token` is set.
#[derive(Debug, Clone)]
pub(crate) struct Venue(Table);

impl Venue {
    /// The demo's symbols and accounts, with keys and a token that are new.
    pub(crate) fn demo(market: &DemoMarket) -> Result<Venue> {
        let mut venue = Venue(market.venue()?);
        for (name, is_unlimited) in demo::USERS {
            let mut key = key(is_unlimited)?;
            if name == ACCOUNT {
                key.insert("fix_senders".to_owned(), vec![demo::FIX_SENDER].into());
            }
            let account = venue.accounts().find(|it| name_of(it) == Some(name));
            let account = account.with_context(|| format!("the demo has no account {name}"))?;
            account.insert("key".to_owned(), Value::Array(vec![key.into()]));
        }
        let token = Table::from_iter([("token".to_owned(), demo::generate_token()?.into())]);
        venue.0.insert("admin".to_owned(), token.into());
        Ok(venue)
    }

    /// The accounts of an existing folder get only the assets of the symbols that the command line names.
    pub(crate) fn add_market(&mut self, market: &DemoMarket, is_new_folder: bool) -> Result<()> {
        market.add_to(&mut self.0)?;
        let named = market.named_symbols();
        let mut funded = market.configuration()?.venue.instruments;
        funded.retain(|known| is_new_folder || named.contains(known.definition.symbol.as_str()));
        for Instrument { definition, contract, .. } in funded {
            let [base, quote] = generated_funds(&definition);
            if contract.is_some() {
                self.add_funds(definition.quote.as_str(), DEMO_WALLET_FUNDS);
            } else {
                self.add_funds(definition.base.as_str(), base);
                self.add_funds(definition.quote.as_str(), quote);
            }
        }
        Ok(())
    }

    /// Lets the users' accounts sell short, with cash alone.
    pub(crate) fn allow_short_sales(&mut self) -> Result<()> {
        let mut cash = Table::new();
        for stock in self.config()?.venue.stocks() {
            cash.insert(stock.definition.quote.to_string(), SHORT_SELLER_CASH.to_string().into());
        }
        for account in self.accounts() {
            if name_of(account).is_some_and(|name| SHORT_SELLERS.contains(&name)) {
                account.insert(SHORT_SALES_KEY.to_owned(), true.into());
                account.insert("balances".to_owned(), cash.clone().into());
            }
        }
        Ok(())
    }

    /// Gives the asset to the accounts that lack it, except to those that have cash alone.
    fn add_funds(&mut self, asset: &str, amount: Amount) {
        for account in self.accounts().filter(|account| !account.contains_key(SHORT_SALES_KEY)) {
            if let Some(balances) = account.get_mut("balances").and_then(Value::as_table_mut) {
                balances.entry(asset).or_insert_with(|| amount.to_string().into());
            }
        }
    }

    /// Reads the venue from a node's file, so that the keys and the token stay the same.
    pub(crate) fn of_file(path: &Path) -> Result<Venue> {
        let text = fs::read_to_string(path);
        let text = text.with_context(|| format!("cannot read {}", path.display()))?;
        Ok(Venue(text.parse().with_context(|| path.display().to_string())?))
    }

    /// Prepares the venue of an earlier start for this one.
    pub(crate) fn continued(self, market: &DemoMarket) -> Result<Venue> {
        let has_stocks =
            self.0.get("instrument").and_then(|tables| tables.get(0)?.get("calendar")).is_some();
        let advice = if has_stocks { "add --stocks" } else { "leave --stocks out" };
        ensure!(
            has_stocks == market.stocks.is_some(),
            "this folder has another market: {advice}, or name a new folder with --data"
        );
        if has_stocks { Ok(self) } else { self.with_contracts() }
    }

    /// Adds the demo's contracts and their funds to the venue of a release that had none.
    fn with_contracts(mut self) -> Result<Venue> {
        let mut demo = Venue(VENUE.parse().context("the demo's venue")?);
        let Some(contracts) = demo.0.remove("contract") else { return Ok(self) };
        self.0.entry("contract").or_insert(contracts);
        for of_demo in demo.accounts() {
            let account = self.accounts().find(|it| name_of(it) == name_of(of_demo));
            let balances = account.and_then(|it| it.get_mut("balances")?.as_table_mut());
            let funds = of_demo.get("balances").and_then(|it| it.get(DEMO_WALLET));
            if let Some((balances, funds)) = balances.zip(funds) {
                balances.entry(DEMO_WALLET).or_insert_with(|| funds.clone());
            }
        }
        Ok(self)
    }

    /// Removes the symbols that mirrors replace, and gives the accounts the mirrored assets that they lack.
    pub(crate) fn make_room_for(&mut self, mirrored: &[Instrument]) {
        for Instrument { definition, contract, .. } in mirrored {
            // This table allows balances in assets that only a mirror defines.
            self.0.entry("mirror").or_insert_with(|| vec![Table::new()].into());
            let funds = if contract.is_some() {
                self.0.remove("contract");
                vec![(definition.quote, DEMO_WALLET_FUNDS)]
            } else {
                let symbol = Value::from(definition.symbol.as_str());
                let tables = self.0.get_mut("instrument").and_then(Value::as_array_mut);
                tables
                    .into_iter()
                    .for_each(|all| all.retain(|it| it.get("symbol") != Some(&symbol)));
                vec![(definition.base, DEMO_FUNDS), (definition.quote, DEMO_FUNDS)]
            };
            for (asset, amount) in funds {
                self.add_funds(asset.as_str(), amount);
            }
        }
    }

    /// Applies a test's own tables. Its symbols replace those of the same name, and the rate limits are its own or else
    /// the defaults, as with `serve --demo --config`.
    pub(crate) fn override_with(&mut self, test: &Table) -> Result<()> {
        self.0.remove("rate_limit");
        for (key, value) in test {
            match (self.0.get_mut(key), value) {
                (None, _) => _ = self.0.insert(key.clone(), value.clone()),
                (Some(Value::Table(fields)), Value::Table(own)) => fields.extend(own.clone()),
                (Some(Value::Array(tables)), Value::Array(own)) => {
                    tables.retain(|table| {
                        own.iter().all(|new| new.get("symbol") != table.get("symbol"))
                    });
                    tables.extend_from_slice(own);
                }
                _ => anyhow::bail!("a test's configuration cannot set `{key}`"),
            }
        }
        Ok(())
    }

    /// Adds a pair with USDT that has the price and the filters of BTCUSDT.
    pub(crate) fn add_symbol_like_btc(&mut self, base: &str) -> Result<()> {
        let instruments = self.0.get_mut("instrument").and_then(Value::as_array_mut);
        let instruments = instruments.context("the demo has no symbols")?;
        let btc = instruments.iter().find(|instrument| instrument["base"].as_str() == Some("BTC"));
        let mut added = btc.context("the demo has no BTCUSDT")?.clone();
        added["symbol"] = format!("{base}USDT").into();
        added["base"] = base.into();
        instruments.push(added);
        Ok(())
    }

    /// Adds an account with large balances of some assets, and a key that is exempt from rate limits.
    pub(crate) fn add_account(&mut self, name: &str, assets: &[&str]) -> Result<()> {
        const PLENTY: &str = "100000000";
        let balances = assets.iter().map(|asset| ((*asset).to_owned(), PLENTY.into()));
        let account = Table::from_iter([
            ("name".to_owned(), name.into()),
            ("balances".to_owned(), Value::Table(balances.collect())),
            ("key".to_owned(), Value::Array(vec![key(true)?.into()])),
        ]);
        let accounts = self.0.get_mut("account").and_then(Value::as_array_mut);
        accounts.context("the demo has no accounts")?.push(account.into());
        Ok(())
    }

    /// The Ed25519 key of account A, which is derived from its secret.
    pub(crate) fn ed25519_key(&self) -> Result<Ed25519Key> {
        Ed25519Key::derive(self.credentials(ACCOUNT)?.secret.as_bytes())
    }

    /// Adds that key, unless the account has it.
    pub(crate) fn add_ed25519_key(&mut self) -> Result<()> {
        let Ed25519Key { key, public, .. } = self.ed25519_key()?;
        let account = self.accounts().find(|it| name_of(it) == Some(ACCOUNT));
        let keys = account.and_then(|it| it.get_mut("key")?.as_array_mut());
        let keys = keys.context("account A has no keys")?;
        keys.retain(|it| it.get("key").and_then(Value::as_str) != Some(&key));
        keys.push(Value::Table(Table::from_iter([
            ("key".to_owned(), key.into()),
            ("kind".to_owned(), "ed25519".into()),
            ("public_key".to_owned(), tls::pem::encode("PUBLIC KEY", &public).into()),
            ("permissions".to_owned(), vec!["TRADE", "USER_DATA"].into()),
        ])));
        Ok(())
    }

    fn accounts(&mut self) -> impl Iterator<Item = &mut Table> {
        let accounts = self.0.get_mut("account").and_then(Value::as_array_mut);
        accounts.into_iter().flatten().filter_map(Value::as_table_mut)
    }

    fn first_key(&self, name: &str) -> Option<&Value> {
        let accounts = self.0.get("account").and_then(Value::as_array).into_iter().flatten();
        let account = accounts.filter_map(Value::as_table).find(|it| name_of(it) == Some(name));
        account?.get("key")?.get(0)
    }

    pub(crate) fn credentials(&self, name: &str) -> Result<Credentials> {
        let key = self.first_key(name);
        let text = |field: &str| key.and_then(|key| key.get(field)?.as_str());
        match (text("key"), text("secret")) {
            (Some(key), Some(secret)) => Ok(Credentials::new(key, secret)),
            _ => anyhow::bail!("account {name} has no key in the configuration of the nodes"),
        }
    }

    pub(crate) fn keys(&self) -> Result<demo::Keys> {
        let sender =
            self.first_key(ACCOUNT).and_then(|key| key.get("fix_senders")?.get(0)?.as_str());
        demo::Keys::of(|name| self.credentials(name), sender.map(str::to_owned))
    }

    /// Generates a web UI token that is valid for this run only.
    pub(crate) fn generate_page_token(&mut self) -> Result<String> {
        let token = demo::generate_token()?;
        let admin = self.0.get_mut("admin").and_then(Value::as_table_mut);
        let admin = admin.context("the nodes have no admin token")?;
        admin.insert("page_token".to_owned(), token.clone().into());
        Ok(token)
    }

    pub(crate) fn admin_token(&self) -> &str {
        self.0.get("admin").and_then(|it| it.get("token")?.as_str()).unwrap_or_default()
    }

    /// As a start of `serve` would read it.
    pub(crate) fn config(&self) -> Result<Config> {
        Ok(config::parse(&config::text_of(&self.0)?, "the venue of the nodes")?)
    }

    /// Writes the configuration of one node; `settings` are sections of its own.
    pub(crate) fn write(&self, path: &Path, settings: Table) -> Result<()> {
        let mut merged = self.0.clone();
        merged.extend(settings);
        demo::write_private(&store::Disk, path, &config::text_of(&merged)?)
    }
}

fn name_of(account: &Table) -> Option<&str> {
    account.get("name")?.as_str()
}

fn key(is_unlimited: bool) -> Result<Table> {
    let mut permissions = vec!["TRADE".into(), "USER_DATA".into()];
    if is_unlimited {
        permissions.push(Value::from("UNLIMITED"));
    }
    Ok(Table::from_iter([
        ("key".to_owned(), demo::generate_token()?.into()),
        ("kind".to_owned(), "hmac".into()),
        ("secret".to_owned(), demo::generate_token()?.into()),
        ("permissions".to_owned(), Value::Array(permissions)),
    ]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_reads_the_venue_with_its_keys_and_the_next_start_has_the_same() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node-1.toml");
        let mut venue = Venue::demo(&DemoMarket::default()).unwrap();
        venue.add_account("drill-1", &["BTC", "USDT"]).unwrap();
        let listen = Table::from_iter([("listen".to_owned(), "127.0.0.1:7".into())]);
        let settings = Table::from_iter([("server".to_owned(), listen.into())]);
        venue.write(&path, settings).unwrap();
        let read = config::load(Some(&path), [], &[]).unwrap();
        assert_eq!(read.local.listen.port(), 7);
        assert_eq!(read.venue.accounts.len(), demo::USERS.len() + 1);
        assert_eq!(read.venue.instruments.len(), 6);
        let again = Venue::of_file(&path).unwrap();
        assert_eq!(again.admin_token(), venue.admin_token());
        for name in ["demo-a", "demo-taker", "drill-1"] {
            assert_eq!(again.credentials(name).unwrap(), venue.credentials(name).unwrap());
        }
        assert!(again.credentials("nobody").is_err());
    }
}
