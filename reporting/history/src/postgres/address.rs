//! The servers that a connection string names, and the connection to the first one that accepts it.

use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use tokio::time::timeout;
use tokio_postgres::config::SslMode;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config};
use tokio_postgres_rustls::MakeRustlsConnect;

use super::failure::{Cause, check_response, describe};
use super::parameters::{Environment, Parameters, password_in};
use super::tls::{self, Mode};
use crate::error::Error;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
const DEFAULT_PORT: u16 = 5432;
/// Where distributions have the server's socket, and where PostgreSQL's own build has it.
const SOCKET_FOLDERS: [&str; 2] = ["/var/run/postgresql", "/tmp"];
/// Keepalives come sooner than a firewall or a load balancer forgets an idle connection.
const DEFAULTS: &str = "application_name='outcry report' tcp_user_timeout=30000 keepalives_idle=60";
/// Parameters that the client library reads itself, and its names for them.
const PASSED_ON: [(&str, &str); 17] = [
    ("user", "user"),
    ("password", "password"),
    ("dbname", "dbname"),
    ("options", "options"),
    ("fallback_application_name", "application_name"),
    ("application_name", "application_name"),
    ("connect_timeout", "connect_timeout"),
    ("tcp_user_timeout", "tcp_user_timeout"),
    ("keepalives", "keepalives"),
    ("keepalives_idle", "keepalives_idle"),
    ("keepalives_interval", "keepalives_interval"),
    ("keepalives_count", "keepalives_retries"),
    ("keepalives_retries", "keepalives_retries"),
    ("target_session_attrs", "target_session_attrs"),
    ("load_balance_hosts", "load_balance_hosts"),
    ("channel_binding", "channel_binding"),
    ("sslnegotiation", "sslnegotiation"),
];

/// A database, and the servers that have it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Address {
    servers: Vec<Server>,
    mode: Mode,
    /// The settings that all servers share.
    config: Config,
    parameters: Parameters,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Server {
    /// A name, an address, or the folder of a socket.
    host: String,
    /// Used in place of a lookup of `host`.
    address: Option<IpAddr>,
    port: u16,
}

impl Server {
    fn is_socket(&self) -> bool {
        self.address.is_none() && self.host.starts_with('/')
    }

    fn is_local(&self) -> bool {
        let address = self.address.or_else(|| self.host.parse().ok());
        address.map_or(self.is_socket() || self.host == "localhost", |it| it.is_loopback())
    }
}

impl Address {
    pub(crate) fn parse(text: &str) -> Result<Address, Error> {
        Address::parse_in(text, &|name| std::env::var(name).ok()).map_err(Error::Url)
    }

    fn parse_in(text: &str, environment: Environment<'_>) -> Result<Address, String> {
        let parameters = Parameters::parse(text, environment)?;
        if parameters.get("gssencmode") == Some("require") {
            return Err("`gssencmode=require` is not supported: use `sslmode`".to_owned());
        }
        let servers = servers(&parameters)?;
        let mode = Mode::of(&parameters, servers.iter().all(Server::is_local))?;
        Ok(Address { servers, mode, config: common_config(&parameters)?, parameters })
    }

    /// The name without user and password. Retention identifies a report by this name, so it must not change.
    pub(crate) fn name(&self) -> String {
        let has_names =
            self.parameters.get("host").is_some() || self.parameters.get("hostaddr").is_none();
        let servers = self.servers.iter().filter(|_| has_names);
        let servers: Vec<_> = servers.map(|it| format!("{}:{}", it.host, it.port)).collect();
        let database = self.config.get_dbname().or(self.config.get_user()).unwrap_or_default();
        format!("postgres://{}/{database}", servers.join(","))
    }

