//! The recorder of raw feed input. `outcry feed replay` plays its files through the same adapters.
//!
//! A recording is a gzipped text file with one line per event, in order of receive time (our clock,
//! nanoseconds since 1970). The first word after the time is the type of the event:
//!
//! ```text
//! <ns> <text>                                         a message on connection 0
//! <ns> @<connection> <text>                           a message on any connection
//! <ns> #open <connection> <venue> <market> <symbols> <url>   it was opened
//! <ns> #close <connection> <reason …>                 it closed, or failed to open
//! <ns> #answer <connection> <status> <retry-after> <url> <body …>
//!                                                     the response to a request of that adapter
//! <ns> #lost <count>                                  this many lines were dropped: a gap
//! ```
//!
//! - A recording of one connection is what other tools call a raw capture: `<ns> <JSON>`.
//! - A `connection` is one adapter, counted from 0; it keeps its number when it is reopened. An `#open` for
//!   an open connection means that a new WebSocket has taken over, which may repeat the last messages of
//!   the old one. Messages of its secondary WebSocket have the same number.
//!   `symbols` are joined with commas, in the venue's spelling. None of these fields contains a space.
//! - A message is the rest of its line, byte for byte. A line break in it is written as a space (in
//!   JSON they mean the same); a message of connection 0 that begins with `@` or `#` is written
//!   with `@0`.
//! - `status` is the HTTP status, or 0 if there was no response; then the body is the reason.
//!   `retry-after` is in seconds, `-` without one.
//! - A response with symbol metadata has its URL without the query, because `symbol=` marks a snapshot.
//! - Frames that are not messages, such as pings, are not written.
//!
//! Files are rotated by size: the first has the requested name (`a.gz`), and later ones have a number before
//! the last dot (`a.2.gz`, `a.3.gz`). Each is a complete gzip file, and begins with the `#open` lines of the
//! open connections. If the writer is killed, the file is valid but lacks at most the last second. The
//! oldest files are deleted only if their total size has a limit. A recording ends before the disk is full.

use std::fmt;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::write::GzEncoder;
use store::{Disk, Storage};

/// A recording leaves a tenth of the space that was free at its start, within these limits.
const RESERVE_BYTES_MIN: u64 = 1 << 20;
const RESERVE_BYTES_MAX: u64 = 256 << 20;

/// Size limits of a recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordOptions {
    /// The compressed size at which a new file is started. About 32 KiB that are still in the compressor come
    /// on top.
    pub file_bytes_max: u64,
    /// Compressed bytes of all files; the oldest are deleted. At least two files' worth. `None` keeps all.
    pub total_bytes_max: Option<u64>,
}

#[cfg(test)]
impl Default for RecordOptions {
    fn default() -> RecordOptions {
        RecordOptions { file_bytes_max: 256 << 20, total_bytes_max: None }
    }
}

/// One line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RecordingLine<'a> {
    Text {
        connection: u32,
        text: &'a [u8],
    },
    Open {
        connection: u32,
        venue: &'a str,
        market: &'a str,
        symbols: &'a str,
        url: &'a str,
    },
    Close {
        connection: u32,
        reason: &'a str,
    },
    Response {
        connection: u32,
        status: u16,
        retry_after_s: Option<u64>,
        url: &'a str,
        body: &'a [u8],
    },
    Lost {
        count: u64,
    },
}

/// A line as it is stored.
pub(super) struct EncodedLine {
    pub(super) bytes: Vec<u8>,
    /// The connection that it opens or closes.
    connection: Option<u32>,
    opens: bool,
    is_message: bool,
}

/// Room for the time and the fields before a message.
const PREFIX_BYTES: usize = 40;

