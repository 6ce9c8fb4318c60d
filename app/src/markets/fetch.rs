//! `outcry market fetch`: downloads Binance's public market data into a folder that `--market` plays.

mod catalog;
mod transfer;

use std::fs;
use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use cli_support::open::path_parser;
use cli_support::progress_line::ProgressLine;
use feed::shell::clock::now_ns;
use feed::shell::net::{Net, NetOptions};
use futures_util::{StreamExt, TryStreamExt, stream};
use inspect::point_in_time::parse_time;
use marketdata::Interval;
use protocol::SECOND_NS;
use protocol::date::day_text;
use tracing::warn;

use super::progress_bar::{self, LOG_INTERVAL};
use super::time;
use catalog::{Dataset, FUNDING_RATE, MARK_KLINES, Period};
use transfer::{Outcome, RemoteFile, Server};

const DAY_NS: u64 = 86_400 * SECOND_NS;
/// 2017-01-01. Binance opened in that year.
const FIRST_DAY: u64 = 17_167;
/// The number of checksums that are requested at once.
const LOOKUPS_MAX: usize = 8;
/// The number of gaps that a warning names.
const GAPS_NAMED_MAX: usize = 10;
/// The resolution of the progress within one file.
const STEPS_PER_FILE: u64 = 1_000;

#[derive(Debug, Args)]
pub struct Fetch {
    /// Symbol, as in BTCUSDT
    #[arg(value_parser = symbol)]
    symbol: String,
    /// Kind of data
    #[arg(long, value_enum, default_value = "klines", ignore_case = true)]
    kind: Kind,
    /// Length of a candle, from 1s to 1M; default: 1m
    #[arg(long, value_parser = interval)]
    interval: Option<Interval>,
    /// First day, as in 2024-03-01, or first month, as in 2024-03
    #[arg(long, value_name = "DATE", value_parser = days)]
    from: Period,
    /// Last day or month, which is included; default: yesterday
    #[arg(long, value_name = "DATE", value_parser = days)]
    to: Option<Period>,
    /// Download data of USD-M futures instead of spot
    #[arg(long)]
    usdm: bool,
    /// Folder for the files; default: named after the data, as in BTCUSDT-1m
    #[arg(long, short, value_name = "FOLDER", value_parser = path_parser())]
    out: Option<PathBuf>,
    /// Address of Binance's public data, or of a copy of it
    #[arg(long, value_name = "URL", default_value = "https://data.binance.vision")]
    base_url: String,
    /// HTTP proxy (CONNECT), as `http://[user:password@]host:port`; default: `HTTPS_PROXY`
    #[arg(long, value_name = "URL")]
    proxy: Option<String>,
    /// PEM file with additional trusted certificates
    #[arg(long, value_name = "FILE")]
    certificates: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Kind {
    Klines,
    Trades,
    #[value(name = "aggTrades", alias = "agg-trades")]
    AggTrades,
    #[value(name = "markPriceKlines", alias = "mark-price-klines")]
    MarkPriceKlines,
    #[value(name = "fundingRate", alias = "funding-rate")]
    FundingRate,
}

pub(super) fn fetch(args: &Fetch, report: &mut dyn Write) -> Result<()> {
    let (dataset, wanted) = (args.dataset()?, args.wanted_days(now_ns() / DAY_NS)?);
    let net = NetOptions { proxy: args.proxy.clone(), certificates: args.certificates.clone() };
    let server = Server { net: Net::new(&net)? };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let find = |periods| runtime.block_on(find_files(&server, &dataset, periods));
    let (mut files, missing) = find(dataset.periods(wanted))?;
    ensure!(
        !files.is_empty(),
        "{} has no files of {} for {wanted}: check the symbol and the dates{}",
        dataset.base_url,
        dataset.name(),
        if dataset.is_usdm { "" } else { "; futures need --usdm" }
    );
    let folder = args.out.clone().unwrap_or_else(|| dataset.folder().into());
    let shown = folder.display();
    fs::create_dir_all(&folder)
        .with_context(|| format!("cannot create {shown}; name another folder with --out"))?;
    let (mut progress, mut failures) = (ProgressLine::new(LOG_INTERVAL), Vec::new());
    for done in 0.. {
        let Some((period, file)) = files.get(done as usize) else { break };
        let count = files.len() as u64;
        let on_progress = |bytes: u64, all: u64| {
            let steps = u128::from(bytes) * u128::from(STEPS_PER_FILE) / u128::from(all.max(1));
            let text = || format!("{}, {}", file.name, megabytes(bytes));
            let steps_done = done * STEPS_PER_FILE + steps as u64;
            progress_bar::show(&mut progress, steps_done, count * STEPS_PER_FILE, text);
        };
        let outcome = runtime.block_on(server.download(file, &folder, on_progress))?;
        progress.clear();
        match outcome {
            Outcome::Bad(failure) if period.is_month() && dataset.has_daily_files() => {
                let (days, lacking) = find(period.days().collect())?;
                writeln!(
                    report,
                    "{}: wrong checksum; {} daily files replace it",
                    file.name,
                    days.len()
                )?;
                failures.extend((!lacking.is_empty()).then_some(failure));
                files.extend(days);
            }
            Outcome::Bad(failure) => failures.push(failure),
            Outcome::Present => writeln!(report, "{}: already there", file.name)?,
            Outcome::Downloaded { bytes } => {
                writeln!(report, "{}: {}", file.name, megabytes(bytes))?
            }
        }
        report.flush()?;
    }
    warn_of_gaps(&missing, &dataset);
    ensure!(failures.is_empty(), "{shown} is incomplete: {}", failures.join("; "));
    writeln!(report, "all files in {shown} match their checksums")?;
    let flags = match args.kind {
        Kind::MarkPriceKlines => "--futures --market TRADES FUNDING_RATES --mark",
        Kind::FundingRate => "--futures --market TRADES",
        _ if args.usdm => "--futures --market FUNDING_RATES",
        _ => "--market",
    };
    Ok(writeln!(report, "play them with: outcry serve --demo {flags} {shown}")?)
}

/// Returns the files that exist, and the periods without one. A missing month is looked for day by day.
async fn find_files(
    server: &Server,
    dataset: &Dataset,
    mut periods: Vec<Period>,
) -> Result<(Vec<(Period, RemoteFile)>, Vec<Period>)> {
    let (mut files, mut missing) = (Vec::new(), Vec::new());
    let mut progress = ProgressLine::new(LOG_INTERVAL);
    while !periods.is_empty() {
        let (count, mut done) = (periods.len() as u64, 0);
        let lookups = stream::iter(std::mem::take(&mut periods))
            .map(async |period| anyhow::Ok((period, server.find(dataset.url(period)).await?)));
        let mut lookups = std::pin::pin!(lookups.buffered(LOOKUPS_MAX));
        while let Some((period, file)) = lookups.try_next().await? {
            match file {
                Some(file) => files.push((period, file)),
                None if period.is_month() && dataset.has_daily_files() => {
                    periods.extend(period.days())
                }
                None => missing.push(period),
            }
            done += 1;
            progress_bar::show(&mut progress, done, count, || "looking for the files".to_owned());
        }
    }
    files.sort_by(|one, other| one.1.name.cmp(&other.1.name));
    Ok((files, catalog::joined(missing)))
}

fn warn_of_gaps(missing: &[Period], dataset: &Dataset) {
    if missing.is_empty() {
        return;
    }
    let named: Vec<String> = missing.iter().take(GAPS_NAMED_MAX).map(Period::to_string).collect();
    warn!(
        "warning: there is no file for {}{}. The symbol may not have been listed then, and {}",
        named.join(", "),
        if missing.len() > GAPS_NAMED_MAX { ", and more days" } else { "" },
        match dataset.has_daily_files() {
            true => "a day's file is published during the next day",
            false => "this data is published only after the end of each month",
        }
    );
}

impl Fetch {
    fn dataset(&self) -> Result<Dataset> {
        ensure!(
            matches!(self.kind, Kind::Klines | Kind::MarkPriceKlines) || self.interval.is_none(),
            "only klines have an interval: leave --interval or --kind out"
        );
        let base_url = self.base_url.trim_end_matches('/').to_owned();
        ensure!(
            base_url.starts_with("http://") || base_url.starts_with("https://"),
            "--base-url must begin with http:// or https://"
        );
        let (kind, interval) = match self.kind {
            Kind::Klines => ("klines", self.interval.or(Some(Interval::Minutes1))),
            Kind::Trades => ("trades", None),
            Kind::AggTrades => ("aggTrades", None),
            Kind::MarkPriceKlines => (MARK_KLINES, self.interval.or(Some(Interval::Minutes1))),
            Kind::FundingRate => (FUNDING_RATE, None),
        };
        let is_usdm = self.usdm || [MARK_KLINES, FUNDING_RATE].contains(&kind);
        ensure!(
            !is_usdm || interval != Some(Interval::Seconds1),
            "futures have no candles of one second: take --interval 1m, or --kind aggTrades"
        );
        Ok(Dataset { base_url, symbol: self.symbol.clone(), kind, interval, is_usdm })
    }

