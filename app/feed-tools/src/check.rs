//! `outcry feed check`: follows live venues, and compares each book with fresh snapshots at the same update.
//!
//! A second feed connects a few times, and so gets new snapshots in the way that each venue offers them. It shares nothing
//! with the first one, so a level that the first has got wrong shows as a difference.

mod comparison;

use std::io::Write;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context, Result, anyhow, ensure};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use feed::shell::record::{RecordOptions, RecordingLine};
use feed::shell::tape::BackgroundRecorder;
use feed::shell::{Failure, FeedOptions, Listener};
use live_feed::venues::{Venues, run};
use marketdata::{Feeds, venue_name};
use protocol::{FeedEvent, Stamp};
use tracing::info;

pub use self::comparison::Verdict;
use self::comparison::{Comparison, Role};
use crate::record::MIB;

/// How often the books are compared.
const ROUNDS: u32 = 3;
/// A round ends after this long, even if a book is not compared yet.
const ROUND_SECONDS_MAX: u64 = 10;
/// Each round gets a snapshot of each book. More would exceed a venue's rate limit.
const BOOKS_PER_VENUE_MAX: usize = 5;
const FILE_SIZES: RecordOptions =
    RecordOptions { file_bytes_max: 256 * MIB, total_bytes_max: 1_024 * MIB };
const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// The books in the order of their sources. Both feeds have the same.
#[derive(Clone)]
struct Comparisons(Arc<Mutex<Vec<Comparison>>>);

impl Comparisons {
    fn lock(&self) -> MutexGuard<'_, Vec<Comparison>> {
        // The check ends with that panic.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Prints a verdict for each book, and returns the worst. The raw messages go to `folder`.
pub fn check(
    venues: &Venues,
    seconds: u64,
    folder: &Path,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<Verdict> {
    let options = venues.options()?;
    let comparisons = Comparisons(Arc::new(Mutex::new(comparisons_of(&options)?)));
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    info!("following the books for {seconds} s");

    let followed = Signals::default();
    thread::scope(|scope| {
        let follower = scope.spawn(|| {
            let file = folder.join("followed.gz");
            follow(options, Role::Followed, &comparisons, &file, &followed)
        });
        let is_stopped = || signals.stop.load(Ordering::Acquire) || follower.is_finished();
        let compared = run_rounds(venues, seconds, &comparisons, folder, is_stopped);
        followed.stop.store(true, Ordering::Release);
        follower.join().map_err(|_| anyhow!("the feed has panicked"))??;
        compared
    })?;

    let comparisons = comparisons.lock();
    let width = comparisons.iter().map(|book| book.name.len()).max().unwrap_or(0);
    let mut worst = Verdict::Agrees;
    for book in comparisons.iter() {
        let (verdict, details) = book.verdict();
        writeln!(out, "{:width$}  {:11}  {}", book.name, verdict.as_str(), Escaped(&details))?;
        worst = worst.max(verdict);
    }
    writeln!(out, "The raw messages are in {}. Attach them to a bug report.", folder.display())?;
    Ok(worst)
}

fn comparisons_of(options: &FeedOptions) -> Result<Vec<Comparison>> {
    let mut comparisons = Vec::new();
    for market in &options.markets {
        ensure!(
            market.symbols.len() <= BOOKS_PER_VENUE_MAX,
            "at most {BOOKS_PER_VENUE_MAX} books of {} at a time, because of its rate limit: check the others in another run",
            market.venue.name()
        );
        for symbol in &market.symbols {
            let venue = venue_name(market.venue.name(), market.venue.market(), symbol);
            comparisons.push(Comparison::new(format!("{venue}:{symbol}")));
        }
    }
    Ok(comparisons)
}

fn run_rounds(
    venues: &Venues,
    seconds: u64,
    comparisons: &Comparisons,
    folder: &Path,
    is_stopped: impl Fn() -> bool,
) -> Result<()> {
    let began = Instant::now();
    for round in 1..=ROUNDS {
        while began.elapsed() < Duration::from_secs(seconds) * round / ROUNDS {
            if is_stopped() {
                return Ok(());
            }
            thread::sleep(STOP_CHECK_INTERVAL);
        }
        info!("comparing with fresh snapshots, {round} of {ROUNDS}");
        comparisons.lock().iter_mut().for_each(Comparison::begin_round);
        let file = folder.join(format!("fresh-{round}.gz"));
        follow(venues.options()?, Role::Fresh, comparisons, &file, &Signals::default())?;
        comparisons.lock().iter_mut().for_each(Comparison::end_round);
    }
    Ok(())
}

/// Runs one of the two feeds. The fresh one stops itself at the end of its round.
fn follow(
    options: FeedOptions,
    role: Role,
    comparisons: &Comparisons,
    file: &Path,
    signals: &Signals,
) -> Result<()> {
    let cannot_write = || format!("cannot write {}", file.display());
    let listener = CheckListener {
        role,
        feeds: Feeds::new(),
        comparisons: comparisons.clone(),
        recorder: BackgroundRecorder::create(file, FILE_SIZES).with_context(cannot_write)?,
        stop: Arc::clone(&signals.stop),
    };
    let seconds = (role == Role::Fresh).then_some(ROUND_SECONDS_MAX);
    run(options, seconds, listener, signals)?.recorder.finish().with_context(cannot_write)
}

struct CheckListener {
    role: Role,
    /// The books as the readers of a feed get them.
    feeds: Feeds,
    comparisons: Comparisons,
    recorder: BackgroundRecorder,
    stop: Arc<AtomicBool>,
}

impl Listener for CheckListener {
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        let mut comparisons = self.comparisons.lock();
        for change in changes {
            self.feeds.apply(change, Stamp(receive_ns), |source| {
                if let Some(book) = comparisons.get_mut(source.definition().source as usize) {
                    book.apply(self.role, change, source);
                }
            });
        }
        if self.role == Role::Fresh && !comparisons.iter().any(Comparison::is_in_round) {
            self.stop.store(true, Ordering::Release);
        }
        Ok(())
    }

    fn line(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> Result<(), Failure> {
        Ok(self.recorder.write(receive_ns, line)?)
    }
}
