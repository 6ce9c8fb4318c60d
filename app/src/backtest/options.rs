//! The command-line arguments of `outcry backtest`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use backtest::comparison::Variable;
use bot_runner::image::ImageFlags;
use bot_runner::isolation::Isolation;
use bot_runner::key::KeyKind;
use clap::builder::Resettable;
use clap::{Arg, Args, value_parser};
use cli_support::open::path_parser;
use cli_support::report_file::ReportFile;
use demo_flags::account::AccountFlags;
use exchange::market_flags::Markets;
use gateway_faults::parse_latency;
use markets::time;
use protocol::Stamp;
use user_input::duration;

#[derive(Debug, Clone, Args)]
#[command(mut_args(adapt_flag_of_serve))]
pub struct Backtest {
    /// Run an unmodified bot at full speed: whenever it waits, its clock and the market jump to its next timer
    /// or message; the default, unless the bot moves the clock itself
    #[arg(long, conflicts_with_all = ["speed", "lockstep"])]
    pub skip_idle: bool,
    /// Delay orders and cancels by this much market time, as in 30ms
    #[arg(long, value_name = "TIME", value_parser = parse_latency)]
    pub latency: Option<Duration>,
    /// Random seed of generated prices, also of those inside candles, and of the bot's API keys
    #[arg(long, default_value_t = 7)]
    pub seed: u64,
    /// Address to listen on, for a bot that reads it from a file; default: a free port on 127.0.0.1
    #[arg(long, value_name = "ADDR")]
    pub listen: Option<String>,
    /// Seconds that the bot has for its first request, and for each move of a clock that waits for it
    #[arg(long, value_name = "SECONDS", default_value = "300")]
    #[arg(value_parser = duration::seconds(1..=u32::MAX.into()))]
    pub patience: Duration,
    /// Configuration file (TOML), for example with other fees or filters
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub config: Option<PathBuf>,
    /// Override a setting, as in `--set server.rate_limits=true`; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Write a report: HTML (.html), JSON (.json) or JUnit (.xml); may be repeated
    #[arg(long, value_name = "FILE", help_heading = "Result")]
    pub report: Vec<ReportFile>,
    /// Write the result as JSON to this file, or with - to standard output
    #[arg(long, value_name = "FILE|-", value_parser = path_parser(), help_heading = "Result")]
    pub json: Option<PathBuf>,
    /// Asset in which profit is counted; default: the recording's quote asset
    #[arg(long, value_name = "ASSET", help_heading = "Result")]
    pub quote: Option<String>,
    /// Also show the result before and from this UTC time, to see whether a strategy holds on later data
    #[arg(long, value_name = "TIME", value_parser = time::parse, help_heading = "Result")]
    pub test_from: Option<Stamp>,
    /// Keep the exchange's data in this new folder, for `outcry explain` and `outcry replay`
    #[arg(long, value_name = "DIR", value_parser = path_parser(), help_heading = "Result")]
    pub data: Option<PathBuf>,
    #[command(flatten)]
    pub comparison: ComparisonFlags,
    /// Kind of API key that the bot gets
    #[arg(long, value_enum, default_value = "hmac", help_heading = "Account")]
    pub key: KeyKind,
    #[command(flatten)]
    pub account: AccountFlags,
    #[command(flatten)]
    pub isolation: Isolation,
    #[command(flatten)]
    pub container: ImageFlags,
    /// Trade the symbols as stocks, with New York's hours and auctions; with `generated`, in place of crypto pairs
    #[arg(long, conflicts_with = "futures", help_heading = "Symbols")]
    pub stocks: bool,
    #[command(flatten)]
    pub markets: Markets,
    /// Command that starts the bot; it gets BASE_HTTP, BASE_WS, KEY_A, SECRET_A, ADMIN_TOKEN and SYMBOL
    /// as environment variables
    #[arg(last = true, required_unless_present = "image", index = 2, value_name = "COMMAND")]
    #[arg(help_heading = None::<&str>)]
    pub command: Vec<OsString>,
}

#[derive(Debug, Clone, Args)]
pub struct ComparisonFlags {
    /// Run the bot with each of these values in an environment variable, as in FAST=5,10,20; may be repeated
    #[arg(long, value_name = "NAME=VALUE,…", help_heading = "Comparison")]
    pub vary: Vec<Variable>,
    /// Run each combination with this many seeds, from --seed on, and show how much its result varies
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..), help_heading = "Comparison")]
    pub seeds: Option<u16>,
    /// Number of runs at the same time; default: one for each core
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..), help_heading = "Comparison")]
    pub jobs: Option<u16>,
    /// Write a row for each run to this file
    #[arg(long, value_name = "FILE", value_parser = path_parser(), help_heading = "Comparison")]
    pub csv: Option<PathBuf>,
    /// In the process of one run: the folder that all runs share
    #[arg(long, hide = true, requires = "comparison_run")]
    pub comparison_folder: Option<PathBuf>,
    /// In the process of one run: its number
    #[arg(long, hide = true, requires = "comparison_folder")]
    pub comparison_run: Option<usize>,
}

impl ComparisonFlags {
    pub fn is_wanted(&self) -> bool {
        !self.vary.is_empty() || self.seeds.is_some() || self.csv.is_some()
    }
}

pub(super) fn is_standard_output(path: &Path) -> bool {
    path == Path::new("-")
}

/// All flags about recordings are those of `serve`. Those that make no sense here are hidden.
fn adapt_flag_of_serve(flag: Arg) -> Arg {
    match flag.get_id().as_str() {
        "market" => flag
            .long(None)
            .index(1)
            .required(true)
            .help("Recordings: files or folders, or `generated` for generated prices")
            .help_heading(None),
        "speed" => flag.value_name("X").help(
            "Run an unmodified bot at this multiple of real time, not on simulated time; above 1 it needs libfaketime",
        ),
        "lockstep" => flag.help("The bot moves the clock itself; default: recognized by its requests"),
        "mirror_bots" => flag.hide(true).requires(Resettable::Reset).conflicts_with(Resettable::Reset),
        "feed" | "mirror" | "loops" | "own_clock" => flag.hide(true),
        _ => flag,
    }
}
