//! The addresses and the token of a running exchange, and a client of its admin API.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use cli_support::open::Variables;
use config::local::Local;
use config::{Config, Names, Source};
use exchange::addresses::{base_of, data_flag, reachable};
use exchange::arguments::Settings;
use exchange::settings::load_with_names;
use sdk::{Rest, cluster};
use serde_json::Value;

use crate::discovery::{self, Exchange};
use crate::which_exchange::{Purpose, choose, running_advice};

/// Longer than any admin route waits before it responds.
const TIMEOUT: Duration = Duration::from_secs(15);
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// An error response of the admin API.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Rejected {
    pub(crate) status: u16,
    message: String,
}

/// How to reach an exchange.
pub(crate) struct Contact {
    /// The URL of the node that was named, or of each node of a cluster.
    pub(crate) bases: Vec<String>,
    /// The addresses of all nodes by number, if they are known.
    nodes: Vec<String>,
    pub(crate) token: Option<String>,
    /// Its data folder and the variables there, unless only its address is known.
    pub(crate) local: Option<(Exchange, Variables)>,
}

impl Contact {
    /// The exchange that the settings name by its folder or its address, or else the one that [`choose`] finds.
    pub(crate) fn of(settings: &Settings, purpose: Purpose) -> Result<Contact> {
        // The file may name what only the server's flags define.
        let config = load_with_names(settings, Names::AlsoOthers)?;
        let has_folder = config.is_given("data.directory") || settings.config.is_some();
        let folder = has_folder.then_some(config.local.data_directory.as_path());
        if names_address(settings, &config) {
            let contact = Contact::at_address(&config.local, folder)?;
            if config.local.admin_token.is_none() && has_folder {
                contact.check_is_named(settings, &config)?;
            }
            return Ok(contact);
        }
        let found =
            choose(folder, purpose).and_then(|exchange| Contact::of_exchange(exchange, purpose));
        // A token alone names the exchange on the default address, unless it is the token of the one that was found.
        let token = &config.local.admin_token;
        let has_same_token = found.as_ref().is_ok_and(|contact| contact.token == *token);
        if token.is_some() && !has_same_token && !config.is_given("data.directory") {
            return Contact::at_address(&config.local, folder);
        }
        found
    }

    /// For a command without `--set`. The environment's settings count only with `--config`.
    pub(crate) fn of_flags(
        config: Option<PathBuf>,
        data: Option<PathBuf>,
        purpose: Purpose,
    ) -> Result<Contact> {
        if config.is_none() {
            return Contact::of_exchange(choose(data.as_deref(), purpose)?, purpose);
        }
        Contact::of(&Settings { config, data, set: Vec::new() }, purpose)
    }

    /// Errors: no gateway has served this folder.
    fn of_exchange(exchange: Exchange, purpose: Purpose) -> Result<Contact> {
        let folder = exchange.folder.display();
        let Some(variables) = exchange.variables()? else {
            ensure!(
                !exchange.is_running,
                "the exchange in {folder} has no address yet: wait until it serves, or name its configuration with --config"
            );
            let advice = Some(running_advice(purpose)).filter(|advice| !advice.is_empty());
            bail!(
                "there is no exchange in {folder}{}",
                advice.as_deref().unwrap_or(
                    ": start one with `outcry serve --demo`, or name yours with --config"
                )
            );
        };
        let nodes = node_bases(&variables);
        // A node of one's own cluster answers for itself. A demo cluster has one folder for all.
        let own = variables.get("BASE_HTTP").filter(|_| !exchange.is_demo());
        Ok(Contact {
            bases: own.map_or_else(|| nodes.clone(), |base| vec![base.to_owned()]),
            nodes,
            token: variables.get("ADMIN_TOKEN").map(str::to_owned),
            local: Some((exchange, variables)),
        })
    }

