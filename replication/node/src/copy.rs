//! Copies a range of a data folder's logs, and the snapshots in that range, into a new data folder.
//!
//! Frames are rewritten, because each is chained to the previous frame and to the log's identity. They keep
//! their lengths, so positions do not change and snapshots remain valid. The copy always belongs to a single
//! node, even if a cluster wrote the log.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use bus::SavedViews;
use bus::{DataDir, NodeFile};
use history_files::SavedFiles;
use protocol::command::{Envelope, SkipCommand};
use protocol::event::CommandBegan;
use protocol::{COMMAND_SCHEMA, EVENT_SCHEMA, Records, RollingHash, Sequence};
use store::reader::ReadFrom;
use store::segment::{self, Identity, LogKind, SEGMENT_HEADER_LENGTH};
use store::snapshot::Payload;
use store::writer::{LogOptions, Spares};
use store::{
    Disk, Durable, DurableFacts, Frame, FrameFlags, FrameMeta, Lock, SnapshotFacts, Snapshots,
    Storage, Tail, Writer,
};
use tracing::warn;

use crate::gitignore;
use crate::offline::Folder;
use crate::pipeline::panics;
use crate::seal::copy_key;
use crate::swap::StagingFolder;

/// Bytes of frames between two writes.
const BATCH_BYTES: usize = 1 << 20;
/// The term of a single node, which holds no elections.
pub(crate) const TERM: u64 = 0;

/// The range of commands to copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CopyRange {
    /// Commands up to this one may be left out if a snapshot covers them.
    pub after: u64,
    pub last: u64,
    /// Whether to copy the key that decrypts the secrets in the log.
    pub has_key: bool,
    /// Whether to fail if the copy would lack history that the original has or should have.
    pub needs_history: bool,
}

impl CopyRange {
    /// Everything up to a command.
    pub fn up_to(last: u64) -> CopyRange {
        CopyRange { after: 0, last, has_key: true, needs_history: false }
    }
}

/// Atomically creates the data folder `into` from a range of `from`, with the cluster id `cluster`. Returns
/// the last command in the copy.
///
/// A node may be writing to `from` meanwhile. `add_files` may write into the unfinished copy. It runs before the logs are
/// read and while retention waits, so the copy's logs reach whatever those files refer to.
pub fn copy(
    from: &Folder,
    data: &Path,
    part: CopyRange,
    into: &Path,
    cluster: u128,
    add_files: impl FnOnce(&Path) -> Result<()>,
) -> Result<u64> {
    copy_as(from, data, part, into, Identity { cluster, node: 1 }, add_files)
}

pub(crate) fn copy_as(
    from: &Folder,
    data: &Path,
    part: CopyRange,
    into: &Path,
    identity: Identity,
    add_files: impl FnOnce(&Path) -> Result<()>,
) -> Result<u64> {
    let is_free = !into.exists() || gitignore::is_empty_folder(into);
    ensure!(is_free, "{} is not empty: name a new or empty folder for the copy", into.display());
    let new = StagingFolder::begin(into)?;
    let users_file = into.join(gitignore::FILE_NAME);
    let users_lines = if users_file.exists() { fs::read(&users_file)? } else { Vec::new() };
    gitignore::ignore_copy(&new.0, &users_lines)?;
    let _retention = Lock::pause_retention(&from.data_dir.log)?;
    add_files(&new.0)?;
    let sequence = fill(from, data, part, &new.0, identity)?;
    // Only an empty folder can be replaced.
    let _ = fs::remove_file(users_file);
    new.finish(into)?;
    Ok(sequence)
}

/// Where the copies of both logs begin.
fn begin(from: &Folder, after: u64) -> Result<[Tail; 2]> {
    let (storage, log) = (from.storage.as_ref(), &from.data_dir.log);
    let [commands, events] =
        [LogKind::Commands, LogKind::Events].map(|kind| segment::first_tail(storage, log, kind));
    let (commands, events) = (commands?, events?);
    let is_in_log = |facts: &SnapshotFacts| {
        facts.commands_position >= commands.position && facts.events_position >= events.position
    };
    let snapshot = match after {
        0 => None,
        after => from.snapshots.newest_good(after, is_in_log)?.good,
    };
    Ok(snapshot.map_or([commands, events], |(it, _)| [it.commands_tail(), it.events_tail()]))
}

