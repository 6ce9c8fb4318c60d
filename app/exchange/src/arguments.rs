//! The arguments of the commands that run an exchange, or a part of one.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use cli_support::open::path_parser;
use demo_flags::account::AccountFlags;

pub const DEFAULT_SEED: u64 = 7;

/// Local settings that most commands take.
#[derive(Debug, Clone, Default, Args)]
pub struct Settings {
    /// Configuration file (TOML)
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub config: Option<PathBuf>,
    /// Data folder
    #[arg(long, value_name = "DIR", value_parser = path_parser())]
    pub data: Option<PathBuf>,
    /// Override a setting, as in `--set log.durability=async`; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
}

#[derive(Debug, Default, Args)]
// `--short-sales` also applies to the file of `--stocks`.
#[command(mut_group("AccountFlags", |_| {
    let flags = ["funds", "fee", "fee_in_bnb", "hedge_mode"];
    clap::ArgGroup::new("AccountFlags").multiple(true).args(flags).requires("demo")
}))]
pub struct Serve {
    #[command(flatten)]
    pub settings: Settings,
    /// Start a demo exchange: 20 pairs and 7 contracts with generated prices, and two accounts with API keys
    #[arg(long)]
    pub demo: bool,
    /// Start a stock exchange from ./stocks.toml, which is written if it is missing: 100 stocks, trading hours and FIX.
    /// With --demo: 100 stocks with generated prices, open around the clock
    #[arg(long)]
    pub stocks: bool,
    /// `--stocks` has been turned into `--config stocks.toml`.
    #[arg(skip)]
    pub has_stocks_file: bool,
    #[command(flatten)]
    pub pin: Pin,
    /// Run the demo without its bots, so that only your orders move the market
    #[arg(long, requires = "demo")]
    pub no_bots: bool,
    /// Address to listen on: ADDRESS:PORT, or a PORT on 127.0.0.1; port 0 picks a free port
    #[arg(long, value_name = "ADDR")]
    pub listen: Option<String>,
    /// Random seed of generated prices, the demo's bots and the prices inside recorded candles; with --lockstep, of all
    /// generated values; default: 7
    #[arg(long)]
    pub seed: Option<u64>,
    /// Add the fault rules of a scenario of `outcry certify`, such as timeout-placed
    #[arg(long, value_name = "NAME")]
    pub scenario: Option<String>,
    /// The rules of that scenario. The caller looks them up, because the exchange does not know `certify`.
    #[arg(skip)]
    pub scenario_rules: Vec<(String, gateway_faults::Rule)>,
    /// Delay orders and cancels, as in 30ms; with --market, in market time
    #[arg(long, value_name = "TIME", value_parser = gateway_faults::parse_latency)]
    pub latency: Option<Duration>,
    /// Write this file when the server is ready: {"pid":…,"http":"http://…","ws":"ws://…"}
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub ready_file: Option<PathBuf>,
    /// Stop when standard input is closed, for example when the parent process exits
    #[arg(long)]
    pub with_parent: bool,
    /// Fail /readyz until this file exists. `cluster --demo` writes the keys for its nodes
    #[arg(long, hide = true, value_name = "FILE")]
    pub ready_after: Option<PathBuf>,
    #[command(flatten)]
    pub account: AccountFlags,
}

impl Serve {
    pub fn seed(&self) -> u64 {
        self.seed.unwrap_or(DEFAULT_SEED)
    }
}

#[derive(Debug, Clone, Copy, Default, Args)]
pub struct Pin {
    /// Pin the matching engine to this core, or to one that is chosen for it
    #[arg(long = "pin", value_name = "CORE", num_args = 0..=1)]
    pub core: Option<Option<u16>>,
    /// Run the path of orders as one loop that polls on a core of its own; `outcry config show --low-latency` lists its settings
    #[arg(long)]
    pub low_latency: bool,
}

/// The settings of `--low-latency`.
const LOW_LATENCY_NODE: &[&str] =
    &["threads.waiting=spin", "threads.fused=true", "threads.exclusive=true"];
const LOW_LATENCY_GATEWAY: &[&str] = &[
    "threads.orders=1",
    "threads.writers=0",
    "server.batch_market_data=false",
    "server.event_hold_us=200",
];

impl Pin {
    /// Adds the settings for which these flags stand. A `--set` wins over `--low-latency`.
    pub fn applied_to(&self, settings: &Settings, has_gateway: bool) -> Settings {
        let mut settings = settings.clone();
        if self.low_latency {
            let of_gateway = if has_gateway { LOW_LATENCY_GATEWAY } else { &[] };
            let all = LOW_LATENCY_NODE.iter().chain(of_gateway);
            settings.set.splice(..0, all.map(|setting| setting.to_string()));
        }
        if let Some(Some(core)) = self.core {
            settings.set.push(format!("threads.cores={core}"));
        }
        settings
    }
}

#[derive(Debug, Args)]
pub struct RunNode {
    #[command(flatten)]
    pub settings: Settings,
    /// Use the demo's symbols and accounts; `run gateway --demo` adds the bots and writes the API
    /// keys to demo.env
    #[arg(long)]
    pub demo: bool,
    /// Trade 100 stocks in place of crypto pairs
    #[arg(long, requires = "demo")]
    pub stocks: bool,
    /// Let the accounts sell stocks short, within their margin; they start with cash alone
    #[arg(long, requires = "demo")]
    pub short_sales: bool,
    #[command(flatten)]
    pub pin: Pin,
    /// Write this file when the node accepts commands: {"pid":…}
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub ready_file: Option<PathBuf>,
    /// Stop when standard input is closed, for example when the parent process exits
    #[arg(long)]
    pub with_parent: bool,
}

#[derive(Debug, Args)]
#[command(mut_arg("core", |flag| flag.hide(true)), mut_arg("low_latency", |flag| flag.hide(true)))]
pub struct RunGateway {
    #[command(flatten)]
    pub serve: Serve,
    /// Which APIs this gateway serves
    #[arg(long, value_enum, default_value_t = Role::All)]
    pub role: Role,
    /// Producer slot at the node, 2 to 25; default: the first free one
    #[arg(long)]
    pub slot: Option<u8>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum Role {
    /// All APIs and the web UI
    All,
    /// REST, WebSocket API and admin API
    Api,
    /// Market data streams
    Streams,
}

#[derive(Debug, Args)]
pub struct RunReport {
    #[command(flatten)]
    pub settings: Settings,
    /// Database URL, in the format of the setting `report.url`
    #[arg(long = "database", value_name = "URL")]
    pub url: Option<String>,
    /// Unregister this database and exit, so that log retention no longer waits for it
    #[arg(long)]
    pub forget: bool,
}
