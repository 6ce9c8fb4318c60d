//! The dates and the times that candles stand for.

use std::ops::{Range, RangeInclusive};
use std::str::FromStr;

use anyhow::{Context, Result, bail};
use cli_support::escaped::Escaped;
use protocol::calendar::TradingCalendar;
use protocol::date::{day_of_month, day_text, month_of_day, weekday};
use protocol::{DAY_NS, HOUR_NS, InstrumentStatus, MILLISECOND_NS, MINUTE_NS, SECOND_NS, Stamp};

use crate::part::Reading;
use crate::trading_days::{local_time, opens_on_weekday};

/// A candle of this length stands for whole dates. A local day has 23 to 25 hours.
pub(crate) const DAILY_NS_MIN: u64 = 22 * HOUR_NS;
/// A candle of this length covers more than one date.
pub(crate) const SEVERAL_DAYS_NS_MIN: u64 = DAY_NS + DAILY_NS_MIN;
/// No time zone is further ahead of UTC.
const OFFSET_NS_MAX: u64 = 14 * HOUR_NS;
const WEEK_DAYS: u32 = 7;
const MONTH_DAYS: RangeInclusive<u32> = 28..=31;
const MONDAY: u32 = 0;
const FRIDAY: u32 = 4;

/// Which day of a week or a month its row has, or which end of a candle of less than a day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DatedBy {
    First,
    Last,
}

impl FromStr for DatedBy {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<DatedBy, &'static str> {
        match text {
            "first" => Ok(DatedBy::First),
            "last" => Ok(DatedBy::Last),
            _ => Err("expected first or last"),
        }
    }
}

/// A candle, by its recorded time, and its first and last date.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Period {
    pub(crate) recorded: Stamp,
    pub(crate) first: u32,
    pub(crate) last: u32,
    /// It is longer than a day, so it does not say which of its days have traded.
    pub(crate) is_long: bool,
    /// It is longer than a day, and its recorded time has its last date.
    pub(crate) is_dated_by_last: bool,
}

/// What is known about the dates of one listing's candles.
pub(crate) struct Dating<'a> {
    pub(crate) symbol: &'a str,
    /// The recorded times of its candles of a day or more, in their order.
    pub(crate) candles: &'a [Range<Stamp>],
    /// `None` for a coin, or any other market that is played at all hours.
    pub(crate) calendar: Option<&'a TradingCalendar>,
    /// The times had no zone, and were read as UTC.
    pub(crate) has_local_times: bool,
    pub(crate) reading: &'a Reading,
}

