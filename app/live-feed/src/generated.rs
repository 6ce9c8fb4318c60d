//! The two generated venues as sources of a feed: their server in this process, and recordings of them.

use std::collections::BTreeSet;
use std::sync::OnceLock;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use config::local::FeedSettings;
use feed::adapter::{GENERATED_A, GENERATED_B};
use feed::shell::FeedOptions;
use feed::shell::record::{Recorder, RecordingLine};
use feed::shell::venues::VenueSettings;
use marketdata::names::{Pair, VENUE_NAMES};
use marketdata::steering::Steering;
use mock_venue::{
    Api, FollowedPrices, Market, MockVenue, ORIGIN, Recorded, STEP_NS, ServerOptions,
};
use protocol::SECOND_NS;
use tracing::info;

/// In a recording, in place of the address of a server.
const HOST: &str = "generated.invalid";
const PROGRESS_STEPS: u64 = 3_600 * SECOND_NS / STEP_NS;

/// The prices that the demo has given to the server of this process.
pub(crate) static FOLLOWED_PRICES: FollowedPrices = FollowedPrices::new();

static STEERING: Steering = Steering::new();

/// Returns the steering of this process's server, if the feed reads a book from there. Call it before the feed starts.
pub fn steering(settings: &FeedSettings) -> Option<&'static Steering> {
    let is_elsewhere =
        |venue| settings.ws_urls.iter().any(|url| url.starts_with(&format!("{venue}=")));
    let books = settings.sources.iter().filter_map(|source| {
        let (venue, symbol) = source.split_once(':')?;
        let api = api_of(venue).filter(|api| !is_elsewhere(api.venue()))?;
        let market = Market::new(api, &symbol.to_uppercase())?;
        Some((api.venue(), market.definition.symbol.to_string()))
    });
    let books = BTreeSet::from_iter(books);
    if books.is_empty() {
        return None;
    }
    STEERING.change(|state, _| {
        state.motion = settings.motion;
        state.books = books;
    });
    Some(&STEERING)
}

/// Returns `None` for a real venue.
pub fn api_of(venue: &str) -> Option<Api> {
    match venue {
        GENERATED_A => Some(Api::Binance),
        GENERATED_B => Some(Api::Bitget),
        _ => None,
    }
}

/// Expands an entry of `--feed`: a symbol alone is at Binance and Bitget, and `generated:SYMBOL` at both generated venues.
pub fn expand_source(source: &str) -> Result<Vec<String>> {
    let lower = source.to_lowercase();
    ensure!(
        !VENUE_NAMES.contains(&lower.as_str()),
        "--feed {source} names a venue, but no symbol: write --feed {lower}:BTCUSDT"
    );
    let (venues, symbol) = match source.split_once(':') {
        None if lower == "generated" => (vec![GENERATED_A, GENERATED_B], "BTCUSDT"),
        None => (vec!["binance", "bitget"], source),
        Some(("generated", symbol)) => (vec![GENERATED_A, GENERATED_B], symbol),
        Some((venue, symbol)) => (vec![venue], symbol),
    };
    // No venue has a symbol that is only a coin, or that has a separator between its assets.
    if let Some(pair) = Pair::meant_by(symbol).filter(|pair| !pair.is_contract) {
        ensure!(
            pair.name().eq_ignore_ascii_case(symbol) || symbol.contains('_'),
            "--feed {} is no symbol of a venue: write --feed {}{}",
            Escaped(source),
            Escaped(source.strip_suffix(symbol).unwrap_or_default()),
            pair.name()
        );
    }
    Ok(venues.iter().map(|venue| format!("{venue}:{symbol}")).collect())
}

/// Gives a generated venue the addresses that it lacks. Their server runs until the process ends.
pub(crate) fn add_addresses(api: Api, settings: &mut VenueSettings) -> Result<()> {
    static SERVER: OnceLock<MockVenue> = OnceLock::new();
    if settings.ws_url.is_some() && settings.rest_url.is_some() {
        return Ok(());
    }
    let server = match SERVER.get() {
        Some(server) => server,
        None => {
            let options = ServerOptions {
                delay: Duration::ZERO,
                has_candles: true,
                followed: Some(&FOLLOWED_PRICES),
                steering: Some(&STEERING),
            };
            let started = MockVenue::start(options).context("cannot serve the generated venues")?;
            SERVER.get_or_init(|| started)
        }
    };
    settings.ws_url.get_or_insert_with(|| server.ws_url(api));
    settings.rest_url.get_or_insert_with(|| server.rest_url());
    Ok(())
}

/// Writes the first seconds of generated venues without waiting for them.
pub fn record(
    options: &FeedOptions,
    duration: Duration,
    recorder: &mut Recorder,
    signals: &Signals,
) -> Result<()> {
    let first_step = ORIGIN.0 / STEP_NS;
    let mut sources = Vec::new();
    for (connection, market) in (0..).zip(&options.markets) {
        let venue = market.venue.name();
        let api = api_of(venue).context("a real venue")?;
        let symbols = &market.symbols.join(",");
        let url = &format!("ws://{HOST}");
        recorder.write(
            ORIGIN.0,
            &RecordingLine::Open { connection, venue, market: "spot", symbols, url },
        )?;
        for symbol in &market.symbols {
            let market = Market::new(api, symbol).with_context(|| {
                format!(
                    "{venue} has no {}: a symbol ends with a usual quote asset, as BTCUSDT does",
                    Escaped(symbol)
                )
            })?;
            sources.push((connection, mock_venue::recorded(market, first_step)));
        }
    }
    for step in 0..=duration.as_nanos() as u64 / STEP_NS {
        ensure!(!signals.stop.load(Ordering::Acquire), "stopped, so the recording is shorter");
        if step > PROGRESS_STEPS && step % PROGRESS_STEPS == 1 {
            info!("{} hours are written", step / PROGRESS_STEPS);
        }
        let time = ORIGIN.0 + step * STEP_NS;
        for (connection, source) in &mut sources {
            for received in source.next().into_iter().flatten() {
                write(recorder, time, *connection, &received)?;
            }
        }
    }
    Ok(())
}

fn write(
    recorder: &mut Recorder,
    time: u64,
    connection: u32,
    received: &Recorded,
) -> std::io::Result<()> {
    match received {
        Recorded::Message(text) => {
            recorder.write(time, &RecordingLine::Text { connection, text: text.as_bytes() })
        }
        Recorded::Response { path, body } => {
            let url = &format!("http://{HOST}{path}");
            let body = body.as_bytes();
            recorder.write(
                time,
                &RecordingLine::Response {
                    connection,
                    status: 200,
                    retry_after_s: None,
                    url,
                    body,
                },
            )
        }
    }
}