impl RecordingLine<'_> {
    pub(super) fn encode(&self, receive_ns: u64) -> EncodedLine {
        let text_bytes = if let RecordingLine::Text { text, .. } = self { text.len() } else { 0 };
        let mut bytes = Vec::with_capacity(PREFIX_BYTES + text_bytes);
        self.write(receive_ns, &mut bytes);
        let connection = match *self {
            RecordingLine::Open { connection, .. } | RecordingLine::Close { connection, .. } => {
                Some(connection)
            }
            _ => None,
        };
        let opens = matches!(self, RecordingLine::Open { .. });
        EncodedLine {
            bytes,
            connection,
            opens,
            is_message: matches!(self, RecordingLine::Text { .. }),
        }
    }

    /// Appends the line, with its line ending.
    pub fn write(&self, receive_ns: u64, out: &mut Vec<u8>) {
        let _ = write!(out, "{receive_ns} ");
        match *self {
            RecordingLine::Text { connection: 0, text }
                if !matches!(text.first(), Some(b'@' | b'#')) =>
            {
                push_text(text, out);
            }
            RecordingLine::Text { connection, text } => {
                let _ = write!(out, "@{connection} ");
                push_text(text, out);
            }
            RecordingLine::Open { connection, venue, market, symbols, url } => {
                let words = [venue, market, symbols, url].map(word);
                let _ = write!(out, "#open {connection} {}", words.join(" "));
            }
            RecordingLine::Close { connection, reason } => {
                let _ = write!(out, "#close {connection} ");
                push_text(reason.as_bytes(), out);
            }
            RecordingLine::Response { connection, status, retry_after_s, url, body } => {
                let wait = retry_after_s.map_or_else(|| "-".to_owned(), |it| it.to_string());
                let _ = write!(out, "#answer {connection} {status} {wait} {} ", word(url));
                push_text(body, out);
            }
            RecordingLine::Lost { count } => {
                let _ = write!(out, "#lost {count}");
            }
        }
        out.push(b'\n');
    }
}

fn push_text(text: &[u8], out: &mut Vec<u8>) {
    let from = out.len();
    out.extend_from_slice(text);
    for byte in out.iter_mut().skip(from) {
        if matches!(byte, b'\n' | b'\r') {
            *byte = b' ';
        }
    }
}

/// Formats a field. Fields contain no spaces, and an empty one is written as a dash.
fn word(text: &str) -> String {
    match text.is_empty() {
        true => "-".to_owned(),
        false => text.replace(char::is_whitespace, "_"),
    }
}

/// What a run has left on the disk.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Saved {
    pub messages: u64,
    /// The first and the last file that the run has written and kept.
    pub first: PathBuf,
    pub last: PathBuf,
    /// What the size limit has deleted. The files may be of earlier runs too.
    pub deleted_files: u64,
    pub deleted_messages: u64,
}

impl fmt::Display for Saved {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} messages are in {}", self.messages, self.first.display())?;
        if self.last != self.first {
            write!(f, " to {}", self.last.display())?;
        }
        if self.deleted_files > 0 {
            let Saved { deleted_files, deleted_messages, .. } = self;
            write!(
                f,
                "; --total-mib has deleted {deleted_files} older files, with {deleted_messages} messages of this run"
            )?;
        }
        Ok(())
    }
}

struct RecordedFile {
    path: PathBuf,
    /// 0 while it is open.
    bytes: u64,
    /// `None` for a file of an earlier run.
    messages: Option<u64>,
}

/// Writes a recording: the file that is open, and the ones before it.
///
/// **Invariants:** `files` are in the order in which they were begun; the last is the open one.
pub struct Recorder {
    options: RecordOptions,
    out: PathBuf,
    files: Vec<RecordedFile>,
    number: u64,
    encoder: GzEncoder<CountingFile>,
    /// The last `#open` line of each connection that is open, for the next file.
    open: Vec<(u32, Vec<u8>)>,
    deleted_files: u64,
    deleted_messages: u64,
    /// The recording ends when less than this is free.
    reserve_bytes: u64,
}

/// The file underneath the compressor, with the number of bytes written to it.
struct CountingFile {
    file: BufWriter<File>,
    bytes: u64,
    /// Since the free space was last checked.
    has_grown: bool,
}