/// The periods of each listing. `moves_shorter_candles` says that `dated_by` applies to some candles of less than a day.
pub(crate) fn periods_of_all(
    listings: &[Dating<'_>],
    dated_by: Option<DatedBy>,
    moves_shorter_candles: bool,
) -> Result<Vec<Vec<Period>>> {
    let shown = Vec::from_iter(listings.iter().map(|listing| listing.periods(None).ok()));
    // A flag that some listings need is not meant for the others, whose candles it could play early.
    let is_flag_needed = moves_shorter_candles || shown.iter().any(Option::is_none);
    let periods = listings.iter().zip(shown).map(|(listing, shown)| match shown {
        Some(periods) if is_flag_needed => Ok(periods),
        _ => listing.periods(dated_by).with_context(|| Escaped(listing.symbol).to_string()),
    });
    periods.collect()
}

impl Dating<'_> {
    fn periods(&self, stated: Option<DatedBy>) -> Result<Vec<Period>> {
        let stated = if self.reading.lacks_close_times { stated } else { Some(DatedBy::First) };
        let dates = match self.calendar {
            Some(calendar) => self.dates_of_stock(calendar),
            None => self.candles.iter().map(|candle| date_of_coin(candle.start)).collect(),
        };
        let mut periods = Vec::from_iter(self.candles.iter().zip(dates).map(|(candle, first)| {
            let days = days_of(candle);
            Period {
                recorded: candle.start,
                first,
                last: first + days - 1,
                is_long: days > 1,
                is_dated_by_last: false,
            }
        }));
        // The row of an unfinished week or month can cut the one before it to a day.
        if let [.., before, cut, last] = periods.as_mut_slice() {
            cut.is_long |= before.is_long && last.is_long;
        }
        for run in periods.chunk_by_mut(|one, next| one.is_long == next.is_long) {
            let longest = run.iter().map(|period| period.last - period.first + 1).max();
            match longest.unwrap_or(0) {
                0 | 1 => {}
                WEEK_DAYS => self.place_weeks(run, stated)?,
                days if MONTH_DAYS.contains(&days) && !self.has_constant_steps(run) => {
                    place_months(run, stated)?;
                }
                days => place_other_lengths(run, days, stated)?,
            }
        }
        Ok(periods)
    }

    /// No three calendar months in a row have the same length, so a coin's rows with such steps are periods like `30d`.
    /// The rows of a stock can have any steps, because holidays move them.
    fn has_constant_steps(&self, rows: &[Period]) -> bool {
        let steps =
            Vec::from_iter(rows.array_windows().map(|[row, next]| next.first.abs_diff(row.first)));
        self.calendar.is_none() && steps.len() >= 3 && steps.iter().all(|step| *step == steps[0])
    }

    /// A source writes a date as its midnight in some zone, or as the time of the open or the close.
    fn dates_of_stock(&self, calendar: &TradingCalendar) -> Vec<u32> {
        let candles = self.candles;
        let read = |date: &dyn Fn(Stamp) -> u32| {
            let of_candle = |time: Stamp| {
                if time.0.is_multiple_of(DAY_NS) { utc_date(time) } else { date(time) }
            };
            Vec::from_iter(candles.iter().map(|candle| of_candle(candle.start)))
        };
        let local = read(&|time| calendar.local_date(time));
        let is_scheduled = |candle: &Range<Stamp>| {
            candle.start.0.is_multiple_of(DAY_NS)
                || is_midnight_or_scheduled(calendar, candle.start)
        };
        if !self.has_local_times && candles.iter().all(is_scheduled) {
            return local;
        }
        let foreign = read(&date_of_midnight);
        let readings =
            if self.has_local_times { [read(&utc_date), foreign] } else { [foreign, local] };
        // Days that are read one too early or too late fall on weekends.
        let on_weekends = |dates: &Vec<u32>| {
            let days = candles.iter().zip(dates).filter(|(candle, _)| days_of(candle) == 1);
            days.filter(|(_, date)| !opens_on_weekday(calendar, **date)).count()
        };
        readings.into_iter().min_by_key(on_weekends).unwrap_or_default()
    }

    /// A holiday makes the first day of a week later, and its last day earlier. Read the other way, two rows
    /// then share a week.
    fn place_weeks(&self, weeks: &mut [Period], stated: Option<DatedBy>) -> Result<()> {
        let dates = period_dates(weeks, WEEK_DAYS);
        let weekdays = Vec::from_iter(whole(&dates).iter().map(|date| weekday_of(*date)));
        let count = |weekday: &u32| weekdays.iter().filter(|own| *own == weekday).count();
        let usual = (0..WEEK_DAYS).rev().max_by_key(count).unwrap_or(MONDAY);
        let since_usual = |weekday: u32| (weekday + WEEK_DAYS - usual) % WEEK_DAYS;
        let week_of = |date: u32, dated_by: DatedBy| {
            let since = since_usual(weekday_of(date));
            let first = match dated_by {
                DatedBy::First => date.saturating_sub(since),
                DatedBy::Last => {
                    (date + (WEEK_DAYS - since) % WEEK_DAYS + 1).saturating_sub(WEEK_DAYS)
                }
            };
            first..=first + WEEK_DAYS - 1
        };
        // Yahoo gives the day of the download a row of its own.
        let finished = &dates[..dates.len() - 1];
        let fits = |dated_by: DatedBy| {
            let mut pairs = finished.array_windows();
            pairs.all(|[date, next]| !week_of(*date, dated_by).contains(next))
        };
        // No holiday ends a week on a Sunday. Such a date comes from another time zone.
        let may_end_week = |date: &u32| {
            weekday_of(*date) == usual
                || self.calendar.is_none_or(|calendar| opens_on_weekday(calendar, *date))
        };
        let shown = match (fits(DatedBy::First), fits(DatedBy::Last)) {
            (true, false) => Some(DatedBy::First),
            (false, true) if finished.iter().all(may_end_week) => Some(DatedBy::Last),
            (true, true) if self.begins_weeks_on(usual) => Some(DatedBy::First),
            _ => None,
        };
        let dated_by = decide(stated.or(shown), "week", weeks)?;
        place(weeks, dated_by, |date| week_of(date, dated_by));
        Ok(())
    }

    /// Whether the source is known to begin its weeks on this weekday. pandas can end them on any, and keeps the header
    /// of the days that it resamples. It usually ends them on a Friday or at the weekend.
    fn begins_weeks_on(&self, weekday: u32) -> bool {
        if self.calendar.is_some() {
            return weekday == MONDAY && self.reading.has_vendor_weeks;
        }
        // The exchanges of coins begin their weeks on Mondays.
        weekday == MONDAY || (weekday < FRIDAY && self.reading.has_vendor_weeks)
    }
}

