//! The exchange of one scenario: a demo in a process of its own, controlled through its admin API.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use bot_runner::process::Environment;
use cli_support::open::Variables;
use cli_support::text::one_line;
use sdk::{Credentials, Process, Response, Rest, Signal, StartError, this_program};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::job::Plan;
use crate::clock::{self, Millis, now};
use crate::options::Certify;
use crate::scenario::rule_name;
use crate::simulation::Stops;

const START_TIMEOUT: Duration = Duration::from_secs(120);
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// The simulated time between two looks at an exchange that starts or stops.
const STEP: Millis = 20;
/// The fewest threads, no timer that the kernel runs, and few syncs of the log.
const SIMULATED_SETTINGS: [&str; 6] = [
    "threads.fused=true",
    "threads.orders=1",
    "threads.writers=0",
    "threads.waiting=park",
    "server.event_hold_us=0",
    "log.async_interval_ms=60000",
];
/// The name of the bot's lane.
pub(super) const LANE: &str = "bot";
/// In a rule, this stands for the bot's symbol.
const SYMBOL_PLACEHOLDER: &str = "$SYMBOL";
/// The variables with the addresses of a lane's FIX ports.
const FIX_VARIABLES: [(&str, &str); 3] =
    [("FIX_OE", "orderEntry"), ("FIX_DC", "dropCopy"), ("FIX_MD", "marketData")];

pub(super) struct Exchange {
    process: Process,
    /// The main port, which no rule of a scenario touches.
    pub(super) http: String,
    pub(super) admin: Rest,
    /// `None` if the user's configuration turns TLS off.
    ca_file: Option<String>,
    /// Removed after the process has ended.
    _shared_memory: TempDir,
}

impl Exchange {
    /// Starts a demo without its bots, with its data in `folder/data`.
    pub(super) fn start(
        plan: Plan<'_>,
        folder: &Path,
        removed_fields: Option<bool>,
    ) -> Result<Exchange> {
        let Plan { options, seed, stop, .. } = plan;
        fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
        let data = folder.join("data");
        let shared_memory = platform::memory_folder("outcry-certify-")?;
        let mut command = Command::new(this_program());
        command.args(["serve", "--demo", "--no-bots", "--listen", "127.0.0.1:0"]);
        command.args(["--seed", &seed.to_string()]).arg("--data").arg(&data);
        for setting in [
            format!("data.runtime_directory={}", shared_memory.path().display()),
            format!("faults.seed={seed}"),
            "log.durability=async".to_owned(),
            "log.segment_bytes=4194304".to_owned(),
            "demo.extras=tls,fix".to_owned(),
        ] {
            command.args(["--set", &setting]);
        }
        clock::with_simulation(|simulation| {
            command.envs([simulation.control.clock.own_variable()]);
            command.args(SIMULATED_SETTINGS.map(|setting| format!("--set={setting}")));
        });
        command.args(removed_fields.map(|it| format!("--set=server.removed_fields={it}")));
        if let Some(config) = &options.config {
            command.arg("--config").arg(config);
        }
        command.args(options.symbols.iter().map(|symbol| format!("--symbols={symbol}")));
        command.args(options.feed.iter().map(|book| format!("--feed={book}")));
        // The scenarios move the price, and not the generator.
        command.args((!options.feed.is_empty()).then_some("--set=feed.generated=following"));
        command.args(options.prices.flags());
        command.args(options.stocks.then_some("--stocks"));
        command.args(options.account.short_sales.then_some("--short-sales"));
        command.args(options.account.borrow_fee_text().map(|rate| format!("--borrow-fee={rate}")));
        if !options.market.is_empty() {
            command.args(["--now", "--loop", "--own-clock", "--market"]).args(&options.market);
            command.args(options.adjust.then_some("--adjust"));
            command.args(options.no_adjust.then_some("--no-adjust"));
            if options.futures {
                // No verdict depends on the rate, and a recording without rates is rejected without one.
                command.args(["--futures", "--funding-rate", "0.01%"]);
            }
        }
        let mut process = Process::serve(&mut command, &folder.join("exchange.log"))
            .context("cannot start an exchange")?;
        clock::with_simulation(|simulation| {
            simulation.exchange = Some(process.id());
            simulation.control.tree.add_root(process.id());
        });
        wait_until_ready(&mut process, stop)?;
        let variables = Variables::read(&data.join("demo.env"))?;
        let http = variables.need("BASE_HTTP")?.to_owned();
        let admin = Rest::new(&http).with_token(variables.need("ADMIN_TOKEN")?).keep_alive();
        let ca_file = variables.need("CA_FILE").ok().map(str::to_owned);
        Ok(Exchange { process, http, admin, ca_file, _shared_memory: shared_memory })
    }

    /// A request to the admin API. The error is the response's message.
    pub(super) fn admin(&self, method: &str, path: &str, body: &Value) -> Result<Value> {
        result_of(self.admin.admin(method, path, body), method, &format!("/admin/v1/{path}"))
    }

