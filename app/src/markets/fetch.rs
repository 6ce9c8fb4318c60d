//! The arguments of `outcry market fetch`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::{Args, ValueEnum};
use cli_support::open::path_parser;
use feed::shell::clock::now_ns;
use feed::shell::net::NetOptions;
use marketdata::Interval;
use markets::fetch::{Dataset, FUNDING_RATE, MARK_KLINES, Period, download};
use markets::time;
use protocol::DAY_NS;
use protocol::date::{day_text, parse_day};
use tracing::warn;

/// 2017-01-01. Binance opened in that year.
const FIRST_DAY: u64 = 17_167;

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
    #[value(name = "aggTrades")]
    AggTrades,
    #[value(name = "markPriceKlines")]
    MarkPriceKlines,
    #[value(name = "fundingRate")]
    FundingRate,
}

pub(super) fn fetch(args: &Fetch, report: &mut dyn Write) -> Result<()> {
    let dataset = args.dataset()?;
    let wanted = args.wanted_days(now_ns() / DAY_NS)?;
    let net = NetOptions { proxy: args.proxy.clone(), certificates: args.certificates.clone() };
    let folder = args.out.clone().unwrap_or_else(|| dataset.folder().into());
    download(&dataset, wanted, &folder, &net, report)?;
    let flags = match args.kind {
        Kind::MarkPriceKlines => "--futures --market TRADES FUNDING_RATES --mark",
        Kind::FundingRate => "--futures --market TRADES",
        _ if args.usdm => "--futures --market FUNDING_RATES",
        _ => "--market",
    };
    Ok(writeln!(report, "play them with: outcry serve --demo {flags} {}", folder.display())?)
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
    let month = parse_day(&format!("{text}-01")).map(Period::month_of);
    let day = || time::parse(text).ok().map(|it| Period::day(it.0 / DAY_NS));
    month.or_else(day).ok_or("expected a day as in 2024-03-01, or a month as in 2024-03")
}
