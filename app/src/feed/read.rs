//! `outcry feed read`: each update of a data folder's feed as a line of JSON.

use std::io::{Write, stdout};
use std::path::PathBuf;
use std::sync::atomic::Ordering;

use anyhow::{Result, anyhow};
use binance_streams::venues::write_update;
use bus::{FEED_FOLDER, NodeFile};
use clap::Args;
use cli_support::Signals;
use gateway_core::json::{Json, TimeUnit};
use marketdata::{ObiDepths, UpdateDetails};
use rustix::event::{PollFd, PollFlags, Timespec, poll};

use crate::data_folder::named_or_chosen;
use crate::discovery::DEFAULT_FOLDER;
use crate::which_exchange::Purpose;

#[derive(Debug, Args)]
pub struct Read {
    /// Books to read, as in binance:BTCUSDT; default: all
    #[arg(value_name = "VENUE:SYMBOL")]
    sources: Vec<String>,
    /// Data folder of the exchange, or of `feed watch --data`; default: the working folder's
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Depths of the imbalances: numbers of levels, or bands as in 10bps; default: 5,10,20
    #[arg(long = "obi-depth", alias = "depth", value_name = "DEPTH,…")]
    depth: Option<ObiDepths>,
    /// Add this many of the best levels of each side
    #[arg(long, value_name = "N", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u8).range(..=i64::from(UpdateDetails::LEVELS_MAX)))]
    levels: u8,
    /// Add the venue's trades since the previous update
    #[arg(long)]
    trades: bool,
}

/// Prints until a stop signal, or until the output is closed.
pub fn read(args: &Read, signals: &Signals) -> Result<()> {
    // `feed watch --data` writes a feed without an exchange.
    let is_only_feed =
        |folder: &PathBuf| folder.join(FEED_FOLDER).exists() && !NodeFile::exists(folder);
    let named = args.data.clone().or(Some(PathBuf::from(DEFAULT_FOLDER)).filter(is_only_feed));
    let data = named_or_chosen(named, Purpose::ReadLogs)?;
    let mut feed = colo::Feed::open(&data, &args.sources)?;
    if let Some(depths) = &args.depth {
        feed.sources().try_for_each(|it| it.check_depths(depths)).map_err(|why| anyhow!(why))?;
    }
    let depths = args.depth.unwrap_or_default();
    let details = UpdateDetails { levels: args.levels, has_trades: args.trades };
    while !signals.stop.load(Ordering::Acquire) && is_output_open() {
        let (mut lines, now) = (String::new(), feed.time());
        let has_more = feed.poll(|update| {
            lines += &Json::of(TimeUnit::Microsecond, |json| {
                write_update(json, &update, &depths, details, now)
            });
            lines.push('\n');
        })?;
        stdout().write_all(lines.as_bytes())?;
        if !has_more {
            feed.wait();
        }
    }
    Ok(())
}

/// A write would show a closed pipe too, but a feed that has stopped causes none.
fn is_output_open() -> bool {
    let out = stdout();
    poll(&mut [PollFd::new(&out, PollFlags::empty())], Some(&Timespec::default())) != Ok(1)
}
