//! The frames of the compact format. Numbers are little-endian.
//!
//! ```text
//! file    "OUTCRYMK" | version u32 | frame …
//! frame   kind u32 | length u32 | time u64 | body checksum u32 | header checksum u32 | body
//! ```
//!
//! Checksums are CRC-32C. A header's checksum is chained to the previous one, so a missing frame is detected.
//! It covers the first 20 bytes of all headers so far. The body's covers the compressed bytes. `time` is that of
//! the last update before the frame, in nanoseconds since 1970. The kinds and their bodies:
//!
//! - 1, first: for each symbol: the texts venue, market, symbol, base, quote; the numbers multiplier, tick, lot,
//!   first price, book (0 levels, 1 orders, 2 generated levels, 3 none), min notional; the text exchangeInfo; from
//!   version 2, the length of the longest candle; from version 3, the length of the shortest mark candle, then the
//!   time ranges that have marks and those that have funding rates, each as a count and pairs of numbers; from
//!   version 5, 1 or 0 for whether it comes from a file of an older version, whether the times had no zone and count
//!   as UTC, and whether it has weeks from Yahoo or Kraken; from version 6, likewise whether some candles had no close
//!   time; from version 5, the number of its frames of kind 5
//! - 5, next: an original file of a symbol that has columns of dividends or splits: the fields of `FileDays`, and then
//!   those of each day as differences. The updates are not adjusted for them
//! - 2: updates
//! - 3: an update with each complete book at `time`. A seek follows the headers and starts at the last such frame
//!   before its target
//! - 4, last: empty. Its `time` is the end of the recording

use std::fs::File;
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::FileExt;

use anyhow::{Result, bail, ensure};
use crc32c::{crc32c, crc32c_append};

pub(super) const MAGIC: &[u8; 8] = b"OUTCRYMK";
/// Version 2 adds candles, and listings without a book. Version 3 adds mark prices and funding rates,
/// version 4 larger volumes, version 5 how the originals were read, and version 6 whether they had close times.
pub(super) const VERSION: u32 = 6;
pub(super) const LISTINGS: u32 = 1;
pub(super) const UPDATES: u32 = 2;
pub(super) const BOOKS: u32 = 3;
pub(super) const END: u32 = 4;
pub(super) const ORIGINAL: u32 = 5;

const HEADER_BYTES: usize = 24;
const _: () = assert!(HEADER_BYTES == 4 * size_of::<u32>() + size_of::<u64>());
/// The maximum size of a body, compressed or not.
const BODY_BYTES_MAX: usize = 1 << 28;
const LEVEL: i32 = 6;

/// The offset of a frame, and the checksum of the previous header.
#[derive(Clone, Copy)]
pub(super) struct FramePosition {
    pub(super) offset: u64,
    checksum: u32,
}

pub(super) struct Header {
    pub(super) kind: u32,
    /// The time of the last update before the frame.
    pub(super) time: u64,
    pub(super) next: FramePosition,
    length: usize,
    body_checksum: u32,
}

impl FramePosition {
    pub(super) const FIRST: FramePosition = FramePosition { offset: 12, checksum: 0 };

    pub(super) fn write(
        &mut self,
        mut file: &File,
        kind: u32,
        time: u64,
        body: &[u8],
    ) -> Result<()> {
        let packed = zstd::bulk::compress(body, LEVEL)?;
        ensure!(
            body.len().max(packed.len()) <= BODY_BYTES_MAX,
            "the books take more than {BODY_BYTES_MAX} bytes: pick fewer with --symbols"
        );
        let words = [kind, packed.len() as u32, time as u32, (time >> 32) as u32, crc32c(&packed)];
        let words = words.map(u32::to_le_bytes);
        self.checksum = crc32c_append(self.checksum, words.as_flattened());
        self.offset += (HEADER_BYTES + packed.len()) as u64;
        Ok(file
            .write_all(&[words.as_flattened(), &self.checksum.to_le_bytes(), &packed].concat())?)
    }

    pub(super) fn header(self, file: &File) -> Result<Header> {
        let mut words = [[0; 4]; HEADER_BYTES / 4];
        read(file, words.as_flattened_mut(), self.offset)?;
        let [kind, length, low, high, body_checksum, checksum] = words.map(u32::from_le_bytes);
        let [summed @ .., _] = words;
        ensure!(
            crc32c_append(self.checksum, summed.as_flattened()) == checksum,
            "a checksum is wrong"
        );
        let length = length as usize;
        ensure!(length <= BODY_BYTES_MAX, "a frame is too long");
        let next = FramePosition { offset: self.offset + (HEADER_BYTES + length) as u64, checksum };
        Ok(Header {
            kind,
            time: u64::from(high) << 32 | u64::from(low),
            next,
            length,
            body_checksum,
        })
    }
}

impl Header {
    pub(super) fn body(&self, file: &File) -> Result<Vec<u8>> {
        let (mut packed, mut body) = (vec![0; self.length], Vec::new());
        read(file, &mut packed, self.next.offset - self.length as u64)?;
        ensure!(crc32c(&packed) == self.body_checksum, "a checksum is wrong");
        let unpacked = zstd::Decoder::with_buffer(packed.as_slice())?;
        unpacked.take(BODY_BYTES_MAX as u64 + 1).read_to_end(&mut body)?;
        ensure!(body.len() <= BODY_BYTES_MAX, "a frame is too long");
        Ok(body)
    }
}

pub(super) fn read(file: &File, bytes: &mut [u8], offset: u64) -> Result<()> {
    match file.read_exact_at(bytes, offset) {
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => {
            bail!("the file ends in the middle")
        }
        read => Ok(read?),
    }
}
