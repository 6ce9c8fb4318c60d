//! Times and error codes as they appear in verdicts and reports.

use cli_support::text::decimal;

pub use crate::clock::{Millis, now};

/// `40 ms`, `2.3 s`, `25 min` or `3.5 h`.
pub fn duration(ms: Millis) -> String {
    match ms {
        ..1_000 => format!("{ms} ms"),
        600_000..7_200_000 => format!("{} min", ms / 60_000),
        7_200_000.. => {
            format!("{} h", decimal(format!("{}.{}", ms / 3_600_000, ms % 3_600_000 / 360_000)))
        }
        _ if ms % 1_000 < 100 => format!("{} s", ms / 1_000),
        _ => format!("{}.{} s", ms / 1_000, ms % 1_000 / 100),
    }
}

/// `-4014 or -4023`.
pub(crate) fn codes(codes: &[i64]) -> String {
    codes.iter().map(i64::to_string).collect::<Vec<_>>().join(" or ")
}
