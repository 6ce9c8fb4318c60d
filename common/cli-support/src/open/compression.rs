//! Detection of compression from a file's first bytes.

use std::io::{self, BufReader, ErrorKind, Read};

use flate2::read::MultiGzDecoder;

use super::buffer::BUFFER_LENGTH;

/// The compression of a file.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Container {
    Plain,
    Gzip,
    Zstd,
    Zip,
    /// Not supported. The message says what the file is and what to do.
    Unsupported(&'static str),
}

/// Magic bytes of unsupported formats, and the message for each.
const UNSUPPORTED: &[(&[u8], &str)] = &[
    (b"\xfd7zXZ\0", "compressed with xz: unpack it first (xz -dk FILE), or take gzip"),
    (b"BZh", "compressed with bzip2: unpack it first (bzip2 -dk FILE), or take gzip"),
    (b"\x04\x22\x4d\x18", "compressed with lz4: unpack it first (lz4 -d FILE), or take gzip"),
    (b"7z\xbc\xaf\x27\x1c", "a 7z archive: unpack it first (7z x FILE), or take zip"),
    (b"Rar!\x1a\x07", "a rar archive: unpack it first, or take zip"),
    (b"PAR1", "a Parquet file: write it as CSV first"),
    (b"\x00\x00\xfe\xff", "text in UTF-32: save it as UTF-8"),
    (b"\xff\xfe\x00\x00", "text in UTF-32: save it as UTF-8"),
];

/// The offset of the magic bytes in a tar archive.
const TAR_AT: usize = 257;

impl Container {
    pub(super) fn of(head: &[u8]) -> Container {
        if let Some((_, what)) = UNSUPPORTED.iter().find(|(first, _)| head.starts_with(first)) {
            return Container::Unsupported(what);
        }
        if head.get(TAR_AT..).is_some_and(|rest| rest.starts_with(b"ustar")) {
            return Container::Unsupported("a tar archive: unpack it first, and name a file of it");
        }
        match head {
            [0x1f, 0x8b, ..] => Container::Gzip,
            // The second pattern is a skippable frame, with which pzstd begins.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50, 0x2a, 0x4d, 0x18, ..] => Container::Zstd,
            [b'P', b'K', 3, 4, ..] | [b'P', b'K', 5, 6, ..] => Container::Zip,
            [b'\t'..=b'~', 0, b'\t'..=b'~', 0, ..] | [0, b'\t'..=b'~', 0, b'\t'..=b'~', ..] => {
                Container::Unsupported("text in UTF-16 without a byte order mark: save it as UTF-8")
            }
            _ => Container::Plain,
        }
    }
}

/// Unpacks gzip, of one part or several.
pub(super) fn gzip(packed: impl Read + Send + 'static) -> Box<dyn Read + Send> {
    let packed = BufReader::with_capacity(BUFFER_LENGTH, packed);
    Box::new(Decompressor(MultiGzDecoder::new(packed), "gzip"))
}

/// Unpacks zstd, of one frame or several.
pub(super) fn zstd(packed: impl Read + Send + 'static) -> io::Result<Box<dyn Read + Send>> {
    Ok(Box::new(Decompressor(zstd::Decoder::new(packed)?, "zstd")))
}

/// Wraps a decompressor, and turns its errors into messages with a next step.
struct Decompressor<R>(R, &'static str);

impl<R: Read> Read for Decompressor<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).map_err(|error| {
            let what = match error.kind() {
                ErrorKind::UnexpectedEof => {
                    return io::Error::new(ErrorKind::InvalidData, Truncated(self.1));
                }
                ErrorKind::InvalidInput | ErrorKind::InvalidData | ErrorKind::Other => {
                    format!("the {} is damaged ({error})", self.1)
                }
                _ => return error,
            };
            io::Error::new(ErrorKind::InvalidData, format!("{what}: download or copy it again"))
        })
    }
}

/// Error: a compressed file lacks its end. What was read before is valid.
#[derive(Debug, Clone, Copy, thiserror::Error)]
#[error("the {0} ends in the middle: download or copy it again")]
pub struct Truncated(&'static str);

impl Truncated {
    pub fn of(error: &io::Error) -> Option<Truncated> {
        error.get_ref()?.downcast_ref().copied()
    }
}

/// The missing part of the file.
impl Read for Truncated {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        Err(io::Error::new(ErrorKind::InvalidData, *self))
    }
}
