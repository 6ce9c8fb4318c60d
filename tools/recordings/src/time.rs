//! Unix times in any unit, and the formatting of UTC times.

use anyhow::{Context, Result};
use feed::time::unit_ns;
use protocol::SECOND_NS;
use protocol::date::second_text;

/// The year 2200.
pub(crate) const TIME_MAX: u64 = 7_258_118_400 * SECOND_NS;

/// Converts a count since 1970, whose length implies its unit, to nanoseconds. `usual_ns` is the unit for
/// other lengths.
pub(crate) fn from_count(count: u64, usual_ns: u64) -> Result<u64> {
    let time = count.checked_mul(unit_ns(count, usual_ns));
    time.filter(|time| (1..TIME_MAX).contains(time)).context("no time between 1970 and 2200")
}

/// `2024-01-31T12:00:00.5Z`.
pub(crate) fn shown(time: u64) -> String {
    let fraction = format!(".{:09}", time % SECOND_NS);
    let fraction = fraction.trim_end_matches('0').trim_end_matches('.');
    format!("{}{fraction}Z", second_text(time / SECOND_NS))
}

/// Formats a time range and its length.
pub(crate) fn span(from: u64, to: u64) -> String {
    let milliseconds = to.saturating_sub(from) / 1_000_000;
    let length = match milliseconds / 1_000 {
        seconds @ 0..60 => format!("{seconds}.{:03} s", milliseconds % 1_000),
        seconds @ 60..3_600 => format!("{} min {} s", seconds / 60, seconds % 60),
        seconds => format!("{} h {} min", seconds / 3_600, seconds / 60 % 60),
    };
    format!("{} to {} ({length})", shown(from), shown(to))
}
