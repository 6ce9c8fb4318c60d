//! The command-line options of `outcry certify`.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use bot_runner::image::ImageFlags;
use bot_runner::isolation::Isolation;
use bot_runner::key::KeyKind;
use clap::{Args, ValueEnum, value_parser};
use cli_support::open::path_parser;
use cli_support::report_file::ReportFile;
use cli_support::text::{command_line, shell_word};
use demo_flags::account::AccountFlags;
use demo_flags::generated::PriceFlags;
use user_input::duration;

use crate::expectations::Expectations;
use crate::scenario::Scenario;
use crate::text::Millis;

const PATIENCE_DEFAULT: &str = "60";
const DAY: Millis = 86_400_000;
const MARKET_TIME_DEFAULT: &str = "1d";
const MARKET_TIME_MAX: Millis = 30 * DAY;
/// With this seed, a fault hits the first request of its kind.
pub(crate) const SEED_DEFAULT: u64 = 7;

#[derive(Debug, Clone, Args)]
pub struct Certify {
    /// List the scenarios and exit
    #[arg(long)]
    pub list: bool,
    /// The bot trades USD-M futures: run the scenarios on a contract, and add those for positions
    #[arg(long)]
    pub futures: bool,
    /// Run only these scenarios, after calm; a name may end with *
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    pub only: Vec<String>,
    /// Leave out these scenarios
    #[arg(long, value_name = "NAME,…", value_delimiter = ',')]
    pub skip: Vec<String>,
    /// Add a scenario from a TOML file; may be repeated
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub scenario: Vec<PathBuf>,
    /// What the account must show in every run, as in long,stop=10s,exit=60s, or none; default: what calm shows
    ///
    /// long or short: it holds only that side. stop, exit: each position has such an order of its size, or is
    /// closed, within that time. What the list leaves out is not checked.
    #[arg(long, value_name = "LIST")]
    pub expect: Option<Expectations>,
    /// Random seed of the market and the faults
    #[arg(long, default_value_t = SEED_DEFAULT, value_parser = value_parser!(u64).range(..=u64::from(u32::MAX)))]
    pub seed: u64,
    /// Repeat the run with this many consecutive seeds, each with other generated prices, and its faults at other moments
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u64).range(1..=100))]
    pub seeds: u64,
    /// Exit with status 1 also if a scenario is unclear
    #[arg(long)]
    pub strict: bool,
    /// Number of copies of the bot that run at once; default: 2 per core, and on real time 13
    #[arg(long, value_parser = value_parser!(u16).range(1..=64))]
    pub jobs: Option<u16>,
    /// Seconds that the bot has to start, to place an order, and to react to a fault
    #[arg(long, value_name = "SECONDS", default_value = PATIENCE_DEFAULT)]
    #[arg(value_parser = duration::seconds(1..=3_600))]
    pub patience: Duration,
    /// Clock of the scenarios; auto is the simulated one, unless the bot cannot run on it
    #[arg(long, value_enum, default_value = "auto")]
    pub clock: ClockChoice,
    /// On simulated time: how long the market moves for a bot that does not trade at a standing price, as in 6h or 3d
    #[arg(long, value_name = "TIME", default_value = MARKET_TIME_DEFAULT, value_parser = market_time)]
    pub market_time: Millis,
    /// Write a report: HTML (.html), JSON (.json) or JUnit (.xml); may be repeated
    #[arg(long, value_name = "FILE")]
    pub report: Vec<ReportFile>,
    /// Configuration file that adds to the demo exchange, for example your own symbols
    #[arg(long, value_name = "FILE", value_parser = path_parser(), help_heading = "Exchange")]
    pub config: Option<PathBuf>,
    /// Play this recording, or `generated` prices, in place of a standing price; may be repeated
    #[arg(long, value_name = "RECORDING", value_parser = path_parser(), help_heading = "Exchange")]
    pub market: Vec<PathBuf>,
    /// Play the recording as it was traded, without adjusting it for the dividends and splits that it shows
    #[arg(long, requires = "market", help_heading = "Exchange")]
    pub no_adjust: bool,
    /// Adjust also a recording whose header says that it is adjusted, if its prices jump by a split that it names
    #[arg(long, requires = "market", conflicts_with = "no_adjust", help_heading = "Exchange")]
    pub adjust: bool,
    /// Trade stocks in place of crypto pairs
    #[arg(long, conflicts_with = "futures", help_heading = "Exchange")]
    pub stocks: bool,
    /// Symbol that the bot trades; default: that of the recording, or the first stock, or BTCUSDT
    #[arg(long, help_heading = "Exchange")]
    pub symbol: Option<String>,
    /// Further symbols that the bot needs, as in SOLUSDT,ETHBTC,DOGEUSDT.P
    #[arg(long, value_delimiter = ',', help_heading = "Exchange")]
    pub symbols: Vec<String>,
    /// Serve other venues' order books and their imbalance, as with `outcry serve --feed`; `generated` needs no network
    #[arg(long, value_name = "BOOK,…", value_delimiter = ',', help_heading = "Exchange")]
    pub feed: Vec<String>,
    /// Use this port on 127.0.0.1 and fixed API keys, for a bot that reads them from a file; implies --jobs 1
    #[arg(long = "listen", conflicts_with = "jobs", value_parser = loopback_port)]
    #[arg(help_heading = "Bot")]
    pub port: Option<u16>,
    /// With --listen: use this port for FIX order entry, and the next two for drop copy and market data
    #[arg(long, value_name = "PORT", requires = "port", help_heading = "Bot")]
    #[arg(value_parser = value_parser!(u16).range(1..=65_533))]
    pub fix_port: Option<u16>,
    /// Kind of API key that the bot gets
    #[arg(long, value_enum, default_value = "hmac", help_heading = "Bot")]
    pub key: KeyKind,
    /// Shell command that runs before each scenario, to write the bot's configuration or clear its database
    #[arg(long, value_name = "COMMAND", help_heading = "Bot")]
    pub before: Option<String>,
    /// Shell command that prints the bot's view of its open orders, balances and positions as JSON
    #[arg(long, value_name = "COMMAND", help_heading = "Bot")]
    pub ask: Option<String>,
    /// Start the bot again when it exits, as a supervisor would
    #[arg(long, help_heading = "Bot")]
    pub restarts: bool,
    #[command(flatten)]
    pub prices: PriceFlags,
    #[command(flatten)]
    pub account: AccountFlags,
    #[command(flatten)]
    pub isolation: Isolation,
    #[command(flatten)]
    pub container: ImageFlags,
    /// Command that starts the bot; it gets BASE_HTTP, BASE_WS, FIX_OE, KEY_A, SECRET_A, SYMBOL, BOT_DIR and more
    /// as environment variables
    #[arg(last = true, required_unless_present_any = ["list", "image"], value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum ClockChoice {
    Auto,
    Simulated,
    Real,
}

