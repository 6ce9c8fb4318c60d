//! Log retention. It removes the oldest segments until the logs fit their limit, as far as the kept snapshots, the
//! other nodes, the reports and the readers have passed them.
//!
//! A replay needs the state at the start of the remaining log, so retention keeps one more snapshot there. Making it
//! executes the removed commands once more. A busy exchange avoids that: it keeps some snapshots along its log, and
//! replays begin at the first of them.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use anyhow::Result;
use engine::Engine;
use store::segment::first_tail;
use store::{CursorKind, Lock, LogKind, SnapshotFacts, Tail};
use tracing::warn;

use super::archive::Archive;
use super::files::SnapshotFiles;
use crate::cluster::status::ClusterStatus;
use crate::options::NodeOptions;
use crate::shared::Shared;

/// While a node of the cluster is down, the logs may grow to this multiple of their usual limit.
const ABSENT_FACTOR: u64 = 2;
/// The most commands that [`Urgency::Quick`] replays, which takes about a second.
const QUICK_COMMANDS_MAX: u64 = 1_000_000;
/// About this many older snapshots are kept along a log that is at its limit, at most.
const SPACED_SNAPSHOTS_MAX: u64 = 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Urgency {
    Normal,
    /// The engine waits, so long work is left for a later run.
    Quick,
    /// Only the newest snapshot has to stay, and no other node is waited for.
    DiskFull,
}

#[derive(Clone)]
pub(crate) struct Retention {
    files: SnapshotFiles,
    snapshots_kept: usize,
    bytes_max: u64,
    reader_behind_bytes_max: u64,
    archive: Archive,
    /// The number of other nodes, and their status; 0 and `None` for a single node.
    others: usize,
    pub(crate) cluster_status: Option<Arc<ClusterStatus>>,
}

/// A segment that is not the last of its log.
struct ClosedSegment {
    kind: LogKind,
    bytes: u64,
    end: Tail,
}

/// A reader that needs the event log from a position on.
struct Holder {
    name: String,
    position: u64,
}

impl Retention {
    pub(crate) fn new(files: SnapshotFiles, options: &NodeOptions) -> Retention {
        Retention {
            files,
            snapshots_kept: options.snapshots_kept.max(1),
            bytes_max: options.retention_bytes_max,
            reader_behind_bytes_max: options.reader_behind_bytes_max,
            archive: options.archive,
            others: options.cluster_config.as_ref().map_or(0, |config| config.others().len()),
            cluster_status: None,
        }
    }

    /// Removes old segments and snapshots. Returns false if a backup has put that off.
    pub(crate) fn run(&self, urgency: Urgency, stop: &AtomicBool) -> Result<bool> {
        let mut start = None;
        if let Some(last) = self.surplus(urgency)?.last() {
            start = self.new_start(last.end.last_begun(), urgency, stop)?;
        }
        let shared = &self.files.shared;
        let lock = shared.data.as_ref().map(|_| Lock::for_retention(&shared.data_dir.log));
        let lock = lock.transpose()?;
        if matches!(lock, Some(None)) {
            return Ok(false);
        }
        if let Some((facts, unsaved)) = start {
            self.remove_segments(&facts, unsaved.as_ref(), urgency)?;
        }
        self.remove_snapshots(urgency)?;
        Ok(true)
    }

    pub(crate) fn is_above_limit(&self) -> Result<bool> {
        Ok(self.bytes_max > 0 && self.segments()?.1 > self.bytes_max)
    }

    /// The closed segments of both logs, the oldest first, and the size of all segments.
    fn segments(&self) -> Result<(Vec<ClosedSegment>, u64)> {
        let shared = &self.files.shared;
        let all = store::inspect(shared.storage.as_ref(), &shared.data_dir.log)?.segments;
        let closed = all.iter().zip(all.iter().skip(1)).filter_map(|(segment, next)| {
            let next = next.header.ok().filter(|it| it.kind.is_segment_file(&segment.path))?;
            Some(ClosedSegment { kind: next.kind, bytes: segment.length, end: next.tail() })
        });
        let mut closed: Vec<_> = closed.collect();
        closed.sort_by_key(|it| it.end.last_begun());
        Ok((closed, all.iter().map(|it| it.length).sum()))
    }