    fn at_address(settings: &Local, folder: Option<&Path>) -> Result<Contact> {
        let base = base_of(&reachable(settings.listen).to_string(), settings);
        let has_stated_token = |(_, variables): &(Exchange, Variables)| {
            settings
                .admin_token
                .as_deref()
                .is_none_or(|token| variables.get("ADMIN_TOKEN") == Some(token))
        };
        let mut local = running_at(&base).filter(has_stated_token);
        // A search misses an exchange that is private, or has its own `data.runtime_directory`.
        if let Some(exchange) = folder.map(Exchange::at).filter(|_| local.is_none()) {
            local = if settings.admin_token.is_none() {
                exchange.variables()?.map(|variables| (exchange, variables))
            } else {
                // The token is enough for a request, so an unreadable folder is no error.
                with_address(exchange, &base).filter(has_stated_token)
            };
        }
        let variables = local.as_ref().map(|(_, variables)| variables);
        let mut nodes =
            Vec::from_iter(settings.gateway.addresses.iter().map(|node| base_of(node, settings)));
        let mut token = settings.admin_token.clone();
        if let Some(variables) = variables.filter(|_| token.is_none()) {
            token = variables.get("ADMIN_TOKEN").map(str::to_owned);
            if nodes.is_empty() {
                nodes = node_bases(variables);
            }
        }
        Ok(Contact { bases: vec![base], nodes, token, local })
    }

    /// Errors: the token is that of an exchange which has only the address in common with the named one.
    fn check_is_named(&self, settings: &Settings, config: &Config) -> Result<()> {
        let Some((found, _)) = &self.local else { return Ok(()) };
        let data = &config.local.data_directory;
        let file = settings
            .config
            .as_ref()
            .filter(|_| settings.data.is_none())
            .and_then(|file| file.canonicalize().ok());
        let has_same_file = file.is_some() && found.start.config == file;
        // A relative data folder is usually beside its file, wherever this command runs.
        let beside_file =
            file.as_deref().and_then(Path::parent).map(|folder| Exchange::at(&folder.join(data)));
        let named = beside_file
            .filter(|beside| beside.has_log() && !has_same_file)
            .unwrap_or_else(|| Exchange::at(data));
        // Several sites may share a file, each with its own `--data` or `--listen`.
        let is_site_of_file = has_same_file && !(named.has_log() && has_address_in_file(config));
        ensure!(
            found.is_same(&named) || is_site_of_file,
            "the configuration names the exchange in {}, but another one has its address; for that one, use {}",
            named.folder.display(),
            data_flag(&found.folder)
        );
        Ok(())
    }

    pub(crate) fn need_token(&self) -> Result<&str> {
        self.token.as_deref().with_context(|| match &self.local {
            Some((exchange, _)) => format!(
                "the exchange in {} has no admin API: start it with --set admin.generate_token=true",
                exchange.folder.display()
            ),
            None => format!(
                "the admin token of {} is not known: set admin.token, or name its folder with --data",
                self.bases.join(", ")
            ),
        })
    }
}

/// Whether `server.listen` names the exchange. The flag `--data` is more specific than a file's address, because
/// several nodes may share the file.
fn names_address(settings: &Settings, config: &Config) -> bool {
    let has_own_address = |data: &Path| Exchange::at(data).env_file().exists();
    config.is_given("server.listen")
        && config.local.listen.port() != 0
        && !(has_address_in_file(config) && settings.data.as_deref().is_some_and(has_own_address))
}

fn has_address_in_file(config: &Config) -> bool {
    let mut values = config.effective().iter();
    values.any(|value| value.key == "server.listen" && matches!(value.source, Source::File(_)))
}

pub(crate) struct AdminClient {
    bases: Vec<String>,
    nodes: Vec<String>,
    token: String,
    /// The data folder, if the exchange runs on this machine.
    pub(crate) exchange: Option<Exchange>,
}

impl AdminClient {
    pub(crate) fn of(settings: &Settings, purpose: Purpose) -> Result<AdminClient> {
        let contact = Contact::of(settings, purpose)?;
        let token = contact.need_token()?.to_owned();
        let Contact { bases, nodes, local, .. } = contact;
        Ok(AdminClient { bases, nodes, token, exchange: local.map(|(exchange, _)| exchange) })
    }

    pub(crate) fn get(&self, path: &str) -> Result<Value> {
        self.request("GET", path, &Value::Null)
    }

