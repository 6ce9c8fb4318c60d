//! The text format of trading calendars: `mon-fri`, `09:30:00`, `OPENING_AUCTION`. The configuration and the
//! admin API share it.

use jiff::Timestamp;
use jiff::tz::{Offset, TimeZone};
use protocol::calendar::{
    CLOSURES_MAX, Closure, SetTradingCalendar, TradingCalendar, UtcOffset, ZoneName,
};
use protocol::command::{CALENDAR_ENTRIES_MAX, Calendar, CalendarEntry};
use protocol::instrument::{InstrumentDefinition, Symbol};
use protocol::trading_day::{PRICE_LIMIT_MAX, SetTradingDays, TradingDay};
use protocol::{Command, Envelope, InstrumentStatus, Price, SECOND_NS, Stamp, date};
use user_input::spelling::typos;
pub use user_input::time::second_of_day as parse_time;

use crate::json::Json;

pub const DAYS_ALLOWED: &str =
    "days of mon, tue, wed, thu, fri, sat, sun: \"mon-fri\", \"sat,sun\"";
pub const TIME_ALLOWED: &str = "a time of day in UTC from 00:00:00 to 23:59:59";
pub const LOCAL_TIME_ALLOWED: &str = "a time of day from 00:00:00 to 23:59:59";
pub const DATE_ALLOWED: &str = "a date such as \"2027-12-24\"";
pub const HOLIDAY_RULES_ALLOWED: &str = "\"NYSE\" or \"NONE\"";
pub const ZONE_ALLOWED: &str = "an IANA time zone such as \"America/New_York\"";

/// A calendar has its zone's offsets from 2010 on. The date is fixed, so that every start computes the same calendar.
const OFFSETS_FROM: Timestamp = Timestamp::constant(1_262_304_000, 0);
/// A replay that begins before 2050 has at least 15 years of those offsets.
const OFFSETS_COVERED_UNTIL: Timestamp = Timestamp::constant(2_524_608_000, 0);
const DAY_S: u64 = 86_400;

const DAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
/// This many consecutive days or more are shown as a range.
const RANGE_MIN: usize = 3;

/// Parses a set of days; bit 0 is Monday.
pub fn parse_days(text: &str) -> Option<u8> {
    let day = |text: &str| DAYS.iter().position(|day| day.eq_ignore_ascii_case(text));
    text.split(',').try_fold(0u8, |set, item| {
        let (first, last) = match item.trim().split_once('-') {
            Some((first, last)) => (day(first.trim())?, day(last.trim())?),
            None => (day(item.trim())?, day(item.trim())?),
        };
        // A range may wrap around the end of the week.
        let days = (last + DAYS.len() - first) % DAYS.len() + 1;
        let range = (first..first + days).map(|day| 1u8 << (day % DAYS.len()));
        Some(range.fold(set, |set, day| set | day))
    })
}

pub fn days_text(set: u8) -> String {
    let mut items = Vec::new();
    let mut day = 0;
    while day < DAYS.len() {
        let run = (day..DAYS.len()).take_while(|day| set >> day & 1 == 1).count();
        match run {
            0 => {}
            RANGE_MIN.. => items.push(format!("{}-{}", DAYS[day], DAYS[day + run - 1])),
            _ => items.extend(DAYS[day..day + run].iter().map(|day| (*day).to_owned())),
        }
        day += run + 1;
    }
    items.join(",")
}

pub fn time_text(second: u32) -> String {
    format!("{:02}:{:02}:{:02}", second / 3_600, second / 60 % 60, second % 60)
}

/// Returns the statuses that an operator may set: all but the volatility auction, which only a trade starts.
pub fn settable() -> impl Iterator<Item = InstrumentStatus> {
    let all = InstrumentStatus::ALL.iter().copied();
    all.filter(|status| *status != InstrumentStatus::VolatilityAuction)
}

/// Returns the names of [`settable`], for messages.
pub fn settable_words() -> String {
    settable().map(InstrumentStatus::as_str).collect::<Vec<_>>().join(", ")
}

/// Parses a status that an operator may set.
pub fn parse_status(text: &str) -> Option<InstrumentStatus> {
    settable().find(|status| status.as_str() == text)
}

/// Returns the entries as a calendar; `None` if there are too many.
pub fn calendar_of(entries: &[CalendarEntry]) -> Option<Calendar> {
    let mut calendar = [CalendarEntry::NONE; CALENDAR_ENTRIES_MAX];
    calendar.get_mut(..entries.len())?.copy_from_slice(entries);
    Some(calendar)
}

/// Parses `2027-12-24` as days since 1970.
pub fn parse_date(text: &str) -> Option<u16> {
    u16::try_from(date::parse_day(text)?).ok().filter(|day| *day != 0)
}

