//! Times on the command line, for `--from` and `--to`.

use feed::time::unit_ns;
use marketdata::mirror::CLOCK_MAX;
use protocol::{MILLISECOND_NS, Stamp};

/// Parses a date and time, or a count since 1970. From 2001 on, the length of a count tells its unit.
/// A shorter count is taken as milliseconds.
pub fn parse(text: &str) -> Result<Stamp, &'static str> {
    let count = text.parse::<u64>().ok();
    let counted = count.and_then(|count| count.checked_mul(unit_ns(count, MILLISECOND_NS)));
    let dated = || user_input::time::parse(text);
    counted.map(Stamp).or_else(dated).filter(|time| *time <= CLOCK_MAX).ok_or(
        "expected a time in UTC as in 2024-08-08 or 2024-08-08T13:43:00, one with an offset such as +02:00, or \
         seconds, milliseconds or microseconds since 1970",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_a_date_or_a_count_in_any_unit() {
        for text in [
            "2024-03-01T01:00",
            "2024-03-01 01:00:00",
            "2024-03-01T01:00:00.000Z",
            "2024-03-01 01:00:00+00:00",
            "2024-03-01T03:00+02:00",
            "1709254800",
            "1709254800000",
            "1709254800000000",
            "1709254800000000000",
        ] {
            assert_eq!(parse(text), Ok(Stamp(1_709_254_800_000_000_000)), "{text}");
        }
        for text in ["", "-1", "1709254800.5", "20240301010000", "01/03/2024"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }
}
