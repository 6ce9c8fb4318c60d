//! The feed that runs inside `serve`, on its own thread.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

use anyhow::{Context, Result, anyhow};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use config::local::FeedSettings;
use feed::adapter::{Mark, Trade};
use feed::log::{FeedLog, FeedLogOptions};
use feed::shell::clock::now_ns;
use feed::shell::{Failure, FeedOptions, Listener};
use protocol::feed::FeedSourceDefined;
use protocol::{FeedEvent, SECOND_NS, Text};
use tracing::{error, warn};

use crate::mirroring::MirrorFeed;
use crate::venues::{Venues, run};

/// An empty file in the feed's folder: `serve` has written the log, and not a separate process that may return.
const OWN_FEED_MARKER: &str = "own";
/// At most `NOTES_MAX` notes are printed per `NOTES_IN_NS`. Further ones are only counted.
const NOTES_MAX: u32 = 20;
const NOTES_IN_NS: u64 = 60 * SECOND_NS;

/// A feed that owns its log but is not running yet.
pub struct PreparedFeed {
    options: FeedOptions,
    log: FeedLog,
}

impl PreparedFeed {
    /// Opens the feed's log, if the configuration names any sources.
    ///
    /// Errors: settings that do not fit together; another process writes the log.
    pub fn open(data: &Path, settings: &FeedSettings) -> Result<Option<PreparedFeed>> {
        let marker = data.join(bus::FEED_FOLDER).join(OWN_FEED_MARKER);
        if settings.sources.is_empty() {
            // The sources of an earlier start would stay down forever. Readers drop them when a new writer opens the
            // log. If that fails because another process writes it, they are gone already.
            if fs::remove_file(&marker).is_ok() {
                let _ = open_log(data, settings);
            }
            return Ok(None);
        }
        // Validate the options before a log is created.
        let options = Venues::configured(settings).options().context("[feed]")?;
        let mut log = open_log(data, settings)?;
        define_sources(&options, &mut log)?;
        fs::write(&marker, "").with_context(|| format!("cannot write {}", marker.display()))?;
        Ok(Some(PreparedFeed { options, log }))
    }

    pub fn start(self, mut mirrors: Option<MirrorFeed>) -> Result<RunningFeed> {
        let PreparedFeed { mut options, log } = self;
        options.session.is_traded = mirrors.is_some();
        mirrors.iter_mut().for_each(|it| it.set_mark_timeout(options.session.mark_timeout_ns()));
        let signals = Signals::default();
        let stop = Arc::clone(&signals.stop);
        let listener = LogListener {
            log,
            mirrors,
            noted: 0,
            left_out: 0,
            since_ns: now_ns(),
            is_full: false,
            may_be_offline: true,
        };
        let run = move || {
            if let Err(error) = run(options, None, listener, &signals) {
                error!("the feed has ended, the exchange goes on: {error:#}");
            }
        };
        let thread = std::thread::Builder::new().name("feed".to_owned()).spawn(run);
        Ok(RunningFeed { thread: thread.context("cannot start a thread")?, stop })
    }
}

/// The gateway opens before the feed runs. It must know the venues' books by then, or it shows generated ones in their place.
fn define_sources(options: &FeedOptions, log: &mut FeedLog) -> Result<()> {
    let books = options
        .markets
        .iter()
        .flat_map(|market| market.symbols.iter().map(|symbol| (&market.venue, symbol)));
    for ((venue, symbol), source) in books.zip(0..) {
        let defined = FeedSourceDefined {
            source,
            venue: Text::new(venue.name())?,
            market: Text::new(venue.market())?,
            symbol: Text::new(symbol)?,
            price_scale: 0,
            quantity_scale: 0,
            depth_max: options.session.depth_max.try_into()?,
        };
        log.append(&defined.into());
    }
    Ok(log.publish(now_ns())?)
}

