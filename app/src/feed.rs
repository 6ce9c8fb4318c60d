//! The arguments of `outcry feed …`: books of other venues, live and from recordings.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use bus::{FEED_FOLDER, NodeFile};
use clap::{Args, Subcommand};
use cli_support::Signals;
use config::local::FeedSettings;
use feed::session::SessionOptions;
use feed::shell::record::RecordOptions;
use feed_tools::check::Verdict;
use feed_tools::export::RowOptions;
use feed_tools::record::MIB;
use feed_tools::replay::{Input, write_tables};
use live_feed::venues::Venues;
use marketdata::{ObiDepths, UpdateDetails};
use recordings::captures::feeds;
use user_input::duration;

use crate::data_folder::named_or_chosen;
use crate::discovery::DEFAULT_FOLDER;
use crate::which_exchange::Purpose;

#[derive(Debug, Subcommand)]
pub enum Feed {
    /// Connect to live venues and show their order books
    Watch(Watch),
    /// Record the raw messages of live venues, with their receive times
    Record(Record),
    /// Follow live venues for a minute, and compare books, trades and mark prices with the venues' answers
    Check(Check),
    /// Print each update of a running feed with its signals, from shared memory
    Read(Read),
    /// Replay recordings; write the signals of each update, or compare the books with expected results
    Replay(Replay),
}

/// Which venues, and how they are reached.
#[derive(Debug, Args)]
struct VenueFlags {
    /// Book to follow, as in binance:BTCUSDT; may be repeated. The venues are binance, binance-us, binance-usdm, bitget,
    /// bitget-usdt-futures, bitget-coin-futures, bitget-usdc-futures, and without a network generated-a and generated-b
    #[arg(long = "symbol", value_name = "VENUE:SYMBOL", required = true)]
    symbols: Vec<String>,
    /// WebSocket URL of the venue, `ws://…` or `wss://…`; with several venues, `VENUE=URL`
    #[arg(long, value_name = "URL")]
    ws_url: Vec<String>,
    /// REST URL of the venue, `http://…` or `https://…`; with several venues, `VENUE=URL`
    #[arg(long, value_name = "URL")]
    rest_url: Vec<String>,
    /// HTTP proxy (CONNECT), as `http://[user:password@]host:port`; default: `HTTPS_PROXY`
    #[arg(long, value_name = "URL")]
    proxy: Option<String>,
    /// PEM file with additional trusted certificates
    #[arg(long, value_name = "FILE")]
    certificates: Option<PathBuf>,
    /// Binance: price levels per side to request in a depth snapshot
    #[arg(long, value_name = "LEVELS")]
    snapshot_levels: Option<u32>,
    /// Price levels to keep per side; 0 keeps all that the venue sends
    #[arg(long, value_name = "LEVELS")]
    levels_max: Option<usize>,
    /// Data that is delayed by more than this many milliseconds is stale
    #[arg(long, value_name = "MS", default_value_t = 2_000)]
    #[arg(value_parser = duration::milliseconds(500..=3_600_000))]
    delay_max_ms: u64,
    /// Bitget: API version, v2 or v3
    #[arg(long, value_name = "VERSION")]
    bitget_version: Option<String>,
    /// Bitget: depth channel, one of books, books1, books5, books15 (v2 only), books50 (v3 only)
    #[arg(long, value_name = "CHANNEL")]
    bitget_channel: Option<String>,
    /// Stop after this many seconds; default: run until interrupted
    #[arg(long, value_parser = duration::seconds(0..=u32::MAX.into()))]
    seconds: Option<Duration>,
}

impl VenueFlags {
    fn into_venues(self) -> Venues {
        let settings = FeedSettings {
            sources: self.symbols,
            ws_urls: self.ws_url,
            rest_urls: self.rest_url,
            proxy: self.proxy,
            certificates: self.certificates,
            bitget_version: self.bitget_version,
            bitget_channel: self.bitget_channel,
            levels_max: self.levels_max.unwrap_or(SessionOptions::default().depth_max),
            delay_max_ms: self.delay_max_ms,
            ..FeedSettings::default()
        };
        Venues { settings, snapshot_levels: self.snapshot_levels, refresh_ns: 0 }
    }
}

