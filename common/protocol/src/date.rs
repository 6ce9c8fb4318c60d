//! Days as people count them, in the Gregorian calendar.

/// Days from 0000-03-01 to 1970-01-01: years are counted from March, eras have 400 of them.
const FIRST_DAY: u64 = 719_468;
const DAYS_PER_ERA: u64 = 146_097;

/// Year, month and day of a count of days since 1970.
pub fn date(days: u64) -> (u64, u64, u64) {
    let days = days + FIRST_DAY;
    let (era, day) = (days / DAYS_PER_ERA, days % DAYS_PER_ERA);
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    let in_month = day - (153 * month + 2) / 5 + 1;
    let month = if month < 10 { month + 3 } else { month - 9 };
    (era * 400 + year + u64::from(month <= 2), month, in_month)
}

/// The count of days since 1970 of a date from then on; `None`: there is no such day.
pub fn days((year, month, day): (u64, u64, u64)) -> Option<u64> {
    if !(1970..10_000).contains(&year) || !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }
    let (of_march, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let (era, year) = (of_march / 400, of_march % 400);
    let in_year = (153 * month + 2) / 5 + day - 1;
    let in_era = year * 365 + year / 4 - year / 100 + in_year;
    let days = era * DAYS_PER_ERA + in_era - FIRST_DAY;
    // The 30th of February is another day.
    (date(days).2 == day).then_some(days)
}

#[cfg(test)]
mod tests {
    use super::*;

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
