//! `outcry serve` in a child process, with what the benchmarks ask of it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use drill::Venue;
use load::LoadSymbol;
use load::fix_client::FixKey;
use sdk::{Credentials, Signal};

use crate::Result;
use crate::pipeline::Folders;
use crate::sandbox::{Process, outcry};

const TOKEN: &str = "bench";
/// Base assets and their prices in USDT.
const PAIRS: [(&str, u32); 4] = [("BTC", 60_000), ("ETH", 3_000), ("BNB", 600), ("LTC", 100)];

/// A server in a child process, which is killed on drop.
pub(crate) struct Server {
    process: Process,
    command: Command,
    folders: Folders,
    venue: Venue,
}

impl Server {
    /// Starts an exchange with four symbols, and waits until it is ready. `settings` are `KEY=VALUE`.
    pub(crate) fn start(durability: &str, settings: &[&str]) -> Result<Server> {
        Server::with_symbols(PAIRS.len(), None, durability, settings)
    }

    /// Like `start`, with this number of symbols, and with another build of `outcry` if one is given.
    pub(crate) fn with_symbols(
        symbols: usize,
        program: Option<&Path>,
        durability: &str,
        settings: &[&str],
    ) -> Result<Server> {
        Server::with_instruments(outcry(program)?, &pairs(symbols), durability, settings)
    }

    /// Like `with_symbols`, with the instruments of this TOML text. The arguments of `outcry` are appended to `command`.
    pub(crate) fn with_instruments(
        mut command: Command,
        instruments: &str,
        durability: &str,
        settings: &[&str],
    ) -> Result<Server> {
        let folders = Folders::new(None)?;
        let folder = folders.data.path();
        let runtime = folders.shared_memory.path();
        let data_section = format!("[data]\nruntime_directory = {runtime:?}\n");
        fs::write(folder.join("bench.toml"), data_section + &configuration() + instruments)?;
        command.args(["serve", "--listen", "127.0.0.1:0", "--seed", "1"]);
        command.arg("--config").arg(folder.join("bench.toml"));
        command.arg("--data").arg(folder.join("data"));
        command.args(["--set", &format!("log.durability={durability}")]);
        command.args(settings.iter().flat_map(|setting| ["--set", setting]));
        let (process, venue) = start_process(&command, &folders)?;
        Ok(Server { process, command, folders, venue })
    }

    /// Starts it again on the same folder, and waits until it is ready.
    pub(crate) fn restart(&mut self) -> Result<()> {
        (self.process, self.venue) = start_process(&self.command, &self.folders)?;
        Ok(())
    }

    /// Kills the process. Its folder stays until this is dropped.
    pub(crate) fn kill(&mut self) {
        self.process.child.kill();
    }