    /// Sends a request to the first node that responds.
    pub(crate) fn request(&self, method: &str, path: &str, body: &Value) -> Result<Value> {
        match first_alive(&self.bases) {
            Some(base) => self.request_at(base, method, path, body),
            None => Err(self.unreachable_error()),
        }
    }

    /// Sends a request to the leader, if its address is known. A follower's error names the leader.
    pub(crate) fn post_to_leader(&self, path: &str, body: &Value) -> Result<Value> {
        let leader = cluster::leader([&self.get("cluster")?]);
        let base = leader.and_then(|number| self.nodes.get(number.checked_sub(1)?));
        match base.filter(|base| is_alive(base)) {
            Some(base) => self.request_at(base, "POST", path, body),
            None => self.request("POST", path, body),
        }
    }

    /// The URLs of the nodes that respond. There is at least one.
    pub(crate) fn running_nodes(&self) -> Result<Vec<String>> {
        let running = Vec::from_iter(self.bases.iter().filter(|base| is_alive(base)).cloned());
        if running.is_empty() { Err(self.unreachable_error()) } else { Ok(running) }
    }

    /// Sends a request to each of those nodes.
    pub(crate) fn request_all(&self, method: &str, path: &str, body: &Value) -> Result<Vec<Value>> {
        self.running_nodes()?.iter().map(|base| self.request_at(base, method, path, body)).collect()
    }

    pub(crate) fn request_at(
        &self,
        base: &str,
        method: &str,
        path: &str,
        body: &Value,
    ) -> Result<Value> {
        let sent =
            Rest::new(base).with_token(&self.token).with_timeout(TIMEOUT).admin(method, path, body);
        let response = sent.with_context(|| format!("the request to {base} failed"))?;
        let body = response.json().context("the response is not JSON")?;
        ensure!(
            response.status != 401,
            "the exchange on {base} has another admin token: name its folder with --data, or its configuration with --config, or correct admin.token"
        );
        if response.status != 200 {
            let message = body["msg"].as_str().unwrap_or(&response.text()).to_owned();
            bail!(Rejected { status: response.status, message });
        }
        Ok(body)
    }

    fn unreachable_error(&self) -> anyhow::Error {
        let tried = self.bases.join(", ");
        match first_alive(&self.nodes) {
            Some(other) => anyhow!(
                "no node responds on {tried}, but one does on {other}: ask there, or start this one"
            ),
            None if self.nodes.len() > 1 => anyhow!(
                "no node responds on {tried}: all nodes are down, and nobody trades; start them"
            ),
            None => anyhow!(
                "no node responds on {tried}: start it, or ask another node. If all are down, nobody trades"
            ),
        }
    }
}

/// The exchange of this user that runs on this URL, with its variables.
pub(crate) fn running_at(base: &str) -> Option<(Exchange, Variables)> {
    let mut exchanges = discovery::here().into_iter().chain(discovery::running_nodes());
    exchanges.find_map(|exchange| with_address(exchange, base))
}

/// The exchange with its variables, if it runs on this URL.
fn with_address(exchange: Exchange, base: &str) -> Option<(Exchange, Variables)> {
    if !exchange.is_running {
        return None;
    }
    let base = base.trim_end_matches('/').replacen("https:", "http:", 1);
    let variables = exchange.variables().ok()??;
    let is_there =
        variables.get("BASE_HTTP") == Some(&base) || node_bases(&variables).contains(&base);
    is_there.then_some((exchange, variables))
}

/// The addresses of an exchange's nodes, by number.
pub(crate) fn node_bases(variables: &Variables) -> Vec<String> {
    let mut bases: Vec<&str> =
        (1..).map_while(|number| variables.get(&format!("BASE_HTTP_{number}"))).collect();
    if bases.is_empty() {
        bases.extend(variables.get("BASE_HTTP"));
    }
    bases.into_iter().map(str::to_owned).collect()
}

pub(crate) fn first_alive(bases: &[String]) -> Option<&String> {
    bases.iter().find(|base| is_alive(base))
}

/// A server with which TLS fails counts as alive, so that the next request reports the cause.
fn is_alive(base: &str) -> bool {
    let response = Rest::new(base).with_timeout(PROBE_TIMEOUT).get("/healthz");
    response.map_or_else(|error| tls::client::is_tls_error(&error), |_| true)
}
