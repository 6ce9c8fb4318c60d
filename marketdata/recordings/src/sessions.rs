//! Decides which part of a stock's recording trades, and when. Only the data of continuous trading is played, and a
//! candle of any length lies inside the sessions that it covers. Everything else reads the result.

use std::collections::BTreeMap;
use std::iter::Fuse;
use std::ops::Range;
use std::sync::Arc;

use anyhow::{Error, Result};
use feed::update::{Change, Detail, Listing, MarketUpdate};
use protocol::calendar::TradingCalendar;
use protocol::{DAY_NS, HOUR_NS, InstrumentStatus, MILLISECOND_NS, MINUTE_NS, Quantity, Stamp};

use crate::part::UpdateIterator;

/// A candle of this length stands for whole dates. A local day has 23 to 25 hours.
pub const DAILY_NS_MIN: u64 = 22 * HOUR_NS;
/// No time zone is further ahead of UTC.
const OFFSET_NS_MAX: u64 = 14 * HOUR_NS;
/// The last trade of a thin stock may come this long before the close.
const BEFORE_CLOSE_NS_MAX: u64 = 30 * MINUTE_NS;
/// The most updates that wait to be sorted.
const WAITING_MAX: usize = 1_000_000;

/// The sessions of one listing.
#[derive(Debug, Clone)]
pub struct Sessions {
    pub calendar: Arc<TradingCalendar>,
    /// Its daily and longer candles begin at midnight of another zone than the calendar's.
    pub has_foreign_dates: bool,
    /// The session that was looked up last, and the time from which it is the next one.
    known: Range<Stamp>,
    known_from: Stamp,
}

impl Sessions {
    pub(crate) fn new(calendar: Arc<TradingCalendar>, has_foreign_dates: bool) -> Sessions {
        Sessions { calendar, has_foreign_dates, known: Stamp(0)..Stamp(0), known_from: Stamp(0) }
    }

    /// The first and the last time at which the data of this time is played. `None` if it is left out.
    pub(crate) fn place(&mut self, mut open: Stamp, mut until: Stamp) -> Option<(Stamp, Stamp)> {
        if is_daily_or_longer(open, until) {
            let date = u64::from(self.date(open, until));
            let days = (until.0 - open.0 + DAY_NS / 2) / DAY_NS;
            open = self.midnight(date);
            until = Stamp(self.midnight(date + days).0 - MILLISECOND_NS);
        }
        if !(self.known_from..self.known.end).contains(&open) {
            self.known = self.calendar.sessions(open, Stamp::NEVER).next()?;
            self.known_from = open;
        }
        let first = open.max(self.known.start);
        if until < first {
            return None;
        }
        if until < self.known.end {
            return Some((first, until));
        }
        let last = self.of_candle(first, until).pop()?;
        Some((first, Stamp(last.end.0 - MILLISECOND_NS).max(first)))
    }

    /// The date on which the data of this time begins.
    pub(crate) fn date(&self, open: Stamp, until: Stamp) -> u32 {
        // A file that has only dates is read as UTC.
        let is_foreign = self.has_foreign_dates || open.0.is_multiple_of(DAY_NS);
        if is_foreign && is_daily_or_longer(open, until) {
            return foreign_date(open);
        }
        self.calendar.local_date(open)
    }

    fn midnight(&self, date: u64) -> Stamp {
        let in_utc = Stamp(date * DAY_NS);
        let offset_ns =
            i64::from(self.calendar.offset_minutes_at(in_utc)) * MINUTE_NS.cast_signed();
        Stamp(in_utc.0.saturating_add_signed(-offset_ns))
    }

    /// The end of the closing auction after the data that is played at `last`, if the files cover that whole session.
    pub(crate) fn close_after(&self, last: Stamp, files_end: Stamp) -> Option<Stamp> {
        let session_end = self.calendar.sessions(last, Stamp::NEVER).next()?.end;
        let covered_until = files_end.max(last).0 + MILLISECOND_NS;
        let is_covered = covered_until + BEFORE_CLOSE_NS_MAX >= session_end.0;
        let is_auction = |status| status == InstrumentStatus::ClosingAuction;
        if !is_covered || !self.calendar.status_at(session_end).is_some_and(is_auction) {
            return None;
        }
        Some(self.calendar.next_change(session_end, |status| !is_auction(status))?.at)
    }

    /// The parts of a candle's time that have continuous trading.
    pub(crate) fn of_candle(&self, open: Stamp, until: Stamp) -> Vec<Range<Stamp>> {
        self.calendar.sessions(open, Stamp(until.0 + MILLISECOND_NS)).collect()
    }

    /// The length of continuous trading within this time.
    pub fn trading_ns(&self, from: Stamp, until: Stamp) -> u64 {
        length_ns(self.calendar.sessions(from, until))
    }
}

/// The date that begins at this time in some zone.
pub(crate) fn foreign_date(midnight: Stamp) -> u32 {
    ((midnight.0 + OFFSET_NS_MAX) / DAY_NS) as u32
}

pub(crate) fn is_daily_or_longer(open: Stamp, until: Stamp) -> bool {
    until.0.saturating_sub(open.0) >= DAILY_NS_MIN
}

