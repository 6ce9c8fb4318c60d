//! The flags of generated prices. They mean the same in every command that makes an exchange.

use std::path::{Path, PathBuf};

use clap::Args;
use cli_support::rate;
use cli_support::text::decimal;
use protocol::Amount;

/// The name that stands for generated prices where a recording is expected.
pub const RECORDING: &str = "generated";

/// In units of 10^-8.
#[derive(Debug, Clone, Copy, Default, Args)]
pub struct PriceFlags {
    /// Volatility of generated prices, as a multiple of the usual one; default: 1
    #[arg(long, value_name = "X", value_parser = volatility, help_heading = "Generated prices")]
    pub volatility: Option<u64>,
    /// Expected change of generated prices per day, as in 2% or -0.5%; default: 0
    #[arg(long, value_name = "RATE", value_parser = trend, allow_hyphen_values = true)]
    #[arg(help_heading = "Generated prices")]
    pub trend: Option<i64>,
    /// Let generated stocks move and trade most in their sessions, near the open and the close
    #[arg(long, help_heading = "Generated prices")]
    pub intraday: bool,
}

impl PriceFlags {
    pub fn is_given(&self) -> bool {
        self.volatility.is_some() || self.trend.is_some() || self.intraday
    }

    /// Returns the names and the values of the flags that were given with one.
    pub fn values(&self) -> impl Iterator<Item = (&'static str, String)> {
        let volatility =
            self.volatility.map(|factor| ("volatility", decimal(Amount(factor.into()))));
        let trend = self.trend.map(|rate| ("trend", decimal(Amount(rate.into()))));
        volatility.into_iter().chain(trend)
    }

    /// Returns the flags that were given, as arguments for another command.
    pub fn flags(&self) -> Vec<String> {
        let with_values = self.values().map(|(name, value)| format!("--{name}={value}"));
        with_values.chain(self.intraday.then(|| "--intraday".to_owned())).collect()
    }
}

/// Whether these recordings are just the word `generated`. A file of that name is `./generated`.
pub fn is_generated(recordings: &[PathBuf]) -> bool {
    matches!(recordings, [only] if only.as_os_str() == Path::new(RECORDING))
}

/// The daily times and statuses of a market that is open around the clock. Its day ends in the five seconds around this
/// second of the UTC day.
pub fn hours_around_the_clock(day_end: u64) -> [(String, &'static str); 4] {
    const DAY_S: u64 = 86_400;
    let changes = [
        (DAY_S - 3, "CLOSING_AUCTION"),
        (DAY_S - 1, "CLOSED"),
        (0, "OPENING_AUCTION"),
        (2, "TRADING"),
    ];
    changes.map(|(offset, status)| {
        let second = (day_end + offset) % DAY_S;
        (format!("{:02}:{:02}:{:02}", second / 3_600, second / 60 % 60, second % 60), status)
    })
}

fn volatility(text: &str) -> Result<u64, String> {
    rate::volatility(text).ok_or_else(|| format!("expected {}", rate::VOLATILITIES))
}

fn trend(text: &str) -> Result<i64, String> {
    rate::trend(text).ok_or_else(|| format!("expected {}", rate::TRENDS))
}
