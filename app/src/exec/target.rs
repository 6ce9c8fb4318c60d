//! The exchange that an isolated command reaches, with its addresses and keys.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::net::{SocketAddr, TcpStream, ToSocketAddrs};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use backtest::progress::notice;
use bot_runner::account::{KeyKind, ed25519_variables};
use bot_runner::isolation::BotAccess;
use bot_runner::problems::{self, Problem};
use cli_support::text::shell_word;
use sdk::{Process, Rest, this_program};
use tempfile::TempDir;

use crate::arguments::{Exec, Settings};
use crate::commands::load;
use crate::contact::reachable;
use crate::discovery::{EXEC_MEMORY_PREFIX, Exchange};
use crate::which_exchange::{EXEC_VARIABLE, Purpose, Role, choose};

const START_TIMEOUT: Duration = Duration::from_secs(120);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const PROBLEMS_TIMEOUT: Duration = Duration::from_secs(1);
/// The variables with addresses. Those of a cluster's nodes add a number.
const ADDRESS_VARIABLES: [&str; 4] = ["BASE_HTTP", "FIX_OE", "FIX_DC", "FIX_MD"];

pub(super) type Variables = BTreeMap<String, String>;

pub(super) struct Target {
    variables: Variables,
    /// The admin token of an exchange that is no demo. The bot does not get it.
    private_token: Option<String>,
    /// A temporary demo and its shared memory. It is killed on drop.
    _demo: Option<(Process, TempDir)>,
}

impl Target {
    pub(super) fn open(options: &Exec, folder: &Path) -> Result<Target> {
        let settings = &options.settings;
        let url = options.url.as_deref();
        let target = match (url, &settings.data) {
            (Some(url), _) => Target::of(of_url(url.trim_end_matches('/'))?),
            (None, Some(data)) => Target::of_data(data, settings)?,
            (None, None) => return start_demo(options, folder),
        };
        let addresses = target.addresses("BASE_HTTP");
        let first =
            addresses.first().context("its folder has no BASE_HTTP: start the exchange again")?;
        if addresses.iter().all(|it| TcpStream::connect_timeout(it, CONNECT_TIMEOUT).is_err()) {
            // A test may start its bot during a restart.
            ensure!(
                url.is_some(),
                "no exchange responds on {first}: start it, or give its address with --url"
            );
            notice(&format!(
                "no exchange responds on {first}: the bot's connections fail until it is started"
            ));
        }
        Ok(target)
    }

    fn of(variables: Variables) -> Target {
        Target { variables, private_token: None, _demo: None }
    }

    fn of_data(data: &Path, settings: &Settings) -> Result<Target> {
        let exchange = choose(Some(data), Purpose::Change(Role::Primary))?;
        if let Some(mut variables) = of_folder(&exchange)? {
            let private_token =
                if exchange.is_demo() { None } else { variables.remove("ADMIN_TOKEN") };
            return Ok(Target { private_token, ..Target::of(variables) });
        }
        let folder = data.display();
        ensure!(
            exchange.has_log(),
            "--data {folder} is no data folder: leave it out for a temporary demo"
        );
        let config = load(settings, None)?;
        ensure!(
            config.is_given("server.listen"),
            "the address of the exchange in {folder} is not known: give it with --url"
        );
        Ok(Target::of(of_url(&format!("http://{}", reachable(config.local.listen)))?))
    }

    /// The address in this variable, and then those of the nodes of a cluster.
    pub(super) fn addresses(&self, name: &str) -> Vec<SocketAddr> {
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
    url.trim_start_matches("http://").to_socket_addrs().ok()?.min_by_key(SocketAddr::is_ipv6)
}

/// The other addresses in the environment count only if they belong to this one.
fn of_url(url: &str) -> Result<Variables> {
    let address = address_of(url)
        .with_context(|| format!("--url {url}: expected http://HOST:PORT with a known host"))?;
    let is_exported = env::var("BASE_HTTP").is_ok_and(|it| it == url);
    let all =
        env::vars_os().filter_map(|(name, it)| name.into_string().ok().zip(it.into_string().ok()));
    let is_address = |name: &str| ADDRESS_VARIABLES.iter().any(|it| name.starts_with(it));
    let mut variables = Variables::from_iter(all.filter(|it| is_exported && is_address(&it.0)));
    variables.insert("BASE_HTTP".to_owned(), format!("http://{address}"));
    variables.insert("BASE_WS".to_owned(), format!("ws://{address}"));
    Ok(variables)
}

fn of_folder(exchange: &Exchange) -> Result<Option<Variables>> {
    let Some(read) = exchange.variables()? else { return Ok(None) };
    let mut variables = read.values;
    let folder = std::path::absolute(&exchange.folder)?;
    variables.insert(EXEC_VARIABLE.to_owned(), folder.to_string_lossy().into_owned());
    Ok(Some(variables))
}

fn start_demo(options: &Exec, folder: &Path) -> Result<Target> {
    let settings = &options.settings;
    let data = folder.join("data");
    let memory = platform::memory_folder(EXEC_MEMORY_PREFIX)?;
    let mut command = Command::new(this_program());
    command.args(["serve", "--demo", "--listen", "127.0.0.1:0", "--data"]).arg(&data);
    let own = [
        format!("data.runtime_directory={}", memory.path().display()),
        "demo.extras=tls,fix".to_owned(),
    ];
    command.args(own.iter().chain(&settings.set).flat_map(|it| ["--set", it]));
    command.args(settings.config.iter().flat_map(|it| [Path::new("--config"), it]));
    command.args(options.account.flags()).args(options.prices.flags());
    command.args(options.symbols.iter().map(|symbol| format!("--symbols={symbol}")));
    let mut process = Process::serve(&mut command, &folder.join("exchange.log"))?;
    process
        .wait_until_ready(START_TIMEOUT)
        .map_err(|it| anyhow!("the temporary demo {}", it.to_string().trim_end()))?;
    for (_, warning) in process.output().lines().filter_map(|line| line.split_once("WARN outcry: "))
    {
        notice(warning);
    }
    let variables = of_folder(&Exchange::at(&data))?.context("the demo has no demo.env")?;
    let address = variables.get("BASE_HTTP").context("the demo has no address")?;
    let data = shell_word(&data.to_string_lossy());
    let watch = match options.container.host_flags {
        Some(_) => format!("to watch it, run this in the container: {}", this_program().display()),
        None => "to watch it: outcry".to_owned(),
    };
    notice(&format!("a temporary demo runs on {address}; {watch} requests --data {data}"));
    Ok(Target { variables, private_token: None, _demo: Some((process, memory)) })
}
