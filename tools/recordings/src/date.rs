//! Times as people and programs write them in tables, and the settings that such a text may need: its time
//! zone, and the order of day and month.

use std::str::FromStr;

use jiff::Timestamp;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};
use protocol::SECOND_NS;
use protocol::date::days;

const DAY_S: u64 = 86_400;
/// The days from 30 December 1899, where spreadsheets start counting, to 1970.
const SPREADSHEET_EPOCH: u64 = 25_569;
const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// The order of the parts of a date such as 01/02/2024 or 240201.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum DateOrder {
    #[default]
    DayFirst,
    MonthFirst,
    YearFirst,
}

impl FromStr for DateOrder {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<DateOrder, &'static str> {
        match text.to_ascii_lowercase().as_str() {
            "dmy" => Ok(DateOrder::DayFirst),
            "mdy" => Ok(DateOrder::MonthFirst),
            "ymd" => Ok(DateOrder::YearFirst),
            _ => Err("expected dmy (day first), mdy (month first) or ymd (year first)"),
        }
    }
}

/// A time zone: a name of the IANA database, or a fixed offset from UTC.
#[derive(Debug, Clone)]
pub struct Zone(TimeZone);

impl FromStr for Zone {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Zone, &'static str> {
        let mut scanner = Scanner(text.as_bytes());
        let seconds = scanner.offset().filter(|_| scanner.0.is_empty());
        let fixed = seconds.and_then(|it| Offset::from_seconds(it.try_into().ok()?).ok());
        let zone = fixed.map(TimeZone::fixed).or_else(|| TimeZone::get(text).ok());
        zone.map(Zone)
            .ok_or("expected UTC, an offset as in +03:00, or a name as in America/New_York")
    }
}

impl Zone {
    /// Returns the earlier and the later UTC time at which the zone's clocks show `local`. They differ only in
    /// the hour that is repeated when daylight saving time ends.
    pub(crate) fn utc(&self, local: u64) -> Option<[u64; 2]> {
        let shown = Timestamp::from_second((local / SECOND_NS).try_into().ok()?).ok()?;
        let [earlier, later] =
            match self.0.to_ambiguous_timestamp(Offset::UTC.to_datetime(shown)).offset() {
                AmbiguousOffset::Unambiguous { offset } => [offset; 2],
                AmbiguousOffset::Gap { before, .. } => [before; 2],
                AmbiguousOffset::Fold { before, after } => [before, after],
            };
        Some([
            without_offset(local, earlier.seconds().into())?,
            without_offset(local, later.seconds().into())?,
        ])
    }
}

fn without_offset(local: u64, seconds: i64) -> Option<u64> {
    local.checked_add_signed(-seconds * SECOND_NS.cast_signed())
}

/// A parsed time, in nanoseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WrittenTime {
    /// A Unix time, or a time with its offset from UTC.
    Utc(u64),
    /// A date and a time of day, without a zone.
    Local(u64),
    /// A date alone.
    Day(u64),
}

impl WrittenTime {
    /// The time, with UTC as the zone if it has none.
    pub(crate) fn as_utc(self) -> u64 {
        let (WrittenTime::Utc(time) | WrittenTime::Local(time) | WrittenTime::Day(time)) = self;
        time
    }
}

pub(crate) fn parse(text: &[u8], order: DateOrder) -> Option<WrittenTime> {
    unix_time(text)
        .map(WrittenTime::Utc)
        .or_else(|| dated(text, order))
        .or_else(|| grouped_unix_time(text))
}

/// Whether the text is a date before 2 January 1970. The day before that begins at time 0, or earlier in some zones.
pub(crate) fn is_too_early(text: &[u8], order: DateOrder) -> bool {
    let date = Scanner(text).date(order).filter(|_| unix_time(text).is_none());
    date.is_some_and(|date| ((1800, 1, 1)..=(1970, 1, 1)).contains(&date))
}

/// A date and a time of day in two cells. The date may be written as its midnight, or as a spreadsheet's number.
pub(crate) fn parse_apart(date: &[u8], clock: &[u8], order: DateOrder) -> Option<WrittenTime> {
    parse(&[date, b" ", clock].concat(), order).or_else(|| {
        let midnight = parse(date, order).or_else(|| spreadsheet_day(date))?.as_utc();
        on_day(midnight, Scanner(clock)).filter(|_| midnight.is_multiple_of(DAY_S * SECOND_NS))
    })
}

