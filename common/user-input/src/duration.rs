//! Durations such as `250ms`, `1.5s`, `1h30m` or `3d`.

use std::ops::RangeInclusive;
use std::time::Duration;

use jiff::SpanRelativeTo;
use jiff::fmt::friendly::SpanParser;

/// The most decimals that `jiff` reads.
const DECIMALS_MAX: usize = 9;

/// Parses a duration with its unit. Only 0 needs none.
pub fn parse(text: &str) -> Option<Duration> {
    let text = text.trim();
    if text == "0" {
        return Some(Duration::ZERO);
    }
    // `jiff` would read `1,000ms` as one millisecond, and `1:30:00` may be meant as a time of day.
    if text.contains([',', ':']) {
        return None;
    }
    let span = SpanParser::new().parse_span(without_excess_decimals(text)).ok()?;
    span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok()
}

/// Programs compute durations as floats, such as `0.30000000000000004s`.
fn without_excess_decimals(text: &str) -> String {
    let Some((whole, rest)) = text.split_once('.') else { return text.to_owned() };
    let unit = rest.trim_start_matches(|character: char| character.is_ascii_digit());
    let decimals = &rest[..DECIMALS_MAX.min(rest.len() - unit.len())];
    format!("{whole}.{decimals}{unit}")
}

/// Parses a duration that is a whole number of `unit`, and returns that number.
pub fn whole(text: &str, unit: Duration) -> Option<u64> {
    let nanoseconds = parse(text)?.as_nanos();
    if !nanoseconds.is_multiple_of(unit.as_nanos()) {
        return None;
    }
    u64::try_from(nanoseconds / unit.as_nanos()).ok()
}

/// The parser of a flag that counts seconds: a bare number, or a duration.
pub fn seconds(range: RangeInclusive<u64>) -> impl Fn(&str) -> Result<u64, String> + Clone {
    counter(Duration::from_secs(1), "seconds", range)
}

/// The parser of a flag that counts milliseconds: a bare number, or a duration.
pub fn milliseconds(range: RangeInclusive<u64>) -> impl Fn(&str) -> Result<u64, String> + Clone {
    counter(Duration::from_millis(1), "milliseconds", range)
}

fn counter(
    unit: Duration,
    unit_name: &'static str,
    range: RangeInclusive<u64>,
) -> impl Fn(&str) -> Result<u64, String> + Clone {
    move |text: &str| {
        let count = text.parse().ok().or_else(|| whole(text, unit));
        count.filter(|count| range.contains(count)).ok_or_else(|| {
            let limits = match range.clone().into_inner() {
                (least, u64::MAX) => format!("from {least}"),
                (least, most) => format!("from {least} to {most}"),
            };
            format!(
                "expected whole {unit_name} {limits}, as a number or with a unit such as ms, s or m"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_duration_has_a_unit_unless_it_is_zero() {
        for (text, nanoseconds) in [
            ("0", 0),
            ("0s", 0),
            ("250us", 250_000),
            (" 250 ms ", 250_000_000),
            ("0.123456789ms", 123_456),
            ("1.5s", 1_500_000_000),
            ("0.30000000000000004s", 300_000_000),
            ("2m", 120_000_000_000),
            ("1h30m", 5_400_000_000_000),
            ("3d", 259_200_000_000_000),
        ] {
            assert_eq!(parse(text), Some(Duration::from_nanos(nanoseconds)), "{text}");
        }
        for text in
            ["", "30", "s", "-1s", "1s ago", "1,000ms", "1:30:00", "1M", "1mo", "1.2.3s", "1e3s"]
        {
            assert_eq!(parse(text), None, "{text}");
        }
    }

    #[test]
    fn a_bare_number_has_the_unit_of_its_flag() {
        assert_eq!(seconds(1..=3_600)("90"), Ok(90));
        assert_eq!(seconds(1..=3_600)("1.5m"), Ok(90));
        assert_eq!(milliseconds(0..=5_000)("2"), Ok(2));
        assert_eq!(milliseconds(0..=5_000)("2s"), Ok(2_000));
        for text in ["0", "2h", "1500ms", "1.5"] {
            let error = seconds(1..=3_600)(text).unwrap_err();
            assert!(error.starts_with("expected whole seconds from 1 to 3600"), "{text}: {error}");
        }
    }
}
