//! The arguments of the subcommands. [`cli`](crate::cli) puts them together.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use bot_runner::folder_view::ViewFlags;
use bot_runner::image::ImageFlags;
use bot_runner::isolation::{BotAccess, LocalServer};
use bot_runner::key::KeyKind;
use clap::{Args, Subcommand};
use cli_support::open::path_parser;
use cli_support::report_file::ReportFile;
use demo_flags::account::AccountFlags;
use demo_flags::generated::PriceFlags;
use drill::{DrillBot, Failover};
use exchange::arguments::{Pin, RunGateway, RunNode, RunReport, Settings};
use user_input::duration;

use crate::rates::Rates;

#[derive(Debug, Clone, Args)]
#[command(mut_arg("data", |it| it.help("Data folder of a running exchange; default: a temporary demo")))]
#[command(mut_group("AccountFlags", |group| group.conflicts_with_all(["data", "url"])))]
#[command(mut_group("PriceFlags", |group| group.conflicts_with_all(["data", "url"])))]
#[command(mut_arg("image", |flag| flag.conflicts_with_all(["data", "url"])))]
pub struct Exec {
    #[command(flatten)]
    pub settings: Settings,
    /// Address of a running exchange, as in http://127.0.0.1:9000; the keys come from the environment
    #[arg(long, value_name = "URL", conflicts_with_all = ["data", "config", "set"])]
    pub url: Option<String>,
    #[command(flatten)]
    pub access: BotAccess,
    #[command(flatten)]
    pub container: ImageFlags,
    /// Kind of API key that the bot gets
    #[arg(long, value_enum, default_value = "hmac", help_heading = "Account")]
    pub key: KeyKind,
    /// Run as this account of the running exchange, without the other keys and the admin token
    #[arg(long = "account", value_name = "NAME", help_heading = "Account")]
    #[arg(conflicts_with_all = ["AccountFlags", "PriceFlags", "key", "stocks", "symbols", "feed", "image"])]
    pub account_name: Option<String>,
    /// Trade 100 stocks in place of crypto pairs
    #[arg(long, conflicts_with_all = ["data", "url"], help_heading = "Generated prices")]
    pub stocks: bool,
    /// Symbols to generate in place of the default ones, as in ARBUSDT,ETH/BTC,DOGEUSDT.P; `default` keeps those
    #[arg(long, value_delimiter = ',', conflicts_with_all = ["data", "url"])]
    #[arg(help_heading = "Generated prices")]
    pub symbols: Vec<String>,
    /// Serve other venues' order books and their imbalance, as with `outcry serve --feed`; `generated` needs no network
    #[arg(long, value_name = "BOOK,…", value_delimiter = ',', conflicts_with_all = ["data", "url"])]
    pub feed: Vec<String>,
    #[command(flatten)]
    pub prices: PriceFlags,
    #[command(flatten)]
    pub account: AccountFlags,
    /// Append blocked host names to this file, for a command that prints the bot's problems itself
    #[arg(long, hide = true, value_name = "FILE")]
    pub blocked_hosts: Option<PathBuf>,
    /// With --blocked-hosts: a local port or socket that the bot may lack
    #[arg(long, hide = true, value_name = "PORT|SOCKET")]
    pub without: Vec<LocalServer>,
    #[command(flatten)]
    pub view: ViewFlags,
    /// Only check that a bot can be isolated here
    #[arg(long, exclusive = true)]
    pub check: bool,
    /// Command that starts the bot; it gets KEY_A, SECRET_A and the other variables of demo.env
    #[arg(last = true, required_unless_present_any = ["image", "check"], value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

#[derive(Debug, Subcommand)]
pub enum RunContainer {
    /// Ask the host for a container, print the id of its server, and relay its connections until the input ends
    Open {
        /// Number of the container
        number: u32,
    },
    /// Run the commands of `exec` in this container, until `open` ends
    Serve {
        /// Number of the container
        number: u32,
    },
    /// Run a command in that container, with this input, output and environment
    Exec {
        /// Number of the container
        number: u32,
        /// Command and its arguments
        #[arg(last = true, required = true)]
        command: Vec<OsString>,
    },
}

/// The certificates that a client trusts.
#[derive(Debug, Clone, Default, Args)]
pub struct Trust {
    /// PEM file with a CA to trust for TLS, in addition to the public ones, OUTCRY_CA_FILE, and CA_FILE of
    /// demo.env
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub ca_file: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub enum Run {
    /// Run sequencer, replication and matching engine; gateways and co-located clients attach to it
    Node(RunNode),
    /// Run a gateway for the node of a data folder; gateways can start and stop at any time
    Gateway(RunGateway),
    /// Write orders, trades and balances to the history database
    ///
    /// Follows a running exchange. If the exchange is stopped, reads its logs to the end and exits.
    Report(RunReport),
}

#[derive(Debug, Args)]
#[command(arg_required_else_help = true, args_conflicts_with_subcommands = true)]
pub struct Cluster {
    /// Run the demo exchange as a cluster on this machine, and restart any node that exits
    #[arg(long, required = true)]
    pub demo: bool,
    /// Trade 100 stocks in place of crypto pairs
    #[arg(long)]
    pub stocks: bool,
    /// Let the accounts sell stocks short, within their margin; they start with cash alone
    #[arg(long)]
    pub short_sales: bool,
    /// Number of nodes
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(2..=7))]
    pub nodes: u8,
    /// Folder for the data and log files of all nodes
    #[arg(long, value_name = "DIR", default_value = "./outcry-cluster")]
    #[arg(default_value_if("stocks", "true", "./outcry-stocks-cluster"))]
    #[arg(value_parser = path_parser())]
    pub data: PathBuf,
    /// Port of node 1, optionally with a loopback address; the other nodes use the following ports.
    /// Default: 8081, or free ports if one of those is in use
    #[arg(long, value_name = "ADDR")]
    pub listen: Option<String>,
    /// Do not restart a node that exits
    #[arg(long)]
    pub leave_dead: bool,
    /// Random seed of the demo's prices and bots; default: 7
    #[arg(long)]
    pub seed: Option<u64>,
    /// Symbols to generate in place of the default ones, as in ARBUSDT,ETH/BTC,DOGEUSDT.P; `default` keeps those
    #[arg(long, value_delimiter = ',')]
    pub symbols: Vec<String>,
    /// Serve other venues' order books and their imbalance at every node, as with `outcry serve --feed`
    #[arg(long, value_name = "BOOK,…", value_delimiter = ',')]
    pub feed: Vec<String>,
    #[command(flatten)]
    pub prices: PriceFlags,
    #[command(flatten)]
    pub mirrors: drill::MirrorFlags,
    /// Used by the Python and npm packages: open a load balancer on this address, and let standard input control the
    /// nodes
    #[arg(long, hide = true, value_name = "ADDR")]
    pub fixture: Option<std::net::SocketAddr>,
    /// Write this file when the load balancer is ready: {"http":"http://…"}
    #[arg(long, hide = true, requires = "fixture", value_name = "FILE")]
    pub ready_file: Option<PathBuf>,
    /// The symbols, fees and rate limits that `outcry fixture-options` has written
    #[arg(long, hide = true, requires = "fixture", value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Run without the demo's bots and generated prices
    #[arg(long, hide = true, requires = "fixture")]
    pub no_bots: bool,
    #[command(subcommand)]
    pub command: Option<ClusterCommand>,
}

