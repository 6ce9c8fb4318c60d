//! Compares all data of a listing with a calendar: how much of it trades, and what is left out.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use feed::update::{Listing, MarketUpdate};
use protocol::calendar::TradingCalendar;
use protocol::{DAY_NS, InstrumentStatus, MINUTE_NS, SECOND_NS, Stamp};

use crate::sessions::{DAILY_NS_MIN, Sessions, foreign_date, is_daily_or_longer, last_time};

/// The sample has the times of the first candles, or of the first minutes with trades.
const SAMPLE_MAX: usize = 2_000;
const MONTH_NS_MIN: u64 = 27 * DAY_NS;

#[derive(Debug, Clone)]
pub struct SessionFit {
    pub sessions: Sessions,
    /// The numbers of candles, or of minutes with trades: those that are played, those outside the hours of a trading
    /// day, and those on other days.
    pub inside: u64,
    pub outside: u64,
    pub on_closed_days: u64,
    /// The dates with data on which the calendar has no trading.
    pub closed_days: BTreeSet<u32>,
    /// Some day has data before, in and after its trading hours.
    pub has_extended_hours: bool,
    /// A candle of less than a day lies only partly in a session.
    pub has_cut_candles: bool,
    pub sample: Vec<Range<Stamp>>,
    /// The last time that is played.
    pub(crate) last: Option<Stamp>,
    /// The daily and longer candles that begin on a date on which such a candle should not.
    odd_starts: u64,
    minute: Option<u64>,
    day: Day,
}

/// The date of the last data, and what it has had so far.
#[derive(Debug, Clone, Copy, Default)]
struct Day {
    date: u32,
    is_open: bool,
    has_early_data: bool,
    has_played_data: bool,
}

impl SessionFit {
    /// The readings of a listing's dates, the usual one first.
    pub(crate) fn candidates(
        listing: &Listing,
        calendar: &Arc<TradingCalendar>,
    ) -> Vec<SessionFit> {
        let mut candidates = vec![SessionFit::new(Sessions::new(Arc::clone(calendar), false))];
        if listing.candle_ns >= DAILY_NS_MIN {
            candidates.push(SessionFit::new(Sessions::new(Arc::clone(calendar), true)));
        }
        candidates
    }

    /// Dates that are read a day early make candles begin on Sundays.
    pub(crate) fn best(candidates: Vec<SessionFit>) -> Option<SessionFit> {
        candidates.into_iter().min_by_key(|fit| fit.odd_starts)
    }

    fn new(sessions: Sessions) -> SessionFit {
        SessionFit {
            sessions,
            inside: 0,
            outside: 0,
            on_closed_days: 0,
            closed_days: BTreeSet::new(),
            has_extended_hours: false,
            has_cut_candles: false,
            sample: Vec::new(),
            last: None,
            odd_starts: 0,
            minute: None,
            day: Day::default(),
        }
    }

    /// A week may begin on a holiday, and a day only if it has trading.
    fn is_odd_start(&self, open: Stamp, length_ns: u64) -> bool {
        let Day { date, is_open, .. } = self.day;
        if !self.sessions.has_foreign_dates && self.is_scheduled_time(open) {
            return false;
        }
        if length_ns >= MONTH_NS_MIN {
            // A month's row can have any date, so only the 1st speaks against another zone's midnight.
            let (_, _, day_of_month) = protocol::date::date(date.into());
            return date != foreign_date(open) && day_of_month != 1;
        }
        let mut entries = self.sessions.calendar.entries_on(date.into());
        let is_weekend = entries.all(|entry| entry.status != InstrumentStatus::Trading);
        !is_open && (is_weekend || length_ns < 2 * DAY_NS)
    }

    /// Some sources give a candle the time of the open or the close.
    fn is_scheduled_time(&self, time: Stamp) -> bool {
        let calendar = &self.sessions.calendar;
        let offset_ns = i64::from(calendar.offset_minutes_at(time)) * MINUTE_NS.cast_signed();
        let second = time.0.saturating_add_signed(offset_ns) % DAY_NS / SECOND_NS;
        let mut entries = calendar.entries_on(calendar.local_date(time).into());
        entries.any(|entry| u64::from(entry.second) == second)
    }

    pub(crate) fn follow(&mut self, update: &MarketUpdate) {
        let open = update.time;
        let until = last_time(update);
        let played = self.sessions.place(open, until);
        self.last = self.last.max(played.map(|(_, last)| last));
        if self.minute.replace(open.minute()) == Some(open.minute()) {
            return;
        }
        if self.sample.len() < SAMPLE_MAX {
            let start = Stamp(open.minute() * MINUTE_NS);
            self.sample.push(start..Stamp((until.minute() + 1) * MINUTE_NS));
        }
        let date = self.sessions.date(open, until);
        if date != self.day.date {
            let is_open = self.sessions.calendar.trading_day(date).is_some();
            self.day = Day { date, is_open, ..Day::default() };
        }
        let is_long = is_daily_or_longer(open, until);
        self.odd_starts += u64::from(is_long && self.is_odd_start(open, until.0 - open.0));
        if let Some(played) = played {
            self.inside += 1;
            self.day.has_played_data = true;
            self.has_cut_candles |= !is_long && played != (open, until);
        } else if self.day.is_open {
            self.outside += 1;
            self.has_extended_hours |= self.day.has_early_data && self.day.has_played_data;
            self.day.has_early_data |= !self.day.has_played_data;
        } else {
            self.on_closed_days += 1;
            self.closed_days.insert(date);
        }
    }
}
