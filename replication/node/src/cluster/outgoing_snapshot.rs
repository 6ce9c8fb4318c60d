//! A snapshot as it is sent to another node or a standby, in the format of [`super::received_snapshot`]. Its bytes are
//! read from the files part by part, so the sender's memory does not depend on the size of the history.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use bus::{DataDir, ViewParts};
use history_files::OutgoingFile;
use rustix::io::Errno;
use store::snapshot::{self, Payload};
use store::{
    Durable, HardStateFacts, HardStateFile, SnapshotFacts, Snapshots, Storage, facts_file,
};
use tracing::warn;

use super::received_snapshot::WITH_HISTORY;

/// How long to wait for a new snapshot and its history.
const NEW_SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(20);
const NEW_SNAPSHOT_POLL: Duration = Duration::from_millis(100);

/// The source of the snapshots that are sent.
#[derive(Clone)]
pub(crate) struct SnapshotSource {
    pub(crate) storage: Arc<dyn Storage>,
    pub(crate) data_dir: DataDir,
    pub(crate) request_snapshot: Arc<dyn Fn() + Send + Sync>,
}

/// The search for a snapshot, and the check of its history files. The first part of a transfer has its length, so
/// damaged files must be known by then. The work is done in steps, between which the sender shows that it is alive.
pub(crate) struct Preparation {
    first_index: u64,
    began_at: Instant,
    /// The snapshot once it is found, with the files that have passed their check.
    snapshot: Option<OutgoingSnapshot>,
    unchecked_files: VecDeque<OutgoingFile>,
}

impl Preparation {
    /// Prepares a snapshot that reaches `first_index`, with its history. If there is none, a new one is made.
    pub(crate) fn new(first_index: u64) -> Preparation {
        Preparation {
            first_index,
            began_at: Instant::now(),
            snapshot: None,
            unchecked_files: VecDeque::new(),
        }
    }

    /// Works for about this long, and for at least one step. Returns the snapshot once it is ready.
    pub(crate) fn advance(
        &mut self,
        source: &SnapshotSource,
        time: Duration,
    ) -> Result<Option<OutgoingSnapshot>> {
        let until = Instant::now() + time;
        loop {
            match &mut self.snapshot {
                None => self.find_snapshot(source)?,
                Some(snapshot) => match self.unchecked_files.pop_front() {
                    Some(file) => snapshot.add_if_intact(file),
                    None => return Ok(self.snapshot.take()),
                },
            }
            if Instant::now() >= until {
                return Ok(None);
            }
        }
    }

    fn find_snapshot(&mut self, source: &SnapshotSource) -> Result<()> {
        self.snapshot = self.open_with_history(source)?;
        if self.snapshot.is_some() {
            return Ok(());
        }
        if self.began_at.elapsed() >= NEW_SNAPSHOT_TIMEOUT {
            let newest = OutgoingSnapshot::of_engine(source, u64::MAX, |_| true)?;
            let missing = "there is no snapshot to send: take one with POST /admin/v1/snapshot";
            self.snapshot = Some(newest.context(missing)?);
            return Ok(());
        }
        // One request is not enough: a snapshot gets no history while this node's gateway is starting.
        (source.request_snapshot)();
        thread::sleep(NEW_SNAPSHOT_POLL);
        Ok(())
    }

    /// `None` if no snapshot that reaches the first index has its history yet.
    fn open_with_history(&mut self, source: &SnapshotSource) -> Result<Option<OutgoingSnapshot>> {
        let SnapshotSource { storage, data_dir, .. } = source;
        let identity = Durable::peek(storage.as_ref(), &data_dir.durable)?.identity;
        let saved_views = Snapshots::open(Arc::clone(storage), &data_dir.views, identity)?;
        let newest =
            saved_views.newest_good(u64::MAX, |facts| facts.index + 1 >= self.first_index)?;
        let Some((facts, views)) = newest.good else { return Ok(None) };
        let is_same = |other: &SnapshotFacts| {
            other.sequence == facts.sequence && other.events_hash == facts.events_hash
        };
        let Some(mut snapshot) = OutgoingSnapshot::of_engine(source, facts.sequence, is_same)?
        else {
            return Ok(None);
        };
        // All are opened now, because later snapshots remove files.
        for entry in ViewParts::of(facts.schema, &views).history_files() {
            match OutgoingFile::open(&data_dir.views, entry) {
                Ok(file) => self.unchecked_files.push_back(file),
                Err(error) if lacks_descriptors(&error) => {
                    return Err(error).context("cannot open the history files");
                }
                Err(error) => warn!("not sent: history file {}: {error}", entry.number),
            }
        }
        snapshot.prepend_views(&facts, views);
        Ok(Some(snapshot))
    }
}

