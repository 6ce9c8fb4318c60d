//! `outcry feed replay --out`: writes the signals of any recorded book to a file.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::atomic_file::write_atomically;
use cli_support::escaped::Escaped;
use feed::update::Detail;
use mirror::{RecordedSource, has_recorded_book};
use recordings::Recording;
use recordings::captures::feeds;

use crate::export::{Export, RowOptions, Table, format_of};

const NO_BOOK: &str =
    "the files have neither an order book nor quotes: record a book with `outcry feed record`";

/// Recordings, and how to read those that are no raw messages.
pub struct Input<'a> {
    pub recordings: &'a feeds::Replay,
    pub options: recordings::Options,
}

/// Writes the books to `path`, and the trades to `trades`. Returns false if something is not as expected.
pub fn write_tables(
    input: &Input<'_>,
    path: &Path,
    trades: Option<&Path>,
    rows: RowOptions,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    let paths = || std::iter::once(path).chain(trades);
    paths().try_for_each(|path| input.check_output(path))?;
    let trades_path = trades.map(std::path::absolute).transpose()?;
    ensure!(
        trades_path != Some(std::path::absolute(path)?),
        "--out and --trades name one file: choose two names"
    );
    let written = write_atomically(path, |file| {
        let books = Table::of_books(path, file, &rows)?;
        let Some(path) = trades else {
            return input.export(Export::new(books, None, rows), signals, out);
        };
        let written = write_atomically(path, |file| {
            input.export(
                Export::new(books, Some(Table::of_trades(path, file)?), rows),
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

impl Input<'_> {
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
        let is_raw = self.options.symbols.is_empty()
            && self.options.tables.is_empty()
            && self.recordings.has_raw_messages();
        let is_expected = if is_raw {
            feeds::replay(
                self.recordings,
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
        let recording = Recording::open(&self.recordings.files, &self.options)?;
        ensure!(recording.listings().iter().any(has_recorded_book), NO_BOOK);
        recording
            .warnings()
            .iter()
            .chain(&recording.caveats())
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
