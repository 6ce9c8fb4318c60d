//! The feed log, `DIR/feed`. The process that runs the feed writes it; gateways and others read it, in the
//! same process or another.
//!
//! ```text
//! DIR/feed/lock                            held by the writer for as long as it runs
//! DIR/feed/feed-00000000000000000001.seg   segments, see docs/internals/format.md
//! DIR/feed/feed.spare                      the next segment
//! DIR/feed/run/cursors                     how far readers may go, and the writer's heartbeat
//! ```
//!
//! Its size is limited: old segments are deleted even if a reader still needs them. A segment begins with a
//! checkpoint of the full state, so a reader that starts at the newest one has the same state as all others.
//! Nothing waits for the disk: after a power cut the log may be lost, and the feed starts from scratch.

use std::collections::BTreeMap;
use std::collections::hash_map::RandomState;
use std::hash::BuildHasher;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bus::FEED_FOLDER;
use marketdata::Feeds;
use protocol::feed::{
    FeedSourceDefined, FeedSourceRestored, FeedState, FeedStatusChanged, FeedTraded,
};
use protocol::record::encoded_length;
use protocol::{FEED_SCHEMA, FeedEvent, Stamp};
use store::frame::FRAME_HEADER_LENGTH;
use store::segment::{self, Identity};
use store::{
    CursorKind, Cursors, Disk, Error, FrameFlags, FrameKind, FrameMeta, LogKind, LogOptions,
    Runtime, Writer,
};

use crate::adapter::Trade;
use crate::normalizer::SeenTrades;

/// A frame is closed at this length, or at the maximum that a small segment allows.
const FRAME_BYTES: usize = 64 << 10;
/// The maximum length of a feed record.
const RECORD_BYTES: usize = 128;
const _: () = assert!(encoded_length::<FeedStatusChanged>() <= RECORD_BYTES);
const _: () = assert!(encoded_length::<FeedSourceDefined>() <= RECORD_BYTES);
/// Appended but unpublished data is written once it reaches this length.
const BATCH_BYTES: usize = 1 << 20;

/// Size limits of the feed log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FeedLogOptions {
    /// Size of a segment.
    pub segment_bytes: u64,
    /// Size of all segments together, at least two of them.
    pub log_bytes: u64,
}

impl Default for FeedLogOptions {
    fn default() -> FeedLogOptions {
        FeedLogOptions { segment_bytes: 16 << 20, log_bytes: 256 << 20 }
    }
}

impl FeedLogOptions {
    fn segments_max(&self) -> usize {
        let segments = self.log_bytes.checked_div(self.segment_bytes).unwrap_or(0);
        usize::try_from(segments).unwrap_or(usize::MAX).max(2)
    }
}

/// The writer of the feed log.
///
/// **Invariants:** `feeds` is the state of a reader that has read everything appended; the published part
/// never ends in the middle of a venue's message.
pub struct FeedLog {
    writer: Writer,
    cursors: Cursors,
    directory: PathBuf,
    options: FeedLogOptions,
    feeds: Feeds,
    /// By source.
    seen_trades: BTreeMap<u32, SeenTrades>,
    /// A frame is closed at this length.
    frame_bytes: usize,
    /// A buffer for one record.
    record: Vec<u8>,
    /// Records in the open frame.
    count: u32,
    now: Stamp,
    /// The wall clock when the log was opened. It tells the sources of this writer from those of an earlier one.
    opened_ns: u64,
    /// Whether `now` is the time of a recording.
    is_recorded: bool,
    /// The end of the newest frame that ends on a message boundary.
    message_boundary: u64,
    checkpoint: Checkpoint,
    /// A new segment was started, and older ones have not been deleted yet.
    has_rolled: bool,
    /// The disk is full. Nothing is appended until there is space, and then a full checkpoint is written.
    is_behind: bool,
    failed: Option<Error>,
    discarded: Option<String>,
    /// Must be dropped last.
    _lock: store::Lock,
}

