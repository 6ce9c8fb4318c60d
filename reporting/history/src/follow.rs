//! Follows the event log and writes its events into the tables, one batch at a time.
//!
//! A batch and the log position after it are written in one transaction. So after any crash the tables
//! continue where they are, and each event is in them exactly once.

use std::mem::{Discriminant, discriminant};
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use bus::{EventReader, HistoryMismatch, LogMatch, Readers};
use store::reader::Cursor;
use store::{CursorKind, CursorsReader, Identity, ReaderSlot, Reporter};

use crate::buffer::TableBuffer;
use crate::database::Database;
use crate::error::Error;
use crate::initial_state::InitialState;
use crate::pacer::Pacer;
use crate::rejected::CommandReader;
use crate::save::{self, Progress};
use crate::target::Target;

/// A batch is written when it has this many rows. Each batch rewrites the last page of every account and symbol, so
/// large ones cost less.
const ROWS_MAX: usize = 400_000;
/// A batch is also written when it is this old, and the log has no further events.
const BATCH_TIME: Duration = Duration::from_millis(500);
/// A batch in which only time has passed is written when it is this old.
const QUIET_TIME: Duration = Duration::from_secs(10);
/// The most events that are read between two checks of the clock.
const EVENTS_MAX: usize = 20_000;
/// The interval between two checks for new events.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The shortest and the longest pause between attempts to reach a database.
const RETRY_MIN: Duration = Duration::from_millis(200);
const RETRY_MAX: Duration = Duration::from_secs(30);

const REGISTRATION_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The number of retries for a log that cannot be read.
const LOG_FAILURES_MAX: u32 = 5;

/// The log that is reported on.
pub struct Source {
    pub readers: Readers,
    pub identity: Identity,
    /// Nobody writes the logs, so they are read to their end.
    pub is_over: bool,
    /// The node may be recovering, or be behind another node that has written the tables.
    pub may_lag: bool,
    /// The logs are in memory, so a power failure cannot leave only a part of them.
    pub in_memory: bool,
    /// `DIR/reporters`.
    pub reporters: PathBuf,
}

/// The host's instruction to the reporter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Directive {
    Continue,
    /// Nothing more will be published. Read everything, then stop.
    Finish,
    /// Stop at once. The next start continues from there.
    Stop,
}

/// The progress of a report, and the work that was done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReportStats {
    pub progress: Progress,
    /// Rows that were written or replaced.
    pub rows: u64,
}

/// The process that runs the reporter.
pub trait ReportHost {
    fn directive(&self) -> Directive;
    /// Logs a message for the operator.
    fn log(&mut self, text: &str);
    /// Reports the progress of a long catch-up: positions in the event log, and the last command.
    fn progress(&mut self, done: u64, all: u64, sequence: u64);
    /// The exchange's state at the start of the remaining log, or `None` if the log is complete.
    fn initial_state(
        &mut self,
    ) -> Result<Option<InitialState>, Box<dyn std::error::Error + Send + Sync>>;
}

/// Writes the tables until the host stops it, or to the end of a log that nobody writes. It waits for a
/// database that is unavailable.
///
/// Fails on errors that waiting does not fix.
pub fn follow(
    source: &Source,
    target: &Target,
    host: &mut dyn ReportHost,
) -> Result<ReportStats, Error> {
    let (storage, name) = (&source.readers.storage, target.name());
    let reporter = Reporter::register(storage, &source.reporters, source.identity, name)?;
    // Held even while the database is unavailable, so that the exchange leaves its cursors in place.
    let slot = source.readers.claim(reporter.position().events_position);
    let has_worked = !source.is_over && reporter.position().sequence > 0;
    let mut follower = LogFollower {
        source,
        reporter,
        slot,
        pacer: Pacer::new(source.readers.cursors.clone()),
        rows: 0,
        has_worked,
        logged: Vec::new(),
        log_failures: 0,
        registration_checked: Instant::now(),
    };
    let mut wait = RETRY_MIN;
    loop {
        let outcome = follower.run(target, host);
        let error = match outcome {
            Err(error)
                if host.directive() == Directive::Continue && follower.should_retry(&error) =>
            {
                error
            }
            outcome => return outcome,
        };
        if !follower.logged.contains(&discriminant(&error)) {
            follower.logged.push(discriminant(&error));
            wait = RETRY_MIN;
            host.log(&format!("{error}. Retrying; nothing is lost meanwhile"));
        }
        let until = Instant::now() + wait;
        while host.directive() == Directive::Continue && Instant::now() < until {
            follower.check_not_forgotten(target)?;
            thread::park_timeout(POLL_INTERVAL);
        }
        wait = RETRY_MAX.min(wait * 2);
    }
}

