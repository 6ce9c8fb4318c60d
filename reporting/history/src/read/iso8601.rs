//! Dates and times as ISO 8601 text.

use protocol::Stamp;
use protocol::date::second_text;

/// A time in ISO 8601, with nanoseconds.
pub(super) fn time_text(stamp: Stamp) -> String {
    let (seconds, nanoseconds) = (stamp.0 / 1_000_000_000, stamp.0 % 1_000_000_000);
    format!("{}.{nanoseconds:09}Z", second_text(seconds))
}