#[derive(Debug, Args)]
pub struct Watch {
    #[command(flatten)]
    venues: VenueFlags,
    /// Print JSON, one line per order book or status message
    #[arg(long)]
    json: bool,
    /// Refresh interval in milliseconds; default: 500 on a terminal, otherwise 1000
    #[arg(long, value_name = "MS", value_parser = duration::milliseconds(10..=3_600_000))]
    interval_ms: Option<u64>,
    /// Also write the books to DIR/feed, for the gateways of that data folder
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

pub fn watch(args: Watch, signals: &Signals) -> Result<()> {
    let Watch { venues, json, interval_ms, data } = args;
    let seconds = venues.seconds;
    let options = venues.into_venues().options()?;
    feed_tools::watch::watch(options, seconds, json, interval_ms, data.as_deref(), signals)
}

#[derive(Debug, Args)]
pub struct Record {
    #[command(flatten)]
    venues: VenueFlags,
    /// Output file (gzip); further files are numbered: a.gz, a.2.gz, a.3.gz
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Start a new file after this many MiB
    #[arg(long, value_name = "MIB", default_value_t = 256, value_parser = clap::value_parser!(u64).range(1..=1 << 20))]
    file_mib: u64,
    /// Maximum size of all files in MiB; the oldest ones are deleted. Default: keep all
    #[arg(long, value_name = "MIB", value_parser = clap::value_parser!(u64).range(2..=1 << 30))]
    total_mib: Option<u64>,
}

/// Returns false if some messages were not written.
pub fn record(args: Record, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    let has_room = args.total_mib.is_none_or(|total_mib| total_mib >= 2 * args.file_mib);
    ensure!(has_room, "--total-mib is to have room for two files");
    let sizes = RecordOptions {
        file_bytes_max: args.file_mib * MIB,
        total_bytes_max: args.total_mib.map(|total_mib| total_mib * MIB),
    };
    let seconds = args.venues.seconds;
    feed_tools::record::record(args.venues.into_venues(), seconds, &args.out, sizes, signals, out)
}

const CHECK_DURATION: Duration = Duration::from_secs(60);

#[derive(Debug, Args)]
#[command(mut_arg("seconds", |flag| flag.help("Follow the venues for this many seconds; default: 60")))]
pub struct Check {
    #[command(flatten)]
    venues: VenueFlags,
    /// Folder for the raw messages
    #[arg(long, value_name = "DIR", default_value = "feed-check")]
    out: PathBuf,
}

/// Returns the exit status.
pub fn check(args: Check, signals: &Signals, out: &mut dyn Write) -> Result<u8> {
    let seconds = args.venues.seconds.unwrap_or(CHECK_DURATION);
    let venues = args.venues.into_venues();
    Ok(match feed_tools::check::check(&venues, seconds, &args.out, signals, out)? {
        Verdict::Agrees => 0,
        Verdict::Unusable | Verdict::Differs => 1,
        Verdict::NotChecked => 3,
    })
}

#[derive(Debug, Args)]
pub struct Read {
    /// Books to read, as in binance:BTCUSDT; default: all
    #[arg(value_name = "VENUE:SYMBOL")]
    sources: Vec<String>,
    /// Data folder of the exchange, or of `feed watch --data`; default: the working folder's
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// Depths of the imbalances: numbers of levels, or bands as in 10bps; default: 5,10,20
    #[arg(long = "obi-depth", value_name = "DEPTH,…")]
    depth: Option<ObiDepths>,
    /// Add this many of the best levels of each side
    #[arg(long, value_name = "N", default_value_t = 0)]
    #[arg(value_parser = clap::value_parser!(u8).range(..=i64::from(UpdateDetails::LEVELS_MAX)))]
    levels: u8,
    /// Add the venue's trades since the previous update
    #[arg(long)]
    trades: bool,
}

pub fn read(args: Read, signals: &Signals) -> Result<()> {
    // `feed watch --data` writes a feed without an exchange.
    let is_only_feed =
        |folder: &PathBuf| folder.join(FEED_FOLDER).exists() && !NodeFile::exists(folder);
    let named = args.data.or(Some(PathBuf::from(DEFAULT_FOLDER)).filter(is_only_feed));
    let data = named_or_chosen(named, Purpose::ReadLogs)?;
    let details = UpdateDetails { levels: args.levels, has_trades: args.trades };
    feed_tools::read::read(&data, &args.sources, args.depth, details, signals)
}

#[derive(Debug, Args)]
#[group(skip)]
pub struct Replay {
    #[command(flatten)]
    recordings: feeds::Replay,
    /// Write a row with the best prices and the signals of each update to this .csv or .parquet file
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Depths of the imbalances in that file: numbers of levels, or bands as in 10bps
    #[arg(long = "obi-depth", value_name = "DEPTH,…")]
    #[arg(default_value = "5,10,20", requires = "out")]
    depth: ObiDepths,
    /// Add columns for this many of the best levels of each side
    #[arg(long, value_name = "N", default_value_t = 0, requires = "out")]
    #[arg(value_parser = clap::value_parser!(u8).range(..=i64::from(UpdateDetails::LEVELS_MAX)))]
    levels: u8,
    /// Write a row at this fixed interval, as in 100ms or 1s, and not for each update
    #[arg(long, value_name = "TIME", value_parser = parse_interval, requires = "out")]
    every: Option<u64>,
    /// Also write the venue's trades, to this .csv or .parquet file
    #[arg(long, value_name = "FILE", requires = "out")]
    trades: Option<PathBuf>,
    /// Symbols to read from the files. A single one also names files that have none
    #[arg(long, value_delimiter = ',', requires = "out", conflicts_with_all = ["expect", "market"])]
    symbols: Vec<String>,
    /// Time zone of times that have none, as in America/New_York or +03:00; default: UTC
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true, requires = "out")]
    timezone: Option<recordings::Zone>,
    /// Whether a date such as 01/02/2024 has the day or the month first; default: inferred from the files
    #[arg(long, value_name = "dmy|mdy", requires = "out")]
    date_order: Option<recordings::DateOrder>,
    /// Kind and columns of tables, as in trades,time=ts,price=px,quantity=#3; may be repeated; default: recognized
    #[arg(long, value_name = "KIND,ROLE=COLUMN,…", requires = "out")]
    table: Vec<recordings::TableStatement>,
}

/// Returns false if something is not as expected.
pub fn replay(args: Replay, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    let Some(path) = &args.out else {
        return feeds::replay(&args.recordings, &mut |_, _| Ok(()), signals, out);
    };
    let options = recordings::Options {
        symbols: args.symbols,
        timezone: args.timezone,
        date_order: args.date_order,
        tables: args.table,
        ..recordings::Options::default()
    };
    let input = Input { recordings: &args.recordings, options };
    let rows = RowOptions { depth: args.depth, levels: args.levels, every: args.every };
    write_tables(&input, path, args.trades.as_deref(), rows, signals, out)
}

fn parse_interval(text: &str) -> Result<u64, &'static str> {
    let valid = Duration::from_millis(1)..=Duration::from_secs(86_400);
    let interval = duration::parse(text).filter(|interval| valid.contains(interval));
    interval
        .map(|interval| interval.as_nanos() as u64)
        .ok_or("expected a time from 1ms to 24h, as in 100ms or 1s")
}
