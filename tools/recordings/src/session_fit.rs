//! Compares all rows of a stock with the hours of its calendar: on which days it trades, and what is left out.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use feed::update::{Change, MarketUpdate};
use protocol::calendar::TradingCalendar;
use protocol::{DAY_NS, HOUR_NS, MILLISECOND_NS, MINUTE_NS, SECOND_NS, Stamp};

use crate::candle_dates::{DatedBy, EndDating, days_of, is_daily_or_longer};
use crate::trading_days::{local_time, sessions_on};

/// The extended hours of all exchanges in this zone, as local times of day.
const US_ZONE: &str = "America/New_York";
const US_EXTENDED_HOURS_NS: Range<u64> = 4 * HOUR_NS..20 * HOUR_NS;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionFit {
    pub calendar: Arc<TradingCalendar>,
    /// The numbers of trades, and of candles of less than a day, in and outside of the sessions.
    pub inside: u64,
    pub outside: u64,
    /// The time of the first such row.
    pub first: Option<Stamp>,
    /// A candle lies only partly in a session.
    pub has_cut_candles: bool,
    /// The dates with rows in their sessions.
    pub(crate) dates: BTreeSet<u32>,
    /// The ends of sessions at which a row is the last before the next session.
    pub(crate) official_closes: BTreeSet<Stamp>,
    /// The recorded times of the candles of a day or more.
    pub(crate) long_candles: Vec<Range<Stamp>>,
    /// The time of the last row in a session.
    pub(crate) last: Option<Range<Stamp>>,
    /// `None` unless its candles are dated by their end.
    pub(crate) end_dating: Option<EndDating>,
    /// The sessions, by their number within a day, that have had a candle whose recorded time covers their beginning,
    /// and those with one that begins at their end or just after it.
    opened_sessions: BTreeSet<usize>,
    overrun_sessions: BTreeSet<usize>,
    /// The earliest local time of day of a candle before the open, and the latest of one after the close.
    earliest_ns: Option<u64>,
    latest_ns: Option<u64>,
    /// Some row lies before its day's open, or after its close.
    has_extended_hours: bool,
    /// Some row lies at its day's open or before it, and likewise for the close.
    reaches_open: bool,
    reaches_close: bool,
    date: u32,
    sessions: Vec<Range<Stamp>>,
    /// The end of a session, and the number of rows at it. They are inside unless a row outside follows on that day.
    at_close: Option<(Stamp, u64)>,
}

impl SessionFit {
    pub(crate) fn new(calendar: Arc<TradingCalendar>) -> SessionFit {
        SessionFit {
            calendar,
            inside: 0,
            outside: 0,
            first: None,
            has_cut_candles: false,
            dates: BTreeSet::new(),
            official_closes: BTreeSet::new(),
            long_candles: Vec::new(),
            last: None,
            end_dating: None,
            opened_sessions: BTreeSet::new(),
            overrun_sessions: BTreeSet::new(),
            earliest_ns: None,
            latest_ns: None,
            has_extended_hours: false,
            reaches_open: false,
            reaches_close: false,
            date: 0,
            sessions: Vec::new(),
            at_close: None,
        }
    }

    /// Whether the rows are those of other hours. Extended hours lie around the whole session, but another exchange
    /// covers only a part of it. A single day may just be incomplete.
    pub fn has_other_hours(&self) -> bool {
        if self.inside == 0 {
            return self.outside > 0;
        }
        self.has_extended_hours
            && self.dates.len() > 1
            && !(self.reaches_open && self.reaches_close)
    }

    /// Whether a session of the day, or the extended hours, have had a candle at the end, but never one at the beginning.
    pub(crate) fn suggests_end_dating(&self) -> bool {
        !self.overrun_sessions.is_subset(&self.opened_sessions)
            || self.dating_of_extended_hours() == Some(DatedBy::Last)
    }

    fn dating_of_extended_hours(&self) -> Option<DatedBy> {
        let earliest_ns = self.earliest_ns?;
        let latest_ns = self.latest_ns?;
        if self.calendar.zone.as_str() != US_ZONE {
            // They are not known, but usually last from one full hour to another. That is too weak to overrule the user.
            let is_late = latest_ns.is_multiple_of(HOUR_NS) && !earliest_ns.is_multiple_of(HOUR_NS);
            return is_late.then_some(DatedBy::Last);
        }
        let has_beginning = earliest_ns <= US_EXTENDED_HOURS_NS.start;
        let has_end = latest_ns >= US_EXTENDED_HOURS_NS.end;
        match (has_beginning, has_end) {
            (true, false) => Some(DatedBy::First),
            (false, true) => Some(DatedBy::Last),
            _ => None,
        }
    }