fn fill(
    from: &Folder,
    data: &Path,
    part: CopyRange,
    into: &Path,
    identity: Identity,
) -> Result<u64> {
    let shared_memory = from.node.shared_memory.clone();
    let file = NodeFile { identity, memory_log: None, shared_memory, in_cluster: false };
    let data_dir = DataDir::of(into, &file);
    let storage = Disk::shared();
    // They are opened first, because those that a running node saves meanwhile are after the end of the copy.
    let (snapshots, views) = (intact(Some(&from.snapshots))?, intact(from.views()?.as_ref())?);
    let open_files = |read: &(SnapshotFacts, Payload)| {
        (read.0, SavedViews::new(&from.data_dir.views, read.clone()).open_files())
    };
    let history = Vec::from_iter(views.iter().map(open_files));
    let [commands_begin, events_begin] = begin(from, part.after)?;
    let log =
        |kind, start, end, last| copy_log(from, kind, (start, end), last, &data_dir.log, identity);
    let commands = log(LogKind::Commands, commands_begin, from.commands_end()?, part.last);
    let commands = commands.context("command log")?;
    let last = commands.sequence.min(part.last);
    // If a node is writing, there may be events of later commands by now.
    let end = from.end(LogKind::Events)?;
    let events = log(LogKind::Events, events_begin, end, last);
    let events = events.context("event log")?;
    let is_in = |facts: &SnapshotFacts| {
        (commands_begin.position..=commands.position).contains(&facts.commands_position)
            && (events_begin.position..=events.position).contains(&facts.events_position)
    };
    let copied = copy_snapshots(&snapshots, &storage, &data_dir.snapshots, identity, &is_in)?;
    ensure!(
        commands_begin.position == 0 || copied > 0,
        "the log begins after command {}, and the oldest snapshot is of a later one than {}",
        commands_begin.sequence,
        part.last
    );
    if from.data_dir.views.exists() {
        let is_usable = |facts: &SnapshotFacts| {
            is_in(facts)
                && history.iter().any(|(saved, files)| saved == facts && files.problems.is_empty())
        };
        let has_intact = history.iter().any(|(facts, _)| is_usable(facts));
        let lacks_history = !has_intact && events_begin.position > 0 && part.after == 0;
        let problems = Vec::from_iter(history.iter().flat_map(|(_, files)| files.problems.clone()));
        ensure!(
            !lacks_history || !part.needs_history,
            "the copy would lack the fills, closed orders and candles up to command {}, which retention has \
             removed from the log: {}. Keep your last backup. A restart of the exchange rebuilds what it can",
            events_begin.sequence,
            problems.first().map_or("no saved views are intact", String::as_str)
        );
        problems.iter().for_each(|problem| warn!("not copied: {problem}"));
        if lacks_history {
            warn!(
                "the copy has no intact views, so it lacks fills, closed orders and candles up to command {}",
                events_begin.sequence
            );
        }
        // Damaged views are of use only if nothing else has the history.
        let is_wanted =
            |facts: &SnapshotFacts| if lacks_history { is_in(facts) } else { is_usable(facts) };
        copy_snapshots(&views, &storage, &data_dir.views, identity, &is_wanted)?;
        let history = history.iter().filter(|(facts, _)| is_wanted(facts)).map(|(_, files)| files);
        copy_history_files(history, &data_dir.views, identity)?;
    }
    Durable::create(&Disk, &data_dir.durable, &DurableFacts::at(identity, &commands, &events))?;
    panics::copy(data, into)?;
    if part.has_key {
        copy_key(data, into)?;
    }
    file.write(storage.as_ref(), into)?;
    Ok(last)
}

