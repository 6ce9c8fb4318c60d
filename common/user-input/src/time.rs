//! Times in the format of ISO 8601. Month, day and hour may have one digit.

use jiff::civil::Time;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use protocol::Stamp;
use protocol::date::{day_text, parse_day};

/// Parses `2026-12-24`, `2026-12-24T13:43`, `2026-12-24 13:43:00.5+01:00` and the forms in between. A time without an
/// offset is in UTC.
pub fn parse(text: &str) -> Option<Stamp> {
    let (day, time) = text.split_once(['T', ' ']).unwrap_or((text, "00:00"));
    let text = format!("{}T{}", day_text(parse_day(day)?), with_padded_hour(time));
    let pieces = Pieces::parse(&text).ok()?;
    // A zone in brackets, as in `[Asia/Tokyo]`, must not be taken for UTC.
    if pieces.time_zone_annotation().is_some() {
        return None;
    }
    let offset = pieces.to_numeric_offset().unwrap_or(Offset::UTC);
    let time = offset.to_timestamp(pieces.date().to_datetime(pieces.time()?)).ok()?;
    u64::try_from(time.as_nanosecond()).ok().map(Stamp)
}

/// Parses `9:30`, `09:30` or `09:30:00` as seconds since midnight.
pub fn second_of_day(text: &str) -> Option<u32> {
    let text = with_padded_hour(text);
    let time: Time = text.parse().ok()?;
    // `jiff` also accepts an offset, a fraction or a leap second, which would be lost.
    if !["%H:%M", "%H:%M:%S"].iter().any(|format| time.strftime(format).to_string() == text) {
        return None;
    }
    u32::try_from(time.duration_since(Time::midnight()).as_secs()).ok()
}

fn with_padded_hour(time: &str) -> String {
    if time.find(':') == Some(1) { format!("0{time}") } else { time.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_in_utc_unless_it_has_an_offset() {
        for text in [
            "2024-03-01T01:00",
            "2024-3-1 1:00",
            "2024-03-01T01",
            "2024-03-01T01:00:00.000Z",
            "2024-03-01T03:00+02:00",
            "2024-02-29 20:00:00-0500",
        ] {
            assert_eq!(parse(text), Some(Stamp(1_709_254_800_000_000_000)), "{text}");
        }
        for text in ["2024-03-01T10:00[Asia/Tokyo]", "1970-01-01T00:00+01:00", "9999-01-01"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_time_of_day_has_no_offset_and_no_fraction() {
        assert_eq!(second_of_day("9:30:05"), Some(34_205));
        for text in ["09:30+02:00", "09:30Z", "09:30:00.5", "2024-03-01T09:30"] {
            assert_eq!(second_of_day(text), None, "{text}");
        }
    }
}