/// The start and end positions of the newest checkpoint.
#[derive(Debug, Clone, Copy, Default)]
struct Checkpoint {
    begin: u64,
    end: u64,
}

impl FeedLog {
    /// Takes the lock and continues after the existing log. Readers drop the sources of an earlier writer;
    /// each writer defines its own.
    ///
    /// Errors: another writer has the lock (`Locked`), or disk I/O fails. A damaged log is replaced by an
    /// empty one.
    pub fn open(data: &Path, options: &FeedLogOptions, now_ns: u64) -> Result<FeedLog, Error> {
        let directory = data.join(FEED_FOLDER);
        let lock = store::Lock::acquire(&directory)?;
        let (writer, identity, discarded) = open_writer(&directory, options)?;
        let cursors = Runtime::within(&directory, identity.cluster)?.cursors()?;
        let message_boundary = writer.tail().position;
        let frame_bytes = FRAME_BYTES.min(writer.payload_length_max().saturating_sub(RECORD_BYTES));
        let mut log = FeedLog {
            writer,
            cursors,
            directory,
            options: *options,
            feeds: Feeds::new(),
            seen_trades: BTreeMap::new(),
            frame_bytes,
            record: Vec::with_capacity(RECORD_BYTES),
            count: 0,
            now: Stamp(0),
            opened_ns: now_ns,
            is_recorded: false,
            message_boundary,
            checkpoint: Checkpoint::default(),
            has_rolled: false,
            is_behind: false,
            failed: None,
            discarded,
            _lock: lock,
        };
        log.begin_segment();
        log.publish(now_ns)?;
        Ok(log)
    }

    /// Returns the reason why the previous log was discarded, if it was.
    pub fn discarded(&self) -> Option<&str> {
        self.discarded.as_deref()
    }

    /// Returns the state that readers will have once everything is published.
    pub fn feeds(&self) -> &Feeds {
        &self.feeds
    }

    /// Adds a record. Readers see it after the next [`FeedLog::publish`] at a message boundary. The log
    /// writes its own checkpoints, so a checkpoint record that is passed in is ignored.
    pub fn append(&mut self, event: &FeedEvent) {
        match event {
            FeedEvent::FeedCheckpointBegan(_) => {}
            FeedEvent::FeedSourceDefined(defined)
                if self.feeds.source(defined.source).is_none() =>
            {
                self.append_record(event);
                if let Some(totals) = self.feeds.source(defined.source).map(|it| it.totals_record())
                {
                    self.append_record(
                        &FeedSourceRestored { began_ns: self.opened_ns, ..totals }.into(),
                    );
                }
            }
            FeedEvent::FeedTraded(trade) => {
                let count =
                    self.feeds.source(trade.source).map_or(0, |source| source.trade_count());
                self.append_record(&FeedTraded { number: count + 1, ..*trade }.into());
            }
            FeedEvent::FeedStatusChanged(status) if status.state == FeedState::Connecting => {
                // The server of the next connection may restart its trade ids.
                self.seen_trades.remove(&status.source);
                self.append_record(event);
            }
            _ => self.append_record(event),
        }
    }

    /// Adds a trade, unless it is a duplicate. Readers get it with the next update of its book.
    pub fn append_trade(&mut self, trade: &Trade) {
        if let Some(record) = self.seen_trades.entry(trade.source).or_default().record(trade) {
            self.append(&record.into());
        }
    }

    /// Makes the log follow the clock of a recording. Call it between messages, before those of this time.
    pub fn set_recorded_time(&mut self, time: Stamp) {
        if !std::mem::replace(&mut self.is_recorded, true) {
            self.opened_ns = time.0;
        }
        if self.count > 0 && time != self.now && !self.is_behind {
            self.finish(true);
        }
        self.now = time;
    }

