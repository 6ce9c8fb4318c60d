//! `outcry verify`, which checks that a data folder is intact, and `outcry inspect`, which lists its content.

use std::io::Write;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use bus::SavedViews;
use node::{Fingerprint, NodeFile, commands_in, runtime_folder, with_advice_for_cluster};
use protocol::{
    COMMAND_SCHEMA, Command, EVENT_SCHEMA, Event, FeedEvent, RecordError, RecordView, Records,
    RollingHash,
};
use store::reader::ReadFrom;
use store::segment::{LogKind, SegmentHeader};
use store::snapshot::Payload;
use store::{CursorKind, CursorsReader, Lock, ReaderSlots, SnapshotFacts, Snapshots};

use crate::replay::replay_silently;
use node::offline::{Folder, UnconfirmedPolicy, load};

/// Checks every frame, record, checksum and snapshot, and prints a line per check. Returns true if all is
/// intact.
pub fn verify(data: &Path, out: &mut dyn Write) -> Result<bool> {
    verify_with(data, |_, _| Ok(true), out)
}

/// As [`verify`], with one more check.
pub fn verify_with(
    data: &Path,
    check: impl FnOnce(&Folder, &mut dyn Write) -> Result<bool>,
    out: &mut dyn Write,
) -> Result<bool> {
    verify_opened(|| Folder::open(data), check, out).map_err(|error| {
        // The damage may have prevented the folder from being opened.
        let in_cluster = NodeFile::read(&store::Disk, data).is_ok_and(|file| file.in_cluster);
        if in_cluster { with_advice_for_cluster(error) } else { error }
    })
}

/// As [`verify`], for a caller that has stopped the node or copied its folder. It expects unconfirmed commands, so
/// they cause no warning.
pub fn verify_stopped(data: &Path, out: &mut dyn Write) -> Result<bool> {
    verify_opened(|| Folder::open_with(data, UnconfirmedPolicy::Include), |_, _| Ok(true), out)
}

fn verify_opened(
    open: impl Fn() -> Result<Folder>,
    check: impl FnOnce(&Folder, &mut dyn Write) -> Result<bool>,
    out: &mut dyn Write,
) -> Result<bool> {
    let folder = &open()?;
    let _retention = Lock::pause_retention(&folder.data_dir.log)?;
    let mut is_intact = verify_identity(folder, out)?;
    for kind in [LogKind::Commands, LogKind::Events] {
        let durable = folder.durable_position(kind)?;
        is_intact &= verify_log(folder, kind, durable, out)?;
    }
    is_intact &= verify_snapshots(folder, out)?;
    let can_replay = is_intact;
    is_intact &= verify_views(folder, out)? & verify_archive(folder, out)? & check(folder, out)?;
    if can_replay {
        // Replays everything, which checks the engine's totals and compares both logs.
        match open().and_then(|folder| replay_silently(&folder)) {
            Ok(outcome) => writeln!(out, "replay: {outcome}, equal to the event log")?,
            Err(error) => {
                is_intact = false;
                writeln!(out, "replay: {:#}", with_advice(folder, error))?;
            }
        }
    }
    writeln!(out, "{}", if is_intact { "whole" } else { "broken" })?;
    Ok(is_intact)
}

/// Checks that every segment belongs to this node.
fn verify_identity(folder: &Folder, out: &mut dyn Write) -> Result<bool> {
    let ours = folder.node.identity;
    let segments = store::inspect(folder.storage.as_ref(), &folder.data_dir.log)?.segments;
    let mut is_intact = true;
    for segment in segments {
        let Some(found) = segment.header.ok().map(|header| header.identity) else { continue };
        if found != ours {
            is_intact = false;
            let (cluster, node) = (found.cluster, found.node);
            let file = segment.path.display();
            writeln!(out, "{file} at offset 16 belongs to cluster {cluster:032x} node {node}")?;
        }
    }
    Ok(is_intact)
}

fn verify_log(folder: &Folder, kind: LogKind, durable: u64, out: &mut dyn Write) -> Result<bool> {
    let verified = store::verify(folder.storage.as_ref(), &folder.data_dir.log, kind, durable)?;
    let name = kind.name();
    writeln!(
        out,
        "{name}: {} segments, {} frames, {} records, {} bytes, up to sequence {}",
        verified.segments,
        verified.frames,
        verified.records,
        verified.bytes,
        verified.tail.sequence
    )?;
    let mut is_intact = true;
    match verified.problem {
        Some(problem) if verified.is_torn_tail => {
            writeln!(out, "{name}: torn tail, a start cuts it off: {problem}")?;
        }
        Some(problem) => {
            is_intact = false;
            writeln!(out, "{name}: {:#}", with_advice(folder, problem.into()))?;
        }
        None => {}
    }
    if let Err(error) = verify_records(folder, kind, verified.tail.position) {
        is_intact = false;
        writeln!(out, "{name}: {:#}", with_advice(folder, error))?;
    }
    Ok(is_intact)
}

