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
    /// The sum of [`SessionFit::oddness`] over the daily and longer candles.
    total_oddness: u64,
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
        candidates.into_iter().min_by_key(|fit| fit.total_oddness)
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
            total_oddness: 0,
            minute: None,
            day: Day::default(),
        }
    }

    /// How much the start of a daily or longer candle speaks against this reading of the dates.
    fn oddness(&self, open: Stamp, length_ns: u64) -> u64 {
        let Day { date, is_open, .. } = self.day;
        let calendar = &self.sessions.calendar;
        let offset_ns = i64::from(calendar.offset_minutes_at(open)) * MINUTE_NS.cast_signed();
        let second = (open.0.saturating_add_signed(offset_ns) % DAY_NS / SECOND_NS) as u32;
        let entries = calendar.used_entries();
        // Some sources give a candle the time of the open or the close.
        let is_scheduled =
            !self.sessions.has_foreign_dates && entries.iter().any(|entry| entry.second == second);
        if length_ns < MONTH_NS_MIN {
            let mut of_weekday = calendar.entries_on(date.into());
            let is_weekend = of_weekday.all(|entry| entry.status != InstrumentStatus::Trading);
            // A week may begin on a holiday.
            let is_daily = length_ns < 2 * DAY_NS;
            return u64::from(!is_open && (is_weekend || (is_daily && !is_scheduled)));
        }
        if is_scheduled {
            return 0;
        }
        // Not every file dates a month on its 1st, so the evening counts too: it is midnight further east.
        let is_evening =
            date != foreign_date(open) && entries.iter().all(|entry| entry.second < second);
        let (_, _, day_of_month) = protocol::date::date(date.into());
        u64::from(day_of_month != 1) + u64::from(is_evening)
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
        if is_long {
            self.total_oddness += self.oddness(open, until.0 - open.0);
        }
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