/// The last time that an update covers.
pub(crate) fn last_time(update: &MarketUpdate) -> Stamp {
    match update.changes.last() {
        Some(Change::Candle(candle)) => candle.until.max(update.time),
        _ => update.time,
    }
}

pub(crate) fn length_ns(sessions: impl Iterator<Item = Range<Stamp>>) -> u64 {
    sessions.map(|session| session.end.0 - session.start.0).sum()
}

/// The time at which this much continuous trading has passed. The end of a session counts as its last millisecond.
pub(crate) fn time_after(sessions: &[Range<Stamp>], mut trading_ns: u64) -> Stamp {
    let mut time = Stamp(0);
    for session in sessions {
        let length_ns = session.end.0 - session.start.0;
        time = Stamp(session.start.0 + trading_ns.min(length_ns.saturating_sub(MILLISECOND_NS)));
        if trading_ns <= length_ns {
            break;
        }
        trading_ns -= length_ns;
    }
    time
}

/// Adds a trade at the start of each further session of a candle, because only a trade ends an opening auction. It has
/// the last price and no quantity. Each session gets an equal part of the volume that resting orders can fill.
pub(crate) fn with_openings(
    sessions: &[Range<Stamp>],
    path: Vec<MarketUpdate>,
) -> Vec<MarketUpdate> {
    let mut openings = sessions.iter().skip(1).map(|session| session.start).peekable();
    let mut all = Vec::new();
    let mut last_trade: Option<Change> = None;
    let mut volume = None;
    for mut update in path {
        while let Some(time) = openings.next_if(|opening| *opening <= update.time) {
            let changes = last_trade.iter().chain(&volume).cloned().collect();
            all.push(MarketUpdate { listing: update.listing, time, update_id: 0, changes });
        }
        for change in &mut update.changes {
            match change {
                Change::Trade { taker, price, .. } => {
                    last_trade = Some(Change::Trade {
                        taker: *taker,
                        price: *price,
                        quantity: Quantity::ZERO,
                    });
                }
                Change::Volume { quantity } => {
                    quantity.0 /= sessions.len() as u64;
                    volume = Some(Change::Volume { quantity: *quantity });
                }
                _ => {}
            }
        }
        all.push(update);
    }
    all
}

/// The updates of a part that lie in sessions, sorted again after its candles have moved.
pub(crate) struct InSessions {
    recorded: Fuse<UpdateIterator>,
    sessions: Vec<Option<Sessions>>,
    /// A candle moves to an earlier time by less than this.
    earlier_max_ns: u64,
    /// By their times, and then in the recorded order.
    waiting: BTreeMap<(Stamp, u64), MarketUpdate>,
    read: u64,
    read_until: Stamp,
    /// The error that follows the waiting updates.
    damage: Option<Error>,
}

impl InSessions {
    pub(crate) fn wrap(
        recorded: UpdateIterator,
        listings: &[Listing],
        mut sessions: Vec<Option<Sessions>>,
    ) -> UpdateIterator {
        for (listing, sessions) in listings.iter().zip(&mut sessions) {
            // Each update of a book builds on the one before it, so none can be left out.
            sessions.take_if(|_| listing.detail != Detail::Trades);
        }
        let stocks = listings.iter().zip(&sessions).filter(|(_, sessions)| sessions.is_some());
        let Some(longest_ns) = stocks.map(|(listing, _)| listing.candle_ns).max() else {
            return recorded;
        };
        Box::new(InSessions {
            recorded: recorded.fuse(),
            sessions,
            earlier_max_ns: if longest_ns >= DAILY_NS_MIN { DAY_NS } else { 0 },
            waiting: BTreeMap::new(),
            read: 0,
            read_until: Stamp(0),
            damage: None,
        })
    }

    fn add(&mut self, mut update: MarketUpdate) {
        self.read += 1;
        self.read_until = update.time;
        if let Some(sessions) = &mut self.sessions[update.listing] {
            let Some((first, last)) = sessions.place(update.time, last_time(&update)) else {
                return;
            };
            update.time = first;
            if let Some(Change::Candle(candle)) = update.changes.last_mut() {
                candle.until = last;
            }
        }
        self.waiting.insert((update.time, self.read), update);
    }

    fn has_due_update(&self) -> bool {
        let sorted_until = self.read_until.0.saturating_sub(self.earlier_max_ns);
        let first = self.waiting.first_key_value();
        self.waiting.len() >= WAITING_MAX
            || first.is_some_and(|((time, _), _)| time.0 <= sorted_until)
    }
}

impl Iterator for InSessions {
    type Item = Result<MarketUpdate>;

    fn next(&mut self) -> Option<Result<MarketUpdate>> {
        while self.damage.is_none() && !self.has_due_update() {
            match self.recorded.next() {
                Some(Ok(update)) => self.add(update),
                Some(Err(error)) => self.damage = Some(error),
                None => break,
            }
        }
        match self.waiting.pop_first() {
            Some((_, update)) => Some(Ok(update)),
            None => self.damage.take().map(Err),
        }
    }
}