/// Checks that every record can be read, and that each event frame has the hash of its events.
fn verify_records(folder: &Folder, kind: LogKind, end: u64) -> Result<()> {
    if end == 0 {
        return Ok(());
    }
    let mut reader = folder.reader(kind, ReadFrom::Start, end)?;
    let mut hash = RollingHash(reader.tail().hash);
    while let Some(frame) = reader.next(end)? {
        let at = || format!("frame at position {}", frame.position);
        let count = match kind {
            LogKind::Events => {
                hash.add(frame.payload);
                check_records(frame.payload, Event::decode_by_rkyv, Event::decode)
            }
            LogKind::Commands => {
                check_records(commands_in(&frame), Command::decode_by_rkyv, Command::decode)
            }
            LogKind::Feed => {
                check_records(frame.payload, FeedEvent::decode_by_rkyv, FeedEvent::decode)
            }
        };
        let count = count.with_context(at)?;
        anyhow::ensure!(
            count == frame.header.count && hash.0 == frame.header.hash,
            "{}: its count or hash is not that of its records",
            at()
        );
    }
    Ok(())
}

type Decoder<R> = fn(&RecordView<'_>) -> Result<R, RecordError>;

/// Validates each record with rkyv, and checks that the exchange's own decoder reads the same values. Returns their
/// number.
fn check_records<R: PartialEq>(
    payload: &[u8],
    by_rkyv: Decoder<R>,
    own: Decoder<R>,
) -> Result<u32> {
    let mut count = 0;
    for view in Records::new(payload) {
        let view = view?;
        let validated = by_rkyv(&view)?;
        ensure!(
            own(&view).is_ok_and(|decoded| decoded == validated),
            "rkyv and the exchange read the record at byte {} differently: this is a bug, please report it",
            view.offset
        );
        count += 1;
    }
    Ok(count)
}

fn verify_snapshots(folder: &Folder, out: &mut dyn Write) -> Result<bool> {
    let mut is_intact = true;
    for sequence in folder.snapshots.list()? {
        let engine = read_matching(folder, &folder.snapshots, sequence)
            .and_then(|(facts, state)| load(&facts, &state));
        let line = engine.map(|it| {
            format!("whole, {} open orders, state {:016x}", it.open_orders_count(), it.state_hash())
        });
        let line = line.map_err(|error| with_advice(folder, error));
        is_intact &= print_result(&format!("snapshot {sequence}"), line, out)?;
    }
    Ok(is_intact)
}

fn verify_views(folder: &Folder, out: &mut dyn Write) -> Result<bool> {
    let Some(views) = folder.views()? else { return Ok(true) };
    let mut is_intact = true;
    for sequence in views.list()? {
        let line = read_matching(folder, &views, sequence).and_then(|read| {
            let problems = SavedViews::new(views.directory(), read).open_files().problems;
            ensure!(
                problems.is_empty(),
                "{}. The next start rebuilds what the log still has of that history",
                problems.join("; ")
            );
            Ok("whole".to_owned())
        });
        let line = line.map_err(|error| with_advice(folder, error));
        // A running node may have replaced it.
        if views.path(sequence).exists() {
            is_intact &= print_result(&format!("views {sequence}"), line, out)?;
        }
    }
    Ok(is_intact)
}

fn verify_archive(folder: &Folder, out: &mut dyn Write) -> Result<bool> {
    if !folder.data_dir.archive.is_dir() {
        return Ok(true);
    }
    let line = node::verify_archive(folder).map(|files| format!("whole, {files} files"));
    print_result("archive", line.map_err(|error| with_advice(folder, error)), out)
}

/// The store's errors advise a restore, which is unsafe for a node of a cluster.
fn with_advice(folder: &Folder, error: anyhow::Error) -> anyhow::Error {
    if folder.node.in_cluster { with_advice_for_cluster(error) } else { error }
}

/// Reads a snapshot file, and checks that it belongs to the log.
fn read_matching(
    folder: &Folder,
    files: &Snapshots,
    sequence: u64,
) -> Result<(SnapshotFacts, Payload)> {
    let (facts, payload) = files.read(sequence)?;
    match folder.compare(Fingerprint::of(&facts))?.mismatch() {
        Some(problem) => bail!("{} {problem}: move it away", files.path(sequence).display()),
        None => Ok((facts, payload)),
    }
}

/// Prints the line of a check. Returns whether it has passed.
pub fn print_result(name: &str, result: Result<String>, out: &mut dyn Write) -> Result<bool> {
    let has_passed = result.is_ok();
    writeln!(out, "{name}: {}", result.unwrap_or_else(|error| format!("{error:#}")))?;
    Ok(has_passed)
}

/// Prints the content of a folder: its identity, segments, durable facts, snapshots and live cursors.
pub fn inspect(data: &Path, out: &mut dyn Write) -> Result<()> {
    let folder = Folder::open(data)?;
    folder.warn_of_unconfirmed();
    let identity = folder.node.identity;
    let log = folder.data_dir.log.display();
    writeln!(out, "cluster {:032x} node {}", identity.cluster, identity.node)?;
    writeln!(out, "logs in {log} ({})", if folder.data_dir.in_memory { "memory" } else { "disk" })?;
    writeln!(
        out,
        "this build: segments {} commands {COMMAND_SCHEMA:016x} events {EVENT_SCHEMA:016x} rules {}",
        store::segment::SEGMENT_FORMAT,
        engine::RULES_VERSION
    )?;
    let durable = store::inspect(folder.storage.as_ref(), &folder.data_dir.durable)?.durable;
    if let Some(facts) = durable {
        writeln!(
            out,
            "durable: term {} vote {} commands index {} position {}, events position {}",
            facts.term, facts.vote, facts.index, facts.position, facts.events_position
        )?;
    }
    let inspection = store::inspect(folder.storage.as_ref(), &folder.data_dir.log)?;
    for segment in &inspection.segments {
        let name = segment.path.file_name().unwrap_or_default().display();
        match &segment.header {
            Ok(header) => writeln!(out, "{name}: {}", line_of(header, segment.length))?,
            Err(what) => writeln!(out, "{name}: {} bytes, damaged: {what}", segment.length)?,
        }
    }
    for (path, length) in &inspection.spares {
        writeln!(
            out,
            "{}: spare of {length} bytes",
            path.file_name().unwrap_or_default().display()
        )?;
    }
    inspect_snapshots(&folder, out)?;
    inspect_cursors(data, &folder, out)
}

fn line_of(header: &SegmentHeader, length: u64) -> String {
    format!(
        "{length} bytes, epoch {}, from position {} index {} sequence {}, schema {:016x}",
        header.epoch,
        header.first_position,
        header.first_index,
        header.first_sequence,
        header.schema
    )
}

fn inspect_snapshots(folder: &Folder, out: &mut dyn Write) -> Result<()> {
    for sequence in folder.snapshots.list()? {
        match folder.snapshots.read(sequence) {
            Ok((facts, state)) => writeln!(
                out,
                "snapshot {sequence}: {} bytes, rules {}, commands position {}, events position \
                 {}, events {:016x}, state {:016x}",
                state.len(),
                facts.rules_version,
                facts.commands_position,
                facts.events_position,
                facts.events_hash,
                facts.state_hash
            )?,
            Err(error) => writeln!(out, "snapshot {sequence}: {error}")?,
        }
    }
    Ok(())
}

fn inspect_cursors(data: &Path, folder: &Folder, out: &mut dyn Write) -> Result<()> {
    let Some(runtime) = runtime_folder(data, &folder.node) else {
        return Ok(writeln!(
            out,
            "no runtime folder: the last shutdown was clean, or it runs in another container"
        )?);
    };
    let cursors = CursorsReader::open(&runtime)?;
    writeln!(out, "cursors in {}:", runtime.display())?;
    for kind in CursorKind::ALL {
        let cursor = cursors.load(kind);
        writeln!(out, "  {kind:?}: position {} sequence {}", cursor.position, cursor.sequence)?;
    }
    // The other readers only keep the folder from being removed.
    for reader in ReaderSlots::open(&runtime)?.list().iter().filter(|it| it.position != u64::MAX) {
        let (slot, pid) = (reader.slot, reader.process.pid);
        writeln!(
            out,
            "  reader {slot} (process {pid}): position {} sequence {} {}",
            reader.position, reader.sequence, reader.name
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use protocol::Sequence;
    use protocol::event::CommandAnswered;

    use super::*;

    #[test]
    fn a_decoder_that_differs_from_rkyv_fails_the_check() {
        let mut payload = Vec::new();
        Event::CommandAnswered(CommandAnswered { sequence: Sequence(7) }).encode(&mut payload);
        assert_eq!(check_records(&payload, Event::decode_by_rkyv, Event::decode).unwrap(), 1);
        let wrong: Decoder<Event> = |_| Ok(CommandAnswered { sequence: Sequence(8) }.into());
        let error = check_records(&payload, Event::decode_by_rkyv, wrong).unwrap_err();
        assert!(error.to_string().contains("differently"), "{error}");
    }
}
