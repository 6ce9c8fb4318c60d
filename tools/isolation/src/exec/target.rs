//! The exchange that an isolated command reaches, with its addresses and keys.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs};
use std::time::Duration;

use anyhow::{Context, Result};
use bot_runner::isolation::BotAccess;
use bot_runner::key::{KeyKind, ed25519_variables};
use bot_runner::problems::{self, Problem};
use sdk::{Process, Rest};
use tempfile::TempDir;

const PROBLEMS_TIMEOUT: Duration = Duration::from_secs(1);
/// The variables with addresses. Those of a cluster's nodes add a number.
const ADDRESS_VARIABLES: [&str; 4] = ["BASE_HTTP", "FIX_OE", "FIX_DC", "FIX_MD"];

pub type Variables = BTreeMap<String, String>;

#[derive(Default)]
pub struct Target {
    pub variables: Variables,
    /// The admin token of an exchange that is no demo. The bot does not get it.
    pub private_token: Option<String>,
    /// A temporary demo and its shared memory. It is killed on drop.
    pub demo: Option<(Process, TempDir)>,
}

impl Target {
    /// The other addresses in the environment count only if they belong to this one.
    pub fn of_url(url: &str) -> Result<Target> {
        let address = address_of(url)
            .with_context(|| format!("--url {url}: expected http://HOST:PORT with a known host"))?;
        let is_exported = env::var("BASE_HTTP").is_ok_and(|it| it == url);
        let all = env::vars_os()
            .filter_map(|(name, it)| name.into_string().ok().zip(it.into_string().ok()));
        let is_address = |name: &str| ADDRESS_VARIABLES.iter().any(|it| name.starts_with(it));
        let mut variables = Variables::from_iter(all.filter(|it| is_exported && is_address(&it.0)));
        variables.insert("BASE_HTTP".to_owned(), format!("http://{address}"));
        variables.insert("BASE_WS".to_owned(), format!("ws://{address}"));
        Ok(Target { variables, ..Target::default() })
    }

    /// The address in this variable, and then those of the nodes of a cluster.
    pub fn addresses(&self, name: &str) -> Vec<SocketAddr> {
        let of_nodes = (1..).map_while(|number| self.variables.get(&format!("{name}_{number}")));
        self.variables
            .get(name)
            .into_iter()
            .chain(of_nodes)
            .filter_map(|it| address_of(it))
            .collect()
    }

    pub(super) fn all_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        ADDRESS_VARIABLES.into_iter().flat_map(|name| self.addresses(name))
    }

    pub(super) fn variable(&self, name: &str) -> Option<String> {
        self.variables.get(name).cloned().or_else(|| env::var(name).ok())
    }

    /// The problems that the exchange has counted since its start. The bot of a cluster reaches any of its nodes.
    pub(super) fn problems(&self) -> Vec<Problem> {
        let token = self.private_token.clone().or_else(|| self.variable("ADMIN_TOKEN"));
        let Some(token) = token else { return Vec::new() };
        problems::merged(BTreeSet::from_iter(self.addresses("BASE_HTTP")).iter().flat_map(|node| {
            let admin = Rest::new(&node.to_string()).with_token(&token);
            problems::of_exchange(&admin.with_timeout(PROBLEMS_TIMEOUT))
        }))
    }

    /// Adds the key and the secret under the names that the user has given.
    pub(super) fn variables_for(&self, access: &BotAccess, key: KeyKind) -> Result<Variables> {
        let mut variables = self.variables.clone();
        if key == KeyKind::Ed25519 {
            let (key, file) = self
                .variable("KEY_ED")
                .zip(self.variable("PEM_ED"))
                .context("--key ed25519 needs KEY_ED and PEM_ED: export them, or use a demo")?;
            variables.extend(
                ed25519_variables(&key, file.as_ref())?
                    .map(|(name, value)| (name.to_owned(), value)),
            );
        }
        for (names, source) in [(&access.key_env, "KEY_A"), (&access.secret_env, "SECRET_A")] {
            for name in names {
                let value = variables.get(source).cloned().or_else(|| self.variable(source));
                let value = value.with_context(|| {
                    format!("there is no {source} for {name}: export it, or use a demo")
                })?;
                variables.insert(name.clone(), value);
            }
        }
        Ok(variables)
    }
}

/// The addresses of the exchange that this process's environment names.
pub(crate) fn exported_addresses() -> BTreeSet<SocketAddr> {
    ADDRESS_VARIABLES.into_iter().filter_map(|name| address_of(&env::var(name).ok()?)).collect()
}

fn address_of(url: &str) -> Option<SocketAddr> {
    let addresses = url.trim_start_matches("http://").to_socket_addrs().ok()?;
    let mut address = addresses.min_by_key(SocketAddr::is_ipv6)?;
    // The exchange listens on all addresses.
    if address.ip().is_unspecified() {
        address.set_ip(if address.is_ipv4() {
            Ipv4Addr::LOCALHOST.into()
        } else {
            Ipv6Addr::LOCALHOST.into()
        });
    }
    Some(address)
}
