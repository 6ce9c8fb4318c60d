//! Binance's candle intervals, and the boundaries of their periods.

use protocol::date::{day_of_month, month_of_day};
use protocol::{DAY_NS, HOUR_NS, MINUTE_NS, SECOND_NS, Stamp};

/// The time from the last Monday of 1969 to 1970. Every fixed interval but `3d` has a period that begins then.
const MONDAY_SHIFT_NS: u64 = 3 * DAY_NS;
const THREE_DAYS_SHIFT_NS: u64 = 2 * DAY_NS;

const OFFSET_MINUTES_MAX: i32 = 24 * 60 - 1;

protocol::text_enum! {
    /// Length of a candle's period.
    ///
    /// The variants go from short to long. In Binance's names, minutes and months differ only in case.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
    #[repr(u8)]
    pub enum Interval {
        Seconds1 = "1s",
        Minutes1 = "1m",
        Minutes3 = "3m",
        Minutes5 = "5m",
        Minutes15 = "15m",
        Minutes30 = "30m",
        Hours1 = "1h",
        Hours2 = "2h",
        Hours4 = "4h",
        Hours6 = "6h",
        Hours8 = "8h",
        Hours12 = "12h",
        Days1 = "1d",
        /// Counted from 2 January 1970, like Binance's.
        Days3 = "3d",
        /// From Monday.
        Weeks1 = "1w",
        /// A calendar month.
        Months1 = "1M",
    }
}

impl Interval {
    /// Returns the nanoseconds of one period, or `None` for months.
    pub const fn length_ns(self) -> Option<u64> {
        Some(match self {
            Interval::Seconds1 => SECOND_NS,
            Interval::Minutes1 => MINUTE_NS,
            Interval::Minutes3 => 3 * MINUTE_NS,
            Interval::Minutes5 => 5 * MINUTE_NS,
            Interval::Minutes15 => 15 * MINUTE_NS,
            Interval::Minutes30 => 30 * MINUTE_NS,
            Interval::Hours1 => HOUR_NS,
            Interval::Hours2 => 2 * HOUR_NS,
            Interval::Hours4 => 4 * HOUR_NS,
            Interval::Hours6 => 6 * HOUR_NS,
            Interval::Hours8 => 8 * HOUR_NS,
            Interval::Hours12 => 12 * HOUR_NS,
            Interval::Days1 => DAY_NS,
            Interval::Days3 => 3 * DAY_NS,
            Interval::Weeks1 => 7 * DAY_NS,
            Interval::Months1 => return None,
        })
    }

    /// Returns the start of the period that contains `stamp`. A period that began before 1970 starts at 0.
    pub fn open_time(self, stamp: Stamp, offset_minutes: i32) -> Stamp {
        let calendar = Calendar::new(self, offset_minutes);
        calendar.open(calendar.index(stamp))
    }

    /// Whether a period begins at `stamp`, in UTC.
    pub fn opens_at(self, stamp: Stamp) -> bool {
        self.open_time(stamp, 0) == stamp
    }

    /// Whether each period consists of whole periods of `finer`, in UTC.
    pub fn is_tiled_by(self, finer: Interval) -> bool {
        Calendar::new(self, 0).is_tiled_by(finer)
    }

    /// Whether a saved bar may begin at `stamp`. Up to version 0.7, those of `3d` began on other days.
    pub(crate) fn fits_saved_bar(self, stamp: Stamp) -> bool {
        self.opens_at(stamp) || (self == Interval::Days3 && stamp.0.is_multiple_of(3 * DAY_NS))
    }

    /// Returns the start of the period after the one that contains `stamp`.
    pub fn next_open(self, stamp: Stamp, offset_minutes: i32) -> Stamp {
        let calendar = Calendar::new(self, offset_minutes);
        calendar.open(calendar.index(stamp) + 1)
    }

    /// Returns the last nanosecond of the period that contains `stamp`. Truncated to milliseconds or
    /// microseconds, it is Binance's close time.
    pub fn close_time(self, stamp: Stamp, offset_minutes: i32) -> Stamp {
        Stamp(self.next_open(stamp, offset_minutes).0.saturating_sub(1))
    }
}

/// The numbered periods of one interval in one time zone.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Calendar {
    interval: Interval,
    offset_ns: i64,
}

impl Calendar {
    /// An offset of a day or more counts as one minute less than a day.
    pub(crate) fn new(interval: Interval, offset_minutes: i32) -> Calendar {
        let offset = offset_minutes.clamp(-OFFSET_MINUTES_MAX, OFFSET_MINUTES_MAX);
        Calendar { interval, offset_ns: i64::from(offset) * MINUTE_NS as i64 }
    }

    /// Returns the longest interval whose UTC periods exactly tile this calendar's periods.
    pub(crate) fn source(&self) -> Interval {
        if self.offset_ns == 0 {
            return self.interval;
        }
        let tiling = Interval::ALL.into_iter().rev().find(|finer| self.is_tiled_by(*finer));
        tiling.unwrap_or(Interval::Seconds1)
    }

    /// Whether each period consists of whole UTC periods of that interval.
    pub(crate) fn is_tiled_by(&self, finer: Interval) -> bool {
        let own = self.interval.length_ns().unwrap_or(DAY_NS);
        let offset_ns = self.offset_ns.unsigned_abs();
        let divides = |finer| offset_ns.is_multiple_of(finer) && own.is_multiple_of(finer);
        (finer == self.interval && offset_ns == 0) || finer.length_ns().is_some_and(divides)
    }

