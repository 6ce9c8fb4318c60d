//! `outcry feed check`: follows live venues, compares each book with fresh snapshots at the same update, and judges
//! whether the feed could be used.
//!
//! A second feed connects a few times, and so gets new snapshots in the way that each venue offers them. It shares nothing
//! with the first one, so a level that the first has got wrong shows as a difference.

mod comparison;
mod trade_ids;
mod usability;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context, Result, anyhow, ensure};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use feed::adapter::{Item, Mark, ParsedMessage, Trade, Venue};
use feed::shell::record::{RecordOptions, RecordingLine};
use feed::shell::tape::BackgroundRecorder;
use feed::shell::{Failure, FeedOptions, Listener};
use live_feed::venues::{Venues, last_trade_ns, run};
use marketdata::{FeedSource, Feeds, venue_name};
use protocol::{FeedEvent, Stamp};
use tracing::info;

pub use self::comparison::Verdict;
use self::comparison::{Comparison, Role};
use self::usability::Usability;
use crate::record::MIB;

/// How often the books are compared.
const ROUNDS: u32 = 3;
/// A round ends after this long, even if a book is not compared yet.
const ROUND_SECONDS_MAX: u64 = 10;
/// After the last round, the time for the next mark price and for trades that are on their way.
const END_TIMEOUT: Duration = Duration::from_secs(6);
/// The most notes that are printed about one book, and about the connections.
const NOTES_MAX: usize = 10;
/// Each round gets a snapshot of each book. More would exceed a venue's rate limit.
const BOOKS_PER_VENUE_MAX: usize = 5;
const FILE_SIZES: RecordOptions =
    RecordOptions { file_bytes_max: 256 * MIB, total_bytes_max: 1_024 * MIB };
const STOP_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// What the two feeds share.
#[derive(Default)]
struct Findings {
    /// In the order of their sources, which is the same in both feeds.
    books: Mutex<Vec<Comparison>>,
    /// The errors and the advice of the feeds, by source. Those about a connection have none.
    notes: Mutex<BTreeMap<Option<u32>, Vec<String>>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // The check ends with that panic.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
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
    let books = Mutex::new(comparisons_of(&options)?);
    let findings = Arc::new(Findings { books, ..Findings::default() });
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    info!("following the books for {seconds} s");

    let followed = Signals::default();
    thread::scope(|scope| {
        let follower = scope.spawn(|| {
            let file = folder.join("followed.gz");
            follow(options, Role::Followed, &findings, &file, &followed)
        });
        let is_stopped = || signals.stop.load(Ordering::Acquire) || follower.is_finished();
        let compared = run_rounds(venues, seconds, &findings, folder, is_stopped)
            .and_then(|()| wait_for_end(venues, &findings, is_stopped));
        followed.stop.store(true, Ordering::Release);
        follower.join().map_err(|_| anyhow!("the feed has panicked"))??;
        compared
    })?;

    let comparisons = lock(&findings.books);
    let width = comparisons.iter().map(|book| book.name.len()).max().unwrap_or(0);
    let mut worst = Verdict::Agrees;
    for book in comparisons.iter() {
        let (verdict, details) = book.verdict();
        writeln!(out, "{:width$}  {:11}  {}", book.name, verdict.as_str(), Escaped(&details))?;
        worst = worst.max(verdict);
    }
    if worst != Verdict::Agrees {
        for note in lock(&findings.notes).values().flatten() {
            writeln!(out, "  {}", Escaped(note))?;
        }
    }
    let advice = match worst {
        Verdict::Agrees | Verdict::NotChecked => "",
        Verdict::Unusable => " Unless your network is the cause, attach them to a bug report.",
        Verdict::Differs => " Attach them to a bug report.",
    };
    writeln!(out, "The raw messages are in {}.{advice}", folder.display())?;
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
    findings: &Arc<Findings>,
    folder: &Path,
    is_stopped: impl Fn() -> bool,
) -> Result<()> {
    let delay_max = Duration::from_millis(venues.settings.delay_max_ms);
    let began = Instant::now();
    for round in 1..=ROUNDS {
        while began.elapsed() < Duration::from_secs(seconds) * round / ROUNDS {
            if is_stopped() {
                return Ok(());
            }
            thread::sleep(STOP_CHECK_INTERVAL);
        }
        info!("comparing with fresh snapshots, {round} of {ROUNDS}");
        lock(&findings.books).iter_mut().for_each(Comparison::begin_round);
        let file = folder.join(format!("fresh-{round}.gz"));
        follow(venues.options()?, Role::Fresh, findings, &file, &Signals::default())?;
        let has_timed_out = lock(&findings.books).iter().any(Comparison::is_in_round);
        lock(&findings.books).iter_mut().for_each(|book| book.time_out(delay_max));
        if has_timed_out && began.elapsed() >= Duration::from_secs(seconds) {
            break;
        }
    }
    Ok(())
}

