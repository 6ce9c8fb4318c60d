//! The venues that a feed connects to, and the loop that runs it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail, ensure};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use config::local::FeedSettings;
use feed::adapter::{GENERATED_A, GENERATED_B, Symbol, Venue};
use feed::session::SessionOptions;
use feed::shell::backoff::BackoffOptions;
use feed::shell::clock::now_ns;
use feed::shell::http::HttpOptions;
use feed::shell::net::NetOptions;
use feed::shell::venues::{VENUE_NAMES, VenueSettings, venue};
use feed::shell::{FeedOptions, Listener, Market};
use marketdata::FEED_SOURCES_MAX;
use marketdata::steering::Motion;

use crate::generated;

/// How often the loop checks whether it has to stop.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const STEERED_BACKOFF: BackoffOptions =
    BackoffOptions { first_ms: 100, wait_max_ms: 100, steady_ms: 1_000 };

/// Which venues, and how they are reached.
#[derive(Debug, Clone, Default)]
pub struct Venues {
    pub settings: FeedSettings,
    pub snapshot_levels: Option<u32>,
    /// The interval of whole snapshots. With 0 they are requested only when needed.
    pub refresh_ns: u64,
}

impl Venues {
    /// As `[feed]` of the configuration has it.
    pub(crate) fn configured(settings: &FeedSettings) -> Venues {
        let names = venues_in(&settings.sources);
        // A configuration may have the addresses of venues that this run does not use.
        let is_used = |url: &String| names.iter().any(|name| url.starts_with(&format!("{name}=")));
        let mut settings = settings.clone();
        settings.ws_urls.retain(is_used);
        settings.rest_urls.retain(is_used);
        Venues { settings, ..Venues::default() }
    }

    pub fn options(&self) -> Result<FeedOptions> {
        self.check_symbols()?;
        let names = venues_in(&self.settings.sources);
        for name in &names {
            let known = VENUE_NAMES.contains(&name.as_str());
            ensure!(known, "the venue {name} is none of {}", VENUE_NAMES.join(", "));
        }
        let ws_urls = urls_by_venue(&names, "ws-url", &self.settings.ws_urls)?;
        let rest_urls = urls_by_venue(&names, "rest-url", &self.settings.rest_urls)?;
        let generated = names.iter().filter(|name| generated::api_of(name).is_some()).count();
        ensure!(
            generated == 0 || generated == names.len(),
            "generated prices would enter the consolidated book of real venues: follow only one of the two kinds"
        );
        let mut markets = Vec::new();
        for name in &names {
            let symbols = symbols_of(name, &self.settings.sources);
            let mut settings = VenueSettings {
                // A recording keeps all levels of its snapshots.
                levels_kept: if self.refresh_ns > 0 { 0 } else { self.settings.levels_max },
                has_quotes: self.refresh_ns > 0,
                books: symbols.len(),
                ws_url: ws_urls.get(name.as_str()).cloned(),
                rest_url: rest_urls.get(name.as_str()).cloned(),
                snapshot_levels: self.snapshot_levels,
                version: self.settings.bitget_version.clone(),
                channel: self.settings.bitget_channel.clone(),
            };
            if let Some(api) = generated::api_of(name) {
                generated::add_addresses(api, &mut settings)?;
            }
            markets.push(Market { venue: venue(name, &settings)?, symbols });
        }
        let count: usize = markets.iter().map(|it| it.symbols.len()).sum();
        ensure!(
            count <= FEED_SOURCES_MAX as usize,
            "at most {FEED_SOURCES_MAX} books, not {count}"
        );
        // A test that causes many outages must not wait longer after each.
        let is_steered = generated > 0 && self.settings.motion == Motion::Still;
        let live = SessionOptions::live(self.settings.delay_max_ms * protocol::MILLISECOND_NS);
        Ok(FeedOptions {
            markets,
            session: SessionOptions {
                depth_max: self.settings.levels_max,
                refresh_ns: self.refresh_ns,
                retry_max_ns: if is_steered { live.retry_first_ns } else { live.retry_max_ns },
                ..live
            },
            net: NetOptions {
                proxy: self.settings.proxy.clone().filter(|_| generated == 0),
                certificates: self.settings.certificates.clone(),
            },
            http: HttpOptions::default(),
            backoff: if is_steered { STEERED_BACKOFF } else { BackoffOptions::default() },
            seed: now_ns() ^ u64::from(std::process::id()),
        })
    }

