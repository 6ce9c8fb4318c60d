//! The env files of added accounts, and the variables with which a bot runs as one account.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use cli_support::escaped::Escaped;
use cli_support::open::Variables;
use cli_support::text::{choices, shell_word};
use exchange::demo::write_private;
use sdk::Credentials;
use store::{Disk, Storage};

use crate::contact::AdminClient;
use crate::discovery::Exchange;

/// The folder of the files within an exchange's folder.
const FOLDER: &str = "accounts";
/// Their folder for an exchange on another machine.
const REMOTE_FOLDER: &str = "outcry-accounts";
const KEY: &str = "KEY_A";
const SECRET: &str = "SECRET_A";
/// The beginnings of the variables that a client needs to reach the exchange.
const ADDRESSES: [&str; 8] =
    ["BASE_", "FIX_OE", "FIX_DC", "FIX_MD", "ITCH_", "CA_FILE", "no_proxy", "NO_PROXY"];
/// The beginnings of the variables that belong to a key. One or two capital letters follow, as in `KEY_B` or `PEM_ED`.
const OF_KEYS: [&str; 4] = ["KEY_", "SECRET_", "PEM_", "FIX_SENDER_"];
const TOKENS: [&str; 3] = ["ADMIN_TOKEN", "OUTCRY_ADMIN_TOKEN", "OUTCRY_ADMIN_PAGE_TOKEN"];
/// The accounts whose keys are in `demo.env`, each with the letter of its variables.
const DEMO_ACCOUNTS: [(&str, &str); 2] = [("demo-a", "A"), ("demo-b", "B")];

/// The env files of one exchange's accounts.
pub(super) struct KeyFiles {
    folder: PathBuf,
    addresses: BTreeMap<String, String>,
}

impl KeyFiles {
    pub(super) fn of(client: &AdminClient) -> Result<KeyFiles> {
        let variables = client.exchange.as_ref().map(Exchange::variables).transpose()?.flatten();
        let mut addresses = variables.map(|variables| variables.values).unwrap_or_default();
        addresses.retain(|name, _| ADDRESSES.iter().any(|start| name.starts_with(start)));
        if addresses.is_empty() {
            let base = client.running_nodes()?.swap_remove(0);
            addresses.insert("BASE_WS".to_owned(), base.replacen("http", "ws", 1));
            addresses.insert("BASE_HTTP".to_owned(), base);
        }
        Ok(KeyFiles { folder: folder_of(client.exchange.as_ref()), addresses })
    }

    /// Makes the folder, and checks that no account's file would replace another. A secret is shown only once, so this
    /// must come before the accounts are made.
    pub(super) fn prepare<'a>(&self, names: impl Iterator<Item = &'a String>) -> Result<()> {
        let mut in_lower_case = BTreeMap::new();
        for name in names {
            // Some file systems take both names for one.
            let other =
                in_lower_case.insert(name.to_lowercase(), name).filter(|other| *other != name);
            ensure!(
                other.is_none(),
                "two names differ only in upper and lower case: change {}",
                Escaped(name)
            );
            let path = file_of(&self.folder, name);
            ensure!(!path.exists(), "{} exists: delete it, or take another name", path.display());
        }
        let made = Disk.create_directory(&self.folder);
        made.with_context(|| format!("cannot make {}", self.folder.display()))?;
        write_private(&Disk, &self.folder.join(".gitignore"), "*\n")
    }

    pub(super) fn write(&self, name: &str, key: &Credentials) -> Result<PathBuf> {
        let addresses = self.addresses.iter().map(|(name, value)| (name.as_str(), value));
        let variables = addresses.chain([(KEY, &key.key), (SECRET, &key.secret)]);
        let text = String::from_iter(
            variables.map(|(name, value)| format!("{name}={}\n", shell_word(value))),
        );
        let path = file_of(&self.folder, name);
        write_private(&Disk, &path, &text)?;
        Ok(path)
    }
}