impl Write for CountingFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.file.write(bytes)?;
        self.bytes = self.bytes.saturating_add(written as u64);
        self.has_grown = true;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Recorder {
    /// Starts a new file: `out`, or the next free number if that exists. Older files of the same name count
    /// against the size limit.
    pub fn create(out: &Path, options: RecordOptions) -> io::Result<Recorder> {
        let earlier = existing(out)?;
        let number = earlier.last().map_or(1, |&(number, ..)| number.saturating_add(1));
        let path = name_of(out, number);
        let encoder = begin(&path)?;
        let free_bytes = Disk.free_bytes(&path).unwrap_or(u64::MAX);
        let earlier = earlier.into_iter().map(|(_, path, bytes)| RecordedFile {
            path,
            bytes,
            messages: None,
        });
        let mut files = Vec::from_iter(earlier);
        files.push(RecordedFile { path, bytes: 0, messages: Some(0) });
        Ok(Recorder {
            options,
            out: out.to_owned(),
            files,
            number,
            encoder,
            open: Vec::new(),
            deleted_files: 0,
            deleted_messages: 0,
            reserve_bytes: (free_bytes / 10).clamp(RESERVE_BYTES_MIN, RESERVE_BYTES_MAX),
        })
    }

    /// The file that is open.
    pub fn path(&self) -> &Path {
        self.files.last().map_or(&self.out, |file| &file.path)
    }

    /// After an error, nothing more may be written. If the disk is nearly full, the files are complete.
    pub fn write(&mut self, receive_ns: u64, line: &RecordingLine<'_>) -> io::Result<()> {
        self.write_encoded(line.encode(receive_ns))
    }

    pub(super) fn write_encoded(&mut self, line: EncodedLine) -> io::Result<()> {
        // Here and not after a line, so that the last file is never without one.
        if self.encoder.get_ref().bytes >= self.options.file_bytes_max {
            self.rotate()?;
        }
        self.encoder.write_all(&line.bytes)?;
        if let Some(RecordedFile { messages: Some(messages), .. }) = self.files.last_mut() {
            *messages += u64::from(line.is_message);
        }
        self.remember(line);
        self.stop_if_disk_is_nearly_full()
    }

    fn stop_if_disk_is_nearly_full(&mut self) -> io::Result<()> {
        // The compressor writes only now and then, so this costs few system calls.
        if !std::mem::take(&mut self.encoder.get_mut().has_grown) {
            return Ok(());
        }
        let free_bytes = Disk.free_bytes(self.path()).unwrap_or(u64::MAX);
        if free_bytes >= self.reserve_bytes {
            return Ok(());
        }
        self.end_file()?;
        let text = format!(
            "the recording has stopped, because the disk is nearly full ({} KiB are free). {}. Free some space and \
             record again, which adds files",
            free_bytes >> 10,
            self.saved()
        );
        Err(io::Error::new(io::ErrorKind::StorageFull, text))
    }

    fn saved(&self) -> Saved {
        let mut own = self.files.iter().filter(|file| file.messages.is_some());
        Saved {
            messages: self.files.iter().filter_map(|file| file.messages).sum(),
            first: own.next().map_or(&self.out, |file| &file.path).clone(),
            last: self.path().to_owned(),
            deleted_files: self.deleted_files,
            deleted_messages: self.deleted_messages,
        }
    }

    /// Passes all written data to the kernel, so that it is readable even if this process dies. It reduces
    /// compression; about once a second is enough.
    pub fn flush(&mut self) -> io::Result<()> {
        self.encoder.flush()
    }

    /// Ends the last file.
    pub fn finish(mut self) -> io::Result<Saved> {
        self.end_file()?;
        Ok(self.saved())
    }

    fn end_file(&mut self) -> io::Result<()> {
        self.encoder.try_finish()?;
        self.encoder.get_mut().flush()
    }

    fn remember(&mut self, line: EncodedLine) {
        let Some(connection) = line.connection else { return };
        self.open.retain(|&(open, _)| open != connection);
        if line.opens {
            self.open.push((connection, line.bytes));
        }
    }

    fn rotate(&mut self) -> io::Result<()> {
        self.end_file()?;
        if let Some(file) = self.files.last_mut() {
            file.bytes = self.encoder.get_ref().bytes;
        }
        self.number = self.number.saturating_add(1);
        let path = name_of(&self.out, self.number);
        self.encoder = begin(&path)?;
        self.files.push(RecordedFile { path, bytes: 0, messages: Some(0) });
        for (_, line) in &self.open {
            self.encoder.write_all(line)?;
        }
        self.delete_oldest()
    }

    /// Deletes the oldest files until the rest, plus a full new file, fit within the size limit.
    fn delete_oldest(&mut self) -> io::Result<()> {
        let Some(total_bytes_max) = self.options.total_bytes_max else { return Ok(()) };
        let room = total_bytes_max.saturating_sub(self.options.file_bytes_max);
        let mut total: u64 = self.files.iter().map(|file| file.bytes).sum();
        while total > room && self.files.len() > 1 {
            let RecordedFile { path, bytes, messages } = self.files.remove(0);
            match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => total = total.saturating_sub(bytes),
            }
            self.deleted_files += 1;
            self.deleted_messages += messages.unwrap_or(0);
        }
        Ok(())
    }
}

