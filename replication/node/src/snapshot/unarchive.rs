//! `outcry unarchive`: puts the archived segments back in front of the log.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use bus::LogMatch;
use store::{
    Disk, Frame, FrameMeta, Lock, LogKind, ReadFrom, SegmentHeader, SnapshotFacts, Storage, Tail,
    segment,
};
use tracing::warn;

use super::archive::unpack;
use super::archived::{ArchivedFiles, Chain, read_snapshot};
use crate::copy::{append, create_log};
use crate::offline::Folder;
use crate::swap::{StagingFolder, Swap};

const KINDS: [LogKind; 2] = [LogKind::Events, LogKind::Commands];

/// Restores the archived files of a folder on which no node is running, and passes each to `on_file`. Returns
/// the command after which the log then begins. After an interruption, the next call completes the work.
pub fn unarchive(data: &Path, on_file: &mut dyn FnMut(&Path)) -> Result<u64> {
    let archive = data.join("archive");
    ensure!(archive.is_dir(), "there is no {}: `log.archive` makes one", archive.display());
    let (_lock, files) = (Lock::acquire_soon(data)?, ArchivedFiles::list(&archive)?);
    Swap::UNARCHIVE
        .run(data, |new| restore_segments(&Folder::open(data)?, &files, new, on_file))?;
    let folder = Folder::open(data)?;
    let [events, commands] = KINDS.map(|kind| first_segment(&folder, kind));
    let begins_after = events?.tail().sequence.max(commands?.tail().sequence);
    for path in &files.snapshots {
        on_file(path);
        let (facts, state, found) = read_snapshot(path, &folder)?;
        if found == LogMatch::Same && facts.sequence >= begins_after {
            let position = facts.commands_position;
            let term = folder
                .reader(LogKind::Commands, ReadFrom::Position(position), position)?
                .tail()
                .term;
            folder.snapshots.write(&SnapshotFacts { term, ..facts }, &state)?;
        }
    }
    Ok(begins_after)
}

/// Unpacks the segments into the log. If they do not fit as they are, it writes both logs anew into `new`.
fn restore_segments(
    folder: &Folder,
    files: &ArchivedFiles,
    new: &Path,
    on_file: &mut dyn FnMut(&Path),
) -> Result<()> {
    let (mut chains, mut do_all_fit) = (Vec::new(), true);
    for kind in KINDS {
        let chain = files.chain(folder, kind, on_file)?;
        if let Some(problem) = files.left_over(folder, kind, &chain)? {
            // A regenerated event log has other frames, and a replay does not need the old ones.
            ensure!(kind == LogKind::Events || !chain.is_empty(), problem);
            warn!("{problem}");
        }
        do_all_fit &= fits(&chain, first_segment(folder, kind)?);
        chains.push((kind, chain));
    }
    let log = &folder.data_dir.log;
    if do_all_fit {
        // The newest comes first, so an interruption leaves no gap.
        let mut segments = chains.iter().flat_map(|it| &it.1);
        return segments.try_for_each(|(it, _)| {
            let plain = segment::path(log, it.header.kind, it.header.number);
            unpack(folder.storage.as_ref(), &it.path, &plain)
        });
    }
    ensure!(
        !folder.data_dir.in_memory,
        "a log in memory cannot take this archive: unarchive a backup of the folder"
    );
    let staging = StagingFolder::begin(new)?;
    let into = staging.0.join("log");
    chains.iter().try_for_each(|(kind, chain)| rewrite(folder, *kind, chain, &into))?;
    for name in [store::durable::DURABLE_NAME, store::hard_state::HARD_STATE_NAME]
        .into_iter()
        .filter(|it| log.join(it).exists())
    {
        fs::copy(log.join(name), into.join(name))?;
        fs::File::open(into.join(name))?.sync_all()?;
    }
    Disk.sync_directory(&into)?;
    staging.finish(new)
}

/// Whether the segments have the numbers and checksums that the log continues.
fn fits(chain: &Chain<'_>, mut next: SegmentHeader) -> bool {
    chain.iter().all(|(segment, end)| {
        let later = std::mem::replace(&mut next, segment.header);
        later.follows(end) && (later.identity, later.number) == (next.identity, next.number + 1)
    })
}

fn rewrite(folder: &Folder, kind: LogKind, chain: &Chain<'_>, into: &Path) -> Result<()> {
    let (own, end) = (first_segment(folder, kind)?.tail(), folder.end(kind)?);
    let start = chain.last().map_or(own, |it| it.0.header.tail());
    let segment_bytes = chain
        .iter()
        .map(|it| it.0.header)
        .chain(folder.segments(kind)?)
        .map(|it| it.segment_bytes)
        .max();
    // The backup of a cluster has no terms, and terms never decrease in a log.
    let start = Tail { term: start.term.min(own.term), ..start };
    let mut writer =
        create_log(into, (kind, folder.node.identity), segment_bytes.unwrap_or_default(), start)?;
    for (segment, end) in chain.iter().rev() {
        segment.read_to(end.position, |Frame { header, payload, .. }| {
            append(
                &mut writer,
                &FrameMeta { term: header.term.min(own.term), ..header.meta() },
                payload,
            )
        })?;
    }
    let mut reader = folder.reader(kind, ReadFrom::Start, end)?;
    while let Some(frame) = reader.next(end)? {
        append(&mut writer, &frame.header.meta(), frame.payload)?;
    }
    writer.write()?;
    writer.sync()?;
    Ok(())
}

fn first_segment(folder: &Folder, kind: LogKind) -> Result<SegmentHeader> {
    folder.segments(kind)?.next().context("the log has no segment: start the exchange once")
}