/// Gives a calendar a time zone, with as many of its offsets as fit: those until 2065 for daylight saving time.
pub fn set_zone(calendar: &mut TradingCalendar, name: &str) -> Result<(), String> {
    let unknown = || {
        if name.trim_start_matches(char::is_alphabetic).starts_with(['+', '-'])
            && name.ends_with(char::is_numeric)
        {
            return format!(
                "{name:?} is an offset, which says nothing of daylight saving time: name the zone, as in \"Asia/Kolkata\""
            );
        }
        let names = jiff::tz::db().available().map(|known| known.to_string());
        let distance_of = |known: &String| {
            let city = known.rsplit('/').next().unwrap_or_default();
            typos(name, known).min(typos(name, city))
        };
        match names.min_by_key(distance_of) {
            Some(nearest) => format!("{name:?} is no time zone; the nearest is {nearest:?}"),
            None => format!("{name:?} is no time zone"),
        }
    };
    let zone = TimeZone::get(name).ok().filter(|zone| !zone.is_unknown()).ok_or_else(unknown)?;
    if zone.iana_name() == Some("UTC") {
        return Ok(());
    }
    calendar.zone = ZoneName::new(zone.iana_name().unwrap_or(name)).map_err(|_| unknown())?;
    set_offsets(calendar, &zone, OFFSETS_FROM);
    Ok(())
}

fn set_offsets(calendar: &mut TradingCalendar, zone: &TimeZone, first: Timestamp) {
    let minutes = |offset: Offset| (offset.seconds() / 60) as i16;
    calendar.offsets = TradingCalendar::NONE.offsets;
    calendar.offsets[0].minutes = minutes(zone.to_offset(first));
    for (offset, change) in calendar.offsets[1..].iter_mut().zip(zone.following(first)) {
        let Ok(from) = u32::try_from(change.timestamp().as_second()) else { break };
        *offset = UtcOffset { from, minutes: minutes(change.offset()) };
    }
}

/// Parses the name of a set of holiday rules. Returns whether they are New York's.
pub fn parse_holiday_rules(text: &str) -> Option<bool> {
    match text.to_ascii_uppercase().as_str() {
        "NYSE" => Some(true),
        "NONE" => Some(false),
        _ => None,
    }
}

/// Gives a calendar its holidays and early closes. Its entries must be set.
pub fn set_closures(
    calendar: &mut TradingCalendar,
    mut closures: Vec<Closure>,
    has_nyse_holidays: bool,
) -> Result<(), String> {
    closures.sort_by_key(|closure| closure.day);
    if let Some(pair) = closures.windows(2).find(|pair| pair[0].day == pair[1].day) {
        return Err(format!("{} is listed twice: remove one", date::day_text(pair[0].day.into())));
    }
    for closure in closures.iter().filter(|closure| closure.second != 0) {
        check_early_close(calendar, closure)?;
    }
    let count = closures.len();
    let room = CLOSURES_MAX - usize::from(has_nyse_holidays);
    if count > room {
        return Err(format!(
            "{count} holidays and early closes are more than {room}: remove past ones"
        ));
    }
    calendar.closures[..count].copy_from_slice(&closures);
    if has_nyse_holidays {
        *calendar = calendar.with_nyse_holidays();
    }
    Ok(())
}

fn check_early_close(calendar: &TradingCalendar, closure: &Closure) -> Result<(), String> {
    let day = date::day_text(closure.day.into());
    let entries = calendar.entries_on(closure.day.into());
    let closes = entries.filter(|entry| entry.status == InstrumentStatus::Closed);
    match closes.map(|entry| entry.second).max() {
        Some(usual) if closure.second < usual => Ok(()),
        Some(usual) => Err(format!(
            "the early close of {day} is not before the usual one at {}: correct its time",
            time_text(usual)
        )),
        None => Err(format!(
            "{day} has an early close, but its weekday has no CLOSED entry: correct the date"
        )),
    }
}

/// A calendar with the settings of its trading days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Schedule {
    pub calendar: TradingCalendar,
    pub has_trading_days: bool,
    /// As in [`TradingDay`].
    pub price_limit: u32,
}

impl Schedule {
    pub fn of(calendar: Option<&TradingCalendar>, day: Option<&TradingDay>) -> Schedule {
        Schedule {
            calendar: *calendar.unwrap_or(&TradingCalendar::NONE),
            has_trading_days: day.is_some(),
            price_limit: day.map_or(0, |day| day.price_limit),
        }
    }

    /// The schedule of a calendar that says nothing about trading days: a stock has them if it closes.
    pub fn usual(calendar: TradingCalendar, definition: &InstrumentDefinition) -> Schedule {
        let has_trading_days = definition.is_stock() && calendar.has_day_ends();
        Schedule { calendar, has_trading_days, price_limit: 0 }
    }