    fn wanted_days(&self, today: u64) -> Result<Period> {
        let (first, yesterday) = (self.from.first, today.saturating_sub(1));
        let last = self.to.map_or(yesterday, |to| to.last);
        ensure!(first >= FIRST_DAY, "--from {}: Binance's data begins in 2017", day_text(first));
        ensure!(
            first <= yesterday,
            "--from {}: only days that have ended are published, so take {} or an earlier day",
            day_text(first),
            day_text(yesterday)
        );
        ensure!(first <= last, "--to {} is before --from {}", day_text(last), day_text(first));
        if last > yesterday {
            warn!(
                "only days that have ended are published, so the last is {}",
                day_text(yesterday)
            );
        }
        Ok(Period { first, last: last.min(yesterday) })
    }
}

/// Accepts `BTCUSDT`, `btc/usdt` and `BTC-USDT`. An underscore is part of the symbols of dated futures.
fn symbol(text: &str) -> Result<String, &'static str> {
    let symbol = text.replace(['/', '-'], "").to_uppercase();
    let is_valid = !symbol.is_empty() && symbol.chars().all(|it| it.is_alphanumeric() || it == '_');
    is_valid.then_some(symbol).ok_or("expected a symbol as Binance writes it, such as BTCUSDT")
}

fn interval(text: &str) -> Result<Interval, String> {
    let interval = Interval::parse(if text == "1mo" { "1M" } else { text });
    interval.ok_or_else(|| {
        format!("expected one of {}", Interval::ALL.map(Interval::as_str).join(", "))
    })
}

/// Parses a month, or any time within a day.
fn days(text: &str) -> Result<Period, &'static str> {
    let month = parse_time(&format!("{text}-01")).map(|it| Period::month_of(it.0 / DAY_NS));
    let day = || time::parse(text).ok().map(|it| Period::day(it.0 / DAY_NS));
    month.or_else(day).ok_or("expected a day as in 2024-03-01, or a month as in 2024-03")
}

fn megabytes(bytes: u64) -> String {
    let tenths = bytes.div_ceil(100_000);
    format!("{}.{} MB", tenths / 10, tenths % 10)
}