/// The first trading day of a month is nearer to its beginning, and the last one to its end.
fn place_months(months: &mut [Period], stated: Option<DatedBy>) -> Result<()> {
    let days_max = *MONTH_DAYS.end();
    let all_dates = period_dates(months, days_max);
    let days_before = |date: u32| date - month_of(date).start();
    let days_after = |date: u32| month_of(date).end() - date;
    let dates = match all_dates.as_slice() {
        // Yahoo gives the day of the download a row of its own.
        [.., before, last] if month_of(*before).contains(last) => {
            whole(&all_dates[..all_dates.len() - 1])
        }
        all => whole(all),
    };
    let is_early = |date: &u32| days_before(*date) < days_after(*date);
    // Months that run from the 10th to the 9th, or from the 11th to the 10th, look alike.
    let has_one_day = dates.iter().all(|date| days_before(*date) == days_before(dates[0]));
    let is_at_an_end =
        days_before(dates[0]) == 0 || dates.iter().any(|date| days_after(*date) == 0);
    let shown = if has_one_day && !is_at_an_end {
        None
    } else if dates.iter().all(is_early) {
        Some(DatedBy::First)
    } else {
        (!dates.iter().any(is_early)).then_some(DatedBy::Last)
    };
    let dated_by = decide(stated.or(shown), "month", months)?;
    place(months, dated_by, |date| match dated_by {
        _ if shown == Some(dated_by) => month_of(date),
        DatedBy::First => date..=date + days_max - 1,
        DatedBy::Last => (date + 1).saturating_sub(days_max)..=date,
    });
    Ok(())
}

/// pandas dates several weeks, quarters and years by their last day too. Exchanges date all by their first.
fn place_other_lengths(rows: &mut [Period], days: u32, stated: Option<DatedBy>) -> Result<()> {
    let mut dates = whole(rows).iter().map(|row| row.first);
    let shown =
        if days > *MONTH_DAYS.end() && dates.clone().all(|date| *month_of(date).end() == date) {
            Some(DatedBy::Last)
        } else if days.is_multiple_of(WEEK_DAYS) && dates.all(|date| weekday_of(date) >= FRIDAY) {
            None
        } else {
            Some(DatedBy::First)
        };
    if decide(stated.or(shown), "period", rows)? == DatedBy::Last {
        place(rows, DatedBy::Last, |date| (date + 1).saturating_sub(days)..=date);
    }
    Ok(())
}

fn decide(known: Option<DatedBy>, period: &str, rows: &[Period]) -> Result<DatedBy> {
    if let Some(dated_by) = known {
        return Ok(dated_by);
    }
    bail!(
        "the row of {} can be the {period} that begins on that day, or the one that ends on it: give \
         `--dated-by first` or `--dated-by last`",
        day_text(whole(rows)[0].first.into())
    )
}

/// Finds the times of one listing's candles of less than a day, if those are dated by their end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct EndDating {
    /// The recorded times of the last such candle.
    previous: Option<Range<Stamp>>,
}

impl EndDating {
    /// Takes the first and the last recorded time of each update in turn, and returns those that it stands for.
    pub(crate) fn times(
        &mut self,
        calendar: &TradingCalendar,
        recorded: Range<Stamp>,
    ) -> Range<Stamp> {
        let end = recorded.start;
        if recorded.is_empty() || is_daily_or_longer(end, recorded.end) {
            return recorded;
        }
        let previous = self.previous.replace(recorded.clone());
        let previous = previous
            .filter(|previous| calendar.local_date(previous.start) == calendar.local_date(end));
        let last = Stamp(end.0.saturating_sub(MILLISECOND_NS));
        match previous {
            // A day's last candle may be shorter than the others.
            Some(previous) if previous.end >= last => previous.start..last,
            // A day's first row, at the open, is the opening auction. It joins the candle that follows.
            None if calendar.is_trading_at(end) && !calendar.is_trading_at(last) => recorded,
            _ => Stamp(last.0.saturating_sub(recorded.end.0 - end.0))..last,
        }
    }
}

