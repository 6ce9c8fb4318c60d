//! Opens input files that a user names. All files written by other programs are read through this module.
//!
//! gzip, zstd and zip are decompressed, a byte order mark is dropped, UTF-16 with one becomes UTF-8, `~` is the home
//! folder and `-` is standard input. The format is detected from the first bytes, never from the name. Other
//! compression formats and folders are rejected with a message that names them and the next step.

mod archive;
mod buffer;
mod compression;
mod decode;
mod file;
mod kind;
mod path;
mod variables;

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context, Result, anyhow, bail};

pub use archive::Archive;
pub use buffer::Stream;
pub use compression::Truncated;
pub use decode::STREAMED_BYTES_MAX;
pub use file::InputFile;
pub use kind::Kind;
pub use path::{home, path_parser};
pub use variables::Variables;

use decode::{LAYERS_MAX, decoded};

/// Opens a file for streaming. The error does not include the file's name.
///
/// Binary data passes through unchanged. The caller that reads lines has to check for valid UTF-8.
pub fn stream(path: &Path) -> Result<Stream> {
    let path = home(path);
    if path.is_dir() {
        bail!("{}", folder(&path));
    }
    let is_input = path.as_os_str() == "-";
    if !is_input && path.is_file() {
        return decode_file(Box::new(InputFile::open(&path).context("cannot read")?), &path);
    }
    let file = if is_input { File::open("/dev/stdin") } else { File::open(&path) };
    decode_file(Box::new(file.context("cannot read")?), &path)
}

/// As [`stream`], for content that is no file.
pub fn reader(content: Box<dyn Read + Send>) -> Result<Stream> {
    decoded(content, None, LAYERS_MAX)
}

/// As [`stream`], but reads the entire file, which may have at most `max` bytes after decompression.
pub fn bytes(path: &Path, max: u64) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = stream(path)?.take(max.saturating_add(1)).read_to_end(&mut bytes);
    read.context("cannot read to the end")?;
    match bytes.len() as u64 > max {
        true => bail!("larger than {max} bytes"),
        false => Ok(bytes),
    }
}

/// As [`bytes`], for a file that must be text.
pub fn text(path: &Path, max: u64) -> Result<String> {
    String::from_utf8(bytes(path, max)?).map_err(|error| {
        let good = error.as_bytes().get(..error.utf8_error().valid_up_to()).unwrap_or_default();
        let line = 1 + good.iter().filter(|byte| **byte == b'\n').count();
        anyhow!("line {line} is not UTF-8: save the file as UTF-8")
    })
}

/// Decodes the content of the file at `path`, which may be a zip archive.
fn decode_file(content: Box<dyn Read + Send>, path: &Path) -> Result<Stream> {
    let unzip = || {
        if path.as_os_str() == "-" {
            bail!("a zip archive on standard input: save it as a file first");
        }
        Archive::open(path)?.only_file()
    };
    decoded(content, Some(&unzip), LAYERS_MAX)
}

/// The error message for a path that is a folder. It lists some of the files in it.
fn folder(path: &Path) -> String {
    const NAMED_MAX: usize = 3;
    let entries = path.read_dir().into_iter().flatten().flatten();
    let files = entries.filter(|entry| entry.path().is_file());
    let mut names: Vec<String> =
        files.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort_unstable();
    let more = if names.len() > NAMED_MAX { ", …" } else { "" };
    names.truncate(NAMED_MAX);
    match names.is_empty() {
        true => "a folder, and no file in it: name a file".to_owned(),
        false => format!("a folder: name a file in it ({}{more})", names.join(", ")),
    }
}

#[cfg(test)]
mod tests;
