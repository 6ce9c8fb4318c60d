//! This node's command log: its writer, its clock and its flushing. The layer above decides when a frame is
//! committed: [`crate::SingleNode`], or a cluster.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use protocol::command::{Envelope, Tick};
use protocol::record::{encode, encoded_length};
use protocol::{COMMAND_SCHEMA, Command, MILLISECOND_NS, SECOND_NS};
use store::Writer;
use store::frame::{FRAME_HEADER_LENGTH, FRAME_LENGTH_MAX};
use store::recovery::Recovery;
use store::segment::{Identity, LogKind, SEGMENT_BYTES, Tail};
use store::writer::{Backing, Caching, LogOptions, Spares};
use store::{ClusterFacts, Durable, DurableFacts, Error, FrameCache, FrameMeta, Storage};

use crate::clock::{ClockReading, Stamper};
use crate::flush::{Durability, FACTS_INTERVAL, FlushThread, Flusher, FrameEnd, sync_period};

/// For one second after a frame with commands, a tick is logged at each multiple of this interval.
const BUSY_TICK_NS: u64 = 100 * MILLISECOND_NS;
/// After that second, a tick is logged at each multiple of this interval.
const IDLE_TICK_NS: u64 = SECOND_NS;
/// In a cluster with [`Durability::Sync`] a tick waits until the log has been idle for this many sync durations, because
/// an order that arrives meanwhile would have to wait for the tick's sync.
const TICK_AFTER_SYNCS: u64 = 10;

/// How the log is opened and when it commits.
#[derive(Debug, Clone)]
pub struct CommandLogOptions {
    pub identity: Identity,
    pub boot_id: u128,
    pub durability: Durability,
    /// At most this is lost at a power failure with `Durability::Async`.
    pub async_interval: Duration,
    pub segment_bytes: u64,
    /// The longest batch that one frame takes.
    pub payload_length_max: usize,
    /// New batches are rejected while more than this is uncommitted.
    pub uncommitted_bytes_max: u64,
    /// Flush on a thread of its own; else within `tick`, for tests.
    pub flush_thread: bool,
    /// Where the log begins if there is none: after a snapshot, or at the very start.
    pub start: Tail,
    /// The log must exist from this position on.
    pub needed_from: u64,
    /// Gets a copy of the newest frames, for readers.
    pub cache: Option<FrameCache>,
}

impl CommandLogOptions {
    pub fn new(identity: Identity) -> CommandLogOptions {
        CommandLogOptions {
            identity,
            boot_id: 0,
            durability: Durability::Async,
            async_interval: Duration::from_millis(50),
            segment_bytes: SEGMENT_BYTES,
            payload_length_max: FRAME_LENGTH_MAX - FRAME_HEADER_LENGTH,
            uncommitted_bytes_max: 64 << 20,
            flush_thread: true,
            start: Tail::default(),
            needed_from: 0,
            cache: None,
        }
    }
}

/// The log, its clock and its flusher.
pub(crate) struct CommandLog {
    writer: Writer,
    /// The limit for this node's own batches. Frames from another leader may be longer.
    payload_length_max: usize,
    flusher: Arc<Flusher>,
    thread: Option<FlushThread>,
    durability: Durability,
    async_interval: Duration,
    stamper: Stamper,
    now: ClockReading,
    /// The stamp and the monotonic time of the last frame that was not just a tick.
    last_busy: u64,
    busy_at: u64,
    /// When the last sync began, until the next clock reading measures it; and the last measured duration.
    sync_began: Option<u64>,
    sync_took: u64,
    tick: Vec<u8>,
    /// When flushing within `tick`: the monotonic time of the last flush and of the last store.
    last_flush: u64,
    last_store: u64,
}

