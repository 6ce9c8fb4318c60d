//! A server-side WebSocket frame codec (RFC 6455) without I/O: bytes in, messages and bytes out. Messages are
//! parsed in place. It supports no extensions.
//!
//! ```text
//! byte 0  FIN | RSV 000 | opcode
//! byte 1  MASK | length 0..125, or 126: 2 bytes follow, or 127: 8 bytes follow (big endian)
//!         4 bytes of mask (clients mask, servers do not), payload
//! ```

const FINAL: u8 = 0x80;
const RESERVED: u8 = 0x70;
pub(crate) const OPCODE: u8 = 0x0f;
pub(crate) const MASKED: u8 = 0x80;
pub(crate) const LENGTH_16: u8 = 126;
pub(crate) const LENGTH_64: u8 = 127;
/// The maximum payload of a control frame.
const CONTROL_MAX: usize = 125;

pub mod opcode {
    pub(super) const CONTINUED: u8 = 0;
    pub(crate) const TEXT: u8 = 1;
    pub const BINARY: u8 = 2;
    pub(super) const CLOSE: u8 = 8;
    pub(crate) const PING: u8 = 9;
    pub(crate) const PONG: u8 = 10;
}

/// A message from a client.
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
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InvalidFrame;

/// Reads a client's frames, and holds those that are to be written to it.
///
/// **Invariants:** `start <= end <= buffer.len()`; bytes `start..end` are unread.
#[derive(Debug)]
pub struct Codec {
    message_max: usize,
    /// The size of one read, and of the buffer unless a longer message arrives.
    read_size: usize,
    buffer: Vec<u8>,
    start: usize,
    end: usize,
    /// A fragmented message.
    parts: Option<Fragments>,
    /// The frame boundaries are lost, so all further input is dropped.
    is_lost: bool,
    /// The number of complete messages so far, without control frames.
    message_count: u64,
    /// Frames that wait to be written.
    pub out: Vec<u8>,
}

/// The position of the last frame that was read.
struct Frame {
    first: u8,
    from: usize,
    to: usize,
}

impl Codec {
    pub fn new(message_max: usize, read_size: usize) -> Codec {
        Codec {
            message_max,
            read_size,
            buffer: vec![0; read_size],
            start: 0,
            end: 0,
            parts: None,
            is_lost: false,
            message_count: 0,
            out: Vec::new(),
        }
    }

    /// Returns the buffer for the next read. Report the number of bytes read with [`Codec::advance`].
    pub fn read_buffer(&mut self) -> &mut [u8] {
        if self.start == self.end {
            (self.start, self.end) = (0, 0);
            if self.buffer.len() > self.read_size {
                // Release the memory that a long message needed.
                self.buffer = vec![0; self.read_size];
            }
        }
        let least = self.read_size / 4;
        if self.buffer.len() - self.end < least {
            self.buffer.copy_within(self.start..self.end, 0);
            (self.start, self.end) = (0, self.end - self.start);
        }
        if self.buffer.len() - self.end < least {
            self.buffer.resize(self.buffer.len() * 2, 0);
        }
        &mut self.buffer[self.end..]
    }

    /// Records that this many bytes were read into the buffer.
    #[inline]
    pub fn advance(&mut self, count: usize) {
        self.end = self.buffer.len().min(self.end + count);
    }

    /// Returns the number of received bytes that belong to no complete message yet.
    #[inline]
    pub fn unread(&self) -> usize {
        let parts = self.parts.as_ref().filter(|parts| !parts.is_complete);
        self.end - self.start + parts.map_or(0, |parts| parts.payload.len().max(1))
    }

    /// Returns the number of complete messages so far.
    #[inline]
    pub const fn message_count(&self) -> u64 {
        self.message_count
    }