/// Creates a data folder with only what cannot be made again: the commands, and the snapshot that they continue.
/// `check_space` gets its size first.
pub(crate) fn copy_commands(
    from: &Folder,
    data: &Path,
    into: &Path,
    check_space: impl FnOnce(u64) -> Result<()>,
) -> Result<()> {
    let _retention = Lock::pause_retention(&from.data_dir.log)?;
    let [start, _] = begin(from, 0)?;
    let end = from.commands_end()?;
    let facts = from.beginning()?.facts;
    let mut snapshots = Vec::new();
    let mut events = Tail::default();
    if start.position > 0 {
        snapshots.push(from.snapshots.read(facts.sequence)?);
        events = facts.events_tail();
    }
    // The last segment takes its full size.
    let segment_bytes = from.segments(LogKind::Commands)?.map(|header| header.segment_bytes).max();
    let log_bytes = end - start.position;
    let snapshot_bytes: usize = snapshots.iter().map(|(_, state)| state.len()).sum();
    check_space(log_bytes + log_bytes.min(segment_bytes.unwrap_or(0)) + snapshot_bytes as u64)?;

    let new = StagingFolder::begin(into)?;
    gitignore::ignore_copy(&new.0, &[])?;
    let identity = from.node.identity;
    let file = NodeFile { memory_log: None, in_cluster: false, ..from.node.clone() };
    let data_dir = DataDir::of(&new.0, &file);
    let commands =
        copy_log(from, LogKind::Commands, (start, end), u64::MAX, &data_dir.log, identity)?;
    let empty_bytes = 2 * SEGMENT_HEADER_LENGTH as u64;
    create_log(&data_dir.log, (LogKind::Events, identity), empty_bytes, events)?.sync()?;
    copy_snapshots(&snapshots, &Disk::shared(), &data_dir.snapshots, identity, &|_| true)?;
    Durable::create(&Disk, &data_dir.durable, &DurableFacts::at(identity, &commands, &events))?;
    copy_key(data, &new.0)?;
    file.write(&Disk, &new.0)?;
    new.finish(into)
}

/// Returns the end of the copy.
fn copy_log(
    from: &Folder,
    kind: LogKind,
    (start, end): (Tail, u64),
    last: u64,
    into: &Path,
    identity: Identity,
) -> Result<Tail> {
    let mut writer = create_log_for(from, kind, (start, end), into, identity)?;
    let mut reader = from.reader(kind, ReadFrom::Position(start.position), end)?;
    let mut copied_to = start.position;
    while let Some(frame) = reader.next(end)? {
        let part = match kind {
            LogKind::Commands => commands_up_to(&frame, last)?,
            _ => events_up_to(&frame, last, writer.tail())?,
        };
        let Some((meta, payload)) = part else { break };
        if payload.len() == frame.payload.len() {
            copied_to = frame.end();
        }
        append(&mut writer, &FrameMeta { term: TERM, ..meta }, payload)?;
    }
    if kind == LogKind::Commands {
        for skipped in from.skips(copied_to).between(start.sequence, writer.tail().sequence) {
            append_skip(&mut writer, skipped);
        }
    }
    writer.write()?;
    writer.sync()?;
    Ok(*writer.tail())
}

/// Creates the empty log that takes a copy of this range.
pub(crate) fn create_log_for(
    from: &Folder,
    kind: LogKind,
    (start, end): (Tail, u64),
    into: &Path,
    identity: Identity,
) -> Result<Writer> {
    let largest = from.segments(kind)?.map(|header| header.segment_bytes).max();
    // Every frame fits into the largest source segment, and into a segment that holds the entire range.
    let all = (end - start.position + 2 * SEGMENT_HEADER_LENGTH as u64)
        .next_multiple_of(SEGMENT_HEADER_LENGTH as u64);
    create_log(
        into,
        (kind, identity),
        largest.unwrap_or(all).min(all),
        Tail { term: TERM, ..start },
    )
}

pub(crate) fn create_log(
    into: &Path,
    (kind, identity): (LogKind, Identity),
    segment_bytes: u64,
    start: Tail,
) -> Result<Writer> {
    let schema = if kind == LogKind::Commands { COMMAND_SCHEMA } else { EVENT_SCHEMA };
    let options = LogOptions {
        segment_bytes,
        payload_length_max: usize::MAX,
        spares: Spares::Inline,
        zero_filled: false,
        start,
        ..LogOptions::new(kind, identity, schema)
    };
    Ok(Writer::open(Disk::shared(), into, options)?.0)
}

/// Appends a frame, and writes the batch if it is full.
pub(crate) fn append(writer: &mut Writer, meta: &FrameMeta, payload: &[u8]) -> Result<()> {
    writer.append(meta, payload);
    if writer.unwritten_bytes() >= BATCH_BYTES {
        writer.write()?;
    }
    Ok(())
}