impl CommandLog {
    /// Opens the log. `log_directory` holds its segments, and `durable_directory` the durable facts.
    pub(crate) fn open(
        storage: Arc<dyn Storage>,
        log_directory: &Path,
        durable_directory: &Path,
        options: &CommandLogOptions,
        now: ClockReading,
    ) -> Result<(CommandLog, Recovery), Error> {
        let initial = DurableFacts {
            identity: options.identity,
            boot_id: options.boot_id,
            ..DurableFacts::default()
        };
        let durable = Durable::open_or_create(storage.as_ref(), durable_directory, &initial)?;
        let in_memory = options.durability == Durability::Memory;
        let mut log = LogOptions::new(LogKind::Commands, options.identity, COMMAND_SCHEMA);
        log.schemas_readable = Command::SCHEMAS.to_vec();
        log.segment_bytes = options.segment_bytes;
        log.backing = if in_memory { Backing::Mapped } else { Backing::File };
        log.spares = if options.flush_thread { Spares::Thread } else { Spares::Inline };
        log.caching = options.cache.clone().map_or(Caching::Off, Caching::WriteThrough);
        // Zeros make a sync faster. But once they have left the page cache, each append must first read its block.
        log.zero_filled = options.durability == Durability::Sync;
        log.start = options.start;
        log.durable_position = if in_memory { 0 } else { durable.facts().position };
        log.needed_from = options.needed_from;
        let (writer, recovery) = Writer::open(storage, log_directory, log)?;
        let tail = recovery.tail;
        let flusher = Arc::new(Flusher::new(writer.syncer(), durable, FrameEnd::of(&tail)));
        let mut thread = None;
        if options.flush_thread && !in_memory {
            let period = sync_period(options.durability, options.async_interval);
            let started = FlushThread::start(Arc::clone(&flusher), period);
            thread = Some(started.map_err(Error::io("start a thread for", log_directory))?);
        }
        let mut tick = Vec::with_capacity(encoded_length::<Tick>());
        encode(&Tick { envelope: Envelope::INTERNAL }, &mut tick);
        let log = CommandLog {
            payload_length_max: options.payload_length_max.min(writer.payload_length_max()),
            writer,
            flusher,
            thread,
            durability: options.durability,
            async_interval: options.async_interval,
            stamper: Stamper::new(tail.stamp, now),
            now,
            last_busy: 0,
            busy_at: 0,
            sync_began: None,
            sync_took: 0,
            tick,
            last_flush: now.monotonic,
            last_store: now.monotonic,
        };
        Ok((log, recovery))
    }

    /// The largest batch that one frame takes.
    pub(crate) fn payload_length_max(&self) -> usize {
        self.payload_length_max
    }

    /// The largest payload that fits a segment.
    pub(crate) fn frame_payload_max(&self) -> usize {
        self.writer.payload_length_max()
    }

    /// How often the wall clock was found more than a second away from log time.
    pub(crate) fn clock_steps(&self) -> u64 {
        self.stamper.steps()
    }

    /// The end of the log, including frames that are not written yet.
    #[inline]
    pub(crate) fn tail(&self) -> &Tail {
        self.writer.tail()
    }

    /// On disk up to here.
    pub(crate) fn durable_position(&self) -> u64 {
        self.writer.durable()
    }

    /// The disk is full, and little room is left in the last segment.
    pub(crate) fn is_low_on_space(&self) -> bool {
        self.writer.is_low_on_space()
    }

    /// True after a failure that the log cannot survive.
    pub(crate) fn is_stopped(&self) -> bool {
        self.writer.is_stopped()
    }

    /// A handle with which the snapshot writer syncs the log from any thread.
    pub(crate) fn log_syncer(&self) -> CommandLogSyncer {
        let in_memory = self.durability == Durability::Memory;
        CommandLogSyncer { flusher: Arc::clone(&self.flusher), in_memory }
    }

    /// Sets the clock reading that later stamps use.
    pub(crate) fn set_time(&mut self, now: ClockReading) -> Result<(), Error> {
        assert!(now.monotonic >= self.now.monotonic, "a monotonic clock has run backwards");
        self.now = now;
        if let Some(began) = self.sync_began.take() {
            self.sync_took = now.monotonic.saturating_sub(began);
        }
        self.thread.as_ref().and_then(FlushThread::take_failure).map_or(Ok(()), Err)
    }

    /// The stamp for a batch that is made now.
    pub(crate) fn stamp_batch(&mut self) -> u64 {
        self.last_busy = self.stamper.stamp(self.now);
        self.busy_at = self.now.monotonic;
        self.last_busy
    }

    /// The stamp of a tick, if log time has passed a boundary since the frame stamped `last`.
    pub(crate) fn stamp_tick(&mut self, last: u64) -> Option<u64> {
        let time = self.stamper.advance(self.now);
        let is_busy = last.saturating_sub(self.last_busy) < SECOND_NS;
        let step = if is_busy { BUSY_TICK_NS } else { IDLE_TICK_NS };
        let boundary = (last / step + 1) * step;
        let quiet = self.now.monotonic.saturating_sub(self.busy_at);
        let is_quiet = quiet >= TICK_AFTER_SYNCS * self.sync_took;
        (last > 0 && time >= boundary && is_quiet).then(|| self.stamper.stamp(self.now))
    }

    /// Appends a batch of command records as the next frame.
    pub(crate) fn append_commands(&mut self, records: &[u8], count: u32, term: u64, stamp: u64) {
        let tail = self.writer.tail();
        assert!(count > 0 && !records.is_empty(), "a frame of commands has some");
        assert!(stamp >= tail.stamp, "log time would run backwards");
        let meta = FrameMeta::commands_after(tail.sequence, count, term, stamp);
        self.writer.append(&meta, records);
    }

    /// Appends a tick as the next frame.
    pub(crate) fn append_tick(&mut self, term: u64, stamp: u64) {
        let tail = self.writer.tail();
        assert!(stamp >= tail.stamp, "log time would run backwards");
        let meta = FrameMeta::commands_after(tail.sequence, 1, term, stamp);
        self.writer.append(&meta, &self.tick);
    }