/// Puts slashes into a date of six digits, such as 240301. [`parse`] does not take that for a date, as it may be any number.
pub(crate) fn with_slashes(text: &[u8]) -> Option<Vec<u8>> {
    let is_short = text.len() == 6 && text.iter().all(u8::is_ascii_digit);
    is_short.then(|| [&text[..2], &text[2..4], &text[4..]].join(&b'/'))
}

/// A Unix time as a spreadsheet shows it: `1,709,251,200`.
fn grouped_unix_time(text: &[u8]) -> Option<WrittenTime> {
    let groups: Vec<&[u8]> = text
        .split(|it| b",. '".contains(it) || !it.is_ascii())
        .filter(|it| !it.is_empty())
        .collect();
    let is_grouped = groups.len() > 3 && groups.iter().skip(1).all(|it| it.len() == 3);
    unix_time(&groups.concat()).filter(|_| is_grouped).map(WrittenTime::Utc)
}

/// Seconds, milliseconds, microseconds or nanoseconds since 1973, with an optional fraction or exponent.
fn unix_time(text: &[u8]) -> Option<u64> {
    let mut scanner = Scanner(text);
    let (whole, length) = scanner.number()?;
    let fraction = if scanner.skip(b".,") { scanner.digits() } else { &[] };
    if scanner.skip(b"eE") {
        scanner.skip(b"+");
        let (exponent, _) = scanner.number().filter(|_| scanner.0.is_empty())?;
        // A spreadsheet shortens a Unix time to 1.70925E+12, which is not that time any more.
        let (more, fraction) = fraction.split_at_checked(exponent.try_into().ok()?)?;
        return unix_time(&[&text[..length], more, b".", fraction].concat());
    }
    let is_date =
        [12, 14].contains(&length) && (text.starts_with(b"19") || text.starts_with(b"20"));
    let unit = match whole {
        _ if is_date || !scanner.0.is_empty() => return None,
        ..100_000_000 => return None,
        100_000_000..100_000_000_000 => SECOND_NS,
        100_000_000_000..100_000_000_000_000 => 1_000_000,
        100_000_000_000_000..100_000_000_000_000_000 => 1_000,
        _ => 1,
    };
    whole.checked_mul(unit)?.checked_add(billionths(fraction) * unit / SECOND_NS)
}

/// A spreadsheet's count of days, as in 45352.5, rounded to a second.
pub(crate) fn spreadsheet_time(text: &[u8]) -> Option<WrittenTime> {
    let mut scanner = Scanner(text);
    let day = scanner.number().filter(|it| it.1 == 5)?.0.checked_sub(SPREADSHEET_EPOCH)?;
    let fraction = if scanner.skip(b".,") { billionths(scanner.digits()) } else { 0 };
    let seconds = day * DAY_S + (fraction * DAY_S + SECOND_NS / 2) / SECOND_NS;
    scanner.0.is_empty().then_some(WrittenTime::Local(seconds * SECOND_NS))
}

/// Such a count without a time of day.
pub(crate) fn spreadsheet_day(text: &[u8]) -> Option<WrittenTime> {
    let time = spreadsheet_time(text)?.as_utc();
    time.is_multiple_of(DAY_S * SECOND_NS).then_some(WrittenTime::Day(time))
}

/// The first nine digits after a decimal point.
fn billionths(fraction: &[u8]) -> u64 {
    (0..9).fold(0, |sum, at| sum * 10 + fraction.get(at).map_or(0, |it| u64::from(it - b'0')))
}

fn dated(text: &[u8], order: DateOrder) -> Option<WrittenTime> {
    let mut scanner = Scanner(text);
    let day = days(scanner.date(order)?)?.checked_mul(DAY_S * SECOND_NS)?;
    on_day(day, scanner)
}

/// Reads what follows a date.
fn on_day(day: u64, mut scanner: Scanner<'_>) -> Option<WrittenTime> {
    while scanner.skip(b" T,_") {}
    if scanner.0.is_empty() {
        return Some(WrittenTime::Day(day));
    }
    let local = day.checked_add(scanner.time_of_day()?)?;
    while scanner.skip(b" ") {}
    if scanner.0.is_empty() {
        return Some(WrittenTime::Local(local));
    }
    let offset = scanner.offset()?;
    // JavaScript adds the zone's name in brackets.
    let is_complete = scanner.0.is_empty() || scanner.0.starts_with(b" (") || scanner.word("utc");
    without_offset(local, offset).filter(|_| is_complete).map(WrittenTime::Utc)
}

/// The rest of a text.
struct Scanner<'a>(&'a [u8]);

