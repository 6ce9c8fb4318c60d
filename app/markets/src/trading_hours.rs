//! `--hours`: the trading hours of another exchange, and the known ones that a recording fits.

use std::ops::Range;
use std::str::FromStr;

use config::Schedule;
use protocol::calendar::TradingCalendar;
use protocol::{DAY_NS, InstrumentStatus, MINUTE_NS, SECOND_NS, Stamp};
use recordings::{DAILY_NS_MIN, Zone};

const EXPECTED: &str = "expected a time zone and the local sessions in their order, from 00:30 to 23:45, as in \
                        Asia/Tokyo,09:00-11:30,12:30-15:30";
const OPENING_AUCTION_MINUTES: u32 = 30;
const CLOSING_AUCTION_MINUTES: u32 = 10;
/// The hours that a warning may suggest.
const KNOWN: [&str; 10] = [
    "America/New_York,09:30-16:00",
    "Europe/Berlin,09:00-17:30",
    "Europe/London,08:00-16:30",
    "Asia/Tokyo,09:00-11:30,12:30-15:30",
    "Asia/Seoul,09:00-15:30",
    "Asia/Hong_Kong,09:30-12:00,13:00-16:00",
    "Asia/Shanghai,09:30-11:30,13:00-15:00",
    "Asia/Kolkata,09:15-15:30",
    "Australia/Sydney,10:00-16:00",
    "America/Sao_Paulo,10:00-17:00",
];
/// Hours that fit less well are not suggested.
const FIT_PERCENT_MIN: u64 = 75;
/// Nor are hours that leave out more of the candles. A candle of the closing auction is often outside.
pub(crate) const OUTSIDE_PERCENT_MAX: u64 = 10;

/// Trading days from Monday to Friday, without holidays. An auction precedes each session, and one follows the last.
#[derive(Debug, Clone)]
pub struct TradingHours(pub Box<Schedule>);

impl FromStr for TradingHours {
    type Err = String;

    fn from_str(text: &str) -> Result<TradingHours, String> {
        let (zone, sessions) = text.split_once(',').ok_or(EXPECTED)?;
        zone.parse::<Zone>().map_err(|_| EXPECTED)?;
        let entries = entries(sessions).ok_or(EXPECTED)?.into_iter().map(|(minute, status)| {
            let time = format!("{:02}:{:02}", minute / 60, minute % 60);
            format!("{{ days = \"mon-fri\", time = \"{time}\", status = \"{status}\" }}")
        });
        let file = format!(
            "[[instrument]]\nsymbol = \"ACME\"\nquote = \"USD\"\nbase = \"ACME\"\n\
             calendar = {{ time_zone = {zone:?}, trading_days = true, entries = [{}] }}",
            Vec::from_iter(entries).join(", ")
        );
        let config = config::parse(&file, "--hours").map_err(|error| error.to_string())?;
        let schedule = config.venue.instruments.first().and_then(|stock| stock.calendar);
        Ok(TradingHours(Box::new(schedule.ok_or(EXPECTED)?)))
    }
}

/// The changes of status, each with its minute of the day.
fn entries(sessions: &str) -> Option<Vec<(u32, InstrumentStatus)>> {
    let mut entries = Vec::new();
    let mut last_close = None;
    for session in sessions.split(',') {
        let (open, close) = session.split_once('-')?;
        let open = minute_of_day(open)?;
        let auction = last_close.or(open.checked_sub(OPENING_AUCTION_MINUTES))?;
        entries.extend([
            (auction, InstrumentStatus::OpeningAuction),
            (open, InstrumentStatus::Trading),
        ]);
        last_close = Some(minute_of_day(close)?);
    }
    let end = last_close? + CLOSING_AUCTION_MINUTES;
    entries
        .extend([(last_close?, InstrumentStatus::ClosingAuction), (end, InstrumentStatus::Closed)]);
    let is_valid = entries.is_sorted_by(|entry, next| entry.0 < next.0) && end < 24 * 60;
    is_valid.then_some(entries)
}

