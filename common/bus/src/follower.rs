//! Follows the event log from any process, across restarts of the node.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail, ensure};
use protocol::epoch::{Fenced, Promoted};
use protocol::event::CommandBegan;
use protocol::names::Names;
use protocol::{Event, Record, RecordView, Records, Sequence, Stamp};
use store::runtime::{CursorPosition, Watch};
use store::{CursorKind, Cursors, CursorsReader, Disk, Error, LogKind, ReadFrom, Reader};

use crate::{DataDir, EventPosition, Fingerprint, NodeFile, Readers, SavedViews, runtime_folder};

/// A poll returns at the first end of a command after this many events.
const EVENTS_PER_POLL: usize = 16_384;
const POLL_INTERVAL: Duration = Duration::from_micros(250);
/// How often the follower looks for a restart, and tries again after a failure.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// A node that restarts rewrites the end of its log, so reading may fail for a moment. A failure is reported once the
/// node has published this many times since it began, which takes an idle node as many seconds.
const PUBLICATIONS_UNTIL_FAILURE: u32 = 4;
/// Shared files that cannot be opened for this many checks are damaged, or of a newer version.
const FAILED_OPENS_MAX: u32 = 50;

/// What a follower delivers.
#[derive(Debug)]
pub enum Followed<'a> {
    Event(PublishedEvent<'a>),
    /// Retention has removed the events of these commands before they were read.
    Missed {
        first: Sequence,
        last: Sequence,
    },
}

/// An event, and the command that caused it.
#[derive(Debug)]
pub struct PublishedEvent<'a> {
    /// The command's sequence number. One command has many events.
    pub sequence: Sequence,
    /// The command's time.
    pub stamp: Stamp,
    /// [`RecordView::archive`] gives the values in place, and [`Event::decode`] as a copy.
    pub record: RecordView<'a>,
    pub names: &'a Names,
}

/// A reader of every event of an exchange, in order and once. It only reads, so it needs no API key and never delays
/// trading. While the exchange is stopped, it delivers the stored events and then waits for the next start.
pub struct EventFollower {
    data: PathBuf,
    log_id: u128,
    /// `None` after a failure.
    log: Option<OpenLog>,
    /// The first event that has not been delivered.
    next: EventNumber,
    /// The last complete command that was delivered. A log that is opened again must have the same events.
    delivered: Option<Fingerprint>,
    /// The command that has fenced this site. The new primary gives the later numbers to other commands, so those here
    /// are delivered only if a promotion follows them.
    fence: Option<u64>,
    is_stopped: bool,
    names: Names,
    checked: Instant,
    /// The published positions that were seen since reading began to fail.
    failed_at: Vec<u64>,
    /// How often in a row the shared files could not be opened.
    failed_opens: u32,
}

/// An event's place in the log. Unlike a position, it is the same on each node and after a restart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct EventNumber {
    sequence: u64,
    index: u64,
}

impl EventNumber {
    fn first_of(sequence: u64) -> EventNumber {
        EventNumber { sequence, index: 0 }
    }
}

/// The log of one run of the node.
struct OpenLog {
    source: Source,
    frames: Reader,
    /// The next event of `frames`, which may begin before the first wanted one.
    next: EventNumber,
    stamp: Stamp,
}

impl EventFollower {
    /// Starts at the first event of the command `from`, or else at the next event that is published.
    ///
    /// Errors: `data` is no data folder.
    pub fn open(data: impl AsRef<Path>, from: Option<Sequence>) -> Result<EventFollower> {
        let data = data.as_ref();
        let source = Source::open(data)?;
        let first = match (from, source.published().sequence) {
            (Some(from), _) => from.0.max(1),
            // A node that is starting has not published anything yet, although its files have events.
            (None, 0) => {
                cursors_at_end(&source.readers.log)?.load(CursorKind::Published).sequence + 1
            }
            (None, published) => published + 1,
        };
        Ok(EventFollower {
            data: data.to_owned(),
            log_id: source.node.identity.cluster,
            log: None,
            next: EventNumber::first_of(first),
            delivered: None,
            fence: None,
            is_stopped: false,
            names: Names::default(),
            checked: Instant::now(),
            failed_at: Vec::new(),
            failed_opens: 0,
        })
    }

    /// Continues at an earlier [`EventFollower::position`], also of another node or site. If this log has another
    /// history, [`EventFollower::poll`] fails.
    pub fn resume(data: impl AsRef<Path>, position: EventPosition) -> Result<EventFollower> {
        let mut follower = EventFollower::open(data, Some(position.next))?;
        let sequence = follower.next.sequence - 1;
        follower.delivered =
            position.hash.map(|hash| Fingerprint { log_id: follower.log_id, sequence, hash });
        Ok(follower)
    }

    /// Where to resume after the last poll.
    pub fn position(&self) -> EventPosition {
        let delivered = self.delivered.filter(|last| last.sequence + 1 == self.next.sequence);
        EventPosition { next: self.next_sequence(), hash: delivered.map(|last| last.hash) }
    }

    /// Whether it has reached a switchover to another site, which has the further events.
    pub fn is_fenced(&self) -> bool {
        self.fence.is_some()
    }

