//! The values of typed columns as text, so that Parquet and Feather files are interpreted as CSV is.

use std::fmt::Display;
use std::io::Write;

use protocol::SECOND_NS;
use protocol::date::{day_text, second_text};

/// What the integers of a column count.
#[derive(Debug, Clone, Copy)]
pub(super) enum Unit {
    One,
    /// 10 to the power of minus this.
    Decimal(i32),
    Days,
    /// This many nanoseconds since 1970, in UTC or in a zone that the file does not name.
    Time {
        unit_ns: u64,
        is_utc: bool,
    },
    /// This many nanoseconds since midnight.
    TimeOfDay {
        unit_ns: u64,
    },
}

pub(super) fn write_integer(cell: &mut Vec<u8>, value: i128, unit: Unit) {
    let time = |unit_ns: u64| u64::try_from(value).ok()?.checked_mul(unit_ns);
    let text = match unit {
        Unit::One | Unit::Decimal(0) => return write_plain(cell, value),
        Unit::Decimal(places) => {
            return write_plain(cell, format_args!("{value}e{}", -i64::from(places)));
        }
        Unit::Days => u32::try_from(value).ok().map(|day| day_text(day.into())),
        Unit::Time { unit_ns, is_utc } => time(unit_ns).map(|time| {
            let zone = if is_utc { "Z" } else { "" };
            format!("{}.{:09}{zone}", second_text(time / SECOND_NS), time % SECOND_NS)
        }),
        Unit::TimeOfDay { unit_ns } => time(unit_ns).map(|time| {
            let (seconds, fraction) = (time / SECOND_NS, time % SECOND_NS);
            format!(
                "{}:{:02}:{:02}.{fraction:09}",
                seconds / 3_600,
                seconds / 60 % 60,
                seconds % 60
            )
        }),
    };
    write_plain(cell, text.as_deref().unwrap_or("out of range"));
}

/// A float is written as the shortest decimal that identifies it.
pub(super) fn write_plain(cell: &mut Vec<u8>, value: impl Display) {
    // Writing to a vector cannot fail.
    let _ = write!(cell, "{value}");
}
