//! Reads the files of recorded feeds, and merges their events by receive time.

use anyhow::{Error, Result, anyhow};
use cli_support::escaped::Escaped;
use cli_support::open::{self, Stream, Truncated};
use feed::adapter::Venue;

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::line::{
    Line, bare_snapshot, bitget_market, is_recorded, named, parse_line, spot, symbol_of, word,
};
use crate::lines::Lines;

/// The longest line that is read, in bytes.
const LINE_BYTES_MAX: u64 = 32 << 20;
/// The maximum number of lines and bytes that are read to detect a file's format.
const DETECT_LINES_MAX: usize = 20_000;
const DETECT_BYTES_MAX: usize = 64 << 20;
/// The maximum number of connections in one replay.
const CONNECTIONS_MAX: usize = 1_000;
/// The URL paths of symbol metadata, and the maximum bytes of such responses that are kept per file.
const METADATA_PATHS: [&str; 4] =
    ["/exchangeInfo", "/public/symbols", "/public/products", "/market/contracts"];
const DESCRIPTIONS_BYTES_MAX: usize = 32 << 20;

/// `line` counts from 1, and is 0 if the error concerns the whole file.
fn error_at(file: &str, line: u64, what: impl fmt::Display) -> Error {
    let place = if line == 0 { String::new() } else { format!(": line {line}") };
    anyhow!("{}{place}: {}", Escaped(file), Escaped(&what.to_string()))
}

/// The Binance market of a recording, as specified by the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum MarketOption {
    /// Spot
    Spot,
    /// USD-M futures
    #[value(name = "usdm")]
    UsdM,
}

/// One connection of a recording.
#[derive(Debug, Clone)]
pub struct RecordedConnection {
    pub venue: Arc<dyn Venue>,
    /// Distinguishes it from other connections: a host, or the text of its `#open` line.
    pub name: String,
}

/// One event of a recording.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordedEvent {
    /// Nanoseconds since 1970, as the recorder's clock had it.
    pub receive_ns: u64,
    /// Index into [`Recordings::connections`].
    pub connection: usize,
    pub what: RecordedKind,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecordedKind {
    Opened,
    Closed {
        reason: String,
    },
    Text(Vec<u8>),
    /// A snapshot. The symbol is `None` if the recording has only one symbol and does not name it.
    Snapshot {
        symbol: Option<String>,
        body: Vec<u8>,
    },
}

/// Recordings that are read as one.
pub struct Recordings {
    files: Vec<Recording>,
    connections: Connections,
    /// The index of the file that the last event came from.
    last: usize,
}

/// The connections of all files.
struct Connections {
    all: Vec<RecordedConnection>,
    /// It overrides the detected market of Binance's messages.
    market: Option<MarketOption>,
}

/// One file.
struct Recording {
    name: String,
    reader: Lines,
    /// The lines that were read to detect the market. A pipe delivers them only once.
    unread: VecDeque<Vec<u8>>,
    line: Vec<u8>,
    number: u64,
    /// The number of lines in no known format.
    unknown_lines: u64,
    first_unknown: Option<u64>,
    descriptions: Vec<Vec<u8>>,
    descriptions_bytes: usize,
    is_truncated: bool,
    is_empty: bool,
    /// The latest receive time so far. It never decreases, even if the file's times do.
    clock_ns: u64,
    ahead: Option<RecordedEvent>,
    guess: MarketGuess,
    /// Connections of our own format, by their numbers: the index, and the time of opening.
    own: BTreeMap<u32, (usize, u64)>,
}

/// The market of a file, as far as it can be detected from its lines.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct MarketGuess {
    is_usdm: bool,
    is_us: bool,
}

impl Recordings {
    /// Opens all files. `market` overrides the detection of the market of Binance's messages.
    pub fn open(paths: &[PathBuf], market: Option<MarketOption>) -> Result<Recordings> {
        let files = paths.iter().map(|path| detect(path, open::stream(path)));
        Recordings::new(files.collect::<Result<_>>()?, market)
    }