/// One of the three parts of a date.
#[derive(Clone, Copy)]
enum DatePart {
    Year(u64),
    Month(u64),
    /// One or two digits.
    Short(u64),
}

impl<'a> Scanner<'a> {
    /// Year, month and day.
    fn date(&mut self, order: DateOrder) -> Option<(u64, u64, u64)> {
        use DatePart::{Month, Short, Year};
        if Scanner(self.0).digits().len() >= 8 {
            return Some((self.fixed(4)?, self.fixed(2)?, self.fixed(2)?));
        }
        let year = |part| match part {
            Year(year) => Some(year),
            Short(year) => Some(year + if year < 70 { 2_000 } else { 1_900 }),
            Month(_) => None,
        };
        match [self.date_part()?, self.date_part()?, self.date_part()?] {
            [Year(year), Month(month) | Short(month), Short(day)] => Some((year, month, day)),
            [Short(day), Month(month), last] | [Month(month), Short(day), last] => {
                Some((year(last)?, month, day))
            }
            [Short(first), Short(second), last] => Some(match order {
                DateOrder::DayFirst => (year(last)?, second, first),
                DateOrder::MonthFirst => (year(last)?, first, second),
                DateOrder::YearFirst => {
                    let Short(day) = last else { return None };
                    (year(Short(first))?, second, day)
                }
            }),
            _ => None,
        }
    }

    fn date_part(&mut self) -> Option<DatePart> {
        loop {
            while self.skip(b" ,-/.") {}
            match self.number() {
                Some((year, 4)) => return Some(DatePart::Year(year)),
                Some((number, 1 | 2)) => return Some(DatePart::Short(number)),
                Some(_) => return None,
                None => {}
            }
            let word = self.take(u8::is_ascii_alphabetic).get(..3)?;
            let is_word = |name: &&str| word.eq_ignore_ascii_case(name.as_bytes());
            if !WEEKDAYS.iter().any(is_word) {
                return MONTHS.iter().position(is_word).map(|at| DatePart::Month(at as u64 + 1));
            }
        }
    }

    /// `9:30`, `09:30:00.5`, `093000` or `9:30 PM`, in nanoseconds.
    fn time_of_day(&mut self) -> Option<u64> {
        let (hour, minute, second, fraction) = match Scanner(self.0).digits().len() {
            1 | 2 => (self.number()?.0, self.after_colon()?, self.after_colon()?, self.fraction()),
            4 => (self.fixed(2)?, self.fixed(2)?, 0, 0),
            5 => (self.fixed(1)?, self.fixed(2)?, self.fixed(2)?, 0),
            6 => (self.fixed(2)?, self.fixed(2)?, self.fixed(2)?, self.fraction()),
            9 => (self.fixed(2)?, self.fixed(2)?, self.fixed(2)?, billionths(self.digits())),
            _ => return None,
        };
        let hour = match (self.word("am") || self.word("-am"), self.word("pm") || self.word("-pm"))
        {
            (false, false) => hour,
            (_, is_afternoon) if (1..=12).contains(&hour) => {
                hour % 12 + 12 * u64::from(is_afternoon)
            }
            _ => return None,
        };
        let is_valid = hour < 24 && minute < 60 && second < 60;
        is_valid.then(|| ((hour * 60 + minute) * 60 + second) * SECOND_NS + fraction)
    }

    /// Minutes or seconds; 0 if they are left out.
    fn after_colon(&mut self) -> Option<u64> {
        if self.skip(b":") { self.number().filter(|it| it.1 <= 2).map(|it| it.0) } else { Some(0) }
    }

    fn fraction(&mut self) -> u64 {
        if self.skip(b".,") { billionths(self.digits()) } else { 0 }
    }

    /// `Z`, `UTC`, `+03:00`, `-0500` or `GMT+3`, in seconds.
    fn offset(&mut self) -> Option<i64> {
        let is_named = self.word("z") || self.word("utc") || self.word("gmt");
        let sign = match self.0.first() {
            Some(b'+') => 1,
            Some(b'-') => -1,
            _ => return is_named.then_some(0),
        };
        self.skip(b"+-");
        let (hours, minutes) = match self.number()? {
            (hours, 1 | 2) => (hours, self.after_colon()?),
            (both, 4) => (both / 100, both % 100),
            _ => return None,
        };
        (hours < 24 && minutes < 60).then(|| sign * (hours * 3_600 + minutes * 60).cast_signed())
    }

