//! The received bytes of one connection, and the frames in them.

use std::io;

use fix::frame::{self, FrameError};
use fix::{Message, Version, tag};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::binance;

/// The buffer starts with the first size, and grows to the second for a client that fills it.
const BUFFER_BYTES_MIN: usize = 2 * 1024;
const BUFFER_BYTES_KEPT: usize = 32 * 1024;

/// **Invariants:** `start <= bytes.len()`, and the bytes before `start` have been handled.
#[derive(Debug)]
pub(crate) struct Input {
    bytes: Vec<u8>,
    start: usize,
    body_length_max: usize,
    /// Whether the messages are FIX SBE; `None` until the first bytes tell.
    is_sbe: Option<bool>,
    /// `None` until the first message tells.
    version: Option<Version>,
}

impl Input {
    pub(crate) fn new(body_length_max: usize) -> Input {
        Input {
            bytes: Vec::with_capacity(BUFFER_BYTES_MIN),
            start: 0,
            body_length_max,
            is_sbe: None,
            version: None,
        }
    }

    /// Reads what has arrived. Returns `false` if the client has disconnected. Cancel safe.
    pub(crate) async fn fill(&mut self, socket: &mut (impl AsyncRead + Unpin)) -> io::Result<bool> {
        let (capacity, was_full) =
            (self.bytes.capacity(), self.bytes.len() == self.bytes.capacity());
        self.bytes.drain(..std::mem::take(&mut self.start));
        if self.bytes.is_empty() {
            self.bytes.shrink_to(BUFFER_BYTES_KEPT);
        }
        let grows = was_full && capacity < BUFFER_BYTES_KEPT;
        self.bytes.reserve(if grows { 2 * capacity } else { BUFFER_BYTES_MIN / 2 });
        let count = socket.read_buf(&mut self.bytes).await?;
        self.is_sbe = self.is_sbe.or_else(|| begins_sbe(&self.bytes));
        if self.version.is_none() {
            self.version = first_version(&self.bytes, self.body_length_max);
        }
        Ok(count > 0)
    }

    pub(crate) fn version(&self) -> Option<Version> {
        self.version
    }

    /// The unread bytes, if they begin a message in a version that no dialect has, and are not for Binance FIX.
    pub(crate) fn of_unknown_version(&self) -> Option<Message<'_>> {
        let rest = &self.bytes[self.start..];
        if !rest.starts_with(b"8=FIX") {
            return None;
        }
        let message = Message::parse(rest);
        let is_other = message.get(tag::BEGIN_STRING)? != self.version?.as_str().as_bytes();
        let is_standard = message.get(tag::TARGET_COMP_ID)? != binance::COMP_ID.as_bytes();
        (is_other && is_standard).then_some(message)
    }

    pub(crate) fn is_sbe(&self) -> bool {
        self.is_sbe == Some(true)
    }

    /// Takes the next message, or skips garbled bytes. Returns `None` if more input is needed.
    pub(crate) fn next_frame(&mut self) -> Option<Result<&[u8], FrameError>> {
        if self.is_sbe? {
            return self.next_sbe_frame();
        }
        let version = self.version?;
        let rest = &self.bytes[self.start..];
        let found = frame::next_of(version, rest, self.body_length_max).transpose()?;
        self.start += match found {
            Ok(length) | Err(FrameError::CheckSum { length }) => length,
            Err(_) => frame::garbled_length(version, rest),
        };
        Some(found.map(|length| &rest[..length]))
    }

    /// After an error no later frame can be found, so all input is skipped. The error is the one that tag-value FIX
    /// has for the same mistake.
    fn next_sbe_frame(&mut self) -> Option<Result<&[u8], FrameError>> {
        let rest = &self.bytes[self.start..];
        let found = sbe::frame::next(rest, self.body_length_max).transpose()?;
        self.start += found.unwrap_or(rest.len());
        Some(found.map(|length| &rest[..length]).map_err(|error| match error {
            sbe::frame::FrameError::EncodingType => FrameError::BeginString,
            sbe::frame::FrameError::TooShort => FrameError::BodyLength,
            sbe::frame::FrameError::TooLong => FrameError::TooLong,
        }))
    }

    /// The bytes that were taken or skipped since this many were unread.
    pub(crate) fn taken_since(&self, unread: usize) -> &[u8] {
        &self.bytes[self.bytes.len() - unread..self.start]
    }

    /// Makes the bytes unread that were taken since this many were unread.
    pub(crate) fn put_back(&mut self, unread: usize) {
        self.start = self.bytes.len() - unread;
    }

    pub(crate) fn unread(&self) -> usize {
        self.bytes.len() - self.start
    }

    pub(crate) fn clear(&mut self) {
        self.start = self.bytes.len();
    }
}

/// Returns the version in which a connection is read and answered. Binance FIX has only FIX 4.4, and rejects another.
fn first_version(bytes: &[u8], body_length_max: usize) -> Option<Version> {
    let version = Version::at_start_of(bytes);
    let first = match frame::next_of(version, bytes, body_length_max) {
        Ok(length) => &bytes[..length?],
        Err(_) => bytes,
    };
    let is_for_binance =
        || Message::parse(first).get(tag::TARGET_COMP_ID) == Some(binance::COMP_ID.as_bytes());
    Some(if version == Version::Fix42 && is_for_binance() { Version::Fix44 } else { version })
}

/// Whether the first bytes are a framing header, also one with a wrong encoding type.
fn begins_sbe(bytes: &[u8]) -> Option<bool> {
    let header: &[u8; sbe::frame::SOFH_BYTES] = bytes.first_chunk()?;
    let has_small_length = header[..2] != [0, 0] && header[2..4] == [0, 0];
    Some(has_small_length || header[4..] == sbe::frame::ENCODING_TYPE.to_le_bytes())
}