    /// Number of the period that holds `stamp`.
    pub(crate) fn index(&self, stamp: Stamp) -> u64 {
        let shifted = stamp.0.saturating_add(self.shift_ns()).saturating_add_signed(self.offset_ns);
        match self.interval.length_ns() {
            Some(length) => shifted / length,
            None => month_of_day((shifted / DAY_NS).cast_signed() - 3),
        }
    }

    /// Number of the first period that begins at `stamp` or later.
    pub(crate) fn index_from(&self, stamp: Stamp) -> u64 {
        let index = self.index(stamp);
        index + u64::from(self.open(index) < stamp)
    }

    /// Returns the start of a period.
    pub(crate) fn open(&self, index: u64) -> Stamp {
        let shifted = match self.interval.length_ns() {
            Some(length) => index.saturating_mul(length),
            None => u64::try_from(day_of_month(index) + 3).unwrap_or(0).saturating_mul(DAY_NS),
        };
        let local = shifted.saturating_add_signed(-self.offset_ns);
        Stamp(local.saturating_sub(self.shift_ns()))
    }

    /// How long before 1970 the count of periods begins.
    fn shift_ns(&self) -> u64 {
        if self.interval == Interval::Days3 { THREE_DAYS_SHIFT_NS } else { MONDAY_SHIFT_NS }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Interval::*;

    /// 2023-01-01T00:00Z, a Sunday.
    const NEW_YEAR: u64 = 1_672_531_200;

    #[track_caller]
    fn check(interval: Interval, second: u64, offset: i32, open: u64, next: u64) {
        let stamp = Stamp(second * SECOND_NS + 7);
        let found = (interval.open_time(stamp, offset), interval.next_open(stamp, offset));
        assert_eq!(found, (Stamp(open * SECOND_NS), Stamp(next * SECOND_NS)), "{interval}");
        assert_eq!(interval.close_time(stamp, offset).0 / 1_000_000, next * 1_000 - 1);
    }

    #[test]
    fn periods_begin_where_the_venues_do() {
        let day = 86_400;
        check(Seconds1, NEW_YEAR + 5, 0, NEW_YEAR + 5, NEW_YEAR + 6);
        check(Minutes1, 1_672_515_799, 0, 1_672_515_780, 1_672_515_840);
        check(Hours12, NEW_YEAR - 1, 0, NEW_YEAR - 43_200, NEW_YEAR);
        let august_2024 = 19_936 * day;
        check(Days3, august_2024 + 3 * day - 1, 0, august_2024, august_2024 + 3 * day);
        check(Weeks1, NEW_YEAR + day - 1, 0, NEW_YEAR - 6 * day, NEW_YEAR + day);
        check(Weeks1, 1_499_040_000, 0, 1_499_040_000, 1_499_644_800);
        check(Months1, NEW_YEAR + 30 * day, 0, NEW_YEAR, NEW_YEAR + 31 * day);
        check(Months1, 951_782_400, 0, 949_363_200, 951_868_800);
    }

    #[test]
    fn a_time_zone_moves_the_periods() {
        let day = 86_400;
        let shanghai = NEW_YEAR + 16 * 3_600;
        check(Days1, NEW_YEAR + 15 * 3_600, 480, shanghai - day, shanghai);
        check(Days1, NEW_YEAR + 17 * 3_600, 480, shanghai, shanghai + day);
        check(Hours1, NEW_YEAR, 345, NEW_YEAR - 45 * 60, NEW_YEAR + 15 * 60);
        check(Hours1, NEW_YEAR, -30, NEW_YEAR - 1_800, NEW_YEAR + 1_800);
        let month = NEW_YEAR - 31 * day - 8 * 3_600;
        check(Months1, NEW_YEAR - 8 * 3_600 - 1, 480, month, NEW_YEAR - 8 * 3_600);
        check(
            Weeks1,
            NEW_YEAR + 2 * day - 3_601,
            -1_380,
            NEW_YEAR - 6 * day + 82_800,
            NEW_YEAR + day + 82_800,
        );
    }

    #[test]
    fn a_zone_is_filled_by_the_longest_interval_that_divides_it() {
        let source = |interval, offset| Calendar::new(interval, offset).source();
        assert_eq!(source(Days1, 480), Hours8);
        assert_eq!(source(Hours12, 480), Hours4);
        assert_eq!(source(Hours8, 480), Hours8);
        assert_eq!(source(Weeks1, 345), Minutes15);
        assert_eq!(source(Months1, -60), Hours1);
        assert_eq!(source(Minutes1, 345), Minutes1);
        assert_eq!(source(Months1, 0), Months1);
    }

    #[test]
    fn texts_are_read_back_and_far_times_do_not_overflow() {
        for interval in Interval::ALL {
            assert_eq!(Interval::parse(interval.as_str()), Some(interval));
            for stamp in [0, 1, u64::MAX - 1, u64::MAX] {
                for offset in [i32::MIN, -720, 0, 840, i32::MAX] {
                    let open = interval.open_time(Stamp(stamp), offset);
                    assert!(open <= Stamp(stamp));
                    assert!(interval.next_open(Stamp(stamp), offset) >= open);
                }
            }
        }
        assert_eq!(Interval::parse("1H"), None);
    }

    #[test]
    fn every_day_lies_in_one_month() {
        for day in -40..200_000 {
            let month = month_of_day(day);
            assert!(day_of_month(month) <= day && day < day_of_month(month + 1), "{day}");
        }
    }
}