    /// Reads from memory or from streams instead of files.
    pub fn from_readers<'a>(
        sources: impl IntoIterator<Item = (&'a str, Box<dyn Read + Send>)>,
        market: Option<MarketOption>,
    ) -> Result<Recordings> {
        let files =
            sources.into_iter().map(|(name, reader)| detect(Path::new(name), open::reader(reader)));
        Recordings::new(files.collect::<Result<_>>()?, market)
    }

    /// A newly created file is empty, so one of several files may be empty.
    fn new(files: Vec<Recording>, market: Option<MarketOption>) -> Result<Recordings> {
        let connections = Connections { all: Vec::new(), market };
        match files.as_slice() {
            [first, rest @ ..] if first.is_empty && rest.iter().all(|file| file.is_empty) => {
                Err(error_at(&first.name, 0, "is empty"))
            }
            _ => Ok(Recordings { files, connections, last: 0 }),
        }
    }

    pub fn connections(&self) -> &[RecordedConnection] {
        &self.connections.all
    }

    /// Returns warnings for the user, once all files have been read.
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        for file in &self.files {
            let name = Escaped(&file.name);
            if file.unknown_lines > 0 {
                warnings.push(format!("{name}: {} lines of no known format", file.unknown_lines));
            }
            if file.is_truncated {
                warnings.push(format!("{name}: ends in the middle"));
            }
        }
        warnings
    }

    /// Returns the first of the [`Recordings::warnings`] as an error, with its line.
    pub fn damage(&self) -> Option<Error> {
        self.files.iter().find_map(|file| {
            let unknown = file
                .first_unknown
                .map(|line| (line, "of no known format, and skipped; repair or delete it"));
            let cut = (
                file.number + 1,
                "ends in the middle; copy the file again, or unpack what is there",
            );
            let (line, what) = unknown.or(file.is_truncated.then_some(cut))?;
            Some(error_at(&file.name, line, what))
        })
    }

    /// Builds an error about the event that [`Recordings::read_next`] returned last.
    pub fn error(&self, what: String) -> Error {
        match self.files.get(self.last) {
            Some(file) => file.error(what),
            None => error_at("", 0, what),
        }
    }

    /// Returns the responses read so far that [`feed::description`] can parse.
    pub fn descriptions(&self) -> impl Iterator<Item = &[u8]> {
        self.files.iter().flat_map(|file| &file.descriptions).map(Vec::as_slice)
    }

    /// Returns the next event of all files, by receive time.
    pub fn read_next(&mut self) -> Result<Option<RecordedEvent>> {
        for file in &mut self.files {
            while file.ahead.is_none() && file.read()? {
                file.ahead = file.recorded(&mut self.connections)?;
            }
        }
        let first = self.files.iter_mut().enumerate().filter(|(_, file)| file.ahead.is_some());
        let Some((at, file)) = first.min_by_key(|(_, file)| file.clock_ns) else { return Ok(None) };
        self.last = at;
        Ok(file.ahead.take())
    }
}

/// Reads the start of a file to detect its market.
fn detect(path: &Path, opened: Result<Stream>) -> Result<Recording> {
    let name = path.display().to_string();
    let error = |what: String| error_at(&name, 0, what);
    let reader = Lines::new(name.clone(), opened.map_err(|it| error(format!("{it:#}")))?);
    let mut file = Recording::new(reader.with_length_max(LINE_BYTES_MAX));
    let (mut seen, mut bytes, mut is_recording) = (VecDeque::new(), 0, false);
    while seen.len() < DETECT_LINES_MAX && bytes <= DETECT_BYTES_MAX && file.read()? {
        let Recording { line, guess, .. } = &mut file;
        seen.push_back(line.clone());
        bytes += line.len();
        guess.is_us |= !line.starts_with(b"{") && contains(line, b"binance.us");
        let by_url = contains(line, b"//fapi.") || contains(line, b"//fstream.");
        let is_depth = contains(line, b"\"depthUpdate\"");
        guess.is_usdm |= by_url || (is_depth && contains(line, b"\"pu\""));
        is_recording |= is_recorded(line);
        if is_depth && is_recording {
            break;
        }
    }
    if !is_recording && !seen.is_empty() {
        return Err(error("no recording: no line is a message of Binance or Bitget".to_owned()));
    }
    Ok(Recording {
        is_empty: seen.is_empty() && !file.is_truncated,
        unread: seen,
        number: 0,
        ..file
    })
}

