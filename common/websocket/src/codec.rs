//! Decoding of the messages that the peer sends, and the responses to its control frames.

use crate::buffer::ReadBuffer;
use crate::frame::{
    FINAL, Header, MASK_BYTES, NO_MASK, OPCODE, RESERVED, apply_mask, opcode, push_frame,
    push_masked,
};

/// The maximum payload of a control frame.
const CONTROL_MAX: usize = 125;
/// The payload of the response to a close frame whose code may not be sent: 1002, and the reason.
const PROTOCOL_VIOLATION: &[u8] = b"\x03\xeaProtocol violation";

/// Our end of a connection. Only clients mask their frames.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Server,
    Client,
}

/// A message from the peer.
#[derive(Debug, PartialEq, Eq)]
pub enum Message<'a> {
    Text(&'a str),
    Binary(&'a [u8]),
    /// Its pong is already queued.
    Ping(&'a [u8]),
    Pong(&'a [u8]),
    /// The close response is already queued. Later input is ignored.
    Close,
}

/// An invalid frame, or a message above the size limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("an invalid WebSocket frame, or a message above the size limit")]
pub struct InvalidFrame;

/// A [`Decoder`] with the buffers of its connection.
#[derive(Debug)]
pub struct Codec {
    decoder: Decoder,
    pub input: ReadBuffer,
    /// Frames that wait to be written.
    pub out: Vec<u8>,
}

impl Codec {
    pub fn new(role: Role, message_max: usize, read_size: usize) -> Codec {
        let decoder = Decoder::new(role, message_max);
        Codec { decoder, input: ReadBuffer::new(read_size), out: Vec::new() }
    }

    /// Returns the next complete message.
    #[inline]
    pub fn next_message(&mut self) -> Result<Option<Message<'_>>, InvalidFrame> {
        self.decoder.next_message(&mut self.input, &mut self.out)
    }

    /// Returns the number of received bytes that belong to no complete message yet.
    #[inline]
    pub fn unread(&self) -> usize {
        let parts = self.decoder.parts.as_ref().filter(|parts| !parts.is_complete);
        self.input.unread().len() + parts.map_or(0, |parts| parts.payload.len().max(1))
    }

    /// Whether a close frame is among the frames that are received, but not yet taken.
    pub fn has_unread_close(&self) -> bool {
        let mut unread = self.input.unread();
        while let Some(header) = Header::parse(unread) {
            if header.first & OPCODE == opcode::CLOSE {
                return true;
            }
            let mask_bytes = if header.is_masked { MASK_BYTES } else { 0 };
            let frame_length = header.payload_length.saturating_add(header.size + mask_bytes);
            unread = unread.get(frame_length..).unwrap_or_default();
        }
        false
    }

    /// Returns the number of complete messages so far, without control frames.
    #[inline]
    pub const fn message_count(&self) -> u64 {
        self.decoder.message_count
    }
}

/// Turns the peer's frames into messages.
#[derive(Debug)]
pub struct Decoder {
    role: Role,
    message_max: usize,
    /// A fragmented message.
    parts: Option<Fragments>,
    /// The frame boundaries are lost, so all further input is dropped.
    is_lost: bool,
    message_count: u64,
}

impl Decoder {
    pub fn new(role: Role, message_max: usize) -> Decoder {
        Decoder { role, message_max, parts: None, is_lost: false, message_count: 0 }
    }

    /// Takes the next complete message from `input`. The response to a control frame is appended to `out`.
    pub fn next_message<'a>(
        &'a mut self,
        input: &'a mut ReadBuffer,
        out: &mut Vec<u8>,
    ) -> Result<Option<Message<'a>>, InvalidFrame> {
        self.parts.take_if(|parts| parts.is_complete);
        loop {
            let Some(header) = self.take_frame(input)? else { return Ok(None) };
            let is_final = header.first & FINAL != 0;
            let code = header.first & OPCODE;
            let length = header.payload_length;
            if code >= opcode::CLOSE {
                if !is_final || length > CONTROL_MAX {
                    return Err(InvalidFrame);
                }
                return self.handle_control(code, input.last_taken(length), out).map(Some);
            }
            match (code, &mut self.parts) {
                (opcode::TEXT | opcode::BINARY, None) if is_final => {
                    self.message_count += 1;
                    return message(code, input.last_taken(length)).map(Some);
                }
                (opcode::TEXT | opcode::BINARY, parts @ None) => {
                    let parts = parts.insert(Fragments::new(code));
                    parts.add(input.last_taken(length), self.message_max)?;
                }
                (opcode::CONTINUED, Some(parts)) => {
                    parts.add(input.last_taken(length), self.message_max)?;
                    if is_final {
                        break;
                    }
                }
                _ => return Err(InvalidFrame),
            }
        }
        let parts = self.parts.as_mut().ok_or(InvalidFrame)?;
        parts.is_complete = true;
        self.message_count += 1;
        message(parts.code, &parts.payload).map(Some)
    }

    /// Takes the next complete frame and unmasks it. Its payload is what `input` has taken last.
    #[inline]
    fn take_frame(&mut self, input: &mut ReadBuffer) -> Result<Option<Header>, InvalidFrame> {
        if self.is_lost {
            input.take(input.unread().len());
        }
        let Some(header) = Header::parse(input.unread()) else { return Ok(None) };
        if !self.accepts(&header) {
            self.is_lost = true;
            return Err(InvalidFrame);
        }
        let mask_bytes = if header.is_masked { MASK_BYTES } else { 0 };
        let frame_length = header.size + mask_bytes + header.payload_length;
        if frame_length > input.unread().len() {
            return Ok(None);
        }
        let after_header = &mut input.take(frame_length)[header.size..];
        if header.is_masked
            && let Some((mask, payload)) = after_header.split_first_chunk_mut()
        {
            apply_mask(payload, *mask);
        }
        Ok(Some(header))
    }

    #[inline]
    fn accepts(&self, header: &Header) -> bool {
        let code = header.first & OPCODE;
        matches!(code, opcode::CONTINUED..=opcode::BINARY | opcode::CLOSE..=opcode::PONG)
            && header.first & RESERVED == 0
            && header.is_masked == (self.role == Role::Server)
            && header.payload_length <= self.message_max
    }

    /// Queues the response to a control frame.
    fn handle_control<'a>(
        &self,
        code: u8,
        payload: &'a [u8],
        out: &mut Vec<u8>,
    ) -> Result<Message<'a>, InvalidFrame> {
        let mut respond = |code: u8, payload: &[u8]| match self.role {
            Role::Server => push_frame(out, code, &[payload]),
            Role::Client => push_masked(out, FINAL | code, payload, NO_MASK),
        };
        match (code, payload) {
            (opcode::PING, _) => {
                respond(opcode::PONG, payload);
                Ok(Message::Ping(payload))
            }
            (opcode::PONG, _) => Ok(Message::Pong(payload)),
            (opcode::CLOSE, []) => {
                respond(opcode::CLOSE, payload);
                Ok(Message::Close)
            }
            (opcode::CLOSE, [high, low, reason @ ..]) if std::str::from_utf8(reason).is_ok() => {
                match u16::from_be_bytes([*high, *low]) {
                    // The codes that may be sent (RFC 6455, 7.4).
                    1000..=1003 | 1007..=1013 | 3000..=4999 => respond(opcode::CLOSE, payload),
                    _ => respond(opcode::CLOSE, PROTOCOL_VIOLATION),
                }
                Ok(Message::Close)
            }
            _ => Err(InvalidFrame),
        }
    }
}

