//! The layout of frames, and the functions that write them.
//!
//! ```text
//! byte 0  FIN | RSV 000 | opcode
//! byte 1  MASK | length 0..125, or 126: 2 bytes follow, or 127: 8 bytes follow (big endian)
//!         4 bytes of mask (clients mask, servers do not), payload
//! ```

pub(crate) const FINAL: u8 = 0x80;
pub(crate) const RESERVED: u8 = 0x70;
pub const OPCODE: u8 = 0x0f;
const MASKED: u8 = 0x80;
const LENGTH_16: u8 = 126;
const LENGTH_64: u8 = 127;
pub(crate) const MASK_BYTES: usize = 4;

/// The mask of our clients, which leaves the payload as it is. A random mask only protects proxies from
/// scripts in a browser.
pub(crate) const NO_MASK: [u8; MASK_BYTES] = [0; MASK_BYTES];

/// The header of a client's frame with a length of two bytes, and its mask.
const CLIENT_HEADER_BYTES: usize = 4 + MASK_BYTES;

pub mod opcode {
    pub const CONTINUED: u8 = 0;
    pub const TEXT: u8 = 1;
    pub const BINARY: u8 = 2;
    pub const CLOSE: u8 = 8;
    pub const PING: u8 = 9;
    pub const PONG: u8 = 10;
}

/// The start of a frame, up to its mask.
pub(crate) struct Header {
    /// FIN, the reserved bits and the opcode.
    pub(crate) first: u8,
    pub(crate) is_masked: bool,
    /// The size of the header itself, without the mask.
    pub(crate) size: usize,
    pub(crate) payload_length: usize,
}

impl Header {
    /// Returns `None` until all of it has arrived.
    #[inline]
    pub(crate) fn parse(bytes: &[u8]) -> Option<Header> {
        let (&[first, second], rest) = bytes.split_first_chunk()?;
        let (payload_length, size) = match second & !MASKED {
            LENGTH_16 => (u64::from(u16::from_be_bytes(*rest.first_chunk()?)), 4),
            LENGTH_64 => (u64::from_be_bytes(*rest.first_chunk()?), 10),
            length => (u64::from(length), 2),
        };
        let payload_length = usize::try_from(payload_length).unwrap_or(usize::MAX);
        Some(Header { first, is_masked: second & MASKED != 0, size, payload_length })
    }
}

/// Appends the header of a server's frame.
#[inline(always)]
pub fn push_header(out: &mut Vec<u8>, code: u8, length: usize) {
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

/// Appends a server's frame whose payload is made of these parts.
#[inline(always)]
pub(crate) fn push_frame(out: &mut Vec<u8>, code: u8, parts: &[&[u8]]) {
    push_header(out, code, parts.iter().map(|part| part.len()).sum());
    for part in parts {
        out.extend_from_slice(part);
    }
}

/// Appends a server's text message that is made of these parts.
#[inline(always)]
pub fn push_text(out: &mut Vec<u8>, parts: &[&[u8]]) {
    push_frame(out, opcode::TEXT, parts);
}

/// Appends a server's binary message that is made of these parts.
#[inline]
pub fn push_binary(out: &mut Vec<u8>, parts: &[&[u8]]) {
    push_frame(out, opcode::BINARY, parts);
}

pub fn push_ping(out: &mut Vec<u8>, payload: &[u8]) {
    push_frame(out, opcode::PING, &[payload]);
}

pub fn push_close(out: &mut Vec<u8>, code: u16, reason: &str) {
    push_frame(out, opcode::CLOSE, &[&code.to_be_bytes(), reason.as_bytes()]);
}

/// Appends a client's frame. `first` is its first byte.
pub fn push_masked(out: &mut Vec<u8>, first: u8, payload: &[u8], mask: [u8; MASK_BYTES]) {
    let start = out.len();
    push_header(out, 0, payload.len());
    out[start] = first;
    out[start + 1] |= MASKED;
    out.extend_from_slice(&mask);
    let payload_start = out.len();
    out.extend_from_slice(payload);
    apply_mask(&mut out[payload_start..], mask);
}

/// Appends a client's text message, whose payload `write` appends. This saves the copy of [`push_masked`].
///
/// # Panics
/// If the payload has 64 KiB or more.
#[inline]
pub fn write_client_text<T>(out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>) -> T) -> T {
    let start = out.len();
    out.extend_from_slice(&[0; CLIENT_HEADER_BYTES]);
    let result = write(out);
    let length = out.len() - start - CLIENT_HEADER_BYTES;
    let [high, low] = u16::try_from(length).expect("a request below 64 KiB").to_be_bytes();
    out[start] = FINAL | opcode::TEXT;
    if length < usize::from(LENGTH_16) {
        // The length must have its shortest form, so the two bytes that were kept for it go.
        out[start + 1] = MASKED | low;
        out.drain(start + 2..start + 4);
    } else {
        out[start + 1..start + 4].copy_from_slice(&[MASKED | LENGTH_16, high, low]);
    }
    result
}

/// Masks or unmasks a payload.
pub(crate) fn apply_mask(payload: &mut [u8], mask: [u8; MASK_BYTES]) {
    if mask == NO_MASK {
        return;
    }
    let [a, b, c, d] = mask;
    let wide = u64::from_ne_bytes([a, b, c, d, a, b, c, d]);
    let (words, rest) = payload.as_chunks_mut::<8>();
    for word in words {
        *word = (u64::from_ne_bytes(*word) ^ wide).to_ne_bytes();
    }
    for (byte, mask) in rest.iter_mut().zip(mask.iter().cycle()) {
        *byte ^= mask;
    }
}

/// Splits the first of the complete frames that a server wrote into its first byte and its payload, and returns
/// them with the other frames.
pub fn split_frame(frames: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let header = Header::parse(frames)?;
    let (payload, rest) = frames[header.size..].split_at_checked(header.payload_length)?;
    Some((header.first, payload, rest))
}
