//! The arguments of `outcry itch`.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use cli_support::open::path_parser;
use user_input::duration;

use crate::data_folder::DataFolder;

#[derive(Debug, Subcommand)]
pub enum Itch {
    /// Receive the feed, print its messages, and print the order books at the end
    ///
    /// Without --group it finds the addresses in --data, in the variables of demo.env, or in the demo that
    /// runs in this folder. Exits with 1 if it ends without a complete book.
    Listen(Listen),
    /// Write a log as ITCH 5.0 files, one for each day (UTC)
    ///
    /// DATA may be an archive created by `bundle`.
    Export(Export),
}

#[derive(Debug, Args)]
pub struct Listen {
    /// Multicast group of a line; repeat it for line B
    #[arg(long, value_name = "GROUP:PORT", conflicts_with = "data")]
    pub(super) group: Vec<SocketAddrV4>,
    /// Address of the local interface on which the groups are joined
    #[arg(long, value_name = "ADDRESS", default_value_t = Ipv4Addr::LOCALHOST)]
    pub(super) interface: Ipv4Addr,
    /// Retransmission server; repeat it for each node of a cluster
    #[arg(long, value_name = "ADDRESS:PORT", requires = "group")]
    pub(super) requests: Vec<SocketAddr>,
    /// Snapshot server; repeat it for each node of a cluster
    #[arg(long, value_name = "ADDRESS:PORT", requires = "group")]
    pub(super) snapshots: Vec<SocketAddr>,
    /// Data folder of a demo
    #[arg(long, value_name = "DIR", value_parser = path_parser())]
    pub(super) data: Option<PathBuf>,
    /// Print only this symbol
    #[arg(long)]
    pub(super) symbol: Option<String>,
    /// Stop after this many seconds; default: at Ctrl-C
    #[arg(long, value_parser = duration::seconds(0..=u32::MAX.into()))]
    pub(super) seconds: Option<Duration>,
    /// Number of price levels to print for each side
    #[arg(long, value_name = "N", default_value_t = 5)]
    pub(super) levels: usize,
    /// Do not print the messages
    #[arg(long)]
    pub(super) quiet: bool,
    /// Print only the final books, as JSON with all levels
    #[arg(long, conflicts_with_all = ["quiet", "levels"])]
    pub(super) json: bool,
    /// Drop this share of the received packets, to see the recovery
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(..100))]
    pub(super) drop_percent: u8,
}

#[derive(Debug, Args)]
pub struct Export {
    #[command(flatten)]
    pub(super) data: DataFolder,
    /// Folder for the files, which are named like 2026-01-31.itch50
    #[arg(long = "out", value_name = "DIR", default_value = ".")]
    #[arg(value_parser = path_parser())]
    pub(super) into: PathBuf,
    /// Write only this day
    #[arg(long, value_name = "YYYY-MM-DD", value_parser = parse_day)]
    pub(super) day: Option<u64>,
}

/// Reads `--day` as a day since 1970.
fn parse_day(text: &str) -> Result<u64, &'static str> {
    protocol::date::parse_day(text).ok_or("expected a date such as 2026-01-31")
}