    /// Tries the servers in turn. The connection runs as a task of the caller's runtime.
    pub(super) async fn connect(&self, certificates: Option<&Path>) -> Result<Client, Error> {
        let mut servers = self.servers.clone();
        if self.parameters.get("load_balance_hosts") == Some("random") {
            let random = RandomState::new();
            servers.sort_by_key(|server| random.hash_one((&server.host, server.port)));
        }
        let mut outcome = Err(Error::Url("it names no server: add a host".to_owned()));
        for server in &servers {
            outcome = self.connect_to(server, certificates).await;
            if !outcome.as_ref().is_err_and(Error::is_transient) {
                break;
            }
        }
        outcome
    }

    async fn connect_to(
        &self,
        server: &Server,
        certificates: Option<&Path>,
    ) -> Result<Client, Error> {
        let (first, second) = match self.mode {
            _ if server.is_socket() => (SslMode::Disable, None),
            Mode::Disable => (SslMode::Disable, None),
            Mode::Allow => (SslMode::Disable, Some(SslMode::Require)),
            Mode::Prefer => (SslMode::Prefer, Some(SslMode::Disable)),
            Mode::Require | Mode::VerifyCa | Mode::VerifyFull => (SslMode::Require, None),
        };
        let tls = match (first, second) {
            // Without TLS its files need not exist.
            (SslMode::Disable, None) => tls::config(&Parameters::default(), self.mode, None),
            _ => tls::config(&self.parameters, self.mode, certificates),
        };
        let tls = tls.map_err(|cause| Error::Denied { database: self.name(), cause })?;
        let (config, tls) = (self.config_of(server), MakeRustlsConnect::new(tls));
        let connect_timeout = config.get_connect_timeout().copied().unwrap_or(CONNECT_TIMEOUT);
        let attempts = async {
            match (attempt(&config, first, &tls).await, second) {
                (Err(rejection), Some(second)) if may_depend_on_tls(&rejection) => {
                    let outcome = attempt(&config, second, &tls).await;
                    outcome.map_err(
                        |error| if is_about_encryption(&error) { rejection } else { error },
                    )
                }
                (outcome, _) => outcome,
            }
        };
        check_response(&self.name(), timeout(connect_timeout, attempts).await)
    }

    fn config_of(&self, server: &Server) -> Config {
        let mut config = self.config.clone();
        config.host(&server.host).port(server.port);
        if let Some(address) = server.address {
            config.hostaddr(address);
        }
        if config.get_password().is_none()
            && let Some(password) = self.stored_password(server)
        {
            config.password(password);
        }
        config
    }

    /// Read for each connection, so that a new password needs no restart. Like libpq, it ignores a file
    /// that other users may access.
    fn stored_password(&self, server: &Server) -> Option<String> {
        let path = self.parameters.file("passfile", ".pgpass")?;
        if fs::metadata(&path).ok()?.permissions().mode() & 0o077 != 0 {
            return None;
        }
        let user = self.config.get_user().map(str::to_owned).or_else(|| whoami::username().ok())?;
        let is_default = server.host == default_socket_folder();
        let host = if is_default { "localhost" } else { &server.host };
        let database = self.config.get_dbname().unwrap_or(&user);
        let wanted = [host, &server.port.to_string(), database, &user];
        password_in(&fs::read_to_string(path).ok()?, wanted)
    }
}

async fn attempt(config: &Config, mode: SslMode, tls: &MakeRustlsConnect) -> Result<Client, Cause> {
    let (client, connection) = config.clone().ssl_mode(mode).connect(tls.clone()).await?;
    // A failure of the connection shows as an error of the next request.
    tokio::spawn(async { drop(connection.await) });
    Ok(client)
}

/// Whether this is a rejection by `pg_hba.conf` or by PgBouncer.
fn may_depend_on_tls(rejection: &Cause) -> bool {
    rejection.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION)
        || rejection.as_db_error().is_some_and(|it| it.message().contains("SSL required"))
}

/// Whether the fallback was not possible at all, in which case the first rejection is more informative.
fn is_about_encryption(error: &Cause) -> bool {
    let text = describe(error);
    text.contains("server does not support TLS") || text.ends_with("no encryption")
}