fn minute_of_day(text: &str) -> Option<u32> {
    let (hour, minute) = text.split_once(':')?;
    let hour = hour.parse::<u32>().ok().filter(|hour| *hour < 24)?;
    let minute = minute.parse::<u32>().ok().filter(|minute| *minute < 60)?;
    Some(hour * 60 + minute)
}

/// Known hours that fit the times of a recording.
pub(crate) struct Suggestion {
    pub(crate) hours: &'static str,
    /// They fit if the times of the files are those of their zone.
    pub(crate) needs_timezone: bool,
    pub(crate) percent: u64,
}

/// `sample` has the times of the first candles. With `may_be_local`, they were read as UTC for lack of a zone.
pub(crate) fn suggest(sample: &[Range<Stamp>], may_be_local: bool) -> Option<Suggestion> {
    let start = sample.first()?.start;
    let mut suggestions = Vec::new();
    for hours in KNOWN {
        let Ok(TradingHours(mut schedule)) = hours.parse() else { continue };
        schedule.cover_time(start);
        let calendar = &schedule.calendar;
        suggestions.push(Suggestion {
            hours,
            needs_timezone: false,
            percent: fit_percent(calendar, sample),
        });
        if may_be_local {
            let in_utc =
                |time: Stamp| Stamp(time.0.saturating_add_signed(-offset_ns(calendar, time)));
            let shifted =
                Vec::from_iter(sample.iter().map(|time| in_utc(time.start)..in_utc(time.end)));
            suggestions.push(Suggestion {
                hours,
                needs_timezone: true,
                percent: fit_percent(calendar, &shifted),
            });
        }
    }
    suggestions.retain(|suggestion| suggestion.percent >= FIT_PERCENT_MIN);
    // Of several with the same fit, this takes the first.
    suggestions.into_iter().rev().max_by_key(|suggestion| suggestion.percent)
}

/// The share of the time with data or with trading that has both, or 0 if much is left out. Of daily and longer candles, it is the share that
/// begins at local midnight or at an open. A mere date says nothing about a zone.
pub(crate) fn fit_percent(calendar: &TradingCalendar, sample: &[Range<Stamp>]) -> u64 {
    let Some((first, last)) = sample.first().zip(sample.last()) else { return 0 };
    let length_ns = |time: &Range<Stamp>| time.end.0.saturating_sub(time.start.0);
    if length_ns(first) >= DAILY_NS_MIN {
        if sample.iter().all(|time| time.start.0.is_multiple_of(DAY_NS)) {
            return 0;
        }
        let begins_day = |time: &&Range<Stamp>| {
            let local_ns =
                time.start.0.saturating_add_signed(offset_ns(calendar, time.start)) % DAY_NS;
            let mut entries = calendar.used_entries().iter();
            let open = entries.find(|entry| entry.status == InstrumentStatus::Trading);
            local_ns == 0 || open.is_some_and(|open| u64::from(open.second) * SECOND_NS == local_ns)
        };
        return (100 * sample.iter().filter(begins_day).count() / sample.len()) as u64;
    }
    let trading_minutes = |time: &Range<Stamp>| -> u64 {
        calendar.sessions(time.start, time.end).map(|session| length_ns(&session) / MINUTE_NS).sum()
    };
    let outside = sample.iter().filter(|time| trading_minutes(time) == 0).count();
    if 100 * outside as u64 > OUTSIDE_PERCENT_MAX * sample.len() as u64 {
        return 0;
    }
    let with_both: u64 = sample.iter().map(trading_minutes).sum();
    let with_data: u64 = sample.iter().map(|time| length_ns(time) / MINUTE_NS).sum();
    let with_any =
        (with_data + trading_minutes(&(first.start..last.end))).saturating_sub(with_both);
    100 * with_both / with_any.max(1)
}

fn offset_ns(calendar: &TradingCalendar, time: Stamp) -> i64 {
    i64::from(calendar.offset_minutes_at(time)) * MINUTE_NS.cast_signed()
}
