//! Decompression and text decoding, layer by layer.

use std::io::{BufReader, Cursor, Read};

use anyhow::{Context, Result, bail};

use super::buffer::{BUFFER_LENGTH, Stream};
use super::compression::{self, Container, Truncated};
use super::unicode;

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
    mut reader: Box<dyn Read + Send>,
    unzip: Option<Unzip<'_>>,
    layers: usize,
) -> Result<Stream> {
    let mut head = Vec::with_capacity(HEAD_LENGTH);
    let read = reader.by_ref().take(HEAD_LENGTH as u64).read_to_end(&mut head);
    if let Err(error) = read {
        reader = Box::new(Truncated::of(&error).ok_or(error).context("cannot read")?);
    }
    let form = Container::of(&head);
    let content = Cursor::new(head).chain(reader).take(STREAMED_BYTES_MAX);
    let unpacked = match form {
        Container::Plain => return Ok(Box::new(BufReader::with_capacity(BUFFER_LENGTH, content))),
        Container::Text(mark) => return Ok(unicode::decode(content, mark)),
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