    /// Skips spaces and this word, if it is next.
    fn word(&mut self, word: &str) -> bool {
        let split = self.0.trim_ascii_start().split_at_checked(word.len());
        let found = split.filter(|(first, _)| first.eq_ignore_ascii_case(word.as_bytes()));
        found.map(|(_, rest)| self.0 = rest).is_some()
    }

    /// Skips one of these bytes, if it is next.
    fn skip(&mut self, any: &[u8]) -> bool {
        let found = self.0.split_first().filter(|(first, _)| any.contains(first));
        found.map(|(_, rest)| self.0 = rest).is_some()
    }

    /// The next number and its length.
    fn number(&mut self) -> Option<(u64, usize)> {
        let digits = self.digits();
        let add = |sum: u64, digit: &u8| sum.checked_mul(10)?.checked_add((digit - b'0').into());
        Some((digits.iter().try_fold(0, add)?, digits.len())).filter(|it| it.1 > 0)
    }

    /// The next number of exactly this length.
    fn fixed(&mut self, length: usize) -> Option<u64> {
        let (digits, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Scanner(digits).number().filter(|it| it.1 == length).map(|it| it.0)
    }

    fn digits(&mut self) -> &'a [u8] {
        self.take(u8::is_ascii_digit)
    }

    fn take(&mut self, is_wanted: impl Fn(&u8) -> bool) -> &'a [u8] {
        let (taken, rest) = self.0.split_at(self.0.iter().take_while(|it| is_wanted(it)).count());
        self.0 = rest;
        taken
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 1 March 2024, 13:05 UTC.
    const TIME: u64 = 1_709_298_300 * SECOND_NS;

    fn parsed(text: &str) -> Option<WrittenTime> {
        parse(text.as_bytes(), DateOrder::DayFirst)
    }

    #[test]
    fn every_usual_spelling_gives_the_same_time() {
        for text in [
            "1709298300",
            "1709298300.0",
            "1,709,298,300",
            "1709298300000",
            "1709298300000000",
            "1709298300000000000",
            "1.709298300000000000e+12",
            "2024-03-01T13:05:00.000Z",
            "2024-03-01 16:05:00+03:00",
            "2024-03-01 08:05:00 -0500",
            "2024-03-01 13:05:00 +0000 UTC",
            "01.03.2024 18:35:00.000 GMT+0530",
            "Fri, 01 Mar 2024 13:05:00 GMT",
            "Fri Mar 01 2024 14:05:00 GMT+0100 (Central European Standard Time)",
        ] {
            assert_eq!(parsed(text), Some(WrittenTime::Utc(TIME)), "{text}");
        }
        for text in [
            "2024-03-01 13:05",
            "2024.03.01 13:05:00",
            "2024/3/1 1:05:00 PM",
            "1/3/24 13:05",
            "March 1, 2024 1:05 pm",
            "01-Mar-24 13:05",
            "20240301 130500",
            "20240301T130500",
            "202403011305",
            "20240301130500",
        ] {
            assert_eq!(parsed(text), Some(WrittenTime::Local(TIME)), "{text}");
        }
        assert_eq!(parse(b"3/1/2024 13:05", DateOrder::MonthFirst), Some(WrittenTime::Local(TIME)));
        assert_eq!(spreadsheet_time(b"45352.54513889"), Some(WrittenTime::Local(TIME)));
        assert_eq!(parsed("1709298300.1234"), Some(WrittenTime::Utc(TIME + 123_400_000)));
        assert_eq!(parsed("20240301"), Some(WrittenTime::Day(1_709_251_200 * SECOND_NS)));
    }

    #[test]
    fn other_texts_are_not_times() {
        for text in [
            "",
            "7",
            "60000.5",
            "1.70929E+12",
            "2024-02-30",
            "13/13/2024",
            "2024-03-01 24:00",
            "2024-03-01 13:05 PM",
            "2024-03-01 13:05 EST",
            "13:05:00",
        ] {
            assert_eq!(parsed(text), None, "{text}");
        }
    }

    #[test]
    fn a_zone_has_two_times_only_in_the_repeated_hour() {
        let utc =
            |zone: &str, text| zone.parse::<Zone>().unwrap().utc(parsed(text).unwrap().as_utc());
        assert_eq!(utc("America/New_York", "2024-03-01 08:05"), Some([TIME; 2]));
        assert_eq!(utc("UTC+3", "2024-03-01 16:05"), Some([TIME; 2]));
        let [earlier, later] = utc("Europe/Berlin", "2024-10-27 02:30").unwrap();
        assert_eq!(later - earlier, 3_600 * SECOND_NS);
        assert!("Mars/Olympus".parse::<Zone>().is_err());
    }
}
