//! UTCTimestamp: `20260131-12:00:00`, with up to 12 decimals.

use std::cell::Cell;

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

thread_local! {
    /// The last second that was written, and its text. A request and its reports have several times, nearly always of one
    /// second.
    static LAST: Cell<(u64, [u8; SECONDS_LENGTH])> = const { Cell::new((0, *b"19700101-00:00:00")) };
}

/// Parses a time between 1970 and 2553. Decimals after the ninth are dropped.
pub fn parse(text: &[u8]) -> Option<Stamp> {
    let (whole, fraction) = text.split_first_chunk::<SECONDS_LENGTH>()?;
    let (last_seconds, last_text) = LAST.get();
    let seconds = if *whole == last_text { last_seconds } else { parse_whole_seconds(whole)? };
    let nanoseconds = match fraction {
        [] => 0,
        [b'.', digits @ ..] if digits.len() <= DECIMALS_MAX => {
            parse_number(digits)? * 10u64.pow((DECIMALS_MAX - digits.len()) as u32) / 1_000
        }
        _ => return None,
    };
    seconds.checked_mul(SECOND_NS)?.checked_add(nanoseconds).map(Stamp)
}

fn parse_whole_seconds(whole: &[u8; SECONDS_LENGTH]) -> Option<u64> {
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
    Some(((day * 24 + hour) * 60 + minute) * 60 + second)
}

/// Appends a time.
pub fn write(stamp: Stamp, precision: Precision, out: &mut Vec<u8>) {
    let mut text = digits::Buffer::default();
    let length = put(stamp, precision, &mut text);
    out.extend_from_slice(&text[..length]);
}

/// Writes a time at the start of the buffer, and returns its length.
pub(crate) fn put(stamp: Stamp, precision: Precision, text: &mut digits::Buffer) -> usize {
    let seconds = stamp.0 / SECOND_NS;
    if LAST.get().0 != seconds {
        LAST.set((seconds, whole_seconds(seconds)));
    }
    // The seconds and the point then overwrite the two zeros before the microseconds.
    digits::eight(stamp.0 % SECOND_NS / 1_000, text, SECONDS_LENGTH - 1);
    text[..SECONDS_LENGTH].copy_from_slice(&LAST.get().1);
    text[SECONDS_LENGTH] = b'.';
    SECONDS_LENGTH + 1 + precision as usize
}

#[cold]
fn whole_seconds(seconds: u64) -> [u8; SECONDS_LENGTH] {
    let (year, month, day) = date(seconds / 86_400);
    let mut text = *b"00000000-00:00:00";
    put_pairs(&mut text, [(0, year / 100), (2, year % 100), (4, month), (6, day)]);
    put_pairs(&mut text, [(9, seconds / 3_600 % 24), (12, seconds / 60 % 60), (15, seconds % 60)]);
    text
}

/// Writes numbers below 100 as two digits, each at its position.
#[inline(always)]
fn put_pairs<const N: usize>(text: &mut [u8], pairs: [(usize, u64); N]) {
    for (at, pair) in pairs {
        let pair = pair as u8;
        (text[at], text[at + 1]) = (b'0' + pair / 10, b'0' + pair % 10);
    }
}
