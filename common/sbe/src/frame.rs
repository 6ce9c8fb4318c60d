//! The framing of FIX SBE: a Simple Open Framing Header (SOFH) before each message.
//!
//! ```text
//! | length u32 | 0xEB50 | block length u16 | template u16 | schema u16 | version u16 | seq u32 | time i64 | body
//! |------- SOFH --------|--------------------------------- message header --------------------------------|
//! ```
//!
//! The length includes the SOFH. All numbers are little-endian.

use crate::schema::{FIX, SchemaId};
use crate::write::Writer;

pub const SOFH_BYTES: usize = 6;
/// The SOFH and the message header.
pub const HEADER_BYTES: usize = SOFH_BYTES + SchemaId::HEADER_BYTES + 12;
/// The encoding type of little-endian SBE.
pub const ENCODING_TYPE: u16 = 0xEB50;
const _: () = assert!(HEADER_BYTES == 26);

/// A SOFH after which the next message cannot be found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FrameError {
    EncodingType,
    /// Shorter than the headers.
    TooShort,
    TooLong,
}

/// The length of the frame that `bytes` begin with, or `None` if it is not complete yet.
pub fn next(bytes: &[u8], length_max: usize) -> Result<Option<usize>, FrameError> {
    let Some(&[a, b, c, d, low, high]) = bytes.first_chunk() else { return Ok(None) };
    match u32::from_le_bytes([a, b, c, d]) as usize {
        _ if u16::from_le_bytes([low, high]) != ENCODING_TYPE => Err(FrameError::EncodingType),
        ..HEADER_BYTES => Err(FrameError::TooShort),
        length if length > length_max => Err(FrameError::TooLong),
        length => Ok((length <= bytes.len()).then_some(length)),
    }
}

/// Appends the headers of a frame. The caller writes the body, and then calls [`finish`].
pub fn begin(out: &mut Vec<u8>, template: u16, block_length: u16) {
    let mut writer = Writer(out);
    writer.u32(0).u16(ENCODING_TYPE).header(SchemaId::FIX, template, block_length).u32(0).i64(0);
}

/// Sets the length, sequence number and sending time of one whole frame.
///
/// # Panics
/// If it is shorter than its headers.
pub fn finish(frame: &mut [u8], seq_num: u32, sending_time_us: i64) {
    let length = frame.len() as u32;
    frame[..4].copy_from_slice(&length.to_le_bytes());
    frame[14..18].copy_from_slice(&seq_num.to_le_bytes());
    frame[18..HEADER_BYTES].copy_from_slice(&sending_time_us.to_le_bytes());
}

/// Returns the sequence number of one whole frame.
///
/// # Panics
/// If it is shorter than its headers.
pub fn seq_num(frame: &[u8]) -> u32 {
    u32::from_le_bytes([frame[14], frame[15], frame[16], frame[17]])
}

/// Converts the frame that begins at `start` and ends `out` to the previous version of the schema.
pub fn downgrade(out: &mut Vec<u8>, start: usize) {
    FIX.downgrade(out, start + SOFH_BYTES);
    let length = (out.len() - start) as u32;
    out[start..start + 4].copy_from_slice(&length.to_le_bytes());
}
