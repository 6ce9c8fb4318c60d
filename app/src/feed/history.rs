//! The candle history of live mirrors. A thread downloads it at the start. Trades between that moment and the
//! first mirrored one would be missing, so it downloads the newest candles again once the mirror follows its
//! source. The history then ends at a candle boundary, and only mirrored trades after it count.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::Sender;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use feed::shell::FeedOptions;
use feed::shell::candles::{CandleClient, CandleHistory};
use feed::shell::clock::now_ns;
use feed::shell::net::Net;
use feed::update::Listing;
use futures_util::future::join_all;
use gateway_core::state::views::{CandleState, MissingCandles};
use marketdata::Interval;
use mirror::MirrorStatus;
use protocol::{SECOND_NS, Stamp};
use tokio::sync::Semaphore;
use tokio::time::sleep;
use tracing::{info, warn};

/// How long the start waits for the history. What arrives later is added while the exchange serves.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// How long after its end a candle is requested, so that the venue has completed it.
const CLOSE_DELAY_NS: u64 = 2 * SECOND_NS;
/// The number of symbols whose whole history is downloaded at once.
const DOWNLOADS_MAX: usize = 8;
/// The pause after a failed download doubles from the first to the second.
const RETRY_PAUSE_MIN: Duration = Duration::from_secs(2);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const STATUS_INTERVAL: Duration = Duration::from_millis(250);

/// Starts the downloads, and if the venues are reachable waits for the first of each listing. `pasts` gets the index
/// of a listing with its history, or with the reason why it has none yet. `listings` must be in the order of the options.
pub(crate) fn download(
    options: FeedOptions,
    listings: Vec<Listing>,
    (status, pasts): (Arc<MirrorStatus>, Sender<(usize, CandleState)>),
    is_reachable: bool,
    signals: &Signals,
) -> Result<()> {
    let net = Net::new(&options.net)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let missing = if is_reachable { MissingCandles::Loading } else { MissingCandles::Failed };
    (0..listings.len()).try_for_each(|index| pasts.send((index, Err(missing))))?;
    let pending = Arc::new(AtomicUsize::new(listings.len()));
    let permits = Semaphore::new(DOWNLOADS_MAX);
    let downloads = Downloads { status, pasts, pending: Arc::clone(&pending), permits };
    let run = move || {
        let clients = CandleClient::of_markets(&options, &net);
        let markets = clients.iter().zip(&options.markets);
        let clients =
            markets.flat_map(|(client, it)| std::iter::repeat_n(client, it.symbols.len()));
        let sources = clients.zip(&listings).enumerate();
        runtime.block_on(join_all(sources.map(|(at, (client, it))| downloads.run(at, client, it))));
    };
    // The thread has nothing to save, so nobody waits for it when the exchange stops.
    thread::Builder::new()
        .name("candles".to_owned())
        .spawn(run)
        .context("cannot start a thread")?;
    if !is_reachable {
        return Ok(());
    }
    info!("downloading the candle history");
    let began = Instant::now();
    while pending.load(Ordering::Acquire) > 0 && !signals.stop.load(Ordering::Acquire) {
        if began.elapsed() > START_TIMEOUT {
            warn!(
                "the candle history is not complete yet; the exchange starts, and rejects requests for klines until it is"
            );
            break;
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

struct Downloads {
    status: Arc<MirrorStatus>,
    pasts: Sender<(usize, CandleState)>,
    /// The number of listings whose first download has not ended.
    pending: Arc<AtomicUsize>,
    permits: Semaphore,
}

impl Downloads {
    async fn run(&self, index: usize, client: &CandleClient, listing: &Listing) {
        let mut history = CandleHistory::default();
        let name = format!("{}/{} {}", listing.venue, listing.market, listing.symbol);
        // The receiver is gone only if the exchange stops.
        let send = |past| drop(self.pasts.send((index, past)));
        let mut pause = RETRY_PAUSE_MIN;
        for attempt in 1_u64.. {
            let permit = self.permits.acquire().await;
            let downloaded = client.update(listing, &mut history).await;
            drop(permit);
            send(match downloaded {
                Ok(()) => Ok(history.until(Interval::Seconds1.open_time(Stamp(now_ns()), 0))),
                Err(_) => Err(MissingCandles::Failed),
            });
            if attempt == 1 {
                self.pending.fetch_sub(1, Ordering::Release);
            }
            let Err(cause) = downloaded else { break };
            if attempt == 1 {
                warn!(
                    "{}: no candle history, so klines are rejected until a retry gets it: {}",
                    Escaped(&name),
                    Escaped(&cause)
                );
            }
            sleep(pause).await;
            pause = RETRY_PAUSE_MAX.min(2 * pause);
        }
        while !self.is_following(index) {
            sleep(STATUS_INTERVAL).await;
        }
        let end = history.shortest_interval().next_open(Stamp(now_ns()), 0);
        sleep(Duration::from_nanos((end.0 + CLOSE_DELAY_NS).saturating_sub(now_ns()))).await;
        match client.update(listing, &mut history).await {
            Ok(()) => {
                send(Ok(history.until(end)));
                info!("{}: the candle history is complete", Escaped(&name));
            }
            Err(cause) => warn!(
                "{}: the candles from before the first mirrored trade are incomplete: {}",
                Escaped(&name),
                Escaped(&cause)
            ),
        }
    }

    fn is_following(&self, index: usize) -> bool {
        let mirrors = self.status.fidelity();
        mirrors.get(index).is_some_and(|it| it.withdrawn.is_none())
    }
}
