//! `outcry feed record`: raw messages with their receive times.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use cli_support::Signals;
use cli_support::escaped::Escaped;
use feed::shell::record::{RecordOptions, Recorder, RecordingLine};
use feed::shell::tape::BackgroundRecorder;
use feed::shell::{Failure, Listener};
use live_feed::generated;
use live_feed::venues::{Venues, run};
use protocol::FeedEvent;
use protocol::feed::{FeedReason, FeedState};
use tracing::{info, warn};

/// The interval between progress lines.
const PROGRESS_INTERVAL_NS: u64 = 10 * 1_000_000_000;
pub const MIB: u64 = 1 << 20;
/// A recording can be read from any of its snapshots, even if the earlier files were deleted.
const SNAPSHOT_EVERY_NS: u64 = 600 * 1_000_000_000;

/// Records until a stop signal. Returns false if some messages were not written.
pub fn record(
    venues: Venues,
    duration: Option<Duration>,
    path: &Path,
    options: RecordOptions,
    signals: &Signals,
    out: &mut dyn Write,
) -> Result<bool> {
    let feed = Venues { refresh_ns: SNAPSHOT_EVERY_NS, ..venues }.options()?;
    let cannot_write = || format!("cannot write {}", path.display());
    let is_generated =
        feed.markets.iter().all(|market| generated::api_of(market.venue.name()).is_some());
    if let Some(duration) = duration.filter(|_| is_generated) {
        let mut recorder = Recorder::create(path, options).with_context(cannot_write)?;
        let written = generated::record(&feed, duration, &mut recorder, signals);
        let saved = recorder.finish().with_context(cannot_write)?;
        written?;
        writeln!(out, "{duration:?} are generated: {saved}")?;
        return Ok(true);
    }
    let tape = BackgroundRecorder::create(path, options).with_context(cannot_write)?;
    let listener = RecordingListener {
        tape,
        counts: Counts::default(),
        reported_ns: 0,
        names: BTreeMap::new(),
        logged: BTreeMap::new(),
    };
    let RecordingListener { tape, counts, .. } = run(feed, duration, listener, signals)?;
    let lost = tape.lost_count();
    let saved = tape.finish().with_context(cannot_write)?;
    let Counts { messages, bytes, responses, opened } = counts;
    writeln!(
        out,
        "received {messages} messages ({bytes} bytes) on {opened} connections, {responses} responses, {lost} not written"
    )?;
    writeln!(out, "{saved}")?;
    Ok(lost == 0)
}

#[derive(Debug, Clone, Copy, Default)]
struct Counts {
    messages: u64,
    bytes: u64,
    responses: u64,
    opened: u64,
}

struct RecordingListener {
    tape: BackgroundRecorder,
    counts: Counts,
    reported_ns: u64,
    /// The names of the sources.
    names: BTreeMap<u32, String>,
    logged: BTreeMap<u32, (FeedState, FeedReason)>,
}

impl RecordingListener {
    fn name(&self, source: u32) -> &str {
        self.names.get(&source).map_or("a source", String::as_str)
    }
}

impl Listener for RecordingListener {
    fn changes(&mut self, _receive_ns: u64, changes: &[FeedEvent]) -> Result<(), Failure> {
        for change in changes {
            match change {
                FeedEvent::FeedSourceDefined(it) => {
                    let name =
                        format!("{}/{} {}", it.venue, it.market, Escaped(it.symbol.as_str()));
                    self.names.insert(it.source, name);
                }
                FeedEvent::FeedStatusChanged(status) => {
                    // Only state and reason are compared, because the counters change all the time.
                    let current = (status.state, status.reason);
                    let is_known = self.logged.insert(status.source, current) == Some(current);
                    if !is_known && !status.reason.is_empty() {
                        let (name, state) = (self.name(status.source), status.state.as_str());
                        warn!("{name} {state}: {}", Escaped(status.reason.as_str()));
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn note(&mut self, source: Option<u32>, note: &str) {
        let note = Escaped(note);
        match source {
            Some(source) => warn!("{}: {note}", self.name(source)),
            None => warn!("{note}"),
        }
    }

    fn wants_descriptions(&self) -> bool {
        true
    }

    fn line(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> Result<(), Failure> {
        let counts = &mut self.counts;
        match *line {
            RecordingLine::Text { text, .. } => {
                counts.messages += 1;
                counts.bytes += text.len() as u64;
            }
            RecordingLine::Response { .. } => counts.responses += 1,
            RecordingLine::Open { url, symbols, .. } => {
                counts.opened += 1;
                let host = url.split('?').next().unwrap_or(url);
                info!("connected to {host} for {}", Escaped(symbols));
            }
            RecordingLine::Close { reason, .. } => warn!("connection lost: {}", Escaped(reason)),
            RecordingLine::Lost { .. } => {}
        }
        Ok(self.tape.write(receive_ns, line)?)
    }

    fn tick(&mut self, now_ns: u64) -> Result<(), Failure> {
        if self.reported_ns == 0 {
            self.reported_ns = now_ns;
        }
        if now_ns.saturating_sub(self.reported_ns) >= PROGRESS_INTERVAL_NS {
            self.reported_ns = now_ns;
            let Counts { messages, bytes, .. } = self.counts;
            info!("{messages} messages, {} MiB", bytes / MIB);
        }
        Ok(())
    }
}
