//! A client of the admin API. It finds the addresses and the token of a running exchange in a
//! configuration or in a demo's `demo.env`.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs, UdpSocket};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail, ensure};
use cli_support::open::Variables;
use config::Names;
use config::local::Local;
use sdk::{Rest, cluster};
use serde_json::Value;

use crate::arguments::{CLUSTER_DEMO_ENV, Settings};
use crate::commands::load_with_names;
use crate::data_folder;
use crate::running::{self, Kind, RunningExchange};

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

pub(crate) struct AdminClient {
    /// The URL of the node that was named, or of each node of a demo.
    bases: Vec<String>,
    /// The addresses of all nodes by number, if they are known.
    nodes: Vec<String>,
    token: String,
}

impl AdminClient {
    pub(crate) fn of(settings: &Settings) -> Result<AdminClient> {
        // The file may name what only the server's flags define.
        let config = load_with_names(settings, None, Names::AlsoOthers)?;
        let (local, is_named) = (&config.local, config.is_given("server.listen"));
        let base = base_of(&reachable(local.listen).to_string(), local);
        if let Some(token) = local.admin_token.clone() {
            let nodes = local.gateway.addresses.iter().map(|it| base_of(it, local)).collect();
            return Ok(AdminClient { bases: vec![base], nodes, token });
        }
        let file = if config.is_given("data.directory") {
            named_demo(&local.data_directory)?
        } else if is_named {
            demo_at(&base)
        } else if settings.config.is_some() {
            // The file names one exchange, so the command must not reach another that happens to run.
            default_demo()
        } else {
            find_demo(Kind::DemoCluster)
        };
        let variables = Variables::read(&file).ok().with_context(|| no_demo_text(&file))?;
        let nodes = demo_bases(&variables);
        let bases = if is_named { vec![base] } else { nodes.clone() };
        Ok(AdminClient { bases, nodes, token: variables.need("ADMIN_TOKEN")?.to_owned() })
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
        let leader = cluster::leader([&self.request("GET", "cluster", &Value::Null)?]);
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
            None if self.nodes.len() == 1 => anyhow!(
                "no node responds on {tried}: start the exchange again, as with `outcry serve --demo`"
            ),
            None => anyhow!(
                "no node responds on {tried}: start it, or ask another node. If all are down, nobody trades"
            ),
        }
    }
}

fn no_demo_text(file: &Path) -> String {
    let folder = file.parent().unwrap_or(file).display();
    let advice = match running::exchanges(Kind::DemoCluster).first() {
        Some(other) if other.demo_env().exists() => {
            format!("for the running one, use {}", running::data_flag(&other.folder))
        }
        _ => "start one with `outcry serve --demo`".to_owned(),
    };
    format!(
        "there is no demo in {folder}: {advice}. For another exchange, set admin.token, and name its configuration with --config"
    )
}

fn bases_in(file: &Path) -> Vec<String> {
    Variables::read(file).map(|variables| demo_bases(&variables)).unwrap_or_default()
}

/// The `demo.env` of a running demo. If none runs, it is the default file, which may not exist.
pub(crate) fn find_demo(preferred: Kind) -> PathBuf {
    let mut demos = running::exchanges(preferred);
    demos.retain(|exchange| exchange.demo_env().exists());
    running::choose(&demos).map_or_else(default_demo, RunningExchange::demo_env)
}

/// Like [`find_demo`], for the demo with this URL.
pub(crate) fn demo_at(base: &str) -> PathBuf {
    running_at(base).map_or_else(default_demo, |demo| demo.demo_env())
}

pub(crate) fn running_at(base: &str) -> Option<RunningExchange> {
    let base = base.trim_end_matches('/').replacen("https:", "http:", 1);
    let exchanges = running::exchanges(Kind::SingleNode);
    exchanges.into_iter().find(|exchange| bases_in(&exchange.demo_env()).contains(&base))
}

fn default_demo() -> PathBuf {
    let single = data_folder::newest().join("demo.env");
    let cluster = PathBuf::from(CLUSTER_DEMO_ENV);
    if cluster.exists() && first_alive(&bases_in(&single)).is_none() { cluster } else { single }
}

/// The `demo.env` in this folder. Errors: another demo has taken its port, and would reject its token and its keys.
pub(crate) fn named_demo(folder: &Path) -> Result<PathBuf> {
    let file = folder.join("demo.env");
    let is_stopped = folder.join("node").exists() && !store::Lock::is_held(folder);
    if is_stopped
        && let Some(base) = bases_in(&file).first()
        && let Some(other) = running_at(base)
    {
        let flag = running::data_flag(&other.folder);
        bail!(
            "the demo in {} is stopped, and another one runs on {base}: use {flag}",
            folder.display()
        );
    }
    Ok(file)
}

/// The addresses of a demo's nodes, by number.
pub(crate) fn demo_bases(variables: &Variables) -> Vec<String> {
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

/// The URL of a node's `HOST:PORT`. If the configuration has TLS, the token reaches other machines only through
/// that, and the configured certificate or local CA is trusted. This machine needs no matching name.
fn base_of(address: &str, local: &Local) -> String {
    let is_here = |it: SocketAddr| UdpSocket::bind((it.ip(), 0)).is_ok();
    if local.tls.mode == tls::Mode::Off
        || address.to_socket_addrs().is_ok_and(|mut it| it.all(is_here))
    {
        return format!("http://{address}");
    }
    let own = local.tls.certificate.clone().unwrap_or_else(|| tls::ca_file(&local.data_directory));
    if std::fs::File::open(&own).is_ok() {
        tls::client::trust(&own);
    }
    format!("https://{address}")
}

/// The address at which this machine reaches a server that listens there.
pub(crate) fn reachable(listen: SocketAddr) -> SocketAddr {
    let ip = match listen.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, listen.port())
}
