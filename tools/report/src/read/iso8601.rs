//! Dates and times as ISO 8601 text.

use protocol::Stamp;
use protocol::date::date;

/// The date of a day counted from 1970.
pub(super) fn day_text(day: u64) -> String {
    let (year, month, day) = date(day);
    format!("{year:04}-{month:02}-{day:02}")
}

/// A time as ISO 8601 has it, to the nanosecond.
pub(super) fn time_text(stamp: Stamp) -> String {
    let (seconds, nanoseconds) = (stamp.0 / 1_000_000_000, stamp.0 % 1_000_000_000);
    let (day, second) = (seconds / 86_400, seconds % 86_400);
    let (hour, minute, second) = (second / 3_600, second / 60 % 60, second % 60);
    format!("{}T{hour:02}:{minute:02}:{second:02}.{nanoseconds:09}Z", day_text(day))
}