fn lacks_descriptors(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::MFILE | Errno::NFILE))
}

pub(crate) struct OutgoingSnapshot {
    /// Those of the engine's snapshot.
    pub(crate) facts: SnapshotFacts,
    sections: Vec<Section>,
}

/// Consecutive bytes of a transfer.
enum Section {
    Bytes(Vec<u8>),
    Payload(Payload),
    HistoryFile(OutgoingFile),
}

impl OutgoingSnapshot {
    pub(crate) fn length(&self) -> u64 {
        self.sections.iter().map(Section::length).sum()
    }

    /// Returns the bytes from this offset on, up to `bytes_max` of them.
    pub(crate) fn read(&self, mut offset: u64, bytes_max: usize) -> io::Result<Vec<u8>> {
        let mut part = Vec::with_capacity(bytes_max);
        for section in &self.sections {
            let room = (bytes_max - part.len()) as u64;
            let count = section.length().saturating_sub(offset).min(room) as usize;
            if count > 0 {
                section.append_to(&mut part, offset, count)?;
            }
            offset = offset.saturating_sub(section.length());
        }
        Ok(part)
    }

    /// The cluster's membership, and the newest intact snapshot up to the command `last` that `wanted` accepts.
    fn of_engine(
        source: &SnapshotSource,
        last: u64,
        wanted: impl Fn(&SnapshotFacts) -> bool,
    ) -> Result<Option<OutgoingSnapshot>> {
        let SnapshotSource { storage, data_dir, .. } = source;
        let durable = Durable::peek(storage.as_ref(), &data_dir.durable)?;
        let hard_state = match durable.cluster {
            Some(_) => HardStateFile::peek(storage.as_ref(), &data_dir.durable)?,
            None => HardStateFacts { identity: durable.identity, ..HardStateFacts::default() },
        };
        let snapshots =
            Snapshots::open(Arc::clone(storage), &data_dir.snapshots, hard_state.identity)?;
        let Some((facts, state)) = snapshots.newest_good(last, wanted)?.good else {
            return Ok(None);
        };
        let mut head = facts_file::to_bytes(&hard_state).to_vec();
        head.extend(facts_file::to_bytes(&durable));
        head.extend(snapshot::header(&facts, &state));
        let sections = vec![Section::Bytes(head), Section::Payload(state)];
        Ok(Some(OutgoingSnapshot { facts, sections }))
    }

    fn prepend_views(&mut self, facts: &SnapshotFacts, views: Payload) {
        let header = snapshot::header(facts, &views);
        let length = (header.len() + views.len()) as u64;
        let head = [&WITH_HISTORY[..], &length.to_le_bytes(), &header].concat();
        self.sections.splice(..0, [Section::Bytes(head), Section::Payload(views)]);
    }

    fn add_if_intact(&mut self, file: OutgoingFile) {
        if let Err(problem) = file.check(self.facts.identity.cluster) {
            warn!("not sent: {problem}");
            return;
        }
        self.sections.push(Section::Bytes(file.encoded_entry()));
        self.sections.push(Section::HistoryFile(file));
    }
}

impl Section {
    fn length(&self) -> u64 {
        match self {
            Section::Bytes(bytes) => bytes.len() as u64,
            Section::Payload(payload) => payload.len() as u64,
            Section::HistoryFile(file) => file.body_length(),
        }
    }

    /// The section must have these bytes.
    fn append_to(&self, part: &mut Vec<u8>, offset: u64, count: usize) -> io::Result<()> {
        let range = offset as usize..offset as usize + count;
        match self {
            Section::Bytes(bytes) => part.extend_from_slice(&bytes[range]),
            Section::Payload(payload) => part.extend_from_slice(&payload[range]),
            Section::HistoryFile(file) => {
                let start = part.len();
                part.resize(start + count, 0);
                file.read_body(&mut part[start..], offset)?;
            }
        }
        Ok(())
    }
}