fn folder_of(exchange: Option<&Exchange>) -> PathBuf {
    exchange.map_or_else(|| REMOTE_FOLDER.into(), |exchange| exchange.folder.join(FOLDER))
}

fn file_of(folder: &Path, name: &str) -> PathBuf {
    folder.join(format!("{name}.env"))
}

/// What `exec --account` changes in the variables of a bot.
pub(crate) struct AccountVariables {
    key: Credentials,
    /// The secrets of the exchange's other accounts, and its admin token.
    other_secrets: BTreeSet<String>,
}

impl AccountVariables {
    /// `exchange` is `None` if only its address is known.
    pub(crate) fn read(name: &str, exchange: Option<&Exchange>) -> Result<AccountVariables> {
        let folder = folder_of(exchange);
        let mut keys = saved_keys(&folder)?;
        let own = exchange.map(Exchange::variables).transpose()?.flatten();
        let own = own.map(|variables| variables.values).unwrap_or_default();
        if exchange.is_some_and(Exchange::is_demo) {
            for (account, letter) in DEMO_ACCOUNTS {
                let pair =
                    own.get(&format!("KEY_{letter}")).zip(own.get(&format!("SECRET_{letter}")));
                keys.extend(
                    pair.map(|(key, secret)| (account.to_owned(), Credentials::new(key, secret))),
                );
            }
        }
        let key = keys.remove(name).with_context(|| {
            format!(
                "{} has no key of account {}: make it with `outcry account add`, or {}",
                folder.display(),
                Escaped(name),
                choices(name, keys.keys().map(String::as_str))
            )
        })?;
        let is_secret = |name: &str| name.starts_with("SECRET_") || TOKENS.contains(&name);
        let of_exchange =
            own.into_iter().filter(|(name, _)| is_secret(name)).map(|(_, secret)| secret);
        let of_accounts = keys.into_values().flat_map(|other| [other.key, other.secret]);
        let mut other_secrets = BTreeSet::from_iter(of_exchange.chain(of_accounts));
        other_secrets.remove(&key.secret);
        Ok(AccountVariables { key, other_secrets })
    }

    /// Replaces the keys and the token among an exchange's variables by this account's key.
    pub(crate) fn apply_to(&self, variables: &mut BTreeMap<String, String>) {
        variables.retain(|name, _| !is_credential(name));
        variables.insert(KEY.to_owned(), self.key.key.clone());
        variables.insert(SECRET.to_owned(), self.key.secret.clone());
    }

    /// The variables of this process that the bot must not inherit. A user may have copied a secret to any name.
    pub(crate) fn hidden_variables(&self) -> Vec<String> {
        let all = std::env::vars_os();
        let all =
            all.filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let hidden =
            all.filter(|(name, value)| is_credential(name) || self.other_secrets.contains(value));
        hidden.map(|(name, _)| name).collect()
    }
}

fn saved_keys(folder: &Path) -> Result<BTreeMap<String, Credentials>> {
    let mut keys = BTreeMap::new();
    for entry in folder.read_dir().into_iter().flatten() {
        let entry = entry.with_context(|| format!("cannot read {}", folder.display()))?;
        let file_name = entry.file_name();
        let Some(name) = file_name.to_str().and_then(|name| name.strip_suffix(".env")) else {
            continue;
        };
        // The file of another account may be unreadable or incomplete. Its bot then gets the error.
        let Ok(variables) = Variables::read(&entry.path()) else { continue };
        if let Some((key, secret)) = variables.get(KEY).zip(variables.get(SECRET)) {
            keys.insert(name.to_owned(), Credentials::new(key, secret));
        }
    }
    Ok(keys)
}

fn is_credential(name: &str) -> bool {
    let is_of_key = |letters: &str| {
        (1..=2).contains(&letters.len()) && letters.bytes().all(|byte| byte.is_ascii_uppercase())
    };
    TOKENS.contains(&name)
        || OF_KEYS.iter().any(|start| name.strip_prefix(start).is_some_and(is_of_key))
}
