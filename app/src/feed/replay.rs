//! `outcry feed replay`, which can write the signals of each update to a file.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use cli_support::Signals;
use cli_support::atomic_file::{DEFAULT_MODE, write_atomically};
use cli_support::progress::Progress;
use history::Value;
use history::read::export::{Format, Schema, Sink, escape_formula};
use history::tables::Kind;
use marketdata::{
    FEED_SOURCES_MAX, FeedCursor, FeedUpdate, Feeds, ObiDepths, Signals as BookSignals,
};
use protocol::feed::FEED_SCALE_MAX;
use protocol::{FeedEvent, FeedState, Stamp};
use recordings::captures::feeds;

const COLUMNS: [(&str, Kind); 12] = [
    ("receive_time", Kind::Time),
    ("venue", Kind::Text),
    ("symbol", Kind::Text),
    ("state", Kind::Text),
    ("event_time", Kind::Time),
    ("update_id", Kind::Integer),
    ("bid", Kind::Amount),
    ("bid_quantity", Kind::Amount),
    ("ask", Kind::Amount),
    ("ask_quantity", Kind::Amount),
    ("microprice", Kind::Amount),
    ("ofi", Kind::Amount),
];

#[derive(Debug, Args)]
#[group(skip)]
pub struct Replay {
    #[command(flatten)]
    recordings: feeds::Replay,
    /// Write a row with the best prices and the signals of each update to this .csv or .parquet file
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Depths of the imbalances in that file: numbers of levels, or bands as in 10bps
    #[arg(long = "obi-depth", alias = "depth", value_name = "DEPTH,…")]
    #[arg(default_value = "5,10,20", requires = "out")]
    depth: ObiDepths,
}

/// Returns `Ok(false)` if something is not as expected.
pub fn replay(args: &Replay, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    let Some(path) = &args.out else {
        return feeds::replay(&args.recordings, &mut |_, _| Ok(()), signals, out);
    };
    let format = format_of(path)?;
    let is_input =
        |it: &PathBuf| it.canonicalize().is_ok_and(|it| Some(it) == path.canonicalize().ok());
    ensure!(
        !args.recordings.files.iter().any(is_input),
        "--out {} is a recording: choose another name",
        path.display()
    );
    let of_depth = |depth| ["bids", "asks", "obi"].map(|it| format!("{it}_{depth}"));
    let names = Vec::from_iter(args.depth.iter().flat_map(of_depth));
    let columns = COLUMNS.into_iter().chain(names.iter().map(|it| (it.as_str(), Kind::Amount)));
    let columns = Vec::from_iter(columns.map(|(name, kind)| (name, kind, true)));
    let schema = Schema { name: "updates", columns, decimals: FEED_SCALE_MAX.into() };
    let written = write_atomically(path, DEFAULT_MODE, |file| {
        let mut rows = RowWriter {
            sink: format.begin(&schema, file.try_clone()?)?,
            depths: args.depth,
            ids: BTreeMap::new(),
            feeds: Feeds::new(),
            cursors: BTreeMap::new(),
            count: 0,
            progress: Progress::always("replay"),
        };
        let is_expected =
            feeds::replay(&args.recordings, &mut |it, now| rows.apply(it, now), signals, out)?;
        rows.progress.end();
        ensure!(!signals.stop.load(Ordering::Acquire), "the replay was stopped");
        ensure!(
            rows.count > 0,
            "no book has a snapshot: add the file with the recording's REST responses"
        );
        rows.sink.end()?;
        Ok((is_expected, rows.count))
    });
    let (is_expected, count) =
        written.with_context(|| format!("{} is not written", path.display()))?;
    writeln!(out, "{count} rows are in {}", path.display())?;
    Ok(is_expected)
}

fn format_of(path: &Path) -> Result<Format> {
    match path.extension().unwrap_or_default().to_ascii_lowercase().to_str() {
        Some("csv") => Ok(Format::Csv),
        Some("parquet") => Ok(Format::Parquet),
        _ => bail!("--out {}: the name must end in .csv or .parquet", path.display()),
    }
}

