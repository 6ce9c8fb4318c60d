//! Fits the candles of a stock into its trading hours. A daily candle then plays from the open to the close.

use std::collections::BTreeMap;
use std::iter::Fuse;
use std::ops::Range;
use std::sync::Arc;

use anyhow::{Error, Result};
use feed::update::{Change, Listing, MarketUpdate};
use protocol::calendar::TradingCalendar;
use protocol::{DAY_NS, HOUR_NS, InstrumentStatus, MILLISECOND_NS, MINUTE_NS, Stamp};

use crate::part::UpdateIterator;

/// A local day has 23 to 25 hours.
const DAILY_NS: Range<u64> = 22 * HOUR_NS..26 * HOUR_NS;
/// The most updates that wait to be sorted.
const WAITING_MAX: usize = 1_000_000;

/// For each listing, the calendar of a stock.
pub type Calendars = Vec<Option<Arc<TradingCalendar>>>;

/// The time from the first to the last continuous trading in a candle. `None` if it has none.
pub(crate) fn trading_time(
    calendar: &TradingCalendar,
    mut open: Stamp,
    mut close: Stamp,
) -> Option<Range<Stamp>> {
    let length_ns = close.0.saturating_sub(open.0);
    if DAILY_NS.contains(&length_ns) {
        // A file that has only dates is read as UTC.
        let is_date = open.0.is_multiple_of(DAY_NS);
        let date = if is_date { open.0 / DAY_NS } else { calendar.local_date(open).into() };
        let offset_ns = i64::from(calendar.offset_minutes_at(open)) * MINUTE_NS.cast_signed();
        open = Stamp((date * DAY_NS).saturating_add_signed(-offset_ns));
        close = Stamp(open.0 + DAY_NS);
    }
    let mut sessions = calendar.sessions(open, close.max(Stamp(open.0 + 1)));
    let first = sessions.next()?;
    Some(first.start..sessions.last().map_or(first.end, |last| last.end))
}

/// Returns the end of the auction that follows data which ends at `end`, or else the end of that data.
pub(crate) fn end_with_auction(calendar: &TradingCalendar, listing: &Listing, end: Stamp) -> Stamp {
    let mut last = Stamp(end.0 + MILLISECOND_NS);
    if DAILY_NS.contains(&listing.candle_ns) {
        let open = Stamp((last.0 / MINUTE_NS * MINUTE_NS).saturating_sub(DAY_NS));
        last = trading_time(calendar, open, end).map_or(last, |time| time.end);
    }
    let is_auction = |status| status == InstrumentStatus::ClosingAuction;
    let close = match calendar.status_at(last) {
        Some(InstrumentStatus::Trading) | None => return end,
        Some(status) if is_auction(status) => calendar.next_change(last, |next| !is_auction(next)),
        Some(_) if DAILY_NS.contains(&listing.candle_ns) => return end.max(last),
        Some(_) => None,
    };
    close.map_or(end, |close| close.at.max(end))
}

/// The updates of a part, sorted again after its candles have moved.
pub(crate) struct InSessions {
    recorded: Fuse<UpdateIterator>,
    calendars: Calendars,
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
        calendars: Calendars,
    ) -> UpdateIterator {
        let stocks = listings.iter().zip(&calendars).filter(|(_, calendar)| calendar.is_some());
        let longest_ns = stocks.map(|(listing, _)| listing.candle_ns).max().unwrap_or(0);
        if longest_ns == 0 {
            return recorded;
        }
        Box::new(InSessions {
            recorded: recorded.fuse(),
            calendars,
            earlier_max_ns: if longest_ns >= DAILY_NS.start { DAY_NS } else { 0 },
            waiting: BTreeMap::new(),
            read: 0,
            read_until: Stamp(0),
            damage: None,
        })
    }

    fn add(&mut self, mut update: MarketUpdate) {
        self.read += 1;
        self.read_until = update.time;
        if let Some(calendar) = &self.calendars[update.listing]
            && let Some(Change::Candle(candle)) = update.changes.last_mut()
            && let Some(time) = trading_time(calendar, update.time, candle.until)
        {
            update.time = time.start;
            candle.until = time.end;
            // The last trade must come before the close.
            if !calendar.is_trading_at(time.end) {
                candle.until = Stamp(time.end.0 - MILLISECOND_NS).max(time.start);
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
