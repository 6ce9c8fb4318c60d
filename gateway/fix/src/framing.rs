//! The message boundaries of the tag-value encoding and of FIX SBE, for TLS.

use fix::{SOH, Version, parse_number};
use gateway_core::wire::framing::Framing;

/// Binance's Python client reads 4,096 bytes at a time, and loses a message that is cut there.
pub(crate) const FRAMING: Framing = Framing { is_plain, message_length, record_bytes_max: 4_096 };

const TLS_HANDSHAKE: u8 = 0x16;
/// The two bytes after the length of a FIX SBE frame.
const SBE_ENCODING: [u8; 2] = [0x50, 0xEB];
const TEXT_TRAILER: &[u8] = b"10=000\x01";

/// The length of a FIX SBE frame may begin with the same byte as TLS.
fn is_plain(bytes: &[u8]) -> Option<bool> {
    if bytes.first() != Some(&TLS_HANDSHAKE) {
        return Some(true);
    }
    Some(bytes.get(4..6)? == SBE_ENCODING)
}

/// Returns the length of a message that this gateway has written.
pub(crate) fn message_length(bytes: &[u8]) -> Option<usize> {
    if bytes.get(4..6)? == SBE_ENCODING {
        return Some(u32::from_le_bytes(*bytes.first_chunk()?) as usize).filter(|it| *it > 0);
    }
    let prefix = Version::at_start_of(bytes).prefix();
    let rest = bytes.strip_prefix(prefix)?;
    let digits = rest.iter().position(|it| *it == SOH)?;
    let body = usize::try_from(parse_number(&rest[..digits])?).ok()?;
    body.checked_add(prefix.len() + digits + 1 + TEXT_TRAILER.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_sbe_frame_is_not_taken_for_tls() {
        assert_eq!(is_plain(b"8"), Some(true));
        assert_eq!(is_plain(b"\x16\x03\x00\x00\x50"), None);
        assert_eq!(is_plain(b"\x16\x03\x00\x00\x50\xeb"), Some(true));
        assert_eq!(is_plain(b"\x16\x03\x01\x00\x50\x01"), Some(false));
    }

    #[test]
    fn the_length_of_a_message_is_known_from_its_header() {
        assert_eq!(message_length(b"8=FIX.4.4\x019=5\x01"), Some(26));
        assert_eq!(message_length(b"8=FIX.4.2\x019=5\x01"), Some(26));
        assert_eq!(message_length(b"8=FIX.4.4\x019=5"), None);
        assert_eq!(message_length(b"\x16\x01\x00\x00\x50\xeb"), Some(278));
    }
}