    /// The first command whose events have not all been delivered.
    pub fn next_sequence(&self) -> Sequence {
        Sequence(self.next.sequence)
    }

    /// Whether the last poll found the exchange stopped. A killed one is not recognized.
    pub fn is_stopped(&self) -> bool {
        self.is_stopped
    }

    /// Delivers the events that were published since the last poll. Returns true if more are ready.
    ///
    /// Errors: the log is damaged, or it no longer has events that were delivered, as after a restore.
    pub fn poll(&mut self, mut on_event: impl FnMut(Followed<'_>)) -> Result<bool> {
        if self.checked.elapsed() >= CHECK_INTERVAL {
            self.checked = Instant::now();
            self.log.take_if(|log| log.source.is_outdated(&self.data));
        } else if !self.failed_at.is_empty() || self.failed_opens > 0 {
            return Ok(false);
        }
        let mut log = match self.log.take() {
            Some(log) => log,
            None => {
                let source = match Source::open(&self.data) {
                    // The node is just creating or removing its shared files.
                    Err(error) if error.is::<Error>() && self.failed_opens < FAILED_OPENS_MAX => {
                        self.failed_opens += 1;
                        return Ok(false);
                    }
                    source => source?,
                };
                self.failed_opens = 0;
                ensure!(
                    source.node.identity.cluster == self.log_id,
                    "{} now holds another exchange: start again",
                    self.data.display()
                );
                self.is_stopped = source.watch.is_none();
                if self.may_catch_up(&source) {
                    self.failed_at = vec![source.published().position];
                    return Ok(false);
                }
                match self.open_log(source.clone(), &mut on_event) {
                    Ok(log) => log,
                    Err(error) => return self.retry_later(&source, error),
                }
            }
        };
        match self.read(&mut log, &mut on_event) {
            Ok(has_more) => {
                self.log = Some(log);
                self.failed_at.clear();
                Ok(has_more)
            }
            Err(error) if matches!(error.downcast_ref(), Some(Error::Vanished { .. })) => Ok(true),
            Err(error) => self.retry_later(&log.source, error),
        }
    }

    /// Sleeps for a quarter of a millisecond. Skip it to busy-poll.
    pub fn wait(&self) {
        std::thread::sleep(POLL_INTERVAL);
    }

    /// Whether the log lacks commands that it may still get: from other nodes, or from its command log at the next start.
    fn may_catch_up(&self, source: &Source) -> bool {
        let is_behind = source.published().sequence < self.next.sequence - 1;
        is_behind && (source.node.in_cluster || self.is_stopped && self.delivered.is_some())
    }

    /// Returns the error, unless a restart of the node can explain it.
    fn retry_later(&mut self, source: &Source, error: anyhow::Error) -> Result<bool> {
        let published = source.published().position;
        if self.failed_at.last() != Some(&published) {
            self.failed_at.push(published);
        }
        let is_stopped = source.watch.is_none() && !source.is_outdated(&self.data);
        if is_stopped || self.failed_at.len() > PUBLICATIONS_UNTIL_FAILURE as usize {
            return Err(error);
        }
        Ok(false)
    }

    fn open_log(
        &mut self,
        source: Source,
        on_event: &mut impl FnMut(Followed<'_>),
    ) -> Result<OpenLog> {
        let published = source.published();
        let last = self.next.sequence - 1;
        if published.sequence < last {
            bail!(
                "the log ends at command {}, before {last}. A restore or a power failure loses commands: start again from an earlier one",
                published.sequence
            );
        }
        if let Some(delivered) = self.delivered
            && delivered.compare(&source.readers)?.mismatch().is_some()
        {
            bail!(
                "the exchange has lost commands up to {last} that were read, as after a restore, a forced promotion or a power failure: start again from an earlier one"
            );
        }
        self.names = source.names(&self.data)?;
        let frames = loop {
            let error = match source.frames(ReadFrom::Sequence(self.next.sequence)) {
                Ok(frames) => break frames,
                Err(error) => error,
            };
            match error.downcast_ref() {
                Some(&Error::Vanished { first_sequence, .. })
                    if first_sequence > self.next.sequence =>
                {
                    on_event(Followed::Missed {
                        first: self.next_sequence(),
                        last: Sequence(first_sequence - 1),
                    });
                    self.next = EventNumber::first_of(first_sequence);
                    self.delivered = None;
                    // The promotion may be among the missed commands.
                    self.fence = None;
                }
                _ => return Err(error),
            }
        };
        if self.delivered.is_none() && self.next.sequence > 1 {
            self.delivered = Fingerprint::at(&source.readers, self.log_id, self.next.sequence - 1)?;
        }
        Ok(OpenLog { source, frames, next: EventNumber::default(), stamp: Stamp(0) })
    }

    /// Returns true if more events are ready.
    fn read(&mut self, log: &mut OpenLog, on_event: &mut impl FnMut(Followed<'_>)) -> Result<bool> {
        let published = log.source.published().position;
        let mut count = 0;
        'frames: while let Some(frame) = log.frames.next(published)? {
            count += frame.header.count as usize;
            for record in Records::new(frame.payload) {
                let record = record?;
                if record.kind == CommandBegan::KIND {
                    let began = record.decode::<CommandBegan>()?;
                    log.next = EventNumber::first_of(began.sequence.0);
                    log.stamp = began.stamp;
                }
                learn_name(&mut self.names, &record)?;
                let number = log.next;
                log.next.index += 1;
                if self.fence.is_some_and(|fence| number.sequence > fence) {
                    if record.kind == Promoted::KIND {
                        self.fence = None;
                        log.frames = log.source.frames(ReadFrom::Sequence(self.next.sequence))?;
                        log.next = EventNumber::default();
                        continue 'frames;
                    }
                } else if number >= self.next {
                    self.next = log.next;
                    if record.kind == Fenced::KIND {
                        self.fence = Some(number.sequence);
                    }
                    let sequence = Sequence(number.sequence);
                    on_event(Followed::Event(PublishedEvent {
                        sequence,
                        stamp: log.stamp,
                        record,
                        names: &self.names,
                    }));
                }
            }
            let tail = log.frames.tail();
            if let Some(fence) = self.fence {
                if tail.ends_command && tail.sequence >= fence && self.next.sequence == fence {
                    self.delivered = Fingerprint::at(&log.source.readers, self.log_id, fence)?;
                    self.next = EventNumber::first_of(fence + 1);
                }
            } else if tail.ends_command && tail.sequence >= self.next.sequence {
                self.next = EventNumber::first_of(tail.sequence + 1);
                self.delivered = Some(Fingerprint {
                    log_id: self.log_id,
                    sequence: tail.sequence,
                    hash: tail.hash,
                });
                if count >= EVENTS_PER_POLL {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }
}

fn learn_name(names: &mut Names, record: &RecordView<'_>) -> Result<()> {
    if Names::KINDS.contains(&record.kind) {
        names.learn(&Event::decode(record)?);
    }
    Ok(())
}

/// The event log of a folder, with the cursor that tells how far it may be read.
#[derive(Clone)]
struct Source {
    node: NodeFile,
    readers: Readers,
    /// The shared files of the node. `None` if it is stopped.
    watch: Option<Watch>,
}

impl Source {
    fn open(data: &Path) -> Result<Source> {
        let (data_dir, node) = DataDir::existing(data)?;
        let runtime = runtime_folder(data, &node);
        // First, so that it notices if a file is replaced while the others are opened.
        let watch = runtime.as_deref().map(Watch::of).transpose()?;
        let cursors = match &runtime {
            Some(runtime) => CursorsReader::open(runtime)?,
            None => cursors_at_end(&data_dir.log)?,
        };
        let readers = Readers {
            name: "follower".to_owned(),
            storage: Disk::shared(),
            log: data_dir.log,
            cursors,
            event_cache: runtime.as_deref().map(store::runtime::event_cache).transpose()?,
            node: u8::try_from(node.identity.node)?,
            // Retention would wait for a reader that has a slot, and the disk could fill up.
            slots: None,
        };
        Ok(Source { node, readers, watch })
    }

    fn published(&self) -> CursorPosition {
        self.readers.cursors.load(CursorKind::Published)
    }

    fn frames(&self, from: ReadFrom) -> Result<Reader> {
        self.readers.event_frames(from, self.published().position)
    }

    /// Whether the node has stopped or started since this was opened.
    fn is_outdated(&self, data: &Path) -> bool {
        match &self.watch {
            Some(watch) => watch.check().is_err(),
            None => NodeFile::read(&Disk, data)
                .map_or(true, |node| node != self.node || runtime_folder(data, &node).is_some()),
        }
    }

    /// The names so far, from the newest snapshot of the views and the events after it.
    fn names(&self, data: &Path) -> Result<Names> {
        let mut names = Names::default();
        let mut from = ReadFrom::Start;
        if let Some(views) = SavedViews::newest(data, &self.readers)
            && let Some(definitions) = views.parts().venue()
        {
            definitions.iter().for_each(|event| names.learn(event));
            from = ReadFrom::Sequence(views.facts.sequence + 1);
        }
        let published = self.published().position;
        let mut frames = self.frames(from)?;
        while let Some(frame) = frames.next(published)? {
            for record in Records::new(frame.payload) {
                learn_name(&mut names, &record?)?;
            }
        }
        Ok(names)
    }
}

/// Cursors at the last complete command in the files of a stopped node.
fn cursors_at_end(log: &Path) -> Result<CursorsReader> {
    let cursors = Cursors::anonymous().context("cannot map memory")?;
    let last_segment = ReadFrom::SegmentOf(u64::MAX);
    let mut frames =
        Reader::open(Disk::shared(), log, LogKind::Events, last_segment, u64::MAX, true)
            .map_err(|error| anyhow!("event log: {error}"))?;
    loop {
        let tail = frames.tail();
        if tail.ends_command {
            cursors.publish(CursorKind::Published, tail.position, tail.sequence);
        }
        // Without a limit, the end of the log is an error.
        if !matches!(frames.next(u64::MAX), Ok(Some(_))) {
            return Ok(cursors.reader());
        }
    }
}