/// Waits until each feed that has passed so far shows that it still works.
fn wait_for_end(venues: &Venues, findings: &Findings, is_stopped: impl Fn() -> bool) -> Result<()> {
    let options = venues.options()?;
    for (index, (_, venue, symbol)) in books_of(&options).enumerate() {
        let (verdict, _) = lock(&findings.books)[index].verdict();
        if verdict == Verdict::Agrees && !is_stopped() {
            // Only this tells a stream without trades from a market without trades.
            let trade_ns =
                last_trade_ns(&options, &**venue, symbol).map_err(|error| error.to_string());
            lock(&findings.books)[index].usability.expect_at_end(trade_ns);
        }
    }
    let began = Instant::now();
    let is_waiting = || lock(&findings.books).iter().any(|book| book.usability.is_waiting());
    while is_waiting() && began.elapsed() < END_TIMEOUT && !is_stopped() {
        thread::sleep(STOP_CHECK_INTERVAL);
    }
    Ok(())
}

/// The number of its connection, the venue and the symbol of each source. So few books need one connection per market.
fn books_of(options: &FeedOptions) -> impl Iterator<Item = (u32, &Arc<dyn Venue>, &String)> {
    (0..).zip(&options.markets).flat_map(|(connection, market)| {
        market.symbols.iter().map(move |symbol| (connection, &market.venue, symbol))
    })
}

/// Runs one of the two feeds. The fresh one stops itself at the end of its round.
fn follow(
    options: FeedOptions,
    role: Role,
    findings: &Arc<Findings>,
    file: &Path,
    signals: &Signals,
) -> Result<()> {
    let cannot_write = || format!("cannot write {}", file.display());
    let listener = CheckListener {
        role,
        feeds: Feeds::new(),
        connections: books_of(&options)
            .map(|(number, venue, _)| (number, Arc::clone(venue)))
            .collect(),
        findings: Arc::clone(findings),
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
    /// The number and the venue of each source's connection.
    connections: Vec<(u32, Arc<dyn Venue>)>,
    findings: Arc<Findings>,
    recorder: BackgroundRecorder,
    stop: Arc<AtomicBool>,
}

impl CheckListener {
    /// Calls `update` if this is the followed feed.
    fn judge(&self, source: u32, update: impl FnOnce(&mut Usability, &FeedSource)) {
        if self.role == Role::Followed
            && let Some(book) = lock(&self.findings.books).get_mut(source as usize)
            && let Some(source) = self.feeds.source(source)
        {
            update(&mut book.usability, source);
        }
    }

    fn observe(&self, now: u64) {
        for source in self.feeds.sources() {
            self.judge(source.definition().source, |usability, source| {
                usability.observe(now, source);
            });
        }
        if self.role == Role::Fresh
            && !lock(&self.findings.books).iter().any(Comparison::is_in_round)
        {
            self.stop.store(true, Ordering::Release);
        }
    }

    /// The feed reports such a message only as a text, without its connection.
    fn count_if_bad(&self, connection: u32, text: &[u8]) {
        let mut parsed = ParsedMessage::default();
        let is_error = |item: &Item| matches!(item, Item::Rejected { symbol: None, .. });
        for (source, (number, venue)) in (0..).zip(&self.connections) {
            if *number == connection
                && (venue.parse(text, &mut parsed).is_err() || parsed.items.iter().any(is_error))
            {
                self.judge(source, |usability, _| usability.bad_messages += 1);
            }
        }
    }
}

impl Listener for CheckListener {
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        let mut comparisons = lock(&self.findings.books);
        for change in changes {
            self.feeds.apply(change, Stamp(receive_ns), |source| {
                if let Some(book) = comparisons.get_mut(source.definition().source as usize) {
                    book.apply(self.role, change, source);
                }
            });
        }
        drop(comparisons);
        self.observe(receive_ns);
        Ok(())
    }

    fn trade(&mut self, trade: &Trade) -> Result<(), Failure> {
        let connection = self.connections.get(trade.source as usize);
        let has_consecutive_ids =
            connection.is_some_and(|(_, venue)| venue.has_consecutive_trade_ids());
        self.judge(trade.source, |usability, source| {
            usability.add_trade(trade, has_consecutive_ids, source);
        });
        Ok(())
    }

    fn mark(&mut self, mark: &Mark) -> Result<(), Failure> {
        self.judge(mark.source, |usability, source| usability.add_mark(mark, source));
        Ok(())
    }

    fn note(&mut self, source: Option<u32>, note: &str) {
        let name = source.and_then(|source| self.feeds.source(source)).map(FeedSource::name);
        let line = name.map_or_else(|| note.to_owned(), |name| format!("{name}: {note}"));
        let mut notes = lock(&self.findings.notes);
        let of_source = notes.entry(source).or_default();
        if of_source.len() < NOTES_MAX && !of_source.contains(&line) {
            of_source.push(line);
        }
    }

    fn line(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> Result<(), Failure> {
        if let RecordingLine::Text { connection, text } = line {
            self.count_if_bad(*connection, text);
        }
        Ok(self.recorder.write(receive_ns, line)?)
    }

    fn tick(&mut self, now_ns: u64) -> Result<(), Failure> {
        for (book, source) in lock(&self.findings.books).iter_mut().zip(self.feeds.sources()) {
            book.tick(self.role, source);
        }
        self.observe(now_ns);
        Ok(())
    }
}
