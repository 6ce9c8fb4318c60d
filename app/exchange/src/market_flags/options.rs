//! The flags that say how recording files are read.

use std::path::PathBuf;

use clap::Args;
use cli_support::open::path_parser;
use recordings::{Adjust, DateOrder, Interval, TableStatement, Zone};

#[derive(Debug, Clone, Default, Args)]
pub struct ReadOptions {
    /// Symbols of the market, as in SOLUSDT,ETH/BTC,DOGEUSDT.P: those to generate, or those to read from the files.
    /// A single one also names files that have none. `default` stands for the demo's usual symbols
    #[arg(long, value_delimiter = ',')]
    pub symbols: Vec<String>,
    /// Time zone of times that have none, as in America/New_York or +03:00; default: UTC, or a stock's own zone if only that fits
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true)]
    pub timezone: Option<Zone>,
    /// Length of the candles, as in 1m, 4h or 1d; default: inferred from the files
    #[arg(long, value_name = "LENGTH")]
    pub interval: Option<Interval>,
    /// Whether a date such as 01/02/2024 has the day, the month or the year first; default: inferred from the files
    #[arg(long, value_name = "dmy|mdy|ymd")]
    pub date_order: Option<DateOrder>,
    /// Kind and columns of tables, as in trades,time=ts,price=px,quantity=#3; may be repeated; default: recognized
    #[arg(long, value_name = "KIND,ROLE=COLUMN,…")]
    pub table: Vec<TableStatement>,
    /// Play prices as they were traded, without adjusting them for the dividends and splits that the files show
    #[arg(long)]
    pub no_adjust: bool,
    /// Adjust also a file whose header says that it is adjusted, if its prices jump by a split that it names
    #[arg(long, conflicts_with = "no_adjust")]
    pub adjust: bool,
    /// File or folder whose candles are the mark prices of futures; may be repeated
    #[arg(long, value_name = "PATH", value_parser = path_parser())]
    pub mark: Vec<PathBuf>,
}

impl ReadOptions {
    /// Whether any flag was given that only files need.
    pub(crate) fn is_given(&self) -> bool {
        self.timezone.is_some()
            || self.interval.is_some()
            || self.date_order.is_some()
            || !self.table.is_empty()
            || self.adjust
            || self.no_adjust
            || !self.mark.is_empty()
    }

    pub fn to_options(&self) -> recordings::Options {
        let adjust = match (self.adjust, self.no_adjust) {
            (true, _) => Adjust::AlsoByJumps,
            (_, true) => Adjust::Never,
            _ => Adjust::ByHeader,
        };
        recordings::Options {
            symbols: self.symbols.clone(),
            timezone: self.timezone.clone(),
            interval: self.interval,
            date_order: self.date_order,
            tables: self.table.clone(),
            adjust,
            marks: self.mark.clone(),
            ..recordings::Options::default()
        }
    }
}