    /// Appends the next frame as another node has made it. The caller has checked that it follows.
    pub(crate) fn append(&mut self, meta: &FrameMeta, payload: &[u8]) {
        let tail = self.writer.tail();
        assert_eq!(meta.first_sequence, tail.sequence + 1, "a frame follows the one before it");
        assert!(meta.stamp >= tail.stamp, "log time would run backwards");
        assert!(meta.term >= tail.term, "a later frame has no earlier term");
        self.writer.append(meta, payload);
    }

    /// Continues log time from the last frame, which another node has stamped.
    pub(crate) fn follow(&mut self) {
        self.stamper.follow(self.writer.tail().stamp, self.now);
    }

    /// The record of a tick.
    pub(crate) fn tick_record(&self) -> &[u8] {
        &self.tick
    }

    /// The position up to which readers of the files can see the log.
    pub(crate) fn written_position(&self) -> u64 {
        self.writer.written()
    }

    /// Durably truncates the log after this frame.
    pub(crate) fn truncate(&mut self, end: FrameEnd) -> Result<(), Error> {
        assert!(end.position <= self.writer.tail().position, "there is nothing to cut");
        self.flusher.lower(end)?;
        self.writer.truncate(end.position)?;
        assert_eq!(FrameEnd::of(self.writer.tail()), end, "the log ends where it was cut");
        Ok(())
    }

    /// In a cluster: how far the log is committed, to be stored with the next flush.
    pub(crate) fn note_committed(&self, end: FrameEnd) {
        self.flusher.note_committed(end);
    }

    pub(crate) fn facts(&self) -> DurableFacts {
        self.flusher.facts()
    }

    /// Syncs the log, and then stores the cluster's members and commit index.
    pub(crate) fn store_cluster(&self, cluster: ClusterFacts) -> Result<(), Error> {
        self.flusher.sync()?;
        self.flusher.store_cluster(cluster)
    }

    /// Makes the entire log durable and records that. This is the last step of a clean shutdown.
    pub(crate) fn make_durable(&self) -> Result<(), Error> {
        let synced = self.flusher.sync()?;
        self.flusher.store(synced, None)
    }

    /// Writes what was appended. Returns false if there was nothing.
    pub(crate) fn write(&mut self) -> Result<bool, Error> {
        if self.writer.unwritten_bytes() == 0 {
            return Ok(false);
        }
        self.writer.write()?;
        assert_eq!(self.writer.unwritten_bytes(), 0, "all is written, or it is an error");
        self.flusher.note_written(FrameEnd::of(self.writer.tail()));
        Ok(true)
    }

    /// Like [`CommandLog::write`]; with `Durability::Sync` the frames are on disk then.
    pub(crate) fn persist(&mut self) -> Result<(), Error> {
        if self.write()? && self.durability == Durability::Sync {
            self.sync_began = Some(self.now.monotonic);
            self.flusher.sync()?;
        }
        Ok(())
    }

    /// Does the work of the flush thread when there is none.
    pub(crate) fn flush_inline(&mut self) -> Result<(), Error> {
        if self.thread.is_some() || self.durability == Durability::Memory {
            return Ok(());
        }
        let period = sync_period(self.durability, self.async_interval);
        let now = self.now.monotonic;
        if now.saturating_sub(self.last_flush) < period.as_nanos() as u64 {
            return Ok(());
        }
        self.last_flush = now;
        let end = self.flusher.sync()?;
        if now.saturating_sub(self.last_store) >= FACTS_INTERVAL.as_nanos() as u64 {
            self.last_store = now;
            self.flusher.store(end, None)?;
        }
        Ok(())
    }
}

/// Whether a batch needs a tick before it, because it is the first frame of a second. A busy log may have no other
/// ticks, and a calendar must change the status before any order of that second is executed.
pub(crate) fn begins_second(last_stamp: u64, stamp: u64) -> bool {
    last_stamp > 0 && stamp / SECOND_NS > last_stamp / SECOND_NS
}

/// Makes the command log durable on demand, whatever the durability.
#[derive(Clone)]
pub struct CommandLogSyncer {
    flusher: Arc<Flusher>,
    in_memory: bool,
}

impl CommandLogSyncer {
    /// Makes durable what was written of the command log.
    pub fn sync(&self) -> Result<(), Error> {
        self.flusher.sync().map(drop)
    }

    /// Makes durable what was written of the command log, and stores how far it and the event log
    /// (`events_position`, synced by the caller) are on disk. Nothing to do for a log in memory.
    pub fn make_durable(&self, events_position: u64) -> Result<(), Error> {
        if self.in_memory {
            return Ok(());
        }
        let end = self.flusher.sync()?;
        self.flusher.store(end, Some(events_position))
    }
}
