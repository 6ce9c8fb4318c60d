//! Messages that are encoded once and queued for many connections.

use std::cell::OnceCell;
use std::sync::Arc;

use websocket::frame::{opcode, push_binary, push_header};

/// A binary message up to this size is copied to each connection, which costs less than sharing it.
const COPIED_BYTES_MAX: usize = 128;

/// The payload of a shared WebSocket message.
#[derive(Debug)]
pub(super) enum Payload {
    Text(Arc<str>),
    Binary(Arc<[u8]>),
}

impl Payload {
    #[inline]
    pub(super) fn bytes(&self) -> &[u8] {
        match self {
            Payload::Text(text) => text.as_bytes(),
            Payload::Binary(bytes) => bytes,
        }
    }

    /// Appends the header of its frame.
    #[inline]
    pub(super) fn push_header(&self, out: &mut Vec<u8>) {
        let code = if matches!(self, Payload::Text(_)) { opcode::TEXT } else { opcode::BINARY };
        push_header(out, code, self.bytes().len());
    }
}

/// A binary message that is published to many connections. It is framed or shared once, when first needed.
#[derive(Debug)]
pub struct BinaryMessage<'a> {
    bytes: &'a [u8],
    frame: OnceCell<Vec<u8>>,
    shared: OnceCell<Arc<[u8]>>,
}

impl<'a> BinaryMessage<'a> {
    #[inline]
    pub fn new(bytes: &'a [u8]) -> BinaryMessage<'a> {
        BinaryMessage { bytes, frame: OnceCell::new(), shared: OnceCell::new() }
    }

    /// Returns its complete frame if it is short enough to be copied.
    #[inline]
    pub(super) fn short_frame(&self) -> Option<&[u8]> {
        let frame = || {
            let mut frame = Vec::with_capacity(2 * COPIED_BYTES_MAX);
            push_binary(&mut frame, &[self.bytes]);
            frame
        };
        (self.bytes.len() <= COPIED_BYTES_MAX).then(|| self.frame.get_or_init(frame).as_slice())
    }

    pub(super) fn share(&self) -> Payload {
        Payload::Binary(Arc::clone(self.shared.get_or_init(|| self.bytes.into())))
    }
}