fn default_socket_folder() -> &'static str {
    let [usual, other] = SOCKET_FOLDERS;
    if Path::new(usual).is_dir() { usual } else { other }
}

fn servers(parameters: &Parameters) -> Result<Vec<Server>, String> {
    let list = |key| parameters.get(key).map_or(Vec::new(), |it| it.split(',').collect());
    let (hosts, addresses, ports): (Vec<&str>, _, _) =
        (list("host"), list("hostaddr"), list("port"));
    let count = hosts.len().max(addresses.len()).max(1);
    let fits = |list: &[&str]| list.is_empty() || list.len() == count;
    if !fits(&hosts) || !fits(&addresses) || !(fits(&ports) || ports.len() == 1) {
        return Err(
            "`host`, `hostaddr` and `port` differ in length: give one for each server".into()
        );
    }
    let server = |index: usize| {
        let given = |it: &&str| !it.is_empty();
        let address = addresses.get(index).copied().filter(given);
        let host = hosts.get(index).copied().filter(given).or(address);
        let port = ports.get(index).or(ports.first()).copied().filter(given);
        let (address, port) =
            (address.map(str::parse).transpose(), port.map(str::parse).transpose());
        Ok(Server {
            host: host.unwrap_or(default_socket_folder()).to_owned(),
            address: address.map_err(|_| "`hostaddr` is no IP address: put a name in `host`")?,
            port: port.map_err(|_| "`port` is invalid: use 1 to 65535")?.unwrap_or(DEFAULT_PORT),
        })
    };
    (0..count).map(server).collect()
}

fn common_config(parameters: &Parameters) -> Result<Config, String> {
    let mut pairs = DEFAULTS.to_owned();
    for (key, name) in PASSED_ON {
        let value = match (key, parameters.get(key)) {
            (_, None) => continue,
            ("target_session_attrs", Some("primary")) => "read-write",
            ("target_session_attrs", Some("standby")) => "read-only",
            ("target_session_attrs", Some("prefer-standby")) => "any",
            (_, Some(value)) => value,
        };
        pairs += &format!(" {name}='{}'", value.replace('\\', "\\\\").replace('\'', "\\'"));
    }
    pairs.parse().map_err(|error| format!("{}: correct it", describe(&error)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Address, String> {
        Address::parse_in(text, &|_| None)
    }

    #[test]
    fn a_url_names_a_server_and_keeps_its_secrets() {
        #[track_caller]
        fn check(url: &str, name: &str, mode: Mode) {
            let address = parse(url).unwrap();
            assert_eq!((address.name().as_str(), address.mode), (name, mode), "{url}");
            assert!(!format!("{address:?}").contains("secret"), "{url}");
        }
        let (here, there) = (Mode::Allow, Mode::VerifyFull);
        check("postgres://a:secret@localhost/b", "postgres://localhost:5432/b", here);
        check("postgres://a:secret@db.example:6000/b", "postgres://db.example:6000/b", there);
        let explicit = "postgres://a@db.example/b?sslmode=disable";
        check(explicit, "postgres://db.example:5432/b", Mode::Disable);
        check("host=x,y port=1 user=a password=secret", "postgres://x:1,y:1/a", there);
        check("host=localhost hostaddr=192.0.2.1", "postgres://localhost:5432/", there);
        check("host=x password=sslmode=disable", "postgres://x:5432/", there);
    }

    #[test]
    fn an_invalid_value_is_rejected_by_the_name_of_its_parameter() {
        for (text, named) in [
            ("postgres://a:secret@b:c/d", "`port`"),
            ("sslmode=secret", "`sslmode`"),
            ("connect_timeout=secret", "`connect_timeout`"),
            ("host=a,b port=1,2,3", "`port`"),
            ("gssencmode=require", "gssencmode"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.contains(named) && !error.contains("secret"), "{text}: {error}");
        }
    }
}
