//! Read-only access to a data folder, for replay, verify and inspect. It needs no configuration, and works
//! while a node runs on the folder.

mod log_end;
mod unconfirmed;

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use anyhow::{Context, Result, bail};
use bus::{DataDir, Fingerprint, LogMatch, NodeFile, Readers, runtime_folder};
use engine::{Engine, RULES_VERSION};
use protocol::Sequenced;
use store::reader::ReadFrom;
use store::segment::{self, LogKind, SegmentHeader};
use store::{
    CacheReader, CursorKind, Cursors, CursorsReader, Disk, Durable, Frame, Reader, SnapshotFacts,
    Snapshots, Storage, Tail,
};

use crate::pipeline::frames::{apply_each, each_command};
use crate::pipeline::hashing::EventsHash;
use crate::pipeline::skips::Skips;
use crate::swap::Swap;
pub use unconfirmed::{Unconfirmed, UnconfirmedPolicy};

/// A data folder, opened read-only.
pub struct Folder {
    pub storage: Arc<dyn Storage>,
    pub data_dir: DataDir,
    pub node: NodeFile,
    pub snapshots: Snapshots,
    /// The cache of a node that runs on the folder or was killed there. Its newest events may not be in the
    /// files yet.
    pub event_cache: Option<CacheReader>,
    data: PathBuf,
    policy: UnconfirmedPolicy,
    /// Set by the first scan of the commands that finds some.
    unconfirmed: OnceLock<Unconfirmed>,
}

/// The state that a replay starts from.
pub struct ReplayStart {
    pub engine: Engine,
    /// The default value if the replay starts at the beginning of the log.
    pub facts: SnapshotFacts,
}

impl Folder {
    pub fn open(data: &Path) -> Result<Folder> {
        Folder::open_with(data, UnconfirmedPolicy::of(data))
    }

    pub fn open_with(data: &Path, policy: UnconfirmedPolicy) -> Result<Folder> {
        Swap::check_none_interrupted(data)?;
        let (data_dir, node) = DataDir::existing(data)?;
        let storage = Disk::shared();
        let snapshots = Snapshots::open(Arc::clone(&storage), &data_dir.snapshots, node.identity)?;
        let runtime = runtime_folder(data, &node);
        let cache = runtime.and_then(|runtime| store::runtime::event_cache(&runtime).ok());
        let event_cache = cache.map(CacheReader::preferring_files);
        Ok(Folder {
            storage,
            data_dir,
            node,
            snapshots,
            event_cache,
            data: data.to_owned(),
            policy,
            unconfirmed: OnceLock::new(),
        })
    }

    /// The end of the valid part of a log. Anything after it is torn or still being written. Damage below the
    /// known durable position is an error.
    pub fn end(&self, kind: LogKind) -> Result<u64> {
        self.scan(kind, &mut |_| {})
    }