    /// A file in its folder, such as `data`, or `output` for what it prints.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folders.data.path().join(name)
    }

    pub(crate) fn id(&self) -> u32 {
        self.process.id()
    }

    /// CPU time so far of the threads that still run, by their name.
    pub(crate) fn cpu_by_thread(&self) -> Result<BTreeMap<String, Duration>> {
        let mut times = BTreeMap::new();
        for thread in fs::read_dir(format!("/proc/{}/task", self.process.id()))? {
            let thread = thread?.path();
            // A thread may end at any moment.
            let read = |file: &str| fs::read_to_string(thread.join(file)).unwrap_or_default();
            let ran_ns = read("schedstat").split(' ').next().and_then(|field| field.parse().ok());
            // Up to release 0.3, the only order thread had another name.
            *times.entry(read("comm").trim_end().replace("gateway", "orders")).or_default() +=
                Duration::from_nanos(ran_ns.unwrap_or(0));
        }
        Ok(times)
    }

    /// CPU time so far of the threads with this name, or of all that still run.
    pub(crate) fn cpu_of_threads(&self, name: Option<&str>) -> Result<Duration> {
        let times = self.cpu_by_thread()?;
        Ok(match name {
            Some(name) => times.get(name).copied().unwrap_or_default(),
            None => times.values().sum(),
        })
    }

    /// Stops its process, or lets it continue.
    pub(crate) fn set_paused(&mut self, is_paused: bool) {
        self.process.child.signal(if is_paused { Signal::STOP } else { Signal::CONT });
    }

    pub(crate) fn ws(&self) -> &str {
        &self.venue.ws
    }

    pub(crate) fn http(&self) -> String {
        self.ws().replacen("ws", "http", 1)
    }

    pub(crate) fn admin(&self) -> sdk::Rest {
        sdk::Rest::new(&self.http()).with_token(TOKEN)
    }

    /// Its resident memory without mapped files.
    pub(crate) fn heap_bytes(&self) -> u64 {
        let status =
            fs::read_to_string(format!("/proc/{}/status", self.process.id())).unwrap_or_default();
        let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"));
        let kib = line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
        kib.unwrap_or(0) << 10
    }

    /// Reads the address of its FIX order entry from the banner.
    pub(crate) fn fix_address(&self) -> Result<String> {
        let output = fs::read_to_string(self.path("output"))?;
        let address =
            output.split_once("order entry ").and_then(|(_, rest)| rest.split([',', '\n']).next());
        Ok(address
            .ok_or_else(|| format!("the server does not name its FIX port: {output}"))?
            .to_owned())
    }

    pub(crate) fn symbols(&self) -> Result<Vec<LoadSymbol>> {
        Ok(self.venue.all_symbols()?.0)
    }

    /// Opens accounts that have every asset.
    pub(crate) fn accounts(&self, count: usize) -> Result<(Vec<Credentials>, Vec<LoadSymbol>)> {
        let (symbols, assets) = self.venue.all_symbols()?;
        Ok((self.accounts_with(count, &assets)?, symbols))
    }

    pub(crate) fn accounts_with(
        &self,
        count: usize,
        assets: &[String],
    ) -> Result<Vec<Credentials>> {
        let mut credentials = Vec::new();
        for name in Server::account_names(count) {
            credentials.push(self.venue.account(&name, assets)?);
        }
        Ok(credentials)
    }

    pub(crate) fn account_names(count: usize) -> impl Iterator<Item = String> {
        (1..=count).map(|index| format!("load-{index}"))
    }

    /// Adds a key to one of the accounts, which are numbered from 1.
    pub(crate) fn ed25519_key(&self, account: usize) -> Result<FixKey> {
        Ok(self.venue.ed25519_key(&format!("load-{account}"))?)
    }
}

/// Errors: the exchange's request log has had fewer requests than this.
pub(crate) fn check_logged(admin: &sdk::Rest, requests: u64) -> Result<()> {
    // No entry has so high a number, so only the counts come.
    let route = format!("requests?after={}", u64::MAX);
    let page = admin.admin("GET", &route, &serde_json::Value::Null)?.success()?;
    if page["newest"].as_u64() < Some(requests) {
        return Err(format!("the request log has {} of {requests} requests", page["newest"]).into());
    }
    Ok(())
}

fn start_process(command: &Command, folders: &Folders) -> Result<(Process, Venue)> {
    // Starting a process adds arguments to its command.
    let mut copy = Command::new(command.get_program());
    let process =
        Process::start(copy.args(command.get_args()), &folders.data.path().join("output"))?;
    let http = process.http()?;
    let venue = Venue::new(http, &http.replacen("http", "ws", 1), TOKEN);
    Ok((process, venue))
}

fn configuration() -> String {
    format!(
        "[server]\nconnects_per_five_minutes = 0\n[admin]\ntoken = \"{TOKEN}\"\n\
         [fees]\nmaker = \"0.001\"\ntaker = \"0.001\"\n"
    )
}

/// The TOML text of this many instruments.
pub(crate) fn pairs(symbols: usize) -> String {
    let mut text = String::new();
    let named = PAIRS.map(|(base, price)| (base.to_owned(), price));
    let numbered = (PAIRS.len()..).map(|number| (format!("COIN{number}"), 100));
    for (base, price) in named.into_iter().chain(numbered).take(symbols) {
        text += &format!(
            "[[instrument]]\nsymbol = \"{base}USDT\"\nbase = \"{base}\"\nquote = \"USDT\"\n\
             reference_price = \"{price}\"\n\
             price_filter = {{ min_price = \"0.01\", max_price = \"1000000\", tick_size = \"0.01\" }}\n\
             lot_size = {{ min_qty = \"0.00001\", max_qty = \"9000\", step_size = \"0.00001\" }}\n\
             max_num_orders = {{ max_num_orders = 200 }}\n"
        );
    }
    text
}