pub fn open_log(data: &Path, settings: &FeedSettings) -> Result<FeedLog> {
    const IS_LOCKED: &str =
        "end the process that writes it, or leave feed.sources empty to serve what it writes";
    const NEEDS_ROOM: &str =
        "if the disk is full, lower feed.log_segment_bytes and log.segment_bytes";
    let options = FeedLogOptions {
        segment_bytes: settings.log_segment_bytes,
        log_bytes: settings.log_bytes_max,
    };
    let log = FeedLog::open(data, &options, now_ns()).map_err(|error| {
        let error = anyhow::Error::from(error);
        let is_locked = error
            .chain()
            .any(|cause| matches!(cause.downcast_ref(), Some(store::Error::Locked { .. })));
        let advice = if is_locked {
            IS_LOCKED.to_owned()
        } else {
            format!("it needs {} MiB for each segment: {NEEDS_ROOM}", options.segment_bytes >> 20)
        };
        error.context(format!("cannot write the feed's log in {}: {advice}", data.display()))
    })?;
    if let Some(why) = log.discarded() {
        warn!("the feed's log was damaged and is begun anew: {why}");
    }
    Ok(log)
}

/// A running feed.
pub struct RunningFeed {
    thread: JoinHandle<()>,
    stop: Arc<AtomicBool>,
}

impl RunningFeed {
    /// Stops the feed. Its errors were already logged when they occurred.
    pub fn stop(self) -> Result<()> {
        self.stop.store(true, Ordering::Release);
        self.thread.join().map_err(|_| anyhow!("the feed's thread panicked: this is a bug"))
    }
}

/// Writes the feed's events to its log, and passes them to the mirrors.
struct LogListener {
    log: FeedLog,
    mirrors: Option<MirrorFeed>,
    noted: u32,
    left_out: u64,
    since_ns: u64,
    /// The disk was full at the last attempt.
    is_full: bool,
    /// No venue has sent a book yet, and the log has not named the generated venues.
    may_be_offline: bool,
}

impl LogListener {
    /// Retries later if the disk is full. Meanwhile readers see a silent feed.
    fn publish(&mut self, now_ns: u64) -> Result<(), Failure> {
        match self.log.publish(now_ns) {
            Err(error) if error.is_retryable() => {
                if !std::mem::replace(&mut self.is_full, true) {
                    error!("feed: {error}");
                }
                Ok(())
            }
            other => {
                self.is_full = false;
                Ok(other?)
            }
        }
    }
}

impl Listener for LogListener {
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        self.mirrors.as_mut().map_or(Ok(()), |it| it.changes(receive_ns, changes))?;
        changes.iter().for_each(|change| self.log.append(change));
        if self.may_be_offline {
            self.may_be_offline =
                !changes.iter().any(|change| matches!(change, FeedEvent::FeedBookCommitted(_)));
        }
        self.publish(receive_ns)
    }

    fn trade(&mut self, trade: &Trade) -> Result<(), Failure> {
        self.mirrors.as_mut().map_or(Ok(()), |mirrors| mirrors.trade(trade))?;
        self.log.append_trade(trade);
        Ok(())
    }

    fn mark(&mut self, mark: &Mark) -> Result<(), Failure> {
        Ok(self.mirrors.as_mut().map_or(Ok(()), |it| it.mark(mark))?)
    }

    fn note(&mut self, source: Option<u32>, note: &str) {
        self.noted += 1;
        if self.noted > NOTES_MAX {
            self.left_out += 1;
            return;
        }
        let note = Escaped(note);
        match source.and_then(|id| self.log.feeds().source(id)) {
            Some(source) => {
                let definition = source.definition();
                let (venue, market) = (definition.venue, definition.market);
                warn!("feed: {venue}/{market} {}: {note}", definition.symbol);
            }
            None => warn!("feed: {note}"),
        }
        if source.is_none() && std::mem::take(&mut self.may_be_offline) {
            warn!(
                "feed: no venue has sent a book yet; without a network, start with --feed generated"
            );
        }
    }

    fn tick(&mut self, now_ns: u64) -> Result<(), Failure> {
        if now_ns.abs_diff(self.since_ns) >= NOTES_IN_NS {
            if self.left_out > 0 {
                warn!("feed: {} more notes in the last minute", self.left_out);
            }
            (self.noted, self.left_out, self.since_ns) = (0, 0, now_ns);
        }
        self.publish(now_ns)
    }
}
