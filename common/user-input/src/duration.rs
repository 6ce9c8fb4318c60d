//! Durations such as `250ms`, `1.5s`, `1h30m` or `3d`. The Python and npm packages read the same texts.

use std::ops::RangeInclusive;
use std::time::Duration;

use jiff::SpanRelativeTo;
use jiff::fmt::friendly::SpanParser;

/// Further decimals are dropped. Programs compute durations as floats, such as `0.30000000000000004s`.
const DECIMALS_MAX: usize = 9;
const FORMS: &str = "as a number or with a unit such as ms, s or m";

/// Parses one or more numbers, each with its unit, and adds them up. Only 0 needs no unit.
pub fn parse(text: &str) -> Option<Duration> {
    let mut rest = text.trim();
    if rest == "0" {
        return Some(Duration::ZERO);
    }
    let mut total = Duration::ZERO;
    loop {
        let (number, after) = rest.split_at(rest.find(char::is_alphabetic)?);
        let unit_end = after.find(|letter: char| !letter.is_alphabetic()).unwrap_or(after.len());
        let (unit, after) = after.split_at(unit_end);
        total = total.checked_add(times(number.trim(), length_of_unit(unit)?)?)?;
        if after.is_empty() {
            return Some(total);
        }
        rest = after;
    }
}

/// Months and years have no fixed length, so they are no units.
fn length_of_unit(name: &str) -> Option<Duration> {
    let span = SpanParser::new().parse_span(format!("1{name}")).ok()?;
    span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok()
}

/// `number` is digits, optionally with decimals.
fn times(number: &str, unit: Duration) -> Option<Duration> {
    let (whole, decimals) = number.split_once('.').unwrap_or((number, "0"));
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_digits(whole) || !is_digits(decimals) {
        return None;
    }
    let decimals = &decimals[..DECIMALS_MAX.min(decimals.len())];
    let digits: u128 = format!("{whole}{decimals}").parse().ok()?;
    let nanoseconds = digits.checked_mul(unit.as_nanos())? / 10u128.pow(decimals.len() as u32);
    Some(Duration::from_nanos(nanoseconds.try_into().ok()?))
}

/// Parses a duration that is a whole number of `unit`, and returns that number.
pub fn whole(text: &str, unit: Duration) -> Option<u64> {
    let nanoseconds = parse(text)?.as_nanos();
    if !nanoseconds.is_multiple_of(unit.as_nanos()) {
        return None;
    }
    u64::try_from(nanoseconds / unit.as_nanos()).ok()
}

/// The parser of a flag that takes a number of seconds, or a duration. `range` counts seconds.
pub fn seconds(range: RangeInclusive<u64>) -> impl Fn(&str) -> Result<Duration, String> + Clone {
    let (least, most) = range.into_inner();
    move |text: &str| {
        let allowed = Duration::from_secs(least)..=Duration::from_secs(most);
        let duration = times(text, Duration::from_secs(1)).or_else(|| parse(text));
        duration
            .filter(|duration| allowed.contains(duration))
            .ok_or_else(|| format!("expected {least} to {most} seconds, {FORMS}"))
    }
}

/// The parser of a flag that counts milliseconds: a bare number, or a duration.
pub fn milliseconds(range: RangeInclusive<u64>) -> impl Fn(&str) -> Result<u64, String> + Clone {
    move |text: &str| {
        let count = text.parse().ok().or_else(|| whole(text, Duration::from_millis(1)));
        count.filter(|count| range.contains(count)).ok_or_else(|| {
            format!(
                "expected whole milliseconds from {} to {}, {FORMS}",
                range.start(),
                range.end()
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
            ("1 hour 30 minutes", 5_400_000_000_000),
            ("30m 1h", 5_400_000_000_000),
            ("1.5d", 129_600_000_000_000),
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
        for (text, length_ms) in [("90", 90_000), ("1.5m", 90_000), ("1.5", 1_500), ("1.5s", 1_500)]
        {
            assert_eq!(seconds(1..=3_600)(text), Ok(Duration::from_millis(length_ms)), "{text}");
        }
        assert_eq!(milliseconds(0..=5_000)("2"), Ok(2));
        assert_eq!(milliseconds(0..=5_000)("2s"), Ok(2_000));
        for text in ["0", "2h", "999ms", "1,5"] {
            let error = seconds(1..=3_600)(text).unwrap_err();
            assert!(error.starts_with("expected 1 to 3600 seconds"), "{text}: {error}");
        }
    }
}
