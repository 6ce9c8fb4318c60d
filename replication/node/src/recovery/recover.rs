//! The recovery procedure: load the newest valid snapshot, replay the command log, compare the events with
//! the event log up to its end, and then append the missing events.

use std::fmt;
use std::sync::Arc;
use std::thread::{self, JoinHandle};

use anyhow::{Context, Result, anyhow, bail, ensure};
use bus::{Fingerprint, LogMatch, Readers};
use cli_support::progress::Progress;
use engine::Engine;
use protocol::{EVENT_SCHEMA, Event};
use replication::Durability;
use store::durable::DURABLE_NAME;
use store::reader::ReadFrom;
use store::recovery::Recovery;
use store::segment::{self, LogKind, Tail};
use store::snapshot::{NewestSnapshot, Payload};
use store::writer::{Backing, Caching, LogOptions, Spares};
use store::{CursorKind, Cursors, Durable, Error, Reader, SnapshotFacts, Snapshots, Writer};

use super::command_log::CommandLog;
use crate::offline::load;
use crate::options::NodeOptions;
use crate::pipeline::apply::Apply;
use crate::pipeline::event_log::EventLog;
use crate::pipeline::halt::Halt;
use crate::shared::Shared;
use crate::snapshot::writer::SnapshotWriter;

/// What was found when a node was opened.
#[derive(Debug, Clone)]
pub struct RecoveryReport {
    /// The snapshot that it started from; 0 if there was none.
    pub snapshot_sequence: u64,
    /// Commands that were applied again.
    pub replayed: u64,
    pub sequence: u64,
    pub events_hash: u64,
    /// Bytes of the command log that were torn and cut off.
    pub torn_bytes: u64,
    /// The node's shared memory is new, as after a reboot.
    pub has_new_memory: bool,
    /// Warnings that the caller may show to the operator.
    pub warnings: Vec<String>,
}

impl fmt::Display for RecoveryReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "recovered to sequence {} (snapshot {}, {} commands replayed, {} torn bytes cut)",
            self.sequence, self.snapshot_sequence, self.replayed, self.torn_bytes
        )
    }
}

/// The engine of a snapshot, which may be loaded while the logs are checked.
enum EngineLoader {
    Done(Box<Engine>),
    Background(JoinHandle<Result<Engine>>),
}

impl EngineLoader {
    fn begin(facts: SnapshotFacts, state: Payload, in_background: bool) -> Result<EngineLoader> {
        if !in_background {
            return Ok(EngineLoader::Done(Box::new(load(&facts, &state)?)));
        }
        let thread = thread::Builder::new().name("load".to_owned());
        let thread = thread.spawn(move || load(&facts, &state));
        thread.map(EngineLoader::Background).context("cannot start a thread")
    }

    fn finish(self) -> Result<Engine> {
        match self {
            EngineLoader::Done(engine) => Ok(*engine),
            EngineLoader::Background(thread) => thread
                .join()
                .map_err(|_| anyhow!("a thread panicked: this is a bug; the data is intact"))?,
        }
    }
}

/// The state to start from.
pub(crate) struct StartState {
    engine: EngineLoader,
    pub(crate) facts: SnapshotFacts,
    /// Where the command log begins if it has to be created.
    pub(crate) commands: Tail,
    durable_events_position: u64,
    /// The command log exists, but the event log does not.
    regenerates_events: bool,
    warnings: Vec<String>,
}