    pub fn check(&self) -> Result<(), &'static str> {
        if self.price_limit > PRICE_LIMIT_MAX {
            return Err("the daily price limit is a fraction up to 1: write \"0.1\" for 10 %");
        }
        if self.price_limit != 0 && !self.has_trading_days {
            return Err("a daily price limit needs trading days: switch them on");
        }
        if self.has_trading_days && !self.calendar.has_day_ends() {
            return Err(
                "no entry ends a trading day: add one with the status CLOSED after the opening",
            );
        }
        Ok(())
    }

    /// Whether an instrument with this status takes the current phase when this replaces its `old` schedule. Without
    /// trading days, that must not undo an operator's halt. A calendar that never opens only schedules halts, so its past
    /// entries do not count.
    pub fn enters_phase(&self, status: InstrumentStatus, old: &Schedule) -> bool {
        if self.has_trading_days && old.has_trading_days {
            return self.calendar != old.calendar;
        }
        let is_open =
            matches!(status, InstrumentStatus::Trading | InstrumentStatus::VolatilityAuction);
        self.calendar.has_status(InstrumentStatus::Trading)
            && (is_open || old.calendar.has_status(status))
    }

    /// Gives the calendar its zone's offsets from this time on, if the usual ones do not cover it.
    pub fn cover_time(&mut self, time: Stamp) {
        let time = Timestamp::constant((time.0 / SECOND_NS).cast_signed(), 0);
        if !(OFFSETS_FROM..OFFSETS_COVERED_UNTIL).contains(&time)
            && let Ok(zone) = TimeZone::get(self.calendar.zone.as_str())
        {
            set_offsets(&mut self.calendar, &zone, time);
        }
    }

    pub fn command(&self, symbol: Symbol, enters_phase: bool) -> Command {
        let Schedule { calendar, has_trading_days, price_limit } = *self;
        let plain =
            SetTradingCalendar { envelope: Envelope::INTERNAL, symbol, calendar, enters_phase };
        if has_trading_days { SetTradingDays { plain, price_limit }.into() } else { plain.into() }
    }
}

/// Writes the field `tradingDay`.
pub fn write_trading_day(json: &mut Json, day: &TradingDay) {
    let price_field = |json: &mut Json, name, price: Price| {
        if price.is_zero() { json.null_field(name) } else { json.decimal_field(name, price) }
    };
    json.object_field("tradingDay", |json| {
        json.text_field("date", &date::day_text(day.date.into()));
        json.time_field("endTime", day.ends);
        json.text_field("phase", day.phase.as_str());
        json.flag_field("isHalted", day.is_halted);
        price_field(json, "openPrice", day.open);
        price_field(json, "referencePrice", day.previous.close);
        price_field(json, "lowerLimit", day.lowest_price);
        price_field(json, "upperLimit", day.highest_price);
        if day.previous.date == 0 {
            return json.null_field("previous");
        }
        json.object_field("previous", |json| {
            json.text_field("date", &date::day_text(day.previous.date.into()));
            price_field(json, "openPrice", day.previous.open);
            price_field(json, "closePrice", day.previous.close);
        });
    });
}

/// A day that an operator has ended early does not open again.
pub fn next_opening(
    calendar: &TradingCalendar,
    day: Option<TradingDay>,
    now: Stamp,
) -> Option<Stamp> {
    let from = day.map_or(now, |day| day.begins.max(now));
    Some(calendar.next_change(from, |status| status == InstrumentStatus::Trading)?.at)
}

