//! The venues that a feed connects to, and the loop that runs it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::Args;
use cli_support::escaped::Escaped;
use config::local::FeedSettings;
use feed::adapter::Symbol;
use feed::session::SessionOptions;
use feed::shell::clock::now_ns;
use feed::shell::http::HttpOptions;
use feed::shell::net::NetOptions;
use feed::shell::venues::{VENUE_NAMES, VenueSettings, venue};
use feed::shell::{FeedOptions, Listener, Market};
use marketdata::FEED_SOURCES_MAX;

use cli_support::Signals;

use super::generated;

/// How often the loop checks whether it has to stop.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Which venues, and how they are reached.
#[derive(Debug, Clone, Args)]
pub struct Venues {
    /// Venue of the symbols that name none; may be repeated
    #[arg(long = "venue", value_name = "VENUE", hide = true)]
    pub(super) venues: Vec<String>,
    /// Book to follow, as in binance:BTCUSDT; may be repeated. The venues are binance, binance-us, binance-usdm, bitget,
    /// bitget-usdt-futures, bitget-coin-futures, bitget-usdc-futures, and without a network generated-a and generated-b
    #[arg(long = "symbol", value_name = "VENUE:SYMBOL", required = true)]
    pub(super) symbols: Vec<String>,
    /// WebSocket URL of the venue, `ws://…` or `wss://…`; with several venues, `VENUE=URL`
    #[arg(long, value_name = "URL")]
    pub(super) ws_url: Vec<String>,
    /// REST URL of the venue, `http://…` or `https://…`; with several venues, `VENUE=URL`
    #[arg(long, value_name = "URL")]
    pub(super) rest_url: Vec<String>,
    /// HTTP proxy (CONNECT), as `http://[user:password@]host:port`; default: `HTTPS_PROXY`
    #[arg(long, value_name = "URL")]
    pub(super) proxy: Option<String>,
    /// PEM file with additional trusted certificates
    #[arg(long, value_name = "FILE")]
    pub(super) certificates: Option<PathBuf>,
    /// Binance: price levels per side to request in a depth snapshot
    #[arg(long, value_name = "LEVELS")]
    pub(super) snapshot_levels: Option<u32>,
    /// Price levels to keep per side; 0 keeps all that the venue sends
    #[arg(long, value_name = "LEVELS")]
    pub(super) levels_max: Option<usize>,
    /// Data that is delayed by more than this many milliseconds is stale
    #[arg(long, value_name = "MS", default_value_t = 2_000)]
    #[arg(value_parser = clap::value_parser!(u64).range(500..=3_600_000))]
    pub(super) delay_max_ms: u64,
    /// Bitget: API version, v2 or v3
    #[arg(long, value_name = "VERSION")]
    pub(super) bitget_version: Option<String>,
    /// Bitget: depth channel, one of books, books1, books5, books15 (v2 only), books50 (v3 only)
    #[arg(long, value_name = "CHANNEL")]
    pub(super) bitget_channel: Option<String>,
    /// Stop after this many seconds; default: run until interrupted
    #[arg(long)]
    pub(super) seconds: Option<u64>,
    /// Whole snapshots are asked for so often, needed or not; 0: only when needed
    #[arg(skip)]
    pub(super) refresh_ns: u64,
    /// Orders trade against the books
    #[arg(skip)]
    pub(super) is_traded: bool,
}

impl Venues {
    /// As `[feed]` of the configuration has it.
    pub(super) fn configured(settings: &FeedSettings) -> Venues {
        let venues = venues_in(&settings.sources);
        // A configuration may have the addresses of venues that this run does not use.
        let is_used = |url: &&String| venues.iter().any(|it| url.starts_with(&format!("{it}=")));
        let [ws_url, rest_url] = [&settings.ws_urls, &settings.rest_urls]
            .map(|urls| urls.iter().filter(is_used).cloned().collect());
        Venues {
            venues,
            symbols: settings.sources.clone(),
            ws_url,
            rest_url,
            delay_max_ms: settings.delay_max_ms,
            proxy: settings.proxy.clone(),
            certificates: settings.certificates.clone(),
            snapshot_levels: None,
            levels_max: Some(settings.levels_max),
            bitget_version: settings.bitget_version.clone(),
            bitget_channel: settings.bitget_channel.clone(),
            seconds: None,
            refresh_ns: 0,
            is_traded: false,
        }
    }