#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Make a new or existing data folder the first node of a cluster
    Begin(Settings),
    /// Show the status of all nodes, as reported by the configured node or a running demo
    Status {
        /// Print the response of the admin API as JSON
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        settings: Settings,
    },
    /// Transfer leadership to another node
    Lead {
        /// Number of the new leader
        node: u8,
        #[command(flatten)]
        settings: Settings,
    },
    /// Remove a node that is down from the cluster
    Remove {
        /// Number of the node to remove
        node: u8,
        #[command(flatten)]
        settings: Settings,
    },
    /// Recover from the loss of a majority, starting from the node with the longest log
    Recover {
        /// Proceed even if a node does not respond; data that only that node has is lost
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        settings: Settings,
    },
    /// Skip a command that makes the engine panic; also works on a single node
    Skip {
        /// Sequence number of the command, as logged by the halted node
        sequence: u64,
        #[command(flatten)]
        settings: Settings,
    },
}

#[derive(Debug, Subcommand)]
pub enum Drill {
    /// Start a cluster, inject faults while trading, and check that no acknowledged order is lost
    ///
    /// Exits with 1 if a guarantee is violated or a target is missed.
    Failover(WithTargets<Failover>),
    /// Run your bot against a cluster while its nodes fail
    ///
    /// Exits with 1 if the bot does not handle the failures correctly, or if the exchange loses an order or
    /// misses its RTO.
    Bot(Box<DrillBot>),
    /// Lose a site while trading, promote its standby, and switch back; print recovery time and loss
    ///
    /// Exits with 1 if a guarantee is violated or a target is missed.
    Standby(WithTargets<drill::DrillStandby>),
}