    /// The segments that are above the limit and that nobody needs, the oldest first.
    fn surplus(&self, urgency: Urgency) -> Result<Vec<ClosedSegment>> {
        if !self.is_above_limit()? {
            return Ok(Vec::new());
        }
        let is_full = urgency == Urgency::DiskFull;
        let kept = if is_full { 1 } else { self.snapshots_kept };
        let oldest_kept = self.files.snapshots.list()?.into_iter().rev().take(kept).min();
        let ((segments, mut bytes), (commands, events)) = (self.segments()?, self.read_by_all());
        let waits_for_nodes = !is_full && bytes / ABSENT_FACTOR <= self.bytes_max;
        let nodes = self.cluster_status.as_ref().filter(|_| waits_for_nodes);
        let held = self.held_for_standbys().filter(|_| !is_full);
        let commands = commands.min(held.unwrap_or(u64::MAX));
        let is_surplus = |it: &ClosedSegment| {
            let is_read = match it.kind {
                LogKind::Commands => {
                    it.end.position <= commands
                        && nodes.is_none_or(|nodes| nodes.others_have(self.others, it.end.index))
                }
                _ => it.end.position <= events,
            };
            let is_above_limit = bytes > self.bytes_max;
            bytes -= it.bytes;
            is_above_limit && is_read && Some(it.end.last_begun()) <= oldest_kept
        };
        Ok(segments.into_iter().take_while(is_surplus).collect())
    }

    fn held_for_standbys(&self) -> Option<u64> {
        let shared = &self.files.shared;
        let end = shared.cursors.position(CursorKind::Applied);
        shared
            .flags
            .site
            .retention_holds
            .lock()
            .lowest(end.saturating_sub(self.reader_behind_bytes_max))
    }

    /// How far both logs were read by all reports, whether they run or not, and by the readers that are waited for.
    fn read_by_all(&self) -> (u64, u64) {
        let shared = &self.files.shared;
        let published = shared.cursors.position(CursorKind::Published);
        let is_near = |it: &u64| published.saturating_sub(*it) <= self.reader_behind_bytes_max;
        let events = holders(shared).iter().map(|it| it.position).filter(is_near).min();
        match store::reporters::reporters(shared.storage.as_ref(), &shared.data_dir.reporters) {
            Ok(reporters) => reporters.iter().fold(
                (u64::MAX, events.unwrap_or(u64::MAX)),
                |(commands, events), it| {
                    (commands.min(it.commands_position), events.min(it.events_position))
                },
            ),
            Err(error) => {
                warn!("nothing of the log is removed: {error}");
                (0, 0)
            }
        }
    }

    /// The state at or soon after a command, with its engine if it is not saved yet. `None` if it cannot be had now.
    fn new_start(
        &self,
        sequence: u64,
        urgency: Urgency,
        stop: &AtomicBool,
    ) -> Result<Option<(SnapshotFacts, Option<Engine>)>> {
        let snapshots = &self.files.snapshots;
        let (earlier, later): (Vec<u64>, Vec<u64>) =
            snapshots.list()?.into_iter().partition(|it| *it < sequence);
        // `verify` reports damaged snapshots.
        let Some((next, _)) = later.into_iter().find_map(|it| snapshots.read(it).ok()) else {
            return Ok(None);
        };
        let is_between = |segment: &&ClosedSegment| {
            (sequence + 1..=next.sequence).contains(&segment.end.last_begun())
        };
        let (segments, _) = self.segments()?;
        let skipped_bytes: u64 =
            segments.iter().filter(is_between).map(|segment| segment.bytes).sum();
        let is_long_replay = sequence - earlier.last().unwrap_or(&0) > QUICK_COMMANDS_MAX;
        if skipped_bytes == 0 || (is_long_replay && skipped_bytes <= self.bytes_max / 2) {
            return Ok(Some((next, None)));
        }
        if urgency == Urgency::Quick && is_long_replay {
            return Ok(None);
        }
        Ok(match self.files.replay_to_frame_end(sequence, &next, stop) {
            Ok(replayed) => replayed.map(|(facts, engine)| (facts, Some(engine))),
            Err(error) => {
                warn!("{error:#}; replays will begin after command {}", next.sequence);
                Some((next, None))
            }
        })
    }

    fn remove_segments(
        &self,
        start: &SnapshotFacts,
        unsaved: Option<&Engine>,
        urgency: Urgency,
    ) -> Result<()> {
        let SnapshotFiles { shared, snapshots, .. } = &self.files;
        // A reader may have registered during the replay.
        let (surplus, before) = (self.surplus(urgency)?, holders(shared));
        let remove = |kind| {
            let last =
                surplus.iter().rfind(|it| it.kind == kind && it.end.last_begun() <= start.sequence);
            let (below, snapshot) =
                (last.map_or(0, |it| it.end.position), snapshots.path(start.sequence));
            let below = self.archive.archive_below(&shared.data_dir, kind, below, &snapshot)?;
            anyhow::Ok(store::retire(shared.storage.as_ref(), &shared.data_dir.log, kind, below)?)
        };
        let save = || unsaved.map_or(Ok(()), |engine| self.files.save(start, engine));
        match save() {
            // Events can be made again from the commands, so they make room for the snapshot.
            Err(error) if error.is_retryable() => {
                remove(LogKind::Events)?;
                save()?;
            }
            saved => saved?,
        }
        remove(LogKind::Commands)?;
        remove(LogKind::Events)?;
        let begins_at = log_start(shared, LogKind::Events).position;
        for Holder { name, position } in before.iter().filter(|it| it.position < begins_at) {
            warn!(
                "{name} is {} bytes behind, more than limits.reader_behind_bytes_max, and is \
                 dropped: it has to begin again at a snapshot",
                shared.cursors.position(CursorKind::Published).saturating_sub(*position)
            );
        }
        Ok(())
    }

