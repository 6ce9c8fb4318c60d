//! `outcry feed watch`: exact books of live venues, as a table for people or as lines for machines.

use std::collections::VecDeque;
use std::io::{IsTerminal, Write, stdout};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use cli_support::Signals;
use feed::log::{FeedLog, FeedLogOptions};
use feed::shell::clock::now_ns;
use feed::shell::{Failure, FeedOptions, Listener};
use live_feed::venues::run;
use marketdata::Feeds;
use protocol::{FeedEvent, MILLISECOND_NS, Stamp};
use tracing::warn;

use crate::table;

/// The number of notes shown below the table.
const NOTES_MAX: usize = 6;
/// The refresh interval on a terminal, and for other output.
const TERMINAL_EVERY_MS: u64 = 500;
const LINES_EVERY_MS: u64 = 1_000;
/// Clears the screen from the upper left corner on.
const HOME: &str = "\x1b[H\x1b[J";
/// Enters the terminal's alternate screen, and leaves it.
const ENTER: &str = "\x1b[?1049h\x1b[?25l";
const LEAVE: &str = "\x1b[?25h\x1b[?1049l";

/// Watches until a stop signal, or for `duration`. With `data`, it also writes the feed's log there.
pub fn watch(
    options: FeedOptions,
    duration: Option<Duration>,
    is_json: bool,
    interval_ms: Option<u64>,
    data: Option<&Path>,
    signals: &Signals,
) -> Result<()> {
    let log = match data {
        Some(data) => Some(
            FeedLog::open(data, &FeedLogOptions::default(), now_ns())
                .with_context(|| format!("cannot write the feed's log in {}", data.display()))?,
        ),
        None => None,
    };
    if let Some(why) = log.as_ref().and_then(FeedLog::discarded) {
        warn!("the feed's log was damaged and is begun anew: {why}");
    }
    let mode = match (is_json, stdout().is_terminal()) {
        (true, _) => OutputMode::Json,
        (false, true) => OutputMode::Live,
        (false, false) => OutputMode::Table,
    };
    let every_ms = match mode {
        OutputMode::Live => TERMINAL_EVERY_MS,
        OutputMode::Json | OutputMode::Table => LINES_EVERY_MS,
    };
    let every_ns = interval_ms.unwrap_or(every_ms) * MILLISECOND_NS;
    let notes = VecDeque::new();
    let listener =
        WatchListener { mode, every_ns, shown_ns: now_ns(), feeds: Feeds::new(), notes, log };
    let screen = Screen::enter(mode)?;
    let ended = run(options, duration, listener, signals);
    drop(screen);
    let listener = ended?;
    // The last state stays on the terminal.
    listener.print(&table::table(&listener.feeds, &listener.notes, now_ns()), "")
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OutputMode {
    /// A table that is redrawn in place.
    Live,
    /// One table after another.
    Table,
    Json,
}

/// The terminal's alternate screen, which is left when this is dropped.
struct Screen(OutputMode);

impl Screen {
    fn enter(mode: OutputMode) -> Result<Screen> {
        if mode == OutputMode::Live {
            write!(stdout(), "{ENTER}")?;
            stdout().flush()?;
        }
        Ok(Screen(mode))
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        if self.0 == OutputMode::Live {
            let _ = write!(stdout(), "{LEAVE}");
            let _ = stdout().flush();
        }
    }
}

struct WatchListener {
    mode: OutputMode,
    every_ns: u64,
    shown_ns: u64,
    feeds: Feeds,
    notes: VecDeque<String>,
    log: Option<FeedLog>,
}

impl WatchListener {
    /// Writes `before` and then `text`. Does nothing for JSON output.
    fn print(&self, text: &str, before: &str) -> Result<()> {
        if self.mode == OutputMode::Json {
            return Ok(());
        }
        let mut out = stdout().lock();
        write!(out, "{before}{text}")?;
        Ok(out.flush()?)
    }

    fn show(&mut self, now: u64) -> Result<()> {
        match self.mode {
            OutputMode::Live => self.print(&table::table(&self.feeds, &self.notes, now), HOME),
            OutputMode::Table => {
                let text = table::table(&self.feeds, &self.notes, now);
                self.notes.clear();
                self.print(&text, "\n")
            }
            OutputMode::Json => {
                let mut out = stdout().lock();
                for source in self.feeds.sources() {
                    writeln!(out, "{}", table::status(source, now))?;
                }
                Ok(out.flush()?)
            }
        }
    }
}

impl Listener for WatchListener {
    fn changes(&mut self, receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        for change in changes {
            self.feeds.apply(change, Stamp(receive_ns), |_| {});
        }
        if let Some(log) = &mut self.log {
            changes.iter().for_each(|change| log.append(change));
            publish(log, receive_ns)?;
        }
        Ok(())
    }

    fn trade(&mut self, trade: &feed::adapter::Trade) -> Result<(), Failure> {
        self.log.iter_mut().for_each(|log| log.append_trade(trade));
        Ok(())
    }

    fn note(&mut self, source: Option<u32>, note: &str) {
        let source = source.and_then(|it| self.feeds.source(it));
        if self.mode == OutputMode::Json {
            // If the reader has closed the pipe, printing the next state will report it.
            let _ = writeln!(stdout(), "{}", table::note(source, note, now_ns()));
            return;
        }
        if self.notes.len() == NOTES_MAX {
            self.notes.pop_front();
        }
        self.notes.push_back(table::note_line(source, note, now_ns()));
    }

    fn tick(&mut self, now: u64) -> Result<(), Failure> {
        if let Some(log) = &mut self.log {
            publish(log, now)?;
        }
        if now.abs_diff(self.shown_ns) >= self.every_ns {
            self.shown_ns = now;
            self.show(now)?;
        }
        Ok(())
    }
}

/// Retries later if the disk is full. Meanwhile readers see the feed grow stale.
fn publish(log: &mut FeedLog, now: u64) -> Result<(), Failure> {
    match log.publish(now) {
        Err(error) if error.is_retryable() => Ok(()),
        other => Ok(other?),
    }
}
