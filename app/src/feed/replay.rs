//! `outcry feed replay`, which can write the signals of any recorded book to a file.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use clap::Args;
use cli_support::Signals;
use cli_support::atomic_file::{DEFAULT_MODE, write_atomically};
use cli_support::escaped::Escaped;
use feed::update::Detail;
use mirror::{RecordedSource, has_recorded_book};
use recordings::Recording;
use recordings::captures::feeds;

use super::export::{Export, RowOptions, Table, format_of};

const NO_BOOK: &str =
    "the files have neither an order book nor quotes: record a book with `outcry feed record`";

#[derive(Debug, Args)]
#[group(skip)]
pub struct Replay {
    #[command(flatten)]
    recordings: feeds::Replay,
    /// Write a row with the best prices and the signals of each update to this .csv or .parquet file
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    rows: RowOptions,
    /// Also write the venue's trades, to this .csv or .parquet file
    #[arg(long, value_name = "FILE", requires = "out")]
    trades: Option<PathBuf>,
    /// Symbols to read from the files. A single one also names files that have none
    #[arg(long, alias = "symbol", value_delimiter = ',', requires = "out", conflicts_with_all = ["expect", "market"])]
    symbols: Vec<String>,
    /// Time zone of times that have none, as in America/New_York or +03:00; default: UTC
    #[arg(long, value_name = "ZONE", allow_hyphen_values = true, requires = "out")]
    timezone: Option<recordings::Zone>,
    /// Whether a date such as 01/02/2024 has the day or the month first; default: inferred from the files
    #[arg(long, value_name = "dmy|mdy", requires = "out")]
    date_order: Option<recordings::DateOrder>,
    /// Kind and columns of tables, as in trades,time=ts,price=px,quantity=#3; may be repeated; default: recognized
    #[arg(long, value_name = "KIND,ROLE=COLUMN,…", requires = "out")]
    table: Vec<recordings::TableStatement>,
}

/// Returns `Ok(false)` if something is not as expected.
pub fn replay(args: &Replay, signals: &Signals, out: &mut dyn Write) -> Result<bool> {
    let Some(path) = &args.out else {
        return feeds::replay(&args.recordings, &mut |_, _| Ok(()), signals, out);
    };
    let paths = || args.out.iter().chain(&args.trades);
    paths().try_for_each(|path| args.check_output(path))?;
    let trades_path = args.trades.as_ref().map(std::path::absolute).transpose()?;
    ensure!(
        trades_path != Some(std::path::absolute(path)?),
        "--out and --trades name one file: choose two names"
    );
    let written = write_atomically(path, DEFAULT_MODE, |file| {
        let books = Table::of_books(path, file, &args.rows)?;
        let Some(path) = &args.trades else {
            return args.export(Export::new(books, None, args.rows), signals, out);
        };
        let written = write_atomically(path, DEFAULT_MODE, |file| {
            args.export(
                Export::new(books, Some(Table::of_trades(path, file)?), args.rows),
                signals,
                out,
            )
        });
        written.with_context(|| format!("nor is {}", path.display()))
    });
    let (is_expected, counts) =
        written.with_context(|| format!("{} is not written", path.display()))?;
    for (path, count) in paths().zip(counts) {
        writeln!(out, "{count} rows are in {}", path.display())?;
    }
    Ok(is_expected)
}

impl Replay {
    fn check_output(&self, path: &Path) -> Result<()> {
        format_of(path)?;
        let Ok(existing) = path.canonicalize() else { return Ok(()) };
        let is_input =
            |input: &PathBuf| input.canonicalize().is_ok_and(|input| existing.starts_with(input));
        ensure!(
            !self.recordings.files.iter().any(is_input),
            "{} is a recording: choose another name",
            path.display()
        );
        Ok(())
    }

    /// Raw messages are read directly, because they have the venue's own times and ids.
    fn export(
        &self,
        mut export: Export,
        signals: &Signals,
        out: &mut dyn Write,
    ) -> Result<(bool, [u64; 2])> {
        let is_raw =
            self.symbols.is_empty() && self.table.is_empty() && self.recordings.has_raw_messages();
        let is_expected = if is_raw {
            feeds::replay(
                &self.recordings,
                &mut |event, now| export.apply(event, now),
                signals,
                out,
            )?
        } else {
            self.play_recording(&mut export, signals, out)?;
            true
        };
        ensure!(!signals.stop.load(Ordering::Acquire), "the replay was stopped");
        ensure!(export.has_had_book() || is_raw, NO_BOOK);
        ensure!(
            export.has_had_book(),
            "no book has a snapshot: add the file with the recording's REST responses"
        );
        Ok((is_expected, export.end()?))
    }

    fn play_recording(
        &self,
        export: &mut Export,
        signals: &Signals,
        out: &mut dyn Write,
    ) -> Result<()> {
        let options = recordings::Options {
            symbols: self.symbols.clone(),
            timezone: self.timezone.clone(),
            date_order: self.date_order,
            tables: self.table.clone(),
            ..recordings::Options::default()
        };
        let recording = Recording::open(&self.recordings.files, &options)?;
        ensure!(recording.listings().iter().any(has_recorded_book), NO_BOOK);
        recording
            .warnings()
            .iter()
            .chain(recording.caveats())
            .try_for_each(|warning| writeln!(out, "{}", Escaped(warning)))?;
        let mut events = Vec::new();
        let mut sources = Vec::new();
        for (id, listing) in (0..).zip(recording.listings()) {
            let symbol = Escaped(&listing.symbol);
            match listing.detail {
                Detail::Trades => writeln!(out, "{symbol} has no book, and is left out")?,
                Detail::Synthetic => writeln!(
                    out,
                    "{symbol} has no levels behind its quotes, so all depths have one level"
                )?,
                Detail::Levels | Detail::Orders => {}
            }
            sources.push(
                has_recorded_book(listing)
                    .then(|| RecordedSource::define(id, listing, &mut events)),
            );
        }
        for update in
            recording.recorded_updates()?.take_while(|_| !signals.stop.load(Ordering::Relaxed))
        {
            let update = update?;
            sources[update.listing]
                .iter_mut()
                .for_each(|source| source.follow(&update, &mut events));
            events.drain(..).try_for_each(|event| export.apply(&event, update.time.0))?;
        }
        Ok(())
    }
}