    fn check_symbols(&self) -> Result<()> {
        for text in &self.settings.sources {
            let shown = Escaped(text);
            let Some((_, symbol)) = text.split_once(':') else {
                bail!("--symbol {shown}: {}", advice_without_venue(text));
            };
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
}

/// Reads `URL` of the only venue, or `VENUE=URL`.
fn urls_by_venue(
    names: &[String],
    option: &str,
    given: &[String],
) -> Result<BTreeMap<String, String>> {
    let mut urls = BTreeMap::new();
    for text in given {
        let (name, url) = match (text.split_once('='), names) {
            (Some((name, url)), _) if VENUE_NAMES.contains(&name) => (name, url),
            (_, [only]) => (only.as_str(), text.as_str()),
            _ => bail!("--{option} {text}: say of which venue, as VENUE=URL"),
        };
        let is_followed = names.iter().any(|followed| followed == name);
        ensure!(is_followed, "--{option} {text}: no symbol is of the venue {name}");
        ensure!(url.contains("://"), "--{option} {text} is no URL");
        if urls.insert(name.to_owned(), url.to_owned()).is_some() {
            bail!("{name} has two addresses of one kind: leave {text} out");
        }
    }
    Ok(urls)
}

fn advice_without_venue(symbol: &str) -> String {
    let lower = symbol.to_lowercase();
    if lower == "generated" {
        format!("name a venue and a symbol, as in {GENERATED_A}:BTCUSDT or {GENERATED_B}:BTCUSDT")
    } else if VENUE_NAMES.contains(&lower.as_str()) {
        format!("add a symbol, as in {lower}:BTCUSDT")
    } else {
        format!("add its venue, as in binance:{}", Escaped(symbol))
    }
}

/// Returns each symbol of this venue once.
pub(crate) fn symbols_of(venue: &str, sources: &[String]) -> Vec<String> {
    let mut symbols = Vec::new();
    for source in sources {
        let Some((of, symbol)) = source.split_once(':') else { continue };
        let symbol = symbol.to_ascii_uppercase();
        if of == venue && !symbols.contains(&symbol) {
            symbols.push(symbol);
        }
    }
    symbols
}

/// Returns each venue of these `VENUE:SYMBOL` once, in their order.
pub(crate) fn venues_in(sources: &[String]) -> Vec<String> {
    let mut venues: Vec<String> = Vec::new();
    for (venue, _) in sources.iter().filter_map(|source| source.split_once(':')) {
        if !venues.iter().any(|known| known == venue) {
            venues.push(venue.to_owned());
        }
    }
    venues
}

/// Accepts letters of any script and digits, but nothing that separates words, symbols or parts of a URL.
pub(crate) fn is_symbol(text: &str) -> bool {
    let is_good = |character: char| {
        if character.is_ascii() {
            character.is_ascii_alphanumeric() || "-_.".contains(character)
        } else {
            !character.is_whitespace() && !protocol::text::is_hidden(character)
        }
    };
    !text.is_empty() && Symbol::new(text).is_ok() && text.chars().all(is_good)
}

/// Like [`feed::shell::ask`], for a thread without a runtime.
pub fn ask<T>(
    options: &FeedOptions,
    venue: &dyn Venue,
    request: Option<(String, u32)>,
    parse: fn(&[u8]) -> Result<T, String>,
) -> Result<T, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| error.to_string())?;
    runtime.block_on(feed::shell::ask(options, venue, request, parse))
}

/// Runs the feed into the listener until a stop signal or the time limit. Returns the listener.
pub fn run<L: Listener + 'static>(
    options: FeedOptions,
    duration: Option<Duration>,
    listener: L,
    signals: &Signals,
) -> Result<L> {
    let until = duration.map(|duration| Instant::now() + duration);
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
