//! `outcry feed replay`: plays feed recordings through the code that maintains live books.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crate::messages::{MarketOption, Player, Recordings};
use anyhow::{Context, Result, ensure};
use clap::Args;
use cli_support::escaped::Escaped;
use cli_support::{Signals, build_profile};
use feed::adapter::{Action, Depth, Note, ParsedMessage, Quote, Sink, Trade};
use feed::book::Scales;
use feed::decimal::Decimal;
use feed::normalizer::SeenTrades;
use feed::session::{SOURCES_MAX, SessionOptions, Source};
use marketdata::OBI_LEVELS;
use protocol::Side;
use protocol::feed::{FeedEvent, FeedMarket, FeedSourceDefined, FeedSymbol, FeedVenue};

mod expect;

pub use expect::Expectations;

/// The maximum number of diagnostics that are printed individually; further ones are only counted.
const NOTES_MAX: u64 = 1_000;
/// A longer wait is split into sleeps of this length, so that a signal can end it.
const SLEEP_MAX: Duration = Duration::from_millis(50);

#[derive(Debug, Args)]
pub struct Replay {
    /// Recordings from `feed record`, or raw captures of other tools (plain or .gz); merged by
    /// receive time. With --out, any recordings that have a book or quotes
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Replay speed, as a multiple of real time (0.5, 1, 20), or max
    #[arg(long, default_value = "max", value_name = "X")]
    pub speed: String,
    /// Binance market of the messages; default: detected from the recording
    #[arg(long = "binance-market", value_enum)]
    pub market: Option<MarketOption>,
    /// Compare with EXPECTED.obi.csv.gz and EXPECTED.summary.json; exit with 1 unless every row and
    /// the final books match
    #[arg(long, value_name = "EXPECTED")]
    pub expect: Option<PathBuf>,
}

impl Replay {
    /// Whether the files are raw messages of a venue, or the flags say so.
    pub fn has_raw_messages(&self) -> bool {
        self.expect.is_some()
            || self.market.is_some()
            || Recordings::open(&self.files, None).is_ok_and(|mut files| files.read_next().is_ok())
    }
}

/// Gets each trade, and each change of a book or of its state, with the time of the message that caused it.
pub type OnChange<'a> = &'a mut dyn FnMut(&FeedEvent, u64) -> Result<()>;

/// Plays the files. Returns `Ok(false)` if something is not as expected.
pub fn replay(
    args: &Replay,
    on_change: OnChange<'_>,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    let pace = Pace::new(&args.speed)?;
    let expectations = args.expect.as_deref().map(Expectations::open).transpose()?;
    let recordings = Recordings::open(&args.files, args.market)?;
    play(recordings, pace, (expectations, on_change), signals, out)
}

/// Like [`replay`], for recordings that are already open.
pub fn play(
    mut recordings: Recordings,
    mut pace: Pace,
    (expectations, on_change): (Option<Expectations>, OnChange<'_>),
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    let mut player = Player::new(SessionOptions::replay());
    let mut sink = ReplaySink {
        expectations,
        on_change,
        out,
        notes: 0,
        error: None,
        sources: BTreeMap::new(),
        seen_trades: BTreeMap::new(),
        now: 0,
    };
    let (begin, mut messages) = (Instant::now(), 0_u64);
    while let Some(recorded) = recordings.read_next()? {
        if signals.stop.load(Ordering::Relaxed) {
            break;
        }
        pace.wait(recorded.receive_ns, signals);
        messages += 1;
        sink.now = recorded.receive_ns;
        player.play(&recorded, recordings.connections(), &mut sink);
        if let Some(error) = sink.error.take() {
            return Err(error);
        }
    }
    let elapsed = begin.elapsed();
    let ReplaySink { expectations, notes, .. } = sink;
    if notes > NOTES_MAX {
        writeln!(out, "… and {} more", notes - NOTES_MAX)?;
    }
    for remark in recordings.warnings() {
        writeln!(out, "{remark}")?;
    }
    let sources = player.sessions().flat_map(|session| {
        let (venue, market) = (session.venue().name(), session.venue().market());
        session.sources().iter().map(move |source| (venue, market, source))
    });
    for (venue, market, source) in sources {
        print_source(venue, market, source, out)?;
    }
    let unreadable: u64 = player.sessions().map(|session| session.rejected()).sum();
    let rate = u128::from(messages) * 1_000_000_000 / elapsed.as_nanos().max(1);
    if let Some(notice) = build_profile::NOTICE {
        writeln!(out, "{notice}")?;
    }
    writeln!(
        out,
        "{messages} messages, {unreadable} unreadable, in {} ms ({rate} a second)",
        elapsed.as_millis()
    )?;
    match expectations {
        Some(expectations) => {
            let sources = player.sessions().flat_map(|session| session.sources());
            expectations.judge(sources, out)
        }
        None => Ok(true),
    }
}

/// Prints one line with the state and counters of a source, and one with its book.
fn print_source(venue: &str, market: &str, source: &Source, out: &mut dyn Write) -> Result<()> {
    let counts = source.counts();
    let state = match source.reason() {
        "" => source.state().to_string(),
        reason => format!("{} ({})", source.state(), Escaped(reason)),
    };
    writeln!(
        out,
        "{venue} {market} {}: {state}; {} messages, {} depth, {} applied, {} stale, {} repeated, \
         {} gaps, {} resyncs, {} crossed, {} trades ({} missed), {} quotes",
        Escaped(source.symbol()),
        counts.messages,
        counts.depths,
        counts.applied,
        counts.stale,
        counts.repeated,
        counts.gaps,
        counts.resyncs,
        counts.crossed,
        counts.trades,
        counts.trades_missed,
        counts.quotes,
    )?;
    let Some(committed) = source.committed() else { return Ok(()) };
    let scales = source.book().scales();
    let [bid, ask] = [Side::Buy, Side::Sell].map(|side| best(source, side, scales));
    write!(out, "  at {}: bid {bid}, ask {ask}", committed.update)?;
    if let Some(imbalances) = source.book().imbalances() {
        for (levels, imbalance) in OBI_LEVELS.iter().zip(imbalances) {
            let ratio = imbalance.ratio().map_or_else(|| "–".to_owned(), |it| it.to_string());
            write!(out, ", OBI{levels} {ratio}")?;
        }
    }
    writeln!(out)?;
    Ok(())
}

fn best(source: &Source, side: Side, scales: Scales) -> String {
    let Some((price, quantity)) = source.book().best(side) else { return "none".into() };
    let quantity = Decimal { digits: quantity, places: scales.quantity };
    format!("{quantity} @ {}", Decimal { digits: price.into(), places: scales.price })
}

/// A sink that prints diagnostics, and checks each book against the expected results.
struct ReplaySink<'a> {
    expectations: Option<Expectations>,
    on_change: OnChange<'a>,
    out: &'a mut dyn Write,
    notes: u64,
    error: Option<anyhow::Error>,
    sources: BTreeMap<u32, FeedSourceDefined>,
    /// Two connections can have the same book.
    seen_trades: BTreeMap<(FeedVenue, FeedMarket, FeedSymbol), SeenTrades>,
    now: u64,
}

