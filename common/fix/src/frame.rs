//! Message boundaries in a stream of bytes.

use crate::{SOH, Version};

/// The length of `10=000` and its separator.
pub(crate) const TRAILER_LENGTH: usize = 7;
/// BodyLength may be padded with zeros to this many digits.
const LENGTH_DIGITS_MAX: usize = 10;

/// The reason why received bytes do not begin with a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FrameError {
    /// They do not begin with the expected BeginString and the tag of BodyLength.
    BeginString,
    /// BodyLength is not a number, or CheckSum does not follow the body.
    BodyLength,
    /// BodyLength is above the limit.
    TooLong,
    /// The message, which has this many bytes, has a wrong CheckSum.
    CheckSum { length: usize },
}

/// Returns the length of the FIX 4.4 message at the start of `bytes`, or `None` if it is not complete yet.
#[inline]
pub fn next(bytes: &[u8], body_length_max: usize) -> Result<Option<usize>, FrameError> {
    next_of(Version::Fix44, bytes, body_length_max)
}

/// Like [`next`], for a message of this version.
pub fn next_of(
    version: Version,
    bytes: &[u8],
    body_length_max: usize,
) -> Result<Option<usize>, FrameError> {
    let prefix = version.prefix();
    let Some(rest) = bytes.strip_prefix(prefix) else {
        return if prefix.starts_with(bytes) { Ok(None) } else { Err(FrameError::BeginString) };
    };
    let (mut body_length, mut digits) = (0u64, 0);
    loop {
        match rest.get(digits) {
            None => return Ok(None),
            Some(&SOH) if digits > 0 => break,
            Some(digit @ b'0'..=b'9') if digits < LENGTH_DIGITS_MAX => {
                body_length = body_length * 10 + u64::from(digit - b'0');
                digits += 1;
            }
            Some(_) => return Err(FrameError::BodyLength),
        }
    }
    let body_length = usize::try_from(body_length).ok().filter(|it| *it <= body_length_max);
    let end = prefix.len() + digits + 1 + body_length.ok_or(FrameError::TooLong)?;
    let length = end + TRAILER_LENGTH;
    match bytes.get(end - 1..length) {
        None => Ok(None),
        Some([SOH, b'1', b'0', b'=', sent @ .., SOH]) => match *sent == checksum(&bytes[..end]) {
            true => Ok(Some(length)),
            false => Err(FrameError::CheckSum { length }),
        },
        Some(_) => Err(FrameError::BodyLength),
    }
}

/// Returns how many bytes to drop after an error, so that the rest could begin with a message. It is at least 1.
pub fn garbled_length(version: Version, bytes: &[u8]) -> usize {
    let prefix = version.prefix();
    let may_begin = |rest: &[u8]| rest.starts_with(prefix) || prefix.starts_with(rest);
    (1..bytes.len()).find(|at| may_begin(&bytes[*at..])).unwrap_or(bytes.len().max(1))
}

/// Returns the three digits of CheckSum.
pub(crate) fn checksum(bytes: &[u8]) -> [u8; 3] {
    let sum = bytes.iter().fold(0u8, |sum, byte| sum.wrapping_add(*byte));
    [b'0' + sum / 100, b'0' + sum / 10 % 10, b'0' + sum % 10]
}
