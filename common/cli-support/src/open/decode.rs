//! Decompression and text decoding, layer by layer.

use std::io::{self, BufReader, Cursor, ErrorKind, Read};

use anyhow::{Context, Result, bail};
use encoding_rs::{Encoding, UTF_8};
use encoding_rs_rw::{DecodingReader, MalformedError};

use super::buffer::{BUFFER_LENGTH, Stream};
use super::compression::{self, Container, Truncated};

/// The most nested layers of compression. A `.csv.gz` in a zip archive has two.
pub(super) const LAYERS_MAX: usize = 3;
/// The number of leading bytes used to detect the format.
const HEAD_LENGTH: usize = 512;
/// The limit on the decompressed size of a streamed file.
pub const STREAMED_BYTES_MAX: u64 = 1 << 40;

/// Opens the file again as a zip archive, and returns its only entry.
pub(super) type Unzip<'a> = &'a dyn Fn() -> Result<Box<dyn Read + Send>>;

/// Removes one layer after another. Only a file on disk can be a zip archive, and only then is `unzip` set.
pub(super) fn decoded(
    reader: Box<dyn Read + Send>,
    unzip: Option<Unzip<'_>>,
    layers: usize,
) -> Result<Stream> {
    let (head, rest) = split_head(reader)?;
    let form = Container::of(&head);
    let mark = Encoding::for_bom(&head);
    let content = Cursor::new(head).chain(rest).take(STREAMED_BYTES_MAX);
    let unpacked = match form {
        Container::Plain => {
            return in_utf8(Box::new(BufReader::with_capacity(BUFFER_LENGTH, content)), mark);
        }
        Container::Unsupported(what) => bail!("{what}"),
        _ if layers == 0 => bail!("packed more than {LAYERS_MAX} times: unpack it first"),
        Container::Gzip => compression::gzip(content),
        Container::Zstd => compression::zstd(content)?,
        Container::Zip => {
            let Some(unzip) = unzip else { bail!("a zip archive inside another: unpack it first") };
            unzip()?
        }
    };
    decoded(unpacked, None, layers - 1)
}

/// Decodes a text by its byte order mark, and drops the mark. Content without one passes through unchanged.
fn in_utf8(mut content: Stream, mark: Option<(&'static Encoding, usize)>) -> Result<Stream> {
    let Some((encoding, mark_length)) = mark else { return Ok(content) };
    content.read_exact(&mut vec![0; mark_length])?;
    // A reader of UTF-8 names the line of a bad byte itself.
    if encoding == UTF_8 {
        return Ok(content);
    }
    let text = Utf16(DecodingReader::new(content, encoding.new_decoder_without_bom_handling()));
    Ok(Box::new(BufReader::with_capacity(BUFFER_LENGTH, text)))
}

/// Wraps the decoder, and turns its error into a message with a next step.
struct Utf16(DecodingReader<Stream>);

impl Read for Utf16 {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        const DAMAGED: &str = "the UTF-16 is damaged or cut off: save or copy the file again";
        self.0.read(buffer).map_err(|error| match MalformedError::wrapped_in(&error) {
            Some(_) => io::Error::new(ErrorKind::InvalidData, DAMAGED),
            None => error,
        })
    }
}

/// Reads the leading bytes, and returns them with the rest.
fn split_head(mut reader: Box<dyn Read + Send>) -> Result<(Vec<u8>, Box<dyn Read + Send>)> {
    let mut head = Vec::with_capacity(HEAD_LENGTH);
    let read = reader.by_ref().take(HEAD_LENGTH as u64).read_to_end(&mut head);
    if let Err(error) = read {
        reader = Box::new(Truncated::of(&error).ok_or(error).context("cannot read")?);
    }
    Ok((head, reader))
}