#[derive(Debug, Args)]
pub struct WithTargets<T: Args> {
    #[command(flatten)]
    pub drill: T,
    #[command(flatten)]
    outage: drill::RtoFlag,
    /// Most trading that a power failure without durability sync, or a forced promotion, may lose,
    /// as in 200ms; default: 0, and no limit for a forced promotion
    #[arg(long, value_name = "TIME", value_parser = drill::target_time)]
    rpo: Option<Duration>,
}

impl<T: Args> WithTargets<T> {
    pub fn targets(&self) -> drill::RecoveryTargets {
        drill::RecoveryTargets { rto: self.outage.rto, rpo: self.rpo }
    }
}

#[derive(Debug, Args)]
pub struct Load {
    /// File with the addresses and the admin token: `demo.env` or `exchange.env` of a data folder
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub env: Option<PathBuf>,
    /// Data folder of a running exchange, in place of --env
    #[arg(long, value_name = "DIR", value_parser = path_parser(), conflicts_with = "env")]
    pub data: Option<PathBuf>,
    /// Configuration file of a running exchange, in place of --env
    #[arg(long, value_name = "FILE", value_parser = path_parser(), conflicts_with = "env")]
    pub config: Option<PathBuf>,
    /// API through which the orders are sent: `sbe` is the WebSocket API with responses in SBE; `fix` and
    /// `fix-sbe` use FIX_OE of that file
    #[arg(long, default_value = "websocket", value_parser = ["websocket", "sbe", "fix", "fix-sbe"])]
    pub via: String,
    /// Type of the keys with `--via fix`: `hmac` for standard FIX 4.4 (default), `ed25519` for Binance FIX
    #[arg(long, value_name = "TYPE", value_parser = ["hmac", "ed25519"])]
    pub key_type: Option<String>,
    /// Connect with TLS, to BASE_HTTPS and BASE_WSS of that file, and to FIX_OE
    #[arg(long)]
    pub tls: bool,
    #[command(flatten)]
    pub trust: Trust,
    /// Orders and cancels per second, over all connections; several rates, as in 1000,5000, give a table of latencies
    #[arg(long, default_value = "10000")]
    pub rate: Vec<Rates>,
    /// Write a report: HTML (.html), JSON (.json) or JUnit (.xml); may be repeated
    #[arg(long, value_name = "FILE")]
    pub report: Vec<ReportFile>,
    /// Duration of the measurement at each rate, in seconds
    #[arg(long, default_value = "10", value_parser = duration::seconds(0..=u32::MAX.into()))]
    pub seconds: Duration,
    /// Warm-up before the measurement, in seconds
    #[arg(long, default_value = "1", value_parser = duration::seconds(0..=u32::MAX.into()))]
    pub warm_up: Duration,
    /// Number of connections; each uses its own account
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u16).range(1..=64))]
    pub connections: u16,
    /// Send each order in a separate socket write, as most bots do, instead of batching the orders
    /// that are due
    #[arg(long)]
    pub spread: bool,
    /// Maximum number of orders waiting for a response
    #[arg(long, value_name = "N", default_value_t = load::IN_FLIGHT_MAX as u32)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1 << 20))]
    pub in_flight: u32,
    /// Symbol to trade; may be repeated; default: all symbols, up to four
    #[arg(long, value_name = "SYMBOL")]
    pub symbol: Vec<String>,
    /// Random seed of the generated orders
    #[arg(long, default_value_t = 7)]
    pub seed: u64,
    /// Append a line to this file for each response, before it is counted
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub recorder: Option<PathBuf>,
    /// End the run without an error if a connection is lost
    #[arg(long)]
    pub tolerate_disconnect: bool,
    /// Do not cancel open orders at the end
    #[arg(long)]
    pub leave_open: bool,
}

