//! The reader of the feed log, `DIR/feed`, which has the books of other venues. The crate `feed` writes it.

use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use protocol::{FeedEvent, MILLISECOND_NS, Records, SECOND_NS, Stamp};
use store::reader::ReadFrom;
use store::segment;
use store::{CursorKind, CursorsReader, Disk, Error, LogKind, Reader, Storage};

/// The name of the log's folder in the data folder.
pub const FEED_FOLDER: &str = "feed";
/// A writer whose heartbeat is older than this is considered down.
pub const HEARTBEAT_MAX_NS: u64 = 5 * SECOND_NS;
/// The interval at which a reader checks whether the log has appeared or been replaced.
const POLL_INTERVAL_NS: u64 = 250 * MILLISECOND_NS;
/// The maximum number of times that one poll reopens a log that changes while it is read.
const OPENS_MAX: usize = 3;

/// The result of a reader's poll.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FeedPoll {
    /// The log exists.
    pub exists: bool,
    /// A writer is running.
    pub is_live: bool,
    /// More records can be read immediately.
    pub has_more: bool,
    /// The time up to which a recording has been played into the log; `None` for a live feed.
    pub recorded_time: Option<Stamp>,
}

/// A reader of the feed log, in any process. The log may be missing, appear later or be replaced; the reader
/// then resumes automatically from a checkpoint.
pub struct FeedReader {
    directory: PathBuf,
    attached: Option<OpenLog>,
    checked_ns: Option<u64>,
    problem: Option<String>,
}

struct OpenLog {
    cursors: CursorsReader,
    /// The device and inode of the cursors file.
    file: (u64, u64),
    reader: Reader,
}

impl FeedReader {
    pub fn new(data: &Path) -> FeedReader {
        let directory = data.join(FEED_FOLDER);
        FeedReader { directory, attached: None, checked_ns: None, problem: None }
    }

    /// Returns the reason why an existing log cannot be read, if there is one.
    pub fn problem(&self) -> Option<&str> {
        self.problem.as_deref()
    }

    /// Passes the records published since the last call to the callback, in order, each with the stamp of
    /// its frame. It stops when there are no more, or at the first message boundary after `records_max`.
    /// `now_ns` is the wall clock.
    ///
    /// The first record is the start of a checkpoint, and so is the first after the reader had to restart.
    pub fn poll(
        &mut self,
        now_ns: u64,
        records_max: usize,
        mut on_record: impl FnMut(&FeedEvent, Stamp),
    ) -> FeedPoll {
        // If the segment was deleted or the log replaced, reopen immediately at the newest checkpoint, so that
        // the caller is not left in the middle of a message.
        for _ in 0..OPENS_MAX {
            self.check_attachment(now_ns);
            let Some(attached) = &mut self.attached else { return FeedPoll::default() };
            let heartbeat = attached.cursors.load(CursorKind::Appended).sequence;
            let is_live = heartbeat > 0 && heartbeat.abs_diff(now_ns) <= HEARTBEAT_MAX_NS;
            let played = attached.cursors.load(CursorKind::Applied).sequence;
            let recorded_time = (played > 0).then_some(Stamp(played));
            match attached.read(records_max, &mut on_record) {
                Ok(has_more) => {
                    self.problem = None;
                    return FeedPoll { exists: true, is_live, has_more, recorded_time };
                }
                Err(ReadError::Store(Error::Vanished { .. } | Error::LogTruncated { .. })) => {
                    (self.attached, self.checked_ns) = (None, None);
                }
                Err(error) => {
                    self.problem = Some(error.to_string());
                    self.attached = None;
                    break;
                }
            }
        }
        FeedPoll { exists: true, ..FeedPoll::default() }
    }

    /// Periodically checks whether the log has appeared or been replaced.
    fn check_attachment(&mut self, now_ns: u64) {
        let is_due =
            self.checked_ns.is_none_or(|checked| checked.abs_diff(now_ns) >= POLL_INTERVAL_NS);
        if !is_due {
            return;
        }
        self.checked_ns = Some(now_ns);
        let file = file_of(&self.directory.join("run").join("cursors"));
        if file.is_none() {
            self.problem = None;
        }
        if file.is_none() || self.attached.as_ref().is_some_and(|it| Some(it.file) != file) {
            self.attached = None;
        }
        let (Some(file), None) = (file, &self.attached) else { return };
        match OpenLog::open(&self.directory, file) {
            Ok(attached) => self.attached = Some(attached),
            // The segment was deleted while it was being opened.
            Err(Error::Vanished { .. }) => {}
            Err(error) => self.problem = Some(error.to_string()),
        }
    }
}

/// Returns the device and inode of a file, if it exists.
fn file_of(path: &Path) -> Option<(u64, u64)> {
    let facts = std::fs::metadata(path).ok()?;
    Some((facts.dev(), facts.ino()))
}

/// The reason why a log cannot be read any further.
#[derive(Debug, thiserror::Error)]
enum ReadError {
    #[error("{0}")]
    Store(Error),
    #[error("feed log: {0}")]
    Record(protocol::RecordError),
}

impl OpenLog {
    fn open(directory: &Path, file: (u64, u64)) -> Result<OpenLog, Error> {
        let cursors = CursorsReader::open(&directory.join("run"))?;
        let limit = cursors.position(CursorKind::Published);
        let storage: Arc<dyn Storage> = Arc::new(Disk);
        let open =
            |from| Reader::open(Arc::clone(&storage), directory, LogKind::Feed, from, limit, true);
        let mut numbers = segment::list(storage.as_ref(), directory, LogKind::Feed)?;
        while let Some(number) = numbers.pop() {
            let header = segment::open_header(storage.as_ref(), directory, LogKind::Feed, number)?;
            let Ok(header) = header else { continue };
            if header.first_position >= limit {
                continue;
            }
            let from = ReadFrom::Position(header.first_position);
            let begins = open(from)?.next(limit)?.is_some_and(|frame| is_checkpoint(frame.payload));
            if begins {
                return Ok(OpenLog { cursors, file, reader: open(from)? });
            }
        }
        Ok(OpenLog { cursors, file, reader: open(ReadFrom::Start)? })
    }

    /// Returns true if there is more to read.
    fn read(
        &mut self,
        records_max: usize,
        on_record: &mut impl FnMut(&FeedEvent, Stamp),
    ) -> Result<bool, ReadError> {
        let published = self.cursors.position(CursorKind::Published);
        let mut seen = 0;
        while let Some(frame) = self.reader.next(published).map_err(ReadError::Store)? {
            for view in Records::new(frame.payload) {
                let event = view.and_then(|view| FeedEvent::decode(&view));
                on_record(&event.map_err(ReadError::Record)?, Stamp(frame.header.stamp));
                seen += 1;
            }
            if seen >= records_max && frame.header.flags.ends_command() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn is_checkpoint(payload: &[u8]) -> bool {
    let first = Records::new(payload).next().and_then(Result::ok);
    first.is_some_and(|view| view.is::<protocol::feed::FeedCheckpointBegan>())
}