struct LogFollower<'a> {
    source: &'a Source,
    reporter: Reporter,
    slot: Option<ReaderSlot>,
    pacer: Pacer,
    rows: u64,
    /// The database has accepted this report before.
    has_worked: bool,
    /// The kinds of error that were logged since the last write.
    logged: Vec<Discriminant<Error>>,
    /// Consecutive failures to read the log.
    log_failures: u32,
    registration_checked: Instant,
}

impl LogFollower<'_> {
    /// A report that was given up must end, because its reader slot holds the log too.
    fn check_not_forgotten(&mut self, target: &Target) -> Result<(), Error> {
        if self.registration_checked.elapsed() < REGISTRATION_CHECK_INTERVAL {
            return Ok(());
        }
        self.registration_checked = Instant::now();
        let Source { readers, reporters, .. } = self.source;
        if store::reporters::is_forgotten(readers.storage.as_ref(), reporters, target.name()) {
            return Err(Error::Forgotten { database: target.name().to_owned() });
        }
        Ok(())
    }

    /// Whether to retry. A restarting exchange may truncate and rewrite the log under the reader.
    fn should_retry(&mut self, error: &Error) -> bool {
        let is_of_log = matches!(error, Error::Log(_)) && !self.source.is_over;
        self.log_failures += u32::from(is_of_log);
        let is_denied = matches!(error, Error::Denied { .. });
        let is_ahead = matches!(error, Error::Mismatch { found: LogMatch::Ahead, .. });
        error.is_transient()
            || is_ahead && self.source.may_lag
            || is_denied && self.has_worked
            || is_of_log && self.log_failures <= LOG_FAILURES_MAX
    }

    /// Continues from the position that the tables have reached.
    fn run(&mut self, target: &Target, host: &mut dyn ReportHost) -> Result<ReportStats, Error> {
        let mut database = target.open()?;
        database.prepare()?;
        let mut state = ReportState::find(self.source, database.as_mut(), host)?;
        state.reader.stop_at_fence();
        let mut durable_limit = DurableLimit::new(self.source, state.reader.position());
        let (mut since, mut written) = (None, Instant::now());
        loop {
            let directive = host.directive();
            if directive == Directive::Stop {
                return Ok(self.done(&state));
            }
            self.check_not_forgotten(target)?;
            let is_last = directive == Directive::Finish || self.source.is_over;
            let limit = durable_limit.limit(is_last);
            let (buffer, reader) = (&mut state.buffer, &mut state.reader);
            let read = reader.poll_below(limit, EVENTS_MAX, |seen| {
                self.pacer.step();
                buffer.fold(seen.event, seen.command);
                Ok(())
            });
            let has_read = read.map_err(|error| {
                let known = of_log(&*error, database.name(), state.progress.sequence);
                known.unwrap_or_else(|| Error::Log(error.into()))
            })?;
            let rows = state.buffer.len();
            if rows > 0 {
                since.get_or_insert_with(Instant::now);
            }
            let is_old = |since: Instant| since.elapsed() >= BATCH_TIME;
            let is_due = rows >= ROWS_MAX
                || !has_read && since.is_some_and(is_old)
                || written.elapsed() >= QUIET_TIME
                || is_last && !has_read;
            if is_due && self.write(&mut state, database.as_mut())? {
                (since, written) = (None, Instant::now());
                (self.log_failures, self.has_worked) = (0, true);
                if !std::mem::take(&mut self.logged).is_empty() {
                    host.log(&format!("{} is written again", database.name()));
                }
                host.progress(state.reader.position(), limit, state.progress.sequence);
            }
            if !has_read {
                if is_last {
                    return Ok(self.done(&state));
                }
                thread::park_timeout(POLL_INTERVAL);
            }
        }
    }

    fn done(&self, state: &ReportState) -> ReportStats {
        ReportStats { progress: state.progress, rows: self.rows }
    }

    /// Writes the buffered rows if they end with a complete command. Retention may then remove that part of the
    /// log.
    fn write(
        &mut self,
        state: &mut ReportState,
        database: &mut dyn Database,
    ) -> Result<bool, Error> {
        let ReportState { buffer, reader, commands, progress, is_empty } = state;
        let Some(Cursor { sequence, hash }) = reader.cursor() else { return Ok(false) };
        if sequence <= progress.sequence && !*is_empty {
            return Ok(false);
        }
        commands.fill(&mut buffer.rejections, &buffer.names, sequence)?;
        let next = Progress { sequence, hash, stamp: buffer.stamp, ..*progress };
        let (from, rows) = ((!*is_empty).then_some(progress.sequence), buffer.len());
        save::write(buffer, database, Some(&mut self.pacer), from, &next)?;
        self.rows += rows as u64;
        (*progress, *is_empty) = (next, false);
        let positions = (reader.position(), commands.position());
        self.reporter.set_position(positions, sequence, next.stamp.0)?;
        if let Some(slot) = &self.slot {
            slot.set_position(positions.0, sequence, hash);
        }
        Ok(true)
    }
}

