//! `outcry market …`: shows, converts and downloads recordings.

mod fetch;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::{Args, Subcommand};
use cli_support::open::path_parser;
use exchange::market_flags::ReadOptions;

pub use fetch::Fetch;

#[derive(Debug, Subcommand)]
pub enum Market {
    /// Show the format, symbols, time range and gaps of recordings
    Info(Recordings),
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
}

pub fn market(command: Market, report: &mut dyn Write) -> Result<()> {
    match command {
        Market::Info(Recordings { files, read }) => {
            recordings::info(&files, &read.to_options(), report)
        }
        Market::Convert { recordings: Recordings { files, read }, out } => {
            recordings::convert(&files, &read.to_options(), &out, report)
        }
        Market::Fetch(args) => fetch::fetch(&args, report),
    }
}