    /// Finds the [`end`](Folder::end), and calls `visit` for every frame up to there.
    pub fn scan(&self, kind: LogKind, visit: &mut dyn FnMut(&Frame<'_>)) -> Result<u64> {
        let durable = self.durable_position(kind)?;
        let (storage, log) = (self.storage.as_ref(), &self.data_dir.log);
        let cached = self.cache(kind).map(|cache| (cache.stored(), cache.written()));
        let verified = store::verify_each(storage, log, kind, durable, visit)?;
        let end = verified.tail.position;
        match (verified.problem, cached) {
            (Some(problem), _) if !verified.is_torn_tail => bail!(problem),
            // If the files hold less than the cache has stored, the cache belongs to other files.
            (_, Some((stored, written))) if (stored..written).contains(&end) => {
                Ok(self.scan_cached(kind, end, written, visit))
            }
            _ => Ok(end),
        }
    }

    /// Visits the cached frames from `end`, where the files end, up to `written`, while they continue the files.
    fn scan_cached(
        &self,
        kind: LogKind,
        mut end: u64,
        written: u64,
        visit: &mut dyn FnMut(&Frame<'_>),
    ) -> u64 {
        let reader = self.open_reader(kind, ReadFrom::Position(end), written, true);
        let Ok(mut reader) = reader else { return end };
        while let Ok(Some(frame)) = reader.next(written) {
            end = frame.end();
            visit(&frame);
        }
        end
    }

    fn cache(&self, kind: LogKind) -> Option<CacheReader> {
        self.event_cache.clone().filter(|_| kind == LogKind::Events)
    }

    /// The saved views. `None` if the folder was never served.
    pub fn views(&self) -> Result<Option<Snapshots>> {
        let open =
            || Snapshots::open(Arc::clone(&self.storage), &self.data_dir.views, self.node.identity);
        Ok(self.data_dir.views.exists().then(open).transpose()?)
    }

    /// Compares a fingerprint with the log, without scanning all of it.
    pub fn compare(&self, fingerprint: Fingerprint) -> Result<LogMatch> {
        let cursors = Cursors::anonymous()?;
        cursors.publish(CursorKind::Published, self.last_tail(LogKind::Events)?.position, 0);
        Ok(match fingerprint.compare(&self.readers(cursors.reader())?)? {
            // The next start makes those events again.
            LogMatch::Ahead
                if self.last_tail(LogKind::Commands)?.sequence >= fingerprint.sequence =>
            {
                LogMatch::Unknown
            }
            found => found,
        })
    }

    /// Readers of the logs up to these cursors. Retention does not wait for them.
    pub fn readers(&self, cursors: CursorsReader) -> Result<Readers> {
        Ok(Readers {
            name: "offline".to_owned(),
            storage: Arc::clone(&self.storage),
            log: self.data_dir.log.clone(),
            cursors,
            event_cache: self.event_cache.clone(),
            node: u8::try_from(self.node.identity.node)?,
            slots: None,
        })
    }

    /// The end of the valid frames in a log's last segment.
    pub fn last_tail(&self, kind: LogKind) -> Result<Tail> {
        let Some(last) = self.segments(kind)?.last() else { return Ok(Tail::default()) };
        let from = ReadFrom::Position(last.first_position);
        let mut reader = self.open_reader(kind, from, u64::MAX, true)?;
        while let Ok(Some(_)) = reader.next(u64::MAX) {}
        Ok(*reader.tail())
    }

    /// The commands from this position on that an operator has skipped.
    pub fn skips(&self, from: u64) -> Skips {
        let mut skips = Skips::default();
        // It reads until it fails, which is at the log's end at the latest. Damage is left to the reader that
        // checks the frames.
        if let Ok(mut reader) = self.reader(LogKind::Commands, ReadFrom::Position(from), u64::MAX) {
            let _ = skips.scan(&mut reader, u64::MAX);
        }
        skips
    }

    /// An upper limit for the end of the command log, found without reading its last segment.
    pub fn commands_end_max(&self) -> Result<u64> {
        let last = self.segments(LogKind::Commands)?.last();
        Ok(last.map_or(0, |header| header.first_position.saturating_add(header.segment_bytes)))
    }

    pub(crate) fn segments(
        &self,
        kind: LogKind,
    ) -> Result<impl Iterator<Item = SegmentHeader> + use<>> {
        let segments = store::inspect(self.storage.as_ref(), &self.data_dir.log)?.segments;
        let headers = segments.into_iter().filter_map(|segment| segment.header.ok());
        Ok(headers.filter(move |header| header.kind == kind))
    }

    /// How far a log is known to be on disk; nothing of a log in memory is.
    pub fn durable_position(&self, kind: LogKind) -> Result<u64> {
        let is_on_disk = !self.data_dir.in_memory;
        if !is_on_disk || !Durable::exists(self.storage.as_ref(), &self.data_dir.durable)? {
            return Ok(0);
        }
        let facts = Durable::peek(self.storage.as_ref(), &self.data_dir.durable)?;
        Ok(match kind {
            LogKind::Commands => facts.position,
            LogKind::Events => facts.events_position,
            // Nothing waits for this log to be durable.
            LogKind::Feed => 0,
        })
    }

    /// Opens a reader below the [`end`](Folder::end). Checksums were already verified when that was found.
    pub fn reader(&self, kind: LogKind, from: ReadFrom, end: u64) -> Result<Reader> {
        self.open_reader(kind, from, end, false)
    }

    fn open_reader(&self, kind: LogKind, from: ReadFrom, end: u64, verify: bool) -> Result<Reader> {
        let storage = Arc::clone(&self.storage);
        let log = &self.data_dir.log;
        Ok(Reader::open_cached(self.cache(kind), storage, log, kind, from, end, verify)?)
    }

    /// The beginning of the log, or the oldest snapshot if retention has removed the beginning.
    pub fn beginning(&self) -> Result<ReplayStart> {
        let first = self.segments(LogKind::Commands)?.next();
        let begins_at = first.map_or(0, |header| header.first_position);
        if begins_at == 0 {
            return Ok(ReplayStart { engine: Engine::new(), facts: SnapshotFacts::default() });
        }
        for sequence in self.snapshots.list()? {
            let (facts, state) = self.snapshots.read(sequence)?;
            if facts.commands_position >= begins_at {
                return Ok(ReplayStart { engine: load(&facts, &state)?, facts });
            }
        }
        bail!("the command log begins at position {begins_at} and no snapshot reaches it")
    }

    /// The state at the end of the command log, by way of the newest good snapshot.
    pub fn latest(&self) -> Result<Engine> {
        self.at(u64::MAX)
    }

    /// The state after this command, or the oldest state if retention has removed that. `facts` has the position from
    /// which a replay continues, which may be before the engine's last command.
    pub fn at_or_after(&self, sequence: u64) -> Result<ReplayStart> {
        let beginning = self.beginning()?;
        if beginning.facts.sequence >= sequence {
            return Ok(beginning);
        }
        let engine = self.at(sequence)?;
        let next = ReadFrom::Sequence(engine.last_sequence().0 + 1);
        let commands_position =
            self.reader(LogKind::Commands, next, self.commands_end()?)?.position();
        Ok(ReplayStart { engine, facts: SnapshotFacts { commands_position, ..beginning.facts } })
    }

    /// The state after the command `last`, or at the end of a log that has fewer.
    pub fn at(&self, last: u64) -> Result<Engine> {
        let log_begins =
            segment::first_tail(self.storage.as_ref(), &self.data_dir.log, LogKind::Commands)?;
        let newest = self.snapshots.newest_good(last, |facts| {
            Engine::reads_state(facts.schema)
                && facts.rules_version <= RULES_VERSION
                && facts.commands_position >= log_begins.position
        })?;
        let (mut engine, from) = match newest.good {
            Some((facts, state)) => (load(&facts, &state)?, facts.commands_position),
            None if log_begins.position > 0 => bail!(
                "the log begins after command {}, and no snapshot from there on is of command {last} or \
                 before: name a later one, or let `outcry unarchive` bring back what `log.archive` has kept",
                log_begins.sequence
            ),
            None => (Engine::new(), 0),
        };
        let mut commands = Commands::of(self, from)?;
        let mut events = EventsHash::after(0);
        let mut apply = |engine: &mut Engine, input: &Sequenced<'_>| {
            if input.sequence.0 <= last {
                events.apply(engine, input);
            }
            Ok(())
        };
        while engine.last_sequence().0 < last && commands.apply_frame(&mut engine, &mut apply)? {}
        Ok(engine)
    }
}

/// Loads the engine from a snapshot, and verifies its hash.
pub fn load(facts: &SnapshotFacts, state: &[u8]) -> Result<Engine> {
    let what = || format!("snapshot {}", facts.sequence);
    if !Engine::reads_state(facts.schema) {
        bail!("{} holds a state of another build; use the build that wrote it", what());
    }
    let engine = Engine::load(state).with_context(what)?;
    let hash = engine.state_hash();
    if hash != facts.state_hash {
        bail!(
            "{}: state hash {hash:016x}, expected {:016x}; remove it or restore it",
            what(),
            facts.state_hash
        );
    }
    Ok(engine)
}

/// The commands of a log from a position on, as the engine takes them.
pub struct Commands {
    reader: Reader,
    end: u64,
    skips: Skips,
}

impl Commands {
    pub fn of(folder: &Folder, from: u64) -> Result<Commands> {
        let end = folder.commands_end()?;
        let reader = folder.reader(LogKind::Commands, ReadFrom::Position(from), end)?;
        Ok(Commands { reader, end, skips: folder.skips(from) })
    }

    /// Calls `visit` for each command of the next frame. Returns false if there is no frame.
    pub fn next_frame(&mut self, visit: impl FnMut(&Sequenced<'_>) -> Result<()>) -> Result<bool> {
        let Some(frame) = self.reader.next(self.end)? else { return Ok(false) };
        each_command(&frame, &self.skips, visit)?;
        Ok(true)
    }

    /// Applies the commands of the next frame to the engine. Returns false when there is none.
    pub fn apply_frame(
        &mut self,
        engine: &mut Engine,
        apply: impl FnMut(&mut Engine, &Sequenced<'_>) -> Result<()>,
    ) -> Result<bool> {
        let Some(frame) = self.reader.next(self.end)? else { return Ok(false) };
        apply_each(engine, &frame, &self.skips, apply)?;
        Ok(true)
    }

    /// Bytes read and bytes in all, for progress.
    pub fn progress(&self) -> (u64, u64) {
        (self.reader.position(), self.end)
    }
}