/// The reporter's state: what is in the tables, and what is buffered for them.
struct ReportState {
    buffer: TableBuffer,
    reader: EventReader,
    commands: CommandReader,
    progress: Progress,
    /// Nothing is in the tables yet.
    is_empty: bool,
}

impl ReportState {
    fn find(
        source: &Source,
        database: &mut dyn Database,
        host: &mut dyn ReportHost,
    ) -> Result<ReportState, Error> {
        let log_id = source.identity.cluster;
        let Some(progress) = save::progress(database)? else {
            return ReportState::begin(source, log_id, database, host);
        };
        let found = progress.fingerprint().compare(&source.readers);
        Error::check(found.map_err(|error| Error::Log(error.into()))?, database.name())?;
        let Progress { sequence, hash, .. } = progress;
        let reader = EventReader::after(&source.readers, Cursor { sequence, hash });
        let reader = reader.map_err(|error| {
            of_log(&*error, database.name(), sequence).unwrap_or_else(|| Error::Log(error.into()))
        })?;
        let commands = CommandReader::from(&source.readers, sequence + 1)?;
        let buffer = save::load(database, &progress)?;
        Ok(ReportState { buffer, reader, commands, progress, is_empty: false })
    }

    fn begin(
        source: &Source,
        log_id: u128,
        database: &mut dyn Database,
        host: &mut dyn ReportHost,
    ) -> Result<ReportState, Error> {
        let mut buffer = TableBuffer::default();
        let Some(beginning) = host.initial_state().map_err(Error::Log)? else {
            let reader = EventReader::from_start(&source.readers);
            let reader = reader.map_err(|error| Error::Log(error.into()))?;
            let commands = CommandReader::from(&source.readers, 1)?;
            let progress = Progress { log_id, first_sequence: 1, ..Progress::default() };
            return Ok(ReportState { buffer, reader, commands, progress, is_empty: true });
        };
        let (cursor, stamp) = (beginning.cursor, beginning.stamp);
        let Cursor { sequence, hash } = cursor;
        let progress = Progress { log_id, first_sequence: sequence + 1, sequence, hash, stamp };
        beginning.fold_into(&mut buffer);
        let reader = EventReader::after(&source.readers, cursor);
        let reader = reader.map_err(|error| Error::Log(error.into()))?;
        let commands = CommandReader::from(&source.readers, sequence + 1)?;
        save::write(&mut buffer, database, None, None, &progress)?;
        Ok(ReportState { buffer, reader, commands, progress, is_empty: false })
    }
}

/// Interprets a failure to read the log at the tables' position.
fn of_log(
    error: &(dyn std::error::Error + Send + Sync + 'static),
    database: &str,
    sequence: u64,
) -> Option<Error> {
    let mut cause: Option<&(dyn std::error::Error + 'static)> = Some(error);
    while let Some(error) = cause {
        let database = database.to_owned();
        if let Some(store::Error::Vanished { first_sequence, .. }) = error.downcast_ref() {
            return Some(Error::Gap { database, sequence, first: *first_sequence });
        }
        if error.is::<HistoryMismatch>() {
            return Some(Error::Mismatch { database, found: LogMatch::OtherHistory });
        }
        cause = error.source();
    }
    None
}

/// The position up to which the log may be read. Events that are not yet durable may be lost in a power
/// failure and replaced by others, so the tables must not contain them.
struct DurableLimit {
    cursors: CursorsReader,
    in_memory: bool,
    /// The position up to which reading is safe.
    limit: u64,
    /// A position in the event log, and the position of the command log that must be durable for it.
    next: Option<(u64, u64)>,
}

impl DurableLimit {
    /// `read` is the position that the report has reached. A reader would take a lower limit for a truncation.
    fn new(source: &Source, read: u64) -> DurableLimit {
        let cursors = source.readers.cursors.clone();
        DurableLimit { cursors, in_memory: source.in_memory, limit: read, next: None }
    }

    fn limit(&mut self, is_last: bool) -> u64 {
        let cursors = &self.cursors;
        let published = || cursors.position(CursorKind::Published);
        if self.in_memory || is_last {
            return published();
        }
        // The commands of published events were committed before.
        let (events, commands) = *self
            .next
            .get_or_insert_with(|| (published(), cursors.position(CursorKind::Committed)));
        if cursors.position(CursorKind::Durable) >= commands {
            (self.limit, self.next) = (events, None);
        }
        // A snapshot, and therefore a clean stop, first makes both logs durable.
        let settled = cursors.position(CursorKind::EventsDurable).min(published());
        self.limit = self.limit.max(settled);
        self.limit
    }
}