    pub(super) fn options(&self) -> Result<FeedOptions> {
        if self.venues.is_empty() && !self.symbols.is_empty() {
            if let Some(symbol) = self.symbols.iter().find(|symbol| !symbol.contains(':')) {
                bail!("--symbol {0}: add its venue, as in binance:{0}", Escaped(symbol));
            }
            return Venues { venues: venues_in(&self.symbols), ..self.clone() }.options();
        }
        for name in &self.venues {
            let known = VENUE_NAMES.contains(&name.as_str());
            ensure!(known, "the venue {name} is none of {}", VENUE_NAMES.join(", "));
        }
        let (ws_urls, rest_urls) =
            (self.of_venues("ws-url", &self.ws_url)?, self.of_venues("rest-url", &self.rest_url)?);
        self.check_symbols()?;
        let generated = self.venues.iter().filter(|name| generated::api_of(name).is_some()).count();
        ensure!(
            generated == 0 || generated == self.venues.len(),
            "generated prices would enter the consolidated book of real venues: follow only one of the two kinds"
        );
        let mut markets = Vec::new();
        for (at, name) in self.venues.iter().enumerate() {
            ensure!(!self.venues[..at].contains(name), "--venue {name} is given twice");
            let symbols = self.symbols_of(name);
            let mut settings = VenueSettings {
                // A recording keeps all levels of its snapshots.
                levels_kept: if self.refresh_ns > 0 { 0 } else { self.session().depth_max },
                has_quotes: self.refresh_ns > 0,
                books: symbols.len(),
                ws_url: ws_urls.get(name.as_str()).cloned(),
                rest_url: rest_urls.get(name.as_str()).cloned(),
                snapshot_levels: self.snapshot_levels,
                version: self.bitget_version.clone(),
                channel: self.bitget_channel.clone(),
            };
            if let Some(api) = generated::api_of(name) {
                generated::add_addresses(api, &mut settings)?;
            }
            ensure!(!symbols.is_empty(), "--venue {name} has no --symbol");
            markets.push(Market { venue: venue(name, &settings)?, symbols });
        }
        let count: usize = markets.iter().map(|it| it.symbols.len()).sum();
        ensure!(
            count <= FEED_SOURCES_MAX as usize,
            "at most {FEED_SOURCES_MAX} books, not {count}"
        );
        Ok(FeedOptions {
            markets,
            session: self.session(),
            net: NetOptions {
                proxy: self.proxy.clone().filter(|_| generated == 0),
                certificates: self.certificates.clone(),
            },
            http: HttpOptions::default(),
            backoff: feed::shell::backoff::BackoffOptions::default(),
            seed: now_ns() ^ u64::from(std::process::id()),
        })
    }

    pub(super) fn session(&self) -> SessionOptions {
        let default = SessionOptions::live(self.delay_max_ms * protocol::MILLISECOND_NS);
        SessionOptions {
            depth_max: self.levels_max.unwrap_or(default.depth_max),
            refresh_ns: self.refresh_ns,
            is_traded: self.is_traded,
            ..default
        }
    }

    pub(super) fn symbols_of(&self, venue: &str) -> Vec<String> {
        let mut symbols: Vec<String> = Vec::new();
        for text in &self.symbols {
            let (of, symbol) = match text.split_once(':') {
                Some((of, symbol)) => (Some(of), symbol),
                None => (None, text.as_str()),
            };
            let symbol = symbol.to_ascii_uppercase();
            if of.is_none_or(|of| of == venue) && !symbols.contains(&symbol) {
                symbols.push(symbol);
            }
        }
        symbols
    }