#[derive(Debug, Args)]
pub struct Top {
    /// URL of the exchange, as http://HOST:PORT or https://HOST:PORT; default: that of the working folder's exchange
    #[arg(long)]
    pub url: Option<String>,
    #[command(flatten)]
    pub trust: Trust,
    /// Print in one line whether the exchange is ready; exit with 1 if it is not
    #[arg(long)]
    pub ready: bool,
    /// File with the address and the admin token: `demo.env` or `exchange.env` of a data folder.
    /// Without one, the token is read from OUTCRY_ADMIN_TOKEN
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub env: Option<PathBuf>,
    /// Data folder of a running exchange, in place of --env
    #[arg(long, value_name = "DIR", value_parser = path_parser(), conflicts_with = "env")]
    pub data: Option<PathBuf>,
    /// Configuration file of a running exchange, in place of --env
    #[arg(long, value_name = "FILE", value_parser = path_parser(), conflicts_with = "env")]
    pub config: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct Doctor {
    #[command(flatten)]
    pub settings: Settings,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    /// Run the suggested commands; requires root
    #[arg(long)]
    pub apply: bool,
}

#[derive(Debug, Args)]
pub struct Simulate {
    #[command(flatten)]
    pub settings: Settings,
    /// Durability of the log: memory, async or sync
    #[arg(long)]
    pub durability: Option<String>,
    /// Random seed of the generated orders
    #[arg(long, default_value_t = 7)]
    pub seed: u64,
    /// Stop when the log has this many commands, including those that set up the exchange
    #[arg(long, default_value_t = 2_000_000)]
    pub commands: u64,
    /// Number of order producers; each has its own queue
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=16))]
    pub producers: u8,
    /// Number of instruments
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=1000))]
    pub instruments: u32,
    /// Number of accounts
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub accounts: u32,
    /// Commands per second, over all producers; 0 means no limit
    #[arg(long, default_value_t = 0)]
    pub rate: u64,
    /// Use one thread and simulated time, so that the same seed gives the same hashes on any
    /// machine (with the same market, producers, frame size and ring size)
    #[arg(long)]
    pub lockstep: bool,
    /// Print a line for each response: sequence, events hash, slot, incarnation, number, order
    #[arg(long)]
    pub answers: bool,
}

#[derive(Debug, Subcommand)]
pub enum Config {
    /// Show the changes that the next start would make to the exchange
    Plan(Settings),
    /// Show the effective value of every setting
    #[command(mut_arg("core", |flag| flag.hide(true)))]
    Show {
        #[command(flatten)]
        settings: Settings,
        #[command(flatten)]
        pin: Pin,
        /// Also show where each value comes from
        #[arg(long)]
        origin: bool,
    },
}

#[derive(Debug, Subcommand)]
pub enum Instruments {
    /// Import a Binance exchangeInfo response, in the current or an older format
    Import {
        /// File with the exchangeInfo response
        #[arg(value_parser = path_parser())]
        file: PathBuf,
        /// Write the instruments to this file as TOML
        #[arg(long, value_name = "FILE", value_parser = path_parser())]
        out: Option<PathBuf>,
        /// Print the instruments as JSON, like `symbols` in exchangeInfo
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Subcommand)]
pub enum Capture {
    /// Replay NASDAQ data from LOBSTER
    Lobster {
        /// Message file, or a .zip with both the message and the orderbook file
        #[arg(value_parser = path_parser())]
        messages: PathBuf,
        /// Orderbook file
        #[arg(value_parser = path_parser())]
        book: Option<PathBuf>,
    },
    /// Replay Bitstamp order events
    Bitstamp {
        /// Log file with one event per line
        #[arg(value_parser = path_parser())]
        log: PathBuf,
    },
    /// Replay CME market-by-order data, exported by Databento as CSV
    CmeMbo {
        /// CSV files of one instrument, in chronological order
        #[arg(required = true, value_name = "CSV", value_parser = path_parser())]
        files: Vec<PathBuf>,
    },
}

#[derive(Debug, Subcommand)]
pub enum Bench {
    /// Run a workload file through the engine; print throughput, latency percentiles, trades,
    /// volume and hash
    Engine(BenchEngine),
    /// Start an exchange and compare order latency over shared memory and over the WebSocket API
    Colo(BenchColo),
    /// Start a stock exchange under load, and measure how late another process reads its events
    Follower(BenchFollower),
}

#[derive(Debug, Args)]
pub struct BenchColo {
    /// Orders per round; each one is also canceled
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub orders: u64,
    /// Number of rounds
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u8).range(1..))]
    pub rounds: u8,
    /// Override a setting of the exchange, as in `--set log.durability=async`; by default its logs
    /// are kept in memory
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
}

#[derive(Debug, Args)]
pub struct BenchFollower {
    /// Orders per second; cancels count too
    #[arg(long, default_value_t = 43_000, value_parser = clap::value_parser!(u64).range(1_000..=1_000_000))]
    pub rate: u64,
    /// Duration of the load
    #[arg(long, default_value = "30", value_parser = duration::seconds(5..=3_600))]
    pub seconds: Duration,
    /// Send the orders over the WebSocket API, or over standard FIX
    #[arg(long, default_value = "websocket", value_parser = ["websocket", "fix"])]
    pub via: String,
    /// Clients that read the trades and the depth of all symbols
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u8).range(..=64))]
    pub subscribers: u8,
    /// Override a setting of the exchange
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
}

#[derive(Debug, Args)]
pub struct BenchEngine {
    /// Workload file, in the format OPSF0001
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub ops: PathBuf,
    /// Measure only the order book, without accounts, balances and fees
    #[arg(long)]
    pub book_only: bool,
}