/// Starts to load the newest snapshot that is intact, usable, and durable together with its logs.
pub(crate) fn find_start(
    snapshots: &Snapshots,
    shared: &Shared,
    options: &NodeOptions,
    is_new: bool,
) -> Result<StartState> {
    let storage = shared.storage.as_ref();
    let mut warnings: Vec<String> = Vec::new();
    warnings.extend(shared.runtime_warning());
    let in_memory = options.durability == Durability::Memory;
    let has_facts = Durable::exists(storage, &shared.data_dir.durable).unwrap_or(false);
    let durable = match has_facts {
        true => Durable::peek(storage, &shared.data_dir.durable)?,
        false => Default::default(),
    };
    let needed = if in_memory { 0 } else { durable.position };
    check_segments(shared, LogKind::Commands, needed)?;
    let durable_events_position = if in_memory { 0 } else { durable.events_position };
    check_segments(shared, LogKind::Events, durable_events_position)?;
    let events_begin =
        segment::first_tail(storage, &shared.data_dir.log, LogKind::Events)?.position;
    let is_usable = |facts: &SnapshotFacts| {
        Engine::reads_state(facts.schema)
            && facts.rules_version <= engine::RULES_VERSION
            && (in_memory
                || facts.events_position <= durable_events_position
                || facts.events_position == events_begin)
    };
    // A regenerated event log begins where the command log does.
    let is_bare = |kind| segment::list(storage, &shared.data_dir.log, kind).map(|it| it.is_empty());
    let regenerates_events = !is_new && is_bare(LogKind::Events)? && !is_bare(LogKind::Commands)?;
    let newest = match regenerates_events {
        true => oldest(snapshots, shared)?,
        false => snapshots.newest_good(u64::MAX, is_usable)?,
    };
    warnings.extend(
        newest
            .skipped
            .iter()
            .map(|(sequence, error)| format!("snapshot {sequence} is passed over: {error}")),
    );
    // A missing log would be created at the snapshot, so in that case the snapshot must be verified first.
    let in_background =
        !options.is_simulated && !is_bare(LogKind::Commands)? && !is_bare(LogKind::Events)?;
    let (engine, facts) = match newest.good {
        Some((facts, state)) => (EngineLoader::begin(facts, state, in_background)?, facts),
        None => (EngineLoader::Done(Box::new(Engine::new())), SnapshotFacts::default()),
    };
    let commands = facts.commands_tail();
    let has_snapshots = !snapshots.list()?.is_empty();
    let loss = check_presence(shared, options, has_facts, has_snapshots, is_new, facts.sequence)?;
    warnings.extend(loss);
    Ok(StartState {
        engine,
        facts,
        commands,
        durable_events_position,
        regenerates_events,
        warnings,
    })
}

/// The oldest snapshot from which the command log continues. There is none if the log has its beginning.
fn oldest(snapshots: &Snapshots, shared: &Shared) -> Result<NewestSnapshot> {
    let first =
        segment::first_tail(shared.storage.as_ref(), &shared.data_dir.log, LogKind::Commands)?;
    let mut found = NewestSnapshot { good: None, skipped: Vec::new() };
    for sequence in snapshots.list()?.into_iter().filter(|_| first.position > 0) {
        match snapshots.read(sequence) {
            Ok((facts, _)) if facts.commands_position < first.position => {}
            Ok(good) => {
                found.good = Some(good);
                break;
            }
            Err(error) => found.skipped.push((sequence, error)),
        }
    }
    Ok(found)
}

/// Rejects a folder on disk that lacks a part which its other parts show to have existed. If logs in memory
/// have disappeared, returns a warning that says what is lost.
fn check_presence(
    shared: &Shared,
    options: &NodeOptions,
    has_facts: bool,
    has_snapshots: bool,
    is_new: bool,
    sequence: u64,
) -> Result<Option<String>> {
    let (log, durable) = (&shared.data_dir.log, &shared.data_dir.durable);
    let is_missing = segment::list(shared.storage.as_ref(), log, LogKind::Commands)?.is_empty();
    if shared.data_dir.in_memory {
        let is_lost = is_missing && !is_new;
        return Ok(is_lost.then(|| {
            let what = match options.cluster_config {
                None => "are lost",
                Some(_) => "come from the other nodes",
            };
            format!(
                "the logs lay in memory, in {}, and are gone: commands after sequence {sequence} \
                 {what}",
                log.display()
            )
        }));
    }
    let missing = match is_missing {
        false if !has_facts => durable.join(DURABLE_NAME),
        true if has_snapshots => segment::path(log, LogKind::Commands, 1),
        _ => {
            let is_bare = is_missing && !has_facts && !is_new;
            let warning = "the folder was begun before but has no log: it begins anew";
            return Ok(is_bare.then(|| warning.to_owned()));
        }
    };
    bail!(
        "{} is missing at offset 0, but there was more: {}",
        missing.display(),
        options.recovery_advice()
    );
}

