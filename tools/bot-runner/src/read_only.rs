//! Finds in a tested bot's output that it could not write a file. With layers, most of the machine is read-only for it,
//! and the system's error does not say why. The Python and npm packages look for the same words.

use std::fs::{File, Metadata};
use std::io::{self, IsTerminal, Read, Seek, SeekFrom};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use cli_support::log_queue::write_blocking;

use crate::folder_view::FolderView;
use crate::problems::Problem;
use crate::process::Destination;

/// In lower case. The last two are SQLite's, which does not pass on the system's text.
const ERROR_TEXTS: [&str; 3] =
    ["read-only file system", "readonly database", "unable to open database file"];
/// A longer line is examined in pieces.
const LINE_BYTES_MAX: usize = 64 * 1024;
/// How long the last output is waited for. A process that has left the bot's group may keep its pipe open forever.
const LAST_OUTPUT_TIMEOUT: Duration = Duration::from_secs(2);

/// The read-only errors of one run. All clones share them.
#[derive(Debug, Clone, Default)]
pub struct ReadOnlyErrors {
    /// Without layers, such an error has another cause.
    has_layers: bool,
    found: Arc<Mutex<Option<Problem>>>,
}

impl ReadOnlyErrors {
    pub fn in_view(view: Option<&FolderView>) -> ReadOnlyErrors {
        let has_layers = view.is_some_and(FolderView::has_layers);
        ReadOnlyErrors { has_layers, found: Arc::default() }
    }

    /// Returns a reader of the same bytes, which notes the errors among them.
    pub fn scan<R: Read>(&self, output: R) -> Scanner<R> {
        Scanner { output, line: Vec::new(), errors: self.clone() }
    }

    /// It quotes the first error, and counts the lines that have one.
    pub fn problem(&self) -> Option<Problem> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn examine(&self, line: &[u8]) {
        let line = String::from_utf8_lossy(line);
        let in_lower_case = line.to_ascii_lowercase();
        if self.has_layers && ERROR_TEXTS.iter().any(|text| in_lower_case.contains(text)) {
            let mut found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
            found.get_or_insert_with(|| Problem::of_read_only_error(line.trim(), 0)).count += 1;
        }
    }
}

pub struct Scanner<R> {
    output: R,
    /// What has been read of the current line.
    line: Vec<u8>,
    errors: ReadOnlyErrors,
}

impl<R: Read> Read for Scanner<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.output.read(buffer)?;
        for piece in buffer[..length].split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(piece);
            if piece.ends_with(b"\n") || self.line.len() >= LINE_BYTES_MAX {
                self.end_line();
            }
        }
        if length == 0 {
            self.end_line();
        }
        Ok(length)
    }
}

impl<R> Scanner<R> {
    fn end_line(&mut self) {
        self.errors.examine(&self.line);
        self.line.clear();
    }
}

/// Looks for the errors of a bot that prints to this program's own output.
pub struct OutputWatch {
    pub errors: ReadOnlyErrors,
    /// The files to which the bot prints, each at the place where its output begins.
    files: Vec<File>,
    /// Nothing is sent. Each thread that copies output has a sender, so the channel closes when the last one ends.
    while_copying: Sender<()>,
    end_of_copying: Receiver<()>,
}

impl OutputWatch {
    pub fn in_view(view: Option<&FolderView>) -> OutputWatch {
        let (while_copying, end_of_copying) = channel();
        let errors = ReadOnlyErrors::in_view(view);
        OutputWatch { errors, files: Vec::new(), while_copying, end_of_copying }
    }

    /// Leads the bot's standard output to `output`, and its standard error to that of this program.
    pub fn destination(&mut self, output: impl AsFd) -> io::Result<Destination> {
        let output = File::from(output.as_fd().try_clone_to_owned()?);
        let errors = File::from(io::stderr().as_fd().try_clone_to_owned()?);
        let is_one_stream = is_same_file(&output.metadata()?, &errors.metadata()?);
        let output = self.watch(output)?;
        // Two pipes would mix up the order of the lines.
        let errors = if is_one_stream { output.try_clone()? } else { self.watch(errors)? };
        Ok(Destination::Files { output, errors })
    }

    /// Call it when the bot has ended.
    pub fn finish(self) -> Option<Problem> {
        drop(self.while_copying);
        let _ = self.end_of_copying.recv_timeout(LAST_OUTPUT_TIMEOUT);
        for file in self.files {
            // A file that cannot be read only costs the advice.
            let _ = io::copy(&mut self.errors.scan(file), &mut io::sink());
        }
        self.errors.problem()
    }

    /// Returns what the bot gets in place of this stream.
    ///
    /// A bot that waits for room in a pipe looks idle to a simulated clock. So it gets a pipe only in place of a stream
    /// that can make it wait too. A file is read after the run.
    fn watch(&mut self, stream: File) -> io::Result<File> {
        if !self.errors.has_layers {
            return Ok(stream);
        }
        let kind = stream.metadata()?.file_type();
        if kind.is_fifo() || kind.is_socket() || stream.is_terminal() {
            return self.copy_to(stream);
        }
        if kind.is_file()
            && let Ok(mut file) = File::open(format!("/dev/fd/{}", stream.as_raw_fd()))
        {
            file.seek(SeekFrom::End(0))?;
            self.files.push(file);
        }
        Ok(stream)
    }

    /// Returns a pipe whose bytes are scanned on their way to the stream.
    fn copy_to(&self, mut stream: File) -> io::Result<File> {
        let (pipe, writer) = io::pipe()?;
        let mut scanner = self.errors.scan(pipe);
        let while_copying = self.while_copying.clone();
        thread::Builder::new().name("bot output".to_owned()).spawn(move || {
            let mut buffer = vec![0; LINE_BYTES_MAX];
            while let Ok(length @ 1..) = scanner.read(&mut buffer) {
                // The run goes on if nobody reads its output any more.
                let _ = write_blocking(&mut stream, &buffer[..length]);
            }
            drop(while_copying);
        })?;
        Ok(File::from(OwnedFd::from(writer)))
    }
}

fn is_same_file(one: &Metadata, other: &Metadata) -> bool {
    one.dev() == other.dev() && one.ino() == other.ino()
}
