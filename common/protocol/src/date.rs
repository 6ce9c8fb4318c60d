//! Conversion between days since 1970 and dates of the Gregorian calendar.

use alloc::format;
use alloc::string::String;

/// Days from 0000-03-01 to 1970-01-01. Years start in March here, and an era has 400 years.
const FIRST_DAY: u64 = 719_468;
const DAYS_PER_ERA: u64 = 146_097;

/// Year, month and day of a count of days since 1970.
pub fn date(days: u64) -> (u64, u64, u64) {
    date_from_year_zero(days + FIRST_DAY)
}

/// Year, month and day of a count of days since 0000-03-01.
#[inline]
fn date_from_year_zero(days: u64) -> (u64, u64, u64) {
    let (era, day) = (days / DAYS_PER_ERA, days % DAYS_PER_ERA);
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    let in_month = day - (153 * month + 2) / 5 + 1;
    let month = if month < 10 { month + 3 } else { month - 9 };
    (era * 400 + year + u64::from(month <= 2), month, in_month)
}

/// Converts a date in or after 1970 to days since 1970. Returns `None` if the date does not exist.
pub fn days((year, month, day): (u64, u64, u64)) -> Option<u64> {
    if !(1970..10_000).contains(&year) || !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }
    let days = day_of_month(year * 12 + month - 1).cast_unsigned() + day - 1;
    // A date such as 30 February converts back to a different day.
    (date(days).2 == day).then_some(days)
}

/// The weekday of a day counted from 1970, which began on a Thursday. Monday is 0.
pub const fn weekday(day: u64) -> u64 {
    (day + 3) % 7
}

/// The month, counted from January of year 0, of a day counted from 1970.
#[inline]
pub fn month_of_day(day: i64) -> u64 {
    let (year, month, _) = date_from_year_zero(FIRST_DAY.saturating_add_signed(day));
    year * 12 + month - 1
}

/// The first day, counted from 1970, of a month counted from January of year 0. The calendar ends
/// with year 100,000.
#[inline]
pub fn day_of_month(month: u64) -> i64 {
    let from_march = month.min(12 * 100_000).saturating_sub(2);
    let (year, month) = (from_march / 12, from_march % 12);
    let (era, year) = (year / 400, year % 400);
    let in_era = year * 365 + year / 4 - year / 100 + (153 * month + 2) / 5;
    (era * DAYS_PER_ERA + in_era).cast_signed() - FIRST_DAY.cast_signed()
}

/// A day counted from 1970, as `2026-01-31`.
pub fn day_text(day: u64) -> String {
    let (year, month, day) = date(day);
    format!("{year:04}-{month:02}-{day:02}")
}

/// Parses `2026-01-31` as a day counted from 1970.
pub fn parse_day(text: &str) -> Option<u64> {
    let mut parts = text.split('-').map(|part| part.parse().ok());
    days((parts.next()??, parts.next()??, parts.next()??)).filter(|_| parts.next().is_none())
}

/// A second counted from 1970, as `2026-01-31T12:00:00` in UTC. The caller appends fraction and zone.
pub fn second_text(seconds: u64) -> String {
    let (hour, minute, second) = (seconds / 3_600 % 24, seconds / 60 % 60, seconds % 60);
    format!("{}T{hour:02}:{minute:02}:{second:02}", day_text(seconds / 86_400))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_written_as_iso_8601() {
        assert_eq!(second_text(0), "1970-01-01T00:00:00");
        assert_eq!(second_text(1_709_251_199), "2024-02-29T23:59:59");
    }

    #[test]
    fn each_day_has_its_date() {
        let mut last = (1969, 12, 31);
        for day in 0..200_000 {
            let next = date(day);
            assert!(next > last);
            assert_eq!(days(next), Some(day));
            last = next;
        }
        assert_eq!(date(20_454), (2026, 1, 1));
        for none in [(2025, 2, 29), (2026, 4, 31), (2026, 13, 1), (2026, 1, 0), (1969, 12, 31)] {
            assert_eq!(days(none), None, "{none:?}");
        }
    }
}