fn market_time(text: &str) -> Result<Millis, &'static str> {
    let time = duration::whole(text, Duration::from_millis(1));
    time.filter(|time| *time <= MARKET_TIME_MAX)
        .ok_or("expected a time from 0s to 30d, as in 90m, 6h or 3d")
}

fn loopback_port(text: &str) -> Result<u16, &'static str> {
    let port = text.strip_prefix("127.0.0.1:").unwrap_or(text).parse().ok();
    port.filter(|port| *port > 0)
        .ok_or("expected a port from 1 to 65535, as in 9000 or 127.0.0.1:9000")
}

impl Certify {
    /// The bot's command, as one would type it.
    pub(crate) fn command_line(&self) -> String {
        command_line(&self.command)
    }

    pub(crate) fn patience_ms(&self) -> Millis {
        self.patience.as_millis() as Millis
    }

    /// The command line that repeats one run of a scenario.
    pub(crate) fn repeating(&self, scenario: &Scenario, seed: u64) -> String {
        let path = |path: &PathBuf| path.display().to_string();
        let patience = format!("{:?}", self.patience).trim_end_matches('s').to_owned();
        let options = [
            ("scenario", scenario.file.clone()),
            ("only", Some(scenario.name.clone())),
            ("seed", Some(seed.to_string())),
            ("expect", self.expect.map(String::from)),
            ("patience", (patience != PATIENCE_DEFAULT).then_some(patience)),
            ("clock", (self.clock == ClockChoice::Real).then(|| "real".to_owned())),
            (
                "market-time",
                (self.market_time != DAY).then(|| format!("{}s", self.market_time / 1_000)),
            ),
            ("config", self.config.as_ref().map(path)),
            ("symbol", self.symbol.clone()),
            ("symbols", Some(self.symbols.join(",")).filter(|symbols| !symbols.is_empty())),
            ("feed", Some(self.feed.join(",")).filter(|books| !books.is_empty())),
            ("listen", self.port.map(|it| it.to_string())),
            ("fix-port", self.fix_port.map(|it| it.to_string())),
            ("key", (self.key == KeyKind::Ed25519).then(|| "ed25519".to_owned())),
            ("before", self.before.clone()),
            ("ask", self.ask.clone()),
        ];
        let markets = self.market.iter().map(|it| ("market", Some(path(it))));
        let given = options.into_iter().chain(markets);
        let given: String = given
            .filter_map(|(name, value)| Some(format!(" --{name} {}", shell_word(&value?))))
            .collect();
        let restarts = if self.restarts { " --restarts" } else { "" };
        let futures = if self.futures { " --futures" } else { "" };
        let stocks = if self.stocks { " --stocks" } else { "" };
        let adjust = if self.adjust { " --adjust" } else { "" };
        let no_adjust = if self.no_adjust { " --no-adjust" } else { "" };
        let strict = if self.strict { " --strict" } else { "" };
        let image = self.container.host_flags.as_ref();
        let image = image.map_or(String::new(), |flags| format!(" {flags}"));
        let flags = [self.isolation.flags(), self.prices.flags(), self.account.flags()].concat();
        let flags = String::from_iter(flags.iter().map(|flag| format!(" {}", shell_word(flag))));
        let mut line = format!(
            "outcry certify{futures}{stocks}{adjust}{no_adjust}{given}{restarts}{strict}{image}{flags}"
        );
        let command = self.container.host_command.clone().unwrap_or_else(|| self.command_line());
        if !command.is_empty() {
            line += &format!(" -- {command}");
        }
        line
    }
}