/// Checks that every segment of a log exists and has its size, so that a partly copied folder is rejected.
/// This includes segments below the newest snapshot, whose frames a start does not read (`verify` does).
fn check_segments(shared: &Shared, kind: LogKind, durable_position: u64) -> Result<()> {
    let (storage, log) = (shared.storage.as_ref(), &shared.data_dir.log);
    storage.create_directory(log).with_context(|| format!("cannot make {}", log.display()))?;
    let mut before: Option<u64> = None;
    let mut next_position = 0;
    for number in segment::list(storage, log, kind)? {
        // A damaged header is handled when the log is opened, depending on the durable position.
        let Ok(header) = segment::open_header(storage, log, kind, number)? else {
            return Ok(());
        };
        if before.is_some_and(|before| before + 1 != number) {
            // Above the durable position a power failure may leave any files. Recovery truncates there.
            if header.first_position > durable_position {
                return Ok(());
            }
            let what = "there is a later segment but not this one";
            let file = segment::path(log, kind, before.unwrap_or(0) + 1);
            bail!(Error::MissingSegment { file, position: next_position, what });
        }
        before = Some(number);
        next_position = header.first_position;
    }
    if before.is_none() && durable_position > 0 {
        bail!(segment::missing_log(log, kind, durable_position));
    }
    Ok(())
}

/// Replays what follows the start, compares it with the event log, and completes the event log.
pub(crate) fn recover(
    start: StartState,
    commands: Recovery,
    log: &mut CommandLog,
    shared: &Shared,
    snapshots: Snapshots,
    options: &NodeOptions,
    on_events: &mut dyn FnMut(Readers),
) -> Result<(Apply, RecoveryReport)> {
    let StartState {
        engine, facts, mut warnings, durable_events_position, regenerates_events, ..
    } = start;
    if let Some(cut) = &commands.cut {
        warnings.push(format!(
            "torn tail of {} bytes cut off {} at offset {}: {}",
            cut.bytes,
            cut.file.display(),
            cut.offset,
            cut.what
        ));
    }
    let writer = open_event_log(shared, options, &facts, &commands.tail, durable_events_position)?;
    let existing = readers_up_to(shared, &writer)?;
    ensure!(
        Fingerprint::of(&facts).compare(&existing).ok() != Some(LogMatch::OtherHistory),
        "{} belongs to another copy of this exchange than the log does: move it away, or {}",
        snapshots.path(facts.sequence).display(),
        options.recovery_advice()
    );
    let end = log.committed(writer.tail().sequence)?;
    // An event log that ends before some snapshot may not reach the state that its readers have saved.
    if !regenerates_events && snapshots.list()?.iter().all(|it| *it <= writer.tail().sequence) {
        on_events(existing);
    }
    let halt = Halt::open(shared, &facts, (end, &commands.tail), writer.tail().sequence)?;
    // A member executes new commands once it has caught up, because a decision to skip one may still be on its way.
    let last = if options.cluster_config.is_some() && !regenerates_events {
        writer.tail().sequence
    } else {
        u64::MAX
    };
    let engine = engine.finish()?;
    let mut events =
        EventLog::new(writer, facts.events_hash, facts.sequence, Arc::clone(&shared.flags));
    if !options.is_simulated {
        events.start_background_sync(options.durability).context("cannot start a thread")?;
    }
    events
        .compare(Arc::clone(&shared.storage), &shared.data_dir.log, facts.events_position)
        .context("event log")?;
    let from = ReadFrom::Position(facts.commands_position);
    let reader = shared.read_commands(from, end, true).context("command log")?;
    let snapshot_writer =
        SnapshotWriter::new(shared, snapshots, log.log_syncer()?, events.syncer(), options);
    let mut apply = Apply::new(engine, events, reader, shared, snapshot_writer, halt);
    let mut progress = Progress::always("outcry: replay");
    while apply.engine().last_sequence().0 < last && apply.apply_frame(end)? {
        apply.publish_if_full()?;
        progress.show(apply.position(), end, apply.engine().last_sequence().0);
    }
    apply.publish_recovered()?;
    if options.cluster_config.is_none() {
        apply.set_single_node();
        // A cluster commits a frame only when it is durable.
        if options.durability == Durability::Sync {
            apply.publish_after_sync(log.log_syncer()?);
        }
    }
    if regenerates_events {
        // The next start begins here.
        apply.write_snapshot()?;
    }
    let sequence = apply.engine().last_sequence().0;
    let recovered = RecoveryReport {
        snapshot_sequence: facts.sequence,
        replayed: sequence - facts.sequence,
        sequence,
        events_hash: apply.events_hash(),
        torn_bytes: commands.cut.map_or(0, |cut| cut.bytes),
        has_new_memory: false,
        warnings,
    };
    Ok((apply, recovered))
}

