//! The command-line options of the drills.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use bot_runner::isolation::Isolation;
use clap::{Args, ValueEnum};
use cli_support::open::path_parser;
use cli_support::report_file::ReportFile;
use user_input::duration;

use crate::fault::Faults;

#[derive(Debug, Args)]
pub struct DrillBot {
    /// Use your own cluster: a file with its addresses and the commands that kill and start its
    /// nodes
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    #[arg(conflicts_with_all = ["stocks", "config", "short_sales", "feed", "mirror", "futures", "set"])]
    pub cluster: Option<PathBuf>,
    #[command(flatten)]
    pub outage: RtoFlag,
    /// Trade stocks in place of crypto pairs
    #[arg(long)]
    pub stocks: bool,
    /// Trade the instruments of this configuration file, with generated prices and around the clock
    #[arg(long, value_name = "FILE", conflicts_with = "stocks", value_parser = path_parser())]
    pub config: Option<PathBuf>,
    /// Let the bot's accounts sell stocks short; they start with cash alone
    #[arg(long)]
    pub short_sales: bool,
    /// Which addresses the bot gets in BASE_HTTP and BASE_WS
    #[arg(long, value_enum, default_value = "one")]
    pub connect: Connect,
    /// Fault to inject; may be repeated
    #[arg(long, default_value = "kill", value_parser = Faults::parser())]
    pub fault: Vec<Faults>,
    /// Number of times to inject each fault
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    pub runs: u32,
    /// Seconds between faults
    #[arg(long, value_name = "SECONDS", default_value = "10")]
    #[arg(value_parser = duration::seconds(1..=3_600))]
    pub every: Duration,
    /// Seconds that a mirror has to get its book, and the bot for its first request and to come back after the last
    /// fault
    #[arg(long, value_name = "SECONDS", default_value = "60")]
    #[arg(value_parser = duration::seconds(1..=3_600))]
    pub patience: Duration,
    /// Exit with status 1 also if a check is unclear
    #[arg(long)]
    pub strict: bool,
    /// Write a report: HTML (.html), JSON (.json) or JUnit (.xml); may be repeated
    #[arg(long, value_name = "FILE")]
    pub report: Vec<ReportFile>,
    /// Serve other venues' order books and their imbalance, as with `outcry serve --feed`; `generated` needs no network
    #[arg(long, value_name = "BOOK,…", value_delimiter = ',')]
    pub feed: Vec<String>,
    #[command(flatten)]
    pub mirrors: MirrorFlags,
    #[command(flatten)]
    pub isolation: Isolation,
    /// Command that starts the bot; it gets addresses and API keys as environment variables
    #[arg(last = true, required = true, value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

#[derive(Debug, Args)]
pub struct RtoFlag {
    /// Longest outage that passes, as in 500ms or 2s; default: 8.64s, a day's budget at 99.99 %
    #[arg(long, value_name = "TIME", value_parser = target_time)]
    pub rto: Option<Duration>,
}

/// Reads the value of `--rto` or `--rpo`.
pub fn target_time(text: &str) -> Result<Duration, &'static str> {
    duration::parse(text).ok_or("expected a time with its unit, such as 250ms or 1.5s")
}

/// The live markets that local nodes mirror.
#[derive(Debug, Clone, Default, Args)]
pub struct MirrorFlags {
    /// Paper trade against a live order book, as in binance:BTCUSDT; may be repeated
    #[arg(long, value_name = "VENUE:SYMBOL")]
    pub mirror: Vec<String>,
    /// Trade the binance-usdm mirrors as USD-M perpetual futures, on /fapi
    #[arg(long, requires = "mirror")]
    pub futures: bool,
    /// Override a setting of every node, as in `--set feed.levels_max=100`; may be repeated
    #[arg(long, value_name = "KEY=VALUE")]
    pub set: Vec<String>,
}

#[derive(Debug, Args)]
pub struct Failover {
    /// Trade stocks in place of crypto pairs
    #[arg(long, conflicts_with = "cluster")]
    pub stocks: bool,
    /// Number of nodes; with 1, the drill measures a crash and restart
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=7))]
    pub nodes: u8,
    /// Use your own cluster: a file with its addresses and the commands that kill and start its
    /// nodes
    #[arg(long, value_name = "FILE", conflicts_with = "nodes", value_parser = path_parser())]
    pub cluster: Option<PathBuf>,
    /// Number of times to inject each fault
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    pub runs: u32,
    /// Fault to inject; may be repeated
    #[arg(long, default_value = "kill", value_parser = Faults::parser())]
    pub fault: Vec<Faults>,
    /// Version of the standard FIX session that is checked
    #[arg(long, value_name = "VERSION", default_value = "4.4", value_parser = fix_version)]
    pub fix_version: fix::Version,
    /// Orders and cancels per second, over all clients
    #[arg(long, value_name = "RATE", default_value_t = 1_000)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub load: u32,
    /// Number of busy loops that compete with the nodes for CPU
    #[arg(long, value_name = "LOOPS", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u32).range(0..=64))]
    pub busy: u32,
    /// Override a setting of every node, as in `--set log.durability=async`; may be repeated
    #[arg(long, value_name = "KEY=VALUE", conflicts_with = "cluster")]
    pub set: Vec<String>,
    /// Write a report: HTML (.html), JSON (.json) or JUnit (.xml); may be repeated
    #[arg(long, value_name = "FILE")]
    pub report: Vec<ReportFile>,
    /// Also show outcry's own targets for each fault, and exit with 1 if one is exceeded or --load is not
    /// reached
    #[arg(long)]
    pub aims: bool,
}

fn fix_version(text: &str) -> Result<fix::Version, &'static str> {
    match text {
        "4.2" => Ok(fix::Version::Fix42),
        "4.4" => Ok(fix::Version::Fix44),
        _ => Err("expected 4.2 or 4.4"),
    }
}

#[derive(Debug, Args)]
pub struct DrillStandby {
    /// Trade stocks in place of crypto pairs
    #[arg(long)]
    pub stocks: bool,
    /// Number of nodes of the primary
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=7))]
    pub nodes: u8,
    /// Delay between the two sites in each direction, in milliseconds
    #[arg(long, value_name = "MS", default_value_t = 150)]
    #[arg(value_parser = duration::milliseconds(0..=500))]
    pub delay: u64,
    /// Orders and cancels per second, over all clients
    #[arg(long, value_name = "RATE", default_value_t = 1_000)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub load: u32,
    /// Override a setting at both sites, as in `--set log.durability=async`; may be repeated
    #[arg(long, value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Write a report: HTML (.html), JSON (.json) or JUnit (.xml); may be repeated
    #[arg(long, value_name = "FILE")]
    pub report: Vec<ReportFile>,
}

/// What the bot is told.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Connect {
    /// One load-balanced address, which responds as long as any node does
    One,
    /// The addresses of all nodes; the bot must fail over by itself
    All,
}