    /// Keeps the newest snapshots, the first one that both logs continue, and some between those.
    fn remove_snapshots(&self, urgency: Urgency) -> Result<()> {
        let SnapshotFiles { shared, snapshots, .. } = &self.files;
        let [commands, events] =
            [LogKind::Commands, LogKind::Events].map(|it| log_start(shared, it).last_begun());
        let (begins_after, mut old) = (commands.max(events), snapshots.list()?);
        let first = old.iter().copied().find(|it| begins_after > 0 && *it >= begins_after);
        old.truncate(old.len().saturating_sub(self.snapshots_kept));
        let mut kept = Vec::from_iter(first);
        if self.bytes_max > 0 && urgency != Urgency::DiskFull {
            let in_log = old.iter().filter(|sequence| **sequence >= begins_after);
            let mut facts = in_log.filter_map(|sequence| snapshots.facts(*sequence).ok());
            let start = if first.is_some() { facts.next() } else { None };
            kept.extend(spaced(start.unwrap_or_default(), facts, self.bytes_max));
        }
        old.retain(|sequence| !kept.contains(sequence));
        Ok(snapshots.remove(&old)?)
    }
}

/// Chooses the snapshots after `start` that are far enough apart to save a long replay, and returns their sequences.
fn spaced(
    start: SnapshotFacts,
    later: impl Iterator<Item = SnapshotFacts>,
    bytes_max: u64,
) -> Vec<u64> {
    let log_bytes = |facts: &SnapshotFacts| facts.commands_position + facts.events_position;
    let mut previous = start;
    let mut chosen = Vec::new();
    for facts in later {
        let bytes = log_bytes(&facts).saturating_sub(log_bytes(&previous));
        if facts.sequence - previous.sequence > QUICK_COMMANDS_MAX
            && bytes >= bytes_max / SPACED_SNAPSHOTS_MAX
        {
            chosen.push(facts.sequence);
            previous = facts;
        }
    }
    chosen
}

fn log_start(shared: &Shared, kind: LogKind) -> Tail {
    first_tail(shared.storage.as_ref(), &shared.data_dir.log, kind).unwrap_or_default()
}

/// The readers that have not been dropped.
fn holders(shared: &Shared) -> Vec<Holder> {
    let begins_at = log_start(shared, LogKind::Events).position;
    readers(shared)
        .into_iter()
        .chain(saved_views(shared))
        .filter(|it| it.position >= begins_at)
        .collect()
}

/// The running readers, in any process.
fn readers(shared: &Shared) -> Vec<Holder> {
    let Some(slots) = shared.readers().slots else { return Vec::new() };
    slots.reap();
    let holder = |it: store::runtime::ReaderFacts| Holder {
        name: format!("the reader `{}` of process {}", it.name, it.process.pid),
        position: it.position,
    };
    slots.list().into_iter().map(holder).collect()
}

/// The position of the newest snapshot of the views, from which the next start reads on.
fn saved_views(shared: &Shared) -> Option<Holder> {
    let folder = &shared.data_dir.views;
    // A folder that was never served has no views, and holds nothing back.
    shared.storage.list(folder).ok()?;
    let kept = shared.snapshots_in(folder).ok()?;
    let position = match kept.list().ok()?.last() {
        Some(newest) => kept.facts(*newest).ok()?.events_position,
        // The first snapshot of the views has yet to be built, from the entire log.
        None => 0,
    };
    Some(Holder { name: format!("the history in {}", folder.display()), position })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A snapshot after each step of this many commands, which take 1,000 bytes each.
    fn choose(step: u64, steps: u64, bytes_max: u64) -> Vec<u64> {
        let facts = |sequence| SnapshotFacts {
            sequence,
            commands_position: 200 * sequence,
            events_position: 800 * sequence,
            ..SnapshotFacts::default()
        };
        spaced(facts(0), (1..=steps).map(|number| facts(number * step)), bytes_max)
    }

    #[test]
    fn older_snapshots_are_kept_only_where_they_save_a_long_replay() {
        assert!(choose(1_000, 900, 1 << 20).is_empty());
        assert_eq!(choose(600_000, 4, 1 << 30), [1_200_000, 2_400_000]);
        assert_eq!(choose(2_500_000, 2, 4 << 30), [2_500_000, 5_000_000]);
    }

    #[test]
    fn a_large_log_keeps_a_bounded_number_of_snapshots() {
        let kept = choose(2_000_000, 480, 960_000_000_000);
        assert_eq!(kept.len() as u64, SPACED_SNAPSHOTS_MAX);
    }
}