    fn append_record(&mut self, event: &FeedEvent) {
        if let FeedEvent::FeedBookCommitted(committed) = event {
            self.now = self.now.max(Stamp(committed.receive_ns));
        }
        if self.is_behind || self.failed.is_some() {
            return self.feeds.apply(event, self.now, |_| {});
        }
        let mut bytes = std::mem::take(&mut self.record);
        bytes.clear();
        event.encode(&mut bytes);
        if !self.fits(bytes.len()) {
            self.begin_segment();
        }
        self.push(&bytes);
        self.record = bytes;
        self.feeds.apply(event, self.now, |_| {});
        if self.writer.open_payload().len() >= self.frame_bytes {
            self.finish(!self.feeds.is_mid_message());
        }
        if self.writer.unwritten_bytes() >= BATCH_BYTES {
            self.write();
        }
    }

    /// Makes appended records visible to readers and updates the heartbeat. Call it at least once a second,
    /// even if nothing was appended.
    ///
    /// Errors: after `NoSpace` it may be retried, and nothing that matters is lost. Others are permanent.
    pub fn publish(&mut self, now_ns: u64) -> Result<(), Error> {
        if !self.is_recorded {
            self.now = self.now.max(Stamp(now_ns));
        }
        if self.is_behind {
            self.writer.write()?;
            self.is_behind = false;
            if self.count > 0 {
                self.finish(false);
            }
            self.writer.roll();
            self.write_checkpoint();
        }
        if self.count > 0 {
            self.finish(!self.feeds.is_mid_message());
        }
        self.write();
        if let Some(error) = self.failed.take() {
            if !error.is_retryable() {
                // The writer has stopped, and returns an error from now on.
                self.is_behind = true;
            }
            return Err(error);
        }
        self.cursors.publish(
            CursorKind::Published,
            self.message_boundary,
            self.writer.tail().index,
        );
        self.cursors.publish(CursorKind::Applied, 0, if self.is_recorded { self.now.0 } else { 0 });
        // The raw clock, even if it was set back, because readers compare it with theirs.
        let heartbeat = now_ns.max(1);
        self.cursors.publish(CursorKind::Appended, self.writer.tail().position, heartbeat);
        if std::mem::take(&mut self.has_rolled) {
            // A segment stays open until it is synced.
            self.writer.sync()?;
            self.retire()?;
        }
        Ok(())
    }

    fn write(&mut self) {
        if let Err(error) = self.writer.write() {
            self.is_behind |= error.is_retryable();
            self.failed = Some(error);
        }
    }

    /// Whether another record of this length fits into the segment.
    fn fits(&self, length: usize) -> bool {
        let open = FRAME_HEADER_LENGTH + self.writer.open_payload().len();
        (open + length) as u64 <= self.writer.room()
    }

    fn push(&mut self, record: &[u8]) {
        self.writer.resume().push(record);
        self.count += 1;
    }

    fn finish(&mut self, ends_message: bool) {
        let flags = if ends_message { FrameFlags::ENDS_COMMAND } else { FrameFlags(0) };
        let count = std::mem::take(&mut self.count);
        let meta = FrameMeta {
            kind: FrameKind::Feed,
            flags,
            count,
            term: 0,
            first_sequence: 0,
            last_sequence: 0,
            stamp: self.now.0,
            hash: 0,
        };
        let end = self.writer.resume().finish(&meta);
        if ends_message {
            self.message_boundary = end;
        }
    }

    /// Starts a new segment with a checkpoint. If the last checkpoint is longer than the records after it,
    /// the log continues without a new one.
    fn begin_segment(&mut self) {
        if self.count > 0 {
            self.finish(!self.feeds.is_mid_message());
        }
        let Checkpoint { begin, end } = self.checkpoint;
        let since = self.writer.tail().position.saturating_sub(end);
        if since < end.saturating_sub(begin) {
            self.has_rolled = true;
            return;
        }
        self.writer.roll();
        self.write_checkpoint();
    }