/// Readers of the existing events. They get private cursors, because nothing is published until it is
/// compared.
fn readers_up_to(shared: &Shared, writer: &Writer) -> Result<Readers> {
    let cursors = Cursors::anonymous()?;
    cursors.publish(CursorKind::Published, writer.tail().position, writer.tail().sequence);
    Ok(Readers { cursors: cursors.reader(), slots: None, ..shared.readers() })
}

/// Opens the event log, and truncates it to the end of a command that the command log still has.
fn open_event_log(
    shared: &Shared,
    options: &NodeOptions,
    facts: &SnapshotFacts,
    commands: &Tail,
    durable_position: u64,
) -> Result<Writer> {
    let in_memory = options.durability == Durability::Memory;
    let mut log = LogOptions::new(LogKind::Events, shared.identity, EVENT_SCHEMA);
    log.schemas_readable = Event::SCHEMAS.to_vec();
    log.segment_bytes = options.segment_bytes;
    log.payload_length_max = options.payload_length_max();
    log.backing = if in_memory { Backing::Mapped } else { Backing::File };
    log.caching = Caching::WriteBehind(shared.event_cache.clone());
    log.spares = if options.is_simulated { Spares::Inline } else { Spares::Thread };
    // The event log is derived data: no response waits until it is on disk.
    log.zero_filled = false;
    log.durable_position = durable_position;
    log.needed_from = facts.events_position;
    log.start = facts.events_tail();
    let storage = Arc::clone(&shared.storage);
    let (mut writer, recovery) =
        Writer::open(Arc::clone(&storage), &shared.data_dir.log, log).context("event log")?;
    let end = recovery.tail;
    if end.ends_command && end.sequence <= commands.sequence {
        return Ok(writer);
    }
    let from = ReadFrom::Position(facts.events_position);
    let mut reader =
        Reader::open(storage, &shared.data_dir.log, LogKind::Events, from, end.position, false)?;
    let mut keep = (facts.events_position, facts.sequence);
    while let Some(frame) = reader.next(end.position)? {
        let header = frame.header;
        if header.flags.ends_command() && header.last_sequence <= commands.sequence {
            keep = (reader.position(), header.last_sequence);
        }
    }
    writer.truncate(keep.0).context("event log")?;
    shared.cursors.publish(CursorKind::Published, keep.0, keep.1);
    Ok(writer)
}