fn contains(line: &[u8], words: &[u8]) -> bool {
    line.windows(words.len()).any(|window| window == words)
}

impl Recording {
    fn new(reader: Lines) -> Recording {
        Recording {
            name: reader.name().to_owned(),
            reader,
            unread: VecDeque::new(),
            line: Vec::new(),
            number: 0,
            unknown_lines: 0,
            first_unknown: None,
            descriptions: Vec::new(),
            descriptions_bytes: 0,
            is_truncated: false,
            is_empty: false,
            clock_ns: 0,
            ahead: None,
            guess: MarketGuess::default(),
            own: BTreeMap::new(),
        }
    }

    fn error(&self, what: impl fmt::Display) -> Error {
        error_at(&self.name, self.number, what)
    }

    /// Reads a line, without trailing whitespace. A killed recorder leaves a truncated file, which just ends.
    fn read(&mut self) -> Result<bool> {
        match self.unread.pop_front() {
            Some(line) => self.line = line,
            None if self.is_truncated => return Ok(false),
            None => match self.reader.next_bytes() {
                Ok(Some(line)) => line.trim_ascii_end().clone_into(&mut self.line),
                Ok(None) => return Ok(false),
                Err(error) if Truncated::of(&error).is_some() => {
                    self.is_truncated = true;
                    return Ok(false);
                }
                Err(error) => return Err(error_at(&self.name, self.number + 1, error)),
            },
        }
        self.number += 1;
        Ok(true)
    }

    /// Returns the event on the current line, if there is a relevant one.
    fn recorded(&mut self, connections: &mut Connections) -> Result<Option<RecordedEvent>> {
        let line = std::mem::take(&mut self.line);
        let found = match parse_line(&line) {
            Line::Own { receive_ns, rest } => self.own(receive_ns, rest, connections)?,
            Line::Text { receive_ns, text } => {
                let connection = self.guessed(text, connections)?;
                Some(self.stamped(receive_ns, connection, message(text)))
            }
            Line::Response { receive_ns, url, body } => match symbol_of(url) {
                Some(symbol) if url.contains("depth") => {
                    let connection = self.guessed(body, connections)?;
                    let (symbol, body) = (Some(symbol), body.to_vec());
                    Some(self.stamped(
                        receive_ns,
                        connection,
                        RecordedKind::Snapshot { symbol, body },
                    ))
                }
                _ => self.keep_description(url, body),
            },
            Line::Skipped => None,
            Line::Unknown => self.count_unknown(),
        };
        self.line = line;
        Ok(found)
    }

    fn stamped(&mut self, receive_ns: u64, connection: usize, what: RecordedKind) -> RecordedEvent {
        // The stamp is returned as recorded; `clock_ns` only decides the order in which files are merged.
        self.clock_ns = self.clock_ns.max(receive_ns);
        RecordedEvent { receive_ns, connection, what }
    }

    /// Parses a line of the form `<ns> …`.
    fn own(
        &mut self,
        receive_ns: u64,
        rest: &[u8],
        connections: &mut Connections,
    ) -> Result<Option<RecordedEvent>> {
        let (mark, words) = match rest.split_first() {
            Some((mark @ (b'@' | b'#'), words)) => (*mark, words),
            _ => {
                let connection = match self.own.get(&0) {
                    Some(&(connection, _)) => connection,
                    None => self.guessed(rest, connections)?,
                };
                return Ok(Some(self.stamped(receive_ns, connection, message(rest))));
            }
        };
        let (first, words) = word(words);
        if mark == b'@' {
            let Some(connection) = self.numbered(first) else { return Ok(self.count_unknown()) };
            let what = RecordedKind::Text(words.to_vec());
            return Ok(Some(self.stamped(receive_ns, connection, what)));
        }
        let (number, words) = word(words);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let what = match first {
            b"open" => return self.opened(receive_ns, number, words, connections),
            b"close" => RecordedKind::Closed { reason: text(words) },
            b"answer" => {
                let (status, words) = word(words);
                let (_, words) = word(words);
                let (url, body) = word(words);
                match (status, symbol_of(&text(url))) {
                    (b"200", symbol @ Some(_)) => {
                        RecordedKind::Snapshot { symbol, body: body.to_vec() }
                    }
                    (b"200", None) => return Ok(self.keep_description(&text(url), body)),
                    _ => return Ok(None),
                }
            }
            b"lost" => return Ok(None),
            _ => return Ok(self.count_unknown()),
        };
        let Some(connection) = self.numbered(number) else { return Ok(self.count_unknown()) };
        Ok(Some(self.stamped(receive_ns, connection, what)))
    }

