//! `outcry market …`: shows, converts and downloads recordings.

mod fetch;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand};
use cli_support::open::path_parser;
use exchange::market_flags::ReadOptions;
use markets::recorded_stocks::{self, StockFlags};
use markets::trading_hours::TradingHours;
use recordings::DatedBy;

pub use fetch::Fetch;

#[derive(Debug, Subcommand)]
pub enum Market {
    /// Show the format, symbols, time range and gaps of recordings
    Info {
        #[command(flatten)]
        recordings: Recordings,
        /// Show the files as stocks with these hours, as in Asia/Tokyo,09:00-11:30,12:30-15:30
        #[arg(long, value_name = "ZONE,OPEN-CLOSE,…")]
        hours: Option<TradingHours>,
        /// Whether candles are dated by their first or their last day or moment; default: as their dates show
        #[arg(long, value_name = "first|last")]
        dated_by: Option<DatedBy>,
    },
    /// Convert recordings into one compact file
    Convert {
        #[command(flatten)]
        recordings: Recordings,
        /// Output file
        #[arg(long, short, value_name = "FILE", value_parser = path_parser())]
        out: PathBuf,
    },
    /// Download candles, trades, mark prices or funding rates from Binance's public data
    Fetch(Box<Fetch>),
}

#[derive(Debug, Args)]
pub struct Recordings {
    /// Recording files; the format is detected automatically
    #[arg(required = true, value_name = "FILE", value_parser = path_parser())]
    files: Vec<PathBuf>,
    #[command(flatten)]
    read: ReadOptions,
    /// Read the files as stocks. They play in New York's hours
    #[arg(long)]
    stocks: bool,
}

impl Recordings {
    fn options(&self) -> recordings::Options {
        recordings::Options { are_stocks: self.stocks, ..self.read.to_options() }
    }
}

pub fn market(command: Market, report: &mut dyn Write) -> Result<()> {
    match command {
        Market::Info { recordings, hours, dated_by } => info(&recordings, hours, dated_by, report),
        Market::Convert { recordings, out } => {
            recordings::convert(&recordings.files, &recordings.options(), &out, report)
        }
        Market::Fetch(args) => fetch::fetch(&args, report),
    }
}

fn info(
    named: &Recordings,
    hours: Option<TradingHours>,
    dated_by: Option<DatedBy>,
    report: &mut dyn Write,
) -> Result<()> {
    let usual = match hours {
        Some(TradingHours(schedule)) => Some(*schedule),
        None => named.stocks.then(|| recorded_stocks::usual_schedule(None)).transpose()?,
    };
    let options = recordings::Options { are_stocks: usual.is_some(), ..named.options() };
    recordings::info(
        &named.files,
        &options,
        &|recording, reopen| {
            recorded_stocks::fit_to_usual_hours(recording, StockFlags { usual, dated_by, reopen })
        },
        report,
    )
}