impl Sink for ReplaySink<'_> {
    fn change(&mut self, change: FeedEvent) {
        self.error = self.error.take().or_else(|| (self.on_change)(&change, self.now).err());
        if let FeedEvent::FeedSourceDefined(defined) = change
            && self.sources.len() < SOURCES_MAX
        {
            self.sources.insert(defined.source, defined);
        }
    }

    fn trade(&mut self, trade: &Trade) {
        let Some(source) = self.sources.get(&trade.source) else { return };
        let seen =
            self.seen_trades.entry((source.venue, source.market, source.symbol)).or_default();
        if let Some(record) = seen.record(trade) {
            self.change(record.into());
        }
    }

    fn action(&mut self, _action: Action) {}

    fn note(&mut self, source: Option<u32>, note: Note<'_>) {
        self.notes += 1;
        if self.notes > NOTES_MAX {
            return;
        }
        let symbol = source
            .and_then(|id| self.sources.get(&id))
            .map_or("–", |source| source.symbol.as_str());
        let note = note.to_string();
        let written = writeln!(self.out, "{} {}: {}", self.now, Escaped(symbol), Escaped(&note));
        self.error = self.error.take().or(written.err().map(anyhow::Error::from));
    }

    fn applied(&mut self, source: &Source, depth: &Depth, parsed: &ParsedMessage) {
        if let Some(expectations) = &mut self.expectations {
            let judged = expectations.applied(source, depth, parsed, &mut *self.out);
            self.error = self.error.take().or(judged.err());
        }
    }

    fn quote(&mut self, quote: &Quote) {
        if let Some(expectations) = &mut self.expectations {
            expectations.quoted(quote);
        }
    }
}

/// Paces a replay at a given speed.
#[derive(Debug)]
pub struct Pace {
    /// In thousandths. `None` means as fast as possible.
    speed: Option<u64>,
    begin: Option<(Instant, u64)>,
}

impl Pace {
    pub fn new(text: &str) -> Result<Pace> {
        if text == "max" {
            return Ok(Pace { speed: None, begin: None });
        }
        let speed = Decimal::parse(text.as_bytes()).and_then(|it| it.price_at_scale(3).ok());
        let speed = speed.filter(|&it| it > 0);
        let speed =
            speed.with_context(|| format!("--speed {text} is no number above 0, nor max"))?;
        ensure!(speed <= 1_000_000_000, "--speed {text}: use max");
        Ok(Pace { speed: Some(speed), begin: None })
    }

    /// Sleeps until the event that was received at `receive_ns` is due.
    fn wait(&mut self, receive_ns: u64, signals: &Signals) {
        let Some(speed) = self.speed else { return };
        let (begin, first_ns) = *self.begin.get_or_insert((Instant::now(), receive_ns));
        let recorded = u128::from(receive_ns.saturating_sub(first_ns));
        let due = u64::try_from(recorded * 1_000 / u128::from(speed)).unwrap_or(u64::MAX);
        let due = Duration::from_nanos(due);
        while !signals.stop.load(Ordering::Relaxed) {
            let Some(rest) = due.checked_sub(begin.elapsed()).filter(|it| !it.is_zero()) else {
                return;
            };
            std::thread::sleep(rest.min(SLEEP_MAX));
        }
    }
}