fn message(code: u8, payload: &[u8]) -> Result<Message<'_>, InvalidFrame> {
    match code {
        opcode::TEXT => {
            simdutf8::basic::from_utf8(payload).map(Message::Text).map_err(|_| InvalidFrame)
        }
        _ => Ok(Message::Binary(payload)),
    }
}

/// The fragments of a message that have arrived.
#[derive(Debug)]
struct Fragments {
    code: u8,
    payload: Vec<u8>,
    /// The number of bytes that are validated as UTF-8.
    checked: usize,
    is_complete: bool,
}

impl Fragments {
    fn new(code: u8) -> Fragments {
        Fragments { code, payload: Vec::new(), checked: 0, is_complete: false }
    }

    fn add(&mut self, part: &[u8], message_max: usize) -> Result<(), InvalidFrame> {
        if self.payload.len() + part.len() > message_max {
            return Err(InvalidFrame);
        }
        self.payload.extend_from_slice(part);
        if self.code == opcode::TEXT {
            let unchecked = self.payload.get(self.checked..).unwrap_or_default();
            self.checked += match std::str::from_utf8(unchecked) {
                Ok(text) => text.len(),
                // A character may be split between fragments.
                Err(error) if error.error_len().is_none() => error.valid_up_to(),
                Err(_) => return Err(InvalidFrame),
            };
        }
        Ok(())
    }
}
