//! Decides which part of a stock's recording trades, and when. Only the data of continuous trading is played, and a
//! candle of any length lies inside the sessions that it covers. Everything else reads the result.

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

use feed::update::{Change, MarketUpdate};
use protocol::calendar::TradingCalendar;
use protocol::{InstrumentStatus, MILLISECOND_NS, MINUTE_NS, Quantity, Stamp};

use crate::candle_dates::{EndDating, Period, is_daily_or_longer};
use crate::session_fit::{SessionFit, is_at_close, last_time};
use crate::trading_days::{TradingDays, midnight};

/// The last trade of a thin stock may come this long before the close.
const BEFORE_CLOSE_NS_MAX: u64 = 30 * MINUTE_NS;

/// The sessions of one listing.
#[derive(Debug, Clone)]
pub struct Sessions {
    pub days: Arc<TradingDays>,
    usual: Arc<TradingCalendar>,
    /// Its daily and longer candles, in the recorded order.
    periods: Arc<[Period]>,
    official_closes: Arc<BTreeSet<Stamp>>,
    end_dating: Option<EndDating>,
    /// The last time that is played.
    pub(crate) last: Option<Stamp>,
    /// The session that was looked up last, and the time from which it is the next one.
    known: Range<Stamp>,
    known_from: Stamp,
}

/// The sessions of each listing that has a fit. A stock is closed on each day of the recording on which it has no row.
pub(crate) fn of_fits(
    fits: Vec<Option<SessionFit>>,
    periods: Vec<Vec<Period>>,
) -> Vec<Option<Sessions>> {
    let mut all = vec![None::<Sessions>; fits.len()];
    let mut stocks = Vec::new();
    for (index, (fit, periods)) in fits.into_iter().zip(periods).enumerate() {
        let Some(mut fit) = fit else { continue };
        for period in &periods {
            let is_open = |date: &u32| !period.is_long || fit.calendar.trading_day(*date).is_some();
            fit.dates.extend((period.first..=period.last).filter(is_open));
        }
        stocks.push((index, fit, periods));
    }
    let first = stocks.iter().filter_map(|(_, fit, _)| fit.dates.first().copied()).min();
    let last = stocks.iter().filter_map(|(_, fit, _)| fit.dates.last().copied()).max();
    let span = first.unwrap_or(0)..=last.unwrap_or(0);
    for (index, fit, periods) in stocks {
        let mut sessions = Sessions::new(fit, periods, span.clone());
        // Most stocks of a recording have the same days.
        if let Some(other) = all.iter().flatten().find(|other| other.days == sessions.days) {
            sessions.days = Arc::clone(&other.days);
        }
        all[index] = Some(sessions);
    }
    all
}

impl Sessions {
    fn new(fit: SessionFit, periods: Vec<Period>, span: RangeInclusive<u32>) -> Sessions {
        let mut sessions = Sessions {
            days: Arc::new(TradingDays::new(&fit.calendar, &fit.dates, span)),
            usual: fit.calendar,
            periods: periods.into(),
            official_closes: Arc::new(fit.official_closes),
            end_dating: fit.end_dating.is_some().then(EndDating::default),
            last: None,
            known: Stamp(0)..Stamp(0),
            known_from: Stamp(0),
        };
        let last_rows = fit.last.iter().chain(fit.long_candles.last());
        let ends = last_rows.filter_map(|row| Some(sessions.place(row.start, row.end)?.1));
        sessions.last = ends.max();
        sessions
    }

    /// The first and the last time that an update stands for. Call it for each in turn.
    pub(crate) fn times_of(&mut self, update: &MarketUpdate) -> Range<Stamp> {
        let recorded = update.time..last_time(update);
        match &mut self.end_dating {
            Some(dating) => dating.times(&self.usual, recorded),
            None => recorded,
        }
    }

    /// Whether a row of the opening auction may have the time that [`Sessions::place`] has just returned.
    pub(crate) fn may_have_opening_row(&self, time: Stamp) -> bool {
        self.end_dating.is_some() && time == self.known.start
    }

    /// The first and the last time at which the data of this time is played. `None` if it is left out.
    pub(crate) fn place(&mut self, mut open: Stamp, mut until: Stamp) -> Option<(Stamp, Stamp)> {
        if is_daily_or_longer(open, until) {
            let index = self.periods.partition_point(|period| period.recorded < open);
            let period = self.periods.get(index)?;
            open = midnight(&self.usual, period.first);
            until = Stamp(midnight(&self.usual, period.last + 1).0 - MILLISECOND_NS);
        }
        if !(self.known_from..self.known.end).contains(&open) {
            self.known = self.days.sessions(open, Stamp::NEVER).next()?;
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

    /// The close whose official price a row of this time gives, if it does.
    pub(crate) fn official_close(&self, time: Stamp) -> Option<Stamp> {
        let close = self.official_closes.range(..=time).next_back()?;
        is_at_close(time, *close).then_some(*close)
    }

    /// Whether its last row is a week or a month, whose recorded end may lie a whole period too late.
    pub(crate) fn ends_with_long_candle(&self) -> bool {
        self.periods.last().is_some_and(|period| period.is_long)
    }

    /// The end of the closing auction after the data that is played at `last`, if the files cover that whole session.
    pub(crate) fn close_after(&self, last: Stamp, files_end: Stamp) -> Option<Stamp> {
        let calendar = self.days.calendar_at(last);
        let session_end = calendar.sessions(last, Stamp::NEVER).next()?.end;
        let covered_until = files_end.max(last).0 + MILLISECOND_NS;
        let is_covered = covered_until + BEFORE_CLOSE_NS_MAX >= session_end.0;
        let is_auction = |status| status == InstrumentStatus::ClosingAuction;
        if !is_covered || !calendar.status_at(session_end).is_some_and(is_auction) {
            return None;
        }
        Some(calendar.next_change(session_end, |status| !is_auction(status))?.at)
    }

    /// The parts of a candle's time that have continuous trading.
    pub(crate) fn of_candle(&self, open: Stamp, until: Stamp) -> Vec<Range<Stamp>> {
        self.days.sessions(open, Stamp(until.0 + MILLISECOND_NS)).collect()
    }

    /// The length of continuous trading that its usual calendar has within this time, whatever its rows.
    pub fn trading_ns(&self, from: Stamp, until: Stamp) -> u64 {
        length_ns(self.usual.sessions(from, until))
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