    pub(super) fn admin_get(&self, path: &str) -> Result<Value> {
        self.admin("GET", path, &Value::Null)
    }

    pub(super) fn get(&self, path: &str) -> Result<Value> {
        result_of(self.admin.get(path), "GET", path)
    }

    /// A signed request on the main port.
    pub(super) fn signed(
        &self,
        key: &Credentials,
        method: &str,
        path: &str,
        params: &[(&str, &str)],
    ) -> Result<Value> {
        let time = now().to_string();
        let params = [params, &[("timestamp", &time), ("recvWindow", "60000")]].concat();
        result_of(Rest::new(&self.http).signed(key, method, path, &params), method, path)
    }

    /// Opens the bot's lane, on the ports that are given, and returns the variables with its addresses.
    pub(super) fn open_lane(&self, ports: Option<&Certify>, symbol: &str) -> Result<Environment> {
        let (port, fix_port) = ports.map_or((None, None), |it| (it.port, it.fix_port));
        let (port, fix_port) = (port.unwrap_or(0), fix_port.unwrap_or(0));
        let lane = json!({ "name": LANE, "record": true, "port": port, "fixPort": fix_port });
        let lane = self.admin("POST", "lanes", &lane).context("cannot open the bot's port")?;
        let http = lane["http"].as_str().context("a lane without an address")?;
        let mut environment = Environment::new(http, symbol);
        for (name, port) in FIX_VARIABLES {
            lane["fix"][port].as_str().into_iter().for_each(|it| environment.set(name, it));
        }
        let addresses =
            ["BASE_HTTP", "FIX_OE", "FIX_DC", "FIX_MD"].map(|name| environment.get(name));
        let ports =
            addresses.iter().filter_map(|address| (*address)?.rsplit(':').next()?.parse().ok());
        let ports = Vec::from_iter(ports);
        clock::with_simulation(|simulation| simulation.control.clock.set_exchange_ports(&ports));
        clock::variables().iter().for_each(|(name, value)| environment.set(name, value));
        if let Some(ca_file) = &self.ca_file {
            environment.set("BASE_HTTPS", &http.replacen("http", "https", 1));
            environment.set("BASE_WSS", &http.replacen("http", "wss", 1));
            environment.set("CA_FILE", ca_file);
        }
        Ok(environment)
    }

    /// Adds a rule for the bot's lane, and returns its summary.
    pub(super) fn add_rule(&self, rule: &toml::Table, symbol: &str) -> Result<String> {
        let (name, mut fields) = (rule_name(rule), rule.clone());
        fields.remove("name");
        fields.insert("lane".to_owned(), LANE.into());
        if fields.get("symbol").and_then(toml::Value::as_str) == Some(SYMBOL_PLACEHOLDER) {
            fields.insert("symbol".to_owned(), symbol.into());
        }
        let added = self.admin("PUT", &format!("faults/{name}"), &serde_json::to_value(fields)?);
        Ok(added.with_context(|| format!("rule {name}"))?["summary"]
            .as_str()
            .unwrap_or("")
            .to_owned())
    }

    pub(super) fn remove_rule(&self, name: &str) -> Result<()> {
        self.admin("DELETE", &format!("faults/{name}"), &Value::Null).map(drop)
    }
}

fn wait_until_ready(process: &mut Process, stop: &AtomicBool) -> Result<()> {
    let is_stopped = || stop.load(Ordering::Acquire);
    let gives_up =
        || is_stopped() || clock::is_simulated() && clock::sleep_with(STEP, Stops::All).is_err();
    match process.wait_until_ready_or(START_TIMEOUT, gives_up) {
        Ok(_) => Ok(()),
        Err(StartError::Ended(_, log)) => {
            let cause = log.rsplit_once("outcry: ").map_or(&*log, |it| it.1);
            bail!("the exchange did not start: {}", one_line(cause.trim(), 500))
        }
        Err(_) if is_stopped() => bail!("stopped"),
        Err(_) => bail!("the exchange did not start in time: try fewer --jobs"),
    }
}

fn result_of(response: std::io::Result<Response>, method: &str, path: &str) -> Result<Value> {
    let response = response.context("the exchange does not respond")?;
    let status = response.status;
    let body = response.json().with_context(|| format!("{method} {path}: status {status}"))?;
    ensure!(status == 200, "{}", body["msg"].as_str().unwrap_or(&response.text()));
    Ok(body)
}

impl Drop for Exchange {
    fn drop(&mut self) {
        if clock::is_simulated() {
            self.process.signal(Signal::TERM);
            let end = now() + STOP_TIMEOUT.as_millis() as Millis;
            while self.process.ended().is_none()
                && now() < end
                && clock::sleep_with(STEP, Stops::All).is_ok()
            {}
        }
        self.process.stop(STOP_TIMEOUT);
    }
}
