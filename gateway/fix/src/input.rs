//! The received bytes of one connection, and the frames in them.

use std::io;

use fix::frame::{self, FrameError};
use tokio::io::{AsyncRead, AsyncReadExt};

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
}

impl Input {
    pub(crate) fn new(body_length_max: usize) -> Input {
        Input {
            bytes: Vec::with_capacity(BUFFER_BYTES_MIN),
            start: 0,
            body_length_max,
            is_sbe: None,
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
        Ok(count > 0)
    }

    pub(crate) fn is_sbe(&self) -> bool {
        self.is_sbe == Some(true)
    }

    /// Takes the next message, or skips garbled bytes. Returns `None` if more input is needed.
    pub(crate) fn next_frame(&mut self) -> Option<Result<&[u8], FrameError>> {
        if self.is_sbe? {
            return self.next_sbe_frame();
        }
        let rest = &self.bytes[self.start..];
        let found = frame::next(rest, self.body_length_max).transpose()?;
        self.start += match found {
            Ok(length) | Err(FrameError::CheckSum { length }) => length,
            Err(_) => frame::garbled_length(rest),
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

/// Whether the first bytes are a framing header, also one with a wrong encoding type.
fn begins_sbe(bytes: &[u8]) -> Option<bool> {
    let header: &[u8; sbe::frame::SOFH_BYTES] = bytes.first_chunk()?;
    let has_small_length = header[..2] != [0, 0] && header[2..4] == [0, 0];
    Some(has_small_length || header[4..] == sbe::frame::ENCODING_TYPE.to_le_bytes())
}