    /// Handles a response that is not a snapshot.
    fn keep_description(&mut self, url: &str, body: &[u8]) -> Option<RecordedEvent> {
        let bytes = self.descriptions_bytes + url.len() + body.len();
        if bytes <= DESCRIPTIONS_BYTES_MAX && METADATA_PATHS.iter().any(|path| url.contains(path)) {
            self.descriptions.push(body.to_vec());
            self.descriptions_bytes = bytes;
        }
        None
    }

    fn count_unknown(&mut self) -> Option<RecordedEvent> {
        self.unknown_lines += 1;
        self.first_unknown.get_or_insert(self.number);
        None
    }

    fn numbered(&self, number: &[u8]) -> Option<usize> {
        let number: u32 = std::str::from_utf8(number).ok()?.parse().ok()?;
        self.own.get(&number).map(|&(connection, _)| connection)
    }

    /// `#open <connection> <venue> <market> <symbols> <url>`
    fn opened(
        &mut self,
        receive_ns: u64,
        number: &[u8],
        words: &[u8],
        connections: &mut Connections,
    ) -> Result<Option<RecordedEvent>> {
        let text = std::str::from_utf8(words).map_err(|error| self.error(error))?;
        let mut words = text.split(' ');
        let (venue, market) = (words.next().unwrap_or(""), words.next().unwrap_or(""));
        let number = std::str::from_utf8(number).ok().and_then(|it| it.parse::<u32>().ok());
        let (Some(number), Some(venue)) = (number, named(venue, market)) else {
            return Ok(self.count_unknown());
        };
        let connection = self.connection(connections, format!("{number} {text}"), || venue)?;
        let before = self.own.insert(number, (connection, receive_ns));
        // Each file repeats the `#open` lines of open connections; report the event only once.
        if before.is_some_and(|(_, opened_ns)| opened_ns == receive_ns) {
            return Ok(None);
        }
        Ok(Some(self.stamped(receive_ns, connection, RecordedKind::Opened)))
    }

    /// Returns the connection of a message that does not name one.
    fn guessed(&self, text: &[u8], connections: &mut Connections) -> Result<usize> {
        let is_usdm =
            connections.market.map_or(self.guess.is_usdm, |given| given == MarketOption::UsdM);
        let (venue, market) = match bitget_market(text) {
            Some(market) => ("bitget", market),
            None => ("binance", if is_usdm { "usdm" } else { "spot" }),
        };
        let region = if venue == "binance" && self.guess.is_us { " us" } else { "" };
        let name = format!("{venue} {market}{region}");
        self.connection(connections, name, || named(venue, market).unwrap_or_else(spot))
    }

    /// Returns the index of the connection with this name, and adds it if it is new.
    fn connection(
        &self,
        connections: &mut Connections,
        name: String,
        venue: impl FnOnce() -> Arc<dyn Venue>,
    ) -> Result<usize> {
        let all = &mut connections.all;
        if let Some(found) = all.iter().position(|known| known.name == name) {
            return Ok(found);
        }
        if all.len() >= CONNECTIONS_MAX {
            return Err(self.error("too many connections"));
        }
        all.push(RecordedConnection { venue: venue(), name });
        Ok(all.len() - 1)
    }
}

/// Classifies a line as a stream message, or as a snapshot that was written among them.
fn message(text: &[u8]) -> RecordedKind {
    match bare_snapshot(text) {
        Some(symbol) => RecordedKind::Snapshot { symbol, body: text.to_vec() },
        None => RecordedKind::Text(text.to_vec()),
    }
}