    pub(crate) fn has_weeks_or_months(&self) -> bool {
        self.long_candles.iter().any(|candle| days_of(candle) > 1)
    }

    /// An empty fit, for which candles are dated by their end unless those so far have shown the opposite. Beside weeks
    /// or months they must suggest it, because the user may mean only those, and candles would then play too early.
    pub(crate) fn with_end_dating(self, has_periods: bool) -> SessionFit {
        let is_dated_by_start = if has_periods {
            !self.suggests_end_dating()
        } else {
            (self.overrun_sessions.is_empty() && !self.opened_sessions.is_empty())
                || self.dating_of_extended_hours() == Some(DatedBy::First)
        };
        SessionFit {
            end_dating: (!is_dated_by_start).then(EndDating::default),
            ..SessionFit::new(self.calendar)
        }
    }

    pub(crate) fn follow(&mut self, update: &MarketUpdate) {
        let mut times = update.time..last_time(update);
        if let Some(dating) = &mut self.end_dating {
            times = dating.times(&self.calendar, times);
        }
        let Range { start: open, end: until } = times;
        if is_daily_or_longer(open, until) {
            self.long_candles.push(open..until);
            return;
        }
        self.first.get_or_insert(open);
        let date = self.calendar.local_date(open);
        if date != self.date {
            self.end_session();
            self.date = date;
            self.sessions = sessions_on(&self.calendar, date);
        }
        let Some(hours) = self.hours() else {
            self.outside += 1;
            return;
        };
        if open < until {
            self.follow_edges(open, until, &hours);
        }
        // Some sources give a candle the time of its end.
        let length_ns = (until.0 - open.0 + MILLISECOND_NS).max(MINUTE_NS);
        self.reaches_open |= open.0 <= hours.start.0 + length_ns;
        self.reaches_close |= open.0 + length_ns >= hours.end.0;
        let mut sessions = self.sessions.iter().cloned();
        if let Some(session) = sessions.find(|session| open < session.end && until >= session.start)
        {
            self.end_session();
            self.has_cut_candles |= open < session.start || until >= session.end;
            self.inside += 1;
            self.dates.insert(date);
            self.last = Some(open..until);
            return;
        }
        let at_close = self.at_close.take().map_or(0, |(_, count)| count);
        let mut closes = self.sessions.iter().map(|session| session.end);
        match closes.find(|close| is_at_close(open, *close) && self.dates.contains(&date)) {
            Some(close) => self.at_close = Some((close, at_close + 1)),
            None => {
                self.outside += at_close + 1;
                self.has_extended_hours |= !hours.contains(&open);
            }
        }
    }

    fn follow_edges(&mut self, open: Stamp, until: Stamp, hours: &Range<Stamp>) {
        let time_of_day_ns = local_time(&self.calendar, open) % DAY_NS;
        if open < hours.start {
            self.earliest_ns = Some(time_of_day_ns.min(self.earliest_ns.unwrap_or(DAY_NS)));
        } else if open > hours.end {
            self.latest_ns = self.latest_ns.max(Some(time_of_day_ns));
        }
        for (number, session) in self.sessions.iter().enumerate() {
            if (open..=until).contains(&session.start) {
                self.opened_sessions.insert(number);
            }
            if (session.end.0..=session.end.0 + (until.0 - open.0)).contains(&open.0) {
                self.overrun_sessions.insert(number);
            }
        }
    }

    /// Call it after the last row too.
    pub(crate) fn end_session(&mut self) {
        let Some((close, count)) = self.at_close.take() else { return };
        self.inside += count;
        self.official_closes.insert(close);
        self.last = Some(Stamp(close.0 - 1)..Stamp(close.0 - 1));
    }

    /// From the open to the close of the current day.
    fn hours(&self) -> Option<Range<Stamp>> {
        Some(self.sessions.first()?.start..self.sessions.last()?.end)
    }
}

/// The trades of a closing auction are printed within its second.
pub(crate) fn is_at_close(time: Stamp, close: Stamp) -> bool {
    (close.0..close.0 + SECOND_NS).contains(&time.0)
}

/// The last time that an update covers.
pub(crate) fn last_time(update: &MarketUpdate) -> Stamp {
    match update.changes.last() {
        Some(Change::Candle(candle)) => candle.until.max(update.time),
        _ => update.time,
    }
}
