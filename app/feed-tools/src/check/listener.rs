//! Passes what a feed delivers to the comparisons, and saves its raw messages.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result};
use feed::adapter::{Cause, Mark, Trade};
use feed::shell::record::{RecordOptions, RecordingLine};
use feed::shell::tape::BackgroundRecorder;
use feed::shell::{Failure, Listener};
use live_feed::venues::run;
use marketdata::{FeedSource, Feeds};
use protocol::feed::FEED_SCALE_MAX;
use protocol::{FeedEvent, Stamp};

use super::book::Role;
use super::finding::Finding;
use super::state::{Check, lock};
use crate::record::MIB;

/// The most notes that are kept about one book, and about the connections.
const NOTES_MAX: usize = 10;
/// The most trades and mark prices that are kept of one symbol. A venue's list of trades is far shorter.
const KEPT_MAX: usize = 16_384;
const FILE_SIZES: RecordOptions =
    RecordOptions { file_bytes_max: 256 * MIB, total_bytes_max: None };

/// Runs one of the two feeds until the signal to stop.
pub(super) fn follow(check: &Arc<Check>, role: Role, file: &Path) -> Result<()> {
    let cannot_write = || format!("cannot write {}", file.display());
    let recorder = BackgroundRecorder::create(file, FILE_SIZES).with_context(cannot_write)?;
    let listener = CheckListener { role, feeds: Feeds::new(), check: Arc::clone(check), recorder };
    let listener = run(check.options.clone(), None, listener, &check.signals)?;
    listener.recorder.finish().with_context(cannot_write)?;
    Ok(())
}

struct CheckListener {
    role: Role,
    /// The books as the readers of a feed get them.
    feeds: Feeds,
    check: Arc<Check>,
    recorder: BackgroundRecorder,
}

impl Listener for CheckListener {
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        for change in changes {
            self.feeds.apply(change, Stamp(receive_ns), |source| {
                let symbol = &self.check.symbols[source.definition().source as usize];
                symbol.state().book.apply(self.role, change, source, &*symbol.venue);
            });
        }
        self.tick(receive_ns)
    }

    fn trade(&mut self, trade: &Trade) -> Result<(), Failure> {
        let mut state = self.check.symbols[trade.source as usize].state();
        if self.role == Role::Followed
            && let Some(trade) = state.seen_trades.record(trade)
        {
            state.trades.insert(trade.id, trade);
            if state.trades.len() > KEPT_MAX {
                state.trades.pop_first();
            }
        }
        Ok(())
    }

    fn mark(&mut self, mark: &Mark) -> Result<(), Failure> {
        if self.role == Role::Followed {
            let marks = &mut self.check.symbols[mark.source as usize].state().marks;
            marks.truncate(KEPT_MAX - 1);
            marks.push_front(mark.prices.mark.at_scale(FEED_SCALE_MAX).unwrap_or(0));
        }
        Ok(())
    }

    fn cause(&mut self, source: u32, cause: Cause) {
        let mut state = self.check.symbols[source as usize].state();
        match cause {
            // The feed repairs such a book, so no later comparison would show it.
            Cause::WrongBook { evidence } => state.book.end(Finding::Differs(evidence)),
            _ if self.role == Role::Fresh => {}
            Cause::WiderScales { update } => _ = state.book.widening_updates.insert(update),
            Cause::NoSnapshot => state.usability.was_silent = true,
            Cause::Resubscribed => state.book.is_resubscribed = true,
            Cause::TooManyDecimals => {}
        }
    }

    fn note(&mut self, source: Option<u32>, note: &str) {
        let name = source.and_then(|source| self.feeds.source(source)).map(FeedSource::name);
        let line = name.map_or_else(|| note.to_owned(), |name| format!("{name}: {note}"));
        let mut notes = lock(&self.check.notes);
        let of_source = notes.entry(source).or_default();
        if of_source.len() < NOTES_MAX && !of_source.contains(&line) {
            of_source.push(line);
        }
    }

    fn line(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> Result<(), Failure> {
        Ok(self.recorder.write(receive_ns, line)?)
    }

    fn tick(&mut self, now_ns: u64) -> Result<(), Failure> {
        if self.role == Role::Followed {
            for source in self.feeds.sources() {
                let symbol = &self.check.symbols[source.definition().source as usize];
                symbol.state().usability.observe(now_ns, source);
            }
        }
        Ok(())
    }
}
