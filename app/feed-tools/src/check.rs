//! `outcry feed check`: follows live venues, and compares each feed with the venue's own answers.
//!
//! The book is compared with that of a second feed, which gets a new snapshot in the way that the venue offers it. The
//! trades and the mark price are compared with the REST API. Besides, the feed must have been `synced` most of the time.

mod book;
mod finding;
mod listener;
mod rest;
mod state;
mod usability;

use std::fs;
use std::io::Write;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::thread::{self, ScopedJoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use feed::shell::clock::now_ns;
use feed::shell::{FeedOptions, Market};
use live_feed::venues::Venues;
use marketdata::venue_name;
use tracing::info;

use self::book::Role;
use self::finding::Finding;
pub use self::finding::Verdict;
use self::state::{Check, CheckedSymbol, lock};
use self::usability::START_TIMEOUT;

/// How long the two feeds have to reach the same update.
const BOOK_TIMEOUT: Duration = Duration::from_secs(10);
/// More would exceed a venue's rate limit.
const BOOKS_PER_VENUE_MAX: usize = 5;

/// Prints a verdict for each book, and returns the worst. The raw messages go to `folder`.
pub fn check(
    venues: &Venues,
    duration: Duration,
    folder: &Path,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<Verdict> {
    let options = venues.options()?;
    let check = Arc::new(Check {
        symbols: symbols_of(&options)?,
        options,
        duration,
        notes: Mutex::default(),
        signals: Signals { stop: Arc::clone(&signals.stop), ..Signals::default() },
    });
    fs::create_dir_all(folder).with_context(|| format!("cannot create {}", folder.display()))?;
    info!("following the books for {duration:?}");
    let verdicts = run(&check, folder)?;

    let names =
        Vec::from_iter(check.symbols.iter().map(|CheckedSymbol { venue, name, .. }| {
            format!("{}:{name}", venue_name(venue.name(), venue.market(), name))
        }));
    let width = names.iter().map(String::len).max().unwrap_or(0);
    let mut worst = Verdict::Agrees;
    for (name, (verdict, details)) in names.iter().zip(verdicts) {
        writeln!(out, "{name:width$}  {:11}  {}", verdict.as_str(), Escaped(&details))?;
        worst = worst.max(verdict);
    }
    if worst != Verdict::Agrees {
        for note in lock(&check.notes).values().flatten() {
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

fn symbols_of(options: &FeedOptions) -> Result<Vec<CheckedSymbol>> {
    let mut checked = Vec::new();
    for Market { venue, symbols } in &options.markets {
        ensure!(
            symbols.len() <= BOOKS_PER_VENUE_MAX,
            "at most {BOOKS_PER_VENUE_MAX} books of {} at a time, because of its rate limit: check the others in another run",
            venue.name()
        );
        for name in symbols.iter().cloned() {
            checked.push(CheckedSymbol { venue: Arc::clone(venue), name, state: Mutex::default() });
        }
    }
    Ok(checked)
}

/// Each feed and each symbol has a thread. Returns each symbol's verdict and its details.
fn run(check: &Arc<Check>, folder: &Path) -> Result<Vec<(Verdict, String)>> {
    let stop = || check.signals.stop.store(true, Ordering::Release);
    let follow =
        |role, file| listener::follow(check, role, &folder.join(file)).inspect_err(|_| stop());
    thread::scope(|scope| {
        let followed = scope.spawn(|| follow(Role::Followed, "followed.gz"));
        let is_usable = |symbol: &CheckedSymbol| symbol.state().usability.since_ns.is_some();
        check.wait(Instant::now(), START_TIMEOUT, || check.symbols.iter().all(is_usable));
        let began = Instant::now();
        let comparisons = Vec::from_iter(check.symbols.iter().map(|symbol| {
            symbol.state().usability.observed_ns = Some(now_ns());
            scope.spawn(move || compare_with_rest(check, symbol, began))
        }));
        check.wait(began, check.duration, || false);
        check.symbols.iter().for_each(|symbol| symbol.state().book.begin());
        let fresh = scope.spawn(|| follow(Role::Fresh, "fresh.gz"));
        let is_compared = |symbol: &CheckedSymbol| !symbol.state().book.is_waiting();
        check.wait(Instant::now(), BOOK_TIMEOUT, || check.symbols.iter().all(is_compared));
        let findings = Vec::from_iter(comparisons.into_iter().map(ScopedJoinHandle::join));
        let verdicts =
            Vec::from_iter(check.symbols.iter().zip(findings).map(|(symbol, findings)| {
                findings.ok().map(|findings| verdict(check, symbol, findings))
            }));
        stop();
        for feed in [followed, fresh] {
            feed.join().ok().context("the feed has panicked")??;
        }
        verdicts.into_iter().collect::<Option<_>>().context("a comparison has panicked")
    })
}

fn compare_with_rest(
    check: &Check,
    symbol: &CheckedSymbol,
    began: Instant,
) -> Vec<(&'static str, Finding)> {
    let mut findings = vec![("trades", rest::compare_trades(check, symbol, began))];
    check.wait(began, check.duration, || false);
    if symbol.state().book.has_snapshot() && !check.is_stopped() {
        findings.extend(rest::compare_mark(check, symbol).map(|finding| ("mark", finding)));
    }
    findings
}

fn verdict(
    check: &Check,
    symbol: &CheckedSymbol,
    of_rest: Vec<(&str, Finding)>,
) -> (Verdict, String) {
    if check.is_stopped() {
        return (Verdict::NotChecked, "the check was stopped".to_owned());
    }
    let state = symbol.state();
    let book = state.book.finding(Duration::from_nanos(check.options.session.delay_max_ns));
    // A venue that cannot be reached, or that rejects the book, shows nothing about the feed. A silent one does.
    if !state.book.has_snapshot() && !state.usability.is_subscribed {
        return (book.verdict(), book.describe("book"));
    }
    let mut details = Vec::from_iter(state.usability.fault());
    let mut verdict = if details.is_empty() { Verdict::Agrees } else { Verdict::Unusable };
    for (subject, finding) in [("book", book)].into_iter().chain(of_rest) {
        verdict = verdict.max(finding.verdict());
        details.push(finding.describe(subject));
    }
    (verdict, details.join("; "))
}