    /// Returns the next complete message.
    pub fn next_message(&mut self) -> Result<Option<Message<'_>>, InvalidFrame> {
        self.parts.take_if(|parts| parts.is_complete);
        loop {
            let Some(Frame { first, from, to }) = self.next_frame()? else { return Ok(None) };
            let (is_final, code) = (first & FINAL != 0, first & OPCODE);
            if code >= opcode::CLOSE {
                if !is_final || to - from > CONTROL_MAX {
                    return Err(InvalidFrame);
                }
                return control(code, &self.buffer[from..to], &mut self.out);
            }
            match (code, &mut self.parts) {
                (opcode::TEXT | opcode::BINARY, None) if is_final => {
                    self.message_count += 1;
                    return message(code, &self.buffer[from..to]).map(Some);
                }
                (opcode::TEXT | opcode::BINARY, parts @ None) => {
                    let parts = parts.insert(Fragments::new(code));
                    parts.add(&self.buffer[from..to], self.message_max)?;
                }
                (opcode::CONTINUED, Some(parts)) => {
                    parts.add(&self.buffer[from..to], self.message_max)?;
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

    /// Takes the next complete frame and unmasks it.
    fn next_frame(&mut self) -> Result<Option<Frame>, InvalidFrame> {
        if self.is_lost {
            self.start = self.end;
        }
        let unread = &self.buffer[self.start..self.end];
        let [first, second, ..] = *unread else { return Ok(None) };
        let (length, header) = match second & !MASKED {
            LENGTH_16 => match unread.get(2..).and_then(|it| it.first_chunk::<2>()) {
                Some(length) => (u64::from(u16::from_be_bytes(*length)), 4),
                None => return Ok(None),
            },
            LENGTH_64 => match unread.get(2..).and_then(|it| it.first_chunk::<8>()) {
                Some(length) => (u64::from_be_bytes(*length), 10),
                None => return Ok(None),
            },
            length => (u64::from(length), 2),
        };
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        let is_known = matches!(first & OPCODE, 0..=opcode::BINARY | opcode::CLOSE..=opcode::PONG);
        let is_of_client = first & RESERVED == 0 && second & MASKED != 0;
        if !is_known || !is_of_client || length > self.message_max {
            self.is_lost = true;
            return Err(InvalidFrame);
        }
        let from = self.start + header + 4;
        let to = from + length;
        if to > self.end {
            return Ok(None);
        }
        if let Some(mask) = self.buffer[from - 4..from].first_chunk::<4>().copied() {
            unmask(&mut self.buffer[from..to], mask);
        }
        self.start = to;
        Ok(Some(Frame { first, from, to }))
    }
}

/// Handles a control frame, and queues its response.
fn control<'a>(
    code: u8,
    payload: &'a [u8],
    out: &mut Vec<u8>,
) -> Result<Option<Message<'a>>, InvalidFrame> {
    match (code, payload) {
        (opcode::PING, _) => {
            push_frame(out, opcode::PONG, &[payload]);
            Ok(Some(Message::Ping(payload)))
        }
        (opcode::PONG, _) => Ok(Some(Message::Pong(payload))),
        (opcode::CLOSE, []) => {
            push_frame(out, opcode::CLOSE, &[]);
            Ok(Some(Message::Close))
        }
        (opcode::CLOSE, [high, low, reason @ ..]) if std::str::from_utf8(reason).is_ok() => {
            match u16::from_be_bytes([*high, *low]) {
                // The codes that may be sent (RFC 6455, 7.4).
                1000..=1003 | 1007..=1013 | 3000..=4999 => {
                    push_frame(out, opcode::CLOSE, &[payload]);
                }
                _ => push_close(out, 1002, "Protocol violation"),
            }
            Ok(Some(Message::Close))
        }
        _ => Err(InvalidFrame),
    }
}

fn message(code: u8, payload: &[u8]) -> Result<Message<'_>, InvalidFrame> {
    match code {
        opcode::TEXT => std::str::from_utf8(payload).map(Message::Text).map_err(|_| InvalidFrame),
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

fn unmask(payload: &mut [u8], mask: [u8; 4]) {
    if mask == [0; 4] {
        return;
    }
    let [a, b, c, d] = mask;
    let wide = u64::from_ne_bytes([a, b, c, d, a, b, c, d]);
    let (words, rest) = payload.as_chunks_mut::<8>();
    for word in words {
        *word = (u64::from_ne_bytes(*word) ^ wide).to_ne_bytes();
    }
    rest.iter_mut().zip(mask.iter().cycle()).for_each(|(byte, mask)| *byte ^= mask);
}

/// Appends a frame whose payload is made of these parts.
#[inline(always)]
fn push_frame(out: &mut Vec<u8>, code: u8, parts: &[&[u8]]) {
    push_header(out, code, parts.iter().map(|part| part.len()).sum());
    for part in parts {
        out.extend_from_slice(part);
    }
}

#[inline]
pub(crate) fn push_header(out: &mut Vec<u8>, code: u8, length: usize) {
    match (u8::try_from(length), u16::try_from(length)) {
        (Ok(short @ 0..LENGTH_16), _) => out.extend_from_slice(&[FINAL | code, short]),
        (_, Ok(length)) => {
            let [high, low] = length.to_be_bytes();
            out.extend_from_slice(&[FINAL | code, LENGTH_16, high, low]);
        }
        _ => {
            out.extend_from_slice(&[FINAL | code, LENGTH_64]);
            out.extend_from_slice(&(length as u64).to_be_bytes());
        }
    }
}

/// Appends a text message made of these parts.
#[inline(always)]
pub fn push_text(out: &mut Vec<u8>, parts: &[&[u8]]) {
    push_frame(out, opcode::TEXT, parts);
}

/// Appends a binary message that is made of these parts.
#[inline]
pub fn push_binary(out: &mut Vec<u8>, parts: &[&[u8]]) {
    push_frame(out, opcode::BINARY, parts);
}

/// Splits the first of the complete frames that a server wrote into its first byte and its payload, and returns
/// them with the other frames.
pub fn split_frame(frames: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let ([first, second], rest) = frames.split_first_chunk()?;
    let (length, rest) = match *second {
        LENGTH_16 => rest.split_first_chunk().map(|it| (u16::from_be_bytes(*it.0).into(), it.1))?,
        LENGTH_64 => rest.split_first_chunk().map(|it| (u64::from_be_bytes(*it.0), it.1))?,
        length => (length.into(), rest),
    };
    let (payload, rest) = rest.split_at_checked(usize::try_from(length).ok()?)?;
    Some((*first, payload, rest))
}

pub fn push_ping(out: &mut Vec<u8>, payload: &[u8]) {
    push_frame(out, opcode::PING, &[payload]);
}

pub fn push_close(out: &mut Vec<u8>, code: u16, reason: &str) {
    push_frame(out, opcode::CLOSE, &[&code.to_be_bytes(), reason.as_bytes()]);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::wire::client_frame;

    fn codec(bytes: &[u8]) -> Codec {
        let mut codec = Codec::new(100_000, 4_096);
        receive(&mut codec, bytes);
        codec
    }

    fn receive(codec: &mut Codec, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let read_size = codec.read_buffer();
            let (now, later) = bytes.split_at(read_size.len().min(bytes.len()));
            read_size[..now.len()].copy_from_slice(now);
            codec.advance(now.len());
            bytes = later;
        }
    }

    #[test]
    fn messages_of_every_length_are_read_as_they_were_sent() {
        for length in [0, 1, 7, 8, 125, 126, 127, 65_535, 65_536, 100_000] {
            let text: String = (0..length).map(|it| char::from(b'a' + (it % 26) as u8)).collect();
            let frame = client_frame(FINAL | 1, text.as_bytes(), [1, 2, 3, 200]);
            assert_eq!(codec(&frame).next_message(), Ok(Some(Message::Text(&text))));
            assert_eq!(codec(&frame[..frame.len() - 1]).next_message(), Ok(None));
        }
        let long = client_frame(FINAL | 1, &vec![b'a'; 100_001], [0; 4]);
        assert_eq!(codec(&long).next_message(), Err(InvalidFrame));
    }

    #[test]
    fn a_message_in_parts_is_one_and_controls_come_between() {
        let mut bytes = client_frame(1, b"ab\xc3", [9; 4]);
        bytes.extend(client_frame(FINAL | 9, b"ping", [9; 4]));
        bytes.extend(client_frame(0, b"", [9; 4]));
        bytes.extend(client_frame(FINAL, b"\xa9fghijklmnopqrstuvwxyz0123456789", [7; 4]));
        bytes.extend(client_frame(FINAL | 1, b"next", [9; 4]));
        let mut codec = codec(&bytes);
        assert_eq!(codec.next_message(), Ok(Some(Message::Ping(b"ping"))));
        assert_eq!(codec.out, b"\x8a\x04ping");
        let message_count = "abéfghijklmnopqrstuvwxyz0123456789";
        assert_eq!(codec.next_message(), Ok(Some(Message::Text(message_count))));
        assert_eq!(codec.next_message(), Ok(Some(Message::Text("next"))));
        assert_eq!(codec.next_message(), Ok(None));
    }

    #[test]
    fn what_is_no_frame_of_a_client_is_rejected() {
        let unmasked = [FINAL | 1, 1, b'a'];
        let reserved = client_frame(FINAL | 0x40 | 1, b"a", [0; 4]);
        let unasked = client_frame(FINAL, b"a", [0; 4]);
        let not_text = client_frame(FINAL | 1, b"\xff", [0; 4]);
        let not_text_yet = client_frame(1, b"a\xffb", [0; 4]);
        let long_ping = client_frame(FINAL | 9, &[0; 126], [0; 4]);
        let unknown = client_frame(FINAL | 3, b"a", [0; 4]);
        let half_a_code = client_frame(FINAL | 8, b"\x03", [0; 4]);
        let not_a_reason = client_frame(FINAL | 8, b"\x03\xe8\xff", [0; 4]);
        for bytes in [
            &unmasked[..],
            &reserved,
            &unasked,
            &not_text,
            &not_text_yet,
            &long_ping,
            &unknown,
            &half_a_code,
            &not_a_reason,
        ] {
            assert_eq!(codec(bytes).next_message(), Err(InvalidFrame), "{bytes:?}");
        }
        let mut endless = client_frame(1, &[b'a'; 60_000], [0; 4]);
        endless.extend(client_frame(0, &[b'a'; 60_000], [0; 4]));
        assert_eq!(codec(&endless).next_message(), Err(InvalidFrame));
    }

    #[test]
    fn a_close_is_echoed_with_its_code_if_that_may_be_sent() {
        let check = |payload: &[u8], response: &[u8]| {
            let mut codec = codec(&client_frame(FINAL | 8, payload, [5; 4]));
            assert_eq!(codec.next_message(), Ok(Some(Message::Close)));
            assert_eq!(codec.out, response);
        };
        check(b"", b"\x88\x00");
        check(b"\x03\xe8bye", b"\x88\x05\x03\xe8bye");
        check(b"\x0f\xa0", b"\x88\x02\x0f\xa0");
        check(b"\x03\xed", b"\x88\x14\x03\xeaProtocol violation");
    }

    #[test]
    fn what_a_long_message_needed_is_given_back() {
        let mut codec = codec(&client_frame(FINAL | 1, &[b'a'; 90_000], [0; 4]));
        assert!(matches!(codec.next_message(), Ok(Some(Message::Text(_)))));
        assert_eq!(codec.read_buffer().len(), 4_096);
    }

    #[test]
    fn what_follows_an_unreadable_frame_takes_no_room() {
        let mut codec = codec(&client_frame(FINAL | 1, &vec![b'a'; 100_001], [0; 4])[..4_000]);
        assert_eq!(codec.next_message(), Err(InvalidFrame));
        for _ in 0..1_000 {
            receive(&mut codec, &[b'a'; 4_000]);
            assert_eq!(codec.next_message(), Ok(None));
        }
        assert_eq!(codec.read_buffer().len(), 4_096);
    }
}
