//! The holidays and early closes of the New York Stock Exchange, by rule (docs/internals/rules-stocks.md §49).
//!
//! The engine applies these rules, so a change to them needs a new rules version.

use crate::date::{date, weekday};

const MONDAY: u64 = 0;
const THURSDAY: u64 = 3;
const FRIDAY: u64 = 4;

/// An early close comes this much before the usual one.
pub const EARLY_CLOSE_S: u32 = 3 * 3_600;

/// Whether the exchange is closed on this day, counted from 1970, although it may be a weekday.
pub fn is_nyse_holiday(day: u64) -> bool {
    let (year, month, day_of_month) = date(day);
    let weekday = weekday(day);
    let is_nth = |nth: u64, wanted: u64| weekday == wanted && day_of_month.div_ceil(7) == nth;
    // A holiday on a Saturday moves to the Friday, and one on a Sunday to the Monday, within its month.
    let is_observed = |fixed: u64| {
        day_of_month == fixed
            || (weekday == FRIDAY && day_of_month + 1 == fixed)
            || (weekday == MONDAY && day_of_month == fixed + 1)
    };
    match month {
        1 => is_observed(1) || (year >= 1998 && is_nth(3, MONDAY)),
        2 => is_nth(3, MONDAY),
        3 | 4 => (month - 3) * 31 + day_of_month + 2 == easter_in_march(year),
        5 => weekday == MONDAY && day_of_month >= 25,
        6 => year >= 2022 && is_observed(19),
        7 => is_observed(4),
        9 => is_nth(1, MONDAY),
        11 => is_nth(4, THURSDAY),
        12 => is_observed(25),
        _ => false,
    }
}

/// Whether this is the day before Independence Day or Christmas Day, or the day after Thanksgiving.
pub fn is_nyse_early_close(day: u64) -> bool {
    match date(day) {
        (_, 7, 3) | (_, 12, 24) => weekday(day) <= THURSDAY,
        (_, 11, 23..=29) => weekday(day) == FRIDAY,
        _ => false,
    }
}

/// The date of Easter Sunday as a day of March: 32 is 1 April. This is Gauss's formula, in Lichtenberg's form.
fn easter_in_march(year: u64) -> u64 {
    let century = year / 100;
    let skipped_leap_days = (3 * century).div_ceil(4);
    let moon_correction = 15 + skipped_leap_days - (8 * century + 13) / 25;
    let moon_cycle = year % 19;
    let moon_age = (19 * moon_cycle + moon_correction) % 30;
    let full_moon = 21 + moon_age - (moon_age + moon_cycle / 11) / 29;
    let first_sunday = 7 - (year + year / 4 + 2 - skipped_leap_days) % 7;
    full_moon + 7 - (full_moon - first_sunday) % 7
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::date::days;
    use alloc::vec::Vec;

    /// The weekdays of a year that pass a test, as month × 100 + day.
    fn dates_of(year: u64, test: fn(u64) -> bool) -> Vec<u64> {
        let all = days((year, 1, 1)).unwrap()..=days((year, 12, 31)).unwrap();
        let found = all.filter(|day| weekday(*day) <= FRIDAY && test(*day)).map(date);
        found.map(|(_, month, day)| month * 100 + day).collect()
    }

    #[test]
    fn the_rules_give_the_dates_that_the_exchange_has_published() {
        let published: [(u64, &[u64], &[u64]); 6] = [
            (2016, &[101, 118, 215, 325, 530, 704, 905, 1124, 1226], &[1125]),
            (2021, &[101, 118, 215, 402, 531, 705, 906, 1125, 1224], &[1126]),
            (2022, &[117, 221, 415, 530, 620, 704, 905, 1124, 1226], &[1125]),
            (2025, &[101, 120, 217, 418, 526, 619, 704, 901, 1127, 1225], &[703, 1128, 1224]),
            (2027, &[101, 118, 215, 326, 531, 618, 705, 906, 1125, 1224], &[1126]),
            (2028, &[117, 221, 414, 529, 619, 704, 904, 1123, 1225], &[703, 1124]),
        ];
        for (year, holidays, early_closes) in published {
            assert_eq!(dates_of(year, is_nyse_holiday), holidays, "{year}");
            assert_eq!(dates_of(year, is_nyse_early_close), early_closes, "{year}");
        }
    }

    #[test]
    fn every_year_has_one_good_friday() {
        for year in 1970..2600 {
            let spring = days((year, 3, 1)).unwrap()..days((year, 5, 1)).unwrap();
            let found = Vec::from_iter(spring.filter(|day| is_nyse_holiday(*day)).map(weekday));
            assert_eq!(found, [FRIDAY], "{year}");
        }
    }
}