/// Repeats a decision that comes after the end of the copy, whose command would be executed otherwise.
fn append_skip(writer: &mut Writer, skipped: u64) {
    let (mut record, Tail { sequence, stamp, .. }) = (Vec::new(), *writer.tail());
    protocol::record::encode(
        &SkipCommand { envelope: Envelope::INTERNAL, sequence: Sequence(skipped) },
        &mut record,
    );
    writer.append(&FrameMeta::commands_after(sequence, 1, TERM, stamp), &record);
}

/// The part of a frame up to the command `last`. `None` if the frame begins after it.
fn commands_up_to<'a>(frame: &Frame<'a>, last: u64) -> Result<Option<(FrameMeta, &'a [u8])>> {
    let meta = frame.header.meta();
    if meta.first_sequence > last {
        return Ok(None);
    }
    if meta.last_sequence <= last {
        return Ok(Some((meta, frame.payload)));
    }
    let count = u32::try_from(last - meta.first_sequence + 1)?;
    let mut length = 0;
    for view in Records::new(frame.payload).take(count as usize) {
        length += view?.bytes.len();
    }
    let payload = frame.payload.get(..length).unwrap_or_default();
    Ok(Some((FrameMeta { count, last_sequence: last, ..meta }, payload)))
}

/// The part of a frame with the events up to the command `last`. `before` is the end of the copy so far.
fn events_up_to<'a>(
    frame: &Frame<'a>,
    last: u64,
    before: &Tail,
) -> Result<Option<(FrameMeta, &'a [u8])>> {
    let meta = frame.header.meta();
    let is_cut = u64::from(!meta.flags.ends_command());
    if meta.last_sequence + is_cut <= last {
        return Ok(Some((meta, frame.payload)));
    }
    let (mut length, mut count, mut stamp) = (0, 0, before.stamp);
    for view in Records::new(frame.payload) {
        let view = view?;
        if view.is::<CommandBegan>() {
            let began: CommandBegan = view.decode()?;
            if began.sequence.0 > last {
                break;
            }
            stamp = began.stamp.0;
        }
        (length, count) = (length + view.bytes.len(), count + 1);
    }
    if meta.first_sequence > last || count == 0 {
        return Ok(None);
    }
    let payload = frame.payload.get(..length).unwrap_or_default();
    let mut hash = RollingHash(before.hash);
    hash.add(payload);
    let flags = FrameFlags(meta.flags.0 | FrameFlags::ENDS_COMMAND.0);
    Ok(Some((
        FrameMeta { flags, count, last_sequence: last, stamp, hash: hash.0, ..meta },
        payload,
    )))
}

/// Opens the snapshots of a folder, and leaves out those that cannot be read.
fn intact(files: Option<&Snapshots>) -> Result<Vec<(SnapshotFacts, Payload)>> {
    let Some(files) = files else { return Ok(Vec::new()) };
    let read =
        |sequence| files.read(sequence).inspect_err(|error| warn!("not copied: {error}")).ok();
    Ok(files.list()?.into_iter().filter_map(read).collect())
}

/// `snapshots` are the files of each snapshot of the views, oldest first. A later one may name more of the same file.
fn copy_history_files<'a>(
    snapshots: impl Iterator<Item = &'a SavedFiles>,
    into: &Path,
    identity: Identity,
) -> Result<()> {
    let mut contents = BTreeMap::new();
    for files in snapshots {
        contents.extend(files.contents().map(|(entry, bytes)| (entry.number, (entry, bytes))));
    }
    SavedFiles::write_copies(&Disk, into, identity.cluster, contents.into_values())
        .context("cannot copy the history files")
}

/// Returns the number of snapshots copied.
fn copy_snapshots(
    from: &[(SnapshotFacts, Payload)],
    storage: &Arc<dyn Storage>,
    into: &Path,
    identity: Identity,
    is_in: &dyn Fn(&SnapshotFacts) -> bool,
) -> Result<usize> {
    let (snapshots, mut count) = (Snapshots::open(Arc::clone(storage), into, identity)?, 0);
    for (facts, state) in from.iter().filter(|it| is_in(&it.0)) {
        snapshots.write(&SnapshotFacts { identity, term: TERM, ..*facts }, state)?;
        count += 1;
    }
    Ok(count)
}
