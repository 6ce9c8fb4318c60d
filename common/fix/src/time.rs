//! UTCTimestamp: `20260131-12:00:00`, with up to 12 decimals.

use protocol::date::{date, days};
use protocol::{SECOND_NS, Stamp};

use crate::parse_number;

/// The number of decimals that are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Precision {
    /// The most that FIX 4.4 defines.
    Milliseconds = 3,
    Microseconds = 6,
}

const SECONDS_LENGTH: usize = 17;
const DECIMALS_MAX: usize = 12;

/// Parses a time between 1970 and 2553. Decimals after the ninth are dropped.
pub fn parse(text: &[u8]) -> Option<Stamp> {
    let (whole, fraction) = text.split_first_chunk::<SECONDS_LENGTH>()?;
    if (whole[8], whole[11], whole[14]) != (b'-', b':', b':') {
        return None;
    }
    let number = |at: usize, length: usize| parse_number(&whole[at..at + length]);
    let day = days((number(0, 4)?, number(4, 2)?, number(6, 2)?))?;
    let (hour, minute, second) = (number(9, 2)?, number(12, 2)?, number(15, 2)?);
    // 60 is a leap second.
    if hour > 23 || minute > 59 || second > 60 {
        return None;
    }
    let nanoseconds = match fraction {
        [] => 0,
        [b'.', digits @ ..] if digits.len() <= DECIMALS_MAX => {
            parse_number(digits)? * 10u64.pow((DECIMALS_MAX - digits.len()) as u32) / 1_000
        }
        _ => return None,
    };
    let seconds = ((day * 24 + hour) * 60 + minute) * 60 + second;
    seconds.checked_mul(SECOND_NS)?.checked_add(nanoseconds).map(Stamp)
}

/// Appends a time.
pub fn write(stamp: Stamp, precision: Precision, out: &mut Vec<u8>) {
    let seconds = stamp.0 / SECOND_NS;
    let (year, month, day) = date(seconds / 86_400);
    let micros = stamp.0 % SECOND_NS / 1_000;
    let mut text = *b"00000000-00:00:00.000000";
    for (at, pair) in [
        (0, year / 100),
        (2, year % 100),
        (4, month),
        (6, day),
        (9, seconds / 3_600 % 24),
        (12, seconds / 60 % 60),
        (15, seconds % 60),
        (18, micros / 10_000),
        (20, micros / 100 % 100),
        (22, micros % 100),
    ] {
        let pair = pair as u8;
        (text[at], text[at + 1]) = (b'0' + pair / 10, b'0' + pair % 10);
    }
    out.extend_from_slice(&text[..SECONDS_LENGTH + 1 + precision as usize]);
}