    fn write_checkpoint(&mut self) {
        let begin = self.writer.tail().position;
        let feeds = std::mem::take(&mut self.feeds);
        let mut bytes = Vec::with_capacity(RECORD_BYTES);
        feeds.checkpoint(|event| {
            bytes.clear();
            event.encode(&mut bytes);
            self.push(&bytes);
            if self.writer.open_payload().len() >= self.frame_bytes {
                self.finish(false);
            }
        });
        // Close the frame, so that a checkpoint always ends at a frame boundary.
        let ends_message = !feeds.is_mid_message();
        self.feeds = feeds;
        self.finish(ends_message);
        self.checkpoint = Checkpoint { begin, end: self.writer.tail().position };
        self.has_rolled = true;
    }

    /// Deletes the oldest segments above the size limit, but nothing from the newest checkpoint on.
    fn retire(&mut self) -> Result<(), Error> {
        let numbers = segment::list(&Disk, &self.directory, LogKind::Feed)?;
        let surplus = numbers.len().saturating_sub(self.options.segments_max());
        let Some(first) = numbers.get(surplus).filter(|_| surplus > 0) else { return Ok(()) };
        if let Ok(header) = segment::open_header(&Disk, &self.directory, LogKind::Feed, *first)? {
            self.writer.retire(header.first_position.min(self.checkpoint.begin))?;
        }
        Ok(())
    }
}

impl Drop for FeedLog {
    /// Clears the heartbeat, so that readers need not wait for it to time out.
    fn drop(&mut self) {
        self.cursors.publish(CursorKind::Appended, self.writer.tail().position, 0);
    }
}

/// Opens the existing log at its newest segment. A damaged log is discarded, and the reason is returned.
fn open_writer(
    directory: &Path,
    options: &FeedLogOptions,
) -> Result<(Writer, Identity, Option<String>), Error> {
    let opened = newest_header(directory).and_then(|header| {
        let identity = header.map_or_else(new_identity, |header| header.identity);
        let from = header.map_or(0, |header| header.first_position);
        Ok((open_at(directory, options, identity, from)?, identity))
    });
    match opened {
        Ok((writer, identity)) => Ok((writer, identity, None)),
        Err(error) if is_damage(&error) => {
            for number in segment::list(&Disk, directory, LogKind::Feed)? {
                let path = segment::path(directory, LogKind::Feed, number);
                std::fs::remove_file(&path).map_err(|source| Error::Io {
                    action: "remove",
                    file: path,
                    source,
                })?;
            }
            let identity = new_identity();
            let writer = open_at(directory, options, identity, 0)?;
            Ok((writer, identity, Some(error.to_string())))
        }
        Err(error) => Err(error),
    }
}

fn open_at(
    directory: &Path,
    options: &FeedLogOptions,
    identity: Identity,
    needed_from: u64,
) -> Result<Writer, Error> {
    let log = LogOptions {
        segment_bytes: options.segment_bytes,
        zero_filled: false,
        needed_from,
        schemas_readable: FeedEvent::SCHEMAS.to_vec(),
        ..LogOptions::new(LogKind::Feed, identity, FEED_SCHEMA)
    };
    Ok(Writer::open(Arc::new(Disk), directory, log)?.0)
}

/// Whether the error means that the log should be discarded. Feed data does not outlive its writer anyway.
fn is_damage(error: &Error) -> bool {
    matches!(
        error,
        Error::Corrupt { .. }
            | Error::Foreign { .. }
            | Error::UnknownSchema { .. }
            | Error::Truncated { .. }
            | Error::MissingSegment { .. }
    )
}

fn newest_header(directory: &Path) -> Result<Option<segment::SegmentHeader>, Error> {
    let numbers = segment::list(&Disk, directory, LogKind::Feed)?;
    let Some(newest) = numbers.last() else { return Ok(None) };
    segment::read_header(&Disk, directory, LogKind::Feed, *newest).map(Some)
}

/// Returns a unique identity for a new log.
fn new_identity() -> Identity {
    // `RandomState` is seeded by the operating system.
    let random = || u128::from(RandomState::new().hash_one(std::process::id()));
    Identity { cluster: random() << 64 | random(), node: 0 }
}

#[cfg(test)]
mod tests;