struct RowWriter {
    sink: Box<dyn Sink>,
    depths: ObiDepths,
    /// The ids in `feeds` of the recording's sources, whose own ids are far apart.
    ids: BTreeMap<u32, u32>,
    feeds: Feeds,
    /// For each source that has been synced.
    cursors: BTreeMap<u32, FeedCursor>,
    count: u64,
    progress: Progress,
}

impl RowWriter {
    fn apply(&mut self, event: &FeedEvent, now: u64) -> Result<()> {
        let (mut event, next) = (event.clone(), self.ids.len() as u32);
        let id = match &mut event {
            FeedEvent::FeedSourceDefined(it) => &mut it.source,
            FeedEvent::FeedStatusChanged(it) => &mut it.source,
            FeedEvent::FeedBookReset(it) => &mut it.source,
            FeedEvent::FeedLevelChanged(it) => &mut it.source,
            FeedEvent::FeedBookCommitted(it) => &mut it.source,
            _ => return Ok(()),
        };
        *id = *self.ids.entry(*id).or_insert(next);
        ensure!(
            *id < FEED_SOURCES_MAX,
            "there are more than {FEED_SOURCES_MAX} books: replay fewer files at once"
        );
        let (id, mut written) = (*id, Ok(()));
        self.feeds.apply(&event, Stamp(now), |source| {
            if (source.state() == FeedState::Synced || self.cursors.contains_key(&id))
                && let Some(update) = self.cursors.entry(id).or_default().next(source, true)
            {
                self.count += 1;
                self.progress.count(self.count, "rows");
                written = write_row(&mut *self.sink, &update, &self.depths, now);
            }
        });
        written
    }
}

/// `now` is when the update became known. For one that waited for a snapshot, that is the snapshot's time.
fn write_row(
    sink: &mut dyn Sink,
    update: &FeedUpdate<'_>,
    depths: &ObiDepths,
    now: u64,
) -> Result<()> {
    // A symbol comes from the recording, and a spreadsheet must not take it for a formula.
    let (venue, symbol) = (update.source.venue_name(), escape_formula(update.source.symbol()));
    let time = |ns: u64| if ns == 0 { Value::None } else { Value::Time(ns.cast_signed()) };
    let mut row = vec![
        time(now),
        Value::Text(&venue),
        Value::Text(&symbol),
        Value::Text(update.state.as_str()),
    ];
    if let Some((book, signals)) = update.book.zip(update.signals(depths)) {
        let BookSignals { price_scale, quantity_scale, best, microprice, imbalances } = signals;
        row.extend([time(book.event_ns), Value::Integer(book.update.cast_signed())]);
        for level in [best.bid, best.ask] {
            row.push(decimal(level.map(|it| it.price.into()), price_scale));
            row.push(decimal(level.map(|it| it.quantity), quantity_scale));
        }
        row.extend([
            decimal(microprice, FEED_SCALE_MAX),
            update.order_flow.map_or(Value::None, Value::Amount),
        ]);
        for (_, totals) in imbalances {
            row.push(decimal(totals.map(|it| it.bids), quantity_scale));
            row.push(decimal(totals.map(|it| it.asks), quantity_scale));
            row.push(
                totals.and_then(|it| it.ratio()).map_or(Value::None, |it| Value::Number(it.0)),
            );
        }
    }
    row.resize(COLUMNS.len() + 3 * depths.iter().count(), Value::None);
    Ok(sink.row(&row)?)
}

fn decimal(units: Option<u128>, scale: u8) -> Value<'static> {
    let factor = 10_i128.pow((FEED_SCALE_MAX - scale).into());
    units
        .and_then(|it| i128::try_from(it).ok()?.checked_mul(factor))
        .map_or(Value::None, Value::Amount)
}
