//! The thread that downloads the candle history of live mirrors.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Sender;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use feed::shell::FeedOptions;
use feed::shell::candles::{self, CandleListener};
use feed::shell::net::Net;
use feed::update::Listing;
use marketdata::CandleState;
use mirror::MirrorStatus;
use tracing::{info, warn};

/// How long the start waits for the candles that tickers need. Only a running exchange learns what its clients need.
const START_TIMEOUT: Duration = Duration::from_secs(6);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Starts the download, and if the venues are reachable waits for the recent candles. `pasts` gets the index of a
/// listing with each new state of its history. `listings` must be in the order of the options.
pub fn download(
    options: FeedOptions,
    listings: Vec<Listing>,
    (status, pasts): (Arc<MirrorStatus>, Sender<(usize, CandleState)>),
    is_reachable: bool,
    signals: &Signals,
) -> Result<()> {
    let net = Net::new(&options.net)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let is_starting = listings.iter().map(|_| AtomicBool::new(true)).collect();
    let downloads = Arc::new(Downloads { listings, status, pasts, is_reachable, is_starting });
    let listener = Arc::clone(&downloads);
    let run =
        move || runtime.block_on(candles::download(&options, &net, &listener.listings, &*listener));
    // The thread has nothing to save, so nobody waits for it when the exchange stops.
    thread::Builder::new()
        .name("candles".to_owned())
        .spawn(run)
        .context("cannot start a thread")?;
    info!("downloading the candle history");
    let began = Instant::now();
    let is_set = |flag: &AtomicBool| flag.load(Ordering::Acquire);
    while downloads.is_starting.iter().any(is_set) && !is_set(&signals.stop) {
        if began.elapsed() > START_TIMEOUT {
            warn!(
                "the candle history is not complete yet; the exchange starts, and /readyz lists the symbols whose tickers lack it"
            );
            break;
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

struct Downloads {
    listings: Vec<Listing>,
    status: Arc<MirrorStatus>,
    pasts: Sender<(usize, CandleState)>,
    is_reachable: bool,
    /// For each listing, whether the start still waits for it.
    is_starting: Vec<AtomicBool>,
}

impl Downloads {
    fn name(&self, listing: usize) -> String {
        let Listing { venue, market, symbol, .. } = &self.listings[listing];
        Escaped(&format!("{venue}/{market} {symbol}")).to_string()
    }
}

impl CandleListener for Downloads {
    fn is_following(&self, listing: usize) -> bool {
        self.status.is_following(listing)
    }

    fn publish(&self, listing: usize, mut state: CandleState, is_complete: bool) {
        if !self.is_reachable && state.past.is_none() {
            // Nobody should wait for a venue that has not responded yet.
            state.missing.failing = state.missing.before.keys().copied().collect();
        }
        // A node that has been ready stays in service.
        state.missing.is_starting &=
            self.is_reachable && self.is_starting[listing].load(Ordering::Acquire);
        let is_starting = state.missing.is_starting;
        // The receiver is gone only if the exchange stops.
        let _ = self.pasts.send((listing, state));
        self.is_starting[listing].store(is_starting, Ordering::Release);
        if is_complete {
            info!("{}: the candle history is complete", self.name(listing));
        }
    }

    fn warn(&self, listing: usize, warning: &str) {
        warn!("{}: {}", self.name(listing), Escaped(warning));
    }
}