/// When continuous trading next begins, as in `Mon 2027-01-04 09:30 America/New_York, in 3 d 1 h`.
pub fn opening_text(
    calendar: &TradingCalendar,
    day: Option<TradingDay>,
    now: Stamp,
) -> Option<String> {
    let opening = next_opening(calendar, day, now)?;
    let offset_s = i64::from(calendar.offset_minutes_at(opening)) * 60;
    let local = (opening.0 / SECOND_NS).saturating_add_signed(offset_s);
    let weekday =
        ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"][date::weekday(local / DAY_S) as usize];
    let day = date::day_text(local / DAY_S);
    let time = time_text((local % DAY_S) as u32);
    let time = time.strip_suffix(":00").unwrap_or(&time);
    let zone = if calendar.zone.is_empty() { "UTC" } else { calendar.zone.as_str() };
    let wait = match opening.0.saturating_sub(now.0).div_ceil(60 * SECOND_NS) {
        minutes @ ..60 => format!("{minutes} min"),
        minutes @ ..1_440 => format!("{} h {} min", minutes / 60, minutes % 60),
        minutes => format!("{} d {} h", minutes / 1_440, minutes / 60 % 24),
    };
    Some(format!("{weekday} {day} {time} {zone}, in {wait}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_are_read_and_shown() {
        #[track_caller]
        fn check(text: &str, set: Option<u8>, shown: &str) {
            assert_eq!(parse_days(text), set, "{text}");
            if let Some(set) = set {
                assert_eq!(days_text(set), shown);
            }
        }
        check("mon-fri", Some(0b1_1111), "mon-fri");
        check("mon-sun", Some(0b111_1111), "mon-sun");
        check("sat, sun", Some(0b110_0000), "sat,sun");
        check("fri-mon", Some(0b111_0001), "mon,fri-sun");
        check("mon,wed-wed", Some(0b101), "mon,wed");
        assert_eq!(parse_days("Mon-Fri"), Some(0b1_1111));
        for text in ["", "mon-", "day", "mon;tue", "mon--tue", ","] {
            check(text, None, "");
        }
        for set in 1..128 {
            assert_eq!(parse_days(&days_text(set)), Some(set));
        }
    }

    #[test]
    fn times_are_read_and_shown() {
        for (text, second) in [("00:00:00", 0), ("09:30", 34_200), ("23:59:59", 86_399)] {
            assert_eq!(parse_time(text), Some(second), "{text}");
            assert!(time_text(second).starts_with(text));
        }
        assert_eq!(parse_time("9:30"), Some(34_200));
        for text in
            ["", ":30", "9:3", "24:00:00", "09:60", "09:30:60", "+9:30", "09:30:00:00", "0930"]
        {
            assert_eq!(parse_time(text), None, "{text}");
        }
    }

    fn weekdays_in(zone: &str) -> TradingCalendar {
        let entry = |time, status| CalendarEntry {
            weekdays: parse_days("mon-fri").unwrap(),
            second: parse_time(time).unwrap(),
            status,
        };
        let entries =
            [entry("09:30", InstrumentStatus::Trading), entry("16:00", InstrumentStatus::Closed)];
        let mut calendar = TradingCalendar::weekly_in_utc(calendar_of(&entries).unwrap());
        set_zone(&mut calendar, zone).unwrap();
        calendar
    }

    #[test]
    fn every_zone_opens_when_its_own_clock_shows_the_time() {
        let mut zones = 0;
        for name in jiff::tz::db().available().filter(|name| name.as_str() != "Factory") {
            let calendar = weekdays_in(name.as_str());
            assert!(calendar.is_valid(), "{name}");
            let zone = TimeZone::get(name.as_str()).unwrap();
            // Days of all seasons from 2024 to 2050.
            for day in (19_723..29_220).step_by(143) {
                let now = Stamp(day * DAY_S * SECOND_NS);
                let opening =
                    calendar.next_change(now, |status| status == InstrumentStatus::Trading);
                let opening = Timestamp::from_nanosecond(opening.unwrap().at.0.into()).unwrap();
                assert_eq!(
                    zone.to_datetime(opening).time(),
                    jiff::civil::time(9, 30, 0, 0),
                    "{name}"
                );
            }
            zones += 1;
        }
        assert!(zones > 400, "{zones} zones");
    }

    #[test]
    fn the_opening_is_shown_in_local_time_and_skips_a_holiday() {
        let mut calendar = weekdays_in("america/new_york");
        let holiday = parse_date("2027-01-01").unwrap();
        set_closures(&mut calendar, vec![Closure { day: holiday, second: 0 }], false).unwrap();
        let noon = Stamp((u64::from(holiday) * DAY_S + 12 * 3_600) * SECOND_NS);
        let text = opening_text(&calendar, None, noon).unwrap();
        assert_eq!(text, "Mon 2027-01-04 09:30 America/New_York, in 3 d 2 h");
    }

    #[test]
    fn wrong_zones_and_closures_are_named() {
        let mut calendar = weekdays_in("UTC");
        assert!(calendar.is_weekly_in_utc());
        assert!(set_zone(&mut calendar, "New York").unwrap_err().contains("America/New_York"));
        let closure = |day, time| Closure {
            day: parse_date(day).unwrap(),
            second: parse_time(time).unwrap(),
        };
        for (closures, expected) in [
            (vec![closure("2027-11-26", "17:00")], "not before the usual one at 16:00:00"),
            (vec![closure("2027-11-27", "13:00")], "no CLOSED entry"),
            (vec![closure("2027-11-26", "13:00"), closure("2027-11-26", "00:00")], "twice"),
            (Vec::from_iter((1..200).map(|day| Closure { day, second: 0 })), "more than 192"),
        ] {
            let error = set_closures(&mut calendar, closures, false).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn no_operator_begins_a_volatility_auction() {
        assert_eq!(parse_status("CLOSED"), Some(InstrumentStatus::Closed));
        assert_eq!(parse_status("VOLATILITY_AUCTION"), None);
        assert_eq!(settable().count(), InstrumentStatus::ALL.len() - 1);
        assert_eq!(calendar_of(&[CalendarEntry::NONE; CALENDAR_ENTRIES_MAX + 1]), None);
    }
}