fn begin(path: &Path) -> io::Result<GzEncoder<CountingFile>> {
    // Never overwrite a file.
    let file = File::options().write(true).create_new(true).open(path)?;
    let counted = CountingFile { file: BufWriter::new(file), bytes: 0, has_grown: false };
    Ok(GzEncoder::new(counted, Compression::default()))
}

/// `a.gz` is the first, `a.2.gz` the second.
fn name_of(out: &Path, number: u64) -> PathBuf {
    if number <= 1 {
        return out.to_owned();
    }
    let (stem, extension) = halves(out);
    out.with_file_name(format!("{stem}.{number}{extension}"))
}

/// Splits a file name at its last dot.
fn halves(out: &Path) -> (String, String) {
    let stem = out.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let extension = out.extension().map(|extension| format!(".{}", extension.display()));
    (stem, extension.unwrap_or_default())
}

/// Returns the existing files of this name, ordered by number, with their lengths.
fn existing(out: &Path) -> io::Result<Vec<(u64, PathBuf, u64)>> {
    let folder = match out.parent() {
        Some(folder) if folder.as_os_str().is_empty() => Path::new("."),
        Some(folder) => folder,
        None => return Err(io::Error::new(io::ErrorKind::InvalidInput, "not the name of a file")),
    };
    let (stem, extension) = halves(out);
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let middle = name.strip_prefix(&stem).and_then(|it| it.strip_suffix(&extension));
        let number = match middle {
            Some("") => Some(1),
            Some(middle) => middle.strip_prefix('.').and_then(|it| it.parse::<u64>().ok()),
            None => None,
        };
        // Ignore names that we would not generate, such as `a.02.gz`.
        let number = number.filter(|&it| name_of(out, it).file_name() == Some(&entry.file_name()));
        if let Some(number) = number {
            found.push((number, entry.path(), entry.metadata()?.len()));
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use flate2::read::GzDecoder;

    use super::*;

    fn written(line: &RecordingLine<'_>) -> String {
        let mut out = Vec::new();
        line.write(1_723_161_256_071_000_000, &mut out);
        String::from_utf8(out).unwrap().strip_prefix("1723161256071000000 ").unwrap().to_owned()
    }

    #[test]
    fn each_kind_of_line_has_its_form() {
        let text = |connection, text: &'static str| RecordingLine::Text {
            connection,
            text: text.as_bytes(),
        };
        assert_eq!(written(&text(0, "{\"a\":1}")), "{\"a\":1}\n");
        assert_eq!(written(&text(3, "{\"a\":1}")), "@3 {\"a\":1}\n");
        assert_eq!(written(&text(0, "#open")), "@0 #open\n");
        assert_eq!(written(&text(0, "@1 x")), "@0 @1 x\n");
        assert_eq!(written(&text(0, "{\r\n}")), "{  }\n");
        let (venue, market, symbols) = ("binance", "spot", "BTCUSDT,ETHUSDT");
        let open = RecordingLine::Open { connection: 0, venue, market, symbols, url: "ws://a/b" };
        assert_eq!(written(&open), "#open 0 binance spot BTCUSDT,ETHUSDT ws://a/b\n");
        let close = RecordingLine::Close { connection: 1, reason: "cut\noff" };
        assert_eq!(written(&close), "#close 1 cut off\n");
        let response = |retry_after_s| RecordingLine::Response {
            connection: 2,
            status: 429,
            retry_after_s,
            url: "http://a/d?x=1",
            body: b"{ }",
        };
        assert_eq!(written(&response(None)), "#answer 2 429 - http://a/d?x=1 { }\n");
        assert_eq!(written(&response(Some(7))), "#answer 2 429 7 http://a/d?x=1 { }\n");
        assert_eq!(written(&RecordingLine::Lost { count: 5 }), "#lost 5\n");
    }

    fn read(path: &Path) -> io::Result<String> {
        let mut text = String::new();
        GzDecoder::new(File::open(path)?).read_to_string(&mut text).map(|_| text)
    }

    fn names(folder: &Path) -> Vec<String> {
        let entries = fs::read_dir(folder).unwrap();
        let mut names: Vec<_> =
            entries.map(|it| it.unwrap().file_name().into_string().unwrap()).collect();
        names.sort_by_key(|name| (name.len(), name.clone()));
        names
    }

    /// Hardly compressible, the same each time.
    fn noise(seed: u64) -> String {
        let mut random = protocol::random::Random::new(seed);
        (0..64).map(|_| format!("{:016x}", random.number())).collect()
    }

    fn record(recorder: &mut Recorder, lines: std::ops::Range<u64>) {
        for seed in lines {
            let text = noise(seed);
            recorder
                .write(seed, &RecordingLine::Text { connection: 0, text: text.as_bytes() })
                .unwrap();
        }
    }

    const OPEN: RecordingLine<'static> =
        RecordingLine::Open { connection: 0, venue: "a", market: "b", symbols: "C", url: "ws://d" };

    #[test]
    fn rotated_files_read_in_order_are_what_came_and_each_says_what_is_open() {
        let folder = tempfile::tempdir().unwrap();
        let options = RecordOptions { file_bytes_max: 60_000, total_bytes_max: None };
        let mut recorder = Recorder::create(&folder.path().join("a.gz"), options).unwrap();
        recorder.write(0, &OPEN).unwrap();
        record(&mut recorder, 1..600);
        recorder.finish().unwrap();
        let names = names(folder.path());
        assert!(names.len() > 4 && names[0] == "a.gz" && names[1] == "a.2.gz", "{names:?}");
        let mut expected = 1..600;
        for name in names {
            let text = read(&folder.path().join(&name)).unwrap();
            let mut lines = text.lines();
            assert_eq!(lines.next(), Some("0 #open 0 a b C ws://d"), "{name}");
            for line in lines {
                let seed = expected.next().unwrap();
                assert_eq!(line, format!("{seed} {}", noise(seed)));
            }
        }
        assert_eq!(expected.next(), None);
    }

    #[test]
    fn the_oldest_files_go_when_there_are_too_many_bytes() {
        let folder = tempfile::tempdir().unwrap();
        let options = RecordOptions { file_bytes_max: 100_000, total_bytes_max: Some(500_000) };
        let mut recorder = Recorder::create(&folder.path().join("a.gz"), options).unwrap();
        record(&mut recorder, 0..2_000);
        let saved = recorder.finish().unwrap();
        let names = names(folder.path());
        let lines = |name: &String| read(&folder.path().join(name)).unwrap().lines().count() as u64;
        assert_eq!(saved.messages, names.iter().map(lines).sum::<u64>());
        assert_eq!(saved.messages + saved.deleted_messages, 2_000);
        assert_eq!(saved.first, folder.path().join(&names[0]));
        assert!(!names.contains(&"a.gz".to_owned()) && names.len() >= 3, "{names:?}");
        let lengths = names.iter().map(|it| folder.path().join(it).metadata().unwrap().len());
        assert!(lengths.sum::<u64>() <= 550_000);
    }

    #[test]
    fn a_recording_ends_with_whole_files_when_the_disk_is_nearly_full() {
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().join("a.gz");
        let mut recorder = Recorder::create(&out, RecordOptions::default()).unwrap();
        record(&mut recorder, 0..100);
        recorder.reserve_bytes = u64::MAX;
        let line = RecordingLine::Text { connection: 0, text: b"{}" };
        recorder.flush().unwrap();
        let error = recorder.write(100, &line).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert!(error.to_string().contains("101 messages are in"), "{error}");
        assert_eq!(read(&out).unwrap().lines().count(), 101);
    }

    #[test]
    fn a_second_recording_of_a_name_goes_on_behind_the_first() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("a.02.gz"), "not ours").unwrap();
        for _ in 0..3 {
            let out = folder.path().join("a.gz");
            Recorder::create(&out, RecordOptions::default()).unwrap().finish().unwrap();
        }
        assert_eq!(names(folder.path()), ["a.gz", "a.2.gz", "a.3.gz", "a.02.gz"]);
        let out = folder.path().join("b");
        let recorder = Recorder::create(&out, RecordOptions::default()).unwrap();
        assert_eq!(recorder.path(), out);
    }

    #[test]
    fn what_was_flushed_is_there_when_the_writer_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().join("a.gz");
        let mut recorder = Recorder::create(&out, RecordOptions::default()).unwrap();
        record(&mut recorder, 0..10);
        recorder.flush().unwrap();
        let mut text = Vec::new();
        let ended = GzDecoder::new(File::open(&out).unwrap()).read_to_end(&mut text);
        assert_eq!(ended.unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
        assert_eq!(text.split(|&it| it == b'\n').count(), 11);
        recorder.finish().unwrap();
        assert_eq!(read(&out).unwrap().lines().count(), 10);
    }
}
