//! The days on which a recorded stock trades. Its rows say which, and its usual calendar gives their hours.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Range, RangeInclusive};

use protocol::calendar::{CLOSURES_MAX, Closure, TradingCalendar};
use protocol::date::weekday;
use protocol::{DAY_NS, InstrumentStatus, MINUTE_NS, Stamp};

/// The holiday rules take the last entry.
const CLOSURES_PER_CALENDAR: usize = CLOSURES_MAX - 1;
/// Each calendar begins this many closures after the one before it. So it also has some closures before its time,
/// and many after it, which the engine needs to find the previous and the next trading day.
const CLOSURES_PER_STEP: usize = 64;

/// One calendar has room for only a few years of closures, so several follow each other.
#[derive(Debug, PartialEq, Eq)]
pub struct TradingDays {
    /// Each applies from its time on, and the first from time 0.
    calendars: Vec<(Stamp, TradingCalendar)>,
}

impl TradingDays {
    /// Within `span`, only the dates of `open` trade. Sessions that go through midnight have no single date, so a
    /// calendar with those stays as it is.
    pub(crate) fn new(
        usual: &TradingCalendar,
        open: &BTreeSet<u32>,
        span: RangeInclusive<u32>,
    ) -> TradingDays {
        if trades_at_midnight(usual) {
            return TradingDays { calendars: vec![(Stamp(0), *usual)] };
        }
        let weekly = with_weekdays_of(usual, open);
        let closures = closures(&weekly, open, span);
        let mut calendars = Vec::new();
        for first in (0..).step_by(CLOSURES_PER_STEP) {
            let own = &closures[first..closures.len().min(first + CLOSURES_PER_CALENDAR)];
            let mut calendar = weekly;
            calendar.closures[..CLOSURES_PER_CALENDAR].fill(Closure::default());
            calendar.closures[..own.len()].copy_from_slice(own);
            let from = if first == 0 {
                Stamp(0)
            } else {
                midnight(usual, own[CLOSURES_PER_STEP].day.into())
            };
            calendars.push((from, calendar));
            if first + own.len() == closures.len() {
                break;
            }
        }
        TradingDays { calendars }
    }

    pub fn calendar_at(&self, time: Stamp) -> &TradingCalendar {
        &self.calendars[self.index_at(time)].1
    }

    /// The calendars that begin after this time, each with its beginning.
    pub fn calendars_after(&self, time: Stamp) -> &[(Stamp, TradingCalendar)] {
        &self.calendars[self.index_at(time) + 1..]
    }

    /// The parts of this time with continuous trading.
    pub(crate) fn sessions(&self, from: Stamp, until: Stamp) -> impl Iterator<Item = Range<Stamp>> {
        let indices = self.index_at(from)..=self.index_at(until);
        indices.flat_map(move |index| {
            let (begins, calendar) = &self.calendars[index];
            let ends = self.calendars.get(index + 1).map_or(Stamp::NEVER, |(next, _)| *next);
            calendar.sessions(from.max(*begins), until.min(ends))
        })
    }

    fn index_at(&self, time: Stamp) -> usize {
        self.calendars.partition_point(|(from, _)| *from <= time) - 1
    }
}

/// The sessions that a date has if it trades.
pub(crate) fn sessions_on(usual: &TradingCalendar, date: u32) -> Vec<Range<Stamp>> {
    let days = TradingDays::new(usual, &BTreeSet::from([date]), date..=date);
    days.sessions(midnight(usual, date), midnight(usual, date + 1)).collect()
}

/// Whether these dates with rows are those of a coin, which trades on each day of the week. A stock may have a few rows
/// on other weekdays than its usual ones. `None` if the dates are too few to show it.
pub(crate) fn trades_all_week(dates: &BTreeSet<u64>) -> Option<bool> {
    const DATES_MIN: usize = 10;
    let has_half_its_share = |day: u64| {
        let count = dates.iter().filter(|date| *date % 7 == day).count();
        count > 0 && 2 * 7 * count >= dates.len()
    };
    if (0..7).all(has_half_its_share) {
        return Some(true);
    }
    (dates.len() >= DATES_MIN).then_some(false)
}

pub(crate) fn opens_on_weekday(calendar: &TradingCalendar, date: u32) -> bool {
    calendar.entries_on(date.into()).any(|entry| entry.status == InstrumentStatus::Trading)
}

/// When a date begins in the calendar's zone.
pub(crate) fn midnight(calendar: &TradingCalendar, date: u32) -> Stamp {
    let in_utc = Stamp(u64::from(date) * DAY_NS);
    Stamp(in_utc.0.saturating_add_signed(-offset_ns(calendar, in_utc)))
}

/// The time that the calendar's clocks show, counted like a time in UTC.
pub fn local_time(calendar: &TradingCalendar, time: Stamp) -> u64 {
    time.0.saturating_add_signed(offset_ns(calendar, time))
}

fn offset_ns(calendar: &TradingCalendar, time: Stamp) -> i64 {
    i64::from(calendar.offset_minutes_at(time)) * MINUTE_NS.cast_signed()
}

fn trades_at_midnight(calendar: &TradingCalendar) -> bool {
    (0..7).any(|date| {
        let last = calendar.entries_on(date).max_by_key(|entry| entry.second);
        last.is_some_and(|entry| entry.status == InstrumentStatus::Trading)
    })
}

/// Gives a weekday that has rows, but no hours, those of the first weekday that has some.
fn with_weekdays_of(usual: &TradingCalendar, open: &BTreeSet<u32>) -> TradingCalendar {
    let mut added = 0;
    for date in open.iter().filter(|date| !opens_on_weekday(usual, **date)) {
        added |= 1 << weekday((*date).into());
    }
    let openings = usual.entries.iter().filter(|entry| entry.status == InstrumentStatus::Trading);
    let trading = openings.fold(0, |weekdays, entry| weekdays | entry.weekdays);
    let first = trading.isolate_lowest_one();
    let mut calendar = *usual;
    for entry in calendar.entries.iter_mut().filter(|entry| entry.weekdays & first != 0) {
        entry.weekdays |= added;
    }
    calendar
}

/// The calendar's own closures, corrected where the rows disagree with it.
fn closures(
    calendar: &TradingCalendar,
    open: &BTreeSet<u32>,
    span: RangeInclusive<u32>,
) -> Vec<Closure> {
    let listed = calendar.used_closures().iter().map(|closure| (closure.day, closure.second));
    let mut seconds = BTreeMap::from_iter(listed);
    for date in span.filter(|date| opens_on_weekday(calendar, *date)) {
        let Ok(day @ 1..) = u16::try_from(date) else { continue };
        let is_holiday = calendar.closure_on(date.into()) == Some(0);
        if open.contains(&date) && is_holiday {
            // A closure at the usual time overrides a holiday.
            let usual_end = calendar.entries_on(date.into()).map(|entry| entry.second).max();
            seconds.insert(day, usual_end.unwrap_or(0));
        } else if !open.contains(&date) && !is_holiday {
            seconds.insert(day, 0);
        }
    }
    seconds.into_iter().map(|(day, second)| Closure { day, second }).collect()
}