    fn check_symbols(&self) -> Result<()> {
        for text in &self.symbols {
            let (of, symbol) = text.split_once(':').unwrap_or(("", text));
            let known = of.is_empty() || self.venues.iter().any(|it| it == of);
            let shown = Escaped(text);
            ensure!(known, "--symbol {shown}: there is no --venue {of}");
            ensure!(
                is_symbol(symbol),
                "{shown} is no symbol: write it as the venue does, as in BTCUSDT"
            );
            if let Some(pair) = symbol.strip_suffix(".P") {
                bail!(
                    "{shown}: a contract is named by its venue, as in binance-usdm:{pair} or bitget-usdt-futures:{pair}"
                );
            }
        }
        Ok(())
    }

    /// `URL` of the only venue, or `VENUE=URL`.
    fn of_venues(&self, option: &str, given: &[String]) -> Result<BTreeMap<&str, String>> {
        let mut urls = BTreeMap::new();
        for text in given {
            let (name, url) = match (text.split_once('='), self.venues.as_slice()) {
                (Some((name, url)), _) if VENUE_NAMES.contains(&name) => (name, url),
                (_, [only]) => (only.as_str(), text.as_str()),
                _ => bail!("--{option} {text}: say of which venue, as VENUE=URL"),
            };
            let known = self.venues.iter().find(|it| *it == name);
            let known = known
                .with_context(|| format!("--{option} {text}: no symbol is of the venue {name}"))?;
            ensure!(url.contains("://"), "--{option} {text} is no URL");
            if urls.insert(known.as_str(), url.to_owned()).is_some() {
                bail!("{name} has two addresses of one kind: leave {text} out");
            }
        }
        Ok(urls)
    }
}

/// Returns each venue of these `VENUE:SYMBOL` once, in their order.
fn venues_in(sources: &[String]) -> Vec<String> {
    let mut venues: Vec<String> = Vec::new();
    for (venue, _) in sources.iter().filter_map(|source| source.split_once(':')) {
        if !venues.iter().any(|known| known == venue) {
            venues.push(venue.to_owned());
        }
    }
    venues
}

/// Accepts letters of any script and digits, but nothing that separates words, symbols or parts of a URL.
pub(super) fn is_symbol(text: &str) -> bool {
    let is_good = |it: char| match it.is_ascii() {
        true => it.is_ascii_alphanumeric() || "-_.".contains(it),
        false => !it.is_whitespace() && Escaped(it.encode_utf8(&mut [0; 4])).is_plain(),
    };
    !text.is_empty() && Symbol::new(text).is_ok() && text.chars().all(is_good)
}

/// Runs the feed into the listener until a stop signal or the time limit. Returns the listener.
pub(super) fn run<L: Listener + 'static>(
    venues: &Venues,
    listener: L,
    signals: &Signals,
) -> Result<L> {
    let options = venues.options()?;
    let until = venues.seconds.map(|it| Instant::now() + Duration::from_secs(it));
    let listener = Rc::new(RefCell::new(listener));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let shared: Rc<RefCell<dyn Listener>> = Rc::<RefCell<L>>::clone(&listener);
    runtime.block_on(async {
        let (stop, stopping) = tokio::sync::watch::channel(false);
        let watch_for_stop = async {
            while !signals.stop.load(Ordering::Acquire)
                && until.is_none_or(|it| Instant::now() < it)
            {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            stop.send_replace(true);
            std::future::pending::<()>().await;
        };
        tokio::select! {
            ended = feed::shell::run(options, shared, stopping) => ended.map_err(|it| anyhow!(it)),
            () = watch_for_stop => Ok(()),
        }
    })?;
    // Dropping the runtime drops the tasks that still hold the listener.
    drop(runtime);
    let listener = Rc::try_unwrap(listener).ok().context("the feed has not ended")?;
    Ok(listener.into_inner())
}