pub(crate) fn is_daily_or_longer(open: Stamp, until: Stamp) -> bool {
    until.0.saturating_sub(open.0) >= DAILY_NS_MIN
}

/// Gives each row the dates of its week or month that lie on the right side of its own date.
fn place(rows: &mut [Period], dated_by: DatedBy, period_of: impl Fn(u32) -> RangeInclusive<u32>) {
    let dates = Vec::from_iter(rows.iter().map(|row| row.first));
    for (index, row) in rows.iter_mut().enumerate() {
        let date = dates[index];
        let period = period_of(date);
        let previous = index.checked_sub(1).map_or(0, |previous| dates[previous]);
        let next = dates.get(index + 1).copied().unwrap_or(u32::MAX);
        match dated_by {
            // Yahoo gives the day of the download a row of its own.
            DatedBy::First if period.contains(&previous) => row.last = date,
            DatedBy::First => row.last = (*period.end()).min(next - 1).max(date),
            DatedBy::Last => {
                row.first = (*period.start()).max(previous + 1).min(date);
                row.last = date;
                row.is_dated_by_last = true;
            }
        }
    }
}

/// The dates of the rows that are not additional. Appended downloads keep the row of each one's last day, which lies
/// between two rows that are only one period apart.
fn period_dates(rows: &[Period], period_days: u32) -> Vec<u32> {
    let is_additional = |index: usize| {
        let next = rows.get(index + 1).filter(|_| index > 0);
        next.is_some_and(|next| next.first <= rows[index - 1].first + period_days)
    };
    (0..rows.len()).filter(|index| !is_additional(*index)).map(|index| rows[index].first).collect()
}

/// The first and the last row may be dated by the beginning and the end of the data.
fn whole<T>(rows: &[T]) -> &[T] {
    match rows {
        [_, inner @ .., _] if inner.len() > 1 => inner,
        _ => rows,
    }
}

fn month_of(date: u32) -> RangeInclusive<u32> {
    let month = month_of_day(date.into());
    day_of_month(month) as u32..=day_of_month(month + 1) as u32 - 1
}

pub(crate) fn days_of(candle: &Range<Stamp>) -> u32 {
    ((candle.end.0 - candle.start.0 + DAY_NS / 2) / DAY_NS) as u32
}

fn weekday_of(date: u32) -> u32 {
    weekday(date.into()) as u32
}

/// When the date of a coin's row begins. The row has that midnight in some zone, or the last minute of the day in UTC.
pub(crate) fn midnight_of_coin(recorded: Stamp) -> Stamp {
    let time_of_day_ns = recorded.0 % DAY_NS;
    if time_of_day_ns >= DAY_NS - MINUTE_NS { Stamp(recorded.0 - time_of_day_ns) } else { recorded }
}

fn date_of_coin(recorded: Stamp) -> u32 {
    date_of_midnight(midnight_of_coin(recorded))
}

/// The date that begins at this time in some zone.
fn date_of_midnight(time: Stamp) -> u32 {
    utc_date(Stamp(time.0 + OFFSET_NS_MAX))
}

fn utc_date(time: Stamp) -> u32 {
    (time.0 / DAY_NS) as u32
}

/// Whether it is local midnight, or continuous trading begins or ends then.
fn is_midnight_or_scheduled(calendar: &TradingCalendar, time: Stamp) -> bool {
    let second = local_time(calendar, time) % DAY_NS / SECOND_NS;
    let is_usual = calendar.used_entries().iter().any(|entry| {
        u64::from(entry.second) == second && entry.status != InstrumentStatus::OpeningAuction
    });
    let is_early_close =
        || calendar.is_trading_at(Stamp(time.0 - 1)) && !calendar.is_trading_at(time);
    second == 0 || is_usual || is_early_close()
}
